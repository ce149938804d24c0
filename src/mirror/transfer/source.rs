//! The packages that `mirror copy` and `mirror export` can take from a mirror, and those that the
//! options leave out.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;
use std::ops::Deref;
use std::path::PathBuf;
use std::sync::Arc;

use futures_util::{StreamExt, TryStreamExt, stream};
use jiff::Timestamp;
use parking_lot::Mutex;

use provender_foundation::address::{PackageId, Platform};
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Hint, MirrorAddition, hint, shell, warning,
};
use provender_foundation::fs::{canonicalize, sha256_file};
use provender_foundation::task::run_cpu_bound;
use provender_foundation::version::Version;
use provender_packages::context::RunContext;
use provender_packages::report::SilentReporter;
use provender_settings::ReleaseRules;

use crate::backend::LocalCopy;
use crate::catalog::ProviderPackage;
use crate::catalog::transfer::outgoing;
use crate::index::listed_releases;
use crate::policy::Subject;
use crate::store::adopt::{
    DEFAULT_JOBS, Layout, MirrorInventory, MirrorScan, UnindexedPackage, describe_misplaced,
    is_unpublished, link_error,
};
use crate::{
    Catalog, CatalogId, EntryId, Mirror, MirrorPath, OmissionReason, OmittedPackages, PackageFile,
    PackageName,
};

/// The mirror that `mirror copy` or `mirror export` reads from. Packages that its catalogs lack are
/// adopted in memory only, so the mirror is never written.
pub(crate) struct SourceMirror {
    mirror: Mirror,
    inventory: MirrorInventory,
    filter: CopyFilter,
    /// The project's rules, which exclude denied packages that have no catalog entry to record the
    /// denial.
    rules: ReleaseRules,
    temp_dir: PathBuf,
    /// The packages of the catalogs read so far that no index lists.
    unindexed: Mutex<BTreeMap<PackageId, UnindexedPackage>>,
    omitted: Mutex<OmittedPackages>,
    /// The listed packages that no transfer can carry, each with its error.
    external: Mutex<BTreeMap<PackageId, Diagnostic>>,
}

impl Deref for SourceMirror {
    type Target = Mirror;

    fn deref(&self) -> &Mirror {
        &self.mirror
    }
}

impl SourceMirror {
    /// Lists `mirror`. Packages that `filter` excludes need not be readable.
    ///
    /// Fails if it cannot be listed, or is not a mirror.
    pub(crate) async fn open(
        mirror: Mirror,
        filter: CopyFilter,
        context: &RunContext<'_>,
    ) -> Result<Self, Diagnostic> {
        let inventory = Box::pin(mirror.existing_inventory()).await?;
        inventory.warn_about_links();

        let mut omitted = OmittedPackages::default();
        for (path, error) in inventory.later_catalogs() {
            if filter.providers_only {
                omitted.omit(PackageName::new(path), OmissionReason::Filtered);
            } else {
                omitted.fail(PackageName::new(path), error);
            }
        }
        for (path, error) in &inventory.unreadable {
            omitted.fail(PackageName::new(path), error.clone());
        }
        for (link, path) in &inventory.links {
            // A symlink is an error only if it is named like a host. Other symlinks probably belong
            // to unrelated programs.
            let is_host =
                link.as_str().contains(['.', ':']) || link.as_str().starts_with("localhost");
            if is_host && !is_alias(&mirror, &inventory, link) {
                omitted.fail(PackageName::new(path), link_error(path));
            }
        }

        Ok(Self {
            mirror,
            inventory,
            filter,
            rules: ReleaseRules::clone(context.policy().operator_rules()),
            temp_dir: context.temp_dir(),
            unindexed: Mutex::default(),
            omitted: Mutex::new(omitted),
            external: Mutex::default(),
        })
    }

    /// The ids for [`Self::read_for_transfer`], sorted.
    pub(crate) fn ids(&self) -> Vec<CatalogId> {
        self.inventory.ids()
    }

    /// Takes the record of the source mirror's packages that have been left out of the transfer so
    /// far.
    pub(crate) fn take_omitted(&self) -> OmittedPackages {
        mem::take(&mut self.omitted.lock())
    }

    /// Takes the packages found so far that this mirror offers, but cannot hand over. Each fails the
    /// transfer, unless its destination has the package.
    pub(crate) fn take_external(&self) -> BTreeMap<PackageId, Diagnostic> {
        mem::take(&mut self.external.lock())
    }

    /// Records that the catalog `id` cannot be transferred.
    pub(crate) fn fail_catalog(&self, id: &CatalogId, error: Diagnostic) {
        self.omitted.lock().fail(PackageName::new(id.name()), error);
    }

    /// Reads a catalog with all the packages that another mirror can get. Hashes the packages that
    /// the stored catalog lacks.
    pub(crate) async fn read_for_transfer(
        &self,
        id: &CatalogId,
    ) -> Result<Arc<Catalog>, Diagnostic> {
        let snapshot = self.read(id).await?;
        let Some(scan) = self.scan_fully(&self.inventory, snapshot.clone()).await? else {
            return Ok(snapshot.catalog);
        };

        scan.check_index()?;
        scan.warn();

        let mut catalog = Box::pin(self.with_indexed(&scan)).await?;
        Box::pin(self.add_unindexed_packages(&scan, &mut catalog)).await;

        self.fail_linked_versions(&scan, &catalog);
        self.note_external(&scan, &catalog);
        Ok(Arc::new(catalog.without_external()))
    }

