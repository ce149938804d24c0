//! The terminal on which progress bars are drawn.
//!
//! `indicatif` fills the last line, and leaves the cursor at its end. The terminal's echo of Ctrl-C
//! would then wrap to a new line, and the bars would be cleared one line too low. So the cursor
//! returns to the start of its line after each drawing.

use std::io;

use console::Term;
use indicatif::{ProgressDrawTarget, TermLike};

/// The default of `indicatif`, in drawings per second.
const REFRESH_RATE: u8 = 20;

/// Draws on stderr, unless that is no terminal or cannot move its cursor.
pub(super) fn stderr_target() -> ProgressDrawTarget {
    if ProgressDrawTarget::stderr().is_hidden() {
        return ProgressDrawTarget::hidden();
    }

    let terminal = BarTerminal(Term::buffered_stderr());
    ProgressDrawTarget::term_like_with_hz(Box::new(terminal), REFRESH_RATE)
}

#[derive(Debug)]
struct BarTerminal(Term);

impl TermLike for BarTerminal {
    fn flush(&self) -> io::Result<()> {
        self.0.write_str("\r")?;
        self.0.flush()
    }

    fn width(&self) -> u16 {
        self.0.width()
    }

    fn height(&self) -> u16 {
        self.0.height()
    }

    fn move_cursor_up(&self, count: usize) -> io::Result<()> {
        self.0.move_cursor_up(count)
    }

    fn move_cursor_down(&self, count: usize) -> io::Result<()> {
        self.0.move_cursor_down(count)
    }

    fn move_cursor_right(&self, count: usize) -> io::Result<()> {
        self.0.move_cursor_right(count)
    }

    fn move_cursor_left(&self, count: usize) -> io::Result<()> {
        self.0.move_cursor_left(count)
    }

    fn write_line(&self, text: &str) -> io::Result<()> {
        self.0.write_line(text)
    }

    fn write_str(&self, text: &str) -> io::Result<()> {
        self.0.write_str(text)
    }

    fn clear_line(&self) -> io::Result<()> {
        self.0.clear_line()
    }
}
