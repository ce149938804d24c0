//! Where `install`, `lock` and `mirror` get packages from.

mod buckets;
mod cli_config_syntax;
mod expired_urls;
#[cfg(unix)]
mod git_settings;
#[cfg(unix)]
mod git_setups;
#[cfg(unix)]
mod large_packages;
#[cfg(unix)]
mod localterraform;
mod many_roots;
mod methods;
#[cfg(unix)]
mod modules;
#[cfg(unix)]
mod network_mirror;
mod object_urls;
mod plain_network_mirror;
#[cfg(unix)]
mod public_hosts;
mod same_source;
#[cfg(unix)]
mod unusual_setups;
