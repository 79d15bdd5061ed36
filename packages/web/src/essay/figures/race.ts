// Four topologies with the same crash.

import type { Ask, ScenarioInput } from "../../engine/types";
import { formatByteRate, formatCount, formatRoughly, listOf } from "../../parts/words";
import { choice, duration, type Figure, type Run, runOf, scenarioFile, slider, withSettings } from "../figure";

const TOPOLOGIES = ["centralized", "pull", "gossip", "hierarchical"];

/** As in race.toml. The node is in the first data centre, with the monitor. */
export const CRASH = { node: "n0", at: 4 };
const CUT_OFF = `kind="partition",isolate="region:e",at="${CRASH.at}s",for="1m"`;
/** The picture begins a little before the first fault. */
const START_S = 2;

/** The time from the crash until the cluster has marked the node down for good. It is infinite if it never does. */
export function detectionTime({ recording: { nodes, until } }: Run): number {
  const verdict = nodes.find(({ name }) => name === CRASH.node)?.verdicts.find((one) => one.until >= until);
  return verdict ? Math.max(0, verdict.from - CRASH.at) : Infinity;
}

/** They are counted in what the picture draws, so that both agree. */
function falsePositivesUntil({ recording }: Run, time: number): number {
  let count = 0;
  for (const { verdicts } of recording.nodes) {
    for (const { wrong, is_flicker, from } of verdicts) if (wrong && !is_flicker && from <= time) count++;
  }
  return count;
}

export const isOverloaded = ({ recording }: Run) => Boolean(recording.metrics.messages_dropped_per_run);

/** The messages per second that the busiest machine sends and receives, as in the tables of hbsim. */
const loadOf = ({ usual }: Run) => usual?.busiest_node_messages_per_s ?? 0;

export interface Row {
  name: string;
  /** The value at a time. More is worse. */
  of(run: Run, time: number): number;
  format(value: number): string;
  colour: string;
}

export const STOPWATCH: Row = {
  name: "detection",
  of: (run, time) =>
    time >= run.recording.until ? detectionTime(run) : Math.min(detectionTime(run), Math.max(0, time - CRASH.at)),
  format: (seconds) => (Number.isFinite(seconds) ? `${seconds.toFixed(1)} s` : "never"),
  colour: "--dead",
};

export const FALSE_POSITIVES: Row = {
  name: "false positives",
  of: falsePositivesUntil,
  format: formatCount,
  colour: "--false-positive",
};

export const ROWS: Row[] = [
  STOPWATCH,
  FALSE_POSITIVES,
  {
    name: "highest load",
    of: loadOf,
    format: (rate) => `${formatRoughly(rate)}/s`,
    colour: "--colour-0",
  },
  {
    name: "all traffic",
    of: ({ usual }) => usual?.bytes_per_s ?? 0,
    format: formatByteRate,
    colour: "--colour-0",
  },
  {
    name: "extra nodes",
    of: ({ recording: { nodes, members } }) => nodes.length - members,
    format: formatCount,
    colour: "--colour-6",
  },
];

/** One run cannot show smaller differences than this factor. */
const CLEARLY_WORSE = 1.2;

/** Whether a run ends with the worst value of a row, or nearly so. Any false positive is bad enough. */
export function isWorst(row: Row, run: Run, all: Run[]): boolean {
  const [value, values] = [row.of(run, Infinity), all.map((other) => row.of(other, Infinity))];
  if (row === FALSE_POSITIVES) return value > 0;
  // A monitor that gives up on live nodes has not won by giving up on the dead one, too.
  if (row === STOPWATCH && isOverloaded(run)) return true;
  return value * CLEARLY_WORSE >= Math.max(...values) && value > CLEARLY_WORSE * Math.min(...values);
}

async function runWith(fault: string | undefined, scenario: ScenarioInput, ask: Ask): Promise<Run> {
  const plain = await runOf(scenario, ask);
  const { nodes, busiest_node, metrics: usual } = plain.recording;
  if (fault === "crash") return { ...plain, usual };

  // Coordinators only differ by chance. The first one watches the node that crashes.
  const busiest = nodes.find(({ role }) => role === "coordinator")?.name ?? busiest_node;
  const added = fault === "cut-off" ? CUT_OFF : `kind="crash",nodes="${busiest}",at="${CRASH.at - 1}s"`;
  return { ...(await runOf(withSettings(scenario, [`faults.1={${added}}`]), ask)), usual };
}

function sentenceOf(runs: Run[]): string {
  const titles = (applies: (run: Run) => boolean) => listOf(runs.filter(applies).map(({ title = "" }) => title));
  const blind = titles((run) => detectionTime(run) === Infinity);
  const wrong = titles((run) => falsePositivesUntil(run, Infinity) > 0);
  const overloaded = titles(isOverloaded);
  const failures = [
    blind && `With ${blind}, nobody notices the crash.`,
    overloaded && `With ${overloaded}, the monitor cannot read all messages.`,
    wrong && `There are false positives with ${wrong}.`,
  ].filter(Boolean);
  if (failures.length > 0) return failures.join(" ");

  const result = (title: string) => {
    const run = runs[TOPOLOGIES.indexOf(title)] as Run;
    const load = formatRoughly(loadOf(run));
    return `needs ${duration(detectionTime(run))}, with a load of ${load}/s`;
  };
  return `None wins every row. One monitor ${result("centralized")}. Gossip ${result("gossip")}.`;
}

export const race: Figure = {
  name: "race",
  question: "Which topology wins the race?",
  given: "One node crashes. All four have five data centres and a timeout of 8 s.",
  scenario: scenarioFile("race"),
  shows: ["race"],
  controls: [
    slider("nodes", [10, 20, 50, 100, 200, 500, 1000, 2000, 5000], 200, (count) => [
      formatCount(count),
      `nodes=${count}`,
    ]),
    choice("fault", "what happens", {
      crash: ["Crash a node"],
      busiest: ["Crash the busiest first"],
      "cut-off": ["Cut off a data centre"],
    }),
  ],
  async simulate(scenario, ask, { fault }) {
    const started = TOPOLOGIES.map(async (title) => ({
      ...(await runWith(fault, withSettings(scenario, [`topology.kind=${title}`]), ask)),
      title,
    }));
    const runs = await Promise.all(started);
    const until = Math.min(...runs.map(({ recording }) => recording.until));
    return {
      sentence: sentenceOf(runs),
      runs,
      playback: { from: START_S, until, speed: 2, still: until, isOnce: true },
    };
  },
};
