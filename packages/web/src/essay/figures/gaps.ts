// The figures in which a timeout cuts through the distribution of the gaps between heartbeats.

import type { Metrics, Recording } from "../../engine/types";
import { counted, formatCount } from "../../parts/words";
import { gapsOf, isTooLong } from "../../picture/moment";
import { choice, duration, type Figure, losses, runOf, scenarioFile, seconds, timeouts, withSettings } from "../figure";

/** From 1.1 s to 5.5 s. Each is the edge of a bar. */
const TIMEOUTS = Array.from({ length: 45 }, (_, step) => (11 + step) / 10);

/** The nodes in the picture stay alive, so other runs give the detection time. */
const CRASHES = ["duration=40s", "replications=100"];
const CRASH = '{kind="crash",nodes="each",at={between=["20s","30s"]}}';

export const gaps: Figure = {
  name: "gaps",
  question: "How short can the timeout be?",
  given: "Five healthy nodes send a heartbeat every second. How long will the gaps between them be when they arrive?",
  scenario: scenarioFile("gaps"),
  shows: ["gaps"],
  controls: [
    timeouts(TIMEOUTS, 1.5),
    choice("cause", "what disturbs the heartbeats", {
      latency: ["latency", 'network.latency={kind="log-normal",median="200ms",p99="1s"}'],
      loss: ["packet loss", "network.loss=0.15"],
      pauses: [
        "pauses",
        'faults.0={kind="pause",nodes="each",mtbf="15s",for={kind="log-normal",median="1s",p99="8s"}}',
      ],
    }),
  ],
  async simulate(scenario, ask, { timeout, cause }) {
    const run = await runOf(scenario, ask);
    const crashing = withSettings(scenario, [...CRASHES, `faults.${cause === "pauses" ? 1 : 0}=${CRASH}`]);
    const rows = (await ask<Metrics[]>({ run: { scenario: crashing } })).data;

    const all = gapsOf(run.recording);
    const sentence =
      `A timeout of ${timeout} s causes ${counted(all.filter(isTooLong).length, "false positive")} in ${formatCount(all.length)} gaps. ` +
      `It detects a crash after ${duration(rows[0]?.detected_s_mean)} on average.`;
    const { until } = run.recording;
    return { sentence, runs: [run], rows, playback: { from: 0, until, speed: 35, still: until, isOnce: true } };
  },
};

/** The detector has learned by then. It is the warm-up of phi.toml, which then measures three hours in all. */
const LEARNED_AFTER_S = 120;
/** In a shorter run, a few chance losses would decide what it learns. */
const SHOWN_S = 300;

/** The mean of the timeouts that a detector chooses once it has learned. */
export function meanTimeout({ heartbeats }: Recording): number {
  const learned = heartbeats.filter(({ at }) => at >= LEARNED_AFTER_S);
  return learned.reduce((sum, { at, deadline }) => sum + deadline - at, 0) / learned.length;
}

export const phi: Figure = {
  name: "phi",
  question: "Which timeout does the detector learn?",
  given: "A heartbeat arrives about every second. The detector begins with a cautious guess.",
  scenario: scenarioFile("phi"),
  shows: ["gaps", "lanes"],
  controls: [
    seconds("jitter", "network.latency.deviation", [0.05, 0.1, 0.15, 0.2, 0.3], 0.05),
    losses([0, 1, 10, 30], 0),
  ],
  async simulate(scenario, ask) {
    const run = await runOf(withSettings(scenario, ["warmup=0s", `duration=${SHOWN_S}s`]), ask);
    const rows = (await ask<Metrics[]>({ run: { scenario } })).data;
    const sentence =
      `The detector learns a timeout of about ${duration(meanTimeout(run.recording))}. ` +
      `It then causes ${counted(rows[0]?.false_positives ?? 0, "false positive")} in three hours.`;
    return { sentence, runs: [run], rows, playback: { from: 0, until: SHOWN_S, speed: 10, still: SHOWN_S } };
  },
};
