//! The project file, `provender.hcl`: what a repository or company has decided for all runs.

mod age;
mod age_rules;
mod blocked_release;
mod file;
mod find;
mod read;
mod release_rules;
mod suggestion;

pub(crate) use age::parse_age;
pub(crate) use age_rules::AgeLimit;
pub(crate) use blocked_release::{BlockReason, BlockedRelease, format_utc_minute};
pub(crate) use file::PROJECT_FILE_NAME;
pub use file::ProjectFile;
pub(crate) use find::LoadedProjectFile;
pub(crate) use release_rules::{KnownProviders, ReleaseRules, Rule, RuleAction};
