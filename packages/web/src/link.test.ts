import { expect, test } from "vitest";
import { readLink, withValue, writeLink } from "./link";

test("a link repeats the state", () => {
  const link = {
    ...readLink("#/explore"),
    text: 'name = "größe & <b>"\n',
    set: ["detector.timeout=4s", 'faults.1={kind="crash",nodes="n2",at="3s"}'],
    seed: "7",
  };
  expect(readLink(writeLink(link))).toEqual(link);
});

test("a link can be written by hand", () => {
  const hash = "#/explore?scenario=gc-pauses&seed=7&t=181&set=detector.timeout=4s";
  expect(readLink(hash)).toMatchObject({ scenario: "gc-pauses", set: ["detector.timeout=4s"], t: "181" });
  expect(writeLink(readLink(hash))).toBe(hash);
});

test.each([{ nodes: "5.0" }, { nodes: "1e3" }, { detect: "1E2" }])("a link with the typed %j opens", (typed) => {
  expect(readLink(writeLink({ screen: "tune", ...typed }))).toMatchObject(typed);
});

test("an empty text is not the same as none", () => {
  expect(readLink(writeLink({ screen: "explore", text: "" })).text).toBe("");
  expect(readLink("#/explore").text).toBeNull();
});

const whole = writeLink({ screen: "explore", text: "cluster.nodes = 5\ntopology.kind = 'swim'" });
test.each([
  ["#/nowhere", 'there is no screen "nowhere"'],
  ["#/learn?seed=-1", '"seed" is not a number'],
  ["#/explore?toml=%%%", "cut off or changed"],
  [whole.slice(0, -12), "cut off or changed"],
  [writeLink({ screen: "explore", text: "#".repeat(5_000_000) }), "too large"],
])("damaged link %#", (hash, reason) => {
  expect(() => readLink(hash)).toThrow(reason);
});

test("a slider replaces its own setting and keeps the others", () => {
  expect(withValue(["a=1", "b=2"], "a", "3")).toEqual(["b=2", "a=3"]);
});
