// What the essay says is true: at both ends, in the middle and at the start of each slider, and for each choice.
// These tests need the built engine, but no browser.

import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { send } from "../scripts/engine";
import { essayAsMarkdown } from "../scripts/essay";
import type { Answer, Ask, Metrics, Recording, Request } from "../src/engine/types";
import {
  type Control,
  type Figure,
  type Run,
  runOf,
  type Scene,
  sceneOf,
  type Values,
  valuesOf,
  withSettings,
} from "../src/essay/figure";
import { FIGURES } from "../src/essay/figures";
import { failedIn } from "../src/essay/figures/clients";
import { downAtEnd } from "../src/essay/figures/outage";
import { isOverloaded, isWorst, ROWS } from "../src/essay/figures/race";
import { spreadOf } from "../src/essay/figures/topologies";
import { gapsOf, isTooLong } from "../src/picture/moment";
import { ifExhaustive } from "./slice";

const HTML = readFileSync("src/essay/essay.html", "utf8");
const textOf = (html: string) => html.replace(/<[^>]+>/g, "").replace(/\s+/g, " ");
/** Without a seed, a figure is as readers see it. */
const SEEDS = [undefined, ...ifExhaustive(11, 12)];
const LONGEST_TEST_MS = 900_000;

/** A figure with some values. */
interface Case extends Scene {
  values: Values;
  recording: Recording;
  metrics: Required<Record<string, number>> & Metrics;
}

function checkedValues({ kind, options, initial }: Control): string[] {
  const positions = [0, Math.floor(options.length / 2), options.length - 1];
  return options
    .filter(({ value }, position) => kind === "choice" || value === initial || positions.includes(position))
    .map(({ value }) => value);
}

/** All combinations of the checked values. */
function gridOf({ controls }: Figure): Values[] {
  return controls.reduce<Values[]>(
    (grid, control) =>
      grid.flatMap((values) => checkedValues(control).map((value) => ({ ...values, [control.name]: value }))),
    [{}],
  );
}

const answers = new Map<string, Answer>();

/** The cases of a figure share many requests. For example, each position of a slider needs the same sweep. */
const ask: Ask = async <Data>(request: Request) => {
  const key = JSON.stringify(request);
  if (!answers.has(key)) answers.set(key, send({ answer: request }));
  return answers.get(key) as Answer<Data>;
};

const known = new Map<string, Case>();

async function caseOf(figure: Figure, values: Values, seed?: number): Promise<Case> {
  const key = JSON.stringify([figure.name, values, seed]);
  const found = known.get(key);
  if (found) return found;
  const scene = await sceneOf(figure, values, ask, seed);
  const recording = scene.runs[0]?.recording as Recording;
  known.set(key, { ...scene, values, recording, metrics: recording?.metrics as Case["metrics"] });
  return known.get(key) as Case;
}

/** The cases that differ only in one control, in the order of its values. */
function linesAlong(name: string, cases: Case[]): Case[][] {
  const others = ({ values }: Case) => JSON.stringify({ ...values, [name]: "" });
  return [...new Set(cases.map(others))].map((key) => cases.filter((one) => others(one) === key));
}

const endsOf = (line: Case[]) => [line[0], line.at(-1)] as [Case, Case];
const where = (cases: Case[], values: Values) =>
  cases.filter((one) => Object.entries(values).every(([name, value]) => one.values[name] === value));
const number = (metrics: Metrics | undefined, name: string) => metrics?.[name] ?? Number.NaN;
const metric = (name: string) => (one?: Case) => number(one?.metrics, name);
const [detection, falsePositives, load] = [
  metric("detected_s_mean"),
  metric("false_positives"),
  metric("busiest_node_messages_per_s"),
];
const markedDown = ({ recording }: Case) =>
  recording.nodes.filter((node) => node.verdicts.length).map(({ name }) => name);

function expectRising(values: number[]) {
  for (const [index, value] of values.slice(1).entries())
    expect(value, `in ${values}`).toBeGreaterThan(values[index] as number);
}
/** It may reach zero, and stay there. */
function expectFalling(values: number[]) {
  for (const [index, value] of values.slice(1).entries()) {
    if (value !== 0) expect(value, `in ${values}`).toBeLessThan(values[index] as number);
  }
}
function expectNear(value: number, expected: number, tolerance: number) {
  expect(Math.abs(value / expected - 1), `${value} against ${expected}`).toBeLessThan(tolerance);
}

