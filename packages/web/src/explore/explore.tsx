// Any scenario: the list and the editor on the left, and the results on the right.

import { useState } from "preact/hooks";
import { quick } from "../engine/engine";
import { useAnswer, useAnswerWithFiles, useBuiltIn } from "../engine/hooks";
import type { BuiltIn, Description, ScenarioInput } from "../engine/types";
import { changedScenario, type Link, type LinkProps, writeLink } from "../link";
import { Code, DownloadButton } from "../parts/buttons";
import { Headline } from "../parts/report";
import { Failures, Result, usePermission } from "../parts/status";
import { Picture } from "../picture/picture";
import { startFiles } from "../start";
import { Editor } from "./editor";
import { slidersFor } from "./keys";
import { Sweep } from "./sweep";

const FIRST_SCENARIO = "lossy-network";
const EDITED_NAME = "scenario.toml";
const TABS = { replay: "Replay", report: "Report", sweep: "Sweep" };

export function Explore({ link, change }: LinkProps) {
  const name = link.scenario || FIRST_SCENARIO;
  const builtIn = useBuiltIn(name);
  const files = [...(builtIn.fresh?.files ?? []), ...startFiles];
  const written = link.text === null ? builtIn.fresh : { name: EDITED_NAME, text: link.text, files, set: [] };
  const scenario = written && changedScenario(written, link, link.set);
  const described = useAnswer<Description>(quick, scenario && { describe: { scenario } });
  const original = useAnswer<Description>(quick, written && { describe: { scenario: written } });
  const text = written?.text ?? builtIn.latest?.text ?? "";
  return (
    <div class="columns explore">
      <div>
        <List current={link.text === null ? name : ""} embed={link.embed} />
        <Editor
          name={written?.name ?? ""}
          text={text}
          failure={described.failure}
          onChange={(text) => change({ text, window: "" })}
        />
        <div class="row">
          <DownloadButton name={EDITED_NAME} label="Download TOML" text={text} />
        </div>
        <Changes link={link} change={change} />
      </div>
      <div>
        <h1>{described.latest?.report.title ?? name}</h1>
        <Failures of={[builtIn, described]} />
        {scenario && described.latest && original.latest && (
          <Results
            key={name}
            {...{ scenario, link, change }}
            description={described.latest.data}
            original={original.latest.data}
            isValid={Boolean(described.fresh)}
            hasFailed={Boolean(described.failure)}
          />
        )}
      </div>
    </div>
  );
}

function List({ current, embed }: { current: string; embed: string }) {
  const [search, setSearch] = useState("");
  const all = useAnswer<BuiltIn[]>(quick, "list_built_in").fresh?.data ?? [];
  const words = search.toLowerCase().split(" ");
  const found = all.filter(({ name, kind, about }) =>
    words.every((word) => `${name} ${kind} ${about}`.toLowerCase().includes(word)),
  );
  return (
    <nav class="scenarios" aria-label="Scenarios">
      <input
        type="search"
        aria-label="Search the scenarios"
        placeholder={`Search ${all.length || "the"} scenarios`}
        onInput={(event) => setSearch(event.currentTarget.value)}
      />
      <ul>
        {found.map(({ name, about }) => (
          <li key={name}>
            <a href={writeLink({ screen: "explore", scenario: name, embed })} aria-current={name === current && "page"}>
              <b>{name}</b> {about}
            </a>
          </li>
        ))}
        {all.length > 0 && found.length === 0 && <li class="note">No scenario has these words.</li>}
      </ul>
    </nav>
  );
}

/** What the link changes in the text, each with a button that takes it back. */
function Changes({ link, change }: LinkProps) {
  const changes: [string, Partial<Link>][] = [
    ...link.set.map((setting, index): [string, Partial<Link>] => [
      `--set ${setting}`,
      { set: link.set.toSpliced(index, 1) },
    ]),
    ...(["in", "nodes", "seed"] as const)
      .filter((key) => link[key])
      .map((key): [string, Partial<Link>] => [`--${key} ${link[key]}`, { [key]: "" }]),
  ];
  return changes.length ? (
    <div class="changes">
      <p class="note">These changes apply on top of the text:</p>
      {changes.map(([text, undo]) => (
        <button type="button" aria-label={`Remove ${text}`} onClick={() => change(undo)}>
          {text} ×
        </button>
      ))}
    </div>
  ) : null;
}

interface ResultsProps extends LinkProps {
  scenario: ScenarioInput;
  description: Description;
  /** The description without the changes of the link. The ends of the sliders follow from it. */
  original: Description;
  isValid: boolean;
  hasFailed: boolean;
}

function Results({ scenario, description, original, isValid, hasFailed, link, change }: ResultsProps) {
  const tab = link.tab in TABS ? link.tab : description.is_sweep ? "sweep" : "replay";
  const single = description.is_sweep
    ? { ...scenario, set: [{ key: "sweep", value: "{}" }, ...scenario.set] }
    : scenario;
  const described = useAnswer<Description>(
    quick,
    isValid && tab !== "sweep" ? { describe: { scenario: single } } : null,
  );
  const { isAllowed, question } = usePermission(described);
  const run = useAnswerWithFiles(isAllowed ? { run: { scenario: single } } : null);
  return (
    <div hidden={hasFailed}>
      <p class="note">{description.about}</p>
      {question}
      {tab !== "sweep" && <Result asked={run}>{({ report }) => <Headline report={report} />}</Result>}
      <nav class="tabs" aria-label="Views">
        {Object.entries(TABS).map(([name, label]) => (
          <button type="button" aria-current={name === tab && "page"} onClick={() => change({ tab: name })}>
            {label}
          </button>
        ))}
      </nav>
      {tab === "replay" && <Picture scenario={single} controls={slidersFor(original)} link={link} change={change} />}
      {tab === "sweep" && <Sweep {...{ scenario, description, link, change }} />}
      {tab === "report" && run.fresh && (
        <>
          <div class="row">
            <DownloadButton name="report.html" label="Download the report" text={run.fresh.html} />
            <DownloadButton name="summary.csv" label="Download CSV" text={run.fresh.csv} />
          </div>
          <iframe title="Report" sandbox="allow-scripts" srcdoc={run.fresh.html ?? ""} />
          <Code text={run.fresh.report.command} />
        </>
      )}
    </div>
  );
}
