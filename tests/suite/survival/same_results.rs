//! A sweep gives the same files for any number of threads and shards, with and without
//! interruptions.

use std::fs;
use std::path::Path;
use std::thread::sleep;
use std::time::Duration;

use super::{Random, TestFolder, assert_same_files};

/// The lines `digest = …` and `runs = …` of a manifest.
fn digest_and_runs(results: &Path) -> [String; 2] {
    let text = fs::read_to_string(results.join("manifest.toml")).expect("the manifest");
    ["digest = ", "runs = "].map(|key| {
        let line = text.lines().find(|line| line.starts_with(key));
        line.unwrap_or_else(|| panic!("{key} is missing in {text}")).to_owned()
    })
}

#[test]
#[ignore = "long: run by .ci/all"]
fn results_do_not_depend_on_threads_shards_and_interruptions() {
    let mut random = Random(6);
    let folder = TestFolder::new("same-results");
    folder.hbsim_ok("sweep small.toml --quiet --detections --out out");
    let expected = folder.results("out");
    let manifest = digest_and_runs(&folder.path("out"));
    assert_eq!(manifest[1], "runs = 72");
    let kill_after = |arguments: &str, milliseconds: u64| {
        let mut child = folder.start(arguments);
        sleep(Duration::from_millis(milliseconds));
        child.kill().expect("it can be killed");
        let _ = child.wait();
    };
    for (threads, shards, is_interrupted) in
        [(1, 1, true), (1, 3, false), (2, 3, true), (2, 16, false), (5, 1, false), (5, 16, true)]
    {
        folder.clear();
        for number in 1..=shards {
            let arguments = format!(
                "sweep small.toml --quiet --threads {threads} --shard \
                 {number}/{shards} --out parts --resume"
            );
            if is_interrupted {
                kill_after(&arguments, random.below(20) as u64);
                kill_after(&arguments, random.below(20) as u64);
            }
            folder.hbsim_ok(&arguments);
        }
        folder.hbsim_ok("merge parts --quiet --detections --out out");
        let context = format!("{threads} threads, {shards} shards");
        assert_same_files(&folder.results("out"), &expected, &context);
        assert_eq!(digest_and_runs(&folder.path("out")), manifest, "{context}");
    }
    for threads in [1, 2, 5] {
        folder.clear();
        let arguments =
            format!("sweep small.toml --quiet --threads {threads} --detections --out out --resume");
        kill_after(&arguments, 20);
        folder.hbsim_ok(&arguments);
        assert_same_files(&folder.results("out"), &expected, &format!("{threads} threads"));
    }
}
