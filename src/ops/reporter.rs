//! How a use case reports progress, whatever displays it.
//!
//! Events of one package come in this order: `started`, then any number of `sized`, `advanced`,
//! `resumed`, `restarted` and `stage`, then `finished`. Packages that need no work come as `finished` only.
//!
//! Warnings are not reported here, but with `tracing::warn!`, as in all other modules.

use crate::document::PackageId;
use crate::ops::PackageOutcome;

/// The work on a package after its download.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Stage {
    /// Hashes of the whole archive are computed.
    Proving,
    /// Files are written.
    Unpacking,
}

/// Whether code that several commands share logs its warnings.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Warnings {
    Show,
    /// For callers that only look something up, so that the warnings do not concern their users.
    Hide,
}

impl Warnings {
    pub(in crate::ops) fn log(self, text: &str) {
        match self {
            Self::Show => tracing::warn!("{text}"),
            Self::Hide => {}
        }
    }
}

/// Receives the events of a run, from several threads at once.
pub trait Reporter: Send + Sync {
    /// The number of packages is known; some may turn out to be present already.
    fn planned(&self, packages: usize);
    /// The download begins.
    fn started(&self, id: &PackageId);
    /// The size in bytes is known; can be called again, with the same or another size.
    fn sized(&self, id: &PackageId, bytes: u64);
    /// This many more bytes have arrived.
    fn advanced(&self, id: &PackageId, bytes: u64);
    /// This many bytes are there from an earlier run.
    fn resumed(&self, id: &PackageId, bytes: u64);
    /// The download starts again from the first byte.
    fn restarted(&self, id: &PackageId);
    fn stage(&self, id: &PackageId, stage: Stage);
    /// The package is done: installed, kept or failed.
    fn finished(&self, outcome: &PackageOutcome);
    /// For messages that are worth a line in a normal run.
    fn note(&self, text: &str);
}

/// Prints nothing; for tests, and for callers that only need the result.
#[derive(Debug, Clone, Copy, Default)]
pub struct SilentReporter;

impl Reporter for SilentReporter {
    fn planned(&self, _: usize) {}
    fn started(&self, _: &PackageId) {}
    fn sized(&self, _: &PackageId, _: u64) {}
    fn advanced(&self, _: &PackageId, _: u64) {}
    fn resumed(&self, _: &PackageId, _: u64) {}
    fn restarted(&self, _: &PackageId) {}
    fn stage(&self, _: &PackageId, _: Stage) {}
    fn finished(&self, _: &PackageOutcome) {}
    fn note(&self, _: &str) {}
}
