//! The promises of `SECURITY.md`, one file for each promise that has code.

#[cfg(unix)]
mod addresses;
#[cfg(unix)]
mod commands;
#[cfg(unix)]
mod guards;
#[cfg(unix)]
mod interruptions;
#[cfg(unix)]
mod limits;
#[cfg(unix)]
mod malformed_addresses;
#[cfg(unix)]
mod modules;
#[cfg(unix)]
mod open_server;
#[cfg(unix)]
mod pasting;
#[cfg(unix)]
mod plain_http;
#[cfg(unix)]
mod private_sources;
mod providers;
#[cfg(unix)]
mod secrets;
#[cfg(unix)]
mod server;
#[cfg(unix)]
mod sign_in;
#[cfg(unix)]
mod transit;
#[cfg(unix)]
mod uploads;
#[cfg(unix)]
mod writes;
