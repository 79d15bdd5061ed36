//! Tests that every latency distribution must pass.

mod agreement;
mod known;
mod reading;

use hbsim_base::config::{Document, Table, read_table};
use hbsim_base::error::Diagnostics;

use super::{DistributionKind, LatencyDistribution};

/// Reads a distribution, or returns the error messages.
fn read(keys: &str) -> Result<LatencyDistribution, String> {
    let document = Document::parse("test.toml", keys)?;
    let diagnostics = Diagnostics::default();
    let distribution = read_table(document.root(), "latency", &diagnostics, |table| {
        LatencyDistribution::read(table, &())
    });
    match distribution {
        Some(distribution) if diagnostics.count() == 0 => Ok(distribution),
        _ => Err(document.error(diagnostics).into()),
    }
}

fn distribution(keys: &str) -> LatencyDistribution {
    read(keys).unwrap_or_else(|page| panic!("{keys}\n{page}"))
}

/// A distribution to test.
struct Example {
    /// Its table in TOML.
    keys: &'static str,
    /// What it draws from a fixed random stream. A change here changes the results of runs.
    first_draws_ns: [u64; 3],
}

/// All distributions with typical keys, and some with unusual ones.
const DISTRIBUTIONS: &[Example] = &[
    Example {
        keys: "kind = \"constant\"\nvalue = \"10ms\"",
        first_draws_ns: [10_000_000, 10_000_000, 10_000_000],
    },
    Example {
        keys: "kind = \"uniform\"\nmin = \"5ms\"\nmax = \"15ms\"",
        first_draws_ns: [7_579_467, 12_383_404, 14_665_989],
    },
    Example {
        keys: "kind = \"normal\"\nmean = \"50ms\"\ndeviation = \"10ms\"",
        first_draws_ns: [42_990_672, 55_605_707, 53_133_095],
    },
    Example {
        keys: "kind = \"normal\"\nmean = \"10ms\"\ndeviation = \"20ms\"\nfloor = \"1ms\"\n\
               cap = \"40ms\"",
        first_draws_ns: [1_000_000, 22_211_414, 17_266_190],
    },
    Example {
        keys: "kind = \"log-normal\"\nmedian = \"50ms\"\np99 = \"120ms\"",
        first_draws_ns: [38_407_114, 61_743_036, 56_256_973],
    },
    Example {
        keys: "kind = \"log-normal\"\nmedian = \"50ms\"\nsigma = 0.4",
        first_draws_ns: [37_775_090, 62_567_832, 56_675_772],
    },
    Example {
        keys: "kind = \"log-normal\"\nmean = \"50ms\"\ndeviation = \"20ms\"",
        first_draws_ns: [35_437_707, 57_614_521, 52_379_563],
    },
    Example {
        keys: "kind = \"log-normal\"\nmedian = \"1ms\"\nsigma = 3.0\nfloor = \"100us\"\n\
               cap = \"1s\"",
        first_draws_ns: [222_114, 5_474_750, 2_659_799],
    },
    Example {
        keys: "kind = \"exponential\"\nmean = \"20ms\"",
        first_draws_ns: [7_802_749, 15_762_995, 39_166_617],
    },
    Example {
        keys: "kind = \"exponential\"\nmean = \"20ms\"\nfloor = \"5ms\"\ncap = \"40ms\"",
        first_draws_ns: [12_802_749, 20_762_995, 40_000_000],
    },
    Example {
        keys: "kind = \"gamma\"\nmean = \"20ms\"\nshape = 2.5",
        first_draws_ns: [10_320_203, 24_807_866, 21_290_725],
    },
    Example {
        keys: "kind = \"gamma\"\nmean = \"20ms\"\nshape = 1.0",
        first_draws_ns: [7_802_749, 15_762_995, 39_166_617],
    },
    Example {
        keys: "kind = \"gamma\"\nmean = \"20ms\"\nshape = 0.3\nfloor = \"1ms\"",
        first_draws_ns: [1_403_161, 12_526_563, 286_385_832],
    },
    Example {
        keys: "kind = \"weibull\"\nscale = \"20ms\"\nshape = 0.7",
        first_draws_ns: [5_212_609, 14_234_040, 52_240_832],
    },
    Example {
        keys: "kind = \"weibull\"\nscale = \"20ms\"\nshape = 3.6\ncap = \"30ms\"",
        first_draws_ns: [15_398_533, 18_720_188, 24_105_129],
    },
    Example {
        keys: "kind = \"pareto\"\nscale = \"20ms\"\nshape = 4.5",
        first_draws_ns: [21_811_328, 23_828_365, 30_904_967],
    },
    Example {
        keys: "kind = \"pareto\"\nscale = \"10ms\"\nshape = 1.0\nfloor = \"2ms\"\ncap = \"2s\"",
        first_draws_ns: [16_771_838, 23_993_233, 72_874_870],
    },
    Example {
        keys: "kind = \"empirical\"\nvalues = [\"900us\", \"1.5ms\", \"1.5ms\", \
               \"12.3ms\", \"250ms\"]",
        first_draws_ns: [1_500_000, 12_300_000, 250_000_000],
    },
    Example {
        keys: "kind = \"empirical\"\nvalues = [\"900us\", \"1ms\", \"12.3ms\", \"250ms\"]\n\
         floor = \"1ms\"",
        first_draws_ns: [2_000_000, 13_300_000, 251_000_000],
    },
    Example {
        keys: "kind = 'mixture'\nparts = [\n\
         { weight = 9.0, kind = 'uniform', min = '1ms', max = '2ms', floor = '1ms' },\n\
         { weight = 1.0, kind = 'log-normal', median = '1ms', sigma = 1.0, cap = '50ms' }]\n\
         floor = '1ms'",
        first_draws_ns: [3_027_983, 3_195_077, 5_416_394],
    },
    Example {
        keys: "kind = 'mixture'\ncap = '1s'\nparts = [\n\
         { weight = 1.0, kind = 'constant', value = '1ms', floor = '1ms' },\n\
         { weight = 2.0, kind = 'mixture', parts = [\n\
         { weight = 0.5, kind = 'constant', value = '3ms' },\n\
         { weight = 0.5, kind = 'exponential', mean = '1ms' }]}]",
        first_draws_ns: [2_000_000, 3_000_000, 1_958_331],
    },
];

#[test]
fn each_kind_of_distribution_has_an_example() {
    for kind in DistributionKind::KINDS {
        let first_line = format!("kind = \"{kind}\"");
        let has_kind =
            |example: &Example| example.keys.replace('\'', "\"").starts_with(&first_line);
        assert!(DISTRIBUTIONS.iter().any(has_kind), "add an example of {kind} to DISTRIBUTIONS");
    }
}
