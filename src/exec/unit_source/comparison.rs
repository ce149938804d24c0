//! Gathers the facts about the download of a pinned source, and acts on the result.

use std::collections::{BTreeMap, BTreeSet};

use provender_configuration::HookScope;
use provender_foundation::archive::{FileChanges, FileList};
use provender_foundation::diagnostic::{
    Diagnostic, Hint, Suggestion, UserDisplay, hint, warning, with_causes,
};
use provender_foundation::fs::ConfinedPath;
use provender_packages::module::{GitModule, ModuleChanges, ModuleInstallError};
use provender_protocols::git::checked_out_commit;

use crate::tool_call::ShimCheck;
use crate::unit_source::decision::{ChangedFileAction, FileChange, FileDifference, FileKind};
use crate::unit_source::expected::ExpectedSource;
use crate::unit_source::files::UnitDownloadDiffer;
use crate::unit_source::origin::{FileOrigin, VerificationRecord};
use crate::unit_source::repair::{download_hint, set_aside};

/// The download of a unit, and the package that it has to be.
pub(super) struct UnitSourceVerifier<'c> {
    expected: &'c ExpectedSource<'c>,
    files: UnitDownloadDiffer<'c>,
    hooks: HookScope,
    record: Option<VerificationRecord>,
}

/// How a download differs from its package.
struct Comparison {
    /// All files of the package.
    package: FileList,
    /// Those that the download should have.
    expected: FileList,
    differences: Vec<FileDifference>,
    /// Whether the download is known to be that package, by its commit or an earlier check. After
    /// the source was asked, whether that serves it.
    is_confirmed: bool,
    fingerprint: Option<String>,
}

impl<'c> UnitSourceVerifier<'c> {
    /// Blocks the thread.
    pub(super) fn new(expected: &'c ExpectedSource<'c>, files: UnitDownloadDiffer<'c>) -> Self {
        let record = VerificationRecord::read(expected.downloaded);
        Self { expected, files, hooks: expected.download.hooks, record }
    }

    /// Compares the download with its package, before the tool runs. Names the edits, and
    /// sets aside what an earlier release has left.
    ///
    /// Fails if the tool must not start.
    pub(super) async fn run(self) -> Result<(), Diagnostic> {
        let context = self.expected.context;
        let Some(mut comparison) = self.compare(FileHashing::IfTouched).await? else {
            return Ok(());
        };

        // Dates can be lost or forged, so ask the source once for each download that differs.
        let is_usual =
            |file: &FileDifference| file.kind == FileKind::Tool && file.origin == FileOrigin::Later;
        if !comparison.is_confirmed {
            let all = describe(&comparison.differences, &comparison.expected).to_string();
            comparison.is_confirmed = comparison.differences.iter().all(is_usual)
                || self.expected.ask_source(&all, self.files.clock).await?;
        }
        self.reject_other_source(&comparison)?;

        let leftovers = self.select(&comparison, ChangedFileAction::SetAside);
        if !leftovers.is_empty() {
            let names = leftovers.iter().map(|file| file.name.as_str());
            let backup = set_aside(self.files.dir, &self.files.module_dir, names)?;
            context.note(&format!(
                "note: the download had files that the unit's source lacks, which are now in `{}`: {}",
                backup.user_display(),
                describe(leftovers, &comparison.expected)
            ));
        }

        // A hook edits in every run, and its owner knows that.
        match self.describe_edits(&comparison) {
            Some(text) if self.hooks == HookScope::None => tracing::warn!("{text}"),
            Some(text) => context.note(&format!("note: {text}")),
            None => {}
        }
        self.warn_about_unexplained_files(&comparison);

        self.write_record(&comparison);
        Ok(())
    }

    /// Hashes all files, and changes nothing. Unlike [`Self::run`], it also fails for a changed data
    /// file in a unit without hooks.
    pub(super) async fn verify(self) -> Result<(), Diagnostic> {
        let Some(mut comparison) = self.compare(FileHashing::Always).await? else {
            return Ok(());
        };

        // The user may have edited the unit's own files since Terragrunt copied them.
        comparison.differences.retain(|file| !self.files.is_in_unit(&file.name));
        let is_checked = std::mem::replace(&mut comparison.is_confirmed, true);
        self.reject_other_source(&comparison)?;

        // Only the source can tell whether these files belong to a release that has moved.
        let mut unclear = self.select(&comparison, ChangedFileAction::NameEdit);
        unclear.retain(|file| file.origin != FileOrigin::Later);
        unclear.extend(self.select(&comparison, ChangedFileAction::Warn));
        if !is_checked && !unclear.is_empty() {
            let unclear = describe(unclear, &comparison.expected).to_string();
            self.expected.ask_source(&unclear, self.files.clock).await?;
        }

        let mismatch =
            |found| self.expected.mismatch(&describe(found, &comparison.expected).to_string());
        let edits = self.select(&comparison, ChangedFileAction::NameEdit);
        if !edits.is_empty() && self.hooks == HookScope::None {
            return Err(mismatch(edits).hint(self.hint()));
        }

        let leftovers = self.select(&comparison, ChangedFileAction::SetAside);
        if !leftovers.is_empty() {
            let hint =
                "run `provender exec -- terragrunt init` in the unit, which sets these files aside";
            return Err(mismatch(leftovers).hint(hint));
        }

        if let Some(text) = self.describe_edits(&comparison) {
            tracing::warn!("{text}");
        }
        self.warn_about_unexplained_files(&comparison);
        Ok(())
    }

