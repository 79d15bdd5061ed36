// A cluster at the pace of its figure.

import type { Recording } from "../engine/types";
import { Cluster, SampleNote } from "../picture/cluster";

/** A message is seen for this many real seconds, but never for so long that a probe meets the next one. */
const TRAVEL_S = 0.55;
const MAX_TRAVEL_INTERVALS = 0.5;

export interface Motion {
  time: number;
  speed: number;
}

interface Props extends Motion {
  recording: Recording;
  allowsNames?: boolean;
}

export function MovingCluster({ recording, time, speed, allowsNames }: Props) {
  const travel = Math.min(TRAVEL_S * speed, MAX_TRAVEL_INTERVALS * recording.interval);
  return (
    <div>
      <Cluster {...{ recording, time, travel, allowsNames }} />
      <SampleNote recording={recording} />
    </div>
  );
}
