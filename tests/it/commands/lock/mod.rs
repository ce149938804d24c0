//! `lock`, and the lock files of providers and modules.

mod line_endings;
mod module_tree;
pub(super) mod modules;
mod providers;
mod stacks;
