//! Describes in sentences how each scenario differs from the first, one line for each important measure.

use super::{ComparedScenario, UnpairedReason};
use crate::metrics::{MetricDifference, NoIntervalReason};
use crate::numbers::{format_number, format_ratio, format_seconds, format_seconds_in_one_unit};
use crate::report::{WIDTH, wrap_text};
use crate::statistics::{ComparisonEstimate, Estimate, Interval};

/// The differences of several scenarios from the first.
pub(in crate::output) struct DifferenceSentences {
    /// Names the reference and explains the intervals.
    pub(in crate::output) heading: String,
    /// The heading and the sentences for each other scenario.
    pub(in crate::output) others: Vec<(String, Vec<String>)>,
}

impl DifferenceSentences {
    /// Describes the differences; `None` if there is only one scenario.
    pub(in crate::output) fn of(compared: &[ComparedScenario]) -> Option<DifferenceSentences> {
        let (reference, others) = compared.split_first().filter(|(_, others)| !others.is_empty())?;
        let is_one_run = compared.iter().any(|one| one.summary.replications < 2);
        let intervals = if is_one_run {
            "one run shows no spread, so only counts have 95 % intervals"
        } else {
            "95 % intervals in brackets"
        };
        let of = |other: &ComparedScenario| {
            let heading = match other.unpaired_reason(reference) {
                None => other.summary.name.clone(),
                Some(why) => format!("{} ({})", other.summary.name, unpaired_text(why, reference)),
            };
            let differences =
                ScenarioDifferences { reference, other, differences: other.differences(reference) };
            (heading, differences.sentences())
        };
        let heading = format!("Compared with {} ({intervals}):", reference.summary.name);
        Some(DifferenceSentences { heading, others: others.iter().map(of).collect() })
    }
}

/// The sentences about all scenarios but the first, between empty lines.
pub(super) fn sentences(compared: &[ComparedScenario]) -> String {
    let mut page = String::from("\n");
    let Some(DifferenceSentences { heading, others }) = DifferenceSentences::of(compared) else {
        return page;
    };
    push_wrapped(&mut page, "", &heading);
    for (heading, sentences) in others {
        page.push('\n');
        push_wrapped(&mut page, "", &heading);
        sentences.iter().for_each(|sentence| push_wrapped(&mut page, "  ", sentence));
    }
    page.push('\n');
    page
}

/// Adds a text. Every line after the first is indented.
fn push_wrapped(page: &mut String, margin: &str, text: &str) {
    for (number, line) in wrap_text(text, WIDTH - margin.len() - 2).into_iter().enumerate() {
        page.push_str(margin);
        page.push_str(if number > 0 { "  " } else { "" });
        page.push_str(&line);
        page.push('\n');
    }
}

fn unpaired_text(why: UnpairedReason, reference: &ComparedScenario) -> String {
    format!("runs cannot be paired with those of {}: {why}", reference.summary.name)
}

/// A scenario and the reference with which it is compared.
struct ScenarioDifferences<'a> {
    reference: &'a ComparedScenario,
    other: &'a ComparedScenario,
    differences: Vec<MetricDifference>,
}

/// The parts of a sentence about a ratio.
struct Phrases<'a> {
    /// Stands before the ratio: "has".
    verb: &'a str,
    /// Stands after the ratio: "times as many false positives".
    multiple_of: &'a str,
    /// Names the measure where no difference can be shown: "false positives".
    subject: &'a str,
    /// The whole sentence if both scenarios have the same value.
    no_difference: &'a str,
}

