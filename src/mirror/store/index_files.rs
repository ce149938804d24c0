//! The documents of a mirror that clients read: those of the network mirror protocol, and those of
//! the provider registry protocol for signed packages (facts/providers 2 and 7.7, facts/serving 1).
//!
//! They are a pure function of what the provider's records prove. Nothing is taken from the
//! documents that are there, so a changed or outdated one is simply written again.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use serde_json::json;

use crate::address::{PackageId, Platform, ProviderAddr};
use crate::fs::MirrorProtocol;
use crate::hash::PackageHash;
use crate::mirror::format::{ChecksumsDocument, ProviderCatalogEntry, Yanked, describe_yanked};
use crate::mirror::store::layout::{DOWNLOAD_DIR, MirrorLayout};
use crate::mirror::store::verifier::{ProviderVerifier, VerifiedDocument, VersionVerification};
use crate::mirror::store::yanked_versions::YankedVersions;
use crate::registry::{
    ArchiveEntry, GpgPublicKey, ListedPlatform, ListedVersion, MirrorIndex, PackageResponse,
    SigningKeys, VersionDocument, VersionsResponse,
};
use crate::signature::{Signer, SigningKey, fingerprints};
use crate::version::Version;

/// A file that clients read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct IndexFile {
    /// Relative to the mirror's root.
    pub path: PathBuf,
    pub bytes: Vec<u8>,
}

/// Passes all views of a provider to `each`: first those of each version, at last the two lists of
/// versions. The registry's list names the versions that are `yanked`, and `init` prints them. Returns
/// how many packages are left out because their records are not proved. Blocks for a few milliseconds for
/// each version.
pub(crate) fn for_each_index_file<E>(
    verifier: &ProviderVerifier,
    yanked: &YankedVersions,
    clients: MirrorProtocol,
    mut each: impl FnMut(Vec<IndexFile>) -> Result<(), E>,
) -> Result<usize, E> {
    let mut index_files = IndexBuilder::new(verifier.addr(), clients);
    let mut left_out = 0;
    let is_hidden = |version| yanked.get(version).is_some_and(Yanked::is_hidden);
    for version in verifier.catalog().keys().filter(|version| !is_hidden(version)) {
        let proof = verifier.verify_version(version);
        left_out += proof.issues.len();
        let records = verifier.version_entries(version).iter();
        let records = records.filter(|it| proof.issue_for(it).is_none());
        let packages = records.map(|it| (&it.platform, &it.record)).collect();
        each(index_files.of_version(version, &packages, &proof))?;
    }
    let mut yanked = yanked.clone();
    yanked.retain(|version, reason| {
        reason.is_hidden() || !index_files.index.versions.contains(version)
    });
    each(index_files.lists(&describe_yanked(&yanked)))?;
    Ok(left_out)
}

/// What a view is about.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum IndexFileSubject {
    Provider,
    Version(Version),
    Package(PackageId),
}

impl IndexFileSubject {
    /// The subject of a view, current or not, by its path relative to the mirror's root; `None` if
    /// the file is no view.
    pub(crate) fn from_path(addr: &ProviderAddr, path: &Path) -> Option<Self> {
        let layout = MirrorLayout::new("");
        let below = |dir: &Path| {
            let parts = path.strip_prefix(dir).ok()?.iter();
            parts.map(|part| part.to_str()).collect::<Option<Vec<&str>>>()
        };
        let version = |text: &str| text.parse::<Version>().ok().filter(|it| it.to_string() == text);
        if let Some([name]) = below(layout.provider_dir(addr).unchecked()).as_deref()
            && let Some(version) = MirrorLayout::parse_shasums_name(addr, name)
        {
            return Some(Self::Version(version));
        }
        match below(layout.network_dir(addr).unchecked())?.as_slice() {
            ["index.json" | "versions"] => Some(Self::Provider),
            [name] => Some(Self::Version(version(name.strip_suffix(".json")?)?)),
            [text, DOWNLOAD_DIR, os, arch] => Some(Self::Package(PackageId {
                addr: addr.clone(),
                version: version(text)?,
                platform: format!("{os}_{arch}").parse().ok()?,
            })),
            _ => None,
        }
    }
}

/// The proved packages of a version.
type Packages<'r> = BTreeMap<&'r Platform, &'r ProviderCatalogEntry>;

struct IndexBuilder<'a> {
    addr: &'a ProviderAddr,
    clients: MirrorProtocol,
    layout: MirrorLayout,
    index: MirrorIndex,
    offered: Vec<ListedVersion>,
}

impl<'a> IndexBuilder<'a> {
    fn new(addr: &'a ProviderAddr, clients: MirrorProtocol) -> Self {
        let (layout, index) = (MirrorLayout::new(""), MirrorIndex::default());
        Self { addr, clients, layout, index, offered: Vec::new() }
    }

