import { expect, test } from "vitest";
import { isEdited } from "./edits";

const values = (numbers: Record<string, number>, session = 45000) => ({
  numbers: { "detector.timeout": 3, "network.connect_timeout": 1, ...numbers },
  parameters: [{ name: "session.timeout.ms", role: null, value: session, step: 1, text: "" }],
});

test.each([
  ["detector.timeout", values({ "detector.timeout": 10 }), true],
  ["timeout", values({ "detector.timeout": 10 }), true],
  ["timeout", values({ "network.connect_timeout": 2 }), false],
  ["network.loss", values({ "network.loss": 0.1 }), true],
  ["network.loss", values({ "detector.timeout": 10 }), false],
  ["session.timeout.ms", values({}, 9000), true],
  ["session.timeout.ms", values({ "network.loss": 0.1 }), false],
])("whether %s has another value in %j", (key, after, expected) => {
  expect(isEdited(key, values({}), after)).toBe(expected);
});
