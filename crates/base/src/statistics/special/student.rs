//! Student's t distribution, by the incomplete beta function (Abramowitz &
//! Stegun 26.7.1).

use super::beta::inverse_log_odds;

/// The point below which Student's t with `dof` degrees of freedom falls with
/// the given probability. Meant for `dof >= 1`.
///
/// The tail probability is `I_x(dof/2, 1/2) / 2` at `x = dof / (dof + t²)`,
/// whose odds are `dof / t²`: solving for the odds gives `t` directly.
pub fn student_quantile(probability: f64, dof: f64) -> f64 {
    let tail = probability.min(1.0 - probability);
    let magnitude = if tail >= 0.5 {
        0.0
    } else {
        let log_odds = inverse_log_odds(0.5 * dof, 0.5, 2.0 * tail);
        dof.max(0.0).sqrt() * libm::exp(-0.5 * log_odds)
    };
    if probability < 0.5 { -magnitude } else { magnitude }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::statistics::special::assert_close;

    #[test]
    fn quantiles_agree_with_mpmath() {
        let table = [
            (0.975, 1.0, 12.706_204_736_174_693),
            (0.975, 2.0, 4.302_652_729_749_461_8),
            (0.975, 9.0, 2.262_157_162_798_205),
            (0.975, 19.0, 2.093_024_054_408_309_3),
            (0.975, 99.0, 1.984_216_951_586_417_1),
            (0.025, 9.0, -2.262_157_162_798_205_5),
            (0.5, 4.0, 0.0),
            (0.6, 3.0, 0.276_670_662_332_689_85),
            (0.9995, 5.0, 6.868_826_625_881_275_1),
            (0.975, 1e6, 1.959_966_356_814_107),
            (0.975, 1e12, 1.959_963_984_542_426_2),
        ];
        for (probability, dof, expected) in table {
            let actual = student_quantile(probability, dof);
            assert_close(actual, expected, 1e-12, "quantile");
        }
    }

    #[test]
    fn far_ends() {
        assert_eq!(student_quantile(1.0, 3.0), f64::INFINITY);
        assert_eq!(student_quantile(0.0, 3.0), f64::NEG_INFINITY);
    }
}
