// The keys `notice` and `try` are prose for readers. Explore shows them as text, and leaves them out of the editor.

/** An exercise has goals, and no `notice` that tells its result. Its `try` is the task. */
export const isExercise = (scenario: string) => /^\[\[expect\]\]/m.test(scenario) && !/^notice\b/m.test(scenario);

export function withoutNotes(scenario: string): string {
  // Other notes are no longer true after an edit. A task is.
  if (isExercise(scenario)) return scenario;
  return scenario.replace(/^(notice|try) = """.*?"""\n/gms, "");
}

/** Where the text of `try` stands, between its quotes. */
export function rangeOfTask(scenario: string): { from: number; to: number } | undefined {
  const [from, to] = /^try = """(.+?)"""$/dms.exec(scenario)?.indices?.[1] ?? [];
  return from === undefined || to === undefined ? undefined : { from, to };
}

/** A part of the text of `try`. It has `settings` if it is a row of options that can be applied. */
export interface Suggestion {
  text: string;
  settings?: string[];
}

/** A value is quoted, or ends before the punctuation of its sentence. */
const OPTION = /--set\s(?:"([^"]+)"|'([^']+)'|(\S*[^\s.,:;)]))/g;
const OPTIONS = new RegExp(`${OPTION.source}(?:\\s${OPTION.source})*`, "g");
/** "Add --set …" builds on the previous suggestion. */
const ADDITION = /\badd\s+$/i;

export function suggestionsIn(text: string): Suggestion[] {
  const parts: Suggestion[] = [];
  let position = 0;
  for (const { 0: options, index } of text.matchAll(OPTIONS)) {
    const settings = [...options.matchAll(OPTION)].map(([, double, single, plain]) => double ?? single ?? plain ?? "");
    const before = text.slice(position, index);
    const earlier = ADDITION.test(before) ? (parts.at(-1)?.settings ?? []) : [];
    parts.push({ text: before }, { text: settings.join(" "), settings: [...earlier, ...settings] });
    position = index + options.length;
  }
  return [...parts, { text: text.slice(position) }];
}
