//! A provider or a module call of one root module, and the rules for its versions. Has no I/O.

use std::cmp::Reverse;
use std::rc::Rc;

use provender_foundation::address::{CallKey, ModuleSource, ProviderAddr, Tool};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::version::{
    ModuleConstraints, ModuleVersion, PrereleaseSyntax, Prereleases, VersionConstraints, VersionTag,
};
use provender_packages::module::{GitModule, prerelease_syntax};
use provender_project::{DependencyAddr, Release, ReleaseKind};
use provender_settings::BlockedRelease;

use crate::candidates::blocker::UpgradeBlocker;
use crate::candidates::files::VersionSpans;
use crate::candidates::rewrite::{
    UpperBounds, lower_bound, lower_minimums, rewrite_constraint, without_passed_bound,
};

/// Identifies a dependency within its root module.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum DependencyId {
    Provider(ProviderAddr),
    Call(CallKey),
}

impl DependencyId {
    /// The key of a module call; `None` for a provider.
    pub fn key(&self) -> Option<&CallKey> {
        match self {
            Self::Provider(_) => None,
            Self::Call(key) => Some(key),
        }
    }

    pub(super) fn is_call(&self, key: &str) -> bool {
        self.key().is_some_and(|own| own.as_str() == key)
    }
}

/// How far a dependency may be upgraded.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum UpgradeGoal {
    /// Within its minor version.
    Patch,
    /// Within its major version, or below 1.0 within its minor version.
    Compatible,
    Newest,
    Exactly(ModuleVersion),
    /// The first of these releases that is possible.
    FirstOf(Vec<Release>),
}

impl UpgradeGoal {
    /// Whether the goal names its releases, so that missing it is an error.
    pub fn is_named(&self) -> bool {
        matches!(self, Self::Exactly(_) | Self::FirstOf(_))
    }
}

/// What an upgrade may do to the packages that stand in the way of a goal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Leeway {
    None,
    /// Lower them, as with `--allow-downgrade`.
    Downgrade,
    /// Raise them. The only goal is to leave the denied releases, as with `--denied`.
    Replace,
    /// Like `Replace`, but also lower them.
    ReplaceOrDowngrade,
}

impl Leeway {
    pub fn new(leaves_denied: bool, allows_downgrade: bool) -> Self {
        match (leaves_denied, allows_downgrade) {
            (false, false) => Self::None,
            (false, true) => Self::Downgrade,
            (true, false) => Self::Replace,
            (true, true) => Self::ReplaceOrDowngrade,
        }
    }

    pub(crate) fn leaves_denied(self) -> bool {
        matches!(self, Self::Replace | Self::ReplaceOrDowngrade)
    }

    pub(crate) fn allows_downgrade(self) -> bool {
        matches!(self, Self::Downgrade | Self::ReplaceOrDowngrade)
    }
}

/// When a dependency is upgraded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum UpgradeRule {
    /// Whenever possible. Its constraints may be edited.
    Selected,
    /// Only if its constraints rule out the current version, since the user named other
    /// dependencies. Its constraints are not edited.
    IfNeeded,
    /// Never, because the user has excepted the dependency.
    Excepted,
}

/// A version constraint, which may be empty, or the version in a tag.
#[derive(Debug, Clone)]
pub(crate) struct Constraint {
    pub(super) text: String,
    /// Says which module declares the constraint, and where.
    pub(super) explanation: String,
    /// The file and line, or the downloaded module.
    pub(super) place: String,
    pub(super) access: Editability,
}

/// Whether a constraint may be edited.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Editability {
    Editable(VersionSpans),
    /// A provider constraint in a module that others call. Callers may rely on every version that
    /// it allows, so it is edited only where it excludes the new release.
    EditableIfNeeded(VersionSpans),
    /// The constraint is the user's own, but cannot be edited. The blocker says why.
    ReadOnly(UpgradeBlocker),
    /// The constraint is in a downloaded file of the module with this key.
    Downloaded(CallKey),
}

impl Constraint {
    pub(super) fn spans(&self) -> Option<&VersionSpans> {
        let (Editability::Editable(spans) | Editability::EditableIfNeeded(spans)) = &self.access
        else {
            return None;
        };
        Some(spans)
    }

    /// The downloaded module that declares the constraint; `None` if it is the user's own.
    pub(super) fn owner(&self) -> Option<&CallKey> {
        let Editability::Downloaded(key) = &self.access else { return None };
        Some(key)
    }
}

