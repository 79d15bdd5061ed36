// Opens reports in a browser and checks them. `.ci/browser` runs it: node browser.mjs CHROMIUM SCREENSHOTS PAGE…
import {mkdirSync, statSync, writeFileSync} from "node:fs";
import {basename, join, resolve} from "node:path";
import {createRequire} from "node:module";
import {pathToFileURL} from "node:url";

const require = createRequire(join(process.cwd(), "package.json"));
const puppeteer = require("puppeteer-core");
const axe = require("axe-core").source;

const [executablePath, screenshots, ...pages] = process.argv.slice(2);
const LIMIT = 1_500_000;
const VIEWS = [
  {name: "light", width: 1280, height: 900, scheme: "light"},
  {name: "dark", width: 1280, height: 900, scheme: "dark"},
  {name: "phone", width: 390, height: 800, scheme: "light"},
  {name: "phone-dark", width: 360, height: 740, scheme: "dark"},
];

/** The charts whose drawing does not match their data. Runs in the page. */
function wrongCharts() {
  const wrong = [];
  const rects = (svg) => svg.querySelectorAll('[aria-label="rect"] rect').length;
  const dots = (svg) => svg.querySelectorAll('[aria-label="dot"] path, [aria-label="dot"] circle').length;
  /** Whether a chart has all marks. */
  const isComplete = {
    curves: (drawing, svg) =>
      svg.querySelectorAll('[aria-label="line"] path').length >=
      drawing.curves.filter((curve) => curve.points.length).length,
    "stacked-bars": (drawing, svg) =>
      rects(svg) === drawing.bars.flatMap((bar) => bar.heights).filter((height) => height > 0).length,
    lanes: (drawing, svg) =>
      rects(svg) ===
      drawing.lanes
        .flatMap((lane) => [...lane.states, ...lane.opinions])
        .filter((part) => part.until > drawing.from && part.from < drawing.until).length,
    "error-bars": (drawing, svg) => dots(svg) >= drawing.bars.filter((bar) => bar.value !== null).length,
    heatmap: (drawing, svg) => svg.querySelector('[aria-label="cell"]').childElementCount === drawing.cells.length,
    points: (drawing, svg) => dots(svg) >= drawing.points.filter((point) => point.y > 0).length,
  };
  /** The list of the data of a chart. */
  const data = {
    curves: "curves",
    "stacked-bars": "bars",
    lanes: "lanes",
    "error-bars": "bars",
    heatmap: "cells",
    points: "points",
  };
  for (const figure of document.querySelectorAll("figure.chart")) {
    const drawing = JSON.parse(figure.querySelector('script[type="application/json"]').textContent);
    const svg = figure.querySelector("svg.plot");
    const of = `${figure.id}, ${drawing.kind}`;
    if (!figure.classList.contains("drawn")) wrong.push(`${of}: not drawn`);
    else if (!drawing[data[drawing.kind]].length) svg && wrong.push(`${of}: drawn without data`);
    else if (!svg) figure.querySelector(".nothing") ?? wrong.push(`${of}: no picture`);
    else if (!isComplete[drawing.kind](drawing, svg)) wrong.push(`${of}: marks are missing`);
    if (svg && /NaN|undefined|Infinity/.test(svg.outerHTML.replace(/<text.*?<\/text>/gs, "")))
      wrong.push(`${of}: drawn with invalid coordinates`);
  }
  return wrong;
}

/** Elements and attributes that a text of a scenario must not create. Runs in the page. */
function injectedElements() {
  const known =
    "html head meta title style body a div header button h1 h2 p dl dt dd noscript pre ul li main section figure figcaption script " +
    "span table thead tbody tr th td details summary footer svg g path rect circle text tspan pattern line clipPath defs";
  const names = new Set(known.split(" "));
  const out = [];
  for (const node of document.querySelectorAll("*")) {
    if (!names.has(node.localName)) {
      if (!(node.localName === "title" && node.namespaceURI.endsWith("svg"))) out.push(`<${node.localName}>`);
    }
    for (const {name, value} of node.attributes) {
      if (/^on/i.test(name)) out.push(`${node.localName} ${name}`);
      if (["href", "src", "action", "formaction"].includes(name) && !value.startsWith("#"))
        out.push(`${node.localName} ${name}=${value}`);
    }
  }
  if (document.querySelectorAll("script:not([type])").length !== 3) out.push("another script");
  return out;
}

/** Elements that are wider than the page. Runs in the page. */
function elementsOutsideOfThePage() {
  const width = document.documentElement.clientWidth;
  if (document.documentElement.scrollWidth <= width) return [];
  return [...document.querySelectorAll("body *")]
    .filter((node) => !node.closest(".table") && node.getBoundingClientRect().right > width + 1)
    .slice(0, 5)
    .map((node) => `${node.localName}.${node.getAttribute("class") ?? ""} of ${node.closest("[id]")?.id ?? ""}`);
}

