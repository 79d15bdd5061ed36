//! Hierarchical detection: number of messages, detection time, and how long a region is unmonitored
//! after its coordinator crashed.

use hbsim_engine::metrics::RunRecord;
use hbsim_sim::scenario::Scenario;
use hbsim_test_support::runs::{all_runs, read};

use super::answer_table::AnswerTable;
use super::crashes::with_last_verdicts;
use super::experiment::{between, crash, detection_times, runs, s};

/// A scenario with coordinators that are nodes of their own.
struct Hierarchy {
    seed: u64,
    /// The number of members of each region. Regions are named r00000, r00001, …
    regions: Vec<u32>,
    /// Seconds between two heartbeats, and between two reports.
    intervals: (f64, f64),
    timeout: f64,
    latency: f64,
    loss: f64,
    /// More keys of `[topology]` and of its `uplink`.
    topology: &'static str,
    uplink: &'static str,
}

impl Hierarchy {
    /// `members` in regions of nearly equal size, without packet loss.
    fn of(members: u32, regions: u32, intervals: (f64, f64)) -> Hierarchy {
        let regions = (0..regions).map(|region| (members + region) / regions).collect();
        let timeout = 3.0 * intervals.0;
        Hierarchy {
            seed: 1,
            regions,
            intervals,
            timeout,
            latency: 0.001,
            loss: 0.0,
            topology: "",
            uplink: "",
        }
    }

    fn run(&self, lines: &str) -> Vec<RunRecord> {
        all_runs(&self.scenario(lines))
    }

    fn scenario(&self, lines: &str) -> Scenario {
        let Hierarchy { seed, intervals: (local, global), topology, uplink, loss, .. } = self;
        let region = |(number, size): (usize, &u32)| format!("r{number:05} = {size}");
        let regions: Vec<String> = self.regions.iter().enumerate().map(region).collect();
        read(&format!(
            "seed = {seed}\ncluster.regions = {{ {} }}\n\
             topology = {{ kind = 'hierarchical', interval = {}, uplink = {{ interval = {}{uplink} \
             }}{topology} }}\n\
             detector = {{ kind = 'timeout', timeout = {} }}\n\
             network = {{ latency = {{ kind = 'constant', value = {} }}, loss = {loss:?} }}\n\
             {lines}",
            regions.join(", "),
            s(*local),
            s(*global),
            s(self.timeout),
            s(self.latency),
        ))
    }
}

/// members, regions, seconds between heartbeats and between reports
const CLUSTERS: [(u32, u32, (f64, f64)); 5] = [
    (500, 10, (2.0, 5.0)),
    (500, 3, (2.0, 5.0)),
    (150, 3, (2.0, 5.0)),
    (300, 3, (2.0, 1.0)),
    (1000, 20, (1.0, 5.0)),
];

/// With N members, g regions, heartbeats every η and reports every η′: N/η heartbeats per second, N
/// / (gη) of them to each coordinator on average, and g / η′ reports.
#[test]
fn messages_per_second() {
    const HORIZON: f64 = 60.0;
    let mut answers = AnswerTable::new("hierarchy-messages");
    for (members, regions, intervals) in CLUSTERS {
        let run = Hierarchy::of(members, regions, intervals).run(&runs(1, 20.0, HORIZON)).remove(0);
        let [heartbeats, reports] = [0, 1].map(|kind| run.traffic.sent[kind] as f64 / HORIZON);
        answers.case(parameters!(members, regions, intervals));
        answers.exact("heartbeats per second", f64::from(members) / intervals.0, heartbeats);
        answers.exact("reports per second", f64::from(regions) / intervals.1, reports);
        assert_eq!(run.sent(), run.traffic.sent[0] + run.traffic.sent[1], "no other messages");
    }
    answers.close();
}

#[derive(Clone, Copy)]
struct Case {
    /// The seconds between heartbeats, and between reports.
    intervals: (f64, f64),
    timeout: f64,
    /// Of both hops together.
    latency: f64,
    /// The keys for the kind of report.
    uplink: &'static str,
    loss: f64,
    /// The mean detection time, and its standard deviation.
    mean: f64,
    sd: f64,
}

#[rustfmt::skip]
const DETECTION: [Case; 4] = [
    Case {
        intervals: (2.0, 5.0), timeout: 6.0, latency: 0.081, uplink: ", report = 'event'",
        loss: 0.0,
        mean: 5.081, sd: 0.577_350_3,
    },
    Case {
        intervals: (2.0, 5.0), timeout: 6.0, latency: 0.081, uplink: ", report = 'periodic'",
        loss: 0.0,
        mean: 7.581, sd: 1.554_563,
    },
    Case {
        intervals: (2.0, 5.0), timeout: 6.0, latency: 0.081, uplink: ", report = 'periodic'",
        loss: 0.1,
        mean: 8.136_556, sd: 2.345_866,
    },
    Case {
        intervals: (1.0, 10.0), timeout: 3.0, latency: 0.052, uplink: ", report = 'periodic'",
        loss: 0.05,
        mean: 8.078_316, sd: 3.735_884,
    },
];

