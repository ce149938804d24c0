//! `provender` installs, locks, mirrors and verifies providers and modules for Terraform and
//! OpenTofu.
//!
//! Data flows one way: **arguments → requirements → resolution → download → verification →
//! destination → report**. `docs/architecture.md` follows one provider and one module through the
//! code. The library exists so that tests, benchmarks and examples can use the binary's code; it has
//! no stable API.
//!
//! # Where things are
//!
//! Each folder is a subject. A module uses only those that follow it in this table, which a test
//! checks.
//!
//! | layer | module | holds |
//! |---|---|---|
//! | interface | `cli` | arguments, one file per command, the `Session`, and all output |
//! | | `server` | `serve`: registry, mirror and git protocols; pull-through, tokens, the web page |
//! | use cases | `mirror` | filling, pruning and verifying a mirror; `publish`; which signing keys it trusts |
//! | | `project` | `install`, `lock`, `verify`, `outdated`, `tree` and `list` for root modules |
//! | | `login` | `login`, `logout` and `auth status`: OAuth with PKCE, the callback server |
//! | | `context` | the settings of a run, and the clients and package sources built from them |
//! | packages | `module` | module versions, getters (http, buckets, OCI, files, git), `modules.json` |
//! | | `provider` | provider sources, version selection, download, the plugin cache |
//! | | `cache` | our own cache of providers and modules, by content |
//! | | `report` | progress, outcomes and the findings of `verify`, as values |
//! | | `package` | the check that turns a downloaded provider into a `VerifiedPackage` |
//! | protocols | `git` | the only code that starts `git` |
//! | | `bucket`, `oci` | clients for S3, GCS and Azure; for OCI registries, with Docker's logins |
//! | | `registry` | service discovery, `providers.v1`, `modules.v1`, the network mirror protocol |
//! | | `credentials` | finding and storing tokens: variables, the file, helpers, the keyring |
//! | | `signature` | OpenPGP signatures of SHA256SUMS; the file of known keys |
//! | inputs | `configuration` | reading `.tf` files, evaluating sources, finding root modules |
//! | | `settings` | the environment, the CLI configuration (`.terraformrc`), `provender.hcl` |
//! | | `lockfile` | the formats of `.terraform.lock.hcl` and of the module lock |
//! | foundation | `http` | the client: TLS, proxies, retries, resuming, which host gets a token |
//! | | `archive` | unpacking zip and tar, and computing `h1:` hashes |
//! | | `hcl`, `json` | the two syntaxes, without Terraform's meaning |
//! | | `fs` | atomic writes, file locks, paths that follow no symlink |
//! | | `address`, `hash`, `version` | values that are always valid: addresses, module sources, platforms, digests, constraints |
//! | | `process`, `diagnostic`, `secret` | child processes; errors, hints and exit codes; masking |
//!
//! Comments name the source of a rule. "promise 3" is in `SECURITY.md`. "facts/providers 6.4" is in
//! `docs/facts`, and its test cases are in `tests/vectors`.
//!
//! # Terms in comments
//!
//! - *The tools* are `terraform` and `tofu`. *The tool* is the one that a run acts for.
//! - A *call* is a `module` block. Its *own package* is `.terraform/modules/KEY`.
//! - A *unit* is a root module that Terragrunt runs.
//! - A *shim* is this program under the name `terraform` or `tofu`.
//! - A *catalog* holds everything that a mirror knows about one provider or module source.
//! - "Blocks." marks a function that blocks its thread. See `fs::run_blocking` for async callers.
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
//! - `real_terraform` installs the written files with the real tools.
//! - `real_openssl` connects to OpenSSL with the TLS algorithms that `ring` lacks.
//! - `layering` checks the table above. `generated` checks the man pages, the completions and `docs`.
//!
//! `benches` measures single functions, and compares whole commands with the real tool.

#![cfg_attr(test, expect(clippy::disallowed_methods, reason = "tests may start programs"))]

#[path = "foundation/address/mod.rs"]
pub mod address;
#[path = "foundation/archive/mod.rs"]
pub mod archive;
#[path = "protocols/bucket/mod.rs"]
mod bucket;
#[path = "packages/cache/mod.rs"]
pub mod cache;
#[path = "cli/lib.rs"]
pub mod cli;
#[path = "configuration/lib.rs"]
pub mod configuration;
#[path = "packages/context/mod.rs"]
mod context;
#[path = "protocols/credentials/mod.rs"]
pub mod credentials;
#[path = "foundation/diagnostic/mod.rs"]
pub mod diagnostic;
#[path = "foundation/fs/mod.rs"]
pub mod fs;
#[path = "protocols/git/mod.rs"]
pub mod git;
#[path = "foundation/hash/mod.rs"]
pub mod hash;
#[path = "foundation/hcl/mod.rs"]
pub mod hcl;
#[path = "protocols/http/mod.rs"]
pub mod http;
#[path = "foundation/json/mod.rs"]
pub mod json;
#[path = "configuration/lockfile/mod.rs"]
pub mod lockfile;
#[path = "protocols/login/mod.rs"]
pub mod login;
#[path = "mirror/lib.rs"]
pub mod mirror;
#[path = "packages/module/mod.rs"]
pub mod module;
#[path = "protocols/oci/mod.rs"]
mod oci;
#[path = "packages/package/mod.rs"]
pub mod package;
#[path = "foundation/process/mod.rs"]
mod process;
#[path = "project/lib.rs"]
pub mod project;
#[path = "packages/provider/mod.rs"]
pub mod provider;
#[path = "protocols/registry/mod.rs"]
pub mod registry;
#[path = "packages/report/mod.rs"]
pub mod report;
#[path = "foundation/secret/mod.rs"]
pub mod secret;
#[path = "server/lib.rs"]
mod server;
#[path = "foundation/settings/mod.rs"]
pub mod settings;
#[path = "protocols/signature/mod.rs"]
pub mod signature;
#[path = "foundation/version/mod.rs"]
pub mod version;
