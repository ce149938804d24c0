//! Gathers the facts about the download of a pinned source, and acts on the result.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use provender_configuration::{HookScope, StoredReleases};
use provender_foundation::archive::{FileChanges, FileList};
use provender_foundation::diagnostic::{Diagnostic, Hint, Suggestion, hint, warning, with_causes};
use provender_packages::module::{GitModule, ModuleChanges, ModuleInstallError};
use provender_protocols::git::checked_out_commit;

use crate::tool_call::ShimCheck;
use crate::unit_source::decision::{
    ChangedFileAction, DownloadFacts, DownloadState, FileChange, FileDifference, FileKind,
    FileOrigin,
};
use crate::unit_source::expected::ExpectedSource;
use crate::unit_source::files::UnitDownloadDiffer;
use crate::unit_source::generated::{Doubt, GeneratedFiles};
use crate::unit_source::record::{TOKEN_FILE, VerificationRecord, download_id};
use crate::unit_source::repair::{DEFAULT_DATA_DIR, download_hint, report_leftovers, set_aside};

/// The download of a unit, and the package that it has to be.
pub(super) struct UnitSourceVerifier<'c> {
    expected: &'c ExpectedSource<'c>,
    files: UnitDownloadDiffer<'c>,
    generated: &'c GeneratedFiles<'c>,
    hooks: HookScope,
    /// See [`DownloadFacts::has_earlier_hook`].
    has_earlier_hook: bool,
    occasion: Occasion,
    record: Option<VerificationRecord>,
    /// Whether Terragrunt has made no other download since `record` was written.
    is_same_download: bool,
}

/// When a download is compared.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Occasion {
    Init,
    OtherCommand,
    /// All files are hashed, even if their fingerprint is the recorded one.
    Verify,
}

/// How a download differs from its package.
struct Comparison {
    /// All files of the package.
    package: FileList,
    /// Those that the download should have.
    expected: FileList,
    differences: Vec<FileDifference>,
    facts: DownloadFacts,
    fingerprint: Option<String>,
}

impl Comparison {
    fn select(&self, actions: &[ChangedFileAction]) -> Vec<&FileDifference> {
        self.differences.iter().filter(|file| actions.contains(&file.decide(self.facts))).collect()
    }

    fn describe(&self, actions: &[ChangedFileAction]) -> Option<ModuleChanges> {
        Some(describe(self.select(actions), &self.expected)).filter(|found| !found.is_empty())
    }

    /// Whether the download is known to have been the package, by its commit or an earlier check.
    fn is_confirmed(&self) -> bool {
        self.facts.has_commit || self.facts.state == DownloadState::Accepted
    }
}

const LEFT_OVER: &[ChangedFileAction] =
    &[ChangedFileAction::SetAside, ChangedFileAction::SetAsideAndStop];

impl<'c> UnitSourceVerifier<'c> {
    /// The tool runs in `working_dir`, or else in the module's directory. Blocks the thread.
    pub(super) fn new(
        expected: &'c ExpectedSource<'c>,
        working_dir: Option<&Path>,
        generated: &'c GeneratedFiles<'c>,
        hooks: HookScope,
        has_earlier_hook: bool,
        occasion: Occasion,
    ) -> Self {
        let files = UnitDownloadDiffer::new(expected, working_dir);
        let record = VerificationRecord::read(expected.downloaded);
        let recorded = record.as_ref().and_then(|record| record.download.clone());
        let is_same_download =
            recorded.is_some() && recorded == download_id(expected.downloaded, &files.module_dir);
        Self {
            expected,
            files,
            generated,
            hooks,
            has_earlier_hook,
            occasion,
            record,
            is_same_download,
        }
    }

