//! The goals of `[[expect]]` are graded by what the runs have shown.

use crate::helpers::program::hbsim_with_input;
use crate::helpers::small_scenario::check;
use crate::helpers::standard_input::MONITOR;

#[test]
fn goals_are_graded_by_what_they_ask() {
    let rows = [
        (
            "run b.toml --set=monitors=2 --set=quorum=2 \
             --set=faults=[{kind='crash',nodes='n1',at='20s'}] \
             --set=faults.1={kind='crash',nodes='m1',at='1s'} \
             --set=expect=[{metric='detection_first_s_mean',below='5s'}]",
            "mean time until one observer knows below",
            "without being noticed",
        ),
        (
            "run b.toml --seed=3 \
             --set=faults=[{kind='crash',nodes='n1',at={between=['20s','30s']}}] \
             --set=faults.1={kind='crash',nodes='m0',at={between=['1s','62s']}} \
             --set=expect=[{metric='detection_s_p50',below='200s'}]",
            "? median detection time",
            "✗",
        ),
        (
            "run b.toml --set=expect=[{metric='query_accuracy',above=0.99999}]",
            "above 0.99999",
            "above 1",
        ),
        (
            "run b.toml --set=duration=30s --set=timeout=15s \
             --set=faults=[{kind='crash',nodes='n1',at='20s'}] \
             --set=faults.1={kind='crash',nodes='n2',at='5s',for='1s'} \
             --set=expect=[{metric='detection_s_mean',below='20s'}]",
            "longer duration",
            "each node was back",
        ),
        (
            "run b.toml --set=expect=[{metric='detection_s_mean',below='20s'}] \
             --set=faults=[{kind='partition',isolate='n1',at='10s',for='20s'}] \
             --set=faults.1={kind='crash',nodes='n1',at='20s',for='10s'} \
             --set=faults.2={kind='crash',nodes='n2',at='119s'}",
            "longer duration",
            "was still trusted",
        ),
        (
            "run b.toml --set=monitors=2 --set=expect=[{metric='detection_all_s_mean',below='4s'}] \
             --set=faults=[{kind='crash',nodes='n1',at='20s',for='10s'}] \
             --set=faults.1={kind='crash',nodes='n2',at='60s',for='5.5s'} \
             --set=faults.2={kind='pause',nodes='m1',at='59s',for='10s',on_resume='messages'}",
            "✗ mean time until all observers know",
            "",
        ),
    ];
    check("goals", &rows);
}

/// No false positive in 1.4 node-days still allows two in a node-day.
#[test]
fn a_goal_for_a_rate_is_only_met_once_the_count_is_long_enough() {
    let scenario = format!(
        "conditions = 'rack'\ncluster.nodes = 20\nreplications = 10\n{MONITOR}\n\
         expect = [{{ metric = 'false_positives_per_node_day', below = 0.5 }}]"
    );
    for (duration, code) in [("10m", 1), ("3h", 0)] {
        let duration = format!("duration={duration}");
        let output = hbsim_with_input(&scenario, &["run", "-", "--set", &duration]);
        assert_eq!(output.code, Some(code), "{}{}", output.stdout, output.stderr);
    }
}
