//! Writes a report as an HTML file that needs no script and no network.
//!
//! Texts come from scenario files, which are not trusted. Every text is escaped when it is written,
//! and the content security policy forbids scripts in any case.

use super::chart::Chart;
use super::table::split_at_point;
use super::text::{length, words};
use super::{Block, HTML_SIGNATURE, Report, ReportTable, STYLE_SHEET, escaped};

/// A page runs no script, and neither loads nor sends anything.
const CONTENT_SECURITY_POLICY: &str =
    "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'";

/// A picture cannot rearrange itself, and its text would be too small if it only shrank. So each
/// chart is drawn for these two widths, and the style sheet shows the one that fits.
const CHART_WIDTHS: [(&str, f64); 2] = [("wide", 860.0), ("narrow", 368.0)];

/// Decimal points are only aligned in tables with at most so many columns. A wider table is for
/// looking things up, and aligning its numbers would make the page a fifth larger.
const MAX_ALIGNED_COLUMNS: usize = 20;

/// A table with more rows than this, and at most so many columns, is printed in two halves side by
/// side.
const LONG_TABLE_ROWS: usize = 40;
const NARROW_TABLE_COLUMNS: usize = 4;

const NO_CLASS: &str = "";

/// Formats a report as HTML.
pub(crate) fn to_html(report: &Report) -> String {
    let mut out = String::from("<!doctype html>\n<html lang=\"en\">\n");
    write_head(&mut out, report);
    out.push_str("<body>\n<div class=\"sheet\">\n");
    write_header(&mut out, report);
    out.push_str("<main>\n");

    // The first chart moves to the top, so that a small screen shows it together with the answer.
    let mut overview: Vec<&Block> = report.overview.iter().collect();
    if let Some(position) = overview.iter().position(|block| block.as_chart().is_some()) {
        let chart = overview.remove(position);
        overview.insert(0, chart);
    }
    let mut block_numbers = 1..;
    for (block, number) in overview.into_iter().zip(&mut block_numbers) {
        write_block(&mut out, block, number);
    }

    for section in report.details.iter().filter(|section| !section.blocks.is_empty()) {
        // A section without a chart is folded, so that the page stays short.
        let has_chart = section.blocks.iter().any(|block| block.as_chart().is_some());
        let title = escaped(&section.title);
        if has_chart {
            out += &format!("<section>\n<h2>{title}</h2>");
        } else {
            out += &format!("<details class=\"section\">\n<summary><h2>{title}</h2></summary>\n");
        }
        for (block, number) in section.blocks.iter().zip(&mut block_numbers) {
            write_block(&mut out, block, number);
        }
        out.push_str(if has_chart { "</section>\n" } else { "</details>\n" });
    }

    out.push_str("</main>\n<footer>\n");
    write_paragraph(&mut out, NO_CLASS, &report.command);
    if let Some(digest) = &report.digest {
        write_paragraph(&mut out, NO_CLASS, &format!("digest {digest}"));
    }
    write_paragraph(&mut out, NO_CLASS, concat!("hbsim ", env!("CARGO_PKG_VERSION")));
    out + "</footer>\n</div>\n</body>\n</html>\n"
}

fn write_head(out: &mut String, report: &Report) {
    out.push_str(&format!(
        "<head>\n<meta charset=\"utf-8\">\n{HTML_SIGNATURE}\n\
         <meta http-equiv=\"Content-Security-Policy\" content=\"{CONTENT_SECURITY_POLICY}\">\n\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
         <meta name=\"color-scheme\" content=\"light dark\">\n"
    ));
    write_element(out, "title", NO_CLASS, &report.title);
    out.push_str(&format!("<style>\n{STYLE_SHEET}</style>\n</head>\n"));
}

fn write_header(out: &mut String, report: &Report) {
    out.push_str("<header>\n");
    if report.question.is_empty() {
        write_element(out, "h1", NO_CLASS, &report.title);
    } else {
        write_paragraph(out, "name", &report.title);
        write_element(out, "h1", NO_CLASS, &report.question);
    }
    // The grade has no charts, so its blocks can share a number.
    for block in &report.grade {
        write_block(out, block, 0);
    }
    let class = if report.answer.contains('\n') { "answer lines" } else { "answer" };
    write_paragraph(out, class, &with_attached_units(&report.answer));
    write_paragraph(out, "setup", &with_attached_units(&report.setup));
    out.push_str("</header>\n");
}

/// Prevents line breaks between a number and its unit.
fn with_attached_units(text: &str) -> String {
    let mut lines = Vec::new();
    for line in text.lines() {
        let words = Vec::from_iter(words(line).iter().map(|word| word.replace(' ', "\u{a0}")));
        lines.push(words.join(" "));
    }
    lines.join("\n")
}