    /// Compares the download with its package, before the tool runs. Names the edits, and
    /// sets aside what an earlier release has left.
    ///
    /// Fails if the tool must not start.
    pub(super) async fn run(self) -> Result<(), Diagnostic> {
        let context = self.expected.context;
        let Some(comparison) = self.compare().await? else {
            return self.reject_removed_blocks();
        };

        // A release that has moved may have any file, so ask the source once for each download.
        let is_known = comparison.is_confirmed() || comparison.differences.is_empty();
        let all = || describe(&comparison.differences, &comparison.expected).to_string();
        let is_served = if is_known { Ok(true) } else { self.expected.ask_source(&all()).await };
        let checked =
            is_served.and_then(|answer| self.reject_other_source(&comparison).map(|()| answer));
        let is_served = checked.inspect_err(|_error| self.record_refusal(&comparison))?;

        let leftovers = Box::pin(self.set_aside(&comparison)).await?;
        self.generated.forget_removed()?;

        // If only a hook's existence excuses a file, the next run has to ask the source again.
        if is_served || !comparison.differences.iter().any(FileDifference::is_package_file) {
            self.write_record(&comparison);
        }

        if let Some((backup, files)) = leftovers {
            let may_need = !comparison.select(&[ChangedFileAction::SetAsideAndStop]).is_empty();
            report_leftovers(context, &backup, &files.to_string(), may_need)?;
        }

        // A hook edits in every run, and its owner knows that.
        match self.describe_edits(&comparison) {
            Some(text) if self.hooks == HookScope::None => tracing::warn!("{text}"),
            Some(text) => context.note(&format!("note: {text}")),
            None => {}
        }
        self.warn_about_unexplained_files(&comparison);
        Ok(())
    }

    /// Changes nothing. Unlike [`Self::run`], it also fails for a changed data file in a unit without
    /// hooks.
    pub(super) async fn verify(self) -> Result<(), Diagnostic> {
        let Some(mut comparison) = self.compare().await? else { return Ok(()) };

        // The user may have edited the unit's own files since Terragrunt copied them.
        comparison.differences.retain(|file| !self.files.is_in_unit(&file.name));
        self.reject_other_source(&comparison)?;

        // Only the source can tell whether these files belong to a release that has moved.
        let unclear = comparison.describe(&[ChangedFileAction::NameEdit, ChangedFileAction::Warn]);
        if !comparison.is_confirmed()
            && let Some(unclear) = unclear
        {
            self.expected.ask_source(&unclear.to_string()).await?;
        }

        if self.hooks == HookScope::None
            && let Some(edits) = comparison.describe(&[ChangedFileAction::NameEdit])
        {
            return Err(self.expected.mismatch(&edits.to_string()).hint(self.hint(&[])));
        }
        if let Some(leftovers) = comparison.describe(LEFT_OVER) {
            let hint =
                "run `provender exec -- terragrunt init` in the unit, which sets these files aside";
            return Err(self.expected.mismatch(&leftovers.to_string()).hint(hint));
        }

        if let Some(text) = self.describe_edits(&comparison) {
            tracing::warn!("{text}");
        }
        self.warn_about_unexplained_files(&comparison);
        Ok(())
    }

    /// Finds the differing files and their origins. `None` if the package is not available, and the
    /// download may do without the comparison.
    async fn compare(&self) -> Result<Option<Comparison>, Diagnostic> {
        let has_commit = self.check_commit().await?;
        let package = match self.package_files().await {
            Ok(package) => package,
            Err(error) => return self.without_files(error, has_commit).map(|()| None),
        };

        let expected = package.below(&self.files.downloaded_part());
        let fingerprint = self.files.fingerprint(&expected);
        let is_untouched = fingerprint.is_some()
            && self.current_record().is_some_and(|record| record.fingerprint == fingerprint);

        let mut differences = if is_untouched && self.occasion != Occasion::Verify {
            self.files.find_added(&expected)
        } else {
            let compared = self.files.compare(&expected);
            compared.map_err(|error| not_compared(error).hint(self.hint(&[])))?
        };

        let mut state = self.state();
        self.trace_to_record(&mut differences);
        self.trace_to_blocks(&mut differences);

        // The store knows an added file, but not one of another release that a hook has then edited.
        if state != DownloadState::Accepted
            && self.trace_to_store(&mut differences, &expected)
            && !self.is_same_download
            && !differences.iter().any(FileDifference::is_package_file)
        {
            state = DownloadState::Traceable;
        }

        let hooks = self.hooks;
        let is_after_hooks = hooks >= HookScope::Init
            || (hooks != HookScope::None
                && (self.occasion != Occasion::Init || (self.record.is_none() && self.has_run())));
        let facts = DownloadFacts {
            state,
            has_commit,
            hooks,
            is_after_hooks,
            has_earlier_hook: self.has_earlier_hook,
            has_copying_hook: self.expected.download.has_copying_hook,
            has_variable_path: self.expected.download.has_variable_path,
        };
        Ok(Some(Comparison { package, expected, differences, facts, fingerprint }))
    }

