//! Decides whether to keep the installed module of a call without a lock entry. As in the tools,
//! `modules.json` decides.
//!
//! A full commit id also fixes the content, which a pull request must not replace (promise 4). So
//! if the files of such a call may have come with the checkout, the commit is fetched, and takes
//! the place of a lock entry.

use provender_configuration::UnresolvedCall;
use provender_configuration::lockfile::{LockedModule, ModuleLock};
use provender_foundation::diagnostic::{Suggestion, UserDisplay, warning, with_causes};
use provender_foundation::hash::CommitId;
use provender_protocols::git::checked_out_commit;

use crate::module::error::ModuleInstallError;
use crate::module::fetch::cached_fetcher::FetchedModulePackage;
use crate::module::install::changes::fetch_package;
use crate::module::install::installed::{InstallState, InstalledTree, KeptModule, restore_hint};
use crate::module::install::manifest_format::{MODULES_MANIFEST_NAME, ModulesManifest};
use crate::module::install::records::{InstallRecord, read_fingerprint};
use crate::module::install::tracked_files::GitTracking;
use crate::module::resolve::tags::GitModule;

/// The commit that the source of `call` names by its full id.
pub(super) fn pinned_commit(call: &UnresolvedCall) -> Option<CommitId> {
    GitModule::from_call(call)?.pinned_commit()
}

impl InstalledTree<'_> {
    /// The state of a call, given the records in `manifest` that are still valid. Fails if a pinned
    /// commit is needed for the comparison, and cannot be fetched.
    pub(super) async fn check_unlocked(
        &self,
        call: &UnresolvedCall,
        manifest: &ModulesManifest,
    ) -> Result<InstallState, ModuleInstallError> {
        match (self.find_listed(call, manifest), pinned_commit(call)) {
            (InstallState::UpToDate(kept), Some(commit)) => {
                Box::pin(self.check_pinned(call, &commit, *kept)).await
            }
            (state, _) => Ok(state),
        }
    }

    /// The state of a call according to `manifest` alone.
    pub(super) fn find_listed(
        &self,
        call: &UnresolvedCall,
        manifest: &ModulesManifest,
    ) -> InstallState {
        let modules_dir = self.finder.modules_dir;
        let Some(entry) = modules_dir.installed_record(manifest, call) else {
            return InstallState::Missing;
        };
        if !modules_dir.is_plausible_dir(&call.key, &entry.dir, &call.source) {
            return InstallState::Outdated;
        }

        let package = modules_dir.own_package(&call.key, &entry.dir);
        let mut kept = KeptModule::new(entry.clone(), package);
        if kept.package.is_some() && self.records.get(&call.key, Some(entry)).is_none() {
            kept.record = Some(InstallRecord::new(entry));
        }
        kept.into_state()
    }

    /// The state of a call that names `commit`, and for which the tools would use `kept`.
    async fn check_pinned(
        &self,
        call: &UnresolvedCall,
        commit: &CommitId,
        mut kept: KeptModule,
    ) -> Result<InstallState, ModuleInstallError> {
        let Some(package) = &kept.package else { return self.compare_with_commit(call).await };

        let record = self.records.get(&call.key, Some(&kept.entry));
        let recorded = record.and_then(|record| record.fingerprint.as_ref());
        if recorded.is_some() && recorded == read_fingerprint(package).as_ref() {
            return Ok(kept.into_state());
        }

        let checkout = self.finder.modules_dir.checkout_dir();
        let manifest = package.with_file_name(MODULES_MANIFEST_NAME);
        let tracking = self.tracked_files.find(checkout, package, &[""]).await;
        if tracking == GitTracking::Tracked
            || self.tracked_files.find(checkout, &manifest, &[""]).await == GitTracking::Tracked
            || checked_out_commit(package).is_some_and(|cloned| cloned != *commit)
        {
            return self.compare_with_commit(call).await;
        }

        if tracking == GitTracking::Unknown {
            match self.compare_with_commit(call).await {
                Ok(state) => return Ok(state),
                Err(error) => {
                    let dir = package.user_display();
                    let cause = with_causes(&error);
                    kept.warning = Some(warning!(
                        "kept `{dir}` without comparing it with the pinned commit: {cause}"
                    ));
                }
            }
        }
        Ok(kept.into_state())
    }

    async fn compare_with_commit(
        &self,
        call: &UnresolvedCall,
    ) -> Result<InstallState, ModuleInstallError> {
        let FetchedModulePackage { downloaded, subdir } =
            fetch_package(self.finder.fetcher, self.finder.scratch, call, None).await?;
        let locked = LockedModule {
            source: call.source.id(),
            version: None,
            hash: downloaded.hash().await?.for_package(&downloaded.identity).clone(),
            exact_hash: None,
            directory: subdir.locate(&downloaded.root_dir).await?,
            identity: downloaded.identity.clone(),
        };

        let uses = self.manifest.uses_of_package(&call.key).into_iter();
        let lock = ModuleLock { calls: uses.map(|key| (key.clone(), locked.clone())).collect() };
        let mut state = self.check_locked(call, &lock, &locked).await?;

        // `verify --fix` only restores modules that have a lock entry.
        if let InstallState::UpToDate(kept) = &mut state
            && kept.warning.is_some()
        {
            let package = self.finder.modules_dir.package_dir(&call.key);
            let dir = package.user_display();
            let changes = &kept.changes;
            let warning =
                warning!("kept `{dir}`, which differs from the pinned commit ({changes})");
            kept.warning = Some(warning.hint(restore_hint(Suggestion::ReinstallModules)));
        }
        Ok(state)
    }
}
