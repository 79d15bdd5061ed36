//! Plans an experiment: its cells, and the groups of cells that share their traffic.
//!
//! A *cell* is one scenario with its runs, such as one row of a sweep. Cells that are sure to
//! send the same messages form a *group* and are simulated together. They differ only in failure
//! detection, and nothing in them reacts to an opinion.
//! A *unit* is one run of one group. Cells, groups and runs are numbered from 0.
//!
//! For example, a sweep over two intervals and three timeouts has six cells. If the timeout does
//! not affect the traffic, they form two groups, so ten runs of each cell take 20 units.
//!
//! A cell also has a *position* among all combinations of its sweep, which identifies its runs in
//! a journal. If a condition excludes one combination of the example, the two differ:
//!
//! ```text
//! interval   1s  1s  1s  2s  2s  2s
//! timeout    3s  5s  8s  3s  5s  8s
//! position   0   1   2   3   4   5
//! cell       0   1   2   -   3   4
//! group      0   0   0   -   1   1
//! ```
//!
//! All these numbers are `u32`, and the name of a parameter says which one it is.
//!
//! Planning keeps less and less of a cell. A sweep gives a [`Cell`] with the whole scenario. Its
//! [`CellSummary`] lasts until the groups are formed, and only a [`PlannedCell`] remains.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use hbsim_base::config::{Assignment, Document, InputFile, InputFiles};
use hbsim_base::error::Error;
use hbsim_base::units::sort_by_number;
use hbsim_engine::outcome::Digest;
use hbsim_engine::simulation::RunDetails;

use super::execute::{lock, on_threads};
use super::{Journal, RunId, Shard};
use crate::cost::RunCost;
use crate::scenario::Scenario;
use crate::single_run::MAX_TOGETHER;
use crate::sweep::{Cell, Combination, Sweep, SweepAxis};

/// What to simulate: the cells of an experiment. Each cell is a scenario with its runs.
pub struct Plan {
    source: CellSource,
    cells: Vec<PlannedCell>,
    /// The combinations of a sweep that cannot be simulated, each with its reason.
    impossible: Vec<(Combination, String)>,
    groups: Vec<TrafficGroup>,
    /// For each cell, the number of its group.
    group_of_cell: Vec<u32>,
    files: Vec<InputFile>,
    details: RunDetails,
    /// The [`Scenario::notes`] of all cells, without duplicates.
    pub notes: BTreeSet<String>,
}

/// Where the scenarios come from.
enum CellSource {
    Scenarios(Vec<Scenario>),
    /// The scenarios are read again when needed, so that a sweep of 100,000 cells needs little
    /// memory.
    Sweep {
        base: Document,
        input_files: InputFiles,
        sweep: Box<Sweep>,
    },
}

/// One simulation of a group. It gives a run for each cell of the group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct WorkUnit {
    /// The number of the group, from 0.
    pub(crate) group: u32,
    /// The number of the run, from 0.
    pub(crate) run: u32,
}

/// What a plan keeps of a cell.
#[derive(Clone, Copy, Debug)]
struct PlannedCell {
    combination: Combination,
    has_too_short_timeout: bool,
}

/// Cells that differ only in failure detection, so one simulation of the traffic serves all of
/// them.
#[derive(Clone, Debug)]
struct TrafficGroup {
    /// The numbers of its cells, in order.
    cells: Vec<u32>,
    replications: u32,
    cost: RunCost,
}

/// What is needed of a cell while the plan is made.
struct CellSummary {
    planned: PlannedCell,
    traffic: TrafficKey,
    replications: u32,
    cost: RunCost,
    files: Vec<InputFile>,
    notes: Vec<String>,
}

/// A row in the results of a sweep.
pub enum Row<'a> {
    /// The number of a cell.
    Cell(u32),
    /// Why a combination cannot be simulated.
    Impossible(&'a str),
}

/// A combination of a sweep, with its summary or the reason why it is impossible.
type ReadCombination = (Combination, Result<CellSummary, String>);

/// Identifies the traffic of a cell.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum TrafficKey {
    /// Shared with all cells that have the same digest.
    Shared(Digest),
    /// Only the cell at this position has it.
    Unique(u32),
}

/// The number of cells that a thread reads at a time.
const CELLS_PER_BATCH: u64 = 64;
/// The most cells whose runs take turns. A larger sweep is simulated part by part, because the
/// scenario of a cell stays in memory from its first run to its last. Little is lost by that, since
/// no table could show early results for so many cells.
const CELLS_AT_ONCE: usize = 1024;
const _: () = assert!(MAX_TOGETHER <= CELLS_AT_ONCE, "a part must have room for a whole group");

