//! The documents say how far hbsim's predictions were off. These tests calculate those figures from
//! the three files `comparison.csv`, by the rules in `validation/README.md`.

use hbsim_test_support::project;
use serde::Deserialize;

use super::agreement::exactly;
use super::{LIMITS, VALIDATION, assert_says, read_rows};

/// A closed connection is noticed within this time, so a relative error would mean nothing.
const INSTANT_S: f64 = 0.1;
const NEVER: f64 = 0.0;
const ALWAYS: f64 = 1.0;

/// A row of `comparison.csv`.
#[derive(Clone, Deserialize)]
struct Row {
    experiment: String,
    /// Only the hierarchies have this column.
    #[serde(default)]
    measure: String,
    metric: String,
    #[serde(alias = "samples")]
    trials: usize,
    real: f64,
    simulated: f64,
    predicted: Option<f64>,
}

/// What hbsim says about a row: [`Row::blind`] or [`Row::today`].
type Answer = fn(&Row) -> f64;

impl Row {
    fn blind(&self) -> f64 {
        self.predicted.expect("only rows with a prediction are used")
    }

    fn today(&self) -> f64 {
        self.simulated
    }

    fn system(&self) -> &str {
        self.experiment.split(' ').next().expect("a name")
    }

    fn is_detection(&self) -> bool {
        ["mean", "first detection (s)"].contains(&self.metric.as_str())
    }

    fn is_recovery(&self) -> bool {
        self.metric.contains("trusted again") || self.measure.ends_with("back after")
    }

    fn is_share(&self) -> bool {
        self.metric.starts_with("share")
    }

    fn is_outage(&self) -> bool {
        self.experiment.contains("outage") || self.experiment.contains("uplink cut")
    }
}

fn all_rows(folder: &str) -> Vec<Row> {
    read_rows(&project().join(format!("validation/real-{folder}/comparison.csv")))
}

fn blind_rows(folders: &[&str]) -> Vec<Row> {
    let rows = folders.iter().flat_map(|folder| all_rows(folder));
    rows.filter(|row| row.predicted.is_some()).collect()
}

fn those(rows: &[Row], condition: impl Fn(&Row) -> bool) -> Vec<Row> {
    rows.iter().filter(|row| condition(row)).cloned().collect()
}

fn detections(rows: &[Row]) -> Vec<Row> {
    those(rows, |row| row.is_detection() && row.real > INSTANT_S)
}

/// Shares are selected by the prediction, because that is all that a user knows.
fn predicted_as(rows: &[Row], share: f64) -> Vec<Row> {
    those(rows, |row| row.is_share() && row.blind() == share)
}

fn sometimes(rows: &[Row]) -> Vec<Row> {
    those(rows, |row| row.is_share() && NEVER < row.blind() && row.blind() < ALWAYS)
}

/// The rows in which the answer is the predicted "never" or "always", and the real system did
/// otherwise.
fn wrong(rows: &[Row], answer: Answer) -> Vec<Row> {
    those(rows, |row| answer(row) == row.blind() && row.real != row.blind())
}

fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    f64::midpoint(values[(values.len() - 1) / 2], values[values.len() / 2])
}

fn percent_off(row: &Row, answer: Answer) -> f64 {
    100.0 * (answer(row) / row.real - 1.0).abs()
}

fn median_percent_off(rows: &[Row], answer: Answer) -> f64 {
    median(rows.iter().map(|row| percent_off(row, answer)).collect())
}

fn within_ten_percent(rows: &[Row], answer: Answer) -> usize {
    those(rows, |row| percent_off(row, answer) <= 10.0).len()
}

fn median_points_off(rows: &[Row], answer: Answer) -> f64 {
    median(rows.iter().map(|row| 100.0 * (answer(row) - row.real).abs()).collect())
}

/// The median error that perfect predictions would have with so few trials.
fn median_points_off_by_chance(rows: &[Row]) -> f64 {
    let mut outcomes = Vec::new();
    for row in rows {
        for count in 0..=row.trials {
            let error = (count as f64 / row.trials as f64 - row.blind()).abs();
            outcomes.push((error, exactly(count, row.trials, row.blind()) / rows.len() as f64));
        }
    }
    outcomes.sort_by(|one, other| one.0.total_cmp(&other.0));

    let mut probability = 0.0;
    for (error, chance) in outcomes {
        probability += chance;
        if probability >= 0.5 {
            return 100.0 * error;
        }
    }
    unreachable!("the chances add up to 1")
}

/// Whether a pause or an outage, such as `nats short pause 7s`, lasted more than half as long as
/// the detection of a real crash with the same setting. `false` if no such crash was measured.
fn is_near_timeout(row: &Row, servers: &[Row]) -> bool {
    let words = Vec::from_iter(row.experiment.split(' '));
    let ([system, setting, "pause" | "outage", length], "share") = (&words[..], &*row.metric)
    else {
        return false;
    };
    let length_s: f64 = length.trim_suffix('s').parse().expect("seconds");
    let crash = format!("{system} {setting} outage");
    let detection = servers.iter().find(|one| one.experiment == crash && one.is_detection());
    detection.is_some_and(|detection| length_s > detection.real / 2.0)
}

