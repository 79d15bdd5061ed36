// Shows the parts of a report, as the HTML reports do.

import { usePicture } from "../engine/hooks";
import type { Block, Chart, Report, Table } from "../engine/types";
import { writeLink } from "../link";
import { Code, DownloadButton } from "./buttons";
import { useSize } from "./screen";
import { withAttachedUnits } from "./words";

export function ChartView({ chart, canSave }: { chart: Chart; canSave?: boolean }) {
  const [ref, { width }] = useSize<HTMLDivElement>();
  // The style of a slide enlarges its chart, which must then be lower.
  const frameHeight = ref.current && getComputedStyle(ref.current).getPropertyValue("--frame-height");
  const picture = usePicture(chart, width, Number(frameHeight) || undefined);
  const name = `${chart.title.toLowerCase().replace(/\W+/g, "-")}.svg`;
  return (
    <figure class="chart" aria-busy={picture.isBusy}>
      <figcaption>{chart.title}</figcaption>
      <div
        ref={ref}
        class="canvas"
        role="img"
        aria-label={chart.summary}
        // The engine escapes every text in a chart.
        dangerouslySetInnerHTML={{ __html: picture.latest?.element ?? "" }}
      />
      {canSave && <DownloadButton name={name} label="Save as SVG" text={picture.fresh?.file} />}
    </figure>
  );
}

const GOAL_MARKS: Record<string, string | undefined> = { "✓": "met", "✗": "missed", "?": "missed" };

function TableView({ table: { columns, rows } }: { table: Table }) {
  const classes = columns.map((column) => (column.is_numeric ? "" : "text"));
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: what can be scrolled must be reachable with the keyboard
    <div class="table" tabIndex={0}>
      <table>
        <thead>
          <tr>{columns.map(({ name }, index) => (name ? <th class={classes[index]}>{name}</th> : <td />))}</tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <tr>
              {row.map((cell, index) => (
                <td class={GOAL_MARKS[cell] ?? classes[index]}>{cell}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function BlockView({ block }: { block: Block }) {
  switch (block.kind) {
    case "paragraph":
    case "note":
      return <p class={block.kind}>{block.content}</p>;
    case "code":
      return <Code text={block.content} />;
    case "lines":
      return <pre>{block.content}</pre>;
    case "next-step": {
      const { text, scenario } = block.content;
      if (!scenario) return null;
      return (
        <p>
          {text} <a href={writeLink({ screen: "explore", scenario })}>{scenario}</a>
        </p>
      );
    }
    case "table":
      return <TableView table={block.content} />;
    case "chart":
      return <ChartView chart={block.content} canSave />;
    case "facts":
      return <dl class="facts">{block.content.map(([name, value]) => [<dt>{name}</dt>, <dd>{value}</dd>])}</dl>;
  }
}

export function Blocks({ blocks }: { blocks: Block[] }) {
  return blocks.map((block) => <BlockView block={block} />);
}

/** What the command line prints below a report. */
export function Remarks({ report }: { report: Report }) {
  const remarks = report.remarks.filter((remark) => !remark.is_in_text);
  if (remarks.length === 0) return null;
  return (
    <ul class="remarks">
      {remarks.map(({ text, is_important }) => (
        <li class={is_important ? "important" : ""}>{withAttachedUnits(text)}</li>
      ))}
    </ul>
  );
}

/** The answer of a report, and what is doubtful about it. Its first sentence and its warnings stand out. */
export function Headline({ report }: { report: Report }) {
  const sentences = withAttachedUnits(report.answer).split(/(?<=\.\s)(?=[A-Z])/);
  return (
    <>
      <p class="answer" hidden={!report.answer}>
        {sentences.map((text, index) => (index === 0 || text.startsWith("Warning:") ? <strong>{text}</strong> : text))}
      </p>
      {report.warnings.map((warning) => (
        <p class="warning">Warning: {warning}.</p>
      ))}
      <p class="setup">{withAttachedUnits(report.setup)}</p>
    </>
  );
}
