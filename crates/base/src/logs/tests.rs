//! What is read from each format, and how it is interpreted.

use std::ops::RangeInclusive;

use super::losses::Losses;
use super::*;

/// The time of each ping with its round trip in milliseconds: `0:12 1:lost`.
fn pings(text: &str) -> String {
    let shown = |ping: &Ping| {
        let result = ping.round_trip.map_or("lost".to_owned(), |time| rounded(time * 1e3));
        format!("{}:{result}", rounded(ping.sent.at))
    };
    PingLog::read("log", text).expect(text).entries.iter().map(shown).collect::<Vec<_>>().join(" ")
}

/// The start, the length and the cause of each pause: `8+2 Pause Full`.
fn pauses(text: &str) -> String {
    let shown = |pause: &LoggedPause| {
        format!("{}+{} {}", rounded(pause.start.at), rounded(pause.length), pause.cause)
    };
    PauseLog::read("log", text)
        .expect(text)
        .entries
        .iter()
        .map(shown)
        .collect::<Vec<_>>()
        .join(", ")
}

fn rounded(number: f64) -> String {
    (libm::round(number * 1e3) / 1e3).to_string()
}

fn reply(sequence: usize, milliseconds: u32) -> String {
    format!("64 bytes from 192.0.2.1: icmp_seq={sequence} ttl=57 time={milliseconds} ms\n")
}

#[test]
fn all_versions_of_ping_are_read() {
    for (text, expected) in [
        (
            "PING a (192.0.2.1) 56(84) bytes of data.\n\
             64 bytes from a (192.0.2.1): icmp_seq=2 ttl=57 time=0.345 ms\n\
             64 bytes from a (192.0.2.1): icmp_seq=2 ttl=57 time=12.9 ms (DUP!)\n\
             no answer yet for icmp_seq=3\n\
             no answer yet for icmp_seq=4\n\
             64 bytes from a (192.0.2.1): icmp_seq=3 ttl=57 time=2850 ms\n\
             From 198.51.100.1 icmp_seq=4 Destination Host Unreachable\n\
             6 packets transmitted, 2 received, +1 duplicates, 67% packet loss, time 5070ms\n\
             rtt min/avg/max/mdev = 0.345/348.881/1034.000/484.454 ms, pipe 2\n",
            "0:lost 1.014:0.345 2.028:2850 3.042:lost 4.056:lost 5.07:lost",
        ),
        (
            "[1715930000.001] 64 bytes from a: icmp_seq=65535 ttl=57 time=1,00 ms\n\
             [1715930001.400] 64 bytes from a: icmp_seq=1 ttl=57 time=1000 ms\n",
            "0:1 0.2:lost 0.4:1000",
        ),
        (
            "PING a (192.0.2.1): 56 data bytes\n\
             23:59:59.012 64 bytes from 192.0.2.1: icmp_seq=0 ttl=57 time=12.000 ms\n\
             Request timeout for icmp_seq 1\n\
             92 bytes from 198.51.100.1: Destination Host Unreachable\n\
             00:00:03.008 64 bytes from 192.0.2.1: icmp_seq=2 ttl=57 time=8.000 ms\n\
             4 packets transmitted, 2 packets received, 50.0% packet loss\n",
            "0:12 2:lost 4:8 6:lost",
        ),
        (
            "PING a (192.0.2.1): 56 data bytes\n64 bytes from 192.0.2.1: seq=1 ttl=57 time=9 ms\n",
            "0:lost 1:9",
        ),
        (
            "PING a (192.0.2.1): 56 data bytes\n64 bytes from 192.0.2.1: seq=0 ttl=57 time=7 ms\n",
            "0:7",
        ),
        (
            "\r\nPinging a [192.0.2.1] with 32 bytes of data:\r\n\
             Reply from 192.0.2.1: bytes=32 time=12ms TTL=57\r\n\
             Request timed out.\r\n\
             Reply from 198.51.100.1: Destination host unreachable.\r\n\
             Reply from 192.0.2.1: bytes=32 time<1ms TTL=57\r\n\
             Approximate round trip times in milli-seconds:\r\n    Minimum = 0ms, Maximum = \
             12ms\r\n",
            "0:12 1:lost 6:lost 11:0.5",
        ),
        (
            "Antwort von 192.0.2.1: Bytes=32 Zeit=12ms TTL=57\n\
             Zeitüberschreitung der Anforderung.\n",
            "0:12 1:lost",
        ),
        // An excerpt can begin with a late reply to a ping before it.
        (&(reply(3, 1) + &reply(1, 2500) + &reply(4, 2)), "0:1 1:2"),
        (&(reply(1, 1) + "64 bytes from a: icmp_seq=2 ttl=9 ti\n" + &reply(3, 2)), "0:1 2:2"),
    ] {
        assert_eq!(pings(text), expected, "{text}");
    }
}

