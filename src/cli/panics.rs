//! Reports a panic like any other error. Every panic is a bug.

use std::panic::{AssertUnwindSafe, PanicHookInfo, catch_unwind, set_hook};

use parking_lot::Mutex;

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::task::{bug_error, panic_message};

/// The location and message of the first panic on any thread, until it is reported.
static FIRST_PANIC: Mutex<Option<String>> = Mutex::new(None);

/// Runs `work`. Returns an error if any thread panicked in the meantime.
pub(super) fn catch_panics<T>(
    work: impl FnOnce() -> Result<T, Diagnostic>,
) -> Result<T, Diagnostic> {
    let result = catch_fatal_panic(work);
    take_first_panic().map_or(result, Err)
}

/// Runs `work`. Returns an error if a panic ends it. A panic that `work` survives is left for
/// [`take_first_panic`].
pub(super) fn catch_fatal_panic<T>(
    work: impl FnOnce() -> Result<T, Diagnostic>,
) -> Result<T, Diagnostic> {
    set_hook(Box::new(record_panic));

    catch_unwind(AssertUnwindSafe(work)).unwrap_or_else(|payload| {
        // If this is the first panic, take its record, so that it is reported only once.
        let message = panic_message(&*payload);
        let located = FIRST_PANIC.lock().take_if(|first| first.ends_with(message));
        Err(bug(located.as_deref().unwrap_or(message)))
    })
}

/// The error for the first panic, with its location; `None` if there is none left to report.
pub(super) fn take_first_panic() -> Option<Diagnostic> {
    FIRST_PANIC.lock().take().as_deref().map(bug)
}

fn record_panic(panic: &PanicHookInfo<'_>) {
    let location = panic.location().map(ToString::to_string);
    let message = format!("{}: {}", location.unwrap_or_default(), panic_message(panic.payload()));
    tracing::info!("panic at {message}");

    let mut first = FIRST_PANIC.lock();
    first.get_or_insert(message);
}

fn bug(panic: &str) -> Diagnostic {
    bug_error(panic).hint("please report it, including the command that you ran")
}

#[cfg(test)]
mod tests {
    use std::process::ExitCode;
    use std::sync::Arc;

    use futures_util::FutureExt;
    use serde::Serialize;
    use serde_json::{Value, json};

    use provender_foundation::task::contain_panic;

    use super::*;
    use crate::output::{AnyReport, Colour, Format, Printer, PrinterOptions, Report, Verbosity};
    use crate::runtime::finish;

    const BUG: &str = "this is a bug in `provender`: ";

    /// The hook and the record belong to the process, so the cases must not run at the same time.
    #[test]
    fn no_panic_is_lost() {
        // Restored at the end, so that this test and others can report their failures.
        let previous_hook = std::panic::take_hook();

        let on_thread = catch_panics(|| {
            let _ = std::thread::spawn(|| panic!("on a thread")).join();
            Ok(())
        });
        let without_panic = run(|| ());
        let contained = run(|| drop_panic("first"));
        let two_contained = run(|| ["first", "second"].into_iter().for_each(drop_panic));
        let fatal = run(|| panic!("fatal"));
        let contained_and_fatal = run(|| {
            drop_panic("first");
            panic!("fatal");
        });

        std::panic::set_hook(previous_hook);

        // A shim has no report, so any panic replaces its result.
        let message = mask_location(&on_thread.unwrap_err().to_string());
        assert_eq!(message, "LOCATION: on a thread");

        let outcome = |code: u8, result, errors: &[&str]| Outcome {
            code: code.into(),
            result,
            errors: errors.iter().map(ToString::to_string).collect(),
        };
        assert_eq!(without_panic, outcome(0, json!("done"), &[]));
        assert_eq!(contained, outcome(1, json!("done"), &["LOCATION: first"]));
        assert_eq!(two_contained, contained);
        assert_eq!(fatal, outcome(1, Value::Null, &["LOCATION: fatal"]));
        assert_eq!(contained_and_fatal, outcome(1, Value::Null, &["fatal", "LOCATION: first"]));
    }

    #[derive(Debug, PartialEq)]
    struct Outcome {
        code: ExitCode,
        result: Value,
        errors: Vec<String>,
    }

    #[derive(Serialize)]
    struct Success(&'static str);

    impl Report for Success {}

    /// Runs a command that succeeds after `work`, and reads its only JSON document.
    fn run(work: impl FnOnce()) -> Outcome {
        let options = PrinterOptions {
            verbosity: Verbosity::Quiet,
            colour: Colour::Off,
            stdout_colour: Colour::Off,
            bars: false,
            format: Format::Json,
        };
        let output = Arc::new(Mutex::new(Vec::new()));
        let printer = Printer::with_streams(options, output.clone(), output.clone());

        let result = catch_fatal_panic(|| {
            work();
            Ok(AnyReport::new(Success("done")))
        });
        let code = finish(&printer, "test", result);

        let document: Value = serde_json::from_slice(&output.lock()).unwrap();
        let errors = document["errors"].as_array().unwrap().iter();
        let errors =
            errors.map(|error| mask_location(error["message"].as_str().unwrap())).collect();
        Outcome { code, result: document["result"].clone(), errors }
    }

    /// Contains a panic, and drops its error.
    fn drop_panic(message: &str) {
        drop(contain_panic(async { panic!("{message}") }).now_or_never());
    }

    /// The rest of a bug's `message`, with a placeholder for a location in this file.
    fn mask_location(message: &str) -> String {
        let rest = message.strip_prefix(BUG).unwrap();
        match rest.strip_prefix(file!()).and_then(|rest| rest.split_once(": ")) {
            Some((_line, text)) => format!("LOCATION: {text}"),
            None => rest.to_owned(),
        }
    }
}
