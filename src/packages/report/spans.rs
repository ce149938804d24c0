//! The spans that label each line of `-v` with its package, since several are worked on at once.
//! Without `-v` they are disabled, and no label is formatted.

use std::fmt::Display;

use tracing::Span;

use provender_configuration::UnresolvedCall;
use provender_foundation::address::{ModuleSource, PackageId, ProviderAddr};
use provender_foundation::version::Version;

/// A span whose lines start with `label`.
pub fn labelled_span(label: impl Display) -> Span {
    tracing::info_span!("package", %label)
}

/// A span with a label such as `hashicorp/random`.
pub fn provider_span(addr: &ProviderAddr) -> Span {
    labelled_span(format_args!("{}/{}", addr.namespace(), addr.ty()))
}

/// A span with a label such as `hashicorp/random 3.6.0`.
pub fn release_span(addr: &ProviderAddr, version: &Version) -> Span {
    labelled_span(format_args!("{}/{} {version}", addr.namespace(), addr.ty()))
}

/// A span with a label such as `hashicorp/random 3.6.0 linux_amd64`.
pub fn package_span(PackageId { addr, version, platform }: &PackageId) -> Span {
    labelled_span(format_args!("{}/{} {version} {platform}", addr.namespace(), addr.ty()))
}

/// The address of a module from a registry. Other sources are long and can contain secrets, so the
/// key of the call stands for them: `module vpc`.
pub(crate) fn module_span(call: &UnresolvedCall) -> Span {
    if let ModuleSource::Registry(module) = &call.source {
        return labelled_span(&module.addr);
    }
    labelled_span(format_args!("module {}", call.key))
}
