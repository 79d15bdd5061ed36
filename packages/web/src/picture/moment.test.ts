import { expect, test } from "vitest";
import type { Node, Recording } from "../engine/types";
import { beliefAt, countKnowing, laneNodes, silencesIn, viewOf } from "./moment";

const node: Node = {
  name: "n2",
  role: "member",
  is_detailed: true,
  states: [],
  verdicts: [],
  opinions: [
    { observer: "n0", from: 10, until: 60, dead: false, wrong: false },
    { observer: "n0", from: 12, until: 60, dead: true, wrong: false },
    { observer: "n1", from: 20, until: 30, dead: true, wrong: false },
  ],
};

test.each([
  [10.5, "suspected"],
  [11, "dead"],
  [21, "alive"],
])("at %d s, a coordinator whose report the cluster acts on has its node as %s", (time, belief) => {
  const opinions = [{ observer: "c0", from: 10, until: 20, dead: false, wrong: false }];
  const verdicts = [{ from: 11, until: 22, wrong: false }];
  expect(beliefAt({ ...node, opinions, verdicts }, time, "c0")).toBe(belief);
});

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

const member = (name: string): Node => ({ ...node, name, opinions: [] });
const recording = {
  nodes: [member("n0"), member("n1"), node],
  heartbeats: [{ observer: "m0", subject: "n0", at: 1, deadline: 3 }],
} as Recording;

test.each([
  ["n0", 0.5, "not heard"],
  ["n0", 2, "alive"],
  ["n0", 4, "overdue"],
  ["n1", 2, "not heard"],
])("to an observer, %s at %d s is %s", (name, time, view) => {
  expect(viewOf(recording, member(name), time, "m0")).toBe(view);
});

test.each([
  ["m0", ["n0"]],
  ["n1", ["n2"]],
])("%s only has lanes for %j, which it watches", (observer, names) => {
  expect(laneNodes(recording, observer, 6).map(({ name }) => name)).toEqual(names);
});
