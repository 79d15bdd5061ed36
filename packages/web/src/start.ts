// What `hbsim play` has written into the page: a link, and the files that its scenario names.

import type { InputFile } from "./engine/types";

export const startLink = document.querySelector<HTMLMetaElement>('meta[name="start"]')?.content ?? "";

const values = new URLSearchParams(startLink.split("?")[1]);

/** They can be logs, so they never enter the address. */
export const startFiles: InputFile[] = values
  .getAll("file")
  .map((name, index) => ({ name, text: values.getAll("content")[index] ?? "" }));
