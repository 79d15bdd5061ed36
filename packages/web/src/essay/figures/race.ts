// Four topologies with the same crash.

import { formatByteRate } from "report-charts";
import type { Ask, Recording, ScenarioInput } from "../../engine/types";
import { counted, formatCount, formatRoughly } from "../../parts/words";
import { choice, duration, type Figure, type Run, runOf, scenarioFile, slider, withSettings } from "../figure";
import { regionsOf } from "./topologies";

/** √N regions share the load best, but a picture has room for no more than these. */
const MAX_REGIONS = 20;

/** The changes that give the scenario each topology. */
const TOPOLOGIES: Record<string, (nodes: number) => string[]> = {
  centralized: (nodes) => [`cluster.nodes=${nodes}`],
  pull: (nodes) => [`cluster.nodes=${nodes}`, "topology.kind=pull"],
  gossip: (nodes) => [`cluster.nodes=${nodes}`, "topology.kind=gossip"],
  hierarchical: (nodes) => [
    regionsOf(nodes, Math.min(MAX_REGIONS, Math.round(Math.sqrt(nodes)))),
    "topology.kind=hierarchical",
  ],
};

/** As in race.toml. */
const CRASH_AT_S = 4;
/** The picture ends just before the partition does. */
const UNTIL_S = 19.5;
/** The partition cuts off one node in this many. */
const CUT_OFF_ONE_IN = 5;

interface Row {
  name: string;
  /** More is worse. What has not happened by the end is infinite. */
  of(recording: Recording): number;
  format(value: number, recording: Recording): string;
  /** A mean over the run is low if the busiest node is dead. Then it is no merit. */
  isLoad?: boolean;
}

function time(seconds: number, { metrics }: Recording): string {
  return Number.isFinite(seconds) ? duration(seconds) : metrics.undetected ? "never" : "after the end";
}

const ROWS: Row[] = [
  { name: "first knows", of: ({ metrics }) => metrics.detection_first_s_mean ?? Infinity, format: time },
  { name: "all observers know", of: ({ metrics }) => metrics.detection_all_s_mean ?? Infinity, format: time },
  { name: "crashes missed", of: ({ metrics }) => metrics.undetected ?? 0, format: formatCount },
  { name: "false positives", of: ({ metrics }) => metrics.false_positives ?? 0, format: formatCount },
  {
    name: "load of the busiest",
    of: ({ metrics }) => metrics.busiest_node_messages_per_s ?? 0,
    format: (rate) => `${formatRoughly(rate)}/s`,
    isLoad: true,
  },
  {
    name: "all traffic",
    of: ({ metrics }) => metrics.bytes_per_s ?? 0,
    format: (rate) => formatByteRate(rate, 2),
    isLoad: true,
  },
  { name: "extra nodes", of: ({ nodes, members }) => nodes.length - members, format: formatCount },
];

/** A value only counts as the worst if it exceeds the best by this factor. One run cannot show smaller differences. */
const CLEARLY_WORSE = 1.2;

function withFacts(run: Run, all: Run[], comparesLoad: boolean): Run {
  const facts = ROWS.map(({ name, of, format, isLoad }) => {
    const [value, values] = [of(run.recording), all.map(({ recording }) => of(recording))];
    const isWorst = value * CLEARLY_WORSE >= Math.max(...values) && value > CLEARLY_WORSE * Math.min(...values);
    return { name, text: format(value, run.recording), isWorst: isWorst && (comparesLoad || !isLoad) };
  });
  return { ...run, facts };
}

/** The node `n3` crashes in any case. The busiest one crashes before it, and the partition begins with it. */
async function runWith(fault: string | undefined, scenario: ScenarioInput, nodes: number, ask: Ask): Promise<Run> {
  const add = (fault: string) => runOf(withSettings(scenario, [`faults.1={${fault}}`]), ask);
  if (fault === "split") {
    return add(
      `kind="partition",isolate="n${nodes - nodes / CUT_OFF_ONE_IN}..n${nodes - 1}",at="${CRASH_AT_S}s",for="16s"`,
    );
  }
  const plain = await runOf(scenario, ask);
  if (fault !== "busiest") return plain;
  // Coordinators only differ by chance. That of the first region has the most nodes, and `n3` is among them.
  const busiest =
    plain.recording.nodes.find(({ role }) => role === "coordinator")?.name ?? plain.recording.busiest_node;
  return add(`kind="crash",nodes="${busiest}",at="${CRASH_AT_S - 1}s"`);
}

const listOf = (names: string[]) => new Intl.ListFormat("en").format(names);

function sentenceOf(fault: string | undefined, runs: Run[]): string {
  const metricsOf = (title: string) => runs.find((run) => run.title === title)?.recording.metrics ?? {};
  if (fault === "busiest") {
    const blind = runs.filter((run) => run.recording.metrics.undetected).map((run) => run.title ?? "");
    return (
      `The busiest node crashes, and then one that it watches. With ${listOf(blind)}, nobody notices. ` +
      "In the hierarchy, the other regions are still watched."
    );
  }
  const [central, gossip] = [metricsOf("centralized"), metricsOf("gossip")];
  if (fault === "split") {
    return (
      "The node crashes, and a partition cuts off a fifth of the others. " +
      `One monitor has ${counted(central.false_positives ?? 0, "false positive")}. Gossip has them too, only later.`
    );
  }
  const [many, few] = [central, gossip].map((metrics) => formatRoughly(metrics.busiest_node_messages_per_s ?? 0));
  return (
    `One monitor knows after ${duration(central.detection_all_s_mean)}, and handles ${many} messages a second. ` +
    `With gossip, no node handles more than ${few}, and the last one knows after ${duration(gossip.detection_all_s_mean)}.`
  );
}

export const race: Figure = {
  name: "race",
  title: "The race",
  scenario: scenarioFile("race"),
  shows: ["race"],
  controls: [
    slider("nodes", [10, 20, 50, 100, 200, 500, 1000, 2000, 5000], 200, (count) => [formatCount(count)]),
    choice("fault", "what happens", {
      crash: ["Crash a node"],
      busiest: ["Crash the busiest node"],
      split: ["Split the network"],
    }),
  ],
  async simulate(scenario, ask, values) {
    const nodes = Number(values.nodes);
    const started = Object.entries(TOPOLOGIES).map(async ([title, settings]) => ({
      ...(await runWith(values.fault, withSettings(scenario, settings(nodes)), nodes, ask)),
      title,
    }));
    const runs = await Promise.all(started);
    const slowest = Math.max(...runs.map(({ recording }) => recording.metrics.detection_majority_s_mean ?? 0));
    return {
      sentence: sentenceOf(values.fault, runs),
      runs: runs.map((run) => withFacts(run, runs, values.fault !== "busiest")),
      playback: {
        from: 2,
        until: UNTIL_S,
        speed: 1.5,
        still: values.fault === "split" ? UNTIL_S : CRASH_AT_S + slowest + 0.01,
      },
    };
  },
};
