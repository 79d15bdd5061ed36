//! The examples of how to add a topology, a detector, a fault and a latency distribution work as
//! they are printed.

use std::fs;
use std::path::Path;
use std::process::Command;

use hbsim_test_support::project;
use serde_json::Value;

use crate::helpers::program::{run, scratch};

/// The pages, and the sections of them in which the examples are.
const RECIPES: [(&str, &str); 2] =
    [("CONTRIBUTING.md", "Adding a topology"), ("CONTRIBUTING.md", "Adding other parts")];

/// What a build needs of the project.
const SOURCES: [&str; 10] = [
    "Cargo.toml",
    "Cargo.lock",
    "build.rs",
    "src",
    "crates",
    "tests/support",
    "scenarios",
    "docs/reference",
    "examples",
    "tests/suite/main.rs",
];

/// Follows the recipes: `rust` goes into the file named last before it, as a new file or as a line
/// of the list there. Returns the commands.
fn follow(section: &str, folder: &Path) -> Vec<String> {
    let mut commands = Vec::new();
    let mut parts = section.split("```");
    while let (Some(text), Some(block)) = (parts.next(), parts.next()) {
        if let Some(code) = block.strip_prefix("rust\n") {
            let name =
                text.split('`').rfind(|word| word.starts_with("crates/")).expect("a file is named");
            let file = folder.join(name);
            let code = match fs::read_to_string(&file) {
                Err(_) => code.to_owned(),
                Ok(list) => {
                    let last = list.rfind("\" => ").expect("there is a list");
                    let end = last + list[last..].find('\n').expect("a line ends") + 1;
                    format!("{}{code}{}", &list[..end], &list[end..])
                }
            };
            fs::write(&file, code).expect("a source can be written");
        } else if let Some(lines) = block.strip_prefix("sh\n") {
            commands.extend(lines.lines().map(str::to_owned));
        }
    }
    commands
}

fn copy(from: &Path, to: &Path) {
    if from.is_dir() {
        fs::create_dir_all(to).expect("a folder can be made");
        for entry in fs::read_dir(from).expect("a folder can be read") {
            let name = entry.expect("a folder can be read").file_name();
            copy(&from.join(&name), &to.join(&name));
        }
    } else {
        fs::create_dir_all(to.parent().expect("it is in a folder")).expect("a folder can be made");
        fs::copy(from, to).expect("a file can be copied");
    }
}

#[test]
#[ignore = "compiles hbsim once more: cargo test --release -- --ignored"]
fn the_recipes_work_to_the_letter() {
    let folder = scratch("recipes");
    for name in SOURCES {
        copy(&project().join(name), &folder.join(name));
    }
    let mut commands = Vec::new();
    for (page, heading) in RECIPES {
        let page = fs::read_to_string(project().join(page)).expect("a page can be read");
        let (_, section) =
            page.split_once(&format!("\n## {heading}\n")).expect("the page has this section");
        commands.extend(follow(section.split("\n## ").next().expect("it is not empty"), &folder));
    }
    assert_eq!(commands.len(), 4, "{commands:#?}");

    // A folder of its own, so that it does not replace the program that other tests run.
    let target = &Path::new(env!("CARGO_TARGET_TMPDIR")).join("recipes-build");
    for command in commands {
        // Without optimization it compiles much faster. One short run is enough.
        let unoptimised = "--config profile.dev.opt-level=0 \
            --config profile.dev.package.hbsim-engine.opt-level=0";
        let options = format!("{unoptimised} --quiet -- run --replications 1");
        let command = command.replace("--release -- run", &options);
        let mut shell = Command::new("sh");
        shell.args(["-c", &command]).current_dir(&folder).env("CARGO_TARGET_DIR", target);
        assert!(shell.status().expect("a shell can be started").success(), "{command}");
    }

    // `tune` needs no formula for a new topology. Its last heartbeat can be a second old.
    let ring = "tune peers --set topology={kind='ring',interval='1s'} --set \
        detector={kind='timeout',timeout='3500ms'} --set faults=[] --format json";
    let output = run(Command::new(target.join("debug/hbsim")).args(ring.split(' ')));
    let review: Value = serde_json::from_str(&output.stdout).expect(&output.stderr);
    let survived = review["current"]["survives_pause_s"].as_f64();
    assert!(survived.is_some_and(|seconds| (2.25..=2.5).contains(&seconds)), "{review}");
}
