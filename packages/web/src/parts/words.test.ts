import { expect, test } from "vitest";
import { formatByteRate, formatDuration } from "./words";

test.each([
  [0, "0"],
  [0.2504, "250 ms"],
  [0.9999, "1 s"],
  [12.64, "12.6 s"],
  [90, "90 s"],
  [150, "2 min 30 s"],
  [179.8, "3 min"],
  [9000, "2 h 30 min"],
])("%f seconds are %s", (seconds, text) => expect(formatDuration(seconds, 3)).toBe(text));

test.each([
  [0, "0 B/s"],
  [640, "640 B/s"],
  [2540, "2.5 kB/s"],
  [251e6, "251 MB/s"],
])("%f bytes per second are %s", (rate, text) => expect(formatByteRate(rate)).toBe(text));
