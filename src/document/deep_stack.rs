//! Runs recursive work on a stack that is large enough for it.

use std::cell::Cell;
use std::io;
use std::thread::{self, Scope, ScopedJoinHandle};

use tracing::Span;

/// The HCL reader allows [`MAX_DEPTH`](crate::document::hcl::MAX_DEPTH) levels of nesting, and
/// evaluation recurses as deep. In an unoptimised build, this exceeds the default thread stack of 2
/// MiB.
const STACK_BYTES: usize = 32 << 20;

thread_local! {
    /// Whether this thread has such a stack.
    static IS_DEEP: Cell<bool> = const { Cell::new(false) };
}

/// Runs `work` on a thread with a large stack and waits for it. Uses the current thread if its
/// stack is large enough. Panics are propagated.
pub fn on_deep_stack<T: Send>(work: impl FnOnce() -> T + Send) -> io::Result<T> {
    if IS_DEEP.get() {
        return Ok(work());
    }
    thread::scope(|scope| {
        let worker = spawn_deep(scope, work)?;
        Ok(worker.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
    })
}

/// Starts a thread with a stack that is large enough for [`on_deep_stack`].
pub fn spawn_deep<'scope, T: Send + 'scope>(
    scope: &'scope Scope<'scope, '_>,
    work: impl FnOnce() -> T + Send + 'scope,
) -> io::Result<ScopedJoinHandle<'scope, T>> {
    let builder = thread::Builder::new().stack_size(STACK_BYTES);
    let span = Span::current();
    builder.spawn_scoped(scope, move || {
        IS_DEEP.set(true);
        span.in_scope(work)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_deep_thread_serves_what_is_nested_in_it() {
        let own = thread::current().id();
        let id = || thread::current().id();
        let (outer, inner) = on_deep_stack(|| (id(), on_deep_stack(id).unwrap())).unwrap();
        assert!(outer == inner && outer != own);
        assert!(on_deep_stack(id).unwrap() != own);
    }
}
