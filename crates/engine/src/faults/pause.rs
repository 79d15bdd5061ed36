//! A process is paused, and continues later as if nothing had happened: garbage collection, a
//! suspended virtual machine, a debugger.
//!
//! It keeps its memory. Timers and messages that were due during the pause are handled when it
//! resumes. A machine that swaps or starves is worse: its timers go on while its messages wait, so
//! it takes the others for dead.

use hbsim_base::config::{Keyword, TableReader, default, optional};
use hbsim_base::units::{Span, Time};

use super::{FaultReadContext, FaultSchedule};
use crate::protocol::{
    Cluster, Fault, FaultContext, FaultEffect, FaultEvent, PauseEffect, PauseScope, ProcessPart,
    ResumeOrder,
};

hbsim_base::table! {
    /// The process is paused and then continues, as in a garbage collection or a VM migration. It
    /// keeps its memory.
    pub struct Pause(context: FaultReadContext<'_>) {
        #[serde(flatten)]
        pub(super) schedule: FaultSchedule,
        /// What is paused: the whole process; only the application, so that heartbeats continue; or
        /// only input and output, so that timeouts expire.
        scope: PauseScope = default(PauseScope::Process),
        /// What the process handles first after the pause: expired timeouts or waiting messages.
        /// Only if the whole process is paused.
        on_resume: Option<ResumeOrder> = optional().or("that of `[topology]`"),
    }
    check Pause::check;
}

impl Keyword for PauseScope {}

impl Pause {
    fn check(&mut self, table: &TableReader<'_>, context: &FaultReadContext<'_>) {
        if self.scope.halts(ProcessPart::Application) {
            context.restrict_to_applications(&mut self.schedule.nodes, table);
            self.schedule.timing.spread_over(&self.schedule.nodes, context);
        }
        if !self.scope.halts(ProcessPart::Whole) && table.has("on_resume") {
            let reason = "timers keep running unless the whole process is paused";
            table.report("on_resume", reason, "leave on_resume out, or write scope = \"process\"");
        }
    }

    /// Which nodes are paused, when and for how long.
    pub fn schedule(&self) -> &FaultSchedule {
        &self.schedule
    }

    /// Whether the thread that sends and receives heartbeats keeps running.
    pub fn keeps_heartbeats(&self) -> bool {
        self.scope.keeps_heartbeats()
    }
}

impl Fault for Pause {
    fn plan(&self, context: &FaultContext) -> Vec<(Time, FaultEvent)> {
        let pause = PauseEffect { scope: self.scope, on_resume: self.on_resume };
        self.schedule.plan(&FaultEffect::Pause(pause), context)
    }

    fn expected_events(&self, cluster: &Cluster, duration: Span) -> f64 {
        self.schedule.expected_events(cluster, duration)
    }

    fn affects_observers(&self, cluster: &Cluster) -> bool {
        self.schedule.affects_observers(cluster)
    }
}
