// The calculator: a form on the left, and the answer of `hbsim tune` on the right.

import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { isPrepared, quick, slow } from "../engine/engine";
import { useAnswer, useBuiltIn, useMeasured } from "../engine/hooks";
import type { BuiltIn, Description, Logs, Setting, Tuning } from "../engine/types";
import { assignment, changedScenario, type Link, type LinkProps, valueIn, withValue, writeLink } from "../link";
import { CopyButton } from "../parts/buttons";
import { Blocks, Headline } from "../parts/report";
import { useTitle } from "../parts/screen";
import { Failures, Result, usePermission } from "../parts/status";
import { formatDuration } from "../parts/words";
import { LogFields } from "./logs";
import { FIRST_SYSTEM, titleOf, tuneRequest } from "./systems";

const NETWORKS = {
  "": "usual",
  rack: "rack: one rack",
  zone: "zone: a cloud zone",
  busy: "busy: crowded machines",
  wan: "wan: several regions",
  quiet: "quiet: only my logs",
};
const FAULTS = {
  "": "any silence",
  stall: "a stalled application",
  pause: "a paused process",
  outage: "a network outage",
  slow: "a steady delay",
  start: "a slow start",
};

/** The logs are in no link, so they wait here while another screen is open. */
let keptLogs: Logs = { ping: [], gc: [] };

export function Tune({ link, change }: LinkProps) {
  const system = link.scenario || FIRST_SYSTEM;
  const builtIn = useBuiltIn(system);
  const [logs, setLogs] = useState(keptLogs);
  keptLogs = logs;
  const hasLogs = logs.ping.length + logs.gc.length > 0;
  const measured = useMeasured(hasLogs ? { ...logs, base: link.in ? { built_in: link.in } : undefined } : null);

  const defaults = useAnswer<Description>(quick, builtIn.fresh && { describe: { scenario: builtIn.fresh } });
  const entered = builtIn.fresh && changedScenario(builtIn.fresh, { ...link, in: "" }, link.set);
  const described = useAnswer<Description>(quick, entered && { describe: { scenario: entered } });
  const { isAllowed, question } = usePermission(described);

  const conditions = hasLogs ? measured.fresh : link.in ? { built_in: link.in } : null;
  const request = builtIn.fresh && conditions !== undefined ? tuneRequest(builtIn.fresh, link, conditions) : undefined;
  const isKnown = request && isPrepared({ answer: request });
  const tuned = useAnswer<Tuning>(slow, isAllowed || isKnown ? request : undefined);
  const timeout = defaults.fresh?.data.parameters.find(({ role }) => role === "timeout")?.name;
  const title = defaults.fresh && [titleOf(defaults.fresh.data), timeout].filter(Boolean).join(": ");
  useTitle(title);

  return (
    <div class="columns tune">
      <form onSubmit={(event) => event.preventDefault()}>
        <h1>Are my timeouts good?</h1>
        <Fields {...{ link, change, system }} defaults={defaults.fresh?.data} />
        <LogFields logs={logs} onChange={setLogs} />
      </form>
      <div>
        {title && <h2 class="system">{title}</h2>}
        <Failures of={[builtIn, measured, described]} />
        {!isKnown && question}
        <Result asked={tuned}>
          {({ report, data, markdown }) => (
            <>
              <Headline report={report} />
              <NearestGoal change={change} tuning={data} />
              <Blocks blocks={report.overview} />
              <Blocks blocks={report.details.flatMap((section) => section.blocks)} />
              <div class="row">
                <a class="button" href={linkToWatch(link, system, data)}>
                  Watch it
                </a>
                <CopyButton label="Copy as Markdown" text={markdown ?? ""} />
              </div>
              <p class="note">
                The replay has the crashes of the preset. Some systems notice those sooner than a dead machine.
                {hasLogs && " It does not use your logs."}
              </p>
            </>
          )}
        </Result>
      </div>
    </div>
  );
}