#[derive(Debug, Clone)]
pub(crate) struct Dependency {
    pub(super) id: DependencyId,
    pub(super) package: DependencyAddr,
    /// The source of a module call.
    pub(super) source: Option<ModuleSource>,
    pub(super) tool: Tool,
    /// Whether the dependency is a module call in the user's files, not in a downloaded module.
    pub(super) is_own: bool,
    pub(super) goal: UpgradeGoal,
    pub(super) selection: UpgradeRule,
    pub(super) leeway: Leeway,
    pub(super) constraints: Vec<Constraint>,
    /// The version in a lock file, even if the constraints no longer allow it.
    pub(super) locked: Option<Release>,
    /// Whether `locked` is from the other tool's registry, so that this one may lack it.
    pub(super) is_from_other_tool: bool,
    /// The locked version, or else the installed one, or else the one that `lock` would select.
    pub(super) current: Option<Release>,
    /// The version that an upgrade starts from; see [`Self::find_base`].
    pub(super) base: Option<ModuleVersion>,
    /// The available releases, newest first. Empty if they were not needed or cannot be listed.
    pub(super) releases: Rc<[Release]>,
    pub(super) newest: NewestReleases,
    /// Where the dates of `releases` come from, if they are git tags.
    pub(super) tag_source: Option<GitModule>,
    /// Whether the resolution has met a denial for this call, in the project's rules or in a mirror.
    pub(super) is_refused: bool,
    /// Why [`Self::denied_release`] is denied, if a rule of the project file says so.
    pub(super) denial: Option<Box<BlockedRelease>>,
    /// Why the dependency has no versions to compare, for example because it is pinned to a commit.
    pub(super) unchecked: Option<&'static str>,
    /// The error from listing the dependency's versions.
    pub(super) error: Option<Diagnostic>,
    /// Why the dependency has to keep its version, even if newer releases are available.
    pub(super) blocked: Option<UpgradeBlocker>,
    /// `Ok` if the goal is what the partner of `--from` has locked, or else why it is not.
    pub(super) promotion: Option<Result<(), String>>,
    /// The tags that the partner has for this module.
    pub(super) tested_tags: Vec<VersionTag>,
}

/// The newest releases that the release policy allows.
#[derive(Debug, Clone, Default)]
pub(super) struct NewestReleases {
    /// The newest release that the unedited constraints allow.
    pub(super) allowed: Option<Release>,
    pub(super) stable: Option<Release>,
    /// The newest prerelease, if it is newer than `stable` and than the current version.
    pub(super) prerelease: Option<Release>,
}

/// Parsed constraints that all have to hold.
pub(super) enum Requirement {
    Provider(VersionConstraints),
    Module(ModuleConstraints, PrereleaseSyntax),
    /// The version in a tag; `None` for a branch.
    Tag(Option<String>),
    Invalid,
}

impl Requirement {
    pub(super) fn allows(&self, release: &Release) -> bool {
        match self {
            Self::Provider(constraints) => release
                .provider_version()
                .is_some_and(|version| constraints.allows(version, Prereleases::ExactOnly)),
            Self::Module(constraints, syntax) => {
                constraints.select([&release.version], *syntax).is_some()
            }
            Self::Tag(written) => {
                let ReleaseKind::Tag { tag, .. } = &release.kind else { return true };
                written.as_deref() == Some(tag.version_text())
            }
            Self::Invalid => false,
        }
    }
}

impl Dependency {
    /// A selected dependency of which nothing is known yet.
    pub(super) fn new(id: DependencyId, package: DependencyAddr, tool: Tool) -> Self {
        Self {
            id,
            package,
            source: None,
            tool,
            is_own: false,
            goal: UpgradeGoal::Compatible,
            selection: UpgradeRule::Selected,
            leeway: Leeway::None,
            constraints: Vec::new(),
            locked: None,
            is_from_other_tool: false,
            current: None,
            base: None,
            releases: Rc::new([]),
            newest: NewestReleases::default(),
            tag_source: None,
            is_refused: false,
            denial: None,
            unchecked: None,
            error: None,
            blocked: None,
            promotion: None,
            tested_tags: Vec::new(),
        }
    }

    pub(super) fn is_selected(&self) -> bool {
        self.selection == UpgradeRule::Selected
    }

