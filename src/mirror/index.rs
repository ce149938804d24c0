//! Index files: the documents that clients of a mirror read. They are a pure function of a catalog.
//!
//! They make up the network mirror protocol, the provider registry protocol and the module registry
//! protocol, with relative URLs (facts/serving 1; facts/modules 6).

use std::collections::BTreeMap;
use std::fmt::Display;

use jiff::Timestamp;
use serde_json::json;
use url::Url;

use provender_foundation::address::{PackageId, Platform, ProviderAddr};
use provender_protocols::registry::{
    ArchiveEntry, Deprecation, GpgPublicKey, ListedPlatform, ListedVersion, MirrorIndex,
    PackageResponse, SigningKeys, VersionDocument, VersionsResponse,
};

use crate::catalog::{Checksums, ModulePackage, ProviderPackage, ProviderRelease};
use crate::layout::{
    ChecksumsPart, checksums_path, parse_checksums_name, provider_archive, stored_archive,
};
use crate::{Catalog, CatalogId, Entry, EntryContents, EntryId, MirrorPath, Status};

/// The size of the `download` file of a module that is at the top of its archive, in bytes.
pub(crate) const PLAIN_DOWNLOAD_LEN: u64 = r#"{"location":"./module.zip"}"#.len() as u64;

/// A file that is generated from a catalog for clients to read, such as `index.json`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IndexFile {
    /// The file's path, relative to the root of the mirror.
    pub path: MirrorPath,
    pub(crate) bytes: Vec<u8>,
}

fn file(path: MirrorPath, bytes: impl Into<Vec<u8>>) -> IndexFile {
    IndexFile { path, bytes: bytes.into() }
}

/// The index files that an entry has while it is listed.
pub fn entry_files(catalog: &Catalog, entry: &Entry) -> Vec<IndexFile> {
    match (&catalog.id, entry.contents()) {
        (CatalogId::Provider(addr), EntryContents::Provider(release)) => {
            let mut files = registry_files(catalog, addr, release);
            files.extend(version_document(catalog, addr, release));
            files
        }
        (_, EntryContents::Module(release)) => {
            let path = catalog.id.index_dir().join(&release.version).join("download");
            let body = |package: &ModulePackage| {
                json!({ "location": module_location(package) }).to_string()
            };
            Vec::from_iter(release.package.as_ref().map(|package| file(path, body(package))))
        }
        (
            _,
            EntryContents::Provider(_) | EntryContents::Repository(_) | EntryContents::Archive(_),
        ) => Vec::new(),
    }
}

/// Whether `path` is the registry's response for some platform of a provider version in `catalog`.
pub(crate) fn is_download_response(catalog: &Catalog, path: &MirrorPath) -> bool {
    let name = path.as_str().strip_prefix(catalog.id.index_dir().as_str()).unwrap_or_default();
    let ["", version, "download", _, _] = name.split('/').collect::<Vec<_>>()[..] else {
        return false;
    };

    version.parse().is_ok_and(|version| catalog.get(&EntryId::Provider(version)).is_some())
}

/// Whether `path` is a joint or separate SHA256SUMS, or its signature, of a version for which
/// `catalog` has either kind. A name that only resembles ours is an operator's own file.
pub(crate) fn is_checksums_file(catalog: &Catalog, path: &MirrorPath) -> bool {
    let CatalogId::Provider(addr) = &catalog.id else { return false };
    let dir = format!("{}/", catalog.id.package_dir());
    let name = path.as_str().strip_prefix(&dir).unwrap_or_default();
    let Some((version, platform, part)) = parse_checksums_name(addr, name) else { return false };

    // Any two words parse as a platform, and a version has several spellings.
    let is_our_name = platform.as_ref().is_none_or(Platform::has_go_names)
        && checksums_path(addr, &version, platform.as_ref(), part) == *path;

    let release = catalog.get(&EntryId::Provider(version)).and_then(Entry::release);
    is_our_name && release.is_some_and(ProviderRelease::has_checksums)
}

