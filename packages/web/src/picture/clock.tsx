// The moment that the picture shows, and the buttons that move it.

import type { ComponentChildren } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Period } from "../engine/types";
import { REDUCED_MOTION, useMedia } from "../parts/screen";

const SPEEDS = [0.1, 0.5, 1, 2, 5, 20];

/** A hidden tab draws no frames. Its time stands still, too. */
const LONGEST_FRAME_S = 0.25;

/** Reports the seconds between two frames. */
export function useFrames(isRunning: boolean, onFrame: (elapsed: number) => void) {
  const latest = useRef(onFrame);
  latest.current = onFrame;
  useEffect(() => {
    if (!isRunning) return;
    let last = performance.now();
    let frame = requestAnimationFrame(function advance() {
      const now = performance.now();
      latest.current(Math.min(LONGEST_FRAME_S, (now - last) / 1000));
      last = now;
      frame = requestAnimationFrame(advance);
    });
    return () => cancelAnimationFrame(frame);
  }, [isRunning]);
}

export type Clock = ReturnType<typeof useClock>;

export function useClock({ from, until }: Period, start: number, firstSpeed: number) {
  const [wanted, setTime] = useState(start);
  const [speed, setSpeed] = useState(SPEEDS.findLast((speed) => speed <= firstSpeed) ?? 0.1);
  const [isStarted, setStarted] = useState(false);
  const isStepped = useMedia(REDUCED_MOTION);
  const time = Math.max(from, Math.min(until, wanted));
  const isPlaying = isStarted && !isStepped && time < until;

  useFrames(isPlaying, (elapsed) => setTime((time) => Math.max(from, time) + elapsed * speed));

  const toggle = () => {
    if (time >= until) setTime(from);
    else if (isStepped) setTime(time + speed);
    setStarted(!isPlaying);
  };
  const stopAt = (time: number) => {
    setStarted(false);
    setTime(time);
  };
  return { from, until, time, speed, setSpeed, isPlaying, isStepped, toggle, stopAt, play: () => setStarted(true) };
}

export function Transport({ clock, children }: { clock: Clock; children?: ComponentChildren }) {
  // A later effect would miss a key that is pressed as soon as the picture appears.
  useLayoutEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      if (
        event.key !== " " ||
        (event.target as Element).closest(
          "button, select, summary, [type=checkbox], .editor, [type=text], [type=search]",
        )
      )
        return;
      event.preventDefault();
      clock.toggle();
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  });
  const action = clock.isStepped ? "Step" : clock.isPlaying ? "Stop" : "Play";
  return (
    <div class="transport">
      <button type="button" class="primary" onClick={clock.toggle}>
        {clock.time < clock.until ? action : "Again"}
      </button>
      <select
        aria-label="Speed"
        value={clock.speed}
        onChange={(event) => clock.setSpeed(Number(event.currentTarget.value))}
      >
        {SPEEDS.map((speed) => (
          <option value={speed}>{speed}×</option>
        ))}
      </select>
      <input
        type="range"
        aria-label="Time"
        min={clock.from}
        max={clock.until}
        step={0.05}
        value={clock.time}
        onInput={(event) => clock.stopAt(Number(event.currentTarget.value))}
      />
      <span class="time">{clock.time.toFixed(1)} s</span>
      {children}
    </div>
  );
}
