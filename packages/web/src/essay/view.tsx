// One figure: its picture, its controls and its sentence.

import { useMemo, useRef, useState } from "preact/hooks";
import { quick, slow } from "../engine/engine";
import { useSimulation } from "../engine/hooks";
import { writeLink } from "../link";
import { Code } from "../parts/buttons";
import { Mark } from "../parts/marks";
import { useOnScreen } from "../parts/screen";
import { Failures } from "../parts/status";
import { conditionsAt } from "../picture/moment";
import { type Control, type Figure, type Playback, type Scene, sceneOf, type Values } from "./figure";
import { type Loop, useLoop } from "./loop";
import { partsOf } from "./sentence";
import { Stage } from "./stage";

/** A node that is down cannot crash. So its story goes back to this time, at which it has sent a few heartbeats. */
const ALIVE_AT_S = 3;
/** A figure is only simulated once it is this near to the screen. */
const NEAR = "150% 0px";
/** Its time only runs while it is well within the screen, so that a race is not over before it is seen. */
const WELL_WITHIN = "-15% 0px";
/** The positions of the slider for the time. An arrow key then moves it visibly. */
const TIME_STEPS = 200;

interface Props {
  figure: Figure;
  values: Values;
  onChange(values: Values): void;
  seed: string;
  /** Whether the figure is alone on the page. */
  isSlide: boolean;
  /** Whether it only shows its question, and nothing that answers it. */
  isAsking?: boolean;
  /** What the build has computed. It is shown until the figure is simulated. */
  firstSentence?: string;
}

export function FigureView({ figure, values, onChange, seed, isSlide, isAsking = false, firstSentence = "" }: Props) {
  const ref = useRef<HTMLDivElement>(null);
  const [isNear, isOnScreen] = [useOnScreen(ref, NEAR), useOnScreen(ref, WELL_WITHIN)];
  const wasNear = useRef(false);
  wasNear.current ||= isNear;
  const [settings, setSettings] = useState<string[]>([]);
  const engine = figure.shows.includes("race") ? slow : quick;
  const key = wasNear.current ? JSON.stringify([figure.name, values, seed, settings]) : null;
  const asked = useSimulation(engine, key, (ask) =>
    sceneOf(figure, values, ask, seed ? Number(seed) : undefined, settings),
  );
  const scene = asked.latest;
  const loop = useLoop(scene?.playback, isOnScreen && !(engine === slow && asked.isBusy), isAsking);

  const { action } = figure;
  const act = () => {
    const isDown = scene?.runs[0]?.recording.nodes.some((node) =>
      conditionsAt(node, loop.time ?? 0).includes("crashed"),
    );
    const time = isDown ? ALIVE_AT_S : (loop.time ?? 0);
    setSettings(action?.set(time) ?? []);
    loop.playFrom(time);
  };
  const choose = (control: Control, value: string) => {
    if (control.kind === "choice" || engine === slow) loop.rewind();
    onChange({ ...values, [control.name]: value });
  };
  const timeouts = figure.controls.find(({ name }) => name === "timeout");
  const onDragTimeout = timeouts && ((seconds: number) => choose(timeouts, nearestValue(timeouts, seconds)));

  // Nobody wants to know the end of a race while it runs.
  const hidesResult = isAsking || (figure.shows.includes("race") && !loop.isOver);
  const sentence = (hidesResult ? figure.given : scene?.sentence) ?? firstSentence;
  return (
    <>
      <div
        ref={ref}
        class={`stage shows-${figure.shows.join("-")} ${asked.fresh ? "fresh" : "outdated"} ${isAsking ? "asking" : ""}`}
        aria-busy={asked.isBusy}
      >
        {scene && <Stage {...{ figure, scene, isOnScreen, onDragTimeout }} time={loop.time} />}
      </div>
      <div class="controls">
        {action && (
          <button type="button" class="primary" disabled={isAsking} onClick={act}>
            {action.label}
          </button>
        )}
        {figure.controls.map((control) => (
          <ControlView control={control} value={values[control.name]} onChange={(value) => choose(control, value)} />
        ))}
      </div>
      <Failures of={[asked]} />
      <figcaption>
        <p class="sentence" aria-live="polite">
          {partsOf(sentence).map(({ text, mark, isNumber }) =>
            mark ? <Mark name={mark} text={text} /> : isNumber ? <b>{text}</b> : text,
          )}
        </p>
        {scene && <Tools {...{ figure, values, seed, isSlide, isAsking, scene, loop }} />}
      </figcaption>
    </>
  );
}

