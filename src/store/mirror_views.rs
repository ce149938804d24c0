//! The documents of a mirror that clients read: those of the network mirror protocol, and those of
//! the provider registry protocol for signed packages (facts/providers 2 and 7.7, facts/serving 1).
//!
//! They are a pure function of what the provider's records prove. Nothing is taken from the
//! documents that are there, so a changed or outdated one is simply written again.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use serde_json::json;

use crate::address::{Platform, ProviderAddr};
use crate::disk::Clients;
use crate::document::{
    ArchiveEntry, GpgPublicKey, ListedPlatform, ListedVersion, MirrorIndex, PackageId,
    PackageResponse, Record, Release, SigningKey, SigningKeys, VersionDocument, VersionsResponse,
    Withheld, withheld_sentences,
};
use crate::hash::PackageHash;
use crate::package::{Signer, fingerprints};
use crate::store::mirror_layout::DOWNLOAD_DIR;
use crate::store::{MirrorLayout, ProvedDocument, ProviderProofs, VersionProof, WithheldVersions};
use crate::version::Version;

/// A file that clients read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct View {
    /// Relative to the mirror's root.
    pub path: PathBuf,
    pub bytes: Vec<u8>,
}

/// Passes all views of a provider to `each`: first those of each version, at last the two lists of
/// versions. The registry's list names the versions that are `withheld`, and `init` prints them. Returns
/// how many packages are left out because their records are not proved. Blocks for a few milliseconds for
/// each version.
pub fn each_view<E>(
    proofs: &ProviderProofs,
    withheld: &WithheldVersions,
    clients: Clients,
    mut each: impl FnMut(Vec<View>) -> Result<(), E>,
) -> Result<usize, E> {
    let mut views = Views::of(proofs.addr(), clients);
    let mut left_out = 0;
    let is_hidden = |version| withheld.get(version).is_some_and(Withheld::is_hidden);
    for version in proofs.records().keys().filter(|version| !is_hidden(version)) {
        let proof = proofs.prove(version);
        left_out += proof.flaws.len();
        let records = proofs.records_of(version).iter();
        let records = records.filter(|it| proof.flaw_of(it).is_none());
        let packages = records.map(|it| (&it.platform, &it.record)).collect();
        each(views.of_version(version, &packages, &proof))?;
    }
    let mut withheld = withheld.clone();
    withheld
        .retain(|version, reason| reason.is_hidden() || !views.index.versions.contains(version));
    each(views.lists(&withheld_sentences(&withheld)))?;
    Ok(left_out)
}

/// What a view is about.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ViewSubject {
    Provider,
    Version(Version),
    Package(PackageId),
}

impl ViewSubject {
    /// The subject of a view, current or not, by its path relative to the mirror's root; `None` if
    /// the file is no view.
    pub fn of(addr: &ProviderAddr, path: &Path) -> Option<Self> {
        let layout = MirrorLayout::new("");
        let below = |dir: &Path| {
            let parts = path.strip_prefix(dir).ok()?.iter();
            parts.map(|part| part.to_str()).collect::<Option<Vec<&str>>>()
        };
        let version = |text: &str| text.parse::<Version>().ok().filter(|it| it.to_string() == text);
        if let Some([name]) = below(layout.provider_dir(addr).unchecked()).as_deref()
            && let Some(version) = MirrorLayout::version_file_of(addr, name)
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
type Packages<'r> = BTreeMap<&'r Platform, &'r Record>;

struct Views<'a> {
    addr: &'a ProviderAddr,
    clients: Clients,
    layout: MirrorLayout,
    index: MirrorIndex,
    offered: Vec<ListedVersion>,
}

impl<'a> Views<'a> {
    fn of(addr: &'a ProviderAddr, clients: Clients) -> Self {
        let (layout, index) = (MirrorLayout::new(""), MirrorIndex::default());
        Self { addr, clients, layout, index, offered: Vec::new() }
    }

    fn of_version(
        &mut self,
        version: &Version,
        packages: &Packages<'_>,
        proof: &VersionProof,
    ) -> Vec<View> {
        if packages.is_empty() {
            return Vec::new();
        }
        self.index.versions.insert(version.clone());
        let entry = |(platform, record): (&&Platform, &&Record)| {
            let hashes = [record.h1.clone(), PackageHash::zh(record.sha256)].into_iter();
            let url = self.layout.archive_url(&self.id(version, platform));
            ((*platform).clone(), ArchiveEntry::new(url, hashes))
        };
        let document = VersionDocument { archives: packages.iter().map(entry).collect() };
        let path = self.layout.version_document(self.addr, version);
        let mut views = vec![view(path.unchecked(), document.render())];
        if self.clients == Clients::Web
            && let Some(document) = &proof.document
            && let Some(signer) = &document.signer
        {
            views.extend(self.of_registry(version, packages, document, signer));
        }
        views
    }

    /// What the registry has of a version: the packages that the signed document lists.
    fn of_registry(
        &mut self,
        version: &Version,
        packages: &Packages<'_>,
        ProvedDocument { release, sums, .. }: &ProvedDocument,
        signer: &Signer,
    ) -> Vec<View> {
        let packages = packages.iter().filter(|(_, it)| sums.digest_of(&it.filename).is_ok());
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
        let answers = packages.map(|(platform, record)| {
            let id = self.id(version, platform);
            view(self.layout.registry_package(&id).unchecked(), self.answer(&id, record, &keys))
        });
        let shasums = self.layout.shasums(self.addr, version);
        let signature = self.layout.signature(self.addr, version);
        let document = [
            view(shasums.unchecked(), release.shasums.clone()),
            view(signature.unchecked(), release.signature.clone()),
        ];
        document.into_iter().chain(answers).collect()
    }

    fn id(&self, version: &Version, platform: &Platform) -> PackageId {
        PackageId { addr: self.addr.clone(), version: version.clone(), platform: platform.clone() }
    }

    /// The registry's answer about a package. Its URLs are relative.
    fn answer(&self, id: &PackageId, record: &Record, keys: &SigningKeys) -> String {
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
    fn lists(self, warnings: &[String]) -> Vec<View> {
        let mut views = Vec::new();
        if !self.offered.is_empty() {
            let path = self.layout.registry_versions(self.addr);
            let list = VersionsResponse { versions: self.offered, warnings: warnings.to_vec() };
            views.push(view(path.unchecked(), serde_json::to_vec(&list).expect("texts make JSON")));
        }
        if !self.index.versions.is_empty() {
            views.push(view(self.layout.index(self.addr).unchecked(), self.index.render()));
        }
        views
    }
}

fn view(path: &Path, bytes: impl Into<Vec<u8>>) -> View {
    View { path: path.to_owned(), bytes: bytes.into() }
}

/// The key that signed the release. Others are only claimed to belong to the publisher.
fn signing_keys(release: &Release, signer: &Signer) -> SigningKeys {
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
