// One run to watch and to change: the cluster, the lanes, the clock and the sliders.

import type { ComponentChildren } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { quick } from "../engine/engine";
import { useAnswer } from "../engine/hooks";
import type { Answer, Description, Node, Recording, ScenarioInput, WrongOpinion } from "../engine/types";
import { assignment, type LinkProps, withValue } from "../link";
import { Code } from "../parts/buttons";
import { type Slider, Sliders } from "../parts/controls";
import { Legend } from "../parts/marks";
import { PHONE, useMedia } from "../parts/screen";
import { Failures, Progress, usePermission } from "../parts/status";
import { counted } from "../parts/words";
import { Transport, useClock } from "./clock";
import { Cluster, clusterMarks, SampleNote } from "./cluster";
import { FAULTS, faultSetting, isAddedFault } from "./faults";
import { Lanes, laneMarks } from "./lanes";
import { conditionsAt, countKnowing, isMember, laneNodes, observersOf, viewOf } from "./moment";
import { Why } from "./why";

/** How a run is shown. All values are seconds. */
interface View {
  /** The time that the lanes show. */
  span: number;
  /** The silence that fills a lane. */
  scale: number;
  /** The first moment. */
  start: number;
}

interface Props extends LinkProps {
  scenario: ScenarioInput;
  sliders: Slider[];
  /** What the sliders are moved for. It stands right below them. */
  children?: ComponentChildren;
}

export function Picture(props: Props) {
  const { link } = props;
  const scenario = { ...props.scenario, replications: 1 };
  const described = useAnswer<Description>(quick, { describe: { scenario } });
  const { isAllowed, question } = usePermission(described, "first_cell_messages");
  const window = link.window ? link.window.split(",").map(Number) : undefined;
  const replay = useAnswer<Recording>(quick, isAllowed ? { replay: { scenario, window } } : null);
  // Another text can need another scale, so it gets a new player.
  const playedText = useRef("");
  if (replay.fresh) playedText.current = scenario.text;
  return (
    <>
      {question}
      {replay.latest && described.latest ? (
        <Player
          key={playedText.current}
          {...props}
          replay={replay.latest}
          description={described.latest.data}
          isFresh={Boolean(replay.fresh)}
        />
      ) : (
        <div class="placeholder">{props.children}</div>
      )}
      <Failures of={[described, replay]} />
      <Progress asked={replay} />
    </>
  );
}

/** Shows about four timeouts, up to a little after the first verdict. */
function fittingView({ heartbeats, interval, nodes, from, until }: Recording): View {
  const timeouts = heartbeats.map(({ at, deadline }) => deadline - at).filter((timeout) => timeout < until - from);
  const timeout = timeouts.at(-1) ?? 3 * interval;
  const span = Math.min(until - from, Math.max(24 * interval, 4 * timeout));
  const verdicts = nodes.flatMap((node) => node.opinions.filter((one) => one.dead && one.from > from).slice(0, 1));
  const first = Math.min(...verdicts.map((verdict) => verdict.from));
  return { span, scale: 2 * timeout, start: Math.max(from + span, verdicts.length ? first + span / 4 : 0) };
}

interface PlayerProps extends Props {
  replay: Answer<Recording>;
  description: Description;
  isFresh: boolean;
}

