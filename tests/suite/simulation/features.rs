//! Which feature works with which topology. The table in the reference is made by trying each.

use std::fs;

use hbsim_base::config::Document;
use hbsim_engine::control::RunControl;
use hbsim_engine::simulation::EngineOutput;
use hbsim_engine::topologies::TopologyConfig;
use hbsim_sim::scenario::Scenario;
use hbsim_sim::single_run::run_in_detail;
use hbsim_test_support::project;
use hbsim_test_support::snapshots::assert_stored;

/// A feature works if the scenario with it is valid, and has other results than without it.
struct Feature {
    name: &'static str,
    /// Lines that both scenarios have.
    situation: &'static str,
    /// One of these ways to ask for it must work.
    lines: &'static [&'static str],
    /// The topologies without it, and why.
    holes: &'static [(&'static str, &'static str)],
}

const NOT_IMPLEMENTED: &str = "Not implemented.";
const OWN_DETECTOR: &str = "SWIM has its own failure detector: probes, suspicions and refutations.";
const RANDOM_PARTNERS: &str =
    "Nodes talk to random partners, so a link has no series of heartbeats.";
const NEEDS_PROCESS: &str = "Only a process can write the messages of this protocol.";
const HOLDER_ONLY: &str = "A lease only ends when it expires, and only its holder is watched.";

const CRASH_OVER_TCP: &str = "network.transport = 'tcp'\nfaults = [{ kind = 'crash', nodes = \
    'n0..n2', at = '20s', for = '20s', connections = 'refused' }]";
const HANG: &str = "faults = [{ kind = 'hang', nodes = 'n0..n2', at = '20s' }]";
const PAUSE: &str = "faults = [{ kind = 'pause', nodes = 'n0..n2', at = '20s', for = '20s' }]";

const FEATURES: &[Feature] = &[
    Feature {
        name: "links between regions",
        situation: "",
        lines: &["network.between_regions.loss = 0.5"],
        holes: &[],
    },
    Feature {
        name: "noticing a hang or a stall",
        situation: HANG,
        lines: &["cluster.heartbeats_by = 'application'"],
        holes: &[],
    },
    Feature {
        name: "`capacity`",
        situation: "",
        lines: &["cluster.capacity.per_message = '2s'"],
        holes: &[],
    },
    Feature {
        name: "TCP",
        situation: "network.loss = 0.2",
        lines: &["network.transport = 'tcp'"],
        holes: &[],
    },
    Feature {
        name: "actions",
        situation: PAUSE,
        lines: &["actions.restart.takes = '1s'"],
        holes: &[],
    },
    Feature {
        name: "detectors that learn",
        situation: PAUSE,
        lines: &["detector = { kind = 'phi' }"],
        holes: &[("swim", OWN_DETECTOR)],
    },
    Feature {
        name: "`[verdict]`",
        situation: PAUSE,
        lines: &["verdict.confirm_after = '2s'"],
        holes: &[("swim", OWN_DETECTOR)],
    },
    Feature {
        name: "a quorum or a majority",
        situation: PAUSE,
        lines: &[
            "topology.quorum = 2",
            "topology.monitors = 3\ntopology.quorum = 2",
            "topology.globals = 3\ntopology.quorum = 2",
            "topology.verdict_by = 'first'",
        ],
        holes: &[(
            "pairs leader lease",
            "One node decides: the partner, the elected leader or the store.",
        )],
    },
    Feature {
        name: "leaves and joins",
        situation: "",
        lines: &["faults = [{ kind = 'leave', nodes = 'n0', at = '20s' }]"],
        holes: &[("peers pairs leader lease", NOT_IMPLEMENTED)],
    },
    Feature {
        name: "`stall_limit`",
        situation: HANG,
        lines: &["topology.stall_limit = '2s'"],
        holes: &[("pull peers pairs gossip swim hierarchical leader lease", NOT_IMPLEMENTED)],
    },
    Feature {
        name: "heartbeats behind a backlog",
        situation: "cluster.heartbeats_by = 'application'\nclients.target = 'all'\n\
            clients.rate = '70/s'\nclients.capacity = '10/s'\n\
            faults = [{ kind = 'surge', factor = 3, at = '9s' }]",
        lines: &["clients.backlog = 1000"],
        holes: &[],
    },
    Feature {
        name: "answers by the host",
        situation: PAUSE,
        lines: &["cluster.heartbeats_by = 'host'"],
        holes: &[
            ("peers", NOT_IMPLEMENTED),
            ("centralized pairs gossip swim hierarchical leader lease", NEEDS_PROCESS),
        ],
    },
    Feature {
        name: "channels",
        situation: "",
        lines: &["network.channels = [{ name = 'a' }, { name = 'b' }]"],
        holes: &[("pull leader lease", NOT_IMPLEMENTED), ("gossip swim", RANDOM_PARTNERS)],
    },
    Feature {
        name: "`on_disconnect`",
        situation: CRASH_OVER_TCP,
        lines: &["network.on_disconnect = 'suspect'"],
        holes: &[("gossip swim", RANDOM_PARTNERS), ("lease", HOLDER_ONLY)],
    },
    Feature {
        name: "a connection for each request",
        situation: CRASH_OVER_TCP,
        lines: &["network.connection = 'per-request'"],
        holes: &[("gossip swim", NOT_IMPLEMENTED)],
    },
];

