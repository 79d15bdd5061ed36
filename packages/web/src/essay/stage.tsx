// The pictures of a figure.

import { useMemo, useState } from "preact/hooks";
import { quick } from "../engine/engine";
import { useAnswer } from "../engine/hooks";
import type { Node, Recording, ScenarioInput, WrongOpinion } from "../engine/types";
import { Legend, type MarkName } from "../parts/marks";
import { ChartView } from "../parts/report";
import { clusterMarks } from "../picture/cluster";
import { Lanes } from "../picture/lanes";
import { isMember, observersOf } from "../picture/moment";
import type { Figure, Run, Scene } from "./figure";
import { Game } from "./game";
import { Histogram } from "./histogram";
import { MovingCluster } from "./moving-cluster";
import { Racer } from "./racer";
import { Sides } from "./sides";

/** The lanes are this much higher than the timeout, so that a ramp visibly crosses the line. */
const ABOVE_TIMEOUT = 1.25;
/** Short timeouts share one scale, so that their line moves with the slider. */
const MIN_SCALE_S = 4.5;

interface Props {
  figure: Figure;
  scene: Scene;
  /** A figure that does not move has no time. */
  time?: number;
  isOnScreen: boolean;
  /** Only a figure with a slider for the timeout has it. */
  onDragTimeout?(seconds: number): void;
}

export function Stage({ figure: { shows }, scene, time, isOnScreen, onDragTimeout }: Props) {
  const { runs, rows, playback, chart } = scene;
  const [run] = runs;
  const marks = useMemo(() => marksOf(shows, runs), [shows, runs]);
  const chartView = useMemo(() => chart && <ChartView chart={chart} />, [chart]);
  if (!run) return chartView;

  const { recording } = run;
  if (shows.includes("game")) return <Game {...{ recording, isOnScreen }} preview={playback?.still ?? 0} />;
  const motion = { time: time ?? 0, speed: playback?.speed ?? 1 };
  return (
    <>
      {shows.includes("race") && runs.map((run) => <Racer {...{ run, runs, ...motion }} />)}
      {shows.includes("cluster") && <MovingCluster {...{ recording, ...motion }} />}
      {shows.includes("sides") && <Sides {...{ recording, ...motion }} />}
      {shows.includes("gaps") && (
        <Histogram
          {...{ recording, ...motion }}
          detection={rows?.[0]?.detected_s_mean ?? undefined}
          onDrag={onDragTimeout}
        />
      )}
      {shows.includes("lanes") && <WholeRun run={run} time={time} />}
      {chartView}
      {marks.length > 0 && <Legend marks={marks} />}
    </>
  );
}

const hasBacklog = ({ nodes }: Recording) => nodes.some((node) => node.waits);

function marksOf(shows: Figure["shows"], runs: Run[]): MarkName[] {
  const recordings = runs.map((run) => run.recording);
  const ofCluster = clusterMarks(recordings, !shows.includes("race"));
  if (shows.includes("race")) return [...ofCluster, "bad result"];
  if (!shows.includes("lanes")) return shows.includes("gaps") ? [] : ofCluster;
  if (recordings.some(hasBacklog)) return ofCluster;

  const hasLoss = recordings.some(({ messages }) => messages.some((message) => message.is_lost));
  // The lanes name the faults themselves.
  const verdicts = ofCluster.filter((name) => name === "declared dead" || name === "false positive");
  return ["silence", "timeout line", ...(hasLoss ? (["lost"] as const) : []), ...verdicts];
}

const longestTimeout = ({ heartbeats }: Recording) => Math.max(...heartbeats.map(({ at, deadline }) => deadline - at));

/** The lanes of all nodes from the start to the end. Each false positive can be explained. */
function WholeRun({ run: { recording, scenario }, time }: { run: Run; time?: number }) {
  const [asked, setAsked] = useState<WrongOpinion>();
  const explained = recording.wrong_opinions.find((opinion) => opinion === asked);
  const view = useMemo(
    () => ({
      nodes: recording.nodes.filter(isMember),
      isTall: recording.members === 1 && Boolean(recording.metrics.crashes),
      showsBacklog: hasBacklog(recording),
      observer: observersOf(recording)[0],
      scale: Math.max(MIN_SCALE_S, ABOVE_TIMEOUT * longestTimeout(recording)),
    }),
    [recording],
  );
  /** Each further click goes on to the next false positive of the node. */
  const aside = (node: Node) => {
    const own = recording.wrong_opinions.filter(({ subject }) => subject === node.name);
    const next = own.find(({ at }) => explained?.subject === node.name && at > explained.at) ?? own[0];
    return (
      next && (
        <button type="button" aria-label={`Why was ${node.name} declared dead?`} onClick={() => setAsked(next)}>
          Why?
        </button>
      )
    );
  };
  return (
    <>
      <Lanes
        {...{ recording, aside, ...view }}
        shown={recording}
        now={time ?? recording.until}
        highlight={explained}
        showsTruth
        showsTimeout
      />
      {explained && <Reason scenario={scenario} opinion={explained} />}
    </>
  );
}

/** The answer of `hbsim why`, without its list of events. The essay has no names for monitors. */
function Reason({ scenario, opinion }: { scenario: ScenarioInput; opinion: WrongOpinion }) {
  const why = useAnswer(quick, { why: { scenario, wrong_opinion: opinion.number } });
  return (
    <p class="why" role="status">
      {why.latest?.report.answer.replaceAll(opinion.observer, "the monitor").replace(/(^|\. )the/g, "$1The")}
    </p>
  );
}
