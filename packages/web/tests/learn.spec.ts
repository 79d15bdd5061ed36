// The lessons can be played, and their numbers are true.

import { readFileSync } from "node:fs";
import { expect, type Page } from "@playwright/test";
import { answer, open, PROJECT, score, slide, test } from "./support";

test("the game can be played by keyboard, in steps", async ({ page }) => {
  await page.emulateMedia({ reducedMotion: "reduce" });
  await open(page);
  await page.getByRole("button", { name: "Start" }).press("Enter");
  // n1 is only paused from 7 s on. n2 crashes at 16 s, and n3 at 44 s.
  const verdicts: Record<number, string> = { 9: "n1", 19: "n2" };
  for (let second = 1; second < 60; second++) {
    await expect(page.locator(".time")).toHaveText(`${second}.0 s`);
    if (verdicts[second]) await page.getByRole("button", { name: `Declare ${verdicts[second]} dead` }).press("Enter");
    await page.getByRole("button", { name: "Step" }).press("Enter");
  }
  await expect(page.locator(".question")).toContainText(
    "You found a crash after 3 s. Crashes that you missed: 1. Living nodes that you declared dead: 1.",
  );
  await expect(page.locator(".chart")).toContainText("you in the game");
});

test("time runs after Start, and Space stops it", async ({ page }) => {
  await open(page);
  await page.getByRole("button", { name: "Start" }).click();
  await expect(page.locator(".time")).toHaveText(/^[1-9]/);
  await page.keyboard.press("Space");
  await expect(page.getByRole("button", { name: "Play" })).toBeVisible();
});

const chart = (page: Page) => page.locator(".chart");

for (const [hash, sliders, place, numbers] of [
  ["lesson=1", { timeout: 1.5 }, score, { "0.8 s": "806 ms", "11 times": "11 false positives" }],
  ["lesson=1", { timeout: 12 }, score, { "11.3 s": "11.3 s", "never wrong": "no false positives" }],
  ["lesson=2", {}, answer, { "12.6 s": "12.6 s on average", "15.1 s": "15.1 s at most" }],
  ["lesson=2", {}, chart, { "10.1 s": "after 10.1 s to" }],
  ["lesson=5", { nodes: 200 }, answer, { "grows slowly": "after 11.1 s" }],
  ["lesson=3", {}, answer, { "41 times a day": "41 times a day" }],
  ["lesson=3", { timeout: 5.5 }, answer, { "1.8 times": "1.8 times a day" }],
  ["lesson=4&stage=2", {}, answer, { "9.85 of 10 s": "9.85 s" }],
  ["lesson=4&stage=3", {}, answer, { "2750 conflicting writes": "2750 conflicting writes" }],
  ["lesson=5", {}, answer, { "takes 10 s": "after 10.1 s", "in 0.4 s": "364 ms later" }],
  ["lesson=6", { "packet loss": 2 }, answer, { "64 times an hour": "64 times an hour" }],
  ["lesson=7", { timeout: 12 }, answer, { "near 12 s": "923,000 requests" }],
] as const) {
  test(`${hash} says ${Object.keys(numbers).join(" and ")}, as the engine does`, async ({ page }) => {
    await open(page, `#/learn?${hash}`);
    await expect(page.locator(".explanation")).toHaveCount(0);
    await page.getByRole("button", { name: /^Skip/ }).click();
    for (const [name, value] of Object.entries(sliders)) await slide(page, name, value);
    for (const [claim, result] of Object.entries(numbers)) {
      await expect(page.locator(".explanation > :first-child")).toContainText(claim);
      await expect(place(page)).toContainText(result);
    }
  });
}

test("a fault can be added, survives a reload, and can be undone", async ({ page }) => {
  await open(page, "#/learn?lesson=3&guess=skip");
  await expect(score(page)).not.toContainText("Detection");
  await page.getByLabel("Node", { exact: true }).selectOption("n3");
  await page.getByRole("button", { name: "Crash" }).click();
  await expect(score(page)).toContainText("Detection after");
  await expect(page.locator(".tasks .done")).toHaveText(/Crash another/);
  const digest = await page.locator(".digest").textContent();
  await expect(page).toHaveURL(/crash/);
  await page.reload();
  await expect(page.locator(".digest")).toHaveText(digest ?? "");
  await page.getByRole("button", { name: "Undo" }).click();
  await expect(score(page)).not.toContainText("Detection");
});

