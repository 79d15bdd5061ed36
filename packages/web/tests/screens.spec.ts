// Each screen is accessible, and its picture and its task fit the first screen.

import { expect } from "@playwright/test";
import { expectAccessibleAndNarrow, FIGURES, frames, open, show, test, VIEWS } from "./support";

/** Each screen with its link, and the last thing that must be on the first screen. */
const SCREENS = [
  ["tune", "#/tune?detect=40&survive=20", ".answer"],
  ["explore", "#/explore", ".lanes"],
  ["explore-exercise", "#/explore?scenario=6-split-brain", ".answer"],
  ["explore-report", "#/explore?tab=report", ".tabs ~ .result .row"],
  ["explore-sweep", "#/explore?tab=sweep&set=replications=10", ".answer"],
] as [string, string, string][];

for (const [name, hash, essential] of SCREENS) {
  test(name, async ({ page }) => {
    await open(page, hash);
    await expect(page.locator(essential).first()).toBeVisible();
    await expect(page.locator("progress")).toHaveCount(0);
    for (const view of VIEWS) {
      await page.setViewportSize(view);
      await page.emulateMedia(view);
      await expect.soft(page.locator(essential).first(), view.name).toBeInViewport({ ratio: 0.9 });
      await expectAccessibleAndNarrow(page);
    }
  });
}

test("essay", async ({ page }) => {
  await page.emulateMedia({ reducedMotion: "reduce" });
  await open(page);
  for (const name of FIGURES) await show(page, name);
  for (const view of VIEWS) {
    await page.setViewportSize(view);
    await page.emulateMedia(view);
    await page.evaluate(() => scrollTo(0, 0));
    await expect.soft(page.locator(".cluster").first(), view.name).toBeInViewport({ ratio: 1 });
    await expectAccessibleAndNarrow(page);
  }
});

/** A picture learns of its new size in one frame, and has it in the next. */
const FRAMES_TO_RESIZE = 2;
const PROJECTORS = [
  { width: 1280, height: 720 },
  { width: 1920, height: 1080 },
];

for (const name of FIGURES) {
  test(`the slide ${name} fits a projector`, async ({ page }) => {
    await page.emulateMedia({ reducedMotion: "reduce" });
    for (const [state, answer] of Object.entries({ question: "", answer: "1" })) {
      await open(page, `#/learn?figure=${name}&answer=${answer}`);
      for (const size of PROJECTORS) {
        await page.setViewportSize(size);
        await page.locator(".stage.fresh :is(canvas, svg)").first().waitFor({ state: "attached" });
        await frames(page, FRAMES_TO_RESIZE);
        const height = await page.evaluate(() => document.documentElement.scrollHeight);
        expect.soft(height, state).toBeLessThanOrEqual(size.height);
      }
      await expectAccessibleAndNarrow(page);
    }
  });
}
