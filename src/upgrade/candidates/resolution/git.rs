//! The releases of a git source: the tags of its series, and the newest commit of a ref that moves.

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use provender_foundation::address::release_tags;
use provender_foundation::diagnostic::{Hint, Suggestion, hint, warning};
use provender_foundation::hash::CommitId;
use provender_foundation::secret::sanitize_server_text;
use provender_foundation::version::VersionTag;
use provender_packages::gate::Gate;
use provender_packages::module::TagStatuses;
use provender_packages::report::git_ref;
use provender_project::{ConfiguredRoot, DependencyAddr, DependencyRelease, DependencyReleaseKind};
use provender_protocols::git::Refs;

use crate::candidates::dependency::Dependency;
use crate::candidates::resolution::declared::DeclaredGitSource;
use crate::candidates::sources::{TagSeries, apply_deprecation};
use crate::candidates::target::{UpgradeTarget, is_patch_of};

/// What the repository of a call, its mirror and the rules say about its refs.
pub(super) struct GitReleases<'g> {
    root: &'g ConfiguredRoot<'g>,
    package: DependencyAddr,
    git: &'g DeclaredGitSource,
    refs: &'g Refs,
    statuses: TagStatuses,
    gate: Gate<'g>,
    tags_by_commit: OnceCell<BTreeMap<&'g CommitId, Vec<String>>>,
    /// The `ref` in the lock entry, and its commit.
    locked: Option<(String, &'g CommitId)>,
}

impl<'g> GitReleases<'g> {
    pub(super) fn new(
        root: &'g ConfiguredRoot<'g>,
        package: DependencyAddr,
        git: &'g DeclaredGitSource,
        refs: &'g Refs,
        statuses: TagStatuses,
        gate: Gate<'g>,
    ) -> Self {
        let locked = git.locked.as_ref().and_then(|entry| {
            let reference = git_ref(entry.source.as_str()).unwrap_or_else(|| "HEAD".to_owned());
            Some((reference, entry.identity.commit()?))
        });
        Self { root, package, git, refs, statuses, gate, tags_by_commit: OnceCell::new(), locked }
    }

    /// Sets the releases of `dependency` and its current one, or says why it has none.
    pub(super) fn add_to(&self, dependency: &mut Dependency, known: &TagSeries) {
        dependency.constraints.clear();
        let has_series = self.add_series(dependency, known);
        let is_release = has_series && self.git.tags.iter().any(|(tag, _)| tag.precision() == 3);
        if is_release || self.add_moving_ref(dependency) || has_series {
            return;
        }

        dependency.unchecked = Some(if self.git.module.pinned_commit().is_some() {
            let location = &self.git.location;
            tracing::warn!("the comment in `{location}` names no tag of the pinned commit");
            "the comment names no tag of the pinned commit"
        } else if self.refs.branch_head(self.git.module.reference()).is_some() {
            "a branch that is named like a release moves only with `lock --upgrade module.NAME`"
        } else {
            "the `ref` is neither a version tag nor a branch"
        });
    }

    /// Adds the tags that are like the written one. Returns `false` if the source names no tag.
    fn add_series(&self, dependency: &mut Dependency, known: &TagSeries) -> bool {
        for (tag, constraint) in &self.git.tags {
            let releases = self.series(tag, &dependency.tested_tags, known);
            let Some(written) = self.written_tag(tag, &releases) else { continue };

            // Several tags can have one commit, so the written one goes first.
            dependency.locked = self.locked.as_ref().and_then(|(locked, _)| {
                let mut all = [&written].into_iter().chain(releases.iter());
                all.find(|release| release.name == *locked || release.is_tag_at(locked)).cloned()
            });
            dependency.current = dependency.locked.clone().or(Some(written.clone()));
            dependency.constraints.push(constraint.clone());
            dependency.releases = releases;
            if matches!(written.kind, DependencyReleaseKind::LostTag) && !written.is_denied {
                dependency.base = dependency.find_base();
                let warning = warning!("the tag `{tag}` of `{}` cannot be found", self.package);
                warning.with_hints(self.lost_tag_hint(dependency)).warn();
            }
            return true;
        }
        false
    }

    /// The releases whose tags are like `tag`. They are judged once for all calls of the module.
    fn series(
        &self,
        tag: &VersionTag,
        tested: &[VersionTag],
        known: &TagSeries,
    ) -> Rc<[DependencyRelease]> {
        // Of two spellings of a version, a promotion needs the one that was tested.
        let existing = tested.iter().filter(|tested| self.refs.tag_commit(tested.name()).is_some());
        let tested: Vec<_> = existing.collect();
        let is_twin = |other: VersionTag| {
            let same = tested
                .iter()
                .filter(|own| own.version() == other.version() && own.series() == other.series());
            let letters: Vec<_> = same.map(|own| own.letter()).collect();
            !letters.is_empty() && !letters.contains(&other.letter())
        };
        let (twins, names): (Vec<_>, Vec<_>) =
            self.refs.tag_names().into_iter().partition(|name| {
                !tested.is_empty()
                    && name != tag.name()
                    && VersionTag::parse(name).is_some_and(is_twin)
            });

        let judge_all = || {
            let series = tag.matching(&names).into_iter().filter_map(|tag| {
                let name = tag.to_string();
                let commit = self.refs.tag_commit(&name)?;
                Some(self.judge(DependencyRelease::from_tag(tag, commit.clone()), &name, &commit))
            });
            series.collect()
        };
        let key = ((self.package.clone(), self.root.source_id), (tag.matching_key(&names), twins));
        Rc::clone(known.borrow_mut().entry(key).or_insert_with(judge_all))
    }

