// Bad input gets a clear message. No script runs, the page stays usable, and the editor keeps its text.

import { expect, type Page } from "@playwright/test";
import { answer, open, score, test } from "./support";

const SMALL = "duration = '1m'\ncluster.nodes = 5\ntopology.kind = 'swim'\n";
/** The first scenario of Explore would simulate for seconds. */
const QUICK_SCENARIO = "#/explore?scenario=fencing";
const HTML = "</script><img src=x onerror=alert(1)>";

const editor = (page: Page) => page.getByLabel("The scenario as TOML");

const DAMAGED_LINKS = [
  ["#/explore?toml=cut-off", "This link cannot be opened: its scenario is cut off"],
  [`#/${HTML}`, "This link cannot be opened: there is no screen"],
  ["#/learn?seed=1e99", 'This link cannot be opened: "seed" is not a number'],
] as const;

test("a damaged link leaves the editor as it is", async ({ page }) => {
  await open(page, QUICK_SCENARIO);
  await expect(score(page)).toBeVisible();
  await editor(page).fill(`# mine\n${SMALL}`);
  // The new replay writes its moment into the address, and any such change removes the message.
  await expect(page.locator(".fresh .setup")).toContainText("5 nodes");
  await expect(score(page)).toBeVisible();
  await expect(page).toHaveURL(/(?=.*[?&]toml=).*[?&]t=/);
  for (const [hash, message] of DAMAGED_LINKS) {
    await open(page, hash);
    await expect(page.getByRole("alert"), hash).toContainText(message);
    await expect(editor(page), hash).toContainText("# mine");
  }
});

for (const [hash, message] of [
  [`#/explore?scenario=${HTML}`, "there is no scenario </script>"],
  [`#/explore?scenario=game&set=${HTML}`, "--set </script>"],
  [`#/learn?figure=${HTML}`, "There is no figure “</script>"],
  [`#/tune?detect=${HTML}`, '"detect" is not a number'],
  ["#/explore?scenario=game&window=9,1", "is not a part of the run"],
  ["#/explore?scenario=gossip&nodes=1000000", "UDP carries at most"],
  ["#/explore?scenario=gossip&nodes=1000000&set=network.transport=tcp", /memory|events/],
] as const) {
  test(`the link ${hash} gets an error`, async ({ page }) => {
    await open(page, hash);
    await expect(page.getByRole("alert").first()).toContainText(message);
    await open(page, "#/explore?scenario=game");
    await expect(score(page)).toContainText(", 3 false positives");
  });
}

test("a link can only give a figure the values of its controls", async ({ page }) => {
  // Otherwise, the sentence only appears after the race has played.
  await page.emulateMedia({ reducedMotion: "reduce" });
  await open(
    page,
    `#/learn?figure=race&answer=1&nodes=1000000&set=nodes=1000000&set=cluster.nodes=1000000&set=fault=${HTML}&at=${HTML}`,
  );
  await expect(page.locator(".sentence")).toContainText("a load of 200/s");
});

test("a long simulation waits for permission", async ({ page }) => {
  await open(page, "#/explore?scenario=first&nodes=100000");
  await expect(page.getByRole("button", { name: "Simulate it" }).first()).toBeVisible();
  await expect(answer(page)).toHaveCount(0);
});

test("a link of another engine says so", async ({ page }) => {
  await open(page, "#/learn?engine=1");
  await expect(page.locator(".warning")).toContainText("engine revision 1");
});

const WRONG_TEXTS = [
  ["# größer\ncluster.nodes = 'many'\ntopology.kind = 'swim'", "expected", "'many'"],
  ["cluster.nodes = 5\n[topology\n", "error in scenario.toml", null],
  [SMALL.replace("5", "1000000"), /memory|events/, null],
] as const;

test("a wrong text gets an error, and can be repaired", async ({ page }) => {
  await open(page, QUICK_SCENARIO);
  await expect(score(page)).toBeVisible();
  for (const [text, message, underlined] of WRONG_TEXTS) {
    await editor(page).fill(text);
    await expect(page.getByRole("alert")).toContainText(message);
    if (underlined) await expect(page.locator(".cm-lintRange-error")).toHaveText(underlined);
    await expect(editor(page)).toContainText("cluster.nodes = ");
    await editor(page).fill(SMALL);
    await expect(page.locator(".fresh .setup")).toContainText("5 nodes");
  }
});

test("HTML in the name of a scenario is only text, also in its report", async ({ page }) => {
  await open(page, `#/explore?tab=report&text=${encodeURIComponent(`name = '${HTML}'\nabout = '${HTML}'\n${SMALL}`)}`);
  await expect(page.getByRole("heading", { level: 1 })).toHaveText(HTML);
  await expect(page.frameLocator("iframe").locator("header")).toContainText(HTML);
  await expect(page.locator("img")).toHaveCount(0);
});

test("an edited scenario can be brought back after another one was chosen", async ({ page }) => {
  await open(page, QUICK_SCENARIO);
  await expect(score(page)).toBeVisible();
  await editor(page).fill(`# mine\n${SMALL}`);
  await page.getByRole("link", { name: /^game/ }).click();
  await expect(editor(page)).not.toContainText("# mine");
  await page.goBack();
  await expect(editor(page)).toContainText("# mine");
  await page.goForward();
  await page.getByRole("link", { name: "Back to your edited scenario" }).click();
  await expect(editor(page)).toContainText("# mine");
});

test("the address of an edit does not overwrite that of a link which was followed at once", async ({ page }) => {
  // As on a busy machine, the timer of the address only runs between a click and the event of the new address.
  await page.addInitScript(() => {
    const ADDRESS_DELAY_MS = 200;
    const NEVER_MS = 1e9;
    const held = new Map<unknown, () => void>();
    const [set, clear] = [window.setTimeout.bind(window), window.clearTimeout.bind(window)];
    Object.assign(window, {
      setTimeout(callback: () => void, delay?: number) {
        if (delay !== ADDRESS_DELAY_MS) return set(callback, delay);
        const timer = set(callback, NEVER_MS);
        held.set(timer, callback);
        return timer;
      },
      clearTimeout(timer?: number) {
        held.delete(timer);
        clear(timer);
      },
    });
    addEventListener("hashchange", () => {
      for (const callback of held.values()) callback();
    });
  });
  await open(page, QUICK_SCENARIO);
  await expect(score(page)).toBeVisible();
  await editor(page).fill(`# mine\n${SMALL}`);
  await page.getByRole("link", { name: /^game/ }).click();
  await expect(editor(page)).not.toContainText("# mine");
  await expect(page).toHaveURL(/scenario=game/);
});

for (const [bytes, message] of [
  [[0x7f, 0x45, 0x4c, 0x46, 0, 0, 1], "photo is not a text file"],
  [[0x1f, 0x8b, 9, 9], "photo is a damaged gzip file"],
  [[0xff, 0xd8, 0xff, 0xe1], "photo"],
] as const) {
  test(`a log that begins with the bytes ${bytes} is refused`, async ({ page }) => {
    await open(page, "#/tune");
    await page.getByText("My logs", { exact: true }).click();
    await page
      .getByLabel("Ping logs")
      .setInputFiles({ name: "photo", mimeType: "image/jpeg", buffer: Buffer.from(bytes) });
    await expect(page.getByRole("alert")).toContainText(message);
  });
}
