//! Answers tell a leader from its followers, and from the store of its lease.

use crate::helpers::small_scenario::check;

#[test]
fn answers_tell_the_leader_from_its_followers_and_its_store() {
    let rows = [
        (
            "run b.toml --set=topology=leader \
             --set=faults=[{kind='crash',nodes='leader',at='20s',for='10s'}]",
            "missing for 6.12 s per run; never two",
            "",
        ),
        (
            "run b.toml --set=topology=leader \
             --set=faults=[{kind='crash',nodes='leader',at='20s',for='10s'}] \
             --set=faults.1={kind='crash',nodes='n3',at='50s',for='20s'}",
            "s per run; never two",
            "",
        ),
        (
            "run b.toml --set=topology=lease \
             --set=faults=[{kind='crash',nodes='n3',at='20s'}]",
            "(0 of 10), because only a leader",
            "before the run ends",
        ),
        (
            "run b.toml --set=topology=lease \
             --set=faults=[{kind='crash',nodes='n3',at='20s',for='40s'}]",
            "(0 of 10), because only a leader",
            "is back before",
        ),
        (
            "why b.toml --set=topology=leader --set=evict_followers=false \
             --set=faults=[{kind='crash',nodes='n3',at='20s'}]",
            "n3 did not lead",
            "before the cluster noticed",
        ),
        (
            "why b.toml --set=topology=lease \
             --set=faults=[{kind='crash',nodes='leader',at='119s'}]",
            "before the cluster noticed",
            "did not lead",
        ),
        (
            "run b.toml --set=topology=lease \
             --set=faults=[{kind='crash',nodes='m0',at='20s',for='30s'}]",
            "because of an unavailable store",
            "late heartbeats",
        ),
        (
            "why b.toml --wrong-opinion=1 --set=topology=lease --set=poll_every=['1s','1s'] \
             --set=faults=[{kind='crash',nodes='m0',at='20s',for='30s'}]",
            "The store was unavailable for 30 s",
            "",
        ),
        (
            "why b.toml --wrong-opinion=1 --set=topology=lease --set=poll_every=['1s','1s'] \
             --set=faults=[{kind='pause',nodes='m0',at='20s',for='30s'}]",
            "The store was unavailable for 30 s",
            "",
        ),
    ];
    check("leaders", &rows);
}

#[test]
fn each_form_of_an_answer_blames_the_store_of_a_lease() {
    let dead_store = "b.toml --set=topology=lease \
        --set=faults=[{kind='crash',nodes='m0',at='20s',for='30s'}]";
    for (command, options, words) in [
        ("run", "--all", "(an unavailable store or observer)"),
        ("run", "--format=csv", "an unavailable store"),
        ("sweep", "--sweep=timeout=3s,4s", "an unavailable store"),
        ("run", "--report=c.svg --set=poll_every=['1s','1s']", ">an unavailable store"),
    ] {
        check("store", &[(&format!("{command} {dead_store} {options}"), words, "")]);
    }
}
