//! HTML reports and SVG charts, made by `--report` or from a results folder by `hbsim report`.

use std::assert_matches;
use std::fs;
use std::path::{Path, PathBuf};

use hbsim::{Request, ScenarioInput, Session};
use hbsim_report::chart::Drawing;
use hbsim_test_support::project;

use crate::helpers::program::{hbsim, hbsim_ok, json_of, scratch, utf8};
use crate::helpers::small_scenario::check;

/// Twelve nodes of which one crashes, on a network that loses one of ten messages.
const SMALL: &str = "name = 'small'\nabout = 'Is it small?'\nnotice = 'It is.'\nduration = '3m'\n\
    replications = 4\n\
    cluster.nodes = 12\ntopology = { kind = 'centralized', interval = '1s' }\n\
    detector = { kind = 'timeout', timeout = '2500ms' }\nnetwork.loss = 0.1\n\
    faults = [{ kind = 'crash', nodes = 'random:1', at = '2m' }]\n";

/// A folder with the scenario `small.toml`, and the path of the scenario.
fn folder_with_scenario(test: &str) -> (PathBuf, PathBuf) {
    let folder = scratch(test);
    let file = folder.join("small.toml");
    fs::write(&file, SMALL).expect("the scenario can be written");
    (folder, file)
}

/// Runs a command with `--out` and `--report`, and checks that `hbsim report` makes the same page
/// from the folder.
fn report_of(folder: &Path, arguments: &[&str]) -> String {
    let out = folder.join("out");
    let report = folder.join("report.html");
    let again = folder.join("again.html");
    let files = ["--quiet", "--replace", "--out", utf8(&out), "--report", utf8(&report)];
    hbsim_ok(&[arguments, &files].concat());
    let page = fs::read_to_string(&report).expect("the report");
    hbsim_ok(&["report", utf8(&out), "--report", utf8(&again)]);
    assert!(
        page == fs::read_to_string(&again).expect("the report"),
        "{arguments:?}: `hbsim report` differs"
    );
    assert!(
        page == hbsim_ok(&["report", utf8(&out), "--report", "-"]).stdout,
        "{arguments:?}: `-o -` differs"
    );
    assert!(page.starts_with("<!doctype html>") && page.len() < 1_500_000, "{} bytes", page.len());
    for variable in ["finished_unix", "wall_s", "threads"] {
        assert!(!page.contains(variable), "{variable} differs from run to run");
    }
    page
}

/// Checks that the page contains these texts in this order.
#[track_caller]
fn assert_in_order(page: &str, texts: &[&str]) {
    let mut rest = page;
    for text in texts {
        let position =
            rest.find(text).unwrap_or_else(|| panic!("`{text}` is missing or in another place"));
        rest = &rest[position + text.len()..];
    }
}

#[test]
fn report_of_a_run() {
    let (folder, file) = folder_with_scenario("reports-run");
    let page = report_of(&folder, &["run", utf8(&file), "--traffic"]);
    assert_in_order(
        &page,
        &[
            "small",
            "How fast, how often wrong, at what cost?",
            "At this pace, that is ",
            "<figure",
            "detection time",
            "Is it small?",
            "Notice: It is.",
            "The cluster sends ",
            "One run",
            "Metrics",
            "All values",
            "digest",
        ],
    );
    let changed = report_of(&folder, &["run", utf8(&file), "--set", "network.loss=0.2"]);
    assert!(!changed.contains("Notice: It is."), "the notice is about the unchanged scenario");
    assert!(changed.contains("--set network.loss=0.2"), "the report contains its command");
}

#[test]
fn in_the_report_of_a_run_hatched_blue_means_partitions_and_orange_declared_dead() {
    let (folder, file) = folder_with_scenario("reports-colours");
    let [out, chart] = ["out", "chart.svg"].map(|name| folder.join(name));
    let faults = "--set=faults.1={kind='partition',isolate='n0',at='1m',for='9s'} \
        --set=faults.2={kind='pause',nodes='n1',at='30s',for='9s'}";
    let orange = "#d55e00";
    let hatched_blue = r##"fill="#0072b2"/><path d="M-2 2L2 -2"##;

    for (name, topology) in [
        ("results", "centralized"),
        ("durations", "centralized"),
        ("messages", "pull"),
        ("observers", "peers"),
        ("timeline", "centralized"),
    ] {
        let options = format!("{faults} --traffic --set=topology={topology} --chart={name}");
        let start =
            ["run", utf8(&file), "--replace", "--out", utf8(&out), "--report", utf8(&chart)];
        hbsim_ok(&Vec::from_iter(start.into_iter().chain(options.split(' '))));
        let svg = fs::read_to_string(&chart).expect("the chart");

        assert_eq!(svg.contains(orange), svg.contains(">declared dead<"), "{name}");
        let has_partitions = ["results", "timeline"].contains(&name);
        assert_eq!(svg.contains(hatched_blue), has_partitions, "{name}");
    }
}

