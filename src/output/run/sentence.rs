//! The summary of a run in a few sentences.

use std::fmt::Write as _;

use super::{RunReport, WRONG_OPINION_CAUSES, percent};
use crate::output::numbers::{format_number, format_seconds};

impl RunReport<'_> {
    /// Summarises the results.
    pub(in crate::output) fn summary_sentence(&self) -> String {
        let mut text = self.detection_sentence();
        text.push_str(&self.false_positive_sentence());
        if let Some(leaderless) = self.value("leaderless_s").filter(|time| *time > 0.0) {
            let counted_s: f64 = self.records.iter().map(|run| run.counted_s).sum();
            let _ = write!(
                text,
                " The cluster had no leader for {} of the time.",
                percent(leaderless / counted_s)
            );
        }
        if let Some(rate) = self.value("messages_per_s") {
            let _ = write!(text, " The cluster sends {} messages per second.", format_number(rate));
        }
        let replications = self.summary.replications;
        if replications < 10 {
            text.push_str(" Use --replications 10 or more for reliable intervals.");
        }
        text.trim().to_owned()
    }

    fn detection_sentence(&self) -> String {
        let crashes = self.value("crashes").unwrap_or(0.0);
        let detected = self.value("detected").unwrap_or(0.0);
        let Some(mean) = self.value("detected_s_mean") else {
            return if crashes == 0.0 {
                "No crash was counted, so there was nothing to detect.".to_owned()
            } else {
                format!("The cluster detected none of the {} crashes.", format_number(crashes))
            };
        };
        let mut text = if detected == 1.0 {
            format!("The cluster detected one crash after {}", format_seconds(mean))
        } else {
            let mut text = format!("The cluster detects a crash after {} on average", format_seconds(mean));
            if let Some(p99) =
                self.value("detection_s_p99").filter(|p99| p99.is_finite() && detected >= 100.0)
            {
                let _ = write!(text, ", and 99 % of crashes within {}", format_seconds(p99));
            }
            text
        };
        text.push('.');
        if let Some(all) = self.value("detection_all_s_mean").filter(|all| all.is_finite() && *all > mean) {
            let _ = write!(text, " All observers have detected it after {} on average.", format_seconds(all));
        }
        if let Some(early) = self.value("already_dead").filter(|early| *early > 0.0) {
            let _ = write!(
                text,
                " In {} crashes, the node had already been declared dead.",
                format_number(early)
            );
        }
        let undetected = crashes - detected;
        if undetected > 0.0 {
            let verb = if undetected == 1.0 { "was" } else { "were" };
            let _ = write!(
                text,
                " {} of {} crashes {verb} not detected.",
                format_number(undetected),
                format_number(crashes)
            );
        }
        text
    }

    pub(in crate::output) fn false_positive_sentence(&self) -> String {
        let count = self.value("false_positives").unwrap_or(0.0);
        let Some(rate) = self.estimate("false_positives_per_node_day") else {
            return format!(" The cluster declared a living node dead {} times.", format_number(count));
        };
        let high = rate.interval.map_or(f64::INFINITY, |interval| interval.high);
        if count == 0.0 && self.value("query_accuracy").is_some_and(|accuracy| accuracy < 1.0) {
            return format!(
                " The cluster declared no living node dead after the warm-up, but some were still marked down from before. \
                At 95 % confidence, there are at most {} false positives per node and day.",
                format_number(high)
            );
        }
        if count == 0.0 {
            return format!(
                " The cluster declared no living node dead. At 95 % confidence, there are at most {} false positives per \
                node and day.",
                format_number(high)
            );
        }
        format!(
            " The cluster declared a living node dead {} times, which is {} times per node and day{}.",
            format_number(count),
            format_number(rate.value),
            self.main_cause()
        )
    }

    /// The cause of more than half of the wrong opinions, if there is one.
    fn main_cause(&self) -> String {
        let all = self.value("wrong_opinions").unwrap_or(0.0);
        let of = |name| self.value(name).unwrap_or(0.0);
        match WRONG_OPINION_CAUSES.into_iter().find(|(_, name)| 2.0 * of(name) > all) {
            Some((why, name)) if of(name) == all => format!(", {why}"),
            Some((why, _)) => format!(", mostly {why}"),
            None => String::new(),
        }
    }
}
