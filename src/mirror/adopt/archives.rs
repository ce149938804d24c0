//! Reads the archives that only an index lists, and adds them to their catalog.

use std::mem;
use std::path::Path;

use futures_util::stream::{self, BoxStream, StreamExt};

use provender_foundation::address::PackageId;
use provender_foundation::diagnostic::{Diagnostic, ExitCode};
use provender_foundation::hash::PackageHash;
use provender_foundation::task::run_cpu_bound;
use provender_packages::report::{Action, PackageOutcome, Reporter};
use provender_protocols::signature::Verdict;

use crate::adopt::Survey;
use crate::adopt::survey::{ListedArchive, unread_file};
use crate::catalog::{ProviderPackage, ProviderRelease, contradicts};
use crate::providers::find_package;
use crate::verify::ArchiveHashes;
use crate::{
    Catalog, CatalogSnapshot, Contents, Entry, EntryId, EntryOrigin, Mirror, MirrorPath, Overwrite,
    Status,
};

/// The fewest packages for which the catalog is written before the end.
const MIN_BATCH_LEN: usize = 32;

/// An archive that agrees with its index.
pub(super) struct ReadArchive {
    id: PackageId,
    path: MirrorPath,
    package: ProviderPackage,
}

impl Mirror {
    /// Adds the packages of `survey` to its catalog, in batches, so that an interrupted run keeps most
    /// of its work. Publishes nothing. Returns the errors.
    pub(super) async fn store(
        &self,
        survey: &Survey,
        snapshot: &mut CatalogSnapshot,
        reporter: &dyn Reporter,
        jobs: usize,
    ) -> Vec<Diagnostic> {
        let mut failures = Vec::new();
        if !survey.has_packages() {
            return failures;
        }

        let mut pending = Vec::new();
        let mut stored = 0;
        let mut results = self.read_archives(survey, reporter, jobs);
        while let Some(result) = results.next().await {
            match result {
                Ok(archive) => pending.extend(archive),
                Err(error) => failures.push(error),
            }

            // Writing a catalog takes time in proportion to its size.
            if pending.len() >= MIN_BATCH_LEN.max(stored / 4) {
                stored += pending.len();
                match self.commit(survey, snapshot, &mem::take(&mut pending)).await {
                    Ok(conflicts) => failures.extend(conflicts),
                    Err(error) => return vec![error],
                }
            }
        }

        match self.commit(survey, snapshot, &pending).await {
            Ok(conflicts) => failures.extend(conflicts),
            Err(error) => failures.push(error),
        }

        failures
    }

    /// Returns the errors for the packages that contradict the catalog.
    async fn commit(
        &self,
        survey: &Survey,
        snapshot: &mut CatalogSnapshot,
        archives: &[ReadArchive],
    ) -> Result<Vec<Diagnostic>, Diagnostic> {
        let mut add = |catalog: &mut Catalog, _: &Catalog| Ok(self.add(survey, archives, catalog));
        Ok(self.swap(snapshot, &mut add).await?.result)
    }

    /// Adds `archives`, and the packages of `survey` that need no reading. Returns the errors.
    pub(super) fn add(
        &self,
        survey: &Survey,
        archives: &[ReadArchive],
        catalog: &mut Catalog,
    ) -> Vec<Diagnostic> {
        let mut failures = Vec::new();
        for ReadArchive { id, path, package } in archives {
            let is_new = find_package(catalog, id).is_none();
            let mut release = ProviderRelease::new(id.version.clone());
            release.packages.insert(id.platform.clone(), package.clone());

            match catalog.merge(Contents::Provider(release), Overwrite::Refuse) {
                Ok(_) if is_new => mark_adopted(entry_for(catalog, id)),
                // The other program may have moved it.
                Ok(_) => {
                    let release = entry_for(catalog, id).and_then(Entry::release_mut);
                    if let Some(stored) =
                        release.and_then(|release| release.packages.get_mut(&id.platform))
                    {
                        stored.foreign_name.clone_from(&package.foreign_name);
                    }
                }
                Err(error) => failures.push(self.refusal(path, error.to_string())),
            }
        }

        survey.add_unread(catalog);
        failures
    }

