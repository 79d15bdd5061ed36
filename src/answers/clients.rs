//! Numbers of requests, and availability, in words.

use hbsim_base::units::{format_number, short_number};

/// A number of requests: `4800`, `22.2 million`.
pub(super) fn request_count(count: f64) -> String {
    // The limits are where three digits round up to the next unit.
    match count {
        999_500_000.0.. => format!("{} billion", short_number(count / 1e9)),
        999_500.0.. => format!("{} million", short_number(count / 1e6)),
        _ => short_number(count),
    }
}

/// A share close to one, with two digits after its nines: `99.9954 %`.
pub(super) fn availability_text(share: f64) -> String {
    let missing_percent = 100.0 * (1.0 - share);
    if missing_percent >= 1.0 || missing_percent == 0.0 {
        // One decimal is enough here. It is rounded down: 98.76 % becomes 98.7 %.
        return format!("{} %", format_number((1000.0 * share).floor() / 10.0));
    }
    // If 0.0046 % are missing, the first digit is the third decimal, so four decimals are shown.
    let decimals = (1.0 - libm::log10(missing_percent).floor()).min(10.0) as usize;
    format!("{:.decimals$} %", 100.0 * share)
}
