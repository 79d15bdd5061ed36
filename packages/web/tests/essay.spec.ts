// The essay and its figures in a browser. claims.test.ts checks what they say.

import { readFileSync } from "node:fs";
import { expect, type Locator } from "@playwright/test";
import { PROJECT, shell } from "./native";
import { IS_EXHAUSTIVE, ifExhaustive } from "./slice";
import { FIGURES, FRAMES_TO_MOVE, figure, frames, open, show, slide, test } from "./support";

const timeOf = (figure: Locator) => figure.locator(".tools .time");

test("the first figure moves without a click, and its node can be crashed", async ({ page }) => {
  // Only the test moves the time. Otherwise, a moment could pass between two looks at the page.
  await page.clock.install({ time: "2000-01-01" });
  await page.clock.pauseAt("2000-01-02");
  await open(page);
  const first = figure(page, "heartbeat");
  await expect(async () => {
    await page.clock.runFor(100);
    expect(await timeOf(first).allTextContents()).toEqual([expect.stringMatching(/^2\./)]);
  }).toPass({ intervals: [0] });
  await expect(first.getByRole("img")).toBeInViewport({ ratio: 1 });

  await first.getByRole("button", { name: "Crash the node now" }).click();
  await expect(first.getByRole("link", { name: /^Edit/ })).toHaveAttribute("href", /faults.0.at=[12]\.\d\ds/);
  // The timeout is 3 s, and the node is down for 7 s.
  await page.clock.runFor(5000);
  await expect(first.getByRole("img", { name: "n0: crashed, declared dead" })).toBeVisible();
});

test("a figure rests while it is off the screen", async ({ page }) => {
  await open(page);
  const first = await show(page, "heartbeat");
  await expect(timeOf(await show(page, "partition"))).toHaveText(/^[1-9]/);
  const before = await timeOf(first).textContent();
  await frames(page, FRAMES_TO_MOVE);
  expect(await timeOf(first).textContent()).toBe(before);
});

test("with reduced motion, a figure shows its outcome, and only moves when asked", async ({ page }) => {
  await page.emulateMedia({ reducedMotion: "reduce" });
  await open(page, "#/learn?figure=partition&answer=1");
  const partition = await show(page, "partition");
  await frames(page, FRAMES_TO_MOVE);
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
  await page.emulateMedia({ reducedMotion: "reduce" });
  // With the default seed in the link, nothing is taken from the build.
  await open(page, "#/learn?seed=1");
  // Some of the later figures simulate for seconds.
  for (const name of IS_EXHAUSTIVE ? FIGURES : ["heartbeat", "timeout", "interval", "game", "truth"]) {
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
    "You found 1 of 2 crashes, after 3 s. You declared a live node dead 1 time.",
  );
  await expect(page.locator(".false-positive")).toHaveCount(1);
});

test("a false positive has a mark of its own, and Why? explains it", async ({ page }) => {
  await page.setViewportSize({ width: 390, height: 800 });
  await open(page, "#/learn?figure=truth&answer=1");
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
  await page.getByLabel("after 10 s").click();
  await page.keyboard.press("ArrowLeft");
  await expect(page).toHaveURL(/figure=cascade/);
  await page.getByRole("link", { name: "To the essay" }).click();
  await expect(page.locator("article").locator(figure(page, "cascade"))).toBeInViewport();
});

test("a key that is pressed before the first paint turns the slide", async ({ page }) => {
  await page.addInitScript(() => {
    // Without frames and timers, nothing runs that waits for a paint.
    Object.assign(window, { requestAnimationFrame: () => 0, setTimeout: () => 0 });
  });
  await open(page, "#/learn?figure=heartbeat");
  await page.keyboard.press("ArrowRight");
  await expect(figure(page, "timeout")).toBeAttached();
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
  await partition.getByRole("slider", { name: "timeout" }).press("ArrowRight");
  await partition.getByRole("link", { name: /^Show alone/ }).click();
  await expect(page).toHaveURL(/figure=partition.*set=timeout=6&set=quorum=3/);
  await page.reload();
  await page.getByRole("button", { name: "Show the answer" }).click();
  await expect(page.locator(".sentence")).toContainText("causes 2 false positives");
  await page.getByRole("link", { name: /^Edit the scenario/ }).click();
  await expect(page.locator(".score.fresh")).toContainText("2 false positives");
});

