//! The commands that only report: `explain`, `list`, `outdated`, `tree` and `versions`.

mod diff;
mod explain;
mod list;
mod markdown;
mod outdated;
mod outdated_modules;
#[cfg(unix)]
mod outdated_tags;
#[cfg(unix)]
mod sbom;
mod tree;
mod versions;