/// Whether `path` is an index file that the tools have written under the Unicode form of a host,
/// where no client looks for it, and whose contents `catalog` has adopted.
pub(crate) fn is_misplaced_index(catalog: &Catalog, path: &MirrorPath) -> bool {
    let dir = catalog.id.package_dir();
    let name = path.as_str().strip_prefix(dir.as_str()).and_then(|name| name.strip_prefix('/'));
    let Some(stem) = name.and_then(|name| name.strip_suffix(".json")) else { return false };

    let is_known = |version| catalog.get(&EntryId::Provider(version)).is_some();
    dir != catalog.id.index_dir() && (stem == "index" || stem.parse().is_ok_and(is_known))
}

/// The paths that [`list_files`] can have.
pub(crate) fn list_paths(id: &CatalogId) -> [MirrorPath; 3] {
    [id.public_path(), id.index_dir().join("versions"), id.index_dir().join("index.json")]
}

/// The index files that describe a whole catalog: its public form and its version lists.
pub fn list_files(catalog: &Catalog) -> Vec<IndexFile> {
    let [public, versions, index] = list_paths(&catalog.id);
    let public = (!catalog.is_empty()).then(|| file(public, catalog.render_public()));
    let versions = version_list(catalog).map(|bytes| file(versions, bytes));
    let index = mirror_index(catalog).map(|bytes| file(index, bytes));

    [public, versions, index].into_iter().flatten().collect()
}

/// The archive URL with which a module's `download` endpoint responds, relative to that request.
pub fn module_location(package: &ModulePackage) -> String {
    let name = package.file_name();
    match &package.subdir {
        Some(subdir) => format!("./{name}//{subdir}"),
        None => format!("./{name}"),
    }
}

/// The provider versions that clients see.
pub fn listed_releases(catalog: &Catalog) -> impl Iterator<Item = &ProviderRelease> {
    catalog.entries().filter(|entry| entry.status().is_listed()).filter_map(Entry::release)
}

/// `index.json` of the network mirror protocol; `None` if it would be empty.
pub fn mirror_index(catalog: &Catalog) -> Option<Vec<u8>> {
    let releases = listed_releases(catalog).filter(|release| release.has_archives());
    let mut index = MirrorIndex::default();
    index.versions.extend(releases.map(|release| release.version.clone()));

    (!index.versions.is_empty()).then(|| with_fields(catalog, "index.json", index.render()))
}

/// The `document` with this file name, and the fields that another program has given it.
fn with_fields(catalog: &Catalog, name: &str, document: String) -> Vec<u8> {
    match catalog.index_fields.get(name) {
        Some(fields) => fields.add_to(&document).into(),
        None => document.into(),
    }
}

/// `versions` of the provider or module registry protocol; `None` if it would be empty.
pub fn version_list(catalog: &Catalog) -> Option<Vec<u8>> {
    match catalog.id {
        CatalogId::Provider(_) => {
            let releases = listed_releases(catalog);
            let versions: Vec<_> =
                releases.filter_map(|release| listed_version(catalog, release)).collect();
            let warnings = status_warnings(catalog);
            if versions.is_empty() && warnings.is_empty() {
                return None;
            }

            Some(to_json(&VersionsResponse { versions, warnings }))
        }
        CatalogId::Module(_) => {
            let is_offered =
                |entry: &&Entry| entry.status().is_listed() && !entry.files(&catalog.id).is_empty();
            let versions = catalog.entries_in_list_order().into_iter().filter(is_offered);
            let listed = |entry: &Entry| {
                let version = entry.id().version()?;
                Some(listed_module_version(&version, entry.released(), entry.deprecation()))
            };
            let versions: Vec<_> = versions.filter_map(listed).collect();
            if versions.is_empty() {
                return None;
            }

            Some(json!({ "modules": [{ "versions": versions }] }).to_string().into())
        }
        CatalogId::Repository(_) | CatalogId::Archive(_) => None,
    }
}

/// Builds the JSON object for one version in the module registry protocol's `versions` response.
pub fn listed_module_version(
    version: &str,
    released: Option<Timestamp>,
    deprecation: Option<&str>,
) -> serde_json::Value {
    let mut listed = json!({ "version": version });
    if let Some(time) = released {
        listed["discovered"] = json!(time);
    }
    if let Some(reason) = deprecation {
        listed["deprecation"] = json!(Deprecation::new(reason));
    }

    listed
}