#[test]
fn a_log_of_several_processes_is_refused_but_one_with_restarts_is_not() {
    let go: fn(u32) -> String =
        |uptime| format!("gc 1 @{uptime}.000s 1%: 0.02+1.3+0.04 ms clock\n");
    let java: fn(u32) -> String =
        |uptime| format!("[{uptime}.000s][info][gc] GC(1) Pause Young 9M->8M(9M) 3.000ms\n");
    let in_turn = |starts: &[u32]| {
        (0..60)
            .flat_map(|step| starts.iter().map(move |start| start + 10 * step))
            .collect::<Vec<_>>()
    };
    let restarting = (0..40)
        .flat_map(|life| (0..5 + life % 7).map(move |step| 1 + life % 3 + 30 * step))
        .collect();

    for (uptimes, is_refused) in [
        (in_turn(&[86_400, 500]), true),
        (in_turn(&[90_000, 40_000, 5_000]), true),
        (in_turn(&[500]), false),
        (restarting, false),
    ] {
        for line in [go, java] {
            let text: String = uptimes.iter().copied().map(line).collect();
            let reason = PauseLog::read("log", &text).err().map(|error| error.reason);
            assert_eq!(
                reason.is_some_and(|reason| reason.contains("several processes")),
                is_refused,
                "{text}"
            );
        }
    }
}

#[test]
fn silences_that_only_the_statistics_or_fine_time_stamps_show_are_found() {
    let excerpt = |received: u32| {
        (301..=540).map(|number| reply(number, 1)).collect::<String>()
            + &format!("600 packets transmitted, {received} received, 10% packet loss\n")
    };
    let stamped = |time: fn(f64) -> f64| -> String {
        (1..3000)
            .map(|number| {
                format!("[{:.3}] {}", 1.7e9 + time(number as f64 / 10.0), reply(number, 2))
            })
            .collect()
    };

    for (case, text, expected) in [
        ("an excerpt that ends in an outage", excerpt(540), 60.0..62.0),
        ("an excerpt that ends before later replies", excerpt(595), 0.0..0.1),
        (
            "a stall of eleven intervals",
            stamped(|time| if time > 150.0 { time + 1.0 } else { time }),
            1.0..1.2,
        ),
        ("time stamps in whole seconds", stamped(f64::floor), 0.0..0.1),
    ] {
        let silence = longest_silence(&text);
        assert!(expected.contains(&silence), "{case}: {silence} s");
    }
}

/// The longest time for which the conditions of a log silence a node.
fn longest_silence(text: &str) -> f64 {
    let log = PingLog::read("log", text).expect("it can be read");
    let outages = Losses::of(&log).divide(9, 0).outages;
    outages.iter().chain(&log.gaps()).map(|event| event.length).fold(0.0, f64::max)
}

