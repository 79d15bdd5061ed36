// What `hbsim play` has written into the page: a link, and the conditions of its options.

import type { InputFile } from "./engine/types";

export const startLink = document.querySelector<HTMLMetaElement>('meta[name="start"]')?.content ?? "";

const values = new URLSearchParams(startLink.split("?")[1]);
const name = values.get("file");

/** They can come from logs, so they never enter the address. */
export const startConditions: InputFile | null = name === null ? null : { name, text: values.get("content") ?? "" };
