//! Completes a dependency with its releases.

use std::cell::LazyCell;
use std::rc::Rc;

use provender_configuration::RootModule;
use provender_configuration::lockfile::LockedModule;
use provender_foundation::address::{
    ProviderAddr, evident_tags, query_pairs, release_tags, split_query,
};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hash::{CommitId, PackageIdentity};
use provender_foundation::secret::sanitize_server_text;
use provender_foundation::version::VersionTag;
use provender_packages::module::{GitModule, RefsCache, TagStatuses};
use provender_project::{
    ConfiguredRoot, DependencyAddr, Release, installed_versions, names_release,
};
use provender_protocols::git::Refs;

use crate::candidates::dependency::Dependency;
use crate::candidates::resolution::alias::leaves_ref;
use crate::candidates::resolution::declared::{DeclaredDependency, DeclaredGitSource};
use crate::candidates::sources::{ReleaseLists, apply_rules, denial, newest_releases};

/// Looks up releases for all root modules of a run, each list once.
#[derive(Default)]
pub(crate) struct VersionLookup {
    lists: ReleaseLists,
    refs: Rc<RefsCache>,
}

impl VersionLookup {
    /// Fills in the available releases and the current version of a dependency. Makes no request if
    /// the dependency is not selected, is not in the way of another, and can keep its version.
    pub(crate) async fn complete(
        &self,
        root: &ConfiguredRoot<'_>,
        DeclaredDependency { dependency, git }: &mut DeclaredDependency,
        is_in_way: bool,
    ) {
        if let (DependencyAddr::Provider(addr), None) = (&dependency.package, &dependency.current) {
            dependency.current = installed_provider(&root.module, addr, dependency);
        }
        if let Some(current) = &mut dependency.current
            && let Some(denied) = denial(root, &dependency.package, current)
        {
            if denied.is_ambiguous() {
                dependency.error = Some(denied.into());
                return;
            }

            tracing::warn!("{denied}");
            current.is_denied = true;
        }

        let may_stay = !dependency.is_selected() && !is_in_way && !dependency.is_refused;
        if may_stay && dependency.keepable(&dependency.constraints).is_some() {
            return;
        }

        if let Err(error) = self.add_releases(root, dependency, git.as_mut(), is_in_way).await {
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
        is_in_way: bool,
    ) -> Result<(), Diagnostic> {
        let must_leave = leaves_ref(dependency, is_in_way);
        if let Some(git) = git.as_mut().filter(|git| git.alias.is_some())
            && (must_leave || dependency.is_refused)
        {
            // A denied tag that has moved on to an allowed release can stay in the source.
            let refs = self.refs.get(root.module_resolver, &git.module).await?;
            let head = git.release_at_head(&refs).map(|tag| Release::from_lost_tag(&tag));
            let is_denied = head.is_some_and(|it| denial(root, &dependency.package, &it).is_some());
            if must_leave || is_denied || git.module.pinned_commit().is_some() {
                git.resolve_alias(&refs);
            }
        }

        match git {
            None => dependency.releases = self.lists.get(root, &dependency.package).await?,
            Some(git) if git.module.pinned_commit().is_some() && git.tags.is_empty() => {
                dependency.unchecked = Some(if dependency.is_own {
                    "pinned to a commit without its tag in a comment"
                } else {
                    "pinned to a commit by a downloaded module"
                });
            }
            Some(git) => {
                let refs = self.refs.get(root.module_resolver, &git.module).await?;
                let statuses = git.module.tag_statuses(root.module_resolver).await?;
                add_git_releases(root, dependency, git, &refs, &statuses);
                dependency.tag_source = Some((git.module.clone(), Rc::clone(&self.refs)));
            }
        }

        dependency.newest = newest_releases(root, dependency).await?;
        dependency.denial = dependency
            .denied_release()
            .and_then(|denied| denial(root, &dependency.package, denied));
        Ok(())
    }
}

/// The installed version of a provider. The tools leave old versions in place, so this picks the
/// newest, and prefers versions that the constraints allow.
fn installed_provider(
    root: &RootModule,
    addr: &ProviderAddr,
    dependency: &Dependency,
) -> Option<Release> {
    let versions = installed_versions(&root.working_copy()?, addr);

    let requirement = dependency.requirement();
    versions.iter().map(Release::from_provider).max_by_key(|release| requirement.allows(release))
}

fn add_git_releases(
    root: &ConfiguredRoot<'_>,
    dependency: &mut Dependency,
    git: &DeclaredGitSource,
    refs: &Refs,
    statuses: &TagStatuses,
) {
    let locked_reference = git.locked.as_ref().map(locked_reference);
    let reference = git.module.reference();

    let tags_by_commit = LazyCell::new(|| refs.tags_by_commit());
    let locked_commit = git.locked.as_ref().and_then(|locked| locked.identity.commit());
    let to_release = |(tag, commit): (VersionTag, CommitId)| {
        // A tag that moves is judged as the release that it points to, or that is locked for it.
        let name = tag.to_string();
        let judged_as = evident_tags(&name).unwrap_or_else(|| {
            let is_locked = locked_reference.as_ref() == Some(&name);
            let judged = if is_locked { locked_commit.unwrap_or(&commit) } else { &commit };
            release_tags(&name, tags_by_commit.get(judged).map_or(&[], Vec::as_slice), &[])
        });

        Release {
            is_denied: statuses.denied.contains_key(tag.name()),
            deprecation: statuses.deprecated.get(tag.name()).map(|text| sanitize_server_text(text)),
            ..Release::from_tag(tag, commit, judged_as)
        }
    };
    let to_releases = |package: &DependencyAddr, tags: Vec<_>| {
        let releases = tags.into_iter().map(to_release);
        apply_rules(root, package, releases.collect())
    };

    for (tag, constraint) in &git.tags {
        let releases = to_releases(&dependency.package, git.module.matching_tags(tag, refs));
        let Some(written) = releases.iter().find(|release| release.version == *tag.version())
        else {
            continue;
        };

        // Several tags can have one commit, so the written one goes first.
        let locked = locked_reference.and_then(|locked| {
            [written].into_iter().chain(releases.iter()).find(|release| release.is_tag_at(&locked))
        });
        dependency.current = Some(locked.unwrap_or(written).clone());
        dependency.locked = locked.cloned();
        dependency.constraints = vec![constraint.clone()];
        dependency.releases = releases;
        return;
    }

    // The publisher often deletes a bad release, and a server hides it. That must not keep the
    // upgrade from leaving it.
    for (tag, constraint) in &git.tags {
        let lost = Release::from_lost_tag(tag);
        let releases = to_releases(&dependency.package, GitModule::successors(tag, refs));
        if !releases.is_empty() && denial(root, &dependency.package, &lost).is_some() {
            dependency.locked = git.locked.is_some().then(|| lost.clone());
            dependency.current = Some(lost);
            dependency.constraints = vec![constraint.clone()];
            dependency.releases = releases;
            return;
        }
    }

    dependency.constraints.clear();
    if git.module.pinned_commit().is_some() {
        tracing::warn!("the comment in `{}` names no tag of the pinned commit", git.location);
        dependency.unchecked = Some("the comment names no tag of the pinned commit");
    } else if let Some(head) = git.module.branch_head(refs) {
        if git.locked.is_some() && names_release(reference) {
            dependency.unchecked = Some(
                "a branch that is named like a release moves only with `lock --upgrade module.NAME`",
            );
            return;
        }

        if let Some(LockedModule { identity: PackageIdentity::Commit(commit), .. }) = &git.locked
            && locked_reference.as_deref() == Some(reference)
        {
            dependency.locked = Some(Release::from_commit(commit));
        }

        let head = Release::from_commit(&head);
        dependency.current = Some(dependency.locked.as_ref().unwrap_or(&head).clone());
        dependency.releases = Rc::new([head]);
    } else {
        dependency.unchecked = Some("the `ref` is neither a version tag nor a branch");
    }
}

/// The `ref` in the source of a lock entry, or `HEAD`.
fn locked_reference(entry: &LockedModule) -> String {
    let pairs = query_pairs(split_query(entry.source.as_str()).1).unwrap_or_default();
    let reference = pairs.into_iter().find(|(key, value)| key == "ref" && !value.is_empty());
    reference.map_or_else(|| "HEAD".to_owned(), |(_, value)| value)
}
