//! Writes a report as an HTML file. Text and tables are readable without JavaScript. The data of
//! charts is written as JSON, which the scripts read.
//!
//! Texts come from scenario files, which are not trusted. Every text is escaped when it is written,
//! and the content security policy blocks foreign scripts and styles.

use super::assets::{self, Asset};
use super::chart::Chart;
use super::text::words;
use super::{Block, Report, ReportTable, chart_json};

/// Formats a report as HTML.
pub(super) fn to_html(report: &Report) -> String {
    let mut out = String::with_capacity(800_000);
    out.push_str("<!doctype html>\n<html lang=\"en\">\n");
    write_head(&mut out, report);
    out.push_str("<body>\n<div class=\"sheet\">\n");
    write_header(&mut out, report);
    out.push_str("<main>\n");
    // The chart comes first, so that a small screen shows it together with the answer.
    let mut overview: Vec<&Block> = report.overview.iter().collect();
    if let Some(chart) = overview.iter().position(|block| matches!(block, Block::Chart(_))) {
        overview[..=chart].rotate_right(1);
    }
    let mut numbers = 1..;
    for (block, number) in overview.into_iter().zip(&mut numbers) {
        write_block(&mut out, block, number);
    }
    for section in report.details.iter().filter(|section| !section.blocks.is_empty()) {
        // Tables and texts are folded, so that the page stays short.
        let has_chart = section.blocks.iter().any(|block| matches!(block, Block::Chart(_)));
        out.push_str(if has_chart {
            "<section>\n"
        } else {
            "<details class=\"section\">\n<summary>"
        });
        write_element(&mut out, "h2", "", &section.title);
        out.push_str(if has_chart { "" } else { "</summary>\n" });
        for (block, number) in section.blocks.iter().zip(&mut numbers) {
            write_block(&mut out, block, number);
        }
        out.push_str(if has_chart { "</section>\n" } else { "</details>\n" });
    }
    out.push_str("</main>\n<footer>\n");
    write_paragraph(&mut out, "", &report.command);
    report.footer.iter().for_each(|line| write_paragraph(&mut out, "", line));
    write_paragraph(&mut out, "", concat!("hbsim ", env!("CARGO_PKG_VERSION")));
    out.push_str("</footer>\n</div>\n");
    write_scripts(&mut out);
    out.push_str("</body>\n</html>\n");
    out
}

fn write_head(out: &mut String, report: &Report) {
    out.push_str(
        "<head>\n<meta charset=\"utf-8\">\n<meta http-equiv=\"Content-Security-Policy\" content=\"",
    );
    out.push_str(&assets::content_security_policy());
    out.push_str("\">\n<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n");
    out.push_str(
        "<meta name=\"color-scheme\" content=\"light dark\">\n\
         <meta name=\"generator\" content=\"hbsim\">\n",
    );
    write_element(out, "title", "", &report.title);
    // No line break after the tag, because the checksum covers the whole content.
    out.push_str("<style>");
    out.push_str(assets::STYLE.text);
    out.push_str("</style>\n</head>\n");
}

fn write_header(out: &mut String, report: &Report) {
    out.push_str("<header>\n<button type=\"button\" id=\"theme\" hidden>Dark</button>\n");
    if report.question.is_empty() {
        write_element(out, "h1", "", &report.title);
    } else {
        write_paragraph(out, "name", &report.title);
        write_element(out, "h1", "", &report.question);
    }
    let class = if report.answer.contains('\n') { "answer lines" } else { "answer" };
    write_paragraph(out, class, &with_attached_units(&report.answer));
    write_paragraph(out, "setup", &with_attached_units(&report.setup));
    out.push_str(
        "<noscript><p class=\"note\">The charts need JavaScript.</p></noscript>\n</header>\n",
    );
}

/// Prevents line breaks between a number and its unit.
fn with_attached_units(text: &str) -> String {
    let line = |line| {
        words(line).iter().map(|word| word.replace(' ', "\u{a0}")).collect::<Vec<_>>().join(" ")
    };
    text.lines().map(line).collect::<Vec<_>>().join("\n")
}

/// Writes a block. Each block of a page has another `number`.
fn write_block(out: &mut String, block: &Block, number: usize) {
    match block {
        Block::Paragraph(text) => write_paragraph(out, "", text),
        Block::Note(text) => write_paragraph(out, "note", text),
        Block::Code(code) | Block::Lines(code) => write_element(out, "pre", "", code),
        Block::Facts(facts) => {
            out.push_str("<dl class=\"facts\">\n");
            for (name, value) in facts {
                write_element(out, "dt", "", name);
                write_element(out, "dd", "", value);
            }
            out.push_str("</dl>\n");
        }
        Block::Table(table) => write_table(out, table),
        Block::Chart(chart) => write_chart(out, chart, number),
    }
}

