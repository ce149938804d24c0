//! `diff`: the packages that differ between the lock files of two revisions.
//!
//! `snapshot` lists and reads the files of a commit or of the working tree. `unlocked` finds the root
//! modules whose modules no lock file shows, and `pins` the versions of pinned commits. `calls` reads
//! the root modules of the checkout, and `root` finds the changed calls of each, with `edits` where the
//! lock files do not tell. `moved` gets the releases of these calls, to find what they break.

mod calls;
mod edits;
mod moved;
mod pins;
mod root;
mod snapshot;
mod unlocked;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Serialize, Serializer};

use provender_configuration::lockfile::{
    LOCK_FILE_NAME, MODULE_LOCK_NAME, ModuleLock, NonCanonicalConstraints, ProviderLocks,
    max_lock_file_bytes,
};
use provender_foundation::address::{Tool, clean_path};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, hint, shell};
use provender_foundation::fs::{self, ReadRoot};
use provender_foundation::hash::CommitId;
use provender_foundation::hcl::HclFileError;
use provender_foundation::task::{boxed, parallel_map, share_large_stack};
use provender_foundation::text;
use provender_packages::context::RunContext;
use provender_protocols::git::History;
use provender_settings::find_repository_root;

use crate::changes::{
    ChangeKind, ChangedEntries, ContentChange, DeletedLocks, DependencyRelease, LockStates,
    VersionChange, VersionChanges, changed_entries, compare_modules, compare_providers,
};
use crate::diff::calls::CallSearch;
use crate::diff::pins::add_pinned_versions;
use crate::diff::snapshot::{FileBytes, Repository, Snapshot, is_unchanged, name_in};
use crate::diff::unlocked::UnlockedSearch;
use crate::impact::{FindingRow, Findings, Impacts, NotCompared};

/// What differs between the lock files of two revisions. Root modules are named by their paths from
/// `--chdir`.
#[derive(Debug, Serialize, JsonSchema)]
pub struct DiffReport {
    /// `None` in a repository without commits.
    #[schemars(with = "Option<String>")]
    old_commit: Option<CommitId>,
    /// `None` for the working tree.
    #[schemars(with = "Option<String>")]
    new_commit: Option<CommitId>,
    #[schemars(with = "Vec<ChangeRow<'static>>")]
    pub changes: DiffChanges,
    /// The root modules of the new revision that have remote modules, but no module lock.
    pub without_module_lock: Vec<String>,
    /// The root modules without a module lock whose sources are unknown.
    pub unknown_sources: Vec<String>,
    /// The changed calls that were not compared, or only in part, for each package and reason.
    #[serde(skip_serializing_if = "NotCompared::is_empty")]
    pub not_compared: NotCompared,
    /// The root modules of `not_compared`.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub calls_not_compared: BTreeSet<String>,
    /// The errors of the lock files that cannot be compared.
    #[serde(skip)]
    pub failures: Vec<Diagnostic>,
}

/// The changed packages, and what the new versions of modules break in the checkout.
#[derive(Debug)]
pub struct DiffChanges {
    pub versions: VersionChanges,
    pub findings: Findings,
}

#[derive(Serialize, JsonSchema)]
struct ChangeRow<'r> {
    address: String,
    change: ChangeKind,
    #[schemars(with = "Option<String>")]
    old: Option<&'r DependencyRelease>,
    #[schemars(with = "Option<String>")]
    new: Option<&'r DependencyRelease>,
    /// The numbers of hashes that a provider has lost and gained, or the field of a module with
    /// both values.
    content: Option<&'r ContentChange>,
    roots: &'r BTreeSet<String>,
    /// What the new version of a module breaks in your own calls.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    findings: Vec<FindingRow<'r>>,
}

impl Serialize for DiffChanges {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let changes = self.versions.for_review().into_iter();
        serializer.collect_seq(changes.map(|(change, details)| ChangeRow {
            address: change.package.address(),
            change: change.kind(),
            old: change.old.as_ref(),
            new: change.new.as_ref(),
            content: change.content.as_ref(),
            roots: &details.roots,
            findings: FindingRow::for_change(&self.findings, change),
        }))
    }
}

