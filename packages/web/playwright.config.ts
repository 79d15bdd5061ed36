// `.ci/web` sets the variables, and runs the tests.

import { defineConfig } from "@playwright/test";
import { LONG_WAIT_MS, WAIT_MS } from "./tests/waits";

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
  timeout: 2 * LONG_WAIT_MS,
  expect: { timeout: WAIT_MS },
  use: {
    viewport: { width: 1280, height: 900 },
    actionTimeout: WAIT_MS,
    screenshot: "only-on-failure",
    launchOptions: { executablePath: process.env.CHROMIUM },
  },
});
