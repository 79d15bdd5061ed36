//! `measure`: turns logs into conditions.

use std::path::Path;

use super::ConditionsInput;
use crate::config::{FileError, InputFile};
use crate::error::Error;
use crate::logs::{Measurements, PauseLog, PingLog};
use crate::report::{Block, Remark, Report, WIDTH, wrap_text};

pub(super) fn measure(ping: Option<&InputFile>, gc: Option<&InputFile>) -> Result<Report, Error> {
    let logs = read_logs(ping, gc)?;
    let remarks = logs.notes().iter().map(|note| Remark::new(wrap_text(note, WIDTH).join("\n"))).collect();
    Ok(Report { remarks, ..Report::of_blocks(vec![Block::Lines(logs.to_conditions())]) })
}

impl ConditionsInput {
    /// The conditions that the logs of one node show, like `--ping` and `--gc`. At least one log is needed.
    ///
    /// ```
    /// # use hbsim::*;
    /// let ping = InputFile::new("ping.log", "64 bytes from 192.0.2.1: icmp_seq=1 ttl=57 time=12.4 ms");
    /// let mut scenario = ScenarioInput::built_in("haproxy")?;
    /// scenario.conditions = Some(ConditionsInput::from_logs(Some(&ping), None)?);
    /// let report = Session::new().answer(&Request::Check { scenario })?;
    /// assert!(report.to_text(false).contains("as measured in ping.log"));
    /// # Ok::<(), Error>(())
    /// ```
    pub fn from_logs(ping: Option<&InputFile>, gc: Option<&InputFile>) -> Result<ConditionsInput, Error> {
        let text = read_logs(ping, gc)?.to_conditions();
        let [ping, gc] = [ping, gc].map(|log| Some(log?.name.clone()));
        Ok(ConditionsInput::Measured { ping, gc, text })
    }
}

pub(super) fn read_logs(ping: Option<&InputFile>, gc: Option<&InputFile>) -> Result<Measurements, Error> {
    if ping.or(gc).is_none() {
        return Err(Error::invalid("there is no log").with_help("give `ping`, `gc`, or both"));
    }
    Ok(Measurements {
        pings: ping.map(|log| read_log(log, PingLog::read)).transpose()?,
        pauses: gc.map(|log| read_log(log, PauseLog::read)).transpose()?,
    })
}

fn read_log<T>(log: &InputFile, read: fn(&str, &str) -> Result<T, FileError>) -> Result<T, Error> {
    let name = Path::new(&log.name).file_name().unwrap_or_default().to_string_lossy();
    read(&name, &log.text).map_err(|FileError { reason, help }| Error::invalid(reason).with_help(help))
}
