//! How often an observer suspects a live node because heartbeats are lost or late.
//!
//! Such wrong opinions are often too rare to be simulated. There are formulas for fixed timeouts
//! and counted misses, with any latency distribution and with independent losses or bursts.
//!
//! For example, take a heartbeat every 1 s, a timeout of 3.5 s and 10 % packet loss. A wrong
//! opinion begins when one heartbeat arrives and the next three are lost. That has the probability
//! 0.9 × 0.1³, so it happens every 1,111 s to each *pair* of an observer and a node.

use hbsim_base::units::{Span, format_number, format_seconds};
use hbsim_engine::detectors::{DetectorKind, Misses};
use hbsim_engine::metrics::{Metric, RunRecord};
use hbsim_engine::monitoring::HeartbeatTimestamp;
use hbsim_engine::network::BurstLoss;
use hbsim_engine::protocol::Latency;
use hbsim_engine::topologies::{DetectionModel, TopologyConfig};

use super::claim::{ClaimTopic, Observable, PredictedValue, TheoryClaim, ValueUnit};
use super::observer::Observer;
use crate::scenario::Scenario;

const SECONDS_PER_DAY: f64 = 86_400.0;

/// The formulas are for the long term. They are not used if the first timeout of a run takes more
/// than this share of the measured time.
const MAX_START_SHARE: f64 = 0.05;

/// The wrong opinions of one observer about one live node.
struct WrongOpinions {
    /// The mean time from one to the next, in seconds; infinite if there are none.
    recurrence_s: f64,
    /// The formula in words.
    formula: String,
    /// The formula with its numbers.
    numbers: String,
}

/// The number of wrong opinions of one observer about one live node per day, if there is a
/// formula.
pub fn wrong_opinions_per_pair_day(scenario: &Scenario) -> Option<f64> {
    let opinions = WrongOpinions::of(scenario, &observer_of(scenario).ok()?).ok()?;
    Some(SECONDS_PER_DAY / opinions.recurrence_s)
}

/// The observer whose opinions are counted, or why there is no formula.
fn observer_of(scenario: &Scenario) -> Result<Observer<'_>, String> {
    let topology = scenario.topology_model();
    match topology.detection {
        DetectionModel::Observers { .. } => Observer::of(scenario),
        _ => Err(topology.no_false_positive_formula.to_owned()),
    }
}

