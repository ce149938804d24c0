//! The program as its users run it: the built binary in a sealed place, against a registry inside the test process.
//!
//! Each test arranges by a builder, runs, and compares exit code, stdout and stderr as one block; then it looks at files
//! and at what the registry was asked.

/// The registry and the place to run in.
pub mod support;

#[cfg(test)]
mod commands {
    #[cfg(unix)]
    mod git_scene;
    #[cfg(unix)]
    mod guarded_scene;
    mod login_scene;
    #[cfg(unix)]
    mod module_scene;
    mod scene;

    mod air_gap;
    #[cfg(unix)]
    mod bucket_modules;
    mod bucket_refusals;
    mod bucket_sources;
    mod buckets;
    mod cache_care;
    mod cache_damage;
    mod cache_offline;
    mod cache_processes;
    mod cache_reuse;
    mod credentials;
    #[cfg(unix)]
    mod credentials_helper;
    #[cfg(unix)]
    mod denied_modules;
    mod errors;
    mod explain;
    #[cfg(unix)]
    mod git_settings;
    mod hints;
    mod http2;
    mod install_directory;
    mod install_locked;
    #[cfg(unix)]
    mod install_module;
    #[cfg(unix)]
    mod install_modules;
    mod install_recursive;
    mod install_requirements;
    mod install_root;
    #[cfg(unix)]
    mod large_packages;
    mod line_ends;
    #[cfg(unix)]
    mod linked_configuration;
    mod list;
    mod lock;
    #[cfg(unix)]
    mod locked_checks;
    mod login;
    mod login_other_hosts;
    mod login_token;
    mod methods;
    mod minimum_age;
    mod mirror;
    mod mirror_content;
    mod mirror_failures;
    mod mirror_from;
    #[cfg(unix)]
    mod mirror_module_lock;
    #[cfg(unix)]
    mod mirror_modules;
    #[cfg(unix)]
    mod mirror_races;
    mod mirror_selection;
    mod mirror_without_records;
    #[cfg(unix)]
    mod module_cache;
    #[cfg(unix)]
    mod module_directories;
    #[cfg(unix)]
    mod module_far_side;
    mod module_lock;
    mod module_lock_whole;
    #[cfg(unix)]
    mod module_processes;
    #[cfg(unix)]
    mod module_sources;
    mod native_syntax;
    #[cfg(unix)]
    mod oci;
    mod other_tools;
    mod outdated;
    mod outdated_modules;
    mod output;
    mod plugin_cache;
    mod plugin_cache_lock;
    mod plugin_dir;
    #[cfg(unix)]
    mod project_file;
    mod provider_archives;
    #[cfg(unix)]
    mod restored_caches;
    mod security;
    #[cfg(unix)]
    mod source_values;
    mod tool_choice;
    mod usage;
    #[cfg(unix)]
    mod verify_after_install;
    mod verify_installed;
    mod verify_locks;
    mod verify_mirror;
    #[cfg(unix)]
    mod verify_mirror_modules;
    #[cfg(unix)]
    mod verify_modules;
    mod versions;
    mod withheld;
}
