//! `hbsim play` writes the playground with a link to a scenario. `.ci/web` opens the real page in a
//! browser.

use std::fs;
use std::path::Path;

use crate::helpers::program::{ProgramOutput, command, run, scratch};

const PAGE: &str =
    "<meta name=\"generator\" content=\"hbsim playground\"><meta name=\"start\" content=\"\">";

/// Runs the command in a folder, where the page is `page.html` and no browser can be found.
fn play(folder: &Path, page: &str, arguments: &str) -> ProgramOutput {
    fs::write(folder.join("page.html"), page).expect("the folder can be written");
    let words: Vec<&str> = ["play"].into_iter().chain(arguments.split_whitespace()).collect();
    let mut command = command(&words);
    run(command
        .current_dir(folder)
        .env("HBSIM_PLAYGROUND", "page.html")
        .env("XDG_CACHE_HOME", folder)
        .env("PATH", ""))
}

#[test]
fn the_page_starts_with_the_scenario_and_its_changes() {
    let folder = scratch("play-links");
    let own = "name='\"><script>'\ncluster.nodes=3\ntopology.kind='swim'";
    fs::write(folder.join("own.toml"), own).expect("the folder can be written");
    let ping = "64 bytes from 192.0.2.1: icmp_seq=1 ttl=57 time=12.4 ms";
    fs::write(folder.join("ping.log"), ping).expect("the folder can be written");
    for (arguments, link) in [
        ("", "\">"),
        ("first", "#/explore?scenario=first\">"),
        (
            "first --set detector.misses=2 --seed 7",
            "#/explore?scenario=first&amp;set=detector.misses%3D2&amp;seed=7\">",
        ),
        ("haproxy --in busy --nodes 4", "#/explore?scenario=haproxy&amp;in=busy&amp;nodes=4\">"),
        (
            "first --ping ping.log",
            "#/explore?scenario=first&amp;in=measured&amp;file=measured&amp;content=",
        ),
        ("own.toml", "#/explore?text=name%3D%27%22%3E%3Cscript%3E%27%0A"),
    ] {
        let page = play(&folder, PAGE, &format!("{arguments} --out -")).stdout;
        assert!(page.contains(&format!("name=\"start\" content=\"{link}")), "{arguments}: {page}");
    }
}

#[test]
#[cfg(target_os = "linux")]
fn without_a_browser_it_prints_where_the_page_is() {
    let folder = scratch("play-cache");
    for _ in 0..2 {
        let output = play(&folder, PAGE, "");
        assert_eq!(fs::read_to_string(output.stdout.trim_end()).expect(&output.stderr), PAGE);
    }
}

#[test]
fn a_page_that_was_built_once_is_found_from_any_folder() {
    let folder = scratch("play-built");
    let built = folder.join("hbsim");
    fs::create_dir_all(&built).expect("the folder can be created");
    fs::write(built.join("built.html"), PAGE).expect("the folder can be written");

    let mut command = command(&["play", "first", "--out", "-"]);
    let output = run(command.env("XDG_CACHE_HOME", folder).env_remove("HBSIM_PLAYGROUND"));
    assert!(output.stdout.contains("#/explore?scenario=first"), "{}", output.stderr);
}

#[test]
#[cfg(unix)]
fn a_link_in_the_cache_is_not_followed() {
    let folder = scratch("play-link");
    fs::create_dir(folder.join("hbsim")).expect("the folder can be created");
    std::os::unix::fs::symlink("../page.html", folder.join("hbsim/playground.html"))
        .expect("a link");
    assert_eq!(play(&folder, PAGE, "first").code, Some(3));
    assert_eq!(fs::read_to_string(folder.join("page.html")).expect("it is still there"), PAGE);
}

#[test]
fn without_a_page_it_prints_the_address_of_the_site_if_there_is_one() {
    let output = play(&scratch("play-no-page"), "", "");
    let site = env!("CARGO_PKG_HOMEPAGE");
    if site.is_empty() {
        assert_ne!(output.code, Some(0));
        assert!(output.stderr.contains("this builds and opens it: packages/web/build --open"));
    } else {
        assert_eq!((output.code, output.stdout.trim_end()), (Some(0), site));
    }
}

#[test]
fn errors_say_what_to_do() {
    let folder = scratch("play-errors");
    fs::write(folder.join("mine.html"), "my own").expect("the folder can be written");
    for (page, arguments, error) in [
        ("", "--out new.html", "this builds and opens it: packages/web/build --open"),
        (PAGE, "--nodes 5", "name one: hbsim play first"),
        (PAGE, "first --set detector.misses=many", "--set detector.misses=many"),
        (PAGE, "first --seed 1000000000000000", "at most 15 digits"),
        (PAGE, "--out mine.html", "was not written by hbsim"),
    ] {
        let output = play(&folder, page, arguments);
        assert!(
            output.code != Some(0) && output.stderr.contains(error),
            "{arguments}: {}",
            output.stderr
        );
    }
    assert_eq!(fs::read_to_string(folder.join("mine.html")).expect("it is still there"), "my own");
}
