// Draws what changes in every frame: messages, timeouts, requests and backlogs.

import type { Message } from "../engine/types";
import { formatDuration } from "../parts/words";
import { CLIENTS, type Place, type Point, someOf, standbyOf } from "./layout";
import { conditionsAt, faultAt, getsRequests, isMember, waitAt } from "./moment";
import type { Pen } from "./pen";
import type { Moment } from "./structure";

/** The kinds of messages that ask for a reply. */
export const PROBES = ["request", "ping", "ping-req", "tcp_ping"];
/** A lost message gets this far. */
const LOST_AFTER = 0.5;
/** More lines would hide the nodes. */
const MAX_FLOWS = 16;
/** How many pixels requests move in the time that a message travels. */
const FLOW_SPEED = 14;

/** `travel` is how long a message is seen. Real ones are too fast for that. */
export function drawMotion(pen: Pen, moment: Moment, travel: number) {
  drawRequests(pen, moment, travel);
  drawMessages(pen, moment, travel);
  if (!moment.hasNames) return;
  drawTimeouts(pen, moment);
  drawBacklogs(pen, moment);
}

/** The point at a share of the way between the edges of two places, and this many pixels to the right of that way. */
function along(from: Place, to: Place, share: number, aside = 0): Point {
  const length = Math.hypot(to.x - from.x, to.y - from.y) || 1;
  const [x, y] = [(to.x - from.x) / length, (to.y - from.y) / length];
  const way = from.radius + share * Math.max(0, length - from.radius - to.radius);
  return { x: from.x + x * way - y * aside, y: from.y + y * way + x * aside };
}

/** A message arrives at its true time, so it sets out early. A probe must also arrive before its reply sets out. */
function shareOfWay({ sent, at, kind, is_lost }: Message, time: number, travel: number, interval: number): number {
  const arrival = Math.min(is_lost ? sent : at, sent + interval);
  const duration = Math.max(travel, arrival - sent);
  const lead = PROBES.includes(kind) ? duration - (arrival - sent) : 0;
  return 1 - (arrival - lead - time) / duration;
}

/** Heartbeats are comets, and probes are arrowheads. So even a still picture shows who sends to whom. */
function drawMessages(pen: Pen, { recording, layout, time, hasNames }: Moment, travel: number) {
  const size = hasNames ? 0.33 * pen.theme.fontSize : 0.16 * pen.theme.fontSize;
  for (const message of recording.messages) {
    const share = shareOfWay(message, time, travel, recording.interval);
    if (share < 0 || share > 1) continue;
    const [from, to] = [layout.places.get(message.from), layout.places.get(message.to)];
    if (!from || !to) continue;
    const head = { ...along(from, to, message.is_lost ? Math.min(share, LOST_AFTER) : share), radius: size };
    const behind = (pixels: number, aside: number) => {
      const length = Math.max(1, Math.hypot(to.x - from.x, to.y - from.y) - from.radius - to.radius);
      return along(from, to, Math.max(0, share - pixels / length), aside);
    };
    if (message.is_lost && share > LOST_AFTER) pen.draw({ stroke: "ink", width: 1.5 }, () => pen.cross(head));
    else if (PROBES.includes(message.kind)) {
      const [back, wide] = [2.2 * size + 2, size + 1.5];
      pen.draw({ stroke: "ink", width: 1.5 }, () => pen.line(behind(back, -wide), head, behind(back, wide)));
    } else {
      pen.draw({ fill: "heartbeat", opacity: 0.35 }, () =>
        pen.line(behind(0, -size), behind(8 * size, 0), behind(0, size)),
      );
      pen.draw({ fill: "heartbeat" }, () => pen.circle(head));
    }
  }
}

/** The ring of a node runs down until its deadline. With several observers, it is that of the one that gives up first. */
function drawTimeouts(pen: Pen, { recording, layout, time, standbys }: Moment) {
  const absent = recording.nodes.filter((node) => conditionsAt(node, time).includes("crashed")).map(({ name }) => name);
  const latest = new Map<string, { subject: string; share: number }>();
  for (const { observer, subject, at, deadline } of recording.heartbeats) {
    if (at > time) break;
    if (absent.includes(observer) || standbys.includes(observer)) continue;
    latest.set(`${observer} ${subject}`, { subject, share: (deadline - time) / (deadline - at) });
  }
  for (const [name, place] of layout.places) {
    const shares = [...latest.values()].filter(({ subject }) => subject === name).map(({ share }) => share);
    if (shares.length === 0) continue;
    const width = 2 + 0.08 * place.radius;
    const [ring, share] = [{ ...place, radius: place.radius + width + 0.5 }, Math.min(...shares)];
    if (share > 0) pen.draw({ stroke: "heartbeat", width }, () => pen.arc(ring, share));
  }
}

/** Requests are rates, so they are drawn as flows. The fewer nodes get them, the wider each flow is. */
function drawRequests(pen: Pen, { recording, layout, time }: Moment, travel: number) {
  const clients = layout.places.get(CLIENTS);
  if (!clients) return;
  const flows = recording.nodes.filter(isMember).flatMap((node) => {
    const isUsed = getsRequests(recording, node, time);
    const place = layout.places.get(isUsed ? node.name : standbyOf(node.name));
    const fault = isUsed ? faultAt(node, time)?.condition : undefined;
    return place ? [{ place, fails: fault === "crashed" || fault === "partitioned" }] : [];
  });
  const shown = someOf(flows, MAX_FLOWS);
  const width = 2 + 6 / shown.length;
  const dashOffset = (FLOW_SPEED * time) / travel;
  for (const { place, fails } of shown) {
    const [start, end] = [along(clients, place, 0.12), along(clients, place, fails ? 0.62 : 0.85)];
    pen.draw({ stroke: "request", width, dash: [0.1, 1.8 * width], dashOffset }, () => pen.line(start, end));
    if (fails) pen.draw({ stroke: "ink", width: 2 }, () => pen.cross({ ...along(clients, place, 0.72), radius: 5 }));
  }
}

/** A bar beside each node, as high as the wait in its backlog. */
function drawBacklogs(pen: Pen, { recording, layout, time }: Moment) {
  /** A shorter wait would be drawn as nothing. */
  const SHORTEST_WAIT_S = 0.05;
  const longest = Math.max(recording.interval, ...recording.nodes.flatMap((node) => node.waits ?? []));
  for (const node of recording.nodes.filter((node) => node.waits)) {
    const [{ x, y, radius }, wait] = [layout.places.get(node.name) as Place, waitAt(recording, node, time)];
    const [left, width, height] = [x - 2.3 * radius, 0.5 * radius, 2.4 * radius];
    const bar = (share: number) => () => pen.box(left, y + height * (0.5 - share), width, height * share, 2);
    pen.draw({ fill: "line" }, bar(1));
    pen.draw({ fill: "request" }, bar(wait / longest));
    const below = { x: left - width, y: y + height / 2 + 0.7 * pen.theme.fontSize };
    if (wait > SHORTEST_WAIT_S) pen.text(formatDuration(wait, 2), below, "ink");
  }
}
