//! A provider or a module call of one root module, and the rules for its versions. Has no I/O.

use std::rc::Rc;

use provender_foundation::address::{CallKey, ModuleSource, ProviderAddr, Tool};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::version::{
    ModuleConstraints, ModuleVersion, PrereleaseSyntax, Prereleases, VersionConstraints, VersionTag,
};
use provender_packages::module::{GitModule, prerelease_syntax};
use provender_project::{DependencyAddr, DependencyRelease, DependencyReleaseKind};
use provender_settings::BlockedRelease;

use crate::candidates::blocker::UpgradeBlocker;
use crate::candidates::files::VersionSpans;
use crate::candidates::promotion::Promotion;
use crate::candidates::rewrite::{
    UpperBounds, lower_minimums, rewrite_constraint, without_passed_bound,
};
use crate::candidates::target::{UpgradeMode, UpgradeTarget};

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

    pub(super) fn is_provider(&self) -> bool {
        matches!(self, Self::Provider(_))
    }

    pub(super) fn is_call(&self, key: &str) -> bool {
        self.key().is_some_and(|own| own.as_str() == key)
    }
}

/// When a dependency is upgraded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Selection {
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

/// A provider or a module call of one root module: what it has, what is available, and how far the
/// run may move it.
#[derive(Debug, Clone)]
pub(crate) struct Dependency {
    pub(super) id: DependencyId,
    pub(super) package: DependencyAddr,
    /// The source of a module call.
    pub(super) source: Option<ModuleSource>,
    pub(super) tool: Tool,
    /// Whether the dependency is a module call in the user's files, not in a downloaded module.
    pub(super) is_own: bool,
    pub(super) target: UpgradeTarget,
    pub(super) selection: Selection,
    pub(super) mode: UpgradeMode,
    pub(super) constraints: Vec<Constraint>,
    /// The version in a lock file, even if the constraints no longer allow it.
    pub(super) locked: Option<DependencyRelease>,
    /// Whether `locked` is from the other tool's registry, so that this one may lack it.
    pub(super) is_from_other_tool: bool,
    /// The locked version, or else the installed one, or else the one that `lock` would select.
    pub(super) current: Option<DependencyRelease>,
    /// The version that an upgrade starts from; see [`Self::find_base`].
    pub(super) base: Option<ModuleVersion>,
    /// The available releases, newest first. Empty if they were not needed or cannot be listed.
    pub(super) releases: Rc<[DependencyRelease]>,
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
    pub(super) promotion: Promotion,
    /// The tags that the partner of `--from` has locked for this module.
    pub(super) tested_tags: Vec<VersionTag>,
}

