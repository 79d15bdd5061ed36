//! Says what to change, in the names of a real system if there is one.

use hbsim_sim::scenario::{Parameter, ParameterRole, Scenario};

use super::IncidentReport;
use crate::analysis::settings::Setting;
use crate::answers::setup::list_text;

impl IncidentReport {
    /// Adds the change of parameters that prevents the wrong opinion, or says that there is none.
    pub(crate) fn add_remedy(&mut self, scenario: &Scenario, remedy: Option<&Setting>) {
        let Some(Setting { scenario: changed, assignments, .. }) = remedy else {
            if self.settings.is_empty() {
                let none = "No single longer timeout that was tried would have prevented it.";
                self.explanation.push(none.to_owned());
            }
            return;
        };

        let parameters = || changed.parameters_unlike(scenario).map(|(parameter, _)| parameter);
        let mut values: Vec<String> = parameters().filter_map(Parameter::assignment).collect();
        if values.is_empty() {
            values.clone_from(assignments);
        }
        let names = list_text(&values);
        self.explanation.push(format!(
            "{names} would have prevented it in this run. For other runs, ask hbsim tune."
        ));

        if scenario.has_slow_nodes() {
            self.explanation.push(
                "A longer wait may only outlast this fault. For a node that stays slow, give tune \
                 a goal such as --survive \"slow 3s\"."
                    .to_owned(),
            );
        }

        let quoted = |value: &String| {
            if value.contains([' ', '"']) { format!("'{value}'") } else { value.clone() }
        };
        self.settings.push(values.iter().map(quoted).collect::<Vec<_>>().join(" --set "));
        self.explanation.extend(changed.traps().iter().map(|trap| format!("Warning: {trap}.")));
        self.lines_to_paste = changed.lines_of(parameters());
    }

    /// Names the parameters that the explanation of a crash calls the interval and the timeout.
    pub(crate) fn add_names_of_timing(&mut self, scenario: &Scenario) {
        let mut texts = Vec::new();
        for parameter in &scenario.parameters {
            if let Some(role) = parameter.role
                && let Some(assignment) = parameter.assignment()
            {
                let role = if role == ParameterRole::Interval { "interval" } else { "timeout" };
                texts.push(format!("{assignment} sets the {role}"));
            }
        }
        self.explanation.push(format!("In this system, {}.", texts.join(", and ")));
    }
}