#[test]
fn no_silence_is_overlooked() {
    let heading = "PING a (192.0.2.1) 56(84) bytes of data.\n".to_owned();
    let stamped = |second: usize, sequence| {
        format!("[{}.001] {}", 1_715_930_000 + second, reply(sequence, 1))
    };
    let statistics =
        |sent: usize, received: usize| format!("{sent} packets transmitted, {received} received\n");
    let lines = |line: &dyn Fn(usize) -> String| (1..=100).map(line).collect::<String>();
    let error = |call: &str| format!("ping: {call}: Network is unreachable\n");

    for (case, text, seconds) in [
        (
            "more losses than half of all numbers",
            lines(&|n| reply(n + if n > 50 { 33_000 } else { 0 }, 1)),
            33_001.0,
        ),
        ("an outage at the start", heading + &lines(&|n| reply(n + 2000, 1)), 2001.0),
        ("an outage at the end", lines(&|n| reply(n, 1)) + &statistics(160, 100), 61.0),
        (
            "no route at the end",
            lines(&|n| if n > 40 { error("sendmsg") } else { reply(n, 1) }),
            61.0,
        ),
        ("an error that ping survives", reply(1, 1) + &error("recvmsg") + &reply(12, 1), 11.0),
        ("a frozen machine", lines(&|n| stamped(n + if n > 50 { 60 } else { 0 }, n)), 61.0),
        (
            "one that loses a ping",
            lines(&|n| if n > 50 { stamped(n + 60, n + 1) } else { stamped(n, n) }),
            59.9,
        ),
    ] {
        assert_eq!(rounded(longest_silence(&text)), rounded(seconds), "{case}");
    }
}

#[test]
fn a_line_that_could_hide_a_silence_is_refused_with_its_number() {
    for (second_line, reason) in [
        (
            reply(5001, 1).replace("192.0.2.1", "192.0.2.2"),
            "log has a reply of a second host in line 2",
        ),
        (
            reply(5001, 1).trim_end().to_owned() + &reply(5002, 1),
            "log has several replies in line 2",
        ),
        (
            reply(5000, 1),
            "log has a sequence number in line 2 that does not fit the lines before it",
        ),
        (
            reply(3000, 1),
            "log has a sequence number in line 2 that does not fit the lines before it",
        ),
    ] {
        assert_eq!(
            PingLog::read("log", &(reply(5000, 1) + &second_line)).expect_err(reason).reason,
            reason
        );
    }
}

#[test]
fn anything_but_one_run_to_one_host_is_refused_with_its_line() {
    let heading = "PING a (192.0.2.1) 56(84) bytes of data.\n";
    let statistics = "1 packets transmitted, 1 received\n";
    let error = "ping: connect: Network is unreachable\n";
    let [first, second] = [1, 2].map(|number| reply(number, 2));
    let run = [heading, &first, statistics].concat();

    let windows_heading = "Pinging a [192.0.2.1] with 32 bytes of data:\n";
    let windows_reply = "Reply from 192.0.2.1: bytes=32 time=9ms TTL=57\n";
    let windows_start = [windows_heading, windows_reply].concat();
    let windows_run = windows_start.clone() + "Ping statistics for 192.0.2.1:\n";

    let second_run = "has a second run of ping in line";
    let restart = "has a sequence number in line";
    for (case, text, reason, line) in [
        ("ping -c 1 in a loop", run.repeat(3), second_run, 4),
        ("a heading after replies", first.clone() + heading + &second, second_run, 2),
        ("a run without any line", heading.repeat(2) + &first, second_run, 2),
        ("a reply after the statistics", run.clone() + &second, second_run, 4),
        ("statistics twice", run.clone() + statistics, second_run, 4),
        ("only the replies of a loop", first.repeat(3), restart, 2),
        ("a restart after a short excerpt", reply(500, 1) + &first, restart, 2),
        ("a restart after a long run", reply(40_000, 1) + &first, restart, 2),
        ("a run that fails at once", run.clone() + error, "has an error of ping in line", 4),
        ("two runs on Windows", windows_run.repeat(2), second_run, 5),
        ("the same without statistics", windows_start.repeat(2), second_run, 4),
        (
            "a second run that only loses pings",
            windows_run.clone() + windows_heading + "Request timed out.\n",
            second_run,
            5,
        ),
        (
            "two hosts on Windows",
            windows_start.clone() + &windows_reply.replace("192.0.2.1", "192.0.2.2"),
            "has a reply of a second host in line",
            3,
        ),
    ] {
        let error = PingLog::read("log", &text).expect_err(case);
        assert!(error.reason.starts_with(&format!("log {reason} {line}")), "{case}: {error:?}");
        assert!(error.help.contains("ping -D HOST"), "{case}");
    }
}

