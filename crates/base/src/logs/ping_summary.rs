//! The sentences that tell users what their log of pings contains. For example:
//!
//! ```text
//! 600 pings in 10 min. 2 lost, never 2 in a row. Round trip: p50 12 ms, max 31 ms.
//! ```

use super::PingLog;
use super::losses::{Losses, lost_pings, single_losses};
use crate::units::numbers::{counted, short_duration};

/// With pings this far apart, a single loss can hide an outage that matters.
const COARSE_SECONDS: f64 = 5.0;

/// What the log contains, what was assumed, and what the log may hide.
pub(super) fn summary(log: &PingLog) -> String {
    let losses = Losses::of(log);
    let mut text = format!(
        "{} pings in {}. {}",
        log.entries.len(),
        short_duration(log.duration),
        describe_losses(&losses)
    );

    let periods = losses.periods.len();
    if periods > 0 {
        text += &format!(" Losses were frequent in {}.", counted(periods as f64, "period"));
    }
    text += &format!(
        " Round trip: p50 {}, max {}.",
        short_duration(log.usual_round_trip()),
        short_duration(log.round_trips().fold(0.0, f64::max)),
    );

    if let Some(gap) = log.gaps().first() {
        let length = short_duration(gap.length);
        text += &format!(" A gap of {length} {} counts as a pause.", gap.source);
    }
    let interval = log.interval();
    if interval >= COARSE_SECONDS && single_losses(&losses.groups) > 0 {
        // The replies before and after a single loss are two intervals apart.
        text += &format!(
            " Warning: a failed ping counts as one lost packet, but may be an outage of up to {}.",
            short_duration(2.0 * interval)
        );
    }
    text
}

/// How many pings were lost, and how many of them in outages.
fn describe_losses(losses: &Losses<'_>) -> String {
    let lost = lost_pings(&losses.groups);
    let outages = losses.outage_groups();
    let longest = outages.first().map(|group| losses.outage(group, &outages));
    let has_losses_in_a_row = losses.groups.len() < lost;
    match longest {
        None if lost == 0 => "None was lost.".to_owned(),
        None if has_losses_in_a_row => {
            format!("{lost} lost. Chance explains those in a row.")
        }
        None => format!("{lost} lost, never 2 in a row."),
        Some(longest) => format!(
            "{lost} lost, {} of them in {}. Longest outage: {} {}.",
            lost_pings(&outages),
            counted(outages.len() as f64, "outage"),
            short_duration(longest.length),
            longest.source
        ),
    }
}
