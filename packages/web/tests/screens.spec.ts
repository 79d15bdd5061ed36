// Each screen is accessible, and its picture and its task fit the first screen. This also takes the screenshots.

import { expect } from "@playwright/test";
import { expectAccessibleAndNarrow, open, screenshot, test, VIEWS } from "./support";

/** Each screen with its link, and the last thing that must be on the first screen. */
const SCREENS = [
  ["game", "#/learn", ".lanes"],
  ...[1, 2, 3, 4, 5, 6, 7].map((lesson) => [
    `lesson-${lesson}`,
    `#/learn?lesson=${lesson}&guess=skip`,
    ".controls > *",
  ]),
  ["lesson-4-leaders", "#/learn?lesson=4&stage=2", ".controls > *"],
  ["lesson-4-fencing", "#/learn?lesson=4&stage=3", ".controls > *"],
  ["tune", "#/tune?detect=40&false-positives=1&per=quarter", ".answer"],
  ["explore", "#/explore", ".lanes"],
  ["explore-report", "#/explore?tab=report", ".tabs ~ .result .row"],
  ["explore-sweep", "#/explore?tab=sweep&set=replications=10", ".answer"],
] as [string, string, string][];

for (const [name, hash, essential] of SCREENS) {
  test(name, async ({ page }) => {
    await open(page, hash);
    await expect(page.locator(essential).first()).toBeVisible();
    await expect(page.locator("progress")).toHaveCount(0);
    if (hash.includes("guess")) await expect(page.locator(".chart svg.plot")).toBeVisible();
    for (const view of VIEWS) {
      await page.setViewportSize(view);
      await page.emulateMedia(view);
      await expect.soft(page.locator(essential).first(), view.name).toBeInViewport({ ratio: 0.9 });
      await expectAccessibleAndNarrow(page);
      await screenshot(page, `playground-${name}-${view.name}`);
    }
  });
}