impl ScenarioDifferences<'_> {
    fn sentences(&self) -> Vec<String> {
        let mut sentences = Vec::new();
        sentences.extend(self.detected_crashes());
        sentences.extend(self.detection());
        sentences.extend(self.detection_p99());
        sentences.extend(self.detection_by_all());
        sentences.extend(self.false_positives());
        sentences.extend(self.false_downtime());
        sentences.extend(self.undetected_downtime());
        sentences.extend(self.messages());
        sentences
    }

    fn find(&self, name: &str) -> Option<&MetricDifference> {
        self.differences.iter().find(|difference| difference.measure.name == name)
    }

    fn values(&self, name: &str) -> Option<[f64; 2]> {
        self.find(name).and_then(|found| Some([found.reference?, found.value?]))
    }

    /// The number of detected crashes, if it differs. The mean detection times are then means over different crashes.
    fn detected_crashes(&self) -> Option<String> {
        let ([first, second], [first_of, second_of]) = (self.values("detected")?, self.values("crashes")?);
        let count = |detected: f64, of: f64| match of {
            0.0 => "has no crash to detect".to_owned(),
            of => format!("detects {} of {} crashes", format_number(detected), format_number(of)),
        };
        let differs = first * second_of != second * first_of || (first_of == 0.0) != (second_of == 0.0);
        differs.then(|| {
            let name = &self.reference.summary.name;
            format!("{}, while {name} {}", count(second, second_of), count(first, first_of))
        })
    }

    fn detection(&self) -> Option<String> {
        let found = self.find("detection_s_mean")?;
        self.time_sentence(found, "detects crashes", "detection time")
    }

    /// The p99 of the detection time, if its interval excludes zero.
    fn detection_p99(&self) -> Option<String> {
        let found = self.find("detection_s_p99")?;
        let estimate = found.difference?;
        let Interval { low, high } = estimate.estimate.interval?;
        if low <= 0.0 && high >= 0.0 {
            return None;
        }
        let word = if estimate.estimate.value > 0.0 { "more" } else { "less" };
        let text = DifferenceText::time(estimate);
        Some(format!(
            "needs {} {word} to detect 99 % of crashes{}",
            text.value,
            self.interval_text(&text.interval, estimate)
        ))
    }

    /// The detection time by all observers, if it differs from that of the cluster.
    fn detection_by_all(&self) -> Option<String> {
        let by_cluster = self.values("detection_s_mean")?;
        let all = self.values("detection_all_s_mean")?;
        let found = self.find("detection_all_s_mean").filter(|_| by_cluster != all)?;
        self.time_sentence(found, "completes detection by all observers", "detection time by all observers")
    }

    /// A sentence about something that happens earlier or later than in the reference.
    fn time_sentence(&self, found: &MetricDifference, does: &str, what: &str) -> Option<String> {
        let estimate = found.difference?;
        let value = estimate.estimate.value;
        let word = if value > 0.0 { "later" } else { "earlier" };
        let text = DifferenceText::time(estimate);
        match estimate.estimate.interval {
            _ if estimate.has_no_variance() && value == 0.0 => Some(format!("{does} equally fast")),
            _ if estimate.has_no_variance() => Some(format!("{does} {} {word} in every run", text.value)),
            Some(Interval { low, high }) if low <= 0.0 && high >= 0.0 => {
                let ([low, high], unit) = format_seconds_in_one_unit([-low, high], (high - low) / 2.0);
                let ends = format!("{low} {unit} earlier … {high} {unit} later");
                Some(self.no_difference(what, &ends, estimate))
            }
            Some(_) => {
                Some(format!("{does} {} {word}{}", text.value, self.interval_text(&text.interval, estimate)))
            }
            None if value == 0.0 => Some(format!("{does} equally fast{}", no_interval_reason(found))),
            None => Some(format!("{does} {} {word}{}", text.value, no_interval_reason(found))),
        }
    }

    fn false_positives(&self) -> Option<String> {
        let rate = self.find("false_positives_per_node_day")?;
        let [first, second] = self.values("false_positives")?;
        let name = &self.reference.summary.name;
        let count = |count: f64| match count {
            1.0 => "one false positive".to_owned(),
            count => format!("{} false positives", format_number(count)),
        };
        let ends = rate.ratio.and_then(|estimate| estimate.estimate.interval);
        match (first == 0.0, second == 0.0, ends) {
            (true, true, _) => Some("has no false positives either".to_owned()),
            (true, false, Some(ends)) => Some(format!(
                "has {} where {name} has none (at least {} times as many)",
                count(second),
                format_ratio(ends.low, ends.low)
            )),
            (false, true, Some(ends)) => Some(format!(
                "has none where {name} has {} (at most {} times as many)",
                count(first),
                format_ratio(ends.high, ends.high)
            )),
            _ => self.ratio_sentence(
                rate,
                &Phrases {
                    verb: "has",
                    multiple_of: "times as many false positives",
                    subject: "false positives",
                    no_difference: "has as many false positives",
                },
            ),
        }
    }

    fn false_downtime(&self) -> Option<String> {
        let phrases = Phrases {
            verb: "has",
            multiple_of: "times as much false downtime",
            subject: "false downtime",
            no_difference: "has as much false downtime",
        };
        let name = &self.reference.summary.name;
        match self.values("false_downtime_s")? {
            [0.0, 0.0] => None,
            [0.0, some] => Some(format!("has {} of false downtime, {name} has none", format_seconds(some))),
            [some, 0.0] => Some(format!("has no false downtime, {name} has {}", format_seconds(some))),
            _ => self.ratio_sentence(self.find("false_downtime_s")?, &phrases),
        }
    }

    /// The undetected downtime, if one of the scenarios missed a crash. Otherwise the detection time says the same.
    fn undetected_downtime(&self) -> Option<String> {
        let ([first, second], [first_of, second_of]) = (self.values("detected")?, self.values("crashes")?);
        if first == first_of && second == second_of {
            return None;
        }
        let phrases = Phrases {
            verb: "has",
            multiple_of: "times as much undetected downtime",
            subject: "undetected downtime",
            no_difference: "has as much undetected downtime",
        };
        self.ratio_sentence(self.find("undetected_downtime_s")?, &phrases)
    }

    fn messages(&self) -> Option<String> {
        let phrases = Phrases {
            verb: "sends",
            multiple_of: "times as many messages",
            subject: "messages",
            no_difference: "sends as many messages",
        };
        self.ratio_sentence(self.find("messages_per_s")?, &phrases)
    }

    /// A sentence that gives the ratio of two values.
    fn ratio_sentence(&self, found: &MetricDifference, phrases: &Phrases<'_>) -> Option<String> {
        let estimate = found.ratio?;
        let text = DifferenceText::ratio(estimate);
        match estimate.estimate.interval {
            _ if estimate.has_no_variance() && estimate.estimate.value == 1.0 => {
                Some(phrases.no_difference.to_owned())
            }
            _ if estimate.has_no_variance() => {
                Some(format!("{} {} {} in every run", phrases.verb, text.value, phrases.multiple_of))
            }
            Some(Interval { low, high }) if low <= 1.0 && high >= 1.0 => Some(self.no_difference(
                phrases.subject,
                &format!("{} {}", text.interval, phrases.multiple_of),
                estimate,
            )),
            Some(_) => Some(format!(
                "{} {} {}{}",
                phrases.verb,
                text.value,
                phrases.multiple_of,
                self.interval_text(&text.interval, estimate)
            )),
            None if estimate.estimate.value == 1.0 => {
                Some(format!("{}{}", phrases.no_difference, no_interval_reason(found)))
            }
            None => Some(format!(
                "{} {} {}{}",
                phrases.verb,
                text.value,
                phrases.multiple_of,
                no_interval_reason(found)
            )),
        }
    }

    fn no_difference(&self, what: &str, ends: &str, estimate: ComparisonEstimate) -> String {
        let runs = self.other.summary.replications;
        let runs =
            if runs == 1 { "one run".to_owned() } else { format!("{} runs", format_number(f64::from(runs))) };
        format!("shows no difference in {what} in {runs}{}", self.interval_text(ends, estimate))
    }

    /// The ends of an interval, and how much the common random numbers changed it.
    fn interval_text(&self, ends: &str, estimate: ComparisonEstimate) -> String {
        // Fewer runs do not show it well enough.
        let is_known = self.other.summary.replications >= 10;
        let narrower = estimate.variance_ratio.filter(|_| is_known).map_or(1.0, f64::sqrt);
        let times = |factor: f64| format_ratio(factor, factor);
        if narrower >= 1.1 {
            format!(" ({ends}; pairing narrows this {} times)", times(narrower))
        } else if narrower <= 1.0 / 1.1 {
            format!(" ({ends}; pairing widens this {} times)", times(1.0 / narrower))
        } else {
            format!(" ({ends})")
        }
    }
}

