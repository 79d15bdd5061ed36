//! `hbsim explain --run`: no claim of theory disagrees with the simulation. `generated` tries
//! random scenarios.

use crate::program::hbsim_with_input;

/// A scenario with an interval of one second, in which `crashing` nodes crash.
fn scenario(seed: u64, [topology, detector, latency, loss, crashing]: [&str; 5]) -> String {
    let detector = if topology.contains("swim") {
        String::new()
    } else {
        format!("detector = {{ {detector} }}")
    };
    format!(
        "seed = {seed}\nduration = '150s'\nwarmup = '20s'\nreplications = 30\n\
         cluster.regions = {{ east = 4, west = 4 }}\ntopology = {{ {topology}, interval = '1s' }}\n\
         {detector}\n\
         network = {{ loss = {loss}, latency = {{ {latency} }} }}\n\
         faults = [{{ kind = 'crash', nodes = '{crashing}', at = {{ between = ['40s', '100s'] }} \
         }}]\n"
    )
}

/// Fails if a claim disagrees. Returns the number of claims that agree.
pub(crate) fn agreeing_claims(scenarios: impl IntoIterator<Item = String>) -> usize {
    let mut agreeing = 0;
    let mut disagreements = Vec::new();
    for text in scenarios {
        let output = hbsim_with_input(&text, &["explain", "-", "--run", "--format", "json"]);
        let json: serde_json::Value = serde_json::from_str(&output.stdout)
            .unwrap_or_else(|_| panic!("{text}{}", output.stderr));
        for claim in json["claims"].as_array().expect("a list of claims") {
            match claim["agreement"].as_str().expect("a verdict") {
                "agrees" => agreeing += 1,
                "cannot tell" => (),
                _ => disagreements.push(format!("{text}{claim}\n")),
            }
        }
    }
    assert!(disagreements.is_empty(), "{}", disagreements.join("\n"));
    agreeing
}

#[test]
fn theory_agrees_in_special_cases() {
    let timeout = "kind = 'timeout', timeout = '2700ms'";
    let since_sent = "kind = 'timeout', timeout = '1500ms', timestamp = 'sent'";
    let fast = "kind = 'constant', value = '1ms'";
    let slow = "kind = 'exponential', mean = '1s'";
    for case in [
        // Heartbeats arrive after their own timeout.
        ["kind = 'centralized'", since_sent, slow, "0", "each"],
        ["kind = 'hierarchical'", since_sent, slow, "0", "each"],
        // The last probe can be late.
        ["kind = 'pull', jitter = [-0.4, 0.4]", "kind = 'misses', misses = 3", fast, "0", "each"],
        ["kind = 'pull', jitter = [-0.4, 0.4]", "kind = 'misses', misses = 1", fast, "0", "each"],
        // Monitors are up longer than members.
        ["kind = 'centralized', watch_monitors = true", timeout, fast, "0.2", "each"],
        // Observers and subjects are down at the same time.
        ["kind = 'peers'", timeout, fast, "0.2", "all"],
        // Nodes are suspected before they crash.
        ["kind = 'swim'", "", "kind = 'uniform', min = '400ms', max = '700ms'", "0", "random:4"],
    ] {
        assert!(agreeing_claims([scenario(1, case)]) > 0, "{case:?}");
    }
}
