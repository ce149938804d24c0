//! Errors from module registries.

use crate::address::ModuleAddr;
use crate::failure::{Classification, Classify, ExitCode};
use crate::registry::CallError;
use crate::registry::call_error::FAULT_OF_REGISTRY;
use crate::secret::RedactedUrl;
use crate::version::ModuleVersion;

/// Why a module registry gave no usable answer.
#[derive(Debug, thiserror::Error)]
pub enum ModuleRegistryError {
    #[error(transparent)]
    Call(#[from] CallError),
    #[error("the registry of `{}` has no module `{addr}` (404 from `{url}`)", addr.hostname())]
    NoSuchModule { addr: Box<ModuleAddr>, url: RedactedUrl },
    #[error("the registry's answer for module `{addr}` contains no module")]
    NoModuleInAnswer { addr: Box<ModuleAddr> },
    /// The registry lists the version, but has no package for it.
    #[error("the registry has no package of module `{addr}` {version}")]
    NoSuchVersion { addr: Box<ModuleAddr>, version: Box<ModuleVersion> },
    /// A web server with plain files sends the header only if it is configured to.
    #[error(
        "the response from `{url}` has no `X-Terraform-Get` header with the location of module `{addr}` {version}"
    )]
    NoLocation { addr: Box<ModuleAddr>, version: Box<ModuleVersion>, url: RedactedUrl },
    /// The location is invalid or must not be used.
    #[error(
        "the registry returned an unusable location `{got}` for module `{addr}` {version}: {reason}"
    )]
    Location {
        addr: Box<ModuleAddr>,
        version: Box<ModuleVersion>,
        /// Truncated if it is long.
        got: String,
        reason: &'static str,
    },
}

impl Classify for ModuleRegistryError {
    fn classify(&self) -> Classification {
        match self {
            Self::Call(source) => source.classify(),
            Self::NoSuchModule { addr, .. } => ExitCode::NotFound.hint(format!(
                "check the address; a private registry may hide `{addr}` from requests without a token"
            )),
            Self::NoSuchVersion { .. } => ExitCode::NotFound.hint(FAULT_OF_REGISTRY),
            Self::NoLocation { .. } => ExitCode::Remote.hint(
                "if this server has a mirror, configure it to send `X-Terraform-Get: ./module.zip` with every file named `download`, as `client/nginx.conf` in the mirror does",
            ),
            Self::NoModuleInAnswer { .. } | Self::Location { .. } => {
                ExitCode::Remote.hint(FAULT_OF_REGISTRY)
            }
        }
    }
}