#[test]
fn the_readme_states_the_errors_of_the_predictions() {
    let rows = blind_rows(&["servers", "hierarchies"]);
    let times = detections(&rows);
    let instant = those(&rows, |row| row.is_detection() && row.real <= INSTANT_S);
    let late = those(&instant, |row| row.blind() > INSTANT_S);
    let latest = late.iter().map(Row::blind).fold(0.0, f64::max);
    let never = predicted_as(&rows, NEVER);

    let failed = wrong(&never, Row::blind);
    let close = within_ten_percent(&times, Row::blind);
    let points = median_points_off(&sometimes(&rows), Row::blind);
    let claims = [
        format!("{close} of {} mean detection times were within 10 %", times.len()),
        format!("the median error was {:.1} %", median_percent_off(&times, Row::blind)),
        format!("leaves out {} nearly instant detections", instant.len()),
        format!("for {} of which hbsim was up to {latest:.0} s late", late.len()),
        format!("of {} faults that hbsim called harmless", never.len()),
        format!("{} evicted a live node at least once", failed.len()),
        format!("{} of them did so in most trials", those(&failed, |row| row.real > 0.5).len()),
        format!("the median error was {points:.0} percentage points"),
    ];
    assert_says("README.md", &claims);
}

#[test]
fn the_first_table_of_the_validation_compares_blind_with_today_on_the_same_rows() {
    type Selection = fn(&[Row]) -> Vec<Row>;
    type Cell = fn(&[Row], Answer) -> String;
    let wrong_in: Cell = |rows, answer| format!("wrong in {}", wrong(rows, answer).len());
    let parts: [(&str, Selection, Cell); 5] = [
        ("a mean detection time", detections, |rows, answer| {
            let close = within_ten_percent(rows, answer);
            format!("{:.1} % off; {close} within 10 %", median_percent_off(rows, answer))
        }),
        ("that a fault never evicts a live node", |rows| predicted_as(rows, NEVER), wrong_in),
        ("that it sometimes does", sometimes, |rows, answer| {
            format!("{:.0} points off", median_points_off(rows, answer))
        }),
        ("that it always does", |rows| predicted_as(rows, ALWAYS), wrong_in),
        (
            "the time until a node is trusted again",
            |rows| those(rows, |row| row.is_recovery() && row.real > INSTANT_S),
            |rows, answer| format!("{:.0} % off", median_percent_off(rows, answer)),
        ),
    ];

    let mut claims = Vec::new();
    for (prediction, select, cell) in parts {
        let lines = ["servers", "hierarchies", "libraries"].map(|folder| {
            let rows = select(&blind_rows(&[folder]));
            let blind = cell(&rows, Row::blind);
            let today = cell(&rows, Row::today);
            format!("| {folder} | {} | {blind} | {today} |", rows.len())
        });
        claims.push(format!("| {prediction} {}", lines.join(" | ")));
    }
    assert_says(VALIDATION, &claims);
}

#[test]
fn the_validation_says_how_badly_and_where_never_was_wrong() {
    let rows = blind_rows(&["servers", "hierarchies"]);
    let never = predicted_as(&rows, NEVER);
    let failed = wrong(&never, Row::blind);
    let outages = those(&never, Row::is_outage);
    let pauses = those(&never, |row| row.experiment.contains("pause"));
    let servers = all_rows("servers");
    let near = those(&never, |row| is_near_timeout(row, &servers));
    let sometimes = sometimes(&rows);

    let claims = [
        format!(
            "was wrong in {} of {} rows. In {} of them, most trials had an eviction, and in {} \
             others at most 5 %",
            failed.len(),
            never.len(),
            those(&failed, |row| row.real > 0.5).len(),
            those(&failed, |row| row.real <= 0.05).len()
        ),
        format!("it was wrong in {} of {}.", wrong(&outages, Row::blind).len(), outages.len()),
        format!("of {} pauses and outages, at least {}", pauses.len() + outages.len(), near.len()),
        format!(
            "was {:.0} percentage points off, where chance alone would give about {:.0}.",
            median_points_off(&sometimes, Row::blind),
            median_points_off_by_chance(&sometimes)
        ),
    ];
    assert_says(VALIDATION, &claims);
}

#[test]
fn the_limits_say_how_often_never_is_still_wrong() {
    let never = predicted_as(&blind_rows(&["servers", "hierarchies"]), NEVER);
    let never = those(&never, |row| row.system() != "corosync");
    let blind = format!("was wrong in {} of {}", wrong(&never, Row::blind).len(), never.len());
    let today = format!("still is in {}", wrong(&never, Row::today).len());
    // These only escape that count because of one run in a thousand.
    let nearly = those(&never, |row| row.today() == 0.001 && row.real > 0.4);

    let claims = [blind, today];
    assert_says(LIMITS, &claims);
    assert_says(VALIDATION, &claims);
    assert_says(VALIDATION, &[format!("In {} more, hbsim now says 0.1 %", nearly.len())]);
}

#[test]
fn the_validation_shows_models_from_documentation_and_from_source_code_apart() {
    const DOCUMENTATION: [&str; 5] = ["nats", "erlang", "redis-cluster", "mqtt", "corosync"];
    const SOURCE: [&str; 4] = ["websocket", "grpc-keepalive", "rabbitmq", "worker-ttl"];

    let rows = blind_rows(&["servers"]);
    let points = |systems: &[&str]| {
        let rows = those(&rows, |row| systems.contains(&row.system()));
        median_points_off(&sometimes(&rows), Row::blind)
    };
    let claims = [
        format!("by a median of {:.0} percentage points", points(&DOCUMENTATION)),
        format!(" by {:.0}.", points(&SOURCE)),
    ];
    assert_says(VALIDATION, &claims);
    assert_says("docs/guides/your-system.md", &claims);
}