/// The newest releases that the release policy allows.
#[derive(Debug, Clone, Default)]
pub(super) struct NewestReleases {
    /// The newest release that the unedited constraints allow.
    pub(super) allowed: Option<DependencyRelease>,
    pub(super) stable: Option<DependencyRelease>,
    /// The newest prerelease, if it is newer than `stable` and than the current version.
    pub(super) prerelease: Option<DependencyRelease>,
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
    pub(super) fn allows(&self, release: &DependencyRelease) -> bool {
        match self {
            Self::Provider(constraints) => release
                .provider_version()
                .is_some_and(|version| constraints.allows(version, Prereleases::ExactOnly)),
            Self::Module(constraints, syntax) => {
                constraints.select([&release.version], *syntax).is_some()
            }
            Self::Tag(written) => {
                let DependencyReleaseKind::Tag { tag, .. } = &release.kind else { return true };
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
            target: UpgradeTarget::Compatible,
            selection: Selection::Selected,
            mode: UpgradeMode::default(),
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
            promotion: Promotion::Skip,
            tested_tags: Vec::new(),
        }
    }

    pub(super) fn is_selected(&self) -> bool {
        self.selection == Selection::Selected
    }

    /// Whether a downloaded module has the call.
    pub(super) fn is_nested(&self) -> bool {
        !self.is_own && self.id.key().is_some()
    }

    /// Whether the user has named its version, as in `aws@5.80.0`.
    pub(super) fn has_named_version(&self) -> bool {
        matches!(self.target, UpgradeTarget::Exactly(_)) && !self.is_promoted()
    }

    /// Whether its target is the version that the partner of `--from` has locked.
    pub(super) fn is_promoted(&self) -> bool {
        matches!(self.promotion, Promotion::Take(_))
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
    pub(super) fn keepable(&self, constraints: &[Constraint]) -> Option<&DependencyRelease> {
        if self.is_missing_after_move() {
            return None;
        }

        let requirement = self.parse(constraints.iter().map(|constraint| &constraint.text));
        self.current.as_ref().filter(|current| !current.is_denied && requirement.allows(current))
    }

    /// Whether the current release can stay under the constraints as they are written.
    pub(super) fn can_stay(&self) -> bool {
        self.keepable(&self.constraints).is_some()
    }

    /// The denied release that the dependency has, or else the newest of those that its
    /// constraints allow, if all of them are denied.
    pub(super) fn denied_release(&self) -> Option<&DependencyRelease> {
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

    /// The text of `constraint` after a move to `release`.
    pub(super) fn rewrite(&self, constraint: &Constraint, release: &DependencyRelease) -> String {
        if !self.is_selected() || constraint.spans().is_none() {
            return constraint.text.clone();
        }
        if let DependencyReleaseKind::Tag { tag, .. } = &release.kind {
            return tag.version_text().to_owned();
        }

        let mut text = constraint.text.as_str();
        if matches!(release.kind, DependencyReleaseKind::Module)
            && self.upper_bounds() == UpperBounds::Raise
        {
            text = without_passed_bound(text, &release.version);
        }

        let keeps_terms = matches!(constraint.access, Editability::EditableIfNeeded(_))
            || matches!(self.target, UpgradeTarget::FirstOf(_));
        let terms = text.split(',').map(|term| {
            if keeps_terms && self.parse([term.trim()]).allows(release) {
                return term.to_owned();
            }
            rewrite_constraint(term, &release.version, self.upper_bounds())
        });
        let text = terms.collect::<Vec<_>>().join(",");

        // A minimum says what the configuration needs, so it gives way only to a denial, or on request.
        if self.target.is_explicit() && (self.denial.is_some() || self.mode.may_backtrack()) {
            return lower_minimums(&text, &release.version);
        }
        text
    }

    /// Whether `constraint` allows `release` once it is edited.
    pub(super) fn can_allow(&self, constraint: &Constraint, release: &DependencyRelease) -> bool {
        let text = self.rewrite(constraint, release);
        text.is_empty() || self.parse([text]).allows(release)
    }

    /// Those of `constraints` that exclude `release` even after an edit.
    pub(super) fn excluding<'c>(
        &'c self,
        constraints: &'c [Constraint],
        release: &'c DependencyRelease,
    ) -> impl Iterator<Item = &'c Constraint> {
        constraints.iter().filter(move |constraint| !self.can_allow(constraint, release))
    }

    /// Whether the newest release within the upgrade target differs from the release that the
    /// dependency can keep without an edit.
    pub(super) fn may_move(&self) -> bool {
        let best = self.releases_in_target().next();
        best.is_some() && best != self.keepable(&self.constraints)
    }

    /// Whether any upgrade could change `constraint`. A lower bound, for example, always stays.
    pub(super) fn may_rewrite(&self, constraint: &Constraint) -> bool {
        let highest = ModuleVersion::from_numbers([u32::MAX.into(); 3]);
        rewrite_constraint(&constraint.text, &highest, self.upper_bounds()) != constraint.text
    }

    fn upper_bounds(&self) -> UpperBounds {
        match self.target {
            UpgradeTarget::Patch | UpgradeTarget::Compatible => UpperBounds::Keep,
            UpgradeTarget::Newest | UpgradeTarget::Exactly(_) | UpgradeTarget::FirstOf(_) => {
                UpperBounds::Raise
            }
        }
    }
}
