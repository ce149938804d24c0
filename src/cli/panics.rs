//! Reports a panic like any other error. Every panic is a bug.

use std::any::Any;
use std::panic::{AssertUnwindSafe, PanicHookInfo, catch_unwind, set_hook};

use parking_lot::Mutex;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};

/// The message of the first panic in this process, on any thread.
static FIRST_PANIC: Mutex<Option<String>> = Mutex::new(None);

/// Runs `work`. Returns an error if any thread panicked in the meantime.
pub(super) fn catch_panics<T>(
    work: impl FnOnce() -> Result<T, Diagnostic>,
) -> Result<T, Diagnostic> {
    set_hook(Box::new(record_panic));
    let result = catch_unwind(AssertUnwindSafe(work));

    let first = FIRST_PANIC.lock().take();
    match (first, result) {
        (None, Ok(result)) => result,
        (Some(panic), _) => Err(bug(&panic)),
        (None, Err(payload)) => Err(bug(payload_message(&*payload))),
    }
}

fn record_panic(panic: &PanicHookInfo<'_>) {
    let location = panic.location().map(ToString::to_string);
    let message = format!("{}: {}", location.unwrap_or_default(), payload_message(panic.payload()));
    tracing::info!("panic at {message}");

    let mut first = FIRST_PANIC.lock();
    first.get_or_insert(message);
}

fn payload_message(payload: &(dyn Any + Send)) -> &str {
    let owned = payload.downcast_ref::<String>().map(String::as_str);
    let text = owned.or(payload.downcast_ref::<&str>().copied());
    text.unwrap_or_default()
}

fn bug(panic: &str) -> Diagnostic {
    let error = ErrorKind::Local.error(format!("this is a bug in `provender`: {panic}"));
    error.hint("please report it, including the command that you ran")
}

#[cfg(test)]
mod tests {
    use provender_foundation::diagnostic::ErrorKind;

    use super::*;

    #[test]
    fn a_panic_on_any_thread_is_an_error() {
        // Restored at the end, so that other tests can report their failures.
        let previous_hook = std::panic::take_hook();

        let on_thread = || {
            let _ = std::thread::spawn(|| panic!("no such {}", "luck")).join();
            Ok(())
        };

        let error = catch_panics(on_thread).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::Local);
        let message = error.to_string();
        assert!(message.starts_with("this is a bug in `provender`: src"), "{message}");
        assert!(message.ends_with(": no such luck"), "{message}");

        assert!(catch_panics(|| -> Result<(), _> { panic!("here") }).is_err());
        assert!(catch_panics(|| Ok(())).is_ok());

        std::panic::set_hook(previous_hook);
    }
}
