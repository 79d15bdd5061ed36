//! Whether a plan can be simulated at all, and with how many threads.

use hbsim_base::error::{Error, ErrorKind};

use super::{Plan, available_memory};

/// What the runs may use. The default is whatever the machine has.
#[derive(Clone, Copy, Default)]
pub struct Resources {
    /// The number of threads.
    pub threads: Option<usize>,
    /// In bytes.
    pub memory: Option<u64>,
}

impl Resources {
    /// Refuses a plan that needs too much time or memory, or else returns its number of threads.
    /// `keeps_runs` says whether all finished runs stay in memory.
    pub fn admit(self, plan: &Plan, keeps_runs: bool) -> Result<usize, Error> {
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
