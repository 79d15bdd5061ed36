//! The rule by which `hbsim tune` chooses a setting. If the current setting meets the goals, it
//! stays. Otherwise a [`Search`] looks for the smallest change that meets them.
//!
//! Take `--detect 30s --survive 10s` with a margin of 20 %. The search proposes the longest round
//! timeout that detects a failure within 24 s, provided that it survives faults of 12 s. With
//! `--survive 10s` alone, it proposes the shortest round timeout that survives 12 s.
//!
//! [`space`] says which settings are tried, and [`search`] which of them wins. If none meets the
//! goals, further searches look for [`Compromises`].
//!
//! - A *takeover* is the replacement of a monitor that is cut off. It is *riskier* with a setting
//!   if clearly more healthy nodes are declared dead during it than with the current setting. Such
//!   a setting is never recommended.
//! - A setting is *inadvisable* if it has a riskier takeover or warnings.
//!
//! Results of trials are stored by their position in the search, so that it can be resumed. If you
//! change which trials are run, or their order, stored results no longer fit. Then increase
//! `ENGINE_REVISION`, because results of another revision are refused.

mod search;
mod space;

use hbsim_base::error::Error;

use super::goals::Goals;
use super::node_fault::NodeFault;
use super::review::{Breakdown, Review, Reviewer, Steps};
use super::{lines, restrictions};
use crate::analysis::settings::{Setting, Settings};
use search::Search;
use space::{Aim, SearchSpace};

/// Round values are about this factor apart.
const ROUND_STEP: f64 = 1.1;
/// Two times differ *clearly* from this factor on. A smaller difference may come from rounding.
const NOTICEABLE_RATIO: f64 = ROUND_STEP;

/// The result of a search.
pub(crate) struct Tuning {
    pub goals: Goals,
    pub meets_goals: bool,
    /// The recommendation, or else the nearest setting. Only its table is complete.
    pub chosen: Review,
    pub current: Review,
    /// Only searched for if there is no recommendation.
    pub compromises: Compromises,
}

/// Reviews the current setting, and searches for another one if it misses a goal. `unrestricted`
/// also has the settings that have warnings or ignore `--keep`. Those are never recommended, and
/// only offered as a compromise.
pub(crate) fn tune(
    reviewer: &mut Reviewer<'_, impl Steps>,
    unrestricted: &Settings,
) -> Result<Tuning, Error> {
    let settings = reviewer.settings;
    let goals = reviewer.goals;
    // The table compares the survived delay with that of the current setting, so ask for that row.
    let current = reviewer.review(&settings.unchanged()?, &[NodeFault::Slow])?;

    let allows_current = restrictions::allows_current(settings);
    let current_suffices = current.misses(goals).is_empty() && allows_current;
    // If 100 % of the crashes go undetected, the cluster lacks something that no timeout gives it.
    let is_hopeless = matches!(current.breakdown, Some(Breakdown::Undetected(_, 1.0)));

    let space = SearchSpace::new(settings, goals, &current);
    let mut compromises = Compromises::default();
    let setting = if current_suffices || is_hopeless {
        current.setting.clone()
    } else if let Some(recommended) = (Search { reviewer, space }).recommend()? {
        recommended
    } else {
        compromises = find_compromises(reviewer, space, unrestricted)?;
        compromises.first_nearer_than(&current, goals).unwrap_or(&current).setting.clone()
    };
    let chosen = reviewer.review(&setting, &NodeFault::ALL)?;

    // A compromise can turn out to meet the goals, too. So judge by the final review, and not by
    // whether the search has found something.
    let passes_review =
        chosen.cluster_works() && chosen.misses(goals).is_empty() && !chosen.has_riskier_takeover;
    // Two things overrule that review. The current setting may not be among the values of `--over`.
    // And with an inadvisable compromise, the goals count as missed even if another was chosen.
    let is_current = chosen.setting.is_current();
    let is_ruled_out = is_current && !allows_current;
    let meets_goals =
        passes_review && !is_ruled_out && compromises.inadvisable_with_takeover().is_none();

    // If both are the same setting, the chosen one has the more complete table.
    let current = if is_current { chosen.clone() } else { current };

    Ok(Tuning { goals: goals.clone(), meets_goals, chosen, current, compromises })
}

/// What can be offered if no allowed setting meets all goals.
#[derive(Default)]
pub(crate) struct Compromises {
    /// The setting that comes nearest to the goal for the detection time.
    pub faster: Option<Review>,
    /// A setting that meets all other goals.
    pub slower: Option<Review>,
    /// A setting that meets the goals, but is inadvisable or changes a value of `--keep`.
    pub excluded: Option<Review>,
}

impl Compromises {
    /// The `excluded` setting, if it is inadvisable and the monitor can be replaced.
    fn inadvisable_with_takeover(&self) -> Option<&Review> {
        self.excluded.as_ref().filter(|one| one.takeover.is_some() && one.is_inadvisable())
    }

    /// The first compromise that is nearer to the goals than the current setting. An inadvisable
    /// one comes first, so that its table shows how harmful it makes a takeover.
    fn first_nearer_than(&self, current: &Review, goals: &Goals) -> Option<&Review> {
        let candidates =
            [self.inadvisable_with_takeover(), self.faster.as_ref(), self.slower.as_ref()];
        candidates.into_iter().flatten().find(|one| one.is_nearer_than(current, goals))
    }
}

/// Searches again after nothing was found in `space`, and gives up another requirement each time.
fn find_compromises(
    reviewer: &mut Reviewer<'_, impl Steps>,
    space: SearchSpace<'_>,
    unrestricted: &Settings,
) -> Result<Compromises, Error> {
    // Keep the goals, but allow more settings.
    let mut wider = Search { reviewer, space: SearchSpace { settings: unrestricted, ..space } };
    let mut excluded = wider.recommend()?;
    if space.current.takeover.is_some() {
        // Also allow a riskier takeover, and take the result with fewer warnings.
        wider.space.allows_riskier_takeover = true;
        let riskier = wider.recommend()?;
        excluded =
            [excluded, riskier].into_iter().flatten().min_by_key(|one| lines::warnings(one).len());
    }

    // Keep only the goal for the detection time, and then only the other goals.
    let mut faster = None;
    let mut slower = None;
    if let Some(goal) = space.goals.detection {
        faster = Search { reviewer, space }.fastest(goal.limit.seconds())?;
        if space.goals.count() > 1 {
            let however_slow = SearchSpace { aim: Aim::ShortestSafe, ..space };
            slower = Search { reviewer, space: however_slow }.recommend()?;
        }
    }

    let mut review =
        |found: Option<Setting>| found.map(|one| reviewer.review(&one, &[])).transpose();
    Ok(Compromises {
        faster: review(faster)?,
        slower: review(slower)?,
        excluded: review(excluded)?,
    })
}
