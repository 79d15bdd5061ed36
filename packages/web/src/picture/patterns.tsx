// The patterns on the bars of the moving lanes. They match those of the timelines in reports.

import type { Condition } from "../engine/types";

/** Each has a colour, and thin lines in a tile of 8 by 8 pixels. */
const PATTERNS: Record<Condition | "false-positive", [colour: string, lines: string]> = {
  crashed: ["crashed", ""],
  away: ["colour-6", "M0 2h8M0 6h8"],
  paused: ["colour-3", "M2 0v8M6 0v8"],
  partitioned: ["colour-0", "M-2 2L2 -2M0 8L8 0M6 10L10 6"],
  degraded: ["colour-5", "M1.5 2h1M5.5 6h1"],
  leader: ["colour-2", ""],
  "false-positive": ["false-positive", "M-2 6L2 10M0 0L8 8M6 -2L10 2"],
};

export const fillOf = (name: keyof typeof PATTERNS) => `url(#pattern-${name})`;

/** The page has these definitions once. */
export function Patterns() {
  return (
    <svg class="patterns" aria-hidden="true">
      {Object.entries(PATTERNS).map(([name, [colour, lines]]) => (
        <pattern id={`pattern-${name}`} width={8} height={8} patternUnits="userSpaceOnUse">
          <rect width={8} height={8} fill={`var(--${colour})`} />
          <path d={lines} />
        </pattern>
      ))}
    </svg>
  );
}
