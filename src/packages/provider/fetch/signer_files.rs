//! Adds signers and revocations to the files that list them.

use std::time::SystemTime;

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::task::poll_until_ready;
use provender_protocols::signature::{KnownSigners, KnownSignersFile};

/// Adds signers to a file, and waits while another process writes to it.
///
/// Fails if the file is malformed, or cannot be read or written.
pub async fn add_signers(file: &KnownSignersFile, new: &KnownSigners) -> Result<(), Diagnostic> {
    let try_add = || {
        let file = file.clone();
        let new = new.clone();
        move || file.try_add(&new)
    };
    poll_until_ready(try_add, || {}).await
}

/// The current date in UTC, e.g. `17 Dec 2026`.
pub fn today() -> String {
    let date = httpdate::fmt_http_date(SystemTime::now());
    date.get(5..16).unwrap_or_default().to_owned()
}