/// Compares the lock files in and below `--chdir`. The `old` revision defaults to `HEAD`, and the
/// `new` one to the working tree. As for `git diff`, `old` may also be a range.
///
/// Fails if there is no repository, a revision is unknown, or git fails. A lock file that cannot be
/// read is a failure in the report.
#[boxed(?Send)]
pub async fn diff(
    context: &RunContext<'_>,
    old: Option<&str>,
    new: Option<&str>,
) -> Result<DiffReport, Diagnostic> {
    let (repository, scope) = open_repository(context).await?;
    let [old_commit, new_commit] =
        resolve_revisions(context, &repository.history, old, new).await?;

    let (old, new) = tokio::try_join!(
        async {
            match &old_commit {
                Some(commit) => repository.commit(commit).await,
                None => Ok(Snapshot::default()),
            }
        },
        async {
            match &new_commit {
                Some(commit) => repository.commit(commit).await,
                None => repository.working_tree(&scope).await,
            }
        },
    )?;

    let is_checked_out =
        new_commit.is_none() || new_commit == repository.history.resolve("HEAD").await?;
    let top = repository.root.dir();
    let search = UnlockedSearch { context, top, scope: &scope, old: &old, new: &new };
    let unlocked = Box::pin(search.run(is_checked_out)).await;

    // A root module that has lost its module lock may still call those modules.
    let unseen: BTreeSet<_> =
        unlocked.lock_dirs.iter().filter_map(|dir| name_in(&scope, dir)).collect();
    let (mut files, module_locks) = tokio::try_join!(
        changed_lock_files(&repository, [&old, &new], &scope, LOCK_FILE_NAME),
        changed_lock_files(&repository, [&old, &new], &scope, MODULE_LOCK_NAME),
    )?;
    files.extend(module_locks.into_iter().filter(|file| !unseen.contains(file.root)));

    let commits = [old_commit.as_ref(), new_commit.as_ref()];
    let FileChanges { changes, entries, failures } = compare_files(context, &files, commits);
    let versions = add_pinned_versions(&repository, [&old, &new], changes).await?;

    let calls = CallSearch {
        search: &search,
        repository: &repository,
        found: &unlocked.roots,
        is_checked_out,
        entries: &entries,
        versions: &versions,
    };
    let Impacts { findings, not_compared } = Box::pin(calls.run()).await?;

    Ok(DiffReport {
        old_commit,
        new_commit,
        changes: DiffChanges { versions, findings },
        calls_not_compared: not_compared.0.values().flat_map(|calls| calls.roots.clone()).collect(),
        not_compared,
        without_module_lock: Vec::from_iter(unlocked.remote),
        unknown_sources: Vec::from_iter(unlocked.unknown),
        failures,
    })
}

/// The repository around `--chdir`, and the path of that directory in it.
async fn open_repository(context: &RunContext<'_>) -> Result<(Repository, String), Diagnostic> {
    let found = find_repository_root(&context.dir, None).zip(fs::canonicalize(&context.dir).ok());
    let Some((root, dir)) = found else {
        return Err(ErrorKind::Usage
            .error("`diff` compares revisions, but this directory is not in a git repository")
            .hint("run it in a checkout, or name one with `--chdir DIR`"));
    };

    let scope = clean_path(&fs::to_slash_string(dir.strip_prefix(&root).unwrap_or(&dir)));
    let history = context.local_git().open_history(&root).await?;
    Ok((Repository { history, root: ReadRoot::new(&root) }, scope))
}

/// The old commit, unless the repository has none yet, and the new one, unless that side is the
/// working tree.
async fn resolve_revisions(
    context: &RunContext<'_>,
    history: &History,
    old: Option<&str>,
    new: Option<&str>,
) -> Result<[Option<CommitId>; 2], Diagnostic> {
    let resolve = async |revision: &str| -> Result<CommitId, Diagnostic> {
        history.resolve(revision).await?.ok_or_else(|| unknown_revision_error(context, revision))
    };
    // Either end of a range may be left out.
    let resolve_end = async |end: &str| resolve(if end.is_empty() { "HEAD" } else { end }).await;

    let Some(old) = old else { return Ok([history.resolve("HEAD").await?, None]) };
    if let Some(new) = new {
        return Ok([Some(resolve(old).await?), Some(resolve(new).await?)]);
    }

    // No ref starts with a dot or a slash, so `..` and `../prod` are paths.
    let is_path = old == ".." || old.contains("../") || old.contains("/..");
    if let Some((start, end)) = old.split_once("...") {
        let [start, end] = [resolve_end(start).await?, resolve_end(end).await?];
        Ok([Some(history.merge_base([&start, &end]).await?), Some(end)])
    } else if !is_path && let Some((start, end)) = old.split_once("..") {
        Ok([Some(resolve_end(start).await?), Some(resolve_end(end).await?)])
    } else {
        Ok([Some(resolve(old).await?), None])
    }
}

