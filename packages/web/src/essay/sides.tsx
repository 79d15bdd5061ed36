// The same cluster twice: as each side of a partition believes it to be.

import { useMemo } from "preact/hooks";
import type { Node, Recording } from "../engine/types";
import { listOf } from "../parts/words";
import { beliefAt, isEverCutOff } from "../picture/moment";
import { type Motion, MovingCluster } from "./moving-cluster";

const namesOf = (nodes: Node[]) => listOf(nodes.map(({ name }) => name));

/** Only the messages, the timeouts and the verdicts of these observers. */
function seenBy(side: Node[], recording: Recording): Recording {
  const isOwn = (name: string) => side.some((node) => node.name === name);
  const nodes = recording.nodes.map((node) => {
    const opinions = node.opinions.filter(({ observer }) => isOwn(observer));
    return { ...node, opinions, verdicts: opinions.filter(({ dead }) => dead) };
  });
  const heartbeats = recording.heartbeats.filter(({ observer }) => isOwn(observer));
  return { ...recording, nodes, heartbeats, messages: recording.messages.filter(({ to }) => isOwn(to)) };
}

function beliefOf({ nodes }: Recording, time: number): string {
  const [dead, missing] = ["dead", "suspected"].map((belief) =>
    namesOf(nodes.filter((node) => beliefAt(node, time) === belief)),
  );
  if (dead) return `“We carry on without ${dead}.”`;
  return missing ? `“We miss ${missing}, but have no quorum.”` : "“All are alive.”";
}

export function Sides({ recording, ...motion }: Motion & { recording: Recording }) {
  const sides = useMemo(
    () =>
      [false, true].map((isCutOff) => {
        const side = recording.nodes.filter((node) => isEverCutOff(node) === isCutOff);
        return { names: namesOf(side), seen: seenBy(side, recording) };
      }),
    [recording],
  );
  return sides.map(({ names, seen }) => (
    <div class="side">
      <b>What {names} believe</b>
      <MovingCluster recording={seen} {...motion} />
      <p>{beliefOf(seen, motion.time)}</p>
    </div>
  ));
}
