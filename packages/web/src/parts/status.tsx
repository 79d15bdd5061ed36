// What the engine is doing: progress, failures, and the question before a long simulation.

import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type { Asked } from "../engine/hooks";
import type { Answer, Description } from "../engine/types";

/** The page asks before it simulates more messages. Those to a monitor mostly take the engine's fast path. */
const MAX_UNASKED_MESSAGES = { withMonitor: 100e6, without: 20e6 };

export function Failures({ of }: { of: Asked<unknown>[] }) {
  const failure = of.find((asked) => asked.failure)?.failure;
  return failure ? (
    <pre class="failure" role="alert">
      {failure.message}
    </pre>
  ) : null;
}

/** The progress with a button to cancel. It only appears if the work takes a moment. */
export function Progress({ asked }: { asked: Asked<unknown> }) {
  return (
    <div class="progress">
      {asked.isBusy && (
        <span class="late">
          <progress value={asked.progress || undefined} aria-label="Progress of the simulation" />
          <button type="button" onClick={asked.cancel}>
            Cancel
          </button>
        </span>
      )}
      {asked.isCancelled && (
        <span role="status">
          Cancelled.
          <button type="button" onClick={asked.retry}>
            Start again
          </button>
        </span>
      )}
    </div>
  );
}

/** The latest result. It is dimmed while it is outdated. */
export function Result<T>({ asked, children }: { asked: Asked<T>; children: (result: T) => ComponentChildren }) {
  return (
    <div class="result">
      <Progress asked={asked} />
      <Failures of={[asked]} />
      {asked.latest && !asked.failure && (
        <div class={asked.fresh ? "fresh" : "outdated"} inert={!asked.fresh}>
          {children(asked.latest)}
        </div>
      )}
    </div>
  );
}

/** Whether what is described may be simulated, and else the question for the visitor. */
export function usePermission(
  described: Asked<Answer<Description>>,
  count: "messages" | "first_cell_messages" = "messages",
) {
  const [allowed, setAllowed] = useState(0);
  const messages = described.fresh?.data[count] ?? 0;
  const limit = MAX_UNASKED_MESSAGES[described.fresh?.data.numbers["topology.monitors"] ? "withMonitor" : "without"];
  const question = messages > Math.max(limit, allowed) && (
    <p class="warning" role="status">
      This simulates {Math.round(messages / 1e6).toLocaleString("en")} million messages, which can take a while.{" "}
      <button type="button" onClick={() => setAllowed(1.5 * messages)}>
        Simulate it
      </button>
    </p>
  );
  return { isAllowed: Boolean(described.fresh) && !question, question };
}
