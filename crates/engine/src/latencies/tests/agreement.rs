//! Draws, cdf, quantile and mean of each distribution describe the same thing.

use hbsim_base::units::Span;

use super::{DISTRIBUTIONS, Example, distribution};
use crate::protocol::{Latency, RandomPurpose, RandomStreams};

const DRAWS: usize = 200_000;

fn draws(distribution: &impl Latency) -> Vec<Span> {
    let source = RandomStreams::new(1, 0).of(RandomPurpose::Latency);
    (0..DRAWS as u64).map(|number| distribution.sample(&mut source.at(0, number))).collect()
}

#[test]
fn draws_follow_the_cdf() {
    for Example { keys, .. } in DISTRIBUTIONS {
        let distribution = distribution(keys);
        let mut draws = draws(&distribution);
        draws.sort_unstable();
        // Draws are rounded: a draw of n nanoseconds was between n − ½ and n + ½.
        let share = |count: usize| count as f64 / DRAWS as f64;
        let calculated = |nanos: f64| distribution.cdf(nanos * 1e-9);
        let mut distance: f64 = 0.0;
        let mut draws_below = 0;
        for equal in draws.chunk_by(|a, b| a == b) {
            let nanos = equal[0].nanos() as f64;
            distance = distance.max((share(draws_below) - calculated(nanos - 0.5)).abs());
            draws_below += equal.len();
            distance = distance.max((share(draws_below) - calculated(nanos + 0.5)).abs());
        }

        // The critical value of the Kolmogorov–Smirnov test at a level of 0.1 %.
        let allowed = 1.95 / (DRAWS as f64).sqrt();
        assert!(
            distance < allowed,
            "{distribution}: Kolmogorov–Smirnov distance {distance}, allowed {allowed}"
        );
    }
}

#[test]
fn draws_follow_the_mean() {
    for Example { keys, .. } in DISTRIBUTIONS {
        let distribution = distribution(keys);
        let seconds: Vec<f64> = draws(&distribution).into_iter().map(Span::seconds).collect();
        let mean = seconds.iter().sum::<f64>() / DRAWS as f64;
        let squares: f64 =
            seconds.iter().map(|duration| (duration - mean) * (duration - mean)).sum();
        let error = (squares / DRAWS as f64).sqrt() / (DRAWS as f64).sqrt();
        let difference = (mean - distribution.mean()).abs();
        let allowed = 4.0 * error + 1e-9;
        assert!(
            difference < allowed,
            "{distribution}: drawn {mean}, calculated {}, error {error}",
            distribution.mean()
        );
    }
}

#[test]
fn draws_are_between_the_lowest_and_highest_latency() {
    for Example { keys, .. } in DISTRIBUTIONS {
        let distribution = distribution(keys);
        let min = distribution.quantile(0.0);
        let max = distribution.quantile(1.0);
        for draw in draws(&distribution) {
            let seconds = draw.seconds();
            assert!(min - 1e-9 <= seconds && seconds <= max + 1e-9, "{distribution}: {draw}");
        }
    }
}

#[test]
fn the_cdf_reaches_each_level_at_its_quantile() {
    for Example { keys, .. } in DISTRIBUTIONS {
        let distribution = distribution(keys);
        for level in [1e-6, 0.001, 0.1, 0.25, 1.0 / 3.0, 0.5, 0.75, 0.9, 0.99, 0.9999, 1.0] {
            let duration = distribution.quantile(level);
            let reached = distribution.cdf(duration * (1.0 + 1e-11));
            assert!(
                reached >= level - 1e-10,
                "{distribution}: the cdf is {reached} at the quantile of {level}"
            );
            if duration > distribution.quantile(0.0) {
                let below = distribution.cdf(duration.min(1e300) * (1.0 - 1e-11) - 1e-18);
                assert!(
                    below <= level + 1e-10,
                    "{distribution}: the cdf is {below} below the quantile of {level}"
                );
            }
        }
    }
}

#[test]
#[ignore = "long: run by .ci/all"]
fn the_mean_is_the_area_above_the_cdf() {
    for Example { keys, .. } in DISTRIBUTIONS {
        for cap in ["5.5ms", "17ms", "60ms", "900ms"] {
            let lines =
                keys.lines().filter(|line| !line.starts_with("cap")).collect::<Vec<_>>().join("\n");
            let distribution = distribution(&format!("cap = \"{cap}\"\n{lines}"));
            let top = distribution.quantile(1.0);
            // Cubic steps are finer near zero, where some densities are infinite.
            let steps = 300_000;
            let at = |step: f64| {
                distribution.quantile(0.0) + (top - distribution.quantile(0.0)) * step * step * step
            };
            let area: f64 = (0..steps)
                .map(|step| {
                    let share = |offset: f64| (f64::from(step) + offset) / f64::from(steps);
                    (at(share(1.0)) - at(share(0.0))) * (1.0 - distribution.cdf(at(share(0.5))))
                })
                .sum();
            let mean = distribution.quantile(0.0) + area;
            let difference = (mean - distribution.mean()).abs();
            assert!(
                difference < 2e-5 * mean,
                "{distribution}: area {mean}, mean {}",
                distribution.mean()
            );
        }
    }
}

