//! A commit id without a comment, or a tag that moves, stands for the release at its commit. An
//! upgrade replaces such a ref only if it has to, or if the user names a full version.

use provender_foundation::address::release_tags;
use provender_foundation::hash::CommitId;
use provender_foundation::version::VersionTag;
use provender_protocols::git::Refs;

use crate::candidates::dependency::{Constraint, Dependency, UpgradeGoal};
use crate::candidates::resolution::declared::DeclaredGitSource;

/// Whether `dependency` has to leave its ref, whatever kind of ref that is.
pub(super) fn leaves_ref(dependency: &Dependency, is_in_way: bool) -> bool {
    let is_named =
        matches!(&dependency.goal, UpgradeGoal::Exactly(version) if version.segment_count() >= 3);
    is_named || is_in_way
}

impl DeclaredGitSource {
    /// The full tag that the ref stands for now.
    pub(super) fn release_at_head(&self, refs: &Refs) -> Option<VersionTag> {
        let head = self.module.pinned_commit().or_else(|| refs.tag_commit(self.module.reference()));
        self.release_at(&head?, refs)
    }

    fn release_at(&self, commit: &CommitId, refs: &Refs) -> Option<VersionTag> {
        let tags = release_tags(self.module.reference(), refs.tags_by_commit().get(commit)?, &[]);
        let tags: Vec<_> = tags.iter().filter_map(|tag| VersionTag::parse(tag)).collect();

        // A commit may be a release of several modules, and nothing tells which one is meant.
        let first = tags.first().filter(|tag| tag.precision() == 3)?;
        tags.iter().all(|tag| tag.series() == first.series()).then(|| first.clone())
    }

    /// Compares the source as the full tag that its ref stands for, if there is one.
    pub(super) fn resolve_alias(&mut self, refs: &Refs) {
        let Some(written) = self.alias.take() else { return };

        // A branch is no release, whatever its commit.
        let is_tag = refs.tag_commit(self.module.reference()).is_some();
        let locked = self.locked.as_ref().filter(|_| is_tag).and_then(|it| it.identity.commit());
        let tag = locked.and_then(|commit| self.release_at(commit, refs));

        if let Some(tag) = tag.or_else(|| self.release_at_head(refs)) {
            let constraint = Constraint { text: tag.version_text().to_owned(), ..written };
            self.tags = vec![(tag, constraint)];
        }
    }
}
