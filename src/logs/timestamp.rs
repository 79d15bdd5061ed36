//! Times by the wall clock, as logs write them.

use std::fmt;

use super::leading_number;
use crate::error::{Error, printable};

/// The seconds of a day.
pub(super) const DAY: f64 = 86_400.0;

/// A time by the wall clock.
#[derive(Clone, Copy, Debug, PartialEq, serde::Serialize)]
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

    /// The time at the start of a text, and the rest: `2024-05-17T03:02:10.123+0200`, `2024-05-17 03:02`, or a Unix time.
    /// `offset` applies if the text has no time zone.
    pub(crate) fn leading(text: &str, offset: f64) -> Option<(Timestamp, &str)> {
        let (year, rest) = leading_number(text)?;
        if let Some(time) = Timestamp::from_unix(year) {
            return Some((Timestamp { offset, ..time }, rest));
        }
        let (month, rest) = leading_number(rest.strip_prefix('-')?)?;
        let (day, rest) = leading_number(rest.strip_prefix('-')?)?;
        let (hour, rest) = leading_number(rest.strip_prefix(['T', ' '])?)?;
        let (minute, rest) = leading_number(rest.strip_prefix(':')?)?;
        let (second, rest) = rest.strip_prefix(':').and_then(leading_number).unwrap_or((0.0, rest));
        let (offset, rest) = leading_zone(rest).unwrap_or((offset, rest));
        let (year, month, day) = (year as u32, month as u32, day as u32);
        let is_date = (1970..2286).contains(&year)
            && (1..=12).contains(&month)
            && (1..=days_in_month(year, month)).contains(&day);
        (is_date && hour < 24.0 && minute < 60.0 && second < 61.0).then(|| {
            let months: u32 = (1..month).map(|month| days_in_month(year, month)).sum();
            let days = f64::from(days_before(year) + months + day - 1);
            (Timestamp { unix: days * DAY + hour * 3600.0 + minute * 60.0 + second - offset, offset }, rest)
        })
    }

    /// Reads a time from the command line.
    pub(crate) fn parse(text: &str, offset: f64) -> Result<Timestamp, Error> {
        match Timestamp::leading(text.trim(), offset) {
            Some((time, "")) => Ok(time),
            _ => Err(Error::invalid(format!("`{}` is not a time", printable(text)))
                .with_help("write '2024-05-17 03:02:10 +02:00'")),
        }
    }

    /// The time that is this many seconds later.
    pub(crate) fn plus(self, seconds: f64) -> Timestamp {
        Timestamp { unix: self.unix + seconds, ..self }
    }

    /// The date: `2024-05-17`.
    pub(crate) fn date(self) -> String {
        let days = ((self.unix + self.offset) / DAY) as u32;
        let year = (1970..9999).find(|year| days_before(year + 1) > days).unwrap_or(9999);
        let (mut month, mut day) = (1, days - days_before(year));
        while month < 12 && day >= days_in_month(year, month) {
            day -= days_in_month(year, month);
            month += 1;
        }
        format!("{year}-{month:02}-{:02}", day + 1)
    }

    /// The time of day: `03:02:10`.
    pub(crate) fn time_of_day(self) -> String {
        let seconds = (self.unix + self.offset) as u64;
        format!("{:02}:{:02}:{:02}", seconds / 3600 % 24, seconds / 60 % 60, seconds % 60)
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

/// The days from 1970 until a year begins.
fn days_before(year: u32) -> u32 {
    let leap_years_until = |year: u32| year / 4 - year / 100 + year / 400;
    365 * (year - 1970) + leap_years_until(year - 1) - leap_years_until(1969)
}

fn days_in_month(year: u32, month: u32) -> u32 {
    match month {
        2 if days_before(year + 1) - days_before(year) == 366 => 29,
        2 => 28,
        4 | 6 | 9 | 11 => 30,
        _ => 31,
    }
}
