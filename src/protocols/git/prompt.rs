//! The terminal on which git and ssh ask for passwords, passphrases and new host keys.
//!
//! Many clones run at once, so each first runs without a terminal. If a clone fails because it
//! needs input, it runs again with exclusive use of the terminal.

use std::fmt;
use std::sync::Arc;

use tokio::sync::{Mutex, MutexGuard};

static TERMINAL_LOCK: Mutex<()> = Mutex::const_new(());

/// The user's terminal, which one git process at a time may use for prompts.
#[derive(Clone)]
pub struct PromptTerminal {
    show_progress: Arc<dyn Fn(bool) + Send + Sync>,
}

/// Exclusive use of the terminal. Progress bars are hidden until it is dropped.
pub(crate) struct PromptGuard {
    terminal: PromptTerminal,
    _lock: MutexGuard<'static, ()>,
}

impl PromptTerminal {
    /// `show_progress` hides the progress bars with `false`, and shows them again with `true`.
    pub fn new(show_progress: impl Fn(bool) + Send + Sync + 'static) -> Self {
        Self { show_progress: Arc::new(show_progress) }
    }

    /// Waits until no other git uses the terminal.
    pub(crate) async fn acquire(&self) -> PromptGuard {
        let lock = TERMINAL_LOCK.lock().await;
        (self.show_progress)(false);
        PromptGuard { terminal: self.clone(), _lock: lock }
    }
}

impl fmt::Debug for PromptTerminal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Terminal")
    }
}

impl Drop for PromptGuard {
    fn drop(&mut self) {
        (self.terminal.show_progress)(true);
    }
}
