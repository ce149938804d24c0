//! Gathers the facts about the download of a locked source, and reports the result.

use std::collections::BTreeSet;

use provender_configuration::lockfile::{LockedModule, ModuleLock};
use provender_configuration::{
    DownloadedSource, RootModule, ToolChoice, UnitDownload, UnresolvedCall, data_dir,
};
use provender_foundation::address::PackageSubdir;
use provender_foundation::archive::{FileChanges, FileList};
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Suggestion, UserDisplay, hint, with_causes,
};
use provender_foundation::fs;
use provender_packages::context::{FetchRules, RunContext};
use provender_packages::module::{
    CachedModuleFetcher, ChangeFinder, GitModule, ModuleChanges, ModuleInstallError, ModulesDir,
    RefsCache, ScratchDir, check_current_package, relock_command,
};
use provender_protocols::git::checked_out_commit;

use crate::ConfiguredRoot;
use crate::exec::gate::{ShimCheck, offline_resolver};
use crate::exec::unit_source::decision::{
    ChangedFileAction, DownloadEvidence, FileChange, FileKind, decide,
};
use crate::exec::unit_source::files::{FileDifference, UnitDownloadDiffer, VerificationRecord};
use crate::exec::unit_source::loaded::LoadedModules;
use crate::exec::unit_source::locked_call;
use crate::roots::UnpinnedSource;

/// How to replace a download. `--source-update` alone may not do, because the store of Terragrunt
/// 1.1 (CAS) can supply the same wrong files again.
pub(crate) const UPDATE_HINT: &str = "run Terragrunt with `--source-update`; \
    it deletes the download, and any local state in it; \
    if that does not help, also set `TG_NO_CAS=true`";

/// The download of a unit, and the lock entry that it has to match.
pub(super) struct UnitSourceVerifier<'c> {
    pub(super) context: &'c RunContext<'c>,
    pub(super) unit: &'c RootModule,
    pub(super) downloaded: &'c DownloadedSource,
    pub(super) download: &'c UnitDownload,
    pub(super) call: &'c UnresolvedCall,
    pub(super) lock: &'c ModuleLock,
    pub(super) locked: &'c LockedModule,
    pub(super) mode: ShimCheck,
}

