//! A filesystem mirror whose own records have to hold: what `verify --mirror` rejects is not
//! installed, locked or mirrored from there. Directories without records, such as those of
//! `terraform providers mirror`, are used as they are, unless the user's list names the provider's
//! signing keys.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::SystemTime;

use futures_util::future::{BoxFuture, FutureExt};

use crate::address::{PackageId, ProviderAddr};
use crate::archive::hash_directory;
use crate::diagnostic::{ExitCode, hint, with_causes};
use crate::fs;
use crate::fs::{DiskError, run_blocking};
use crate::hash::{PackageHash, Sha256Digest};
use crate::http::SingleFlightCache;
use crate::mirror::format::Yanked;
use crate::mirror::store::{
    MirrorError, MirrorStore, ProviderVerifier, VerificationIssueKind, YankedVersions,
};
use crate::package::TrustSource;
use crate::provider::{
    AcceptedLayouts, ExpectedChecksums, FilesystemMirrorSource, PackageLocation, PackageMeta,
    PackageSource, ReleaseChecksums, SourceError,
};
use crate::registry::{AvailableVersion, AvailableVersions};
use crate::settings::{BlockReason, BlockedRelease};
use crate::signature::{Shasums, SigningPolicy, Verdict, VerifiedChecksums};
use crate::version::Version;

const NO_SIGNATURE: &str =
    "the provider is signed, but the mirror has no signature for this package";

/// Which versions are offered, if they are not hidden.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum VersionFilter {
    /// All of which there are files. One that nothing proves fails when it is needed.
    All,
    /// Those that clients can install, if the provider has records.
    Verified,
}

#[derive(Debug)]
pub struct VerifiedMirrorSource {
    inner: FilesystemMirrorSource,
    layouts: AcceptedLayouts,
    version_filter: VersionFilter,
    store: MirrorStore,
    proofs: SingleFlightCache<ProviderAddr, ProviderVerifier>,
    /// The versions that clients must not see, even if their archives are back.
    hidden: SingleFlightCache<ProviderAddr, YankedVersions>,
}

impl VerifiedMirrorSource {
    pub fn new(store: MirrorStore, layouts: AcceptedLayouts) -> Self {
        Self {
            inner: FilesystemMirrorSource::from_tree(Arc::clone(store.tree()), layouts),
            layouts,
            version_filter: VersionFilter::All,
            store,
            proofs: SingleFlightCache::default(),
            hidden: SingleFlightCache::default(),
        }
    }

    /// Offers only versions that clients can install. Others can put files with any name into the mirror.
    #[must_use]
    pub fn with_verified_versions(self) -> Self {
        Self { version_filter: VersionFilter::Verified, ..self }
    }

    async fn hidden_versions(
        &self,
        addr: &ProviderAddr,
    ) -> Result<Arc<YankedVersions>, SourceError> {
        let read = || {
            let (store, addr) = (self.store.clone(), addr.clone());
            run_blocking(move || store.hidden(&addr))
        };
        let hidden = self.hidden.get_or_try_init(addr.clone(), read).await;
        hidden.map_err(|error| self.to_source_error(error))
    }

    async fn proofs(&self, addr: &ProviderAddr) -> Result<Arc<ProviderVerifier>, MirrorError> {
        let read = || {
            let (store, addr) = (self.store.clone(), addr.clone());
            run_blocking(move || store.verifier(&addr))
        };
        self.proofs.get_or_try_init(addr.clone(), read).await
    }

    fn to_source_error(&self, error: MirrorError) -> SourceError {
        if let MirrorError::Disk(error) = error {
            return error.into();
        }
        let root = self.store.root();
        DiskError::wrap("read the notes of", &root)(io::Error::other(with_causes(&error))).into()
    }