    /// Whether the download is a git clone at the right commit. One from the store of Terragrunt 1.1
    /// has no commit.
    ///
    /// Fails if it is at another one.
    async fn check_commit(&self) -> Result<bool, Diagnostic> {
        // The two registries may have the same files in different repositories.
        if self.expected.counterpart().is_some() {
            return Ok(false);
        }

        let identity = self.expected.pin.identity();
        let (Some(pinned), Some(commit)) = (identity.commit(), checked_out_commit(self.files.dir))
        else {
            return Ok(false);
        };
        if commit != *pinned {
            // The hint depends on whether the source has moved, or the download is old.
            let difference = format!("it has commit {commit}, but {pinned} is locked");
            self.expected.ask_source(&difference).await?;
            return Err(self.expected.moved(&difference).hint_first(self.hint(&[])));
        }

        // Trust `.git` only for a git source. An archive from a registry could contain a forged
        // `.git`.
        Ok(GitModule::from_call(self.expected.call).is_some())
    }

    /// Lists the package from the record or the download, or else from the cache or the source.
    async fn package_files(&self) -> Result<FileList, ModuleInstallError> {
        let locked = self.expected.pin.locked();
        let recorded = self.current_record().and_then(VerificationRecord::files);
        let recorded = recorded.filter(|list| locked.is_none_or(|own| list.matches(&own.hash.all)));

        let identity = self.expected.pin.identity();
        match recorded.or_else(|| self.files.read_package()) {
            Some(package) => Ok(package),
            None => Ok(self.expected.read_package(|dir| FileList::read(dir, &identity)).await??),
        }
    }

    /// Decides whether the tool may run although fetching the package failed with `error`. It may if
    /// the commit has been compared, or if it applies a saved plan.
    fn without_files(&self, error: ModuleInstallError, has_commit: bool) -> Result<(), Diagnostic> {
        let ExpectedSource { context, unit, mode, .. } = *self.expected;

        // A saved plan has its own copy of the configuration, and its check makes no request.
        if mode == ShimCheck::SavedPlan {
            context.note(
                "note: the files of the unit's source are not compared, because its package is not in the cache",
            );
            return Ok(());
        }

        // The commit already shows that the download is the pinned revision.
        if has_commit {
            tracing::warn!(
                "the unit's source has the locked commit, but its files are not compared: {}",
                with_causes(&error)
            );
            return Ok(());
        }

        // Nothing shows that the download is the locked package, so the tool must not run
        // (promise 4).
        if let Some(mismatch) = error.mismatch() {
            return Err(self.expected.moved(&mismatch.to_string()));
        }

        let hint = if error.is_offline() {
            hint!("to cache the locked source, run ", Suggestion::Install, " while online")
        } else {
            hint!("if the source has moved, update the unit and run ", Suggestion::lock())
        };
        Err(not_compared(error).hint(hint.for_roots([unit.dir.display().to_string()])))
    }

    /// The record, if it is about the package that is expected now.
    fn current_record(&self) -> Option<&VerificationRecord> {
        self.record.as_ref().filter(|record| record.key == self.expected.pin.key())
    }

    /// What the record says about the download.
    fn state(&self) -> DownloadState {
        let key = self.expected.pin.key();
        let is_new = match &self.record {
            None => !self.has_run(),
            Some(_) if !self.is_same_download => true,
            // A download that was refused may be the package that is locked now.
            Some(VerificationRecord { refused_key: Some(refused), .. }) => *refused != key,
            Some(record) if record.key == key => return DownloadState::Accepted,
            Some(_) => false,
        };

        // No shim has seen a download that is new to `verify`.
        let is_traceable = is_new && self.occasion != Occasion::Verify;
        if is_traceable { DownloadState::Traceable } else { DownloadState::Untraceable }
    }

    /// Whether the tool has run in the download.
    fn has_run(&self) -> bool {
        let UnitDownloadDiffer { dir, module_dir, data_dir, .. } = &self.files;
        module_dir.join(DEFAULT_DATA_DIR).exists()
            || (data_dir.starts_with(dir) && data_dir.exists())
    }

