//! The project file, `provender.hcl`: default options, packages to mirror, and rules for releases.
//!
//! `find` locates the file within its `scope`, `file` reads it from disk, and `read` parses it into a
//! [`ProjectFile`]. `release_rules` applies its `allow` and `deny` blocks, and `age_rules` its
//! `min_age` and `not_after`. `nested` combines the files of a directory and its parents.
//! `label` reads what a block names, and `rule` matches it with a release.

mod age_rules;
mod blocked_release;
mod file;
mod find;
mod label;
mod nested;
mod partly_known_source;
mod read;
mod recorded;
mod release_pattern;
mod release_rules;
mod rule;
mod scope;
mod source_pattern;
mod suggestion;

pub use age_rules::AgeLimit;
pub use blocked_release::{BlockReason, BlockedRelease, IN_THIS_MIRROR, format_utc_minute};
pub use file::{LoadedProjectFile, PROJECT_FILE_NAME, ProjectFile};
pub use find::{ProjectFiles, RunStart};
pub use nested::ProjectSettings;
pub use partly_known_source::PartlyKnownSource;
pub use recorded::RuleScope;
pub use release_pattern::{DirectSources, KnownProviders};
pub use release_rules::ReleaseRules;
pub use rule::{Rule, RuleAction};