    /// Whether a downloaded module has the call.
    pub(super) fn is_nested(&self) -> bool {
        !self.is_own && self.id.key().is_some()
    }

    /// Takes a named version back from a call in a downloaded module that excludes it, unless the
    /// user lets that module move for it. The version is then for the user's own calls.
    pub(super) fn keep_if_caller_excludes_goal(&mut self) {
        let is_named = matches!(self.goal, UpgradeGoal::Exactly(_)) && !self.is_promoted();
        let is_excluded = self.releases_in_goal().any(|goal| !self.requirement().allows(goal));

        if is_named && is_excluded && self.is_nested() && self.leeway == Leeway::None {
            tracing::warn!(
                "`{}` keeps its version where a downloaded module needs that",
                self.package
            );
            self.goal = UpgradeGoal::Compatible;
            self.selection = UpgradeRule::IfNeeded;
        }
    }

    pub(super) fn is_promoted(&self) -> bool {
        self.promotion == Some(Ok(()))
    }

    pub(super) fn has_unknown_constraints(&self) -> bool {
        self.blocked == Some(UpgradeBlocker::UnknownConstraints)
    }

    /// Parses the texts of constraints by the rules for its kind of package.
    pub(super) fn parse(&self, texts: impl IntoIterator<Item = impl AsRef<str>>) -> Requirement {
        let mut texts = texts.into_iter().filter(|text| !text.as_ref().is_empty());

        match &self.package {
            DependencyAddr::Provider(_) => {
                let mut all = VersionConstraints::default();
                for text in texts {
                    let Ok(parsed) = text.as_ref().parse() else { return Requirement::Invalid };
                    all.add(&parsed);
                }
                Requirement::Provider(all)
            }
            DependencyAddr::Module(_) => {
                let parsed = texts.next().map(|text| text.as_ref().parse()).transpose();
                let Ok(parsed) = parsed else { return Requirement::Invalid };
                Requirement::Module(parsed.unwrap_or_default(), prerelease_syntax(self.tool))
            }
            DependencyAddr::Remote(_) => {
                Requirement::Tag(texts.next().map(|text| text.as_ref().to_owned()))
            }
        }
    }

    /// Parses the dependency's constraints as they are written, before any edit.
    pub(super) fn requirement(&self) -> Requirement {
        self.parse(self.constraints.iter().map(|constraint| &constraint.text))
    }

    /// The current release, if it can stay under `constraints` without an edit.
    pub(super) fn keepable(&self, constraints: &[Constraint]) -> Option<&Release> {
        if self.is_missing_after_move() {
            return None;
        }

        let requirement = self.parse(constraints.iter().map(|constraint| &constraint.text));
        self.current.as_ref().filter(|current| !current.is_denied && requirement.allows(current))
    }

    /// The denied release that the dependency has, or else the newest of those that its
    /// constraints allow, if all of them are denied.
    pub(super) fn denied_release(&self) -> Option<&Release> {
        let requirement = self.requirement();
        let allowed = || self.releases.iter().filter(|release| requirement.allows(release));

        let current = self.current.as_ref().filter(|current| current.is_denied);
        if current.is_none() && allowed().all(|release| release.is_denied) {
            return allowed().next();
        }
        current
    }

    /// Whether the version that is locked for the other tool is not among the known releases.
    pub(super) fn is_missing_after_move(&self) -> bool {
        self.is_from_other_tool
            && self.locked.as_ref().is_some_and(|locked| !self.releases.contains(locked))
    }

    /// The version that an upgrade starts from, which fixes the major version.
    ///
    /// This is the current version. If the user's constraints rule that out, it is the nearest one
    /// that they allow, within the same major version if possible.
    pub(super) fn find_base(&self) -> Option<ModuleVersion> {
        // A downloaded module cannot take a provider to another major version.
        let is_call = self.id.key().is_some();
        let deciding =
            self.constraints.iter().filter(|constraint| is_call || constraint.owner().is_none());
        let texts: Vec<&str> = deciding.map(|constraint| constraint.text.as_str()).collect();

        let minimums = texts.iter().copied().filter_map(lower_bound);
        let Some(current) = &self.current else {
            return minimums.max_by(ModuleVersion::total_cmp);
        };

        let requirement = self.parse(&texts);
        let is_usable = |release: &&Release| !release.is_denied && requirement.allows(release);
        if is_usable(&current) {
            return Some(current.version.clone());
        }

        let (newer, older): (Vec<&Release>, Vec<&Release>) =
            self.releases.iter().filter(is_usable).partition(|release| *release > current);
        let nearest = [newer.last(), older.first()].into_iter().flatten();
        match nearest.min_by_key(|release| !release.version.is_compatible_with(&current.version)) {
            Some(nearest) => Some(nearest.version.clone()),
            None => minimums.chain([current.version.clone()]).max_by(ModuleVersion::total_cmp),
        }
    }

