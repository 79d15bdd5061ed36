//! Times by the wall clock, as logs write them.

use std::fmt;
use std::time::{Duration, UNIX_EPOCH};

use super::leading_number;

/// The seconds of a day.
pub(super) const DAY: f64 = 86_400.0;

/// A time by the wall clock.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Timestamp {
    /// Seconds since 1970 in UTC.
    pub unix: f64,
    /// By how many seconds its time zone is ahead of UTC.
    pub offset: f64,
}

impl Timestamp {
    /// A Unix time between the years 2001 and 2286. Other numbers in logs are not dates.
    pub(crate) fn from_unix(unix: f64) -> Option<Timestamp> {
        (1e9..1e10).contains(&unix).then_some(Timestamp { unix, offset: 0.0 })
    }

    /// The time at the start of a text, and the rest: `2024-05-17T03:02:10.123+0200`,
    /// `2024-05-17 03:02`, or a Unix time. A time without a zone is in UTC.
    pub(crate) fn leading(text: &str) -> Option<(Timestamp, &str)> {
        // The first number is either a whole Unix time or the year of a date.
        let (first_number, rest) = leading_number(text)?;
        if let Some(time) = Timestamp::from_unix(first_number) {
            return Some((time, rest));
        }

        let year = first_number;
        let (month, rest) = leading_number(rest.strip_prefix('-')?)?;
        let (day, rest) = leading_number(rest.strip_prefix('-')?)?;
        let (hour, rest) = leading_number(rest.strip_prefix(['T', ' '])?)?;
        let (minute, rest) = leading_number(rest.strip_prefix(':')?)?;
        let (second, rest) = rest.strip_prefix(':').and_then(leading_number).unwrap_or((0.0, rest));
        let (offset, rest) = leading_zone(rest).unwrap_or((0.0, rest));
        // The years end about where those of `from_unix` do. A leap second has the number 60.
        if year >= 2286.0 || second >= 61.0 {
            return None;
        }

        // `humantime` checks the date and converts it. The seconds and the zone are added after.
        let [year, month, day, hour, minute] = [year, month, day, hour, minute].map(f64::trunc);
        let local = format!("{year:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:00Z");
        let since_1970 = humantime::parse_rfc3339(&local).ok()?.duration_since(UNIX_EPOCH).ok()?;
        let unix = since_1970.as_secs_f64() + second - offset;
        Some((Timestamp { unix, offset }, rest))
    }

    /// The time that is this many seconds later.
    pub(crate) fn plus(self, seconds: f64) -> Timestamp {
        Timestamp { unix: self.unix + seconds, ..self }
    }

    /// The date and the time in its own zone: `2024-05-17T03:02:10Z`. The text always ends in `Z`,
    /// even if that zone is not UTC.
    fn local(self) -> String {
        /// Later dates cannot be written in this form.
        const END_OF_9999: f64 = 253_402_300_799.0;
        let seconds = (self.unix + self.offset).clamp(0.0, END_OF_9999) as u64;
        humantime::format_rfc3339_seconds(UNIX_EPOCH + Duration::from_secs(seconds)).to_string()
    }

    /// The date: `2024-05-17`.
    pub(crate) fn date(self) -> String {
        self.local()[.."2024-05-17".len()].to_owned()
    }

    /// The time of day: `03:02:10`.
    pub(crate) fn time_of_day(self) -> String {
        self.local()["2024-05-17T".len()..].replace('Z', "")
    }

    /// The time zone: `UTC`, `+02:00`.
    pub(crate) fn zone(self) -> String {
        let sign = if self.offset < 0.0 { '-' } else { '+' };
        match (self.offset.abs() / 60.0) as u32 {
            0 => "UTC".to_owned(),
            minutes => format!("{sign}{:02}:{:02}", minutes / 60, minutes % 60),
        }
    }
}

impl fmt::Display for Timestamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {} {}", self.date(), self.time_of_day(), self.zone())
    }
}

/// The offset of the time zone at the start of a text, and the rest: `Z`, `UTC`, `+0200`, `-05:00`.
fn leading_zone(text: &str) -> Option<(f64, &str)> {
    if let Some(rest) = text.strip_prefix('Z').or_else(|| text.strip_prefix(" UTC")) {
        return Some((0.0, rest));
    }
    let text = text.trim_start();
    let (hours, rest) = text.strip_prefix(['+', '-'])?.split_at_checked(2)?;
    let (minutes, rest) = rest.trim_start_matches(':').split_at_checked(2)?;
    let seconds = f64::from(hours.parse::<u32>().ok()? * 3600 + minutes.parse::<u32>().ok()? * 60);
    Some((if text.starts_with('-') { -seconds } else { seconds }, rest))
}
