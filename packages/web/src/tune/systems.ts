// What people call a system, and the request for it.

import type { BuiltIn, Conditions, Goals, Request, ScenarioInput } from "../engine/types";
import { changedScenario, type Link } from "../link";

export const FIRST_SYSTEM = "kafka-consumer";

/** The description of a preset begins with its name: "Kafka consumer groups since 3.0: heartbeats every 3 s, …". */
export function titleOf({ about }: Pick<BuiltIn, "about">): string {
  return (about.split(":")[0] ?? "").replace(" defaults", "");
}

function goalsOf(link: Link): Goals {
  return {
    detect: link.detect ? `< ${link.detect}s` : undefined,
    survive: link.survive ? `${link.fault} ${link.survive}s`.trim() : undefined,
  };
}

/** The build asks the same for a link without settings, so that these answers need no wait. */
export function tuneRequest(system: ScenarioInput, link: Link, conditions: Conditions | null) {
  const scenario = { ...changedScenario(system, link, link.set), conditions };
  return { tune: { scenario, ...goalsOf(link) } } satisfies Request;
}
