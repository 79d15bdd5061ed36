// The replay in Explore.

import { expect } from "@playwright/test";
import { answer, open, resize, score, slide, test } from "./support";

test("a fault can be added, survives a reload, and can be undone", async ({ page }) => {
  await open(page, "#/explore?scenario=gc-pauses&nodes=6&set=faults.1.kind=none");
  await expect(score(page)).not.toContainText("Detection");
  await page.getByLabel("Node", { exact: true }).selectOption("n3");
  await page.getByRole("button", { name: "Crash", exact: true }).click();
  await expect(score(page)).toContainText("Detection after");
  const digest = await page.locator(".digest").textContent();
  await expect(page).toHaveURL(/crash/);
  await page.reload();
  await expect(page.locator(".digest")).toHaveText(digest ?? "");
  await page.getByRole("button", { name: "Undo" }).click();
  await expect(score(page)).not.toContainText("Detection");
});

test("the advice of Why? removes that false positive", async ({ page }) => {
  await open(page, "#/explore?scenario=game&t=28");
  await page.getByRole("button", { name: "Why was n1 declared dead?" }).click();
  await expect(page.locator(".why")).toContainText("because n1 was paused");
  await page.getByRole("button", { name: /^Try detector.timeout/ }).click();
  await expect(score(page)).toContainText(", 2 false positives");
});

test("the exercise of the lecture can be solved with the sliders", async ({ page }) => {
  await open(page, "#/explore?scenario=interval-timeout&tab=replay");
  await slide(page, "timeout", 5);
  await expect(answer(page)).toContainText("4.5 s on average");
  await expect(page).toHaveURL(/set=detector.timeout=5s/);
  await expect(page.getByRole("alert")).toHaveCount(0);
});

test("a link to another moment moves the clock", async ({ page }) => {
  await open(page, "#/explore?scenario=game&t=12");
  await expect(page.locator(".time")).toHaveText("12.0 s");
  await open(page, "#/explore?scenario=game&t=50");
  await expect(page.locator(".time")).toHaveText("50.0 s");
});

test("a number can be typed while the time runs", async ({ page }) => {
  await open(page, "#/explore?scenario=gc-pauses&nodes=6");
  await page.getByRole("button", { name: "Play", exact: true }).click();
  const field = page.getByLabel("timeout, as a number");
  await field.selectText();
  await field.pressSequentially("7.5\n", { delay: 100 });
  await expect(page).toHaveURL(/detector.timeout=7.5s/);
});

test("without the truth, only the lanes remain", async ({ page }) => {
  await open(page, "#/explore?scenario=game&t=28");
  await expect(page.locator(".lanes")).toContainText("crashed");
  await page.getByLabel("Show the truth").uncheck();
  await expect(page.locator(".lanes")).not.toContainText("crashed");
  await expect(page.locator(".cluster, .score")).toHaveCount(0);
});

test("Space starts and stops the time", async ({ page }) => {
  await open(page, "#/explore?scenario=game&t=1");
  await expect(score(page)).toBeVisible();
  await page.keyboard.press("Space");
  await expect(page.locator(".time")).toHaveText(/^[2-9]/);
  await page.keyboard.press("Space");
  await expect(page.getByRole("button", { name: "Play", exact: true })).toBeVisible();
});

test("a suggestion of the scenario is a button, and its prose is not in the editor", async ({ page }) => {
  await open(page, "#/explore?scenario=fencing");
  await expect(score(page)).not.toContainText("conflicting writes");
  await expect(page.getByLabel("The scenario as TOML")).not.toContainText("notice");
  await page.getByRole("button", { name: /^actions=/ }).click();
  await expect(score(page)).toContainText("conflicting writes");
});

for (const [settings, picture] of [
  ["scenario=first&nodes=5000", "around their monitor: 5,000"],
  ["scenario=hierarchical", "in regions, below their coordinators: 300"],
  ["scenario=gossip", "talk to each other at random: 200"],
  ["scenario=split-brain", "watch each other: 5"],
]) {
  test(`${settings} shows nodes ${picture}`, async ({ page }) => {
    await open(page, `#/explore?${settings}`);
    await expect(page.getByRole("img", { name: picture })).toBeVisible();
  });
}

