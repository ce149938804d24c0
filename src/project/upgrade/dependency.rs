//! A provider or a module call of one root module, and the versions that it accepts.

use std::sync::Arc;

use crate::address::Tool;
use crate::configuration::UnresolvedCall;
use crate::diagnostic::{Diagnostic, ExitCode, Location, Problems, hint};
use crate::module::{
    ModuleResolver, OfflineVersions, TagCache, TaggedSource, module_versions_error,
    prerelease_syntax,
};
use crate::project::upgrade::changes::Package;
use crate::project::upgrade::files::TextSpan;
use crate::provider::{
    PackageSource, VersionCandidates, VersionSelection, report_registry_warnings, select_latest,
    versions_error,
};
use crate::registry::AvailableVersions;
use crate::settings::BlockedRelease;
use crate::version::{
    LatestVersions, MajorMinor, ModuleConstraints, ModuleVersion, Prereleases, UpperBounds,
    Version, VersionConstraints, lower_bound, rewrite_constraint,
};

/// How far a dependency is upgraded.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Goal {
    SameMajor,
    Newest,
    Exactly(ModuleVersion),
}

/// An available version of a provider, a registry module or a git repository.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Release {
    /// For comparisons; its grammar includes that of providers.
    pub(super) version: ModuleVersion,
    pub(super) text: String,
}

impl Release {
    pub(super) fn parse(text: String) -> Option<Self> {
        Some(Self { version: text.parse().ok()?, text })
    }
}

impl From<&Release> for MajorMinor {
    fn from(release: &Release) -> Self {
        Self::from(&release.version)
    }
}

/// A version constraint, or the version in a source.
pub(super) struct Constraint {
    pub(super) text: String,
    pub(super) location: Location,
    pub(super) access: Access,
}

/// Whether a constraint may be edited.
#[derive(PartialEq, Eq)]
pub(super) enum Access {
    Editable(TextSpan),
    /// It is the user's own, but cannot be edited for this reason.
    Refused(&'static str),
    /// It is in a downloaded module, was not asked for, or has been edited already.
    Fixed,
}

impl Constraint {
    pub(super) fn is_editable(&self) -> bool {
        matches!(self.access, Access::Editable(_))
    }

    pub(super) fn is_own(&self) -> bool {
        self.access != Access::Fixed
    }
}

pub(super) struct Dependency<'s> {
    /// The index of its root module's plan.
    pub(super) plan: usize,
    pub(super) source: &'s dyn PackageSource,
    pub(super) resolver: &'s ModuleResolver,
    pub(super) package: Package,
    /// `None` for a provider.
    pub(super) call: Option<UnresolvedCall>,
    pub(super) goal: Goal,
    pub(super) constraints: Vec<Constraint>,
    /// For errors: which module has each constraint.
    pub(super) explanations: Vec<String>,
    /// The locked version, or that of the tag.
    pub(super) locked: Option<Release>,
    /// Newest first.
    pub(super) releases: Arc<[Release]>,
    /// The version that the upgrade starts from, if there is any.
    pub(super) start: Option<Release>,
    pub(super) max_major: Option<u64>,
    pub(super) is_edited: bool,
}

