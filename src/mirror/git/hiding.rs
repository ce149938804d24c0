//! The rule that no new ref takes the place of a stored tag or commit (promise 3).
//!
//! Git looks a `ref` up by its name. With `depth` it prefers a branch to a tag, and it prefers any ref
//! to the commit whose id the name spells. Refs that have arrived together stay as at their origin.

use provender_foundation::address::GitRef;
use provender_foundation::hash::CommitId;
use provender_protocols::git::{BRANCH_PREFIX, GitError, TAG_PREFIX};

use crate::catalog::Repository;
use crate::git::copy::RepositoryCopy;
use crate::{Catalog, EntryContents, EntryId};

/// The tools take a shorter `ref` for the name of a branch.
const MIN_COMMIT_LEN: usize = 7;

/// A new ref that was left out, because git would find it in place of a stored name.
pub(crate) struct HidingRef {
    /// The name without `refs/heads/` or `refs/tags/`.
    pub(crate) name: String,
    pub(crate) object: CommitId,
    /// Whether it leads to another commit than the name that it would hide.
    pub(crate) is_other_commit: bool,
}

impl HidingRef {
    /// What is wrong with the ref, for messages.
    pub(crate) fn conflict(&self) -> String {
        format!("the new ref `{}` has the name of a stored tag or commit", self.name)
    }
}

impl RepositoryCopy {
    /// Takes the refs out of `new` that would hide a tag or commit that `catalog` has or had. This copy
    /// must have the stored objects. A default branch that is left out stays the default as a commit.
    pub(crate) async fn leave_out_hiding_refs(
        &self,
        catalog: &Catalog,
        new: &mut Repository,
    ) -> Result<Vec<HidingRef>, GitError> {
        let earlier = earlier_states(catalog);

        let mut hiding = Vec::new();
        for (name, object) in suspect_refs(catalog, new) {
            let Some(hidden) = self.hidden_by(&name, &earlier).await? else { continue };
            let commit = self.repository.peel(&object).await?;

            new.refs.remove(&name);
            new.updated.remove(&name);
            if new.head.as_ref() == Some(&name) {
                new.head = Some(object.to_string());
            }

            let is_other_commit = commit != self.repository.peel(&hidden).await?;
            hiding.push(HidingRef { name: short_name(&name).to_owned(), object, is_other_commit });
        }

        Ok(hiding)
    }

    /// The object of the stored tag or commit that a new ref with this full name would hide.
    async fn hidden_by(
        &self,
        name: &str,
        earlier: &[&Repository],
    ) -> Result<Option<CommitId>, GitError> {
        let short = short_name(name);
        for old in earlier {
            if let Some(object) = hidden_tag(name).and_then(|tag| old.refs.get(&tag)) {
                return Ok(Some(object.clone()));
            }
            if !looks_like_commit(short) {
                continue;
            }

            // Only the objects tell a short id from a name such as `20240101`. Those of a removed
            // repository may be gone from its origin, so its refs are compared as well.
            let prefix = short.to_ascii_lowercase();
            let tip = old.refs.values().find(|object| object.to_string().starts_with(&prefix));
            let found = self.repository.find_in_history(old.refs.values(), &prefix).await?;
            if let Some(commit) = found.or(tip.cloned()) {
                return Ok(Some(commit));
            }
        }

        Ok(None)
    }
}

/// The refs that `new` adds to `catalog`, and that may hide a stored name. Only git can tell.
pub(crate) fn suspect_refs(catalog: &Catalog, new: &Repository) -> Vec<(String, CommitId)> {
    let earlier = earlier_states(catalog);
    let is_stored = |name: &String| earlier.iter().any(|old| old.refs.contains_key(name));
    let is_suspect = |name: &String| {
        hidden_tag(name).is_some_and(|tag| is_stored(&tag))
            || looks_like_commit(short_name(name)) && !earlier.is_empty()
    };

    let suspects = new.refs.iter().filter(|(name, _)| !is_stored(name) && is_suspect(name));
    suspects.map(|(name, object)| (name.clone(), object.clone())).collect()
}

/// The repository that `catalog` has, and the record of one that it has had.
pub(super) fn earlier_states(catalog: &Catalog) -> Vec<&Repository> {
    [catalog.repository(), catalog.removed(&EntryId::Source).and_then(EntryContents::repository)]
        .into_iter()
        .flatten()
        .collect()
}

fn looks_like_commit(name: &str) -> bool {
    name.len() >= MIN_COMMIT_LEN && name.bytes().all(|byte| byte.is_ascii_hexdigit())
}

fn short_name(name: &str) -> &str {
    name.strip_prefix(BRANCH_PREFIX).or(name.strip_prefix(TAG_PREFIX)).unwrap_or(name)
}

/// The full name of the other tag that a client can ask for by the short name of the ref `name`.
fn hidden_tag(name: &str) -> Option<String> {
    let short = short_name(name);
    let spelled_out = GitRef::parse(short).tag_name().filter(|name| *name != short);

    Some(format!("{TAG_PREFIX}{}", spelled_out.or(name.strip_prefix(BRANCH_PREFIX))?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ref_hides_the_tag_that_its_short_name_spells() {
        for (name, expected) in [
            ("refs/heads/v1", Some("refs/tags/v1")),
            ("refs/heads/tags/v1", Some("refs/tags/v1")),
            ("refs/heads/refs/tags/v1", Some("refs/tags/v1")),
            ("refs/tags/tags/v1", Some("refs/tags/v1")),
            ("refs/tags/v1", None),
        ] {
            assert_eq!(hidden_tag(name).as_deref(), expected, "{name}");
        }
    }
}
