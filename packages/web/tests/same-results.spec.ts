// The page and the command line give the same results.

import { readFileSync, statSync } from "node:fs";
import { expect, type Page } from "@playwright/test";
import { PLAYGROUND, shell } from "./native";
import { ifExhaustive } from "./slice";
import { answer, open, score, slide, test } from "./support";
import { expectAfterSearch } from "./waits";

const names = (kind: string): string[] =>
  shell(`hbsim list ${kind} --format csv`)
    .trim()
    .split("\n")
    .slice(1)
    .map((row) => row.split(",")[0] ?? "");

async function expectDigestOfCommand(page: Page) {
  const command = await page.locator(".repeat pre").textContent();
  expect(shell(`${command} --all`)).toContain(`digest ${await page.locator(".digest").textContent()}`);
}

async function expectNativeDigests(page: Page, names: string[]) {
  const permit = page.getByRole("button", { name: "Simulate it" }).first();
  await page.addLocatorHandler(permit, () => permit.click(), { noWaitAfter: true });
  for (const name of names) {
    await open(page, `#/explore?scenario=${name}&tab=replay&set=replications=1`);
    await expect(page.locator(".repeat pre"), name).toContainText(`hbsim run ${name} `);
    await expectDigestOfCommand(page);
  }
}

// digests.test.ts compares the two engines with more scenarios, because it needs no browser.
test("a scenario, a sweep and a system have the native digest, by their copied command", async ({ page }) => {
  await expectNativeDigests(page, ["measured-pauses", "interval-timeout", "etcd-raft"]);
});

for (const kind of ifExhaustive("scenarios", "sweeps", "systems")) {
  test(`all built-in ${kind} have the native digest, by their copied command`, async ({ page }) => {
    test.slow();
    expect(names(kind).length).toBeGreaterThan(3);
    await expectNativeDigests(page, names(kind));
  });
}

test("the command of a changed replay gives its digest", async ({ page }) => {
  await open(page, "#/explore?scenario=game&seed=5&t=20");
  await slide(page, "timeout", 9);
  await expect(score(page)).toBeVisible();
  await page.getByRole("button", { name: "Isolate" }).click();
  await expect(page.locator(".repeat pre")).toContainText("partition");
  await expectDigestOfCommand(page);
});

for (const [system, goals, options] of [
  ["kafka-consumer", "", ""],
  ["consul-check", "survive=20&fault=stall&nodes=5", "--survive stall=20s --nodes 5"],
  ["kafka-consumer", "detect=40&survive=20&nodes=3&in=rack", "--detect 40s --survive 20s --nodes 3 --in rack"],
  ...ifExhaustive(
    ["kafka-consumer", "detect=40&survive=20", "--detect 40s --survive 20s"],
    ["kafka-consumer", "detect=2&survive=20", "--detect 2s --survive 20s"],
    ["kubernetes-node", "detect=40", "--detect 40s"],
    ["kubernetes-liveness", "survive=60", "--survive 60s"],
    ["haproxy", "detect=5&nodes=10", "--detect 5s --nodes 10"],
    ["etcd-raft", "survive=3&in=rack", "--survive 3s --in rack"],
    ["zookeeper-session", "survive=40&in=busy", "--survive 40s --in busy"],
    ["patroni", "detect=20", "--detect 20s"],
    ["bfd", "in=wan", "--in wan"],
  ),
]) {
  test(`Tune says the same as hbsim tune ${system} ${options}`, async ({ page }) => {
    const native = JSON.parse(shell(`hbsim tune ${system} ${options} --format json`));
    await open(page, `#/tune?scenario=${system}&${goals}`);
    await expectAfterSearch(answer(page)).toHaveText(native.answer);
    if (native.recommendation && !native.kept) {
      await expect(page.locator(".code pre").first()).toHaveText(native.recommendation.settings.join("\n"));
    }
  });
}

test("the CSV of a sweep is that of its command", async ({ page }) => {
  await open(page, "#/explore?scenario=lossy-network&nodes=100&set=replications=4");
  await page.getByRole("button", { name: "Sweep" }).click();
  const download = page.waitForEvent("download");
  await page.getByRole("button", { name: "Download the CSV of the sweep" }).click();
  const csv = readFileSync(await (await download).path(), "utf8");
  expect(csv.split("\n").length).toBeGreaterThan(6);
  expect(csv).toBe(shell(`${await page.locator(".code pre").textContent()} --format csv`));
});

for (const [what, own] of [
  ["a file of the user", "scenarios/faults/measured-pauses.toml --nodes 5 --seed 3 --replications 1"],
  ["a built-in scenario, and with the log that --gc names", "game --gc scenarios/measured/gc.log"],
]) {
  test(`hbsim play starts with ${what}`, async ({ page }, info) => {
    const file = info.outputPath("page.html");
    shell(`hbsim play ${own} --out '${file}'`);
    await open(page, "", file);
    await expect(score(page)).toBeVisible();
    expect(shell(`hbsim run ${own} --all`)).toContain(`digest ${await page.locator(".digest").textContent()}`);
    await expect(page).not.toHaveURL(/content=/);
  });
}

test("the page has at most 4 MB", () => {
  expect(statSync(PLAYGROUND).size).toBeLessThanOrEqual(4_000_000);
});

test("a link can say what to sweep", async ({ page }) => {
  await open(page, "#/explore?scenario=game&tab=sweep&sweep=detector.timeout=2s,9s");
  await expect(page.locator(".code pre")).toHaveText("hbsim sweep game --sweep detector.timeout=2s,9s");
});

test("the download with the changes gives the digest of the replay", async ({ page }) => {
  await open(page, "#/explore?scenario=game&set=detector.timeout=4s&seed=7");
  await expect(score(page)).toBeVisible();
  const download = page.waitForEvent("download");
  await page.getByRole("button", { name: "with the changes below" }).click();
  const output = shell(`hbsim run - --all < '${await (await download).path()}'`);
  expect(output).toContain(`digest ${await page.locator(".digest").textContent()}`);
});

test("the first sweep of a system without an interval begins at its timeout", async ({ page }) => {
  await open(page, "#/explore?scenario=cassandra&nodes=5&tab=sweep");
  await expect(page.getByLabel("What to sweep")).toHaveValue("phi_convict_threshold=8,12,16");
});

test("the field of a sweep follows another link, also after typing", async ({ page }) => {
  await open(page, "#/explore?scenario=game&tab=sweep");
  await page.getByLabel("What to sweep").fill("seed=1,2");
  await expect(page).toHaveURL(/sweep=seed/);
  await open(page, "#/explore?scenario=game&tab=sweep&sweep=detector.timeout=2s,9s");
  await expect(page.getByLabel("What to sweep")).toHaveValue("detector.timeout=2s,9s");
});

test("the field of a sweep stays when the text gets a sweep of its own", async ({ page }) => {
  await open(page, "#/explore?scenario=game&tab=sweep&sweep=seed=1,2");
  const text = "duration = '1m'\ncluster.nodes = 5\ntopology.kind = 'swim'\n[sweep]\n'network.loss' = [0, 0.1]";
  await page.getByLabel("The scenario as TOML").fill(text);
  await expect(page.locator(".code pre")).toHaveText("hbsim sweep scenario.toml --sweep seed=1,2");
  await expect(page.getByLabel("What else to sweep")).toHaveValue("seed=1,2");
});
