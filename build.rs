//! Embeds the playground if `HBSIM_PLAYGROUND` names its page. Releases do that; other builds need
//! only Rust.

use std::path::PathBuf;
use std::{env, fs, io};

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-env-changed=HBSIM_PLAYGROUND");
    let page = match env::var("HBSIM_PLAYGROUND") {
        Ok(path) if !path.is_empty() => {
            println!("cargo::rerun-if-changed={path}");
            fs::read(&path)
                .map_err(|error| io::Error::other(format!("HBSIM_PLAYGROUND={path}: {error}")))?
        }
        _ => Vec::new(),
    };
    let folder = PathBuf::from(env::var_os("OUT_DIR").expect("Cargo sets it"));
    fs::write(folder.join("playground.html"), page)
}
