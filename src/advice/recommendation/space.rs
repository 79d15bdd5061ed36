//! Which settings a search tries, and in which order. Nothing here runs a trial.
//!
//! A *line* is a list of settings that differ in one value, in ascending order. The lines of a
//! *group* have the same rank, and compete with each other. The order depends on the [`Aim`]:
//!
//! ```text
//!     LongestWithin                                ShortestSafe
//! 1.  only the raised limits                       only the raised limits
//! 2.  the timeouts, with each interval in turn     one group: the timeouts with the preferred
//!                                                  interval, and all other parameters
//! 3.  each other parameter, with each interval     the timeouts, with each further interval
//! 4.  only the interval                            only the interval
//! ```
//!
//! Apart from that one group, each line is a group of its own. The *raised limits* are deadlines
//! that are too short for the goals, such as a stall limit. They rise on all lines.

use hbsim_base::units::Span;

use super::NOTICEABLE_RATIO;
use crate::advice::goals::Goals;
use crate::advice::lines;
use crate::advice::node_fault::NodeFault;
use crate::advice::review::Review;
use crate::analysis::settings::{Line, Setting, Settings};

/// The interval shrinks until the detection time holds this many heartbeats. More only cost
/// messages.
const MOST_HEARTBEATS: f64 = 50.0;
/// Many systems give a reply one interval. The intervals that are tried double, so one of those up
/// to this multiple of a delay covers it with a margin.
const INTERVAL_PER_DELAY: f64 = 3.0;

/// Which value a search picks from a line. Longer values are usually safer, but slower.
#[derive(Clone, Copy)]
pub(super) enum Aim {
    /// The longest value that detects a failure within so many seconds. It must be safe, too.
    LongestWithin(f64),
    /// The shortest value that is *safe*: it meets all goals except the one for the detection time.
    ShortestSafe,
}

/// What a search looks for, and among which settings.
#[derive(Clone, Copy)]
pub(super) struct SearchSpace<'a> {
    /// The settings that may be tried.
    pub settings: &'a Settings,
    pub goals: &'a Goals,
    pub current: &'a Review,
    pub aim: Aim,
    /// Whether a setting may make the loss of the monitor more harmful.
    pub allows_riskier_takeover: bool,
}

impl<'a> SearchSpace<'a> {
    /// The space that the user has asked for, with all goals and restrictions.
    pub(super) fn new(settings: &'a Settings, goals: &'a Goals, current: &'a Review) -> Self {
        let aim = match goals.detection {
            Some(goal) => Aim::LongestWithin(goal.limit.seconds()),
            None => Aim::ShortestSafe,
        };
        SearchSpace { settings, goals, current, aim, allows_riskier_takeover: false }
    }

    /// The groups in the order in which they are tried.
    pub(super) fn groups_of_lines(&self) -> Vec<Vec<Line>> {
        let settings = self.settings;
        let intervals = self.intervals();
        let raised_limits = lines::raised_limits(settings, self.goals);
        let timeouts_with = |interval| vec![settings.timeout_line(interval, &raised_limits)];
        let mut other_lines = settings.other_lines(&raised_limits);

        let mut groups = vec![vec![Line::only(raised_limits.clone())]];
        match self.aim {
            Aim::LongestWithin(_) => {
                groups.extend(intervals.iter().copied().map(timeouts_with));
                other_lines.retain(|line| !self.settings_along(line).is_empty());
                for interval in intervals {
                    for line in &other_lines {
                        groups.push(vec![Line { interval, ..line.clone() }]);
                    }
                }
            }
            Aim::ShortestSafe => {
                let (preferred, further) = intervals.split_first().expect("there is an interval");
                groups.push([timeouts_with(*preferred), other_lines].concat());
                groups.extend(further.iter().copied().map(timeouts_with));
            }
        }

        // If `--over` names timeouts, a line that keeps the timeout must not vary the interval.
        let mut interval_line = Line::only(raised_limits);
        if !settings.timeouts.is_from_user {
            interval_line.axis = settings.intervals.clone();
        }
        groups.push(vec![interval_line]);
        groups
    }

