// What a recording says about one moment.

import type { Condition, Heartbeat, Node, Opinion, Period, Recording, State, Verdict } from "../engine/types";

export type Belief = "alive" | "suspected" | "dead";

/** What lasts until the end of a recording still applies in its last moment. */
const LAST_MOMENT_S = 1e-9;

/** The first time at which a period no longer applies. */
export const endOf = ({ until }: Period) => until + LAST_MOMENT_S;

export function appliesAt(period: Period, time: number): boolean {
  return period.from <= time && time < endOf(period);
}

export function conditionsAt(node: Node, time: number): Condition[] {
  return node.states.filter((state) => appliesAt(state, time)).map((state) => state.condition);
}

const WORST_FIRST: Condition[] = ["crashed", "away", "paused", "partitioned", "degraded"];

/** The worst fault of a node, if it has one. */
export function faultAt(node: Node, time: number): State | undefined {
  const rank = (state: State) => WORST_FIRST.indexOf(state.condition);
  return node.states
    .filter((state) => rank(state) >= 0 && appliesAt(state, time))
    .sort((one, other) => rank(one) - rank(other))[0];
}

/** A restart and fencing end a process, too, but on purpose. */
export function nameOf({ condition, by_action }: State): string {
  return by_action ? "shut down" : condition;
}

/** What an observer believes of a node. Without an observer, it is the worst that any believes. */
export function beliefAt(node: Node, time: number, observer?: string): Belief {
  const held = opinionsOf(node, observer).filter((one) => appliesAt(one, time));
  if (held.some((opinion) => opinion.dead)) return "dead";
  return held.length ? "suspected" : "alive";
}

/**
 * The opinions of an observer. A coordinator or a follower leaves the verdict to others, so the recording only has its suspicion.
 * That counts as "dead" while the cluster acts on it.
 */
export function opinionsOf({ opinions, verdicts }: Node, observer?: string): Opinion[] {
  const own = opinions.filter((one) => !observer || one.observer === observer);
  if (own.some(({ dead }) => dead)) return own;

  const confirmed = own.flatMap((one) =>
    verdicts.map(({ from, until, wrong }) => ({
      ...one,
      from: Math.max(from, one.from),
      until: Math.min(until, one.until),
      dead: true,
      wrong,
    })),
  );
  return [...own, ...confirmed.filter(({ from, until }) => from < until)];
}

/** What an observer can say of a node. Without a recent heartbeat, that is never "alive". */
export function viewOf({ heartbeats }: Recording, node: Node, time: number, observer?: string) {
  const belief = beliefAt(node, time, observer);
  if (belief !== "alive" || !observer) return belief;
  const last = heartbeats.findLast((one) => one.observer === observer && one.subject === node.name && one.at <= time);
  return !last ? "not heard" : last.deadline < time ? "overdue" : "alive";
}

export function verdictAt(node: Node, time: number): Verdict | undefined {
  return node.verdicts.find((verdict) => appliesAt(verdict, time));
}

export const isMember = (node: Node) => node.role === "member";
export const isEverCutOff = (node: Node) => node.states.some((state) => state.condition === "partitioned");

const crashes = (node: Node) => node.states.some((state) => state.condition === "crashed");

/** The names of the nodes that an observer watches at some time. */
function watchedBy({ heartbeats, nodes }: Recording, observer: string): Set<string> {
  const judged = nodes.filter((node) => node.opinions.some((opinion) => opinion.observer === observer));
  const heard = heartbeats.filter((heartbeat) => heartbeat.observer === observer);
  return new Set([...heard.map(({ subject }) => subject), ...judged.map(({ name }) => name)]);
}

/** The nodes whose view can be shown. Those that notice a crash first come first, and those that crash themselves last. */
export function observersOf({ heartbeats, nodes, from, until }: Recording): string[] {
  const names = new Set(heartbeats.map((heartbeat) => heartbeat.observer));
  const noticed = nodes.filter(crashes).flatMap((node) => node.opinions.filter((opinion) => opinion.from > from));
  const firstNotice = ({ name }: Node) =>
    Math.min(until, ...noticed.filter(({ observer }) => observer === name).map((one) => one.from));
  const rank = (node: Node) => firstNotice(node) + (crashes(node) ? until : 0);
  const observers = nodes.filter((node) => names.has(node.name));
  return observers.toSorted((one, other) => rank(one) - rank(other)).map((node) => node.name);
}

