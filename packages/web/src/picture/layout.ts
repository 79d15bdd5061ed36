// Where the nodes of a cluster are drawn. The shape follows from its structure, and never from its size.

import type { Node, Recording } from "../engine/types";
import { isEverCutOff, isMember } from "./moment";

export interface Point {
  x: number;
  y: number;
}

export interface Place extends Point {
  radius: number;
}

export interface Box extends Point {
  width: number;
  height: number;
}

/** The room for a cluster. */
export interface Frame extends Box {
  /** Whether members are drawn large, with their names and their timeouts. */
  hasNames: boolean;
}

export type Shape = "star" | "tree" | "disc" | "ring";

export interface Layout {
  /** By the names of the nodes, of `CLIENTS`, and of `standbyOf` each member. */
  places: Map<string, Place>;
  /** The pairs of nodes that always talk to each other. A large cluster has only some of them. */
  links: [string, string][];
  regions: Box[];
}

export const CLIENTS = "clients";
export const standbyOf = (name: string) => `standby of ${name}`;

/** Up to this number, members are large enough for their names. */
export const MAX_NAMED = 13;
/** More links would merge into one area. */
const MAX_LINKS = 72;
/** Members closer than this many pixels fill a band instead of a circle. */
const MIN_DISTANCE = 11;
/** The radius of a node as a share of the distance to its neighbours. */
const FILLING = 0.33;
/** The largest radius of a node, as a share of the shorter side. */
const LARGEST = 0.07;
/** A member without a name has at most this share of it. */
const LARGEST_WITHOUT_NAME = 0.45;
/** A small circle becomes this much wider if there is room. That leaves more way for its messages. */
const MAX_STRETCH = 1.55;
/** The band of a star leaves this share of its radius to the monitors and their messages. */
const HOLE = 0.58;
/** Points that follow each other at this angle fill a disc evenly, like the seeds of a sunflower. */
const GOLDEN_ANGLE = Math.PI * (3 - Math.sqrt(5));
/** The share of the height that clients take. */
const CLIENTS_HEIGHT = 0.2;

export function shapeOf({ nodes, has_fixed_links }: Recording): Shape {
  if (nodes.some((node) => node.role === "coordinator")) return "tree";
  if (nodes.some((node) => node.role === "monitor")) return "star";
  return has_fixed_links ? "ring" : "disc";
}

const SHAPES = { star, tree, disc, ring };

/** `subject` is the node whose crash is the news. A disc has it in its centre. */
export function layoutOf(recording: Recording, frame: Omit<Frame, "x" | "y">, subject?: Node): Layout {
  const { width, height } = frame;
  const top = recording.clients ? CLIENTS_HEIGHT * height : 0;
  const layout = SHAPES[shapeOf(recording)](recording, { ...frame, x: 0, y: top, height: height - top }, subject);
  if (recording.clients) layout.places.set(CLIENTS, { x: width / 2, y: 0.4 * top, radius: 0.28 * top });
  return layout;
}

const centreOf = ({ x, y, width, height }: Box): Point => ({ x: x + width / 2, y: y + height / 2 });
const largestIn = ({ width, height }: Box) => LARGEST * Math.min(width, height);
const largestMemberIn = (frame: Frame) => (frame.hasNames ? 1 : LARGEST_WITHOUT_NAME) * largestIn(frame);

/** Those that a partition cuts off come last, so that one wall can enclose them. */
function membersOf({ nodes }: Recording): Node[] {
  return nodes.filter(isMember).sort((one, other) => Number(isEverCutOff(one)) - Number(isEverCutOff(other)));
}

/** At most `count` items, evenly spread. */
export function someOf<T>(items: T[], count: number): T[] {
  const step = Math.max(1, items.length / count);
  return items.filter((_, index) => index % step < 1);
}

function placesOf(nodes: Node[], places: Place[]): [string, Place][] {
  return nodes.map((node, index) => [node.name, places[index] as Place]);
}

function row(count: number, { x, width }: Box, y: number, largest: number): Place[] {
  const radius = Math.min(largest, (FILLING * width) / count);
  return Array.from({ length: count }, (_, index) => ({ x: x + ((index + 0.5) * width) / count, y, radius }));
}

/** Fills a disc from the inside out, except for a hole with this share of its radius. */
function sunflower(count: number, box: Frame, hole: number): Place[] {
  const [centre, outer] = [centreOf(box), Math.min(box.width, box.height) / 2];
  const distance = outer * Math.sqrt((Math.PI * (1 - hole ** 2)) / count);
  const radius = Math.min(largestMemberIn(box), FILLING * 0.85 * distance);
  return Array.from({ length: count }, (_, index) => {
    // The first place is the centre itself, so all others keep a little more distance.
    const filled = index === 0 ? 0 : (index + 0.7) / count;
    const length = (outer - radius - 6) * Math.sqrt(hole ** 2 + (1 - hole ** 2) * filled);
    const angle = index * GOLDEN_ANGLE;
    return { x: centre.x + length * Math.sin(angle), y: centre.y - length * Math.cos(angle), radius };
  });
}

