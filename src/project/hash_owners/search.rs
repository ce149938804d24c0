//! Asks a source for the owners of locked hashes.
//!
//! The publisher's checksums have the `zh:` hashes, but most `h1:` hashes are only known after a
//! download. So packages are hashed one after the other, the likely platforms first. The caller
//! supplies the function for that, and so decides whether the cache and unsigned hashes count.

use provender_foundation::address::{PackageId, Platform, parse_packed_name};
use provender_foundation::diagnostic::{Classify, Diagnostic, ErrorKind};
use provender_foundation::hash::{HashScheme, PackageHash};
use provender_packages::provider::verify::PackageExpectation;
use provender_packages::provider::{
    CachedProviderFetcher, ExpectedChecksums, PackageError, PackageMeta, PackageSource,
    ProviderDownloader,
};
use provender_packages::report::package_error;
use provender_protocols::signature::Shasums;

use crate::hash_owners::{Availability, HashOwners, ReleaseVerdict};

impl HashOwners {
    /// Like [`Self::verdict`] for a package, but searches until the result is known or no package is left.
    pub async fn search_and_compare(
        &mut self,
        source: CachedProviderFetcher<'_>,
        platform: &Platform,
        hashes: &[PackageHash],
        locked: &[PackageHash],
        hash: impl AsyncFn(&PackageMeta) -> Result<Vec<PackageHash>, PackageError>,
    ) -> ReleaseVerdict {
        self.add_package(platform, hashes.to_vec());
        self.read_checksums(source, locked).await;

        let package = Some((platform, hashes));
        let is_done = |owners: &Self| owners.verdict(locked, package).is_final();
        self.search(source, locked, hash, is_done).await;
        self.verdict(locked, package)
    }

    /// Requests metadata until the `locked` hashes of archives are found. Downloads no package.
    pub async fn read_checksums(
        &mut self,
        source: CachedProviderFetcher<'_>,
        locked: &[PackageHash],
    ) {
        while self.unowned(locked).iter().any(|hash| hash.scheme() == HashScheme::Zh) {
            self.list_platforms(source).await;

            let Some(platform) = self.unrequested_platforms().into_iter().next() else { return };
            self.request_metadata(source, &platform).await;
        }
    }

    /// Hashes packages until `is_done`, or until none is left that may have a `locked` hash.
    pub async fn search(
        &mut self,
        source: CachedProviderFetcher<'_>,
        locked: &[PackageHash],
        hash: impl AsyncFn(&PackageMeta) -> Result<Vec<PackageHash>, PackageError>,
        is_done: impl Fn(&Self) -> bool,
    ) {
        if !is_done(self) {
            self.list_platforms(source).await;
        }

        while !is_done(self)
            && let Some(platform) = self.next_platform(locked)
        {
            let Some(meta) = self.request_metadata(source, &platform).await else { continue };
            if self.candidate(&platform).is_hashed || !self.may_own_any(&platform, locked) {
                continue;
            }

            match Box::pin(hash(&meta)).await {
                Ok(hashes) => self.add_package(&platform, hashes),
                Err(error) => self.record_failure(&meta.id, error),
            }
        }
    }

    /// Records metadata that has passed [`check_metadata`]. The hashes in a mirror's index do not
    /// count, since they need not be those of the package.
    pub(crate) fn add_metadata(&mut self, meta: &PackageMeta) {
        let package = self.candidate(&meta.id.platform);
        package.availability = Availability::Available;
        package.is_published = true;

        if let Some(checksums) = meta.shasums() {
            package.hashes.extend(meta.announced_digest().map(PackageHash::zh));
            self.add_checksums(&checksums.parsed);

            if checksums.may_be_separate() {
                self.separate_platforms.insert(meta.id.platform.clone());
            }
            for platform in &checksums.separate_platforms {
                self.candidate(platform).is_published = true;
                self.separate_platforms.insert(platform.clone());
            }
        }

        if let ExpectedChecksums::Mirror { platforms, .. } = &meta.checksums {
            for (platform, claimed) in platforms {
                let package = self.candidate(platform);
                package.is_published = true;
                package.claimed.clone_from(claimed);
            }
        }
    }

