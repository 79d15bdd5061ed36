//! What is read from each format, and how it is interpreted.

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
    PauseLog::read("log", text).expect(text).entries.iter().map(shown).collect::<Vec<_>>().join(", ")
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
            "0:12 2:lost 4:8",
        ),
        (
            "PING a (192.0.2.1): 56 data bytes\n64 bytes from 192.0.2.1: seq=1 ttl=57 time=9 ms\n\
             PING a (192.0.2.1): 56 data bytes\n64 bytes from 192.0.2.1: seq=0 ttl=57 time=7 ms\n",
            "0:lost 1:9 2:7",
        ),
        (
            "\r\nPinging a [192.0.2.1] with 32 bytes of data:\r\n\
             Reply from 192.0.2.1: bytes=32 time=12ms TTL=57\r\n\
             Request timed out.\r\n\
             Reply from 198.51.100.1: Destination host unreachable.\r\n\
             Reply from 192.0.2.1: bytes=32 time<1ms TTL=57\r\n\
             Approximate round trip times in milli-seconds:\r\n    Minimum = 0ms, Maximum = 12ms\r\n",
            "0:12 1:lost 6:lost 11:0.5",
        ),
        (
            "Antwort von 192.0.2.1: Bytes=32 Zeit=12ms TTL=57\nZeitüberschreitung der Anforderung.\n",
            "0:12 1:lost",
        ),
        (&(reply(40_000, 1) + &reply(1, 2)), "0:1 1:2"),
        (&(reply(1, 1) + "64 bytes from a: icmp_seq=2 ttl=9 ti\n" + &reply(3, 2)), "0:1 2:2"),
    ] {
        assert_eq!(pings(text), expected, "{text}");
    }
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
        let text =
            format!("{start} Using G1\n{end} GC(7) Pause Full (System.gc()) 24M->4M(256M) 2000.000ms\n");
        assert_eq!(pauses(&text), "8+2 Pause Full", "{text}");
    }
}

#[test]
fn each_pause_is_read_once() {
    for (text, expected) in [
        (
            "[1.000s][gc,start] GC(7) Pause Young (Normal) (G1 Evacuation Pause)\n\
             [1.500s][gc,phases] GC(7)   Evacuate Collection Set: 2.1ms\n\
             [1.500s][gc] GC(7) Pause Young (Normal) (G1 Evacuation Pause) 24M->4M(256M) 500.000ms\n\
             [1.501s][safepoint] Safepoint \"G1CollectForAllocation\", Time since last: 9 ns, Total: 501000000 ns\n\
             [9.000s][gc] GC(8) Concurrent Mark Cycle 5151.033ms\n\
             [21.00s][safepoint] Safepoint \"ThreadDump\", Total: 12000000000 ns, Threads: 0 runnable, 12 total\n",
            "0+0.501 G1CollectForAllocation, 8+12 ThreadDump",
        ),
        (
            "[1.0s] Entering safepoint region: RevokeBias\n\
             [3.0s] Total time for which application threads were stopped: 2.0 seconds, Stopping threads took: 0.1 seconds",
            "0+2 RevokeBias",
        ),
        (
            "[90.0s] GC(1) y: Pause Mark End 1.0ms\n[0.0s] Using G1\n[5.0s] GC(0) Pause Full 1.0ms",
            "0+0.001 Pause Mark End, 6+0.001 Pause Full",
        ),
        ("GC(0) Pause Young 5,000ms\r\nGC(1) Pause Full 1.5s", "0+0.005 Pause Young, 10.005+1.5 Pause Full"),
        (
            "1.000: [GC pause (G1 Evacuation Pause) (young)\n- age 1: 8 bytes\n, 0.25 secs]\n\
             [GC Worker Total (ms): Min: 1.0, Max: 2.0]\n\
             2.000: [GC concurrent-mark-end, 0.7 secs]\n\
             5.000: [Full GC 5.000: [CMS6.0: [CMS-concurrent-mark: 9.6/9.7 secs] [Times: real=9.65 secs]\n \
             (concurrent mode failure): 9K->8K(9K), 2.9 secs] 9K->8K(9K), 3.0 secs] [Times: real=3.0 secs]\n\
             8.001: Total time for which application threads were stopped: 3.001 seconds\n",
            "0+0.25 GC pause, 4+3.001 Full GC",
        ),
    ] {
        assert_eq!(pauses(text), expected, "{text}");
    }
}

