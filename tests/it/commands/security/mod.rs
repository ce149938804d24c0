//! The promises of `SECURITY.md`, one file for each promise that has code.

#[cfg(unix)]
mod fixture;

#[cfg(unix)]
mod commands;
#[cfg(unix)]
mod interruptions;
#[cfg(unix)]
mod limits;
#[cfg(unix)]
mod modules;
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

/// Whether an exit code is a valid result for tampered files: success, an unreadable file, a failed
/// verification or a difference. Usage errors and crashes are not valid.
fn accepts_or_refuses(code: i32) -> bool {
    matches!(code, 0 | 1 | 10 | 11)
}
