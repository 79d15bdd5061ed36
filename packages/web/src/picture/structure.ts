// Draws what changes only now and then: links, walls and nodes.

import type { Node, Recording } from "../engine/types";
import { CLIENTS, type Layout, type Place, type Point, standbyOf } from "./layout";
import { appliesAt, conditionsAt, endOf, faultAt, getsRequests, isMember, nameOf, verdictAt } from "./moment";
import type { Colour, Pen, Style } from "./pen";

/** One moment of a cluster. */
export interface Moment {
  recording: Recording;
  layout: Layout;
  time: number;
  /** The node whose crash is the news. */
  subject?: Node;
  hasNames: boolean;
  standbys: string[];
  selected?: string;
}

const ROLE_NAMES = { member: "", monitor: "monitor", coordinator: "coordinator", global: "global monitor" };
/** A crash among thousands of nodes must still be seen. */
const SMALLEST_CRASH = 6;
/** With more crashes, each keeps the size of its node. */
const MAX_ENLARGED = 20;
/** A smaller node has no room for its name. */
const SMALLEST_NAMED = 9;
/** A narrower region has no room for a word above its coordinator. */
const NARROWEST_NAMED_REGION = 76;

const grown = (place: Place, factor: number, pixels = 0): Place => ({
  ...place,
  radius: factor * place.radius + pixels,
});

/** The times at which the structure changes. */
export function changesOf({ nodes, rumours, clients }: Recording): number[] {
  const delay = clients?.follow_verdicts_after ?? 0;
  const periods = nodes.flatMap((node) => [...node.states, ...node.verdicts, ...node.opinions]);
  const followed = nodes.flatMap((node) => node.verdicts).flatMap((one) => [one.from + delay, endOf(one) + delay]);
  const times = [...periods.flatMap((one) => [one.from, endOf(one)]), ...followed, ...rumours.map(({ at }) => at)];
  return [...new Set(times)].sort((one, other) => one - other);
}

/** Whether the picture shows who knows of a crash. A single monitor with a few nodes has its rings for that. */
export const showsNews = ({ has_fixed_links }: Recording, hasNames: boolean) => !hasNames || !has_fixed_links;

export function drawStructure(pen: Pen, moment: Moment) {
  const { recording, layout, time, subject, hasNames } = moment;
  const opinions = showsNews(recording, hasNames) && subject && faultAt(subject, time) ? subject.opinions : [];
  // Where nodes pass news on, a suspicion is not yet knowledge. A coordinator, though, reports its suspicion as a death.
  const known = opinions.filter((one) => appliesAt(one, time) && (one.dead || recording.has_fixed_links));
  const knowing = new Set(known.map((opinion) => opinion.observer));
  const isNamed = (node: Node) => hasNames && placeOf(layout, node).radius >= SMALLEST_NAMED;

  drawRegions(pen, layout);
  drawWalls(pen, moment);
  drawLinks(pen, moment);
  const dots = recording.nodes.filter((node) => isMember(node) && !isNamed(node));
  drawDots(pen, moment, dots, knowing);
  for (const node of recording.nodes.filter((node) => !isMember(node) || isNamed(node))) {
    drawNode(pen, moment, node, knowing.has(node.name), isNamed(node));
  }
  drawClients(pen, moment);
  const selected = layout.places.get(moment.selected ?? "");
  if (selected) pen.draw({ stroke: "ink", width: 1.5, dash: [2, 4] }, () => pen.circle(grown(selected, 1, 10)));
}

/** A coordinator is named after its region, unless that only has a letter or a number. */
const titleOf = ({ role, region = "" }: Node) =>
  role === "coordinator" && /\D./.test(region) ? region : ROLE_NAMES[role];

const placeOf = (layout: Layout, node: Node) => layout.places.get(node.name) as Place;

function drawRegions(pen: Pen, { regions }: Layout) {
  for (const { x, y, width, height } of regions) {
    pen.draw({ fill: "line", opacity: 0.5 }, () => pen.box(x - 1, y - 2, width + 2, height + 4, 4));
  }
}

function distanceFromLine({ x, y }: Point, from: Point, to: Point): number {
  const [across, down] = [to.x - from.x, to.y - from.y];
  const share = Math.max(0, Math.min(1, ((x - from.x) * across + (y - from.y) * down) / (across ** 2 + down ** 2)));
  return Math.hypot(from.x + share * across - x, from.y + share * down - y);
}