impl Plan {
    /// Plans a list of scenarios.
    pub fn of_scenarios(scenarios: Vec<Scenario>) -> Plan {
        Plan::of_step(0, scenarios)
    }

    /// Plans one scenario, whose runs keep these details.
    pub fn with_details(scenario: Scenario, details: RunDetails) -> Plan {
        Plan::numbered_from(0, vec![scenario], details)
    }

    /// Plans a sweep over `base`. Reads all cells, so that an error in any of them is reported
    /// before the first run.
    pub fn of_sweep(base: Document, input_files: InputFiles, sweep: Sweep) -> Result<Plan, Error> {
        // Reading single cells does not show the mistakes of the sweep as a whole, such as a key
        // that applies to no cell. This check usually only needs the first cell.
        sweep.cells(&base, &input_files).check()?;

        let mut cells = Vec::new();
        let mut impossible = Vec::new();
        let mut identities = BTreeSet::new();
        for (combination, summary) in read_all_cells(&base, &input_files, &sweep)? {
            // Combinations that only differ in a key which does not apply, such as the timeout of
            // phi, are the same cell.
            if !identities.insert(sweep.identity(combination)) {
                continue;
            }
            match summary {
                Ok(summary) => cells.push(summary),
                Err(reason) => impossible.push((combination, reason)),
            }
        }

        // Keep the contents that were just read, so that editing a file during the sweep has no
        // effect.
        let input_files = InputFiles::from_files(files_of(&cells));
        let source = CellSource::Sweep { base, input_files, sweep: Box::new(sweep) };
        Ok(Plan::new(source, &cells, impossible, RunDetails::NONE))
    }

    /// Plans one step of a search. The positions of its scenarios begin at `first`, so that their
    /// runs do not get the same [`RunId`]s in a journal as the runs of earlier steps.
    pub fn of_step(first: u32, scenarios: Vec<Scenario>) -> Plan {
        Plan::numbered_from(first, scenarios, RunDetails::NONE)
    }

    fn numbered_from(first: u32, scenarios: Vec<Scenario>, details: RunDetails) -> Plan {
        let may_share_traffic = scenarios.len() > 1;
        let mut cells = Vec::new();
        for (position, scenario) in (first..).zip(&scenarios) {
            let combination = Combination::at(position);
            cells.push(CellSummary::of(
                combination,
                scenario,
                may_share_traffic,
                details.messages_by_second,
            ));
        }
        Plan::new(CellSource::Scenarios(scenarios), &cells, Vec::new(), details)
    }

    fn new(
        source: CellSource,
        summaries: &[CellSummary],
        impossible: Vec<(Combination, String)>,
        details: RunDetails,
    ) -> Plan {
        let groups = groups_of(summaries);
        let mut group_of_cell = vec![0; summaries.len()];
        for (number, group) in (0..).zip(&groups) {
            for &cell in &group.cells {
                group_of_cell[cell as usize] = number;
            }
        }

        Plan {
            source,
            cells: summaries.iter().map(|summary| summary.planned).collect(),
            impossible,
            groups,
            group_of_cell,
            files: files_of(summaries),
            details,
            notes: summaries.iter().flat_map(|summary| &summary.notes).cloned().collect(),
        }
    }

    /// The number of cells.
    pub fn cells(&self) -> u32 {
        self.cells.len() as u32
    }

    /// The number of groups.
    pub fn groups(&self) -> u32 {
        self.groups.len() as u32
    }

    /// The axes of a sweep, in the order of their columns.
    pub fn axes(&self) -> &[SweepAxis] {
        match &self.source {
            CellSource::Scenarios(_) => &[],
            CellSource::Sweep { sweep, .. } => sweep.axes(),
        }
    }

    /// The keys that a sweep varies, in the order of their columns.
    pub fn columns(&self) -> Vec<String> {
        match &self.source {
            CellSource::Scenarios(_) => Vec::new(),
            CellSource::Sweep { sweep, .. } => sweep.columns(),
        }
    }

    /// The values of a cell in these columns.
    pub fn labels(&self, cell: u32) -> Vec<String> {
        self.labels_of(self.cells[cell as usize].combination)
    }

    /// What a cell of a sweep changes, as `--set` would.
    pub fn assignments(&self, cell: u32) -> Vec<Assignment> {
        match &self.source {
            CellSource::Scenarios(_) => Vec::new(),
            CellSource::Sweep { sweep, .. } => {
                sweep.assignments(self.cells[cell as usize].combination)
            }
        }
    }

    fn labels_of(&self, combination: Combination) -> Vec<String> {
        match &self.source {
            CellSource::Scenarios(_) => Vec::new(),
            CellSource::Sweep { sweep, .. } => sweep.labels_of(combination),
        }
    }

