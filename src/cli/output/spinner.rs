//! A line above the progress bars that says what the program is waiting for.

use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use indicatif::{MultiProgress, ProgressBar, ProgressStyle};

use provender_foundation::task::WaitGuard;

use crate::output::lines::sanitize_line;

const TEMPLATE: &str = "{spinner} {wide_msg}";
const TICK_INTERVAL: Duration = Duration::from_millis(100);
/// The time before the spinner first appears, so that fast commands show none.
const DELAY: Duration = Duration::from_millis(400);

/// A thread that draws the spinner until this value is dropped.
pub(crate) struct Spinner(Option<(Sender<()>, JoinHandle<()>)>);

impl Spinner {
    /// Starts the spinner's thread. Does nothing if `bars` is `None`.
    pub(crate) fn start(bars: Option<&MultiProgress>) -> Self {
        Self(bars.cloned().and_then(|bars| {
            let (stop, stopped) = channel();
            let is_running =
                move || stopped.recv_timeout(TICK_INTERVAL) == Err(RecvTimeoutError::Timeout);
            let thread = thread::Builder::new().spawn(move || draw(&bars, is_running));
            Some((stop, thread.ok()?))
        }))
    }
}

impl Drop for Spinner {
    fn drop(&mut self) {
        if let Some((stop, thread)) = self.0.take() {
            drop(stop);
            drop(thread.join());
        }
    }
}

/// Shows the longest-running wait while `is_running` returns `true`. Removes the spinner whenever
/// the program waits for nothing, since it may then prompt the user.
fn draw(bars: &MultiProgress, is_running: impl Fn() -> bool) {
    let style =
        ProgressStyle::with_template(TEMPLATE).unwrap_or_else(|_| ProgressStyle::default_spinner());
    let start = Instant::now();

    let mut line: Option<ProgressBar> = None;
    let remove = |line: Option<ProgressBar>| {
        if let Some(line) = line {
            line.finish_and_clear();
            bars.remove(&line);
        }
    };

    while is_running() {
        match WaitGuard::longest() {
            Some((text, age)) if start.elapsed() > DELAY => {
                let new = || bars.insert(0, ProgressBar::new_spinner().with_style(style.clone()));
                let line = line.get_or_insert_with(new);
                line.set_message(message(&text, age));
                line.tick();
            }
            Some(_) | None => remove(line.take()),
        }
    }
    remove(line);
}

fn message(text: &str, age: Duration) -> String {
    match age.as_secs() {
        0 | 1 => sanitize_line(text),
        seconds => format!("{}, {seconds} s", sanitize_line(text)),
    }
}
