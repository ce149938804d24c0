//! The credentials for git and buckets, across all commands. Tokens are in `login`.

mod aws_container;
#[cfg(feature = "aws-profiles")]
mod aws_profiles;
mod cloud_identities;
#[cfg(target_os = "linux")]
mod git_logins;
mod google_logins;
