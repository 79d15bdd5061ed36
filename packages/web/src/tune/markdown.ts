// A report for a pull request.

import type { Block, Report } from "../engine/types";

const fenced = (text: string) => `\`\`\`\n${text}\n\`\`\``;

function blockText(block: Block): string {
  switch (block.kind) {
    case "paragraph":
    case "note":
      return block.content;
    case "code":
    case "lines":
      return fenced(block.content);
    case "facts":
      return block.content.map(([name, value]) => `- ${name}: ${value}`).join("\n");
    case "table": {
      const names = block.content.columns.map((column) => column.name.replaceAll("\n", " "));
      return [names, names.map(() => "---"), ...block.content.rows].map((row) => `| ${row.join(" | ")} |`).join("\n");
    }
    case "chart":
      return block.content.title;
  }
}

export function markdown({ answer, setup, overview, command }: Report): string {
  return `${[`**${answer}**`, setup, ...overview.map(blockText), fenced(command)].filter(Boolean).join("\n\n")}\n`;
}
