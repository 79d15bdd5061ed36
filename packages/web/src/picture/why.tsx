// The explanation of `hbsim why` for one false positive.

import { useEffect, useRef } from "preact/hooks";
import { quick } from "../engine/engine";
import { useAnswer } from "../engine/hooks";
import type { ScenarioInput, WrongOpinion } from "../engine/types";
import { Blocks } from "../parts/report";
import { Result } from "../parts/status";

interface Props {
  scenario: ScenarioInput;
  opinion: WrongOpinion;
  onApply(setting: string): void;
  onClose(): void;
}

export function Why({ scenario, opinion, onApply, onClose }: Props) {
  const why = useAnswer(quick, { why: { scenario, wrong_opinion: opinion.number } });
  // In a small window, the answer can lie below the button that has asked for it.
  const section = useRef<HTMLElement>(null);
  useEffect(() => section.current?.scrollIntoView({ block: "nearest" }), [why.fresh]);
  return (
    <section class="why" aria-label="Why" ref={section}>
      <Result asked={why}>
        {({ report }) => {
          const texts = report.overview.flatMap(({ content }) => (typeof content === "string" ? [content] : []));
          const advice = texts.flatMap((text) =>
            [...text.matchAll(/^Try: --set "?(\S+?)"?$/gm)].map((found) => found[1] ?? ""),
          );
          return (
            <>
              <p>
                <b>{report.answer}</b>
              </p>
              <details>
                <summary>Event by event</summary>
                <Blocks blocks={report.overview} />
              </details>
              <div class="row">
                {advice.map((setting) => (
                  <button type="button" onClick={() => onApply(setting)}>
                    Try {setting}
                  </button>
                ))}
                <button type="button" onClick={onClose}>
                  Close
                </button>
              </div>
            </>
          );
        }}
      </Result>
    </section>
  );
}