    /// The cells and the impossible combinations in the order of the sweep, each with its labels.
    pub fn rows(&self) -> impl Iterator<Item = (Vec<String>, Row<'_>)> {
        let cells =
            (0..).zip(&self.cells).map(|(number, cell)| (cell.combination, Row::Cell(number)));
        let impossible = self
            .impossible
            .iter()
            .map(|(combination, reason)| (*combination, Row::Impossible(reason)));
        let mut rows = Vec::from_iter(cells.chain(impossible));
        rows.sort_by_key(|(combination, _)| *combination);
        rows.into_iter().map(|(combination, row)| (self.labels_of(combination), row))
    }

    /// The scenario of a cell.
    pub fn scenario(&self, cell: u32) -> Result<Scenario, Error> {
        match &self.source {
            CellSource::Scenarios(scenarios) => Ok(scenarios[cell as usize].clone()),
            CellSource::Sweep { base, input_files, sweep } => {
                // Begin with all axes, as the first time. `read` finds again which do not apply.
                let combination = Combination::at(self.position_of(cell));
                sweep.read(base, input_files, combination)?.scenario
            }
        }
    }

    /// The scenarios of all cells in a group.
    pub fn scenarios_of(&self, group: u32) -> Result<Vec<Scenario>, Error> {
        self.cells_in_group(group).iter().map(|cell| self.scenario(*cell)).collect()
    }

    /// Whether all runs of a cell are in the journal.
    pub fn is_finished(&self, cell: u32, journal: &Journal) -> bool {
        (0..self.replications(self.group_of(cell)))
            .all(|run| journal.contains(self.run_id(cell, run)))
    }

    /// The position of a cell in the product of all axes.
    fn position_of(&self, cell: u32) -> u32 {
        self.cells[cell as usize].combination.position
    }

    /// Whether the timeout of a cell expires between two heartbeats.
    pub fn has_too_short_timeout(&self, cell: u32) -> bool {
        self.cells[cell as usize].has_too_short_timeout
    }

    /// Identifies a run of a cell.
    pub(crate) fn run_id(&self, cell: u32, run: u32) -> RunId {
        RunId { combination: self.position_of(cell), run }
    }

    /// The cells of a group, in order.
    pub fn cells_in_group(&self, group: u32) -> &[u32] {
        &self.groups[group as usize].cells
    }

    /// The group of a cell.
    pub fn group_of(&self, cell: u32) -> u32 {
        self.group_of_cell[cell as usize]
    }

    /// The number of runs of each cell of a group; zero if its messages are too large for UDP.
    pub fn replications(&self, group: u32) -> u32 {
        self.groups[group as usize].replications
    }

    /// The estimated cost of one run of a group.
    pub fn cost(&self, group: u32) -> &RunCost {
        &self.groups[group as usize].cost
    }

    /// The estimated messages in all runs of a group.
    pub fn messages(&self, group: u32) -> f64 {
        self.cost(group).messages * f64::from(self.replications(group))
    }

    /// The groups that have runs, in ascending order of their messages per run.
    pub fn cheapest_first(&self) -> Vec<u32> {
        let mut groups =
            Vec::from_iter((0..self.groups()).filter(|group| self.replications(*group) > 0));
        sort_by_number(&mut groups, |group| self.cost(*group).messages);
        groups
    }

    /// What the runs keep besides their counts.
    pub(crate) fn details(&self) -> RunDetails {
        self.details
    }

    /// All simulations: the first run of each group, then the second, and so on, so that every cell
    /// has a first result early. A large sweep goes through this order part by part.
    pub fn units(&self) -> impl Iterator<Item = WorkUnit> + use<> {
        let largest_group = self.groups.iter().map(|group| group.cells.len()).max().unwrap_or(1);
        let mut units = Vec::new();
        let groups_at_once = CELLS_AT_ONCE / largest_group;
        for groups in self.cheapest_first().chunks(groups_at_once) {
            let start = units.len();
            for group in groups.iter().copied() {
                units.extend((0..self.replications(group)).map(|run| WorkUnit { group, run }));
            }
            // The sort is stable, so among equal runs the cheapest group stays first.
            units[start..].sort_by_key(|unit| unit.run);
        }
        units.into_iter()
    }

    /// The shard, out of `count`, that executes a unit. The runs of a group are dealt out to the
    /// shards in turn. Shards are numbered from 1.
    pub fn shard_of(&self, WorkUnit { group, run }: WorkUnit, count: u32) -> Shard {
        let index = u64::from(group) * u64::from(self.replications(group)) + u64::from(run);
        Shard { number: (index % u64::from(count)) as u32 + 1, count }
    }