#[test]
fn the_sequence_numbers_of_a_long_run_wrap_around() {
    let text: String = (1..=140_000).map(|number| reply(number % 65_536, 1)).collect();
    let log = PingLog::read("log", &text).expect("it is one run");
    assert_eq!((log.round_trips().count(), log.duration), (140_000, 140_000.0));
}

#[test]
fn unified_logs_are_read_with_any_decorations() {
    for [start, end] in [
        ["[0.500s][info][gc]", "[10.500s][info][gc     ]"],
        ["[0,500s]", "[10,500s]"],
        ["[2024-05-17T23:59:55.000+0200][4711][gc]", "[2024-05-18T00:00:05.000+0200][4711][gc]"],
        ["[1715930000000ms][host-1][12]", "[1715930010000ms][host-1][12]"],
        ["[500ms][500000000ns]", "[10500ms][10500000000ns]"],
        ["2024-05-17T10:00:00Z stdout F [info]", "2024-05-17T10:00:10Z stdout F [info]"],
    ] {
        let text = format!(
            "{start} Using G1\n{end} GC(7) Pause Full (System.gc()) 24M->4M(256M) 2000.000ms\n"
        );
        assert_eq!(pauses(&text), "8+2 Pause Full", "{text}");
    }
}

#[test]
fn each_pause_is_read_once() {
    for (text, expected) in [
        (
            "[1.000s][gc,start] GC(7) Pause Young (Normal) (G1 Evacuation Pause)\n\
             [1.500s][gc,phases] GC(7)   Evacuate Collection Set: 2.1ms\n\
             [1.500s][gc] GC(7) Pause Young (Normal) (G1 Evacuation Pause) 24M->4M(256M) \
             500.000ms\n\
             [1.501s][safepoint] Safepoint \"G1CollectForAllocation\", Time since last: 9 ns, \
             Total: 501000000 ns\n\
             [9.000s][gc] GC(8) Concurrent Mark Cycle 5151.033ms\n\
             [21.00s][safepoint] Safepoint \"ThreadDump\", Total: 12000000000 ns, Threads: 0 \
             runnable, 12 total\n",
            "0+0.501 G1CollectForAllocation, 8+12 ThreadDump",
        ),
        (
            "[1.0s] Entering safepoint region: RevokeBias\n\
             [3.0s] Total time for which application threads were stopped: 2.0 seconds, Stopping \
             threads took: 0.1 seconds",
            "0+2 RevokeBias",
        ),
        (
            "[90.0s] GC(1) y: Pause Mark End 1.0ms\n[0.0s] Using G1\n[5.0s] GC(0) Pause Full 1.0ms",
            "0+0.001 Pause Mark End, 6+0.001 Pause Full",
        ),
        (
            "[1.0s] GC(1) Pause Mark Start 1.0ms\n\
             [20.0s] Allocation Stall (worker (1)) 12000.000ms\n\
             [20.0s] Allocation Stall (main) 11000.000ms\n\
             [21.0s] GC(1) Y: Allocation Stalls:  0  2  0  0",
            "0+0.001 Pause Mark Start, 7.001+12 Allocation Stall",
        ),
        (
            "starting\ngc 1 @2.000s 0%: 3+500+7 ms clock, 6+0/0.11/0.23+14 ms cpu, 4->4->4 MB, 4 \
             MB goal, 2 P\n\
             gc 1 @1.000s 9%: 2000+10+1 ms clock, 4000+0/1/1+2 ms cpu, 4->4->4 MB, 4 MB goal, 2 P \
             (forced)",
            "0+0.003 sweep termination, 0.503+0.007 mark termination, 1+2 sweep termination, \
             3.01+0.001 mark termination",
        ),
        (
            "GC(0) Pause Young 5,000ms\r\nGC(1) Pause Full 1.5s",
            "0+0.005 Pause Young, 10.005+1.5 Pause Full",
        ),
        (
            "1.000: [GC pause (G1 Evacuation Pause) (young)\n- age 1: 8 bytes\n, 0.25 secs]\n\
             [GC Worker Total (ms): Min: 1.0, Max: 2.0]\n\
             2.000: [GC concurrent-mark-end, 0.7 secs]\n\
             5.000: [Full GC 5.000: [CMS6.0: [CMS-concurrent-mark: 9.6/9.7 secs] [Times: real=9.65 \
             secs]\n (concurrent mode failure): 9K->8K(9K), 2.9 secs] 9K->8K(9K), 3.0 secs] \
             [Times: real=3.0 secs]\n\
             8.001: Total time for which application threads were stopped: 3.001 seconds\n",
            "0+0.25 GC pause, 4+3.001 Full GC",
        ),
    ] {
        assert_eq!(pauses(text), expected, "{text}");
    }
}

