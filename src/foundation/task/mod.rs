//! Runs work on other threads, shares it between tasks, and waits for it.
//!
//! - `blocking` keeps file I/O and hashing off the async threads, and uses all cores for synchronous
//!   work.
//! - `single_flight_cache` computes a value once for all tasks that request it.
//! - [`boxed`] keeps an `async fn` from being compiled in several crates.
//! - [`contain_panic`] turns a panic in one future into its error.
//! - `waiting` records what the process waits for, for the progress display.

mod blocking;
mod single_flight_cache;
mod waiting;

use std::any::Any;
use std::panic::AssertUnwindSafe;

use futures_util::{FutureExt, TryFutureExt};

use crate::diagnostic::{Diagnostic, ErrorKind};

/// Makes an `async fn` return a boxed future: `#[boxed]`, or `#[boxed(?Send)]` if it stays on one thread.
///
/// The body of an `async fn` is compiled again in each crate that awaits it, with all that it awaits.
/// A boxed one is compiled once, in its own crate. Use it for a large function that other crates reach.
pub use async_recursion::async_recursion as boxed;
pub(crate) use blocking::{CpuPermit, POLL_INTERVAL, POLLS_BEFORE_NOTICE};
pub use blocking::{
    parallel_map, poll_until_ready, read_ahead, run_blocking, run_cpu_bound, share_large_stack,
    with_large_stack,
};
pub use single_flight_cache::SingleFlightCache;
pub use waiting::WaitGuard;

/// Runs `future`, and fails with a [`bug_error`] if it panics. Like any other error, a panic leaves
/// the work of `future` half done.
///
/// The panic hook still sees the panic. So `cli` fails the command, even if this error is dropped.
//
// This is no `async fn`, because that would store `future` twice.
pub fn contain_panic<T>(
    future: impl Future<Output = T>,
) -> impl Future<Output = Result<T, Diagnostic>> {
    AssertUnwindSafe(future).catch_unwind().map_err(|payload| bug_error(panic_message(&*payload)))
}

/// The text that was passed to `panic!`; empty if the payload is not a string.
pub fn panic_message(payload: &(dyn Any + Send)) -> &str {
    let owned = payload.downcast_ref::<String>().map(String::as_str);
    let text = owned.or(payload.downcast_ref::<&str>().copied());
    text.unwrap_or_default()
}

/// The error for a panic with this `message`.
pub fn bug_error(message: &str) -> Diagnostic {
    ErrorKind::Local.error(format!("this is a bug in `provender`: {message}"))
}

#[cfg(test)]
mod tests {
    use tokio::task::yield_now;

    use super::*;
    use crate::task::run_blocking;

    #[tokio::test]
    async fn output_is_passed_on() {
        assert_eq!(contain_panic(async { 7 }).await, Ok(7));
    }

    #[tokio::test]
    async fn panic_becomes_an_error_with_its_message() {
        let after_a_wait = contain_panic(async {
            yield_now().await;
            panic!("a literal");
        });
        assert_eq!(after_a_wait.await, Err(bug_error("a literal")));

        let number = 7;
        let on_another_thread = contain_panic(run_blocking(move || panic!("number {number}")));
        assert_eq!(on_another_thread.await, Err(bug_error("number 7")));
    }
}