    /// Looks up `file` among the packages found so far that no index file lists.
    pub(crate) fn unindexed_package(&self, file: &PackageFile) -> Option<UnindexedPackage> {
        self.unindexed.lock().get(&file.package_id()?).cloned()
    }

    /// The verified archive of a package that no index lists; `None` for all other packages.
    pub(crate) async fn unindexed_archive(
        &self,
        file: &PackageFile,
    ) -> Result<Option<LocalCopy>, Diagnostic> {
        let Some(package) = self.unindexed_package(file) else { return Ok(None) };

        let copy = Box::pin(self.fetch_unindexed(&package, &self.temp_dir)).await?;
        let (digest, copy) = run_cpu_bound(move || (sha256_file(&copy), copy)).await;
        if digest? == file.sha256 {
            return Ok(Some(copy));
        }

        let path = self.backend().display_path(&package.path);
        Err(ErrorKind::Verification
            .error(format!("`{path}` has changed during the transfer"))
            .hint("run the command again"))
    }

    /// Makes any package of the catalogs read so far available on this machine's disk.
    pub(crate) async fn fetch_verified(&self, file: &PackageFile) -> Result<LocalCopy, Diagnostic> {
        match self.unindexed_archive(file).await? {
            Some(copy) => Ok(copy),
            None => self.mirror.fetch_verified(file).await,
        }
    }

    async fn with_indexed(&self, scan: &MirrorScan) -> Result<Catalog, Diagnostic> {
        let archives = self.read_archives(scan, &SilentReporter, DEFAULT_JOBS);
        let archives: Vec<_> = archives.try_collect().await?;
        let archives: Vec<_> = archives.into_iter().flatten().collect();

        let mut catalog = Catalog::clone(&scan.snapshot.catalog);
        if let Some(error) = self.add(scan, &archives, &mut catalog).into_iter().next() {
            return Err(error);
        }

        let misplaced = archives.iter().filter(|archive| !archive.matches_index());
        let versions: BTreeSet<_> = misplaced.map(|archive| archive.id.version.clone()).collect();
        if !versions.is_empty() {
            let repair =
                shell::literal("provender mirror").option("--to", self.backend().location());
            let problem = describe_misplaced(&catalog, &versions);
            warning!("{problem}").hint(format!("{repair} repairs it")).warn();
        }

        Ok(catalog)
    }

    async fn add_unindexed_packages(&self, scan: &MirrorScan, catalog: &mut Catalog) {
        let mut requested = Vec::new();
        for package in &scan.unindexed {
            match self.omission_reason(catalog, &package.id) {
                Some(reason) => self.omitted.lock().omit(&package.id, reason),
                // A signed version cannot include somebody else's build.
                None if is_unpublished(catalog, &package.id) => {
                    let path = self.backend().display_path(&package.path);
                    let error = ErrorKind::NotFound
                        .error(format!("cannot transfer `{path}`, because the checksums of its version lack that platform"))
                        .hint("give it its own version number, or move it out of the mirror");
                    self.external.lock().insert(package.id.clone(), error);
                }
                None => requested.push(package.clone()),
            }
        }

        let read = |package: UnindexedPackage| async move {
            let result = self.describe(scan, &package).await;
            (package, result)
        };

        let mut results = stream::iter(requested).map(read).buffered(DEFAULT_JOBS);
        while let Some((package, described)) = results.next().await {
            let id = package.id.clone();
            let added = described.and_then(|described| {
                catalog
                    .adopt_package(&id, &described)
                    .map_err(|error| self.invalid_package(&package, &error.to_string()))
            });

            if let Err(error) = added {
                self.omitted.lock().fail(&id, error.context(format!("cannot transfer {id}")));
            } else {
                self.unindexed.lock().insert(id, package);
            }
        }
    }

    fn omission_reason(&self, catalog: &Catalog, id: &PackageId) -> Option<OmissionReason> {
        let platforms = self.filter.platforms.as_ref();
        if platforms.is_some_and(|platforms| !platforms.contains(&id.platform)) {
            return Some(OmissionReason::Filtered);
        }

        let id = EntryId::Provider(id.version.clone());
        Subject::entry(catalog, &id).denial(&self.rules).map(|_| OmissionReason::Denied)
    }

    async fn describe(
        &self,
        scan: &MirrorScan,
        package: &UnindexedPackage,
    ) -> Result<ProviderPackage, Diagnostic> {
        if package.layout == Layout::Unpacked && scan.has_checksums(&package.id.version) {
            return Err(ErrorKind::Difference
                .error("it is only unpacked, but its publisher has released an archive")
                .hint(self.archive_hint(&package.id)));
        }

        self.read_unindexed(package, &self.temp_dir).await
    }

