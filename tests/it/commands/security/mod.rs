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
mod modules;
#[cfg(unix)]
mod pasting;
mod providers;
#[cfg(unix)]
mod publishing;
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
