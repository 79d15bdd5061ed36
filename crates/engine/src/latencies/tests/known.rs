//! Expected values, computed with mpmath (thirty digits) and checked with scipy.

use hbsim_base::units::Span;

use super::{DISTRIBUTIONS, Example, distribution};
use crate::protocol::{Latency, RandomPurpose, RandomStreams};

/// What is known of a distribution. Latencies are in seconds.
struct Known {
    keys: &'static str,
    /// A latency, and the probability that it is not exceeded.
    cdf: (f64, f64),
    /// A level, and its quantile.
    quantile: (f64, f64),
    mean: f64,
}

const EXPECTED_VALUES: &[Known] = &[
    // lognormal(m, s), exp(m), uniform(a, b), gamma(shape, scale).
    Known {
        keys: "kind = 'log-normal'\nmean = '50ms'\ndeviation = '20ms'",
        cdf: (0.08, 0.921_115_225_945_52),
        quantile: (0.99, 0.113_754_872_973_17),
        mean: 0.05,
    },
    Known {
        keys: "kind = 'exponential'\nmean = '20ms'",
        cdf: (0.05, 0.917_915_001_376_1),
        quantile: (0.99, 0.092_103_403_719_762),
        mean: 0.02,
    },
    Known {
        keys: "kind = 'uniform'\nmin = '5ms'\nmax = '15ms'",
        cdf: (0.0075, 0.25),
        quantile: (0.9, 0.014),
        mean: 0.01,
    },
    Known {
        keys: "kind = 'gamma'\nmean = '20ms'\nshape = 2.5",
        cdf: (0.05, 0.971_456_876_673_83),
        quantile: (0.99, 0.060_345_089_877_556),
        mean: 0.02,
    },
    Known {
        keys: "kind = 'constant'\nvalue = '10ms'",
        cdf: (0.01, 1.0),
        quantile: (0.5, 0.01),
        mean: 0.01,
    },
    // lomax(2.5, 1) at 5 is this distribution at 6.
    Known {
        keys: "kind = 'pareto'\nscale = '1s'\nshape = 2.5",
        cdf: (6.0, 0.988_659_769_709_34),
        quantile: (0.99, 6.309_573_444_801_9),
        mean: 1.666_666_666_666_7,
    },
    // Other distributions, and caps.
    Known {
        keys: "kind = 'log-normal'\nmean = '50ms'\ndeviation = '20ms'\ncap = '60ms'",
        cdf: (0.055, 0.670_039_706_470_81),
        quantile: (0.5, 0.046_423_834_544_263),
        mean: 0.045_689_718_267_095,
    },
    Known {
        keys: "kind = 'log-normal'\nmedian = '50ms'\nsigma = 0.4",
        cdf: (0.1, 0.958_440_429_129_59),
        quantile: (0.999, 0.172_106_922_806_28),
        mean: 0.054_164_353_383_748,
    },
    Known {
        keys: "kind = 'log-normal'\nmedian = '50ms'\np99 = '120ms'",
        cdf: (0.03, 0.087_327_647_298_974),
        quantile: (0.9, 0.080_988_416_157_48),
        mean: 0.053_668_927_803_011,
    },
    Known {
        keys: "kind = 'log-normal'\nmedian = '50ms'\np99 = '120ms'",
        cdf: (0.12, 0.99),
        quantile: (0.99, 0.12),
        mean: 0.053_668_927_803_011,
    },
    Known {
        keys: "kind = 'exponential'\nmean = '20ms'\nfloor = '5ms'\ncap = '40ms'",
        cdf: (0.025, 0.632_120_558_828_56),
        quantile: (0.5, 0.018_862_943_611_199),
        mean: 0.021_524_521_130_991,
    },
    Known {
        keys: "kind = 'gamma'\nmean = '20ms'\nshape = 2.5\ncap = '30ms'",
        cdf: (0.01, 0.223_504_928_876_68),
        quantile: (0.25, 0.010_698_411_237_729),
        mean: 0.018_006_156_887_122,
    },
    Known {
        keys: "kind = 'gamma'\nmean = '20ms'\nshape = 0.3",
        cdf: (0.001, 0.314_997_812_793_25),
        quantile: (0.9, 0.058_987_384_890_683),
        mean: 0.02,
    },
    Known {
        keys: "kind = 'weibull'\nscale = '20ms'\nshape = 0.7",
        cdf: (0.05, 0.850_303_367_429_85),
        quantile: (0.99, 0.177_224_528_854_78),
        mean: 0.025_316_470_121_146,
    },
    Known {
        keys: "kind = 'weibull'\nscale = '20ms'\nshape = 0.7\ncap = '30ms'",
        cdf: (0.01, 0.459_668_374_526_81),
        quantile: (0.25, 0.003_373_248_062_070_5),
        mean: 0.014_639_373_658_327,
    },
    Known {
        keys: "kind = 'pareto'\nscale = '1s'\nshape = 2.5\ncap = '4s'",
        cdf: (2.0, 0.823_223_304_703_36),
        quantile: (0.5, 1.319_507_910_772_9),
        mean: 1.583_333_333_333_3,
    },
    Known {
        keys: "kind = 'pareto'\nscale = '10ms'\nshape = 1\ncap = '2s'",
        cdf: (0.05, 0.8),
        quantile: (0.9, 0.1),
        mean: 0.062_983_173_665_48,
    },
    Known {
        keys: "kind = 'normal'\nmean = '30ms'\ndeviation = '20ms'",
        cdf: (0.01, 0.158_655_253_931_46),
        quantile: (0.99, 0.076_526_957_480_817),
        mean: 0.030_586_135_875_252,
    },
    Known {
        keys: "kind = 'normal'\nmean = '30ms'\ndeviation = '20ms'\ncap = '40ms'",
        cdf: (0.02, 0.308_537_538_725_99),
        quantile: (0.1, 0.004_368_968_689_108),
        mean: 0.026_630_204_727_226,
    },
    Known {
        keys: "kind = 'empirical'\nvalues = ['12.3ms', '900us', '1.5ms', '1.5ms', '0.25s']",
        cdf: (0.0015, 0.6),
        quantile: (0.8, 0.0123),
        mean: 0.053_24,
    },
    Known {
        keys: "kind = 'empirical'\nvalues = ['12.3ms', '0.9ms', '1ms', '250ms']",
        cdf: (0.2, 0.75),
        quantile: (0.5, 0.001),
        mean: 0.066_05,
    },
    Known {
        keys: "kind = 'mixture'\nparts = [{ weight = 9, kind = 'constant', value = '1ms' }, \
      { weight = 1, kind = 'uniform', min = '0s', max = '10ms' }]",
        cdf: (0.001, 0.91),
        quantile: (0.95, 0.005),
        mean: 0.001_4,
    },
];

