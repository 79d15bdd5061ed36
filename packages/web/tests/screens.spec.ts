// Each screen is accessible, and its picture and its task fit the first screen.

import { expect } from "@playwright/test";
import { FEW_NODES } from "./slice";
import {
  expectAccessible,
  expectNarrow,
  FIGURES,
  isScanned,
  open,
  resize,
  show,
  test,
  VIEWS,
  type ViewName,
} from "./support";
import { expectAfterSearch, LONG_WAIT_MS } from "./waits";

/** Each screen with its link, the last thing that must be on the first screen, and the view of its usual scan. */
const SCREENS = [
  ["tune", `#/tune?detect=40&survive=20${FEW_NODES.link}`, ".answer", "light"],
  ["explore", "#/explore", ".lanes", "dark"],
  ["explore-exercise", "#/explore?scenario=6-split-brain", ".grade table", "phone"],
  ["explore-report", "#/explore?tab=report", ".tabs ~ .result .row", "phone-dark"],
  ["explore-sweep", "#/explore?tab=sweep&set=replications=10", ".chart", "light"],
] as [string, string, string, ViewName][];

for (const [name, hash, essential, scanned] of SCREENS) {
  test(name, async ({ page }) => {
    await open(page, hash);
    if (name === "tune") await expectAfterSearch(page.locator(".chart").first()).toBeVisible();
    // The sweep simulates 90 runs, which a busy machine does not finish within the usual wait.
    await expect(page.locator(essential).first()).toBeVisible({ timeout: LONG_WAIT_MS });
    await expect(page.locator("progress")).toHaveCount(0);
    for (const view of VIEWS) {
      await resize(page, view);
      await page.emulateMedia(view);
      // A phone has the panels of a figure below each other, so only the first ones fit.
      const ratio = essential === ".chart" && view.name.startsWith("phone") ? 0.5 : 0.9;
      await expect.soft(page.locator(essential).first(), view.name).toBeInViewport({ ratio });
      if (isScanned(view.name, scanned)) await expectAccessible(page);
      await expectNarrow(page);
    }
  });
}

test("essay", async ({ page }) => {
  await page.emulateMedia({ reducedMotion: "reduce" });
  await open(page);
  for (const name of FIGURES) await show(page, name);
  for (const view of VIEWS) {
    await resize(page, view);
    await page.emulateMedia(view);
    await page.evaluate(() => scrollTo(0, 0));
    await expect.soft(page.locator(".cluster").first(), view.name).toBeInViewport({ ratio: 1 });
    // The essay has all figures, so it is worth a second scan.
    if (isScanned(view.name, "light") || isScanned(view.name, "phone-dark")) await expectAccessible(page);
    await expectNarrow(page);
  }
});
