//! Whether there is a terminal, and its width.

use std::io::{IsTerminal as _, stderr, stdin, stdout};

use terminal_size::{Width, terminal_size_of};

/// The number of columns, or `None` if stdout is not a terminal. Lines can then have any length.
pub(crate) fn stdout_width() -> Option<usize> {
    let (Width(columns), _) = terminal_size_of(stdout())?;
    Some(usize::from(columns))
}

/// Like [`stdout_width`], for stderr.
pub(super) fn stderr_width() -> Option<usize> {
    let (Width(columns), _) = terminal_size_of(stderr())?;
    Some(usize::from(columns))
}

/// Whether a user can see a prompt and answer it.
pub(crate) fn is_interactive() -> bool {
    stdin().is_terminal() && stderr().is_terminal()
}
