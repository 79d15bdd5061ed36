// The engine in a worker. Calls are answered one after the other.

import packedBytes from "engine-bytes";
import { gunzipSync } from "fflate";
import type { Failure } from "./types";
import type { Reply } from "./worker";
import EngineWorker from "./worker?worker&inline";

/** A call that is no longer wanted may finish within this time. Then its worker is replaced. */
const GRACE_MS = 400;

const bytes = gunzipSync(Uint8Array.from(atob(packedBytes), (character) => character.charCodeAt(0)));

export interface Job {
  /** The call as JSON. */
  call: string;
  onProgress(share: number): void;
  onResult(json: string): void;
  onFailure(failure: Failure): void;
}

export class Engine {
  #worker = this.#startWorker();
  #waiting: Job[] = [];
  #running: Job | undefined;

  /** Adds a job. Returns the function that cancels it. */
  start(job: Job): () => void {
    this.#waiting.push(job);
    this.#runNext();
    return () => {
      this.#waiting = this.#waiting.filter((other) => other !== job);
      setTimeout(() => this.#running === job && this.#replaceWorker(), GRACE_MS);
    };
  }

  #startWorker(): Worker {
    const worker = new EngineWorker();
    worker.onmessage = ({ data }) => this.#receive(data);
    worker.onerror = ({ message }) => this.#receive({ crash: message });
    worker.postMessage(bytes);
    return worker;
  }

  #replaceWorker() {
    this.#worker.onmessage = null;
    this.#worker.terminate();
    this.#worker = this.#startWorker();
    this.#running = undefined;
    this.#runNext();
  }

  #runNext() {
    if (this.#running) return;
    this.#running = this.#waiting.shift();
    if (this.#running) this.#worker.postMessage(this.#running.call);
  }

  #receive(reply: Reply) {
    const job = this.#running;
    if (!job) return;
    if ("progress" in reply) return job.onProgress(reply.progress);
    if ("crash" in reply) {
      const message = `The engine stopped (${reply.crash}). Try fewer nodes or a shorter run, or use the command line.`;
      job.onFailure({ message, diagnostics: [] });
      return this.#replaceWorker();
    }
    if ("result" in reply) job.onResult(reply.result);
    else job.onFailure(JSON.parse(reply.failure));
    this.#running = undefined;
    this.#runNext();
  }
}

/** For the picture, which follows each move of a slider. */
export const quick = new Engine();
/** For statistics and searches. */
export const slow = new Engine();