test("the advice of Why? removes that false positive", async ({ page }) => {
  await open(page, "#/learn?guess=skip");
  await page.getByRole("button", { name: "Why was n1 declared dead?" }).click();
  await expect(page.locator(".why")).toContainText("because n1 was paused");
  await page.getByRole("button", { name: /^Try detector.timeout/ }).click();
  await expect(score(page)).toContainText(", 2 false positives");
});

test("fencing ends the conflicting writes", async ({ page }) => {
  await open(page, "#/learn?lesson=4&stage=3");
  await expect(score(page)).toContainText("conflicting writes");
  await page.getByLabel(/^Fencing:/).check();
  await expect(score(page)).not.toContainText("conflicting writes");
});

test("a slider can be dragged with the mouse", async ({ page }, { annotations }) => {
  await open(page, "#/learn?guess=skip");
  await expect(score(page)).toContainText(", 3 false positives");
  const slider = page.getByRole("slider", { name: "timeout", exact: true });
  await slider.dragTo(page.getByLabel("timeout, as a number"));
  await expect(score(page)).toContainText("no false positives");

  // Speed depends on the machine, so it is only reported.
  const times: number[] = [];
  for (const value of ["2", "3", "4", "5", "6", "7", "8"]) {
    const redraw = (input: HTMLInputElement, value: string) =>
      new Promise<number>((done) => {
        const start = performance.now();
        const digest = document.querySelector(".digest") as Element;
        new MutationObserver(() => requestAnimationFrame(() => done(performance.now() - start))).observe(digest, {
          characterData: true,
          subtree: true,
        });
        input.value = value;
        input.dispatchEvent(new Event("input"));
      });
    times.push(Math.round(await slider.evaluate(redraw, value)));
  }
  annotations.push({ type: "redraw in ms", description: times.join(", ") });
  console.log(`redraw in ms: ${times.join(", ")}`);
});

test("each link of the lecture shows a result", async ({ page }) => {
  const links = readFileSync(`${PROJECT}/docs/guides/teaching.md`, "utf8").match(/(?<=`)#\/[^`]+/g) ?? [];
  expect(links.length).toBeGreaterThan(10);
  for (const link of links) {
    await page.goto("about:blank");
    await open(page, link);
    await expect(page.locator(".start, .score.fresh, .fresh .answer").first(), link).toBeVisible();
    await expect(page.getByRole("alert"), link).toHaveCount(0);
  }
});

test("the exercise of the lecture can be solved with the sliders", async ({ page }) => {
  await open(page, "#/explore?scenario=interval-timeout&tab=replay");
  await slide(page, "timeout", 5);
  await expect(answer(page)).toContainText("4.5 s on average");
  await expect(page).toHaveURL(/set=detector.timeout=5s/);
  await expect(page.getByRole("alert")).toHaveCount(0);
});

test("a link to another moment moves the clock", async ({ page }) => {
  await open(page, "#/learn?lesson=3&t=12");
  await expect(page.locator(".time")).toHaveText("12.0 s");
  await open(page, "#/learn?lesson=3&t=90");
  await expect(page.locator(".time")).toHaveText("90.0 s");
});

test("a number can be typed while the time runs", async ({ page }) => {
  await open(page, "#/learn?lesson=3&guess=skip");
  await page.getByRole("button", { name: "Play" }).click();
  const field = page.getByLabel("timeout, as a number");
  await field.selectText();
  await field.pressSequentially("7.5\n", { delay: 100 });
  await expect(page).toHaveURL(/detector.timeout=7.5s/);
});

test("embed=1 hides the navigation", async ({ page }) => {
  await open(page, "#/learn?lesson=2&embed=1");
  await expect(score(page)).toBeVisible();
  await expect(page.getByRole("navigation")).toHaveCount(0);
});

test("without the truth, only the lanes remain", async ({ page }) => {
  await open(page, "#/learn?guess=skip");
  await expect(page.locator(".lanes")).toContainText("crashed");
  await page.getByLabel("Show the truth").uncheck();
  await expect(page.locator(".lanes")).not.toContainText("crashed");
  await expect(page.locator(".cluster, .score")).toHaveCount(0);
});
