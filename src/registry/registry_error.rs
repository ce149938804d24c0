//! Errors from provider registries.

use crate::address::{Platform, ProviderAddr};
use crate::document::{BadShasum, PackageId};
use crate::failure::{Classification, Classify, ExitCode};
use crate::registry::CallError;
use crate::registry::call_error::FAULT_OF_REGISTRY;
use crate::registry::protocol_support::SUPPORTED;
use crate::secret::RedactedUrl;
use crate::version::Version;

/// Why a provider registry gave no usable answer.
#[derive(Debug, thiserror::Error)]
pub enum RegistryError {
    #[error(transparent)]
    Call(#[from] CallError),
    #[error("the registry of `{}` has no provider `{addr}` (404 from `{url}`)", addr.hostname())]
    NoSuchProvider { addr: ProviderAddr, url: RedactedUrl },
    #[error("the registry does not offer version {} of `{}`", id.version, id.addr)]
    NoSuchVersion { id: Box<PackageId>, newest: Option<Version> },
    #[error("`{}` {} is not published for `{}`", id.addr, id.version, id.platform)]
    PlatformNotPublished {
        id: Box<PackageId>,
        /// The platforms that the registry lists for this version.
        published: Vec<Platform>,
        /// The newest version listed for this platform.
        newest: Option<Version>,
    },
    #[error("{id} uses plugin protocol {}, but `terraform` and `tofu` support {SUPPORTED}", protocols.join(", "))]
    ProtocolUnsupported {
        id: Box<PackageId>,
        protocols: Vec<String>,
        /// The newest version with a supported protocol.
        newest: Option<Version>,
    },
    #[error("asked the registry for {id}, but it answered for `{got}`")]
    WrongPlatform {
        id: Box<PackageId>,
        /// The platform in the answer, as `OS_ARCH`.
        got: String,
    },
    #[error("the registry lists `{got}` as plugin protocol of {id}, which is not a version")]
    BadProtocol { id: Box<PackageId>, got: String },
    #[error("the registry returned `{got}` as `{member}` of {id}, expected an http or https URL")]
    BadUrl {
        id: Box<PackageId>,
        /// `download_url`, `shasums_url` or `shasums_signature_url`.
        member: &'static str,
        /// Truncated if it is long.
        got: String,
    },
    #[error(transparent)]
    BadShasum(#[from] BadShasum),
}

impl Classify for RegistryError {
    fn classify(&self) -> Classification {
        match self {
            Self::Call(source) => source.classify(),
            // The public registries hide nothing.
            Self::NoSuchProvider { addr, .. } if addr.is_implied() => {
                ExitCode::NotFound.hint("check the address")
            }
            Self::NoSuchProvider { addr, .. } => ExitCode::NotFound.hint(format!(
                "check the address; a private registry may hide `{addr}` from requests without a token"
            )),
            Self::NoSuchVersion { id, newest } => ExitCode::NotFound
                .hint(newest.as_ref().map_or_else(
                || format!("the registry lists no versions of `{}`", id.addr),
                |newest| {
                    format!(
                        "the newest version is {newest}; run `provender versions {}` to list all versions",
                        id.addr
                    )
                },
            )),
            Self::PlatformNotPublished { id, published, newest } => {
                ExitCode::NotFound.hints(platform_hints(id, published, newest.as_ref()))
            }
            Self::ProtocolUnsupported { id, newest, .. } => {
                ExitCode::NotFound.hint(newest.as_ref().map_or_else(
                    || format!("no version of `{}` lists a supported protocol", id.addr),
                    |newest| format!("the newest supported version is {newest}"),
                ))
            }
            Self::WrongPlatform { .. }
            | Self::BadProtocol { .. }
            | Self::BadUrl { .. }
            | Self::BadShasum(_) => ExitCode::Remote.hint(FAULT_OF_REGISTRY),
        }
    }
}

fn platform_hints(id: &PackageId, published: &[Platform], newest: Option<&Version>) -> Vec<String> {
    let mut hints = Vec::new();
    if !published.is_empty() {
        let names: Vec<String> = published.iter().map(ToString::to_string).collect();
        hints.push(format!("{} is published for: {}", id.version, names.join(", ")));
    }
    if let Some(newest) = newest {
        hints.push(format!("the newest version listed for `{}` is {newest}", id.platform));
    }
    if hints.is_empty() {
        hints.push(format!("list the available versions with `provender versions {}`", id.addr));
    }
    hints
}