impl Dependency<'_> {
    /// Equal for dependencies with the same releases.
    pub(super) fn releases_key(&self) -> (Tool, Package, Option<String>) {
        let tag = self.call.as_ref().and_then(TaggedSource::from_call);
        (self.resolver.tool(), self.package.clone(), tag.map(|it| it.tag.to_string()))
    }

    pub(super) async fn list_releases(
        &self,
        tags: &TagCache,
    ) -> Result<Arc<[Release]>, Diagnostic> {
        Ok(match &self.package {
            Package::Provider(addr) => {
                let listed = self.source.available_versions(addr).await;
                let listed = listed.map_err(|error| versions_error(addr, error))?;
                report_registry_warnings(addr, &listed);
                let newest_first = listed.versions.iter().rev();
                newest_first.filter_map(|it| Release::parse(it.version.to_string())).collect()
            }
            Package::Module(addr) => {
                let listed = self.resolver.available_versions(addr, OfflineVersions::Cache(None));
                let listed = listed.await.map_err(|error| module_versions_error(addr, error))?;
                listed.iter().filter_map(|it| Release::parse(it.to_string())).collect()
            }
            Package::Remote(_) => {
                let listed = match self.call.as_ref().and_then(TaggedSource::from_call) {
                    Some(source) => tags.matching_tags(self.resolver, &source).await?,
                    None => Vec::new(),
                };
                listed.iter().filter_map(|it| Release::parse(it.version_text().into())).collect()
            }
        })
    }

    /// Sets the releases, and the range that follows from them. Without a lock that the user's
    /// constraints allow, the major version is that which `install` would select.
    pub(super) fn set_releases(&mut self, releases: Arc<[Release]>) {
        let own = || self.constraints.iter().filter(|it| it.is_own()).map(|it| it.text.as_str());
        let locked = self.locked.clone().filter(|locked| self.allows(own(), locked));
        let bound = own().filter_map(lower_bound).max_by(ModuleVersion::total_cmp);
        let start = locked.clone().or_else(|| Release::parse(bound?.to_string()));
        let newest = || releases.iter().find(|it| self.is_allowed(it));
        let current = locked.as_ref().or_else(newest).or(start.as_ref());
        let major = current.map(|it| it.version.numbers()[0]);
        self.max_major = major.filter(|_| self.goal == Goal::SameMajor);
        (self.locked, self.start, self.releases) = (locked, start, releases);
    }

    /// Whether the constraints allow `release` as they are.
    pub(super) fn is_allowed(&self, release: &Release) -> bool {
        self.allows(self.constraints.iter().map(|it| it.text.as_str()), release)
    }

    pub(super) fn allows<'t>(
        &self,
        mut texts: impl Iterator<Item = &'t str>,
        release: &Release,
    ) -> bool {
        match &self.package {
            Package::Provider(_) => {
                let mut all = VersionConstraints::default();
                texts.all(|text| text.parse().map(|it| all.add(&it)).is_ok())
                    && release.text.parse().is_ok_and(|it| all.allows(&it, Prereleases::ExactOnly))
            }
            Package::Module(_) => {
                let parsed = texts.next().map_or(Ok(ModuleConstraints::default()), str::parse);
                let syntax = prerelease_syntax(self.resolver.tool());
                parsed.is_ok_and(|it| it.select([&release.version], syntax).is_some())
            }
            Package::Remote(_) => texts.all(|text| text == release.text),
        }
    }

    /// The text of `constraint` after an upgrade to `release`.
    pub(super) fn rewrite(&self, constraint: &Constraint, release: &Release) -> String {
        if matches!(self.package, Package::Remote(_)) {
            return release.text.clone();
        }
        let is_cautious = self.goal == Goal::SameMajor;
        let upper = if is_cautious { UpperBounds::Keep } else { UpperBounds::Raise };
        rewrite_constraint(&constraint.text, &release.version, upper)
    }

    /// Whether `release` is within the goal, and allowed once the `movable` constraints are edited.
    fn accepts(&self, release: &Release, movable: fn(&Constraint) -> bool) -> bool {
        let version = &release.version;
        let is_wanted = if let Goal::Exactly(wanted) = &self.goal {
            version.total_cmp(wanted).is_eq()
        } else {
            self.max_major.is_none_or(|major| version.numbers()[0] <= major)
                && self.start.as_ref().is_none_or(|it| version.total_cmp(&it.version).is_ge())
                && (!version.is_prerelease() || self.is_allowed(release))
        };
        let edited = |it| if movable(it) { self.rewrite(it, release) } else { it.text.clone() };
        is_wanted && self.releases.contains(release) && {
            let texts: Vec<String> = self.constraints.iter().map(edited).collect();
            self.allows(texts.iter().map(String::as_str), release)
        }
    }

    /// The rule that blocks `release`, if any. There are no rules for tags.
    async fn check(&self, release: &Release) -> Result<Option<Box<BlockedRelease>>, Diagnostic> {
        let is_locked = self.locked.as_ref() == Some(release);
        match (&self.package, release.text.parse::<Version>()) {
            (Package::Provider(addr), Ok(version)) => {
                let (none, locked) = (AvailableVersions::default(), is_locked.then_some(&version));
                VersionCandidates::new(self.source, addr, &none, locked)
                    .check_release(&version)
                    .await
            }
            (Package::Module(addr), _) => {
                let locked = is_locked.then_some(&release.version);
                let blocked = self.resolver.check_release(addr, &release.version, locked).await;
                blocked.map_err(|error| module_versions_error(addr, error))
            }
            (Package::Provider(_) | Package::Remote(_), _) => Ok(None),
        }
    }

    /// The error if it accepts no release.
    pub(super) fn conflict(&self) -> Diagnostic {
        let package = &self.package;
        let mut explained: Vec<_> = self.constraints.iter().zip(&self.explanations).collect();
        let (wanted, hint) = match (&self.goal, self.max_major) {
            (Goal::Exactly(version), _) => {
                let Some(release) =
                    self.releases.iter().find(|it| it.version.total_cmp(version).is_eq())
                else {
                    let error = format!("`{package}` has no version {version}");
                    return ExitCode::NotFound
                        .error(error)
                        .hint("name a version that is published");
                };
                explained.retain(|(it, _)| {
                    let text =
                        if it.is_editable() { self.rewrite(it, release) } else { it.text.clone() };
                    !self.allows([text.as_str()].into_iter(), release)
                });
                (format!(" {version}"), hint!("name another version"))
            }
            (_, Some(major)) => (format!(" {major}.x"), hint!("pass `--major`")),
            (_, None) => (String::new(), hint!("upgrade without addresses")),
        };
        let constraints: Problems = explained.iter().map(|(_, it)| ((*it).clone(), None)).collect();
        let error = format!("no version of `{package}`{wanted} satisfies all modules");
        let hint = hint.or("edit the constraints by hand");
        let error = ExitCode::NotFound.error(error).hint(hint);
        if explained.is_empty() { error } else { error.caused_by(&constraints) }
    }
}

/// Selects the newest release that all of `group` accept if the `movable` constraints are edited.
pub(super) async fn select_common(
    group: &[&Dependency<'_>],
    movable: fn(&Constraint) -> bool,
) -> Result<VersionSelection<Release>, Diagnostic> {
    let releases = group.iter().take(1).flat_map(|first| first.releases.iter());
    let accepted = releases.filter(|release| group.iter().all(|it| it.accepts(release, movable)));
    let check = async |release: &Release| {
        for dependency in group {
            if let Some(blocked) = dependency.check(release).await? {
                return Ok(Some(blocked));
            }
        }
        Ok(None)
    };
    select_latest(accepted, LatestVersions::ONE, check).await
}