fn to_json(response: &impl serde::Serialize) -> Vec<u8> {
    serde_json::to_vec(response).expect("texts make JSON")
}

/// Describes a release for the provider registry's `versions` response; `None` if the registry
/// protocol can serve none of its packages.
pub fn listed_version(catalog: &Catalog, release: &ProviderRelease) -> Option<ListedVersion> {
    let platforms: Vec<ListedPlatform> =
        release.checksummed().map(|(platform, _)| platform.into()).collect();
    if platforms.is_empty() {
        return None;
    }

    // List the release date only if it is later than the signature's date, which clients read
    // themselves.
    let signed = release.all_checksums().filter_map(|checksums| checksums.signed_at).min();
    let discovered = release.released.filter(|time| Some(*time) > signed);

    let entry = catalog.get(&EntryId::Provider(release.version.clone()));
    Some(ListedVersion {
        version: release.version.to_string(),
        protocols: release.protocols.clone(),
        platforms,
        discovered,
        deprecation: entry.and_then(|entry| entry.deprecation()).map(Deprecation::new),
    })
}

/// One sentence for each reason for which versions are denied, held back or deprecated. `init`
/// prints them (facts/serving 1.3).
pub fn status_warnings(catalog: &Catalog) -> Vec<String> {
    let mut by_status: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for entry in catalog.entries().rev() {
        let status = match (entry.status(), entry.deprecation_reason()) {
            (Status::Denied { .. } | Status::HeldBack { .. }, _) => entry.status().to_string(),
            (Status::Listed, Some(reason)) => format!("deprecated: {reason}"),
            (Status::Listed, None) | (Status::Pruned { .. }, _) => continue,
        };
        by_status.entry(status).or_default().extend(entry.id().version());
    }

    let sentence = |(status, versions): (String, Vec<String>)| {
        // A repository and an archive have no version.
        if versions.is_empty() {
            return format!("it is {status}");
        }

        let verb = if versions.len() == 1 { "is" } else { "are" };
        format!("{} {verb} {status}", join_versions(&versions))
    };
    by_status.into_iter().map(sentence).collect()
}

/// The first few of `versions`, and the number of the others.
pub fn join_versions(versions: impl IntoIterator<Item = impl ToString>) -> String {
    join_at_most(versions.into_iter().map(|version| version.to_string()), 10)
}

/// All `names` in backticks, separated by commas.
pub(crate) fn join_quoted(names: impl IntoIterator<Item = impl Display>) -> String {
    names.into_iter().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", ")
}

pub(crate) fn join_at_most(mut names: impl Iterator<Item = String>, limit: usize) -> String {
    let shown = names.by_ref().take(limit).collect::<Vec<_>>().join(", ");
    match names.count() {
        0 => shown,
        more => format!("{shown} and {more} more"),
    }
}

/// `VERSION.json` of the network mirror protocol.
pub(crate) fn version_document(
    catalog: &Catalog,
    addr: &ProviderAddr,
    release: &ProviderRelease,
) -> Option<IndexFile> {
    let name = format!("{}.json", release.version);
    let urls = RelativeUrls::new(&catalog.id, "");

    release.has_archives().then(|| {
        let bytes = with_fields(catalog, &name, archives(addr, release, &urls).render());
        file(catalog.id.index_dir().join(&name), bytes)
    })
}

/// The contents of `VERSION.json`.
pub fn archives(
    addr: &ProviderAddr,
    release: &ProviderRelease,
    urls: &dyn FileUrls,
) -> VersionDocument {
    let archives = release.packages.iter().map(|(platform, package)| {
        let url = urls.archive(&release.package_id(addr, platform), package);
        (platform.clone(), ArchiveEntry::new(url, package.hashes()))
    });

    let external = release.external.iter().map(|(platform, archive)| {
        (platform.clone(), ArchiveEntry::new(&archive.url, archive.hashes.clone()))
    });

    VersionDocument { archives: external.chain(archives).collect() }
}

