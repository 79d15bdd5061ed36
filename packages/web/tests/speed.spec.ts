// Measures how fast the essay answers. Speed depends on the machine, so it is only reported.

import type { Page } from "@playwright/test";
import { figure, open, show, test } from "./support";

/** A reader needs longer than this to get from one figure to the next. */
const SETTLE_MS = 1000;

/** Sets a slider to a position, and returns the milliseconds until the frame that shows the result. */
function slideAndWait(page: Page, name: string, position: number) {
  return figure(page, name).evaluate(async (element, position) => {
    const [input, stage] = [
      element.querySelector("[type=range]") as HTMLInputElement,
      element.querySelector(".stage") as Element,
    ];
    const start = performance.now();
    input.value = String(position);
    input.dispatchEvent(new Event("input"));
    do await new Promise(requestAnimationFrame);
    while (!stage.classList.contains("fresh"));
    return Math.round(performance.now() - start);
  }, position);
}

test("the time until the first figure moves", async ({ page }) => {
  // The browser has only just started.
  await page.waitForTimeout(SETTLE_MS);
  await open(page);
  const moved = await page.waitForFunction(
    () => /^0\.[1-9]|^[1-9]/.test(document.querySelector(".time")?.textContent ?? "") && performance.now(),
  );
  console.log(`the first figure has moved after ${Math.round(Number(await moved.jsonValue()))} ms`);
});

test("the time until a slider is answered", async ({ page }) => {
  await open(page);
  for (const name of [
    "timeout",
    "interval",
    "truth",
    "loss",
    "pauses",
    "gaps",
    "trade-off",
    "partition",
    "hierarchy",
    "gossip",
    "phi",
    "clients",
  ]) {
    await show(page, name);
    // The engine must have started, and finished the figures nearby.
    await page.waitForURL(/engine=/);
    await page.waitForTimeout(SETTLE_MS);
    await page.locator("[aria-busy=true]").first().waitFor({ state: "detached" });
    const times = [];
    for (const position of [1, 0, 4]) times.push(await slideAndWait(page, name, position));
    console.log(`${name}: ${times.join(", ")} ms`);
  }
});

for (const fault of ["crash", "busiest", "cut-off"]) {
  test(`the time until the race of 5000 nodes starts, with ${fault}`, async ({ page }) => {
    await open(page, `#/learn?figure=race&answer=1&set=fault=${fault}`);
    await show(page, "race");
    const gaps = await page.evaluateHandle(() => {
      const gaps: number[] = [];
      const note = (last: number) =>
        requestAnimationFrame((now) => {
          gaps.push(Math.round(now - last));
          note(now);
        });
      note(performance.now());
      return gaps;
    });
    const start = await slideAndWait(page, "race", 8);
    // The race stays at its end. Any earlier moment can pass between two looks at the page.
    await page.locator(".time", { hasText: "24.0 s" }).waitFor();
    const sorted = (await gaps.jsonValue()).sort((one, other) => one - other);
    console.log(
      `${fault}: it starts after ${start} ms; a frame takes ${sorted[sorted.length >> 1]} ms, the longest ${sorted.at(-1)} ms`,
    );
  });
}
