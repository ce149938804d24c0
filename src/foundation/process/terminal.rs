//! The terminal on which git, ssh and credentials helpers ask for passwords.
//!
//! Many of them may run at once, so one at a time gets the terminal, and no progress bar is drawn
//! meanwhile.

use std::sync::OnceLock;

use tokio::sync::{Mutex, MutexGuard};

type ShowProgress = Box<dyn Fn(bool) + Send + Sync>;

static TERMINAL: OnceLock<Mutex<ShowProgress>> = OnceLock::new();

/// Exclusive use of the terminal. Progress bars are hidden until it is dropped.
pub struct TerminalGuard(MutexGuard<'static, ShowProgress>);

/// Declares that a user sees the terminal of this process. `show_progress` hides the progress bars
/// with `false`, and shows them again with `true`.
pub fn share_terminal(show_progress: impl Fn(bool) + Send + Sync + 'static) {
    TERMINAL.get_or_init(|| Mutex::new(Box::new(show_progress)));
}

/// Waits until no other child process uses the terminal; `None` if no user sees one.
pub async fn acquire_terminal() -> Option<TerminalGuard> {
    let show_progress = TERMINAL.get()?.lock().await;
    show_progress(false);
    Some(TerminalGuard(show_progress))
}

/// Whether a child process can open the terminal, even if all streams are redirected.
pub fn has_controlling_terminal() -> bool {
    cfg!(unix) && std::fs::File::open("/dev/tty").is_ok()
}

impl Drop for TerminalGuard {
    fn drop(&mut self) {
        self.0(true);
    }
}
