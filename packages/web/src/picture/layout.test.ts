import { describe, expect, test } from "vitest";
import type { Node, Recording } from "../engine/types";
import { layoutOf, MAX_NAMED, shapeOf } from "./layout";

const [WIDTH, HEIGHT] = [280, 260];

function cluster(members: number, others: Node["role"][], has_fixed_links: boolean): Recording {
  const regions = others.filter((role) => role === "coordinator").length;
  const node = (role: Node["role"], number: number): Node => ({
    ...{ name: `${role}${number}`, role, region: regions && role !== "global" ? `r${number % regions}` : undefined },
    ...{ is_detailed: false, states: [], verdicts: [], opinions: [] },
  });
  const nodes = [...Array.from({ length: members }, (_, number) => node("member", number)), ...others.map(node)];
  const nothing = { messages: [], rumours: [], clients: null, message_share: 1, from: 0, until: 1, interval: 1 };
  return { ...nothing, nodes, members, has_fixed_links } as unknown as Recording;
}

describe.each([
  ["star", ["monitor"], true],
  ["star", ["monitor", "monitor", "monitor"], true],
  ["tree", ["coordinator", "coordinator", "coordinator", "global"], true],
  ["disc", [], false],
  ["ring", [], true],
] as const)("a %s with %j", (shape, others, hasFixedLinks) => {
  test.each([3, 13, 14, 60, 500, 5000])("has a place of its own in the picture for each of %d members", (members) => {
    const recording = cluster(members, [...others], hasFixedLinks);
    expect(shapeOf(recording)).toBe(shape);
    const places = [
      ...layoutOf(recording, { width: WIDTH, height: HEIGHT, hasNames: members <= MAX_NAMED }).places.values(),
    ];
    expect(places).toHaveLength(recording.nodes.length);
    const isInside = ({ x, y, radius }: (typeof places)[0]) =>
      radius > 0 && radius <= Math.min(x, y, WIDTH - x, HEIGHT - y);
    expect(places.filter((place) => !isInside(place))).toEqual([]);
    const overlaps = places.filter((one, index) =>
      places.some(
        (other, before) => before < index && Math.hypot(one.x - other.x, one.y - other.y) < one.radius + other.radius,
      ),
    );
    expect(overlaps).toEqual([]);
  });
});
