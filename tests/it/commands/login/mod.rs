//! `login`, `logout` and `auth`.

mod browser;
mod credentials;
#[cfg(unix)]
mod credentials_helper;
mod other_hosts;
#[cfg(target_os = "linux")]
#[cfg(feature = "keyring")]
mod renewal;
mod token;
