//! `provender` installs, mirrors and verifies providers and modules for Terraform and OpenTofu.
//!
//! The program finds a registry, selects versions, downloads packages, verifies them and stores
//! them: in a root module, in a local mirror directory, or in a mirror for machines without
//! internet access. It is a single package with a library and a binary, so that tests and examples
//! can use the same code as the binary. The library has no stable API.
//!
//! # The flow
//!
//! Data flows in one direction: **arguments → requirements → plan → packages → verification →
//! storage → report**.
//!
//! | step | from what to what | where |
//! |---|---|---|
//! | read | command line, configuration of all modules, state and lock file → requirements | [`commands`], [`config`], [`document`] |
//! | resolve | requirements and the versions of a [`source`] → what to download and what to keep | [`ops`] |
//! | fetch | package location → file on disk, hashed while it downloads | [`ops`], [`http`] |
//! | verify | downloaded package → [`VerifiedPackage`](package::VerifiedPackage), which nothing else can create | [`package`] |
//! | store | verified package → package cache, install directory, mirror | [`store`] |
//! | report | [`Summary`](ops::Summary) → text or JSON, exit code | [`ui`], [`commands`] |
//!
//! # The floors
//!
//! A module may only use modules on lower floors, not those on its own floor or above. A test
//! checks this in the sources.
//!
//! | floor | modules | what they are |
//! |---|---|---|
//! | 8 | [`commands`] | the command line: one file per command, with arguments and `run`; the only user of clap |
//! | 7 | [`ui`] | all output to the terminal: printer, progress, tables, JSON report |
//! | 6 | [`ops`] | one directory per use case; no printing, no clap |
//! | 5 | [`source`], [`store`] | where packages come from; where verified packages are stored |
//! | 4 | [`registry`], [`package`] | discovery, the protocols of provider and module registries and network mirrors; OpenPGP, archives, hashes of packages |
//! | 3 | [`auth`], [`bucket`] | tokens: which host they belong to, where they are stored, how to log in; object stores, for mirrors and modules |
//! | 2 | [`http`], [`config`] | the HTTP client; root modules, the tools' configuration, the environment |
//! | 1 | [`document`], [`disk`], [`process`] | formats without I/O; atomic writes, locks, safe paths; child processes |
//! | 0 | [`address`], [`version`], [`mod@hash`], [`secret`], [`failure`] | values that are always valid |
//!
//! Every module may use [`failure`], the type of all errors, and [`secret`], which masks
//! secrets in output.
//!
//! # Where to start
//!
//! - For what the program does: [`commands::Cli`], then `run` of one command, then its directory in
//!   [`ops`].
//! - For what it trusts: [`package`]. Only [`authenticate`](package::authenticate) turns a
//!   downloaded package into a verified one. Packages from the [cache](store::PackageCache), which
//!   were verified earlier, come back through [`IntactArchive`](package::IntactArchive).
//! - For known attacks: every module that reads hostile input starts with a list of them.
//! - For the reason behind a rule: comments refer to numbered facts about the tools and protocols,
//!   such as "facts/providers 6.4". They are in `docs/facts`, and their test cases in
//!   `tests/vectors`.
//!
//! # Tests
//!
//! Rules for values are tested next to the code. The other tests are one binary, `tests/it`:
//!
//! - `commands` runs the built binary against a registry in the test process (`support`). It has a
//!   folder per command, and `security` with a file per promise.
//! - `conformance` compares results with those of the original tools.
//! - `faults` runs the binary against a registry that misbehaves.
//! - `interruption` kills the binary at random moments.
//! - `hostile_input` mutates the input of parsers. `fuzz` runs the same targets with libFuzzer.
//! - `real_terraform` installs the written files with the real tool.
//! - `layering` checks the floors. `generated` checks the man pages, the completions and `docs`.
//!
//! `benches` measures single functions, and compares whole commands with the real tool.

#![cfg_attr(test, expect(clippy::disallowed_methods, reason = "tests may start programs"))]

pub mod address;
pub mod archive;
mod bucket;
pub mod cache;
pub mod cli;
pub mod configuration;
pub mod credentials;
pub mod diagnostic;
pub mod fs;
pub mod git;
pub mod hash;
pub mod hcl;
pub mod http;
pub mod json;
pub mod lockfile;
pub mod login;
pub mod mirror;
pub mod module;
mod oci;
pub mod package;
mod process;
pub mod project;
pub mod provider;
pub mod registry;
pub mod report;
pub mod secret;
pub mod settings;
pub mod signature;
pub mod version;