#[test]
fn a_log_of_both_java_and_go_is_refused() {
    let text = "[1.0s] GC(0) Pause Full 9s\ngc 1 @2.0s 0%: 3+5+7 ms clock";
    let error = PauseLog::read("log", text).expect_err("it has two processes");
    assert_eq!(error.reason, "log has pauses of Java, and of Go in line 2");
}

#[test]
fn rotated_logs_follow_each_other_and_keep_their_line_numbers() {
    let part = |file, start: u64, pause: u32| {
        let text =
            format!("[{start}000ms] Using G1\n[{}000ms] GC(0) Pause Full {pause}s", start + 100);
        PauseLog::read(file, &text).expect("it has a pause")
    };
    let log = Log::join(vec![part("gc.log", 1_715_930_100, 9), part("gc.log.1", 1_715_930_000, 2)])
        .expect("a log");
    assert_eq!(log.name(), "gc.log.1 (and 1 more file)");
    assert_eq!(
        log.summary(),
        "2 pauses in 3.33 min. Longest pause: 9 s at 07:16:31 UTC (Pause Full, gc.log line 2)."
    );
    assert!(log.period.is_some() && log.notes.len() == 1);
    let machines =
        Log::join(vec![part("a", 1_715_930_000, 9), part("b", 1_715_930_000, 2)]).expect("a log");
    assert_eq!((machines.duration, machines.period.is_some()), (200.0, false));
}

#[test]
fn a_log_without_measurements_is_refused() {
    for text in [
        "",
        "Request timed out.\n",
        r#"[{"metric":{"__name__":"probe_duration_seconds"},"values":[[1715930000,"0.01"]]}]"#,
        "# HELP gc_seconds The pauses.\ngc_seconds_bucket{le=\"0.5\"} 2\ngc_seconds_sum 0.7\n",
    ] {
        let error = PingLog::read("log", text).expect_err(text);
        assert_eq!(error.reason, "log holds no replies of a ping");
        assert!(error.help.contains("ping -D HOST"), "{text}");
        assert_eq!(PauseLog::read("log", text).expect_err(text).reason, "log holds no pauses");
    }
}

