//! The settings of a real system, by the names in its documentation.
//!
//! The keys of the scenario decide what is simulated. The value of a parameter is calculated from
//! them. Setting a parameter sets the keys that depend on it.
//!
//! For example, a preset may declare the *parameter* `session.timeout.ms`, which has the `unit`
//! 1 ms and `equals` the *key* `detector.timeout`. That works in both directions:
//!
//! - If the file has `timeout = "45s"`, [`read_tables`] gives the parameter the value 45000.
//! - [`resolve`] turns `--set session.timeout.ms=6000` into a `detector.timeout` of 6 s. It also
//!   calculates the keys in `sets` again, and refuses values that a [`Rule`] forbids.
//!
//! The value of a parameter is always an `f64`, whose meaning depends on the declaration:
//!
//! | the parameter has | the value is                        | in formulas it is  |
//! |-------------------|-------------------------------------|--------------------|
//! | `words`           | a position in that list, from 0     | the word's `means` |
//! | a `unit`          | a multiple of that unit             | a duration         |
//! | neither           | a plain number, such as a count     | that number        |
//!
//! If the scenario lacks the keys of a parameter, the parameter has no value. The exception is a
//! number whose `default` is 0: the system has it switched off by default, so its value is then 0.

mod resolving;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use hbsim_base::config;
use hbsim_base::config::formula::{Formula, FormulaValue, PathLookup};
use hbsim_base::config::{
    Document, FromValue, Keyword, Table, TableReader, Value, ValuePosition, ValueType, optional,
    required,
};
use hbsim_base::error::{Diagnostics, printable};
use hbsim_base::units::{Span, precise_number};
use serde::{Deserialize, Serialize};

use super::RealSystem;
use crate::scenario::editing::short_names::{items_at, text_at};
use crate::scenario::{Description, Scenario};
pub use resolving::resolve;

/// In a formula, this is the size of the cluster.
const NODES: &str = "nodes";

// The argument of `required` is an example for error messages, and not a default.
hbsim_base::table! {
    /// A setting of a real system.
    pub struct Parameter {
        /// The name of the setting in the documentation of the system. Formulas write `_` for a
        /// space.
        pub name: String = required::<SettingName>("session.timeout.ms") => name.0,
        /// Whether `hbsim tune` varies the parameter as the interval or as the timeout.
        pub role: Option<ParameterRole> = optional(),
        /// In which direction `hbsim tune` changes the parameter, before it changes the interval
        /// and the timeout.
        pub series: Option<SeriesDirection> = optional(),
        /// The unit of a parameter that is a duration, such as `"1ms"`.
        pub unit: Option<Span> = optional().above(0),
        /// The default of the parameter in the real system. With 0, a parameter without `words` is
        /// off while the scenario lacks its keys.
        pub default: f64 = required("45000"),
        /// The step size of the parameter: `hbsim tune` tries its multiples. Only these are valid,
        /// unless `line` has a unit.
        pub step: f64 = config::default(1.0).above(0),
        /// The lowest value of the parameter.
        pub min: Option<f64> = optional().or("`step`"),
        /// The highest value of the parameter.
        pub max: Option<f64> = optional(),
        /// The key of the scenario that the parameter stands for, or a formula of several keys.
        equals: Formula = required("detector.timeout"),
        /// The words that the parameter accepts instead of numbers. `default` is then a position in
        /// this list, from 0.
        #[serde(skip_serializing_if = "Vec::is_empty")]
        pub words: Vec<Words> = config::default(Vec::new()),
        /// Other keys that depend on parameters.
        #[serde(skip_serializing_if = "Vec::is_empty")]
        sets: Vec<DependentKey> = config::default(Vec::new()),
        /// A formula for the value that `hbsim tune` gives this parameter when it changes another
        /// one in the formula.
        pub follows: Option<Formula> = optional().such_as("ttl / 3"),
        /// The line that sets the parameter in the configuration of the system. `{}` stands for the
        /// number.
        line: Description = required("session.timeout.ms={}"),
        /// Where the configuration line belongs, such as the name of a file.
        place: Description = required("consumer.properties"),
        /// Further configuration lines without which the parameter has no effect.
        #[serde(skip_serializing_if = "Vec::is_empty")]
        needs: Vec<NeededLine> = config::default(Vec::new()),
        /// Its value; `None` if the scenario no longer has its keys.
        #[serde(skip)]
        pub value: Option<f64> => None,
    }
}

