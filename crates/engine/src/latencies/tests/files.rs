//! Errors in files of durations name the line.

use std::fs;

use super::read_in;
use crate::protocol::Latency;

#[test]
fn errors_name_the_line() {
    let folder = tempfile::tempdir().unwrap();
    for (bytes, unit, reason, help) in [
        (
            &b""[..],
            "",
            "durations.txt holds no durations",
            "write one duration per line, such as 12.3ms",
        ),
        (b"# only\n\n", "", "durations.txt holds no durations", "write one duration per line"),
        (
            b"latency\n1ms\n",
            "",
            "line 1 of durations.txt: `latency` is not a duration",
            "put # before headings",
        ),
        (
            b"1ms\n\n12.3\n",
            "",
            "line 3 of durations.txt: `12.3` is a number without a unit",
            "unit = \"ms\"",
        ),
        (
            b"1ms,2ms\n",
            "",
            "line 1 of durations.txt: `1ms,2ms` is not a duration",
            "one duration per line",
        ),
        (
            b"1ms\n1,5ms\n",
            "",
            "line 2 of durations.txt: `1,5ms` is not a duration",
            "one duration per line",
        ),
        (b"0.5ns\n", "", "`0.5ns` is finer than a nanosecond", "one duration per line"),
        (b"3651d\n", "", "at most ten years", "one duration per line"),
        (b"1ms\nab\xff\n", "", "line 2 of durations.txt is not UTF-8", "plain text"),
        (b"\xff\xfe1\0\n\0", "", "durations.txt is encoded in UTF-16", "save it as UTF-8"),
        (b"\x1b[31m\n", "", "`\\u{1b}[31m` is not a duration", "one duration per line"),
        (
            b"12.3\n-1\n",
            "ms",
            "line 2 of durations.txt: `-1` is not a valid duration",
            "between 0 and ten years",
        ),
        (
            b"1e300\n",
            "ns",
            "line 1 of durations.txt: `1e300` is not a valid duration",
            "between 0 and ten years",
        ),
        (
            b"nan\n",
            "s",
            "line 1 of durations.txt: `nan` is not a valid duration",
            "between 0 and ten years",
        ),
        (b"12.3ms\n", "ms", "line 1 of durations.txt: `12.3ms` is not a number", "leave out unit"),
        (b"ms\n", "ms", "line 1 of durations.txt: `ms` is not a number", "put # before headings"),
        (
            b"1\n",
            "parsecs",
            "\"parsecs\" is not a valid value of `unit`",
            "it can be \"ns\", \"us\", \"ms\", \"s\"",
        ),
    ] {
        fs::write(folder.path().join("durations.txt"), bytes).unwrap();
        let mut keys = "kind = \"empirical\"\nfile = \"durations.txt\"\n".to_owned();
        if !unit.is_empty() {
            keys += &format!("unit = \"{unit}\"\n");
        }
        let page = read_in(folder.path(), &keys).expect_err(reason);
        assert!(
            page.contains(reason) && page.contains(help),
            "expected {reason} … {help} in\n{page}"
        );
        assert!(page.contains("1 error in"), "one error is reported once\n{page}");
    }
}

#[test]
fn missing_and_huge_files_are_refused() {
    let folder = tempfile::tempdir().unwrap();
    fs::create_dir_all(folder.path().join("sub")).unwrap();
    let huge = fs::File::create(folder.path().join("huge.txt")).unwrap();
    huge.set_len((64 << 20) + 1).unwrap();
    for (file, reason) in [
        ("none.txt", "there is no file none.txt"),
        ("sub", "sub is not a file"),
        ("", " is not a file"),
        ("huge.txt", "huge.txt is larger than 64 MiB"),
        ("a\\u0000b", "`file` contains control characters"),
        ("huge.txt/a", "huge.txt/a cannot be read"),
    ] {
        let page = read_in(folder.path(), &format!("kind = \"empirical\"\nfile = \"{file}\""))
            .expect_err(reason);
        assert!(page.contains(reason), "expected {reason} in\n{page}");
    }
}

#[test]
fn files_from_all_systems_are_read() {
    let folder = tempfile::tempdir().unwrap();
    for (bytes, unit, mean) in [
        (&b"\xef\xbb\xbf1ms\r\n3ms\r\n"[..], "", 0.002),
        (b"1ms", "", 0.001),
        (b"1 ms\n1m 1ms\n1001us", "", 20.001_000_333_333_333),
        ("1.5µs\n".as_bytes(), "", 1.5e-6),
        (b"+1\n2.5e-1\n", "us", 0.625e-6),
        (b"0.1234567890123456789\n", "s", 0.123_456_789),
    ] {
        fs::write(folder.path().join("durations.txt"), bytes).unwrap();
        let unit = if unit.is_empty() { String::new() } else { format!("unit = \"{unit}\"") };
        let distribution = read_in(
            folder.path(),
            &format!("kind = \"empirical\"\nfile = \"durations.txt\"\n{unit}"),
        )
        .unwrap();
        assert!(
            (distribution.mean() - mean).abs() <= 1e-12 * mean,
            "{distribution}: mean {}",
            distribution.mean()
        );
    }
}
