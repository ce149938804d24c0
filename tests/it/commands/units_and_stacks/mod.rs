//! The commands on Terragrunt units and stacks.

mod autoinclude;
mod hooks;
mod moving_sources;
pub(super) mod remote_locks;
mod shared_locks;
pub(super) mod stacks;
mod templates;
mod units;
mod unknown_values;
