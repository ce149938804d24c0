//! A filesystem mirror whose own records have to hold: what `verify --mirror` rejects is not
//! installed, locked or mirrored from there. Directories without records, such as those of
//! `terraform providers mirror`, are used as they are, unless the user's list names the provider's
//! signing keys.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::SystemTime;

use futures_util::future::{BoxFuture, FutureExt};

use crate::address::ProviderAddr;
use crate::disk::{self, DiskError};
use crate::document::{
    AvailableVersions, OfferedVersion, PackageId, Refusal, RefusedRelease, Shasums, Verdict,
    Voucher, Withheld,
};
use crate::failure::{ExitCode, hint, with_causes};
use crate::hash::{PackageHash, Sha256Digest};
use crate::http::Memo;
use crate::ops::blocking::on_blocking_pool;
use crate::package::{SealedShasums, SigningPolicy, h1_of_directory};
use crate::source::{
    FilesystemMirrorSource, LayoutUse, PackageLocation, PackageMeta, Proof, ShasumsProof, Source,
    SourceError,
};
use crate::store::{FlawKind, MirrorError, MirrorStore, ProviderProofs, WithheldVersions};
use crate::version::Version;

const NO_SIGNATURE: &str =
    "the provider is signed, but the mirror has no signature for this package";

/// Which versions are offered, if they are not hidden.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum OfferedVersions {
    /// All of which there are files. One that nothing proves fails when it is needed.
    Named,
    /// Those that clients can install, if the provider has records.
    Proved,
}

#[derive(Debug)]
pub struct ProvedMirrorSource {
    found: FilesystemMirrorSource,
    layouts: LayoutUse,
    versions: OfferedVersions,
    store: MirrorStore,
    proofs: Memo<ProviderAddr, ProviderProofs>,
    /// The versions that clients must not see, even if their archives are back.
    hidden: Memo<ProviderAddr, WithheldVersions>,
}

impl ProvedMirrorSource {
    pub fn new(store: MirrorStore, layouts: LayoutUse) -> Self {
        Self {
            found: FilesystemMirrorSource::in_tree(Arc::clone(store.tree()), layouts),
            layouts,
            versions: OfferedVersions::Named,
            store,
            proofs: Memo::default(),
            hidden: Memo::default(),
        }
    }

    /// Offers only versions that clients can install. Others can put files with any name into the mirror.
    #[must_use]
    pub fn with_proved_versions(self) -> Self {
        Self { versions: OfferedVersions::Proved, ..self }
    }

    async fn hidden(&self, addr: &ProviderAddr) -> Result<Arc<WithheldVersions>, SourceError> {
        let read = || {
            let (store, addr) = (self.store.clone(), addr.clone());
            on_blocking_pool(move || store.hidden(&addr))
        };
        let hidden = self.hidden.get_or_ask(addr.clone(), read).await;
        hidden.map_err(|error| self.unreadable(error))
    }

    async fn proofs(&self, addr: &ProviderAddr) -> Result<Arc<ProviderProofs>, MirrorError> {
        let read = || {
            let (store, addr) = (self.store.clone(), addr.clone());
            on_blocking_pool(move || store.proofs(&addr))
        };
        self.proofs.get_or_ask(addr.clone(), read).await
    }

    fn unreadable(&self, error: MirrorError) -> SourceError {
        if let MirrorError::Disk(error) = error {
            return error.into();
        }
        let root = self.store.root();
        DiskError::on("read the notes of", &root)(io::Error::other(with_causes(&error))).into()
    }

    async fn versions(&self, addr: &ProviderAddr) -> Result<Arc<AvailableVersions>, SourceError> {
        let mut answer = self.found.available_versions(addr).await?;
        let hidden = self.hidden(addr).await?;
        if !hidden.is_empty() {
            let versions = &mut Arc::make_mut(&mut answer).versions;
            versions.retain(|it| !hidden.contains_key(&it.version));
        }
        if self.versions == OfferedVersions::Proved {
            let proofs = self.proofs(addr).await.map_err(|error| self.unreadable(error))?;
            let store = self.store.clone();
            answer = on_blocking_pool(move || {
                let is_seen = |it: &OfferedVersion| store.has_proved_version(&it.version, &proofs);
                if !proofs.records().is_empty() {
                    Arc::make_mut(&mut answer).versions.retain(is_seen);
                }
                answer
            })
            .await;
        }
        Ok(answer)
    }

    async fn meta(&self, id: &PackageId) -> Result<PackageMeta, SourceError> {
        if let Some(reason) = self.hidden(&id.addr).await?.get(&id.version) {
            let dir = self.store.root();
            let dir = dir.display();
            let error = ExitCode::NotFound
                .error(format!("the mirror `{dir}` hides {id}, which is {reason}"));
            let hint = hint!("select another version").or(
                hint!("run ", retry["mirror", "--to", dir], " with a project file that allows it"),
            );
            return Err(SourceError::NotFound(error.hint(hint)));
        }
        let meta = self.found.package_meta(id).await?;
        let unproved = |reason: String| SourceError::unproved(id, reason);
        let proofs = self.proofs(&id.addr).await.map_err(|error| {
            if let MirrorError::Disk(error) = error {
                error.into()
            } else {
                unproved(with_causes(&error))
            }
        })?;
        let (store, layouts) = (self.store.clone(), self.layouts);
        let proved = on_blocking_pool(move || {
            let meta = proved(&store, &proofs, meta)?;
            match layouts {
                LayoutUse::Any => Ok(meta),
                LayoutUse::Archives => with_signature(&store, &proofs, meta),
            }
        });
        proved.await.map_err(unproved)
    }
}