/// What a parameter is for a search. Larger values detect crashes later.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ParameterRole {
    /// It decides how often messages are sent.
    Interval,
    /// It decides how long a node may be silent.
    Timeout,
}

impl Keyword for ParameterRole {}

/// A side of a series of settings, as seen from the defaults.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SeriesDirection {
    /// Towards quicker settings.
    Down,
    /// Towards more tolerant ones.
    Up,
    /// Both ways.
    Both,
}

impl Keyword for SeriesDirection {}

hbsim_base::table! {
    /// A key that is calculated again when a parameter in its formula is set.
    struct DependentKey {
        /// The path of the dependent key in the scenario.
        key: String = required("detector.check.every"),
        /// The value of the dependent key, as a formula of parameters. A formula that uses `nodes`,
        /// the size of the cluster, always replaces its key.
        to: Formula = required("session.timeout.ms / 8"),
        /// The condition on parameters under which this entry applies.
        when: Option<Formula> = optional().or("always"),
    }
}

impl DependentKey {
    fn formulas(&self) -> impl Iterator<Item = &Formula> {
        [&self.to].into_iter().chain(&self.when)
    }

    /// The names of the parameters from which the key is calculated.
    fn sources(&self) -> BTreeSet<&str> {
        let paths = self.formulas().flat_map(|formula| &formula.paths);
        paths.map(|path| path.name.as_str()).filter(|name| *name != NODES).collect()
    }

    /// Whether the document lacks the key, or has another value than these parameters give it.
    fn would_change(&self, document: &Document, values: &ParameterValues) -> bool {
        use FormulaValue::{Duration, Number};
        /// Keys are rounded to nanoseconds, and parameters are calculated back from them.
        const RELATIVE_TOLERANCE: f64 = 1e-6;

        if !values.satisfy(self.when.as_ref()) {
            return false;
        }
        let written = document.at(&self.key).and_then(|value| value.lookup(&[]));
        match (self.to.evaluate(values), written) {
            (Ok(Some(Duration(new) | Number(new))), Some(Duration(old) | Number(old))) => {
                (new - old).abs() > RELATIVE_TOLERANCE * new.abs()
            }
            (Ok(Some(_)), None) => document.at(&self.key).is_none(),
            _ => false,
        }
    }
}

hbsim_base::table! {
    /// Values of a parameter that mean the same for a simulation.
    pub struct Words {
        /// The names of equivalent values in the documentation of the system.
        names: Vec<SettingName> = required("[\"httpGet\", \"grpc\"]"),
        /// The value that the words in `names` give to the key in `equals`.
        means: String = required("application"),
    }
}

hbsim_base::table! {
    /// A line that must be pasted together with that of a parameter.
    struct NeededLine {
        /// A further configuration line. `{}` stands for the number of the parameter.
        line: Description = required("maxSessionTimeout={}"),
        /// Where the configuration line belongs, such as the name of a file.
        place: Option<Description> = optional().or("that of the parameter"),
        /// The condition on parameters under which this entry applies.
        when: Option<Formula> = optional().or("always"),
    }
}

hbsim_base::table! {
    /// Values of parameters that the system refuses, or that are known to cause problems.
    pub struct Rule {
        /// The condition on parameters under which this entry applies.
        when: Formula = required("session.timeout.ms <= heartbeat.interval.ms"),
        /// Why the system refuses values that meet the condition `when`.
        error: Option<Description> = optional(),
        /// What can go wrong with values that meet the condition `when`.
        warning: Option<Description> = optional(),
    }
    one_of [error] or [warning];
}

impl Rule {
    /// Its error or its warning.
    fn message(&self) -> Option<String> {
        Some(self.error.as_ref().or(self.warning.as_ref())?.0.clone())
    }

    fn is_about(&self, parameter: &Parameter) -> bool {
        self.when.paths.iter().any(|path| path.steps.join(".") == parameter.name_in_formulas())
    }
}

