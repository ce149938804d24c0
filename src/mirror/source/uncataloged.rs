//! Provider packages that no catalog describes, such as the output of `terraform providers mirror`.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use futures_util::future::{BoxFuture, FutureExt, Shared};

use provender_foundation::address::{PackageId, Platform, ProviderAddr};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::task::SingleFlightCache;
use provender_foundation::version::Version;
use provender_packages::provider::verify::TrustSource;
use provender_packages::provider::{
    ExpectedChecksums, PackageLocation, PackageMeta, PackageSource, SourceError, SourceTrust,
};
use provender_protocols::registry::AvailableVersions;
use provender_protocols::signature::Verdict;

use crate::catalog::ProviderRelease;
use crate::source::reader::{MirrorReader, MirroredArchive};
use crate::store::adopt::Layout;
use crate::{Catalog, CatalogId, Mirror, PackageFile};

/// How to find packages without a catalog.
#[derive(Debug)]
pub(crate) enum UncatalogedLookup {
    /// Ask this source even for providers that have a catalog, since the tools can add packages to
    /// a directory.
    Always(Box<dyn PackageSource>),
    /// Ask this source only for providers whose catalog has no packages or shows traces of another
    /// program. That saves requests.
    IfShared(Box<dyn PackageSource>),
}

impl UncatalogedLookup {
    /// The source to ask besides `catalog`.
    pub(super) fn source(&self, catalog: &Catalog) -> Option<&dyn PackageSource> {
        match self {
            Self::Always(source) => Some(&**source),
            Self::IfShared(source) => (catalog.has_only_denials()
                || catalog.releases().any(is_adopted))
            .then_some(&**source),
        }
    }
}

/// Guesses from its packages whether a release was adopted, because the catalog that clients get
/// does not record that.
fn is_adopted(release: &ProviderRelease) -> bool {
    !release.external.is_empty()
        || release.packages.values().any(|package| package.verdict == Verdict::Unauthenticated)
}

type Archives = BTreeMap<(Version, Platform), PackageFile>;

/// The archives in a listing of a provider's directory, for a filesystem mirror that was copied to
/// a bucket.
#[derive(Debug)]
pub(crate) struct ListedArchives {
    reader: Arc<MirrorReader>,
    bucket: Shared<BoxFuture<'static, Result<Mirror, Diagnostic>>>,
    archives: SingleFlightCache<ProviderAddr, Archives>,
}

impl ListedArchives {
    /// `open` opens the mirror of `reader` for listing, when that is first needed.
    pub(crate) fn new(
        reader: Arc<MirrorReader>,
        open: impl Future<Output = Result<Mirror, Diagnostic>> + Send + 'static,
    ) -> Self {
        Self { reader, bucket: open.boxed().shared(), archives: SingleFlightCache::default() }
    }

    async fn archives(&self, addr: &ProviderAddr) -> Result<Arc<Archives>, SourceError> {
        self.archives.get_or_try_init(addr.clone(), || self.list(addr)).await
    }

    async fn list(&self, addr: &ProviderAddr) -> Result<Archives, SourceError> {
        let mirror = self.bucket.clone().await?;
        let dir = CatalogId::Provider(addr.clone()).package_dir();

        let mut archives = Archives::new();
        for package in mirror.find_by_path(addr, &dir).await? {
            if package.layout == Layout::Packed {
                let file = PackageFile::unread(&package.id, package.path.clone(), package.size());
                archives.insert((package.id.version, package.id.platform), file);
            }
        }

        Ok(archives)
    }
}

#[async_trait]
impl PackageSource for ListedArchives {
    async fn available_versions(
        &self,
        addr: &ProviderAddr,
    ) -> Result<Arc<AvailableVersions>, SourceError> {
        let archives = self.archives(addr).await?;
        if archives.is_empty() {
            return Err(SourceError::NotFound(self.reader.lacks(addr, None)));
        }

        Ok(Arc::new(archives.keys().cloned().collect()))
    }

    async fn package_meta(&self, id: &PackageId) -> Result<PackageMeta, SourceError> {
        let archives = self.archives(&id.addr).await?;
        let Some(file) = archives.get(&(id.version.clone(), id.platform.clone())).cloned() else {
            let has_version = archives.keys().any(|(version, _)| *version == id.version);
            return Err(SourceError::not_mirrored(id, &self.reader.location, has_version));
        };

        let mirror = self.reader.mirror().await?;
        Ok(PackageMeta {
            id: id.clone(),
            size: Some(file.size),
            location: PackageLocation::Stored(Arc::new(MirroredArchive { mirror, file })),
            protocols: Vec::new(),
            checksums: ExpectedChecksums::Nothing,
            trust: SourceTrust::Trusted,
        })
    }

    fn accepts_cached_verdict(&self, _: &PackageId, _: &Verdict, _: &TrustSource) -> bool {
        true
    }
}
