// The usual checks try a fixed part of the cases. `.ci/all --exhaustive` sets HBSIM_SLICE=all, and tries all of them.

export const IS_EXHAUSTIVE = process.env.HBSIM_SLICE === "all";

/** Cases that take too long for the usual checks. */
export const ifExhaustive = <Case>(...cases: Case[]): Case[] => (IS_EXHAUSTIVE ? cases : []);

/** The end of a link to Tune, and the same as an option. A small cluster makes a search several times shorter. */
export const FEW_NODES = IS_EXHAUSTIVE ? { link: "", option: "" } : { link: "&nodes=3", option: "--nodes 3" };
