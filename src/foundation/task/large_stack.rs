//! Runs recursive work on a stack that is large enough for it.

use std::cell::Cell;
use std::io;
use std::thread::{self, Scope, ScopedJoinHandle};

use tracing::Span;

/// The size of a large stack. The HCL reader allows `MAX_DEPTH` levels of nesting, and evaluation
/// recurses as deep. In an unoptimised build, this exceeds the default thread stack of 2 MiB.
const STACK_BYTES: usize = 32 << 20;

thread_local! {
/// Whether this thread was started with a stack of `STACK_BYTES`.
    static HAS_LARGE_STACK: Cell<bool> = const { Cell::new(false) };
}

/// Runs `work` on a thread with a large stack and waits for it. Uses the current thread if its
/// stack is large enough. Panics are propagated.
///
/// Fails if the thread cannot be started.
pub fn with_large_stack<T: Send>(work: impl FnOnce() -> T + Send) -> io::Result<T> {
    if HAS_LARGE_STACK.get() {
        return Ok(work());
    }

    let mut result = None;
    run_on_new_thread(Box::new(|| result = Some(work())))?;
    Ok(result.unwrap_or_else(|| unreachable!("the thread has run `work`")))
}

/// Runs `work` on a new thread with a large stack, and waits for it. It is not generic, so that the
/// code that starts a thread is compiled once for all callers.
fn run_on_new_thread(work: Box<dyn FnOnce() + Send + '_>) -> io::Result<()> {
    thread::scope(|scope| {
        let worker = spawn_with_large_stack(scope, work)?;
        worker.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        Ok(())
    })
}

/// Lets all calls of [`with_large_stack`] in `work` share one thread. If the thread cannot be
/// started, `work` runs on the current thread, and those calls report the error.
pub fn share_large_stack<T: Send>(mut work: impl FnMut() -> T + Send) -> T {
    with_large_stack(&mut work).unwrap_or_else(|_| work())
}

/// Starts a thread with a stack that is large enough for [`with_large_stack`].
pub(super) fn spawn_with_large_stack<'scope, T: Send + 'scope>(
    scope: &'scope Scope<'scope, '_>,
    work: impl FnOnce() -> T + Send + 'scope,
) -> io::Result<ScopedJoinHandle<'scope, T>> {
    let builder = thread::Builder::new().stack_size(STACK_BYTES);
    let span = Span::current();

    builder.spawn_scoped(scope, move || {
        HAS_LARGE_STACK.set(true);
        span.in_scope(work)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nested_calls_reuse_the_large_stack_thread() {
        let own = thread::current().id();
        let id = || thread::current().id();
        let (outer, inner) = with_large_stack(|| (id(), with_large_stack(id).unwrap())).unwrap();

        assert!(outer == inner && outer != own);
        assert!(with_large_stack(id).unwrap() != own);
    }
}
