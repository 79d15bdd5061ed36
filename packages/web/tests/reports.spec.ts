// The HTML reports: all marks are drawn, texts are escaped, and the page is accessible on a screen, a phone and paper.

import { mkdirSync, readdirSync, readFileSync, statSync } from "node:fs";
import { expect, type Page } from "@playwright/test";
import { expectAccessibleAndNarrow, open, screenshot, shell, test, VIEWS } from "./support";

const COMMANDS = {
  ...Object.fromEntries(
    ["first", "split-brain", "gossip", "isolated-leader", "bad-hour"].map((name) => [name, `run ${name}`]),
  ),
  sweep: "sweep interval-timeout --replications 2",
  compare: "compare same-heartbeats --nodes 60 --replications 2",
  topologies: "compare gossip --topologies --nodes 30 --replications 4",
  tune: "tune kafka-consumer --detect '< 40s' --survive 20s",
};

/** The parts of the data of charts that are counted. */
interface Drawing {
  kind: string;
  from: number;
  until: number;
  curves?: { points: unknown[] }[];
  bars?: { heights?: number[]; value?: number | null }[];
  lanes?: Record<"states" | "opinions", { from: number; until: number }[]>[];
  cells?: unknown[];
  points?: { y: number }[];
}

/** The charts whose drawing does not match their data. Runs in the page. */
function wrongCharts(): string[] {
  return [...document.querySelectorAll("figure.chart")].flatMap((figure) => {
    const drawing: Drawing = JSON.parse(figure.querySelector("script")?.textContent ?? "");
    const { curves = [], bars = [], lanes = [], cells = [], points = [] } = drawing;
    const svg = figure.querySelector("svg.plot");
    const count = (selector: string) => svg?.querySelectorAll(selector).length;
    const [rects, dots = 0] = [count('[aria-label="rect"] rect'), count('[aria-label="dot"] :is(path, circle)')];
    const periods = lanes.flatMap((lane) => [...lane.states, ...lane.opinions]);
    const isComplete = {
      curves: (count('[aria-label="line"] path') ?? 0) >= curves.filter((curve) => curve.points.length).length,
      "stacked-bars": rects === bars.flatMap((bar) => bar.heights ?? []).filter((height) => height > 0).length,
      lanes: rects === periods.filter(({ from, until }) => until > drawing.from && from < drawing.until).length,
      "error-bars": dots >= bars.filter((bar) => bar.value !== null).length,
      heatmap: svg?.querySelector('[aria-label="cell"]')?.childElementCount === cells.length,
      points: dots >= points.filter((point) => point.y > 0).length,
    }[drawing.kind];
    const hasData = [curves, bars, lanes, cells, points].some((list) => list.length);
    const problems = {
      "not drawn": !figure.classList.contains("drawn"),
      "drawn without data": svg && !hasData,
      "no picture": !svg && hasData && !figure.querySelector(".nothing"),
      "marks are missing": svg && !isComplete,
      "invalid coordinates": svg && /NaN|undefined|Infinity/.test(svg.outerHTML.replace(/<text.*?<\/text>/gs, "")),
    };
    return Object.entries(problems).flatMap(([problem, applies]) => (applies ? [`${figure.id}: ${problem}`] : []));
  });
}

/** Elements and attributes that a text of a scenario must not create. Runs in the page. */
function injectedElements(): string[] {
  const known =
    `html head meta title style body a div header button h1 h2 p dl dt dd noscript pre ul li main section figure
    figcaption script span table thead tbody tr th td details summary footer svg g path rect circle text tspan pattern line
    clipPath defs`.split(/\s+/);
  const isActive = ({ name, value }: Attr) =>
    /^on/i.test(name) || (["href", "src", "action", "formaction"].includes(name) && !value.startsWith("#"));
  const injected = [...document.querySelectorAll("*")].filter(
    (node) => !known.includes(node.localName) || [...node.attributes].some(isActive),
  );
  const scripts = document.querySelectorAll("script:not([type])").length;
  return [...injected.map((node) => node.outerHTML.slice(0, 100)), ...(scripts === 3 ? [] : ["another script"])];
}

