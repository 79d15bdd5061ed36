//! Rates such as "6/m", in events per second, minute, hour or day.

use std::fmt;
use std::str::FromStr;

use super::time::Span;

/// A number of events per unit of time.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Frequency {
    count: f64,
    /// An index into [`UNITS`]. It is kept so that `6/m` is not printed as `0.1/s`.
    unit: usize,
}

/// A unit of time, as it is written after the slash.
struct Unit {
    name: &'static str,
    aliases: &'static [&'static str],
    length: Span,
}

const UNITS: [Unit; 4] = [
    Unit { name: "s", aliases: &["second"], length: Span::SECOND },
    Unit { name: "m", aliases: &["min", "minute"], length: Span::from_secs(60) },
    Unit { name: "h", aliases: &["hour"], length: Span::from_secs(3_600) },
    Unit { name: "d", aliases: &["day"], length: Span::from_secs(86_400) },
];

impl Frequency {
    /// A rate of zero.
    pub const NONE: Frequency = Frequency { count: 0.0, unit: 0 };

    /// The events per second.
    pub fn per_second(self) -> f64 {
        self.count / UNITS[self.unit].length.seconds()
    }

    /// The time between two events, rounded to the nearest nanosecond. `None` if the rate is zero.
    pub fn interval(self) -> Option<Span> {
        let unit = UNITS[self.unit].length;
        (self.count > 0.0).then(|| Span::from_seconds(unit.seconds() / self.count))
    }
}

impl fmt::Display for Frequency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.count, UNITS[self.unit].name)
    }
}

impl serde::Serialize for Frequency {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl FromStr for Frequency {
    /// Why the text is not a valid rate, and what to write instead.
    type Err = String;

    /// Parses `6/m`, `0.1/s` or `36/hour`.
    fn from_str(text: &str) -> Result<Frequency, String> {
        let text = text.trim();
        let invalid_format = || {
            format!("`{text}` is not a rate; write a number, a slash and a unit, such as \"6/m\"")
        };
        let (number, name) = text.split_once('/').ok_or_else(invalid_format)?;
        let number = number.trim();
        if !number.chars().all(|c| c.is_ascii_digit() || c == '.') {
            return Err(invalid_format());
        }
        let count: f64 = number.parse().map_err(|_| invalid_format())?;

        let name = name.trim();
        let Some(unit) =
            UNITS.iter().position(|unit| unit.name == name || unit.aliases.contains(&name))
        else {
            return Err(format!(
                "`{name}` is not a unit of time for a rate; use s, m (or min), h (or hour) or \
                 d (or day)"
            ));
        };

        let interval = UNITS[unit].length.seconds() / count;
        if count > 0.0
            && !(Span::NANOSECOND.seconds()..=Span::LONGEST.seconds()).contains(&interval)
        {
            return Err(format!(
                "`{text}` is out of range; use a rate from one in ten years to one per nanosecond"
            ));
        }
        Ok(Frequency { count, unit })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rates_are_parsed_and_printed_in_their_own_unit() {
        for (text, printed, interval) in [
            ("6/m", "6/m", Some(Span::from_secs(10))),
            ("6/min", "6/m", Some(Span::from_secs(10))),
            (" 0.1 / s ", "0.1/s", Some(Span::from_secs(10))),
            ("36/hour", "36/h", Some(Span::from_secs(100))),
            ("1/day", "1/d", Some(Span::from_secs(86_400))),
            ("3/s", "3/s", Some(Span::from_nanos(333_333_333))),
            ("1000000000/s", "1000000000/s", Some(Span::NANOSECOND)),
            ("0/s", "0/s", None),
            ("0.0/h", "0/h", None),
        ] {
            let rate: Frequency = text.parse().unwrap_or_else(|error| panic!("{text}: {error}"));
            assert_eq!((rate.to_string().as_str(), rate.interval()), (printed, interval), "{text}");
            assert_eq!(printed.parse(), Ok(rate), "it parses back");
        }
    }

    #[test]
    fn errors_say_what_to_write_instead() {
        for (text, expected) in [
            ("", "a number, a slash and a unit"),
            ("6", "a number, a slash and a unit"),
            ("/s", "a number, a slash and a unit"),
            ("-1/s", "a number, a slash and a unit"),
            ("1e3/s", "a number, a slash and a unit"),
            ("1.2.3/s", "a number, a slash and a unit"),
            ("6/", "`` is not a unit"),
            ("6/week", "`week` is not a unit"),
            ("10000000000/s", "is out of range"),
            ("0.0001/d", "is out of range"),
        ] {
            let error = text.parse::<Frequency>().expect_err(text);
            assert!(error.contains(expected), "{text}: {error}");
        }
    }
}
