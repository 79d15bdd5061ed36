// The visitor sees only heartbeats, and declares nodes dead.

import { useState } from "preact/hooks";
import type { Node, Recording } from "../engine/types";
import { Legend } from "../parts/marks";
import { PHONE, REDUCED_MOTION, useMedia } from "../parts/screen";
import { counted } from "../parts/words";
import { useFrames } from "../picture/clock";
import { Lanes, laneMarks } from "../picture/lanes";
import { beliefAt, conditionsAt, isMember } from "../picture/moment";
import { duration } from "./figure";

const MONITOR = "m0";
/** The seconds that the lanes show during the game, and the silence that fills a lane. */
const [SPAN_S, SPAN_ON_PHONE_S, SCALE_S] = [22, 12, 6];

/** The result in words. A crash that was missed counts as much as one that was found. */
function scoreOf(nodes: Node[]): string {
  const crashes = nodes.flatMap((node) =>
    node.states
      .filter((state) => state.condition === "crashed")
      .map((crash) => ({ crash, verdict: node.opinions.find((opinion) => opinion.until >= crash.until) })),
  );
  const times = crashes.flatMap(({ crash, verdict }) =>
    verdict ? [duration(Math.max(0, verdict.from - crash.from))] : [],
  );
  const wrong = nodes.flatMap((node) => node.opinions).filter((opinion) => opinion.wrong).length;
  return (
    `You found ${times.length} of ${crashes.length} crashes${times.length ? `, after ${times.join(" and ")}` : ""}. ` +
    (wrong ? `You declared a live node dead ${counted(wrong, "time")}.` : "You declared no live node dead.")
  );
}

interface Props {
  recording: Recording;
  /** The moment that is shown before the start. */
  preview: number;
  isOnScreen: boolean;
}

export function Game({ recording, preview, isOnScreen }: Props) {
  // The visitor's verdicts replace those of the detector.
  const unjudged = () => recording.nodes.filter(isMember).map((node): Node => ({ ...node, opinions: [] }));
  const [nodes, setNodes] = useState(unjudged);
  const [played, setTime] = useState<number>();
  const [isStopped, setStopped] = useState(false);
  const [isStepped, span] = [useMedia(REDUCED_MOTION), useMedia(PHONE) ? SPAN_ON_PHONE_S : SPAN_S];
  const time = Math.min(recording.until, played ?? preview);
  const isOver = time >= recording.until;
  const isOn = played !== undefined && !isOver;
  useFrames(isOn && isOnScreen && !isStepped && !isStopped, (elapsed) => setTime((time = 0) => time + elapsed));

  /** A verdict lasts until the next heartbeat. */
  const declareDead = (node: Node) => {
    const next = recording.heartbeats.find(({ subject, at }) => subject === node.name && at > time);
    const wrong = !conditionsAt(node, time).includes("crashed");
    const verdict = { observer: MONITOR, from: time, until: next?.at ?? recording.until, dead: true, wrong };
    setNodes(nodes.map((other) => (other === node ? { ...node, opinions: [...node.opinions, verdict] } : other)));
  };
  const aside = (node: Node) => {
    const isDead = beliefAt(node, time) === "dead";
    return (
      <button
        type="button"
        aria-label={`Declare ${node.name} dead`}
        aria-pressed={isDead}
        disabled={!isOn}
        onClick={() => isDead || declareDead(node)}
      >
        Dead!
      </button>
    );
  };
  const start = () => {
    setNodes(unjudged());
    setTime(0);
  };
  const advance = isStepped ? () => setTime(time + 1) : () => setStopped(!isStopped);
  const label = !isOn ? (isOver ? "Play again" : "Start the game") : isStepped ? "Step" : isStopped ? "Go on" : "Stop";

  const view = { observer: MONITOR, showsTruth: isOver, showsTimeout: false };
  return (
    <>
      <Lanes
        {...{ recording, nodes, aside, ...view }}
        shown={isOver ? recording : { from: isOn ? time - span : 0, until: time }}
        now={isOver ? time : undefined}
        scale={SCALE_S}
      />
      <Legend marks={laneMarks(view)} />
      <div class="row">
        <button type="button" class="primary" onClick={isOn ? advance : start}>
          {label}
        </button>
        {isOn && <span class="time">{Math.ceil(recording.until - time)} s left</span>}
        <b role="status">{isOver && scoreOf(nodes)}</b>
      </div>
    </>
  );
}