/// The response to a range query with a step of 15 s. Each series has a name, a phase and values.
fn response(series: &[(&str, &str, &str)]) -> String {
    let series = series.iter().map(|(name, phase, values)| {
        let values: Vec<(u32, &str)> = (1_715_930_000..).step_by(15).zip(values.split(' ')).collect();
        serde_json::json!({ "metric": { "__name__": name, "phase": phase }, "values": values })
    });
    serde_json::json!({ "data": { "resultType": "matrix", "result": series.collect::<Vec<_>>() } })
        .to_string()
}

#[test]
fn range_queries_are_read() {
    let (icmp, probe) = ("probe_icmp_duration_seconds", "probe_duration_seconds");
    for (series, expected) in [
        (&[(icmp, "setup", "1 1"), (icmp, "rtt", "0.002 0")][..], "0:2 15:lost"),
        (&[(probe, "", "0.002 NaN 5.001 0.8")], "0:2 15:lost 30:800"),
        (&[(probe, "", "0.002 5"), ("probe_success", "", "0 1")], "0:lost 15:5000"),
    ] {
        assert_eq!(pings(&response(series)), expected);
    }
    for (name, values, expected) in [
        ("jvm_gc_pause_seconds_max", "0 2 2 2 0", "28+2 GC"),
        ("jvm_gc_pause_seconds_sum", "50 53 53 1", "27+3 GC, 59+1 GC"),
    ] {
        assert_eq!(pauses(&response(&[(name, "", values)])), expected);
    }
}

#[test]
fn a_log_without_measurements_is_refused() {
    for (text, reason) in [
        ("Request timed out.\n", "log holds no replies"),
        (&response(&[("up", "", "1")]), "log holds no suitable series"),
        (r#"{"errorType":"bad_data","error":"too many points"}"#, "too many points"),
        (r#"[{"metric":{},"value":[1,"1"]}]"#, "not the result of a range query"),
    ] {
        assert!(PingLog::read("log", text).expect_err(text).reason.contains(reason), "{text}");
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
    let pings: String =
        (0..100).map(|number| format!("[{}] {}", 1_715_930_000 + number, reply(number, 1))).collect();
    for (start, faults) in [(1_715_930_000, 1), (1_715_940_000, 2), (5, 2)] {
        let gc = format!("[{start}000ms] Using G1\n[{}000ms] GC(0) Pause Full 9ms", start + 99);
        let logs =
            Measurements { pings: PingLog::read("a", &pings).ok(), pauses: PauseLog::read("b", &gc).ok() };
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
        let (time, _) = Timestamp::leading(text, 0.0).expect(text);
        assert_eq!((time.unix, time.to_string().as_str()), (unix, shown));
    }
    assert_eq!(Timestamp::leading("2025-02-29 00:00", 0.0), None);
}

#[test]
fn logs_of_powershell_are_decoded() {
    assert_eq!(decode(b"\xff\xfeo\0k\0"), "ok");
}

#[test]
fn a_few_lines_cannot_stand_for_millions_of_pings() {
    let statistics = format!("PING h (h) 56 bytes\n{}9999999 packets transmitted, 1 received", reply(1, 1));
    let jumps = (0..300).map(|number| reply(2 + number * 30_000, 1)).collect();
    for (text, line) in [(statistics, 3), (jumps, 10)] {
        let error = PingLog::read("log", &text).expect_err("it is damaged");
        assert_eq!(error.reason, format!("log has more than 260000 lost pings up to line {line}"));
    }
}