    /// Marks the files that are known from the last check.
    fn trace_to_record(&self, differences: &mut [FileDifference]) {
        let (Some(record), [_, ..]) = (&self.record, &*differences) else { return };
        let is_current = self.current_record().is_some();

        let earlier = (!is_current).then(|| record.files()).flatten();
        let earlier = earlier.map(|package| package.below(&self.files.downloaded_part()));
        let names: BTreeSet<_> = earlier.iter().flat_map(FileList::names).collect();
        let others = earlier.and_then(|package| self.files.compare(&package).ok());
        let others: BTreeSet<_> = others.into_iter().flatten().map(|file| file.name).collect();

        for file in differences.iter_mut().filter(|file| file.kind != FileKind::Tool) {
            // A new download overwrites the edits of the package's files.
            let is_added = file.change == FileChange::Added;
            let recorded = (is_current || is_added).then(|| record.edits.get(&file.name)).flatten();

            if names.contains(&file.name) && !others.contains(&file.name) {
                file.origin = FileOrigin::EarlierPackage;
            } else if names.contains(&file.name) && is_added {
                file.origin = FileOrigin::EarlierName;
            } else if recorded.is_some_and(|digest| *digest == self.files.digest(&file.name)) {
                file.origin = FileOrigin::Edit;
            }
        }
    }

    /// Marks the files of earlier `generate` blocks.
    fn trace_to_blocks(&self, differences: &mut [FileDifference]) {
        for file in differences.iter_mut().filter(|file| file.origin != FileOrigin::EarlierPackage)
        {
            if self.generated.removed().any(|name| name == file.name) {
                file.origin = FileOrigin::RemovedBlock;
            } else if self.generated.is_kept(&file.name, || self.files.digest(&file.name)) {
                file.origin = FileOrigin::UnreadBlock;
            }
        }
    }

    /// Marks the files of other releases in Terragrunt's store, which may supply a tag that has moved.
    /// Returns whether the store knows the source, and was needed.
    fn trace_to_store(&self, differences: &mut [FileDifference], expected: &FileList) -> bool {
        let mut unknown: Vec<_> = differences.iter_mut().collect();
        unknown.retain(|file| file.origin == FileOrigin::Unknown && file.kind != FileKind::Tool);
        if unknown.is_empty() {
            return false;
        }

        let store =
            StoredReleases::read(&expected.names().collect(), self.expected.context.environment);
        for file in unknown {
            let is_stored = match file.change {
                FileChange::Removed => store.has_release_without(self.files.dir, &file.name),
                FileChange::Changed | FileChange::Added => {
                    store.has_file(self.files.dir, &file.name)
                }
            };
            if is_stored {
                file.origin = FileOrigin::Store;
            }
        }
        !store.is_empty()
    }

    fn reject_other_source(&self, comparison: &Comparison) -> Result<(), Diagnostic> {
        if let Some(refused) = comparison.describe(&[ChangedFileAction::Stop]) {
            let hint = self.hint(&comparison.select(&[ChangedFileAction::Stop]));
            return Err(self.expected.mismatch(&refused.to_string()).hint(hint));
        }

        if comparison.select(&[ChangedFileAction::StopForHook]).is_empty() {
            return Ok(());
        }
        Err(self.stop_for_blocks(comparison, Doubt::Hook))
    }

    /// Fails if a removed block has left a file, since without the package, its original is unknown. A
    /// saved plan has its own copy of the configuration.
    fn reject_removed_blocks(&self) -> Result<(), Diagnostic> {
        let names: Vec<_> = self.generated.removed().collect();
        if names.is_empty() || self.expected.mode == ShimCheck::SavedPlan {
            return Ok(());
        }
        Err(self.generated.stop(&names, Doubt::Original, self.files_to_delete(&[])))
    }

    /// The error for the files of removed blocks. Its hint also deletes those of an earlier release.
    fn stop_for_blocks(&self, comparison: &Comparison, doubt: Doubt) -> Diagnostic {
        let of_blocks = comparison.differences.iter().filter(|file| file.is_of_removed_block());
        let names: Vec<_> = of_blocks.map(|file| file.name.as_str()).collect();
        self.generated.stop(&names, doubt, self.files_to_delete(&comparison.select(LEFT_OVER)))
    }

