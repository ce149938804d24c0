//! The commands that only report: `explain`, `list`, `outdated` and `versions`.

mod explain;
mod list;
mod outdated;
mod outdated_modules;
mod versions;
