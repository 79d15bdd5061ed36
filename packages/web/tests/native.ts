// The native program, with which the tests compare the page and its engine.

import assert from "node:assert";
import { spawnSync } from "node:child_process";
import { resolve } from "node:path";

export const PROJECT = resolve(import.meta.dirname, "../../..");
export const PLAYGROUND = resolve(PROJECT, "packages/web/dist/playground.html");
const PROGRAMS = process.env.HBSIM_PROGRAMS ?? resolve(PROJECT, "target/release");

/** Runs a command line in which `hbsim` is the native program. Returns what it prints. */
export function shell(command: string, cwd = PROJECT): string {
  const env = {
    ...process.env,
    PATH: `${PROGRAMS}:${process.env.PATH}`,
    HBSIM_PLAYGROUND: PLAYGROUND,
  };
  const { status, stdout, stderr } = spawnSync("sh", ["-c", command], { encoding: "utf8", env, cwd });
  // 1 means that a goal was not met.
  assert(status === 0 || status === 1, `${command}: ${stderr}`);
  return stdout;
}
