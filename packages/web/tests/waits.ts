// How long a test in the browser waits for something. A wrong expectation only fails after that time.

import { expect } from "@playwright/test";
import { IS_EXHAUSTIVE } from "./slice";

/** On a busy machine, a search of Tune or a large simulation can take minutes. */
export const LONG_WAIT_MS = 300_000;
/** Only the exhaustive checks have large simulations. */
export const WAIT_MS = IS_EXHAUSTIVE ? LONG_WAIT_MS : 15_000;

/** An `expect` for what only appears after a search of Tune. */
export const expectAfterSearch = expect.configure({ timeout: LONG_WAIT_MS });
