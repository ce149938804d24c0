//! Decides whether a module that is selected again may get other content than the module lock has.
//!
//! A release may only if the user names the module (promise 4). A release is a registry version, or
//! a git tag that contains a version with three numbers. All other sources are expected to move.

use provender_configuration::lockfile::{LockedModule, ModuleLock};
use provender_foundation::version::VersionTag;
use provender_packages::module::{
    GitModule, ModuleInstallError, ModuleJob, ModuleResolver, RefsCache,
};

use crate::resolve::overrides::VersionOverrides;

/// The lock entry with the source and the version that a call has selected again.
#[derive(Clone, Copy)]
pub(super) struct OldEntry<'l> {
    pub(super) entry: &'l LockedModule,
    /// Whether the user has named the module, and so accepts other content.
    is_named: bool,
}

impl<'l> OldEntry<'l> {
    /// Finds the call's own entry, or else that of another call, as after a rename. Returns `None`
    /// for a call that stays locked.
    pub(super) fn find(
        lock: &'l ModuleLock,
        job: &ModuleJob,
        overrides: &VersionOverrides,
    ) -> Option<Self> {
        if job.locked.is_some() {
            return None;
        }

        // Two sources with masked values may look equal, but select different packages.
        let source = job.call.source.id();
        let others = (!source.has_unknown_values()).then(|| lock.calls.values());
        let own = lock.calls.get(&job.call.key);

        let entry = own.into_iter().chain(others.into_iter().flatten()).find(|entry| {
            entry.source == source
                && entry.version == job.version
                && job.call.source.matches_dir(&entry.directory)
        })?;
        Some(Self { entry, is_named: overrides.names_call(&job.call) })
    }

    /// Whether the package of `job` has to match this entry.
    ///
    /// Fails if the refs of a repository cannot be listed. They are only needed if the package
    /// `has_changed`.
    pub(super) async fn is_binding(
        self,
        resolver: &ModuleResolver,
        job: &ModuleJob,
        has_changed: bool,
    ) -> Result<bool, ModuleInstallError> {
        if self.is_named {
            return Ok(false);
        }
        let Some(module) = GitModule::from_call(&job.call) else {
            return Ok(self.entry.version.is_some());
        };

        let tag = VersionTag::parse(module.reference());
        if tag.is_none_or(|tag| tag.version().segment_count() < 3) {
            return Ok(false);
        }
        if !has_changed || resolver.is_offline() {
            return Ok(true);
        }

        // A branch may have a version in its name, too, such as `release/1.2.3`.
        let refs = RefsCache::default().get(resolver, &module).await;
        let refs = refs.map_err(ModuleInstallError::Call)?;
        Ok(module.branch_head(&refs).is_none())
    }
}
