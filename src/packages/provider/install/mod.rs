//! The directories from which the tools run providers: `.terraform/providers` (`providers_dir`) and
//! the `plugin_cache`.

pub(super) mod plugin_cache;
pub(super) mod providers_dir;
mod providers_dir_scan;
