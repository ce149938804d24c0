//! Completes a dependency with its releases.
//!
//! A commit id without a comment, or a tag that moves, stands for the release at its commit. An
//! upgrade replaces such a ref only if it has to, or if the user names a full version.

use std::rc::Rc;

use provender_configuration::RootModule;
use provender_foundation::address::{ProviderAddr, release_tags};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hash::CommitId;
use provender_foundation::version::VersionTag;
use provender_packages::gate::Purpose;
use provender_project::{ConfiguredRoot, DependencyAddr, DependencyRelease, installed_versions};
use provender_protocols::git::Refs;

use crate::candidates::dependency::{Constraint, Dependency};
use crate::candidates::resolution::declared::{DeclaredDependency, DeclaredGitSource};
use crate::candidates::resolution::git::GitReleases;
use crate::candidates::sources::{ReleaseLists, denial, newest_releases};
use crate::candidates::target::UpgradeTarget;

impl ReleaseLists {
    /// Fills in the available releases and the current version of a dependency. Makes no request if
    /// the dependency is not selected and can keep its version, unless it `must_move` for another.
    pub(crate) async fn complete(
        &self,
        root: &ConfiguredRoot<'_>,
        DeclaredDependency { dependency, git }: &mut DeclaredDependency,
        must_move: bool,
        names_denials: bool,
    ) {
        if let (DependencyAddr::Provider(addr), None) = (&dependency.package, &dependency.current) {
            dependency.current = installed_provider(&root.module, addr, dependency);
        }
        let module = git.as_ref().map(|git| &git.module);
        if let Some(current) = &mut dependency.current {
            match denial(root, &dependency.package, module, current).await {
                Ok(None) => {}
                Ok(Some(denied)) if !denied.is_ambiguous() => {
                    tracing::warn!("{denied}");
                    current.is_denied = true;
                }
                Ok(Some(ambiguous)) => return dependency.error = Some(ambiguous.into()),
                Err(error) => return dependency.error = Some(error),
            }
        }

        let may_stay = !dependency.is_selected() && !must_move && !dependency.is_refused;
        if may_stay && dependency.can_stay() {
            return;
        }

        let added = self.add_releases(root, dependency, git.as_mut(), must_move, names_denials);
        if let Err(error) = added.await {
            dependency.releases = Rc::new([]);
            dependency.error = Some(error);
        }

        if dependency.current.is_none() {
            dependency.current.clone_from(&dependency.newest.allowed);
        }
        dependency.base = dependency.find_base();
    }

    async fn add_releases(
        &self,
        root: &ConfiguredRoot<'_>,
        dependency: &mut Dependency,
        mut git: Option<&mut DeclaredGitSource>,
        must_move: bool,
        names_denials: bool,
    ) -> Result<(), Diagnostic> {
        let is_named = matches!(&dependency.target, UpgradeTarget::Exactly(version) if version.segment_count() >= 3);
        let must_leave = is_named || must_move;
        if let Some(git) = git.as_mut().filter(|git| git.alias.is_some())
            && (must_leave || dependency.is_refused)
        {
            // A denied tag that has moved on to an allowed release can stay in the source.
            let refs = root.module_resolver.refs.get(root.module_resolver, &git.module).await?;
            let head = git.release_at_head(&refs).map(|tag| DependencyRelease::from_lost_tag(&tag));
            let is_denied = match head {
                Some(head) => {
                    denial(root, &dependency.package, Some(&git.module), &head).await?.is_some()
                }
                None => false,
            };
            if must_leave || is_denied || git.module.pinned_commit().is_some() {
                git.resolve_alias(&refs);
            }
        }

        match git {
            None => dependency.releases = self.get(root, &dependency.package).await?,
            Some(git) if git.module.pinned_commit().is_some() && git.tags.is_empty() => {
                dependency.unchecked = Some(if dependency.is_own {
                    "pinned to a commit without its tag in a comment"
                } else {
                    "pinned to a commit by a downloaded module"
                });
            }
            Some(git) => {
                let refs = root.module_resolver.refs.get(root.module_resolver, &git.module).await?;
                let statuses = git.module.tag_statuses(root.module_resolver).await?;
                let gate =
                    root.module_resolver.repository_gate(git.module.source(), Purpose::Recheck);
                let package = dependency.package.clone();
                GitReleases::new(root, package, git, &refs, statuses, gate.await?)
                    .add_to(dependency, &self.tags);
                dependency.tag_source = Some(git.module.clone());
            }
        }

        dependency.newest = newest_releases(root, dependency, names_denials).await?;
        if let Some(denied) = dependency.denied_release() {
            let git = dependency.tag_source.as_ref();
            dependency.denial = denial(root, &dependency.package, git, denied).await?;
        }
        Ok(())
    }
}

impl DeclaredGitSource {
    /// The full tag that the ref stands for now.
    fn release_at_head(&self, refs: &Refs) -> Option<VersionTag> {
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
    fn resolve_alias(&mut self, refs: &Refs) {
        let Some(written) = self.alias.take() else { return };

        // A branch is no release, whatever its commit.
        let is_tag = refs.tag_commit(self.module.reference()).is_some();
        let locked = match &self.locked {
            Some(entry) if is_tag => entry.identity.commit(),
            Some(_) | None => None,
        };
        let tag = locked.and_then(|commit| self.release_at(commit, refs));

        if let Some(tag) = tag.or_else(|| self.release_at_head(refs)) {
            let constraint = Constraint { text: tag.version_text().to_owned(), ..written };
            self.tags = vec![(tag, constraint)];
        }
    }
}

/// The installed version of a provider. The tools leave old versions in place, so this picks the
/// newest, and prefers versions that the constraints allow.
fn installed_provider(
    root: &RootModule,
    addr: &ProviderAddr,
    dependency: &Dependency,
) -> Option<DependencyRelease> {
    let versions = installed_versions(&root.working_copy()?, addr);

    let requirement = dependency.requirement();
    let releases = versions.iter().map(DependencyRelease::from_provider);
    releases.max_by_key(|release| requirement.allows(release))
}
