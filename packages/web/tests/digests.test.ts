// WebAssembly and the native program simulate exactly the same, with each topology, detector and latency.
// These tests need the built engine, but no browser.

import { describe, expect, test } from "vitest";
import { ask, send } from "../scripts/engine";
import type { Description, ScenarioInput } from "../src/engine/types";
import { runOf, withSettings } from "../src/essay/figure";
import { shell } from "./native";

const LONGEST_TEST_MS = 120_000;

/** A built-in scenario, and changes to it. */
type Case = [name: string, ...settings: string[]];

/** A small cluster with crashes and losses. Its latency varies, so that a detector has something to learn. */
const SMALL: Case = [
  "first",
  "cluster.nodes=50",
  "network.loss=0.05",
  'network.latency={kind="log-normal",median="100ms",p99="2s"}',
];
const withDetector = (keys: string): Case => [...SMALL, `detector={${keys}}`];
const withLatency = (keys: string): Case => ["first", "cluster.nodes=50", `network.latency={${keys}}`];

/** A case for each kind, below the name that its table has in the JSON schema. */
const CASES: Record<string, Record<string, Case>> = {
  TopologyConfig: {
    centralized: ["bad-hour"],
    pull: ["cascade"],
    peers: ["split-brain", "topology.quorum=1"],
    pairs: ["bfd"],
    gossip: ["gossip"],
    swim: ["swim-lifeguard"],
    hierarchical: ["hierarchical"],
    leader: ["isolated-leader"],
    lease: ["paused-lease-holder"],
  },
  DetectorConfig: {
    timeout: withDetector('kind="timeout",timeout="11s"'),
    misses: withDetector('kind="misses",misses=2'),
    unanswered: ["grpc-keepalive"],
    phi: withDetector('kind="phi"'),
    chen: withDetector('kind="chen",margin="6s"'),
    bertier: withDetector('kind="bertier"'),
    percentile: withDetector('kind="percentile",timeout="11s"'),
  },
  LatencyDistribution: {
    constant: withLatency('kind="constant",value="1s"'),
    uniform: withLatency('kind="uniform",min="1ms",max="2s"'),
    normal: withLatency('kind="normal",mean="1s",deviation="1s"'),
    "log-normal": SMALL,
    exponential: withLatency('kind="exponential",mean="1s"'),
    gamma: withLatency('kind="gamma",mean="1s",shape=2.5'),
    weibull: withLatency('kind="weibull",scale="1s",shape=0.7'),
    pareto: withLatency('kind="pareto",scale="100ms",shape=1.5'),
    mixture: withLatency(
      'kind="mixture",parts=[{weight=9,kind="constant",value="1ms"},{weight=1,kind="exponential",mean="2s"}]',
    ),
    empirical: ["measured-network"],
  },
};

const { definitions } = JSON.parse(shell("hbsim generate schema"));

describe.each(Object.entries(CASES))("%s", (table, cases) => {
  test("each kind has a case", () => {
    expect(Object.keys(cases).sort()).toEqual(definitions[table].properties.kind.enum.toSorted());
  });

  for (const [kind, [name, ...settings]] of Object.entries(cases)) {
    test(`${kind} has the native digest`, { timeout: LONGEST_TEST_MS }, async () => {
      const scenario = withSettings(send<ScenarioInput>({ built_in: name }), settings);
      expect((await ask<Description>({ describe: { scenario } })).data.resolved).toContain(`kind = "${kind}"`);
      const { command, recording } = await runOf(scenario, ask);
      expect(shell(`${command} --all`)).toContain(`digest ${recording.digest}`);
    });
  }
});
