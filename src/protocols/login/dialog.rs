//! The dialog with the user during a login.

use std::io;
use std::sync::Arc;

use tokio::sync::mpsc;
use url::Url;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::secret::Secret;

/// Whether the login starts a browser.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BrowserMode {
    /// Starts a browser if one is available. The URL is shown in any case.
    Open,
    /// The user opens the URL, perhaps on another machine.
    Manual,
}

/// Prints messages and asks questions. Questions block, so each runs on its own thread.
pub trait LoginDialog: Send + Sync {
    /// Prints a status message at the default verbosity.
    fn note(&self, text: &str);
    /// Prints a URL to open, alone on its line so that people and scripts can copy it. It is shown
    /// in any case.
    fn show_url(&self, url: &Url);
    /// Whether a person answers the questions, not a script.
    fn is_interactive(&self) -> bool;
    /// Asks for a line that is shown while it is typed.
    ///
    /// Fails if the input cannot be read, or ends before a line.
    fn prompt(&self, question: &str) -> io::Result<String>;
    /// Asks for a line that must not be shown.
    ///
    /// Fails if the input cannot be read, or ends before a line.
    fn prompt_secret(&self, question: &str) -> io::Result<Secret>;
    /// Like [`Self::prompt_secret`], but reads to the end of an input that is not a terminal.
    fn read_secret(&self, question: &str) -> io::Result<Secret>;
    /// The lines of standard input from now on. The channel closes at the end of the input.
    fn stdin_lines(&self) -> mpsc::Receiver<Secret>;
}

/// Runs a question on its own thread. If the command is interrupted, nothing waits for that thread.
pub(crate) async fn spawn_prompt<T: Send + 'static>(
    dialog: &Arc<dyn LoginDialog>,
    question: impl FnOnce(&dyn LoginDialog) -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    let dialog = Arc::clone(dialog);
    let (sender, receiver) = tokio::sync::oneshot::channel();
    std::thread::spawn(move || {
        // Fails if the command was interrupted and no longer waits for the answer.
        let _ = sender.send(question(dialog.as_ref()));
    });
    receiver.await.unwrap_or_else(|_| Err(io::ErrorKind::UnexpectedEof.into()))
}

/// The error for a prompt that failed or that the user interrupted.
pub(crate) fn input_error(error: &io::Error) -> Diagnostic {
    if error.kind() == io::ErrorKind::Interrupted {
        return ErrorKind::Interrupted.error("interrupted");
    }
    ErrorKind::Local.error("cannot read the input").caused_by(error)
}
