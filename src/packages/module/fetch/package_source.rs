//! The location of a module package, once the registry or the cache has been consulted.

use provender_foundation::address::{Getter, RemoteModule};
use provender_foundation::archive::ModuleChecksum;
use provender_foundation::secret::{RedactedUrl, redact_known_secrets, redact_signatures};
use provender_protocols::http::SpecifiedBy;
use provender_protocols::registry::{DirectArchive, SpecifiedModule};

use crate::cache::ModuleCacheKey;
use crate::module::job::ModulePackage;
use crate::module::mirror::MirroredRelease;

/// Where a module package is fetched from.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ModulePackageSource {
    /// A remote module source, such as a git repository or the URL of an archive.
    Source(SpecifiedModule),
    /// An archive that the registry itself serves.
    Direct(DirectArchive),
    /// A registry module in the mirror of `--mirror`.
    Mirrored(MirroredRelease),
    /// The package cache, which had the package when it was checked: a locked package, or any
    /// package under `--offline`. `source` is the text for messages.
    Cached { key: ModuleCacheKey, source: String },
}

impl ModulePackageSource {
    /// Identifies uses of the same package by their exact text, as the tools do (facts/modules
    /// 1.6).
    pub(crate) fn key(&self) -> String {
        match self {
            Self::Source(module) => module.module.package().to_owned(),
            Self::Direct(archive) => archive.url.to_string(),
            Self::Mirrored(release) => {
                format!("mirrored {} {} {}", release.addr, release.version, release.sha256)
            }
            Self::Cached { key, .. } => format!("cached {}", key.digest()),
        }
    }

    /// The cache key for downloads from this location. `package` is the package as the call names
    /// it.
    pub(crate) fn cache_key(&self, package: &ModulePackage) -> ModuleCacheKey {
        match self {
            Self::Cached { key, .. } => *key,
            // A registry may return a differently signed URL each time, so the key is the module's
            // address and version.
            Self::Direct(_) => ModuleCacheKey::from_source(&package.key()),
            Self::Source(source) if is_unchecked_archive(&source.module) => {
                ModuleCacheKey::from_source(&package.key())
            }
            Self::Source(_) | Self::Mirrored(_) => ModuleCacheKey::from_source(&self.key()),
        }
    }

    /// The source without secrets, for messages.
    pub(crate) fn redacted(&self) -> String {
        match self {
            Self::Source(source) => {
                let text = redact_known_secrets(&source.module.redacted().to_string());
                if self.is_download_url() { redact_signatures(&text) } else { text }
            }
            Self::Direct(archive) => RedactedUrl::new(&archive.url).to_string(),
            Self::Mirrored(release) => {
                format!("{} {} from a mirror", release.addr, release.version)
            }
            Self::Cached { source, .. } => source.clone(),
        }
    }

    /// The name under which the cache lists `package`. It is never a registry's download URL, any
    /// part of which may be a signature (promise 5).
    pub(crate) fn cache_label(&self, package: &ModulePackage) -> String {
        match package {
            ModulePackage::Release(addr, version) if self.is_download_url() => {
                format!("{addr} {version}")
            }
            ModulePackage::Release(..) | ModulePackage::Remote(_) => self.redacted(),
        }
    }

    /// Whether this is the URL of a file that somebody else than the user has named.
    fn is_download_url(&self) -> bool {
        match self {
            Self::Source(SpecifiedModule { module, specified_by }) => {
                *specified_by == SpecifiedBy::ThirdParty && is_archive(module)
            }
            Self::Direct(_) => true,
            Self::Mirrored(_) | Self::Cached { .. } => false,
        }
    }

    /// Whether a package from this location is added to the cache. Local files are not, but clones
    /// of local repositories are.
    pub(crate) fn is_cacheable(&self) -> bool {
        match self {
            Self::Source(module) => module.module.getter() != Getter::File,
            Self::Direct(_) | Self::Mirrored(_) => true,
            Self::Cached { .. } => false,
        }
    }
}

/// Whether a source is on a web server or in a bucket.
fn is_archive(source: &RemoteModule) -> bool {
    matches!(source.getter(), Getter::Http | Getter::Https | Getter::S3 | Getter::Gcs)
}

/// Whether a source is an archive without a checksum. Only a download shows which package it has.
fn is_unchecked_archive(source: &RemoteModule) -> bool {
    is_archive(source) && ModuleChecksum::from_url(source.url()).is_none()
}
