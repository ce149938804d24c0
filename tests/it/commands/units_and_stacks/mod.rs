//! The commands on Terragrunt units and stacks.

mod autoinclude;
mod hooks;
mod moving_sources;
mod remote_locks;
mod shared_locks;
mod stacks;
mod templates;
mod units;
mod unknown_values;
