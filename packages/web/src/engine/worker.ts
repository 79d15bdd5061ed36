// Runs the engine. The first message is its code, and each further one a call as JSON.

import { call, initSync } from "engine-bindings";

export type Reply = { progress: number } | { result: string } | { failure: string } | { crash: string };

const reply = (message: Reply) => postMessage(message);

let lastReport = 0;
Object.assign(globalThis, {
  reportProgress(progress: number) {
    if (performance.now() - lastReport < 100) return;
    lastReport = performance.now();
    reply({ progress });
  },
});

self.onmessage = ({ data }: MessageEvent<Uint8Array | string>) => {
  try {
    if (typeof data === "string") reply({ result: call(data) });
    else initSync({ module: data });
  } catch (error) {
    reply(typeof error === "string" ? { failure: error } : { crash: String(error) });
  }
};
