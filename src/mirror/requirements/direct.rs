//! The packages that the `direct` setting keeps out of a mirror.

use provender_foundation::address::{ProviderAddr, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ReasonKind};
use provender_foundation::version::Version;
use provender_packages::report::{Summary, pluralize};
use provender_settings::ReleaseRules;

/// Whether the `direct` setting keeps a root module's provider out of the mirror. A denied version
/// fails as usual.
pub(super) fn is_direct(
    rules: &ReleaseRules,
    addr: &ProviderAddr,
    locked: Option<&Version>,
) -> bool {
    rules.direct.has_provider(addr)
        && locked.is_none_or(|version| rules.check_provider(addr, version).is_ok())
}

/// The line in which `mirror` and `mirror verify` count the packages that the `direct` setting
/// excludes.
pub fn direct_summary(count: usize) -> String {
    format!("left out {} that `direct` matches", pluralize(count, "package"))
}

/// Adds a hint about `direct` to the errors of unreachable hosts.
pub(crate) fn suggest_direct(summary: &mut Summary) {
    let providers = summary.packages.iter_mut().filter_map(|outcome| outcome.error.as_mut());
    let modules = summary.modules.iter_mut().filter_map(|outcome| outcome.error.as_mut());

    for error in providers.chain(modules).chain(&mut summary.failures) {
        if let Some(hint) = direct_hint(error) {
            *error = error.clone().hint(hint);
        }
    }
}

fn direct_hint(error: &Diagnostic) -> Option<String> {
    let ReasonKind::Host(host) = &error.reason()?.kind else { return None };
    let is_public =
        host == "github.com" || Tool::ALL.into_iter().any(|tool| host == tool.default_host());

    // A host that has sent a status exists here. A proxy's refusal to connect has no such status.
    let has_responded = error.request_failure().is_some_and(|failure| failure.status.is_some());

    (error.kind() == ErrorKind::Remote && !is_public && !has_responded).then(|| {
        format!(
            "if the host exists only inside an air gap, add `direct = [\"{host}/**\"]` to `provender.hcl`"
        )
    })
}