#[test]
fn losses_and_slow_replies_become_conditions() {
    for (lost, expected) in [
        (&[][..], "loss = 0.000499625312\nsingle_losses = 0"),
        (&[], "kind = \"latency\", at = \"8m 20s\", for = \"1s\", latency = \"2.848s\""),
        (&[10, 20, 30, 31], "single_losses = 2"),
        (&[10, 11, 12], "kind = \"outage\", at = \"9s\", for = \"4s\""),
        (&[10, 11, 12, 50, 51], "kind = \"outage\", at = \"10s\", for = \"3s\""),
        (&[10, 12, 15, 20, 22, 29], "kind = \"loss\", at = \"10s\", for = \"20s\", loss = 0.1633"),
    ] {
        let answered = (0..1000).filter(|number| !lost.contains(number));
        let text: String =
            answered.map(|number| reply(number, if number == 500 { 2850 } else { 2 })).collect();
        let conditions = Measurements { pings: PingLog::read("log", &text).ok(), pauses: None }
            .to_conditions(&BaseConditions::default());
        assert!(conditions.contains(expected), "{expected} in {conditions}");
    }
}

#[test]
fn only_logs_of_the_same_period_are_replayed_together() {
    let pings: String = (0..100)
        .map(|number| format!("[{}] {}", 1_715_930_000 + number, reply(number, 1)))
        .collect();
    for (start, faults) in [(1_715_930_000, 1), (1_715_940_000, 2), (5, 2)] {
        let gc = format!("[{start}000ms] Using G1\n[{}000ms] GC(0) Pause Full 9ms", start + 99);
        let logs = Measurements {
            pings: PingLog::read("a", &pings).ok(),
            pauses: PauseLog::read("b", &gc).ok(),
        };
        assert_eq!(
            logs.to_conditions(&BaseConditions::default()).matches("[[faults]]").count(),
            faults,
            "{start}"
        );
    }
}

#[test]
fn dates_keep_their_time_zone() {
    for (text, unix, shown) in [
        ("2024-02-29T23:30:05.5-0530", 1_709_269_205.5, "2024-02-29 23:30:05 -05:30"),
        ("2025-01-01 00:00", 1_735_689_600.0, "2025-01-01 00:00:00 UTC"),
    ] {
        let (time, _) = Timestamp::leading(text).expect(text);
        assert_eq!((time.unix, time.to_string().as_str()), (unix, shown));
    }
    assert_eq!(Timestamp::leading("2025-02-29 00:00"), None);
}

#[test]
fn only_real_dates_from_1970_on_are_read() {
    for (text, is_read) in [
        ("1969-12-31 23:59", false),
        ("1970-01-01 00:00", true),
        ("2285-12-31 23:59:60", true),
        ("2286-01-01 00:00", false),
        ("2025-257-01 00:00", false),
        ("2025-01-01 24:00", false),
    ] {
        assert_eq!(Timestamp::leading(text).is_some(), is_read, "{text}");
    }
}

#[test]
fn any_time_can_be_shown() {
    for (unix, shown) in [
        (-1.0, "1970-01-01 00:00:00 UTC"),
        (253_402_300_798.0, "9999-12-31 23:59:58 UTC"),
        (253_402_300_800.0, "9999-12-31 23:59:59 UTC"),
        (f64::INFINITY, "9999-12-31 23:59:59 UTC"),
    ] {
        assert_eq!(Timestamp { unix, offset: 0.0 }.to_string(), shown);
    }
}

#[test]
fn logs_of_powershell_are_decoded() {
    assert_eq!(decode(b"\xff\xfeo\0k\0"), "ok");
}

#[test]
fn a_few_lines_cannot_stand_for_millions_of_pings() {
    let statistics =
        format!("PING h (h) 56 bytes\n{}9999999 packets transmitted, 1 received", reply(1, 1));
    let jumps = (0..300).map(|number| reply(2 + number * 30_000, 1)).collect();
    for (text, line) in [(statistics, 3), (jumps, 10)] {
        let error = PingLog::read("log", &text).expect_err("it is damaged");
        assert_eq!(error.reason, format!("log has more than 260000 lost pings up to line {line}"));
    }
}

