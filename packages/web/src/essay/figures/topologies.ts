// The figures about who watches whom.

import type { Recording } from "../../engine/types";
import { counted, formatCount, formatRoughly } from "../../parts/words";
import { stepsOfKnowing } from "../../picture/moment";
import { choice, duration, type Figure, oneRun, runOf, scenarioFile, slider, timeouts } from "../figure";

export const partition: Figure = {
  name: "partition",
  question: "Who is declared dead in a partition?",
  given: "Two of five nodes are cut off for 12 s. Is it the two, the three, all five, or nobody?",
  scenario: scenarioFile("partition"),
  shows: ["sides"],
  controls: [
    timeouts([3, 6, 9, 12, 15], 3),
    choice("quorum", "who decides", { 1: ["any node"], 3: ["a quorum of three", "topology.quorum=3"] }),
  ],
  simulate: oneRun(
    { speed: 1.5, still: 15.5 },
    ({ metrics: { false_positives = 0, split_brain_s_per_run: split } }) => {
      return `The partition causes ${counted(false_positives, "false positive")}. ${split ? `The split brain lasts ${duration(split)}.` : "There is no split brain."}`;
    },
  ),
};

export const monitor: Figure = {
  name: "monitor",
  question: "Who watches the monitor?",
  given: "The monitor crashes, and then a node. When is that detected?",
  scenario: scenarioFile("monitor"),
  shows: ["cluster"],
  controls: [
    choice("standby", "monitors", {
      no: ["one monitor"],
      yes: ["with a standby", "topology.monitors=2", "topology.redundancy=standby"],
    }),
  ],
  simulate: oneRun({ speed: 1.5, still: 12 }, ({ metrics }) =>
    metrics.detected
      ? `The standby takes over. It detects the crash of the node after ${duration(metrics.detected_s_mean)}.`
      : "The monitor crashes, and then a node. That crash is never detected.",
  ),
};

/** The setting that divides some nodes into regions of about the same size. */
function regionsOf(nodes: number, count: number): string {
  const region = (index: number) =>
    `${String.fromCharCode("a".charCodeAt(0) + index)}=${Math.ceil((nodes - index) / count)}`;
  return `cluster={regions={${Array.from({ length: count }, (_, index) => region(index)).join(",")}}}`;
}

const NODES_IN_HIERARCHY = 240;

export const hierarchy: Figure = {
  name: "hierarchy",
  question: "How busy is a hierarchy, and how fast?",
  given:
    "240 nodes send a heartbeat every second, and the timeout is 3 s. Guess the highest load, and the detection time.",
  scenario: scenarioFile("hierarchy"),
  shows: ["cluster"],
  controls: [slider("regions", [1, 2, 4, 8, 12], 4, (count) => [String(count), regionsOf(NODES_IN_HIERARCHY, count)])],
  simulate: oneRun(
    { speed: 1, still: 9 },
    ({ metrics }) =>
      `The busiest coordinator handles ${formatRoughly(metrics.busiest_node_messages_per_s ?? 0)} messages a second. ` +
      `The crash is detected after ${duration(metrics.detected_s_mean)}.`,
  ),
};

/** The share of the live nodes that know of the crash, from the moment in which the first one does. */
export function spreadOf({ nodes, members, until }: Recording): { start: number; points: [number, number][] } {
  const opinions = nodes.find((node) => node.states.length > 0)?.opinions ?? [];
  const steps = stepsOfKnowing(opinions).filter(({ time }) => time < until);
  const start = steps[0]?.time ?? 0;
  return { start, points: steps.map(({ time, count }) => [time - start, count / (members - 1)]) };
}

/** The spread takes about a second, so it is slowed down to this many. */
const SPREAD_SEEN_FOR_S = 7;

export const gossip: Figure = {
  name: "gossip",
  question: "How fast does news spread?",
  given: "One node has found a crash. Whoever knows of it tells a few others, five times a second. When do all know?",
  scenario: scenarioFile("gossip"),
  shows: ["cluster", "chart"],
  controls: [
    slider("nodes", [25, 50, 100, 200, 400, 800], 200, (count) => [formatCount(count), `cluster.nodes=${count}`]),
    slider("fanout", [1, 2, 3, 4, 5], 2, (count) => [String(count), `topology.gossip_fanout=${count}`]),
  ],
  async simulate(scenario, ask) {
    const run = await runOf(scenario, ask);
    const { start, points } = spreadOf(run.recording);
    const [length = 0] = points.at(-1) ?? [];
    const sentence = `All ${points.length} live nodes know of the crash ${duration(length)} after the first one.`;
    const drawing = {
      kind: "curves",
      x: { label: "time since the first node knew", unit: "seconds", logarithmic: false },
      y: { label: "", unit: "share", logarithmic: false },
      curves: [{ name: "know", colour: "colour-2", stepped: true, points }],
      vertical_lines: [],
    };
    const [from, until] = [start - 0.1 * length, start + 1.1 * length];
    const [still = 0] = points[Math.floor(points.length / 2)] ?? [];
    return {
      sentence,
      // The lines show the news. All other messages would only hide them.
      runs: [{ ...run, recording: { ...run.recording, messages: [], message_share: 1 } }],
      playback: { from, until, speed: length / SPREAD_SEEN_FOR_S, still: start + still },
      chart: { title: "Nodes that know of the crash", summary: sentence, drawing },
    };
  },
};
