//! The engine of hbsim counts the same as the plain simulator.
//!
//! A failure prints a scenario that `hbsim run` accepts. `HBSIM_SLICE=1` tries other scenarios.

use std::collections::BTreeSet;

use hbsim_engine::control::RunControl;
use hbsim_engine::metrics::{Estimates, Metric, RunRecord};
use hbsim_engine::simulation::RunDetails;
use hbsim_sim::single_run::run_together;
use hbsim_test_support::generated::on_all_cores;
use hbsim_test_support::runs::{first_run, first_runs, read};
use hbsim_test_support::slice::slice;

use super::*;

#[test]
fn without_chance_both_count_exactly_the_same() {
    let seeds = slice(2000, 0..100_000);
    let result = on_all_cores(seeds, |seed| {
        let case = Case::without_chance(seed);
        case.compare_exactly(&first_run(&read(&case.to_toml())))
    });
    result.unwrap_or_else(|differences| panic!("{differences}"));
}

#[test]
fn each_timeout_of_a_sweep_counts_the_same_as_a_plain_run() {
    let result = on_all_cores(slice(200, 0..10_000), |seed| {
        let with_timeout = |intervals: f64| {
            let mut case = Case::without_chance(seed);
            case.settings.timeout = case.settings.interval.mul_f64(intervals);
            case
        };
        let cases = [1.5, 2.0, 3.25, 6.0].map(with_timeout);
        let scenarios = cases.each_ref().map(|case| read(&case.to_toml()));
        // The reports of coordinators depend on the timeout, so a hierarchy shares nothing.
        if let Topology::Hierarchical { .. } = cases[0].settings.topology {
            return Ok(());
        }
        assert!(scenarios.iter().all(|other| scenarios[0].shares_traffic_with(other)));

        let control = RunControl::default();
        let records = run_together(&scenarios.each_ref(), None, RunDetails::NONE, 0, &control)
            .expect("nothing stops it");
        cases.iter().zip(&records).try_for_each(|(case, record)| case.compare_exactly(record))
    });
    result.unwrap_or_else(|differences| panic!("{differences}"));
}

#[test]
fn with_chance_both_count_the_same_on_average() {
    const RUNS: u32 = 20;
    /// By chance, one of the 15 comparisons is so many standard errors off once in 1000 slices.
    const MAX_STANDARD_ERRORS: f64 = 4.0;

    let mut table = String::new();
    let mut agrees = true;
    for (position, name) in TOPOLOGIES.iter().enumerate() {
        let seeds = slice(25, (position as u64..4000).step_by(TOPOLOGIES.len()));
        let pairs_of_runs = on_all_cores(seeds, |seed| {
            let mut case = Case::with_chance(seed);
            let mut pairs = Vec::new();
            for record in first_runs(&read(&case.to_toml()), RUNS) {
                case.settings.seed += 1;
                pairs.push(
                    [plain_counts(simulate(&case.settings)), engine_counts(&record)].map(sums),
                );
            }
            Ok(pairs)
        });
        let pairs_of_runs = pairs_of_runs.expect("no case fails by itself").concat();

        for (position, what) in SUMS.iter().enumerate() {
            // Only the engine counts a majority that flickers as one false positive.
            if (*name, *what) == ("gossip", "false positives") {
                continue;
            }
            let (mut plain_sum, mut engine_sum, mut variance) = (0.0, 0.0, 0.0);
            for [plain, engine] in &pairs_of_runs {
                plain_sum += plain[position];
                engine_sum += engine[position];
                // If both have the same mean, this is the variance of their difference.
                let difference = plain[position] - engine[position];
                variance += difference * difference;
            }
            let errors = (plain_sum - engine_sum) / variance.sqrt().max(1.0);
            agrees &= errors.abs() < MAX_STANDARD_ERRORS;
            table += &format!("{name}, {what}: {plain_sum:.0} and {engine_sum:.0}, ");
            table += &format!("which is {errors:.1} standard errors\n");
        }
    }
    assert!(agrees, "the sums of the plain simulator and of the engine are:\n{table}");
}

const SUMS: [&str; 4] = ["seconds to detect", "false positives", "wrong opinions", "messages"];

