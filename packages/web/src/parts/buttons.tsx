// Buttons that hand a text to the visitor.

import { useState } from "preact/hooks";

export function CopyButton({ text, label = "Copy" }: { text: string; label?: string }) {
  const [copied, setCopied] = useState<string>();
  const copy = async () => {
    try {
      await navigator.clipboard.writeText(text);
      setCopied(text);
      setTimeout(setCopied, 2000);
    } catch {
      // A page without HTTPS, or in a frame, may not use the clipboard.
      prompt("Copy this:", text);
    }
  };
  return (
    <button type="button" onClick={copy}>
      {copied === text ? "Copied" : label}
    </button>
  );
}

export function DownloadButton({ name, label, text }: { name: string; label: string; text?: string | null }) {
  const download = () => {
    const href = URL.createObjectURL(new Blob([text ?? ""]));
    Object.assign(document.createElement("a"), { href, download: name }).click();
    setTimeout(() => URL.revokeObjectURL(href), 60_000);
  };
  return (
    <button type="button" disabled={typeof text !== "string"} onClick={download}>
      {label}
    </button>
  );
}

/** Lines with a button that copies them. */
export function Code({ text }: { text: string }) {
  return (
    <div class="code">
      <pre>{text}</pre>
      <CopyButton text={text} />
    </div>
  );
}
