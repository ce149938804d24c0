//! The entries that `upgrade` leaves as they are, because it has reported their failures already.

use std::collections::BTreeSet;

use provender_configuration::UnresolvedCall;
use provender_foundation::diagnostic::Diagnostic;

use crate::resolve::{ProviderConstraints, ResolvedRoot};

/// The failures that do not keep the rest of a root module from being locked. By default, none.
#[derive(Debug, Default)]
pub struct ToleratedFailures {
    /// The keys of the calls that keep their entries if their packages fail.
    pub calls: BTreeSet<String>,
    /// Whether the errors for module sources that cannot be computed are already reported.
    pub has_reported_sources: bool,
    /// The constraints that the lock file has for parts that were not read.
    pub constraints: ProviderConstraints,
}

impl ToleratedFailures {
    /// The calls whose packages have failed, except the tolerated calls.
    pub(super) fn failed_calls<'r>(
        &self,
        resolved: &'r ResolvedRoot,
    ) -> impl Iterator<Item = (&'r UnresolvedCall, &'r Diagnostic)> {
        resolved.failed_calls().filter(|(call, _)| !self.calls.contains(call.key.as_str()))
    }

    /// The errors of the sources that cannot be computed, unless they are reported already.
    pub(super) fn source_errors<'r>(&self, resolved: &'r ResolvedRoot) -> &'r [Diagnostic] {
        if self.has_reported_sources { &[] } else { &resolved.required().failures }
    }

    /// The failures of `resolved` that are not tolerated.
    pub fn errors<'r>(&self, resolved: &'r ResolvedRoot) -> Vec<&'r Diagnostic> {
        let packages = self.failed_calls(resolved).map(|(_, error)| error);
        let sources = self.source_errors(resolved).iter();

        sources.chain(packages).chain(resolved.provider_errors()).collect()
    }
}
