// A row of a list of results: a name, a value, and a bar below them.

import type { ComponentChildren } from "preact";

interface Props {
  name: string;
  /** How full the bar is. */
  share: number;
  /** A variable of the style sheet. */
  colour: string;
  children: ComponentChildren;
}

export function Meter({ name, share, colour, children }: Props) {
  return (
    <div class="meter" style={{ "--full": `${100 * Math.min(1, share)}%`, "--bar": `var(${colour})` }}>
      <dt>{name}</dt>
      <dd>{children}</dd>
    </div>
  );
}
