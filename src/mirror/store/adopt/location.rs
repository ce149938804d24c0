//! Resolves the URL of an archive in `VERSION.json` to a path in the mirror, without any request.

use percent_encoding::percent_decode_str;
use url::Url;

use provender_foundation::address::{PackageId, parse_packed_name};

use crate::MirrorPath;
use crate::catalog::AdoptedArchivePath;
use crate::layout::archive_name;

/// A placeholder for the mirror's URL, against which relative URLs are resolved. It has a path, so
/// that a URL that leaves the mirror with `..` is detected.
const ROOT: &str = "https://mirror.invalid/unknown.invalid/";

/// The file that `url` names in a document in `dir`. `None` unless it is a relative address that
/// stays in the mirror, and has no query.
pub(crate) fn archive_path(dir: &MirrorPath, url: &str) -> Option<MirrorPath> {
    let mut document = Url::parse(ROOT).ok()?;
    document.path_segments_mut().ok()?.pop_if_empty().extend(dir.as_str().split('/')).push("");

    let resolved = document.join(url).ok()?;
    if resolved.query().is_some() || resolved.fragment().is_some() {
        return None;
    }

    let path = resolved.as_str().strip_prefix(ROOT)?;
    MirrorPath::new(&percent_decode_str(path).decode_utf8().ok()?)
}

/// The name under which the mirror can manage the archive of a package.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum ArchiveName {
    Standard,
    Foreign(AdoptedArchivePath),
}

impl ArchiveName {
    /// Classifies the file name of the archive at `path`. Returns `None` if `path` is outside
    /// `package_dir`, or is reserved for another package or an index file.
    pub(super) fn new(id: &PackageId, package_dir: &MirrorPath, path: &MirrorPath) -> Option<Self> {
        let name = path.as_str().strip_prefix(package_dir.as_str())?.strip_prefix('/')?;
        if name == archive_name(id) {
            return Some(Self::Standard);
        }

        let owner = parse_packed_name(name, id.addr.ty());
        let owner =
            owner.map(|(version, platform)| PackageId { addr: id.addr.clone(), version, platform });
        if owner.is_some_and(|owner| owner != *id && archive_name(&owner) == name) {
            return None;
        }

        AdoptedArchivePath::try_from(name.to_owned()).ok().map(Self::Foreign)
    }

    pub(super) fn into_foreign(self) -> Option<AdoptedArchivePath> {
        match self {
            Self::Standard => None,
            Self::Foreign(name) => Some(name),
        }
    }
}

#[cfg(test)]
mod tests {
    use provender_foundation::address::ProviderAddr;

    use super::*;

    #[test]
    fn only_archives_in_the_providers_directory_are_managed() {
        let dir = MirrorPath::new("example.com/acme/net").unwrap();
        let id = PackageId {
            addr: ProviderAddr::parse_canonical("example.com/acme/net").unwrap(),
            version: "1.0.0".parse().unwrap(),
            platform: "darwin_arm64".parse().unwrap(),
        };

        for (url, expected) in [
            ("terraform-provider-net_1.0.0_darwin_arm64.zip", "standard"),
            ("./terraform-provider-net_1.0.0_darwin_arm64.zip", "standard"),
            ("files/net%201.zip", "files/net 1.zip"),
            ("../net/a.zip", "a.zip"),
            ("terraform-provider-net_1.0.0_darwin_amd64.zip", "external"),
            ("../net2/a.zip", "external"),
            ("%2e%2e/dns/a.zip", "external"),
            ("..%2fdns%2fa.zip", "external"),
            ("../../../../example.com/acme/net/a.zip", "external"),
            ("/example.com/acme/net/a.zip", "external"),
            ("https://example.com/acme/net/a.zip", "external"),
            ("a.zip?token=1", "external"),
            ("index.json", "external"),
        ] {
            let path = archive_path(&dir, url);
            let found = match path.and_then(|path| ArchiveName::new(&id, &dir, &path)) {
                Some(ArchiveName::Standard) => "standard".to_owned(),
                Some(ArchiveName::Foreign(name)) => name.to_string(),
                None => "external".to_owned(),
            };
            assert_eq!(found, expected, "{url}");
        }
    }
}
