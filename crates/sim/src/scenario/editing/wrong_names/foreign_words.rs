//! Words from other tools, for ideas that hbsim has under another name. No search could find these.
//!
//! A test follows all advice. It takes a `[table]` or a `kind = "…"` for the place of the keys
//! that come after it.

/// Several words for one idea.
pub(super) struct ForeignWords {
    /// Where people try them: `top` for the top of a file, a table such as `network`, a table of a
    /// kind such as `crash`, the kind itself as in `faults.kind`, or the `command line`.
    pub places: &'static [&'static str],
    pub words: &'static [&'static str],
    /// What to write instead.
    pub advice: &'static str,
}

pub(super) const FOREIGN_WORDS: &[ForeignWords] = &[
    // The scenario as a whole.
    ForeignWords {
        places: &["top", "command line"],
        words: &["preset", "extends", "include"],
        advice: "run a preset by its name, as in hbsim run etcd-raft, or copy it with hbsim show \
            NAME --out FILE; hbsim list shows the names",
    },
    ForeignWords {
        places: &["top", "command line"],
        words: &["runs", "trials", "iterations", "repetitions"],
        advice: "the number of runs is `replications = 20` at the top of the file, or the option \
            --replications 20",
    },
    ForeignWords {
        places: &["top", "network"],
        words: &["nemesis", "failures", "crash", "pause", "partition"],
        advice: "each fault is a table [[faults]] with a kind, such as `kind = \"crash\"`, \
            `kind = \"pause\"` or `kind = \"partition\"`",
    },
    ForeignWords {
        places: &["top", "cluster", "topology", "network"],
        words: &["rack", "zone", "datacenter", "data_center", "dc", "cross", "inter"],
        advice: "racks, zones and data centres are regions: in [cluster], replace `nodes` by \
            `regions = { a = 100, b = 100 }`; in [network], you can then write \
            `between_regions = { latency = \"80ms\" }`",
    },
    ForeignWords {
        places: &["top", "expect"],
        words: &["assert", "max", "min"],
        advice: "a goal is a table [[expect]] with a `metric = \"detection_s_p99\"`, and an upper \
            limit `below = \"20s\"` or a lower limit `above = \"1s\"`",
    },
    // The protocol.
    ForeignWords {
        places: &["top", "topology", "detector"],
        words: &["heartbeat", "heartbeats", "period", "frequency"],
        advice: "in [topology], `interval = \"1s\"` is the time between heartbeats or probes",
    },
    ForeignWords {
        places: &[
            "top",
            "centralized",
            "pull",
            "peers",
            "gossip",
            "hierarchical",
            "leader",
            "misses",
        ],
        words: &["timeout"],
        advice: "in [detector], `kind = \"timeout\"` suspects a node after `timeout = \"3s\"`; in \
            [topology], `kind = \"pull\"` also has a `probe_timeout = \"1s\"`, and \
            `kind = \"leader\"` an `election_timeout = \"1s\"`",
    },
    ForeignWords {
        places: &["detector.kind"],
        words: &["swim", "gossip", "raft", "lease"],
        advice: "a protocol is a kind of [topology], such as `kind = \"swim\"`",
    },
    ForeignWords {
        places: &["topology.kind"],
        words: &["mesh", "all_to_all", "p2p"],
        advice: "for a full mesh, write `kind = \"peers\"` and `observers = \"all\"`",
    },
    ForeignWords {
        places: &["top", "topology", "detector", "detector.kind"],
        words: &["failure_threshold", "max_failures", "consecutive", "missed", "count"],
        advice: "to count failed probes or missed heartbeats, give [detector] `kind = \"misses\"` \
            and `misses = 3`, and no timeout",
    },
    ForeignWords {
        places: &["top", "topology", "detector", "verdict"],
        words: &["suspect", "grace_period", "dead", "success_threshold", "recovery"],
        advice: "in [detector], a node is suspected after the `timeout`; in [verdict], \
            `confirm_after = \"7s\"` then waits before it is declared dead, and `successes = 2` \
            before it is trusted again",
    },
    // The network.
    ForeignWords {
        places: &["top", "network"],
        words: &["jitter", "delay", "rtt"],
        advice: "in [network], `latency` is the time in one direction, and can vary: \
            `latency = { kind = \"uniform\", min = \"40ms\", max = \"60ms\" }`",
    },
    ForeignWords {
        places: &["top", "network"],
        words: &["drop", "loss_correlation"],
        advice: "in [network], write `loss = 0.01` for single losses, or \
            `bursts = { mean_good = \"90s\", mean_bad = \"3s\" }` for many in a row",
    },
    // Faults.
    ForeignWords {
        places: &["faults.kind"],
        words: &["kill", "stop", "restart", "rolling", "flap"],
        advice: "write `kind = \"crash\"`: with `for = \"10s\"` the node restarts, \
            `every = \"30s\"` repeats that, and `stagger = \"1m\"` takes the nodes one by one; if \
            only the link fails, write `kind = \"partition\"`",
    },
    ForeignWords {
        places: &["faults.kind"],
        words: &["gc", "stop_the_world", "freeze", "suspend", "sigstop"],
        advice: "a garbage collection, or anything else that freezes a process, is \
            `kind = \"pause\"`",
    },
    ForeignWords {
        places: &["faults.kind", "degrade"],
        words: &["delay", "latency", "jitter", "loss", "drop", "slow_network", "slow_link"],
        advice: "`kind = \"degrade\"` makes the links of `nodes` worse, by \
            `added_latency = \"200ms\"`, `latency_factor = 10` or `loss = 0.2`",
    },
    ForeignWords {
        places: &["crash", "hang", "leave", "pause", "slow", "degrade", "partition", "surge"],
        words: &["duration", "mttr", "downtime", "until", "end", "restart", "recover", "heal"],
        advice: "write `for = \"30s\"`, which is how long the fault lasts",
    },
    ForeignWords {
        places: &["crash", "hang", "pause", "partition"],
        words: &["rate", "probability", "interval", "period", "repeat"],
        advice: "a fault recurs with `every = \"2m\"`, or at random with `mtbf = \"10m\"` instead \
            of `at`",
    },
    ForeignWords {
        places: &["crash", "pause"],
        words: &["target", "count", "region"],
        advice: "write `nodes = \"n3\"`, `nodes = \"random:10%\"`, or for a region \
            `nodes = \"region:eu\"`",
    },
    ForeignWords {
        places: &["partition"],
        words: &["nodes", "target", "between", "from", "to", "one_way"],
        advice: "write `isolate = \"n0..n2\"`, or `groups = [\"n0..n4\", \"n5..n9\"]`; with \
            `direction = \"out\"`, only what the first nodes send is blocked",
    },
];

/// The advice for a guess that is exactly a foreign word of one of these places.
pub fn advice_on_foreign_word(guess: &str, places: &[&str]) -> Option<String> {
    let word = guess.replace('-', "_");
    let row = rows_for(places).find(|row| row.words.contains(&word.as_str()))?;
    Some(row.advice.to_owned())
}

/// The rows that apply in one of these places.
pub(super) fn rows_for(places: &[&str]) -> impl Iterator<Item = &'static ForeignWords> {
    FOREIGN_WORDS.iter().filter(|row| places.iter().any(|place| row.places.contains(place)))
}
