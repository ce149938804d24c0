//! Errors from sources.

use std::fmt::Display;
use std::path::Path;

use provender_foundation::address::{PackageId, Platform};
use provender_foundation::diagnostic::{
    Classification, Classify, Diagnostic, ErrorKind, Hint, MirrorAddition, ReasonDetail,
    ReasonKind, UserDisplay, hint,
};
use provender_foundation::fs::DiskError;
use provender_protocols::registry::ProviderRegistryError;

/// Why a source cannot list versions or describe a package.
#[derive(Debug, thiserror::Error)]
#[error(transparent)]
pub enum SourceError {
    /// The source does not have the provider or the version, or hides it.
    NotFound(Diagnostic),
    /// The source has the version only for other platforms.
    NoPlatform(Diagnostic),
    /// A mirror lacks a platform that the publisher's checksums in it list.
    PlatformNotMirrored(Diagnostic),
    /// A network mirror has the provider, but not the version.
    NoVersionDocument(Diagnostic),
    /// None of several sources has the provider.
    ProviderNotFound(Diagnostic),
    /// None of several sources has the package, but one has the version for another platform.
    PlatformNowhere(Diagnostic),
    /// Neither `terraform` nor `tofu` supports the plugin protocol of the package.
    Unsupported(Diagnostic),
    /// The URL of SHA256SUMS or its signature was refused, perhaps because it has expired.
    UrlRefused(Diagnostic),
    /// The SHA256SUMS document is not authentic.
    Signature(Diagnostic),
    /// The source needs the network, which `--offline` forbids.
    Offline(Diagnostic),
    Other(#[from] Diagnostic),
}

/// The text that follows a hint to add a package to a mirror, for users who cannot reach the
/// package's origin.
const AIR_GAP_HINT: &str = "in an air gap, run that outside on the same code, then use `mirror export` and `mirror import`; if a package exists only inside, add it to `direct` in `provender.hcl`";

/// The hint to add a package to a mirror. It has one wording, so that all such hints merge.
pub fn add_to_mirror_hint(addition: MirrorAddition) -> Hint {
    hint!("update the mirror with ", addition).and(AIR_GAP_HINT)
}

/// The hint to list a package again that `mirror` has pruned. `package` is `ADDRESS@VERSION`, or `None` for
/// a module that is not from a registry.
pub fn restore_hint(package: Option<String>, mirror: &str) -> Hint {
    let addition = MirrorAddition { is_pruned: true, ..MirrorAddition::new(package, mirror) };
    hint!("until the grace period ends, the mirror's operator can bring it back with ", addition)
}

/// Completes an `error` that says that `mirror` lacks a provider or a registry module, so that all
/// such errors are printed as one. `versions` is a version or a constraint, or empty for any.
pub fn attribute_to_mirror(
    error: Diagnostic,
    mirror: &dyn Display,
    addr: &dyn Display,
    versions: &str,
) -> Diagnostic {
    let package = if versions.is_empty() { addr.to_string() } else { format!("{addr}@{versions}") };
    let fact = ReasonDetail::new(format!("`{addr}`"), "").version(versions);

    error
        .hint(add_to_mirror_hint(MirrorAddition::new(Some(package), mirror)))
        .with_reason(ReasonKind::NotMirrored(mirror.to_string()).with([fact]))
}

impl SourceError {
    /// The error for a package that a mirror lacks. It may have the version for other platforms.
    pub fn not_mirrored(id: &PackageId, mirror: &dyn Display, has_version: bool) -> Self {
        let PackageId { addr, version, platform } = id;
        let addition = MirrorAddition {
            platform: Some(platform.to_string()),
            has_version,
            ..MirrorAddition::new(Some(format!("{addr}@{version}")), mirror)
        };
        let fact =
            ReasonDetail::new(format!("`{addr}` {version}"), "for").object(format!("`{platform}`"));

        let error = ErrorKind::NotFound
            .error(format!("the mirror `{mirror}` does not have {id}"))
            .hint(add_to_mirror_hint(addition))
            .with_reason(ReasonKind::NotMirrored(mirror.to_string()).with([fact]));
        if has_version { Self::NoPlatform(error) } else { Self::NotFound(error) }
    }

    /// The error for a package that the mirror in `dir` has only as a directory.
    pub(crate) fn only_unpacked(id: &PackageId, dir: &Path) -> Self {
        let dir = dir.user_display();
        ErrorKind::NotFound
            .error(format!(
                "the directory `{dir}` has {id} only unpacked, but the archive is needed"
            ))
            .hint(format!("add the archive to `{dir}`, or download the package from its registry"))
            .into()
    }

    /// Whether the version exists, but not for the requested platform.
    pub fn is_missing_platform(&self) -> bool {
        matches!(
            self,
            Self::NoPlatform(_) | Self::PlatformNotMirrored(_) | Self::PlatformNowhere(_)
        )
    }

    /// Whether the publisher has built no package for the requested `platform`, as far as the
    /// source knows. Commands skip such a platform if the version has another requested platform. A
    /// misspelled platform does not count.
    pub fn is_unpublished(&self, platform: &Platform) -> bool {
        matches!(self, Self::NoPlatform(_) | Self::PlatformNowhere(_)) && platform.has_go_names()
    }

    /// Whether the registry itself has no package for the platform, so that nobody can add one. A
    /// mirror may merely lack it.
    pub fn is_never_built(&self) -> bool {
        let Self::NoPlatform(error) = self else { return false };
        error.reason().is_some_and(|reason| matches!(reason.kind, ReasonKind::MissingPlatform))
    }

    /// Whether a request for versions has shown that no source has the provider.
    pub fn is_unknown_provider(&self) -> bool {
        matches!(self, Self::NotFound(_) | Self::ProviderNotFound(_))
    }

    /// Whether the source lacks the package or must not be queried, so that the next source may
    /// have it (facts/providers 6.8).
    pub fn is_not_found(&self) -> bool {
        matches!(
            self,
            Self::NotFound(_)
                | Self::NoPlatform(_)
                | Self::PlatformNotMirrored(_)
                | Self::NoVersionDocument(_)
                | Self::Offline(_)
        )
    }

    /// Whether `terraform` and `tofu` fail in this case instead of trying the next method
    /// (facts/serving 2.8).
    pub(crate) fn is_fatal_for_terraform(&self) -> bool {
        matches!(self, Self::NoVersionDocument(_))
    }
}

impl From<ProviderRegistryError> for SourceError {
    fn from(error: ProviderRegistryError) -> Self {
        match error {
            ProviderRegistryError::NotFound(error) => Self::NotFound(error),
            ProviderRegistryError::NoPlatform(error) => Self::NoPlatform(error),
            ProviderRegistryError::NoVersionDocument(error) => Self::NoVersionDocument(error),
            ProviderRegistryError::Unsupported(error) => Self::Unsupported(error),
            ProviderRegistryError::UrlRefused(error) => Self::UrlRefused(error),
            ProviderRegistryError::Other(error) => Self::Other(error),
        }
    }
}

impl From<DiskError> for SourceError {
    fn from(error: DiskError) -> Self {
        Self::Other(error.into())
    }
}

impl Classify for SourceError {
    fn classify(&self) -> Classification {
        match self {
            Self::NotFound(error)
            | Self::NoPlatform(error)
            | Self::PlatformNotMirrored(error)
            | Self::NoVersionDocument(error)
            | Self::ProviderNotFound(error)
            | Self::PlatformNowhere(error)
            | Self::Unsupported(error)
            | Self::UrlRefused(error)
            | Self::Signature(error)
            | Self::Offline(error)
            | Self::Other(error) => error.classify(),
        }
    }
}
