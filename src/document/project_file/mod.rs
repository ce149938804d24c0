//! The project file, `provender.hcl`: what a repository or company has decided for all runs.

mod age_rules;
mod file;
mod read;
mod refused_release;
mod release_rules;
mod similar;

pub use age_rules::{AgeLimit, AgeRules, AgeScope};
pub use file::{MirrorEntry, PROJECT_FILE_NAME, ProjectFile};
pub(in crate::document) use refused_release::format_utc_minute;
pub use refused_release::{BlockReason, BlockedRelease};
pub use release_rules::{KnownProviders, ReleasePattern, ReleaseRules, Rule, RuleAction};