fn sums(counts: Counts) -> [f64; 4] {
    [
        counts.detection_times.iter().sum::<Duration>().as_secs_f64(),
        counts.false_positives as f64,
        counts.wrong_opinions as f64,
        counts.messages as f64,
    ]
}

/// What both simulators count.
#[derive(Debug, PartialEq)]
struct Counts {
    /// The shortest comes first.
    detection_times: Vec<Duration>,
    false_positives: u64,
    wrong_opinions: u64,
    messages: u64,
}

fn plain_counts(results: Results) -> Counts {
    let Results { mut detection_times, false_positives, wrong_opinions, messages } = results;
    detection_times.sort_unstable();
    let false_positives = false_positives.len() as u64;
    Counts { detection_times, false_positives, wrong_opinions, messages }
}

fn engine_counts(record: &RunRecord) -> Counts {
    let estimates = Estimates::of(std::slice::from_ref(record));
    let count = |metric| estimates.value(metric).unwrap_or(0.0) as u64;

    let mut detection_times = Vec::new();
    for crash in &record.outcome.crashes {
        if let Some(declared) = crash.declared
            && !crash.already_declared
        {
            detection_times.push(Duration::from_nanos(declared.nanos() - crash.at.nanos()));
        }
    }
    detection_times.sort_unstable();
    Counts {
        detection_times,
        false_positives: count(Metric::FalsePositives) + count(Metric::FalsePositivesAtStart),
        wrong_opinions: count(Metric::WrongOpinions),
        messages: count(Metric::MessagesSent),
    }
}

const TOPOLOGIES: [&str; 4] = ["centralized", "pull", "gossip", "hierarchical"];

/// A generated scenario. The settings do not tell what their distribution of latencies is made of.
struct Case {
    settings: Settings,
    median_latency: Duration,
    p99_latency: Duration,
}

impl Case {
    fn without_chance(seed: u64) -> Case {
        let random = &mut Random::seed_from_u64(seed);
        // With round times, many events coincide. With odd ones, hardly any do.
        let step = Duration::from_micros(if random.random_bool(0.5) { 250_000 } else { 1 });
        let time = |random: &mut Random, range: Range<f64>| {
            let steps = (random.random_range(range) / step.as_secs_f64()).ceil();
            step * steps as u32
        };

        let nodes = random.random_range(3..12);
        let groups = random.random_range(1..=3);
        let (topology, machines) = match seed as usize % TOPOLOGIES.len() {
            0 => (Topology::Centralized, nodes + 1),
            1 => (Topology::Pull, nodes + 1),
            2 => (Topology::Gossip { fanout: nodes - 1 }, nodes),
            _ => (Topology::Hierarchical { groups }, nodes + 1 + groups),
        };

        // Any machine can fail, but two survive, so that gossip has somebody to decide.
        let mut crashes = Vec::new();
        let count = random.random_range(0..=3.min(nodes - 2));
        for machine in choose(count, (0..machines).collect(), random) {
            crashes.push(Crash { machine, at: time(random, 1.0..50.0) });
        }
        let mut pauses = Vec::new();
        for _ in 0..random.random_range(0..8) {
            let start = time(random, 1.0..50.0);
            let during = start..start + time(random, 0.1..8.0);
            pauses.push(Pause { machine: random.random_range(0..machines), during });
        }
        let first = random.random_range(0..machines);
        let isolated = first..random.random_range(first..machines.min(first + nodes - 1) + 1);
        let start = time(random, 1.0..50.0);
        let partition = Partition { isolated, during: start..start + time(random, 0.1..12.0) };

        let interval = time(random, 0.3..2.0);
        let latency = time(random, 0.001..1.2);
        let settings = Settings {
            seed,
            duration: seconds(60.0),
            nodes,
            topology,
            interval,
            first_heartbeat_within: Duration::ZERO,
            timeout: interval + time(random, 0.1..5.0),
            latency: log_normal(latency.as_secs_f64(), latency.as_secs_f64()),
            loss: 0.0,
            crashes,
            pauses,
            partition,
        };
        Case { settings, median_latency: latency, p99_latency: latency }
    }