/// The name of a parameter, or a word for its value. Both become a part of suggested commands, so
/// they must have no character that a shell would act on between double quotes.
#[derive(Clone, Debug, Serialize)]
struct SettingName(String);

impl<C> FromValue<C> for SettingName {
    fn value_type() -> ValueType {
        ValueType::Text { noun: "name", pattern: Some("^[A-Za-z0-9 ._-]+$") }
    }

    fn from_value(value: &Value, position: &ValuePosition<'_>, context: &C) -> Option<SettingName> {
        let Description(name) = position.read(value, context)?;
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || " .-_".contains(c);
        if name.is_empty() || !name.chars().all(is_allowed) {
            let reason = format!("`{}` is not a valid name", printable(&name));
            let help = "use the letters a to z and A to Z, digits, spaces, dots, - and _";
            return position.report_with_help(value, reason, help);
        }
        Some(SettingName(name))
    }
}

impl Parameter {
    /// Whether a document declares a parameter of this name.
    pub fn exists_in(document: &Document, name: &str) -> bool {
        items_at(document.root(), "parameters").any(|one| text_at(one, "name") == Some(name))
    }

    /// Its value in a condition of a sweep: a duration, a number, or the system's own word.
    pub(crate) fn value_in_conditions(&self) -> Option<FormulaValue> {
        let number = self.value?;
        match self.words_for(number) {
            Some(words) => Some(FormulaValue::Text(words.names.first()?.0.clone())),
            None => Some(self.meaning_of(number)),
        }
    }

    /// What a number means: with a `unit` of 1 ms, 6000 is a duration of 6 s.
    fn meaning_of(&self, number: f64) -> FormulaValue {
        match (self.words_for(number), self.unit) {
            (Some(words), _) => FormulaValue::Text(words.means.clone()),
            (_, Some(unit)) => FormulaValue::Duration(libm::round(number * unit.nanos() as f64)),
            _ => FormulaValue::Number(number),
        }
    }

    /// A value as the system writes it: `20s`, `20000`.
    pub fn format(&self, value: f64) -> String {
        match self.words_for(value) {
            Some(words) => Vec::from_iter(words.names.iter().map(|name| &*name.0)).join(" or "),
            None => precise_number(value) + self.written_unit(),
        }
    }

    /// Its name and its value: `session.timeout.ms=45000`.
    pub fn assignment(&self) -> Option<String> {
        Some(format!("{}={}", self.name, self.format(self.value?)))
    }

    /// The words that a value stands for; `None` if the parameter takes numbers.
    fn words_for(&self, value: f64) -> Option<&Words> {
        self.words.get(value as usize)
    }

    /// The unit after the number in its line: `s` for `timeout: {}s`. Empty if there is none.
    fn written_unit(&self) -> &str {
        let rest = self.line.0.split_once("{}").map_or("", |(_, rest)| rest);
        rest.split(|c: char| !c.is_alphabetic()).next().unwrap_or_default()
    }

    fn name_in_formulas(&self) -> String {
        self.name.replace(' ', "_")
    }

    /// The keys that belong to it: those from which its value is calculated, and those in `sets`.
    pub fn keys(&self) -> impl Iterator<Item = &str> {
        let in_equals = self.equals.paths.iter().map(|path| path.name.as_str());
        in_equals.chain(self.sets.iter().map(|dependent| dependent.key.as_str()))
    }

    /// Its value, unless that is the default.
    fn changed_value(&self) -> Option<f64> {
        self.usable_value().filter(|value| precise_number(*value) != precise_number(self.default))
    }

    /// Its value, if the real system can be given it. A parameter without a unit must be a multiple
    /// of its `step`, but keys that were set directly can amount to 2.5 retries, for example.
    pub fn usable_value(&self) -> Option<f64> {
        self.value.filter(|value| self.unit.is_some() || is_multiple(*value, self.step))
    }

    /// Converts the result of a formula to a value of this parameter; `None` if its type is wrong.
    fn number_of(&self, value: &FormulaValue) -> Option<f64> {
        match value {
            FormulaValue::Number(number) => Some(*number),
            FormulaValue::Duration(nanos) => Some(nanos / self.unit?.nanos() as f64),
            FormulaValue::Text(text) => {
                Some(self.words.iter().position(|words| words.means == *text)? as f64)
            }
            _ => None,
        }
    }