function Player(props: PlayerProps) {
  const { link, change, replay, isFresh } = props;
  const recording = replay.data;
  const [view] = useState(() => fittingView(recording));
  const clock = useClock(recording, link.t ? Number(link.t) : view.start, view.span / 20);
  const observers = useMemo(() => observersOf(recording), [recording]);
  const marks = useMemo(() => clusterMarks([recording]), [recording]);
  const [chosenNode, setSelected] = useState("");
  const first = recording.nodes.find((node) => node.is_detailed && isMember(node))?.name ?? "";
  const selected = recording.nodes.some(({ name }) => name === chosenNode) ? chosenNode : first;
  const [chosenObserver, setObserver] = useState("");
  const [showsTruth, setShowsTruth] = useState(true);
  const [asked, setExplained] = useState<WrongOpinion>();
  const explained = isFresh ? recording.wrong_opinions.find((opinion) => opinion === asked) : undefined;
  const isPhone = useMedia(PHONE);
  const observer = observers.includes(chosenObserver) ? chosenObserver : observers[0];
  const nodes = useMemo(() => laneNodes(recording, observer, isPhone ? 4 : 6), [recording, observer, isPhone]);
  const shown = { from: clock.time - view.span / (isPhone ? 2 : 1), until: clock.time };

  // The link has the moment at which the clock has stopped. Another link moves the clock.
  const linkedTime = useRef(link.t);
  useEffect(() => {
    const stoppedAt = String(Number(clock.time.toFixed(2)));
    if (!isFresh) return;
    if (link.t !== linkedTime.current) {
      linkedTime.current = link.t;
      clock.stopAt(link.t ? Number(link.t) : view.start);
    } else if (!clock.isPlaying && stoppedAt !== link.t) {
      linkedTime.current = stoppedAt;
      change({ t: stoppedAt });
    }
  });

  /** The same part of the run stays in view. */
  const changeSettings = (set: string[]) =>
    change({ set, window: recording.is_whole_run ? "" : `${recording.from},${recording.until}` });
  const select = (name: string) => {
    setSelected(name);
    if (observers.includes(name)) setObserver(name);
  };
  const addFault = (fault: (typeof FAULTS)[keyof typeof FAULTS]) => {
    const [at, length] = [clock.time, view.span / 4].map((seconds) => `${Number(seconds.toFixed(2))}s`) as [
      string,
      string,
    ];
    changeSettings([...link.set, faultSetting(fault(selected, at, length), props.description.faults)]);
    clock.play();
  };
  const lastFault = link.set.findLastIndex(isAddedFault);

  const aside = (node: Node) => {
    const wrong = recording.wrong_opinions.findLast(
      ({ subject, at, observer: by }) =>
        subject === node.name && (!observer || by === observer) && shown.from <= at && at <= shown.until,
    );
    const explain = () => {
      clock.stopAt(clock.time);
      setExplained(wrong);
    };
    const belief = viewOf(recording, node, clock.time, observer);
    if (node.name === observer) return <span class="belief">itself</span>;
    if (watcher && conditionsAt(watcher, clock.time).includes("crashed")) return <span class="belief">unknown</span>;
    return (
      <>
        <span class={`belief ${belief}`}>{belief}</span>
        {belief === "dead" && !observer && <small>{counted(countKnowing(node, clock.time), "vote")}</small>}
        {wrong && showsTruth && (
          <button type="button" aria-label={`Why was ${node.name} declared dead?`} onClick={explain}>
            Why?
          </button>
        )}
      </>
    );
  };

  const faultButtons = (
    <div class="row faults">
      <select aria-label="Node" value={selected} onChange={(event) => select(event.currentTarget.value)}>
        {recording.nodes
          .filter((node) => node.is_detailed || !isMember(node) || node.name === selected)
          .map(({ name }) => (
            <option value={name}>{name}</option>
          ))}
      </select>
      {Object.entries(FAULTS).map(([name, fault]) => (
        <button type="button" disabled={!isFresh || clock.time >= clock.until} onClick={() => addFault(fault)}>
          {name}
        </button>
      ))}
      <button type="button" disabled={lastFault < 0} onClick={() => changeSettings(link.set.toSpliced(lastFault, 1))}>
        Undo
      </button>
    </div>
  );

  const watcher = recording.nodes.find((node) => node.name === observer);
  const members = props.description.nodes;
  const who = watcher && !isMember(watcher) && observers.length === 1 ? "the monitor" : observer;
  return (
    <div class={`picture ${showsTruth ? "" : "blind"}`} aria-busy={!isFresh}>
      <section class="desk">
        <Transport clock={clock}>
          <label class="switch">
            <input type="checkbox" checked={showsTruth} onChange={() => setShowsTruth(!showsTruth)} />
            Show the truth
          </label>
        </Transport>
        <Sliders
          sliders={props.sliders}
          settings={link.set}
          description={props.description}
          onChange={changeSettings}
        />
        {props.children}
      </section>
      {showsTruth && (
        <section class="truth">
          <h2>What really happens</h2>
          <Cluster
            recording={recording}
            time={clock.time}
            travel={Math.min(view.span / 50, 0.45 * recording.interval)}
            selected={selected}
            onSelect={select}
          />
          <SampleNote recording={recording} />
          <Legend marks={marks} />
          {!isPhone && faultButtons}
        </section>
      )}
      <section class="seen">
        <div class="heading">
          <h2>
            {who ? `What ${who} sees` : "What the nodes believe"}
            {observer && nodes.length < members && (
              <small>
                {" "}
                (showing {nodes.length} of {members} nodes)
              </small>
            )}
          </h2>
          <Legend marks={laneMarks({ observer, showsTruth, showsTimeout: true })} />
        </div>
        <Lanes
          {...{ recording, nodes, observer, shown, showsTruth, aside }}
          scale={view.scale}
          highlight={explained}
          showsTimeout
        />
      </section>
      <section class="panel">
        {showsTruth && isPhone && faultButtons}
        {showsTruth && (
          <p class={`score ${isFresh ? "fresh" : "outdated"}`} role="status">
            <b>{recording.is_whole_run ? "This run:" : "In the whole run:"}</b> {replay.report.answer}
          </p>
        )}
        {explained && (
          <Why
            scenario={props.scenario}
            opinion={explained}
            onApply={(setting) =>
              changeSettings(withValue(link.set, assignment(setting).key, assignment(setting).value))
            }
            onClose={() => setExplained(undefined)}
          />
        )}
      </section>
      <details class="repeat">
        <summary>Repeat this run in a terminal</summary>
        <Code text={replay.report.command} />
        <p class="note">
          seed {recording.seed}, digest <span class="digest">{recording.digest}</span>
        </p>
      </details>
    </div>
  );
}
