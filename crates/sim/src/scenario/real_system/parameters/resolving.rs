//! Turns the parameters that the user has set into keys of the scenario.
//!
//! There are two documents. The `original` is what the user wrote, with entries such as
//! `session.timeout.ms = 6000`, and never changes. The `resolved` one begins as its copy, loses
//! these entries, and gets the keys that follow from them.

use std::borrow::Cow;
use std::collections::BTreeMap;

use hbsim_base::config::formula::{Formula, FormulaValue, PathLookup};
use hbsim_base::config::{Document, Value, ValueKind, closest_match, parse_path, read_document};
use hbsim_base::error::{Diagnostics, Error, Misfit, MisfitCause, SourceLocation, printable};

use super::{NODES, Parameter, ParameterValues, Rule, is_multiple, names, read_tables};
use crate::scenario::editing::cluster_size::region_sizes;
use crate::scenario::real_system::not_simulated::NotSimulated;
use crate::scenario::{NODES_KEY, Scenario};

/// The path without steps. Looking it up converts a value to what formulas see.
const VALUE_ITSELF: &[String] = &[];

/// A duration with a unit can have three decimals.
const FINEST_STEP: f64 = 0.001;

/// The parameters that the user has set, by their names in formulas. Each has its *origin*: the
/// place where it was set, at which errors about it point.
type SetByUser = BTreeMap<String, SourceLocation>;

/// Replaces the parameters that a document sets by the keys that depend on them.
pub fn resolve(original: &Document) -> Result<Cow<'_, Document>, Error> {
    if original.at("parameters").is_none() {
        return Ok(Cow::Borrowed(original));
    }

    // If nothing else fails here, these errors are reported when the whole scenario is read.
    let table_errors = Diagnostics::default();
    let tables = read_document(original, "", &table_errors, |table| {
        table.ignore_unknown_keys();
        Some((read_tables(table, original), NotSimulated::read_all(table)))
    });
    let ((mut parameters, rules), not_simulated) = tables.unwrap_or_default();

    // Remove the settings of the real system, because they are not keys of a scenario.
    let mut resolved = original.clone();
    let diagnostics = Diagnostics::default();
    let mut set_by_user = take_parameters(&mut resolved, &mut parameters, &diagnostics);
    for name in not_simulated.iter().flat_map(NotSimulated::names) {
        resolved.remove(name);
    }
    report_misspelt(&resolved, &parameters, &diagnostics);

    // Formulas can use the size of the cluster like a parameter that was set.
    let mut values = ParameterValues::of(&parameters);
    if let Some(nodes) = original.at(NODES_KEY) {
        if let Some(number) = nodes.lookup(VALUE_ITSELF) {
            values.0.insert(NODES.to_owned(), number);
        }
        set_by_user.insert(NODES.to_owned(), nodes.origin.clone());
    } else if let Some(regions) = original.at("cluster.regions")
        && let Some(sizes) = region_sizes(original)
    {
        let nodes: u64 = sizes.iter().map(|(_, size)| size).sum();
        values.0.insert(NODES.to_owned(), FormulaValue::Number(nodes as f64));
        set_by_user.insert(NODES.to_owned(), regions.origin.clone());
    }
    report_overruled(original, &parameters, &set_by_user, &diagnostics);
    set_keys(&mut resolved, original, &parameters, &values, &set_by_user, &diagnostics);

    // The new keys can change the parameters that were not set, and the rules must see that.
    for parameter in &mut parameters {
        if !set_by_user.contains_key(&parameter.name_in_formulas()) {
            parameter.value = parameter.value_in(&resolved);
        }
    }

    // Report the values that the real system would refuse, if the user has set one of them.
    let final_values = ParameterValues::of(&parameters);
    for Rule { when, error, .. } in rules {
        if final_values.satisfy(Some(&when))
            && let Some(error) = error
            && let Some(origin) = first_origin(&when, &set_by_user)
        {
            let misfit = Misfit { path: "rules".to_owned(), cause: MisfitCause::Conflict };
            diagnostics.add_misfit(origin, error.0, "change one of these parameters", misfit);
        }
    }

    if diagnostics.count() == 0 {
        Ok(Cow::Owned(resolved))
    } else if table_errors.count() > 0 {
        // A parameter that could not be read seems unknown, so the other errors would mislead.
        Err(original.error(table_errors))
    } else {
        Err(original.error(diagnostics))
    }
}

/// Moves the values that the user has given to parameters from the document into `parameters`.
fn take_parameters(
    resolved: &mut Document,
    parameters: &mut [Parameter],
    diagnostics: &Diagnostics,
) -> SetByUser {
    let mut set_by_user = SetByUser::new();
    for parameter in parameters {
        let Some(entry) = resolved.remove(&parameter.name) else { continue };
        match read_value(parameter, &entry.value) {
            Ok(number) => {
                parameter.value = Some(number);
                set_by_user.insert(parameter.name_in_formulas(), entry.value.origin);
            }
            Err(reason) => {
                let help = format!("its default is {}", parameter.format(parameter.default));
                diagnostics.add(&entry.value.origin, reason, Some(help));
            }
        }
    }
    set_by_user
}

