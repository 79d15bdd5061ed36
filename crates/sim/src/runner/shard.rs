//! Shards: the parts of a sweep that separate processes execute. `3/16` is the third of sixteen.

use std::fmt;

use hbsim_base::written_as_text;

/// One of several equal parts of a sweep.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Shard {
    /// The number of this shard, from 1.
    pub number: u32,
    /// The number of all shards.
    pub count: u32,
}

/// More shards than this are almost certainly a typing error.
const MAX_SHARDS: u32 = 100_000;

impl Shard {
    /// The only shard of an undivided sweep.
    pub const ALL: Shard = Shard { number: 1, count: 1 };

    fn read(text: &str) -> Result<Shard, String> {
        let (number, count) = text.split_once('/').unwrap_or_default();
        let (Some(number), Some(count)) = (parse_digits(number), parse_digits(count)) else {
            return Err("write a shard as number/count, for example 3/16".to_owned());
        };
        if count == 0 {
            Err("there must be at least 1 shard".to_owned())
        } else if count > MAX_SHARDS {
            Err(format!("{count} shards are too many; the maximum is {MAX_SHARDS}"))
        } else if number == 0 {
            Err(format!("shards are counted from 1: the first of {count} is 1/{count}"))
        } else if number > count {
            Err(format!("there are only {count} shards: the last is {count}/{count}"))
        } else {
            Ok(Shard { number, count })
        }
    }
}

impl fmt::Display for Shard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.number, self.count)
    }
}

// Parses a shard with `read`, and writes it with `Display`.
written_as_text!(Shard);

/// Parses digits only, so `+3` and `3.0` are invalid.
fn parse_digits(text: &str) -> Option<u32> {
    if !text.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    text.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shard_is_read_and_displayed() {
        for (text, number, count) in
            [("1/1", 1, 1), ("3/16", 3, 16), ("16/16", 16, 16), ("007/100000", 7, 100_000)]
        {
            assert_eq!(text.parse(), Ok(Shard { number, count }), "{text}");
        }
        assert_eq!(Shard { number: 3, count: 16 }.to_string(), "3/16");
    }

    #[test]
    fn invalid_shards_are_rejected_with_an_explanation() {
        let written = "write a shard as number/count, for example 3/16";
        for (text, reason) in [
            ("", written),
            ("3", written),
            ("/", written),
            ("3/", written),
            ("/16", written),
            ("3/16/2", written),
            ("-3/16", written),
            ("+3/16", written),
            ("3.0/16", written),
            (" 3/16", written),
            ("three/16", written),
            ("3/99999999999", written),
            ("1/0", "there must be at least 1 shard"),
            ("0/16", "shards are counted from 1: the first of 16 is 1/16"),
            ("17/16", "there are only 16 shards: the last is 16/16"),
            ("1/100001", "100001 shards are too many; the maximum is 100000"),
        ] {
            assert_eq!(Shard::read(text), Err(reason.to_owned()), "{text}");
        }
    }
}
