//! `lock`. The rules that it shares with other commands are in `lock_files`.

mod concurrent;
mod fresh_clone;
mod merge;
mod merge_sequences;
mod minimal_changes;
mod module_tree;
mod platforms;
mod providers;
mod query_values;
mod replaced_releases;
mod stacks;
pub(super) mod tool_change;
mod unpublished_platforms;
