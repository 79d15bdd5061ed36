// What all tests in the browser share.

import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { test as base, expect, type Page } from "@playwright/test";
import axe from "axe-core";
import { PLAYGROUND, PROJECT } from "./native";
import { IS_EXHAUSTIVE } from "./slice";

export const VIEWS = [
  { name: "light", width: 1280, height: 900, colorScheme: "light" },
  { name: "dark", width: 1280, height: 900, colorScheme: "dark" },
  { name: "phone", width: 390, height: 800, colorScheme: "light" },
  { name: "phone-dark", width: 390, height: 800, colorScheme: "dark" },
] as const;

export type ViewName = (typeof VIEWS)[number]["name"];

/** A scan for accessibility takes seconds. So each page usually gets one, and the pages differ in its view. */
export const isScanned = (view: ViewName, usual: ViewName) => IS_EXHAUSTIVE || view === usual;

/** Each test fails if its page asks for anything but a file that the test opens, shows a dialog, or logs an error. */
export const test = base.extend({
  page: async ({ page }, use) => {
    const problems: string[] = [];
    page.on("request", (request) => {
      const isOpened = request.isNavigationRequest() && request.url().startsWith("file:");
      if (!isOpened && !request.url().startsWith("blob:")) problems.push(`request: ${request.url()}`);
    });
    page.on("console", (message) => problems.push(`console: ${message.text()}`));
    page.on("pageerror", (error) => problems.push(`error: ${error.stack}`));
    page.on("dialog", (dialog) => {
      problems.push(`dialog: ${dialog.message()}`);
      dialog.dismiss();
    });
    await use(page);
    expect(problems).toEqual([]);
  },
});

export async function open(page: Page, hash = "", file = PLAYGROUND) {
  await page.goto(pathToFileURL(file).href + hash);
}

/** The results of the run in the picture, once they are up to date. */
export const score = (page: Page) => page.locator(".score.fresh");
export const answer = (page: Page) => page.locator(".fresh .answer").first();

export async function slide(page: Page, name: string, value: number) {
  await page.getByRole("slider", { name, exact: true }).fill(String(value));
}

/** A picture learns of its new size in one frame, and has it in the next. */
const FRAMES_TO_RESIZE = 2;
/** A figure that does not rest changes within this many frames. */
export const FRAMES_TO_MOVE = 20;

export async function resize(page: Page, size: { width: number; height: number }) {
  await page.setViewportSize(size);
  await frames(page, FRAMES_TO_RESIZE);
}

/** Waits until the page has drawn this many frames. */
export async function frames(page: Page, count: number) {
  await page.evaluate(async (count) => {
    for (let frame = 0; frame < count; frame++) await new Promise(requestAnimationFrame);
  }, count);
}

export async function expectAccessible(page: Page) {
  await page.evaluate(axe.source);
  const violations = await page.evaluate(async () => {
    const runOnly = ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "best-practice"];
    const { violations } = await (window as unknown as { axe: typeof axe }).axe.run({ runOnly, iframes: false });
    return violations.map(({ help, nodes }) => `${help}: ${nodes[0]?.html.slice(0, 160)}`);
  });
  expect.soft(violations).toEqual([]);
}

/** After a resize, a chart keeps its old width until it is drawn again, so this waits. */
export async function expectNarrow(page: Page) {
  const excess = () => page.locator("html").evaluate(({ scrollWidth, clientWidth }) => scrollWidth - clientWidth);
  await expect.configure({ soft: true }).poll(excess, "the page is wider than the screen").toBeLessThanOrEqual(0);
}

/** The names of the figures, in the order of the essay. */
export const FIGURES = [
  ...readFileSync(resolve(PROJECT, "packages/web/src/essay/essay.html"), "utf8").matchAll(/data-figure="(.+?)"/g),
].map(([, name = ""]) => name);

export const figure = (page: Page, name: string) => page.locator(`[data-figure="${name}"]`);

/** Scrolls to a figure, and waits until it is up to date. */
export async function show(page: Page, name: string) {
  await figure(page, name).scrollIntoViewIfNeeded();
  await expect(figure(page, name).locator(".stage.fresh :is(canvas, svg)").first()).toBeVisible();
  return figure(page, name);
}
