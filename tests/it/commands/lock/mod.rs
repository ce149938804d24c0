//! `lock`, and the lock files of providers and modules.

mod branches;
mod concurrent;
mod failed_runs;
mod fresh_clone;
mod hash_rules;
mod ignored;
mod layout;
mod merge;
mod merge_sequences;
mod minimal;
mod module_format;
mod module_tree;
mod modules;
mod overrides;
mod pins;
mod platforms;
mod providers;
mod query_values;
mod replaced;
mod stacks;
mod tool_change;
mod unpublished;
mod unused;
