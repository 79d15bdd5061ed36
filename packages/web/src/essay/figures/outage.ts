// A real outage.

import type { Recording } from "../../engine/types";
import { counted } from "../../parts/words";
import { choice, type Figure, oneRun, scenarioFile } from "../figure";

/** The nodes that are still marked down when the run ends. */
export const downAtEnd = ({ nodes, until }: Recording) =>
  nodes.filter(({ verdicts }) => verdicts.some((verdict) => verdict.until >= until)).length;

export const outage: Figure = {
  name: "outage",
  question: "What remains of a short partition?",
  given:
    "Half of 200 nodes are cut off for 40 s. The monitor is busy two thirds of the time. A node without an answer asks again after 2 s.",
  scenario: scenarioFile("outage"),
  shows: ["cluster"],
  controls: [
    choice("retry", "retries", {
      soon: ["ask again after 2 s"],
      late: ["ask again after 10 s", "topology.ack_timeout=10s"],
    }),
  ],
  simulate: oneRun({ speed: 12, still: 200 }, (recording) => {
    const down = downAtEnd(recording);
    return down
      ? `Three minutes after the partition has ended, ${counted(down, "live node")} are still out of service.`
      : "All nodes return after the partition, and the cluster recovers.";
  }),
};
