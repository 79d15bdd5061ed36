//! How requests are answered: threads, memory, progress, and the user's own protocols.
//!
//! Before a command simulates, it asks the session to *admit* its runs. The session refuses runs
//! that need too much time or memory, and otherwise says how many threads they get.

use std::fmt;
use std::ops::ControlFlow;
use std::sync::Arc;

use hbsim_base::config::AddedKind;
use hbsim_base::error::Error;
use hbsim_report::Report;
use hbsim_sim::own::{Node, add_kind, kind_of};
use hbsim_sim::runner::{Plan, Progress, ProgressCallback, Resources, RunControl};
use hbsim_sim::scenario::Scenario;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{Request, ScenarioInput, dispatch};

/// Answers requests. Threads, memory and progress never change a result.
#[derive(Clone, Default)]
#[must_use]
pub struct Session {
    threads: Option<usize>,
    memory: Option<u64>,
    on_progress: Option<ProgressCallback>,
    pub(super) protocols: Protocols,
}

impl Session {
    /// Uses as many threads as the cores and the free memory allow.
    pub fn new() -> Session {
        Session::default()
    }

    /// Answers a request. Each kind of [`Request`] has an example.
    ///
    /// A goal that is not met is no error: [`Report::missed_goal`] shows it.
    pub fn answer(&self, request: &Request) -> Result<Report, Error> {
        dispatch(self.add_protocols_to_request(request.clone()), self)
    }

    /// Simulates on this many threads. With one, all runs are simulated on the calling thread.
    pub fn threads(self, threads: usize) -> Session {
        Session { threads: Some(threads), ..self }
    }

    /// Refuses requests whose runs are estimated to need more than this many bytes.
    pub fn memory(self, bytes: u64) -> Session {
        Session { memory: Some(bytes), ..self }
    }

    /// Calls a function before each run and every few milliseconds during it, from the threads that
    /// simulate. If it returns `Break`, the request ends with
    /// [`ErrorKind::Interrupted`](crate::ErrorKind::Interrupted).
    ///
    /// ```
    /// # use hbsim::*;
    /// use std::ops::ControlFlow::{Break, Continue};
    ///
    /// let session = Session::new().on_progress(|progress| {
    ///     if progress.share_done < 0.1 { Continue(()) } else { Break(()) }
    /// });
    /// let scenario = ScenarioInput::built_in("first")?;
    /// let answer = session.answer(&Request::Run { scenario, traffic: false });
    /// assert_eq!(answer.unwrap_err().kind(), ErrorKind::Interrupted);
    /// # Ok::<(), Error>(())
    /// ```
    pub fn on_progress(
        self,
        callback: impl Fn(Progress) -> ControlFlow<()> + Send + Sync + 'static,
    ) -> Session {
        Session { on_progress: Some(Arc::new(callback)), ..self }
    }

    /// Adds a protocol of your own. Scenarios can then name it as `kind` in `[topology]`.
    ///
    /// Change `version` when its behaviour changes. Stored runs of another version are not used.
    ///
    /// # Panics
    ///
    /// If there is already a topology with this name.
    pub fn protocol<N: Node>(self, name: &'static str, version: &'static str) -> Session
    where
        N::Settings: Default + Serialize + DeserializeOwned,
    {
        let kind = kind_of::<N>(name, version);
        self.with_kind(kind).unwrap_or_else(|reason| panic!("{reason}"))
    }

    /// Adds a kind of topology, unless its name is taken.
    pub(crate) fn with_kind(mut self, kind: AddedKind) -> Result<Session, String> {
        add_kind(&mut self.protocols.0, kind)?;
        Ok(self)
    }

    pub(crate) fn has_protocols(&self) -> bool {
        !self.protocols.0.is_empty()
    }

    /// Lets a scenario name the protocols of this session.
    pub(crate) fn add_protocols_to(&self, scenario: ScenarioInput) -> ScenarioInput {
        ScenarioInput { protocols: self.protocols.clone(), ..scenario }
    }

    /// Lets all scenarios of a request name the protocols of this session.
    pub(crate) fn add_protocols_to_request(&self, mut request: Request) -> Request {
        for scenario in request.scenarios_mut() {
            scenario.protocols = self.protocols.clone();
        }
        request
    }

    /// The control for the runs of one request.
    pub(super) fn control(&self) -> RunControl {
        RunControl::new(self.on_progress.clone())
    }

    /// Admits runs that a command simulates itself, one after the other, and returns their control.
    pub(super) fn admit_single_runs(
        &self,
        scenario: &Scenario,
        runs: u32,
    ) -> Result<RunControl, Error> {
        /// Progress is counted in whole units of work. Each run has this many.
        const WORK_OF_A_RUN: u64 = 1_000;

        let runs_at_once = 1;
        self.admit_unkept_runs(scenario, runs_at_once)?;
        let control = self.control().with_work(WORK_OF_A_RUN);
        control.plan(u64::from(runs) * WORK_OF_A_RUN);
        Ok(control)
    }

    /// Admits any number of short runs, which are not kept, and returns their number of threads.
    pub(super) fn admit_trials(&self, scenario: &Scenario) -> Result<usize, Error> {
        const ENOUGH_RUNS_FOR_ALL_THREADS: u32 = u32::MAX;
        self.admit_unkept_runs(scenario, ENOUGH_RUNS_FOR_ALL_THREADS)
    }

    fn admit_unkept_runs(&self, scenario: &Scenario, runs: u32) -> Result<usize, Error> {
        let plan = Plan::of_scenarios(vec![Scenario { replications: runs, ..scenario.clone() }]);
        let keeps_runs = false;
        self.admit(&plan, keeps_runs)
    }

    /// See [`Resources::admit`].
    pub(super) fn admit(&self, plan: &Plan, keeps_runs: bool) -> Result<usize, Error> {
        Resources { threads: self.threads, memory: self.memory }.admit(plan, keeps_runs)
    }
}

impl fmt::Debug for Session {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Session")
            .field("threads", &self.threads)
            .field("memory", &self.memory)
            .finish_non_exhaustive()
    }
}

/// The protocols of a [`Session`].
#[derive(Clone, Debug, Default)]
pub struct Protocols(pub(super) Vec<AddedKind>);

impl Protocols {
    /// The values of `--protocol`.
    pub(super) fn commands(&self) -> impl Iterator<Item = &str> {
        self.0.iter().filter_map(|kind| kind.command.as_deref())
    }
}