/** The nodes that get a lane, in their order. If there are too many, those with faults come first. */
export function laneNodes(recording: Recording, observer: string | undefined, count: number): Node[] {
  const watched = observer ? watchedBy(recording, observer) : undefined;
  const candidates = recording.nodes.filter((node) => node.is_detailed && (watched?.has(node.name) ?? isMember(node)));
  const interest = (node: Node) => Number(crashes(node)) + Number(node.states.length > 0);
  const eventful = candidates.filter((node) => node.states.length + node.opinions.length > 0);
  // Without heartbeats, the lane of any other node is empty.
  if (!observer && eventful.length > 0 && eventful.length <= count) return eventful;
  const chosen = candidates.toSorted((one, other) => interest(other) - interest(one)).slice(0, count);
  return candidates.filter((node) => chosen.includes(node));
}

/** The member whose crash is the news at a time: the latest that has crashed, or else the first that will. */
export function subjectOfNews({ nodes }: Recording, time: number): Node | undefined {
  const all = nodes
    .filter((node) => node.is_detailed && isMember(node))
    .flatMap((node) => node.states.filter((state) => state.condition === "crashed").map(({ from }) => ({ node, from })))
    .sort((one, other) => one.from - other.from);
  return (all.findLast(({ from }) => from <= time) ?? all[0])?.node;
}

/** An active monitor announces itself to its standbys in every interval. This allows for one lost announcement. */
const ANNOUNCEMENT_LASTS_INTERVALS = 2.5;

/** The monitors and coordinators that only wait to take over. */
export function standbysAt({ nodes, messages, interval }: Recording, time: number): string[] {
  const observers = new Set(nodes.filter((node) => !isMember(node)).map((node) => node.name));
  const announcements = messages.filter(({ kind, to }) => kind === "role" && observers.has(to));
  const isRecent = (sent: number) => -interval < time - sent && time - sent < ANNOUNCEMENT_LASTS_INTERVALS * interval;
  const active = new Set(announcements.filter(({ sent }) => isRecent(sent)).map(({ from }) => from));
  return [...new Set(announcements.map(({ to }) => to))].filter((name) => !active.has(name));
}

/** Whether clients send requests to a member. */
export function getsRequests({ clients, nodes }: Recording, node: Node, time: number): boolean {
  if (!clients) return false;
  if (clients.to_leader) {
    // Of two leaders, they use the newer one.
    const leadsSince = ({ states }: Node) =>
      states.find((state) => state.condition === "leader" && appliesAt(state, time))?.from ?? -1;
    return leadsSince(node) >= 0 && nodes.every((other) => leadsSince(other) <= leadsSince(node));
  }
  return clients.follow_verdicts_after === null || !verdictAt(node, time - clients.follow_verdicts_after);
}

/** How long a new request waits in the backlog of a node. */
export function waitAt({ from, until }: Recording, { waits = [] }: Node, time: number): number {
  return waits[Math.round(((time - from) / (until - from)) * (waits.length - 1))] ?? 0;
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

export const isTooLong = ({ from, until, timeout }: Silence) => until - from > timeout;

/** The times between two heartbeats of any node, at a single monitor. */
export function gapsOf(recording: Recording): Silence[] {
  return recording.nodes.flatMap(({ name }) => {
    const heartbeats = recording.heartbeats.filter(({ subject }) => subject === name);
    const silences = silencesIn(heartbeats, recording);
    const [first] = silences;
    if (first) silences.push({ ...first, from: recording.from, until: first.from });
    // The start and the end of the run cut a gap short. It still counts if it has caused a false positive.
    return silences.filter((one) => (one.from > recording.from && one.until < recording.until) || isTooLong(one));
  });
}

/** How many observers consider a node dead. */
export function countKnowing(node: Node, time: number): number {
  return new Set(node.opinions.filter((one) => one.dead && appliesAt(one, time)).map((one) => one.observer)).size;
}

/** The times at which the number of opinions that a node is dead changes, with the new number. */
export function stepsOfKnowing(opinions: Opinion[]): { time: number; count: number }[] {
  const changes = opinions
    .filter((opinion) => opinion.dead)
    .flatMap((opinion) => [
      { time: opinion.from, by: 1 },
      { time: endOf(opinion), by: -1 },
    ])
    .sort((one, other) => one.time - other.time);
  let count = 0;
  return changes.map(({ time, by }) => {
    count += by;
    return { time, count };
  });
}
