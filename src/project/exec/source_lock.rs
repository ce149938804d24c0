//! The dependency lock file that comes with the remote source of a unit that has none.
//!
//! After `init` and `providers lock`, Terragrunt copies that file into the unit, even if the call
//! has failed. There it counts as reviewed. So the shim first applies the release policy to it, and
//! removes the hashes that it cannot verify. If the shim stops, it hides the file until the next
//! call.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use provender_configuration::lockfile::{LOCK_FILE_NAME, ProviderLocks};
use provender_configuration::{RootModule, has_unit_file};
use provender_foundation::address::{PackageId, Platform};
use provender_foundation::diagnostic::{Diagnostic, Suggestion, hint, with_causes};
use provender_foundation::fs::DiskError;
use provender_foundation::hash::PackageHash;
use provender_packages::cache::NeededContent;
use provender_packages::context::{FetchRules, RunContext};
use provender_packages::provider::{
    CachedProviderFetcher, LockedHashes, PackageSource, ProvidersDir, check_provider_release,
};
use provender_packages::report::{SilentReporter, WriteMode};

use crate::exec::tool_call::{ToolCall, ToolCommand};
use crate::exec::unit_source::has_local_source;
use crate::exec::working_dir::WorkingDir;
use crate::resolve::source_version_error;
use crate::roots::{has_entry, read_locks_leniently, write_if_changed};

/// The name of the file while it is hidden from Terragrunt.
const HIDDEN_NAME: &str = ".terraform.lock.hcl.unchecked";

/// The lock file in a working copy, which does not come from the unit.
pub(super) struct WorkingCopyLockFile {
    path: PathBuf,
    /// Whether the working copy had providers before this call. The download may have brought them.
    had_providers: bool,
}

impl WorkingCopyLockFile {
    /// Finds the file that Terragrunt would copy into `unit` after `call`, and restores it if it is
    /// hidden. Blocks the thread.
    pub(super) fn restore(
        call: &ToolCall,
        dir: &WorkingDir,
        unit: Option<&RootModule>,
        data_dir: &Path,
    ) -> Result<Option<Self>, DiskError> {
        let Some(unit) = unit else { return Ok(None) };
        if dir.downloaded.is_none() || !has_unit_file(&dir.path) {
            return Ok(None);
        }

        let is_copied = matches!(call.command, ToolCommand::Init | ToolCommand::ProvidersLock);

        let path = dir.path.join(LOCK_FILE_NAME);
        let hidden = dir.path.join(HIDDEN_NAME);
        if hidden.is_file() && has_entry(&path) {
            std::fs::remove_file(&hidden).map_err(DiskError::wrap("remove", &hidden))?;
        } else if hidden.is_file() && is_copied {
            std::fs::rename(&hidden, &path).map_err(DiskError::wrap("restore", &path))?;
        }

        let is_from_source =
            has_entry(&path) && !unit.lock_files.providers.exists() && !has_local_source(unit);
        let provider_dirs = [data_dir.join("providers"), "terraform.d".into()];
        let had_providers = provider_dirs.iter().any(|name| has_entry(&dir.path.join(name)));

        Ok((is_copied && is_from_source).then_some(Self { path, had_providers }))
    }

    /// Keeps Terragrunt from copying the file. It is deleted if it cannot be renamed, as when the
    /// download has a directory of that name. Blocks the thread.
    pub(super) fn hide(&self) -> Result<(), DiskError> {
        std::fs::rename(&self.path, self.path.with_file_name(HIDDEN_NAME))
            .or_else(|_| std::fs::remove_file(&self.path))
            .map_err(DiskError::wrap("remove", &self.path))
    }
}

/// Leaves only allowed versions and verified hashes in the lock file of `root`, after its providers
/// have been installed. Fails if the release policy rules out an installed version.
pub(super) async fn accept_source_lock(
    context: &RunContext<'_>,
    root: &RootModule,
    source_lock: &WorkingCopyLockFile,
) -> Result<(), Diagnostic> {
    let clients = context.clients(FetchRules::INSTALL)?;
    let source = &*clients.source;
    let cache = context.writable_cache();
    let downloader = CachedProviderFetcher {
        source,
        downloader: &clients.downloader(&SilentReporter, cache.as_ref()),
    };
    let providers_dir = ProvidersDir::new(root.data_dir.join("providers"));

    let mut accepted = ProviderLocks::default();
    for (addr, mut lock) in read_locks_leniently(root)?.providers {
        let id = PackageId { addr, version: lock.version.clone(), platform: Platform::current() };
        let installed = providers_dir.hash(&id, cache.as_ref())?;

        match check_release(source, &id).await {
            Ok(()) => {}
            // Drop the entry. If the tool needs the provider, it selects a version, which `audit`
            // checks.
            Err(_) if installed.is_none() => continue,
            Err(cause) => return Err(source_version_error(&id.addr, &id.version, cause)),
        }

        let mut verified = published_hashes(source, &id).await;
        if source_lock.had_providers
            && installed.as_ref().is_some_and(|hash| !verified.contains(hash))
            && downloader
                .lookup(&id, LockedHashes::Required(installed.as_slice()), NeededContent::Hashes)
                .await?
                .is_none()
        {
            hint!("cannot tell whether {id} has come with the unit's source")
                .and(hint!("run ", Suggestion::VerifyPublished, " before you commit its lock file"))
                .warn();
        }

        verified.extend(installed);
        Arc::make_mut(&mut lock).hashes.retain(|hash| verified.contains(hash));
        accepted.providers.insert(id.addr, lock);
    }

    let text = accepted.render(root.tool);
    write_if_changed(&root.lock_files.providers.own, &text, WriteMode::Write)?;
    Ok(())
}

async fn check_release(source: &dyn PackageSource, id: &PackageId) -> Result<(), Diagnostic> {
    match check_provider_release(source, source.policy(), &id.addr, &id.version).await? {
        Some(blocked) => Err(blocked.into()),
        None => Ok(()),
    }
}

/// The hashes that an installation would lock besides that of the package itself. None if the
/// source cannot be asked.
async fn published_hashes(source: &dyn PackageSource, id: &PackageId) -> Vec<PackageHash> {
    match source.package_meta(id).await {
        Ok(meta) => {
            let published = meta.published_hashes();
            [published.signed, published.trusted].concat()
        }
        Err(error) => {
            tracing::info!("cannot verify further hashes of {id}: {}", with_causes(&error));
            Vec::new()
        }
    }
}