/// Writes a block. The ids in a chart are made from `number`, so it must differ for each chart.
fn write_block(out: &mut String, block: &Block, number: usize) {
    match block {
        Block::Paragraph(text) => write_paragraph(out, NO_CLASS, text),
        Block::Note(text) => write_paragraph(out, "note", text),
        Block::Code(code) | Block::Lines(code) => write_element(out, "pre", NO_CLASS, code),
        Block::NextStep(step) => {
            out.push_str("<aside role=note>\n");
            write_paragraph(out, NO_CLASS, &step.text);
            if !step.command.is_empty() {
                write_element(out, "pre", NO_CLASS, &step.command);
            }
            out.push_str("</aside>\n");
        }
        Block::Facts(facts) => {
            out.push_str("<dl class=\"facts\">\n");
            for (name, value) in facts {
                write_element(out, "dt", NO_CLASS, name);
                write_element(out, "dd", NO_CLASS, value);
            }
            out.push_str("</dl>\n");
        }
        Block::Table(table) => write_table(out, table),
        Block::Chart(chart) => write_chart(out, chart, number),
    }
}

fn write_chart(out: &mut String, chart: &Chart, number: usize) {
    out.push_str("<figure class=\"chart\">\n");
    write_element(out, "figcaption", NO_CLASS, &with_attached_units(&chart.title));
    for (class, width) in CHART_WIDTHS {
        let label = escaped(&chart.summary);
        let svg = chart.to_inline_svg(width, &format!("{class}-{number}"));
        out.push_str(&format!(
            "\n<div class=\"{class}\" role=\"img\" aria-label=\"{label}\">{svg}</div>"
        ));
    }
    write_paragraph(out, "chart-name", &format!("--chart {}", chart.name));
    out.push_str("</figure>\n");
}

fn write_table(out: &mut String, table: &ReportTable) {
    if table.collapsed {
        let count = table.rows.len();
        let rows = if count == 1 { "1 row".to_owned() } else { format!("{count} rows") };
        out.push_str(&format!("<details>\n<summary>Table with {rows}</summary>\n"));
    }
    let is_long = table.rows.len() > LONG_TABLE_ROWS && table.columns.len() <= NARROW_TABLE_COLUMNS;
    let class = if is_long { "table long" } else { "table" };
    // Elements that can be scrolled must be reachable with the keyboard.
    out.push_str(&format!(
        "<div class=\"{class}\" tabindex=\"0\" role=\"group\" aria-label=\"Table\">\n<table>\n\
         <thead><tr>"
    ));

    for column in &table.columns {
        let class = if column.is_numeric { "" } else { " class=\"text\"" };
        if column.name.is_empty() {
            // Screen readers should not announce an empty heading.
            out.push_str(&format!("<td{class}></td>"));
        } else {
            out.push_str(&format!("<th scope=\"col\"{class}>{}</th>", escaped(&column.name)));
        }
    }
    out.push_str("</tr></thead>\n<tbody>\n");
    write_rows(out, table);
    out.push_str("</tbody>\n</table>\n</div>\n");
    if table.collapsed {
        out.push_str("</details>\n");
    }
}

fn write_rows(out: &mut String, table: &ReportTable) {
    let fraction_widths =
        Vec::from_iter((0..table.columns.len()).map(|position| fraction_width(table, position)));
    for row in &table.rows {
        // In a row without results, the note takes the place of the results.
        let (keys, results) = row.split_at(table.key_columns);
        let note = table.note_of(row);
        let has_only_note = !note.is_empty() && results.concat() == note;
        let cells = if has_only_note { keys } else { row };

        out.push_str("<tr>");
        for (position, cell) in cells.iter().enumerate() {
            let width = fraction_widths[position];
            if width == 0 {
                let class = if table.columns[position].is_numeric { NO_CLASS } else { "text" };
                write_element(out, "td", class, cell);
            } else {
                // Decimal points align if all that follows them has the same width.
                let (whole, fraction) = split_at_point(cell);
                out.push_str(&format!(
                    "<td>{}<span style=\"min-width:{width}ch\">{}</span></td>",
                    escaped(whole),
                    escaped(fraction)
                ));
            }
        }
        if has_only_note {
            let note = escaped(note);
            out.push_str(&format!("<td class=\"text\" colspan=\"{}\">{note}</td>", results.len()));
        }
        out.push_str("</tr>\n");
    }
}

/// The most characters from the decimal point on in a column, or 0 if its points are not aligned.
fn fraction_width(table: &ReportTable, position: usize) -> usize {
    if table.columns.len() > MAX_ALIGNED_COLUMNS || !table.aligns_points(position) {
        return 0;
    }
    let fractions = table.rows.iter().map(|row| split_at_point(&row[position]).1);
    fractions.map(length).max().unwrap_or(0)
}

fn write_paragraph(out: &mut String, class: &str, text: &str) {
    if !text.is_empty() {
        write_element(out, "p", class, text);
        out.push('\n');
    }
}

/// Writes an element with a text. `name` and `class` must be constants of this file.
fn write_element(out: &mut String, name: &str, class: &str, content: &str) {
    let attribute = if class == NO_CLASS { String::new() } else { format!(" class=\"{class}\"") };
    out.push_str(&format!("<{name}{attribute}>{}</{name}>", escaped(content)));
}
