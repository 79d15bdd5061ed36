import { expect, test } from "vitest";
import { suggestionsIn, withoutNotes } from "./notes";

test.each([
  ["With --set a.b=1.5s, it is faster.", [["a.b=1.5s"]]],
  ["Add capacity (--set a=4). Or --set b=1\n--set c=2.", [["a=4"], ["b=1", "c=2"]]],
  [`--set 'a={b="c d"}': it fails.`, [['a={b="c d"}']]],
  [`--set "a={b='c d'}": it fails.`, [["a={b='c d'}"]]],
  ["--set a=1 helps. Add\n--set b=2.", [["a=1"], ["a=1", "b=2"]]],
  ["Nothing to try.", []],
])("%j suggests %j", (text, settings) => {
  expect(suggestionsIn(text).flatMap((part) => (part.settings ? [part.settings] : []))).toEqual(settings);
});

test("only the notes are left out of a scenario", () => {
  expect(withoutNotes('name = "a"\nnotice = """\nb\nc"""\ntry = """\nd"""\nseed = 2\n')).toBe('name = "a"\nseed = 2\n');
});
