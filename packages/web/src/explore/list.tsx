// The searchable list of all built-in scenarios.

import { useEffect, useRef, useState } from "preact/hooks";
import { quick } from "../engine/engine";
import { useAnswer } from "../engine/hooks";
import type { BuiltIn } from "../engine/types";
import { type Link, writeLink } from "../link";

/** The visitor's latest text. It stays in the list after another scenario was chosen. */
let lastEdit: Link | undefined;

export function List({ link, current }: { link: Link; current: string }) {
  if (link.text !== null) lastEdit = link;
  const [search, setSearch] = useState("");
  const all = useAnswer<BuiltIn[]>(quick, "list_built_in").fresh?.data ?? [];
  const words = search.toLowerCase().split(" ");
  const found = all.filter(({ name, heading, about }) =>
    words.every((word) => `${name} ${heading} ${about}`.toLowerCase().includes(word)),
  );
  const list = useRef<HTMLUListElement>(null);
  const isLoaded = all.length > 0;
  useEffect(() => {
    const entry = isLoaded && list.current?.querySelector<HTMLElement>("[aria-current=page]");
    if (entry) list.current?.scrollTo({ top: entry.offsetTop - list.current.clientHeight / 3 });
  }, [isLoaded]);
  return (
    <nav class="scenarios" aria-label="Scenarios">
      <input
        type="search"
        aria-label="Search the scenarios"
        placeholder={`Search ${all.length || "the"} scenarios`}
        onInput={(event) => setSearch(event.currentTarget.value)}
      />
      <ul ref={list}>
        {found.map(({ name, heading, about }, index) => (
          <li key={name}>
            {heading !== found[index - 1]?.heading && <div class="group">{heading}</div>}
            <a
              href={writeLink({ screen: "explore", scenario: name, embed: link.embed })}
              aria-current={name === current && "page"}
            >
              <b>{name}</b> {about}
            </a>
          </li>
        ))}
        {isLoaded && found.length === 0 && <li class="note">No scenario has these words.</li>}
      </ul>
      {lastEdit && link.text === null && (
        <a href={writeLink(lastEdit)}>
          <b>Back to your edited scenario</b>
        </a>
      )}
    </nav>
  );
}