/// Claims about wrong opinions and false positives in these runs, or in the planned ones if there
/// are none.
pub(super) fn false_positive_claims(
    scenario: &Scenario,
    records: &[RunRecord],
) -> Vec<TheoryClaim> {
    let measured_claim = |what: &str, unit, metric| {
        TheoryClaim::of(ClaimTopic::FalsePositives, what, unit)
            .measured_by(Observable::Metric(metric))
    };
    let total =
        measured_claim("wrong opinions in these runs", ValueUnit::Number, Metric::WrongOpinions);
    let observer = match observer_of(scenario) {
        Ok(observer) => observer,
        Err(why) => return vec![total.unknown(why)],
    };
    let WrongOpinions { recurrence_s, formula, numbers } =
        match WrongOpinions::of(scenario, &observer) {
            Ok(opinions) => opinions,
            Err(why) => return vec![total.unknown(why)],
        };
    if measured_start_s(scenario, &observer) > 0.0 && observer.may_miss_first_heartbeat() {
        let why = "the first heartbeat of a run may arrive after the timeout; set a longer warmup";
        return vec![total.unknown(why)];
    }
    if recurrence_s.is_infinite() {
        return vec![total.with_value(formula, numbers, PredictedValue::Exactly(0.0))];
    }

    let counted_s = (scenario.duration - scenario.warmup).seconds();
    let start_share = measured_start_s(scenario, &observer) / counted_s;
    if start_share > MAX_START_SHARE {
        let why = "none can begin in the first timeout of a run; set a longer warmup";
        return vec![total.unknown(why)];
    }

    let observers = f64::from(pairs_per_watched_member(scenario));
    let is_only_planned = records.is_empty();
    let (runs, pairs) = if is_only_planned {
        (f64::from(scenario.replications), f64::from(watched_members(scenario)) * observers)
    } else {
        let runs = records.len() as f64;
        // Only pairs whose nodes are both up count.
        let pair_s: f64 = records.iter().map(RunRecord::pair_s).sum();
        (runs, pair_s / (runs * counted_s))
    };
    let expected = pairs * counted_s * runs / recurrence_s;

    let per_node_day =
        measured_claim("per node per day", ValueUnit::Number, Metric::FalsePositivesPerNodeDay);
    // Wrong opinions of several observers at once are one false positive, or none without a quorum.
    let exact_or_limit =
        if observers > 1.0 { PredictedValue::AtMost } else { PredictedValue::Exactly };
    let mut claims = vec![
        measured_claim(
            "time between wrong opinions",
            ValueUnit::Seconds,
            Metric::WrongOpinionRecurrenceMean,
        )
        .with_value(formula, numbers, PredictedValue::Exactly(recurrence_s)),
        total.with_value(
            "pairs × measured time × runs / time between wrong opinions",
            format!(
                "{} × {} × {runs} / {}",
                format_number(pairs),
                format_seconds(counted_s),
                format_seconds(recurrence_s)
            ),
            PredictedValue::Exactly(expected),
        ),
        TheoryClaim::of(ClaimTopic::FalsePositives, "probability of seeing none", ValueUnit::Share)
            .with_value(
                "e ^ −wrong opinions",
                format!("e ^ −{}", format_number(expected)),
                PredictedValue::Exactly(libm::exp(-expected)),
            ),
        per_node_day.with_value(
            "observers × day / time between wrong opinions",
            format!("{} × 86,400 s / {}", format_number(observers), format_seconds(recurrence_s)),
            exact_or_limit(observers * SECONDS_PER_DAY / recurrence_s),
        ),
    ];
    for claim in &mut claims {
        claim.tolerance = claim.value.number().unwrap_or(0.0) * start_share / (1.0 - start_share);
    }
    claims
}

/// The members that have an observer.
fn watched_members(scenario: &Scenario) -> u32 {
    let members = scenario.cluster().members;
    match scenario.topology {
        TopologyConfig::Pairs(_) => members - members % 2,
        _ => members,
    }
}

/// The observers of a member. Each counts twice if the member also watches it as a monitor.
fn pairs_per_watched_member(scenario: &Scenario) -> u32 {
    let DetectionModel::Observers { observers, .. } = scenario.topology_model().detection else {
        return 0;
    };
    let watches_monitors = scenario.watched_nodes() > scenario.cluster().members;
    if watches_monitors { 2 * observers } else { observers }
}

/// How much of the first timeout of a run lies after the warm-up.
fn measured_start_s(scenario: &Scenario, observer: &Observer<'_>) -> f64 {
    let first_timeout_s = observer.latency.mean
        + observer.timeout.max
        + observer.check_interval
        + observer.confirmation;
    (first_timeout_s - scenario.warmup.seconds()).max(0.0)
}

impl WrongOpinions {
    /// The wrong opinions in a scenario, or why there is no formula.
    fn of(scenario: &Scenario, observer: &Observer<'_>) -> Result<WrongOpinions, String> {
        let nodes_restart =
            scenario.faults.iter().any(|fault| fault.crash_profile().min_duration.is_some());
        if nodes_restart {
            return Err("a node that restarts may be suspected until its first heartbeat arrives"
                .to_owned());
        }
        if observer.trusts_live_nodes() {
            let formula = "0, because every heartbeat arrives in time".to_owned();
            return Ok(WrongOpinions {
                recurrence_s: f64::INFINITY,
                formula,
                numbers: String::new(),
            });
        }

        if let Some(why) = obstacle(scenario, observer) {
            return Err(why.to_owned());
        }

        match (scenario.heartbeat_timing().probe_timeout, &scenario.detector.kind) {
            (None, _) => Ok(WrongOpinions::by_heartbeats(scenario, observer)),
            (Some(_), DetectorKind::Misses(misses)) => {
                WrongOpinions::by_probes(scenario, observer, misses)
            }
            (Some(_), DetectorKind::Unanswered(_)) => {
                Err("a later reply can end the timeout".to_owned())
            }
            (Some(_), _) => Err("the timeout counts from the last reply".to_owned()),
        }
    }