    /// The usable releases that `matches`, the nearest first: within the same major version if
    /// possible, newer rather than older, and within the constraints rather than outside.
    pub(super) fn nearest_releases(&self, matches: impl Fn(&Release) -> bool) -> Vec<Release> {
        let Some(start) = self.denied_release().or(self.current.as_ref()) else {
            return Vec::new();
        };
        let written = self.requirement();

        let usable = self.releases.iter().filter(|release| !release.is_denied && matches(release));
        let mut releases: Vec<_> = usable.cloned().collect();

        // The sort is stable, so put the newer releases in ascending order first.
        let newer_count = releases.iter().take_while(|release| *release > start).count();
        releases[..newer_count].reverse();
        releases.sort_by_cached_key(|release| {
            let is_compatible = release.version.is_compatible_with(&start.version);
            let is_newer = release > start;
            let advantages =
                (release == start, release.deprecation.is_none(), is_compatible, is_newer);
            (Reverse(advantages), is_newer && !written.allows(release))
        });
        releases
    }

    /// This dependency as `--major` would treat it.
    pub(super) fn with_major(&self) -> Self {
        let goal = if self.goal.is_named() { self.goal.clone() } else { UpgradeGoal::Newest };
        Self { goal, ..self.clone() }
    }

    /// The releases within its goal, the best first, whatever the constraints say.
    pub(super) fn releases_in_goal(&self) -> impl Iterator<Item = &Release> {
        let releases = if let UpgradeGoal::FirstOf(releases) = &self.goal {
            &releases[..]
        } else {
            &self.releases[..]
        };
        releases.iter().filter(|release| !release.is_denied && self.is_in_goal(release))
    }

    fn is_in_goal(&self, release: &Release) -> bool {
        let version = &release.version;

        let base = match (&self.goal, &self.base) {
            (UpgradeGoal::Exactly(named), _) => return version.total_cmp(named).is_eq(),
            (UpgradeGoal::FirstOf(_), _) => return true,
            (_, None) => return !version.is_prerelease() || self.requirement().allows(release),
            (_, Some(base)) => base,
        };

        // A prerelease is followed by the other prereleases of its version, as in Cargo.
        let is_successor = base.is_prerelease() && base.numbers() == version.numbers();
        (self.goal == UpgradeGoal::Newest || version.is_compatible_with(base))
            && (self.goal != UpgradeGoal::Patch || is_patch_of(version, base))
            && (!version.is_prerelease() || is_successor)
            && version.total_cmp(base).is_ge()
    }

    /// The text of `constraint` after a move to `release`.
    pub(super) fn rewrite(&self, constraint: &Constraint, release: &Release) -> String {
        if !self.is_selected() || constraint.spans().is_none() {
            return constraint.text.clone();
        }
        if let ReleaseKind::Tag { tag, .. } = &release.kind {
            return tag.version_text().to_owned();
        }

        let mut text = constraint.text.as_str();
        if matches!(release.kind, ReleaseKind::Module) && self.upper_bounds() == UpperBounds::Raise
        {
            text = without_passed_bound(text, &release.version);
        }

        let keeps_terms = matches!(constraint.access, Editability::EditableIfNeeded(_))
            || matches!(self.goal, UpgradeGoal::FirstOf(_));
        let terms = text.split(',').map(|term| {
            if keeps_terms && self.parse([term.trim()]).allows(release) {
                return term.to_owned();
            }
            rewrite_constraint(term, &release.version, self.upper_bounds())
        });
        let text = terms.collect::<Vec<_>>().join(",");

        // A minimum says what the configuration needs, so it gives way only to a denial, or on request.
        if self.goal.is_named() && (self.denial.is_some() || self.leeway != Leeway::None) {
            return lower_minimums(&text, &release.version);
        }
        text
    }

