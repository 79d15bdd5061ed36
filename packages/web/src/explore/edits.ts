// The last change wins: an edit of the text takes back what a slider or a link has set in its place.

import { useLayoutEffect, useRef } from "preact/hooks";
import type { Description } from "../engine/types";
import { assignment, type LinkProps } from "../link";

type Values = Pick<Description, "numbers" | "parameters">;

/** The number for a key, which can be a setting of a real system, a path, or the end of a path. */
function numberFor(key: string, { numbers, parameters }: Values): number | undefined {
  const parameter = parameters.find(({ name }) => name === key);
  if (parameter) return parameter.value;
  return Object.entries(numbers).find(([path]) => `.${path}`.endsWith(`.${key}`))?.[1];
}

export function isEdited(key: string, before: Values, after: Values): boolean {
  return numberFor(key, before) !== numberFor(key, after);
}

/**
 * `asWritten` describes the present text without the changes of the link, once the engine has read it.
 * Call the result with each edited text, because opening another link must not take anything back.
 */
export function useLastChangeWins({ link, change }: LinkProps, asWritten?: Description): (edited: string) => void {
  const lastValid = useRef<Description>(undefined);
  const lastEdit = useRef<string>(undefined);

  useLayoutEffect(() => {
    if (!asWritten) return;
    const [before, edited] = [lastValid.current, lastEdit.current];
    lastValid.current = asWritten;
    lastEdit.current = undefined;
    if (!before || edited !== link.text) return;

    const isKept = (key: string) => !isEdited(key, before, asWritten);
    change({
      set: link.set.filter((one) => isKept(assignment(one).key)),
      nodes: before.nodes === asWritten.nodes ? link.nodes : "",
      seed: isKept("seed") ? link.seed : "",
    });
  }, [asWritten]);

  return (edited) => {
    lastEdit.current = edited;
  };
}