    fn archive_hint(&self, PackageId { addr, version, platform }: &PackageId) -> Hint {
        let mut addition =
            MirrorAddition::new(Some(format!("{addr}@{version}")), &self.backend().location());
        addition.platform = Some(platform.to_string());
        hint!("add the archive with ", addition)
    }

    fn fail_linked_versions(&self, scan: &MirrorScan, catalog: &Catalog) {
        for (version, link) in &scan.linked_versions {
            let entry = catalog.get(&EntryId::Provider(version.clone()));
            let may_be_omitted = self.rules.check_provider(&scan.addr, version).is_err()
                || entry.is_some_and(|entry| !entry.status().is_listed() || entry.has_external());

            if !may_be_omitted && !is_alias(self, &self.inventory, link) {
                let path = self.backend().display_path(link);
                self.omitted.lock().fail(PackageName::new(&path), link_error(&path));
            }
        }
    }

    fn note_external(&self, scan: &MirrorScan, catalog: &Catalog) {
        for release in listed_releases(catalog) {
            for platform in release.external.keys() {
                let id = release.package_id(&scan.addr, platform);
                if let Some(reason) = self.omission_reason(catalog, &id) {
                    self.omitted.lock().omit(&id, reason);
                    continue;
                }

                let error = ErrorKind::NotFound
                    .error(format!(
                        "cannot transfer {id}, because the mirror only links to its archive"
                    ))
                    .hint(self.archive_hint(&id));
                self.external.lock().insert(id, error);
            }
        }
    }
}

/// Whether `link` leads to a directory of the mirror that is transferred under its own name.
fn is_alias(mirror: &Mirror, inventory: &MirrorInventory, link: &MirrorPath) -> bool {
    let Some(Ok(root)) = mirror.backend().local_dir().map(canonicalize) else { return false };
    let Ok(target) = canonicalize(root.join(link)) else { return false };

    let name = target.file_name().unwrap_or_default().to_string_lossy();
    let is_version = name.parse::<Version>().is_ok();

    let mut dirs = inventory.provider_dirs.values().flatten().map(|dir| root.join(dir));
    target.starts_with(&root)
        && dirs.any(|dir| {
            dir.starts_with(&target) || (is_version && target.parent() == Some(dir.as_path()))
        })
}

/// Limits `mirror copy` to some platforms, or to providers.
#[derive(Debug, Clone, Default)]
pub(crate) struct CopyFilter {
    /// The platforms to copy; `None` for all platforms.
    pub(crate) platforms: Option<BTreeSet<Platform>>,
    pub(crate) providers_only: bool,
}

impl CopyFilter {
    pub(super) fn excludes_catalog(&self, id: &CatalogId) -> bool {
        self.providers_only && !matches!(id, CatalogId::Provider(_))
    }

    pub(super) fn excludes(&self, file: &PackageFile) -> bool {
        match (&file.platform, &self.platforms) {
            (Some(platform), Some(platforms)) => !platforms.contains(platform),
            (Some(_), None) => false,
            (None, _) => self.providers_only,
        }
    }

    /// The part of `catalog` that passes the filter, and whose packages are available. A release
    /// from `provender publish` that is left out keeps its version number reserved.
    pub(super) fn select(
        &self,
        catalog: &Catalog,
        is_available: impl Fn(&PackageFile) -> bool,
    ) -> Catalog {
        let is_excluded = self.excludes_catalog(&catalog.id);
        let is_taken = |file: &PackageFile| !self.excludes(file) && is_available(file);

        let mut selected = outgoing(catalog, Timestamp::now(), |entry| {
            !is_excluded && entry.retain_packages(&catalog.id, is_taken)
        });

        for entry in catalog.entries().filter(|entry| entry.is_own_release(&catalog.id)) {
            selected.reserve(entry);
        }
        selected
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[tokio::test]
    async fn package_that_changes_during_a_transfer_is_refused() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().join("mirror");
        let package = root.join("registry.example.test/acme/net/1.0.0/linux_amd64");
        let program = package.join("terraform-provider-net");
        fs::create_dir_all(package).unwrap();
        fs::write(&program, "good").unwrap();

        let mirror = Mirror::in_directory(root);
        let inventory = Box::pin(mirror.existing_inventory()).await.unwrap();
        let source = SourceMirror {
            mirror,
            inventory,
            filter: CopyFilter::default(),
            rules: ReleaseRules::default(),
            temp_dir: dir.path().to_owned(),
            unindexed: Mutex::default(),
            omitted: Mutex::default(),
            external: Mutex::default(),
        };

        let catalog = Box::pin(source.read_for_transfer(&source.ids()[0])).await.unwrap();
        let files = catalog.entries().next().unwrap().files(&catalog.id);
        source.fetch_verified(&files[0]).await.unwrap();

        fs::write(&program, "evil").unwrap();

        let error = source.fetch_verified(&files[0]).await.unwrap_err();
        assert_eq!(error.kind(), ErrorKind::Verification);
        assert!(error.to_string().ends_with("has changed during the transfer"), "{error}");
    }
}
