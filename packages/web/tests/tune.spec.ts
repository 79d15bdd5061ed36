// The calculator.

import { readFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { expect } from "@playwright/test";
import { PROJECT, shell } from "./native";
import { FEW_NODES, ifExhaustive } from "./slice";
import { answer, open, score, test } from "./support";
import { expectAfterSearch } from "./waits";

test("a system is reviewed first, then goals give lines to copy, which can be watched", async ({ page, context }) => {
  await context.grantPermissions(["clipboard-read", "clipboard-write"]);
  await open(page, "#/tune?in=zone");
  await expectAfterSearch(answer(page)).toContainText("is detected within 45 s");
  await expect(page.locator(".chart")).toContainText("survives an outage");
  await expect(page.getByText("had 0 false positives in 14 min")).toBeVisible();
  await page.getByLabel("Detect a crash within").fill("40");
  await expectAfterSearch(answer(page)).toContainText("Use session.timeout.ms=35000");
  await page.getByRole("button", { name: "Copy as Markdown" }).click();
  expect(await page.evaluate(() => navigator.clipboard.readText())).toContain("| advised | 35000 |");
  await page.getByRole("link", { name: "Watch it" }).click();
  await expect(score(page)).toContainText(/Detection after 3[2-5]/);
});

test("impossible goals offer no configuration, but the nearest goal does", async ({ page }) => {
  await open(page, `#/tune?detect=10&survive=30&fault=pause${FEW_NODES.link}`);
  await expectAfterSearch(answer(page)).toContainText("found no setting");
  await expect(page.locator(".code", { hasText: "consumer.properties" })).toHaveCount(0);
  const button = page.getByRole("button", { name: /^Accept detection/ });
  const [offer] = (await button.innerText()).match(/[\d.]+/) ?? [];
  await expect(answer(page)).toContainText(new RegExp(`takes ${offer}\\s`));
  await button.click();
  await expectAfterSearch(answer(page)).toContainText(/meets? both goals/);
});

test("a search can be cancelled, and the next one works", async ({ page }) => {
  await open(page, "#/tune?scenario=memberlist-lan&detect=5&survive=20");
  await page.getByRole("button", { name: "Cancel" }).click();
  await expect(page.getByText("Cancelled.")).toBeVisible();
  await page.getByLabel("System").selectOption("vrrp");
  await expectAfterSearch(page.locator(".fresh .setup")).toContainText("vrrp");
});

test("a gzipped log is used, and stays out of the link", async ({ page }) => {
  await open(page, `#/tune?scenario=kafka-consumer${FEW_NODES.link}`);
  await page.getByText("My logs", { exact: true }).click();
  const buffer = gzipSync(readFileSync(`${PROJECT}/scenarios/measured/gc.log`));
  await page.getByLabel("GC logs").setInputFiles({ name: "mine.gz", mimeType: "application/gzip", buffer });
  await expectAfterSearch(page.locator(".result .fresh")).toContainText("mine.gz");
  expect(page.url()).not.toContain("mine");
});

test("the visitor's settings are the start of the search, also in its command", async ({ page, context }) => {
  await context.grantPermissions(["clipboard-read", "clipboard-write"]);
  await open(page, "#/tune?detect=40&nodes=50");
  await page.getByText("My current settings").click();
  await page.getByLabel("session.timeout.ms").fill("60000");
  await expectAfterSearch(answer(page)).toContainText(/35\ss \(p99\) instead of 60\ss/);
  await page.getByRole("button", { name: "Copy as Markdown" }).click();
  const command = (await page.evaluate(() => navigator.clipboard.readText())).match(/^hbsim tune .*$/m)?.[0];
  await expectAfterSearch(answer(page)).toHaveText(JSON.parse(shell(`${command} --format json`)).answer);
});

test("a stall has an answer of its own, and no option of the command line is shown", async ({ page }) => {
  await open(page, "#/tune?nodes=6");
  await expectAfterSearch(answer(page)).toContainText("a stall of");
  await expect(page.locator(".tune")).not.toContainText(/--[a-z]/, { useInnerText: true });
  await page.getByRole("spinbutton", { name: /^Survive a fault of/ }).fill("420");
  await expectAfterSearch(answer(page)).toContainText("session.timeout.ms=");
  await page.getByLabel("Kind of fault").selectOption("stall");
  await expectAfterSearch(answer(page)).toContainText(/^Use max.poll.interval.ms=\d+\. /);
  await expect(page.locator(".tune")).not.toContainText(/--[a-z]/, { useInnerText: true });
});

test("a system has a readable title, and its first answer needs no search", async ({ page }) => {
  await page.addInitScript(() => {
    const post = Worker.prototype.postMessage;
    Worker.prototype.postMessage = function (order) {
      if (!order.call?.includes('"tune"')) post.call(this, order);
    };
  });
  // Only the exhaustive checks build the page with the answers for all systems.
  for (const system of ["kafka-consumer", ...ifExhaustive("zookeeper-session")]) {
    await open(page, `#/tune?scenario=${system}`);
    await expect(page.locator(".fresh .setup")).toContainText(system);
    await expect(answer(page)).toContainText("is detected within");
  }
  await page.getByLabel("System").selectOption("zookeeper-session");
  await expect(page).toHaveTitle(/^ZooKeeper sessions: \S+ \| hbsim$/);
  const titles = await page.getByLabel("System").locator("option").allTextContents();
  expect(titles.filter((title) => title.length > 55)).toEqual([]);
  expect(new Set(titles).size).toBe(titles.length);
});
