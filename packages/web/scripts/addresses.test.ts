import { expect, test } from "vitest";
import { webAddressOf } from "./addresses";

test.each([
  ["https://example.org/team/hbsim.git", "https://example.org/team/hbsim"],
  ["https://name:secret@example.org/team/hbsim", "https://example.org/team/hbsim"],
  ["git@example.org:team/hbsim.git", "https://example.org/team/hbsim"],
  ["ssh://git@example.org:2222/team/hbsim.git", "https://example.org/team/hbsim"],
  ["/home/someone/hbsim", ""],
  ["../hbsim.git", ""],
  ["", ""],
])("the remote %s has the address %j", (remote, address) => {
  expect(webAddressOf(remote)).toBe(address);
});