    /// The release of `tag`, which the `ref` names or stands for.
    fn written_tag(
        &self,
        tag: &VersionTag,
        releases: &[DependencyRelease],
    ) -> Option<DependencyRelease> {
        let reference = self.git.module.reference();
        let listed = releases.iter().find(|release| release.version == *tag.version());
        let pinned = self.git.module.pinned_commit();
        let name = if pinned.is_some() { reference.to_owned() } else { tag.to_string() };
        if let Some(listed) = listed.filter(|release| release.is_tag_at(&name)) {
            return Some(listed.clone());
        }

        // The publisher often deletes a bad release, and a server hides it. That must not keep the
        // upgrade from leaving it. In a comment, a bare number may be the version of anything.
        let lost = self.apply_rules(DependencyRelease::from_lost_tag(tag));
        let is_lost = match pinned {
            None => self.refs.branch_head(reference).is_none(),
            Some(commit) => {
                let is_tag =
                    !tag.prefix().is_empty() && self.refs.tags_at(&commit.to_string()).is_empty();
                listed.is_none() && (is_tag || lost.is_denied)
            }
        };
        (is_lost && !releases.is_empty()).then_some(lost)
    }

    /// The command that leaves a lost tag, unless this run can. It never goes back by itself.
    fn lost_tag_hint(&self, dependency: &Dependency) -> Option<Hint> {
        let is_stuck =
            !dependency.target.is_explicit() && dependency.releases_in_target().next().is_none();
        if !is_stuck || !dependency.is_own {
            return None;
        }

        let key = dependency.id.key()?;
        let nearest = dependency.nearest_releases(|release| !release.version.is_prerelease());

        let argument = format!("{}@{}", key.address(), nearest.first()?.version);
        let hint = hint!("to leave it, run ", Suggestion::Upgrade(Some(argument)));
        Some(hint.for_roots(self.root.name.as_deref()))
    }

    /// Adds the newest commit of a branch, or of a tag such as `v1` that has moved since it was
    /// locked. Returns `false` for any other ref.
    fn add_moving_ref(&self, dependency: &mut Dependency) -> bool {
        let reference = self.git.module.reference();
        let commit = self.git.locked.as_ref().and_then(|entry| entry.identity.commit());
        if commit.is_some_and(|old| self.refs.is_release(self.git.module.source(), old)) {
            return false;
        }

        let locked = self.locked.as_ref().filter(|(name, _)| name == reference);
        let locked = locked.map(|(_, commit)| *commit);
        let moved =
            self.refs.tag_commit(reference).filter(|new| locked.is_some_and(|old| old != new));
        let Some(head) = moved.clone().or_else(|| self.refs.branch_head(reference)) else {
            dependency.locked =
                dependency.locked.take().or(locked.map(DependencyRelease::from_commit));
            return false;
        };

        // The commits of a tag take its place in the series. A branch is no release.
        let version = DependencyRelease::from_reference(reference).version;
        let release = |commit| match DependencyRelease::from_commit(commit) {
            release if moved.is_none() => release,
            release => self.judge(
                DependencyRelease { version: version.clone(), ..release },
                reference,
                commit,
            ),
        };
        let current = release(locked.unwrap_or(&head));
        let head = release(&head);

        let [old, new] =
            [&current, &head].map(|release| VersionTag::parse(release.judged_as.first()?));
        let is_patch =
            old.zip(new).is_some_and(|(old, new)| is_patch_of(new.version(), old.version()));
        let head = if dependency.target == UpgradeTarget::Patch && !is_patch {
            current.clone()
        } else {
            head
        };

        let mut releases = dependency.releases.to_vec();
        let position = releases.iter().position(|release| release.name == reference);
        releases.splice(position.map_or(0..0, |index| index..index + 1), [head]);
        dependency.releases = releases.into();
        dependency.locked = locked.is_some().then(|| current.clone());
        dependency.current = Some(current);
        true
    }

    /// Applies the rules to the `release` of the tag `name`. One that moves is judged as the release
    /// at `commit`.
    fn judge(
        &self,
        mut release: DependencyRelease,
        name: &str,
        commit: &CommitId,
    ) -> DependencyRelease {
        let tags_by_commit = self.tags_by_commit.get_or_init(|| self.refs.tags_by_commit());
        let at_commit = tags_by_commit.get(commit).map_or(&[][..], Vec::as_slice);
        release.judged_as = release_tags(name, at_commit, &[]);

        let deprecation =
            release.judged_as.iter().find_map(|tag| self.statuses.deprecated.get(tag));
        release.deprecation = deprecation.map(|text| sanitize_server_text(text));
        self.apply_rules(release)
    }

    /// Marks `release` if the project or the mirror denies it, or the project deprecates it.
    fn apply_rules(&self, mut release: DependencyRelease) -> DependencyRelease {
        let identity = release.identity(&self.package);
        release.is_denied = identity.is_some_and(|identity| self.gate.check(&identity).is_err());
        apply_deprecation(self.root, &self.package, release)
    }
}