fn unknown_revision_error(context: &RunContext<'_>, revision: &str) -> Diagnostic {
    let error =
        ErrorKind::Usage.error(format!("`{revision}` is not a revision of this repository"));
    if context.resolve_path(Path::new(revision)).is_dir() {
        let chdir = shell::option("--chdir", revision);
        return error.hint(hint!("use {chdir} to compare only that directory"));
    }

    error.hint("name a branch, a tag or a commit; a clone in CI may have to fetch it first")
}

/// A lock file that differs between the revisions.
struct ChangedFile<'s> {
    /// The directory, as seen from `--chdir`.
    root: &'s str,
    name: &'static str,
    /// The old and the new content; `None` where the file does not exist.
    bytes: [Option<FileBytes>; 2],
}

async fn changed_lock_files<'s>(
    repository: &Repository,
    snapshots: [&'s Snapshot; 2],
    scope: &str,
    name: &'static str,
) -> Result<Vec<ChangedFile<'s>>, Diagnostic> {
    let dirs: BTreeSet<_> = snapshots.iter().flat_map(|snapshot| snapshot.dirs.keys()).collect();

    // Files with the same blob are equal, and are not read.
    let mut candidates = Vec::new();
    for dir in dirs {
        let Some(root) = name_in(scope, dir) else { continue };
        let contents = snapshots.map(|snapshot| snapshot.file(dir, name));
        if !is_unchanged(&repository.root, contents[0], contents[1]) {
            candidates.push((root, contents));
        }
    }

    let contents = candidates.iter().flat_map(|(_, contents)| contents.iter().flatten().copied());
    let max_size = max_lock_file_bytes(Path::new(name));
    let mut read = repository.read(&contents.collect::<Vec<_>>(), max_size).await?.into_iter();

    let mut files = Vec::new();
    for (root, contents) in candidates {
        let bytes = contents.map(|content| content.and_then(|_| read.next()));
        if !matches!(&bytes, [Some(Ok(old)), Some(Ok(new))] if old == new) {
            files.push(ChangedFile { root, name, bytes });
        }
    }
    Ok(files)
}

#[derive(Default)]
struct FileChanges {
    changes: VersionChanges,
    /// By the directory of their module lock, as seen from `--chdir`.
    entries: BTreeMap<String, ChangedEntries>,
    /// An error for each file that cannot be compared.
    failures: Vec<Diagnostic>,
}

fn compare_files(
    context: &RunContext<'_>,
    files: &[ChangedFile<'_>],
    commits: [Option<&CommitId>; 2],
) -> FileChanges {
    // Many root modules have the same lock files, so compare each pair of texts once.
    let distinct: BTreeMap<_, _> =
        files.iter().filter_map(|file| Some((file.key()?, file))).collect();
    let tool = context.tool;
    let deleted = &deleted_locks(distinct.values().copied(), tool, commits);
    let results = parallel_map(&Vec::from_iter(distinct), |(key, file)| {
        Some((*key, file.compare(tool, commits, deleted).ok()?))
    });
    let results: BTreeMap<_, _> = results.into_iter().flatten().collect();

    let mut all = FileChanges::default();
    let mut tools = Vec::new();
    let mut module_locks = Vec::new();
    for file in files {
        // An error names its file, so it is not shared.
        let result = match file.key().and_then(|key| results.get(&key)) {
            Some(comparison) => Ok(comparison.clone()),
            None => share_large_stack(|| file.compare(tool, commits, deleted)),
        };

        match result {
            Ok(comparison) => {
                all.changes.extend(0, Some(file.root), comparison.changes);
                tools.extend(comparison.tools);
                if file.name == MODULE_LOCK_NAME {
                    module_locks.push((file, comparison.module_locks));
                }
            }
            Err(error) if file.root == "." => all.failures.push(error),
            Err(error) => all.failures.push(error.about_roots([&file.root.to_owned()])),
        }
    }

    let states = module_locks.iter().map(|(file, locks)| LockStates {
        dir: file.root,
        old: file.bytes[0].is_some().then_some(&locks[0]),
        new: file.bytes[1].is_some().then_some(&locks[1]),
    });
    all.entries = changed_entries(&states.collect::<Vec<_>>());

    if !tools.is_empty() {
        context.announce_tools(tools);
    }
    all
}

/// The entries of those `files` that the new revision lacks. Their errors are left to the comparison.
fn deleted_locks<'f>(
    files: impl Iterator<Item = &'f ChangedFile<'f>>,
    tool: Tool,
    commits: [Option<&CommitId>; 2],
) -> DeletedLocks {
    let files: Vec<_> = files.filter(|file| file.bytes[1].is_none()).collect();
    let parsed = parallel_map(&files, |file| file.parse_locks(tool, commits).ok());

    let mut deleted = DeletedLocks::default();
    for ([providers, _], [modules, _]) in parsed.into_iter().flatten() {
        deleted.add_providers(providers);
        deleted.add_modules(modules);
    }
    deleted
}