    /// Whether `constraint` allows `release` once it is edited.
    pub(super) fn can_allow(&self, constraint: &Constraint, release: &Release) -> bool {
        let text = self.rewrite(constraint, release);
        text.is_empty() || self.parse([text]).allows(release)
    }

    /// Whether the newest release within the upgrade goal differs from the release that the
    /// dependency can keep without an edit.
    pub(super) fn may_move(&self) -> bool {
        let best = self.releases_in_goal().next();
        best.is_some() && best != self.keepable(&self.constraints)
    }

    /// Whether any upgrade could change `constraint`. A lower bound, for example, always stays.
    pub(super) fn may_rewrite(&self, constraint: &Constraint) -> bool {
        let highest = ModuleVersion::from_numbers([u32::MAX.into(); 3]);
        rewrite_constraint(&constraint.text, &highest, self.upper_bounds()) != constraint.text
    }

    fn upper_bounds(&self) -> UpperBounds {
        match self.goal {
            UpgradeGoal::Patch | UpgradeGoal::Compatible => UpperBounds::Keep,
            UpgradeGoal::Newest | UpgradeGoal::Exactly(_) | UpgradeGoal::FirstOf(_) => {
                UpperBounds::Raise
            }
        }
    }
}

/// Whether both have the same major and minor version.
pub(super) fn is_patch_of(version: &ModuleVersion, base: &ModuleVersion) -> bool {
    version.numbers()[..2] == base.numbers()[..2]
}

#[cfg(test)]
mod tests {
    use super::UpgradeGoal::{Compatible, Exactly, Newest, Patch};
    use super::*;
    use crate::candidates::testing::{downloaded, goal_versions, mark, own, provider};

    #[test]
    fn goal_holds_the_releases_from_the_current_one_up_to_its_limit() {
        let exactly = |version: &str| Exactly(version.parse().unwrap());

        for (current, goal, expected) in [
            ("1.2.0", Patch, "1.2.0"),
            ("1.2.0", Compatible, "1.10.0 1.9.0 1.2.0"),
            ("1.9.0", Newest, "2.1.0 2.0.0 1.10.0 1.9.0"),
            // Below 1.0, each minor version may break its users.
            ("0.3.0", Patch, "0.3.4 0.3.0"),
            ("0.3.0", Compatible, "0.3.4 0.3.0"),
            // A named version may be older, a prerelease, or unpublished.
            ("2.0.0", exactly("1.0.0"), "1.0.0"),
            ("2.0.0", exactly("3.0.0-rc2"), "3.0.0-rc2"),
            ("2.0.0", exactly("1.5.0"), ""),
        ] {
            let dependency = Dependency { goal, ..provider(current, Vec::new()) };
            assert_eq!(goal_versions(&dependency), expected, "{current}, {:?}", dependency.goal);
        }
    }

    #[test]
    fn goal_starts_at_the_nearest_release_that_the_users_constraints_allow() {
        for (current, constraint, expected) in [
            ("1.2.0", own("a", "< 1.5"), "1.10.0 1.9.0 1.2.0"),
            ("1.0.0", own("a", ">= 2.0"), "2.1.0 2.0.0"),
            ("2.0.0", own("a", "< 2.0"), "1.10.0"),
            ("1.9.0", downloaded("m", ">= 2.0"), "1.10.0 1.9.0"),
            // A prerelease is followed only by the prereleases of its own version.
            ("3.0.0-rc1", own("a", "3.0.0-rc1"), "3.0.0-rc2 3.0.0-rc1"),
        ] {
            let text = constraint.text.clone();
            let dependency = provider(current, vec![constraint]);
            assert_eq!(goal_versions(&dependency), expected, "{current} with `{text}`");
        }
    }

    #[test]
    fn denied_release_is_in_no_goal() {
        for (goal, expected) in [
            (Compatible, "1.10.0 1.2.0"),
            (Newest, "2.1.0 2.0.0 1.10.0 1.2.0"),
            (Exactly("1.9.0".parse().unwrap()), ""),
        ] {
            let mut dependency = Dependency { goal, ..provider("1.2.0", Vec::new()) };
            mark(&mut dependency, "1.9.0", |release| release.is_denied = true);
            assert_eq!(goal_versions(&dependency), expected, "{:?}", dependency.goal);
        }
    }
}
