// What really happens: a cluster of any size on a canvas, drawn by its structure.

import { useLayoutEffect, useMemo, useRef } from "preact/hooks";
import type { Recording } from "../engine/types";
import type { MarkName } from "../parts/marks";
import { DARK, useMedia, useSize } from "../parts/screen";
import { formatCount } from "../parts/words";
import { layoutOf, MAX_NAMED, type Shape, shapeOf } from "./layout";
import { conditionsAt, isMember, standbysAt, subjectOfNews, verdictAt } from "./moment";
import { drawMotion, PROBES } from "./motion";
import { Pen, themeOf } from "./pen";
import { changesOf, drawStructure, showsNews } from "./structure";

const SHAPE_NAMES: Record<Shape, string> = {
  star: "around their monitor",
  tree: "in regions, below their coordinators",
  disc: "that talk to each other at random",
  ring: "that watch each other",
};

interface Props {
  recording: Recording;
  time: number;
  /** How long a message is seen, in simulated seconds. */
  travel: number;
  /** Without names, a cluster looks the same at any size. */
  allowsNames?: boolean;
  selected?: string;
  onSelect?(name: string): void;
}

export function Cluster({ recording, time, travel, allowsNames = true, selected, onSelect }: Props) {
  const hasNames = allowsNames && recording.members <= MAX_NAMED;
  const [ref, { width, height }] = useSize<HTMLDivElement>();
  const [structure, motion] = [useRef<HTMLCanvasElement>(null), useRef<HTMLCanvasElement>(null)];
  const isDark = useMedia(DARK);
  const theme = useMemo(() => (width && ref.current ? themeOf(ref.current) : undefined), [isDark, width]);
  const subject = subjectOfNews(recording, time);
  const zoom = theme?.zoom ?? 1;
  const layout = useMemo(
    () => layoutOf(recording, { width: width / zoom, height: height / zoom, hasNames }, subject),
    [recording, width, height, zoom, hasNames, subject],
  );
  const moment = { recording, layout, time, subject, hasNames, selected, standbys: standbysAt(recording, time) };

  const clear = (canvas: HTMLCanvasElement | null) => {
    const context = canvas?.getContext("2d");
    if (!canvas || !context || !theme) return undefined;
    const size = { width: Math.round(width * devicePixelRatio), height: Math.round(height * devicePixelRatio) };
    if (canvas.width !== size.width || canvas.height !== size.height) Object.assign(canvas, size);
    context.setTransform(zoom * devicePixelRatio, 0, 0, zoom * devicePixelRatio, 0, 0);
    context.clearRect(0, 0, width, height);
    return new Pen(context, theme);
  };
  // Thousands of nodes take too long to be drawn in every frame. So they have a canvas of their own.
  const changes = useMemo(() => changesOf(recording), [recording]);
  const nextChange = changes.find((change) => change > time);
  useLayoutEffect(() => {
    const pen = clear(structure.current);
    if (pen) drawStructure(pen, moment);
  }, [layout, theme, nextChange, selected, moment.standbys.join()]);
  useLayoutEffect(() => {
    const pen = clear(motion.current);
    if (pen) drawMotion(pen, moment, travel);
  });

  const selectNearest = ({ offsetX, offsetY }: PointerEvent) => {
    const distanceOf = (name: string) => {
      const { x = 0, y = 0 } = layout.places.get(name) ?? {};
      return Math.hypot(zoom * x - offsetX, zoom * y - offsetY);
    };
    const names = recording.nodes.map(({ name }) => name);
    onSelect?.(names.reduce((nearest, name) => (distanceOf(name) < distanceOf(nearest) ? name : nearest)));
  };
  const label = useMemo(() => describe(recording, time), [recording, nextChange]);
  return (
    <div ref={ref} class="cluster" role="img" aria-label={label} onPointerDown={onSelect && selectNearest}>
      <canvas ref={structure} />
      <canvas ref={motion} />
    </div>
  );
}

function describe(recording: Recording, time: number): string {
  const facts = recording.nodes.flatMap((node) => {
    const words = [...conditionsAt(node, time), ...(verdictAt(node, time) ? ["declared dead"] : [])];
    return words.length ? [`${node.name}: ${words.join(", ")}.`] : [];
  });
  const state = facts.slice(0, MAX_NAMED).join(" ") || "All are up.";
  return `Nodes ${SHAPE_NAMES[shapeOf(recording)]}: ${formatCount(recording.members)}. ${state}`;
}

/** The marks that occur in some recordings. */
export function clusterMarks(recordings: Recording[], allowsNames = true): MarkName[] {
  const hasNames = allowsNames && recordings.every(({ members }) => members <= MAX_NAMED);
  const nodes = recordings.flatMap((recording) => recording.nodes);
  const has = (condition: string) => nodes.some(({ states }) => states.some((state) => state.condition === condition));
  const hasVerdict = (wrong: boolean) => nodes.some(({ verdicts }) => verdicts.some((one) => one.wrong === wrong));
  const marks: [MarkName, boolean][] = [
    [
      recordings.every((recording) => recording.has_fixed_links) ? "heartbeat" : "message",
      recordings.some(({ messages }) => messages.length > 0),
    ],
    ["lost message", recordings.some(({ messages }) => messages.some((message) => message.is_lost))],
    ["probe", recordings.some(({ messages }) => messages.some(({ kind }) => PROBES.includes(kind)))],
    ["timeout", hasNames && recordings.some(({ heartbeats }) => heartbeats.length > 0)],
    ["requests", recordings.some((recording) => recording.clients)],
    ["backlog", nodes.some((node) => node.waits)],
    ["crashed", has("crashed")],
    ["paused", has("paused")],
    ["cut off", has("partitioned")],
    ["knows of the crash", has("crashed") && recordings.some((recording) => showsNews(recording, hasNames))],
    ["declared dead", hasVerdict(false)],
    ["false positive", hasVerdict(true)],
  ];
  return marks.filter(([, occurs]) => occurs).map(([name]) => name);
}

/** Says so if the picture is only a sample. */
export function SampleNote({ recording: { nodes, members, message_share, metrics } }: { recording: Recording }) {
  const listed = useMemo(() => nodes.filter(isMember).length, [nodes]);
  const notes = [
    listed < members && `${formatCount(listed)} of ${formatCount(members)} nodes`,
    message_share < 1 &&
      (listed < members ? "some messages" : `${Number((100 * message_share).toPrecision(1))} % of the messages`),
    metrics.followed_nodes && `verdicts estimated from ${formatCount(metrics.followed_nodes)} nodes`,
  ].filter(Boolean);
  return <p class="sample">{notes.length > 0 && `Shown: ${notes.join(", ")}`}</p>;
}
