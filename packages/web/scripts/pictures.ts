// Makes the pictures of the playground and of a report in docs/pictures, and docs/essay.md.
// It needs the built page, Chromium and ffmpeg.

import { execFileSync } from "node:child_process";
import { copyFileSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { chromium } from "@playwright/test";
import { FIGURES } from "../src/essay/figures";
import { essayAsMarkdown } from "./essay";

const PICTURES = "../../docs/pictures";
const PAGE = pathToFileURL("dist/playground.html");
/** The data centre that is cut off causes false positives, beside the detection of the crash. */
const RACE = `${PAGE}#/learn?figure=race&answer=1&set=nodes=500&set=fault=cut-off&embed=1`;
/** The figures of the essay are as wide as a page of the repository. */
const ESSAY_VIEWPORT = { width: 900, height: 900 };
/** The size that previews of links have. */
const VIEWPORT = { width: 1200, height: 630 };
/** The answer of the report, and its main chart. */
const REPORT_VIEWPORT = { width: 1000, height: 700 };
/** The four pictures of the race are drawn one after the other. */
const DRAWING_MS = 800;
const FRAMES_PER_S = 8;
/** From a little before the crash until all nodes know of it, in seconds of the animation. */
const LENGTH_S = 8.5;
/** By then, half of the gossiping nodes know. */
const STILL_S = 5.25;
const WIDTH = 860;
const COLOURS = 64;
/** A README should load at once. */
const MAX_BYTES = 1_500_000;

function program(name: string): string {
  try {
    return execFileSync("which", [name], { encoding: "utf8" }).trim();
  } catch {
    throw new Error(`${name} is missing; install the package ${name}`);
  }
}

const [frames, ffmpeg] = [mkdtempSync(join(tmpdir(), "race-")), program("ffmpeg")];
const browser = await chromium.launch({ executablePath: program("chromium") });
const page = await browser.newPage({ viewport: VIEWPORT, reducedMotion: "reduce" });
await page.clock.install();
await page.goto(RACE);
await page.locator(".fresh canvas").first().waitFor();
await page.addStyleTag({
  content:
    ".sample, .tools, .reveal, .legend > :last-child { display: none } .slide .shows-race { --cluster-height: 15rem; padding: 0.6rem 1rem }",
});
// From here on, time only passes between two frames. So each run makes the same pictures.
await page.clock.pauseAt(Date.now() + 60_000);
await page.getByRole("button", { name: /^Play/, includeHidden: true }).dispatchEvent("click");
for (let frame = 0; frame < LENGTH_S * FRAMES_PER_S; frame++) {
  await page.clock.runFor(1000 / FRAMES_PER_S);
  await page.locator(".stage").screenshot({ path: join(frames, `${frame}.png`) });
  if (frame === STILL_S * FRAMES_PER_S) await page.screenshot({ path: join(PICTURES, "playground.png") });
}

const essay = await browser.newPage({ viewport: ESSAY_VIEWPORT, reducedMotion: "reduce" });
await essay.goto(`${PAGE}#/learn`);
await essay.addStyleTag({ content: "figcaption, .stage button { display: none !important }" });
for (const { name } of FIGURES) {
  const figure = essay.locator(`[data-figure="${name}"]`);
  await figure.scrollIntoViewIfNeeded();
  await figure.locator(".stage.fresh :is(canvas, svg)").first().waitFor();
  await essay.waitForTimeout(DRAWING_MS);
  await figure.screenshot({ path: join(PICTURES, `essay/${name}.png`) });
}
writeFileSync("../../docs/essay.md", essayAsMarkdown());

function hbsim(command: string) {
  const options = ["--quiet", "--release", "--manifest-path", resolve("../../Cargo.toml")];
  execFileSync("cargo", ["run", ...options, "--", ...command.split(/\s+/)], { cwd: frames });
}

hbsim("run split-brain --set sweep={} --report report.html");
for (const colorScheme of ["light", "dark"] as const) {
  const sheet = await browser.newPage({ viewport: REPORT_VIEWPORT, colorScheme });
  await sheet.goto(pathToFileURL(join(frames, "report.html")).href);
  await sheet.screenshot({ path: join(PICTURES, `report-${colorScheme}.png`) });
}

const readme = readFileSync("../../README.md", "utf8");
writeFileSync(join(frames, "cluster.toml"), /```toml\n(.*?)```/s.exec(readme)?.[1] ?? "");
for (const [, command = "", chart = ""] of readme.matchAll(/^\$ hbsim (.* --report (\S+))$/gm)) {
  hbsim(command);
  copyFileSync(join(frames, chart), join(PICTURES, chart));
}
await browser.close();

const animation = join(PICTURES, "race.gif");
const filter =
  `scale=${WIDTH}:-1:flags=area,split[frames][all];[all]palettegen=max_colors=${COLOURS}:stats_mode=diff[colours];` +
  "[frames][colours]paletteuse=dither=none";
execFileSync(ffmpeg, [
  "-v",
  "error",
  "-y",
  "-framerate",
  `${FRAMES_PER_S}`,
  "-i",
  join(frames, "%d.png"),
  "-vf",
  filter,
  animation,
]);
rmSync(frames, { recursive: true });
const { size } = statSync(animation);
if (size > MAX_BYTES) throw new Error(`${animation} has ${size} bytes; use fewer frames or colours`);
console.log(`wrote ${animation} with ${size} bytes`);
