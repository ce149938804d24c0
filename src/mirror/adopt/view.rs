//! Catalogs as they would be after adopting, for the commands that only read.

use std::sync::Arc;

use futures_util::future::ready;
use futures_util::stream::{self, BoxStream, StreamExt, TryStreamExt};

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hash::{PackageHash, Sha256Digest};
use provender_packages::report::{SilentReporter, pluralize};
use provender_protocols::signature::Verdict;

use crate::adopt::archives::{entry_for, mark_adopted};
use crate::adopt::{DEFAULT_JOBS, Survey};
use crate::catalog::ProviderPackage;
use crate::{Catalog, CatalogId, Entry, EntryOrigin, Mirror};

impl Mirror {
    /// The ids of all catalogs, and of the providers that have only a directory. Sorted.
    pub(crate) async fn all_ids(&self) -> Result<Vec<CatalogId>, Diagnostic> {
        let mut ids = self.provider_dirs().await?;
        ids.extend(self.backend().catalog_ids().await?);
        Ok(ids.into_iter().collect())
    }

    /// Reads all catalogs, with the packages that only index files list. Reads no archive, so these
    /// packages have no valid hashes, and the catalogs must not be stored.
    pub(crate) async fn preview_all(
        &self,
    ) -> Result<BoxStream<'_, Result<Arc<Catalog>, Diagnostic>>, Diagnostic> {
        const READ_AHEAD: usize = 4;

        let preview = move |id: CatalogId| async move {
            let snapshot = self.read(&id).await?;
            let Some(survey) = self.survey(snapshot.clone()).await? else {
                return Ok(Some(snapshot.catalog));
            };

            survey.warn();
            self.warn_about_unindexed(&survey);

            let exists = survey.snapshot.revision.is_some() || survey.has_packages();
            Ok::<_, Diagnostic>(exists.then(|| Arc::new(survey.preview())))
        };

        let catalogs = stream::iter(self.all_ids().await?).map(preview).buffered(READ_AHEAD);
        Ok(catalogs.try_filter_map(|catalog| ready(Ok(catalog))).boxed())
    }

    /// Reads a catalog with all the packages that another mirror can get, and warns about the others.
    /// Hashes the archives that only index files list, and writes nothing.
    pub(crate) async fn read_for_transfer(
        &self,
        id: &CatalogId,
        takes_unindexed: bool,
    ) -> Result<Arc<Catalog>, Diagnostic> {
        let snapshot = self.read(id).await?;
        let Some(survey) = self.survey(snapshot.clone()).await? else {
            return Ok(snapshot.catalog);
        };

        survey.warn();
        if !takes_unindexed {
            self.warn_about_unindexed(&survey);
        }

        let archives = self.read_archives(&survey, &SilentReporter, DEFAULT_JOBS);
        let archives: Vec<_> = archives.try_collect().await?;
        let archives: Vec<_> = archives.into_iter().flatten().collect();

        let mut catalog = Catalog::clone(&survey.snapshot.catalog);
        if let Some(error) = self.add(&survey, &archives, &mut catalog).into_iter().next() {
            return Err(error);
        }

        warn_about_external(&catalog);
        Ok(Arc::new(catalog.without_external()))
    }

    /// Whether a catalog lists a version that it has adopted, and that no run has requested since.
    ///
    /// Fails if the catalogs cannot be listed or read.
    pub async fn has_adopted_entries(&self) -> Result<bool, Diagnostic> {
        let is_adopted =
            |entry: &Entry| entry.origin == EntryOrigin::Adopted && entry.status.is_listed();
        let snapshots = self.read_all().await?;
        snapshots.try_any(|snapshot| ready(snapshot.catalog.entries().any(is_adopted))).await
    }

    /// Warns about each provider with packages that only its index files list, for a server that
    /// does not adopt them.
    pub async fn warn_about_unadopted(&self) {
        let location = self.backend().location();
        let (surveys, _) = self.survey_all().await;

        for survey in surveys.iter().filter(|survey| survey.has_packages()) {
            let packages = pluralize(survey.packages().count(), "package");
            tracing::warn!(
                "not serving {packages} of `{}` that another program has added; run `provender mirror --to {location}` to adopt such packages",
                survey.addr
            );
        }
    }

    fn warn_about_unindexed(&self, survey: &Survey) {
        let count = survey.unindexed().len();
        if count > 0 {
            let archives = pluralize(count, "archive");
            let addr = &survey.addr;
            let location = self.backend().location();
            tracing::warn!(
                "leaving out {archives} of `{addr}` that no index file lists; `provender mirror {addr} --to {location}` adds such archives"
            );
        }
    }
}

impl Survey {
    pub(crate) fn preview(&self) -> Catalog {
        let mut catalog = Catalog::clone(&self.snapshot.catalog);
        let unknown = Sha256Digest::compute(&[]);

        for archive in &self.archives {
            let package = ProviderPackage {
                filename: archive.id.archive_name(),
                foreign_name: archive.foreign_name.clone(),
                sha256: unknown,
                size: archive.size,
                h1: PackageHash::h1(unknown),
                h1_reported: false,
                verdict: Verdict::Unauthenticated,
            };

            let mut entry = entry_for(&mut catalog, &archive.id);
            if let Some(release) = entry.as_deref_mut().and_then(Entry::release_mut) {
                release.packages.insert(archive.id.platform.clone(), package);
            }
            mark_adopted(entry);
        }

        self.add_unread(&mut catalog);
        catalog
    }
}

/// Names the listed versions with archives that the mirror does not manage, and so cannot read.
pub(crate) fn warn_about_external(catalog: &Catalog) {
    const MAX_NAMES: usize = 10;

    let entries =
        catalog.entries().filter(|entry| entry.status.is_listed() && entry.has_external());
    let mut versions: Vec<_> = entries.filter_map(|entry| entry.id().version()).collect();
    if versions.is_empty() {
        return;
    }

    let more = versions.len().saturating_sub(MAX_NAMES);
    let more = if more == 0 { String::new() } else { format!(" and {more} more") };
    versions.truncate(MAX_NAMES);

    tracing::warn!(
        "leaving out the external archives of `{}` {}{more}, which the mirror only lists",
        catalog.name(),
        versions.join(", ")
    );
}
