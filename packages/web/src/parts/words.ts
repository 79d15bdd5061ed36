// Numbers and sentences as people read them.

/** `1,250` */
export const formatCount = (count: number) => Math.round(count).toLocaleString("en-US");

/** Two digits: `6.2`, `2,500`. */
export const formatRoughly = (value: number) => value.toLocaleString("en-US", { maximumSignificantDigits: 2 });

/** `no false positives`, `1 false positive` */
export function counted(count: number, noun: string): string {
  return `${Math.round(count) ? formatCount(count) : "no"} ${noun}${Math.round(count) === 1 ? "" : "s"}`;
}

/** `a, b and c` */
export const listOf = (names: string[]) => new Intl.ListFormat("en-GB").format(names);

/** Prevents a line break between a number and its unit. */
export function withAttachedUnits(text: string): string {
  return text.replace(/(\d) (?=(%|m?s|min|h)(?![a-z]))/g, "$1\u00a0");
}
