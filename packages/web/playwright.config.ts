// `.ci/web` sets the variables, and runs the tests.

import { defineConfig } from "@playwright/test";

// This only ends a test that hangs. On a busy machine, a search of Tune can take minutes.
const LONGEST_WAIT_MS = 300_000;
/** Each project has a folder of its own in it, because it empties that folder while the other may be running. */
const FAILURES = "../../target/web/failures";

export default defineConfig({
  testDir: "tests",
  projects: [
    { name: "playground", testMatch: "*.spec.ts", testIgnore: "site.spec.ts", outputDir: `${FAILURES}/playground` },
    { name: "documents", testMatch: "site.spec.ts", outputDir: `${FAILURES}/documents` },
  ],
  reporter: "list",
  // The page has two threads of its own.
  workers: 1,
  timeout: 2 * LONGEST_WAIT_MS,
  expect: { timeout: LONGEST_WAIT_MS },
  use: {
    viewport: { width: 1280, height: 900 },
    actionTimeout: LONGEST_WAIT_MS,
    screenshot: "only-on-failure",
    launchOptions: { executablePath: process.env.CHROMIUM },
  },
});
