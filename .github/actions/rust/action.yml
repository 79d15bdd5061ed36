# The Rust of a runner can be too old to build hbsim, or so new that Clippy has further warnings.
name: rust
description: Installs the version of Rust that Cargo.toml names, and makes it the default.

runs:
  using: composite
  steps:
    - shell: bash
      run: |
        rustup default "$(sed -n 's/^rust-version = "\(.*\)"/\1/p' Cargo.toml)"
        rustup component add clippy rustfmt
