// The figures about one monitor and its timeout.

import gameText from "../../../../../scenarios/basics/game.toml?raw";
import type { Metrics, Recording } from "../../engine/types";
import { counted, formatCount, formatRoughly } from "../../parts/words";
import {
  choice,
  duration,
  type Figure,
  losses,
  oneRun,
  runOf,
  scenarioFile,
  seconds,
  sweepOf,
  timeouts,
  withSettings,
} from "../figure";

const falsePositives = ({ false_positives = 0 }: Metrics) => counted(false_positives, "false positive");

/** The first figure goes on for this long after its crash, of which the node is down for the first half. */
const AFTER_CRASH_S = 14;

const crashAt = (time: number) => [
  `faults.0.at=${time.toFixed(2)}s`,
  `faults.0.for=${AFTER_CRASH_S / 2}s`,
  `duration=${Math.ceil(time) + AFTER_CRASH_S}s`,
];

export const heartbeat: Figure = {
  name: "heartbeat",
  question: "How does the monitor learn of a crash?",
  given: "The node sends a heartbeat every second. Soon it will crash.",
  scenario: withSettings(scenarioFile("one-node"), crashAt(6)),
  shows: ["cluster"],
  controls: [],
  action: { label: "Crash the node now", set: crashAt },
  simulate: oneRun(
    { speed: 1, still: 10 },
    ({ metrics }) =>
      `After the crash, the ring runs out. The node is declared dead ${duration(metrics.detected_s_mean)} later.`,
  ),
};

export const timeout: Figure = {
  name: "timeout",
  question: "How long does detection take?",
  given: "The node crashes. Is it found sooner than the timeout, later, or exactly then?",
  scenario: scenarioFile("one-node"),
  shows: ["cluster", "lanes"],
  controls: [timeouts([1.5, 2, 3, 4, 5, 6, 8], 3)],
  simulate: oneRun(
    { speed: 1.5, still: 18 },
    ({ metrics }, { timeout }) =>
      `With a timeout of ${timeout} s, the detection time is ${duration(metrics.detected_s_mean)}.`,
  ),
};

export const interval: Figure = {
  name: "interval",
  question: "What does fast detection cost?",
  given:
    "One of eight nodes crashes early, and three missed heartbeats count as death. Guess the detection time, and the messages a second.",
  scenario: scenarioFile("interval"),
  shows: ["cluster"],
  controls: [
    seconds("interval", "topology.interval", [0.25, 0.5, 1, 2, 4], 2),
    choice("direction", "who begins", {
      push: ["push"],
      pull: ["pull", "topology.kind=pull", "topology.probe_timeout=200ms"],
    }),
  ],
  simulate: oneRun(
    { speed: 1.5, still: 19 },
    ({ metrics }) =>
      `The crash is detected after ${duration(metrics.detected_s_mean)}. ` +
      `Over the whole run, the monitor handles ${formatRoughly(metrics.busiest_node_messages_per_s ?? 0)} messages a second.`,
  ),
};

const GAME = { name: "game", text: gameText, set: [] };

export const game: Figure = {
  name: "game",
  question: "Can you tell who is dead?",
  scenario: GAME,
  shows: ["game"],
  controls: [],
  simulate: oneRun(
    { speed: 1, still: 7 },
    ({ members, until }) =>
      `You watch ${members} nodes for ${until} s. Press “Dead!” as soon as you are sure, but no sooner.`,
  ),
};

export const truth: Figure = {
  name: "truth",
  question: "Does a timeout do better than you?",
  given: "It watches the same minute as you did. How often will it be wrong?",
  scenario: GAME,
  shows: ["lanes"],
  controls: [timeouts([1.5, 2.5, 3.5, 5, 7, 9, 12], 2.5)],
  async simulate(scenario, ask, { timeout }) {
    const run = await runOf(scenario, ask);
    const { metrics } = run.recording;
    const sentence =
      `A timeout of ${timeout} s finds the crashes after ${duration(metrics.detected_s_mean)} on average. ` +
      `It causes ${falsePositives(metrics)}.`;
    return { sentence, runs: [run] };
  },
};

const lostIn = ({ messages }: Recording) => messages.filter((message) => message.is_lost).length;

export const loss: Figure = {
  name: "loss",
  question: "What do lost heartbeats do?",
  given: "Three healthy nodes send one every second, for 40 s. How often will the monitor be wrong?",
  scenario: scenarioFile("loss"),
  shows: ["cluster", "lanes"],
  controls: [losses([0, 5, 10, 20, 30], 20), timeouts([1.5, 2.5, 3.5, 4.5, 5.5], 2.5)],
  simulate: oneRun(
    { speed: 2, still: 40 },
    (recording) =>
      `The network loses ${lostIn(recording)} of ${recording.messages.length} heartbeats. ` +
      `That causes ${falsePositives(recording.metrics)}.`,
  ),
};

export const pauses: Figure = {
  name: "pauses",
  question: "What helps against pauses?",
  given: "Three healthy nodes pause now and then. Would you send more heartbeats, or wait longer?",
  scenario: scenarioFile("pauses"),
  shows: ["cluster", "lanes"],
  controls: [seconds("interval", "topology.interval", [0.2, 0.5, 1], 1), timeouts([2.5, 3.5, 5, 7, 10], 2.5)],
  simulate: oneRun({ speed: 2, still: 40 }, ({ nodes, metrics }) => {
    const lengths = nodes.flatMap((node) => node.states.map(({ from, until }) => until - from));
    return (
      `${counted(lengths.length, "pause")} cause ${falsePositives(metrics)}. ` +
      `To avoid all, the timeout must outlast the longest, of ${duration(Math.max(0, ...lengths))}.`
    );
  }),
};

const LONG_TIMEOUTS = timeouts([2.5, 3.5, 5, 7, 10, 14, 20], 5);

export const tradeOff: Figure = {
  name: "trade-off",
  question: "Which timeout would you deploy?",
  given:
    "Twenty nodes lose some packets, and pause every ten minutes. Does twice the timeout halve the false positives, or do much more?",
  scenario: scenarioFile("trade-off"),
  shows: ["chart"],
  controls: [LONG_TIMEOUTS],
  async simulate(scenario, ask, { timeout }) {
    const rows = await sweepOf(scenario, LONG_TIMEOUTS, ask);
    const perDay = (row: Metrics, end = "") => (row[`false_positives${end}`] ?? 0) / (row.replications ?? 1);
    const isChosen = (row: Metrics) => row.timeout_s === Number(timeout);
    const chosen = rows.find(isChosen) ?? {};
    const sentence =
      `With ${timeout} s, a crash is detected after ${duration(chosen.detected_s_mean)} on average. ` +
      `The cluster has about ${formatRoughly(perDay(chosen))} false positives a day.`;
    const point = (row: Metrics) => [row.detected_s_mean, perDay(row)];
    const drawing = {
      kind: "curves",
      x: { label: "detection time", unit: "seconds", logarithmic: false },
      y: { label: "false positives a day", unit: "number", logarithmic: true },
      curves: [
        {
          name: "timeouts",
          colour: "false-positive",
          points: rows.map(point),
          band: rows.map((row) => [row.detected_s_mean, perDay(row, "_low"), perDay(row, "_high")]),
        },
      ],
      vertical_lines: [{ at: chosen.detected_s_mean, label: "your timeout" }],
    };
    const title = `Each point is a timeout, simulated for ${formatCount(chosen.replications ?? 0)} days`;
    return { sentence, scenario, runs: [], rows, chart: { title, summary: sentence, drawing } };
  },
};