    /// Its value according to the keys of a document.
    fn value_in(&self, document: &Document) -> Option<f64> {
        let is_off_without_keys = self.default == 0.0 && self.words.is_empty();
        match self.equals.evaluate(document.root()).ok()? {
            Some(value) => self.number_of(&value),
            None if is_off_without_keys => Some(0.0),
            None => None,
        }
    }
}

/// The values of parameters as formulas see them, by name.
#[derive(Default)]
struct ParameterValues(BTreeMap<String, FormulaValue>);

impl ParameterValues {
    fn of(parameters: &[Parameter]) -> ParameterValues {
        let mut values = ParameterValues::default();
        for parameter in parameters {
            if let Some(number) = parameter.value {
                values.set(parameter, number);
            }
        }
        values
    }

    fn set(&mut self, parameter: &Parameter, number: f64) {
        self.0.insert(parameter.name_in_formulas(), parameter.meaning_of(number));
    }

    /// Whether the condition of a `when` holds. Without a condition, it always does.
    fn satisfy(&self, condition: Option<&Formula>) -> bool {
        condition.is_none_or(|condition| condition.matches(self) == Ok(Some(true)))
    }
}

impl PathLookup for ParameterValues {
    fn lookup(&self, steps: &[String]) -> Option<FormulaValue> {
        self.0.get(&steps.join(".")).cloned()
    }
}

fn is_multiple(number: f64, step: f64) -> bool {
    (number / step - libm::round(number / step)).abs() <= 1e-6
}

/// A formula with `nodes` replaces its key whenever a file is read. If an option has overruled the
/// formula, it is dropped, so that the resolved scenario keeps the value of that option.
pub(super) fn drop_overruled_formulas(parameters: &mut [Parameter], original: &Document) {
    for parameter in parameters {
        parameter.sets.retain(|dependent| {
            let mut paths = dependent.formulas().flat_map(|formula| &formula.paths);
            !(paths.any(|path| path.name == NODES) && original.is_given(&dependent.key))
        });
    }
}

/// A warning if the values of the parameters would not give the keys of the scenario. That happens
/// if a key was changed alone: an interval of 5 s beside MQTT's timeout of 90 s is no keepalive of
/// 5 s, because that also shortens the timeout. Such a change can be on purpose, as for a client
/// that publishes every 5 s, so the warning does not call it a mistake. A missing key counts like
/// one with another value.
pub(super) fn contradiction(scenario: &Scenario, resolved: &Document) -> Option<String> {
    let parameters = &scenario.real_system.parameters;
    if let Some(lost) = parameters.iter().find(|parameter| parameter.value.is_none()) {
        let keys = Vec::from_iter(lost.equals.paths.iter().map(|path| printable(&path.name)));
        return Some(format!(
            "hbsim cannot tell the value of {}, because {} is missing or does not fit that setting",
            lost.name,
            keys.join(" or ")
        ));
    }

    // These are the values in the system, once the lines of the parameters are pasted into it. A
    // value that the system cannot be given has no line, so the default remains.
    let mut values = ParameterValues::default();
    for parameter in parameters {
        values.set(parameter, parameter.usable_value().unwrap_or(parameter.default));
    }
    values.0.insert(NODES.to_owned(), FormulaValue::Number(scenario.cluster().members.into()));

    for dependent in parameters.iter().flat_map(|parameter| &parameter.sets) {
        let sources = dependent.sources();
        if !sources.is_empty() && dependent.would_change(resolved, &values) {
            return Some(format!(
                "the keys of this scenario are not what you get by setting {}, because that also \
                 sets {}; if you meant to change a setting of the real system, use its name \
                 instead of a key",
                Vec::from_iter(sources).join(" and "),
                printable(&dependent.key)
            ));
        }
    }
    None
}