    /// Wrong opinions where nodes send heartbeats.
    fn by_heartbeats(scenario: &Scenario, observer: &Observer<'_>) -> WrongOpinions {
        let interval = observer.gap.mean;
        // Each heartbeat starts a wrong opinion with the probability `per_heartbeat`, which is the
        // mean over the times at which the suspicion can come.
        let times = suspicion_times(scenario, observer);
        let silent: f64 =
            times.iter().map(|time| silence_probability(scenario, interval, *time)).sum();
        let per_heartbeat = silent / times.len() as f64;
        WrongOpinions {
            recurrence_s: interval / per_heartbeat,
            formula:
                "interval / probability that a heartbeat arrives, but no other one before the \
                suspicion"
                    .to_owned(),
            numbers: format!("{} / {}", format_seconds(interval), format_number(per_heartbeat)),
        }
    }

    /// Wrong opinions where nodes are probed, and several consecutive probes must fail.
    fn by_probes(
        scenario: &Scenario,
        observer: &Observer<'_>,
        detector: &Misses,
    ) -> Result<WrongOpinions, String> {
        let interval = observer.gap.mean;
        let misses = detector.misses;
        // The time from the sending of the last missed probe until the node is declared dead.
        let last_probe_s =
            observer.timeout.max + observer.confirmation - f64::from(misses) * interval;
        let resets = scenario.detector.kind.implementation().resets_on_reply();
        if !resets || observer.check_interval > 0.0 || last_probe_s > interval {
            return Err(
                "a reply may arrive between the last missed probe and the suspicion".to_owned()
            );
        }

        // From one wrong opinion to the next, the node is first trusted and then suspected again.
        let successes = scenario.verdict.policy.map_or(1, |policy| policy.successes);
        let until_dead = mean_trials_until_streak(observer.loss, misses);
        let until_alive = mean_trials_until_streak(1.0 - observer.loss, successes);
        Ok(WrongOpinions {
            recurrence_s: interval * (until_dead + until_alive),
            formula: format!(
                "interval × (probes until {misses} in a row fail + probes until {successes} \
                 succeed)"
            ),
            numbers: format!(
                "{} × ({} + {})",
                format_seconds(interval),
                format_number(until_dead),
                format_number(until_alive)
            ),
        })
    }
}

