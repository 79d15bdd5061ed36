//! What `SECURITY.md` promises about a folder that comes from somebody else.
#![cfg(unix)]

use std::fs;

use super::{SINGLE, TestFolder, files_in};

#[test]
fn no_link_is_followed_at_a_name_that_hbsim_has_made_up() {
    for (link, command) in [
        ("out.journal", "run small.toml --out out"),
        ("out.journal", "run small.toml --out out --resume"),
        ("a.csv.journal", "run small.toml --out a.csv --resume"),
        ("a.csv", "run small.toml --out a.csv --replace"),
        ("parts/1-of-1.part", "sweep small.toml --shard 1/1 --out parts --resume"),
        (".out.7.earlier", "run small.toml --out out --replace"),
        (".out.7.partial", "run small.toml --out out"),
        ("report.html", "report home/results --show flaps"),
        ("scenario.toml", "new"),
    ] {
        let folder = TestFolder::with_scenario("strangers-links", SINGLE);
        folder.shell("mkdir home parts; touch home/empty");
        folder.hbsim_ok("run small.toml --seed 2 --out home/results --report home/page.html");
        let before = files_in(&folder.path("home"));
        for target in ["missing", "empty", "results", "page.html"] {
            let linked =
                folder.shell(&format!("rm -rf out {link}; ln -s \"$PWD/home/{target}\" {link}"));
            assert_eq!(linked.code, Some(0));
            folder.hbsim(command);
            assert!(files_in(&folder.path("home")) == before, "{link} to {target}: {command}");
            assert!(folder.path(link).is_symlink(), "{link} to {target}: {command}");
        }
    }
}

#[test]
fn a_scenario_that_is_a_link_to_another_kind_of_file_is_not_quoted() {
    let folder = TestFolder::with_scenario("strangers-linked-scenario", SINGLE);
    folder.shell("mkdir work; ln -s ../private work/a.toml");
    for (content, code) in
        [("TOKEN=SECRET", 2), ("token = 'SECRET'\nloss = 0", 2), ("SECRET\0", 2), (SINGLE, 0)]
    {
        fs::write(folder.path("private"), content).expect("it can be written");
        for command in ["run work/a.toml", "compare work"] {
            let output = folder.hbsim(command);
            assert!(
                output.code == Some(code) && !output.stderr.contains("SECRET"),
                "{}",
                output.stderr
            );
        }
    }
}

/// Such a line is valid TOML, so the error must not say otherwise.
#[test]
fn a_link_to_a_file_with_a_control_character_gets_the_number_of_its_line() {
    let folder = TestFolder::with_scenario("strangers-linked-control-character", SINGLE);
    fs::write(folder.path("private"), "a = 1\nb = \"\\u001b\"").expect("it can be written");
    let output = folder.shell("mkdir work; ln -s ../private work/a.toml; hbsim run work/a.toml");
    assert!(output.stderr.contains("line 2 has an error"), "{}", output.stderr);
}

#[test]
fn no_detour_quotes_a_private_file() {
    for script in [
        "ln -s ../private work/a; hbsim compare work/a",
        "ln -s .. work/a; hbsim run work/a/private/a.toml",
        "cp private/a.toml work/.a.toml; hbsim compare work",
        "ln -s /dev/stdin work/a.toml; cat private/a.toml | hbsim run work/a.toml",
        "echo \"latency = { kind = 'empirical', file = 'private/a.toml' }\" >work/a.toml
        hbsim run first --in work/a.toml",
    ] {
        let folder = TestFolder::with_scenario("strangers-detours", SINGLE);
        let output =
            folder.shell(&format!("mkdir private work; echo SECRET x >private/a.toml\n{script}"));
        assert!(output.code == Some(2) && !output.stderr.contains("SECRET"), "{}", output.stderr);
    }
}

#[test]
fn no_name_sends_control_characters_to_the_terminal() {
    let hostile = "x\u{1b}]0;a\u{7}\u{9b}\u{202e}\r\nFORGED";
    let folder = TestFolder::with_scenario("strangers-names", SINGLE);
    for (name, text) in [
        (hostile.to_owned(), "1ms".to_owned()),
        (format!("{hostile}.toml"), format!("{SINGLE}# \u{9b}\u{202e}")),
        ("texts.toml".to_owned(), format!("{SINGLE}[sweep]\nabout = ['a', \"b\\r\\nFORGED\"]")),
    ] {
        fs::write(folder.path(&name), text).expect("it can be written");
    }

    for command in [
        "run NAME.toml --all --format markdown --out NAME.out",
        "run NAME.toml --seed 2 --out NAME.out",
        "run small.toml --in NAME",
        "run small.toml --ping NAME",
        "run small.toml --report NAME",
        "check NAME.toml",
        "why NAME.toml",
        "show NAME.toml",
        "show NAME.toml --resolved",
        "compare NAME.toml NAME.out --all",
        "sweep texts.toml --all",
        "sweep texts.toml --format csv",
        "sweep texts.toml --dry-run",
        "sweep NAME.toml --shard 1/2 --out NAME.parts",
        "merge NAME.parts",
        "new NAME.toml",
        "new NAME.new",
    ] {
        let script = format!("hbsim {} 2>&1", command.replace("NAME", &format!("'{hostile}'")));
        let text = folder.shell(&script).stdout;
        let has_control = text.contains(|c: char| c.is_control() && c != '\n' || c == '\u{202e}');
        assert!(!has_control && !text.contains("\nFORGED"), "{command}: {text:?}");
    }
}
