//! The paths of the files in a mirror (`docs/reference/files.md`; facts/providers 6.1).
//!
//! A directory is both a filesystem mirror and the document root of a web server, so:
//!
//! - A host with non-ASCII characters has packages under its Unicode form, and index files under
//!   its punycode form (facts/providers 1.4, 8.2).
//! - The tools lower-case the names of archives (facts/providers 6.4). An archive whose version has
//!   upper-case letters is therefore in the version's directory.
//! - The tools find every archive in a provider's directory. Packages that are not listed are
//!   therefore below `unlisted`.

use std::fmt;
use std::path::Path;

use jiff::Timestamp;

use provender_foundation::address::{Hostname, PackageId, Platform, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::hash::Sha256Digest;
use provender_foundation::version::{ModuleVersion, Version};

use crate::{AdoptedArchivePath, CatalogId, Entry, EntryContents, EntryId, ModulePackage, Status};

/// The directory of all catalogs. Web servers must not serve it.
pub const CATALOGS_DIR: &str = "catalogs";
/// The directory for the packages of entries that are not listed. Web servers must not serve it.
pub const UNLISTED_DIR: &str = "unlisted";
/// The standard name of a registry module's archive. Receipts, exports and `provender serve` always
/// use it.
pub const MODULE_ARCHIVE: &str = "module.zip";

/// The start of an archive's name if its module is in a subdirectory.
const SUBDIR_PREFIX: &str = "subdir-";
/// How many hexadecimal digits of the subdirectory's digest follow.
const SUBDIR_DIGITS: usize = 16;

/// A path below the root of a mirror, with `/` as the separator and without `..`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct MirrorPath(String);

/// The file of a package, as its catalog describes it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PackageFile {
    pub catalog: CatalogId,
    pub entry: EntryId,
    /// The platform of a provider package; `None` for a module.
    pub platform: Option<Platform>,
    /// The path at which the file belongs, which depends on whether its entry is listed.
    pub path: MirrorPath,
    /// The digest that the stored bytes must have.
    pub sha256: Sha256Digest,
    /// The size of the file, in bytes.
    pub size: u64,
}

impl MirrorPath {
    /// Validates a relative path; `None` if a part of `text` is empty, `.` or `..`, or has a
    /// backslash or a NUL character.
    pub fn new(text: &str) -> Option<Self> {
        let is_name = |part: &str| !matches!(part, "" | "." | "..") && !part.contains(['\\', '\0']);
        text.split('/').all(is_name).then(|| Self(text.to_owned()))
    }

    /// The directory of the catalogs.
    pub fn catalogs_dir() -> Self {
        Self(CATALOGS_DIR.to_owned())
    }

    /// The directory of the registry modules.
    pub fn modules_dir() -> Self {
        Self("modules".to_owned())
    }

    /// Appends `relative` without validating it. Pass only parsed values, such as versions and
    /// platforms, which cannot leave the directory.
    #[must_use]
    pub fn join(&self, relative: impl fmt::Display) -> Self {
        Self(format!("{self}/{relative}"))
    }

    /// The file `name` in the same directory. Like [`Self::join`], it does not validate `name`.
    #[must_use]
    pub fn with_file_name(&self, name: &str) -> Self {
        let dir_len = self.0.rfind('/').map_or(0, |slash| slash + 1);
        Self(format!("{}{name}", &self.0[..dir_len]))
    }

    /// The path as text, relative to the root of the mirror and separated by `/`.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for MirrorPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl AsRef<Path> for MirrorPath {
    fn as_ref(&self) -> &Path {
        Path::new(&self.0)
    }
}

/// Where `mirror verify --fix` keeps the doubtful package at `path`. Web servers do not serve that
/// directory, and the `time` keeps it from overwriting an earlier one.
pub fn quarantine_path(path: &MirrorPath, time: Timestamp) -> MirrorPath {
    MirrorPath(format!("{CATALOGS_DIR}/quarantine/{path}.{}", time.as_millisecond()))
}

