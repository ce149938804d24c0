//! Checks new commits on the default branch of a repository that others can add to.
//!
//! The tools check that branch out first, and git then writes only what seems to differ in their `ref`. So
//! a commit on it can change the files of all versions. Attacks and answers:
//! - *A malformed tree*: refused.
//! - *A `working-tree-encoding` that is added, removed or applied to other files*: where `.gitattributes` files
//!   have one, they must not change.
//! - *A `.gitattributes` that is listed as a submodule*, which git reads all the same: refused.
//! - *Such a branch in the mirror itself, where the origin has no default branch*: `--check` fails.
//! - *A file with the name of an ambiguous commit id*: refused, see `names`.

use super::command::{Input, Reach};
use super::names::refused;
use super::refs::Refs;
use super::repository::Repository;
use crate::failure::ExitCode;
use crate::source::ModuleFetchError;

const ATTRIBUTES: &str = ":(glob,icase)**/.gitattributes";

impl Repository {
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
            self.refuse_new_encoding(&empty, &before, &after.to_string()).await?;
        }
        Ok(())
    }

    async fn refuse_new_encoding(
        &self,
        empty: &str,
        before: &str,
        after: &str,
    ) -> Result<(), ModuleFetchError> {
        let changes = async |filter, from, to| {
            self.output(&["diff-tree", "-r", "--text", filter, from, to, "--", ATTRIBUTES]).await
        };
        if changes("--raw", before, after).await?.is_empty() {
            return Ok(());
        }
        for commit in [before, after] {
            if !changes("-Gworking-tree-encoding", empty, commit).await?.is_empty()
                || changes("--raw", empty, commit).await?.contains(" 160000 ")
            {
                return Err(refused(
                    "the default branch may change a `working-tree-encoding`, which affects the files of all versions",
                ));
            }
        }
        Ok(())
    }

    async fn output(&self, arguments: &[&str]) -> Result<String, ModuleFetchError> {
        let output =
            self.workspace.git(Reach::Local, arguments, Input::Text(String::new())).await?;
        Ok(String::from_utf8_lossy(&output).trim().to_owned())
    }
}
