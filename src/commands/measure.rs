//! `measure`: turns logs into conditions.

use std::path::Path;

use super::ConditionsInput;
use crate::config::{FileError, InputFile};
use crate::error::Error;
use crate::logs::{BaseConditions, Measurements, PauseLog, PingLog};
use crate::report::{Block, Remark, Report, WIDTH, wrap_text};

/// The conditions that logs are added to, unless the user names others.
const DEFAULT_BASE: &str = "zone";

pub(super) fn measure(
    ping: Option<&InputFile>,
    gc: Option<&InputFile>,
    base: Option<&ConditionsInput>,
) -> Result<Report, Error> {
    let (base, logs) = (read_base(base)?, read_logs(ping, gc)?);
    let remarks =
        logs.notes(&base).iter().map(|note| Remark::new(wrap_text(note, WIDTH).join("\n"))).collect();
    Ok(Report { remarks, ..Report::of_blocks(vec![Block::Lines(logs.to_conditions(&base))]) })
}

impl ConditionsInput {
    /// The conditions that the logs of one node show, like `--ping` and `--gc`. At least one log is needed.
    ///
    /// Pings replace the latency and the packet loss of `base`, which defaults to `zone`. Its faults remain.
    ///
    /// ```
    /// # use hbsim::*;
    /// let ping = InputFile::new("ping.log", "64 bytes from 192.0.2.1: icmp_seq=1 ttl=57 time=12.4 ms");
    /// let mut scenario = ScenarioInput::built_in("haproxy")?;
    /// scenario.conditions = Some(ConditionsInput::from_logs(Some(&ping), None, None)?);
    /// let report = Session::new().answer(&Request::Check { scenario })?;
    /// assert!(report.to_text(false).contains("as measured in ping.log"));
    /// # Ok::<(), Error>(())
    /// ```
    pub fn from_logs(
        ping: Option<&InputFile>,
        gc: Option<&InputFile>,
        base: Option<&ConditionsInput>,
    ) -> Result<ConditionsInput, Error> {
        let text = read_logs(ping, gc)?.to_conditions(&read_base(base)?);
        let [ping, gc] = [ping, gc].map(|log| Some(log?.name.clone()));
        let base = base.map(|base| base.name().to_owned());
        Ok(ConditionsInput::Measured { ping, gc, base, text })
    }
}

fn read_base(base: Option<&ConditionsInput>) -> Result<BaseConditions, Error> {
    let default = ConditionsInput::BuiltIn(DEFAULT_BASE.to_owned());
    let base = base.unwrap_or(&default);
    BaseConditions::read(file_name(base.name()), base.text()?)
}

fn file_name(path: &str) -> &str {
    Path::new(path).file_name().and_then(|name| name.to_str()).unwrap_or(path)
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
    read(file_name(&log.name), &log.text)
        .map_err(|FileError { reason, help }| Error::invalid(reason).with_help(help))
}
