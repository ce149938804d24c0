//! The parts of a root module's configuration that could not be read, and whether its lock files
//! cover their dependencies.

use std::collections::BTreeSet;

use provender_configuration::lockfile::{ModuleLock, ProviderLocks};
use provender_configuration::{
    DependencyGraph, ModuleWalk, RootModule, UnresolvedPart, UnresolvedPartKind, UnresolvedUnitPart,
};
use provender_foundation::address::ProviderAddr;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, with_causes};
use provender_packages::report::WarningMode;

/// The parts of a configuration that could not be read or evaluated. Each part may call modules and
/// require providers.
#[derive(Debug, Default)]
pub struct UnresolvedConfig {
    /// The keys of the calls whose source is unknown, or whose package is not available.
    pub calls: BTreeSet<String>,
    /// The calls whose source cannot be computed, or is not understood.
    pub unknown_sources: Vec<UnknownSource>,
    /// The blocks, files and provider requirements that were not read.
    pub parts: Vec<UnresolvedPart>,
    /// The parts of a Terragrunt unit that cannot be computed.
    pub(crate) unit_parts: Vec<UnresolvedUnitPart>,
    /// Whether no file of the root module itself was read, as for a unit without its source.
    pub is_everything: bool,
    /// Whether a block has an unknown type. If the block has no `source`, its only effect is that
    /// unused lock entries stay.
    pub(crate) has_unknown_blocks: bool,
}

/// A call that may lead to any module.
#[derive(Debug)]
pub struct UnknownSource {
    pub key: String,
    pub(crate) error: Diagnostic,
    /// `true` if the source has unsupported syntax; `false` if it lacks a value that the user can
    /// supply.
    pub(crate) is_unsupported: bool,
}

impl UnresolvedConfig {
    /// Collects the parts that a finished `walk` from `root` could not read. `graph` is the graph of
    /// that walk.
    pub(super) fn new(root: &RootModule, walk: &ModuleWalk, graph: &DependencyGraph) -> Self {
        let unavailable = graph.calls().filter(|(_, module, _)| !module.is_read);
        let mut calls: BTreeSet<_> = unavailable.map(|(key, ..)| key.to_string()).collect();
        calls.extend(walk.failures.iter().map(|failure| failure.key.clone()));

        Self {
            calls,
            unknown_sources: Vec::new(),
            parts: walk.unresolved_parts(),
            unit_parts: walk.unknown_parts().to_vec(),
            is_everything: !walk.has_root_files(root),
            has_unknown_blocks: walk.has_unknown_blocks(),
        }
    }

    pub fn is_empty(&self) -> bool {
        !self.has_modules() && self.unit_parts.is_empty() && self.parts.is_empty()
    }

    /// Whether a hook of the unit copies or deletes configuration.
    pub(crate) fn has_hooks(&self) -> bool {
        self.unit_parts.iter().any(UnresolvedUnitPart::is_hook)
    }

    /// Warns about each part that has unsupported syntax.
    pub(crate) fn warn_if_unsupported(&self, warnings: WarningMode) {
        const DOWNLOAD: &str = "leaving a download to Terraform or OpenTofu";

        for call in self.unsupported_calls() {
            warnings.log(&format!("{DOWNLOAD}: {}", with_causes(&call.error)));
        }
        for part in self.parts.iter().filter(|part| part.is_unsupported()) {
            let outcome = match part.kind {
                UnresolvedPartKind::Download => DOWNLOAD,
                UnresolvedPartKind::Local | UnresolvedPartKind::Requirement(_) => {
                    "going by the lock file"
                }
            };
            warnings.log(&format!("{outcome}: {}", with_causes(&part.to_diagnostic())));
        }
    }

    /// Whether something that was not read may need a provider that nothing else requires.
    pub fn may_need_providers(&self) -> bool {
        !self.is_empty() || self.has_unknown_blocks
    }

    /// Whether whole modules are missing, and not only parts of them.
    pub fn has_modules(&self) -> bool {
        self.is_everything || !self.calls.is_empty()
    }

    /// Whether a part is not understood, or a requirement has no value. The locked providers then
    /// count as required.
    pub(super) fn relies_on_lock_file(&self) -> bool {
        !self.parts.is_empty() || self.unsupported_calls().next().is_some()
    }