/// A key that an option gives, although the settings of the real system should decide it. That is a
/// key of a parameter, the interval or the timeout.
pub(super) fn direct_key(scenario: &Scenario, original: &Document) -> Option<String> {
    /// A whole `detector={…}` replaces the timeout, whichever keys it has.
    const TIMING: [&str; 4] =
        ["topology.interval", "detector.timeout", "detector.misses", "detector"];

    let parameters = &scenario.real_system.parameters;
    let mut keys = Vec::from_iter(parameters.iter().flat_map(Parameter::keys));
    if parameters.iter().any(|parameter| parameter.role.is_some()) {
        keys.push(scenario.timeout_key().path);
        keys.extend(TIMING);
    }
    keys.into_iter().find(|key| original.is_given(key)).map(printable)
}

/// Reads `[[parameters]]` and `[[rules]]`.
pub(super) fn read_tables(
    table: &mut TableReader<'_>,
    document: &Document,
) -> (Vec<Parameter>, Vec<Rule>) {
    let mut parameters = table.tables("parameters", |table| Parameter::read(table, &()));
    let rules = table.tables("rules", |table| Rule::read(table, &()));
    for parameter in &mut parameters {
        parameter.value = parameter.value_in(document);
    }
    if !table.has_errors() {
        check_formulas(&parameters, &rules, table.diagnostics());
    }
    (parameters, rules)
}

/// Reports formulas that cannot be calculated with the defaults.
fn check_formulas(parameters: &[Parameter], rules: &[Rule], diagnostics: &Diagnostics) {
    let mut defaults = ParameterValues::default();
    for parameter in parameters {
        defaults.set(parameter, parameter.default);
    }
    defaults.0.insert(NODES.to_owned(), FormulaValue::Number(1.0));

    let mut formulas = Vec::new();
    let dependent_keys = parameters.iter().flat_map(|parameter| &parameter.sets);
    formulas.extend(dependent_keys.flat_map(DependentKey::formulas));
    formulas.extend(parameters.iter().flat_map(|parameter| &parameter.follows));
    let needed_lines = parameters.iter().flat_map(|parameter| &parameter.needs);
    formulas.extend(needed_lines.flat_map(|needed| &needed.when));
    formulas.extend(rules.iter().map(|rule| &rule.when));

    for formula in formulas {
        let unknown = formula.paths.iter().find(|path| defaults.lookup(&path.steps).is_none());
        if let Some(unknown) = unknown {
            let help = format!("the parameters are {}", names(parameters));
            diagnostics.add(
                &formula.source.location_of(&unknown.span),
                "this is not a parameter",
                Some(help),
            );
        } else if let Err(error) = formula.evaluate(&defaults) {
            diagnostics.add(&formula.source.location_of(&error.span), error.reason, error.help);
        }
    }
}

pub(super) fn names(parameters: &[Parameter]) -> String {
    parameters.iter().map(|parameter| parameter.name.as_str()).collect::<Vec<_>>().join(", ")
}

impl RealSystem {
    /// The parameter of this name, if the system has one.
    pub fn parameter(&self, name: &str) -> Option<&Parameter> {
        self.parameters.iter().find(|one| one.name == name)
    }

    /// The parameter that is the interval or the timeout, if the system has one.
    pub fn parameter_with_role(&self, role: ParameterRole) -> Option<&Parameter> {
        self.parameters.iter().find(|one| one.role == Some(role))
    }

    /// The parameters that differ from their defaults: `node-monitor-grace-period: 50s → 20s`.
    pub fn changed_parameters(&self) -> Vec<String> {
        let mut changes = Vec::new();
        for parameter in &self.parameters {
            if let Some(value) = parameter.changed_value() {
                let default = parameter.format(parameter.default);
                changes.push(format!(
                    "{}: {default} → {}",
                    parameter.name,
                    parameter.format(value)
                ));
            }
        }
        changes
    }

