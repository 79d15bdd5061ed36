//! What real clients saw, compared with `[clients]` of the presets.

use hbsim::Time;
use hbsim_engine::clients::ClientOutcome;
use hbsim_engine::control::RunControl;
use hbsim_engine::history::Status;
use hbsim_engine::metrics::RunRecord;
use hbsim_sim::single_run::run_in_detail;
use hbsim_test_support::runs::first_runs;
use hbsim_test_support::snapshots;

use super::{Experiment, Sample, experiments, file, presets, samples_of};

/// How far the simulated mean may be from the real one, as a share of it.
const TOLERANCE: f64 = 0.15;
/// Where hbsim has nothing at all, a request that was in flight can still fail.
const NEXT_TO_NOTHING: f64 = 0.05;
const RUNS: u32 = 200;

fn mean(values: impl IntoIterator<Item = f64>) -> Option<f64> {
    let (sum, count) =
        values.into_iter().fold((0.0, 0.0), |(sum, count), value| (sum + value, count + 1.0));
    (count > 0.0).then(|| sum / count)
}

impl Experiment<'_> {
    fn clients(&self, changes: &[String]) -> Vec<ClientOutcome> {
        first_runs(&self.scenario(changes), RUNS).iter().map(RunRecord::clients).collect()
    }

    /// The real and the simulated mean of each column that the samples have.
    fn client_rows(&self) -> Vec<(&'static str, Option<f64>, Option<f64>)> {
        let Experiment { setting, fault, .. } = self;
        let changes = &self.preset.settings[setting].without_reply;
        let outside = self.clients(if fault == "outage" { changes } else { &[] });
        assert!(outside.iter().all(|run| run.failovers == 1), "each trial has one failover");
        let real = |column: fn(&Sample) -> Option<f64>| mean(self.real(column));
        let simulated = |value: fn(&ClientOutcome) -> f64| mean(outside.iter().map(value));
        let lost_writes = real(|sample| sample.lost_writes);
        let local = lost_writes.map(|_| self.clients(&["clients.local_share=1".to_owned()]));
        vec![
            ("failover_s", real(|sample| sample.failover_s), simulated(|run| run.failover_s)),
            ("failed", real(|sample| sample.failed), simulated(ClientOutcome::failed_total)),
            // A retry after a refusal is not slow.
            (
                "slow",
                real(|sample| sample.slow).filter(|_| fault == "outage"),
                simulated(|run| run.retried),
            ),
            (
                "lost_writes",
                lost_writes,
                mean(local.into_iter().flatten().map(|run| run.conflicting_writes)),
            ),
        ]
    }

    /// The same for a lease: when another node leads, and when the old leader stops.
    fn lease_rows(&self) -> Vec<(&'static str, Option<f64>, Option<f64>)> {
        let failovers = self.clients(&[]).into_iter().filter(|run| run.failovers > 0);
        let failover = mean(failovers.map(|run| run.failover_s));
        let is_lasting_outage = self.fault == "outage" && self.length_s == 0.0;
        let partition =
            "faults=[{kind='partition',isolate='leader',at={between=['35s','45s']}}]".to_owned();
        let scenario = self.scenario(&Vec::from_iter(is_lasting_outage.then_some(partition)));
        let stop = |run| {
            let history = run_in_detail(&scenario, run, None, &RunControl::default())?.history?;
            let is_fault = |status: &Status| matches!(status, Status::CutOff | Status::Paused(_));
            let (periods, (_, fault)) = history.nodes().find_map(|(_, all)| {
                Some((all, all.iter().find(|(status, _)| is_fault(status))?))
            })?;
            let (_, leading) = periods.iter().find(|(status, _)| *status == Status::Leading)?;
            (leading.end < Time::AFTER_ANY_RUN).then(|| (leading.end - fault.start).seconds())
        };
        vec![
            ("failover_s", mean(self.real(|sample| sample.dead_s)), failover),
            (
                "old_leader_stops_s",
                mean(self.real(|sample| sample.first_s)),
                mean((0..RUNS).filter_map(stop)),
            ),
        ]
    }
}

#[test]
fn failover_times_failed_requests_and_lost_writes_are_within_15_percent() {
    let mut table = "experiment,metric,trials,real,simulated\n".to_owned();
    let mut differences = Vec::new();
    for (name, preset) in &presets() {
        let has_clients = file(&format!("samples/clients/{name}.csv")).exists();
        let samples =
            samples_of(&if has_clients { format!("clients/{name}") } else { name.clone() });
        for (title, experiment) in experiments(name, preset, samples) {
            let Experiment { fault, length_s, .. } = &experiment;
            let rows = match has_clients {
                true => experiment.client_rows(),
                // After a short outage, only some trials have a failover, and it can come after
                // their end.
                false if experiment.has_lease() && (*length_s == 0.0 || fault == "pause") => {
                    experiment.lease_rows()
                }
                false => continue,
            };
            for (metric, real, simulated) in rows {
                let Some(real) = real else { continue };
                let simulated =
                    simulated.unwrap_or_else(|| panic!("{title} has no simulated {metric}"));
                let row = format!(
                    "{title},{metric},{},{real:.2},{simulated:.2}\n",
                    experiment.samples.len()
                );
                differences.extend(
                    ((real - simulated).abs() > (TOLERANCE * real).max(NEXT_TO_NOTHING))
                        .then(|| row.clone()),
                );
                table += &row;
            }
        }
    }
    snapshots::assert_stored(&file("clients.csv"), &table);
    assert_eq!(differences, [""; 0]);
}