    /// An archive that another writer has moved since the survey yields `None`.
    pub(super) fn read_archives<'a>(
        &'a self,
        survey: &Survey,
        reporter: &'a dyn Reporter,
        jobs: usize,
    ) -> BoxStream<'a, Result<Option<ReadArchive>, Diagnostic>> {
        let read = move |archive: ListedArchive| async move {
            let ListedArchive { id, path, size, .. } = archive.clone();
            reporter.on_download_start(&id, Path::new(path.as_str()));
            reporter.on_download_size(&id, size);

            let result = self.read_archive(archive).await;
            reporter.on_download_progress(&id, size);

            let file = unread_file(&id, path, size);
            if result.is_ok() {
                let verdict = Some(Verdict::Unauthenticated);
                reporter.on_finish(&PackageOutcome::new(id, Action::Kept, verdict, Some(size)));
            } else {
                reporter.on_download_end(&id);
                if self.backend().size(&file).await?.is_none() {
                    return Ok(None);
                }
            }

            result.map(Some)
        };

        stream::iter(survey.archives.clone()).map(read).buffer_unordered(jobs).boxed()
    }

    async fn read_archive(&self, archive: ListedArchive) -> Result<ReadArchive, Diagnostic> {
        let ListedArchive { id, path, foreign_name, size, hashes } = archive;

        let copy = self.backend().fetch(&unread_file(&id, path.clone(), size)).await?;
        let ty = id.addr.ty().to_owned();
        let computed = run_cpu_bound(move || ArchiveHashes::compute(&copy, Some(&ty))).await?;

        let sha256 = computed.sha256;
        let h1 = match computed.contents {
            Some(Ok(contents)) => contents.h1_zip,
            Some(Err(reason)) => return Err(self.refusal(&path, reason)),
            None => unreachable!("the contents of a provider are read"),
        };
        if contradicts(&hashes, &[h1.clone(), PackageHash::zh(sha256)]) {
            let reason = format!("it has the hash `{h1}`, but `{}.json` lists another", id.version);
            return Err(self.refusal(&path, reason));
        }

        let package = ProviderPackage {
            filename: id.archive_name(),
            foreign_name,
            sha256,
            size,
            h1,
            h1_reported: false,
            verdict: Verdict::Unauthenticated,
        };
        Ok(ReadArchive { id, path, package })
    }

    /// Neither the archive nor the index is known to be right, so both stay (promise 10).
    fn refusal(&self, path: &MirrorPath, reason: impl AsRef<str>) -> Diagnostic {
        let path = self.backend().display_path(path);
        ExitCode::Verification
            .error(format!("cannot adopt `{path}`: {}", reason.as_ref()))
            .hint("restore or delete the archive; until then, its provider cannot be changed")
    }
}

impl Survey {
    /// Adds the external archives, and lists the restored versions again.
    pub(super) fn add_unread(&self, catalog: &mut Catalog) {
        for (id, external) in &self.external {
            let entry_id = EntryId::Provider(id.version.clone());
            if find_package(catalog, id).is_some() || catalog.immutable_entry(&entry_id).is_some() {
                continue;
            }

            let mut entry = entry_for(catalog, id);
            if let Some(release) = entry.as_deref_mut().and_then(Entry::release_mut) {
                release.external.insert(id.platform.clone(), external.clone());
            }
            mark_adopted(entry);
        }

        for id in &self.restored {
            let entry = catalog.get_mut(&EntryId::Provider(id.version.clone()));
            mark_adopted(entry.filter(|entry| entry.status.is_pruned()));
        }
    }
}

/// The entry of a package's version, which is created if necessary. `None` if a catalog cannot have
/// this version.
pub(super) fn entry_for<'c>(catalog: &'c mut Catalog, id: &PackageId) -> Option<&'c mut Entry> {
    let entry = Entry::new(Contents::Provider(ProviderRelease::new(id.version.clone())));
    let entry_id = entry.id();
    if catalog.get(&entry_id).is_none() && entry.contents.validate(&catalog.id).is_ok() {
        catalog.insert(entry);
    }

    catalog.get_mut(&entry_id)
}

/// Somebody whom we do not know needs the entry, even if a run has requested other platforms. Only a
/// denial keeps it from clients.
pub(super) fn mark_adopted(entry: Option<&mut Entry>) {
    let Some(entry) = entry.filter(|entry| !entry.is_published()) else { return };

    entry.origin = EntryOrigin::Adopted;
    if !matches!(entry.status, Status::Denied { .. }) {
        entry.status = Status::Listed;
    }
}