fn write_chart(out: &mut String, chart: &Chart, number: usize) {
    out.push_str(&format!(
        "<figure class=\"chart\" id=\"chart-{number}\">\n<figcaption id=\"chart-{number}-title\">"
    ));
    push_escaped(out, &chart.title);
    out.push_str("</figcaption>\n");
    out.push_str(&format!("<p class=\"summary\" id=\"chart-{number}-summary\">"));
    push_escaped(out, &chart.summary);
    out.push_str(&format!(
        "</p>\n<div class=\"drawing\" role=\"img\" aria-labelledby=\"chart-{number}-title\" \
         aria-describedby=\"chart-{number}-summary\"></div>\n<script type=\"application/json\">"
    ));
    out.push_str(&chart_json::drawing_json(&chart.drawing));
    out.push_str("</script>\n</figure>\n");
}

fn write_table(out: &mut String, table: &ReportTable) {
    if table.collapsed {
        let rows = table.rows.len();
        let rows = if rows == 1 { "1 row".to_owned() } else { format!("{rows} rows") };
        out.push_str(&format!("<details>\n<summary>Table with {rows}</summary>\n"));
    }
    // Print long narrow tables in two columns.
    let class =
        if table.rows.len() > 40 && table.columns.len() <= 4 { "table long" } else { "table" };
    // Elements that can be scrolled must be reachable with the keyboard.
    out.push_str(&format!(
        "<div class=\"{class}\" tabindex=\"0\" role=\"group\" aria-label=\"Table\">\n<table>\n\
         <thead><tr>"
    ));
    let class = |column: usize| match table.columns.get(column) {
        Some(column) if column.is_numeric => "numeric",
        _ => "",
    };
    for (position, column) in table.columns.iter().enumerate() {
        let class = match class(position) {
            "" => String::new(),
            names => format!(" class=\"{names}\""),
        };
        // Screen readers should not announce an empty heading.
        let (tag, scope) =
            if column.name.is_empty() { ("td", "") } else { ("th", " scope=\"col\"") };
        out.push_str(&format!("<{tag}{scope}{class}>"));
        push_escaped(out, &column.name);
        out.push_str(&format!("</{tag}>"));
    }
    out.push_str("</tr></thead>\n<tbody>\n");
    for row in &table.rows {
        out.push_str("<tr>");
        // The note of a row without results takes their place.
        let (keys, others) = row.split_at(table.key_columns);
        let note = table.note_of(row);
        let has_only_note = !note.is_empty() && others.concat() == note;
        for (position, cell) in if has_only_note { keys } else { row }.iter().enumerate() {
            write_element(out, "td", class(position), cell);
        }
        if has_only_note {
            out.push_str(&format!("<td colspan=\"{}\">", others.len()));
            push_escaped(out, note);
            out.push_str("</td>");
        }
        out.push_str("</tr>\n");
    }
    out.push_str("</tbody>\n</table>\n</div>\n");
    if table.collapsed {
        out.push_str("</details>\n");
    }
}

fn write_paragraph(out: &mut String, class: &str, text: &str) {
    if !text.is_empty() {
        write_element(out, "p", class, text);
        out.push('\n');
    }
}

fn write_scripts(out: &mut String) {
    for Asset { text, licence, .. } in assets::SCRIPTS {
        if !licence.is_empty() {
            out.push_str("<!--\n");
            out.push_str(licence);
            out.push_str("-->\n");
        }
        out.push_str("<script>");
        out.push_str(text);
        out.push_str("</script>\n");
    }
}

/// Writes an element with a text. `name` and `class` must be constants of this file.
fn write_element(out: &mut String, name: &str, class: &str, content: &str) {
    if class.is_empty() {
        out.push_str(&format!("<{name}>"));
    } else {
        out.push_str(&format!("<{name} class=\"{class}\">"));
    }
    push_escaped(out, content);
    out.push_str(&format!("</{name}>"));
}

/// Writes a text so that it contains no markup. Control characters, which are invalid in HTML, are
/// replaced by visible symbols.
fn push_escaped(out: &mut String, text: &str) {
    for c in text.chars() {
        match c {
            '&' => out.push_str("&amp;"),
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '"' => out.push_str("&quot;"),
            '\'' => out.push_str("&#39;"),
            '\n' | '\t' => out.push(c),
            '\0'..='\x1f' => out.extend(char::from_u32(0x2400 + c as u32)),
            '\x7f' => out.push('\u{2421}'),
            '\u{80}'..='\u{9f}' => out.push(char::REPLACEMENT_CHARACTER),
            c => out.push(c),
        }
    }
}
