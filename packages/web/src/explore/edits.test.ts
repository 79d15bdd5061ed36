import { expect, test } from "vitest";
import { isEdited } from "./edits";

const TEXT = `[detector]
timeout = "3s"

[network]
latency = "1ms"

[[parameters]]
name = "session.timeout.ms"
default = 45000
`;

test.each([
  ["detector.timeout", '"3s"', '"10s"', true],
  ["detector.timeout", 'timeout = "3s"', "", true],
  ["detector.timeout", '"1ms"', '"2ms"', false],
  ["network.loss", '"1ms"', '"1ms"\nloss = 0.1', true],
  ["network.loss", '"3s"', '"10s"', false],
  ["session.timeout.ms", "45000", "9000", true],
])("%s after %j has become %j", (key, old, typed, expected) => {
  expect(isEdited(key, TEXT, TEXT.replace(old, typed))).toBe(expected);
});
