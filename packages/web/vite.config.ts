// Bundles the page, the engine and the prepared answers into one file.
// That is dist/playground.html, or with `--mode site` the first page of the site, which has the documents beside it.

import { readdirSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
import { gzipSync } from "node:zlib";
import { defineConfig, type Plugin } from "vite";
import { viteSingleFile } from "vite-plugin-singlefile";
import { repositoryAddress, siteAddress } from "./scripts/addresses.ts";

const here = (path: string) => resolve(import.meta.dirname, path);

const packed = (data: Buffer | string) => gzipSync(data, { level: 9 }).toString("base64");
const prepared = (): { sentences: Record<string, string>; answers: [string, unknown][] } =>
  JSON.parse(readFileSync(here("generated/prepared.json"), "utf8"));

/** The modules that `src/modules.d.ts` describes. */
const MODULES: Record<string, (mode: string) => string> = {
  "prepared-answers": () => {
    const { answers } = prepared();
    const calls = packed(JSON.stringify(answers.map(([call]) => call)));
    const results = answers.map(([, result]) => packed(JSON.stringify(result)));
    return `export const [calls, results] = ${JSON.stringify([calls, results])};`;
  },
  addresses: (mode) => {
    const documents = mode === "site" ? "documents/index.html" : siteAddress() && `${siteAddress()}documents/`;
    return `export const [documents, repository] = ${JSON.stringify([documents, repositoryAddress()])};`;
  },
};

const generatedModules: Plugin = {
  name: "generated-modules",
  resolveId: (id) => (id in MODULES ? here(`${id}.js`) : null),
  load(id) {
    return Object.entries(MODULES).find(([name]) => id === here(`${name}.js`))?.[1](this.environment.config.mode);
  },
};

/** Search engines, previews and readers without scripts get the essay with the first sentence of each figure. */
const essay: Plugin = {
  name: "essay",
  transformIndexHtml(html) {
    const { sentences } = prepared();
    const text = readFileSync(here("src/essay/essay.html"), "utf8").replace(
      /<figure data-figure="([\w-]+)">/g,
      (tag, name) => `${tag}<figcaption><p class="sentence">${sentences[name]}</p></figcaption>`,
    );
    // A preview needs a whole address.
    const picture = { tag: "meta", attrs: { property: "og:image", content: `${siteAddress()}preview.png` } };
    return { html: html.replace("<!-- essay -->", () => text), tags: siteAddress() ? [picture] : [] };
  },
};

/** The text comes first, then the script, and then the engine. So the first figure moves before most of the file is read. */
const engineLast: Plugin = {
  name: "engine-last",
  enforce: "post",
  generateBundle(_, bundle) {
    for (const file of Object.values(bundle)) {
      if (file.type !== "asset" || typeof file.source !== "string") continue;
      const [script = ""] = /<script type="module".*?<\/script>/s.exec(file.source) ?? [];
      const engine = `<script type="text/plain" id="engine">${packed(readFileSync(here("generated/engine_bg.wasm")))}</script>`;
      const atOnce = script.replace("<script", "<script async");
      file.source = file.source.replace(script, "").replace("</body>", (end) => atOnce + engine + end);
    }
  },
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

// `--ssr` builds one of `scripts/` instead of the page.
export default defineConfig(({ isSsrBuild }) => ({
  plugins: isSsrBuild ? [generatedModules] : [generatedModules, essay, licences, viteSingleFile(), engineLast],
  resolve: { alias: { "engine-bindings": here("generated/engine.js") } },
  build: isSsrBuild
    ? { outDir: "generated/scripts" }
    : { emptyOutDir: false, modulePreload: false, rolldownOptions: { input: here("playground.html") } },
}));
