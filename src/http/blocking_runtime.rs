//! A Tokio runtime for sending requests from synchronous code.

use std::io;
use std::sync::OnceLock;

use tokio::runtime::{Builder, Runtime};

/// Runs a request to completion on the calling thread.
#[derive(Debug, Clone, Copy)]
pub(crate) struct BlockingRuntime(&'static Runtime);

impl BlockingRuntime {
    /// Requests have a runtime of their own, so that those in progress can end while the main one
    /// shuts down.
    pub(crate) fn new() -> io::Result<Self> {
        static RUNTIME: OnceLock<Runtime> = OnceLock::new();
        if let Some(runtime) = RUNTIME.get() {
            return Ok(Self(runtime));
        }
        let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
        Ok(Self(RUNTIME.get_or_init(|| runtime)))
    }

    pub(crate) fn block_on<T>(self, request: impl Future<Output = T>) -> T {
        tokio::task::block_in_place(|| self.0.block_on(request))
    }
}
