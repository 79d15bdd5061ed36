//! `hbsim incident`.

use crate::program::{hbsim, hbsim_ok};

/// A pause of 12.4 s that starts at 03:02:00 +02:00.
const PAUSE: &str = "--gc scenarios/measured/incident-gc.log";
/// A log without dates. Its 57th and 58th ping are lost.
const OUTAGE: &str = "--ping scenarios/measured/ping.log";

fn command<'a>(log: &'a str, arguments: &'a str) -> Vec<&'a str> {
    ["incident --nodes 4 --replications 100 --format json", log, arguments]
        .iter()
        .flat_map(|text| text.split(' '))
        .collect()
}

#[test]
fn the_timeout_covers_the_pause_and_one_interval() {
    for timeout in ["broker.session.timeout.ms=9s", "detector.timeout=9s"] {
        let output =
            hbsim_ok(&command(PAUSE, &format!("kafka-broker-kraft-3 --at 03:02 --set {timeout}")))
                .stdout;
        for text in [
            "a pause of 12.4 s",
            "line 3",
            "from 03:02:00.000 to 03:02:12.400",
            "broker.session.timeout.ms=14400",
        ] {
            assert!(output.contains(text), "{text} in {output}");
        }
    }
}

#[test]
fn the_exit_code_says_whether_the_logs_explain_the_alarm() {
    for (log, arguments, code, text) in [
        (
            PAUSE,
            "kafka-consumer --set session.timeout.ms=10000 --at 2024-05-17T01:02:10Z",
            0,
            "from 01:02:00.000",
        ),
        (PAUSE, "mongodb --at 03:02", 0, "electionTimeoutMillis=1"),
        (OUTAGE, "bfd --at 00:00:30 --ping-start 2024-05-16T23:59:30", 0, "2 lost pings"),
        (PAUSE, "kafka-consumer --at 03:02", 1, "nothing worse than a pause of 12.4 s"),
        (PAUSE, "kafka-consumer --at 15:02", 2, "covers 2024-05-17 02:58:41 +02:00"),
        (PAUSE, "kafka-consumer --at yesterday", 2, "is not a time"),
        (OUTAGE, "kafka-consumer --at 03:02", 2, "--ping-start"),
    ] {
        let output = hbsim(&command(log, arguments));
        let all = output.stdout + &output.stderr;
        assert!(output.code == Some(code) && all.contains(text), "{arguments}: {all}");
    }
}
