// The playground and the documents lead to each other. Only the tests in this file may read a document.

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, test } from "@playwright/test";
import { PROJECT } from "./native";
import { FEW_NODES, IS_EXHAUSTIVE } from "./slice";
import { FIGURES, open, test as testOffline } from "./support";
import { expectAfterSearch } from "./waits";

const SITE = join(PROJECT, "packages/web/dist/site");

test("the documents can be reached from the essay and searched, and lead back", async ({ page }) => {
  await page.goto(pathToFileURL(join(SITE, "index.html")).href);
  await page.getByRole("link", { name: "Documents" }).click();
  await page.getByRole("button", { name: /search/i }).click();
  await page.getByRole("searchbox").pressSequentially("backlog");
  await page
    .getByRole("link", { name: /\[clients\].*backlog/i })
    .first()
    .click();
  await page.getByRole("link", { name: "The essay", exact: true }).click();
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("Dead, or only slow?");
});

test("each link and picture in the documents exists", () => {
  const files = readdirSync(join(SITE, "documents"), { recursive: true, encoding: "utf8" });
  const pages = files
    .filter((file) => file.endsWith(".html") && file !== "404.html")
    .map((file) => join(SITE, "documents", file));
  expect(pages.length).toBeGreaterThan(30);
  const broken = pages.flatMap((page) =>
    [...readFileSync(page, "utf8").matchAll(/ (?:href|src|srcset)="([^"#:]+)[#"]/g)]
      .filter(([, target = ""]) => !existsSync(join(dirname(page), target)))
      .map(([, target]) => `${page}: ${target}`),
  );
  expect(broken).toEqual([]);
});

test("each document is in the book", () => {
  const summary = readFileSync(join(PROJECT, "packages/web/book/SUMMARY.md"), "utf8");
  const documents = readdirSync(join(PROJECT, "docs"), { recursive: true, encoding: "utf8" });
  expect(documents.filter((file) => file.endsWith(".md") && !summary.includes(`(docs/${file})`))).toEqual([]);
});

testOffline("each link of the lecture shows a result", async ({ page }) => {
  const links = readFileSync(`${PROJECT}/docs/guides/teaching.md`, "utf8").match(/(?<=`)#\/[^`]+/g) ?? [];
  expect(links.length).toBeGreaterThan(10);
  // slides.spec.ts opens exactly these links.
  const slides = FIGURES.map((name) => `#/learn?figure=${name}`);
  for (const link of links.filter((link) => IS_EXHAUSTIVE || !slides.includes(link))) {
    await page.goto("about:blank");
    const isSearch = link.startsWith("#/tune");
    await open(page, isSearch ? link + FEW_NODES.link : link);
    const expectResult = isSearch ? expectAfterSearch : expect;
    await expectResult(page.locator(".slide .fresh, .score.fresh, .fresh .answer").first(), link).toBeVisible();
    await expect(page.getByRole("alert"), link).toHaveCount(0);
  }
});
