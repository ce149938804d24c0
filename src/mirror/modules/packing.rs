//! Packs the files of a module as a zip archive, and decides which modes that archive states.
//!
//! Files from an archive keep its modes, because `archive_file` puts them into its hash. Those of a
//! commit follow each client's umask, which a zip archive cannot say, so they are normalized.
//!
//! Earlier builds have normalized all modes. A stored name keeps its digest (promise 3), so a package
//! that a catalog knows in that form is packed that way again.

use std::path::Path;

use provender_foundation::archive::{
    ModuleFormat, ModuleLimits, PackedModes, pack_module, unpack_module,
};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::{self, ConfinedPath, DiskError, TempDir, TempFile};
use provender_foundation::hash::{PackageIdentity, Sha256Digest};
use provender_packages::module::UnverifiedModule;

/// A temporary zip archive of a module.
pub(crate) struct PackedModule {
    pub(crate) file: TempFile,
    pub(crate) sha256: Sha256Digest,
    /// The size of the archive, in bytes.
    pub(crate) size: u64,
    /// The names of the links that could not be followed.
    pub(super) unresolved_links: Vec<String>,
}

impl PackedModule {
    /// The modes that a new archive of `files` states.
    pub(crate) fn modes(files: &UnverifiedModule) -> PackedModes {
        if matches!(files.identity, PackageIdentity::Archive(_)) {
            PackedModes::Original
        } else {
            PackedModes::Normalized
        }
    }

    /// Packs `files` beside the path `beside`, if possible with one of the `known` digests. Blocks the
    /// thread.
    pub(super) fn new(
        files: &UnverifiedModule,
        known: &[Sha256Digest],
        beside: &ConfinedPath,
        limits: ModuleLimits,
    ) -> Result<Self, Diagnostic> {
        let pack = |modes| Self::from_dir(&files.root_dir, modes, beside, limits);
        if Self::modes(files) == PackedModes::Normalized {
            return pack(PackedModes::Normalized);
        }

        let original = pack(PackedModes::Original)?;
        if known.is_empty() || known.contains(&original.sha256) {
            return Ok(original);
        }

        let normalized = pack(PackedModes::Normalized)?;
        Ok(if known.contains(&normalized.sha256) { normalized } else { original })
    }

    /// Packs the files of a mirror's zip `archive` again, with normalized modes. They are unpacked
    /// below `temp_dir`. Blocks the thread.
    pub(crate) fn normalize(
        archive: &Path,
        temp_dir: &Path,
        beside: &ConfinedPath,
    ) -> Result<Self, Diagnostic> {
        let limits = ModuleLimits::default();
        let files = TempDir::create_scratch_in(temp_dir)?;
        unpack_module(archive, ModuleFormat::Zip, files.path(), limits)?;

        Self::from_dir(files.path().unchecked(), PackedModes::Normalized, beside, limits)
    }

    fn from_dir(
        dir: &Path,
        modes: PackedModes,
        beside: &ConfinedPath,
        limits: ModuleLimits,
    ) -> Result<Self, Diagnostic> {
        let file = TempFile::create_beside(beside)?;
        let unresolved_links = pack_module(dir, file.file(), limits, modes)?;

        let sha256 = fs::sha256_file(file.path())?;
        let size = file.file().metadata().map_err(DiskError::wrap("read", file.path()))?.len();
        Ok(Self { file, sha256, size, unresolved_links })
    }
}
