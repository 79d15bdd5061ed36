// What many runs say about the settings of a lesson.

import { formatDuration } from "report-charts";
import { quick, slow } from "../engine/engine";
import { useAnswer, useAnswers } from "../engine/hooks";
import type { Chart, Description, Recording, ScenarioInput } from "../engine/types";
import { Blocks, ChartView, chartsOf, Headline } from "../parts/report";
import { Result, usePermission } from "../parts/status";
import type { Score } from "./game";
import type { Stage } from "./lessons";

const TIME = { unit: "seconds", logarithmic: false };
const COUNT = { unit: "number", logarithmic: false };

interface Props {
  stage: Stage;
  /** The scenario at its full size, with the visitor's settings. */
  scenario: ScenarioInput;
  score?: Score;
}

export function Statistics({ stage, scenario, score }: Props) {
  const described = useAnswer<Description>(quick, { describe: { scenario } });
  const { isAllowed, question } = usePermission(described);
  const run = useAnswer(slow, isAllowed && stage.chart !== "your-point" ? { run: { scenario } } : null);
  const timeout = described.latest?.data.numbers["detector.timeout"] ?? 0;
  const original = { ...scenario, set: [], nodes: null };
  if (stage.chart === "your-point")
    return isAllowed || described.isBusy ? <YourPoint {...{ scenario, timeout, score }} /> : question;
  return (
    <>
      <h2>Many runs with your settings</h2>
      {question}
      <Result asked={run}>
        {({ report }) => (
          <>
            <Headline report={report} />
            {!stage.chart && chartsOf(report).map((chart) => <ChartView chart={chart} />)}
            {!stage.chart && <Blocks blocks={report.overview.filter((block) => block.kind === "facts")} />}
          </>
        )}
      </Result>
      {stage.chart === "pauses" && <Pauses scenario={original} timeout={timeout} />}
      {stage.chart === "failed-requests" && <FailedRequests scenario={original} timeout={timeout} />}
    </>
  );
}

interface ChartProps {
  scenario: ScenarioInput;
  timeout: number;
}

/** Detection time against false positives: one point for each timeout, and one for the visitor. */
function YourPoint({ scenario, timeout, score }: ChartProps & Pick<Props, "score">) {
  const timeouts = [...new Set([1.5, 2.5, 4, 7, 12, timeout || 2.5])];
  const replays = useAnswers<Recording>(
    slow,
    timeouts.map((seconds) => ({
      replay: { scenario: { ...scenario, set: [...scenario.set, { key: "detector.timeout", value: `${seconds}s` }] } },
    })),
  );
  const points = replays.flatMap((replay, index) => {
    const seconds = timeouts[index] ?? 0;
    if (typeof replay?.data.detection !== "number") return [];
    const group = seconds === timeout ? "your timeout" : "other timeouts";
    return [
      {
        x: replay.data.detection,
        y: replay.data.false_positives,
        label: formatDuration(seconds),
        group,
        on_front: seconds === timeout,
      },
    ];
  });
  points.sort((one, other) => Number(one.on_front) - Number(other.on_front));
  if (score?.detections.length) {
    const x = score.detections.reduce((sum, seconds) => sum + seconds) / score.detections.length;
    points.push({ x, y: score.falsePositives, label: "you", group: "you in the game", on_front: false });
  }
  const chart: Chart = {
    title: "Faster detection costs more false positives",
    summary: points.map(({ label, x, y }) => `${label}: ${formatDuration(x, 2)}, ${y} false positives.`).join(" "),
    drawing: {
      kind: "points",
      x: { label: "mean detection time", ...TIME },
      y: { label: "false positives in this minute", ...COUNT },
      points,
    },
  };
  return points.length ? <ChartView chart={chart} /> : null;
}

/** The lengths of the pauses in one run, against the timeout. */
function Pauses({ scenario, timeout }: ChartProps) {
  const BAR_S = 0.25;
  const described = useAnswer<Description>(quick, { describe: { scenario } });
  const duration = described.fresh?.data.numbers.duration;
  const replay = useAnswer<Recording>(slow, duration ? { replay: { scenario, window: [0, duration] } } : null);
  const lengths = replay.fresh?.data.nodes.flatMap((node) => node.states.map(({ from, until }) => until - from));
  if (!lengths) return null;
  const bars = Array.from({ length: Math.ceil(Math.max(8, ...lengths) / BAR_S) }, (_, index) => ({
    from: index * BAR_S,
    until: (index + 1) * BAR_S,
    heights: [lengths.filter((length) => Math.floor(length / BAR_S) === index).length],
  }));
  const chart: Chart = {
    title: `${lengths.filter((length) => length > timeout).length} of ${lengths.length} pauses are longer than the timeout`,
    summary: "Short pauses are common, and long ones are rare.",
    drawing: {
      kind: "stacked-bars",
      x: { label: "length of the pause", ...TIME },
      y: { label: "pauses", ...COUNT },
      categories: ["pauses"],
      bars,
      vertical_lines: [{ at: timeout, label: "timeout" }],
    },
  };
  return <ChartView chart={chart} />;
}

/** The curve of the sweep, with a mark at the visitor's timeout. */
function FailedRequests({ scenario, timeout }: ChartProps) {
  const [chart] = chartsOf(useAnswer(slow, { sweep: { scenario } }).fresh?.report);
  if (!chart) return null;
  const drawing = { ...chart.drawing, vertical_lines: [{ at: timeout, label: "your timeout" }] };
  return <ChartView chart={{ ...chart, title: "Failed requests against the timeout", drawing }} />;
}