#[test]
fn report_of_a_run_without_events() {
    let (folder, file) = folder_with_scenario("reports-no-events");
    let page =
        report_of(&folder, &["run", utf8(&file), "--set", "faults=[]", "--set", "network.loss=0"]);
    assert_in_order(&page, &["No false positives in ", "no crash to detect", ", or fewer than "]);
}

#[test]
fn report_of_a_run_with_measured_latencies() {
    let (folder, file) = folder_with_scenario("reports-files");
    let latency = "network.latency={ kind = 'empirical', values = ['10ms', '20ms', '30ms'] }";
    report_of(&folder, &["run", utf8(&file), "--set", latency]);
}

#[test]
fn report_of_a_sweep() {
    let (folder, file) = folder_with_scenario("reports-sweep");
    let sweep = [
        "sweep",
        utf8(&file),
        "--sweep",
        "topology.interval=500ms,1s,2s",
        "--sweep",
        "detector.timeout=2500ms,4s",
        "--sweep",
        "network.loss=0,0.1",
    ];
    let page = report_of(&folder, &sweep);
    assert_in_order(
        &page,
        &["for each setting", "Results by", "<table", "against detection time", "that differ"],
    );
    // A finished sweep can be reported again without simulating.
    let out = folder.join("out");
    let again = folder.join("resumed.html");
    let resume = ["--quiet", "--out", utf8(&out), "--resume", "--report", utf8(&again)];
    hbsim_ok(&[&sweep[..], &resume].concat());
    assert!(fs::read_to_string(again).expect("the report") == page);
}

#[test]
fn report_of_a_merged_sweep_equals_that_of_the_whole_sweep() {
    let (folder, file) = folder_with_scenario("reports-merge");
    let sweep = ["sweep", utf8(&file), "--sweep", "detector.timeout=2s,3s,4s", "--quiet"];
    let [whole, merged, parts] =
        ["whole.html", "merged.html", "parts"].map(|name| folder.join(name));
    hbsim_ok(&[&sweep[..], &["--report", utf8(&whole)]].concat());
    for shard in ["1/2", "2/2"] {
        hbsim_ok(&[&sweep[..], &["--shard", shard, "--out", utf8(&parts)]].concat());
    }
    hbsim_ok(&["merge", utf8(&parts), "--quiet", "--report", utf8(&merged)]);
    assert!(fs::read(whole).expect("the report") == fs::read(merged).expect("the report"));
}

#[test]
fn report_of_a_comparison_or_of_several_results_folders() {
    let (folder, file) = folder_with_scenario("reports-compare");
    let other = folder.join("other.toml");
    let text = SMALL.replace("'small'", "'other'").replace("2500ms", "4s");
    fs::write(&other, text).expect("the scenario can be written");
    let page = report_of(&folder, &["compare", utf8(&file), utf8(&other)]);
    assert_in_order(
        &page,
        &[
            "Results by scenario",
            "<table",
            "against detection time",
            "Compared with small",
            "that differ",
        ],
    );
    assert!(
        page.contains("Parentheses show")
            && page.contains("the same nodes crash at the same times")
    );
    let folders = [("one", &file), ("two", &other)].map(|(name, file)| {
        let out = folder.join(name);
        hbsim_ok(&["run", utf8(file), "--quiet", "--out", utf8(&out)]);
        out
    });
    let of_folders =
        hbsim_ok(&["report", utf8(&folders[0]), utf8(&folders[1]), "--report", "-"]).stdout;
    let without_commands = |page: &str| {
        page.lines().filter(|line| !line.contains("hbsim ")).collect::<Vec<_>>().join("\n")
    };
    assert_eq!(without_commands(&of_folders), without_commands(&page));
}

