//! Compares theory with the simulation: each claim with its formula, its numbers, and whether the
//! runs agree.
//!
//! A *claim* is a value or a limit that a formula predicts, such as a mean detection time of 2.5 s.
//! With 95 % confidence intervals, one correct claim in twenty would seem wrong. So claims are tested against
//! a *wide* interval of 99.99 %. If the runs give 2.45 s with a wide interval of 2.38 s to 2.52 s,
//! they agree with that claim.
//!
//! The *exposure* of a rate is what its events are divided by, such as the simulated node-days.

use hbsim_base::statistics::special::student_quantile;
use hbsim_base::statistics::{Estimate, Interval, expected_total_interval};
use hbsim_base::units::{counted, format_number, format_seconds};
use hbsim_report::{Block, Report, ReportTable, serialize_precisely};
use hbsim_sim::results::{DetectedBy, Estimates, Metric, MetricFormula, RunRecord};
use hbsim_sim::scenario::Scenario;
use hbsim_sim::theory::{
    ClaimTopic, Observable, PredictedValue, TheoryClaim, ValueUnit, theory_claims,
};
use serde::Serialize;

use super::setup::{FaultLengths, cluster_text, conditions_text};
use super::uncertainty::with_interval;
use super::{conditions_notes, predicted_detection};

/// The probability of rejecting a correct claim, over both sides of the interval.
const FALSE_DISAGREEMENT_PROBABILITY: f64 = 1e-4;
/// The same probability for the printed 95 % confidence intervals.
const PRINTED_ERROR_PROBABILITY: f64 = 0.05;
/// If theory expects fewer events than this, seeing none decides nothing.
const MIN_EXPECTED_EVENTS: f64 = 3.0;
/// The error from rounding durations to whole nanoseconds, in seconds.
const ROUNDING_ERROR_S: f64 = 4e-9;
/// The relative rounding error of any value.
const RELATIVE_ROUNDING_ERROR: f64 = 1e-9;

/// A claim, and what the runs show of it.
struct CheckedClaim {
    claim: TheoryClaim,
    /// The simulated value with its 95 % confidence interval, if the runs give one.
    estimate: Option<Estimate>,
    agreement: Agreement,
}

/// Whether the runs agree with a claim.
enum Agreement {
    Agrees,
    Disagrees,
    /// The runs cannot decide it, for this reason.
    CannotTell(String),
    /// Theory gives no number, or no run measures it.
    NothingToCompare,
    NotSimulated,
}

/// The claims of theory about a scenario, compared with its runs if it was simulated.
pub(crate) fn theory_report(scenario: &Scenario, records: Option<&[RunRecord]>) -> Report {
    let mut claims = Vec::new();
    if let Some(records) = records {
        let estimates = Estimates::of(records);
        for claim in theory_claims(scenario, records) {
            let (estimate, agreement) = check(&claim, &estimates, records);
            claims.push(CheckedClaim { claim, estimate, agreement });
        }
    } else {
        for claim in theory_claims(scenario, &[]) {
            claims.push(CheckedClaim { claim, estimate: None, agreement: Agreement::NotSimulated });
        }
    }

    let simulated = records.is_some();
    let answer = match predicted_detection(scenario) {
        Some(detection) => format!("The detection time in theory: {detection}."),
        None => "No formula gives the detection time; hbsim run simulates it.".to_owned(),
    };
    let conditions = conditions_text(scenario, FaultLengths::Hidden);
    let setup = format!("{} The cluster runs {conditions}.", cluster_text(scenario));
    let overview = conditions_notes(scenario).chain(blocks(&claims, simulated)).collect();
    let json = ExplanationJson {
        scenario: &scenario.name,
        replications: scenario.replications,
        simulated,
        claims: claims.iter().map(claim_json).collect(),
    };
    Report { answer, setup, overview, title: scenario.name.clone(), ..Report::default() }
        .with_object(&json)
}