    /// The intervals to try, with the preferred one first. `None` keeps the current interval.
    fn intervals(&self) -> Vec<Option<f64>> {
        let goals = self.goals;

        // The number of messages is inversely proportional to the interval. If the current one
        // sends twice as many as the goal allows, an interval must be at least twice as long.
        let Review { baseline, setting, .. } = self.current;
        let shortest_for_messages = match goals.messages {
            Some(goal) => {
                let times_too_many = goal.shortfall(baseline.messages_per_s);
                times_too_many * setting.interval().seconds()
            }
            None => 0.0,
        };

        let covers_delay = INTERVAL_PER_DELAY * goals.length_of(NodeFault::Slow).seconds();
        let longest_fault = goals.longest_fault().unwrap_or_default().seconds();
        let longest = match self.aim {
            Aim::LongestWithin(_) => covers_delay,
            Aim::ShortestSafe => covers_delay.max(longest_fault),
        };

        let detection_time = match self.aim {
            Aim::LongestWithin(limit) => limit,
            Aim::ShortestSafe => self.settings.current.time_scale().longest_timeout,
        };
        let shortest = (detection_time / MOST_HEARTBEATS).max(shortest_for_messages);
        lines::interval_ladder(&self.settings.intervals, shortest, longest, shortest_for_messages)
    }

    /// The settings of a line that could help, in ascending order.
    pub(super) fn settings_along(&self, line: &Line) -> Vec<Setting> {
        let detection = self.goals.detection.map(|goal| goal.limit);
        let longest_goal = detection.max(self.goals.longest_fault()).unwrap_or_default();
        let mut candidates = self.settings.along(line, longest_goal.seconds());
        candidates.retain(|one| !self.wastes_heartbeats(one));

        // Values that the user has listed with --over are tried even if they seem useless.
        if line.axis.is_from_user {
            return candidates;
        }
        if has_same_timeout(&candidates) && !self.could_other_deadline_help() {
            return Vec::new();
        }

        // Safety is no reason to shorten the timeout, but a goal for the detection time is. With a
        // timeout of 45 s and `--detect 20s`, the search for a safe value begins at 20 s.
        if let Aim::ShortestSafe = self.aim {
            let current = self.current.setting.longest_timeout();
            let shortest = current.min(detection.map_or(f64::INFINITY, Span::seconds));
            candidates.retain(|one| one.is_round && one.longest_timeout() >= shortest);
        }
        candidates
    }

    /// Whether a setting has a shorter interval, and needlessly many heartbeats per timeout.
    fn wastes_heartbeats(&self, setting: &Setting) -> bool {
        let current = &self.current.setting;
        let heartbeats = |one: &Setting| one.longest_timeout() / one.interval().seconds();
        setting.interval() < current.interval()
            && heartbeats(setting) > MOST_HEARTBEATS.max(heartbeats(current))
    }

    /// Whether a parameter that changes no timeout is worth trying. It cannot speed up the
    /// detection, and only helps if it is a deadline that a fault must not miss.
    fn could_other_deadline_help(&self) -> bool {
        let is_too_slow =
            matches!(self.aim, Aim::LongestWithin(limit) if self.current.detection.high > limit);
        self.goals.longest_fault().is_some() && !is_too_slow
    }

    /// Whether people would choose a setting. Only then is it proposed with a margin.
    pub(super) fn is_natural(&self, setting: &Setting) -> bool {
        setting.is_round && !lines::has_few_heartbeats(setting, &self.current.setting)
    }
}

/// Whether the values of a line hardly change the time until a verdict.
pub(super) fn has_same_timeout(line: &[Setting]) -> bool {
    let [first, .., last] = line else { return false };
    last.longest_timeout() < NOTICEABLE_RATIO * first.longest_timeout()
}
