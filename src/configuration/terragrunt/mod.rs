//! Reads Terragrunt units without running anything: their sources and generated files.
//!
//! `unit` merges a unit's file with those that it includes. `source` and `generate` decode the two
//! parts that decide packages, and `variables` the `inputs` that module sources may use.
//! `dependency` finds the outputs that it reads from other units.
//! `unresolved` describes a part that cannot be computed, and `source_address` what is known about such a source.
//! `scope` resolves references, and `functions` has Terragrunt's own
//! functions. `download` finds the files that Terragrunt changes in a downloaded source, and `hooks`
//! those that its hooks may change. `store` reads the releases that Terragrunt has
//! stored. `stack` reads stack files, `member` their blocks, and `template`
//! compares their units with the originals. `arguments` reads its command line. The rules are those of Terragrunt 1.2.
//!
//! Only the expressions that these parts need are evaluated. A value that cannot be computed fails a
//! part only if a source, a version or a requirement depends on it, so a file can use `run_cmd` or
//! `dependency` for anything else. Attacks and their defences:
//! - *`run_cmd` and hooks*: never run; the value is unknown (promise 1).
//! - *`get_env` in a source*, to send a secret: only allowed variables are read (promise 5).
//! - *An included or read file outside the repository*: not read (promise 5).
//! - *Files that read each other*: all files of a unit share one limit on cost and depth.

pub mod arguments;
mod dependency;
mod download;
mod environment;
mod file_names;
mod functions;
mod generate;
mod hooks;
mod member;
mod scope;
mod source;
mod source_address;
mod stack;
mod store;
mod template;
#[cfg(test)]
mod tests;
mod unit;
mod unresolved;
mod variables;

pub use dependency::DependencyOutput;
pub use download::{GenerateEffect, UnitDownload};
pub use environment::UnitEnvironment;
pub use file_names::{GENERATED_UNITS_DIR, STACK_MANIFEST_FILE, has_configuration};
pub(crate) use file_names::{STACK_FILE, unit_file};
pub(crate) use generate::IfExists;
pub use hooks::HookScope;
pub use source::{UnitSource, public_bucket_address};
pub use stack::{
    STACK_LOCKS_DIR, TemplateOriginals, generating_stacks, has_stack_file, stack_generation,
    stack_lock_dir,
};
pub(crate) use stack::{Stack, Template, unused_lock_dirs};
pub use store::StoredReleases;
pub use template::GenerationStatus;
pub use unit::Unit;
pub(crate) use unit::UnitReader;
pub use unresolved::UnresolvedUnitPart;