/// It changes no result, so it has no lines.
const FAST_PATH: Feature = Feature {
    name: "the fast path",
    situation: "",
    lines: &[],
    holes: &[("gossip swim", RANDOM_PARTNERS), ("lease", NOT_IMPLEMENTED)],
};

fn simulate(kind: &str, lines: &str) -> Option<EngineOutput> {
    let detector = if lines.contains("detector") {
        ""
    } else {
        "detector = { kind = 'timeout', timeout = '5s' }"
    };
    let text = format!(
        "duration = '1m'\ncluster.regions = {{ a = 3, b = 5 }}\ntopology.kind = '{kind}'\n\
         {detector}\n{lines}"
    );
    let scenario = Scenario::read(&Document::parse(kind, &text).expect("it is TOML")).ok()?;
    run_in_detail(&scenario, 0, None, &RunControl::default())
}

impl Feature {
    fn works_with(&self, kind: &str) -> bool {
        let without = simulate(kind, self.situation).expect("every topology has the situation");
        if self.lines.is_empty() {
            return without.counted_messages > 0;
        }
        // Digests would also differ if a run only counted something more.
        let results = |run: &EngineOutput| {
            (
                run.outcome.crashes.clone(),
                run.outcome.wrong_opinions.clone(),
                run.outcome.false_downtime_nanos,
                run.traffic.delivered.clone(),
            )
        };
        let mut with = self
            .lines
            .iter()
            .filter_map(|lines| simulate(kind, &format!("{}\n{lines}", self.situation)));
        with.any(|with| results(&with) != results(&without))
    }
}

#[test]
fn the_reference_gives_a_reason_for_each_feature_that_a_topology_lacks() {
    let kinds = TopologyConfig::KINDS;
    let mut table = format!("\n| | {} |\n|---|{}\n", kinds.join(" | "), "---|".repeat(kinds.len()));
    let mut reasons = vec![NOT_IMPLEMENTED];
    let mut wrong = Vec::new();
    for feature in FEATURES.iter().chain([&FAST_PATH]) {
        table += &format!("| {} |", feature.name);
        for kind in kinds {
            let hole = feature.holes.iter().find(|(kinds, _)| kinds.contains(kind));
            if feature.works_with(kind) == hole.is_some() {
                wrong.push((feature.name, kind));
            }
            let Some((_, reason)) = hole else {
                table += " yes |";
                continue;
            };
            if !reasons.contains(reason) {
                reasons.push(reason);
            }
            let number = 1 + reasons.iter().take_while(|other| *other != reason).count();
            table += &format!(" no ({number}) |");
        }
        table += "\n";
    }
    assert_eq!(wrong, [], "the holes in FEATURES are wrong for these");

    let list: String =
        (1..).zip(reasons).map(|(number, reason)| format!("{number}. {reason}\n")).collect();
    let path = project().join("docs/reference/scenario/features.md");
    let page = fs::read_to_string(&path).expect("the page");
    let introduction = page.split("\n|").next().expect("there is a first part");
    assert_stored(&path, &format!("{introduction}{table}\n{list}"));
}
