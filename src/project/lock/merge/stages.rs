//! Reads the versions that git keeps of a file with a merge conflict.
//!
//! The markers in the file would not do: they lack the common ancestor, and may cut through a block.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use provender_configuration::lockfile::max_lock_file_bytes;
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Hint, Suggestion, UserDisplay, hint, shell,
};
use provender_foundation::hcl::find_conflict_marker;
use provender_foundation::{fs, text};
use provender_protocols::git::{GitClient, History};
use provender_settings::find_repository_root;

/// The versions of a file in git's index. One that is missing is empty.
#[derive(Debug, Clone, Default)]
pub(super) struct Stages<T> {
    /// The common ancestor.
    pub(super) base: T,
    pub(super) ours: T,
    pub(super) theirs: T,
}

impl<T> Stages<T> {
    pub(super) fn map<U>(self, convert: impl Fn(T) -> U) -> Stages<U> {
        Stages { base: convert(self.base), ours: convert(self.ours), theirs: convert(self.theirs) }
    }
}

/// The texts of each file by its real path, or why git does not have them.
pub(super) type StagesByPath = BTreeMap<PathBuf, Result<Stages<String>, Diagnostic>>;

/// Reads the stages of `files`, which are real paths. Runs git for each repository, not each file.
pub(super) async fn read_stages<'f>(
    git: &GitClient,
    files: impl IntoIterator<Item = &'f PathBuf>,
) -> StagesByPath {
    let mut all = StagesByPath::new();
    let mut by_repository = BTreeMap::<_, Vec<_>>::new();
    for file in files {
        if let Some(top) = file.parent().and_then(|dir| find_repository_root(dir, None)) {
            by_repository.entry(top).or_default().push(file.clone());
        } else {
            all.insert(file.clone(), Err(no_stages_error(file, RESTORE_HINT.into())));
        }
    }

    for (top, files) in by_repository {
        match read_in_repository(git, &top, &files).await {
            Ok(stages) => all.extend(stages),
            Err(error) => all.extend(files.into_iter().map(|file| (file, Err(error.clone())))),
        }
    }
    all
}

async fn read_in_repository(
    git: &GitClient,
    top: &Path,
    files: &[PathBuf],
) -> Result<StagesByPath, Diagnostic> {
    let history = git.open_history(top).await?;
    let mut unmerged = history.work_tree().tracked_files(top).await?;
    unmerged.retain(|entry| entry.stage > 0 && files.contains(&top.join(&entry.path)));

    let mut blobs = BTreeMap::new();
    for limit in files.iter().map(|file| max_lock_file_bytes(file)).collect::<BTreeSet<_>>() {
        let entries =
            unmerged.iter().filter(|entry| max_lock_file_bytes(&top.join(&entry.path)) == limit);
        blobs.extend(history.read_blobs(&entries.map(|entry| &entry.blob).collect(), limit).await?);
    }

    let mut found = BTreeMap::<_, Stages<String>>::new();
    let mut unreadable = StagesByPath::new();
    for entry in &unmerged {
        let file = top.join(&entry.path);
        let stages = found.entry(file.clone()).or_default();
        let stage = match entry.stage {
            1 => &mut stages.base,
            2 => &mut stages.ours,
            _ => &mut stages.theirs,
        };
        match &blobs[&entry.blob] {
            Ok(bytes) => *stage = text::decode(bytes).replace("\r\n", "\n"),
            Err(error) => {
                let message = format!("cannot read a side of `{}`", file.user_display());
                unreadable.insert(file, Err(error.clone().context(message)));
            }
        }
    }

    let lacking: Vec<_> = files.iter().filter(|file| !found.contains_key(*file)).collect();

    let mut all = StagesByPath::new();
    for file in files {
        let has_markers = |side: &String| find_conflict_marker(side).is_some();
        let stages = match found.remove(file) {
            Some(stages) if !has_markers(&stages.ours) && !has_markers(&stages.theirs) => {
                Ok(stages)
            }
            Some(_) => Err(no_stages_error(file, RESTORE_HINT.into())),
            None => Err(no_stages_error(file, remedy(&history, top, file, &lacking).await?)),
        };
        all.insert(file.clone(), stages);
    }
    all.extend(unreadable);
    Ok(all)
}

pub(super) const RESTORE_HINT: &str = "restore a version of the file that has no conflict markers";

fn no_stages_error(file: &Path, remedy: Hint) -> Diagnostic {
    let message =
        format!("`{}` has a merge conflict, but git lacks its two sides", file.user_display());
    ErrorKind::Local.error(message).hint(remedy)
}

/// How to get rid of the markers in a `file` that git takes for resolved. The command includes the
/// other lock file of its directory, if that is among those `lacking` their stages.
async fn remedy(
    history: &History,
    top: &Path,
    file: &Path,
    lacking: &[&PathBuf],
) -> Result<Hint, Diagnostic> {
    let siblings = lacking.iter().filter(|other| other.parent() == file.parent());
    let paths = siblings.map(|path| shell::value(path.user_display()));
    let relative = fs::to_slash_string(&fs::relative_path(top, file));

    let changed = history.work_tree().changed_files(file.parent().unwrap_or(top)).await?;
    if changed.iter().any(|changed| changed == file) {
        let command = shell::literal("git checkout --merge --").append(paths);
        return Ok(hint!("to get them back, run {command}, and then ", Suggestion::lock()));
    }

    let Some(commit) = history.last_commit_with("<<<<<<<", &relative).await? else {
        return Ok(RESTORE_HINT.into());
    };
    let Some(parent) = history.resolve(&format!("{commit}~1")).await? else {
        return Ok(hint!(
            "{RESTORE_HINT}; in a shallow clone, run `git fetch --unshallow` to find one"
        ));
    };
    let commit = commit.short();
    let command = shell::literal("git checkout").value(parent.short()).literal("--").append(paths);

    let restore =
        hint!("commit {commit} has the markers, so run {command}, and then ", Suggestion::lock());
    Ok(restore
        .and("review the result, because that selects again what only the other side has locked"))
}
