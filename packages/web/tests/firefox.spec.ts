// The essay in the Firefox of the system. Playwright needs a Firefox of its own, so Puppeteer drives this one.

import { pathToFileURL } from "node:url";
import { expect, test } from "@playwright/test";
import { launch } from "puppeteer-core";
import { PLAYGROUND } from "./native";
import { FIGURES } from "./support";
import { WAIT_MS } from "./waits";

test("all figures work in Firefox", async () => {
  const browser = await launch({ browser: "firefox", executablePath: process.env.FIREFOX });
  try {
    const page = await browser.newPage();
    const errors: unknown[] = [];
    page.on("pageerror", (error) => errors.push(error));
    await page.setViewport({ width: 1280, height: 900 });
    await page.goto(pathToFileURL(PLAYGROUND).href);
    const textOf = (selector: string) => () =>
      page.evaluate((selector) => document.querySelector(selector)?.textContent, selector);
    await expect.poll(textOf(".time")).toMatch(/^[1-9]/);

    for (const name of FIGURES) {
      await page.$eval(`[data-figure="${name}"]`, (figure) => figure.scrollIntoView({ block: "center" }));
      await page.waitForSelector(`[data-figure="${name}"] .fresh :is(canvas, svg)`, { timeout: WAIT_MS });
    }
    await page.focus('[data-figure="truth"] [type=range]');
    await page.keyboard.press("End");
    await expect.poll(textOf('[data-figure="truth"] .sentence')).toContain("no false positives");

    await page.click('[data-figure="gaps"] .histogram');
    await expect.poll(textOf('[data-figure="gaps"] .sentence')).toMatch(/timeout of (2\.9|3)\ss/);
    expect(errors).toEqual([]);
  } finally {
    await browser.close();
  }
});
