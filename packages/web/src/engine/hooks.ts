// Asks the engine again whenever a question changes. The last answer stays until the next one arrives.

import { useEffect, useState } from "preact/hooks";
import { type Engine, quick, slow } from "./engine";
import type { Answer, Conditions, Failure, Logs, Request, ScenarioInput } from "./types";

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
  call: string | null;
  latest?: T;
  failure?: Failure;
}

/** Without a question, the last result stays as an outdated one. */
function useCall<T>(engine: Engine, question: object | null, read: (json: string) => T): Asked<T> {
  const call = question && JSON.stringify(question);
  const [outcome, setOutcome] = useState<Outcome<T>>({ call: null });
  const [progress, setProgress] = useState(0);
  const [cancelled, setCancelled] = useState<string | null>(null);
  const isCancelled = call !== null && call === cancelled;
  const isAnswered = call !== null && call === outcome.call;

  useEffect(() => {
    if (call === null || isCancelled || isAnswered) return;
    let isWanted = true;
    let stop = () => {};
    const start = () => {
      stop = engine.start({
        call,
        onProgress: (share) => isWanted && setProgress(share),
        onResult: (json) => isWanted && setOutcome({ call, latest: read(json) }),
        onFailure: (failure) => isWanted && setOutcome(({ latest }) => ({ call, latest, failure })),
      });
    };
    setProgress(0);
    const timer = setTimeout(start, engine === slow ? SETTLE_MS : 0);
    return () => {
      isWanted = false;
      clearTimeout(timer);
      stop();
    };
  }, [engine, read, call, isCancelled, isAnswered]);

  return {
    latest: outcome.latest,
    fresh: isAnswered && !outcome.failure ? outcome.latest : undefined,
    failure: isAnswered ? outcome.failure : undefined,
    isBusy: call !== null && !isAnswered && !isCancelled,
    isCancelled,
    progress,
    cancel: () => setCancelled(call),
    retry: () => setCancelled(null),
  };
}

function readAnswer<Data>(json: string): Answer<Data> {
  const { json: data, ...answer } = JSON.parse(json);
  return { ...answer, data: JSON.parse(data) };
}

export function useAnswer<Data>(engine: Engine, request: Request | null | undefined): Asked<Answer<Data>> {
  return useCall(engine, request ? { answer: request } : null, readAnswer<Data>);
}

/** An answer with its HTML report and its CSV. */
export function useAnswerWithFiles(request: Request | null | undefined): Asked<Answer> {
  return useCall(slow, request ? { answer_with_files: request } : null, readAnswer);
}

export function useBuiltIn(name: string): Asked<ScenarioInput> {
  return useCall(quick, { built_in: name }, JSON.parse);
}

export function useMeasured(logs: Logs | null): Asked<Conditions> {
  return useCall(quick, logs && { measure: logs }, JSON.parse);
}

/** The answers to several requests, as they arrive. That of a request that fails is `null`. */
export function useAnswers<Data>(engine: Engine, requests: Request[]): (Answer<Data> | null | undefined)[] {
  const calls = requests.map((request) => JSON.stringify({ answer: request }));
  const [answers, setAnswers] = useState<Record<string, Answer<Data> | null>>({});
  const all = JSON.stringify(calls);
  useEffect(() => {
    const calls: string[] = JSON.parse(all);
    let stops: (() => void)[] = [];
    const keep = (call: string) => (json?: string) =>
      setAnswers((known) => {
        const wanted = Object.entries(known).filter(([other]) => calls.includes(other));
        return { ...Object.fromEntries(wanted), [call]: json ? readAnswer<Data>(json) : null };
      });
    const timer = setTimeout(() => {
      stops = calls.map((call) =>
        engine.start({ call, onResult: keep(call), onProgress() {}, onFailure: () => keep(call)() }),
      );
    }, SETTLE_MS);
    return () => {
      clearTimeout(timer);
      for (const stop of stops) stop();
    };
  }, [engine, all]);
  return calls.map((call) => answers[call]);
}
