// The engine in a worker. Calls are answered one after the other.

import { calls, results } from "prepared-answers";
import { unpack } from "./packed";
import type { Call, Failure } from "./types";
import type { Order, Reply } from "./worker";
import EngineWorker from "./worker?worker&inline";

/** A call that is no longer wanted may finish within this time. Then its worker is replaced. */
const GRACE_MS = 400;
/** The race needs four results again when the visitor chooses another fault. */
const REMEMBERED_RESULTS = 12;

/** The packed engine is the last part of the page, and this script can start before it. */
const hasEngine = new Promise((resolve) => {
  if (document.readyState === "loading") addEventListener("DOMContentLoaded", resolve);
  else resolve(undefined);
});

const unpackJson = (packed: string) => JSON.parse(new TextDecoder().decode(unpack(packed)));
/** The packed results that the build has computed, by their calls as JSON. */
const prepared = new Map((unpackJson(calls) as string[]).map((call, index) => [call, results[index]]));

export const isPrepared = (call: Call) => prepared.has(JSON.stringify(call));

interface Job {
  /** The call as JSON. */
  call: string;
  onProgress(share: number): void;
  resolve(result: unknown): void;
  reject(failure: Failure): void;
}

export class Engine {
  #worker: Worker | undefined;
  #waiting: Job[] = [];
  #running: Job | undefined;
  #remembered: [string, unknown][] = [];

  /** Answers a call, or fails with a `Failure`. After the signal, it may never do either. */
  async send<Result>(question: Call, signal: AbortSignal, onProgress = (_share: number) => {}): Promise<Result> {
    const call = JSON.stringify(question);
    const packed = prepared.get(call);
    const known = packed ? unpackJson(packed) : this.#remembered.find(([other]) => other === call)?.[1];
    if (known) return known as Result;
    await hasEngine;
    return new Promise((resolve, reject) => {
      if (signal.aborted) return;
      const job = { call, onProgress, resolve, reject } as Job;
      signal.addEventListener("abort", () => this.#cancel(job));
      this.#waiting.push(job);
      this.#runNext();
    });
  }

  #cancel(job: Job) {
    this.#waiting = this.#waiting.filter((other) => other !== job);
    setTimeout(() => this.#running === job && this.#replaceWorker(), GRACE_MS);
  }

  #startWorker(): Worker {
    const worker = new EngineWorker();
    worker.onmessage = ({ data }) => this.#receive(data);
    worker.onerror = ({ message }) => this.#receive({ crash: message });
    worker.postMessage({ code: document.getElementById("engine")?.textContent ?? "" } satisfies Order);
    return worker;
  }

  #replaceWorker() {
    if (this.#worker) this.#worker.onmessage = null;
    this.#worker?.terminate();
    this.#worker = this.#startWorker();
    this.#running = undefined;
    this.#runNext();
  }

  #runNext() {
    if (this.#running) return;
    this.#running = this.#waiting.shift();
    if (!this.#running) return;
    this.#worker ??= this.#startWorker();
    this.#worker.postMessage({ call: this.#running.call } satisfies Order);
  }

  #receive(reply: Reply) {
    const job = this.#running;
    if (!job) return;
    if ("progress" in reply) return job.onProgress(reply.progress);
    if ("crash" in reply) {
      const message = `The engine stopped (${reply.crash}). Try fewer nodes or a shorter run, or use the command line.`;
      job.reject({ message, diagnostics: [] });
      return this.#replaceWorker();
    }
    if ("result" in reply) {
      const result = JSON.parse(reply.result);
      this.#remembered = [...this.#remembered.slice(1 - REMEMBERED_RESULTS), [job.call, result]];
      job.resolve(result);
    } else job.reject(JSON.parse(reply.failure));
    this.#running = undefined;
    this.#runNext();
  }
}

/** For pictures that follow each move of a slider. */
export const quick = new Engine();
/** For statistics, searches and large clusters. */
export const slow = new Engine();
