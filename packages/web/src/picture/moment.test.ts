import { expect, test } from "vitest";
import type { Node } from "../engine/types";
import { beliefAt, countKnowing, silencesIn } from "./moment";

const node: Node = {
  name: "n2",
  is_member: true,
  is_detailed: true,
  states: [],
  opinions: [
    { observer: "n0", from: 10, until: 60, dead: false, wrong: false },
    { observer: "n0", from: 12, until: 60, dead: true, wrong: false },
    { observer: "n1", from: 20, until: 30, dead: true, wrong: false },
  ],
};

test.each([
  [9, "alive", 0],
  [10, "suspected", 0],
  [12, "dead", 1],
  [25, "dead", 2],
  [60, "dead", 1],
])("at %d s, n0 believes that the node is %s, and %d know", (time, belief, knowing) => {
  expect([beliefAt(node, time, "n0"), countKnowing(node, time)]).toEqual([belief, knowing]);
});

test("a silence ends with the next heartbeat, and never shows the future", () => {
  const heartbeats = [1, 2, 5, 9].map((at) => ({ observer: "m0", subject: "n2", at, deadline: at + 2.5 }));
  expect(silencesIn(heartbeats, { from: 3, until: 8 })).toEqual([
    { from: 2, until: 5, timeout: 2.5 },
    { from: 5, until: 8, timeout: 2.5 },
  ]);
});