    /// Finds the differing files and their origins. `None` if the package is not available, and the
    /// download may do without the comparison.
    async fn compare(&self, hashing: FileHashing) -> Result<Option<Comparison>, Diagnostic> {
        let has_commit = self.check_commit().await?;
        let package = match self.package_files().await {
            Ok(package) => package,
            Err(error) => return self.without_files(error, has_commit).map(|()| None),
        };

        let expected = self.files.downloaded_part(&package);
        let fingerprint = self.files.fingerprint(&expected);
        let is_untouched = fingerprint.is_some()
            && self.current_record().is_some_and(|record| record.fingerprint == fingerprint);

        let mut differences = if is_untouched && hashing == FileHashing::IfTouched {
            self.files.find_added(&expected)
        } else {
            self.files.compare(&expected).map_err(|error| not_compared(error).hint(self.hint()))?
        };

        let is_confirmed = has_commit || self.was_accepted();
        self.correct_origins(&mut differences, is_confirmed);
        self.distrust_lost_dates(&mut differences, &expected);
        Ok(Some(Comparison { package, expected, differences, is_confirmed, fingerprint }))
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
            self.expected.ask_source(&difference, self.files.clock).await?;
            return Err(self.expected.moved(&difference).hint_first(self.hint()));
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

        match recorded.or_else(|| self.files.read_package()) {
            Some(package) => Ok(package),
            None => self.expected.fetch_files().await,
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

    /// Whether Terragrunt has made no other download since `record` was written.
    fn is_same_download(&self, record: &VerificationRecord) -> bool {
        // A saved plan often arrives together with its download, in an archive that keeps no dates.
        let is_restored =
            self.expected.mode == ShimCheck::SavedPlan && !self.files.clock.is_new_download();

        record.downloaded.is_some_and(|time| {
            is_restored || self.files.clock.marker.is_some_and(|marker| marker.modified == time)
        })
    }

    /// Whether an earlier check has found this download to be the expected package.
    fn was_accepted(&self) -> bool {
        self.current_record().is_some_and(|record| self.is_same_download(record))
    }

    /// Replaces what the times of the files suggest with what is known about them.
    fn correct_origins(&self, differences: &mut [FileDifference], is_confirmed: bool) {
        let as_before = self.find_files_of_earlier_package(differences);

        for file in differences.iter_mut().filter(|file| file.kind != FileKind::Tool) {
            // Once its hook is gone, a configuration file is as stale as that of another release.
            let may_be_edit = self.hooks != HookScope::None || file.kind != FileKind::Configuration;
            let recorded = self.record.as_ref().and_then(|record| record.edits.get(&file.name));
            let is_recorded_edit = may_be_edit
                && recorded.is_some_and(|digest| *digest == self.files.digest(&file.name));

            // The data of all releases that were checked here is known, so a plan wrote any other.
            let is_output = self.record.is_some()
                && (file.kind, file.change) == (FileKind::Data, FileChange::Added)
                && file.origin != FileOrigin::OtherRelease;

            if !is_recorded_edit
                && as_before.contains(&file.name)
                && !self.files.is_new_edit(&file.name)
            {
                file.origin = FileOrigin::OtherRelease;
            } else if is_recorded_edit || is_output || (is_confirmed && file.is_package_file()) {
                file.origin = FileOrigin::Later;
            }
        }
    }

    /// A copy without `-p` dates the files of a download in any order. Then an added file may as well
    /// be one that the release has deleted, unless an earlier check or this run shows otherwise.
    fn distrust_lost_dates(&self, differences: &mut [FileDifference], expected: &FileList) {
        if self.record.is_some() || self.files.clock.is_new_download() {
            return;
        }

        // Files that are still those of the package have no other reason to be newer than it.
        let is_intact = |name: &String| !differences.iter().any(|file| file.name == *name);
        if !expected.names().filter(is_intact).any(|name| self.files.is_old_edit(&name)) {
            return;
        }

        for file in differences.iter_mut().filter(|file| file.change == FileChange::Added) {
            let is_loaded = matches!(file.kind, FileKind::Configuration | FileKind::Input);
            if is_loaded && file.origin == FileOrigin::Later && !self.files.is_new_edit(&file.name)
            {
                file.origin = FileOrigin::Tie;
            }
        }
    }

    /// The names of those `differences` that are as in the package which was expected here before.
    fn find_files_of_earlier_package(&self, differences: &[FileDifference]) -> BTreeSet<String> {
        if differences.is_empty() || self.current_record().is_some() {
            return BTreeSet::new();
        }

        let earlier = self.record.as_ref().and_then(|record| {
            let package = self.files.downloaded_part(&record.files()?);
            Some((self.files.compare(&package).ok()?, self.is_same_download(record)))
        });
        let Some((others, is_same_download)) = earlier else { return BTreeSet::new() };

        // After a new download, a hook may have removed a file that only the new package has.
        let others: BTreeSet<_> = others.iter().map(|file| &file.name).collect();
        let is_as_before = |file: &&FileDifference| {
            !others.contains(&file.name) && (file.change != FileChange::Removed || is_same_download)
        };
        differences.iter().filter(is_as_before).map(|file| file.name.clone()).collect()
    }

    fn select<'d>(
        &self,
        comparison: &'d Comparison,
        action: ChangedFileAction,
    ) -> Vec<&'d FileDifference> {
        let is_match =
            |file: &&FileDifference| file.decide(self.hooks, comparison.is_confirmed) == action;
        comparison.differences.iter().filter(is_match).collect()
    }

