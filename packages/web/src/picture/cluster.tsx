// What really happens: a small cluster as a ring with its messages, and a large one as a grid.

import { CONDITIONS } from "report-charts";
import type { Node, Recording } from "../engine/types";
import { beliefAt, conditionsAt, countKnowing, faultAt, nameOf } from "./moment";

const SIZE = 300;
const CENTRE = SIZE / 2;
const MAX_IN_RING = 13;

interface Props {
  recording: Recording;
  time: number;
  /** How long a dot travels. Real messages are too fast to be seen. */
  travel: number;
  selected: string;
  onSelect(name: string): void;
}

interface Point {
  x: number;
  y: number;
}

export function Cluster(props: Props) {
  const select = ({ target }: Event) => {
    const name = (target as Element).closest("[data-node]")?.getAttribute("data-node");
    if (name) props.onSelect(name);
  };
  const isRing = props.recording.nodes.length <= MAX_IN_RING && props.recording.nodes.every((node) => node.is_detailed);
  return (
    <svg class="cluster" viewBox={`0 0 ${SIZE} ${SIZE}`} role="img" aria-label={describe(props)} onPointerDown={select}>
      {isRing ? <Ring {...props} /> : <Grid {...props} />}
    </svg>
  );
}

function describe({ recording, time }: Props): string {
  const facts = recording.nodes.flatMap((node) => conditionsAt(node, time).map((state) => `${node.name}: ${state}`));
  return facts.slice(0, MAX_IN_RING).join(", ") || "All nodes are up.";
}

function Ring({ recording: { nodes, messages }, time, travel, selected }: Props) {
  const monitors = nodes.filter((node) => !node.is_member);
  const around = monitors.length === 1 ? nodes.filter((node) => node.is_member) : nodes;
  const angleOf = (node: Node) => (2 * Math.PI * around.indexOf(node)) / around.length - Math.PI / 2;
  const at = (angle: number, radius: number) => ({
    x: CENTRE + radius * Math.cos(angle),
    y: CENTRE + radius * Math.sin(angle),
  });
  const isCutOff = (node: Node) => conditionsAt(node, time).includes("partitioned");
  const place = (node: Node) => at(angleOf(node), around.includes(node) ? (isCutOff(node) ? 116 : 102) : 0);
  const places = new Map(nodes.map((node) => [node.name, place(node)]));

  /** The wall between a node that is cut off and the others. Neighbours share theirs. */
  const wall = (node: Node, index: number) => {
    const half = Math.min(Math.PI / around.length, 0.7);
    const side = (direction: number) => {
      const neighbour = around.at((index + direction) % around.length) as Node;
      const radii = isCutOff(neighbour) && neighbour !== node ? [68] : [145, 68];
      return radii.map((radius) => at(angleOf(node) + direction * half, radius));
    };
    return [...side(-1), at(angleOf(node), 68), ...side(1).reverse()].map(({ x, y }) => `${x},${y}`).join(" ");
  };

  const dots = messages.flatMap(({ from, to, sent, is_lost }) => {
    const [start, end, share] = [places.get(from), places.get(to), (time - sent) / travel];
    if (!start || !end || share < 0 || share > 1) return [];
    const way = is_lost ? Math.min(share, 0.4) : share;
    const point = { x: start.x + (end.x - start.x) * way, y: start.y + (end.y - start.y) * way };
    return [way < share ? <Cross at={point} size={4} /> : <circle class="message" cx={point.x} cy={point.y} r={4} />];
  });

  return (
    <>
      {around.map((node, index) => isCutOff(node) && <polyline class="wall" points={wall(node, index)} />)}
      {dots}
      {nodes.map((node) => {
        const [{ x, y }, fault] = [place(node), faultAt(node, time)];
        const radius = nodes.length > 9 ? 17 : 21;
        const notes = [fault && nameOf(fault), monitors.length === 1 && !node.is_member && "monitor"];
        return (
          <g data-node={node.name} transform={`translate(${x} ${y})`}>
            {node.name === selected && <circle class="selection" r={radius + 5} />}
            <circle class="node" r={radius} fill={fault ? CONDITIONS[fault.condition].fill() : "var(--paper)"} />
            {fault && <rect class="plate" x={-13} y={-8} width={26} height={16} rx={8} />}
            <text class="label name" y={4}>
              {node.name}
            </text>
            <text class="label" y={radius + 16}>
              {notes.find(Boolean)}
            </text>
            {conditionsAt(node, time).includes("leader") && (
              <text class="label leader" y={-radius - 7}>
                ★ leader
              </text>
            )}
          </g>
        );
      })}
    </>
  );
}

function Cross({ at: { x, y }, size }: { at: Point; size: number }) {
  const way = 2 * size;
  return <path class="cross" d={`M${x - size} ${y - size}l${way} ${way}m0 ${-way}l${-way} ${way}`} />;
}

/** The dots show who knows of the latest crash, and the lines who told whom. */
function Grid({ recording: { nodes, rumours }, time, selected }: Props) {
  const columns = Math.ceil(Math.sqrt(nodes.length));
  const step = (SIZE - 24) / columns;
  const place = (index: number) => ({
    x: 12 + ((index % columns) + 0.5) * step,
    y: (Math.floor(index / columns) + 0.5) * step,
  });
  const places = new Map(nodes.map((node, index) => [node.name, place(index)]));
  const crashTime = (node: Node) =>
    node.states.findLast((state) => state.condition === "crashed" && state.from <= time)?.from ?? -1;
  const [subject] = nodes
    .filter((node) => node.is_detailed && crashTime(node) >= 0)
    .sort((one, other) => crashTime(other) - crashTime(one));
  const told = rumours.filter((rumour) => rumour.subject === subject?.name && rumour.at <= time);
  const size = Math.min(9, step * 0.32);
  return (
    <>
      {told.map(({ from, to }) => (
        <line
          class="rumour"
          x1={places.get(from)?.x}
          y1={places.get(from)?.y}
          x2={places.get(to)?.x}
          y2={places.get(to)?.y}
        />
      ))}
      {nodes.map((node, index) => {
        const [{ x, y }, fault] = [place(index), faultAt(node, time)?.condition];
        const belief = subject ? beliefAt(subject, time, node.name) : "alive";
        return (
          <g data-node={node.name}>
            {node.name === selected && <circle class="selection" cx={x} cy={y} r={size + 3} />}
            {belief === "dead" && !fault ? (
              <rect class="knows" x={x - size} y={y - size} width={2 * size} height={2 * size} />
            ) : (
              <circle
                class={`node ${belief}`}
                cx={x}
                cy={y}
                r={size}
                fill={fault && fault !== "crashed" ? CONDITIONS[fault].fill() : "var(--paper)"}
              />
            )}
            {fault === "crashed" && <Cross at={{ x, y }} size={size} />}
          </g>
        );
      })}
      <text class="label" x={CENTRE} y={SIZE - 6}>
        {subject ? (
          <>
            × {subject.name} has crashed, <tspan class="knows">■</tspan> known to {countKnowing(subject, time)}
          </>
        ) : (
          `${nodes.length} nodes`
        )}
      </text>
    </>
  );
}