    /// Moves the files of an earlier release or block away. Returns their new directory, and them.
    async fn set_aside(
        &self,
        comparison: &Comparison,
    ) -> Result<Option<(PathBuf, ModuleChanges)>, Diagnostic> {
        let Some(leftovers) = comparison.describe(LEFT_OVER) else { return Ok(None) };

        let files = comparison.select(LEFT_OVER);
        let part = self.files.downloaded_part();
        let repair = |package: &Path| {
            let files = files.iter().map(|FileDifference { name, change, .. }| {
                let original = package.join(&part).join(name);
                (name.as_str(), (*change != FileChange::Added).then_some(original))
            });
            set_aside(self.files.dir, &self.files.module_dir, files.collect())
        };

        let backup = if files.iter().any(|file| file.is_package_file()) {
            let repaired = self.expected.read_package(repair).await;
            repaired.map_err(|error| {
                tracing::info!("cannot read the unit's source: {}", with_causes(&error));
                self.record_refusal(comparison);
                self.stop_for_blocks(comparison, Doubt::Original)
            })??
        } else {
            repair(Path::new(""))?
        };
        Ok(Some((backup, leftovers)))
    }

    fn describe_edits(&self, comparison: &Comparison) -> Option<String> {
        let edits = comparison.describe(&[ChangedFileAction::NameEdit])?;
        let writer = if self.hooks == HookScope::None { "a plan" } else { "a hook or a plan" };

        let subject = self.expected.subject();
        Some(format!(
            "the unit's source differs from {subject}: {edits}; {writer} has done this after the download"
        ))
    }

    fn warn_about_unexplained_files(&self, comparison: &Comparison) {
        if let Some(named) = comparison.describe(&[ChangedFileAction::Warn]) {
            let subject = self.expected.subject();
            warning!("the unit's source differs from {subject}: {named}; this may have come with the download")
                .hint(self.hint(&[]))
                .warn();
        }
    }

    /// Keeps a wrong download from passing as edited, once its source is right again. Without any record,
    /// the download that the hint leads to would not count as a new one.
    fn record_refusal(&self, comparison: &Comparison) {
        if !comparison.is_confirmed() || self.record.is_none() {
            let record = self.record.clone().unwrap_or_default();
            let record =
                VerificationRecord { refused_key: Some(self.expected.pin.key()), ..record };
            record.write(self.expected.downloaded, &self.files.module_dir);
        }
    }

    fn write_record(&self, comparison: &Comparison) {
        // Added data is never hashed, because a plan may write huge files.
        let mut edits = BTreeMap::new();
        for file in comparison.select(&[ChangedFileAction::Pass, ChangedFileAction::NameEdit]) {
            if file.is_package_file()
                || matches!(file.kind, FileKind::Configuration | FileKind::Input)
            {
                edits.insert(file.name.clone(), self.files.digest(&file.name));
            }
        }

        let is_intact = !comparison.differences.iter().any(FileDifference::is_package_file);
        let record = VerificationRecord {
            key: self.expected.pin.key(),
            package: comparison.package.to_json(),
            download: self.record.as_ref().and_then(|record| record.download.clone()),
            refused_key: None,
            fingerprint: if is_intact { comparison.fingerprint.clone() } else { None },
            edits,
            generated: BTreeMap::new(),
        };
        if !self.is_same_download || self.record.as_ref() != Some(&record) {
            record.write(self.expected.downloaded, &self.files.module_dir);
        }
    }

    /// How to get a download without the `refused` differences.
    fn hint(&self, refused: &[&FileDifference]) -> Hint {
        download_hint(self.expected.downloaded, &self.files_to_delete(refused))
    }

    /// Those of the `refused` files that a new download would not replace, and the one that identifies
    /// this download.
    fn files_to_delete(&self, refused: &[&FileDifference]) -> Vec<PathBuf> {
        let added = refused.iter().filter(|file| file.change == FileChange::Added);
        let paths = added.map(|file| self.files.dir.join(&file.name));
        paths.chain([self.files.module_dir.join(TOKEN_FILE)]).collect()
    }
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
