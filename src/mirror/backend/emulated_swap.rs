//! Compare-and-swap for a store that has no conditional writes.
//!
//! The writer reads the revision again after its write. That notices another writer, unless that
//! one stalls between its own comparison and write.

use std::time::{Duration, Instant};

use tokio::sync::Mutex;

use provender_foundation::diagnostic::Diagnostic;

use crate::backend::Revision;

/// The shortest wait before a document that was just written is read again.
const MIN_SETTLING_TIME: Duration = Duration::from_millis(150);

#[derive(Debug, Default)]
pub(super) struct EmulatedSwap {
    /// Serializes the writes of this process.
    guard: Mutex<()>,
}

impl EmulatedSwap {
    /// Runs `write` if the document has the `expected` revision. Returns the new revision, or `None`
    /// if another writer has come before or after. The caller then applies its change again.
    pub(super) async fn swap<R>(
        &self,
        expected: Option<&Revision>,
        read_revision: impl Fn() -> R,
        write: impl Future<Output = Result<Revision, Diagnostic>>,
    ) -> Result<Option<Revision>, Diagnostic>
    where
        R: Future<Output = Result<Option<Revision>, Diagnostic>>,
    {
        let guard = self.guard.lock().await;
        let compared = Instant::now();
        if read_revision().await?.as_ref() != expected {
            return Ok(None);
        }
        let written = write.await?;
        drop(guard);

        // A writer that has compared before this write needs about as long to overwrite it.
        tokio::time::sleep(MIN_SETTLING_TIME.max(2 * compared.elapsed())).await;
        Ok(read_revision().await?.filter(|stored| *stored == written))
    }
}
