// The keys of a scenario that are worth a slider or a sweep.

import type { Description } from "../engine/types";
import type { Slider } from "../parts/controls";

/** A key with its present value. */
interface Key extends Pick<Slider, "label" | "key" | "unit" | "step"> {
  value: number;
  isInterval?: boolean;
}

const DETECTOR_KEYS = [
  { label: "timeout", key: "detector.timeout", unit: "s" },
  { label: "misses", key: "detector.misses", unit: "" },
  { label: "threshold", key: "detector.threshold", unit: "" },
] as const;

const round = (value: number) => Number(value.toPrecision(6));

/** The interval and the timeout. A real system has its own names for them. */
function timingKeys({ numbers, parameters }: Description): Key[] {
  const own = (["interval", "timeout"] as const).flatMap((role) => parameters.find((one) => one.role === role) ?? []);
  if (own.length) {
    return own.map(({ name, role, value, step }) => ({
      label: name,
      key: name,
      unit: "",
      step,
      value,
      isInterval: role === "interval",
    }));
  }
  const interval = { label: "interval", key: "topology.interval", unit: "s", isInterval: true } as const;
  const found = [interval, ...DETECTOR_KEYS].flatMap((key) => {
    const value = numbers[key.key];
    const step = key.unit && value ? 10 ** Math.floor(Math.log10(value / 5)) : 1;
    return value ? [{ ...key, value, step }] : [];
  });
  return found.slice(0, 2);
}

export function slidersFor(description: Description): Slider[] {
  const timing = timingKeys(description).map(({ value, step, ...key }) => ({
    ...key,
    step,
    min: step,
    max: round(4 * value),
  }));
  return [...timing, { label: "packet loss", key: "network.loss", min: 0, max: 30, step: 0.5, unit: "%" }];
}

/** Intervals around the present one, and timeouts from the present one on. */
export function suggestedSweep(description: Description): string[] {
  return timingKeys(description).map(({ key, value, step, unit, isInterval }) => {
    const values = (isInterval ? [0.5, 1, 2] : [1, 1.5, 2]).map((factor) =>
      round(Math.ceil(round((factor * value) / step)) * step),
    );
    return `${key}=${[...new Set(values)].map((value) => value + unit).join(",")}`;
  });
}