async function showTooltips(page: Page) {
  for (const chart of (await page.locator("svg.plot").all()).slice(0, 8)) {
    await chart.scrollIntoViewIfNeeded();
    const { x = 0, y = 0, width = 0, height = 0 } = (await chart.boundingBox()) ?? {};
    for (const part of [0.3, 0.5, 0.7]) await page.mouse.move(x + width * part, y + Math.min(height, 700) * part);
  }
}

async function expectThemeAndPrint(page: Page) {
  const background = () => page.evaluate(() => getComputedStyle(document.body).backgroundColor);
  const before = await background();
  await page.locator("#theme").click();
  expect(await background()).not.toBe(before);
  expect((await page.pdf({ format: "A4" })).subarray(0, 5).toString()).toBe("%PDF-");
  await page.emulateMedia({ media: "print" });
  expect(await background()).toBe("rgb(255, 255, 255)");
  for (const table of await page.locator("details .table").all()) {
    expect(await table.evaluate((table) => table.checkVisibility({ contentVisibilityAuto: true }))).toBe(true);
  }
  await page.emulateMedia({ media: "screen" });
}

async function checkReport(page: Page, file: string, name: string, isReal: boolean) {
  expect(statSync(file).size).toBeLessThan(1_500_000);
  for (const view of VIEWS) {
    await page.setViewportSize(view);
    await page.emulateMedia(view);
    await open(page, "", file);
    expect(await page.evaluate(wrongCharts), name).toEqual([]);
    // The chart that gives the answer, or the table where there is none.
    const main = page.locator("main > :is(figure, .table)").first();
    if (isReal) await expect.soft(main, view.name).toBeInViewport({ ratio: 1 });
    await screenshot(page, `report-${name}-${view.name}`);
    await showTooltips(page);
    expect(await page.evaluate(injectedElements), name).toEqual([]);
    if (view.name === "light" && name !== "huge") await expectThemeAndPrint(page);
    await page.locator("details").evaluateAll((all) => all.map((details) => details.setAttribute("open", "")));
    await expectAccessibleAndNarrow(page);
  }
}

for (const [name, command] of Object.entries(COMMANDS)) {
  test(`hbsim ${command}`, async ({ page }, info) => {
    const file = info.outputPath("report.html");
    shell(`hbsim ${command} --report '${file}'`);
    await checkReport(page, file, name, true);
  });
}

test("a saved chart has its title, legend and panels, and a topology keeps its colour", async ({ page }, info) => {
  const colours = [];
  for (const kinds of ["gossip,pull", "swim,centralized,gossip"]) {
    const file = info.outputPath(`${colours.length}.html`);
    const keys = `--sweep topology=${kinds} --sweep timeout=5s,8s --sweep interval=1s,2s`;
    shell(`hbsim sweep which-topology --nodes 20 --replications 2 ${keys} --report '${file}'`);
    await open(page, "", file);
    const download = page.waitForEvent("download");
    await page.getByRole("button", { name: "Save as SVG" }).first().click();
    const svg = readFileSync(await (await download).path(), "utf8");

    for (const text of ["False positives per run", "gossip", "interval 1s", "interval 2s", "timeout"])
      expect(svg).toContain(`>${text}</text>`);
    expect(svg).not.toContain("var(");
    colours.push(
      await page.locator(".legend li", { hasText: "gossip" }).locator("path").first().getAttribute("stroke"),
    );
  }
  expect(colours[0]).toBe(colours[1]);
});

test("the gallery of empty, huge and hostile reports", async ({ page }, info) => {
  test.setTimeout(900_000);
  const folder = info.outputPath("gallery");
  mkdirSync(folder);
  shell(`gallery '${folder}'`);
  expect(readdirSync(folder).length).toBeGreaterThan(2);
  for (const file of readdirSync(folder))
    await checkReport(page, `${folder}/${file}`, file.replace(".html", ""), false);
});

test.describe("without scripts", () => {
  test.use({ javaScriptEnabled: false });

  test("each chart has a summary in words", async ({ page }, info) => {
    const file = info.outputPath("report.html");
    shell(`hbsim run first --report '${file}'`);
    await open(page, "", file);
    const summaries = await page.locator("figure .summary").all();
    expect(summaries.length).toBeGreaterThan(1);
    for (const summary of summaries) expect((await summary.boundingBox())?.height).toBeGreaterThan(10);
  });
});