    /// Why no version of `addr` can be selected: a part that may have constraints on it.
    pub fn constraint_on(&self, addr: &ProviderAddr) -> Option<Diagnostic> {
        let may_constrain = |part: &&UnresolvedPart| match &part.kind {
            UnresolvedPartKind::Requirement(provider) => {
                provider.as_ref().is_none_or(|other| other == addr)
            }
            UnresolvedPartKind::Local | UnresolvedPartKind::Download => false,
        };

        let part = self.parts.iter().find(may_constrain).map(UnresolvedPart::to_diagnostic);
        part.or_else(|| self.unsupported_calls().next().map(|call| call.error.clone()))
    }

    /// Whether a part that was not read, also of a unit, may exclude newer versions of `addr`. The
    /// lock file cannot tell, because `init` leaves its `constraints` line as it is.
    pub fn may_constrain(&self, addr: &ProviderAddr) -> bool {
        !self.unit_parts.is_empty() || self.constraint_on(addr).is_some()
    }

    /// The errors for module downloads that have unsupported syntax and no entry in the module
    /// lock.
    pub fn unlocked_downloads(&self, lock: Option<&ModuleLock>) -> Vec<Diagnostic> {
        let is_locked = |key: &str| lock.is_some_and(|lock| lock.calls.contains_key(key));
        let calls = self.unsupported_calls().filter(|call| !is_locked(&call.key));
        let blocks = self.parts.iter().filter(|part| part.kind == UnresolvedPartKind::Download);

        let errors =
            calls.map(|call| call.error.clone()).chain(blocks.map(UnresolvedPart::to_diagnostic));
        errors.map(unlocked_download_error).collect()
    }

    /// The unresolved provider requirements that have no entry in `locks`. If a requirement's
    /// provider is unknown, any entry counts.
    pub(crate) fn unlocked_requirements(&self, locks: &ProviderLocks) -> Vec<&UnresolvedPart> {
        let is_unlocked = |part: &&UnresolvedPart| match &part.kind {
            UnresolvedPartKind::Requirement(Some(addr)) => !locks.providers.contains_key(addr),
            UnresolvedPartKind::Requirement(None) => locks.providers.is_empty(),
            UnresolvedPartKind::Local | UnresolvedPartKind::Download => false,
        };
        self.parts.iter().filter(is_unlocked).collect()
    }

    /// The errors for those `unlocked_requirements` that are not understood.
    pub fn unlocked_providers(&self, locks: &ProviderLocks) -> Vec<Diagnostic> {
        let parts = self.unlocked_requirements(locks).into_iter();
        let parts = parts.filter(|part| part.is_unsupported());
        parts.map(|part| unlocked_provider_error(None, part.to_diagnostic())).collect()
    }

    /// Whether an unresolved part may have the call with this key.
    pub fn may_contain(&self, key: &str) -> bool {
        self.is_everything || !self.unit_parts.is_empty() || self.is_in_unresolved_call(key)
    }

    /// Whether `key` names an unread call, or a call nested in an unread call.
    pub fn is_in_unresolved_call(&self, key: &str) -> bool {
        let mut callers = key.match_indices('.').map(|(end, _)| &key[..end]);
        self.calls.contains(key) || callers.any(|caller| self.calls.contains(caller))
    }

    fn unsupported_calls(&self) -> impl Iterator<Item = &UnknownSource> {
        self.unknown_sources.iter().filter(|call| call.is_unsupported)
    }
}

fn unlocked_download_error(cause: Diagnostic) -> Diagnostic {
    cause
        .context("Terraform or OpenTofu would download code that no lock file lists")
        .with_kind(ErrorKind::Difference)
        .hint("to go on without modules, add `--providers-only`")
}

/// The error for a provider that only the tool can lock, because of `cause`. `addr` is `None` if
/// the provider is unknown.
pub(crate) fn unlocked_provider_error(
    addr: Option<&ProviderAddr>,
    cause: Diagnostic,
) -> Diagnostic {
    let provider = addr.map_or("a provider".to_owned(), |addr| format!("`{addr}`"));

    cause
        .context(format!(
            "{provider} is not locked, and only Terraform or OpenTofu can select its version"
        ))
        .with_kind(ErrorKind::Difference)
        .hint_first("run `init` once, and commit the lock file")
}