for (const scenario of [
  "hierarchical",
  "peers",
  "standby",
  "hierarchical&set=faults.1={kind='crash',nodes='c-europe-0',at='15m',for='5m'}",
]) {
  test(`no lane of ${scenario} calls a node alive without showing its heartbeats`, async ({ page }) => {
    await open(page, `#/explore?scenario=${scenario}`);
    await expect(page.locator(".belief").first()).toBeVisible();
    for (const lane of await page.locator(".lane", { hasText: "alive" }).all()) {
      await expect(lane.locator(".tick")).toHaveAttribute("d", /^M/);
    }
  });
}

test("embed=1 hides the navigation", async ({ page }) => {
  await open(page, "#/explore?scenario=game&embed=1");
  await expect(score(page)).toBeVisible();
  await expect(page.getByRole("navigation", { name: "Screens" })).toHaveCount(0);
});

test("an added fault stays while the text is edited, until that has another fault", async ({ page }) => {
  const text = "cluster.nodes = 5\ntopology.kind = 'swim'\n";
  await open(page, `#/explore?t=5&text=${encodeURIComponent(text)}`);
  await page.getByRole("button", { name: "Crash", exact: true }).click();
  const added = page.getByRole("button", { name: /^Remove --set faults/ });
  await page.getByLabel("The scenario as TOML").fill(`${text}seed = 4`);
  await expect(page.locator(".repeat")).toContainText("seed 4");
  await expect(added).toBeVisible();
  await page.getByLabel("The scenario as TOML").fill(`${text}faults = [{ kind = 'crash', nodes = 'n1', at = '9s' }]`);
  await expect(added).toHaveCount(0);
});

test("a coordinator's lane calls a node dead when the picture does", async ({ page }) => {
  await open(page, "#/explore?scenario=hierarchical");
  await expect(page.getByRole("img", { name: "declared dead" })).toBeVisible();
  await expect(page.locator(".belief.dead").first()).toBeVisible();
  await expect(page.locator(".belief.suspected")).toHaveCount(0);
});

test("an exercise is graded while it is edited, keeps its task, and gives its lesson", async ({ page }) => {
  await open(page, "#/explore?scenario=2-gc-pauses");
  await expect(page.locator(".fresh .grade tr", { hasText: "✗" })).toContainText("false positives per day");
  await page.getByLabel("The scenario as TOML").getByText('"3s"').click();
  for (const key of ["End", "ArrowLeft", "ArrowLeft", "Backspace", "9"]) await page.keyboard.press(key);
  await expect(page.locator(".fresh .grade")).toContainText(/^All goals are met.*Next: 3-flapping$/);
  await expect(page.locator(".notes")).toContainText("You may change");
  await page.locator(".grade").getByRole("link").click();
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("3-flapping");
});

test("an exercise shows its task once", async ({ page }) => {
  await open(page, "#/explore?scenario=2-gc-pauses");
  await expect(page.locator(".notes")).toContainText("You may change");
  await expect(page.getByLabel("The scenario as TOML")).toContainText("try =");
  await expect(page.getByLabel("The scenario as TOML")).not.toContainText("You may change");
});

test("the last change wins, and an edit leaves the lesson and the editor in their places", async ({ page }) => {
  await open(page, "#/explore?scenario=lossy-network&set=detector.timeout=2.5s&set=network.loss=0.1");
  await expect(page.locator(".fresh .setup")).toContainText("after 2.5 s of silence");
  const editor = page.getByLabel("The scenario as TOML");
  const top = () => page.locator(".editor").evaluate((element: HTMLElement) => element.offsetTop);
  await expect(page.locator(".notes")).toBeVisible();
  const topBefore = await top();

  await editor.getByText('"3.5s"').click();
  for (const key of ["End", "ArrowLeft", "ArrowLeft", "Backspace", "9"]) await page.keyboard.press(key);
  await expect(page.locator(".fresh .setup")).toContainText("after 3.9 s of silence");
  await expect(page.locator(".changes button")).toHaveText(["--set network.loss=0.1 ×"]);
  await expect(page.locator(".notes")).toContainText("three heartbeats in a row");
  expect(await top()).toBe(topBefore);

  await page.getByRole("slider", { name: "timeout" }).fill("5");
  await expect(page.locator(".fresh .setup")).toContainText("after 5 s of silence");
});

