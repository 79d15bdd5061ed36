//! `help KEY`: explains a key, a table or a kind, from the declarations that also make the
//! reference.

use hbsim_base::config::{
    DefaultValue, KeyDeclaration, TableDeclaration, closest_match, without_item_numbers,
};
use hbsim_base::error::{Error, printable};
use hbsim_report::{Block, Report, Section};
use hbsim_sim::results::Metric;
use hbsim_sim::scenario::keys::{ALL_KEYS, DeclaredKey, nearest_keys};

use crate::answers::setup::list_text;
use crate::built_in::{BuiltIn, SYSTEMS};

/// Explains all that has this name, or else the keys that have it as one of their words.
pub(crate) fn explain_name(name: &str) -> Result<Report, Error> {
    let name = &without_item_numbers(name.trim_matches(['[', ']']).trim_end_matches(".kind"));
    let has_name = |key: &DeclaredKey| {
        let of_kind = key.kind.map(|kind| format!("{kind}.{}", key.declaration.name));
        format!(".{}", key.path()).ends_with(&format!(".{name}")) || of_kind.as_ref() == Some(name)
    };
    let mut sections = key_sections(&nearest_keys(has_name));
    sections.extend(kind_section(name));
    if sections.is_empty() {
        let has_word = |key: &DeclaredKey| key.declaration.name.split('_').any(|word| word == name);
        sections = key_sections(&nearest_keys(has_word));
    }

    if sections.is_empty() {
        return Err(unknown_name(name));
    }
    Ok(Report { details: sections, ..Report::default() })
}

/// A key that several kinds or tables share is explained once.
fn key_sections(keys: &[&DeclaredKey]) -> Vec<Section> {
    let mut groups: Vec<Vec<&DeclaredKey>> = Vec::new();
    for key in keys {
        let means_the_same =
            |group: &&mut Vec<&DeclaredKey>| group[0].declaration.about == key.declaration.about;
        match groups.iter_mut().find(means_the_same) {
            Some(group) => group.push(key),
            None => groups.push(vec![key]),
        }
    }
    groups.iter().map(|places| key_section(places)).collect()
}

fn key_section(places: &[&DeclaredKey]) -> Section {
    let (first, key) = (places[0], &places[0].declaration);
    let mut paths = Vec::from_iter(places.iter().map(|place| place.path()));
    paths.dedup();

    let mut blocks = vec![Block::Paragraph(key.about.to_owned())];
    let table = key.value_type.table();
    // The keys of a main table say more than an example with one of them.
    if table.is_none() || !first.table.is_empty() {
        blocks.push(Block::Facts(facts(places)));
        let kind = first.kind.map(|kind| format!("kind = \"{kind}\"\n")).unwrap_or_default();
        let example = format!("{}\n{kind}{}", first.heading, key.example());
        blocks.push(Block::Code(example.trim_start().to_owned()));
    }
    if let Some(table) = &table {
        blocks.extend(contents(table));
    }
    Section::new(paths.join(", "), blocks)
}

fn facts(places: &[&DeclaredKey]) -> Vec<(String, String)> {
    let KeyDeclaration { value_type, default, needs, .. } = &places[0].declaration;
    let default = match default {
        DefaultValue::Required => "none, so the key is required".to_owned(),
        DefaultValue::None => "none".to_owned(),
        DefaultValue::Value(value) => value.to_string(),
        DefaultValue::Computed(text) => text.replace('`', ""),
    };
    let in_first_table = places.iter().filter(|place| place.table == places[0].table);
    let kinds = Vec::from_iter(in_first_table.filter_map(|place| place.kind));

    let facts = [
        ("value", Some(value_type.to_string())),
        ("default", Some(default)),
        ("only with", needs.map(str::to_owned)),
        ("for kind", (!kinds.is_empty()).then(|| list_text(&kinds))),
    ];
    facts.into_iter().filter_map(|(name, text)| Some((name.to_owned(), text?))).collect()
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
    let has_setting = |system: &&BuiltIn| system.text.contains(&format!("]]\nname = \"{name}\""));
    let help = match (
        SYSTEMS.iter().find(has_setting).map(BuiltIn::name),
        closest_match(last_step, names),
    ) {
        (Some(system), _) => format!("it is a setting of a real system; see hbsim show {system}"),
        _ if Metric::from_name(name).is_some() => {
            format!(
                "it is a metric: --show {name} shows it, and docs/reference/metrics.md explains it"
            )
        }
        (_, Some(meant)) => format!("did you mean `{meant}`?"),
        _ => "hbsim help lists the commands, and hbsim help TABLE the keys of cluster, topology, \
            detector, verdict, network, faults, clients or actions"
            .to_owned(),
    };
    Error::invalid(format!("`{}` is neither a command nor a key", printable(name))).with_help(help)
}
