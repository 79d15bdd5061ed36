//! A changed scenario is the same as one that was written that way.

use hbsim_sim::{Error, Metric, Scenario};
use hbsim_test_support::project;

fn read(interval: &str) -> Result<Scenario, Error> {
    Scenario::from_toml(&format!(
        "duration = '2m'
        cluster.nodes = 10
        topology = {{ kind = 'centralized', interval = '{interval}' }}
        detector = {{ kind = 'misses', misses = 3 }}
        faults = [{{ kind = 'crash', nodes = 'n7', at = '1m' }}]"
    ))
}

#[test]
fn the_detector_follows_another_interval() -> Result<(), Error> {
    let changed = read("1s")?.with("interval", "5s")?;
    assert_eq!(changed.to_toml()?, read("5s")?.to_toml()?);
    assert_eq!(changed.run()?.value(Metric::FalsePositives), Some(0.0));
    Ok(())
}

#[test]
fn values_need_only_be_valid_together() -> Result<(), Error> {
    assert!(read("1s")?.with("warmup", "500s").is_err());
    assert!(read("1s")?.sweep(&[("interval", "2s"), ("topology.interval", "5s")]).is_err());
    assert!(read("1s")?.with_all(&[("warmup", "500s"), ("duration", "10m")]).is_ok());
    Ok(())
}

#[test]
fn each_row_of_a_sweep_is_a_run_with_its_values() -> Result<(), Error> {
    let scenario = read("1s")?;
    let rows = scenario.sweep(&[("topology", "centralized,gossip"), ("timeout", "8s,12s")])?;
    assert_eq!(rows.len(), 4);
    for row in rows {
        let alone = scenario.with("topology", &row.values[0])?.with("timeout", &row.values[1])?;
        let [swept, alone] = [row.estimates?, alone.run()?];
        assert_eq!(swept.get(Metric::DetectionMean), alone.get(Metric::DetectionMean));
    }
    Ok(())
}

#[test]
fn a_file_finds_its_log_also_after_a_change() -> Result<(), Error> {
    let scenario = Scenario::from_file(project().join("scenarios/faults/measured-pauses.toml"))?;
    scenario.with("nodes", 5).map(drop)
}
