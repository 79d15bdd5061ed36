// The visitor's own logs. They are read in the browser, and never enter a link.

import { Gunzip } from "fflate";
import { useState } from "preact/hooks";
import type { InputFile, Logs } from "../engine/types";

const MAX_BYTES = 50_000_000;
/** A gzip file is unpacked in parts of this size, because each can grow a thousand times. */
const PACKED_PART_BYTES = 16_384;

const KINDS = [
  { kind: "ping", label: "Ping logs", recipe: "ping -D -O NODE > ping.log" },
  { kind: "gc", label: "GC logs", recipe: "java -Xlog:gc,safepoint:file=gc.log:time,uptime …" },
] as const;

/** Unpacks all members of a gzip file, as `cat *.gz` joins them. It stops soon after `MAX_BYTES`. */
function unpacked(packed: Uint8Array): Blob {
  const parts: BlobPart[] = [];
  let size = 0;
  const stream = new Gunzip((part) => {
    parts.push(part);
    size += part.length;
  });
  for (let start = 0; start < packed.length && size <= MAX_BYTES; start += PACKED_PART_BYTES) {
    const end = start + PACKED_PART_BYTES;
    stream.push(packed.subarray(start, end), end >= packed.length);
  }
  return new Blob(parts);
}

const signatureOf = (bytes: Uint8Array) => (bytes[0] ?? 0) * 256 + (bytes[1] ?? 0);

export async function readLog(file: File): Promise<InputFile> {
  const tooLarge = new Error(`${file.name} has more than 50 MB. Use a part of it, or hbsim in a terminal.`);
  if (file.size > MAX_BYTES) throw tooLarge;
  let bytes: Uint8Array = new Uint8Array(await file.arrayBuffer());
  if (signatureOf(bytes) === 0x1f8b) {
    try {
      bytes = new Uint8Array(await unpacked(bytes).arrayBuffer());
    } catch {
      throw new Error(`${file.name} is a damaged gzip file. Unpack it, and choose the text.`);
    }
  }
  if (bytes.length > MAX_BYTES) throw tooLarge;
  // PowerShell writes UTF-16.
  const decoded = new TextDecoder(signatureOf(bytes) === 0xfffe ? "utf-16le" : "utf-8").decode(bytes);
  // A log begins with zeros if it was rotated while its program kept it open.
  const text = decoded.replace(/^\0+/, "");
  if (text.slice(0, 1000).includes("\0")) throw new Error(`${file.name} is not a text file. Choose a log.`);
  return { name: file.name, text: text.replaceAll("\0", "") };
}

export function LogFields({ logs, onChange }: { logs: Logs; onChange(logs: Logs): void }) {
  const [problem, setProblem] = useState("");
  const choose = async (kind: "ping" | "gc", input: HTMLInputElement) => {
    setProblem("");
    try {
      onChange({ ...logs, [kind]: await Promise.all([...(input.files ?? [])].map(readLog)) });
    } catch (error) {
      setProblem((error as Error).message);
    }
    input.value = "";
  };
  return (
    <details>
      <summary>My logs</summary>
      <p class="note">Choose or drop them here. They stay in your browser, and are not part of the link.</p>
      {KINDS.map(({ kind, label, recipe }) => (
        <div class="log">
          <label>
            {label}: <code>{recipe}</code>
            <input type="file" multiple onChange={(event) => choose(kind, event.currentTarget)} />
          </label>
          {logs[kind].length > 0 && (
            <button type="button" onClick={() => onChange({ ...logs, [kind]: [] })}>
              Remove {logs[kind].map((file) => file.name).join(", ")}
            </button>
          )}
        </div>
      ))}
      {problem && (
        <p class="failure" role="alert">
          {problem}
        </p>
      )}
    </details>
  );
}
