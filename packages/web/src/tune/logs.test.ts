import { gzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { readLog } from "./logs";

/** Long enough to be unpacked in several parts. */
const LOG = Array.from({ length: 20_000 }, (_, line) => `icmp_seq=${line}\n`).join("");

test.each([
  ["plain text", [LOG]],
  ["a gzip file", [gzipSync(LOG)]],
  ["two joined gzip files", [gzipSync(LOG.slice(0, 100)), gzipSync(LOG.slice(100))]],
  ["gzipped UTF-16", [gzipSync(Buffer.from(`\ufeff${LOG}`, "utf16le"))]],
  ["a file with runs of zeros", ["\0\0", LOG, "\0\0"]],
])("the whole log is read from %s", async (_, parts) => {
  const { text } = await readLog(new File(parts, "log"));
  expect(text).toHaveLength(LOG.length);
  expect(text).toBe(LOG);
});

test.each([
  ["is a damaged gzip file", gzipSync(LOG).subarray(0, 20_000)],
  ["has more than 50 MB", gzipSync(Buffer.alloc(51_000_000))],
])("a log is refused if it %s", { timeout: 30_000 }, async (reason, bytes) => {
  await expect(readLog(new File([bytes], "log"))).rejects.toThrow(reason);
});
