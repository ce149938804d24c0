//! `login`, `logout` and `auth`.

mod browser;
mod credentials;
#[cfg(unix)]
mod credentials_helper;
mod other_hosts;
mod token;
