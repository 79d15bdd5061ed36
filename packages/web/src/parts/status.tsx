// What the engine is doing: progress, failures, and the question before a long simulation.

import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type { Asked } from "../engine/hooks";
import type { Answer, Description } from "../engine/types";
import { formatDuration } from "./words";

/** The page asks before anything that takes longer. */
const MAX_UNASKED_SECONDS = 5;
/** About how much slower the engine is in a browser. */
const SLOWDOWN = 2.5;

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
export function usePermission(described: Asked<Answer<Description>>, time: "time_s" | "first_cell_time_s" = "time_s") {
  const [allowedSeconds, setAllowedSeconds] = useState(MAX_UNASKED_SECONDS);
  const seconds = (described.fresh?.data[time] ?? 0) * SLOWDOWN;
  const question = seconds > allowedSeconds && (
    <p class="warning" role="status">
      This takes about {formatDuration(seconds, 2)} here.{" "}
      <button type="button" onClick={() => setAllowedSeconds(1.5 * seconds)}>
        Simulate it
      </button>
    </p>
  );
  return { isAllowed: Boolean(described.fresh) && !question, question };
}
