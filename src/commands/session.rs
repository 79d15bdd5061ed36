//! How requests are answered: threads, memory, progress, and the user's own protocols.
//!
//! Before a command simulates, it asks the session to *admit* its runs. The session refuses runs
//! that need too much time or memory, and otherwise says how many threads they get.

use std::fmt;
use std::ops::ControlFlow;
use std::sync::Arc;

use hbsim_base::config::AddedKind;
use hbsim_base::error::{Error, ErrorKind};
use hbsim_report::Report;
use hbsim_sim::model::{Own, TopologyConfig};
use hbsim_sim::own::Node;
use hbsim_sim::runner::{Plan, Progress, ProgressCallback, RunControl, available_memory};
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
    /// simulate. If it returns `Break`, the request ends with [`ErrorKind::Interrupted`].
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
        let kind = AddedKind::new(name, version, &N::Settings::default(), |values| {
            let settings = values.try_into().map_err(|error| error.message().to_owned())?;
            Ok(Own::protocol_of::<N>(settings))
        });
        self.with_kind(kind).unwrap_or_else(|reason| panic!("{reason}"))
    }

    /// Adds a kind of topology, unless its name is taken.
    pub(crate) fn with_kind(mut self, kind: AddedKind) -> Result<Session, String> {
        let Protocols(added) = &mut self.protocols;
        let name = kind.name;
        if TopologyConfig::KINDS.contains(&name) || added.iter().any(|kind| kind.name == name) {
            return Err(format!("there is already a topology {name}; choose another name"));
        }
        added.push(kind);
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

    /// Refuses a plan that needs too much time or memory, or else returns its number of threads.
    /// `keeps_runs` says whether all finished runs stay in memory.
    pub(super) fn admit(&self, plan: &Plan, keeps_runs: bool) -> Result<usize, Error> {
        // A cell is one setting, and a group has the cells that are simulated together. A group
        // has no runs if its messages are too large. That is only an error if no group is left.
        let groups_with_runs = || (0..plan.groups()).filter(|group| plan.replications(*group) > 0);
        if plan.cells() > 0 && groups_with_runs().next().is_none() {
            return Err(plan.scenario(0)?.too_large_message().expect("it has no runs"));
        }

        let memory = self.memory.map_or_else(available_memory, |bytes| bytes as f64);
        let runs =
            groups_with_runs().map(|group| plan.replications(group)).fold(0, u32::saturating_add);
        let kept_runs = if keeps_runs { runs } else { 0 };
        let fit_in_memory = groups_with_runs()
            .map(|group| plan.cost(group).max_parallel_runs(kept_runs, memory))
            .min()
            .unwrap_or(1);
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        let threads =
            self.threads.unwrap_or(cores.min(fit_in_memory)).clamp(1, runs.max(1) as usize);

        for group in groups_with_runs() {
            let cost = plan.cost(group);
            let name =
                || plan.scenario(plan.cells_in_group(group)[0]).map(|scenario| scenario.name);
            if let Some(reason) = cost.too_many_messages() {
                return Err(Error::invalid(format!("{}: {reason}", name()?)));
            }
            if let Some(reason) = cost.too_much_memory(kept_runs, threads, memory) {
                // Unless the user has set the limit, it is one of the system and not a mistake in
                // the input.
                let kind =
                    if self.memory.is_some() { ErrorKind::InvalidInput } else { ErrorKind::System };
                return Err(Error::new(kind, format!("{}: {reason}", name()?)));
            }
        }
        Ok(threads)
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