function linkToWatch({ nodes, seed, embed, set, ...link }: Link, scenario: string, { recommendation }: Tuning): string {
  return writeLink({
    screen: "explore",
    scenario,
    nodes,
    seed,
    embed,
    in: link.in || "zone",
    set: (recommendation?.set ?? []).map(assignment).reduce((all, { key, value }) => withValue(all, key, value), set),
  });
}

function Field({ label, children }: { label: string; children: ComponentChildren }) {
  return (
    // biome-ignore lint/a11y/noLabelWithoutControl: the control is among the children
    <label class="field">
      <span>{label}</span>
      <span>{children}</span>
    </label>
  );
}

function Fields({ link, change, system, defaults }: LinkProps & { system: string; defaults?: Description }) {
  const systems = useAnswer<BuiltIn[]>(quick, "list_built_in").fresh?.data.filter(({ kind }) => kind === "system");
  const titles = (systems ?? [{ name: system, about: system }])
    .map((one) => ({ name: one.name, title: titleOf(one) }))
    .sort((one, other) => one.title.localeCompare(other.title, "en"));
  const bound = (key: "detect" | "survive" | "fault" | "nodes" | "in") => ({
    value: link[key],
    onInput: ({ currentTarget }: { currentTarget: HTMLInputElement | HTMLSelectElement }) =>
      currentTarget.validity.valid && change({ [key]: currentTarget.value }),
  });
  const goal = { type: "number", min: 0, step: "any", placeholder: "no goal" } as const;
  return (
    <>
      <Field label="System">
        <select
          value={system}
          onChange={(event) => change({ scenario: event.currentTarget.value, set: [], nodes: "" })}
        >
          {titles.map(({ name, title }) => (
            <option value={name}>{title}</option>
          ))}
        </select>
      </Field>
      <p class="note">{defaults && `${defaults.about}. The preset ${system} is ${defaults.evidence}.`}</p>
      <Field label="Nodes">
        <input type="number" min={1} placeholder={String(defaults?.nodes ?? "")} {...bound("nodes")} />
      </Field>
      <Field label="Network">
        <select {...bound("in")}>
          {Object.entries(NETWORKS).map(([name, text]) => (
            <option value={name}>{text}</option>
          ))}
        </select>
      </Field>
      <h2>My goals</h2>
      <Field label="Detect a crash within">
        <input {...goal} {...bound("detect")} /> s
      </Field>
      <Field label="Survive a fault of">
        <input {...goal} {...bound("survive")} /> s{" "}
        <select aria-label="Kind of fault" {...bound("fault")}>
          {Object.entries(FAULTS).map(([name, text]) => (
            <option value={name}>{text}</option>
          ))}
        </select>
      </Field>
      {Boolean(defaults?.parameters.length) && (
        <details open={link.set.length > 0 || undefined}>
          <summary>My current settings</summary>
          {defaults?.parameters.map(({ name, text }) => (
            <Field key={name} label={name}>
              <input
                type="text"
                placeholder={text}
                value={valueIn(link.set, name) ?? ""}
                onInput={(event) => change({ set: withValue(link.set, name, event.currentTarget.value) })}
              />
            </Field>
          ))}
        </details>
      )}
    </>
  );
}

/** If no setting meets the goals: a button for the nearest detection time with which one does. */
function NearestGoal({ tuning: { quick, tolerant }, change }: Pick<LinkProps, "change"> & { tuning: Tuning }) {
  const isOnlyTooSlow = (setting: Setting | null) => setting?.misses?.join() === "detection";
  const detect = [quick, tolerant].find(isOnlyTooSlow)?.detection.offer;
  if (!detect) return null;
  return (
    <div class="row">
      <span>The nearest goal:</span>
      <button type="button" onClick={() => change({ detect: String(detect) })}>
        Accept detection within {formatDuration(detect, 3)}
      </button>
    </div>
  );
}