impl UnitSourceVerifier<'_> {
    /// Compares the download with the locked package. Warns about harmless differences, and fails
    /// if the tool must not start. Without `loaded`, every module in the package counts as loaded.
    pub(super) async fn run(self, loaded: Option<&LoadedModules>) -> Result<(), Diagnostic> {
        let facts = self.check_commit().await?;
        let files = UnitDownloadDiffer { loaded, ..self.files() };

        let mut record = files.read_record();
        let earlier = record.take_if(|record| !record.package.matches(&self.locked.hash.all));
        let record = match record {
            Some(record) => record,
            None => match self.locked_files(&files).await {
                Ok(package) => VerificationRecord { package, fingerprint: None },
                Err(error) => return self.without_files(error, facts),
            },
        };

        let expected = files.downloaded_part(&record.package);
        let fingerprint = files.fingerprint(&expected);
        if fingerprint.is_some() && fingerprint == record.fingerprint {
            return self.report(&files.find_added(&expected), DownloadEvidence::Locked, &expected);
        }

        let differences = files.compare(&expected).map_err(unreadable)?;
        let facts = match facts {
            Some(facts) => facts,
            None if differences.is_empty() => DownloadEvidence::Locked,
            None => self.ask_source(&describe(&differences, &expected).to_string()).await?,
        };
        if let Some(earlier) = earlier {
            self.reject_earlier_package(&files, &earlier, &differences)?;
        }
        if self.mode == ShimCheck::SavedPlan {
            // The source was not asked, so assume that `plan` wrote the added files, and write no
            // record.
            return self.report(&differences, DownloadEvidence::Locked, &expected);
        }
        self.report(&differences, facts, &expected)?;

        let is_intact =
            facts != DownloadEvidence::Missing && !differences.iter().any(is_package_file);
        files.write_record(&VerificationRecord {
            fingerprint: if is_intact { fingerprint } else { None },
            ..record
        });
        Ok(())
    }

    /// Hashes all files, and writes no record. Unlike [`Self::run`], it also fails for a changed
    /// data file, unless a hook may have written it.
    pub(super) async fn verify(self) -> Result<(), Diagnostic> {
        self.check_commit().await?;
        let files = self.files();

        let package = match files.read_record() {
            Some(record) if record.package.matches(&self.locked.hash.all) => record.package,
            Some(_) | None => match self.locked_files(&files).await {
                Ok(package) => package,
                Err(error) => return self.without_files(error, None),
            },
        };
        let expected = files.downloaded_part(&package);

        // The user may have edited the unit's own files since Terragrunt copied them.
        let mut differences = files.compare(&expected).map_err(unreadable)?;
        differences.retain(|file| !files.is_in_unit(&file.name));

        let changed = || differences.iter().filter(|file| is_package_file(file));
        if changed().any(|file| file.kind == FileKind::Data) && !self.download.has_other_edits {
            let changed = describe(changed(), &expected);
            return Err(self.mismatch(&changed.to_string()).hint(UPDATE_HINT));
        }

        self.report(&differences, DownloadEvidence::Locked, &expected)
    }

    fn files(&self) -> UnitDownloadDiffer<'_> {
        let Self { download, locked, .. } = *self;
        let dir = &self.downloaded.dir;

        let subdir = self.call.source.directory().unwrap_or_else(|_| PackageSubdir::root());
        let module_dir = subdir.to_path(dir);
        let module_dir = fs::canonicalize(&module_dir).unwrap_or(module_dir);
        let data_dir = fs::normalize_path(&module_dir.join(data_dir(self.context.environment)));

        let unit_dir = &self.unit.dir;
        UnitDownloadDiffer {
            dir,
            subdir,
            module_dir,
            data_dir,
            unit_dir,
            download,
            locked,
            loaded: None,
        }
    }

    /// Whether the entry is in the other tool's registry, as when Terragrunt finds `tofu` on the
    /// machine of a team that locks for Terraform.
    fn is_counterpart(&self) -> bool {
        self.locked.source.is_counterpart_of(&self.call.source.id())
    }

    /// Fails if the download is a git clone at another commit than the locked one. Returns `None`
    /// if no commit can identify the download.
    async fn check_commit(&self) -> Result<Option<DownloadEvidence>, Diagnostic> {
        // The two registries may have the same files in different repositories.
        if self.is_counterpart() {
            return Ok(None);
        }

        let Some(locked) = self.locked.identity.commit() else { return Ok(None) };
        let Some(commit) = checked_out_commit(&self.downloaded.dir) else { return Ok(None) };
        if commit != *locked {
            // The hint depends on whether the source has moved, or the download is old.
            let difference = format!("it has commit {commit}, but {locked} is locked");
            self.ask_source(&difference).await?;
            return Err(self.moved(&difference).hint_first(UPDATE_HINT));
        }

        Ok(self.is_git_clone().then_some(DownloadEvidence::Locked))
    }

    /// Whether the download has a commit that identifies it. One from the store of Terragrunt 1.1
    /// has none.
    fn is_git_clone(&self) -> bool {
        // Trust `.git` only for a git source. An archive from a registry could contain a forged
        // `.git`.
        GitModule::from_call(self.call).is_some()
            && checked_out_commit(&self.downloaded.dir).is_some()
    }

    /// Lists the locked package from the download, or else from the cache or the source.
    async fn locked_files(
        &self,
        files: &UnitDownloadDiffer<'_>,
    ) -> Result<FileList, ModuleInstallError> {
        if let Some(package) = files.read_package() {
            return Ok(package);
        }

        if !self.is_counterpart() {
            return self.fetch_files(self.context, self.call).await;
        }

        // A mirror and the cache have the package under the entry's own address, and for the tool
        // that has locked it. During a move, they may have it only for the tool that runs.
        let tool = self.context.tool.other();
        let context = self.context.with_tool(ToolChoice { tool, ..self.context.tool_choice() });
        match self.fetch_files(&context, &locked_call(self.unit, self.locked)?).await {
            Ok(package) => Ok(package),
            Err(error) => self.fetch_files(self.context, self.call).await.or(Err(error)),
        }
    }

    /// Lists the locked package, which the tool of `context` gets from the source of `call`.
    async fn fetch_files(
        &self,
        context: &RunContext<'_>,
        call: &UnresolvedCall,
    ) -> Result<FileList, ModuleInstallError> {
        let resolver = match self.mode {
            ShimCheck::Full => &context.clients(FetchRules::INSTALL)?.modules,
            ShimCheck::SavedPlan => &offline_resolver(context, context.tool),
        };
        let cache = context.writable_cache();
        let finder = ChangeFinder {
            fetcher: &CachedModuleFetcher::for_install(resolver, cache.as_ref()),
            scratch: &ScratchDir::new(&context.temp_dir()),
            modules_dir: &ModulesDir::for_root(self.unit),
            lock: self.lock,
        };

        let package = finder.fetch(call, self.locked).await?;
        Ok(FileList::read(&package, &self.locked.identity)?)
    }

    /// Decides whether the tool may run although fetching the locked package failed with `error`.
    /// It may if the commit has been compared, or if it applies a saved plan.
    fn without_files(
        &self,
        error: ModuleInstallError,
        facts: Option<DownloadEvidence>,
    ) -> Result<(), Diagnostic> {
        if self.mode == ShimCheck::SavedPlan {
            self.context.note(
                "note: the files of the unit's source are not compared, because its package is not in the cache",
            );
            return Ok(());
        }
        if facts.is_some() {
            tracing::warn!(
                "the unit's source has the locked commit, but its files are not compared: {}",
                with_causes(&error)
            );
            return Ok(());
        }
        if let Some(mismatch) = error.mismatch() {
            return Err(self.moved(&mismatch.to_string()));
        }

        let hint = if error.is_offline() {
            hint!("to cache the locked source, run ", Suggestion::Install, " while online")
        } else {
            hint!("if the source has moved, update the unit and run ", Suggestion::lock())
        };
        Err(not_compared(error).hint(hint.for_roots([self.unit.dir.display().to_string()])))
    }

    /// Fails if Terragrunt would not get the locked package now. The cache cannot tell that.
    async fn ask_source(&self, difference: &str) -> Result<DownloadEvidence, Diagnostic> {
        if self.mode == ShimCheck::SavedPlan {
            return Ok(DownloadEvidence::Missing);
        }

        let clients = self.context.clients(FetchRules::INSTALL)?;
        let root = ConfiguredRoot::new(&clients, self.unit.clone());
        let Err(error) = self.check_source(&root).await else {
            return Ok(DownloadEvidence::SourceAgrees);
        };

        let is_mirrored =
            clients.modules.mirror.is_some() && !clients.modules.direct.has_call(&self.call.source);
        let has_asked_origin = self.context.is_online() && !is_mirrored;
        let is_unavailable = matches!(error.kind(), ErrorKind::Remote | ErrorKind::Authentication);
        if error.kind() == ErrorKind::Verification || (has_asked_origin && !is_unavailable) {
            return Err(self.moved(difference).caused_by(&error));
        }

        if self.context.is_online() {
            tracing::warn!("cannot check the unit's source for changes: {}", with_causes(&error));
        }
        Ok(DownloadEvidence::Missing)
    }

    async fn check_source(&self, root: &ConfiguredRoot<'_>) -> Result<(), Diagnostic> {
        let moving = UnpinnedSource::find(root, self.call, &RefsCache::default()).await?;
        if let Some((newest, locked)) = moving.and_then(|moving| moving.difference(self.locked)) {
            let message = format!("the source is now at {newest}, but {locked} is locked");
            return Err(ErrorKind::Verification.error(message));
        }

        let scratch = ScratchDir::new(&self.context.temp_dir());
        Ok(check_current_package(root.module_resolver, &scratch, self.call, self.locked).await?)
    }

    /// Fails if a file differs because it is still that of the package that was locked `earlier`.
    fn reject_earlier_package(
        &self,
        files: &UnitDownloadDiffer<'_>,
        earlier: &VerificationRecord,
        differences: &[FileDifference],
    ) -> Result<(), Diagnostic> {
        // Files that also differ from the earlier package were written later, as by a hook.
        let package = files.downloaded_part(&earlier.package);
        let written = files.compare(&package).map_err(unreadable)?;
        let written: BTreeSet<_> = written.iter().map(|file| &file.name).collect();

        // Terragrunt can keep a file that the locked package has deleted. It then counts as added,
        // and the tool would load it if it is configuration.
        let may_affect_plan = |file: &&FileDifference| {
            file.kind == FileKind::EditableConfiguration
                || (is_package_file(file) && file.kind != FileKind::OtherModule)
        };
        let old =
            differences.iter().filter(|file| !written.contains(&file.name)).filter(may_affect_plan);
        let old = describe(old, &package);
        if old.is_empty() { Ok(()) } else { Err(self.mismatch(&old.to_string()).hint(UPDATE_HINT)) }
    }

    fn report(
        &self,
        differences: &[FileDifference],
        facts: DownloadEvidence,
        expected: &FileList,
    ) -> Result<(), Diagnostic> {
        let [refused, named] = [ChangedFileAction::Stop, ChangedFileAction::Warn].map(|decision| {
            let is_match =
                |file: &&FileDifference| decide(file.kind, file.change, facts) == decision;
            describe(differences.iter().filter(is_match), expected)
        });

        if !refused.is_empty() {
            return Err(self.mismatch(&refused.to_string()).hint(UPDATE_HINT));
        }
        if !named.is_empty() {
            let writer = if self.download.has_other_edits { "a hook or a plan" } else { "a plan" };

            // Without a commit, an edit looks the same as a wrong download (a limit of promise 4).
            let other_cause = if self.is_git_clone() {
                ""
            } else {
                ", or Terragrunt may have downloaded other code"
            };
            tracing::warn!(
                "the unit's source differs from the module lock `{}`: {named}; {writer} may have done this{other_cause}; to get the locked files, {UPDATE_HINT}",
                self.unit.lock_files.modules.current.user_display()
            );
        }

        Ok(())
    }

    fn mismatch(&self, difference: &str) -> Diagnostic {
        ErrorKind::Verification.error(format!(
            "Terragrunt has downloaded another source than `{}` locks: {difference}",
            self.unit.lock_files.modules.current.user_display()
        ))
    }

    /// The error for a source that may have moved since it was locked, with a hint to lock it
    /// again.
    fn moved(&self, difference: &str) -> Diagnostic {
        let relock = relock_command(&self.call.key, self.locked, Some(self.lock));
        self.mismatch(difference).hint(hint!("to accept a newer source, run ").command(relock))
    }
}

/// Whether the package has the file, and the tool does not write it.
fn is_package_file(file: &FileDifference) -> bool {
    file.change != FileChange::Added && file.kind != FileKind::Tool
}

/// Groups `differences` for a message. Files that the tool writes are included only if no other
/// file differs.
fn describe<'d>(
    differences: impl IntoIterator<Item = &'d FileDifference>,
    package: &FileList,
) -> ModuleChanges {
    let (of_tool, others): (Vec<_>, Vec<_>) =
        differences.into_iter().partition(|file| file.kind == FileKind::Tool);

    let mut changes = FileChanges::default();
    for file in if others.is_empty() { of_tool } else { others } {
        let names = match file.change {
            FileChange::Changed => &mut changes.changed,
            FileChange::Removed => &mut changes.removed,
            FileChange::Added => &mut changes.added,
        };
        names.push(file.name.clone());
    }

    ModuleChanges::new(changes, package)
}

fn not_compared(error: impl Into<Diagnostic>) -> Diagnostic {
    error.into().context("cannot compare the unit's source with the module lock")
}

fn unreadable(error: impl Into<Diagnostic>) -> Diagnostic {
    not_compared(error).hint(UPDATE_HINT)
}
