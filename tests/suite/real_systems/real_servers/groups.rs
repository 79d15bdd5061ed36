//! Faults of a group of the 16 members of Serf: splits, and pauses in a row.

use hbsim_engine::metrics::RunRecord;

use super::agreement::{Estimate, Measured};
use super::{Comparison, Experiment};

pub(super) const QUARTER: u32 = 4;
pub(super) const HALF: &str = "n0..n7";
/// The script waits no longer.
pub(super) const LONGEST_HEALING_S: f64 = 150.0;
const PAUSES_IN_A_ROW: u32 = 4;

impl Experiment<'_> {
    pub(super) fn is_split(&self) -> bool {
        self.fault.ends_with("split")
    }

    /// The duration and the faults of an experiment such as `quarter-pauses20`, whose pauses are
    /// 20 ms apart.
    pub(super) fn repeated_pauses(&self, start: f64) -> Option<[String; 2]> {
        let kind = self.fault.strip_prefix("quarter-")?;
        let length = self.length_s;
        let gap =
            kind.trim_start_matches(char::is_alphabetic).parse::<f64>().expect("milliseconds")
                / 1000.0;
        let pause = |first: u32, last: u32, at: f64, length: f64| {
            format!("{{ kind='pause', nodes='n{first}..n{last}', at='{at:.3}s', for='{length}s' }}")
        };
        let begin = |number: u32| start + f64::from(number) * (length + gap);
        let mut faults: Vec<String> = (0..PAUSES_IN_A_ROW)
            .map(|number| pause(0, QUARTER - 1, begin(number), length))
            .collect();
        if kind.starts_with("turns") {
            let in_gap = |number| pause(QUARTER, self.preset.nodes - 1, begin(number) - gap, gap);
            faults.extend((1..PAUSES_IN_A_ROW).map(in_gap));
        }
        let duration = (begin(PAUSES_IN_A_ROW) + self.preset.aftermath_s).ceil();
        Some([format!("duration={duration}s"), format!("faults=[{}]", faults.join(", "))])
    }

    /// When a fault begins if a time counts from its end, as the time to heal does.
    pub(super) fn fixed_start(&self) -> f64 {
        self.preset.warmup_s + 1.0
    }

    /// The time from the end of a split until no member considers another one dead.
    pub(super) fn healing(&self, runs: &[RunRecord]) -> Comparison {
        let length = self.length_s;
        let real: Vec<f64> =
            self.real(|sample| sample.all_s).into_iter().map(|time| time - length).collect();
        let end = self.fixed_start() + length;
        let healed = |run: &RunRecord| {
            let mut opinions: Vec<_> =
                run.outcome.wrong_opinions.iter().map(|one| (one.start, one.end)).collect();
            opinions.sort();
            let mut time = end;
            for (start, end) in opinions {
                time = if start.seconds() <= time { time.max(end.seconds()) } else { time };
            }
            time - end
        };
        let simulated = Estimate::mean(&runs.iter().map(healed).collect::<Vec<_>>());
        Comparison { metric: "mean time to heal", real: Measured::Mean(real), simulated }
    }
}
