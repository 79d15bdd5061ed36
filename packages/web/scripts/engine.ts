// The engine of the page, in Node.js. The build and the tests of the essay use it.

import { readFileSync } from "node:fs";
import { call, initSync } from "engine-bindings";
import type { Ask, Call } from "../src/engine/types";

/** All scripts run in the folder of the package. */
export const code = readFileSync("generated/engine_bg.wasm");

Object.assign(globalThis, { reportProgress() {} });
initSync({ module: code });

export function send<Result>(question: Call): Result {
  return JSON.parse(call(JSON.stringify(question)));
}

export const ask: Ask = async (request) => send({ answer: request });