#[test]
fn report_of_a_comparison_under_conditions() {
    let (folder, file) = folder_with_scenario("reports-conditions");
    let compare = ["compare", utf8(&file), "leader-tight", "--replications", "3", "--in", "zone"];
    report_of(&folder, &compare);
    // The results can be replaced, but not if a file of the user is among them.
    report_of(&folder, &compare);
    let out = folder.join("out");
    let mine = folder.join("out/mine.txt");
    fs::write(&mine, "mine").expect("the file can be written");
    let output = hbsim(&[&compare[..], &["--quiet", "--replace", "--out", utf8(&out)]].concat());
    assert!(output.code == Some(3) && output.stderr.contains("mine.txt"), "{}", output.stderr);
    assert!(mine.is_file());
}

#[test]
#[ignore = "long: run by .ci/all"]
fn report_of_a_search() {
    let (folder, file) = folder_with_scenario("reports-tune");
    let search = ["tune", utf8(&file)];
    let goals = ["--detect", "p99 < 9s"];
    let page = report_of(&folder, &[&search[..], &goals].concat());
    assert_in_order(
        &page,
        &[
            "false positives",
            "Your settings meet the goal",
            "survives",
            "How soon is a failure detected",
        ],
    );
    let out = folder.join("none");
    let report = folder.join("none.html");
    let impossible =
        ["--detect", "p99 < 10ms", "--quiet", "--out", utf8(&out), "--report", utf8(&report)];
    assert_eq!(hbsim(&[&search[..], &impossible].concat()).code, Some(1));
    let page = fs::read_to_string(&report).expect("the report");
    assert_in_order(&page, &["hbsim has found no setting to detect a failure"]);
    assert!(hbsim_ok(&["report", utf8(&out), "--report", "-"]).stdout == page);
}

#[test]
fn texts_of_a_scenario_are_escaped() {
    const SCRIPT: &str =
        "</script><script>alert(1)</script><img src=x onerror=alert(2)>\" onload=\"alert(3)";
    let folder = scratch("reports-escaped");
    let text = format!(
        "name = '''{SCRIPT}'''\nabout = '''{SCRIPT} <!-- {{{{ }}}} '''\n\
         notice = '''<b>{SCRIPT}</b>'''\n\
         duration = '3m'\nreplications = 2\nnetwork.loss = 0.2\n\
         cluster.regions = {{ a = 5, b = 5 }}\n\
         topology = {{ kind = 'hierarchical', interval = '1s' }}\n\
         detector = {{ kind = 'timeout', timeout = '2500ms' }}\n\
         faults = [{{ kind = 'crash', nodes = 'n1', at = '2m' }}]\n"
    );
    let files = [("script", text.clone()), ("harmless", text.replace(SCRIPT, "harmless"))].map(
        |(name, text)| {
            let file = folder.join(format!("{name}.toml"));
            fs::write(&file, text).expect("the scenario can be written");
            file
        },
    );
    let report = folder.join("report.html");
    let [page, harmless] = files.each_ref().map(|file| {
        hbsim_ok(&["run", utf8(file), "--quiet", "--report", utf8(&report)]);
        fs::read_to_string(&report).expect("the report")
    });
    for tag in ["<script", "</script", "<img", "<b>", "<!--"] {
        assert_eq!(
            page.matches(tag).count(),
            harmless.matches(tag).count(),
            "{tag} is in a text of the scenario"
        );
    }
    assert!(page.contains("&lt;script&gt;alert(1)"), "the text is readable");
    hbsim_ok(&["compare", utf8(&files[0]), utf8(&files[1]), "--quiet", "--report", utf8(&report)]);
    let comparison = fs::read_to_string(&report).expect("the report");
    assert!(!comparison.contains("<script>alert(1)") && !comparison.contains("<img"));
}

#[test]
fn no_report_is_made_from_damaged_records_or_those_of_another_engine_revision() {
    let (folder, file) = folder_with_scenario("reports-records");
    let [out, report] = ["out", "report.html"].map(|name| folder.join(name));
    hbsim_ok(&["run", utf8(&file), "--quiet", "--out", utf8(&out)]);
    let records = fs::read(out.join("records.bin")).expect("the records");
    // The engine revision follows the version.
    let version = env!("CARGO_PKG_VERSION").as_bytes();
    let version_start =
        records.windows(version.len()).position(|bytes| bytes == version).expect("the version");
    hbsim_ok(&["report", utf8(&out), "--report", utf8(&report)]);
    let earlier = fs::read_to_string(&report).expect("the report");
    let make_report = |changed_byte: usize| {
        let mut records = records.clone();
        records[changed_byte] ^= 1;
        fs::write(out.join("records.bin"), records).expect("the records can be written");
        hbsim(&["report", utf8(&out), "--report", utf8(&report)]).code
    };
    for byte in [records.len() - 40, version_start + version.len()] {
        assert_matches!(make_report(byte), Some(2 | 3), "byte {byte}");
        assert_eq!(fs::read_to_string(&report).expect("the report"), earlier, "it is not replaced");
    }
    fs::write(out.join("records.bin"), records).expect("the records can be written");
    hbsim_ok(&["report", utf8(&out), "--report", utf8(&report)]);
    assert!(fs::read_to_string(&report).expect("the report").starts_with("<!doctype html>"));
}