    /// The parameters that have another value in `other`, with that value.
    pub fn parameters_unlike<'a>(
        &'a self,
        other: &'a RealSystem,
    ) -> impl Iterator<Item = (&'a Parameter, f64)> {
        let pairs = self.parameters.iter().zip(&other.parameters);
        pairs.filter_map(|(own, other)| {
            let own_value = own.usable_value()?;
            let other_value = other.value?;
            (precise_number(own_value) != precise_number(other_value)).then_some((own, other_value))
        })
    }

    /// The parameters whose `follows` formula uses one of the `changed` ones, each with its new
    /// value.
    pub fn following_parameters(&self, changed: &[(&str, f64)]) -> Vec<(&Parameter, f64)> {
        let mut values = ParameterValues::of(&self.parameters);
        let new_value = |name: &str| {
            changed.iter().rfind(|(changed, _)| *changed == name).map(|(_, value)| *value)
        };
        let mut changed_names = Vec::new();
        for parameter in &self.parameters {
            if let Some(value) = new_value(&parameter.name) {
                changed_names.push(parameter.name_in_formulas());
                values.set(parameter, value);
            }
        }

        let mut following = Vec::new();
        for parameter in &self.parameters {
            let Some(formula) = &parameter.follows else { continue };
            let uses_changed = formula.paths.iter().any(|path| changed_names.contains(&path.name));
            if !uses_changed || new_value(&parameter.name).is_some() {
                continue;
            }
            if let Ok(Some(result)) = formula.evaluate(&values)
                && let Some(value) = parameter.number_of(&result)
                && Some(value) != parameter.value
            {
                following.push((parameter, value));
            }
        }
        following
    }

    /// The configuration of the real system: its interval, its timeout, and all other parameters
    /// that were changed.
    pub fn lines_to_paste(&self) -> Vec<String> {
        self.lines_of(
            self.parameters.iter().filter(|parameter| {
                parameter.role.is_some() || parameter.changed_value().is_some()
            }),
        )
    }

    /// The configuration of the real system for some of its parameters.
    pub fn lines_of<'a>(&'a self, parameters: impl Iterator<Item = &'a Parameter>) -> Vec<String> {
        // For each place, such as a file: a heading, followed by its lines.
        let mut sections = Vec::<Vec<String>>::new();
        let values = ParameterValues::of(&self.parameters);
        for parameter in parameters {
            let Some(value) = parameter.usable_value() else { continue };
            let text = if parameter.words.is_empty() {
                precise_number(value)
            } else {
                parameter.format(value)
            };

            let mut lines = vec![(&parameter.place, &parameter.line)];
            for NeededLine { line, place, when } in &parameter.needs {
                if values.satisfy(when.as_ref()) {
                    lines.push((place.as_ref().unwrap_or(&parameter.place), line));
                }
            }
            for (Description(place), Description(line)) in lines {
                let heading = format!("# {place}");
                let line = line.replace("{}", &text);
                match sections.iter_mut().find(|section| section[0] == heading) {
                    Some(section) if section.contains(&line) => (),
                    Some(section) => section.push(line),
                    None => sections.push(vec![heading, line]),
                }
            }
        }
        sections.concat()
    }

    /// What the real system needs besides the changed parameters, such as a higher limit for one.
    pub fn needed_lines(&self) -> Vec<String> {
        if !self.may_name_settings() {
            return Vec::new();
        }

        let values = ParameterValues::of(&self.parameters);
        let mut lines = Vec::new();
        for parameter in &self.parameters {
            let Some(value) = parameter.value.filter(|value| *value != parameter.default) else {
                continue;
            };
            for NeededLine { line, when, .. } in &parameter.needs {
                if when.is_some() && values.satisfy(when.as_ref()) {
                    lines.push(line.0.replace("{}", &precise_number(value)));
                }
            }
        }
        lines
    }

    /// The messages of the *traps*: the `[[rules]]` that the values of the parameters break.
    pub fn traps(&self) -> Vec<String> {
        self.broken_rules().filter_map(Rule::message).collect()
    }

    /// Whether a broken rule mentions this parameter.
    pub fn has_trap_about(&self, parameter: &Parameter) -> bool {
        self.broken_rules().any(|rule| rule.is_about(parameter))
    }

    /// The rules whose conditions hold. None count as long as all parameters have their defaults.
    fn broken_rules(&self) -> impl Iterator<Item = &Rule> {
        let is_changed = !self.changed_parameters().is_empty();
        let values = ParameterValues::of(&self.parameters);
        self.rules.iter().filter(move |rule| is_changed && values.satisfy(Some(&rule.when)))
    }
}