#[test]
fn cdf_quantile_and_mean_have_the_expected_values() {
    for Known { keys, cdf: (duration, share), quantile: (level, quantile), mean } in EXPECTED_VALUES
    {
        let distribution = distribution(keys);
        for (what, actual, expected) in [
            ("cdf", distribution.cdf(*duration), *share),
            ("quantile", distribution.quantile(*level), *quantile),
            ("mean", distribution.mean(), *mean),
        ] {
            assert!(
                (actual - expected).abs() <= 1e-11 * expected,
                "{distribution}: {what} {actual}, not {expected}"
            );
        }
    }
}

#[test]
fn levels_0_and_1_are_the_lowest_and_highest_latency() {
    let infinite = f64::INFINITY;
    for (keys, min, max, mean) in [
        ("kind = \"pareto\"\nscale = \"1s\"\nshape = 1", 1.0, infinite, infinite),
        ("kind = \"pareto\"\nscale = \"1s\"\nshape = 0.5\nfloor = \"1s\"", 2.0, infinite, infinite),
        ("kind = \"pareto\"\nscale = \"2s\"\nshape = 1\ncap = \"1s\"", 1.0, 1.0, 1.0),
        ("kind = \"exponential\"\nmean = \"1s\"\nfloor = \"1s\"", 1.0, infinite, 2.0),
        ("kind = \"uniform\"\nmin = \"1s\"\nmax = \"3s\"\nfloor = \"1s\"", 2.0, 4.0, 3.0),
        ("kind = \"uniform\"\nmin = \"1s\"\nmax = \"3s\"\ncap = \"500ms\"", 0.5, 0.5, 0.5),
        (
            "kind = \"empirical\"\nvalues = ['12.3ms', '900us', '1.5ms', '1.5ms', '0.25s']\n\
             cap = \"100ms\"",
            0.0009,
            0.1,
            0.023_24,
        ),
        (
            "kind = \"mixture\"\nparts = [{ weight = 1, kind = \"constant\", value = \"2s\" }, \
             { weight = 1, kind = \"pareto\", scale = \"1s\", shape = 1 }]",
            1.0,
            infinite,
            infinite,
        ),
    ] {
        let distribution = distribution(keys);
        assert_eq!(
            (distribution.quantile(0.0), distribution.quantile(1.0)),
            (min, max),
            "{distribution}"
        );
        assert!(
            distribution.mean() == mean || (distribution.mean() - mean).abs() < 1e-12,
            "{distribution}: mean {}",
            distribution.mean()
        );
    }
}