    /// The faults are fixed, but phases, latencies, losses and partners are random.
    fn with_chance(seed: u64) -> Case {
        let mut case = Case::without_chance(seed);
        let random = &mut Random::seed_from_u64(!seed);
        case.median_latency /= 10;
        case.p99_latency = case.median_latency * random.random_range(2..20);

        let settings = &mut case.settings;
        settings.seed = random.random::<u32>().into();
        settings.first_heartbeat_within = settings.interval;
        settings.latency =
            log_normal(case.median_latency.as_secs_f64(), case.p99_latency.as_secs_f64());
        settings.loss = random.random_range(0.0..0.2);
        if let Topology::Gossip { fanout } = &mut settings.topology {
            *fanout = random.random_range(1..=*fanout);
        }
        case
    }

    fn compare_exactly(&self, record: &RunRecord) -> Result<(), String> {
        let results = simulate(&self.settings);
        let evicted = BTreeSet::from_iter(&results.false_positives);
        let can_flicker = matches!(self.settings.topology, Topology::Gossip { .. })
            && evicted.len() < results.false_positives.len();
        let is_possible = evicted.len() as u64..=results.false_positives.len() as u64;

        let mut plain = plain_counts(results);
        let engine = engine_counts(record);
        // If a majority forms twice against a node, the engine may count that as one.
        if can_flicker && is_possible.contains(&engine.false_positives) {
            plain.false_positives = engine.false_positives;
        }
        if plain == engine {
            return Ok(());
        }
        Err(format!("# plain:  {plain:?}\n# engine: {engine:?}\n{}", self.to_toml()))
    }

    fn to_toml(&self) -> String {
        let Settings { seed, duration, nodes, interval, timeout, loss, .. } = &self.settings;
        let topology = match self.settings.topology {
            Topology::Centralized => "kind = 'centralized'".to_owned(),
            Topology::Pull => "kind = 'pull'".to_owned(),
            Topology::Gossip { fanout } => format!("kind = 'gossip', fanout = {fanout}"),
            Topology::Hierarchical { groups } => {
                format!("kind = 'hierarchical', groups = {groups}")
            }
        };
        let phase =
            if self.settings.first_heartbeat_within.is_zero() { "aligned" } else { "random" };
        let (median, p99) = (quoted(self.median_latency), quoted(self.p99_latency));
        let latency = if median == p99 {
            median
        } else {
            format!("{{ kind = 'log-normal', median = {median}, p99 = {p99} }}")
        };
        let [duration, interval, timeout] = [*duration, *interval, *timeout].map(quoted);
        format!(
            "seed = {seed}\n\
             duration = {duration}\n\
             cluster.nodes = {nodes}\n\
             topology = {{ {topology}, interval = {interval}, phase = '{phase}' }}\n\
             detector = {{ kind = 'timeout', timeout = {timeout} }}\n\
             network = {{ latency = {latency}, loss = {loss:?} }}\n\
             faults = [\n{}]\n",
            self.faults().iter().map(|fault| format!("  {{ {fault} }},\n")).collect::<String>()
        )
    }

    fn faults(&self) -> Vec<String> {
        let timing = |during: &Range<Time>| {
            format!("at = {}, for = {}", quoted(during.start), quoted(during.end - during.start))
        };
        let mut faults = Vec::new();
        for Crash { machine, at } in &self.settings.crashes {
            let name = self.name_of(*machine);
            faults.push(format!("kind = 'crash', nodes = {name}, at = {}", quoted(*at)));
        }
        for Pause { machine, during } in &self.settings.pauses {
            let name = self.name_of(*machine);
            faults.push(format!("kind = 'pause', nodes = {name}, {}", timing(during)));
        }
        let Partition { isolated, during } = &self.settings.partition;
        if !isolated.is_empty() {
            let names = Vec::from_iter(isolated.clone().map(|one| self.name_of(one))).join(", ");
            faults.push(format!("kind = 'partition', isolate = [{names}], {}", timing(during)));
        }
        faults
    }

    fn name_of(&self, machine: Id) -> String {
        match (machine.checked_sub(self.settings.nodes), self.settings.topology) {
            (None, _) => format!("'n{machine}'"),
            (Some(0), Topology::Hierarchical { .. }) => "'g0'".to_owned(),
            (Some(0), _) => "'m0'".to_owned(),
            (Some(coordinator), _) => format!("'c-{}-0'", coordinator - 1),
        }
    }
}

fn quoted(duration: Duration) -> String {
    format!("'{}ns'", duration.as_nanos())
}
