// One topology in the race: its cluster, its stopwatch, and its results so far.

import { useEffect, useMemo, useState } from "preact/hooks";
import type { Recording } from "../engine/types";
import { verdictAt } from "../picture/moment";
import type { Run } from "./figure";
import { CRASH, detectionTime, FALSE_POSITIVES, isOverloaded, isWorst, ROWS, STOPWATCH } from "./figures/race";
import { Meter } from "./meter";
import { type Motion, MovingCluster } from "./moving-cluster";

/** Four new pictures of 5000 nodes at once would block the page. So they follow each other. */
const BETWEEN_RACERS_MS = 100;

export function Racer({ run, runs, time, speed }: Motion & { run: Run; runs: Run[] }) {
  const [recording, setRecording] = useState<Recording>();
  useEffect(() => {
    const timer = setTimeout(() => setRecording(run.recording), runs.indexOf(run) * BETWEEN_RACERS_MS);
    return () => clearTimeout(timer);
  }, [run, runs]);

  const { until } = run.recording;
  const rows = useMemo(
    () =>
      ROWS.map((row) => {
        const highest = Math.max(1, ...runs.map((other) => row.of(other, until)));
        return { ...row, full: row === STOPWATCH ? until - CRASH.at : highest, loses: isWorst(row, run, runs) };
      }),
    [run, runs, until],
  );
  // A verdict can be taken back. The picture only has those that still stand.
  const standing = run.recording.nodes.filter((node) => verdictAt(node, time)?.wrong).length;
  return (
    <div class={`racer ${time >= CRASH.at + detectionTime(run) ? "finished" : ""}`}>
      <b>
        {run.title} {isOverloaded(run) && time >= CRASH.at && <small class="worst">overloaded</small>}
      </b>
      {recording ? <MovingCluster {...{ recording, time, speed }} allowsNames={false} /> : <div class="cluster" />}
      <dl class="outcome">
        {rows.map(({ name, of, format, colour, full, loses }) => {
          const value = of(run, time);
          return (
            <Meter {...{ name, colour }} share={value / full}>
              {loses && time >= until ? <strong class="worst">{format(value)}</strong> : format(value)}
              {name === FALSE_POSITIVES.name && standing < value && <small> {format(standing)} now</small>}
            </Meter>
          );
        })}
      </dl>
    </div>
  );
}
