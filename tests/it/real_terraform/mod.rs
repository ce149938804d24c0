//! Checks that the real `terraform` and `tofu` accept our results, and compares them with their
//! own.
//!
//! A test is skipped with a message if its tool is missing or unusable; in our CI, it fails instead.
//! Tests that install from our results use each tool of
//! `support::terraform::all`.

mod root_pair;

#[cfg(unix)]
mod air_gap;
#[cfg(unix)]
mod client_settings;
#[cfg(unix)]
mod command_lines;
mod configurations;
#[cfg(unix)]
mod data_dirs;
#[cfg(unix)]
mod exec;
mod expressions;
mod init_after_install;
mod init_after_recursive_install;
mod init_beside_the_cache;
mod init_by_methods;
mod init_from_local_directory;
mod init_from_mirror;
mod lock;
mod lock_file_edits;
mod lock_file_steps;
mod locks_of_tofu;
#[cfg(unix)]
mod login;
#[cfg(unix)]
mod matrix;
mod mirror_of_terraform;
#[cfg(unix)]
mod module_files;
#[cfg(unix)]
mod modules;
#[cfg(unix)]
mod plugin_cache;
mod providers_lock;
#[cfg(unix)]
mod pull_through;
mod real_lock_files;
#[cfg(unix)]
mod release_policy;
#[cfg(unix)]
mod same_command_line;
#[cfg(unix)]
mod served_mirror;
#[cfg(target_os = "linux")]
mod sign_in;
#[cfg(unix)]
mod skipped_providers;
#[cfg(unix)]
mod ssh_sources;
#[cfg(unix)]
mod terragrunt;
#[cfg(target_os = "linux")]
mod terragrunt_branches;
#[cfg(target_os = "linux")]
mod terragrunt_command_lines;
#[cfg(unix)]
mod terragrunt_downloads;
#[cfg(target_os = "linux")]
mod terragrunt_gate;
#[cfg(target_os = "linux")]
mod terragrunt_generated;
#[cfg(target_os = "linux")]
mod terragrunt_mirror;
#[cfg(unix)]
mod terragrunt_stacks;
#[cfg(target_os = "linux")]
mod terragrunt_state;
#[cfg(unix)]
mod type_changes;
#[cfg(unix)]
mod unusual_packages;
mod unusual_releases;
mod verify;
#[cfg(unix)]
mod wrappers;
