// The frame of the page: the navigation, the address, and one of the three screens.

import "../../../crates/report/src/page.css";
import "./style.css";
import "./parts/marks.css";
import "./essay/essay.css";
import { documents, repository } from "addresses";
import { render } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { quick } from "./engine/engine";
import { useAnswer } from "./engine/hooks";
import type { Description } from "./engine/types";
import { Learn } from "./essay/essay";
import { FIGURES } from "./essay/figures";
import { Explore } from "./explore/explore";
import { type Link, readLink, SCREENS, type Screen, writeLink } from "./link";
import { CopyButton } from "./parts/buttons";
import { Patterns } from "./picture/patterns";
import { startLink } from "./start";
import { Tune } from "./tune/tune";

const VIEWS = {
  learn: { name: "Learn", View: Learn },
  tune: { name: "Tune", View: Tune },
  explore: { name: "Explore", View: Explore },
};

/** Browsers limit how often the address may change. */
const ADDRESS_DELAY_MS = 200;

interface State {
  link: Link;
  /** Why the last link could not be opened. */
  damage?: string;
}

/** A damaged link leaves the page as it is. */
function open(hash: string, before: Link): State {
  try {
    return { link: readLink(hash) };
  } catch (error) {
    return { link: before, damage: (error as Error).message };
  }
}

/** The question also starts the engine. That would slow down the first picture, which does not need it. */
const ENGINE_DELAY_MS = 600;

function useEngineRevision(): string {
  const [isDue, setDue] = useState(false);
  useEffect(() => void setTimeout(() => setDue(true), ENGINE_DELAY_MS), []);
  const scenario = { name: "any", text: "cluster.nodes = 2\ntopology.kind = 'swim'", set: [] };
  return String(useAnswer<Description>(quick, isDue ? { describe: { scenario } } : null).fresh?.data.engine ?? "");
}

function Page() {
  const [{ link, damage }, setState] = useState(() => open(location.hash || startLink, readLink("")));
  const revision = useEngineRevision();
  const lastLinks = useRef<Partial<Record<Screen, Link>>>({});
  lastLinks.current[link.screen] = link;

  /** The address that the page has last read or written. */
  const knownHash = useRef(location.hash);
  // A plain effect would miss a link that is followed before the first paint.
  useLayoutEffect(() => {
    const follow = ({ newURL }: HashChangeEvent) => {
      const { hash } = new URL(newURL);
      knownHash.current = hash;
      setState(({ link }) => open(hash, link));
    };
    addEventListener("hashchange", follow);
    return () => removeEventListener("hashchange", follow);
  }, []);

  const hash = writeLink({ ...link, engine: link.engine || revision });
  // A plain effect only runs after the next paint. A click before that would write the previous address.
  useLayoutEffect(() => {
    const write = () => {
      clearTimeout(timer);
      // The visitor has followed a link, of which the page has not heard yet.
      if (location.hash !== knownHash.current) return;
      history.replaceState(null, "", hash);
      knownHash.current = location.hash;
    };
    const timer = setTimeout(write, ADDRESS_DELAY_MS);
    // The button Back must find the latest edit, even if a link is followed at once.
    addEventListener("click", write, { capture: true, once: true });
    return () => {
      clearTimeout(timer);
      removeEventListener("click", write, { capture: true });
    };
  }, [hash]);

  const { View } = VIEWS[link.screen];
  const isAlone = Boolean(link.embed) || (link.screen === "learn" && FIGURES.some(({ name }) => name === link.figure));
  // Another screen begins at its top. Only the essay knows better where its reader was.
  useLayoutEffect(() => {
    if (link.screen !== "learn" || link.figure) scrollTo(0, 0);
  }, [link.screen, link.figure]);
  const change = (changes: Partial<Link>) => setState(({ link }) => ({ link: { ...link, ...changes } }));
  return (
    <div class={link.screen === "learn" ? "page learn" : "page"}>
      {!isAlone && (
        <header class="top">
          <b>hbsim</b>
          <nav aria-label="Screens">
            {SCREENS.map((screen) => (
              <a
                key={screen}
                href={writeLink(lastLinks.current[screen] ?? { screen })}
                aria-current={screen === link.screen && "page"}
              >
                {VIEWS[screen].name}
              </a>
            ))}
            {documents && <a href={documents}>Documents</a>}
          </nav>
          <CopyButton label="Copy link" text={new URL(hash, location.href).href} />
        </header>
      )}
      <main>
        {damage && (
          <p class="failure" role="alert">
            This link cannot be opened: {damage}. Ask for the whole link again.
          </p>
        )}
        {link.engine && revision && link.engine !== revision && (
          <p class="warning">
            This link was made with engine revision {link.engine}, and this page has {revision}. The numbers can differ.
          </p>
        )}
        <View link={link} change={change} />
      </main>
      <Patterns />
      {!isAlone && (
        <footer>
          Everything runs in your browser. Nothing is sent. {repository && <a href={repository}>The source of hbsim</a>}
        </footer>
      )}
    </div>
  );
}

// The page has shown the essay without this script until now.
const root = document.getElementById("page") as HTMLElement;
root.replaceChildren();
render(<Page />, root);
