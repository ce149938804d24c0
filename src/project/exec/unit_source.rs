//! Compares the source that Terragrunt has downloaded for a unit with the module lock (promise 4).
//!
//! A clone is compared by its commit. Anything else is compared by the files of the locked package,
//! without those that Terragrunt, a hook or a plan has written since.

use std::path::{Path, PathBuf};

use provender_configuration::lockfile::{LockedModule, MODULE_LOCK_NAME, ModuleLock};
use provender_configuration::{
    DownloadedSource, ModuleWalk, OtherEdits, RootModule, UnitDownload, UnresolvedCall,
    is_configuration_file,
};
use provender_foundation::address::CallKey;
use provender_foundation::archive::{FileChanges, FileList, HiddenFiles};
use provender_foundation::diagnostic::{Diagnostic, ExitCode, UserDisplay};
use provender_foundation::fs::{self, FileFingerprint};
use provender_foundation::hash::PackageIdentity;
use provender_packages::context::{Purpose, RunContext};
use provender_packages::module::{
    CachedModuleFetcher, ChangeFinder, GitModule, ModuleChanges, ModulesDir, ScratchDir,
    find_lock_entry, read_module_lock,
};
use provender_packages::report::Warnings;
use provender_protocols::git::checked_out_commit;

/// Fails if the source of `unit` is denied, or if the working copy `copy` has another one than the
/// module lock. Says so if it cannot tell.
pub(super) async fn check_unit_source(
    context: &RunContext<'_>,
    unit: &RootModule,
    copy: &Path,
    warnings: Warnings,
) -> Result<(), Diagnostic> {
    let Some(downloaded) = DownloadedSource::find(copy) else { return Ok(()) };
    let lock = read_module_lock(unit)?;
    let call = source_call(unit);

    let locked =
        lock.as_ref().zip(call.as_ref()).and_then(|(lock, call)| find_lock_entry(lock, call));
    if let Some(call) = &call {
        let version = locked.and_then(|locked| locked.version.as_ref());
        context.policy().rules.check_call(&call.source, version)?;
    }

    let Some(lock) = &lock else { return Ok(()) };
    let (Some(call), Some(download)) = (&call, unit.read_download()) else {
        if lock.calls.contains_key(&CallKey::unit_source()) {
            warnings.log("the unit's source is not compared with the module lock, because it is local or cannot be computed");
        }
        return Ok(());
    };

    if !downloaded.is_from(&download, &call.source) {
        if warnings == Warnings::Show {
            context.note("note: `--source` or `--source-map` replaces the unit's source, so it is not compared with the module lock");
        }
        return Ok(());
    }

    let Some(locked) = locked else {
        if call.needs_lock_entry() {
            warnings.log(&format!(
                "the unit's source is not in `{MODULE_LOCK_NAME}`; run `provender lock` to lock it"
            ));
        }
        return Ok(());
    };

    let comparison = Comparison { unit, copy, downloaded, download, call, lock, locked };
    match comparison.find_difference(context, warnings).await? {
        Some(difference) => Err(comparison.error(&difference)),
        None => Ok(()),
    }
}

/// The call that stands for the source of `unit`; `None` if that is local or unknown.
fn source_call(unit: &RootModule) -> Option<UnresolvedCall> {
    let calls = ModuleWalk::start(unit, &unit.inputs()).ok()?.advance();
    calls.into_iter().find(|call| call.key.is_unit_source())
}

struct Comparison<'c> {
    unit: &'c RootModule,
    /// The module's directory in the download.
    copy: &'c Path,
    downloaded: DownloadedSource,
    download: UnitDownload,
    call: &'c UnresolvedCall,
    lock: &'c ModuleLock,
    locked: &'c LockedModule,
}

