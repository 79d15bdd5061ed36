// Bundles the page, the chart code of the reports and the engine into dist/playground.html.

import { readdirSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
import { gzipSync } from "node:zlib";
import { defineConfig, type Plugin } from "vite";
import { viteSingleFile } from "vite-plugin-singlefile";

const here = (path: string) => resolve(import.meta.dirname, path);
const REPORT_ASSETS = here("../../src/answers/formats/assets");

/** The modules that `src/modules.d.ts` describes. */
const MODULES: Record<string, () => string> = {
  "report-charts": () => {
    const scripts = readdirSync(REPORT_ASSETS).filter((name) => name.endsWith(".js") && name !== "page.js");
    return [
      'import * as d3 from "d3";',
      'import * as Plot from "@observablehq/plot";',
      ...scripts.sort().map((name) => readFileSync(resolve(REPORT_ASSETS, name), "utf8")),
      "export { CONDITIONS, drawChart, formatDuration };",
    ].join("\n");
  },
  "engine-bytes": () => {
    const packed = gzipSync(readFileSync(here("generated/engine_bg.wasm")), { level: 9 });
    return `export default "${packed.toString("base64")}";`;
  },
};

const generatedModules: Plugin = {
  name: "generated-modules",
  resolveId: (id) => (id in MODULES ? here(`${id}.js`) : null),
  load: (id) => Object.entries(MODULES).find(([name]) => id === here(`${name}.js`))?.[1](),
};

/** The page is passed on as one file, so it carries the licences of its packages. */
const licences: Plugin = {
  name: "licences",
  transformIndexHtml(html) {
    const packages: Record<string, { dev?: boolean }> = JSON.parse(
      readFileSync(here("package-lock.json"), "utf8"),
    ).packages;
    const folders = Object.keys(packages).filter((folder) => folder && !packages[folder]?.dev);
    const files = folders.flatMap((folder) =>
      readdirSync(here(folder))
        .filter((name) => /^licen[cs]e/i.test(name))
        .map((name) => here(`${folder}/${name}`)),
    );
    const texts = new Set(files.map((file) => readFileSync(file, "utf8").replaceAll("--", "- -")));
    return `${html}<!--\n${[...texts].join("\n")}-->\n`;
  },
};

export default defineConfig({
  plugins: [generatedModules, licences, viteSingleFile()],
  resolve: { alias: { "engine-bindings": here("generated/engine.js") } },
  build: { modulePreload: false, rollupOptions: { input: here("playground.html") } },
});
