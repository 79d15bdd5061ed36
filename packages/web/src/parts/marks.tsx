// Words with the colour and the shape of their marks. The essay writes the same elements in HTML.

export type MarkName =
  | (
      | "heartbeat"
      | "message"
      | "lost message"
      | "probe"
      | "timeout"
      | "requests"
      | "backlog"
      | "silence"
      | "timeout line"
      | "lost"
      | "bad result"
    )
  | ("crashed" | "paused" | "cut off" | "knows of the crash" | "suspected" | "declared dead" | "false positive");

export function Mark({ name, text = name }: { name: MarkName; text?: string }) {
  return <span data-mark={name}>{text}</span>;
}

/** What a legend calls the marks whose name does not say enough. */
const EXPLANATIONS: Partial<Record<MarkName, string>> = {
  timeout: "time left",
  "timeout line": "timeout",
  silence: "time since the last heartbeat",
  lost: "lost heartbeat",
};

export function Legend({ marks }: { marks: MarkName[] }) {
  return (
    <ul class="legend">
      {[...new Set(marks)].map((name) => (
        <li>
          <Mark name={name} text={EXPLANATIONS[name]} />
        </li>
      ))}
    </ul>
  );
}