/** Places around the centre, clockwise from the top. */
function circle(count: number, box: Frame): Place[] {
  const [centre, outer] = [centreOf(box), Math.min(box.width, box.height) / 2];
  const distance = (2 * Math.PI * outer) / count;
  if (distance < MIN_DISTANCE) {
    const angleOf = ({ x, y }: Point) => Math.atan2(centre.x - x, y - centre.y);
    return sunflower(count, box, HOLE).sort((one, other) => angleOf(one) - angleOf(other));
  }
  const radius = Math.min(largestMemberIn(box), FILLING * 0.7 * distance);
  // A node with a name also has a note below it.
  const margin = radius + (box.hasNames ? 24 : 8);
  const across = Math.min(box.width / 2, box.hasNames ? MAX_STRETCH * outer : outer) - margin;
  return Array.from({ length: count }, (_, index) => {
    // No node is right below the centre, where the name of a monitor is.
    const angle = (2 * Math.PI * (index + (count % 2 ? 0 : 0.5))) / count;
    return { x: centre.x + across * Math.sin(angle), y: centre.y - (outer - margin) * Math.cos(angle), radius };
  });
}

/** The area of a monitor grows with its messages, as far as the room allows. */
function sizeByLoad({ messages, message_share, nodes, from, until, interval }: Recording, box: Frame) {
  /** A monitor that handles this many messages in an interval has the full size. */
  const FULL_LOAD = 10_000;
  // Only the messages of these nodes are a sample. All others are recorded in full.
  const sampled = new Set(nodes.filter((node) => isMember(node) && !node.is_detailed).map((node) => node.name));
  const loads = new Map<string, number>();
  for (const message of messages) {
    const weight = sampled.has(message.from) || sampled.has(message.to) ? 1 / message_share : 1;
    for (const name of [message.from, message.to]) loads.set(name, (loads.get(name) ?? 0) + weight);
  }
  return (node: Node) => {
    const share = ((loads.get(node.name) ?? 0) * interval) / (until - from) / FULL_LOAD;
    return largestIn(box) * (0.35 + 1.75 * Math.cbrt(Math.min(1, share)));
  };
}

function star(recording: Recording, box: Frame): Layout {
  const [members, monitors] = [membersOf(recording), recording.nodes.filter((node) => !isMember(node))];
  const linked = someOf(members, MAX_LINKS);
  const links = someOf(monitors, MAX_NAMED).flatMap(({ name }) =>
    linked.map((one): [string, string] => [one.name, name]),
  );
  const [centre, largest] = [centreOf(box), largestIn(box)];
  // A few members stand in a row between their clients and their monitor.
  if (recording.clients && box.hasNames) {
    const names = members.flatMap(({ name }) => (recording.clients?.has_standbys ? [name, standbyOf(name)] : [name]));
    const inRow = row(names.length, box, box.y + 0.3 * box.height, largest);
    const below = placesOf(monitors, row(monitors.length, box, box.y + 0.8 * box.height, largest));
    const above = names.map((name, index): [string, Place] => [name, inRow[index] as Place]);
    return { places: new Map([...above, ...below]), links, regions: [] };
  }
  if (members.length === 1 && monitors.length === 1) {
    const radius = Math.min(box.height / 5, box.width / 9);
    return { places: new Map(placesOf([...members, ...monitors], row(2, box, centre.y, radius))), links, regions: [] };
  }
  const hole = 0.8 * HOLE * Math.min(box.width, box.height);
  const size = box.hasNames ? () => largest : sizeByLoad(recording, box);
  const inside = row(monitors.length, { ...box, x: centre.x - hole / 2, width: hole }, centre.y, hole).map(
    (place, index) => ({ ...place, radius: Math.min(1.2 * place.radius, size(monitors[index] as Node)) }),
  );
  const places = [...placesOf(members, circle(members.length, box)), ...placesOf(monitors, inside)];
  return { places: new Map(places), links, regions: [] };
}

/** Fills a box row by row, with this distance between the places. */
function grid(count: number, box: Box, distance: number, radius: number): Place[] {
  const columns = Math.min(count, Math.max(1, Math.floor(box.width / distance)));
  const height = Math.min(1.3 * distance, box.height / Math.ceil(count / columns));
  return Array.from({ length: count }, (_, index) => ({
    x: box.x + (((index % columns) + 0.5) * box.width) / columns,
    y: box.y + (Math.floor(index / columns) + 0.5) * height,
    radius,
  }));
}

