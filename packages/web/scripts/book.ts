// Collects the documents for mdBook in generated/book. They stay where they are in the repository, so that their links
// also work there.

import { cpSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { repositoryAddress } from "./addresses";

const [PROJECT, BOOK] = ["../..", "generated/book"];
const LINK = /\[([^\]]*)\]\(([^)#:\s]+)(#[^)]*)?\)/g;
const PICTURE = /<(?:img src|source [^>]*srcset)="([^":]+)"/g;
/** book/tables.css fits these to a phone. */
const TABLE_OF_MEANINGS = /^\|.*\| meaning \|.*\n(?:\|.*\n)+/gm;
/** Other files than these would be downloaded by a browser, instead of shown. */
const IS_PICTURE = /\.(png|gif|svg)$/;

const summary = readFileSync("book/SUMMARY.md", "utf8");
const pages = [...summary.matchAll(/\]\((.+\.md)\)/g)].map(([, page = ""]) => page);
const repository = repositoryAddress();

const copy = (file: string) => cpSync(join(PROJECT, file), join(BOOK, file));

/** A link to a source file leads to the repository. If that has no address, the book gets a copy of the file. */
function followLinks(page: string, text: string): string {
  for (const [, picture = ""] of text.matchAll(PICTURE)) copy(join(dirname(page), picture));
  return text.replace(LINK, (link, label: string, target: string) => {
    const file = join(dirname(page), target);
    const found = statSync(join(PROJECT, file), { throwIfNoEntry: false });
    // What is not found is code that only looks like a link.
    if (!found || pages.includes(file)) return link;
    if (repository && !IS_PICTURE.test(file)) return `[${label}](${repository}/tree/HEAD/${file})`;
    if (found.isDirectory() || file.endsWith(".md")) return label;
    copy(file);
    return link;
  });
}

function linksToPlayground(page: string): string {
  const playground = relative(dirname(join("documents", page)), "index.html");
  const screens = { "The essay": "learn", Tune: "tune", Explore: "explore" };
  const links = Object.entries(screens).map(([name, screen]) => `<a href="${playground}#/${screen}">${name}</a>`);
  return `<p style="text-align: right">${links.join(" · ")}</p>\n\n`;
}

for (const page of pages) {
  const text = followLinks(page, readFileSync(join(PROJECT, page), "utf8"));
  mkdirSync(dirname(join(BOOK, page)), { recursive: true });
  writeFileSync(
    join(BOOK, page),
    linksToPlayground(page) + text.replace(TABLE_OF_MEANINGS, '<div class="reference">\n\n$&\n</div>\n'),
  );
}
writeFileSync(join(BOOK, "SUMMARY.md"), summary);
