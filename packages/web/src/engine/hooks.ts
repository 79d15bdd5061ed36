// Asks the engine again whenever a question changes. The last answer stays until the next one arrives.

import { useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { type Engine, isPrepared, quick, slow } from "./engine";
import type { Answer, Ask, Call, Chart, Conditions, Failure, Logs, Picture, Request, ScenarioInput } from "./types";

/** Long jobs wait this long for further changes. */
const SETTLE_MS = 250;

export interface Asked<T> {
  /** The latest result. It belongs to an earlier question unless `fresh` is set. */
  latest?: T;
  fresh?: T;
  failure?: Failure;
  isBusy: boolean;
  isCancelled: boolean;
  progress: number;
  cancel(): void;
  retry(): void;
}

interface Outcome<T> {
  key: string | null;
  latest?: T;
  failure?: Failure;
}

type Send = <Result>(call: Call) => Promise<Result>;

/** Runs a task whenever its key changes. Without a key, the last result stays as an outdated one. */
function useTask<T>(engine: Engine, key: string | null, task: (send: Send) => Promise<T>): Asked<T> {
  const [outcome, setOutcome] = useState<Outcome<T>>({ key: null });
  const [progress, setProgress] = useState(0);
  const [cancelled, setCancelled] = useState<string | null>(null);
  const isCancelled = key !== null && key === cancelled;
  const isAnswered = key !== null && key === outcome.key;
  const latestTask = useRef(task);
  latestTask.current = task;

  // A plain effect would lose a frame before the engine starts.
  useLayoutEffect(() => {
    if (key === null || isCancelled || isAnswered) return;
    const wanted = new AbortController();
    const { signal } = wanted;
    const settled = new Promise((resolve) => setTimeout(resolve, SETTLE_MS));
    const send: Send = async (call) => {
      if (engine === slow && !isPrepared(call)) await settled;
      return engine.send(call, signal, (share) => signal.aborted || setProgress(share));
    };
    setProgress(0);
    latestTask.current(send).then(
      (latest) => signal.aborted || setOutcome({ key, latest }),
      (failure: Failure) => signal.aborted || setOutcome(({ latest }) => ({ key, latest, failure })),
    );
    return () => wanted.abort();
  }, [engine, key, isCancelled, isAnswered]);

  return {
    latest: outcome.latest,
    fresh: isAnswered && !outcome.failure ? outcome.latest : undefined,
    failure: isAnswered ? outcome.failure : undefined,
    isBusy: key !== null && !isAnswered && !isCancelled,
    isCancelled,
    progress,
    cancel: () => setCancelled(key),
    retry: () => setCancelled(null),
  };
}

function useCall<T>(engine: Engine, call: Call | null): Asked<T> {
  return useTask(engine, call && JSON.stringify(call), (send) => send<T>(call as Call));
}

/** For a result that needs several answers. It must depend on nothing but the key. */
export function useSimulation<T>(engine: Engine, key: string | null, simulate: (ask: Ask) => Promise<T>): Asked<T> {
  return useTask(engine, key, (send) => simulate((request) => send({ answer: request })));
}

export function useAnswer<Data>(engine: Engine, request: Request | null | undefined): Asked<Answer<Data>> {
  return useCall(engine, request ? { answer: request } : null);
}

/** An answer with its HTML report and its CSV. */
export function useAnswerWithFiles(request: Request | null | undefined): Asked<Answer> {
  return useCall(slow, request ? { answer_with_files: request } : null);
}

export function useBuiltIn(name: string): Asked<ScenarioInput> {
  return useCall(quick, { built_in: name });
}

export function useMeasured(logs: Logs | null): Asked<Conditions> {
  return useCall(quick, logs && { measure: logs });
}

/** The engine draws a chart as it does for a report. That waits until the width is known. */
export function usePicture(chart: Chart, width: number, frameHeight?: number): Asked<Picture> {
  const id = useId();
  return useCall(quick, width > 0 ? { draw: { chart, width, frame_height: frameHeight, id } } : null);
}
