//! Checks how the default branch of a repository affects its other versions.
//!
//! The tools check that branch out first, and git then writes only what seems to differ in their `ref`. So
//! a commit on it can change the files of all versions. In a mirror that others can add to:
//! - *A malformed tree*: refused.
//! - *An `ident` or `working-tree-encoding` that is added, removed or applied to other files*: where `.gitattributes` files
//!   have one, they must not change.
//! - *`Main.tf` beside `main.tf`*, so that git deletes both where case is ignored: refused.
//! - *A `.gitattributes` that is listed as a submodule*, which git reads all the same: refused.
//! - *Such a branch in the mirror itself, where the origin has no default branch*: `--check` fails.
//! - *A file with the name of an ambiguous commit id*: refused, see `names`.

use std::collections::{BTreeMap, BTreeSet};

use unicode_normalization::UnicodeNormalization as _;

use crate::diagnostic::{ExitCode, hint};
use crate::git::{GitError, GitRepository, Refs};
use crate::mirror::git::ref_names::rejected_ref_error;

const ATTRIBUTES: &str = ":(glob,icase)**/.gitattributes";

/// The option of `git diff-tree` that finds the attributes with which git changes more than line ends.
const NAMES_REWRITING: &str = "-G[^a-z]ident([^a-z]|$)|working-tree-encoding";

impl GitRepository {
    /// Fails if the default branch in `refs` can change what the tools get for the `known` names.
    pub(crate) async fn check_default_branch(
        &self,
        refs: &Refs,
        known: &Refs,
    ) -> Result<(), GitError> {
        let mut heads = refs.initial_checkouts(known);
        for (_, head) in &heads {
            self.reject_files_named_like_ids(head).await?;
        }
        heads.retain(|(before, after)| before.as_ref() != Some(after));
        if heads.is_empty() {
            return Ok(());
        }
        let hint = hint!(
            "run ",
            ["verify", "--mirror"],
            " on the disk, and bring a new one if it is damaged"
        );
        let damaged = |error: GitError| ExitCode::Verification.error(error.to_string());
        self.check(true).await.map_err(|error| damaged(error).hint(hint))?;
        let empty = self.output(&["mktree"]).await?;
        for (before, after) in heads {
            let before = before.map_or_else(|| empty.clone(), |it| it.to_string());
            self.refuse_new_twins(&before, &after.to_string()).await?;
            self.refuse_new_rewriting(&before, &after.to_string()).await?;
        }
        Ok(())
    }

    async fn refuse_new_twins(&self, before: &str, after: &str) -> Result<(), GitError> {
        let paths =
            async |commit| self.output(&["ls-tree", "-r", "-t", "-z", "--name-only", commit]).await;
        let (before, after) = (paths(before).await?, paths(after).await?);
        twins(&after).difference(&twins(&before)).next().map_or(Ok(()), |path| {
            Err(rejected_ref_error(format!(
                "the default branch has another spelling of `{path}`, which can delete that file from other versions"
            )))
        })
    }

    async fn refuse_new_rewriting(&self, before: &str, after: &str) -> Result<(), GitError> {
        if self.changed_attributes("--raw", before, after).await?.is_empty() {
            return Ok(());
        }
        for commit in [before, after] {
            if self.may_rewrite_files(commit).await? {
                return Err(rejected_ref_error(
                    "the default branch may change an `ident` or `working-tree-encoding`, which affects the files of all versions",
                ));
            }
        }
        Ok(())
    }

    /// Whether the attributes in `commit` may change more than line ends.
    async fn may_rewrite_files(&self, commit: &str) -> Result<bool, GitError> {
        let empty = self.output(&["mktree"]).await?;
        let found = async |filter| self.changed_attributes(filter, &empty, commit).await;
        Ok(!found(NAMES_REWRITING).await?.is_empty() || found("--raw").await?.contains(" 160000 "))
    }

    async fn changed_attributes(
        &self,
        filter: &str,
        from: &str,
        to: &str,
    ) -> Result<String, GitError> {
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