    async fn versions(&self, addr: &ProviderAddr) -> Result<Arc<AvailableVersions>, SourceError> {
        let mut available = self.inner.available_versions(addr).await?;
        let hidden = self.hidden_versions(addr).await?;
        if !hidden.is_empty() {
            let versions = &mut Arc::make_mut(&mut available).versions;
            versions.retain(|it| !hidden.contains_key(&it.version));
        }
        if self.version_filter == VersionFilter::Verified {
            let proofs = self.proofs(addr).await.map_err(|error| self.to_source_error(error))?;
            let store = self.store.clone();
            available = run_blocking(move || {
                let is_verified =
                    |it: &AvailableVersion| store.has_verified_version(&it.version, &proofs);
                if !proofs.catalog().is_empty() {
                    Arc::make_mut(&mut available).versions.retain(is_verified);
                }
                available
            })
            .await;
        }
        Ok(available)
    }

    async fn meta(&self, id: &PackageId) -> Result<PackageMeta, SourceError> {
        if let Some(reason) = self.hidden_versions(&id.addr).await?.get(&id.version) {
            let dir = self.store.root();
            let dir = dir.display();
            let error = ExitCode::NotFound
                .error(format!("the mirror `{dir}` hides {id}, which is {reason}"));
            let hint = hint!("select another version").or(
                hint!("run ", retry["mirror", "--to", dir], " with a project file that allows it"),
            );
            return Err(SourceError::NotFound(error.hint(hint)));
        }
        let meta = self.inner.package_meta(id).await?;
        let unverified = |reason: String| SourceError::no_valid_record(id, reason);
        let proofs = self.proofs(&id.addr).await.map_err(|error| {
            if let MirrorError::Disk(error) = error {
                error.into()
            } else {
                unverified(with_causes(&error))
            }
        })?;
        let (store, layouts) = (self.store.clone(), self.layouts);
        let verified = run_blocking(move || {
            let meta = verify_package(&store, &proofs, meta)?;
            match layouts {
                AcceptedLayouts::Any => Ok(meta),
                AcceptedLayouts::Archives => with_signature(&store, &proofs, meta),
            }
        });
        verified.await.map_err(unverified)
    }
}

/// Accepts the package if the documents beside it prove it, or if this machine has verified it
/// before. Blocks.
fn verify_package(
    store: &MirrorStore,
    proofs: &ProviderVerifier,
    meta: PackageMeta,
) -> Result<PackageMeta, String> {
    let digest = match proofs.expected_digest(&meta.id) {
        Ok(None) => return Ok(meta),
        Ok(Some(digest)) => digest,
        Err(finding) if finding.kind == VerificationIssueKind::Unsigned => {
            return verify_by_cache(proofs, meta).ok_or_else(|| finding.to_string());
        }
        Err(finding) => return Err(finding.to_string()),
    };
    match &meta.location {
        PackageLocation::Directory(dir) if !store.is_unpacked(&meta.id, dir, digest) => {
            Err("its unpacked files do not match a verified archive beside them".to_owned())
        }
        PackageLocation::Directory(_) => Ok(meta),
        PackageLocation::Archive(_) | PackageLocation::Url(..) => {
            Ok(with_known_digest(meta, digest))
        }
    }
}

