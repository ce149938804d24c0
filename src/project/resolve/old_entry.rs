//! Decides whether a module that is selected again may get other content than the module lock has.
//!
//! A release may only if the user names the module (promise 4). A release is a registry version, or
//! a git `ref` for which `Refs::is_release` holds. All other sources are expected to move.

use provender_configuration::lockfile::{LockedModule, ModuleLock};
use provender_foundation::address::TagKind;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hash::PackageIdentity;
use provender_foundation::version::ModuleVersion;
use provender_packages::module::{
    GitModule, ModuleJob, ModuleResolver, PinIndex, entry_for_source, find_counterpart_entry,
};

use crate::resolve::loader::ModuleReadMode;
use crate::resolve::overrides::VersionOverrides;

/// The lock entry with the pin and the version that a call has selected again. In a move to the
/// other tool, it is the entry of that version in the old tool's registry.
pub(super) struct OldEntry {
    entry: LockedModule,
    /// Whether the user has named the module, and so accepts other content.
    pub(super) is_named: bool,
    /// Whether the entry is in the other tool's registry, so that the call needs a new one.
    pub(super) is_counterpart: bool,
}

impl OldEntry {
    /// Finds the call's own entry, or else that of another call, as after a rename. Returns `None`
    /// for a call that stays locked.
    pub(super) fn find(
        lock: &ModuleLock,
        pins: &PinIndex,
        job: &ModuleJob,
        overrides: &VersionOverrides,
        files: ModuleReadMode,
    ) -> Option<Self> {
        if job.locked.is_some() {
            return None;
        }

        // Two sources with masked values may look equal, but select different packages.
        let source = job.call.source.id();
        let others = (!source.has_unknown_values()).then(|| pins.candidates(lock, &source));
        let own = lock.calls.get(&job.call.key);
        let entries = own.into_iter().chain(others.into_iter().flatten());
        let entries = entries.filter_map(|entry| entry_for_source(entry, &source));

        // The two registries may differ. That matters only if this call's entry is to be replaced.
        let counterpart =
            if files.may_move_locks() { find_counterpart_entry(lock, &job.call) } else { None };

        let entry = counterpart.cloned().into_iter().chain(entries).find(|entry| {
            is_same_release(entry.version.as_ref(), job.version.as_ref())
                && job.call.source.matches_dir(&entry.directory)
        })?;

        let is_named = overrides.names_call(&job.call);
        Some(Self { is_named, is_counterpart: entry.source != source, entry })
    }

    /// The entry in the other tool's registry, if the new one must have its files and directory.
    pub(super) fn binding_counterpart(&self) -> Option<&LockedModule> {
        (self.is_counterpart && !self.is_named).then_some(&self.entry)
    }

    /// The entry, with the version spelled as the registry now lists it for `job`.
    pub(super) fn entry_for(&self, job: &ModuleJob) -> LockedModule {
        let version = job.version.as_ref().map(ModuleVersion::normalized);
        LockedModule { version, ..self.entry.clone() }
    }

    /// Whether the package of `job`, which has the identity `new`, has to match this entry.
    ///
    /// Fails if that depends on the tags of its repository, and they cannot be listed.
    pub(super) async fn is_binding(
        &self,
        job: &ModuleJob,
        new: &PackageIdentity,
        resolver: &ModuleResolver,
    ) -> Result<bool, Diagnostic> {
        if self.is_named {
            return Ok(false);
        }
        let Some(git) = GitModule::from_call(&job.call) else {
            return Ok(self.entry.version.is_some());
        };

        // Only a tag such as `v1.2` that has moved takes a request.
        let name = git.git_ref();
        let needs_tags = !name.is_named_like_release() && name.tag_kind(&[]) == TagKind::Release;
        Ok(match self.entry.identity.commit() {
            Some(old) if needs_tags && new.commit() != Some(old) => {
                resolver.refs.get(resolver, &git).await?.is_release(git.source(), old)
            }
            Some(_) | None => name.is_named_like_release(),
        })
    }
}

/// Whether no constraint can tell two versions apart, such as `1.0.0`, `1.0` and `1.0.0+x`. Only
/// registry modules have a version.
fn is_same_release(locked: Option<&ModuleVersion>, selected: Option<&ModuleVersion>) -> bool {
    match (locked, selected) {
        (Some(locked), Some(selected)) => locked.cmp_precedence(selected).is_eq(),
        (locked, selected) => locked == selected,
    }
}
