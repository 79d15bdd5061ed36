// The addresses of the repository and of its published site. They come from where the build runs, or are empty.

import { spawnSync } from "node:child_process";

/** The web address of a Git remote, without any name or password in it. A folder has none. */
export function webAddressOf(remote: string): string {
  const [, host, path] =
    /^(?:(?:https|ssh):\/\/)?(?:[^@/]+@)?([\w-]+(?:\.[\w-]+)+)(?::\d+(?=\/))?[:/]([\w./-]+?)(?:\.git)?\/?$/.exec(
      remote,
    ) ?? [];
  return host ? `https://${host}/${path}` : "";
}

export function repositoryAddress(): string {
  return webAddressOf(spawnSync("git", ["remote", "get-url", "origin"], { encoding: "utf8" }).stdout?.trim() ?? "");
}

/** The workflow that publishes the site sets it. It ends with a slash. */
export function siteAddress(): string {
  return process.env.HBSIM_SITE?.replace(/\/?$/, "/").replace(/^\/$/, "") ?? "";
}