/** The value of each topology in a race. */
function inRace({ runs }: Case, of: string | ((recording: Recording) => number)): Record<string, number> {
  const read = typeof of === "string" ? ({ metrics }: Recording) => number(metrics, of) : of;
  return Object.fromEntries(runs.map(({ title, recording }) => [title, read(recording)]));
}
const highest = (values: Record<string, number>) => Object.entries(values).sort(([, one], [, other]) => other - one);

/** The warm-up of phi.toml. */
const LEARNED_AFTER_S = 120;

/** The mean of the timeouts that a detector chooses once it has learned. */
function meanTimeout({ heartbeats }: Recording): number {
  const learned = heartbeats.filter(({ at }) => at >= LEARNED_AFTER_S);
  return learned.reduce((sum, { at, deadline }) => sum + deadline - at, 0) / learned.length;
}

const lengthsOfGaps = ({ recording }: Case) => gapsOf(recording).map(({ from, until }) => until - from);
/** The races in which each machine can read all its messages. */
const withinCapacity = (cases: Case[]) => cases.filter(({ values }) => values.nodes !== "5000");

type Claim = [quote: string, check: (cases: Case[], at: (values: Values) => Promise<Case>) => unknown];

/** The words of the essay about each figure, and how each is checked. */
const CLAIMS: Record<string, Claim[]> = {
  heartbeat: [
    [
      "When its ring is empty, it is declared dead",
      (cases) => {
        for (const { recording } of cases) {
          const verdict = recording.nodes[0]?.verdicts[0]?.from ?? 0;
          expect(recording.heartbeats.findLast(({ at }) => at < verdict)?.deadline).toBeCloseTo(verdict);
        }
      },
    ],
  ],
  timeout: [
    [
      "Detection takes a little less than the timeout",
      (cases) => {
        for (const one of cases) expect(Math.floor(Number(one.values.timeout) - detection(one))).toBe(0);
      },
    ],
  ],
  interval: [
    [
      "the way to faster detection is to send more often",
      (cases) => {
        for (const line of linesAlong("interval", cases)) expectRising(line.map(detection));
      },
    ],
    [
      "Half the interval costs twice the messages",
      (cases) => {
        for (const one of where(cases, { direction: "push" }))
          expectNear(load(one) * Number(one.values.interval), one.recording.members, 0.15);
      },
    ],
    [
      "Pull doubles them again",
      (cases) => {
        for (const [push, pull] of linesAlong("direction", cases)) expectNear(load(pull), 2 * load(push), 0.1);
      },
    ],
  ],
  game: [
    [
      "the heartbeats of six nodes. Some of them will crash",
      ([one]) => expect([one?.recording.members, one?.metrics.crashes]).toEqual([6, 2]),
    ],
  ],
  truth: [
    ["Only two nodes crashed", (cases) => expect(cases.map(metric("detected"))).toEqual(cases.map(() => 2))],
    [
      "With the shortest timeout, even a lost message is enough",
      ([shortest]) => {
        for (const cause of ["loss", "pause", "partition"])
          expect(shortest?.metrics[`wrong_opinions_${cause}_per_run`], cause).toBeGreaterThan(0);
      },
    ],
    [
      "A longer timeout makes fewer mistakes, and finds every crash later",
      (cases) => {
        expectFalling(cases.map(falsePositives));
        expectRising(cases.map(detection));
      },
    ],
  ],
  loss: [
    [
      "It takes several losses in a row to empty the ring",
      (cases) => {
        for (const { recording, values } of cases.filter((one) => Number(one.values.timeout) > 2)) {
          for (const { subject, at } of recording.wrong_opinions) {
            const isLostBefore = ({ from, sent, is_lost }: Recording["messages"][0]) =>
              is_lost && from === subject && sent < at && sent > at - Number(values.timeout);
            expect(recording.messages.filter(isLostBefore).length).toBeGreaterThan(1);
          }
        }
      },
    ],
    [
      "Each further heartbeat within the timeout makes false positives rarer",
      (cases) => {
        for (const line of linesAlong("timeout", cases)) expectFalling(line.map(falsePositives));
      },
    ],
  ],
  pauses: [
    [
      "More heartbeats hardly help",
      (cases) => {
        // Whatever the interval is, a pause that outlasts the timeout is a false positive.
        for (const { recording, values } of cases) {
          for (const { states, verdicts } of recording.nodes) {
            for (const { from, until } of states.filter(
              ({ from, until }) => until - from > Number(values.timeout) + 0.1,
            )) {
              expect(verdicts.some((verdict) => verdict.from < until && verdict.until > from)).toBe(true);
            }
          }
        }
        expect(Math.min(...where(cases, { timeout: "2.5" }).map(falsePositives))).toBeGreaterThan(0);
      },
    ],
    [
      "Only a timeout that outlasts the pause does",
      (cases) => {
        for (const line of linesAlong("timeout", cases)) expectFalling(line.map(falsePositives));
      },
    ],
  ],
  gaps: [
    [
      "Every gap to its right is a false positive",
      (cases) => {
        for (const one of cases) expect(gapsOf(one.recording).filter(isTooLong).length).toBe(falsePositives(one));
      },
    ],
    [
      "As one bar shrinks, the other grows",
      (cases) => {
        for (const line of linesAlong("timeout", cases)) {
          expectFalling(line.map(falsePositives));
          expectRising(line.map(({ rows }) => number(rows?.[0], "detected_s_mean")));
        }
      },
    ],
    [
      "Latency makes one hill around the interval",
      async (_, at) => {
        const distances = lengthsOfGaps(await at({ cause: "latency" })).map((length) => Math.abs(length - 1));
        expectFalling([0, 1, 2, 3].map((step) => distances.filter((one) => Math.floor(one / 0.3) === step).length));
      },
    ],
    [
      "Packet loss makes a smaller hill at each multiple of it",
      async (_, at) => {
        const lengths = lengthsOfGaps(await at({ cause: "loss" }));
        const near = (seconds: number) => lengths.filter((length) => Math.abs(length - seconds) < 0.2).length;
        expectRising([0, near(3), near(2), near(1)]);
        expect([near(1.5), near(2.5)]).toEqual([0, 0]);
      },
    ],
    [
      "Pauses make a flat tail that reaches beyond the picture",
      async (_, at) => expect(Math.max(...lengthsOfGaps(await at({ cause: "pauses" })))).toBeGreaterThan(6),
    ],
  ],
  "trade-off": [
    [
      "pay for each second of speed with more false positives",
      (cases) => {
        for (const { rows = [] } of cases) {
          expectRising(rows.map((row) => number(row, "detected_s_mean")));
          expectFalling(rows.map((row) => number(row, "false_positives")));
        }
      },
    ],
    [
      "No timeout gets there",
      ([one]) => {
        for (const row of one?.rows ?? []) expect(row.false_positives).toBeGreaterThan(0);
      },
    ],
  ],
  partition: [
    [
      "A timeout only prevents the split brain if it outlasts the partition",
      (cases) => {
        for (const one of where(cases, { quorum: "1" }))
          expect(Boolean(one.metrics.split_brain_s_per_run)).toBe(Number(one.values.timeout) < 13);
      },
    ],
    [
      "A quorum of three works with any timeout",
      (cases) => {
        for (const one of where(cases, { quorum: "3" })) expect(one.sentence).toContain("There is no split brain");
      },
    ],
    [
      "The two others are still declared dead",
      (cases) => {
        for (const one of where(cases, { quorum: "3" }))
          expect(markedDown(one)).toEqual(Number(one.values.timeout) < 13 ? ["n3", "n4"] : []);
      },
    ],
  ],
  monitor: [
    ["takes over when that falls silent", (cases) => expect(cases.map(metric("detected"))).toEqual([0, 1])],
    [
      "needs a timeout of its own to notice, and then another for the node",
      ([, standby]) => {
        const verdict = standby?.recording.nodes.flatMap((node) => node.verdicts)[0]?.from ?? 0;
        // The monitor crashes at 4 s, up to an interval after its last sign of life. Both timeouts are 3 s.
        expect(verdict - 4).toBeGreaterThan(5);
        expect(verdict - 4).toBeLessThan(6.1);
      },
    ],
  ],
  hierarchy: [
    [
      "Twice the regions give each coordinator about half the load",
      (cases) => {
        for (const one of cases) expectNear(load(one) * Number(one.values.regions), one.recording.members, 0.1);
      },
    ],
    [
      "detection is as fast as before",
      (cases) => {
        for (const one of cases) expectNear(detection(one), detection(cases[0]), 0.02);
      },
    ],
  ],
  gossip: [
    [
      "it begins slowly and then explodes",
      async (_, at) => {
        const { points } = spreadOf((await at({})).recording);
        const timeOf = (share: number) => points.find(([, known]) => known >= share)?.[0] ?? Number.NaN;
        expect(timeOf(0.2)).toBeGreaterThan(timeOf(0.6) - timeOf(0.2));
      },
    ],
    [
      "32 times the nodes need less than four times as long",
      (cases) => {
        const length = ({ recording }: Case) => spreadOf(recording).points.at(-1)?.[0] ?? Number.NaN;
        for (const [fewest, most] of linesAlong("nodes", cases).map(endsOf)) {
          expect(most.recording.members / fewest.recording.members).toBe(32);
          expect(length(most) / length(fewest)).toBeLessThan(4);
          expect(spreadOf(most.recording).points.at(-1)?.[1]).toBe(1);
        }
      },
    ],
    [
      "A larger fanout is faster, and costs more messages",
      (cases) => {
        for (const [smallest, largest] of linesAlong("fanout", cases).map(endsOf)) {
          expectRising([largest, smallest].map(({ recording }) => spreadOf(recording).points.at(-1)?.[0] ?? 0));
          expect(largest.metrics.messages_sent_per_run).toBeGreaterThan(
            number(smallest.metrics, "messages_sent_per_run"),
          );
        }
      },
    ],
  ],
  race: [
    [
      "Nobody wins",
      (cases) => {
        for (const line of linesAlong("fault", cases)) {
          const losers = line.flatMap(({ runs }) => runs.filter((run) => ROWS.some((row) => isWorst(row, run, runs))));
          expect(new Set(losers.map(({ title }) => title)).size).toBe(4);
        }
      },
    ],
    [
      "The first observer turns green at about the same time everywhere",
      (cases) => {
        for (const one of where(withinCapacity(cases), { fault: "crash" })) {
          for (const time of Object.values(inRace(one, "detection_first_s_mean"))) expectNear(time, 7.5, 0.15);
        }
      },
    ],
    [
      "One monitor needs the least traffic",
      (cases) => {
        for (const one of where(cases, { fault: "crash" }))
          expect(highest(inRace(one, "bytes_per_s")).at(-1)?.[0]).toBe("centralized");
      },
    ],
    [
      "misses every crash once it is dead itself",
      (cases) => {
        for (const one of where(cases, { fault: "busiest" }))
          expect(inRace(one, "detected")).toMatchObject({ centralized: 0, pull: 0 });
      },
    ],
    [
      "Pull doubles the traffic",
      (cases) => {
        for (const one of where(withinCapacity(cases), { fault: "crash" })) {
          const { centralized = 0, pull = 0 } = inRace(one, "bytes_per_s");
          expectNear(pull, 2 * centralized, 0.1);
        }
      },
    ],
    [
      "A hierarchy needs the most extra nodes",
      (cases) => {
        for (const one of cases)
          expect(highest(inRace(one, ({ nodes, members }) => nodes.length - members))[0]?.[0]).toBe("hierarchical");
      },
    ],
    [
      "a dead coordinator leaves its region unwatched",
      (cases) => {
        for (const one of where(cases, { fault: "busiest" })) expect(inRace(one, "detected").hierarchical).toBe(0);
      },
    ],
    [
      "Gossip survives the loss of any node",
      (cases) => {
        for (const one of where(cases, { fault: "busiest" })) expect(inRace(one, "undetected").gossip).toBe(0);
      },
    ],
    [
      "has the most traffic, and is slower, because most nodes must agree",
      (cases) => {
        for (const one of where(cases, { fault: "crash" })) {
          for (const name of ["bytes_per_s", "detection_all_s_mean"])
            expect(highest(inRace(one, name))[0]?.[0]).toBe("gossip");
          const { gossip = 0, hierarchical = 0 } = inRace(one, "detection_s_mean");
          expect(gossip).toBeGreaterThan(hierarchical);
        }
      },
    ],
    [
      "With 5,000 nodes, both are overloaded, and declare live nodes dead",
      (cases) => {
        for (const { runs, values } of where(cases, { fault: "crash" })) {
          const expected = values.nodes === "5000" ? ["centralized", "pull"] : [];
          expect(runs.filter(isOverloaded).map(({ title }) => title)).toEqual(expected);
          expect(runs.filter((run) => run.recording.metrics.false_positives).map(({ title }) => title)).toEqual(
            expected,
          );
        }
      },
    ],
    [
      "If you cut off a data centre, only the hierarchy has no false positives",
      (cases) => {
        for (const one of where(cases, { fault: "cut-off" })) {
          for (const [title, count] of Object.entries(inRace(one, "false_positives")))
            expect(count === 0).toBe(title === "hierarchical");
        }
      },
    ],
    [
      "It would do the same if that data centre had burnt down",
      async (_, at) => {
        const { scenario } = (await at({})).runs.at(-1) as Run;
        const burnt = await runOf(withSettings(scenario, ["faults.0.nodes=region:e"]), ask);
        expect(burnt.recording.metrics).toMatchObject({ crashes: 40, detected: 0 });
      },
    ],
    [
      "then the hierarchy evicts those nodes, too",
      async (_, at) => {
        const { scenario } = (await at({ fault: "cut-off" })).runs.at(-1) as Run;
        const givesUp = await runOf(withSettings(scenario, ["topology.silent_region=dead"]), ask);
        expect(number(givesUp.recording.metrics, "false_positives")).toBeGreaterThanOrEqual(39);
      },
    ],
    [
      "The stopwatches start with the crash",
      (cases) => {
        for (const run of cases.flatMap(({ runs }) => runs)) {
          const { crashes, detection_s_mean = Infinity, false_positives } = run.recording.metrics;
          const [time, drawn] = ROWS.map((row) => row.of(run, Infinity));
          if (crashes === 1) expect(time).toBeCloseTo(detection_s_mean);
          expect(drawn).toBe(false_positives);
        }
      },
    ],
  ],
  phi: [
    [
      "begins with a cautious guess, and moves closer as the gaps come in",
      async (_, at) => {
        const { heartbeats } = (await at({})).recording;
        const timeouts = heartbeats.map(({ at, deadline }) => deadline - at);
        expectFalling([1, 10, 40, 150].map((count) => timeouts[count] ?? Number.NaN));
      },
    ],
    [
      "Add jitter, and the dashed line keeps more distance",
      (cases) => {
        expectRising(where(cases, { "packet-loss": "0" }).map(({ recording }) => meanTimeout(recording)));
      },
    ],
    [
      "a single lost heartbeat looks like a crash",
      async (_, at) => {
        const lossy = await at({ "packet-loss": "1" });
        expect(meanTimeout(lossy.recording)).toBeLessThan(2 * lossy.recording.interval);
        expect(lossy.recording.wrong_opinions.length).toBeGreaterThan(0);
      },
    ],
    [
      "With much more loss, the false positives become rarer again",
      async (_, at) => {
        const line: Case[] = [];
        for (const loss of ["1", "10", "30"]) line.push(await at({ "packet-loss": loss }));
        expectFalling(line.map(({ rows }) => number(rows?.[0], "false_positives")));
        expectRising(line.map(({ recording }) => meanTimeout(recording)));
      },
    ],
  ],
  clients: [
    [
      "A short timeout restarts nodes that were only paused",
      ([one]) => {
        expectFalling(one?.rows?.slice(0, 6).map((row) => failedIn(row, "_false_positive")) ?? []);
      },
    ],
    [
      "A long one keeps sending requests to a dead one",
      ([one]) => expectRising(one?.rows?.map((row) => failedIn(row, "_crash")) ?? []),
    ],
    [
      "The best timeout lies in between",
      ([one]) => {
        const failed = one?.rows?.map((row) => failedIn(row)) ?? [];
        for (const end of [failed[0], failed.at(-1)]) expect(end).toBeGreaterThan(1.5 * Math.min(...failed));
      },
    ],
  ],
  cascade: [
    ["So they are taken out as well", ([none]) => expect(none && markedDown(none)).toEqual(["n0", "n1", "n2"])],
    ["the monitor itself keeps the cluster down", ([none]) => expect(none?.metrics.unrecovered_runs).toBe(1)],
    [
      "Each cure breaks one link of that chain",
      ([, ...cured]) => {
        for (const one of cured) {
          expect(markedDown(one), one.values.cure).toEqual(one.values.cure === "timeout" ? [] : ["n0"]);
          expect(one.metrics.unrecovered_runs ?? 0, one.values.cure).toBe(0);
        }
      },
    ],
    [
      "These three contain the damage",
      ([none, ...cured]) => {
        for (const one of cured)
          expect(1 - number(one.metrics, "availability")).toBeLessThan(
            0.6 * (1 - number(none?.metrics, "availability")),
          );
      },
    ],
    [
      "Only a spare node saves nearly all requests",
      (cases) => {
        for (const one of cases) expect(number(one.metrics, "availability") > 0.95).toBe(one.values.cure === "spare");
      },
    ],
  ],
  outage: [
    [
      "even the untouched half waits too long",
      ([soon]) => expect(soon && downAtEnd(soon.recording)).toBeGreaterThan(190),
    ],
    ["the same partition passes without lasting harm", ([, late]) => expect(late && downAtEnd(late.recording)).toBe(0)],
  ],
};

