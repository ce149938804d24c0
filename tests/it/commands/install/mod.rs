//! `install`.

mod addresses;
mod after_edit;
mod downgrades;
#[cfg(unix)]
mod from_mirror;
mod git_history;
#[cfg(unix)]
mod linked_configuration;
mod locked;
#[cfg(unix)]
mod locked_checks;
#[cfg(unix)]
mod module_changes;
#[cfg(unix)]
mod module_concurrency;
mod modules;
mod native_syntax;
mod plugin_dir;
mod preview;
mod provider_archives;
#[cfg(unix)]
mod provider_links;
mod recursive;
mod requirements;
mod root;
#[cfg(unix)]
mod single_module;
#[cfg(unix)]
mod source_values;