test("an edit takes back the setting of a real system, and leaves the other changes", async ({ page }) => {
  await open(page, "#/explore?scenario=zookeeper-session&set=sessionTimeout=10000&set=network.loss=0.01&nodes=7");
  await expect(page.locator(".fresh .setup")).toContainText("after 10 s of silence");

  await page.getByLabel("The scenario as TOML").getByText('"30s"').first().click();
  for (const key of ["Home", ...Array(12).fill("ArrowRight"), "Backspace", "2"]) await page.keyboard.press(key);
  await expect(page.locator(".fresh .setup")).toContainText("after 20 s of silence");
  await expect(page.locator(".changes button")).toHaveText(["--set network.loss=0.01 ×", "--nodes 7 ×"]);
});

test("a change that does not fit the chosen case shows its error on the first screen", async ({ page }) => {
  await open(page, "#/explore?scenario=phi-adapts&case=varying, phi");
  await resize(page, { width: 1366, height: 768 });
  await page.getByRole("button", { name: "detector.timeout=3s" }).click();
  await expect(page.getByRole("alert")).toContainText("is not a key of detector kind");
  await expect(page.getByRole("alert")).toBeInViewport();

  await page.getByRole("button", { name: "steady, fixed timeout" }).click();
  await expect(page.locator(".fresh .setup")).toContainText("after 3 s of silence");
});

test("a laptop shows the answer to Why?", async ({ page }) => {
  await open(page, "#/explore?scenario=split-brain");
  await resize(page, { width: 1366, height: 768 });
  await page
    .getByRole("button", { name: /^Why was/ })
    .first()
    .click();
  await expect(page.locator(".why b").first()).toBeInViewport({ ratio: 1 });
});

test("a phone shows the text of a lesson before its pictures", async ({ page }) => {
  await open(page, "#/explore?scenario=split-brain");
  await resize(page, { width: 390, height: 844 });
  await page.getByText("What to notice").click();
  await expect(page.locator(".notes").getByText("Without a quorum")).toBeInViewport({ ratio: 1 });
});

test("an exercise only has sliders for the keys of its task", async ({ page }) => {
  await open(page, "#/explore?scenario=3-flapping");
  await expect(page.locator(".notes")).toContainText("You may change detector.timeout");
  await expect(page.getByRole("slider", { name: "timeout" })).toBeVisible();
  await expect(page.getByRole("slider", { name: /interval|packet loss/ })).toHaveCount(0);
});

/** An exercise has its goals in the place of a headline. */
const ANSWER_OR_GOALS = ".fresh :is(.answer, .grade table)";

for (const scenario of ["lossy-network", "split-brain", "1-packet-loss", "3-flapping"]) {
  test(`a laptop shows Play and the sliders of ${scenario} without scrolling`, async ({ page }) => {
    await open(page, `#/explore?scenario=${scenario}`);
    // A screen of 768 pixels, less the bars of the browser.
    await resize(page, { width: 1366, height: 650 });
    await expect(page.locator(ANSWER_OR_GOALS)).toBeVisible();
    await expect(page.getByRole("button", { name: "Play", exact: true })).toBeInViewport();
    await expect(page.getByRole("slider").last()).toBeInViewport();
  });
}

for (const scenario of ["split-brain", "1-packet-loss"]) {
  test(`a laptop shows the text and the replay of ${scenario} without scrolling`, async ({ page }) => {
    await open(page, `#/explore?scenario=${scenario}`);
    await resize(page, { width: 1366, height: 768 });
    await expect(page.locator(ANSWER_OR_GOALS)).toBeVisible();
    await expect(page.locator(".notes")).toBeInViewport({ ratio: 1 });
    await expect(page.locator(".cluster")).toBeInViewport({ ratio: 0.9 });
  });
}

