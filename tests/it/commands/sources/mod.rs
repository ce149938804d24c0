//! Where `install`, `lock` and `mirror` get packages from.

mod agreement;
mod aws_container;
#[cfg(feature = "aws-profiles")]
mod aws_profiles;
mod buckets;
mod cli_config_syntax;
mod cloud_identities;
mod expired_urls;
#[cfg(target_os = "linux")]
mod git_logins;
#[cfg(unix)]
mod git_settings;
#[cfg(unix)]
mod git_setups;
mod google_logins;
#[cfg(unix)]
mod large_packages;
mod many_roots;
mod methods;
mod minimum_age;
mod mirror_dates;
mod mirror_denials;
#[cfg(unix)]
mod modules;
#[cfg(unix)]
mod network_mirror;
mod object_urls;
mod plain_network_mirror;
#[cfg(unix)]
mod public_hosts;
#[cfg(unix)]
mod unusual_setups;
