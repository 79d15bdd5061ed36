// `.ci/web` sets the variables, and runs the tests.

import { defineConfig } from "@playwright/test";

export default defineConfig({
  testDir: "tests",
  outputDir: "../../target/web/failures",
  reporter: "list",
  // The page has two threads of its own.
  workers: 1,
  timeout: 120_000,
  expect: { timeout: 40_000 },
  use: {
    viewport: { width: 1280, height: 900 },
    actionTimeout: 40_000,
    launchOptions: { executablePath: process.env.CHROMIUM },
  },
});
