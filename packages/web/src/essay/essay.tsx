// The essay, or one of its figures as a slide. The text is plain HTML, which the build has put into the page.

import { render } from "preact";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { type LinkProps, writeLink } from "../link";
import { useTitle } from "../parts/screen";
import { type Figure, valuesOf } from "./figure";
import { FIGURES } from "./figures";
import { FigureView, settingsOf } from "./view";

const article = document.querySelector("article") as HTMLElement;
const elementOf = ({ name }: Figure) => article.querySelector(`[data-figure="${name}"]`) as HTMLElement;
const firstSentences = new Map(FIGURES.map((figure) => [figure, elementOf(figure).textContent]));
for (const figure of FIGURES) elementOf(figure).replaceChildren();

/** A reader who returns from another screen goes on from here. */
let lastPosition = 0;

/** The keys of a presenter, with their steps. */
const KEYS: Record<string, number | undefined> = { ArrowLeft: -1, PageUp: -1, ArrowRight: 1, PageDown: 1 };

export function Learn({ link, change }: LinkProps) {
  const figure = FIGURES.find(({ name }) => name === link.figure);
  return figure ? <Slide key={figure.name} {...{ figure, link, change }} /> : <Essay {...{ link, change }} />;
}

function InEssay({ figure, seed }: { figure: Figure; seed: string }) {
  const [values, setValues] = useState(() => valuesOf(figure));
  return (
    <FigureView
      {...{ figure, values, seed }}
      onChange={setValues}
      isSlide={false}
      firstSentence={firstSentences.get(figure)}
    />
  );
}

function Essay({ link: { seed, at, figure: unknown } }: LinkProps) {
  const ref = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    ref.current?.append(article);
    for (const figure of FIGURES) render(<InEssay figure={figure} seed={seed} />, elementOf(figure));
    const wanted = FIGURES.find(({ name }) => name === at);
    if (wanted) elementOf(wanted).scrollIntoView({ block: "center" });
    else if (lastPosition) scrollTo(0, lastPosition);
    const remember = () => {
      lastPosition = scrollY;
    };
    addEventListener("scroll", remember);
    return () => removeEventListener("scroll", remember);
  }, [seed, at]);
  return (
    <>
      {unknown && (
        <p class="failure" role="alert">
          There is no figure “{unknown.slice(0, 40)}”. Below each figure, “Show alone” leads to its address.
        </p>
      )}
      <div ref={ref} />
    </>
  );
}

function Slide({ figure, link, change }: LinkProps & { figure: Figure }) {
  const { seed, embed } = link;
  useTitle(figure.question);
  const isAsking = Boolean(figure.given) && !link.answer;
  const toggleAnswer = () => change({ answer: isAsking ? "1" : "" });
  const position = FIGURES.indexOf(figure);
  const linkTo = (step: number) => {
    const name = FIGURES[position + step]?.name;
    return name && writeLink({ screen: "learn", figure: name, seed, embed });
  };
  // A later effect would miss a key that is pressed as soon as the slide appears.
  useLayoutEffect(() => {
    const turn = (event: KeyboardEvent) => {
      // A button needs Space itself. A presenter has no Space, so its first press shows the answer.
      const isSpace = event.key === " " && !(event.target as Element).closest("button, summary");
      if ((isSpace && figure.given) || (event.key === "PageDown" && isAsking)) {
        event.preventDefault();
        return toggleAnswer();
      }

      // Controls need the arrows themselves, and the browser uses them with Alt.
      const isTaken = event.key.startsWith("Arrow") && event.target instanceof HTMLInputElement;
      const step = KEYS[event.key];
      const address = step && !isTaken && !event.altKey && !event.metaKey && linkTo(step);
      if (!address) return;
      event.preventDefault();
      location.hash = address;
    };
    // After a click with the mouse, Space must not press that button again.
    const release = ({ detail, target }: MouseEvent) => detail > 0 && (target as Element).closest("button")?.blur();
    addEventListener("keydown", turn);
    addEventListener("click", release);
    return () => {
      removeEventListener("keydown", turn);
      removeEventListener("click", release);
    };
  });
  const values = useMemo(() => valuesOf(figure, link.set), [figure, link.set]);
  const [previous, next] = [linkTo(-1), linkTo(1)];
  return (
    <div class="slide">
      <h1>{figure.question}</h1>
      <figure data-figure={figure.name}>
        <FigureView
          {...{ figure, values, seed, isAsking }}
          onChange={(values) => change({ set: settingsOf(figure, values) })}
          isSlide
        />
      </figure>
      {figure.given && (
        <button type="button" class={`reveal ${isAsking ? "primary" : ""}`} onClick={toggleAnswer}>
          {isAsking ? "Show the answer" : "Ask again"} (Space)
        </button>
      )}
      {!embed && (
        <nav aria-label="Figures">
          <a href={writeLink({ screen: "learn", at: figure.name, seed })}>To the essay</a>
          {previous && <a href={previous}>← Back</a>}
          <span>
            {position + 1} of {FIGURES.length}
          </span>
          {next && <a href={next}>Next →</a>}
        </nav>
      )}
    </div>
  );
}
