// Each figure of the essay as a slide. Loading the page takes long, so one visit checks everything.

import { expect, type Page } from "@playwright/test";
import { IS_EXHAUSTIVE } from "./slice";
import { expectAccessible, expectNarrow, FIGURES, FRAMES_TO_MOVE, frames, open, resize, test } from "./support";

const PROJECTORS = [
  { width: 1280, height: 720 },
  { width: 1920, height: 1080 },
];
/** The scans of the essay cover all figures, and a slide adds the same frame to each. */
const SCANNED = IS_EXHAUSTIVE ? FIGURES : ["timeout", "race"];
/** All marks that show a result. */
const RESULTS =
  ".stage :is(dd, .plot, .lane .timeout, .backlog, .dead, .false-positive, .legend, .worst, button):visible";

async function openSlide(page: Page, name: string) {
  await open(page, `#/learn?figure=${name}`);
  await page.locator(".stage.fresh :is(canvas, svg)").first().waitFor({ state: "attached" });
}

async function expectFitForProjectors(page: Page, name: string) {
  for (const size of PROJECTORS) {
    await resize(page, size);
    const height = () => page.evaluate(() => document.documentElement.scrollHeight);
    await expect.configure({ soft: true }).poll(height).toBeLessThanOrEqual(size.height);
    await expectNarrow(page);
  }
  if (SCANNED.includes(name)) await expectAccessible(page);
}

for (const name of FIGURES.filter((name) => name !== "game")) {
  test(`the slide ${name} waits with its question until Space is pressed, and fits a projector`, async ({ page }) => {
    await openSlide(page, name);
    await expect(page.getByRole("heading")).toHaveText(/\?$/);
    await frames(page, FRAMES_TO_MOVE);
    await expect(page.locator(RESULTS)).toHaveCount(0);
    await expect(page.locator(".stage.fresh").getByRole("img", { name: /declared dead|^[1-9].* gaps/ })).toHaveCount(0);
    const given = await page.locator(".sentence").innerText();

    const showAnswer = async () => {
      await page.keyboard.press("Space");
      await expect(page.locator(RESULTS).first()).toBeVisible();
      await expect(page.locator(".sentence")).not.toHaveText(given);
    };
    const askAgain = async () => {
      await page.keyboard.press("Space");
      await expect(page.locator(".sentence")).toHaveText(given);
    };
    // The race only gives its answer after it has played to its end.
    if (name !== "race" || IS_EXHAUSTIVE) {
      await showAnswer();
      await askAgain();
    }

    // Without motion, the answer shows its outcome at once.
    await page.emulateMedia({ reducedMotion: "reduce" });
    await expectFitForProjectors(page, name);
    await showAnswer();
    await expectFitForProjectors(page, name);
    await askAgain();
  });
}

for (const name of ["trade-off", "clients"]) {
  test(`the labels of the chart on the slide ${name} are nearly as large as its sentence`, async ({ page }) => {
    await openSlide(page, name);
    await resize(page, { width: 1366, height: 768 });
    await page.keyboard.press("Space");
    // A label has no size while the chart is drawn again for the new window.
    const relativeHeight = async () => {
      const label = await page.locator(".chart svg text").first().boundingBox();
      const word = await page.locator(".sentence b").first().boundingBox();
      return label && word ? label.height / word.height : 0;
    };
    await expect.poll(relativeHeight).toBeGreaterThan(0.7);
  });
}

test("the slide game, which hides no answer, fits a projector", async ({ page }) => {
  await page.emulateMedia({ reducedMotion: "reduce" });
  await openSlide(page, "game");
  await expectFitForProjectors(page, "game");
});
