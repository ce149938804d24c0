//! Retries renames and deletions that another process blocks.
//!
//! On Windows, a virus scanner opens every new program, and nothing above an open file can be
//! renamed or deleted. Other systems never block these calls.

use std::io;
use std::path::Path;
use std::thread::sleep;
use std::time::Duration;

use crate::fs::system;

/// The pause before the first retry. It doubles up to [`MAX_PAUSE`].
const FIRST_PAUSE: Duration = Duration::from_millis(10);
const MAX_PAUSE: Duration = Duration::from_millis(500);
/// The maximum total time to wait between retries. A virus scan of a 500 MiB provider takes
/// seconds.
const TIMEOUT: Duration = Duration::from_secs(10);

pub(crate) fn rename(from: &Path, to: &Path) -> io::Result<()> {
    retry_while_blocked(|| std::fs::rename(from, to))
}

pub(crate) fn retry_while_blocked<T>(call: impl FnMut() -> io::Result<T>) -> io::Result<T> {
    retry(call, system::may_be_blocked, sleep)
}

fn retry<T>(
    mut call: impl FnMut() -> io::Result<T>,
    is_blocked: fn(&io::Error) -> bool,
    mut wait: impl FnMut(Duration),
) -> io::Result<T> {
    let mut pause = FIRST_PAUSE;
    let mut waited = Duration::ZERO;

    loop {
        match call() {
            Err(error) if is_blocked(&error) && waited < TIMEOUT => wait(pause),
            result => return result,
        }
        waited += pause;
        pause = MAX_PAUSE.min(pause * 2);
    }
}

#[cfg(test)]
mod tests {
    use std::io::ErrorKind::{NotFound, ResourceBusy};

    use super::*;

    #[test]
    fn only_blocked_calls_are_retried_and_only_for_ten_seconds() {
        for (kind, failures, is_ok, seconds) in [
            (ResourceBusy, 8, true, 1),
            (ResourceBusy, usize::MAX, false, 10),
            (NotFound, 1, false, 0),
        ] {
            let mut errors = std::iter::repeat_n(kind, failures);
            let mut waited = Duration::ZERO;

            let call = || errors.next().map_or(Ok(()), |kind| Err(kind.into()));
            let result = retry(call, |error| error.kind() == ResourceBusy, |pause| waited += pause);

            assert_eq!((result.is_ok(), waited.as_secs()), (is_ok, seconds), "{kind} {failures}");
        }
    }

    #[cfg(windows)]
    #[test]
    fn rename_waits_for_a_process_that_has_the_file_open() {
        use std::os::windows::fs::OpenOptionsExt as _;

        let dir = tempfile::tempdir().unwrap();
        let [from, to] = ["from.exe", "to.exe"].map(|name| dir.path().join(name));
        std::fs::write(&from, "program").unwrap();
        let mut scanner = std::fs::File::options().read(true).share_mode(1).open(&from).ok();

        let rename = || std::fs::rename(&from, &to);
        retry(rename, system::may_be_blocked, |_| drop(scanner.take())).unwrap();

        assert!(scanner.is_none() && to.is_file());
    }
}