/** Large discs around the nodes that are cut off merge into one island. That works for any choice of nodes. */
function drawWalls(pen: Pen, { recording, layout, time, hasNames }: Moment) {
  const cutOff = recording.nodes.filter((node) => conditionsAt(node, time).includes("partitioned"));
  const shores = cutOff
    .map((node) => placeOf(layout, node))
    .map((place) => grown(place, 1, Math.min(12, 2 + 2 * place.radius)));
  // Few nodes are too far apart for that, so they also get bridges where no other node is in the way.
  const bridges = hasNames ? shores.slice(1).map((to, index) => [shores[index] ?? to, to] as const) : [];
  const others = bridges.length
    ? recording.nodes.filter((node) => !cutOff.includes(node)).map((node) => placeOf(layout, node))
    : [];
  const free = bridges.filter(([from, to]) =>
    others.every((other) => distanceFromLine(other, from, to) > to.radius + other.radius),
  );
  for (const [colour, rim] of [
    ["ink", 1.5],
    ["line", 0],
  ] as const) {
    pen.drawEach({ fill: colour }, shores, (shore) => pen.circle(grown(shore, 1, rim)));
    for (const [from, to] of free) pen.draw({ stroke: colour, width: 2 * (to.radius + rim) }, () => pen.line(from, to));
  }
}

/** A link is dotted while an end has crashed or is a standby, and missing while a partition separates its ends. */
function drawLinks(pen: Pen, { recording, layout, time, subject, standbys }: Moment) {
  const withCondition = (condition: "crashed" | "partitioned") =>
    new Set(recording.nodes.filter((node) => conditionsAt(node, time).includes(condition)).map((node) => node.name));
  const [crashed, cutOff] = [withCondition("crashed"), withCondition("partitioned")];
  const trace = (pairs: string[][]) => () => {
    for (const pair of pairs) pen.line(...pair.flatMap((name) => layout.places.get(name) ?? []));
  };
  const whole = layout.links.filter(([one, other]) => cutOff.has(one) === cutOff.has(other));
  const isIdle = (link: string[]) => link.some((name) => crashed.has(name) || standbys.includes(name));
  pen.draw({ stroke: "node", opacity: 0.35 }, trace(whole.filter((link) => !isIdle(link))));
  pen.draw({ stroke: "node", opacity: 0.5, dash: [1, 5] }, trace(whole.filter(isIdle)));
  const told = recording.rumours.filter((rumour) => rumour.subject === subject?.name && rumour.at <= time);
  if (!recording.has_fixed_links) {
    pen.draw({ stroke: "knows", opacity: 0.75 }, trace(told.map(({ from, to }) => [from, to])));
  }
}

/** The looks of a member without room for a name. */
const DOTS = {
  plain: { fill: "node", opacity: 0.6 },
  away: { fill: "node", opacity: 0.2 },
  knows: { fill: "knows" },
  paused: { fill: "paused" },
  degraded: { fill: "degraded" },
  dead: { fill: "dead" },
  falsePositive: { fill: "falsePositive" },
} satisfies Record<string, Style>;

function lookOf(node: Node, time: number, knows: boolean): keyof typeof DOTS | "crashed" {
  const [fault, verdict] = [faultAt(node, time)?.condition, verdictAt(node, time)];
  if (fault === "crashed") return fault;
  if (verdict) return verdict.wrong ? "falsePositive" : "dead";
  if (fault === "away" || fault === "paused" || fault === "degraded") return fault;
  return knows ? "knows" : "plain";
}

function drawDots(pen: Pen, { layout, time }: Moment, nodes: Node[], knowing: Set<string>) {
  const looks = nodes.map((node) => lookOf(node, time, knowing.has(node.name)));
  const withLook = (look: string) => nodes.filter((_, index) => looks[index] === look);
  for (const [look, style] of Object.entries(DOTS)) {
    pen.drawEach(
      style,
      withLook(look).map((node) => placeOf(layout, node)),
      (place) => {
        if (look === "falsePositive") pen.polygon(grown(place, 1.3, 0.8), 4);
        else if (look === "dead") pen.square(place);
        else pen.circle(place);
      },
    );
  }
  for (const node of nodes.filter((node) => conditionsAt(node, time).includes("leader")))
    pen.text("★", placeOf(layout, node), "knows");
  const crashed = withLook("crashed");
  for (const node of crashed) {
    const own = placeOf(layout, node);
    const place = { ...own, radius: Math.max(own.radius, crashed.length > MAX_ENLARGED ? 0 : SMALLEST_CRASH) };
    if (place.radius > own.radius) pen.draw({ fill: "panel", stroke: "ink" }, () => pen.circle(grown(place, 2)));
    if (verdictAt(node, time)) pen.draw({ fill: "dead", stroke: "panel" }, () => pen.square(grown(place, 1.15)));
    else pen.draw({ fill: "crashed", stroke: "panel" }, () => pen.circle(place));
    if (place.radius >= SMALLEST_CRASH) pen.draw({ stroke: "paper", width: 1.6 }, () => pen.cross(grown(place, 0.42)));
  }
}

