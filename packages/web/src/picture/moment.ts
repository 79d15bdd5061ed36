// What a recording says about one moment.

import type { Condition, Heartbeat, Node, Period, Recording, State } from "../engine/types";

export type Belief = "alive" | "suspected" | "dead";

/** What lasts until the end of a recording still applies in its last moment. */
const LAST_MOMENT_S = 1e-9;

export function appliesAt(period: Period, time: number): boolean {
  return period.from <= time && time - LAST_MOMENT_S < period.until;
}

export function conditionsAt(node: Node, time: number): Condition[] {
  return node.states.filter((state) => appliesAt(state, time)).map((state) => state.condition);
}

/** The worst fault of a node, if it has one. */
export function faultAt(node: Node, time: number): State | undefined {
  const order: Condition[] = ["crashed", "away", "paused", "partitioned", "degraded"];
  return order.flatMap((fault) =>
    node.states.filter((state) => state.condition === fault && appliesAt(state, time)),
  )[0];
}

/** A restart and fencing end a process, too, but on purpose. */
export function nameOf({ condition, by_action }: State): string {
  return by_action ? "shut down" : condition;
}

/** What an observer believes of a node. Without an observer, it is the worst that any believes. */
export function beliefAt(node: Node, time: number, observer?: string): Belief {
  const held = node.opinions.filter((one) => appliesAt(one, time) && (!observer || one.observer === observer));
  if (held.some((opinion) => opinion.dead)) return "dead";
  return held.length ? "suspected" : "alive";
}

const crashes = (node: Node) => node.states.some((state) => state.condition === "crashed");

/** The nodes whose view can be shown. Those that crash come last. */
export function observersOf({ heartbeats, nodes }: Recording): string[] {
  const names = new Set(heartbeats.map((heartbeat) => heartbeat.observer));
  const observers = nodes.filter((node) => names.has(node.name));
  return observers.toSorted((one, other) => Number(crashes(one)) - Number(crashes(other))).map((node) => node.name);
}

/** The nodes that get a lane, in their order. If there are too many, those with faults come first. */
export function laneNodes(recording: Recording, observer: string | undefined, count: number): Node[] {
  const watched = new Set(recording.heartbeats.filter((one) => one.observer === observer).map((one) => one.subject));
  const candidates = recording.nodes.filter((node) => node.is_detailed && (node.is_member || watched.has(node.name)));
  const interest = (node: Node) => Number(crashes(node)) + Number(node.states.length > 0);
  const eventful = candidates.filter((node) => node.states.length + node.opinions.length > 0);
  // Without heartbeats, the lane of any other node is empty.
  if (!observer && eventful.length > 0 && eventful.length <= count) return eventful;
  const chosen = candidates.toSorted((one, other) => interest(other) - interest(one)).slice(0, count);
  return candidates.filter((node) => chosen.includes(node));
}

/** The time from a heartbeat to the next one. `timeout` is how long it may be. */
export interface Silence extends Period {
  timeout: number;
}

/** The silences that can be seen in a period. The heartbeats are those of one observer and one subject. */
export function silencesIn(heartbeats: Heartbeat[], { from, until }: Period): Silence[] {
  return heartbeats.flatMap(({ at, deadline }, index) => {
    const end = Math.min(until, heartbeats[index + 1]?.at ?? until);
    return at <= until && end > from ? [{ from: at, until: end, timeout: deadline - at }] : [];
  });
}

/** How many observers consider a node dead. */
export function countKnowing(node: Node, time: number): number {
  return new Set(node.opinions.filter((one) => one.dead && appliesAt(one, time)).map((one) => one.observer)).size;
}
