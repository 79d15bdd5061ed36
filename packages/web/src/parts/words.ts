// Numbers and sentences as people read them.

/** `1,250` */
export const formatCount = (count: number) => Math.round(count).toLocaleString("en-US");

/** Two digits: `6.2`, `2,500`. */
export const formatRoughly = (value: number) => value.toLocaleString("en-US", { maximumSignificantDigits: 2 });

const MINUTE = 60;
const HOUR = 60 * MINUTE;

/** With this many digits, but never fewer than the whole number has: `0.25`, `12.6`, `640`. */
const withDigits = (value: number, digits: number) =>
  String(value >= 10 ** digits ? Math.round(value) : Number(value.toPrecision(digits)));

/** `250 ms`, `12.6 s`, `2 min 30 s`, `2 h` */
export function formatDuration(seconds: number, digits: number): string {
  if (seconds === 0) return "0";
  if (Math.round(seconds * 1000) < 1000) return `${withDigits(seconds * 1000, digits)} ms`;
  if (seconds === MINUTE) return "1 min";
  if (seconds < 2 * MINUTE) return `${withDigits(seconds, digits)} s`;

  const [count, large, small] = seconds < 2 * HOUR ? [seconds, "min", "s"] : [seconds / MINUTE, "h", "min"];
  const [whole, rest] = [Math.floor(Math.round(count) / 60), Math.round(count) % 60];
  return rest ? `${whole} ${large} ${rest} ${small}` : `${whole} ${large}`;
}

/** `640 B/s`, `2.5 kB/s` */
export function formatByteRate(bytesPerSecond: number): string {
  const thousands = Math.max(0, Math.min(3, Math.floor(Math.log10(bytesPerSecond) / 3)));
  return `${withDigits(bytesPerSecond / 1000 ** thousands, 2)} ${["", "k", "M", "G"][thousands]}B/s`;
}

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