#[test]
fn pings_that_are_lost_in_a_row_are_an_outage_unless_chance_explains_them() {
    for (case, one_in, in_a_row, outages) in [
        ("a pair among many losses", 200, 2, 0),
        ("a pair among few", 5000, 2, 1),
        ("four among many", 200, 4, 1),
    ] {
        let has_reply =
            |number: &usize| number % one_in != 100 && !(450..450 + in_a_row).contains(number);
        let text: String = (1..=43_200).filter(has_reply).map(|number| reply(number, 1)).collect();
        let log = PingLog::read("log", &text).expect(case);
        assert_eq!(Losses::of(&log).divide(10, 0).outages.len(), outages, "{case}");
    }
}

#[test]
fn a_safepoint_without_a_time_is_the_pause_of_the_collection_before_it() {
    let text = "10.000: [Full GC 9K->1K(9K), 5.0 secs]
        Total time for which application threads were stopped: 5.001 seconds";
    let log = PauseLog::read("old.log", text).expect("it has a pause");
    assert_eq!(Vec::from_iter(log.entries.iter().map(|pause| pause.length)), [5.001]);
}

#[test]
fn pauses_at_the_ends_of_files_stay_apart() {
    let file = |uptimes: &[u32]| {
        let line = |uptime| format!("{uptime}.000: [Full GC 9M->1M(9M), 2.0 secs]\n");
        PauseLog::read("log", &String::from_iter(uptimes.iter().map(line))).expect("it has pauses")
    };
    for (files, starts, duration) in [
        (vec![file(&[100, 200, 300])], &[0.0, 100.0, 200.0][..], 300.0),
        (vec![file(&[100, 200]), file(&[300])], &[0.0, 100.0, 200.0], 300.0),
        (vec![file(&[100])], &[0.0], 12.0),
    ] {
        let log = Log::join(files).expect("a log");
        assert_eq!(Vec::from_iter(log.entries.iter().map(|pause| pause.start.at)), starts);
        assert_eq!(log.duration, duration);
    }
}

/// The output of a run that sends a ping every second from `start` on.
fn dated_run(start: usize, sent: usize, answered: RangeInclusive<usize>) -> String {
    let mut text = "PING a (192.0.2.1) 56(84) bytes of data.\n".to_owned();
    for number in answered.clone() {
        text += &format!("[{}] {}", 1_715_930_000 + start + number, reply(number, 1));
    }
    text + &format!("{sent} packets transmitted, {} received\n", answered.count())
}

fn joined_pings(files: &[String]) -> PingLog {
    let read = |text: &String| PingLog::read("log", text).expect("it can be read");
    Log::join(files.iter().map(read).collect()).expect("a log")
}

fn conditions_of_pings(text: &str) -> String {
    let pings = Some(PingLog::read("log", text).expect("it can be read"));
    Measurements { pings, pauses: None }.to_conditions(&BaseConditions::default())
}

#[test]
fn outages_at_both_ends_of_a_log_stay_apart() {
    for (answered, period) in [(4..=97, "2m 40s"), (1..=97, "1m 40s"), (4..=100, "1m 40s")] {
        let conditions = conditions_of_pings(&dated_run(0, 100, answered));
        assert!(conditions.contains(&format!("period = \"{period}\"")), "{conditions}");
    }
}

#[test]
fn the_time_between_files_does_not_count() {
    for second_start in [0, 9, 400, 9000] {
        let log = joined_pings(&[dated_run(0, 9, 1..=9), dated_run(second_start, 9, 1..=9)]);
        assert_eq!((log.duration, log.period.is_some()), (18.0, false), "{second_start}");
        assert!(log.gaps().is_empty(), "{second_start}");
    }
}

#[test]
fn single_losses_at_the_ends_of_files_are_no_outage() {
    let log = joined_pings(&[dated_run(0, 101, 1..=100), dated_run(101, 100, 2..=100)]);
    let losses = Losses::of(&log).divide(9, 0);
    assert_eq!((losses.outages.len(), losses.single_losses), (0, 2));
}