#[derive(Clone)]
struct Comparison {
    changes: Vec<VersionChange>,
    /// The old and the new state, if the file is a module lock.
    module_locks: Arc<[ModuleLock; 2]>,
    /// The tools that have written the files. They decide which registry's host goes without saying.
    tools: Vec<Tool>,
}

/// The name of a lock file, with its old and new content.
type ContentKey<'f> = (&'static str, [Option<&'f [u8]>; 2]);

impl ChangedFile<'_> {
    /// `None` if one side cannot be read.
    fn key(&self) -> Option<ContentKey<'_>> {
        let [old, new] = self.bytes.each_ref().map(|bytes| match bytes {
            Some(bytes) => bytes.as_deref().ok().map(Some),
            None => Some(None),
        });
        Some((self.name, [old?, new?]))
    }

    fn compare(
        &self,
        tool: Tool,
        commits: [Option<&CommitId>; 2],
        deleted: &DeletedLocks,
    ) -> Result<Comparison, Diagnostic> {
        let ([old, new], [old_modules, new_modules]) = self.parse_locks(tool, commits)?;

        let mut changes = compare_providers(&old, &new);
        changes.extend(compare_modules(&old_modules, &new_modules));
        if self.bytes[0].is_none() {
            changes.extend(deleted.replaced_providers(&new));
            changes.extend(deleted.replaced_modules(&new_modules));
        }

        let tools = old.header.into_iter().chain(new.header).collect();
        Ok(Comparison { changes, module_locks: Arc::new([old_modules, new_modules]), tools })
    }

    /// The old and the new side. Those of the other kind of lock file are empty.
    fn parse_locks(
        &self,
        tool: Tool,
        commits: [Option<&CommitId>; 2],
    ) -> Result<([ProviderLocks; 2], [ModuleLock; 2]), Diagnostic> {
        if self.name == MODULE_LOCK_NAME {
            return Ok((Default::default(), self.parse(commits, ModuleLock::parse)?));
        }

        let parse =
            |text: &str| ProviderLocks::parse_with(text, tool, NonCanonicalConstraints::Accept);
        Ok((self.parse(commits, parse)?, Default::default()))
    }

    /// Parses both sides. A missing file has no entries.
    fn parse<T: Default>(
        &self,
        commits: [Option<&CommitId>; 2],
        parse: impl Fn(&str) -> Result<T, HclFileError>,
    ) -> Result<[T; 2], Diagnostic> {
        let parse_bytes = |bytes: &FileBytes| -> Result<T, Diagnostic> {
            let bytes = bytes.clone()?;

            // The file may be a symlink to one with secrets, so it is not quoted (promise 5).
            let text = text::decode(&bytes).replace("\r\n", "\n");
            parse(&text).map_err(|error| error.without_snippets_if(true).into())
        };

        let [old, new] = [0, 1].map(|side| {
            let parsed = self.bytes[side].as_ref().map_or_else(|| Ok(T::default()), parse_bytes);
            parsed.map_err(|error| {
                let path = clean_path(&format!("{}/{}", self.root, self.name));
                let commit = commits[side].map(|commit| format!(" of commit {}", commit.short()));
                error.context(format!("cannot read `{path}`{}", commit.unwrap_or_default()))
            })
        });
        Ok([old?, new?])
    }
}
