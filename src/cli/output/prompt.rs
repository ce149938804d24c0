//! Reads from the terminal in a way that can be interrupted, and turns its echo on again
//! afterwards.

use std::io;

use parking_lot::{Mutex, MutexGuard};

use provender_foundation::secret::Secret;

type Restore = Box<dyn FnOnce() + Send>;

/// Set while a prompt is open.
static RESTORE: Mutex<Option<Restore>> = Mutex::new(None);

pub(super) fn prompt_hidden(question: &str) -> io::Result<Secret> {
    wait_for_foreground();
    *lock_restore() = save_settings();
    let input = rpassword::prompt_password(question);
    restore_terminal();
    input.map(Secret::new)
}

/// Undoes what an open prompt has changed in the terminal's settings.
pub(crate) fn restore_terminal() {
    if let Some(restore) = lock_restore().take() {
        restore();
    }
}

fn lock_restore() -> MutexGuard<'static, Option<Restore>> {
    RESTORE.lock()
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

#[cfg(unix)]
fn save_settings() -> Option<Restore> {
    use rustix::termios::{OptionalActions, tcgetattr, tcsetattr};

    let settings = tcgetattr(io::stdin()).ok()?;
    Some(Box::new(move || {
        // The terminal may be gone, and then nothing can be printed either.
        let _restored = tcsetattr(io::stdin(), OptionalActions::Now, &settings);
    }))
}

/// Shells on this system set the console up again themselves.
#[cfg(not(unix))]
fn save_settings() -> Option<Restore> {
    None
}