/// Whether macOS or Windows adds such a file to directories by itself. Clients ignore it, except in
/// an unpacked package, whose hash it changes.
pub fn is_os_metadata(file: &Path) -> bool {
    let name = file.file_name().unwrap_or_default().to_string_lossy();
    name == ".DS_Store" || name == "Thumbs.db" || name.starts_with("._")
}

impl CatalogId {
    /// The directories in the root of a mirror that are not named after the host of a provider.
    pub const OTHER_DIRS: [&str; 4] = [CATALOGS_DIR, "modules", "git", "archives"];

    /// The file of the catalog.
    pub fn path(&self) -> MirrorPath {
        MirrorPath(format!("{CATALOGS_DIR}/{self}.json"))
    }

    /// The catalog whose file is `path`.
    pub fn from_path(path: &MirrorPath) -> Option<Self> {
        path.0.strip_prefix(CATALOGS_DIR)?.strip_prefix('/')?.strip_suffix(".json")?.parse().ok()
    }

    /// The catalog of the module, repository or archive whose package this program would store at
    /// `path`. No other program uses these names.
    pub fn from_module_package(path: &MirrorPath) -> Option<Self> {
        let is_digest = |stem: &str| stem.parse::<Sha256Digest>().is_ok();
        let (dir, name) = path.0.rsplit_once('/')?;

        let dir = match name.rsplit_once('.')? {
            (stem, "bundle" | "bin") if is_digest(stem) => dir,
            _ if is_module_file_name(name) => dir.rsplit_once('/')?.0,
            _ => return None,
        };

        let listed = dir.strip_suffix(UNLISTED_DIR).and_then(|dir| dir.strip_suffix('/'));
        let id = listed.and_then(|dir| dir.parse().ok()).or_else(|| dir.parse().ok())?;
        (!matches!(id, Self::Provider(_))).then_some(id)
    }

    /// The index file with [`Catalog::render_public`](crate::Catalog::render_public).
    pub fn public_path(&self) -> MirrorPath {
        self.index_dir().join("catalog.json")
    }

    /// The directory of this catalog's index files.
    pub fn index_dir(&self) -> MirrorPath {
        self.dir(Hostname::for_comparison)
    }

    /// The directory of this catalog's packages.
    pub fn package_dir(&self) -> MirrorPath {
        self.dir(Hostname::for_display)
    }

    /// The one or two directories that hold all of this catalog's packages and index files, and
    /// nothing else.
    pub fn dirs(&self) -> Vec<MirrorPath> {
        let mut dirs = vec![self.package_dir(), self.index_dir()];
        dirs.dedup();
        dirs
    }

    /// Fails with kind `Verification` for a provider whose host is named like the directory of the
    /// catalogs. Its index files would be taken for catalogs.
    pub fn check_dirs(&self) -> Result<(), Diagnostic> {
        // Windows ignores the dots at the end of a file name.
        if let Self::Provider(addr) = self
            && addr.hostname().for_comparison().trim_end_matches('.') == CATALOGS_DIR
        {
            return Err(ErrorKind::Verification
                .error(format!(
                    "cannot mirror `{addr}`: its host is named like the mirror's directory `{CATALOGS_DIR}`"
                ))
                .hint("give the provider an address on another host"));
        }

        Ok(())
    }

    fn dir(&self, host: fn(&Hostname) -> &str) -> MirrorPath {
        MirrorPath(match self {
            Self::Provider(addr) => {
                format!("{}/{}/{}", host(addr.hostname()), addr.namespace(), addr.ty())
            }
            Self::Module(_) | Self::Repository(_) | Self::Archive(_) => self.to_string(),
        })
    }
}

impl PackageFile {
    /// Describes the archive at `path` with a placeholder digest, so that it can be fetched before it
    /// is hashed. Directories and buckets find files by path alone.
    pub fn unread(id: &PackageId, path: MirrorPath, size: u64) -> Self {
        Self {
            catalog: CatalogId::Provider(id.addr.clone()),
            entry: EntryId::Provider(id.version.clone()),
            platform: Some(id.platform.clone()),
            path,
            sha256: Sha256Digest::compute(&[]),
            size,
        }
    }