#[test]
fn arguments_out_of_range_are_handled() {
    for Example { keys, .. } in DISTRIBUTIONS {
        let distribution = distribution(keys);
        assert_eq!(distribution.cdf(f64::INFINITY), 1.0, "{distribution}");
        for value in [f64::NEG_INFINITY, -1.0, -1e-9, f64::NAN] {
            assert_eq!(distribution.cdf(value), 0.0, "{distribution} at {value}");
        }
        assert_eq!(distribution.quantile(-1.0), distribution.quantile(0.0), "{distribution}");
        assert_eq!(distribution.quantile(2.0), distribution.quantile(1.0), "{distribution}");
        assert_eq!(distribution.quantile(f64::NAN), distribution.quantile(0.0), "{distribution}");
        assert!(distribution.quantile(0.0) >= 0.0, "{distribution}");
        let mut previous = 0.0;
        for step in 0..=1_000 {
            let share = distribution.cdf(f64::from(step) * 1e-4);
            assert!((previous..=1.0).contains(&share), "{distribution} falls at step {step}");
            previous = share;
        }
    }
}

#[test]
fn extreme_parameters_give_valid_numbers() {
    for keys in [
        "kind = \"constant\"\nvalue = \"3650d\"\nfloor = \"3650d\"",
        "kind = \"constant\"\nvalue = \"0s\"",
        "kind = \"uniform\"\nmin = \"0s\"\nmax = \"1ns\"",
        "kind = \"uniform\"\nmin = \"0s\"\nmax = \"3650d\"\nfloor = \"3650d\"",
        "kind = \"normal\"\nmean = \"0s\"\ndeviation = \"3650d\"",
        "kind = \"normal\"\nmean = \"3650d\"\ndeviation = \"1ns\"",
        "kind = \"log-normal\"\nmedian = \"1ns\"\np99 = \"3650d\"",
        "kind = \"log-normal\"\nmedian = \"3650d\"\nsigma = 20",
        "kind = \"log-normal\"\nmedian = \"1ns\"\nsigma = 0.000001",
        "kind = \"log-normal\"\nmean = \"1ns\"\ndeviation = \"3650d\"",
        "kind = \"exponential\"\nmean = \"3650d\"",
        "kind = \"exponential\"\nmean = \"1ns\"",
        "kind = \"gamma\"\nmean = \"1ns\"\nshape = 1000",
        "kind = \"gamma\"\nmean = \"3650d\"\nshape = 0.01",
        "kind = \"weibull\"\nscale = \"3650d\"\nshape = 0.01",
        "kind = \"weibull\"\nscale = \"1ns\"\nshape = 1000",
        "kind = \"pareto\"\nscale = \"3650d\"\nshape = 0.01",
        "kind = \"pareto\"\nscale = \"1ns\"\nshape = 1000",
        "kind = \"mixture\"\nparts = [{ weight = 1e-9, kind = \"pareto\", scale = \"3650d\", \
         shape = 0.01 }, { weight = 1e9, kind = \"constant\", value = \"0s\" }]",
    ] {
        for cap in ["", "\ncap = \"3650d\"", "\ncap = \"1ms\""] {
            if !cap.is_empty() && keys.contains("floor") {
                continue;
            }
            let distribution = distribution(&format!("{keys}{cap}"));
            for draw in draws(&distribution).into_iter().take(1_000) {
                assert!(draw <= Span::LONGEST, "{distribution}");
            }
            assert!(distribution.mean() >= 0.0, "{distribution}: mean {}", distribution.mean());
            for level in [0.0, 1e-9, 0.5, 0.999_999, 1.0] {
                let duration = distribution.quantile(level);
                assert!(duration >= 0.0, "{distribution}: quantile {duration} of {level}");
                assert!(
                    (0.0..=1.0).contains(&distribution.cdf(duration)),
                    "{distribution}: cdf at {duration}"
                );
            }
        }
    }
}

#[test]
fn the_tail_is_one_minus_the_cdf() {
    for Example { keys, .. } in DISTRIBUTIONS {
        let distribution = distribution(keys);
        for level in [0.0, 0.001, 0.3, 0.5, 0.9, 0.999, 1.0] {
            let duration = distribution.quantile(level);
            for seconds in [0.0, 0.5 * duration, duration, 1.5 * duration] {
                let sum = distribution.cdf(seconds) + distribution.tail(seconds);
                assert!(
                    (sum - 1.0).abs() < 1e-11,
                    "{distribution}: at {seconds} the two add up to {sum}"
                );
            }
        }
    }
}
