//! The layout of a mirror directory (`docs/reference/mirror-layout.md`; facts/providers 6.1).
//!
//! The directory is both a filesystem mirror and the document root of a network mirror. Three kinds
//! of names need care:
//! - a hostname with non-ASCII characters: packages are stored under its Unicode form, where
//!   `terraform` and `tofu` look in a filesystem mirror, but the network mirror's JSON under its
//!   punycode form (facts 1.4, 8.2);
//! - a version with upper-case letters: `terraform` and `tofu` lower-case the names of packed
//!   archives (facts 6.4), so the archive is stored in the version's directory, next to the
//!   unpacked files that they find instead;
//! - a host with a port: a network mirror cannot serve it (facts 8.2), but a filesystem mirror can.

use std::path::{Path, PathBuf};

use url::Url;

use crate::address::{PackageId, Platform, ProviderAddr, parse_packed_name};
use crate::diagnostic::ExitCode;
use crate::fs::RootedPath;
use crate::hash::Sha256Digest;
use crate::mirror::store::error::MirrorError;
use crate::version::Version;

/// The directory with the records of a provider's packages, by version. The tools ignore it.
pub(crate) const RECORDS_DIR: &str = "records";
/// The directory with versions that clients do not see.
pub(crate) const YANKED_DIR: &str = "withheld";
/// The directory with a registry's answers about the packages of a version.
pub(crate) const DOWNLOAD_DIR: &str = "download";

/// The paths of all files in a mirror.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MirrorLayout {
    root: RootedPath,
}

/// How a package is stored.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum StorageForm {
    /// Only the archive.
    Packed,
    /// The archive in the version's directory, with its unpacked files next to it.
    PackedAndUnpacked,
}

impl MirrorLayout {
    pub fn new(root: impl Into<PathBuf>) -> Self {
        Self { root: RootedPath::new(root) }
    }

    pub fn root(&self) -> &RootedPath {
        &self.root
    }

    /// `HOST/NAMESPACE/TYPE` with the host in display form, for packages and records.
    pub fn provider_dir(&self, addr: &ProviderAddr) -> RootedPath {
        self.dir(addr.hostname().for_display(), addr)
    }

    /// `HOST/NAMESPACE/TYPE` with the host in comparison form, for the network mirror's JSON.
    pub fn network_dir(&self, addr: &ProviderAddr) -> RootedPath {
        self.dir(addr.hostname().for_comparison(), addr)
    }

    pub fn archive(&self, id: &PackageId) -> RootedPath {
        let dir = self.provider_dir(&id.addr);
        match Self::storage_form(&id.version) {
            StorageForm::Packed => dir.join(id.archive_name()),
            StorageForm::PackedAndUnpacked => {
                dir.join(id.version.to_string()).join(id.archive_name())
            }
        }
    }

    /// The directory of a package in the unpacked layout.
    pub fn unpacked(&self, id: &PackageId) -> RootedPath {
        self.provider_dir(&id.addr).join(id.version.to_string()).join(id.platform.to_string())
    }

    /// The SHA256SUMS document of a version, as received.
    pub fn shasums(&self, addr: &ProviderAddr, version: &Version) -> RootedPath {
        self.version_file(addr, version, "SHA256SUMS")
    }

    /// The detached signature of the SHA256SUMS document.
    pub fn signature(&self, addr: &ProviderAddr, version: &Version) -> RootedPath {
        self.version_file(addr, version, "SHA256SUMS.sig")
    }

    /// The directory with one record for each package.
    pub fn catalog_dir(&self, addr: &ProviderAddr) -> RootedPath {
        self.provider_dir(addr).join(RECORDS_DIR)
    }

    /// The directory with the versions that are not listed, and why. The tools ignore it as well.
    pub fn yanked_dir(&self, addr: &ProviderAddr) -> RootedPath {
        self.provider_dir(addr).join(YANKED_DIR)
    }

    /// Why a version is not listed.
    pub(crate) fn yank_marker(&self, addr: &ProviderAddr, version: &Version) -> RootedPath {
        self.yanked_dir(addr).join(format!("{version}.json"))
    }

    /// The version in the name of such a note.
    pub(crate) fn parse_yank_marker_name(name: &str) -> Option<Version> {
        let text = name.strip_suffix(".json")?;
        text.parse().ok().filter(|version: &Version| version.to_string() == text)
    }

    /// The record of a package whose archive has this digest.
    pub fn catalog_entry(&self, id: &PackageId, digest: Sha256Digest) -> RootedPath {
        self.version_catalog_dir(&id.addr, &id.version).join(record_name(id, digest))
    }

    /// The directory with the records of a version.
    pub(crate) fn version_catalog_dir(&self, addr: &ProviderAddr, version: &Version) -> RootedPath {
        self.catalog_dir(addr).join(version.to_string())
    }

    /// Whether a path is that of records.
    pub fn is_catalog_path(path: &Path) -> bool {
        path.ancestors().take(3).filter_map(Path::file_name).any(|it| it == RECORDS_DIR)
    }

