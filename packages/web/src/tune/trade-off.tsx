// What other timeouts would give: the longest survived pause and outage, against the detection time.

import { beside } from "../engine/engine";
import { useAnswer } from "../engine/hooks";
import type { ScenarioInput, Tuning } from "../engine/types";
import { assignment } from "../link";
import { Blocks } from "../parts/report";

/** The chart takes longer than the answer, so it has a request of its own: a review of the chosen setting. */
export function TradeOff({ scenario, tuning }: { scenario: ScenarioInput; tuning: Tuning }) {
  const changes = (tuning.recommendation ?? tuning.best)?.set.map(assignment) ?? [];
  const chosen = { ...scenario, set: [...scenario.set, ...changes] };
  const reviewed = useAnswer(beside, { tune: { scenario: chosen, curves: true } });

  if (reviewed.isBusy) return <p class="note">Trying other timeouts …</p>;
  return <Blocks blocks={reviewed.fresh?.report.details.flatMap((section) => section.blocks) ?? []} />;
}
