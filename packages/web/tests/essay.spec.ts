// The essay and its figures in a browser. claims.test.ts checks what they say.

import { readFileSync } from "node:fs";
import { expect, type Locator } from "@playwright/test";
import { FIGURES, figure, open, PROJECT, shell, show, test } from "./support";

const timeOf = (figure: Locator) => figure.locator(".tools .time");

/** Waits for some frames. A figure that rests does not change in them. */
const frames = (figure: Locator) =>
  figure.evaluate(async () => {
    for (let frame = 0; frame < 20; frame++) await new Promise(requestAnimationFrame);
  });

test("the first figure moves without a click, and its node can be crashed", async ({ page }) => {
  await open(page);
  const first = figure(page, "heartbeat");
  await expect(first.getByRole("img")).toBeInViewport({ ratio: 1 });
  await expect(timeOf(first)).toHaveText(/^[1-4]\./);
  await first.getByRole("button", { name: "Crash the node now" }).click();
  await expect(first.getByRole("img", { name: "n0: crashed, declared dead" })).toBeVisible();
  await expect(first.getByRole("link", { name: /^Edit/ })).not.toHaveAttribute("href", /faults.0.at=6.00s/);
});

test("a figure rests while it is off the screen", async ({ page }) => {
  await open(page);
  const first = await show(page, "heartbeat");
  await expect(timeOf(await show(page, "partition"))).toHaveText(/^[1-9]/);
  const before = await timeOf(first).textContent();
  await frames(first);
  expect(await timeOf(first).textContent()).toBe(before);
});

test("with reduced motion, a figure shows its outcome, and only moves when asked", async ({ page }) => {
  await page.emulateMedia({ reducedMotion: "reduce" });
  await open(page, "#/learn?figure=partition");
  const partition = await show(page, "partition");
  await frames(partition);
  await expect(timeOf(partition)).toHaveText("15.5 s");
  await expect(partition.getByRole("img", { name: "n0: declared dead" })).toBeVisible();
  await partition.getByRole("button", { name: /^Play/ }).press("Enter");
  await expect(timeOf(partition)).not.toHaveText("15.5 s");
});

test.describe(() => {
  test.use({ javaScriptEnabled: false });
  test("without scripts, the essay has its text and the sentence of each figure", async ({ page }) => {
    await open(page);
    await expect(page.getByRole("heading", { level: 1 })).toHaveText("Dead, or only slow?");
    await expect(page.locator("figcaption")).toHaveCount(FIGURES.length);
    await expect(figure(page, "truth")).toContainText("It causes 3 false positives");
  });
});

test("the sentences of the build are those of the page", async ({ page }) => {
  const built: Record<string, string> = JSON.parse(
    readFileSync(`${PROJECT}/packages/web/generated/prepared.json`, "utf8"),
  ).sentences;
  // With the default seed in the link, nothing is taken from the build.
  await open(page, "#/learn?seed=1");
  for (const name of FIGURES) {
    await expect((await show(page, name)).locator(".sentence")).toHaveText(built[name]?.replace(/<[^>]+>/g, "") ?? "");
  }
});

test("the game can be played by keyboard, in steps", async ({ page }) => {
  await page.emulateMedia({ reducedMotion: "reduce" });
  await open(page, "#/learn?figure=game");
  await page.getByRole("button", { name: "Start the game" }).press("Enter");
  // n1 is only paused from 7 s on. n2 crashes at 16 s, and n3 at 44 s.
  const verdicts: Record<number, string> = { 9: "n1", 19: "n2" };
  for (let second = 0; second < 60; second++) {
    await expect(page.locator(".time")).toHaveText(`${60 - second} s left`);
    if (verdicts[second]) await page.getByRole("button", { name: `Declare ${verdicts[second]} dead` }).press("Enter");
    await expect(page.locator(".false-positive")).toHaveCount(0);
    await page.getByRole("button", { name: "Step" }).press("Enter");
  }
  await expect(page.getByRole("status")).toHaveText(
    "You found 1 of 2 crashes, after 3 s. You declared a living node dead 1 time.",
  );
  await expect(page.locator(".false-positive")).toHaveCount(1);
});