impl Comparison<'_> {
    async fn find_difference(
        &self,
        context: &RunContext<'_>,
        warnings: Warnings,
    ) -> Result<Option<String>, Diagnostic> {
        // Only git writes `.git` for certain. An archive could bring its own.
        if let PackageIdentity::Commit(locked) = &self.locked.identity
            && GitModule::from_call(self.call).is_some()
            && let Some(commit) = checked_out_commit(&self.downloaded.dir)
        {
            let difference = format!("it has commit {commit}, but {locked} is locked");
            return Ok((commit != *locked).then_some(difference));
        }

        let changes = self.compare_files(context).await?;
        if changes.is_empty() {
            return Ok(None);
        }
        if self.download.other_edits == OtherEdits::DuringDownload {
            warnings.log(&format!(
                "the unit's source differs from the module lock, perhaps by a hook: {changes}"
            ));
            return Ok(None);
        }

        Ok(Some(changes.to_string()))
    }

    async fn compare_files(&self, context: &RunContext<'_>) -> Result<ModuleChanges, Diagnostic> {
        let clients = context.clients(Purpose::Install)?;
        let cache = context.writable_cache();
        let finder = ChangeFinder {
            fetcher: &CachedModuleFetcher::new(&clients.modules, cache.as_ref()),
            scratch: &ScratchDir::new(&context.temp_dir()),
            modules_dir: &ModulesDir::for_root(self.unit),
            lock: self.lock,
        };
        let package = finder.fetch(self.call, self.locked).await;
        let package =
            package.map_err(|error| clients.modules.call_error("verify", self.call, error))?;

        let identity = &self.locked.identity;
        let expected = FileList::read(&self.downloaded_part(&package), identity)?;
        let FileChanges { mut changed, mut removed, .. } =
            expected.compare(&self.downloaded.dir, identity, HiddenFiles::Optional)?;

        changed.retain(|name| {
            !self.is_replaced(name) && (self.must_stay(name) || self.is_as_downloaded(name))
        });
        removed.retain(|name| !self.is_replaced(name) && self.must_stay(name));
        Ok(ModuleChanges::new(FileChanges { changed, removed, added: Vec::new() }, &expected))
    }

    /// Terragrunt downloads only the directory of `package` that a registry names.
    fn downloaded_part(&self, package: &Path) -> PathBuf {
        let depth =
            self.copy.strip_prefix(&self.downloaded.dir).map_or(0, |dir| dir.iter().count());
        let module = self.locked.directory.to_path(package);

        let part = module.ancestors().nth(depth).filter(|part| part.starts_with(package));
        part.unwrap_or(package).to_owned()
    }

    /// Whether Terragrunt writes another file to the path `name` in the download, or may leave
    /// that out because it is hidden.
    fn is_replaced(&self, name: &str) -> bool {
        let path = self.downloaded.dir.join(name);
        let is_replaced = path.strip_prefix(self.copy).is_ok_and(|path| {
            self.unit.dir.join(path).exists()
                || self.download.generated.contains(&fs::to_slash_string(path))
        });

        is_replaced || name.split('/').any(|part| part.starts_with('.'))
    }

    /// Whether nothing may edit the file. Plans build other files than configuration anew.
    fn must_stay(&self, name: &str) -> bool {
        self.download.other_edits == OtherEdits::Never && is_configuration_file(name)
    }

    /// Whether the file is no newer than the download.
    fn is_as_downloaded(&self, name: &str) -> bool {
        let file = FileFingerprint::read(&self.downloaded.dir.join(name));
        let (Ok(file), Ok(end)) = (file, FileFingerprint::read(&self.downloaded.version_file))
        else {
            return false;
        };

        file.mtime_ns <= end.mtime_ns && file.changed_ns <= end.changed_ns
    }

    fn error(&self, difference: &str) -> Diagnostic {
        let message = format!(
            "Terragrunt has downloaded another source than `{}` locks: {difference}",
            self.unit.lock_files.modules.current.user_display()
        );

        ExitCode::Verification
            .error(message)
            .hint("if the download is older than the lock, run Terragrunt with `--source-update`")
            .hint(format!(
                "to accept a newer source, run `provender lock --upgrade module.{}` in `{}`",
                CallKey::unit_source(),
                self.unit.dir.user_display()
            ))
    }
}