#[test]
#[ignore = "long: run by .ci/all"]
fn a_report_with_many_crashes_and_wrong_opinions_is_smaller_than_1_mb() {
    let report = scratch("reports-size").join("report.html");
    // 20,000 crashes and even more wrong opinions.
    let sets = [
        "duration=4h",
        "cluster.nodes=500",
        "network.loss=0.3",
        "detector.misses=2",
        "faults=[{ kind = 'crash', nodes = 'all', every = '6m', for = '1m' }]",
    ];
    let mut arguments =
        vec!["run", "first", "--replications", "2", "--quiet", "--report", utf8(&report)];
    sets.iter().for_each(|set| arguments.extend(["--set", set]));
    hbsim_ok(&arguments);
    let size = fs::metadata(&report).expect("the report").len();
    assert!(size < 1_000_000, "{size} bytes");
}

#[test]
fn the_chart_of_tune_has_the_times_of_each_setting() {
    let scenario = ScenarioInput::new("small.toml", SMALL).set("timeout", "8s").set("loss", 0);
    let request = serde_json::json!({ "tune": { "scenario": scenario, "survive": "1s" } });
    let request = serde_json::from_value(request).expect("a request");
    let report = serde_json::to_value(Session::new().answer(&request).expect("a review"));
    let bars = &report.expect("JSON")["details"][0]["blocks"][0]["content"]["drawing"]["bars"];

    // A pause can begin just before a heartbeat is due, which costs one interval.
    for (position, name, group, seconds) in [
        (0, "detects a failure", "yours", 8.0),
        (1, "detects a failure", "tolerant", 16.0),
        (2, "survives a pause", "yours", 7.0),
        (3, "survives a pause", "tolerant", 15.0),
    ] {
        let bar = &bars[position];
        assert_eq!([&bar["name"], &bar["group"]], [name, group]);
        assert!((bar["value"].as_f64().expect("a time") / seconds - 1.0).abs() < 0.1, "{bar}");
    }
}

#[test]
fn the_chart_of_tune_leaves_out_settings_with_which_restarts_loop() {
    let slow_start = "tune kubernetes-liveness --nodes=1 --set=cluster.startup=25s --set=failureThreshold=4 \
        --survive=pause=1s";
    let page =
        report_of(&scratch("reports-trade-off-loop"), &Vec::from_iter(slow_start.split(' ')));
    for (setting, is_drawn) in [("defaults", false), ("yours", true), ("tolerant", true)] {
        assert_eq!(page.contains(&format!(">{setting}</text>")), is_drawn, "{setting}");
    }
}

