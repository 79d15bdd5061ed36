//! What happened in a run, event by event. [`run_in_detail`](crate::single_run::run_in_detail)
//! records the events that an [`EventFilter`] selects.

pub use hbsim_engine::event_log::{
    ActiveFault, Event, EventFilter, EventSelector, MessageInfo, MessageStep, OpinionChange,
    Period, ROLE_MESSAGE, RecordedEvents, Silence, TimedEvent,
};
