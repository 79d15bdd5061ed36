// The time of a figure.

import { useState } from "preact/hooks";
import { REDUCED_MOTION, useMedia } from "../parts/screen";
import { useFrames } from "../picture/clock";
import type { Playback } from "./figure";

/** A figure rests at its end for this long, and then begins again. */
const REST_S = 1.5;

export type Loop = ReturnType<typeof useLoop>;

/** It only runs while the figure can be seen. While a slide asks its question, it waits at the start. */
export function useLoop(playback: Playback | undefined, isOnScreen: boolean, isAsking: boolean) {
  const prefersRest = useMedia(REDUCED_MOTION);
  const [wish, setWish] = useState<boolean>();
  const [elapsed, setElapsed] = useState<number>();
  const rewind = () => {
    setWish(undefined);
    setElapsed(undefined);
  };
  // Each answer begins anew.
  if (isAsking && (wish ?? elapsed) !== undefined) rewind();

  const { from = 0, until = 0, speed = 1, still = 0, isOnce = false } = playback ?? {};
  const isWanted = wish ?? !prefersRest;
  const time = isAsking ? from : Math.min(until, from + (elapsed ?? (isWanted ? 0 : still - from)));
  const isOver = isOnce && time >= until;
  const isPlaying = isWanted && !isAsking && !isOver;
  useFrames(Boolean(playback) && isPlaying && isOnScreen, (seconds) =>
    setElapsed((elapsed = 0) => (elapsed + seconds * speed) % (until - from + REST_S * speed)),
  );

  const goTo = (time: number, plays: boolean) => {
    setWish(plays);
    setElapsed(time - from);
  };
  return {
    time: playback && time,
    isPlaying,
    isOver,
    toggle: () => (isOver ? goTo(from, true) : setWish(!isPlaying)),
    rewind,
    playFrom: (time: number) => goTo(time, true),
    stopAt: (time: number) => goTo(time, false),
  };
}
