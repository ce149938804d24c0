//! Progress events, independent of how they are displayed.
//!
//! The events of one package come in this order: `on_download_start`, then any number of
//! `on_download_size`, `on_download_progress`, `on_download_resume`, `on_download_restart` and
//! `on_stage`, then `on_finish`. Packages that need no work only get `on_finish`.
//!
//! Warnings go through `tracing::warn!` instead.

use std::fmt::Display;
use std::path::Path;

use tracing::Span;

use provender_configuration::UnresolvedCall;
use provender_foundation::address::{ModuleSource, PackageId, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, Hint, warning};
use provender_foundation::version::Version;

use crate::report::module_outcome::ModuleOutcome;
use crate::report::outcome::PackageOutcome;

/// The work on a package after its download.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PackageStage {
    /// Hashes of the whole archive are computed.
    Verifying,
    /// Files are written.
    Unpacking,
}

/// Whether code that several commands share logs its warnings.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WarningMode {
    Show,
    /// For callers that only look something up, where the warnings would be irrelevant.
    Hide,
}

impl WarningMode {
    /// Logs `text` as a warning, unless warnings are hidden.
    pub fn log(self, text: &str) {
        self.warn(&warning!("{text}"));
    }

    /// Like [`Self::log`], for a warning with hints.
    pub fn warn(self, warning: &Diagnostic) {
        if self == Self::Show {
            warning.warn();
        }
    }
}

/// Receives the progress events of a run, from several threads at once.
///
/// A use case gets a reporter from `RunContext::reporter`, and `cli` implements the display. Events
/// are only for progress, and are ignored by default. The results of a run are in the value that
/// the use case returns.
pub trait Reporter: Send + Sync {
    /// The number of packages is known; some may turn out to be present already.
    fn on_plan(&self, _packages: usize) {}
    /// The download begins. `file` grows from its start, and is not verified yet.
    fn on_download_start(&self, _id: &PackageId, _file: &Path) {}
    /// The size in bytes is known; can be called again, with the same or another size.
    fn on_download_size(&self, _id: &PackageId, _bytes: u64) {}
    /// This many more bytes have arrived.
    fn on_download_progress(&self, _id: &PackageId, _bytes: u64) {}
    /// The download resumes after `bytes` bytes that an earlier run has left.
    fn on_download_resume(&self, _id: &PackageId, _bytes: u64) {}
    /// The download starts again from the first byte.
    fn on_download_restart(&self, _id: &PackageId) {}
    /// The package enters a stage after its download.
    fn on_stage(&self, _id: &PackageId, _stage: PackageStage) {}
    /// Replaces `on_finish` for a package that was only inspected, and so has no outcome.
    fn on_download_end(&self, _id: &PackageId) {}
    /// The package is done: installed, kept or failed.
    fn on_finish(&self, _outcome: &PackageOutcome) {}
    /// The providers that have finished as locked in a root module are not written after all. `root`
    /// is its name, if the run has several.
    fn on_locks_discarded(&self, _root: Option<&str>) {}
    /// A module has been installed, locked, mirrored or removed, or would be.
    fn on_module_change(&self, _outcome: &ModuleOutcome) {}
    /// Lock files move to the other tool, or would. `line` names both tools and the cause.
    fn on_tool_change(&self, line: &str) {
        self.note(line);
    }
    /// The only upload of the run begins, with this many bytes.
    fn on_upload_start(&self, _size: u64) {}
    /// This many bytes of the upload have been sent so far.
    fn on_upload_progress(&self, _sent: u64) {}
    /// Shows a message at normal verbosity.
    fn note(&self, text: &str);
    /// Shows a note that suggests a command.
    fn suggest(&self, _note: &Hint) {}
    /// A message about one root module. A run over many prints only `for_all`, once.
    fn note_in_root(&self, note: &Hint, _for_all: Option<&str>) {
        self.suggest(note);
    }
    /// The modules of the root module with this index are read next, out of `total` root modules.
    fn on_root_start(&self, _index: usize, _total: usize) {}
    /// A root module begins to wait for provider packages.
    fn on_root_pending(&self) {}
    /// A waiting root module has received all of its packages.
    fn on_root_finish(&self) {}
}

/// Prints nothing; for tests, and for callers that only need the result.
#[derive(Debug, Clone, Copy, Default)]
pub struct SilentReporter;

impl Reporter for SilentReporter {
    fn note(&self, _: &str) {}
}

/// A span whose lines of `-v` start with `label`, since several packages are worked on at once.
/// Without `-v` it is disabled, and no label is formatted.
pub fn labelled_span(label: impl Display) -> Span {
    tracing::info_span!("package", %label)
}

/// A span with a label such as `hashicorp/random`.
pub fn provider_span(addr: &ProviderAddr) -> Span {
    labelled_span(format_args!("{}/{}", addr.namespace(), addr.ty()))
}

/// A span with a label such as `hashicorp/random 3.6.0`.
pub fn release_span(addr: &ProviderAddr, version: &Version) -> Span {
    labelled_span(format_args!("{}/{} {version}", addr.namespace(), addr.ty()))
}

/// A span with a label such as `hashicorp/random 3.6.0 linux_amd64`.
pub fn package_span(PackageId { addr, version, platform }: &PackageId) -> Span {
    labelled_span(format_args!("{}/{} {version} {platform}", addr.namespace(), addr.ty()))
}

/// The address of a module from a registry. Other sources are long and can contain secrets, so the
/// key of the call stands for them: `module vpc`.
pub(crate) fn module_span(call: &UnresolvedCall) -> Span {
    if let ModuleSource::Registry(module) = &call.source {
        return labelled_span(&module.addr);
    }
    labelled_span(format_args!("module {}", call.key))
}