/// Whether theory and simulation agree, the claims, and their formulas.
fn blocks(claims: &[CheckedClaim], simulated: bool) -> Vec<Block> {
    let mut columns = vec!["", "#theory"];
    let mut conclusion = "Add --run to compare theory with the simulation.".to_owned();
    if simulated {
        columns.extend(["#simulated", ""]);
        conclusion = agreement_sentence(claims);
    }

    let mut rows = Vec::new();
    let mut formulas = Vec::new();
    for topic in ClaimTopic::ALL {
        let of_topic = Vec::from_iter(claims.iter().filter(|one| one.claim.topic == topic));
        if of_topic.is_empty() {
            continue;
        }

        let mut heading = vec![String::new(); columns.len()];
        heading[0] = topic.word().to_owned();
        rows.push(heading);

        let mut derivations = Vec::new();
        for checked in of_topic {
            rows.push(claim_row(checked));
            derivations.push((checked.claim.description.clone(), derivation(checked)));
        }
        formulas.push(Block::Paragraph(format!("Formulas for {}:", topic.word())));
        formulas.push(Block::Facts(derivations));
    }

    let mut blocks =
        vec![Block::Paragraph(conclusion), Block::Table(ReportTable::new(&columns, rows))];
    blocks.extend(formulas);
    blocks.push(Block::Note(
        "Theory assumes that crashes happen at random times within the interval.".to_owned(),
    ));
    if simulated {
        let rule = "A mean disagrees if it lies outside the 99.99 % interval. A limit disagrees if \
            any value exceeds it.";
        blocks.push(Block::Note(rule.to_owned()));
    }
    blocks
}

fn agreement_sentence(claims: &[CheckedClaim]) -> String {
    let mut confirmed = 0.0;
    let mut contradicted = Vec::new();
    for CheckedClaim { claim, agreement, .. } in claims {
        match agreement {
            Agreement::Agrees => confirmed += 1.0,
            Agreement::Disagrees => contradicted.push(claim.description.as_str()),
            _ => (),
        }
    }

    let confirmed = counted(confirmed, "claim");
    if contradicted.is_empty() {
        return format!("The simulation confirms {confirmed} and contradicts none.");
    }
    format!(
        "The simulation confirms {confirmed} and contradicts these: {}.",
        contradicted.join("; ")
    )
}

/// Measures what a claim is about, and compares the two.
fn check(
    claim: &TheoryClaim,
    estimates: &Estimates,
    records: &[RunRecord],
) -> (Option<Estimate>, Agreement) {
    let detection_times =
        |observers: DetectedBy| records.iter().flat_map(move |run| observers.seconds(run));
    let extreme = match claim.observable {
        None => return (None, Agreement::NothingToCompare),
        Some(Observable::Metric(metric)) => {
            let Some(estimate) = estimates.get(metric) else {
                return (None, cannot_tell("no such event was seen"));
            };
            return (Some(estimate), compare_with_metric(claim, metric, estimate, records));
        }
        Some(Observable::ShortestDetection(observers)) => {
            detection_times(observers).reduce(f64::min)
        }
        Some(Observable::LongestDetection(observers)) => {
            detection_times(observers).reduce(f64::max)
        }
    };

    let Some(value) = extreme else { return (None, cannot_tell("no crash was detected")) };
    let agreement = agreement_of(claim, Interval { low: value, high: value });
    (Some(Estimate { value, interval: None }), agreement)
}

fn cannot_tell(why: &str) -> Agreement {
    Agreement::CannotTell(why.to_owned())
}

/// Compares a claim with the estimate of its metric.
fn compare_with_metric(
    claim: &TheoryClaim,
    metric: Metric,
    estimate: Estimate,
    records: &[RunRecord],
) -> Agreement {
    let Some(theory) = claim.value.number() else { return Agreement::NothingToCompare };
    if let Some(why) = &claim.not_comparable {
        return cannot_tell(why);
    }
    if estimate.value.is_infinite() && matches!(metric.formula(), MetricFormula::DetectionTime(..))
    {
        return cannot_tell("some crashes were never detected");
    }
    let Some(wide) = wide_interval(metric, estimate.interval, records) else {
        return cannot_tell("there are too few events for an interval");
    };

    let had_second_verdicts = records.iter().any(|run| !run.outcome.longest_overlooked.is_zero());
    match agreement_of(claim, wide) {
        Agreement::Disagrees
            if metric == Metric::DetectionMean
                && had_second_verdicts
                && estimate.value < theory =>
        {
            cannot_tell("late heartbeats undid verdicts, and the formula is for the last one")
        }
        Agreement::Agrees if is_inconclusive(metric, estimate.value, theory, wide, records) => {
            cannot_tell("there were too few events")
        }
        agreement => agreement,
    }
}