function nearestValue({ options }: Control, number: number): string {
  const distance = (value: string) => Math.abs(Number(value) - number);
  return options
    .map(({ value }) => value)
    .reduce((nearest, value) => (distance(value) < distance(nearest) ? value : nearest));
}

function ControlView({
  control,
  value,
  onChange,
}: {
  control: Control;
  value?: string;
  onChange(value: string): void;
}) {
  const { label, options } = control;
  const position = options.findIndex((option) => option.value === value);
  if (control.kind === "choice") {
    return (
      <fieldset class="choice" aria-label={label}>
        {options.map((option) => (
          <label>
            <input
              type="radio"
              name={control.name}
              checked={option.value === value}
              onClick={(event) => {
                onChange(option.value);
                // After a click with the mouse, the arrow keys must turn the slide, and not give the next option away.
                if (event.detail > 0) event.currentTarget.blur();
              }}
            />
            {option.label}
          </label>
        ))}
      </fieldset>
    );
  }
  return (
    <label class="slider">
      {label}
      <input
        type="range"
        aria-label={label}
        aria-valuetext={options[position]?.label}
        max={options.length - 1}
        value={position}
        onInput={(event) => onChange(options[event.currentTarget.valueAsNumber]?.value ?? control.initial)}
      />
      <b aria-hidden="true">{options[position]?.label}</b>
    </label>
  );
}

/** The values that differ from those at the start, for a link. */
export function settingsOf({ controls }: Figure, values: Values): string[] {
  return controls.filter(({ name, initial }) => values[name] !== initial).map(({ name }) => `${name}=${values[name]}`);
}

function TimeControl({
  figure,
  playback: { from, until, speed },
  loop,
}: {
  figure: Figure;
  playback: Playback;
  loop: Loop;
}) {
  const { time = from } = loop;
  const [action, text] = [loop.isPlaying ? "Stop" : "Play", `${time.toFixed(speed < 1 ? 2 : 1)} s`];
  return (
    <>
      <button type="button" class="quiet" aria-label={`${action}: ${figure.question}`} onClick={loop.toggle}>
        {action}
      </button>
      <input
        type="range"
        aria-label="Time"
        aria-valuetext={text}
        max={TIME_STEPS}
        value={(TIME_STEPS * (time - from)) / (until - from)}
        onInput={(event) => loop.stopAt(from + ((until - from) * event.currentTarget.valueAsNumber) / TIME_STEPS)}
      />
      <span class="time">{text}</span>
    </>
  );
}

/** The time, the address of the figure, and its scenario. */
function Tools({
  figure,
  values,
  seed,
  isSlide,
  isAsking,
  scene,
  loop,
}: Omit<Props, "onChange"> & { scene: Scene; loop: Loop }) {
  const { playback, runs } = scene;
  const links = useMemo(() => {
    const { text, set } = runs[0]?.scenario ?? scene.scenario ?? figure.scenario;
    const settings = set.map(({ key, value }) => `${key}=${value}`);
    return {
      alone: writeLink({ screen: "learn", figure: figure.name, set: settingsOf(figure, values), seed }),
      scenario: writeLink({ screen: "explore", text, set: settings, seed }),
    };
  }, [figure, values, seed, scene]);
  return (
    <div class="tools">
      {playback && !isAsking && !figure.shows.includes("game") && <TimeControl {...{ figure, playback, loop }} />}
      {!isSlide && (
        <a href={links.alone} aria-label={`Show alone: ${figure.question}`}>
          Show alone
        </a>
      )}
      <a
        href={links.scenario}
        target={window.self === window.top ? undefined : "_blank"}
        rel="noreferrer"
        aria-label={`Edit the scenario: ${figure.question}`}
      >
        Edit the scenario
      </a>
      {runs.length > 1 && (
        <details>
          <summary>Repeat these runs in a terminal</summary>
          <Code text={runs.map((run) => run.command).join("\n")} />
        </details>
      )}
    </div>
  );
}
