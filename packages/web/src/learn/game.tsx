// The first lesson: the visitor sees only heartbeats, and declares nodes dead.

import { useEffect, useState } from "preact/hooks";
import { quick } from "../engine/engine";
import { useAnswer } from "../engine/hooks";
import type { Node, Recording, ScenarioInput } from "../engine/types";
import { PHONE, useMedia } from "../parts/screen";
import { Failures } from "../parts/status";
import { Transport, useClock } from "../picture/clock";
import { Lanes, LanesLegend } from "../picture/lanes";
import { beliefAt, conditionsAt } from "../picture/moment";

const MONITOR = "m0";

export interface Score {
  /** For each crash that was found, how long that took. */
  detections: number[];
  missedCrashes: number;
  falsePositives: number;
}

interface Props {
  scenario: ScenarioInput;
  /** There is no score if the game was skipped. */
  onEnd(score?: Score): void;
}

export function Game({ scenario, onEnd }: Props) {
  const replay = useAnswer<Recording>(quick, { replay: { scenario } });
  return replay.fresh ? <Board recording={replay.fresh.data} onEnd={onEnd} /> : <Failures of={[replay]} />;
}

function scoreOf(nodes: Node[]): Score {
  const crashes = nodes.flatMap((node) =>
    node.states
      .filter((state) => state.condition === "crashed")
      .map((crash) => ({ crash, verdict: node.opinions.find((opinion) => opinion.until >= crash.until) })),
  );
  return {
    detections: crashes.flatMap(({ crash, verdict }) => (verdict ? [Math.max(0, verdict.from - crash.from)] : [])),
    missedCrashes: crashes.filter(({ verdict }) => !verdict).length,
    falsePositives: nodes.flatMap((node) => node.opinions).filter((opinion) => opinion.wrong).length,
  };
}

function Board({ recording, onEnd }: { recording: Recording } & Pick<Props, "onEnd">) {
  const clock = useClock(recording, 0, 1);
  const span = useMedia(PHONE) ? 12 : 24;
  // The visitor's verdicts replace those of the detector.
  const [nodes, setNodes] = useState<Node[]>(
    recording.nodes.filter((node) => node.is_member).map((node) => ({ ...node, opinions: [] })),
  );
  const { time } = clock;
  const hasStarted = clock.isPlaying || time > 0;
  useEffect(() => {
    if (time >= recording.until) onEnd(scoreOf(nodes));
  });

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
        disabled={!hasStarted}
        onClick={() => isDead || declareDead(node)}
      >
        Dead!
      </button>
    );
  };

  return (
    <div class="picture blind game">
      <section class="seen">
        <div class="heading">
          <h2>What you see</h2>
          <LanesLegend observer={MONITOR} showsTruth={false} showsTimeout={false} />
        </div>
        <Lanes
          {...{ recording, nodes, aside }}
          observer={MONITOR}
          shown={{ from: time - span, until: time }}
          scale={6}
          showsTruth={false}
          showsTimeout={false}
        />
        {!hasStarted && (
          <div class="start">
            <button type="button" class="primary" onClick={clock.toggle}>
              Start
            </button>
            <p>It takes one minute. A ramp grows while a node is silent.</p>
          </div>
        )}
      </section>
      <section class="panel">
        {hasStarted && <Transport clock={clock} canSeek={false} />}
        <button type="button" class="quiet" onClick={() => onEnd()}>
          Skip the game
        </button>
      </section>
    </div>
  );
}