#[test]
fn draws_never_change() {
    let mut wrong = String::new();
    for Example { keys, first_draws_ns } in DISTRIBUTIONS {
        let distribution = distribution(keys);
        let source = RandomStreams::new(1, 0).of(RandomPurpose::Latency);
        let draws = [0, 1, 2].map(|number| distribution.sample(&mut source.at(0, number)).nanos());
        if draws != *first_draws_ns {
            wrong += &format!("{distribution}: {draws:?}\n");
        }
    }
    assert!(
        wrong.is_empty(),
        "this changes every result, so it needs a new engine revision\n{wrong}"
    );
}

#[test]
fn rare_draws_never_change() {
    // Only rare draws reach the logarithms and exponentials in the ziggurat algorithm of
    // `rand_distr`.
    let sum = |keys: &str| {
        let distribution = distribution(keys);
        let source = RandomStreams::new(2, 0).of(RandomPurpose::Latency);
        (0..100_000)
            .map(|number| distribution.sample(&mut source.at(0, number)).nanos())
            .fold(0, u64::wrapping_add)
    };
    let sums = [
        sum("kind = \"log-normal\"\nmedian = \"50ms\"\nsigma = 1.5"),
        sum("kind = \"weibull\"\nscale = \"20ms\"\nshape = 0.4"),
        sum("kind = \"gamma\"\nmean = \"20ms\"\nshape = 0.3"),
    ];
    assert_eq!(sums, [15_364_913_685_875, 6_645_883_666_133, 1_990_151_264_247]);
}

#[test]
fn constant_equals_the_constant_of_a_scenario() {
    let of_code = super::LatencyDistribution::constant(Span::from_millis(10));
    let of_scenario = distribution("kind = \"constant\"\nvalue = \"10ms\"");
    assert_eq!(format!("{of_code:?}"), format!("{of_scenario:?}"));
}

/// Latencies where 1 − cdf would be 0, and log₁₀ of their probability.
#[test]
fn extremely_rare_latencies_have_an_exact_tail() {
    let log_normal = "kind = \"log-normal\"\nmean = \"50ms\"\ndeviation = \"20ms\"";
    for (keys, seconds, known) in [
        (log_normal, 10.0, -43.775_54),
        (log_normal, 8.0, -40.322_2),
        (log_normal, 3.0, -26.860_32),
        // e^−500, 200^−20, e^−400 and 101 e^−100.
        ("kind = \"exponential\"\nmean = \"20ms\"", 10.0, -217.147_241),
        ("kind = \"pareto\"\nscale = \"50ms\"\nshape = 20.0", 10.0, -46.020_600),
        ("kind = \"weibull\"\nscale = \"10ms\"\nshape = 2.0", 0.2, -173.717_793),
        ("kind = \"gamma\"\nmean = \"20ms\"\nshape = 2.0", 1.0, -41.425_127),
    ] {
        let found = libm::log10(distribution(keys).tail(seconds));
        assert!(
            (found - known).abs() < 5e-6 * known.abs().max(1.0),
            "{keys}: {found}, not {known}"
        );
    }
}