/// Why there is no interval, unless the heading says so already.
fn no_interval_reason(found: &MetricDifference) -> String {
    match found.no_interval_reason {
        Some(NoIntervalReason::OneRun) => String::new(),
        Some(doubt) => format!(" ({})", doubt.describe()),
        // The difference has an interval but the ratio has none: all events came from one run.
        None => format!(" ({})", NoIntervalReason::EventsInOneRun.describe()),
    }
}

/// Replaces an interval whose ends look the same when rounded.
const CERTAIN: &str = "exact to the last digit";

/// A difference or a ratio with its interval, as text.
struct DifferenceText {
    value: String,
    interval: String,
}

impl DifferenceText {
    /// A difference of durations, without its sign.
    fn time(estimate: ComparisonEstimate) -> DifferenceText {
        let Estimate { value, interval } = estimate.estimate;
        let Some(Interval { low, high }) = interval.filter(|_| !estimate.has_no_variance()) else {
            return DifferenceText { value: format_seconds(value.abs()), interval: String::new() };
        };
        let (near, far) = if value < 0.0 { (-high, -low) } else { (low, high) };
        let step = f64::max((high - low) / 2.0, value.abs() / 100.0);
        let ([value, near, far], unit) = format_seconds_in_one_unit([value.abs(), near, far], step);
        let ends = format!("{near} … {far} {unit}");
        DifferenceText {
            interval: if near == far { CERTAIN.to_owned() } else { ends },
            value: format!("{value} {unit}"),
        }
    }

    fn ratio(estimate: ComparisonEstimate) -> DifferenceText {
        let Estimate { value, interval } = estimate.estimate;
        let Some(Interval { low, high }) = interval.filter(|_| !estimate.has_no_variance()) else {
            return DifferenceText { value: format_number(value), interval: String::new() };
        };
        // One percent of the value is precise enough, unless the ratio is very close to 1.
        let step = f64::max((high - low) / 2.0, f64::min(value / 100.0, (value - 1.0).abs() / 2.0));
        let [value, low, high] = [value, low, high].map(|value| format_ratio(value, step));
        let ends = format!("{low} … {high}");
        DifferenceText { interval: if low == high { CERTAIN.to_owned() } else { ends }, value }
    }
}