for (const values of [
  "set=nodes=10",
  "set=nodes=50&set=fault=busiest&seed=7",
  "set=nodes=50&set=fault=cut-off",
  ...ifExhaustive("set=nodes=500&set=fault=busiest&seed=7", "set=nodes=5000&set=fault=cut-off"),
]) {
  test(`the race with ${values} has the results of its commands`, async ({ page }) => {
    await page.emulateMedia({ reducedMotion: "reduce" });
    await open(page, `#/learn?figure=race&answer=1&${values}`);
    await show(page, "race");
    const commands = (await page.locator(".tools pre").textContent())?.split("\n") ?? [];
    expect(commands).toHaveLength(4);
    for (const [index, command] of commands.entries()) {
      const [run] = JSON.parse(shell(`${command} --format json`));
      const facts = await page.locator(".racer").nth(index).locator("dd").allTextContents();
      const [detection, wrong, busiest] = facts.map((text) => Number.parseFloat(text.replaceAll(",", "")) || 0);
      // The busiest node of gossip is a second crash. The stopwatch only measures one of the two.
      const [mean, longer] = [run.detection_s_mean ?? 0, run.detection_s_max ?? 0];
      expect([longer, 2 * mean - longer], command).toContainEqual(expect.closeTo(detection ?? Number.NaN, 1));
      expect([Number(facts[0] === "never"), wrong], command).toEqual([run.undetected, run.false_positives]);

      const [usual] = JSON.parse(shell(`${command.replace(/--set "faults.*?"/, "")} --format json`));
      expect(busiest, command).toBe(Number(usual.busiest_node_messages_per_s.toPrecision(2)));
    }
  });
}

test("the results of the race appear when they happen", async ({ page }) => {
  await open(page, "#/learn?figure=race&answer=1&set=fault=cut-off");
  const race = await show(page, "race");
  const [stopwatches, falsePositives] = [1, 2].map((row) => race.locator(`.meter:nth-child(${row}) dd`)) as [
    Locator,
    Locator,
  ];

  for (const [position, time] of [
    [0, "0.0 s"],
    [50, "3.5 s"],
  ] as const) {
    await slide(page, "Time", position);
    await expect(stopwatches).toHaveText([time, time, time, time]);
    await expect(falsePositives).toHaveText(["0", "0", "0", "0"]);
    await expect(race.locator(".finished, .worst")).toHaveCount(0);
    await expect(race.locator(".sentence")).not.toContainText("false positives");
  }

  await race.getByRole("slider", { name: "Time" }).press("End");
  await expect(race.locator(".finished")).toHaveCount(4);
  await expect(falsePositives).toHaveText(["40", "40", "40", "0"]);
  await expect(race.locator(".sentence")).toContainText("false positives");

  // Another race begins at its start, although this one was stopped at its end.
  await race.getByLabel("Crash the busiest first").check();
  await expect(race.getByRole("button", { name: /^Stop/ })).toBeVisible();
});

for (const width of [390, 1280]) {
  test(`the timeout moves through the tail by pointer and by keyboard, at ${width} pixels`, async ({ page }) => {
    await page.setViewportSize({ width, height: 800 });
    await page.emulateMedia({ reducedMotion: "reduce" });
    await open(page, "#/learn?figure=gaps&answer=1&set=cause=loss");
    const gaps = await show(page, "gaps");
    const prices = async () => (await gaps.locator("dd").allTextContents()).map(Number.parseFloat);
    const [wrong = 0, detection = 0] = await prices();

    await gaps.locator(".handle").dragTo(gaps.locator("text", { hasText: /^4 s$/ }));
    await expect(gaps.locator(".sentence")).toContainText("A timeout of 4 s");
    const [fewer, later] = await prices();
    expect(fewer).toBeLessThan(wrong);
    expect(later).toBeGreaterThan(detection);

    await gaps.getByRole("slider", { name: "timeout" }).press("ArrowLeft");
    await expect(gaps.locator(".handle")).toContainText("3.9 s");
  });
}

test("each side of the partition has its own truth, unless it needs a quorum", async ({ page }) => {
  await page.emulateMedia({ reducedMotion: "reduce" });
  await open(page, "#/learn?figure=partition&answer=1");
  await expect(page.locator(".side > p")).toHaveText([/without n3 and n4/, /without n0, n1 and n2/]);
  await page.getByLabel("a quorum of three").check();
  await expect(page.locator(".side > p")).toHaveText([/without n3 and n4/, /no quorum/]);
});

test("a presenter shows the answer first, and then the next question", async ({ page }) => {
  await open(page, "#/learn?figure=timeout");
  await show(page, "timeout");
  await page.keyboard.press("PageDown");
  await expect(page.locator(".detection")).toBeVisible();
  await page.keyboard.press("PageDown");
  await expect(figure(page, "interval").locator(".asking")).toBeVisible();
});
