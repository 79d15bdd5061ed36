//! `help KEY`: explains a key, a table or a kind, from the declarations that also make the
//! reference. It also finds metrics, selectors and built-in scenarios.

use hbsim_base::config::{
    DefaultValue, Document, KeyDeclaration, TableDeclaration, closest_match, without_item_numbers,
};
use hbsim_base::error::{Error, printable};
use hbsim_report::{Block, Report, Section};
use hbsim_sim::results::Metric;
use hbsim_sim::scenario::keys::{ALL_KEYS, DeclaredKey, nearest_keys};

use super::ScenarioInput;
use crate::answers::setup::list_text;
use crate::built_in::{self, BuiltIn, SYSTEMS};

/// Terms, metrics and selectors are explained in the tables of these pages, and nowhere else.
const TERMS_PAGE: &str = include_str!("../../docs/reference/terms.md");
const METRICS_PAGE: &str = include_str!("../../docs/reference/metrics.md");
const FAULTS_PAGE: &str = include_str!("../../docs/reference/scenario/faults.md");

/// Explains all that a name can mean. Each step adds what it finds:
///
/// | step | finds | example |
/// |---|---|---|
/// | 1 | terms, kinds and keys of this name | `successes`, `phi.threshold`, `pause` |
/// | 2 | if nothing was found: keys with this word or value | `guard`, `udp` |
/// | 3 | the metric of this name | `flaps` |
/// | 4 | if nothing was found: metrics with these words | `downtime` for `false_downtime_s` |
/// | 5 | selectors | `random` |
/// | 6 | built-in scenarios with this name or word | `rolling` for `rolling-restart` |
pub(crate) fn explain_name(name: &str) -> Result<Report, Error> {
    let name = &without_item_numbers(name.trim_matches(['[', ']']).trim_end_matches(".kind"));

    // A key can be named by the end of its path, or after its kind, as in `phi.threshold`.
    let has_name = |key: &DeclaredKey| {
        let of_kind = key.kind.map(|kind| format!("{kind}.{}", key.declaration.name));
        format!(".{}", key.path()).ends_with(&format!(".{name}")) || of_kind.as_ref() == Some(name)
    };

    let mut sections = Vec::from_iter(term_section(name));
    sections.extend(kind_section(name));
    sections.extend(key_sections(&nearest_keys(has_name)));
    if sections.is_empty() {
        let has_word = |key: &DeclaredKey| {
            key.declaration.name.split('_').any(|word| word == name)
                || key
                    .declaration
                    .value_type
                    .to_string()
                    .contains(&format!("\"{}\"", name.to_lowercase()))
        };
        sections = key_sections(&nearest_keys(has_word));
    }

    let metrics = match Metric::from_short_name(name) {
        Ok(metric) => vec![metric],
        Err(_) if name == "metrics" => Metric::ALL.to_vec(),
        Err(_) if sections.is_empty() || term_section(name).is_some() => metrics_with_words(name),
        Err(_) => Vec::new(),
    };
    sections.extend(metrics_section(&metrics));
    sections.extend(selectors_section(name));
    sections.extend(scenarios_section(name)?);

    if sections.is_empty() {
        return Err(unknown_name(name));
    }
    Ok(Report { details: sections, ..Report::default() })
}

/// A word of the field, in the singular or the plural.
fn term_section(name: &str) -> Option<Section> {
    let words = name.replace(['.', '-'], " ").to_lowercase();
    let is_meant = |term: &str| term.trim_end_matches('s') == words.trim_end_matches('s');
    let mut rows = rows_below(TERMS_PAGE, "| term | meaning |").into_iter();
    let (terms, meaning) = rows.find(|(terms, _)| terms.split(", ").any(is_meant))?;
    Some(Section::new(terms, [Block::Paragraph(meaning)]))
}

fn metrics_with_words(words: &str) -> Vec<Metric> {
    // With an underscore at both ends, only whole words of a name match.
    let padded = |name: &str| format!("_{name}_");
    let words = words.replace(['.', '-', ' '], "_");
    let forms = [padded(&words), padded(&format!("{words}s"))];
    let has_words = |metric: &Metric| forms.iter().any(|form| padded(metric.name()).contains(form));
    Metric::ALL.iter().copied().filter(has_words).collect()
}

/// The rows of the reference that explain these metrics.
fn metrics_section(metrics: &[Metric]) -> Option<Section> {
    let mut rows = rows_below(METRICS_PAGE, "| column | meaning | confidence interval |");
    rows.retain(|(names, _)| metrics.iter().any(|metric| lists_metric(names, metric.name())));
    let usage = "--show NAME puts a metric into the table, and [[expect]] sets a goal for it.";
    (!rows.is_empty())
        .then(|| Section::new("Metrics", [Block::Facts(rows), Block::Note(usage.to_owned())]))
}

