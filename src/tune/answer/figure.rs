//! The figures by which settings are compared. Each is a column of the table, and can be the gain or
//! the price in the headline.

use hbsim_base::units::{format_seconds, percent, round_with, short_number};
use hbsim_sim::results::{DetectedBy, Statistic};

use crate::tune::goals::Goals;
use crate::tune::node_fault::NodeFault;
use crate::tune::review::Review;

/// Times are shown with this many digits.
const DIGITS: i32 = 3;

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Figure {
    /// The upper end of the interval of the detection time, because that must meet the goal.
    Detection,
    /// The same for an application that hangs, if a separate limit detects that.
    DetectionOfHang,
    Survived(NodeFault),
    /// The share of the takeovers of a monitor in which a healthy node is evicted.
    LostMonitor,
    Messages,
}

impl Figure {
    pub(super) const ALL: [Figure; 9] = [
        Figure::Detection,
        Figure::DetectionOfHang,
        Figure::Survived(NodeFault::Pause),
        Figure::Survived(NodeFault::Stall),
        Figure::Survived(NodeFault::Outage),
        Figure::Survived(NodeFault::Slow),
        Figure::Survived(NodeFault::Start),
        Figure::LostMonitor,
        Figure::Messages,
    ];

    /// `None` if it was not simulated.
    pub(super) fn of(self, review: &Review) -> Option<f64> {
        let rounded = |time: f64, direction| match time {
            0.0 | f64::INFINITY => time,
            _ => round_with(time, DIGITS, direction),
        };
        Some(match self {
            Figure::Detection => rounded(review.detection.high, f64::ceil),
            Figure::DetectionOfHang => {
                rounded(review.detection_by_fault.get(&NodeFault::Stall)?.time.value, f64::round)
            }
            Figure::Survived(fault) => rounded(*review.longest_survived.get(&fault)?, f64::floor),
            Figure::LostMonitor => review.takeover?.harmful,
            Figure::Messages => review.baseline.messages_per_s,
        })
    }

    /// The fault whose real samples would back it.
    pub(super) fn fault(self) -> Option<NodeFault> {
        match self {
            Figure::Detection => Some(NodeFault::DeadMachine),
            Figure::DetectionOfHang => Some(NodeFault::Stall),
            Figure::Survived(fault) => Some(fault),
            Figure::LostMonitor | Figure::Messages => None,
        }
    }

    /// The factor by which it is worse in `new`. Below 1, it is better.
    pub(super) fn loss(self, old: &Review, new: &Review) -> f64 {
        match (self.of(old), self.of(new)) {
            (Some(old), Some(new)) if old != new => {
                if let Figure::Survived(_) = self {
                    old / new
                } else {
                    new / old
                }
            }
            _ => 1.0,
        }
    }

    pub(super) fn heading(self, goals: &Goals) -> String {
        let text = match self {
            Figure::Detection => &format!("detects ({})", goals.detection_or_default().label()),
            Figure::DetectionOfHang => "detects hang",
            Figure::Survived(NodeFault::Pause) => "survives pause",
            Figure::Survived(fault) => fault.noun(),
            Figure::LostMonitor => "lost monitor",
            Figure::Messages => "msg/s",
        };
        text.to_owned()
    }

    pub(super) fn cell(self, review: &Review) -> String {
        match (self, self.of(review)) {
            (_, None) => String::new(),
            (Figure::Survived(_), Some(f64::INFINITY)) => "any".to_owned(),
            (_, Some(f64::INFINITY)) => "no limit".to_owned(),
            (Figure::LostMonitor, Some(share)) => percent(share),
            (Figure::Messages, Some(rate)) => short_number(rate),
            (_, Some(seconds)) => format_seconds(seconds),
        }
    }

    /// `a node survives a pause of 9 s`
    pub(super) fn clause(self, review: &Review, goals: &Goals) -> String {
        let value = self.in_sentence(review);
        let statistic = goals.detection_or_default().label();
        match self {
            Figure::Detection if review.detection.high.is_infinite() => {
                "the trials give no upper limit for the detection time".to_owned()
            }
            Figure::Detection => {
                let scenario = &review.setting.scenario_without_conditions;
                let whose = if scenario.topology_properties().elects_leader {
                    " of the leader"
                } else {
                    ""
                };
                let goal = goals.detection_or_default();
                let time = match (goal.statistic, goal.detected_by) {
                    (Statistic::Mean, DetectedBy::Authority) => {
                        format!("after at most {value} on average")
                    }
                    (Statistic::Mean, _) => {
                        format!("after at most {value} on average ({statistic})")
                    }
                    _ => format!("within {value} ({statistic})"),
                };
                format!("a single crash{whose} is detected {time}")
            }
            Figure::DetectionOfHang => {
                format!("a hung application is detected after {value} ({statistic})")
            }
            Figure::Survived(fault) => {
                format!("a node survives {} of {value}", fault.with_article())
            }
            Figure::LostMonitor => {
                format!("the chance that a lost monitor evicts nodes is {value}")
            }
            Figure::Messages => format!("the cluster sends {value} messages a second"),
        }
    }

    /// `a node survives a pause of 9 s instead of 4 s`
    pub(super) fn comparison(self, old: &Review, new: &Review, goals: &Goals) -> String {
        format!("{} instead of {}", self.clause(new, goals), self.in_sentence(old))
    }

    pub(super) fn in_sentence(self, review: &Review) -> String {
        match (self, self.of(review)) {
            (Figure::Survived(_), Some(f64::INFINITY)) => "any length".to_owned(),
            (_, Some(f64::INFINITY)) => "an unknown time".to_owned(),
            _ => self.cell(review),
        }
    }
}
