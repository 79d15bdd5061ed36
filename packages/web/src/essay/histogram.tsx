// The gaps between heartbeats fall into a histogram, and the timeout cuts off its tail.

import { useMemo } from "preact/hooks";
import type { Recording } from "../engine/types";
import { useSize } from "../parts/screen";
import { formatCount } from "../parts/words";
import { gapsOf, isTooLong, type Silence } from "../picture/moment";
import { duration } from "./figure";
import { Meter } from "./meter";

/** All shapes share one axis. Longer gaps fall into its last bar. */
const LONGEST_S = 6;
const BARS_PER_S = 10;
const BARS = LONGEST_S * BARS_PER_S + 1;
/** The room for the labels, in pixels. */
const MARGIN = { left: 40, right: 18, top: 30, bottom: 42 };
const HANDLE = { width: 132, height: 24 };
/** A logarithmic axis has no zero. It begins here, so that a single gap has a bar. */
const LOWEST_COUNT = 0.5;
const COUNT_TICKS = [1, 10, 100, 1000];
/** A gap is seen to fall for this many real seconds. */
const FALL_S = 0.5;
/** The meter is full if this share of the gaps is too long. */
const MANY_TOO_LONG = 0.17;

const lengthOf = ({ from, until }: Silence) => Math.min(until - from, (BARS - 0.5) / BARS_PER_S);
const barOf = (gap: Silence) => Math.floor(lengthOf(gap) * BARS_PER_S);

function countsOf(gaps: Silence[]): number[] {
  const counts = new Array<number>(BARS).fill(0);
  for (const bar of gaps.map(barOf)) counts[bar] = (counts[bar] ?? 0) + 1;
  return counts;
}

interface Props {
  recording: Recording;
  time: number;
  speed: number;
  /** The mean detection time, if it is to be shown. */
  detection?: number;
  /** Without it, the reader cannot move the timeout. */
  onDrag?(seconds: number): void;
}

export function Histogram({ recording, time, speed, detection, onDrag }: Props) {
  const [ref, { width, height }] = useSize<HTMLDivElement>();
  const gaps = useMemo(() => gapsOf(recording), [recording]);
  const landed = gaps.filter(({ until }) => until <= time);
  const [counts, tooLong] = [countsOf(landed), landed.filter(isTooLong)];
  const { at = 0, deadline = 0 } =
    recording.heartbeats.findLast(({ at }) => at <= time) ?? recording.heartbeats[0] ?? {};
  const timeout = deadline - at;

  const [barWidth, base] = [(width - MARGIN.left - MARGIN.right) / BARS, height - MARGIN.bottom];
  const x = (seconds: number) => MARGIN.left + Math.min(BARS, seconds * BARS_PER_S) * barWidth;
  const steps = (count: number) => Math.log(Math.max(1, count / LOWEST_COUNT));
  const y = (count: number) => base - (steps(count) / steps(gaps.length)) * (base - MARGIN.top);
  const bars = (counts: number[]) =>
    counts.map((count, bar) => `M${x(bar / BARS_PER_S) + 0.5} ${base}V${y(count)}h${barWidth - 1}V${base}Z`).join("");

  /** A gap lands at its true time, so it sets out early. */
  const drop = (gap: Silence) => {
    const way = 1 - (gap.until - time) / Math.min(FALL_S * speed, gap.until);
    if (way <= 0 || way >= 1) return null;
    const cy = MARGIN.top + way ** 2 * (y(counts[barOf(gap)] ?? 0) - MARGIN.top);
    return <circle class={isTooLong(gap) ? "too-long" : "in-time"} cx={x(lengthOf(gap))} cy={cy} r={3} />;
  };

  const drag = ({ buttons, clientX }: PointerEvent) => {
    const box = ref.current?.getBoundingClientRect();
    // A slide is zoomed, so the pixels of the screen are not those of the drawing.
    if (box && buttons) onDrag?.((((clientX - box.left) / box.width) * width - MARGIN.left) / barWidth / BARS_PER_S);
  };
  const handleAt = Math.min(x(timeout), width - HANDLE.width / 2);
  const label = `${landed.length} gaps between heartbeats, of which ${tooLong.length} exceed the timeout`;
  return (
    <>
      <div
        ref={ref}
        class={`histogram ${onDrag ? "draggable" : ""}`}
        role="img"
        aria-label={label}
        onPointerDown={(event) => {
          event.currentTarget.setPointerCapture(event.pointerId);
          drag(event);
        }}
        onPointerMove={drag}
      >
        {width > 0 && (
          <svg width={width} height={height} aria-hidden="true">
            <path class="tail" d={`M${x(timeout)} ${MARGIN.top}H${x(Infinity)}V${base}H${x(timeout)}Z`} />
            <Axes {...{ x, y }} highest={gaps.length} />
            <path class="in-time" d={bars(counts)} />
            <path class="too-long" d={bars(countsOf(tooLong))} />
            {gaps.map(drop)}
            <path class="timeout" d={`M${x(timeout)} ${HANDLE.height}V${base}`} />
            <g class="handle" transform={`translate(${handleAt})`}>
              <rect x={-HANDLE.width / 2} {...HANDLE} rx={HANDLE.height / 2} />
              <text y={HANDLE.height / 2}>
                {onDrag ? `‹ timeout ${duration(timeout)} ›` : `timeout ${duration(timeout)}`}
              </text>
            </g>
          </svg>
        )}
      </div>
      {detection !== undefined && (
        <dl class="prices outcome">
          <Meter
            name="false positives"
            share={tooLong.length / (MANY_TOO_LONG * gaps.length)}
            colour="--false-positive"
          >
            {formatCount(tooLong.length)}
          </Meter>
          <Meter name="detection time" share={detection / LONGEST_S} colour="--dead">
            {detection.toFixed(1)} s
          </Meter>
        </dl>
      )}
    </>
  );
}

function Axes({ x, y, highest }: { x(seconds: number): number; y(count: number): number; highest: number }) {
  const ticks = COUNT_TICKS.filter((count) => count <= highest);
  return (
    <>
      <path class="base" d={[0, ...ticks].map((count) => `M${x(0)} ${y(count)}H${x(Infinity)}`).join("")} />
      {ticks.map((count) => (
        <text x={MARGIN.left / 2} y={y(count)}>
          {count}
        </text>
      ))}
      {Array.from({ length: LONGEST_S + 1 }, (_, seconds) => (
        <text x={x(seconds)} y={y(0)} dy="1em">
          {seconds === LONGEST_S ? `≥ ${seconds} s` : `${seconds} s`}
        </text>
      ))}
      <text x={x(LONGEST_S / 2)} y={y(0)} dy="2.4em">
        gaps between heartbeats, by their length
      </text>
    </>
  );
}