/// Whether a list of names has this metric. A name that begins with `_` replaces the last word of
/// the first name, so `detection_s_p50, _p90` also lists `detection_s_p90`.
fn lists_metric(names: &str, metric: &str) -> bool {
    let first = names.split(", ").next().unwrap_or(names);
    let stem = first.rsplit_once('_').map_or(first, |(stem, _)| stem);
    let full_name =
        |name: &str| if name.starts_with('_') { format!("{stem}{name}") } else { name.to_owned() };
    names.split(", ").any(|name| full_name(name) == metric)
}

/// The selector that begins with this name, or all of them for `selectors`.
fn selectors_section(name: &str) -> Option<Section> {
    let mut rows = rows_below(FAULTS_PAGE, "| selector | nodes |");
    if !["selector", "selectors"].contains(&name) {
        // A cell has selectors such as `"random:5"`, for which `random` and `random:3` both ask.
        let word = name.split(':').next().filter(|word| !word.is_empty())?;
        rows.retain(|(selectors, _)| selectors.split(['"', ':']).any(|known| known == word));
    }
    (!rows.is_empty())
        .then(|| Section::new("Selectors, which name the nodes of a fault", [Block::Facts(rows)]))
}

/// The first two cells of each row in the Markdown tables with this heading, as plain text.
fn rows_below(page: &str, heading: &str) -> Vec<(String, String)> {
    let mut rows = Vec::new();
    for table in page.split(heading).skip(1) {
        // The rest of the heading's line and the line of dashes come first.
        for line in table.lines().skip(2).take_while(|line| line.starts_with('|')) {
            let mut cells = line.split('|').skip(1).map(without_markup);
            if let Some(name) = cells.next()
                && let Some(meaning) = cells.next()
            {
                rows.push((name, meaning));
            }
        }
    }
    rows
}

/// Removes backticks, and replaces each Markdown link by its text.
fn without_markup(cell: &str) -> String {
    let mut text = cell.trim().replace('`', "");
    while let Some((before, rest)) = text.split_once("](") {
        let after = rest.split_once(')').map_or("", |(_, after)| after);
        text = before.replacen('[', "", 1) + after;
    }
    text
}

/// The built-in scenarios that have this name, or have it as one of their words.
fn scenarios_section(name: &str) -> Result<Option<Section>, Error> {
    let mut rows = Vec::new();
    for known in built_in::names_with_word(name) {
        rows.push((known.to_owned(), ScenarioInput::built_in(known)?.read_first_cell()?.about));
    }
    let usage = Block::Note("hbsim show NAME prints a scenario.".to_owned());
    Ok((!rows.is_empty()).then(|| Section::new("Built-in scenarios", [Block::Facts(rows), usage])))
}

/// A key that several kinds or tables share is explained once.
fn key_sections(keys: &[&DeclaredKey]) -> Vec<Section> {
    let mut groups: Vec<Vec<&DeclaredKey>> = Vec::new();
    for key in keys {
        let means_the_same = |group: &&mut Vec<&DeclaredKey>| {
            let known = &group[0].declaration;
            known.about == key.declaration.about && known.default == key.declaration.default
        };
        match groups.iter_mut().find(means_the_same) {
            Some(group) => group.push(key),
            None => groups.push(vec![key]),
        }
    }
    groups.iter().map(|declarations| key_section(declarations)).collect()
}

/// Explains one key, which one or more tables or kinds declare with the same meaning.
fn key_section(declarations: &[&DeclaredKey]) -> Section {
    let first = declarations[0];
    let key = &first.declaration;
    let mut paths = Vec::from_iter(declarations.iter().map(|declared| declared.path()));
    paths.dedup();

    let mut blocks = vec![Block::Paragraph(key.about.to_owned())];
    let table = key.value_type.table();
    // A main table, such as `[network]`, gets no facts and no example. Its keys say more.
    let is_main_table = table.is_some() && first.table.is_empty();
    if !is_main_table {
        blocks.push(Block::Facts(facts(declarations)));
        let kind = first.kind.map_or_default(|kind| format!("kind = \"{kind}\"\n"));
        let example = format!("{}\n{kind}{}", first.heading, key.example());
        blocks.push(Block::Code(example.trim_start().to_owned()));
    }
    if let Some(table) = &table {
        blocks.extend(contents(table));
    }
    Section::new(paths.join(", "), blocks)
}

