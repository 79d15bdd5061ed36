import { expect, test } from "vitest";
import { LESSONS } from "./lessons";

test.each(LESSONS)("$title has at most 150 words and three controls", ({ question, guess, stages, explanation }) => {
  const tasks = stages.flatMap((stage) => stage.tasks.map((task) => task.text));
  const words = [question, ...(guess?.options ?? []), ...tasks, explanation].join(" ").split(" ");
  expect(words.length).toBeLessThanOrEqual(150);
  for (const stage of stages) expect(stage.controls.length).toBeLessThanOrEqual(3);
});

test.each(LESSONS)("no task of $title is done at the start", ({ stages }) => {
  for (const { tasks, start = [] } of stages) {
    expect(tasks.filter((task) => task.doneBy.test(start.join("\n")))).toEqual([]);
  }
});
