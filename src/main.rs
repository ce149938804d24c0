//! `provender` installs, locks, mirrors and verifies providers and modules for Terraform and
//! OpenTofu.
//!
//! Data flows one way: **arguments → requirements → resolution → download → verification →
//! destination → report**. `docs/contributing/architecture.md` follows one provider and one module
//! through the code.
//!
//! # Where things are
//!
//! Each folder of `src` is a crate, and each folder of a crate is a subject. The crates are parts
//! of this program, and have no stable API. A crate uses only those that follow it in this table.
//!
//! | crate | holds |
//! |---|---|
//! | [`provender_cli`] | arguments, one file per command, the `Session`, and all output |
//! | `provender_server` | `serve`: registry, mirror and git protocols; pull-through, tokens, the web page |
//! | `provender_mirror` | filling, pruning and verifying a mirror; `publish`; which signing keys it trusts |
//! | `provender_catalog` | what a mirror stores about its packages, and how that may change |
//! | `provender_exec` | `exec` and its shims |
//! | `provender_upgrade` | `outdated`, `upgrade` and `tree` |
//! | `provender_project` | `install`, `lock`, `verify`, `check`, `diff` and `list` for root modules |
//! | `provender_packages` | finding, downloading, verifying and caching providers and modules |
//! | `provender_protocols` | HTTP, registries, signatures, credentials, `login`, OCI, buckets and git |
//! | `provender_configuration` | reading `.tf` files and lock files, finding root modules |
//! | [`provender_settings`] | the environment, the CLI configuration and `provender.hcl` |
//! | `provender_foundation` | addresses, versions, hashes, errors, files and archives |
//!
//! Comments name the source of a rule. "promise 3" is in `SECURITY.md`. "facts/providers 6.4" is in
//! `docs/contributing/facts`, and its test cases are in `tests/vectors`.
//!
//! # Terms in comments
//!
//! - *The tools* are `terraform` and `tofu`. *The tool* is the one that a run acts for.
//! - A *call* is a `module` block. Its *own package* is `.terraform/modules/KEY`.
//! - A *unit* is a root module that Terragrunt runs.
//! - A *shim* is this program under the name `terraform` or `tofu`.
//! - A *catalog* holds everything that a mirror knows about one provider or module source.
//! - "Blocks the thread." marks a function that async code calls through `run_blocking`.
//!
//! # Tests
//!
//! Rules for values are tested next to the code. The other tests are one binary, `tests/it`:
//!
//! - `commands` runs the built binary against a registry from `tests/support`. It has a
//!   folder per command, and `security` with a file per promise.
//! - `conformance` compares results with those of the original tools.
//! - `faults` runs the binary against a registry that misbehaves.
//! - `interruption` kills the binary at random moments.
//! - `hostile_input` mutates the input of parsers. `fuzz` runs the same targets with libFuzzer.
//! - `real_terraform` installs the written files with the real tools.
//! - `real_openssl` connects to OpenSSL with the TLS algorithms that `ring` lacks.
//! - `generated` checks the man pages, the completions and `docs`.
//!
//! `benches` measures single functions, and compares whole commands with the real tool.

use std::process::ExitCode;

use provender_settings::Environment;

/// With musl's own allocator, commands that read many root modules take half as long again.
#[cfg(target_env = "musl")]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    provender_cli::run(std::env::args_os(), &Environment::from_process())
}
