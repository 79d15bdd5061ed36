// The essay in the Firefox of the system. Playwright drives it by WebDriver BiDi, which can do less than for Chromium.

import { expect, firefox, test } from "@playwright/test";
import { FIGURES, figure, open, screenshot, show } from "./support";

test("all figures work in Firefox", async () => {
  const browser = await firefox.launch({ channel: "moz-firefox", executablePath: process.env.FIREFOX });
  try {
    const page = await browser.newPage();
    const errors: Error[] = [];
    page.on("pageerror", (error) => errors.push(error));
    await open(page);
    await expect(figure(page, "heartbeat").locator(".time")).toHaveText(/^[1-9]/);
    for (const name of FIGURES) await show(page, name);
    const truth = await show(page, "truth");
    await truth.getByRole("slider").press("End");
    await expect(truth.locator(".sentence")).toContainText("no false positives");
    for (const name of ["truth", "race"]) {
      await show(page, name);
      await screenshot(page, `firefox-${name}`, false);
    }
    expect(errors).toEqual([]);
  } finally {
    await browser.close();
  }
});
