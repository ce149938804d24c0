//! Adds provider packages to a mirror.
//!
//! - `run` has the steps in their order. Start reading there.
//! - `package` keeps one package that the mirror has, or verifies and stores it.
//! - `batch` collects the stored packages of a provider, and writes them to its catalog.
//! - `locks` compares packages with the lock files that need them.
//! - `dry_run` reports what a run would download, and finds the sizes.

mod batch;
mod dry_run;
mod locks;
mod package;
mod run;
mod separate;

pub use package::preview_package;
pub(crate) use run::{MirroredProviders, mirrored_platforms};
pub(crate) use separate::separate_platforms;

use std::time::Duration;

use provender_foundation::address::Tool;
use provender_packages::provider::{PolicySource, ProviderDownloader};
use provender_packages::report::WriteMode;

use crate::trust::TrustPolicy;
use crate::{Mirror, Overwrite};

/// How closely to check the packages that a mirror already has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ExistingPackageCheck {
    /// Check only that the file has the size that its catalog records.
    Size,
    /// The file is hashed, and compared with its origin (`mirror verify --fix`).
    Bytes,
}

/// How to mirror providers.
#[derive(Debug, Clone, Copy)]
pub struct ProviderOptions {
    pub check: ExistingPackageCheck,
    /// Whether a release that its publisher has replaced is accepted.
    pub overwrite: Overwrite,
    pub mode: WriteMode,
    /// Whether to find out who signs the providers that the user's list of keys lacks.
    pub collects_keys: bool,
    /// How many packages are processed at once.
    pub jobs: usize,
    /// The tool that warnings mention.
    pub tool: Tool,
    /// How long to wait for the metadata of platforms that are not being stored; `None` for as long
    /// as their requests take.
    pub other_platforms_timeout: Option<Duration>,
}

impl Default for ProviderOptions {
    fn default() -> Self {
        Self {
            check: ExistingPackageCheck::Size,
            overwrite: Overwrite::Refuse,
            mode: WriteMode::Write,
            collects_keys: false,
            jobs: 4,
            tool: Tool::Terraform,
            other_platforms_timeout: None,
        }
    }
}

/// Mirrors provider packages from one source into one mirror.
///
/// `provender mirror`, `mirror verify --fix` and the pull-through server each assemble one from
/// their own package source and trust policy. Every download is verified before it is stored, and
/// stored before its catalog lists it. A package that fails does not stop the others.
pub struct MirrorProviderWriter<'a> {
    pub mirror: &'a Mirror,
    pub source: &'a PolicySource,
    pub downloader: &'a ProviderDownloader<'a>,
    pub trust: &'a TrustPolicy,
    pub options: ProviderOptions,
}

#[cfg(test)]
mod tests;