describe.each(FIGURES)("$name", (figure) => {
  test("has claims, and at most two controls", () => {
    expect(CLAIMS[figure.name]?.length).toBeGreaterThan(0);
    expect(figure.controls.length + Number(Boolean(figure.action))).toBeLessThanOrEqual(2);
  });

  for (const [quote, check] of CLAIMS[figure.name] ?? []) {
    test.for(SEEDS)(`${quote} (seed %s)`, { timeout: LONGEST_TEST_MS }, async (seed) => {
      expect(textOf(HTML)).toContain(quote);
      const cases: Case[] = [];
      for (const values of gridOf(figure)) cases.push(await caseOf(figure, values, seed));
      for (const { sentence } of cases) expect(sentence).not.toMatch(/NaN|undefined|Infinity/);
      await check(cases, (values) => caseOf(figure, { ...valuesOf(figure), ...values }, seed));
    });
  }
});

test("the essay has all figures, in their order", () => {
  expect([...HTML.matchAll(/data-figure="(.+?)"/g)].map(([, name]) => name)).toEqual(FIGURES.map(({ name }) => name));
});

test("the essay in the repository has the present text and results; npm run pictures writes it", () => {
  expect(readFileSync("../../docs/essay.md", "utf8")).toBe(essayAsMarkdown());
});

test("no text, control or sentence uses a term before it is explained", { timeout: LONGEST_TEST_MS }, async () => {
  let html = HTML;
  for (const figure of FIGURES) {
    const { sentence } = await caseOf(figure, valuesOf(figure));
    const labels = figure.controls.flatMap(({ label, options }) => [label, ...options.map((option) => option.label)]);
    html = html.replace(`<figure data-figure="${figure.name}">`, [...labels, sentence].join(" "));
  }
  // A heading may announce a term.
  html = html.replace(/<h\d>.*?<\/h\d>/g, "");
  const terms = [...html.matchAll(/<dfn[^>]*>(.+?)<\/dfn>/g)];
  expect(terms.length).toBeGreaterThan(30);
  const early = terms.filter(({ 1: term = "", index }) =>
    new RegExp(`\\b${term.replace(/s$/, "")}`, "i").test(textOf(html.slice(0, index))),
  );
  expect(early.map(([, term]) => term)).toEqual([]);
});