    fn of_version(
        &mut self,
        version: &Version,
        packages: &Packages<'_>,
        proof: &VersionVerification,
    ) -> Vec<IndexFile> {
        if packages.is_empty() {
            return Vec::new();
        }
        self.index.versions.insert(version.clone());
        let entry = |(platform, record): (&&Platform, &&ProviderCatalogEntry)| {
            let hashes = [record.h1.clone(), PackageHash::zh(record.sha256)].into_iter();
            let url = self.layout.archive_url(&self.id(version, platform));
            ((*platform).clone(), ArchiveEntry::new(url, hashes))
        };
        let document = VersionDocument { archives: packages.iter().map(entry).collect() };
        let path = self.layout.version_document(self.addr, version);
        let mut index_files = vec![index_file(path.unchecked(), document.render())];
        if self.clients == MirrorProtocol::Http
            && let Some(document) = &proof.document
            && let Some(signer) = &document.signer
        {
            index_files.extend(self.of_registry(version, packages, document, signer));
        }
        index_files
    }

    /// What the registry has of a version: the packages that the signed document lists.
    fn of_registry(
        &mut self,
        version: &Version,
        packages: &Packages<'_>,
        VerifiedDocument { release, sums, .. }: &VerifiedDocument,
        signer: &Signer,
    ) -> Vec<IndexFile> {
        let packages = packages.iter().filter(|(_, it)| sums.file_digest(&it.filename).is_ok());
        let Some((_, first)) = packages.clone().next() else {
            return Vec::new();
        };
        let platforms = packages.clone().map(|(platform, _)| ListedPlatform {
            os: platform.os().to_owned(),
            arch: platform.arch().to_owned(),
        });
        self.offered.push(ListedVersion {
            version: version.to_string(),
            protocols: first.protocols.clone(),
            platforms: platforms.collect(),
            discovered: None,
        });
        let keys = signing_keys(release, signer);
        let responses = packages.map(|(platform, record)| {
            let id = self.id(version, platform);
            index_file(
                self.layout.registry_package(&id).unchecked(),
                self.download_response(&id, record, &keys),
            )
        });
        let shasums = self.layout.shasums(self.addr, version);
        let signature = self.layout.signature(self.addr, version);
        let document = [
            index_file(shasums.unchecked(), release.shasums.clone()),
            index_file(signature.unchecked(), release.signature.clone()),
        ];
        document.into_iter().chain(responses).collect()
    }

    fn id(&self, version: &Version, platform: &Platform) -> PackageId {
        PackageId { addr: self.addr.clone(), version: version.clone(), platform: platform.clone() }
    }

    /// The registry's answer about a package. Its URLs are relative.
    fn download_response(
        &self,
        id: &PackageId,
        record: &ProviderCatalogEntry,
        keys: &SigningKeys,
    ) -> String {
        let shasums_url = self.layout.shasums_url(&id.addr, &id.version);
        let response = PackageResponse {
            protocols: record.protocols.clone(),
            os: id.platform.os().to_owned(),
            arch: id.platform.arch().to_owned(),
            filename: record.filename.clone(),
            download_url: format!("../../../{}", self.layout.archive_url(id)),
            shasums_url: format!("../../../{shasums_url}"),
            shasums_signature_url: format!("../../../{shasums_url}.sig"),
            shasum: record.sha256.to_string(),
            signing_keys: keys.clone(),
            packages: BTreeMap::new(),
        };
        format!("{:#}", json!(response))
    }

    /// The lists of versions, which lead to all other views.
    fn lists(self, warnings: &[String]) -> Vec<IndexFile> {
        let mut index_files = Vec::new();
        if !self.offered.is_empty() {
            let path = self.layout.registry_versions(self.addr);
            let list = VersionsResponse { versions: self.offered, warnings: warnings.to_vec() };
            index_files.push(index_file(
                path.unchecked(),
                serde_json::to_vec(&list).expect("texts make JSON"),
            ));
        }
        if !self.index.versions.is_empty() {
            index_files
                .push(index_file(self.layout.index(self.addr).unchecked(), self.index.render()));
        }
        index_files
    }
}

fn index_file(path: &Path, bytes: impl Into<Vec<u8>>) -> IndexFile {
    IndexFile { path: path.to_owned(), bytes: bytes.into() }
}

/// The key that signed the release. Others are only claimed to belong to the publisher.
fn signing_keys(release: &ChecksumsDocument, signer: &Signer) -> SigningKeys {
    let keys = Arc::clone(&release.signing_keys);
    let has_signed = |key: &&SigningKey| {
        keys.len() == 1 || fingerprints(&[(*key).clone()]).contains(&signer.fingerprint)
    };
    let key = |key: &SigningKey| GpgPublicKey {
        key_id: signer.key_id.clone(),
        ascii_armor: key.ascii_armor.clone(),
    };
    SigningKeys { gpg_public_keys: keys.iter().filter(has_signed).map(key).collect() }
}