test("a lesson has a switch for its cases, and the link keeps the choice", async ({ page }) => {
  await open(page, "#/explore?scenario=split-brain");
  await expect(page.getByRole("button", { name: "no quorum" })).toHaveAttribute("aria-pressed", "true");
  await expect(answer(page)).toContainText("5 times");
  await page.getByRole("button", { name: "quorum of 3" }).click();
  await expect(answer(page)).toContainText("2 times");
  await page.reload();
  await expect(answer(page)).toContainText("2 times");
});

for (const [scenario, suggestion, name] of [
  ["split-brain", "topology.quorum=2", "quorum of 3"],
  ["fencing", "actions=", "with fencing"],
  ["github-2018", "detector.timeout=45s", "what happened"],
]) {
  test(`in ${scenario}, the button of a case takes back a suggestion that overrules it`, async ({ page }) => {
    await open(page, `#/explore?scenario=${scenario}&case=${name}`);
    const button = page.getByRole("button", { name, exact: true });
    await expect(button).toHaveAttribute("aria-pressed", "true");
    const answerOfCase = await answer(page).innerText();

    await page.locator(".notes button", { hasText: suggestion }).click();
    await expect(answer(page)).not.toHaveText(answerOfCase, { useInnerText: true });
    await expect(page.locator(".cases [aria-pressed=true]")).toHaveCount(0);

    await button.click();
    await expect(button).toHaveAttribute("aria-pressed", "true");
    await expect(answer(page)).toHaveText(answerOfCase, { useInnerText: true });
  });
}

test("no button of a built-in scenario gives an error", async ({ page }) => {
  test.slow();
  await open(page, "#/explore");
  const list = page.getByRole("navigation", { name: "Scenarios" }).locator("li b");
  await expect(list.first()).toBeVisible();
  const checked = page.locator(".explore[aria-busy=false]");
  for (const name of await list.allTextContents()) {
    await open(page, `#/explore?scenario=${name}&tab=report`);
    await expect(checked.locator("[aria-current=page] b")).toHaveText(name);
    await expect(page.locator(".notes")).toBeAttached();
    for (const button of await page.locator(".notes button").all()) {
      const settings = await button.textContent();
      await button.dispatchEvent("click");
      await expect(checked.locator(".changes")).toBeVisible();
      expect.soft(await page.getByRole("alert").allTextContents(), `${name}: ${settings}`).toEqual([]);
    }
  }
});

test("the sliders of a real system begin at its settings, in its own units", async ({ page }) => {
  await open(page, "#/explore?scenario=kafka-consumer&nodes=3&set=session.timeout.ms=30s");
  await expect(page.getByLabel("heartbeat.interval.ms, as a number")).toHaveValue("3000");
  await expect(page.getByLabel("session.timeout.ms, as a number")).toHaveValue("30000");
});

test("a pause leaves the picture, even if the clock has stopped in its last moment", async ({ page }) => {
  await open(page, "#/explore?scenario=game&set=detector.timeout=9s&t=10");
  await expect(page.getByRole("img", { name: "n1: paused" })).toBeVisible();
  await slide(page, "Time", 12);
  await expect(page.getByRole("img", { name: "All are up" })).toBeVisible();
});

for (const scenario of ["scenario=game", "text=cluster.nodes=5%0Atopology.kind='swim'"]) {
  test(`the first of two faults that were added to ${scenario} can be removed`, async ({ page }) => {
    await page.emulateMedia({ reducedMotion: "reduce" });
    await open(page, `#/explore?${scenario}&t=5`);
    for (const name of ["Crash", "Pause"]) await page.getByRole("button", { name, exact: true }).click();
    await page.getByRole("button", { name: /^Remove --set faults.*crash/ }).click();
    await expect(page.getByRole("img", { name: "n0: paused" })).toBeVisible();
  });
}

for (const name of ["Remove --set duration=1h", "detector.timeout=12s"]) {
  test(`the button "${name}" shortens the run, so the replay chooses its part again`, async ({ page }) => {
    await open(page, "#/explore?scenario=game&set=duration=1h&window=600,700");
    await expect(score(page)).toContainText("In the whole run:");
    await page.getByRole("button", { name }).click();
    await expect(score(page)).toContainText("This run:");
  });
}
