// One figure: its picture, its controls and its sentence.

import { useMemo, useRef, useState } from "preact/hooks";
import { quick, slow } from "../engine/engine";
import { useSimulation } from "../engine/hooks";
import { writeLink } from "../link";
import { Code } from "../parts/buttons";
import { Mark } from "../parts/marks";
import { REDUCED_MOTION, useMedia, useOnScreen } from "../parts/screen";
import { Failures } from "../parts/status";
import { useFrames } from "../picture/clock";
import { conditionsAt } from "../picture/moment";
import { type Control, type Figure, type Playback, type Scene, sceneOf, type Values } from "./figure";
import { partsOf } from "./sentence";
import { Stage } from "./stage";

/** A figure rests at its end for this long, and then begins again. */
const REST_S = 1.5;
/** A node that is down cannot crash. So its story goes back to this time, at which it has sent a few heartbeats. */
const ALIVE_AT_S = 3;
/** A figure is only simulated once it is this near to the screen. */
const NEAR = "150% 0px";

interface Props {
  figure: Figure;
  values: Values;
  onChange(values: Values): void;
  seed: string;
  /** Whether the figure is alone on the page. */
  isSlide: boolean;
  /** What the build has computed. It is shown until the figure is simulated. */
  firstSentence?: string;
}

/** The time of a figure. It only runs while the figure can be seen. */
function useLoop(playback: Playback | undefined, isOnScreen: boolean) {
  const prefersRest = useMedia(REDUCED_MOTION);
  const [wish, setWish] = useState<boolean>();
  const [elapsed, setElapsed] = useState<number>();
  const isPlaying = wish ?? !prefersRest;
  const { from = 0, until = 0, speed = 1, still = 0 } = playback ?? {};
  const resting = isPlaying ? 0 : still - from;
  useFrames(Boolean(playback) && isPlaying && isOnScreen, (seconds) =>
    setElapsed((elapsed = 0) => (elapsed + seconds * speed) % (until - from + REST_S * speed)),
  );
  return {
    time: playback && Math.min(until, from + (elapsed ?? resting)),
    isPlaying,
    toggle: () => setWish(!isPlaying),
    rewind: () => setElapsed(undefined),
    playFrom: (time: number) => {
      setWish(true);
      setElapsed(time - from);
    },
  };
}

type Loop = ReturnType<typeof useLoop>;

export function FigureView({ figure, values, onChange, seed, isSlide, firstSentence = "" }: Props) {
  const ref = useRef<HTMLDivElement>(null);
  const [isNear, isOnScreen] = [useOnScreen(ref, NEAR), useOnScreen(ref)];
  const wasNear = useRef(false);
  wasNear.current ||= isNear;
  const [settings, setSettings] = useState<string[]>([]);
  const engine = figure.shows.includes("race") ? slow : quick;
  const key = wasNear.current ? JSON.stringify([figure.name, values, seed, settings]) : null;
  const asked = useSimulation(engine, key, (ask) =>
    sceneOf(figure, values, ask, seed ? Number(seed) : undefined, settings),
  );
  const scene = asked.latest;
  const loop = useLoop(scene?.playback, isOnScreen && !(engine === slow && asked.isBusy));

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
  return (
    <>
      <div
        ref={ref}
        class={`stage shows-${figure.shows.join("-")} ${asked.fresh ? "fresh" : "outdated"}`}
        aria-busy={asked.isBusy}
      >
        {scene && <Stage {...{ figure, scene, isOnScreen }} time={loop.time} />}
      </div>
      <div class="controls">
        {action && (
          <button type="button" class="primary" onClick={act}>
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
          {partsOf(scene?.sentence ?? firstSentence).map(({ text, mark, isNumber }) =>
            mark ? <Mark name={mark} text={text} /> : isNumber ? <b>{text}</b> : text,
          )}
        </p>
        {scene && <Tools {...{ figure, values, seed, isSlide, scene, loop }} />}
      </figcaption>
    </>
  );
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

/** What few readers need: to stop the time, the address of the figure, and its scenario. */
function Tools({ figure, values, seed, isSlide, scene, loop }: Omit<Props, "onChange"> & { scene: Scene; loop: Loop }) {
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
      {playback && !figure.shows.includes("game") && (
        <>
          <button
            type="button"
            class="quiet"
            aria-label={`${loop.isPlaying ? "Stop" : "Play"}: ${figure.title}`}
            onClick={loop.toggle}
          >
            {loop.isPlaying ? "Stop" : "Play"}
          </button>
          <span class="time">{loop.time?.toFixed(playback.speed < 1 ? 2 : 1)} s</span>
        </>
      )}
      {!isSlide && (
        <a href={links.alone} aria-label={`Show alone: ${figure.title}`}>
          Show alone
        </a>
      )}
      <a
        href={links.scenario}
        target={window.self === window.top ? undefined : "_blank"}
        rel="noreferrer"
        aria-label={`Edit the scenario: ${figure.title}`}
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
