// A lesson: predict, try, explain.

import { useState } from "preact/hooks";
import { formatDuration } from "report-charts";
import { useBuiltIn } from "../engine/hooks";
import { assignment, changedScenario, type Link, type LinkProps, writeLink } from "../link";
import { keyOf } from "../parts/controls";
import { withAttachedUnits } from "../parts/report";
import { isAddedFault } from "../picture/faults";
import { Picture } from "../picture/picture";
import { Statistics } from "./charts";
import { Game, type Score } from "./game";
import { LESSONS, type Lesson, type Stage } from "./lessons";

const SKIPPED = "skip";

/** The link to a stage of a lesson, both counted from 0. A class keeps its seed. */
function linkTo({ seed, embed }: Link, lesson: number, stage = 0, guess = ""): string {
  const numbers = { lesson: String(lesson + 1), stage: stage ? String(stage + 1) : "" };
  return writeLink({ screen: "learn", ...numbers, seed, embed, guess });
}

export function Learn({ link, change }: LinkProps) {
  const lesson = LESSONS[Number(link.lesson) - 1] ?? LESSONS[0];
  const stage = lesson.stages[Number(link.stage) - 1] ?? lesson.stages[0];
  const number = LESSONS.indexOf(lesson);
  return (
    <>
      <div class="title">
        <h1>{lesson.title}</h1>
        {!link.embed && (
          <nav class="pager" aria-label="Lessons">
            {LESSONS.map(({ title }, index) => (
              <a
                href={linkTo(link, index)}
                title={title}
                aria-label={`Lesson ${index + 1}: ${title}`}
                aria-current={index === number && "page"}
              >
                {index + 1}
              </a>
            ))}
          </nav>
        )}
      </div>
      <StageView key={`${number} ${stage.name}`} {...{ lesson, stage, number, link, change }} />
    </>
  );
}

interface StageProps extends LinkProps {
  lesson: Lesson;
  stage: Stage;
  number: number;
}

function StageView({ lesson, stage, number, ...props }: StageProps) {
  // A new link gets the starting settings. A link with a time is not new: the visitor has removed its settings.
  const link = { ...props.link, set: props.link.set.length || props.link.t ? props.link.set : (stage.start ?? []) };
  const change = (changes: Partial<Link>) => props.change({ set: link.set, ...changes });
  const builtIn = useBuiltIn(stage.scenario).fresh;
  const [score, setScore] = useState<Score>();
  const [results, setResults] = useState("");
  if (!builtIn) return null;

  const single = builtIn.text.includes("\n[sweep]") ? ["sweep={}"] : [];
  const small = changedScenario(builtIn, link, [...single, ...stage.small, ...link.set]);
  if (!lesson.guess && !link.guess) {
    const end = (score?: Score) => {
      setScore(score);
      change({ guess: SKIPPED });
    };
    return (
      <>
        <p class="question">{withAttachedUnits(lesson.question)}</p>
        <Game scenario={changedScenario(builtIn, { ...link, nodes: "" }, [])} onEnd={end} />
      </>
    );
  }

  // The faults of the small picture say nothing about the full scenario.
  const keys = stage.controls.map(keyOf).filter((key) => !key.startsWith("faults"));
  const shared = link.set.filter((setting) => !isAddedFault(setting) && keys.includes(assignment(setting).key));
  const next = LESSONS[number + 1];
  return (
    <>
      {lesson.guess ? <Guess {...{ lesson, link, change }} /> : <GameResult score={score} again={linkTo(link, 0)} />}
      {lesson.stages.length > 1 && (
        <nav class="tabs" aria-label="Parts of the lesson">
          {lesson.stages.map((other, index) => (
            <a href={linkTo(link, number, index, link.guess)} aria-current={other === stage && "page"}>
              {other.name}
            </a>
          ))}
        </nav>
      )}
      {/* A task could give the answer away. */}
      <ul class="tasks" style={{ visibility: link.guess ? "visible" : "hidden" }}>
        {stage.tasks.map(({ text, doneBy }) => {
          const isDone = doneBy.test([...link.set, results].join("\n"));
          return (
            <li class={isDone ? "done" : ""}>
              <span role="img" aria-label={isDone ? "done" : "to do"} />
              {text}
            </li>
          );
        })}
      </ul>
      <Picture
        scenario={small}
        controls={stage.controls}
        view={stage.view}
        link={link}
        change={change}
        onResults={setResults}
      />
      {link.guess && (
        <div class="explanation">
          <section>
            <h2>What it shows</h2>
            <p>{withAttachedUnits(lesson.explanation)}</p>
            {link.seed && <p class="note">These numbers are for seed 1. Your seed gives slightly different ones.</p>}
            {!link.embed && (
              <a class="button primary" href={next ? linkTo(link, number + 1) : writeLink({ screen: "tune" })}>
                {next ? `Next: ${next.title}` : "Tune a real system"}
              </a>
            )}
          </section>
          <section>
            <Statistics stage={stage} scenario={changedScenario(builtIn, link, [...single, ...shared])} score={score} />
          </section>
        </div>
      )}
    </>
  );
}

function Guess({ lesson, link, change }: LinkProps & { lesson: Lesson }) {
  const { options = [], right = 0 } = lesson.guess ?? {};
  const guessed = options[Number(link.guess) - 1];
  const verdict = guessed === options[right] ? "Right:" : `${guessed ? `Not “${guessed}”. ` : ""}The answer:`;
  return (
    <div class="question">
      <p>{withAttachedUnits(lesson.question)}</p>
      <div class="row" aria-live="polite">
        {link.guess ? (
          <span>
            {verdict} <b>{options[right]}.</b> Try it here, then read why below.
          </span>
        ) : (
          <>
            {options.map((option, index) => (
              <button type="button" onClick={() => change({ guess: String(index + 1) })}>
                {option}
              </button>
            ))}
            <button type="button" class="quiet" onClick={() => change({ guess: SKIPPED })}>
              Skip
            </button>
          </>
        )}
      </div>
    </div>
  );
}

function GameResult({ score, again }: { score?: Score; again: string }) {
  const times = score?.detections.map((seconds) => formatDuration(seconds, 2)).join(" and ");
  return (
    <p class="question">
      {score && (
        <b>
          {times ? `You found a crash after ${times}. ` : ""}
          {score.missedCrashes ? `Crashes that you missed: ${score.missedCrashes}. ` : ""}
          Living nodes that you declared dead: {score.falsePositives}.{" "}
        </b>
      )}
      Here is the whole minute with the truth. A timeout now decides instead of you. <a href={again}>Play the game</a>
    </p>
  );
}