#[test]
fn a_report_that_ends_in_svg_is_the_first_chart_alone() {
    let (folder, file) = folder_with_scenario("reports-svg");
    let [out, chart, again] = ["out", "chart.svg", "again.SVG"].map(|name| folder.join(name));
    let results = &["Mean detection time", "False positives per day", "Messages per s"][..];
    let of_run = &["How long did detections take?", "When did false positives begin?"][..];
    for (command, titles) in [
        ("run --set loss=0", &of_run[..1]),
        ("run --show detection,false_positives", &["Mean detection time", "False positives"]),
        ("sweep --sweep timeout=2s,3s", results),
        ("sweep --sweep timeout=2s,3s --show bytes,elections", &["Bytes"]),
        ("run", of_run),
        ("compare game", &["Mean detection time", "False positives", "Messages per s"]),
        ("compare --topologies=pull,gossip", &[results, &["Bytes", "Busiest node"]].concat()),
        ("compare --topologies=pull --show bytes", &["Bytes"]),
        ("tune --set timeout=8s", &["How soon is a failure detected"]),
    ] {
        let mut arguments = Vec::from_iter(command.split(' '));
        arguments.insert(1, utf8(&file));
        arguments.extend(["--quiet", "--replace", "--out", utf8(&out), "--report", utf8(&chart)]);
        hbsim_ok(&arguments);
        let svg = fs::read_to_string(&chart).expect("the chart");

        assert!(svg.starts_with("<svg ") && !svg.contains("var("), "{command}");
        let lines = svg.split(r#"font-weight="600">"#).skip(1);
        let drawn = Vec::from_iter(lines.filter_map(|line| line.split('<').next()));
        assert_in_order(&drawn.join("\n"), titles);
        if !command.contains("--show") {
            hbsim_ok(&["report", utf8(&out), "--report", utf8(&again)]);
            assert!(svg == fs::read_to_string(&again).expect("the chart"), "{command}");
        }
    }
}

#[test]
fn a_figure_without_any_drawing_names_its_findings_instead_of_bands() {
    let (folder, file) = folder_with_scenario("reports-only-sentences");
    let chart = folder.join("chart.svg");
    let options = "--sweep=timeout=10s,20s --set=faults.1={kind='crash',nodes='m0',at='10s'} \
        --show=false_positives,detection";
    let start = ["sweep", utf8(&file), "--report", utf8(&chart)];
    hbsim_ok(&Vec::from_iter(start.into_iter().chain(options.split(' '))));

    let svg = fs::read_to_string(&chart).expect("the chart");
    assert!(svg.contains("observers") && !svg.contains("Bands"), "{svg}");
}

/// Of four crashes, one is detected, two are over too soon, and one comes when the monitor is gone.
#[test]
fn the_chart_of_the_observers_is_about_all_crashes() {
    let faults = "[{kind='crash',nodes='n0',at='10s'},{kind='crash',nodes='n1..n2',at='20s',for='1s'},\
        {kind='crash',nodes='m0',at='1m'},{kind='crash',nodes='n3',at='2m'}]";
    let scenario = ScenarioInput::new("small.toml", SMALL).set("loss", 0).set("faults", faults);
    let request = Request::Run { scenario, traffic: false };
    let report = Session::new().answer(&request).expect("an answer");

    let chart = report.charts().find(|chart| chart.name == "observers").expect("the chart");
    assert!(chart.title.starts_with("25 % of the crashes are detected"), "{}", chart.title);
    let Drawing::Curves { curves, .. } = &chart.drawing else { panic!("it has curves") };
    assert_matches!(curves[0].points.last(), Some([_, 0.25]));
}

#[test]
fn a_chart_does_not_replace_a_picture_of_the_user() {
    let picture = scratch("reports-own-picture").join("logo.svg");
    let mine = "<svg></svg>";
    fs::write(&picture, mine).expect("the picture can be written");
    let output = hbsim(&["run", "game", "--report", utf8(&picture)]);
    assert_eq!(output.code, Some(3), "{}", output.stderr);
    assert_eq!(fs::read_to_string(&picture).expect("the picture"), mine);
}

#[test]
fn the_sweep_of_the_readme_gives_its_picture_and_a_small_page() {
    let folder = scratch("reports-readme");
    let [file, page, chart] = ["cluster.toml", "a.html", "a.svg"].map(|name| folder.join(name));
    let readme = fs::read_to_string(project().join("README.md")).expect("the README");
    let scenario = readme.split("```").find_map(|block| block.strip_prefix("toml"));
    fs::write(&file, scenario.expect("a scenario")).expect("the scenario can be written");

    let keys = ["--sweep=interval=500ms,1s,2s", "--sweep=timeout=3s,5s,8s,12s"];
    let reports = ["--report", utf8(&page), "--report", utf8(&chart)];
    hbsim_ok(&[&["sweep", utf8(&file)][..], &keys, &reports].concat());
    assert!(fs::metadata(page).expect("the page").len() < 100_000);
    assert!(
        fs::read(&chart).ok() == fs::read(project().join("docs/pictures/sweep.svg")).ok(),
        "copy {chart:?} to docs/pictures/sweep.svg"
    );
}

#[test]
fn each_chart_of_a_page_can_be_written_by_its_name_with_a_title_and_a_subtitle() {
    let (folder, file) = folder_with_scenario("reports-names");
    let [out, chart] = ["out", "chart.svg"].map(|name| folder.join(name));
    for (command, expected) in [
        ("run --traffic", "results durations messages crash timeline"),
        ("sweep", "results trade-off heat-map"),
        ("tune --set timeout=8s", "trade-off"),
    ] {
        let mut arguments = Vec::from_iter(command.split(' '));
        arguments.insert(1, utf8(&file));
        let page = report_of(&folder, &arguments);
        let names = page.split(">--chart ").skip(1).filter_map(|rest| rest.split('<').next());
        assert_eq!(Vec::from_iter(names).join(" "), expected);

        let mut pictures = Vec::new();
        for name in expected.split(' ') {
            hbsim_ok(&[
                "report",
                utf8(&out),
                "--report",
                utf8(&chart),
                "--chart",
                name,
                "--title",
                "Mine",
            ]);
            let svg = fs::read_to_string(&chart).expect("the chart");
            assert_in_order(&svg, &[">Mine</text>", "12 nodes"]);
            assert!(!pictures.contains(&svg), "{command}: {name}");
            pictures.push(svg);
        }
    }
}

/// The figure was once drawn from wrong opinions, of which a lease may have none, and gossip far more.
#[test]
fn the_figure_of_a_run_shows_all_false_positives() {
    let folder = scratch("figure-of-run");
    for options in ["patroni --set loss=0.4", "gossip --nodes 30 --set timeout=2s"] {
        let command = format!("run {options} --replications 3");
        let count = json_of("", &command)[0]["false_positives"].as_f64().expect("a count");
        assert!(count > 0.0, "{options}");

        let file = folder.join("figure.svg");
        let arguments = Vec::from_iter(command.split(' ').chain(["--report", utf8(&file)]));
        hbsim_ok(&arguments);
        let figure = fs::read_to_string(&file).expect("it was written");
        assert!(figure.contains("false positives per "), "{options}");
        fs::remove_file(file).expect("it exists");
    }
}

#[test]
fn charts_say_what_they_draw() {
    let rows = [
        (
            "run b.toml --report=c.svg --chart=partition --set=transport=tcp --set=timeout=10s \
             --set=faults=[{kind='partition',isolate='n2',at='50s',for='8s'}]",
            "m0 declares n2 dead",
            "None of these",
        ),
        (
            "run b.toml --report=c.svg --chart=partition \
             --set=faults=[{kind='crash',nodes='n1',at='20s'}] \
             --set=faults.1={kind='partition',isolate='n2',at='50s',for='1s'}",
            "No further node",
            "declares n1",
        ),
        (
            "run b.toml --report=c.svg --chart=leaders --set=topology=leader \
             --set=faults=[{kind='clock',nodes='n1',at='5s',drift=1}] \
             --set=faults.1={kind='pause',nodes='leader',at='60s',for='20s'}",
            "after n1 is paused",
            "is degraded",
        ),
        (
            "run b.toml --report=c.svg --chart=leaders --set=topology=leader \
             --set=heartbeats_by=application \
             --set=faults=[{kind='hang',nodes='leader',at='60s'}]",
            "after n1 hangs",
            "leads for another",
        ),
        (
            "run b.toml --report=c.svg --chart=observers --set=topology=gossip --set=timeout=8s \
             --set=faults=[{kind='crash',nodes='n1',at='20s'}] \
             --set=faults.1={kind='hang',nodes='n2',at='50s'}",
            "time since the failure",
            "hang began",
        ),
        ("run paused-lease-holder --all --replications=1 --set=sweep={}", "P paused leader", ""),
        (
            "sweep b.toml --report=c.svg --chart=heat-map --sweep=duration=5m,10m \
             --sweep=timeout=2s,3s --set=loss=0.1",
            ">10m<",
            "1…",
        ),
        (
            "sweep paused-lease-holder --report=c.svg --replications=1 \
             --sweep=faults.0.for=20s,30s,40s --sweep=clients.fencing_tokens=true,false",
            "Conflicting writes per run",
            "",
        ),
        (
            "sweep paused-lease-holder --report=c.svg --replications=1 \
             --sweep=faults.0.for=20s,30s,40s --set=clients.fencing_tokens=false",
            "Time with two leaders",
            "",
        ),
        (
            "run b.toml --report=c.svg --chart=timeline --set=startup=10s \
             --set=heartbeats_by=application \
             --set=faults=[{kind='crash',nodes='n1',at='20s',for='0.1s'}]",
            "away or starting",
            "away as planned",
        ),
    ];
    check("charts", &rows);
}
