//! The options `--ping` and `--gc`.

use std::fs::File;
use std::io::Read;
use std::path::Path;
use std::sync::{Arc, OnceLock};

use clap::Args;

use crate::config::{FileError, printable};
use crate::logs::{Measurements, PauseLog, PingLog, decode};

/// The maximum size of a log: months of pings.
const MAX_BYTES: u64 = 512 << 20;

/// The logs of one node.
#[derive(Clone, Debug, Default, Args)]
pub(in crate::cli) struct LogFiles {
    /// A measured network: the output of ping, or probe durations from Prometheus
    #[arg(long, value_name = "FILE")]
    ping: Option<String>,
    /// Measured pauses: a log of Java's garbage collector, or pauses from Prometheus
    #[arg(long, value_name = "FILE")]
    gc: Option<String>,
    /// The logs are read only once, because they can be large, or pipes.
    #[arg(skip)]
    content: Arc<OnceLock<Result<Measurements, String>>>,
}

impl LogFiles {
    /// The options that are given, with their files.
    pub(in crate::cli) fn options(&self) -> Vec<(String, String)> {
        let options = [("--ping", &self.ping), ("--gc", &self.gc)];
        options.into_iter().filter_map(|(name, file)| Some((name.to_owned(), file.clone()?))).collect()
    }

    pub(in crate::cli) fn read(&self) -> Result<&Measurements, String> {
        let read = || {
            Ok(Measurements {
                pings: self.ping.as_ref().map(|path| read_log(path, PingLog::read)).transpose()?,
                pauses: self.gc.as_ref().map(|path| read_log(path, PauseLog::read)).transpose()?,
            })
        };
        self.content.get_or_init(read).as_ref().map_err(String::clone)
    }
}

fn read_log<T>(path: &str, read: fn(&str, &str) -> Result<T, FileError>) -> Result<T, String> {
    let mut bytes = Vec::new();
    let size = File::open(path).and_then(|file| file.take(MAX_BYTES + 1).read_to_end(&mut bytes));
    if size.map_err(|error| format!("error: cannot read {}: {error}", printable(path)))? as u64 > MAX_BYTES {
        return Err(format!("error: {} is larger than 512 MiB\n  = use a part of it", printable(path)));
    }
    let name = Path::new(path).file_name().unwrap_or_default().to_string_lossy();
    read(&name, &decode(&bytes)).map_err(|FileError { reason, help }| format!("error: {reason}\n  = {help}"))
}
