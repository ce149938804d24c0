//! Reads from the terminal in a way that can be interrupted, and turns its echo on again
//! afterwards.

use std::io;

use provender_foundation::process::save_terminal;
use provender_foundation::secret::Secret;

pub(super) fn prompt_hidden(question: &str) -> io::Result<Secret> {
    wait_for_foreground();
    let _settings = save_terminal();
    rpassword::prompt_password(question).map(Secret::new)
}

/// Waits until the process is in the foreground. A background process that reads from the terminal
/// is suspended, even while it is exiting.
#[cfg(unix)]
pub(super) fn wait_for_foreground() {
    use rustix::process::getpgrp;
    use rustix::termios::tcgetpgrp;

    while tcgetpgrp(io::stdin()).is_ok_and(|group| group != getpgrp()) {
        std::thread::sleep(std::time::Duration::from_millis(100));
    }
}

#[cfg(not(unix))]
pub(super) fn wait_for_foreground() {}
