// Sliders and switches. Each of them is a `--set`.

import { useLayoutEffect, useRef } from "preact/hooks";
import { assignment, valueIn, withValue } from "../link";

export interface Slider {
  label: string;
  key: string;
  min: number;
  max: number;
  step: number;
  /** What follows the number in the setting. */
  unit: "s" | "%" | "";
}

export interface Switch {
  label: string;
  /** The setting that it adds. */
  setting: string;
  /** Whether the setting turns it off instead. */
  isInverse?: boolean;
}

export type Control = Slider | Switch;

interface Props {
  settings: string[];
  /** The values of the scenario. */
  numbers: Record<string, number>;
  onChange(settings: string[]): void;
}

export const keyOf = (control: Control) => ("key" in control ? control.key : assignment(control.setting).key);

function SliderView({ slider, settings, numbers, onChange }: Props & { slider: Slider }) {
  const { label, key, min, max, step, unit } = slider;
  // A share is shown in percent, and written as a fraction.
  const [factor, suffix] = unit === "%" ? [100, ""] : [1, unit];
  const round = (number: number) => Number(number.toPrecision(6));
  // What the slider wrote is shown at once. The engine reads all other values.
  const own = new RegExp(`^([\\d.]+)${suffix}$`).exec(valueIn(settings, key) ?? "")?.[1];
  const value = round(Number(own ?? numbers[key] ?? 0) * factor);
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

function SwitchView({ control, settings, onChange }: Props & { control: Switch }) {
  const { key, value } = assignment(control.setting);
  const isSet = valueIn(settings, key) === value;
  return (
    <label class="switch">
      <input
        type="checkbox"
        checked={isSet !== Boolean(control.isInverse)}
        onChange={() => onChange(withValue(settings, key, isSet ? "" : value))}
      />
      {control.label}
    </label>
  );
}

export function Controls({ controls, ...props }: Props & { controls: Control[] }) {
  return (
    <div class="controls">
      {controls.map((control) =>
        "key" in control ? <SliderView slider={control} {...props} /> : <SwitchView control={control} {...props} />,
      )}
    </div>
  );
}