/// The value that the user wrote for a parameter, or what is wrong with it. If the parameter
/// takes words instead of numbers, its value is the position of the word.
fn read_value(parameter: &Parameter, written: &Value) -> Result<f64, String> {
    let Parameter { name, words, .. } = parameter;
    if !words.is_empty() {
        let text = if let ValueKind::Text(text) = &written.kind { text } else { "" };
        let mut choices = Vec::new();
        for (position, synonyms) in words.iter().enumerate() {
            if synonyms.names.iter().any(|word| word.0.eq_ignore_ascii_case(text)) {
                return Ok(position as f64);
            }
            choices.push(parameter.format(position as f64));
        }
        return Err(format!("`{name}` must be {}", choices.join(" or ")));
    }
    if parameter.value.is_none() {
        return Err(format!("`{name}` has no effect: the scenario lacks its keys"));
    }

    // A system whose line has a unit, as in `timeout: {}s`, also understands `1.5s`.
    let mut step = parameter.step;
    if !parameter.written_unit().is_empty() {
        step = step.min(FINEST_STEP);
    }
    let min = parameter.min.unwrap_or(step);
    let max = parameter.max.unwrap_or(f64::INFINITY);

    let number = written.lookup(VALUE_ITSELF).and_then(|value| parameter.number_of(&value));
    let expected = match number.filter(|number| number.is_finite()) {
        None if parameter.unit.is_some() => "a number or a duration".to_owned(),
        None => "a number".to_owned(),
        Some(number) if number < min => format!("at least {}", parameter.format(min)),
        Some(number) if number > max => format!("at most {}", parameter.format(max)),
        Some(number) if !is_multiple(number, step) => {
            format!("a multiple of {}", parameter.format(step))
        }
        Some(number) => return Ok(number),
    };
    Err(format!("`{name}` must be {expected}"))
}

/// Reports options and sweeps that give both a parameter and a key which it sets. The parameter
/// would not have its full effect, but the results would still bear its name.
fn report_overruled(
    original: &Document,
    parameters: &[Parameter],
    set_by_user: &SetByUser,
    diagnostics: &Diagnostics,
) {
    for parameter in parameters.iter().filter(|parameter| original.is_given(&parameter.name)) {
        let in_formulas = parameter.name_in_formulas();
        let mut keys = Vec::from_iter(parameter.equals.as_path());
        // A parameter can also occur in the `sets` of another one. Whether `when` holds does not
        // matter, because the key would also overrule a value that leaves it out.
        for dependent in parameters.iter().flat_map(|parameter| &parameter.sets) {
            if dependent.sources().contains(&*in_formulas) {
                keys.push(dependent.key.clone());
            }
        }

        if let Some(key) = keys.iter().find(|key| original.is_given(key))
            && let Some(origin) = set_by_user.get(&in_formulas)
        {
            let key = printable(key);
            let name = &parameter.name;
            let reason = format!("`{name}` sets {key}, which is also set directly");
            let help = format!("leave out {key}, or write keys of hbsim instead of `{name}`");
            diagnostics.add(origin, reason, Some(help));
        }
    }
}

/// Sets the key that each of the user's parameters `equals`, and the keys in `sets` that are
/// calculated from these parameters.
fn set_keys(
    resolved: &mut Document,
    original: &Document,
    parameters: &[Parameter],
    values: &ParameterValues,
    set_by_user: &SetByUser,
    diagnostics: &Diagnostics,
) {
    let mut set = |key: &str, value: FormulaValue, origin: &SourceLocation| {
        // A key from an option or a sweep takes precedence over the parameters of the file.
        if original.is_given(key) {
            return;
        }
        let inserted = parse_path(key).and_then(|steps| {
            let value = Value { kind: value.into_toml()?, origin: origin.clone() };
            resolved.insert(&steps, value, origin)
        });
        if let Err(reason) = inserted {
            diagnostics.add(origin, format!("{}: {reason}", printable(key)), None);
        }
    };

    for parameter in parameters {
        let name = parameter.name_in_formulas();
        if let Some(key) = parameter.equals.as_path()
            && let Some(origin) = set_by_user.get(&name)
        {
            set(&key, values.0[&name].clone(), origin);
        }

        for dependent in &parameter.sets {
            if !values.satisfy(dependent.when.as_ref()) {
                continue;
            }
            // A key is only calculated again if the user has set something in its formulas.
            let origin =
                dependent.formulas().find_map(|formula| first_origin(formula, set_by_user));
            let Some(origin) = origin else { continue };
            if let Ok(Some(value)) = dependent.to.evaluate(values) {
                set(&dependent.key, value, origin);
            } else {
                let reason = format!("{} cannot be calculated", printable(&dependent.key));
                diagnostics.add(origin, reason, None);
            }
        }
    }
}

/// Where the user has set a parameter of this formula; `None` if none of them was set.
fn first_origin<'a>(formula: &Formula, set_by_user: &'a SetByUser) -> Option<&'a SourceLocation> {
    formula.paths.iter().find_map(|path| set_by_user.get(&path.steps.join(".")))
}

/// Reports names in options and sweeps that are neither parameters nor similar to a key of the
/// scenario.
fn report_misspelt(document: &Document, parameters: &[Parameter], diagnostics: &Diagnostics) {
    let ValueKind::Table(entries) = &document.root().kind else { return };
    for (key, entry) in entries {
        if !document.is_given(key) {
            continue;
        }
        if closest_match(key, Scenario::declaration().keys.iter().map(|known| known.name)).is_some()
        {
            continue;
        }

        // A name with dots has become nested tables, so put it together again.
        let mut name = key.clone();
        let mut value = &entry.value;
        while let ValueKind::Table(inner) = &value.kind
            && let Some((step, next)) = inner.first_key_value()
        {
            name = format!("{name}.{step}");
            value = &next.value;
        }

        let parameter_names = parameters.iter().map(|parameter| parameter.name.as_str());
        let help = match closest_match(&name, parameter_names) {
            Some(meant) => format!("did you mean `{meant}`?"),
            None => format!("use {}, or a path such as topology.interval", names(parameters)),
        };
        diagnostics.add(
            &entry.key,
            format!("`{}` is not a parameter of this system", printable(&name)),
            Some(help),
        );
    }
}
