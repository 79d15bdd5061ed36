//! Times by the wall clock, as logs write them.

use std::fmt;
use std::time::Duration;

use jiff::civil::{DateTime, datetime};

use super::leading_number;

/// The seconds of a day.
pub(super) const DAY: f64 = 86_400.0;
/// Unix time counts from here.
const START_OF_1970: DateTime = datetime(1970, 1, 1, 0, 0, 0, 0);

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
        if !(1970.0..2286.0).contains(&year) || second >= 61.0 {
            return None;
        }

        // `jiff` checks the date and converts it. The seconds and the zone are added after.
        let [month, day, hour, minute] = [month, day, hour, minute].map(|number| number as i8);
        let local = DateTime::new(year as i16, month, day, hour, minute, 0, 0).ok()?;
        let unix = local.duration_since(START_OF_1970).as_secs_f64() + second - offset;
        Some((Timestamp { unix, offset }, rest))
    }

    /// The time that is this many seconds later.
    pub(crate) fn plus(self, seconds: f64) -> Timestamp {
        Timestamp { unix: self.unix + seconds, ..self }
    }

    /// The date and the time in its own zone. A damaged log can lead to any number of seconds, so
    /// they are limited to the years from 1970 to 9999.
    fn local(self) -> DateTime {
        START_OF_1970.saturating_add(Duration::from_secs((self.unix + self.offset) as u64))
    }

    /// The date: `2024-05-17`.
    pub(crate) fn date(self) -> String {
        self.local().date().to_string()
    }

    /// The time of day: `03:02:10`.
    pub(crate) fn time_of_day(self) -> String {
        format!("{:.0}", self.local().time())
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
