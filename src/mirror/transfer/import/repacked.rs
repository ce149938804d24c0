//! Recognizes a module that two mirrors have packed from the same files, one of them with normalized
//! modes (see `modules/packing.rs`). The destination keeps the digest that it knows.
//!
//! The files decide, and no claim of the source: normalizing one archive has to give the other's digest.

use std::collections::BTreeMap;
use std::sync::Arc;

use provender_foundation::diagnostic::{Diagnostic, with_causes};
use provender_foundation::fs::{ConfinedPath, TempDir, TempFile};
use provender_foundation::hash::Sha256Digest;
use provender_foundation::task::run_blocking;

use crate::catalog::{ModulePackage, replaced_error};
use crate::modules::PackedModule;
use crate::transfer::import::{ImportPass, Importer};
use crate::{Catalog, Entry, EntryContents, EntryId, PackageFile};

impl Importer<'_> {
    /// Gives such modules in `source` the destination's digests. Returns the source's own files for them.
    /// `earlier` has the `stored` catalog and its other spellings.
    pub(super) async fn keep_known_digests(
        &self,
        pass: ImportPass<'_>,
        source: &mut Catalog,
        stored: &Catalog,
        earlier: &[Arc<Catalog>],
    ) -> BTreeMap<EntryId, PackageFile> {
        let sent = source.clone();

        let mut repacked = BTreeMap::new();
        for entry in sent.entries().filter(|entry| entry.status().is_listed()) {
            let id = entry.id();
            let Some((package, file)) = sent.module_package(&id) else { continue };

            // A published version has the same bytes in every mirror (promise 9).
            if entry.is_published() || self.filter.excludes(&file) {
                continue;
            }

            let known: Vec<_> = earlier.iter().flat_map(|other| other.known_digests(&id)).collect();
            if known.is_empty() || known.contains(&file.sha256) {
                continue;
            }

            // In any other case, the merge reports a replaced release.
            match Box::pin(self.find_known_archive(pass, &file, stored, &known)).await {
                Ok(Some((sha256, size))) => {
                    let archive = package.archive.or(Some(package.sha256));
                    let package = ModulePackage { sha256, size, archive, ..package.clone() };
                    source.accept_verified(with_package(entry, package));
                    repacked.insert(id, file);
                }
                Ok(None) => {}
                Err(error) => {
                    let name = sent.entry_name(entry);
                    tracing::info!("cannot compare the files of {name}: {}", with_causes(&error));
                }
            }
        }

        repacked
    }

    /// The digest and size under which the destination knows the files of the source's archive `file`.
    async fn find_known_archive(
        &self,
        pass: ImportPass<'_>,
        file: &PackageFile,
        stored: &Catalog,
        known: &[Sha256Digest],
    ) -> Result<Option<(Sha256Digest, u64)>, Diagnostic> {
        let scratch = TempDir::create_scratch_in(&self.temp_dir)?;
        let beside = scratch.path().join("package");

        if let Some((_, own)) = stored.module_package(&file.entry)
            && let Some(own) = self.mirror.locate(&own).await?
        {
            let archive = self.mirror.fetch_verified(&own).await?;
            let temp_dir = self.temp_dir.clone();
            let beside = beside.clone();
            let normalize = move || PackedModule::normalize(&archive, &temp_dir, &beside);
            if run_blocking(normalize).await?.sha256 == file.sha256 {
                return Ok(Some((own.sha256, own.size)));
            }
        }

        let normalized = self.receive_normalized(pass, file, beside).await?;
        Ok(known.contains(&normalized.sha256).then_some((normalized.sha256, normalized.size)))
    }

    /// Makes the archive with the digest `sha256` from the source's archive `file`.
    pub(super) async fn receive_repacked(
        &self,
        pass: ImportPass<'_>,
        file: &PackageFile,
        sha256: Sha256Digest,
        beside: ConfinedPath,
    ) -> Result<TempFile, Diagnostic> {
        let normalized = self.receive_normalized(pass, file, beside).await?;
        if normalized.sha256 != sha256 {
            return Err(replaced_error("it", "its files have other modes"));
        }
        Ok(normalized.file)
    }

    /// Gets the source's archive `file`, and packs its files with normalized modes.
    async fn receive_normalized(
        &self,
        pass: ImportPass<'_>,
        file: &PackageFile,
        beside: ConfinedPath,
    ) -> Result<PackedModule, Diagnostic> {
        let archive = pass.receive(file, beside.clone()).await?;

        let temp_dir = self.temp_dir.clone();
        run_blocking(move || PackedModule::normalize(archive.path(), &temp_dir, &beside)).await
    }
}

fn with_package(entry: &Entry, package: ModulePackage) -> EntryContents {
    let mut contents = entry.contents().clone();
    match &mut contents {
        EntryContents::Module(release) => release.package = Some(package),
        EntryContents::Archive(archive) => archive.package = package,
        EntryContents::Provider(_) | EntryContents::Repository(_) => {}
    }
    contents
}
