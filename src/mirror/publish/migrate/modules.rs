//! Downloads the versions of a module from its former registry.

use std::collections::BTreeSet;

use provender_foundation::address::ModuleAddr;
use provender_foundation::archive::PackedFiles;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::{self, Durability, TempDir};
use provender_foundation::task::run_cpu_bound;
use provender_foundation::version::ModuleVersion;
use provender_packages::module::{ModuleDownloadError, module_versions_error};

use crate::OmissionReason;
use crate::modules::{PackedModule, fetch_release};
use crate::publish::migrate::{MigratedPackage, Migration, PreparedVersion, unfit};
use crate::publish::module_check::ModuleManifest;
use crate::publish::release::{ReleaseFiles, ReleaseManifest};
use crate::publish::{CheckedRelease, ReleaseId, UncheckedRelease};

impl Migration<'_> {
    pub(super) async fn move_module(
        &self,
        addr: &ModuleAddr,
    ) -> Result<MigratedPackage, Diagnostic> {
        let offline = || module_versions_error(addr, ModuleDownloadError::Offline.into());
        let registry = self.run.clients.modules.registry.as_ref().ok_or_else(offline)?;

        let rules = self.run.clients.modules.policy.operator_rules();
        let listed = match registry.available_versions(addr).await {
            Err(error)
                if self.skip(None, OmissionReason::from_module_error(&error, addr, rules)) =>
            {
                return Ok(MigratedPackage::default());
            }
            listed => listed?,
        };

        // Of `v1.0.0` and `1.0.0`, the tools take the first in the list.
        let mut seen = BTreeSet::new();
        let mut versions = listed.versions.clone();
        versions.retain(|version| seen.insert(version.normalized()));
        versions.sort_by(|a, b| b.total_cmp(a));

        let named = versions.into_iter().map(|version| (version.normalized().to_string(), version));
        let reason = |version: &ModuleVersion| {
            rules.check_module(addr, version).is_err().then_some(OmissionReason::Denied)
        };
        let versions = self.select(named.collect(), reason)?;

        let prepare =
            async |id, version: &ModuleVersion| self.prepare_module(id, addr, version).await;
        let mut report = self.publish_all(&versions, self.run.jobs, prepare).await;

        self.add_unparsable(&mut report, &listed.unparsable);
        Ok(report)
    }

    async fn prepare_module(
        &self,
        id: ReleaseId,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<PreparedVersion, Diagnostic> {
        let scratch = TempDir::create_scratch_in(&self.run.context.temp_dir())?;
        let dir = scratch.path().join("files");
        fs::create_dir_all(&dir)?;

        let origins = &self.run.clients.modules;
        let (downloaded, subdir) =
            Box::pin(fetch_release(origins, (addr, version), None, &dir)).await?;
        let commit = downloaded.identity.commit().cloned();
        let modes = PackedModule::modes(&downloaded);

        let limits = origins.downloader.limits;
        let archive_dir = scratch.path().clone();
        let mut files = run_cpu_bound(move || {
            let files = PackedFiles::select(&downloaded.root_dir, limits, None)?;
            if let Some(link) = files.unresolved_links().first() {
                let problem = format!("the symlink `{link}` leads to no file of the package");
                return Err(unfit(&problem));
            }
            let packed = ReleaseFiles::from_module(&files, &subdir, modes, &archive_dir)?;

            // Only the archive has to wait for its batch.
            fs::remove_dir_all(&dir)?;
            Ok(packed)
        })
        .await?;

        files.source.commit = commit;
        self.check(id, files, scratch).await
    }

    /// The module `release` with normalized modes, which is how the destination may have it from an
    /// earlier move. `None` for a provider, or if that makes no difference.
    pub(super) async fn with_normalized_modes(
        &self,
        release: &CheckedRelease,
    ) -> Result<Option<CheckedRelease>, Diagnostic> {
        let UncheckedRelease { id, manifest, archives, source, .. } = &release.files;
        let (ReleaseManifest::Module(manifest), [original]) = (manifest, &archives[..]) else {
            return Ok(None);
        };

        let temp_dir = self.run.context.temp_dir();
        let scratch = TempDir::create_scratch_in(&temp_dir)?;
        let archive = scratch.path().join("module.zip");

        let original = original.clone();
        let beside = archive.clone();
        let packed = run_cpu_bound(move || PackedModule::normalize(&original, &temp_dir, &beside));
        let PackedModule { file, sha256, .. } = packed.await?;
        if sha256 == manifest.sha256 {
            return Ok(None);
        }
        file.persist(&archive, Durability::Unsynced)?;

        let normalized = UncheckedRelease {
            id: id.clone(),
            manifest: ReleaseManifest::Module(ModuleManifest { sha256, ..manifest.clone() }),
            archives: vec![archive.unchecked().to_owned()],
            source: source.clone(),
            token: None,
            scratch,
        };
        normalized.check().await.map(Some)
    }
}