    /// The input files of all scenarios, without duplicates.
    pub fn files(&self) -> &[InputFile] {
        &self.files
    }
}

impl CellSummary {
    /// `may_share_traffic` is false if no other cell can have the same traffic, which saves
    /// calculating the key. `counts_by_second` says whether runs count the messages of each second.
    fn of(
        combination: Combination,
        scenario: &Scenario,
        may_share_traffic: bool,
        counts_by_second: bool,
    ) -> CellSummary {
        let traffic = if may_share_traffic && let Some(text) = scenario.traffic_key() {
            TrafficKey::Shared(Digest::from_text(&text))
        } else {
            TrafficKey::Unique(combination.position)
        };
        CellSummary {
            planned: PlannedCell {
                combination,
                has_too_short_timeout: scenario.has_too_short_timeout(),
            },
            traffic,
            replications: if scenario.too_large_message().is_some() {
                0
            } else {
                scenario.replications
            },
            cost: RunCost::estimate(scenario, counts_by_second),
            files: scenario.files.clone(),
            notes: scenario.notes(),
        }
    }
}

/// Groups the cells that share their traffic. Groups that are too large are split, and all are in
/// the order of their first cells.
fn groups_of(summaries: &[CellSummary]) -> Vec<TrafficGroup> {
    let summary = |cell: &u32| &summaries[*cell as usize];
    let mut by_traffic: Vec<u32> = (0..summaries.len() as u32).collect();
    by_traffic.sort_unstable_by_key(|cell| (summary(cell).traffic, *cell));

    let mut groups = Vec::new();
    for same_traffic in by_traffic.chunk_by(|a, b| summary(a).traffic == summary(b).traffic) {
        for cells in same_traffic.chunks(MAX_TOGETHER) {
            groups.push(TrafficGroup {
                cells: cells.to_vec(),
                replications: summary(&cells[0]).replications,
                cost: RunCost::combined(cells.iter().map(|cell| summary(cell).cost)),
            });
        }
    }
    groups.sort_unstable_by_key(|group| group.cells[0]);
    groups
}

/// The input files of all cells, each only once.
fn files_of(summaries: &[CellSummary]) -> Vec<InputFile> {
    let mut names = BTreeSet::new();
    let files = summaries.iter().flat_map(|summary| &summary.files);
    files.filter(|file| names.insert(&file.name)).cloned().collect()
}

/// Reads a combination of a sweep; `None` if a condition excludes it.
fn read_cell(
    base: &Document,
    input_files: &InputFiles,
    sweep: &Sweep,
    position: u64,
) -> Result<Option<ReadCombination>, Error> {
    // If every axis changes the traffic, no two cells share it.
    let may_share_traffic = sweep.axes().iter().any(SweepAxis::changes_detection_only);
    let Some(Cell { combination, scenario, .. }) = sweep.cell(base, input_files, position)? else {
        return Ok(None);
    };
    let counts_by_second = false;
    let summary = match scenario {
        Ok(scenario) => {
            Ok(CellSummary::of(combination, &scenario, may_share_traffic, counts_by_second))
        }
        Err(error) => Err(error.diagnostics()[0].reason.clone()),
    };
    Ok(Some((combination, summary)))
}

/// Reads all cells of a sweep on all cores. If several have errors, returns the first in the order
/// of the sweep.
fn read_all_cells(
    base: &Document,
    input_files: &InputFiles,
    sweep: &Sweep,
) -> Result<Vec<ReadCombination>, Error> {
    // Each thread takes the next batch of positions. The map sorts the batches by their first one.
    let next_position = AtomicU64::new(0);
    let failed = AtomicBool::new(false);
    let batches = Mutex::new(BTreeMap::new());
    on_threads(std::thread::available_parallelism().map_or(1, usize::from), || {
        while !failed.load(Ordering::Relaxed) {
            let first = next_position.fetch_add(CELLS_PER_BATCH, Ordering::Relaxed);
            if first >= sweep.combinations() {
                return;
            }
            let combinations = first..(first + CELLS_PER_BATCH).min(sweep.combinations());
            let cells = combinations
                .filter_map(|position| read_cell(base, input_files, sweep, position).transpose());
            let cells: Result<Vec<ReadCombination>, Error> = cells.collect();
            failed.fetch_or(cells.is_err(), Ordering::Relaxed);
            lock(&batches).insert(first, cells);
        }
    });

    let batches = batches.into_inner().unwrap_or_else(|poisoned| poisoned.into_inner());
    let mut cells = Vec::new();
    for batch in batches.into_values() {
        cells.extend(batch?);
    }
    Ok(cells)
}

#[cfg(test)]
mod tests;