/// Adds the signed document of its version to a verified package, for a mirror that passes the
/// signature on. Fails if the provider is signed and the mirror has no signature for the package.
/// Blocks.
fn with_signature(
    store: &MirrorStore,
    proofs: &ProviderVerifier,
    meta: PackageMeta,
) -> Result<PackageMeta, String> {
    let release = proofs.signed_release(&meta.id);
    let (Some(release), Some(announced)) = (release, meta.announced_digest()) else {
        return if proofs.is_signed() { Err(NO_SIGNATURE.to_owned()) } else { Ok(meta) };
    };
    let signing_keys = release.signing_keys.to_vec();
    let (policy, now) = (SigningPolicy::Required, SystemTime::now());
    let (document, signature) = (release.shasums.clone(), release.signature.clone());
    let checksums = VerifiedChecksums::verify(document, &signature, &signing_keys, policy, now);
    let checksums = checksums.map_err(|error| error.to_string())?;
    let shasums = ReleaseChecksums {
        url: release.shasums_url.clone(),
        signature_url: release.signature_url.clone(),
        parsed: Shasums::parse(checksums.document()),
        verified: checksums,
        signature,
        signing_keys,
    };
    // Another platform's record may be the only one that is left.
    let platform_record = proofs.package_entry(&meta.id);
    let version_record = proofs.version_entries(&meta.id.version).first().map(|it| &it.record);
    let protocols = platform_record.or(version_record).map(|it| it.protocols.clone());
    let filename = platform_record.map_or_else(|| meta.id.archive_name(), |it| it.filename.clone());
    let listed = shasums.parsed.digest_for(&meta.id, &filename, store.trust_policy().names);
    Ok(PackageMeta {
        protocols: protocols.unwrap_or_default(),
        checksums: ExpectedChecksums::Registry {
            listed: Box::new(listed),
            filename,
            announced,
            shasums: Arc::new(shasums),
            packages: BTreeMap::new(),
        },
        ..meta
    })
}

fn verify_by_cache(proofs: &ProviderVerifier, meta: PackageMeta) -> Option<PackageMeta> {
    match &meta.location {
        PackageLocation::Directory(dir) => {
            let h1 = hash_directory(dir).ok()?;
            proofs.was_verified_locally(&meta.id, &h1).then_some(meta)
        }
        PackageLocation::Archive(file) => {
            let digest = fs::sha256_file(&file.fetch().ok()?).ok()?;
            let is_verified = proofs.was_verified_locally(&meta.id, &PackageHash::zh(digest));
            is_verified.then(|| with_known_digest(meta, digest))
        }
        PackageLocation::Url(..) => None,
    }
}

fn with_known_digest(meta: PackageMeta, digest: Sha256Digest) -> PackageMeta {
    let hash = PackageHash::zh(digest);
    let proof = match meta.checksums {
        // `tofu` takes packages of an OCI registry only if the lock file has this hash.
        ExpectedChecksums::Mirror { trust, .. } => {
            ExpectedChecksums::Mirror { hashes: vec![hash], digest: Some(digest), trust }
        }
        ExpectedChecksums::Registry { .. }
        | ExpectedChecksums::Recorded(_)
        | ExpectedChecksums::Nothing => ExpectedChecksums::Recorded([hash]),
    };
    PackageMeta { checksums: proof, ..meta }
}

impl PackageSource for VerifiedMirrorSource {
    fn available_versions<'a>(
        &'a self,
        addr: &'a ProviderAddr,
    ) -> BoxFuture<'a, Result<Arc<AvailableVersions>, SourceError>> {
        self.versions(addr).boxed()
    }

    fn package_meta<'a>(
        &'a self,
        id: &'a PackageId,
    ) -> BoxFuture<'a, Result<PackageMeta, SourceError>> {
        self.meta(id).boxed()
    }

    fn local_package_meta<'a>(&'a self, id: &'a PackageId) -> BoxFuture<'a, Option<PackageMeta>> {
        async { self.meta(id).await.ok() }.boxed()
    }

    fn denial_reason<'a>(
        &'a self,
        addr: &'a ProviderAddr,
        version: &'a Version,
    ) -> BoxFuture<'a, Result<Option<Box<BlockedRelease>>, SourceError>> {
        async move {
            let hidden = self.hidden_versions(addr).await?;
            let Some(Yanked::Denied { reason }) = hidden.get(version).cloned() else {
                return Ok(None);
            };
            let file = format!("in `{}`", self.store.root().display());
            Ok(Some(BlockedRelease::new(addr, version, BlockReason::Denied { reason, file })))
        }
        .boxed()
    }

    fn accepts_cached_verdict(
        &self,
        id: &PackageId,
        verdict: &Verdict,
        trust_source: &TrustSource,
    ) -> bool {
        self.inner.accepts_cached_verdict(id, verdict, trust_source)
    }
}