    /// The id of the provider package in this file; `None` for a module.
    pub fn package_id(&self) -> Option<PackageId> {
        let (CatalogId::Provider(addr), EntryId::Provider(version)) = (&self.catalog, &self.entry)
        else {
            return None;
        };

        let platform = self.platform.clone()?;
        Some(PackageId { addr: addr.clone(), version: version.clone(), platform })
    }

    /// Whether both files hold the same package of one catalog, under any name and with any status.
    pub fn is_same_package(&self, other: &Self) -> bool {
        self.entry == other.entry && self.platform == other.platform && self.sha256 == other.sha256
    }

    /// Whether the file belongs at `path` under one of its statuses.
    pub fn is_at(&self, path: &MirrorPath) -> bool {
        self.path == *path || self.other_path() == *path
    }

    /// Where the file is after its entry becomes listed, or stops being listed.
    pub fn other_path(&self) -> MirrorPath {
        let dir = self.catalog.package_dir();
        let name = self.path.0.strip_prefix(&dir.0).unwrap_or_default().trim_start_matches('/');

        match name.strip_prefix(UNLISTED_DIR) {
            Some(name) => dir.join(name.trim_start_matches('/')),
            None => dir.join(UNLISTED_DIR).join(name),
        }
    }
}

impl Entry {
    /// The paths, digests and sizes of this entry's packages.
    pub fn files(&self, catalog: &CatalogId) -> Vec<PackageFile> {
        self.contents().files(catalog, self.status())
    }
}

impl EntryContents {
    /// Like [`Entry::files`], for an entry with this `status`.
    pub fn files(&self, catalog: &CatalogId, status: &Status) -> Vec<PackageFile> {
        let dir = catalog.package_dir();
        let dir = if status.is_listed() { dir } else { dir.join(UNLISTED_DIR) };
        let file = |name: String, platform: Option<&Platform>, sha256, size| PackageFile {
            catalog: catalog.clone(),
            entry: self.id(),
            platform: platform.cloned(),
            path: dir.join(name),
            sha256,
            size,
        };

        match (catalog, self) {
            (CatalogId::Provider(addr), EntryContents::Provider(release)) => {
                let packages = release.packages.iter().map(|(platform, package)| {
                    let id = release.package_id(addr, platform);
                    let name = stored_name(&id, package.foreign_name.as_ref());
                    file(name, Some(platform), package.sha256, package.size)
                });
                packages.collect()
            }
            (_, EntryContents::Provider(_)) => Vec::new(),
            (_, EntryContents::Module(release)) => {
                Vec::from_iter(release.package.as_ref().map(|package| {
                    let name = format!("{}/{}", release.version, package.file_name());
                    file(name, None, package.sha256, package.size)
                }))
            }
            (_, EntryContents::Repository(repository)) => {
                let bundles = repository.bundles.iter();
                bundles
                    .map(|bundle| {
                        file(format!("{}.bundle", bundle.sha256), None, bundle.sha256, bundle.size)
                    })
                    .collect()
            }
            (_, EntryContents::Archive(archive)) => {
                let package = &archive.package;
                vec![file(format!("{}.bin", package.sha256), None, package.sha256, package.size)]
            }
        }
    }
}

impl ModulePackage {
    /// The name of a registry module's archive in the directory of its version.
    ///
    /// `terraform` reads the location of a module only from a header, which a static web server takes from
    /// its configuration. A stale one names `module.zip`, or another subdirectory. The client must then find
    /// no archive, because it would plan with the wrong directory. So the name depends on the subdirectory,
    /// except for the packages that `store/migrate.rs` has not renamed yet.
    pub fn file_name(&self) -> String {
        let subdir = match &self.subdir {
            Some(subdir) if self.named_by_subdir => subdir,
            _ => return MODULE_ARCHIVE.to_owned(),
        };

        let digest = Sha256Digest::compute(subdir.as_bytes()).to_string();
        format!("{SUBDIR_PREFIX}{}.zip", &digest[..SUBDIR_DIGITS])
    }
}

