// Detection time against false positives: the settings of an answer, other timeouts, and the goals as a box.

import { beside } from "../engine/engine";
import { useAnswers } from "../engine/hooks";
import type { Description, ScenarioInput, Setting, Tuning } from "../engine/types";
import type { Link } from "../link";
import { ChartView } from "../parts/report";

/** The other timeouts, relative to the present one. */
const FACTORS = [0.5, 0.75, 1.5, 2];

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
    y,
    y_range: hasRange ? [rate.low, rate.high] : null,
    is_bound: isBound,
  };
}

/** The reviews of other timeouts, as they arrive. */
export function useOtherTimeouts(
  scenario: ScenarioInput | undefined,
  description: Description | undefined,
  link: Link,
) {
  const timeout = description?.parameters.find((parameter) => parameter.role === "timeout");
  const values = timeout
    ? FACTORS.map((factor) => Math.ceil((factor * timeout.value) / timeout.step) * timeout.step)
    : [];
  const settings = [...new Set(values)]
    .filter((value) => value !== timeout?.value)
    .map((value) => ({ key: timeout?.name ?? "", value: String(Number(value.toPrecision(6))) }));
  // A goal that every setting meets only chooses the unit.
  const false_positives = `< 1000000000/${(link["false-positives"] && link.per) || "month"}`;
  const answers = useAnswers<Tuning>(
    beside,
    scenario
      ? settings.map((set) => ({ tune: { scenario: { ...scenario, set: [...scenario.set, set] }, false_positives } }))
      : [],
  );
  return answers.map((answer, index) => answer && { ...settings[index], setting: answer.data.current });
}

interface Props {
  tuning: Tuning;
  others: ReturnType<typeof useOtherTimeouts>;
  link: Link;
}

export function TradeOff({ tuning, others, link }: Props) {
  const unit = tuning.current.false_positives?.unit;
  if (!unit) return null;

  const point = (setting: Setting, group: string, label = group) => ({
    ...pointOf(setting, tuning.estimated_fault_rates),
    group,
    label,
  });
  const named = { recommended: tuning.recommendation, faster: tuning.faster, slower: tuning.slower };
  const points = [
    point(tuning.current, "now"),
    ...Object.entries(named).flatMap(([name, setting]) => (setting?.set.length ? [point(setting, name)] : [])),
    // A cluster that does not work can seem fast.
    ...others.flatMap((other) =>
      other && !other.setting.problem ? [point(other.setting, `other values of ${other.key}`, other.value)] : [],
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
