// Runs the engine. The first message is its packed code, and each further one a call as JSON.

import { call, initSync } from "engine-bindings";
import { unpack } from "./packed";

export type Order = { code: string } | { call: string };
export type Reply = { progress: number } | { result: string } | { failure: string } | { crash: string };

/** More reports of progress would only keep the page busy. */
const PROGRESS_EVERY_MS = 100;

const reply = (message: Reply) => postMessage(message);

let lastReport = 0;
Object.assign(globalThis, {
  reportProgress(progress: number) {
    if (performance.now() - lastReport < PROGRESS_EVERY_MS) return;
    lastReport = performance.now();
    reply({ progress });
  },
});

self.onmessage = ({ data }: MessageEvent<Order>) => {
  try {
    if ("call" in data) reply({ result: call(data.call) });
    else initSync({ module: unpack(data.code) });
  } catch (error) {
    reply(typeof error === "string" ? { failure: error } : { crash: String(error) });
  }
};
