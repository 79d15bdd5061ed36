// The figures about what verdicts do to requests.

import type { Metrics } from "../../engine/types";
import { counted, formatRoughly } from "../../parts/words";
import { choice, type Figure, runOf, scenarioFile, sweepOf, timeouts } from "../figure";

const TIMEOUTS = timeouts([2, 3, 4, 6, 8, 12, 16, 22, 30], 3);

/** The mean of the failed requests in a run, of all causes or of one. */
export const failedIn = (row: Metrics, cause = "") => row[`failed_requests${cause}_per_run`] ?? 0;

export const clients: Figure = {
  name: "clients",
  question: "Which timeout loses the fewest requests?",
  given:
    "One node crashes, and all pause now and then. A node that the monitor gives up is restarted, which takes 15 s.",
  scenario: scenarioFile("clients"),
  shows: ["cluster", "chart"],
  controls: [TIMEOUTS],
  async simulate(scenario, ask, { timeout }) {
    const [run, rows] = [await runOf(scenario, ask), await sweepOf(scenario, TIMEOUTS, ask)];
    const chosen = rows.find((row) => row.timeout_s === Number(timeout)) ?? {};
    const [all, wrong] = ["", "_false_positive"].map((cause) => formatRoughly(Math.round(failedIn(chosen, cause))));
    const [best] = rows.toSorted((one, other) => failedIn(one) - failedIn(other));
    const sentence = `With ${timeout} s, about ${all} requests fail in two minutes. Restarts after false positives cause ${wrong} of them. The fewest fail with ${best?.timeout_s} s.`;
    const curve = (name: string, cause: string, colour: string) => {
      const points = rows.map((row) => [row.timeout_s, failedIn(row, cause)]);
      return { name, colour, points };
    };
    const drawing = {
      kind: "curves",
      x: { label: "timeout", unit: "seconds", logarithmic: false },
      y: { label: "", unit: "number", logarithmic: false },
      curves: [
        curve("sum", "", "ink"),
        curve("crash", "_crash", "dead"),
        curve("false positives", "_false_positive", "false-positive"),
      ],
      vertical_lines: [{ at: Number(timeout), label: "your timeout" }],
    };
    return {
      sentence,
      runs: [run],
      rows,
      playback: { from: 5, until: 65, speed: 3, still: 11 },
      chart: { title: `Failed requests: the mean of ${chosen.replications} such runs`, summary: sentence, drawing },
    };
  },
};

export const cascade: Figure = {
  name: "cascade",
  question: "What can a pause of ten seconds do?",
  given:
    "Three nodes work at 90 % of what they can do, and one of them pauses. Which share of the requests in 100 s will fail?",
  scenario: scenarioFile("cascade"),
  shows: ["cluster", "lanes"],
  controls: [
    choice("cure", "cure", {
      none: ["no cure"],
      timeout: ["a longer timeout", "topology.probe_timeout=10s"],
      shallow: ["a shallow check", "cluster.heartbeats_by=process"],
      spare: ["a spare node", "cluster.nodes=4"],
      limit: ["a limit on removals", "verdict.limit.rate=1/h"],
    }),
  ],
  async simulate(scenario, ask) {
    const run = await runOf(scenario, ask);
    const { nodes, metrics, until } = run.recording;
    const removed = nodes.filter((node) => node.verdicts.length > 0).length;
    const failed = formatRoughly(100 * (1 - (metrics.availability ?? 1)));
    const end = metrics.unrecovered_runs
      ? "Some nodes are still overloaded or out of service by then."
      : "The cluster recovers.";
    const sentence = `One pause takes ${removed ? counted(removed, "node") : "no node"} out of service, and ${failed} % of the requests in ${until} s fail. ${end}`;
    return { sentence, runs: [run], playback: { from: 0, until, speed: 4, still: until } };
  },
};