    /// Records the publisher's checksums and the platforms in them, including platforms that a
    /// mirror lacks.
    fn add_checksums(&mut self, checksums: &Shasums) {
        self.has_checksums = true;
        self.listed.extend(checksums.package_hashes().unwrap_or_default());

        let mut platforms = self.likely.clone();
        for name in checksums.digests().into_keys() {
            let parsed = parse_packed_name(&String::from_utf8_lossy(name), self.addr.ty());
            platforms.extend(parsed.map(|(_, platform)| platform));
        }

        for platform in platforms {
            let is_known = self.packages.get(&platform).is_some_and(|known| known.is_published);
            if !is_known && checksums.find_package_digest(&self.id(&platform)).is_some() {
                self.candidate(&platform).is_published = true;
            }
        }
    }

    /// Adds the platforms that the source lists, or the likely ones if it lists none. A network
    /// mirror lists its platforms only with the metadata of a package, which these then lead to.
    async fn list_platforms(&mut self, source: CachedProviderFetcher<'_>) {
        if std::mem::replace(&mut self.has_platforms, true) {
            return;
        }

        let available = source.source.available_versions(&self.addr).await;
        let listed = match available {
            Ok(available) => available.get(&self.version).map(|entry| entry.platforms.clone()),
            Err(error) => {
                let context = format!("cannot list the platforms of `{}`", self.addr);
                self.failures.push(Diagnostic::from(error).context(context));
                None
            }
        };

        let listed = listed.unwrap_or_default();
        for platform in &listed {
            self.candidate(platform).is_published = true;
        }
        if listed.is_empty() {
            for platform in self.likely.clone() {
                self.candidate(&platform);
            }
        }
    }

    fn next_platform(&self, locked: &[PackageHash]) -> Option<Platform> {
        let mut unhashed = self.select(|package| {
            !package.is_hashed && package.availability != Availability::Unavailable
        });
        unhashed.retain(|platform| self.may_own_any(platform, locked));
        unhashed.sort_by_key(|platform| !self.claims_any(platform, locked));

        unhashed.into_iter().chain(self.unrequested_platforms()).next()
    }

    async fn request_metadata(
        &mut self,
        CachedProviderFetcher { source, downloader }: CachedProviderFetcher<'_>,
        platform: &Platform,
    ) -> Option<PackageMeta> {
        let id = self.id(platform);
        let meta = source.package_meta(&id).await.map_err(PackageError::from);

        match meta.and_then(|meta| check_metadata(&meta, downloader).map(|()| meta)) {
            Ok(meta) => {
                self.add_metadata(&meta);
                return Some(meta);
            }
            Err(error) if error.kind() == ErrorKind::NotFound => {
                self.candidate(platform).availability = Availability::Unavailable;
            }
            Err(error) => self.record_failure(&id, error),
        }

        None
    }

    fn record_failure(&mut self, id: &PackageId, error: PackageError) {
        self.candidate(&id.platform).availability = Availability::Unavailable;
        self.failures.push(package_error("verify", id, error));
    }

    fn id(&self, platform: &Platform) -> PackageId {
        PackageId {
            addr: self.addr.clone(),
            version: self.version.clone(),
            platform: platform.clone(),
        }
    }
}

/// Checks that the registry's data about a package is consistent, and that its signature is good
/// enough.
pub(crate) fn check_metadata(
    meta: &PackageMeta,
    downloader: &ProviderDownloader<'_>,
) -> Result<(), PackageError> {
    let PackageExpectation::Registry(registry) = meta.expectation() else {
        return Ok(());
    };
    downloader.enforce_verdict(&meta.id, &registry.verdict()?)
}