/// Why the rate of wrong opinions has no formula, if that is so.
fn obstacle(scenario: &Scenario, observer: &Observer<'_>) -> Option<&'static str> {
    /// Longer timeouts would take too long to calculate.
    const MAX_INTERVALS: f64 = 1000.0;
    let topology = scenario.topology_model();
    // `Observer::of` has refused scenarios without a policy.
    let policy = scenario.verdict.policy?;
    let is_probed = scenario.heartbeat_timing().probe_timeout.is_some();
    let counts_from_sending = scenario.detector.timestamp == HeartbeatTimestamp::Sent;

    if observer.confirmation_jitter > 0.0 {
        Some("the confirmation takes a random time")
    } else if !topology.heartbeat_schedule.is_strict_fixed_rate() {
        Some("heartbeats are not sent at a fixed rate")
    } else if topology.has_single_observer && scenario.cluster().monitors > 1 {
        Some("standby monitors can take over")
    } else if policy.limit.is_some() {
        Some("the number of nodes that can be declared dead at a time is limited")
    } else if policy.probation > Span::ZERO || (policy.successes > 1 && !is_probed) {
        Some("a suspected node is trusted again only after several heartbeats")
    } else if scenario.network.default.bursts.is_some() && is_probed {
        Some("bursts of loss hit both the probes and their replies")
    } else if observer.wait_after_tick().is_some() {
        Some("ticks and checks happen at fixed times")
    } else if scenario.topology_properties().heartbeats.expiry_is_final
        && observer.check_interval + observer.confirmation > 0.0
    {
        Some("a heartbeat between the timeout and the verdict is refused")
    } else if counts_from_sending && observer.latency.max > observer.timeout.min {
        Some("a heartbeat may arrive after its timeout")
    } else if observer.timeout.max > MAX_INTERVALS * observer.gap.mean {
        Some("the timeout is longer than 1000 intervals")
    } else {
        None
    }
}

/// Equally likely times from the sending of a heartbeat to the suspicion, if no other heartbeat
/// arrives. They represent all combinations of latency, timeout and wait for the next check.
fn suspicion_times(scenario: &Scenario, observer: &Observer<'_>) -> Vec<f64> {
    const COUNT: u32 = 4_000;
    /// The steps of a low-discrepancy sequence (Roberts' R₃), which covers all combinations more
    /// evenly than random numbers would. They are the powers of 1 / x with x⁴ = x + 1.
    const STEPS: [f64; 3] =
        [0.819_172_513_396_164_5, 0.671_043_606_703_789_3, 0.549_700_477_901_971_2];

    let time = |number: u32| {
        // Three numbers from 0 to 1 choose a latency, a timeout and a wait from their ranges.
        let [latency_share, timeout_share, wait_share] =
            STEPS.map(|step| (0.5 + f64::from(number) * step).fract());
        observer.timeout.min
            + timeout_share * (observer.timeout.max - observer.timeout.min)
            + observer.timeout.start.latencies_after_heartbeat()
                * scenario.network.default.latency.quantile(latency_share)
            + wait_share * observer.check_interval
            + observer.confirmation
    };
    (0..COUNT).map(time).collect()
}

/// The probability that a heartbeat arrives, but none of the following ones within `time` after it
/// was sent.
fn silence_probability(scenario: &Scenario, interval: f64, time: f64) -> f64 {
    const NEGLIGIBLE: f64 = 1e-30;
    /// Latencies are whole nanoseconds. This makes comparisons independent of rounding errors.
    const HALF_NANOSECOND: f64 = 0.5e-9;

    let delivery = scenario.message_delivery();
    let no_bursts = BurstLoss {
        mean_good: Span::SECOND,
        mean_bad: Span::SECOND,
        loss_good: 0.0,
        loss_bad: 0.0,
    };
    let bursts = delivery.bursts.unwrap_or(no_bursts);
    let draws_anew = -libm::expm1(-bursts.draws_per_s() * interval);
    let good_to_bad = draws_anew * bursts.share_bad();
    let bad_to_good = draws_anew - good_to_bad;
    let arrives_if_good = (1.0 - bursts.loss_good) * (1.0 - delivery.loss);
    let arrives_if_bad = (1.0 - bursts.loss_bad) * (1.0 - delivery.loss);

    // A link is in a good or a bad state (the Gilbert-Elliott model). These are the probabilities
    // that the first heartbeat has arrived, no other since, and that the link is in that state.
    let mut silent_and_good = (1.0 - bursts.share_bad()) * arrives_if_good;
    let mut silent_and_bad = bursts.share_bad() * arrives_if_bad;

    // The silence goes on if the next heartbeat is lost, or needs more than the time that is left.
    let mut time_left = time - interval + HALF_NANOSECOND;
    while time_left >= 0.0 && silent_and_good + silent_and_bad > NEGLIGIBLE {
        // The link may change its state before the next heartbeat is sent.
        let good = silent_and_good * (1.0 - good_to_bad) + silent_and_bad * bad_to_good;
        let bad = silent_and_good * good_to_bad + silent_and_bad * (1.0 - bad_to_good);
        let late_probability = delivery.latency.tail(time_left);
        silent_and_good = good * (1.0 - arrives_if_good + arrives_if_good * late_probability);
        silent_and_bad = bad * (1.0 - arrives_if_bad + arrives_if_bad * late_probability);
        time_left -= interval;
    }
    silent_and_good + silent_and_bad
}

/// The mean number of trials until `count` consecutive successes, which each have this probability.
/// For example, three heads in a row take 14 tosses of a coin.
fn mean_trials_until_streak(probability: f64, count: u32) -> f64 {
    let streak_probability = libm::pow(probability, f64::from(count));
    if probability >= 1.0 {
        f64::from(count)
    } else {
        (1.0 - streak_probability) / ((1.0 - probability) * streak_probability)
    }
}
