// What a figure is. It only describes, so that the page, the build and the tests can all simulate it.

import type { Ask, Chart, Metrics, Period, Recording, ScenarioInput } from "../engine/types";
import { assignment } from "../link";
import { formatDuration } from "../parts/words";

export interface Option {
  /** How links name it. */
  value: string;
  label: string;
  /** Its changes to the scenario, like `--set`. */
  set: string[];
}

export interface Control {
  /** A slider keeps the time. A choice begins its story again. */
  kind: "slider" | "choice";
  name: string;
  label: string;
  options: Option[];
  initial: string;
}

/** The chosen value of each control, by its name. */
export type Values = Record<string, string>;

export interface Run {
  scenario: ScenarioInput;
  recording: Recording;
  /** The command line that repeats it. */
  command: string;
  /** In a race: its name. */
  title?: string;
  /** In a race: its results without a further fault. A dead monitor has a low load, but that is no merit. */
  usual?: Metrics;
}

/** The part of a run that a figure shows. */
export interface Playback extends Period {
  /** The simulated seconds in one second. */
  speed: number;
  /** The moment that says most. The figure shows it if it may not move. */
  still: number;
  /** Whether it stays at its end, because that is its result. Otherwise it begins again. */
  isOnce?: boolean;
}

/** All that a figure shows with some values. */
export interface Scene {
  sentence: string;
  runs: Run[];
  /** Its scenario, if it shows no single run. */
  scenario?: ScenarioInput;
  playback?: Playback;
  chart?: Chart;
  /** The results of further runs, such as the sweep in its chart. */
  rows?: Metrics[];
}

export interface Figure {
  /** How the essay and links name it. */
  name: string;
  /** What its slide asks. The sentence of its scene answers that. */
  question: string;
  /** What a class must know to vote. Without it, the slide hides nothing. */
  given?: string;
  scenario: ScenarioInput;
  shows: ("cluster" | "sides" | "lanes" | "gaps" | "chart" | "race" | "game")[];
  controls: Control[];
  /** A button that changes the scenario at the present time. */
  action?: { label: string; set(time: number): string[] };
  /** `scenario` has the changes of the controls. */
  simulate(scenario: ScenarioInput, ask: Ask, values: Values): Promise<Scene>;
}

const TEXTS = import.meta.glob<string>("./scenarios/*.toml", { query: "?raw", import: "default", eager: true });

/** Its name is its path in the repository, so that the command of a run works there. */
export function scenarioFile(name: string): ScenarioInput {
  const text = TEXTS[`./scenarios/${name}.toml`] ?? "";
  return { name: `packages/web/src/essay/scenarios/${name}.toml`, text, set: [] };
}

export function slider(
  name: string,
  values: number[],
  initial: number,
  option: (value: number) => [string, ...string[]],
): Control {
  const options = values.map((value) => {
    const [label, ...set] = option(value);
    return { value: String(value), label, set };
  });
  return { kind: "slider", name, label: name.replace("-", " "), options, initial: String(initial) };
}

/** A slider for a duration, in seconds. */
export const seconds = (name: string, key: string, values: number[], initial: number) =>
  slider(name, values, initial, (value) => [`${value} s`, `${key}=${value}s`]);

export const timeouts = (values: number[], initial: number) => seconds("timeout", "detector.timeout", values, initial);

export const losses = (percents: number[], initial: number) =>
  slider("packet-loss", percents, initial, (percent) => [`${percent} %`, `network.loss=${percent / 100}`]);

/** Each option is its label and its changes. The first is chosen at the start. */
export function choice(name: string, label: string, choices: Record<string, [string, ...string[]]>): Control {
  const options = Object.entries(choices).map(([value, [label, ...set]]) => ({ value, label, set }));
  return { kind: "choice", name, label, options, initial: options[0]?.value ?? "" };
}

/** The values that these settings choose. Whatever is no option of a control is ignored. */
export function valuesOf({ controls }: Figure, settings: string[] = []): Values {
  const chosen = (control: Control) =>
    control.options.find(({ value }) => settings.includes(`${control.name}=${value}`))?.value ?? control.initial;
  return Object.fromEntries(controls.map((control) => [control.name, chosen(control)]));
}

export function withSettings(scenario: ScenarioInput, settings: string[]): ScenarioInput {
  const changes = settings.map(assignment);
  const kept = scenario.set.filter(({ key }) => changes.every((change) => change.key !== key));
  return { ...scenario, set: [...kept, ...changes] };
}

/** `settings` are those of the figure's action. */
export function sceneOf(figure: Figure, values: Values, ask: Ask, seed?: number, settings: string[] = []) {
  const chosen = figure.controls.flatMap(({ name, options }) => options.filter(({ value }) => value === values[name]));
  const scenario = withSettings({ ...figure.scenario, seed }, [...chosen.flatMap(({ set }) => set), ...settings]);
  return figure.simulate(scenario, ask, values);
}

/** The first run of a scenario. */
export async function runOf(scenario: ScenarioInput, ask: Ask): Promise<Run> {
  const { data, report } = await ask<Recording>({ replay: { scenario } });
  return { scenario, recording: data, command: report.command };
}

/** All runs of a scenario with each option of a slider, whatever it is set to. */
export async function sweepOf(scenario: ScenarioInput, { options }: Control, ask: Ask): Promise<Metrics[]> {
  const settings = options.flatMap(({ set }) => set.map(assignment));
  const axis = { key: settings[0]?.key ?? "", value: settings.map(({ value }) => value).join(",") };
  const set = scenario.set.filter(({ key }) => key !== axis.key);
  return (await ask<Metrics[]>({ sweep: { scenario: { ...scenario, set }, axes: [axis] } })).data;
}

/** The usual figure: one whole run, and a sentence about it. */
export function oneRun(
  pace: Pick<Playback, "speed" | "still">,
  sentence: (recording: Recording, values: Values) => string,
) {
  return async (scenario: ScenarioInput, ask: Ask, values: Values): Promise<Scene> => {
    const run = await runOf(scenario, ask);
    const { from, until } = run.recording;
    return { sentence: sentence(run.recording, values), runs: [run], playback: { from, until, ...pace } };
  };
}

/** A duration with the digits that a reader can remember. */
export const duration = (seconds = 0) => formatDuration(seconds, seconds < 10 ? 2 : 3);
