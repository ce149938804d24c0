//! A release before and after its checks.

use std::collections::BTreeMap;
use std::path::PathBuf;

use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use provender_foundation::address::PackageSubdir;
use provender_foundation::archive::{PackedFiles, PackedModes};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::{ConfinedPath, TempDir, sha256_file};
use provender_foundation::task::run_cpu_bound;

use crate::Entry;
use crate::catalog::{Provenance, ReleaseSource, VerifiedKey};
use crate::publish::ReleaseId;
use crate::publish::id::invalid;
use crate::publish::module_check::{ModuleManifest, check_module};
use crate::publish::provider_check::{ProviderManifest, check_provider};

/// The unverified metadata that a publisher sends with the archives of a release.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ReleaseManifest {
    Module(ModuleManifest),
    Provider(ProviderManifest),
}

/// The files that were collected from the publisher's directory.
pub(super) struct ReleaseFiles {
    pub(super) manifest: ReleaseManifest,
    pub(super) archives: Vec<PathBuf>,
    /// The names of the files that went into the manifest and the archives.
    pub(super) names: Vec<String>,
    pub(super) left_out: BTreeMap<String, ExclusionReason>,
    pub(super) source: ReleaseSource,
}

/// Why `publish` leaves a file out of a module package. State files and the tools' local data are
/// left out without being reported.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ExclusionReason {
    /// Git does not track the file.
    Untracked,
    /// The file's name suggests that it holds secrets, which every client could read once it is
    /// published (promise 5).
    MayHaveSecrets,
    /// `.terraformignore` matches the file.
    Ignored,
}

impl ReleaseFiles {
    pub(super) fn new(
        manifest: ReleaseManifest,
        archives: Vec<PathBuf>,
        names: Vec<String>,
    ) -> Self {
        let source = ReleaseSource::default();
        Self { manifest, archives, names, left_out: BTreeMap::new(), source }
    }

    /// Packs a module, which is in `subdir` of `files`, into the directory `scratch`. Blocks the
    /// thread.
    pub(super) fn from_module(
        files: &PackedFiles,
        subdir: &PackageSubdir,
        modes: PackedModes,
        scratch: &ConfinedPath,
    ) -> Result<Self, Diagnostic> {
        let archive = scratch.join("module.zip");
        files.write(archive.create_new()?, modes)?;

        let archive = archive.unchecked().to_owned();
        let manifest =
            ModuleManifest { sha256: sha256_file(&archive)?, subdir: subdir.to_string() };
        Ok(Self::new(ReleaseManifest::Module(manifest), vec![archive], files.names()))
    }
}

/// A release that has not been checked yet: untrusted files on this machine's disk.
pub struct UncheckedRelease {
    pub id: ReleaseId,
    pub manifest: ReleaseManifest,
    /// A module has one archive. A provider's archives are sorted by platform.
    pub archives: Vec<PathBuf>,
    pub source: ReleaseSource,
    /// The name of the token that has uploaded the release; `None` without a server.
    pub token: Option<String>,
    /// A private directory for the checks, which may also hold the archives.
    pub scratch: TempDir,
}

/// A release that the tools can install. Only [`UncheckedRelease::check`] creates one.
pub struct CheckedRelease {
    pub(super) files: UncheckedRelease,
    /// The catalog entry for the release. Its packages are in the order of the archives.
    pub(super) entry: Entry,
    /// The key that has signed a provider; `None` for a module.
    pub(super) key: Option<VerifiedKey>,
}

impl UncheckedRelease {
    /// Makes all checks that need no mirror.
    ///
    /// Fails with kind `Verification` if the release is invalid, and with another kind if the local
    /// disk fails.
    pub async fn check(self) -> Result<CheckedRelease, Diagnostic> {
        run_cpu_bound(move || self.check_blocking()).await
    }

    fn check_blocking(self) -> Result<CheckedRelease, Diagnostic> {
        let (contents, key) = match (&self.id, &self.manifest, self.archives.as_slice()) {
            (ReleaseId::Module(_, version), ReleaseManifest::Module(manifest), [archive]) => {
                (check_module(version, manifest, archive, self.scratch.path())?, None)
            }
            (ReleaseId::Provider(addr, version), ReleaseManifest::Provider(manifest), archives) => {
                let (contents, key) = check_provider(addr, version, manifest, archives)?;
                (contents, Some(key))
            }
            _ => return Err(invalid("the upload does not match the kind of its address")),
        };

        contents.check_addition(&self.id.catalog(), None).map_err(invalid)?;

        let source = self.source.clone().sanitized();
        let provenance = Provenance { date: Timestamp::now(), token: self.token.clone(), source };
        let entry = Entry::published(contents, Some(Box::new(provenance)));
        Ok(CheckedRelease { files: self, entry, key })
    }
}

impl CheckedRelease {
    /// The size of each archive, in bytes.
    pub(super) fn sizes(&self) -> Vec<u64> {
        self.entry.files(&self.files.id.catalog()).iter().map(|file| file.size).collect()
    }
}