test("a false positive has a mark of its own, and Why? explains it", async ({ page }) => {
  await page.setViewportSize({ width: 390, height: 800 });
  await open(page, "#/learn?figure=truth");
  await expect(page.locator(".lanes .false-positive")).toHaveCount(3);
  await expect(page.locator(".lanes .dead")).toHaveCount(2);
  await page.getByRole("button", { name: "Why was n1 declared dead?" }).click();
  await expect(page.locator(".why")).toContainText(/^The monitor .* because n1 was paused/);
  await page.getByRole("slider", { name: "timeout" }).press("End");
  await expect(page.locator(".sentence")).toContainText("no false positives");
  await expect(page.locator(".lanes .false-positive, .why")).toHaveCount(0);
});

test("the arrow keys lead through all figures, and back to the essay", async ({ page }) => {
  await open(page, "#/learn?figure=heartbeat");
  for (const name of FIGURES.slice(1)) {
    await page.keyboard.press("ArrowRight");
    await expect(figure(page, name)).toBeVisible();
    await expect(page.getByRole("figure").first()).toHaveAttribute("data-figure", name);
  }
  // That also holds after a click on an option.
  await page.getByLabel("a spare node").click();
  await page.keyboard.press("ArrowLeft");
  await expect(page).toHaveURL(/figure=clients/);
  await page.getByRole("link", { name: "To the essay" }).click();
  await expect(page.locator("article").locator(figure(page, "clients"))).toBeInViewport();
});

test("a reader returns to the same place", async ({ page }) => {
  await open(page);
  await (await show(page, "monitor")).getByRole("link", { name: /^Show alone/ }).click();
  await page.getByRole("link", { name: "Next" }).click();
  await page.getByRole("link", { name: /^Edit the scenario/ }).click();
  await expect(page.locator(".explore")).toBeVisible();
  await page.evaluate(() => history.go(-3));
  await expect(page.locator("article").locator(figure(page, "monitor"))).toBeInViewport();
});

test("the address of a figure keeps its values, and leads to its scenario", async ({ page }) => {
  await open(page);
  const partition = await show(page, "partition");
  await partition.getByLabel("a quorum of three").check();
  await expect(figure(page, "interval").getByLabel("push")).toBeChecked();
  await partition.getByRole("slider").press("ArrowRight");
  await partition.getByRole("link", { name: /^Show alone/ }).click();
  await expect(page).toHaveURL(/figure=partition.*set=timeout=6&set=quorum=3/);
  await page.reload();
  await expect(page.locator(".sentence")).toContainText("causes 2 false positives");
  await page.getByRole("link", { name: /^Edit the scenario/ }).click();
  await expect(page.locator(".score.fresh")).toContainText("2 false positives");
});

for (const values of ["set=nodes=10", "set=nodes=500&set=fault=busiest&seed=7", "set=nodes=5000&set=fault=split"]) {
  test(`the race with ${values} has the results of its commands`, async ({ page }) => {
    await open(page, `#/learn?figure=race&${values}`);
    await show(page, "race");
    const commands = (await page.locator(".tools pre").textContent())?.split("\n") ?? [];
    expect(commands).toHaveLength(4);
    for (const [index, command] of commands.entries()) {
      const [run] = JSON.parse(shell(`${command} --format json`));
      const facts = await page.locator(".racer").nth(index).locator("dd").allTextContents();
      const [first, all, missed, wrong, busiest] = facts.map(
        (text) => Number.parseFloat(text.replaceAll(",", "")) || 0,
      );
      expect(first, command).toBeCloseTo(run.detection_first_s_mean ?? 0, 1);
      expect(all, command).toBeCloseTo(run.detection_all_s_mean ?? 0, 1);
      expect([missed, wrong], command).toEqual([run.undetected, Math.round(run.false_positives)]);
      expect(busiest, command).toBe(Number(run.busiest_node_messages_per_s.toPrecision(2)));
    }
  });
}

test("each link of the lecture shows a result", async ({ page }) => {
  const links = readFileSync(`${PROJECT}/docs/guides/teaching.md`, "utf8").match(/(?<=`)#\/[^`]+/g) ?? [];
  expect(links.length).toBeGreaterThan(10);
  for (const link of links) {
    await page.goto("about:blank");
    await open(page, link);
    await expect(page.locator(".slide .fresh, .score.fresh, .fresh .answer").first(), link).toBeVisible();
    await expect(page.getByRole("alert"), link).toHaveCount(0);
  }
});