/// Detection time = T + L − η/2 + L′ on average with `report = "event"`. With `"periodic"` add
/// η′/2 + η′ p / (1 − p).
///
/// Each region has one member, so no two crashes share a report. With loss, only the time from the
/// coordinator's verdict to the global one is compared; the time before it is known from the rows
/// without loss.
#[test]
#[ignore = "long: run by .ci/all"]
fn detection_time_of_the_global_monitor() {
    const MEMBERS: u32 = 1000;
    let mut answers = AnswerTable::new("hierarchy-detection");
    for (seed, row) in (1..).zip(DETECTION) {
        let Case { intervals, timeout, latency, uplink, loss, mean, sd } = row;
        // Only the sum of both hops matters.
        let latency = latency / 2.0;
        let hierarchy = Hierarchy {
            seed,
            timeout,
            latency,
            uplink,
            loss,
            ..Hierarchy::of(MEMBERS, MEMBERS, intervals)
        };
        let (local, report) = intervals;
        let from = 10.0 * local;
        let to = 14.0 * local;
        let lines =
            runs(40, 0.0, to + timeout + 20.0 * report) + &crash("each", &between(from, to));
        let outcomes = with_last_verdicts(&hierarchy.scenario(&lines));
        let crashes = outcomes.iter().flat_map(|outcome| &outcome.crashes).filter_map(|crash| {
            let [coordinator, global] = [crash.first_detected, crash.declared]
                .map(|time| crash.detection(time).expect("every crash is detected").seconds());
            // A node that was already declared dead shows nothing of the report.
            (coordinator > 0.0 && global > coordinator).then_some((global, global - coordinator))
        });
        let (times, report_times): (Vec<f64>, Vec<f64>) = crashes.unzip();
        answers.case(
            format!("{}{uplink}", parameters!(intervals, timeout, latency, loss)).replace('\'', ""),
        );
        if loss == 0.0 {
            answers.mean("mean detection time (s)", mean, sd, &times);
        }
        let report_mean = mean - (timeout + latency - local / 2.0);
        let report_sd = (sd * sd - local * local / 12.0).max(0.0).sqrt();
        let quantity = "mean time from coordinator to global monitor (s)";
        answers.mean(quantity, report_mean, report_sd, &report_times);
    }
    answers.close();
}

/// r00000 has 50 members, r00001 has 30. The coordinator of r00000 crashes at 60.5 s, its member n0
/// at 61 s.
fn after_a_coordinator_crash(topology: &'static str, downtime: &str) -> RunRecord {
    let hierarchy =
        Hierarchy { regions: vec![50, 30], topology, ..Hierarchy::of(80, 2, (1.0, 5.0)) };
    let crashes = crash("c-r00000-0", &s(60.5)) + downtime + &crash("n0", &s(61.0));
    hierarchy.run(&(runs(1, 0.0, 300.0) + &crashes)).remove(0)
}

/// Unmonitored time = downtime of the only coordinator. With a standby: from the crash until
/// takeover_timeout after the last message and election_delay.
#[test]
fn a_region_is_unmonitored_while_its_coordinator_is_down() {
    /// Until the coordinator declares the member, one nanosecond after the timeout, and the global
    /// monitor knows.
    const TIMEOUT_AND_REPORT: f64 = 3.0 + 1e-9 + 0.001;
    let detection = |run: RunRecord| detection_times(&[run])[0];
    let mut answers = AnswerTable::new("hierarchy-coordinator-crash");

    // The timeout for n0 counts from the restart of the coordinator.
    let run = after_a_coordinator_crash("", "for = '45s'\n");
    answers.case("one coordinator, down for 45 s");
    answers.exact("unmonitored time of all members (s)", 50.0 * 45.0, run.unmonitored_s());
    answers.exact("detection time (s)", 105.5 + TIMEOUT_AND_REPORT - 61.0, detection(run));

    let standby = ", coordinators = 2, takeover_timeout = '3s', election_delay = '500ms'";
    let run = after_a_coordinator_crash(standby, "");
    // The standby received the last message of the active coordinator at 60.001 s.
    let takes_over = 60.001 + 3.0 + 1e-9 + 0.5;
    answers.case("two coordinators, takeover_timeout 3 s, election_delay 0.5 s");
    answers.exact(
        "unmonitored time of all members (s)",
        50.0 * (takes_over - 60.5),
        run.unmonitored_s(),
    );
    answers.exact("wrong opinions", 0.0, run.outcome.wrong_opinions_total() as f64);
    answers.exact("detection time (s)", takes_over + TIMEOUT_AND_REPORT - 61.0, detection(run));
    answers.close();
}