    /// The version, platform and digest in the path of a record below their directory.
    pub(crate) fn parse_catalog_entry_path(
        path: &Path,
    ) -> Option<(Version, Platform, Sha256Digest)> {
        let names: Vec<&str> = path.iter().map(|name| name.to_str()).collect::<Option<_>>()?;
        let [dir, name] = names[..] else { return None };
        let (version, rest) = name.strip_suffix(".json")?.split_once('_')?;
        let (platform, digest) = rest.rsplit_once('_')?;
        let is_usual = dir == version;
        let parts = (version.parse().ok()?, platform.parse().ok()?, digest.parse().ok()?);
        let (version, platform, digest) = &parts;
        (is_usual && name == format!("{version}_{platform}_{digest}.json")).then_some(parts)
    }

    /// The registry's list of versions.
    pub fn registry_versions(&self, addr: &ProviderAddr) -> RootedPath {
        self.network_dir(addr).join("versions")
    }

    /// The registry's answer about a package.
    pub fn registry_package(&self, id: &PackageId) -> RootedPath {
        let (version, platform) = (id.version.to_string(), &id.platform);
        let version = self.network_dir(&id.addr).join(version);
        version.join(DOWNLOAD_DIR).join(platform.os()).join(platform.arch())
    }

    /// The version in the name of a `SHA256SUMS` document or its signature.
    pub(crate) fn parse_shasums_name(addr: &ProviderAddr, name: &str) -> Option<Version> {
        let rest = name.strip_prefix("terraform-provider-")?;
        let rest = rest.strip_prefix(addr.ty())?.strip_prefix('_')?;
        let rest = rest.strip_suffix(".sig").unwrap_or(rest);
        rest.strip_suffix("_SHA256SUMS")?.parse().ok()
    }

    /// The version and platform in an archive's name, as far as the tools read it. They lower-case the
    /// version, too, but not that of our own archives in its directory.
    pub(crate) fn parse_archive_name(
        addr: &ProviderAddr,
        name: &str,
    ) -> Option<(Version, Platform)> {
        let (lower_cased, platform) = parse_packed_name(name, addr.ty())?;
        let version = name.split('_').nth(1).and_then(|it| it.parse().ok());
        Some((version.unwrap_or(lower_cased), platform))
    }

    /// The network mirror's list of versions.
    pub fn index(&self, addr: &ProviderAddr) -> RootedPath {
        self.network_dir(addr).join("index.json")
    }

    /// The network mirror's list of archives for a version.
    pub fn version_document(&self, addr: &ProviderAddr, version: &Version) -> RootedPath {
        self.network_dir(addr).join(format!("{version}.json"))
    }

    /// The file that processes lock while they change the mirror's documents.
    pub fn lock_file(&self) -> RootedPath {
        self.root.join(".provender.lock")
    }

    /// The archive's URL relative to its version document.
    pub fn archive_url(&self, id: &PackageId) -> String {
        let name = id.archive_name();
        let version = id.version.to_string();
        match Self::storage_form(&id.version) {
            StorageForm::Packed => Self::url(&id.addr, &[&name]),
            StorageForm::PackedAndUnpacked => Self::url(&id.addr, &[&version, &name]),
        }
    }

    /// The URL of SHA256SUMS relative to the version document.
    pub fn shasums_url(&self, addr: &ProviderAddr, version: &Version) -> String {
        Self::url(addr, &[&version_file_name(addr, version, "SHA256SUMS")])
    }

    /// The URL of a provider's file relative to the network mirror's JSON.
    fn url(addr: &ProviderAddr, path: &[&str]) -> String {
        let host = addr.hostname();
        let mut segments = Vec::new();
        let mut up = "";
        if host.for_display() != host.for_comparison() {
            up = "../../../";
            segments.extend([host.for_display(), addr.namespace(), addr.ty()]);
        }
        segments.extend(path);
        format!("{up}{}", percent_encoded(&segments))
    }

    pub(crate) fn storage_form(version: &Version) -> StorageForm {
        if version.to_string().chars().any(char::is_uppercase) {
            StorageForm::PackedAndUnpacked
        } else {
            StorageForm::Packed
        }
    }

    fn dir(&self, host: &str, addr: &ProviderAddr) -> RootedPath {
        self.root.join(host).join(addr.namespace()).join(addr.ty())
    }

    fn version_file(&self, addr: &ProviderAddr, version: &Version, suffix: &str) -> RootedPath {
        self.provider_dir(addr).join(version_file_name(addr, version, suffix))
    }
}

fn record_name(id: &PackageId, digest: Sha256Digest) -> String {
    format!("{}_{}_{digest}.json", id.version, id.platform)
}

fn version_file_name(addr: &ProviderAddr, version: &Version, suffix: &str) -> String {
    format!("terraform-provider-{}_{version}_{suffix}", addr.ty())
}

fn percent_encoded(segments: &[&str]) -> String {
    let mut url = Url::parse("https://mirror.invalid/").expect("a valid URL");
    url.path_segments_mut().expect("an https URL has a path").extend(segments);
    url.path().trim_start_matches('/').to_owned()
}

