//! Checks how the default branch of a repository affects its other versions.
//!
//! The tools check that branch out first, and git then writes only what seems to differ in their `ref`. So
//! a commit on it can change the files of all versions. Attacks and answers:
//! - *Attributes that rewrite a file in only one of the two commits*, so that a check reads other text than the
//!   tools: the file is written in both ways and compared. Line ends may differ, except in configuration.
//!
//! In a mirror that others can add to:
//! - *A malformed tree*: refused.
//! - *An `ident` or `working-tree-encoding` that is added, removed or applied to other files*: where `.gitattributes` files
//!   have one, they must not change.
//! - *`Main.tf` beside `main.tf`*, so that git deletes both where case is ignored: refused.
//! - *A `.gitattributes` that is listed as a submodule*, which git reads all the same: refused.
//! - *Such a branch in the mirror itself, where the origin has no default branch*: `--check` fails.
//! - *A file with the name of an ambiguous commit id*: refused, see `names`.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, BufReader, Read as _};
use std::path::Path;

use unicode_normalization::UnicodeNormalization as _;

use super::command::{Input, Reach};
use super::names::refused;
use super::refs::Refs;
use super::repository::Repository;
use crate::disk::{self, DiskError};
use crate::document::CommitId;
use crate::failure::ExitCode;
use crate::source::ModuleFetchError;

const ATTRIBUTES: &str = ":(glob,icase)**/.gitattributes";

/// The option of `git diff-tree` that finds the attributes with which git changes more than line ends.
const NAMES_REWRITING: &str = "-G[^a-z]ident([^a-z]|$)|working-tree-encoding";

impl Repository {
    /// Finds the files of `commit` that the tools would keep as the attributes of the default branch `head`
    /// have made them. Returns their paths, each followed by a NUL byte, and puts that branch into the index. `None` if the
    /// attributes are the same.
    pub(super) async fn stage_kept_files(
        &self,
        head: &CommitId,
        commit: &CommitId,
    ) -> Result<Option<Vec<u8>>, ModuleFetchError> {
        let (head, commit) = (head.to_string(), commit.to_string());
        if self.changed_attributes("--raw", &head, &commit).await?.is_empty() {
            return Ok(None);
        }
        let git = async |arguments: &[&str]| {
            self.workspace.git(Reach::Local, arguments, Input::Nothing).await
        };
        let of_head = git(&["ls-tree", "-r", "-z", &head]).await?;
        let of_commit = git(&["ls-tree", "-r", "-z", &commit]).await?;
        git(&["read-tree", &head]).await?;
        Ok(Some(common_paths(&of_head, &of_commit)))
    }

    /// Fails if the default branch in `refs` can change what the tools get for the `known` names.
    pub(super) async fn check_default_branch(
        &self,
        refs: &Refs,
        known: &Refs,
    ) -> Result<(), ModuleFetchError> {
        let mut heads = refs.first_checkouts(known);
        for (_, head) in &heads {
            self.refuse_files_named_like_ids(head).await?;
        }
        heads.retain(|(before, after)| before.as_ref() != Some(after));
        if heads.is_empty() {
            return Ok(());
        }
        let hint =
            "run `provender verify --mirror` on the disk, and bring a new one if it is damaged";
        let damaged = |error: ModuleFetchError| ExitCode::Verification.error(error.to_string());
        self.check(true).await.map_err(|error| damaged(error).hint(hint))?;
        let empty = self.output(&["mktree"]).await?;
        for (before, after) in heads {
            let before = before.map_or_else(|| empty.clone(), |it| it.to_string());
            self.refuse_new_twins(&before, &after.to_string()).await?;
            self.refuse_new_rewriting(&before, &after.to_string()).await?;
        }
        Ok(())
    }

    async fn refuse_new_twins(&self, before: &str, after: &str) -> Result<(), ModuleFetchError> {
        let paths =
            async |commit| self.output(&["ls-tree", "-r", "-t", "-z", "--name-only", commit]).await;
        let (before, after) = (paths(before).await?, paths(after).await?);
        twins(&after).difference(&twins(&before)).next().map_or(Ok(()), |path| {
            Err(refused(format!(
                "the default branch has another spelling of `{path}`, which can delete that file from other versions"
            )))
        })
    }

