//! Damaged results give a report or an error, even if their checksums are valid.

#![no_main]

use std::fs;

use hbsim::cli::StoredResults;
use hbsim_fuzz::{show, small_session};
use hbsim_sim::runner::encode_block;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    let folder = tempfile::tempdir().expect("a folder");
    fs::write(folder.path().join("manifest.toml"), "").expect("it can be written");
    fs::write(folder.path().join("records.bin"), with_valid_checksums(bytes))
        .expect("it can be written");
    show(
        StoredResults::open(folder.path(), &small_session())
            .and_then(|results| results.report(&small_session())),
    );
});

/// Keeps the first line, and writes each block again. The last one may be shorter than it claims.
fn with_valid_checksums(bytes: &[u8]) -> Vec<u8> {
    let mut file = bytes.split_inclusive(|byte| *byte == b'\n').next().unwrap_or_default().to_vec();
    let mut header_checksum = None;
    while let Some((&[a, b, c, d, ..], rest)) = bytes[file.len()..].split_first_chunk::<8>() {
        let length = rest.len().min(u32::from_le_bytes([a, b, c, d]) as usize);
        let (block, checksum) = encode_block(&rest[..length], header_checksum.unwrap_or(0));
        header_checksum.get_or_insert(checksum);
        file.extend(block);
    }
    file
}