/// Fails if the directory of `version` would have the name of another version's document or note, or if a
/// document could not be written later. File names also contain the `others`.
pub(crate) fn check_version_name(
    version: &impl ToString,
    others: &[&str],
) -> Result<(), MirrorError> {
    /// Leaves room for a digest and suffixes in the 255 bytes that file systems allow.
    const MAX_NAME_LEN: usize = 150;
    let version = version.to_string();
    let refused =
        |message| Err(ExitCode::Verification.error(message).hint("choose another version").into());
    if version.len() + others.concat().len() > MAX_NAME_LEN {
        return refused("the name of the package is too long for the files of a mirror");
    }
    let is_document = version.to_ascii_lowercase().strip_suffix(".json").is_some();
    if is_document {
        return refused(
            "the version ends with `.json`, so it would take the name of a document in the mirror",
        );
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn id(addr: &str, version: &str) -> PackageId {
        PackageId {
            addr: ProviderAddr::parse_canonical(addr).unwrap(),
            version: version.parse().unwrap(),
            platform: "linux_amd64".parse().unwrap(),
        }
    }

    #[test]
    fn every_file_of_an_accepted_version_has_a_valid_name() {
        let (layout, digest) = (MirrorLayout::new("m"), "0".repeat(64).parse().unwrap());
        for (ty, suffix) in (1..250).step_by(7).flat_map(|ty| (1..250).map(move |it| (ty, it))) {
            let addr = format!("example.com/acme/{}", "t".repeat(ty));
            let id = id(&addr, &format!("1.0.0-{}", "a".repeat(suffix)));
            if check_version_name(&id.version, &[id.addr.ty(), "linux_amd64"]).is_ok() {
                let signature = layout.signature(&id.addr, &id.version);
                let files = [layout.archive(&id), layout.catalog_entry(&id, digest), signature];
                assert!(
                    files.iter().all(|it| it.file_name().unwrap().len() <= 255),
                    "{ty} {suffix}"
                );
            }
        }
    }

    #[test]
    fn archives_and_urls_follow_the_kind_of_name() {
        let layout = MirrorLayout::new("/m");
        for (addr, version, archive, url) in [
            (
                "example.com/acme/net",
                "1.0.0",
                "/m/example.com/acme/net/terraform-provider-net_1.0.0_linux_amd64.zip",
                "terraform-provider-net_1.0.0_linux_amd64.zip",
            ),
            (
                "example.com/acme/net",
                "1.0.0+b1",
                "/m/example.com/acme/net/terraform-provider-net_1.0.0+b1_linux_amd64.zip",
                "terraform-provider-net_1.0.0+b1_linux_amd64.zip",
            ),
            (
                "example.com/acme/net",
                "1.0.0-Beta1",
                "/m/example.com/acme/net/1.0.0-Beta1/terraform-provider-net_1.0.0-Beta1_linux_amd64.zip",
                "1.0.0-Beta1/terraform-provider-net_1.0.0-Beta1_linux_amd64.zip",
            ),
            (
                "bücher.example/acme/net",
                "1.0.0",
                "/m/bücher.example/acme/net/terraform-provider-net_1.0.0_linux_amd64.zip",
                "../../../b%C3%BCcher.example/acme/net/terraform-provider-net_1.0.0_linux_amd64.zip",
            ),
        ] {
            let id = id(addr, version);
            assert_eq!(*layout.archive(&id).unchecked(), *Path::new(archive));
            assert_eq!(layout.archive_url(&id), url);
        }
    }

    #[test]
    fn record_leads_back_to_its_package() {
        let (layout, digest) = (MirrorLayout::new("/m"), Sha256Digest::compute(b"x"));
        for version in ["1.0.0", "1.0.0-Beta1", "1.0.0+b1"] {
            let id = id("example.com/acme/net", version);
            let path = layout.catalog_entry(&id, digest);
            let path =
                path.unchecked().strip_prefix(layout.catalog_dir(&id.addr).unchecked()).unwrap();
            let expected = Some((id.version.clone(), id.platform.clone(), digest));
            assert_eq!(MirrorLayout::parse_catalog_entry_path(path), expected);
            let text = path.to_str().unwrap();
            for other in [text.replacen("1.0.0", "1.0", 1), text.to_uppercase()] {
                assert_eq!(
                    MirrorLayout::parse_catalog_entry_path(Path::new(&other)),
                    None,
                    "{other}"
                );
            }
        }
    }

    #[test]
    fn network_documents_lie_under_the_punycode_name() {
        let layout = MirrorLayout::new("/m");
        let id = id("bücher.example/acme/net", "1.0.0");
        let document = layout.version_document(&id.addr, &id.version);
        assert_eq!(
            *document.unchecked(),
            *Path::new("/m/xn--bcher-kva.example/acme/net/1.0.0.json")
        );
        assert_eq!(
            *layout.shasums(&id.addr, &id.version).unchecked(),
            *Path::new("/m/bücher.example/acme/net/terraform-provider-net_1.0.0_SHA256SUMS")
        );
    }
}