#[test]
fn a_lossy_period_gives_its_loss_back_and_changes_nothing_outside() {
    for share in [0.1, 0.25, 0.4] {
        // The later digits of a sine are as good as random numbers.
        let random = |number: usize| (libm::sin(number as f64) * 1e6).abs().fract();
        let has_reply = |&number: &usize| match number {
            3000..3600 => random(number) >= share,
            6000..6003 => false,
            _ => true,
        };
        let text: String = (1..7200).filter(has_reply).map(|number| reply(number, 1)).collect();
        let log = PingLog::read("log", &text).expect("it can be read");
        let losses = Losses::of(&log).divide(100, 100);

        let counts = (losses.periods.len(), losses.outages.len(), losses.single_losses);
        assert_eq!(counts, (1, 1, 0), "{share}");
        let one_way = losses.periods[0].loss.expect("it has a loss");
        assert!((one_way * (2.0 - one_way) - share).abs() < 0.04, "{share}: {one_way}");
    }
}

#[test]
fn time_stamps_in_whole_seconds_do_not_turn_an_outage_into_a_pause() {
    for interval_ms in [100, 200, 500, 700] {
        let line = |number: usize| {
            let round_trip = 20 + number * number % 61;
            let second = 1_715_930_000 + (number * interval_ms + round_trip) / 1000;
            format!("[{second}] {}", reply(number, round_trip as u32))
        };
        let text: String = (1..500).chain(550..1000).map(line).collect();
        let log = PingLog::read("log", &text).expect("it can be read");
        assert!(log.gaps().is_empty(), "{interval_ms} ms");
        let intervals = longest_silence(&text) * 1e3 / interval_ms as f64;
        assert!((50.0..52.0).contains(&intervals), "{interval_ms} ms: {intervals}");
    }
}

#[test]
fn dates_show_a_long_outage_in_which_the_sequence_numbers_wrap() {
    let line = |second: usize, number| format!("[{}] {}", 1_715_930_000 + second, reply(number, 1));
    let log = |second| line(0, 64_999) + &line(1, 65_000) + &line(second, 665);
    assert_eq!(longest_silence(&log(1202)), 1201.0);
    assert!(PingLog::read("log", &log(2)).is_err());
}

#[test]
fn the_dates_of_a_container_do_not_change_a_pause_of_java_8() {
    for prefix in ["", "2024-05-17T10:00:02.000Z ", "2024-05-17T10:00:02.000Z stdout F "] {
        for [start, end] in [["", ""], ["2024-05-17T10:00:00+0000: ", "2024-05-17T10:00:02+0000: "]]
        {
            let text = format!(
                "{prefix}{start}100.000: [Full GC 9M->1M(9M), 2.0 secs]\n\
                 {prefix}{end}102.000: Total time for which application threads were stopped: \
                 2.001 seconds"
            );
            assert_eq!(pauses(&text), "0+2.001 Full GC", "{text}");
        }
    }
}

#[test]
fn outages_at_the_ends_of_files_stay_apart() {
    for second_start in [1, 100] {
        let log = joined_pings(&[dated_run(0, 100, 1..=97), dated_run(second_start, 100, 4..=100)]);
        let logs = Measurements { pings: Some(log), pauses: None };
        let text = logs.to_conditions(&BaseConditions::default());
        assert!(text.contains(r#"at = "2m 40s", for = "3s""#), "{text}");
    }
}

#[test]
fn pauses_at_both_ends_stay_apart_when_they_are_replayed_with_pings() {
    let gc = "[1715930002000ms] GC(0) Pause Full 2s\n[1715930100000ms] GC(1) Pause Full 2s";
    let logs = Measurements {
        pings: PingLog::read("a", &dated_run(0, 95, 1..=95)).ok(),
        pauses: PauseLog::read("b", gc).ok(),
    };
    assert!(logs.to_conditions(&BaseConditions::default()).contains(r#"period = "2m 41s""#));
}