async function checkPage(browser, path, view, report) {
  const page = await browser.newPage();
  const url = pathToFileURL(resolve(path)).href;
  const fail = (what) => report(`${basename(path)} (${view.name}): ${what}`);
  await page.setRequestInterception(true);
  page.on("request", (request) => {
    if (request.url() === url) return request.continue();
    fail(`requests ${request.url()}`);
    return request.abort();
  });
  page.on("console", (message) => fail(`${message.type()} on the console: ${message.text()}`));
  page.on("pageerror", (error) => fail(`error: ${error.stack ?? error}`));
  page.on("dialog", (dialog) => {
    fail(`dialog: ${dialog.message()}`);
    dialog.dismiss();
  });
  await page.setViewport({width: view.width, height: view.height, deviceScaleFactor: 1});
  await page.emulateMediaFeatures([{name: "prefers-color-scheme", value: view.scheme}]);
  await page.goto(url, {waitUntil: "load"});
  const begin = Date.now();
  await page.evaluate(() => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done))));
  for (const what of await page.evaluate(wrongCharts)) fail(what);
  for (const what of await page.evaluate(injectedElements)) fail(`a text is not escaped: ${what}`);
  for (const what of await page.evaluate(elementsOutsideOfThePage)) fail(`too wide: ${what}`);
  if (basename(path).startsWith("report-") && view.scheme === "light") {
    const bottom = await page.$$eval("figure.chart", ([first]) => first?.getBoundingClientRect().bottom);
    if (bottom > view.height) fail(`the first chart ends at ${bottom} pixels, below the first screen`);
  }
  await page.screenshot({
    path: join(screenshots, `${basename(path, ".html")}-${view.name}.png`),
    fullPage: true,
    captureBeyondViewport: true,
  });
  try {
    await checkTooltips(page, fail);
    if (view.name === "light" && basename(path) !== "huge.html") await checkControls(page, fail);
    await checkAccessibility(page, fail);
    if (basename(path) === "report-split-brain.html" && !view.name.startsWith("phone")) await readmeScreenshot(page, view);
  } catch (error) {
    fail(`exception: ${error.message}`);
  }
  await page.close();
  return Date.now() - begin;
}

/** Without scripts, each chart has a summary in words. */
async function withoutScripts(browser, path, report) {
  const page = await browser.newPage();
  await page.setJavaScriptEnabled(false);
  await page.setViewport({width: 1280, height: 900});
  await page.goto(pathToFileURL(resolve(path)).href);
  const missing = await page.$$eval(
    "figure .summary",
    (summaries) => summaries.filter((it) => it.textContent && it.getBoundingClientRect().height < 10).length,
  );
  if (missing) report(`${basename(path)}: without scripts, ${missing} charts have no summary`);
  await page.screenshot({path: join(screenshots, `${basename(path, ".html")}-no-scripts.png`), fullPage: true});
  await page.close();
}

/** Takes the screenshot for the README: the answer and its chart. */
async function readmeScreenshot(page, view) {
  await page.setViewport({width: 920, height: 400, deviceScaleFactor: 2});
  await page.$$eval("section, .facts, #theme, footer", (others) => others.forEach((it) => it.remove()));
  await page.mouse.move(0, 0);
  // Charts are drawn again for the new width.
  await new Promise((done) => setTimeout(done, 1000));
  await page.screenshot({path: join(screenshots, `readme-${view.name}.png`), fullPage: true});
}

/** Moves the mouse over the charts, and checks the tooltips. */
async function checkTooltips(page, fail) {
  for (const picture of (await page.$$("svg.plot")).slice(0, 8)) {
    await picture.scrollIntoView();
    const box = await picture.boundingBox();
    for (const part of [0.3, 0.5, 0.7])
      await page.mouse.move(box.x + box.width * part, box.y + Math.min(box.height, 700) * part);
  }
  for (const what of await page.evaluate(injectedElements)) fail(`a text in a tooltip is not escaped: ${what}`);
}

/** Checks the dark mode and printing. */
async function checkControls(page, fail) {
  const background = () => page.evaluate(() => getComputedStyle(document.body).backgroundColor);
  const before = await background();
  await page.click("#theme");
  if ((await background()) === before) fail("the button for dark mode does nothing");
  const file = `${page
    .url()
    .split("/")
    .at(-1)
    .replace(/\.html$/, "")}.pdf`;
  const pdf = await page.pdf({path: join(screenshots, file), format: "A4", printBackground: true, timeout: 180_000});
  if (!Buffer.from(pdf.subarray(0, 5)).equals(Buffer.from("%PDF-"))) fail("cannot be printed");
  await page.emulateMediaType("print");
  if ((await background()) !== "rgb(255, 255, 255)") fail(`is printed with the background ${await background()}`);
  const hidden = await page.evaluate(
    () =>
      [...document.querySelectorAll("details .table")].filter(
        (table) => !table.checkVisibility({contentVisibilityAuto: true}),
      ).length,
  );
  if (hidden) fail(`${hidden} collapsed tables are not printed`);
  await page.emulateMediaType("screen");
  await page.click("#theme");
}

async function checkAccessibility(page, fail) {
  // The policy of the page forbids other scripts, so axe runs in an isolated context.
  const {violations} =
    await page.evaluate(`(() => { const module = undefined, define = undefined; ${axe}; })(), axe.run(document, {resultTypes: ["violations"],
    runOnly: ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "best-practice"]})`);
  for (const {id, help, nodes} of violations) {
    fail(
      `axe ${id}: ${help}: ${nodes.length} times, as ${nodes[0].html.slice(0, 160)} (${nodes[0].any[0]?.message ?? ""})`,
    );
  }
}

const errors = [];
mkdirSync(screenshots, {recursive: true});
const browser = await puppeteer.launch({
  executablePath,
  headless: true,
  pipe: true,
  args: [
    "--no-sandbox",
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--force-color-profile=srgb",
  ],
});
try {
  for (const path of pages) {
    const size = statSync(path).size;
    if (size > LIMIT) errors.push(`${basename(path)} has ${size} bytes`);
    const times = [];
    for (const view of VIEWS) {
      times.push(await checkPage(browser, path, view, (what) => errors.push(what)));
    }
    await withoutScripts(browser, path, (what) => errors.push(what));
    console.log(`${basename(path)}: ${size} bytes, checked in ${times.join(", ")} ms`);
  }
} finally {
  await browser.close();
}
writeFileSync(join(screenshots, "errors.txt"), errors.map((what) => `${what}\n`).join(""));
for (const what of [...new Set(errors)]) console.error(what);
process.exit(errors.length ? 1 : 0);
