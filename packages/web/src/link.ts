// The state of the page. All of it is in the address, so that a link repeats what the visitor sees.

import { deflateSync, inflateSync, strFromU8, strToU8 } from "fflate";
import type { Assignment, ScenarioInput } from "./engine/types";

export const SCREENS = ["learn", "tune", "explore"] as const;
export type Screen = (typeof SCREENS)[number];

/** The keys of a link with one value. It is empty where the link has none. */
const KEYS = [
  ...["figure", "answer", "at", "scenario", "case", "nodes", "seed", "in", "t", "window", "tab"],
  ...["detect", "survive", "fault", "embed", "engine"],
] as const;
const INTEGERS: Key[] = ["nodes", "seed", "engine"];
const DECIMALS: Key[] = ["t", "detect", "survive"];
const MAX_TEXT_BYTES = 1_000_000;

type Key = (typeof KEYS)[number];

export interface Link extends Record<Key, string> {
  screen: Screen;
  /** The edited scenario. */
  text: string | null;
  /** Like `--set`. For a figure, these are the values of its controls. */
  set: string[];
  /** Like `--sweep`. */
  sweep: string[];
}

/** The state, and the function that changes some of it. */
export interface LinkProps {
  link: Link;
  change(changes: Partial<Link>): void;
}

/** Reads the part of an address from `#` on. Throws an error for the visitor if it is damaged. */
export function readLink(hash: string): Link {
  const [, path = "", query = ""] = /^#?\/?([^?]*)\??(.*)$/s.exec(hash) ?? [];
  const screen = SCREENS.find((screen) => screen === (path || "learn"));
  if (!screen) throw new Error(`there is no screen "${path.slice(0, 40)}"`);
  const values = new URLSearchParams(query);
  for (const key of [...INTEGERS, ...DECIMALS]) {
    // The fields of Tune write numbers as they were typed, such as 5.0 or 1E2.
    const number = Number(values.get(key));
    const isValid = INTEGERS.includes(key) ? Number.isSafeInteger(number) : Number.isFinite(number);
    if (!isValid || number < 0) throw new Error(`"${key}" is not a number`);
  }
  const packed = values.get("toml");
  return {
    ...(Object.fromEntries(KEYS.map((key) => [key, values.get(key) ?? ""])) as Record<Key, string>),
    screen,
    text: packed === null ? values.get("text") : unpack(packed),
    set: values.getAll("set"),
    sweep: values.getAll("sweep"),
  };
}

export function writeLink(link: Partial<Link> & { screen: Screen }): string {
  const pairs = [
    ...KEYS.map((key) => [key, link[key]]),
    ...(link.set ?? []).map((value) => ["set", value]),
    ...(link.sweep ?? []).map((value) => ["sweep", value]),
    ["toml", typeof link.text === "string" ? pack(link.text) : ""],
  ];
  const encode = (value = "") => encodeURIComponent(value).replaceAll("%3D", "=").replaceAll("%2C", ",");
  const query = pairs.flatMap(([key, value]) => (value ? [`${key}=${encode(value)}`] : [])).join("&");
  return `#/${link.screen}${query && `?${query}`}`;
}

function pack(text: string): string {
  const binary = strFromU8(deflateSync(strToU8(text), { level: 9 }), true);
  return btoa(binary).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
}

function unpack(packed: string): string {
  let bytes: Uint8Array;
  try {
    const binary = atob(packed.replaceAll("-", "+").replaceAll("_", "/"));
    bytes = inflateSync(strToU8(binary, true), { out: new Uint8Array(MAX_TEXT_BYTES + 1) });
  } catch {
    throw new Error("its scenario is cut off or changed");
  }
  if (bytes.length > MAX_TEXT_BYTES) throw new Error("its scenario is too large");
  return strFromU8(bytes);
}

/** Splits `KEY=VALUE`. */
export function assignment(text: string): Assignment {
  const [key = "", ...value] = text.split("=");
  return { key, value: value.join("=") };
}

/** The same settings with another value for a key. An empty value removes the key. */
export function withValue(settings: string[], key: string, value: string): string[] {
  const others = settings.filter((setting) => assignment(setting).key !== key);
  return value ? [...others, `${key}=${value}`] : others;
}

export function valueIn(settings: string[], key: string): string | undefined {
  return settings.map(assignment).findLast((setting) => setting.key === key)?.value;
}

/** A scenario with the seed, the size and the conditions of a link, and with these settings. */
export function changedScenario(scenario: ScenarioInput, link: Link, settings: string[]): ScenarioInput {
  return {
    ...scenario,
    set: settings.map(assignment),
    nodes: link.nodes ? Number(link.nodes) : null,
    seed: link.seed ? Number(link.seed) : null,
    conditions: link.in ? { built_in: link.in } : null,
  };
}

/** A key cannot be both set and swept. */
export function withoutKeys(scenario: ScenarioInput, swept: string[]): ScenarioInput {
  return { ...scenario, set: scenario.set.filter(({ key }) => !swept.includes(key)) };
}
