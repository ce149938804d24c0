//! Errors from sources.

use std::path::PathBuf;

use crate::address::ProviderAddr;
use crate::disk::DiskError;
use crate::document::{PackageId, RefusedRelease, Withheld};
use crate::failure::{Classification, Classify, ExitCode};
use crate::package::SignatureError;
use crate::registry::{NetworkMirrorError, RegistryError};

/// Why a source has no answer.
#[derive(Debug, thiserror::Error)]
pub enum SourceError {
    #[error(transparent)]
    Registry(#[from] RegistryError),
    #[error(transparent)]
    NetworkMirror(#[from] NetworkMirrorError),
    /// The directory of a filesystem mirror cannot be read.
    #[error(transparent)]
    Disk(#[from] DiskError),
    #[error("the SHA256SUMS document of `{}` {} is not authentic", id.addr, id.version)]
    Signature {
        id: Box<PackageId>,
        #[source]
        source: SignatureError,
    },
    /// The package was signed later than others of its version.
    #[error(transparent)]
    Refused(Box<RefusedRelease>),
    #[error("the directory `{}` does not have `{addr}`", dir.display())]
    ProviderNotInDirectory { addr: ProviderAddr, dir: PathBuf },
    #[error("the directory `{}` does not have {id}", dir.display())]
    NotInDirectory {
        id: Box<PackageId>,
        dir: PathBuf,
        /// Whether the directory has the version for another platform.
        has_version: bool,
    },
    #[error("the directory `{}` has {id} only unpacked, but the archive is needed", dir.display())]
    OnlyUnpacked { id: Box<PackageId>, dir: PathBuf },
    /// Its files may be there, but a note says that clients do not see the version.
    #[error("the mirror `{}` hides {id}, which is {reason}", dir.display())]
    Hidden { id: Box<PackageId>, dir: PathBuf, reason: Withheld },
    #[error("the mirror has no valid record of {id}: {reason}")]
    Unproved { id: Box<PackageId>, reason: String },
    #[error("no installation method serves `{addr}`")]
    NoMethod {
        addr: ProviderAddr,
        /// The file and line of the block that configures the methods.
        block: String,
    },
    #[error("`{addr}` was not found; searched: {}", places.join(", "))]
    ProviderNowhere {
        addr: ProviderAddr,
        /// The installation methods, as shown in messages.
        places: Vec<String>,
    },
    #[error("{id} was not found; searched: {}", places.join(", "))]
    PackageNowhere {
        id: Box<PackageId>,
        /// The installation methods, as shown in messages.
        places: Vec<String>,
        /// Whether one of them has the version for another platform.
        has_version: bool,
    },
    #[error("it is not in the package cache, and `--offline` forbids downloading it")]
    Offline,
}

impl SourceError {
    /// Whether the version exists, but not for the requested platform.
    pub fn is_missing_platform(&self) -> bool {
        match self {
            Self::Registry(error) => matches!(error, RegistryError::PlatformNotPublished { .. }),
            Self::NetworkMirror(error) => {
                matches!(error, NetworkMirrorError::PlatformNotHere { .. })
            }
            Self::NotInDirectory { has_version, .. } | Self::PackageNowhere { has_version, .. } => {
                *has_version
            }
            Self::Signature { .. }
            | Self::Refused(_)
            | Self::Hidden { .. }
            | Self::Unproved { .. }
            | Self::Disk(_)
            | Self::ProviderNotInDirectory { .. }
            | Self::OnlyUnpacked { .. }
            | Self::NoMethod { .. }
            | Self::ProviderNowhere { .. }
            | Self::Offline => false,
        }
    }

    /// Whether the source lacks the package or must not be queried, so that the next source may
    /// have it (facts/providers 6.8).
    pub fn is_absence(&self) -> bool {
        match self {
            Self::Registry(error) => matches!(
                error,
                RegistryError::NoSuchProvider { .. }
                    | RegistryError::NoSuchVersion { .. }
                    | RegistryError::PlatformNotPublished { .. }
            ),
            Self::NetworkMirror(error) => error.is_absence(),
            Self::ProviderNotInDirectory { .. }
            | Self::NotInDirectory { .. }
            | Self::Hidden { .. }
            | Self::Offline => true,
            Self::Signature { .. }
            | Self::Refused(_)
            | Self::Unproved { .. }
            | Self::Disk(_)
            | Self::OnlyUnpacked { .. }
            | Self::NoMethod { .. }
            | Self::ProviderNowhere { .. }
            | Self::PackageNowhere { .. } => false,
        }
    }
}

impl SourceError {
    /// Whether `terraform` and `tofu` fail in this case instead of trying the next method
    /// (facts/serving 2.8).
    pub fn stops_the_tools(&self) -> bool {
        matches!(self, Self::NetworkMirror(NetworkMirrorError::VersionNotHere { .. }))
    }
}

impl Classify for SourceError {
    fn classify(&self) -> Classification {
        match self {
            Self::Registry(error) => error.classify(),
            Self::NetworkMirror(error) => error.classify(),
            Self::Disk(error) => error.classify(),
            Self::Signature { source, .. } => source.classify(),
            Self::Refused(refused) => refused.classify(),
            Self::ProviderNotInDirectory { .. } => ExitCode::NotFound
                .hint("packages are expected at `HOST/NAMESPACE/TYPE/terraform-provider-TYPE_VERSION_OS_ARCH.zip` or `HOST/NAMESPACE/TYPE/VERSION/OS_ARCH/`"),
            Self::NotInDirectory { id, .. } => ExitCode::NotFound
                .hint(format!("list the available versions with `provender versions {}`", id.addr)),
            Self::Hidden { dir, .. } => ExitCode::NotFound.hint(format!(
                "select another version, or run `provender mirror --to {}` with a project file that allows it",
                dir.display()
            )),
            Self::OnlyUnpacked { dir, .. } => ExitCode::NotFound.hint(format!(
                "add the archive to `{}`, or download the package from its registry",
                dir.display()
            )),
            Self::Unproved { .. } => ExitCode::Verification
                .hint("list all problems of the mirror with `provender verify --mirror DIR`; `provender mirror --check` downloads such packages again"),
            Self::NoMethod { addr, block } => ExitCode::NotFound.hint(format!(
                "add `{addr}` to an `include` of the `provider_installation` block in {block}"
            )),
            Self::ProviderNowhere { addr, .. } => ExitCode::NotFound.hint(explain_hint(addr)),
            Self::PackageNowhere { id, .. } => ExitCode::NotFound.hint(explain_hint(&id.addr)),
            Self::Offline => ExitCode::NotFound
                .hint("run the command once without `--offline`; locked packages in the cache then need no network"),
        }
    }
}

fn explain_hint(addr: &ProviderAddr) -> String {
    format!("run `provender explain {addr}` to see which installation methods apply")
}
