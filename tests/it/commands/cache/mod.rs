//! `cache`, and how other commands use the package cache and the plugin cache.

mod concurrency;
mod corruption;
mod lifecycle;
mod maintenance;
#[cfg(unix)]
mod modules;
mod offline;
mod plugin_cache;
mod plugin_cache_lock;
#[cfg(unix)]
mod read_only_commands;
#[cfg(unix)]
mod restored;
mod reuse;
#[cfg(unix)]
mod untrusted_modules;