    async fn refuse_new_rewriting(
        &self,
        before: &str,
        after: &str,
    ) -> Result<(), ModuleFetchError> {
        if self.changed_attributes("--raw", before, after).await?.is_empty() {
            return Ok(());
        }
        for commit in [before, after] {
            if self.may_rewrite_files(commit).await? {
                return Err(refused(
                    "the default branch may change an `ident` or `working-tree-encoding`, which affects the files of all versions",
                ));
            }
        }
        Ok(())
    }

    /// Whether the attributes in `commit` may change more than line ends.
    pub(super) async fn may_rewrite_files(&self, commit: &str) -> Result<bool, ModuleFetchError> {
        let empty = self.output(&["mktree"]).await?;
        let found = async |filter| self.changed_attributes(filter, &empty, commit).await;
        Ok(!found(NAMES_REWRITING).await?.is_empty() || found("--raw").await?.contains(" 160000 "))
    }

    async fn changed_attributes(
        &self,
        filter: &str,
        from: &str,
        to: &str,
    ) -> Result<String, ModuleFetchError> {
        self.output(&["diff-tree", "-r", "--text", filter, from, to, "--", ATTRIBUTES]).await
    }
}

/// The paths in a list with NUL bytes that some file systems take for another one in it.
fn twins(paths: &str) -> BTreeSet<&str> {
    let mut spellings: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for path in paths.split('\0') {
        let folded = path.trim_end_matches(['.', ' ']).to_uppercase().to_lowercase();
        spellings.entry(folded.nfd().collect()).or_default().push(path);
    }
    spellings.into_values().filter(|paths| paths.len() > 1).flatten().collect()
}

/// The paths of the entries that are in both outputs of `git ls-tree -z`, each followed by a NUL byte.
fn common_paths(one: &[u8], other: &[u8]) -> Vec<u8> {
    let is_end = |byte: &u8| *byte == 0;
    let known: BTreeSet<&[u8]> = one.split_inclusive(is_end).collect();
    let common = other.split_inclusive(is_end).filter(|entry| known.contains(entry));
    let paths = common.filter_map(|entry| entry.splitn(2, |byte| *byte == b'\t').nth(1));
    // Git would read a written one in place of the one in its index.
    let paths = paths.filter(|path| !path.ends_with(b".gitattributes\0"));
    paths.flatten().copied().collect()
}

/// Fails if a file below `kept` differs from the one with its name below `written`. Returns the name of a file that
/// differs only in its line ends, which publishers often set later for scripts. Blocks.
pub(super) fn compare_kept_files(
    kept: &Path,
    written: &Path,
) -> Result<Option<String>, ModuleFetchError> {
    let mut converted = None;
    for (name, path) in disk::sorted_entries(kept)?.into_iter().filter(|it| !it.1.is_symlink()) {
        let other = written.join(path.file_name().unwrap_or_default());
        let is_same =
            |ignored| is_same(&path, &other, ignored).map_err(DiskError::on("read", &other));
        let is_configuration = path.extension().is_some_and(|it| it == "tf" || it == "tofu");
        if path.is_dir() {
            converted = converted.or(compare_kept_files(&path, &other)?);
        } else if !is_same(None)? {
            if is_configuration || !is_same(Some(b'\r'))? {
                return Err(other_file(&name));
            }
            converted.get_or_insert(name);
        }
    }
    Ok(converted)
}

fn other_file(name: &str) -> ModuleFetchError {
    let error = format!(
        "the tools would get another `{name}`, because the default branch has other `.gitattributes` for it"
    );
    let hint = "use a newer version, or a branch or tag with `depth=1`, which mirrors cannot serve";
    ExitCode::Verification.error(error).hint(hint).into()
}

/// Whether two files have the same bytes, except for the `ignored` one.
fn is_same(one: &Path, other: &Path, ignored: Option<u8>) -> io::Result<bool> {
    let bytes = |path| {
        let bytes = BufReader::new(disk::open_file(path)?).bytes();
        io::Result::Ok(
            bytes.filter(move |byte| !matches!(byte, Ok(byte) if Some(*byte) == ignored)),
        )
    };
    let (mut first, mut second) = (bytes(one)?, bytes(other)?);
    loop {
        match (first.next().transpose()?, second.next().transpose()?) {
            (Some(a), Some(b)) if a == b => {}
            ends => return Ok(ends == (None, None)),
        }
    }
}