fn facts(declarations: &[&DeclaredKey]) -> Vec<(String, String)> {
    let KeyDeclaration { value_type, default, needs, .. } = &declarations[0].declaration;
    let default = match default {
        DefaultValue::Required => "none, so the key is required".to_owned(),
        DefaultValue::None => "none".to_owned(),
        DefaultValue::Value(value) => value.to_string(),
        DefaultValue::Computed(text) => text.replace('`', ""),
    };
    let in_first_table =
        declarations.iter().filter(|declared| declared.table == declarations[0].table);
    let kinds = Vec::from_iter(in_first_table.filter_map(|declared| declared.kind));

    let mut facts =
        vec![("value".to_owned(), value_type.to_string()), ("default".to_owned(), default)];
    if let Some(needs) = *needs {
        facts.push(("only with".to_owned(), needs.to_owned()));
    }
    if !kinds.is_empty() {
        facts.push(("for kind".to_owned(), list_text(&kinds)));
    }
    facts
}

/// A kind, such as `phi` or `pause`, with its keys.
fn kind_section(name: &str) -> Option<Section> {
    ALL_KEYS.iter().find_map(|key| {
        let table = key.declaration.value_type.table()?;
        let (kind, of_kind) = table.all_kinds().iter().find(|(kind, _)| *kind == name)?;
        let about = Block::Paragraph(of_kind.about.to_owned());
        let title = format!("{}.kind = \"{kind}\"", key.path());
        Some(Section::new(title, [about].into_iter().chain(contents(of_kind))))
    })
}

/// The kinds and the keys of a table, each with its meaning.
fn contents(table: &TableDeclaration) -> Vec<Block> {
    let kinds = table.all_kinds().iter();
    let kinds = kinds.map(|(kind, table)| (format!("kind = \"{kind}\""), table.about.to_owned()));
    let keys = table.all_keys().into_iter().map(|key| (key.name.to_owned(), key.about.to_owned()));
    vec![Block::Facts(kinds.collect()), Block::Facts(keys.collect())]
}

fn unknown_name(name: &str) -> Error {
    let last_step = name.rsplit('.').next().unwrap_or(name);
    let names = ALL_KEYS.iter().flat_map(|key| key.kind.into_iter().chain([key.declaration.name]));
    let metrics = Metric::ALL.iter().map(|metric| metric.name());

    let help = if let Some(system) = SYSTEMS.iter().find(|system| has_parameter(system, name)) {
        format!("it is a setting of a real system; see hbsim show {}", system.name())
    } else if let Some(meant) = closest_match(last_step, names.chain(metrics)) {
        format!("did you mean `{meant}`?")
    } else {
        "hbsim help lists the commands, and hbsim help TABLE the keys of cluster, topology, \
         detector, verdict, network, faults, clients or actions; there are also hbsim help \
         metrics and hbsim help selectors"
            .to_owned()
    };
    let reason = format!("`{}` is no command, key, metric, selector or scenario", printable(name));
    Error::invalid(reason).with_help(help)
}

/// Whether one of the tables `[[parameters]]` of a preset has this name.
fn has_parameter(preset: &BuiltIn, name: &str) -> bool {
    let document = Document::parse(preset.path, preset.text).expect("presets are valid");
    let mut names = (0..).map_while(|index| document.text_at(&format!("parameters.{index}.name")));
    names.any(|known| known == name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_metric_is_explained_in_the_reference() {
        let rows = rows_below(METRICS_PAGE, "| column | meaning | confidence interval |");
        for metric in Metric::ALL {
            assert!(rows.iter().any(|(names, _)| lists_metric(names, metric.name())), "{metric:?}");
        }
    }

    #[test]
    fn metrics_selectors_and_scenarios_are_found() {
        for (name, words) in [
            ("flaps_per_run", "declared a node dead again"),
            ("false_positives_loss", "false positives by cause"),
            ("downtime", "false_downtime_s_per_run"),
            ("metrics", "queued_share"),
            ("random:5", "random nodes"),
            ("selectors", "[cluster] has"),
            ("rolling", "rolling-restart"),
            ("udp", "network.transport"),
            ("cases", "[sweep.cases."),
            ("false positive", "declares a live node dead"),
            ("false.positives", "false_positives_per_node_day"),
        ] {
            let text = explain_name(name).expect("it is found").to_text(true);
            let text = Vec::from_iter(text.split_whitespace()).join(" ");
            assert!(text.contains(words), "{name}: {text}");
        }
    }
}
