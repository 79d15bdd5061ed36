// Computes what a visitor sees first: the figures of the essay as they begin, and the review with which Tune opens.
// With --all-reviews, it reviews each system.
// It writes generated/prepared.json, which vite.config.ts puts into the page.

import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { isMainThread, Worker, workerData } from "node:worker_threads";
import type { Answer, Ask, BuiltIn, Call, ScenarioInput } from "../src/engine/types";
import { sceneOf, valuesOf } from "../src/essay/figure";
import { FIGURES } from "../src/essay/figures";
import { partsOf } from "../src/essay/sentence";
import { readLink } from "../src/link";
import { FIRST_SYSTEM, tuneRequest } from "../src/tune/systems";
import { code, send } from "./engine";

/** The reviews take minutes, so each result is kept until the engine or its question changes. */
const CACHE = "generated/answers";
/** Larger recordings would make the page too large. It simulates them while the reader scrolls towards them. */
const MAX_CHARACTERS = 250_000;
const engineHash = createHash("sha256").update(code);

function cached<Result>(call: Call): Result {
  const file = `${CACHE}/${engineHash.copy().update(JSON.stringify(call)).digest("hex")}.json`;
  if (!existsSync(file)) {
    writeFileSync(`${file}.tmp`, JSON.stringify(send(call)));
    renameSync(`${file}.tmp`, file);
  }
  return JSON.parse(readFileSync(file, "utf8"));
}

const reviews = send<Answer<BuiltIn[]>>({ answer: "list_built_in" })
  .data.filter(({ kind, name }) => (process.argv.includes("--all-reviews") ? kind === "system" : name === FIRST_SYSTEM))
  .map(({ name }) => ({ answer: tuneRequest(send<ScenarioInput>({ built_in: name }), readLink("#/tune"), null) }));

/** Each thread takes the next review that no other has taken. */
function review(taken: Int32Array) {
  for (let next = Atomics.add(taken, 0, 1); next < reviews.length; next = Atomics.add(taken, 0, 1)) {
    cached(reviews[next] as Call);
  }
}

async function reviewOnAllCores() {
  const taken = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  const start = () =>
    new Promise((resolve, reject) => {
      new Worker(new URL(import.meta.url), { workerData: taken, argv: process.argv.slice(2) })
        .on("exit", resolve)
        .on("error", reject);
    });
  await Promise.all(Array.from({ length: availableParallelism() }, start));
}

function htmlOf(sentence: string): string {
  const parts = partsOf(sentence.replaceAll("&", "&amp;").replaceAll("<", "&lt;"));
  const element = ({ text, mark, isNumber }: (typeof parts)[number]) =>
    mark ? `<span data-mark="${mark}">${text}</span>` : isNumber ? `<b>${text}</b>` : text;
  return parts.map(element).join("");
}

async function prepare() {
  mkdirSync(CACHE, { recursive: true });
  await reviewOnAllCores();
  const answers = new Map<string, unknown>();
  const ask: Ask = async <Data>(request: Parameters<Ask>[0]) => {
    const { report, ...answer } = cached<Answer<Data>>({ answer: request });
    // The essay draws its own charts.
    const isReview = typeof request === "object" && "tune" in request;
    const shown = { ...answer, report: isReview ? report : { ...report, overview: [], details: [] } };
    if (JSON.stringify(shown).length <= MAX_CHARACTERS) answers.set(JSON.stringify({ answer: request }), shown);
    return shown;
  };
  const sentences: Record<string, string> = {};
  for (const figure of FIGURES)
    sentences[figure.name] = htmlOf((await sceneOf(figure, valuesOf(figure), ask)).sentence);
  for (const { answer } of reviews) await ask(answer);
  writeFileSync("generated/prepared.json", JSON.stringify({ sentences, answers: [...answers] }));
}

if (isMainThread) await prepare();
else review(workerData);