/** A monitor is a hexagon, and a member a circle. The inside shows the truth, and the badge the verdict. */
function drawNode(
  pen: Pen,
  { recording, layout, time, standbys }: Moment,
  node: Node,
  knows: boolean,
  isNamed: boolean,
) {
  const [place, fault, verdict] = [placeOf(layout, node), faultAt(node, time), verdictAt(node, time)];
  const [isStandby, hasCrashed] = [standbys.includes(node.name), fault?.condition === "crashed"];
  const usual = knows ? "knows" : isMember(node) || isStandby ? "paper" : "heartbeat";
  const fill = hasCrashed ? "crashed" : fault?.condition === "paused" ? "paused" : usual;
  const dash = isStandby || fault?.condition === "away" ? [3, 4] : [];
  pen.draw({ fill, stroke: fill === "paper" ? "node" : "panel", width: 1.5, dash }, () =>
    isMember(node) ? pen.circle(place) : pen.polygon(grown(place, 1.12), 6),
  );
  if (hasCrashed) pen.draw({ stroke: "paper", width: 2 }, () => pen.cross(grown(place, 0.38)));
  else if (isNamed && isMember(node)) {
    const size = Math.min(pen.theme.fontSize, 0.85 * place.radius);
    pen.text(node.name, place, fill === "paper" ? "ink" : "paper", { isOnFill: true, size });
  }

  const colour: Colour = verdict?.wrong ? "falsePositive" : "dead";
  const badge = { x: place.x + 0.8 * place.radius, y: place.y - 0.8 * place.radius, radius: 3 + 0.25 * place.radius };
  if (verdict) {
    const trace = () => (verdict.wrong ? pen.polygon(grown(badge, 1.4), 4) : pen.square(badge));
    pen.draw({ fill: colour, stroke: "panel", width: 1.5 }, trace);
  }

  const line = 1.15 * pen.theme.fontSize;
  const below = { x: place.x, y: place.y + 1.12 * place.radius + 0.9 * line };
  const above = { x: place.x, y: place.y - 1.12 * place.radius - 0.7 * line };
  const peers = recording.nodes.filter((other) => other.role === node.role).length;
  const hasRoom = node.role === "coordinator" ? (layout.regions[0]?.width ?? 0) > NARROWEST_NAMED_REGION : peers <= 2;
  const role = isStandby ? "standby" : hasRoom || peers === 1 ? titleOf(node) : "";
  const isLeader = conditionsAt(node, time).includes("leader");
  if (isLeader) pen.text("★ leader", above, "knows");
  if (isNamed && fault && fault.condition !== "partitioned") pen.text(nameOf(fault), below, "ink");
  else if (role && node.role === "monitor" && !hasCrashed && place.radius > 0.35 * role.length * pen.theme.fontSize)
    pen.text(role, place, "paper", { isOnFill: true });
  else if (role && !isMember(node)) pen.text(role, layout.regions.length ? above : below, "muted");
}

function drawClients(pen: Pen, { recording, layout, time }: Moment) {
  const clients = layout.places.get(CLIENTS);
  if (!clients) return;
  const { x, y, radius } = clients;
  const width = 5.5 * pen.theme.fontSize;
  pen.draw({ fill: "paper", stroke: "request", width: 2 }, () =>
    pen.box(x - width / 2, y - radius, width, 2 * radius, 6),
  );
  pen.text("clients", clients, "ink", { isOnFill: true });
  for (const node of recording.nodes) {
    const standby = layout.places.get(standbyOf(node.name));
    if (!standby) continue;
    const dash = getsRequests(recording, node, time) ? [3, 4] : [];
    pen.draw({ fill: "paper", stroke: "node", width: 1.5, dash }, () => pen.circle(standby));
    pen.text("standby", { x: standby.x, y: standby.y + standby.radius + pen.theme.fontSize }, "muted");
  }
}