/// Accepts the package if the documents beside it prove it, or if this machine has verified it
/// before. Blocks.
fn proved(
    store: &MirrorStore,
    proofs: &ProviderProofs,
    meta: PackageMeta,
) -> Result<PackageMeta, String> {
    let digest = match proofs.digest_of(&meta.id) {
        Ok(None) => return Ok(meta),
        Ok(Some(digest)) => digest,
        Err(flaw) if flaw.kind == FlawKind::Unsigned => {
            return proved_before(proofs, meta).ok_or_else(|| flaw.to_string());
        }
        Err(flaw) => return Err(flaw.to_string()),
    };
    match &meta.location {
        PackageLocation::Directory(dir) if !store.is_unpacked(&meta.id, dir, digest) => {
            Err("its unpacked files do not match a verified archive beside them".to_owned())
        }
        PackageLocation::Directory(_) => Ok(meta),
        PackageLocation::Archive(_) | PackageLocation::Url(..) => Ok(kept(meta, digest)),
    }
}

/// Adds the signed document of its version to a verified package, for a mirror that passes the
/// signature on. Fails if the provider is signed and the mirror has no signature for the package.
/// Blocks.
fn with_signature(
    store: &MirrorStore,
    proofs: &ProviderProofs,
    meta: PackageMeta,
) -> Result<PackageMeta, String> {
    let release = proofs.signed_release(&meta.id);
    let (Some(release), Some(announced)) = (release, meta.announced()) else {
        return if proofs.is_signed() { Err(NO_SIGNATURE.to_owned()) } else { Ok(meta) };
    };
    let signing_keys = release.signing_keys.to_vec();
    let (policy, now) = (SigningPolicy::Required, SystemTime::now());
    let (document, signature) = (release.shasums.clone(), release.signature.clone());
    let sealed = SealedShasums::verify(document, &signature, &signing_keys, policy, now);
    let sealed = sealed.map_err(|error| error.to_string())?;
    let shasums = ShasumsProof {
        url: release.shasums_url.clone(),
        signature_url: release.signature_url.clone(),
        shasums: Shasums::parse(sealed.document()),
        sealed,
        signature,
        signing_keys,
    };
    // Another platform's record may be the only one that is left.
    let own = proofs.record_of(&meta.id);
    let of_version = proofs.records_of(&meta.id.version).first().map(|it| &it.record);
    let protocols = own.or(of_version).map(|it| it.protocols.clone());
    let filename = own.map_or_else(|| meta.id.archive_name(), |it| it.filename.clone());
    let listed = shasums.shasums.digest_for(&meta.id, &filename, store.rules().names);
    Ok(PackageMeta {
        protocols: protocols.unwrap_or_default(),
        proof: Proof::Registry {
            listed: Box::new(listed),
            filename,
            announced,
            shasums: Arc::new(shasums),
            packages: BTreeMap::new(),
        },
        ..meta
    })
}

fn proved_before(proofs: &ProviderProofs, meta: PackageMeta) -> Option<PackageMeta> {
    match &meta.location {
        PackageLocation::Directory(dir) => {
            let h1 = h1_of_directory(dir).ok()?;
            proofs.has_proved(&meta.id, &h1).then_some(meta)
        }
        PackageLocation::Archive(file) => {
            let digest = disk::sha256(&file.fetch().ok()?).ok()?;
            let is_proved = proofs.has_proved(&meta.id, &PackageHash::zh(digest));
            is_proved.then(|| kept(meta, digest))
        }
        PackageLocation::Url(..) => None,
    }
}

fn kept(meta: PackageMeta, digest: Sha256Digest) -> PackageMeta {
    let hash = PackageHash::zh(digest);
    let proof = match meta.proof {
        // `tofu` takes packages of an OCI registry only if the lock file has this hash.
        Proof::Mirror { trust, .. } => {
            Proof::Mirror { hashes: vec![hash], digest: Some(digest), trust }
        }
        Proof::Registry { .. } | Proof::Kept(_) | Proof::Nothing => Proof::Kept([hash]),
    };
    PackageMeta { proof, ..meta }
}

impl Source for ProvedMirrorSource {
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

    fn meta_at_hand<'a>(&'a self, id: &'a PackageId) -> BoxFuture<'a, Option<PackageMeta>> {
        async { self.meta(id).await.ok() }.boxed()
    }

    fn denial<'a>(
        &'a self,
        addr: &'a ProviderAddr,
        version: &'a Version,
    ) -> BoxFuture<'a, Result<Option<Box<RefusedRelease>>, SourceError>> {
        async move {
            let hidden = self.hidden(addr).await?;
            let Some(Withheld::Denied { reason }) = hidden.get(version).cloned() else {
                return Ok(None);
            };
            let file = format!("in `{}`", self.store.root().display());
            Ok(Some(RefusedRelease::new(addr, version, Refusal::Denied { reason, file })))
        }
        .boxed()
    }

    fn could_prove(&self, id: &PackageId, verdict: &Verdict, voucher: &Voucher) -> bool {
        self.found.could_prove(id, verdict, voucher)
    }
}