/// Whether [`ModulePackage::file_name`] can return `name`.
fn is_module_file_name(name: &str) -> bool {
    let is_digest = |digits: &str| {
        digits.len() == SUBDIR_DIGITS && digits.bytes().all(|byte| byte.is_ascii_hexdigit())
    };
    let digits = name.strip_prefix(SUBDIR_PREFIX).and_then(|rest| rest.strip_suffix(".zip"));

    name == MODULE_ARCHIVE || digits.is_some_and(is_digest)
}

/// The standard path of a listed package of a registry module. `version` has its normal form.
pub fn module_archive(catalog: &CatalogId, version: &ModuleVersion) -> MirrorPath {
    catalog.package_dir().join(version).join(MODULE_ARCHIVE)
}

/// The path of a listed provider package, which may have been adopted with a foreign name.
pub fn stored_archive(id: &PackageId, foreign_name: Option<&AdoptedArchivePath>) -> MirrorPath {
    CatalogId::Provider(id.addr.clone()).package_dir().join(stored_name(id, foreign_name))
}

fn stored_name(id: &PackageId, foreign_name: Option<&AdoptedArchivePath>) -> String {
    foreign_name.map_or_else(|| archive_name(id), ToString::to_string)
}

/// The standard path of a listed provider package.
pub fn provider_archive(id: &PackageId) -> MirrorPath {
    stored_archive(id, None)
}

/// The directory of a provider package in the unpacked layout of a filesystem mirror.
pub fn unpacked_provider(id: &PackageId) -> MirrorPath {
    CatalogId::Provider(id.addr.clone()).package_dir().join(&id.version).join(&id.platform)
}

/// The path of a provider package below [`CatalogId::package_dir`].
pub fn archive_name(id: &PackageId) -> String {
    let version = id.version.to_string();
    if version.chars().any(char::is_uppercase) {
        format!("{version}/{}", id.archive_name())
    } else {
        id.archive_name()
    }
}

/// The two files with which a publisher signs a provider version.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ChecksumsPart {
    /// SHA256SUMS.
    Document,
    Signature,
}

/// The path of a version's SHA256SUMS document, or of its signature. `platform` names a separate
/// document.
pub fn checksums_path(
    addr: &ProviderAddr,
    version: &Version,
    platform: Option<&Platform>,
    part: ChecksumsPart,
) -> MirrorPath {
    let platform = platform.map(|platform| format!("_{platform}")).unwrap_or_default();
    let suffix = match part {
        ChecksumsPart::Document => "",
        ChecksumsPart::Signature => ".sig",
    };

    let dir = CatalogId::Provider(addr.clone()).package_dir();
    dir.join(format_args!(
        "terraform-provider-{}_{version}{platform}_SHA256SUMS{suffix}",
        addr.ty()
    ))
}

/// Reads the name `terraform-provider-TYPE_VERSION[_OS_ARCH]_SHA256SUMS[.sig]`; `None` for the name
/// of any other file.
pub fn parse_checksums_name(
    addr: &ProviderAddr,
    name: &str,
) -> Option<(Version, Option<Platform>, ChecksumsPart)> {
    let name = name.strip_prefix("terraform-provider-")?.strip_prefix(addr.ty())?;
    let (subject, kind) = name.strip_prefix('_')?.rsplit_once('_')?;
    let part = match kind {
        "SHA256SUMS" => ChecksumsPart::Document,
        "SHA256SUMS.sig" => ChecksumsPart::Signature,
        _ => return None,
    };

    Some(match subject.split_once('_') {
        Some((version, platform)) => (version.parse().ok()?, Some(platform.parse().ok()?), part),
        None => (subject.parse().ok()?, None, part),
    })
}