    fn reject_other_source(&self, comparison: &Comparison) -> Result<(), Diagnostic> {
        let refused = self.select(comparison, ChangedFileAction::Stop);
        if refused.is_empty() {
            return Ok(());
        }

        let refused = describe(refused, &comparison.expected);
        Err(self.expected.mismatch(&refused.to_string()).hint(self.hint()))
    }

    fn describe_edits(&self, comparison: &Comparison) -> Option<String> {
        let edits =
            describe(self.select(comparison, ChangedFileAction::NameEdit), &comparison.expected);
        let writer = if self.hooks == HookScope::None { "a plan" } else { "a hook or a plan" };

        (!edits.is_empty()).then(|| {
            let subject = self.expected.subject();
            format!("the unit's source differs from {subject}: {edits}; {writer} has done this after the download")
        })
    }

    fn warn_about_unexplained_files(&self, comparison: &Comparison) {
        let named =
            describe(self.select(comparison, ChangedFileAction::Warn), &comparison.expected);
        if !named.is_empty() {
            let subject = self.expected.subject();
            warning!("the unit's source differs from {subject}: {named}; this may have come with the download")
                .hint(self.hint())
                .warn();
        }
    }

    fn write_record(&self, comparison: &Comparison) {
        let Comparison { differences, is_confirmed, .. } = comparison;

        // Added data is never hashed, because a plan may write huge files.
        let mut edits = BTreeMap::new();
        for file in differences.iter().filter(|file| file.is_edit(self.hooks)) {
            let is_loaded = matches!(
                file.kind,
                FileKind::Configuration | FileKind::Input | FileKind::Generated
            );
            if is_loaded || file.is_package_file() {
                edits.insert(file.name.clone(), self.files.digest(&file.name));
            }
        }

        // If only a hook's existence excuses a file, the next run has to ask the source again.
        let is_assumed = |file: &FileDifference| {
            edits.contains_key(&file.name) && file.origin != FileOrigin::Later
        };
        if !is_confirmed && differences.iter().any(is_assumed) {
            return;
        }

        let is_intact = !differences.iter().any(FileDifference::is_package_file);
        let record = VerificationRecord {
            key: self.expected.pin.key(),
            package: comparison.package.to_json(),
            downloaded: self.files.clock.marker.map(|marker| marker.modified),
            fingerprint: if is_intact { comparison.fingerprint.clone() } else { None },
            edits,
        };
        if self.record.as_ref() != Some(&record) {
            record.write(self.expected.downloaded);
        }
    }

    fn hint(&self) -> Hint {
        download_hint(Some(self.expected.downloaded), &ConfinedPath::new(&self.files.data_dir))
    }
}

/// Whether the files of a download are hashed although their fingerprint is the recorded one.
#[derive(Clone, Copy, PartialEq, Eq)]
enum FileHashing {
    Always,
    IfTouched,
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
