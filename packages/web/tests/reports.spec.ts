// Reports and charts with real fonts: nothing is cut off, and the page is accessible on a screen, a phone and paper.

import { readFileSync, writeFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { expect, type Page } from "@playwright/test";
import { launch } from "puppeteer-core";
import { PROJECT, shell } from "./native";
import { FEW_NODES } from "./slice";
import { answer, expectAccessible, expectNarrow, isScanned, open, test, VIEWS, type ViewName } from "./support";
import { expectAfterSearch } from "./waits";

/** Each command, with the view of its usual scan. */
const COMMANDS: Record<string, ViewName> = {
  "run first": "light",
  "run split-brain --set quorum=1": "dark",
  "run gossip": "phone",
  "run isolated-leader": "phone-dark",
  "run bad-hour": "light",
  "sweep interval-timeout --replications 2": "dark",
  "compare same-heartbeats --nodes 60 --replications 2": "phone",
  "compare gossip --topologies --nodes 30 --replications 4": "phone-dark",
  [`tune kafka-consumer --detect '< 40s' --survive 20s ${FEW_NODES.option}`]: "light",
};

/** The texts that reach beyond their picture. Runs in the page. */
function cutOffTexts(): string[] {
  return [...document.querySelectorAll("svg text")].flatMap((text) => {
    const [inner, outer] = [text.getBoundingClientRect(), text.closest("svg")?.getBoundingClientRect()];
    // The box of a text includes its halo, and some room above and below the letters.
    const tolerance = 3;
    const isInside =
      outer &&
      Math.min(inner.left - outer.left, outer.right - inner.right, inner.top - outer.top, outer.bottom - inner.bottom) >
        -tolerance;
    return isInside ? [] : [text.textContent ?? ""];
  });
}

async function expectPrintable(page: Page) {
  expect((await page.pdf({ format: "A4" })).subarray(0, 5).toString()).toBe("%PDF-");
  await page.emulateMedia({ media: "print" });
  expect(await page.evaluate(() => getComputedStyle(document.body).backgroundColor)).toBe("rgb(255, 255, 255)");
  for (const table of await page.locator("details .table").all()) {
    expect(await table.evaluate((table) => table.checkVisibility({ contentVisibilityAuto: true }))).toBe(true);
  }
  await page.emulateMedia({ media: "screen" });
}

/** Runs a command, and checks its report and its chart. */
async function checkReports(page: Page, command: string, scanned: ViewName) {
  const [report, chart] = [test.info().outputPath("report.html"), test.info().outputPath("chart.svg")];
  shell(`hbsim ${command} --report '${report}' --report '${chart}'`);
  for (const view of VIEWS) {
    await page.setViewportSize(view);
    await page.emulateMedia(view);
    await open(page, "", report);
    expect(await page.evaluate(cutOffTexts), view.name).toEqual([]);
    await expect(page.getByRole("img")).toHaveCount(await page.locator("figure").count());
    // The chart that gives the answer, or the table where there is none.
    const main = page.locator("main > :is(figure, .table)").first();
    // A phone has the panels below each other, so only the first ones fit.
    const ratio = view.name.startsWith("phone") ? 0.5 : 1;
    if (command in COMMANDS) await expect.soft(main, view.name).toBeInViewport({ ratio });
    if (view.name === "light") await expectPrintable(page);
    await page.locator("details").evaluateAll((all) => all.map((details) => details.setAttribute("open", "")));
    if (isScanned(view.name, scanned)) await expectAccessible(page);
    await expectNarrow(page);
  }

  await open(page, "", chart);
  expect(await page.evaluate(cutOffTexts)).toEqual([]);
  expect(shell(`rsvg-convert '${chart}' | head -c 4`)).toContain("PNG");
  return { report, chart };
}

for (const [command, scanned] of Object.entries(COMMANDS)) {
  test(`hbsim ${command}`, async ({ page }) => {
    await checkReports(page, command, scanned);
  });
}

test("twelve scenarios with long and hostile names, also in Firefox", async ({ page }, info) => {
  const scenario = readFileSync(`${PROJECT}/packages/web/src/essay/scenarios/pauses.toml`, "utf8");
  const files = Array.from({ length: 12 }, (_, number) => {
    const name = `</text></svg><script>alert(1)</script> ${"WIDE_LETTERS ".repeat(number)}${number}`;
    const file = info.outputPath(`${number}.toml`);
    const crash = "[[faults]]\nkind = 'crash'\nnodes = 'n0'\nat = '20s'\n";
    writeFileSync(file, `name = '${name}'\n${scenario.replace(/^name = .*/m, "")}\n${crash}`);
    return `'${file}'`;
  });
  const written = await checkReports(page, `compare ${files.join(" ")} --replications 2`, "phone");

  const firefox = await launch({ browser: "firefox", executablePath: process.env.FIREFOX });
  try {
    const tab = await firefox.newPage();
    for (const file of Object.values(written)) {
      await tab.goto(pathToFileURL(file).href);
      expect(await tab.evaluate(() => document.querySelectorAll("svg text").length)).toBeGreaterThan(12);
      expect(await tab.evaluate(cutOffTexts)).toEqual([]);
    }
  } finally {
    await firefox.close();
  }
});

test("the playground saves the chart that the command line writes", async ({ page }, info) => {
  await open(page, `#/tune?in=zone${FEW_NODES.link}`);
  await expectAfterSearch(answer(page)).toBeVisible();
  const save = page.getByRole("button", { name: "Save as SVG" }).first();
  await expectAfterSearch(save).toBeVisible();
  const download = page.waitForEvent("download");
  await save.click();
  expect(await page.evaluate(cutOffTexts)).toEqual([]);

  const file = info.outputPath("chart.svg");
  shell(`hbsim tune kafka-consumer --in zone ${FEW_NODES.option} --report '${file}'`);
  expect(readFileSync(await (await download).path(), "utf8")).toBe(readFileSync(file, "utf8"));
});
