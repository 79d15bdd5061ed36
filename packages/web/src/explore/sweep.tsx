// A sweep of interval and timeout, or of any other keys, with its CSV.

import { quick } from "../engine/engine";
import { useAnswer, useAnswerWithFiles } from "../engine/hooks";
import type { Description, ScenarioInput } from "../engine/types";
import { assignment, type LinkProps, withoutKeys } from "../link";
import { Code, DownloadButton } from "../parts/buttons";
import { Blocks, Headline } from "../parts/report";
import { Failures, Result, usePermission } from "../parts/status";
import { suggestedSweep } from "./keys";

interface Props extends LinkProps {
  scenario: ScenarioInput;
  description: Description;
}

export function Sweep({ scenario, description, link, change }: Props) {
  const suggested = description.swept.length ? [] : suggestedSweep(description);
  const lines = link.sweep.length ? link.sweep : suggested;
  const axes = lines.filter((line) => line.trim()).map(assignment);
  const sweep = { scenario: withoutKeys(scenario, [...description.swept, ...axes.map(({ key }) => key)]), axes };
  const described = useAnswer<Description>(quick, { describe: sweep });
  const { isAllowed, question } = usePermission(described);
  const swept = useAnswerWithFiles(isAllowed ? { sweep } : null);
  return (
    <>
      {description.swept.length && !description.cases.length && !link.sweep.length ? (
        <p class="note">The table [sweep] at the end of the scenario says what is swept.</p>
      ) : (
        <label class="axes">
          What {description.swept.length > 0 && "else "}to sweep: one key with its values on each line
          <textarea
            rows={2}
            spellcheck={false}
            value={lines.join("\n")}
            onInput={(event) => change({ sweep: event.currentTarget.value.split("\n") })}
          />
        </label>
      )}
      <Failures of={[described]} />
      {question}
      <Result asked={swept}>
        {({ report, csv, html }) => (
          <>
            <Headline report={report} />
            <div class="row">
              <DownloadButton name="sweep.csv" label="Download the CSV of the sweep" text={csv} />
              <DownloadButton name="sweep.html" label="Download its report" text={html} />
            </div>
            <Blocks
              blocks={report.overview.toSorted(
                (one, other) => Number(other.kind === "chart") - Number(one.kind === "chart"),
              )}
            />
            <Code text={report.command} />
          </>
        )}
      </Result>
    </>
  );
}