/// Whether the runs would have agreed with almost any claim. For rare events, that is so if none
/// was seen and few were expected. For other metrics, it is so if the interval is wider than twice
/// the value of the claim.
fn is_inconclusive(
    metric: Metric,
    value: f64,
    theory: f64,
    wide: Interval,
    records: &[RunRecord],
) -> bool {
    if let Some(counts) = event_counts(metric.formula(), records) {
        let observed: u64 = counts.iter().map(|(count, _)| count).sum();
        let exposure: f64 = counts.iter().map(|(_, exposure)| exposure).sum();

        // The claim is a count, a time between two events, or a rate.
        let expected = match metric {
            Metric::WrongOpinions => theory,
            Metric::WrongOpinionRecurrenceMean => exposure / theory,
            _ => exposure * theory,
        };
        return observed == 0 && expected > 0.0 && expected < MIN_EXPECTED_EVENTS;
    }
    let is_exact = wide.low == wide.high || value == 0.0;
    !is_exact && (wide.high - wide.low) > 2.0 * theory.abs()
}

/// The interval with an error probability of [`FALSE_DISAGREEMENT_PROBABILITY`].
fn wide_interval(
    metric: Metric,
    interval: Option<Interval>,
    records: &[RunRecord],
) -> Option<Interval> {
    let tail = FALSE_DISAGREEMENT_PROBABILITY / 2.0;
    if let Some(events) = event_counts(metric.formula(), records) {
        let total = expected_total_interval(&events, tail)?;
        let exposure: f64 = events.iter().map(|(_, exposure)| exposure).sum();
        return Some(match metric.formula() {
            MetricFormula::RareCount(_) => total,
            MetricFormula::Recurrence(_) => {
                Interval { low: exposure / total.high, high: exposure / total.low }
            }
            _ => Interval { low: total.low / exposure, high: total.high / exposure },
        });
    }

    // Other metrics widen their 95 % confidence interval by the ratio of the two quantiles of Student's t.
    let Interval { low, high } = interval?;
    let degrees_of_freedom = records.len() as f64 - 1.0;
    let factor = student_quantile(1.0 - tail, degrees_of_freedom)
        / student_quantile(1.0 - PRINTED_ERROR_PROBABILITY / 2.0, degrees_of_freedom);
    let middle = f64::midpoint(low, high);
    let half_width = (high - low) / 2.0 * factor;
    Some(Interval { low: middle - half_width, high: middle + half_width })
}

/// The number of events in each run and their exposure, if the metric counts rare events.
fn event_counts(formula: MetricFormula, records: &[RunRecord]) -> Option<Vec<(u64, f64)>> {
    match formula {
        MetricFormula::RareCount(count) => {
            Some(records.iter().map(|run| (count(run), 1.0)).collect())
        }
        MetricFormula::Rate(events) | MetricFormula::Recurrence(events) => {
            Some(records.iter().map(events).collect())
        }
        _ => None,
    }
}

/// Whether a claim is consistent with an interval.
fn agreement_of(claim: &TheoryClaim, Interval { low, high }: Interval) -> Agreement {
    let rounding = if claim.unit == ValueUnit::Seconds { ROUNDING_ERROR_S } else { 0.0 };
    let tolerance = |value: f64| claim.tolerance + rounding + RELATIVE_ROUNDING_ERROR * value.abs();
    let agrees = match claim.value {
        PredictedValue::Exactly(value) => {
            value >= low - tolerance(value) && value <= high + tolerance(value)
        }
        PredictedValue::AtLeast(value) => high >= value - tolerance(value),
        PredictedValue::AtMost(value) => low <= value + tolerance(value),
        PredictedValue::Unknown(_) => return Agreement::NothingToCompare,
    };
    if agrees { Agreement::Agrees } else { Agreement::Disagrees }
}

/// The claim and its value. If it was simulated, also the measured value and whether both agree.
fn claim_row(CheckedClaim { claim, estimate, agreement }: &CheckedClaim) -> Vec<String> {
    let format = |value: f64| format_value(claim.unit, value);
    let theory = match claim.value {
        PredictedValue::Exactly(value) => format(value),
        PredictedValue::AtLeast(value) => format!("≥ {}", format(value)),
        PredictedValue::AtMost(value) => format!("≤ {}", format(value)),
        PredictedValue::Unknown(_) => "unknown".to_owned(),
    };
    let description = format!("  {}", claim.description);
    let agreement = match agreement {
        Agreement::NotSimulated => return vec![description, theory],
        Agreement::Agrees => "agrees",
        Agreement::Disagrees => "DISAGREES",
        Agreement::CannotTell(_) if claim.value.number().is_some() => "cannot tell",
        Agreement::CannotTell(_) | Agreement::NothingToCompare => "",
    };
    let simulated = estimate.map_or(String::new(), |estimate| format(estimate.value));
    vec![description, theory, simulated, agreement.to_owned()]
}

