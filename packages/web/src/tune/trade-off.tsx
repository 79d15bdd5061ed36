// Detection time against false positives: the settings of an answer, other timeouts, and the goals as a box.

import { slow } from "../engine/engine";
import { useAnswers } from "../engine/hooks";
import type { Bounds, Description, ScenarioInput, Setting, Tuning } from "../engine/types";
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
}

function point({ detection, false_positives: rate, timeout }: Setting, group: string, isMain: boolean) {
  const range = ({ low, high }: Bounds) => (low !== null && high !== null ? [low, high] : null);
  return {
    x: detection.value,
    y: rate.value || rate.high,
    y_range: range(rate),
    is_bound: !rate.value,
    group,
    label: isMain ? `${group}: ${timeout}` : timeout,
    on_front: false,
  };
}

export function TradeOff({ tuning, scenario, description, link }: Props) {
  const timeout = description.parameters.find((parameter) => parameter.role === "timeout");
  const unit = tuning.current.false_positives.unit;
  const others = useAnswers<Tuning>(
    slow,
    scenario && timeout
      ? [...new Set(FACTORS.map((factor) => Math.ceil((factor * timeout.value) / timeout.step) * timeout.step))]
          .filter((value) => value !== timeout.value)
          .map((value) => ({
            tune: {
              scenario: { ...scenario, set: [...scenario.set, { key: timeout.name, value: String(value) }] },
              // A goal that every setting meets only chooses the unit.
              false_positives: `< 1000000000/${unit.replace("per ", "")}`,
            },
          }))
      : [],
  );
  const named = {
    now: tuning.current,
    recommended: tuning.kept ? null : tuning.recommendation,
    nearest: tuning.best,
    slower: tuning.slower,
  };
  const points = [
    ...Object.entries(named).flatMap(([name, setting]) => (setting ? [point(setting, name, true)] : [])),
    ...others.flatMap((other) => (other ? [point(other.data.current, "other timeouts", false)] : [])),
  ];
  const [x, y] = [link.detect, link["false-positives"]].map((goal) => Number(goal) || undefined);
  const drawing = {
    kind: "points",
    x: { label: "detection time (p99)", unit: "seconds", logarithmic: false },
    y: { label: `false positives ${unit}`, unit: "number", logarithmic: true },
    points,
    goal: x || y ? { x, y } : null,
  };
  const summary = "The table above has the numbers of the main points.";
  return <ChartView chart={{ title: "What other timeouts would give", summary, drawing }} />;
}
