// Finds the numbers and the marked words in the sentence of a figure. The page and the build both write them as elements.

import type { MarkName } from "../parts/marks";
import { withAttachedUnits } from "../parts/words";

export interface Part {
  text: string;
  mark?: MarkName;
  isNumber: boolean;
}

const MARKS: MarkName[] = ["false positive", "declared dead"];
const STANDS_OUT = new RegExp(`((?:${MARKS.join("|")})s?|\\b\\d+(?:[.,]\\d+)*(?:\u00a0(?:%|m?s))?)`);

export function partsOf(sentence: string): Part[] {
  return withAttachedUnits(sentence)
    .split(STANDS_OUT)
    .map((text) => ({ text, mark: MARKS.find((mark) => text.startsWith(mark)), isNumber: /^\d/.test(text) }));
}
