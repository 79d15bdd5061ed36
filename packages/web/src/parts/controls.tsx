// Sliders for the keys of a scenario. Each of them is a `--set`.

import { useLayoutEffect, useRef } from "preact/hooks";
import type { Description } from "../engine/types";
import { valueIn, withValue } from "../link";

export interface Slider {
  label: string;
  key: string;
  min: number;
  max: number;
  step: number;
  /** What follows the number in the setting. */
  unit: "s" | "%" | "";
}

interface Props {
  settings: string[];
  /** The scenario with these settings. */
  description: Description;
  onChange(settings: string[]): void;
}

function SliderView({ slider, settings, description, onChange }: Props & { slider: Slider }) {
  const { label, key, min, max, step, unit } = slider;
  // A share is shown in percent, and written as a fraction.
  const [factor, suffix] = unit === "%" ? [100, ""] : [1, unit];
  const round = (number: number) => Number(number.toPrecision(6));
  // What the slider wrote is shown at once. The engine reads all other values.
  const own = new RegExp(`^([\\d.]+)${suffix}$`).exec(valueIn(settings, key) ?? "")?.[1];
  const parameter = description.parameters.find(({ name }) => name === key);
  const value = round(Number(own ?? parameter?.value ?? description.numbers[key] ?? 0) * factor);
  const onInput = ({ currentTarget: { valueAsNumber } }: { currentTarget: HTMLInputElement }) => {
    if (valueAsNumber >= 0) onChange(withValue(settings, key, round(valueAsNumber / factor) + suffix));
  };
  // The picture is drawn many times a second. That must not replace what the visitor is typing.
  const field = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => {
    if (field.current) field.current.value = String(value);
  }, [value]);
  return (
    <div class="slider">
      <span>{label}</span>
      <input type="range" aria-label={label} {...{ min, max, step, value, onInput }} />
      <input type="number" ref={field} aria-label={`${label}, as a number`} {...{ min, step }} onChange={onInput} />
      <span>{unit}</span>
    </div>
  );
}

export function Sliders({ sliders, ...props }: Props & { sliders: Slider[] }) {
  return (
    <div class="controls">
      {sliders.map((slider) => (
        <SliderView slider={slider} {...props} />
      ))}
    </div>
  );
}