/** The global monitors at the top, the coordinators below them, and each region below its coordinators. */
function tree(recording: Recording, box: Frame): Layout {
  /** The heights of the three levels, and the share of its width that a region leaves to its neighbours. */
  const [GLOBALS, COORDINATORS, MEMBERS, GAP] = [0.14, 0.4, 0.54, 0.22];
  const withRole = (role: Node["role"]) => recording.nodes.filter((node) => node.role === role);
  const [globals, coordinators, members] = [withRole("global"), withRole("coordinator"), membersOf(recording)];
  const names = [...new Set(coordinators.map((node) => node.region))];
  const [width, height] = [box.width / names.length, (0.97 - MEMBERS) * box.height];
  const gap = Math.min(GAP * width, 20);
  const membersIn = (region?: string) => members.filter((node) => node.region === region);
  const most = Math.max(...names.map((name) => membersIn(name).length));
  const distance = Math.min(0.9 * Math.sqrt(((width - gap) * height) / most), width - gap);
  const radius = Math.min(largestMemberIn(box), FILLING * distance);
  const size = box.hasNames ? () => 0.8 * largestIn(box) : sizeByLoad(recording, box);
  const level = (nodes: Node[], within: Box, share: number) =>
    nodes.map((node, index): [string, Place] => {
      const places = row(nodes.length, within, box.y + share * box.height, size(node));
      return [node.name, places[index] as Place];
    });

  const layout: Layout = { places: new Map(level(globals, box, GLOBALS)), links: [], regions: [] };
  names.forEach((name, index) => {
    const column = { ...box, x: box.x + index * width, width };
    const region = { x: column.x + gap / 2, y: box.y + MEMBERS * box.height, width: width - gap, height };
    const [own, watchers] = [membersIn(name), coordinators.filter((node) => node.region === name)];
    const places = [
      ...placesOf(own, grid(own.length, region, distance, radius)),
      ...level(watchers, column, COORDINATORS),
    ];
    for (const [node, place] of places) layout.places.set(node, place);
    const partners = [...globals, ...someOf(own, Math.ceil(MAX_LINKS / names.length))];
    for (const watcher of watchers)
      layout.links.push(...partners.map((one): [string, string] => [one.name, watcher.name]));
    layout.regions.push(region);
  });
  return layout;
}

/** The links are those on which messages were recorded. */
function ring(recording: Recording, box: Frame): Layout {
  const members = recording.nodes.filter(isMember);
  const pairs = new Set(recording.messages.map(({ from, to }) => [from, to].sort().join(" ")));
  const links = someOf([...pairs], 4 * MAX_LINKS).map((pair) => pair.split(" ") as [string, string]);
  return { places: new Map(placesOf(members, circle(members.length, box))), links, regions: [] };
}

/**
 * Nodes that choose their partners at random have no neighbours, so any order is as true as another. Here, those that learn
 * of the crash first are nearest to it, and each is near the node that told it. Thus the news spreads as a wave.
 */
function disc(recording: Recording, box: Frame, subject?: Node): Layout {
  const members = membersOf(recording);
  // Smaller nodes leave room for the lines between them.
  const shrink = recording.rumours.length > 0 && !box.hasNames ? 0.7 : 1;
  const all = sunflower(members.length, box, 0).map((place) => ({ ...place, radius: shrink * place.radius }));
  // A node with a name must stay in its place.
  if (box.hasNames) return { places: new Map(placesOf(members, all)), links: [], regions: [] };

  const knowsSince = new Map(subject?.opinions.filter((one) => one.dead).map((one) => [one.observer, one.from]));
  const timeOf = (node: Node) => (node === subject ? -1 : (knowsSince.get(node.name) ?? recording.until));
  const told = recording.rumours.filter((rumour) => rumour.subject === subject?.name);
  const tellers = new Map(told.map(({ from, to }) => [to, from]));
  const places = new Map<string, Place>();
  const fill = (nodes: Node[], free: Place[]) => {
    // So many places are about one ring of the disc.
    const choices = Math.ceil(2.5 * Math.sqrt(members.length));
    for (const node of nodes.toSorted((one, other) => timeOf(one) - timeOf(other))) {
      const teller = places.get(tellers.get(node.name) ?? "");
      const distances = teller ? free.slice(0, choices).map(({ x, y }) => Math.hypot(x - teller.x, y - teller.y)) : [0];
      places.set(node.name, free.splice(distances.indexOf(Math.min(...distances)), 1)[0] as Place);
    }
  };
  const cutOff = members.filter(isEverCutOff);
  const left = new Set(all.toSorted((one, other) => one.x - other.x).slice(0, cutOff.length));
  fill(cutOff, [...left]);
  fill(
    members.filter((node) => !isEverCutOff(node)),
    all.filter((place) => !left.has(place)),
  );
  return { places, links: [], regions: [] };
}
