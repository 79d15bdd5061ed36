// Detection time against false positives: the settings of an answer, other timeouts, and the goals as a box.

import { slow } from "../engine/engine";
import { useAnswers } from "../engine/hooks";
import type { Description, ScenarioInput, Setting, Tuning } from "../engine/types";
import type { Link } from "../link";
import { ChartView } from "../parts/report";

/** The other timeouts, relative to the present one. */
const FACTORS = [0.5, 0.75, 1.5, 2];

interface Props {
  tuning: Tuning;
  /** The scenario is missing while the answer is outdated. */
  scenario?: ScenarioInput;
  description: Description;
  link: Link;
  /** That of the false positives. */
  unit: string;
}

/** How often the period of a rate fits into ten years. Estimated fault frequencies show nothing rarer than that. */
const IN_TEN_YEARS: Record<string, number> = { day: 3652, week: 522, month: 122, quarter: 41, year: 10 };

function pointOf({ detection, false_positives: rate }: Setting, isEstimated: boolean) {
  if (!rate) throw new Error("Only settings with a rate can be drawn.");
  const lowest = isEstimated ? 1 / (IN_TEN_YEARS[rate.unit.replace("per ", "")] ?? 1) : 0;
  const isBound = (rate.value ?? 0) <= lowest;
  const y = isBound ? Math.max(rate.high ?? 0, lowest) : (rate.value ?? 0);
  const hasRange = !isEstimated && rate.low !== null && rate.high !== null;
  return {
    x: detection.value,
    y: isEstimated ? Number(y.toPrecision(1)) : y,
    y_range: hasRange ? [rate.low, rate.high] : null,
    is_bound: isBound,
  };
}

export function TradeOff({ tuning, scenario, description, link, unit }: Props) {
  const timeout = description.parameters.find((parameter) => parameter.role === "timeout");
  const values = timeout
    ? FACTORS.map((factor) => Math.ceil((factor * timeout.value) / timeout.step) * timeout.step)
    : [];
  const settings = [...new Set(values)]
    .filter((value) => value !== timeout?.value)
    .map((value) => ({ key: timeout?.name ?? "", value: String(Number(value.toPrecision(6))) }));
  // A goal that every setting meets only chooses the unit.
  const false_positives = `< 1000000000/${unit.replace("per ", "")}`;
  const others = useAnswers<Tuning>(
    slow,
    scenario
      ? settings.map((set) => ({ tune: { scenario: { ...scenario, set: [...scenario.set, set] }, false_positives } }))
      : [],
  );
  const point = (setting: Setting, group: string, label = group) => ({
    ...pointOf(setting, tuning.estimated_fault_rates),
    group,
    label,
  });
  const named = { recommended: tuning.recommendation, faster: tuning.faster, slower: tuning.slower };
  const points = [
    point(tuning.current, "now"),
    ...Object.entries(named).flatMap(([name, setting]) => (setting?.set.length ? [point(setting, name)] : [])),
    ...others.flatMap((other, index) =>
      other ? [point(other.data.current, `other values of ${timeout?.name}`, settings[index]?.value)] : [],
    ),
  ];
  const isComplete = !others.includes(undefined);
  const [x, y] = [link.detect, link["false-positives"]].map((goal) => Number(goal) || undefined);
  const drawing = {
    kind: "points",
    x: { label: "detection time (p99)", unit: "seconds", logarithmic: false },
    y: { label: `false positives ${unit}`, unit: "number", logarithmic: true },
    points,
    goal: x || y ? { x, y } : null,
  };
  const summary = "The answer above has the numbers of the main points.";
  const title = `What other timeouts would give${isComplete ? "" : " (still simulating …)"}`;
  return points.length > 1 || !isComplete ? <ChartView chart={{ title, summary, drawing }} /> : null;
}
