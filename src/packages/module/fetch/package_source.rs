//! The location of a module package, once the registry or the cache has been consulted.

use provender_foundation::address::{Getter, RemoteModule};
use provender_foundation::archive::ModuleChecksum;
use provender_foundation::secret::{RedactedUrl, redact_known_secrets};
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
            Self::Source(module) => redact_known_secrets(&module.module.redacted().to_string()),
            Self::Direct(archive) => RedactedUrl::new(&archive.url).to_string(),
            Self::Mirrored(release) => {
                format!("{} {} from a mirror", release.addr, release.version)
            }
            Self::Cached { source, .. } => source.clone(),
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

/// Whether a source is on a web server or in a bucket, and has no checksum. Only a download shows
/// which package it has.
fn is_unchecked_archive(source: &RemoteModule) -> bool {
    matches!(source.getter(), Getter::Http | Getter::Https | Getter::S3 | Getter::Gcs)
        && ModuleChecksum::from_url(source.url()).is_none()
}