/// The formula with its numbers, or why there is none, and how sure the simulation is.
fn derivation(CheckedClaim { claim, estimate, agreement }: &CheckedClaim) -> String {
    let formula = match &claim.value {
        PredictedValue::Unknown(why) => format!("no formula: {why}"),
        _ if claim.numbers.is_empty() => claim.formula.clone(),
        _ => format!("{} = {}", claim.formula, claim.numbers),
    };
    if let Agreement::CannotTell(why) = agreement {
        return format!("{formula}; cannot tell: {why}");
    }
    match *estimate {
        Some(estimate) if estimate.interval.is_some() && estimate.value.is_finite() => {
            let simulated = with_interval(estimate, |value| format_value(claim.unit, value));
            format!("{formula}; simulated: {simulated}")
        }
        _ => formula,
    }
}

fn format_value(unit: ValueUnit, value: f64) -> String {
    match unit {
        ValueUnit::Number => format_number(value),
        ValueUnit::Seconds => format_seconds(value),
        ValueUnit::Share => format!("{} %", format_number(value * 100.0)),
    }
}

/// The JSON object.
#[derive(Serialize)]
struct ExplanationJson<'a> {
    scenario: &'a str,
    replications: u32,
    simulated: bool,
    claims: Vec<ClaimJson<'a>>,
}

/// A claim in JSON.
#[derive(Serialize)]
struct ClaimJson<'a> {
    topic: &'a str,
    claim: &'a str,
    formula: &'a str,
    numbers: &'a str,
    /// How the value is meant: `is`, `at least`, `at most` or `not known`.
    relation: &'a str,
    #[serde(serialize_with = "serialize_precisely")]
    value: Option<f64>,
    unit: &'a str,
    /// Why the value is not known.
    reason: &'a str,
    metric: Option<&'a str>,
    #[serde(serialize_with = "serialize_precisely")]
    simulated: Option<f64>,
    #[serde(serialize_with = "serialize_precisely")]
    low: Option<f64>,
    #[serde(serialize_with = "serialize_precisely")]
    high: Option<f64>,
    agreement: Option<&'a str>,
    /// Why the runs cannot decide it.
    note: &'a str,
}

fn claim_json(CheckedClaim { claim, estimate, agreement }: &CheckedClaim) -> ClaimJson<'_> {
    let (relation, reason) = match &claim.value {
        PredictedValue::Exactly(_) => ("is", ""),
        PredictedValue::AtLeast(_) => ("at least", ""),
        PredictedValue::AtMost(_) => ("at most", ""),
        PredictedValue::Unknown(why) => ("not known", why.as_str()),
    };
    let (agreement, note) = match agreement {
        Agreement::NotSimulated => (None, ""),
        Agreement::Agrees => (Some("agrees"), ""),
        Agreement::Disagrees => (Some("disagrees"), ""),
        Agreement::CannotTell(why) => (Some("cannot tell"), why.as_str()),
        Agreement::NothingToCompare => (Some("cannot tell"), ""),
    };
    let interval = estimate.and_then(|estimate| estimate.interval);
    ClaimJson {
        topic: claim.topic.word(),
        claim: &claim.description,
        formula: &claim.formula,
        numbers: &claim.numbers,
        relation,
        value: claim.value.number(),
        unit: match claim.unit {
            ValueUnit::Seconds => "seconds",
            ValueUnit::Number => "number",
            ValueUnit::Share => "share",
        },
        reason,
        metric: claim.observable.map(|observable| match observable {
            Observable::Metric(metric) => metric.name(),
            Observable::ShortestDetection(_) => "the shortest detection",
            Observable::LongestDetection(_) => "the longest detection",
        }),
        simulated: estimate.map(|estimate| estimate.value),
        low: interval.map(|interval| interval.low),
        high: interval.map(|interval| interval.high),
        agreement,
        note,
    }
}