/// SHA256SUMS, its signature, and the registry's response about each package that it lists.
fn registry_files(
    catalog: &Catalog,
    addr: &ProviderAddr,
    release: &ProviderRelease,
) -> Vec<IndexFile> {
    let documents = release.checksums.documents().flat_map(|(platform, checksums)| {
        [ChecksumsPart::Document, ChecksumsPart::Signature].map(|part| {
            let path = checksums_path(addr, &release.version, platform, part);
            file(path, checksums_file(checksums, part))
        })
    });

    let dir = catalog.id.index_dir().join(&release.version).join("download");
    let urls = RelativeUrls::new(&catalog.id, "../../../");
    let responses = release.checksummed().map(|(platform, package)| {
        let id = release.package_id(addr, platform);
        let response = package_response(catalog, release, &id, package, &urls);
        file(dir.join(platform.os()).join(platform.arch()), to_json(&response))
    });

    documents.chain(responses).collect()
}

/// The contents of SHA256SUMS or of its signature.
pub fn checksums_file(checksums: &Checksums, part: ChecksumsPart) -> Vec<u8> {
    match part {
        ChecksumsPart::Document => checksums.document.clone(),
        ChecksumsPart::Signature => checksums.signature.clone(),
    }
}

/// The contents of `VERSION/download/OS/ARCH`, for a package that the release's SHA256SUMS lists.
pub fn package_response(
    catalog: &Catalog,
    release: &ProviderRelease,
    id: &PackageId,
    package: &ProviderPackage,
    urls: &dyn FileUrls,
) -> PackageResponse {
    let checksums = release.checksums_for(&id.platform);
    let key = checksums.and_then(|checksums| catalog.keys().get(checksums.key?));
    let key = key.map(|key| GpgPublicKey {
        key_id: key.key_id.clone(),
        ascii_armor: key.ascii_armor.clone(),
    });

    let platform = release.is_separate().then_some(&id.platform);
    let checksums_url =
        |part| urls.checksums(&checksums_path(&id.addr, &id.version, platform, part));

    PackageResponse {
        protocols: release.protocols.clone(),
        os: id.platform.os().to_owned(),
        arch: id.platform.arch().to_owned(),
        filename: package.filename.clone(),
        download_url: urls.archive(id, package),
        shasums_url: checksums_url(ChecksumsPart::Document),
        shasums_signature_url: checksums_url(ChecksumsPart::Signature),
        shasum: package.sha256.to_string(),
        signing_keys: SigningKeys { gpg_public_keys: Vec::from_iter(key) },
        packages: release.reported_with(&id.platform).cloned().unwrap_or_default(),
        own_release: catalog.is_published(&EntryId::Provider(id.version.clone())),
    }
}

/// Makes the URLs with which a document refers to the files of a provider.
pub trait FileUrls {
    /// The URL of the file at `path`, as the document should spell it.
    fn file(&self, path: &MirrorPath) -> String;

    /// The URL of a package. A server offers it under its standard name, wherever it is stored.
    fn archive(&self, id: &PackageId, _package: &ProviderPackage) -> String {
        self.file(&provider_archive(id))
    }

    /// The URL of SHA256SUMS or of its signature.
    fn checksums(&self, path: &MirrorPath) -> String {
        self.file(path)
    }
}

/// URLs for an index file, which does not know the address of its web server.
struct RelativeUrls {
    /// The directory of the catalog's index files, with a final `/`.
    index_dir: String,
    /// The relative path from the index file to `index_dir`.
    to_index_dir: &'static str,
}

impl RelativeUrls {
    fn new(id: &CatalogId, to_index_dir: &'static str) -> Self {
        Self { index_dir: format!("{}/", id.index_dir()), to_index_dir }
    }
}

impl FileUrls for RelativeUrls {
    fn archive(&self, id: &PackageId, package: &ProviderPackage) -> String {
        self.file(&stored_archive(id, package.foreign_name.as_ref()))
    }

    fn file(&self, path: &MirrorPath) -> String {
        let (to_root, path) = match path.as_str().strip_prefix(&self.index_dir) {
            Some(name) => ("", name),
            None => ("../../../", path.as_str()),
        };

        let mut url = Url::parse("https://mirror.invalid/").expect("a valid URL");
        url.path_segments_mut().expect("an https URL has a path").extend(path.split('/'));

        format!("{}{to_root}{}", self.to_index_dir, url.path().trim_start_matches('/'))
    }
}
