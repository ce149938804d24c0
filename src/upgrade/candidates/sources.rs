//! Asks the sources of a root module for releases and their dates.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use tokio::sync::OnceCell;
use tracing::Instrument;

use provender_foundation::address;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::secret::sanitize_server_text;
use provender_foundation::version::LatestVersions;
use provender_packages::gate::{Admission, Purpose, ReleaseDate, admit_provider};
use provender_packages::module::{
    GitModule, ModuleDownloadError, ModuleInstallError, OfflineVersions, module_versions_error,
};
use provender_packages::provider::{
    PackageSource, VersionSelection, report_registry_warnings, select_latest, versions_error,
};
use provender_packages::report::{WarningMode, labelled_span};
use provender_project::{ConfiguredRoot, DependencyAddr, DependencyRelease, SourceId};
use provender_settings::BlockedRelease;

use crate::candidates::dependency::{Dependency, NewestReleases};
use crate::candidates::target::UpgradeTarget;

/// Releases, newest first.
type ReleaseList = Result<Rc<[DependencyRelease]>, Diagnostic>;

type ListKey = (DependencyAddr, SourceId);

/// The releases of providers and registry modules. Each source is asked once for a package, even
/// if that fails.
#[derive(Default)]
pub(crate) struct ReleaseLists {
    registries: RefCell<BTreeMap<ListKey, Rc<OnceCell<ReleaseList>>>>,
    pub(super) tags: TagSeries,
}

/// The judged tags of git sources, which all calls of a module share.
pub(super) type TagSeries = RefCell<BTreeMap<(ListKey, SeriesKey), Rc<[DependencyRelease]>>>;

/// The [`VersionTag::matching_key`](provender_foundation::version::VersionTag::matching_key) of a
/// series, and the tags that are left out of it.
type SeriesKey = (String, Vec<String>);

impl ReleaseLists {
    pub(super) async fn get(
        &self,
        root: &ConfiguredRoot<'_>,
        package: &DependencyAddr,
    ) -> ReleaseList {
        let key = (package.clone(), root.source_id);
        let cell = Rc::clone(self.registries.borrow_mut().entry(key).or_default());

        let request = || list_releases(root, package).instrument(labelled_span(package));
        cell.get_or_init(request).await.clone()
    }

    /// The release that `outdated` shows as the newest, if it is newer than `current`. `None` for a
    /// module that is not from a registry.
    pub(crate) async fn newer_release(
        &self,
        root: &ConfiguredRoot<'_>,
        package: &DependencyAddr,
        current: Option<&DependencyRelease>,
    ) -> Result<Option<DependencyRelease>, Diagnostic> {
        let releases = self.get(root, package).await?;

        let filter = ReleaseFilter { root, package, git: None, current, dependency: None };
        let selection = filter.newest_stable(&releases).await?;
        Ok(selection.newest().filter(|newest| Some(*newest) > current).cloned())
    }
}

async fn list_releases(root: &ConfiguredRoot<'_>, package: &DependencyAddr) -> ReleaseList {
    let mut releases = Vec::new();
    let mut unlisted = Vec::new();
    match package {
        DependencyAddr::Provider(addr) => {
            let listed = root.source.available_versions(addr).await;
            let listed = listed.map_err(|error| versions_error(addr, error))?;
            report_registry_warnings(addr, &listed);

            for entry in listed.versions.iter().rev() {
                let release =
                    DependencyRelease::with_platforms(&entry.version, entry.platforms.clone());
                releases
                    .push(DependencyRelease { deprecation: entry.deprecation.clone(), ..release });
            }
            // The list has the tools' order, in which `rc9` follows `rc10`.
            releases.sort_by(|one, other| other.version.total_cmp(&one.version));
            unlisted.extend(listed.unlisted.keys().map(DependencyRelease::from_provider));
        }
        DependencyAddr::Module(addr) => {
            let resolver = root.module_resolver;
            if resolver.is_offline_for(addr) {
                return Err(module_versions_error(addr, ModuleDownloadError::Offline.into()));
            }

            let listed = resolver.available_versions(addr, OfflineVersions::Cache(None)).await;
            let listed = listed.map_err(|error| module_versions_error(addr, error))?;
            let deprecations = resolver.deprecations(addr).await?;

            for version in listed.iter() {
                let deprecation = deprecations.get(&version.normalized()).cloned();
                let release = DependencyRelease::from_module(version);
                releases.push(DependencyRelease { deprecation, ..release });
            }
            let hidden = resolver.unlisted_versions(addr).await?;
            unlisted.extend(hidden.keys().map(DependencyRelease::from_module));
        }
        DependencyAddr::Remote(_) => {}
    }

    for release in releases.iter_mut().chain(&mut unlisted) {
        release.is_denied = denial(root, package, None, release).await?.is_some();
    }
    // A mirror does not list what it denies, but a constraint may name only that.
    for denied in unlisted.into_iter().filter(|release| release.is_denied) {
        releases.insert(releases.partition_point(|release| *release > denied), denied);
    }
    Ok(releases.into_iter().map(|release| apply_deprecation(root, package, release)).collect())
}

/// Marks `release` if the project file deprecates it.
pub(super) fn apply_deprecation(
    root: &ConfiguredRoot<'_>,
    package: &DependencyAddr,
    mut release: DependencyRelease,
) -> DependencyRelease {
    let policy = &root.module_resolver.policy;
    if let Some(identity) = release.identity(package) {
        release.deprecation =
            policy.deprecation(&identity).map(sanitize_server_text).or(release.deprecation);
    }
    release
}

/// Why the project or the mirror denies `release`, if either does. `git` is the source of a tag.
pub(super) async fn denial(
    root: &ConfiguredRoot<'_>,
    package: &DependencyAddr,
    git: Option<&GitModule>,
    release: &DependencyRelease,
) -> Result<Option<Box<BlockedRelease>>, Diagnostic> {
    if release.identity(package).is_none() {
        return Ok(None);
    }

    let filter = ReleaseFilter { root, package, git, current: Some(release), dependency: None };
    Ok(filter.admit(release).await?.err())
}

/// The release policy of a root module for one package.
pub(super) struct ReleaseFilter<'p> {
    root: &'p ConfiguredRoot<'p>,
    package: &'p DependencyAddr,
    /// The source of the releases, if they are tags or commits.
    git: Option<&'p GitModule>,
    /// The current release, which is exempt from the minimum age.
    current: Option<&'p DependencyRelease>,
    /// `None` for `tree`, which has no git tags.
    dependency: Option<&'p Dependency>,
}

impl<'p> ReleaseFilter<'p> {
    pub(super) fn new(root: &'p ConfiguredRoot<'p>, dependency: &'p Dependency) -> Self {
        let current = dependency.current.as_ref();
        let git = dependency.tag_source.as_ref();
        Self { root, package: &dependency.package, git, current, dependency: Some(dependency) }
    }

    /// Asks the gate about `release`. May request its date.
    pub(super) async fn admit(&self, release: &DependencyRelease) -> Result<Admission, Diagnostic> {
        let purpose = Purpose::for_listed(self.current == Some(release));
        let resolver = self.root.module_resolver;

        match release.identity(self.package) {
            Some(address::Release::Provider(addr, version)) => {
                admit_provider(self.root.source, &addr, &version, purpose).await
            }
            Some(address::Release::Module(addr, version)) => {
                let admission = resolver.admit_version(&addr, &version, purpose).await;
                admission
                    .map_err(|error| module_versions_error(&addr, ModuleInstallError::Call(error)))
            }
            tag => {
                let git = self.git.expect("only a repository has other releases").source();
                let gate = resolver.repository_gate(git, purpose).await?;

                // The head of a branch is no release, so only its repository counts.
                let identity = tag.unwrap_or_else(|| address::Release::repository(&git.url));
                gate.admit(identity, purpose, Box::pin(self.tag_date(release))).await
            }
        }
    }

    /// The date of a tag. The tag that the configuration names may have any age.
    async fn tag_date(&self, release: &DependencyRelease) -> Result<ReleaseDate, Diagnostic> {
        let (Some(dependency), Some(tag)) = (self.dependency, release.judged_as.first()) else {
            return Ok(ReleaseDate::Undated);
        };
        let is_named = release.tag().is_some() && dependency.requirement().allows(release);
        let (Some(module), false) = (self.git, is_named) else {
            return Ok(ReleaseDate::Undated);
        };

        // The search goes on with the older tags, and ends at the current one.
        let older = dependency.releases.iter().skip_while(|other| *other != release).skip(1);
        let next = older.take_while(|other| Some(*other) != self.current);
        let next =
            next.filter(|other| !other.is_denied).filter_map(|other| Some(other.tag()?.name()));

        let resolver = self.root.module_resolver;
        let made = resolver.refs.tag_date(resolver, module, tag, next).await?;
        Ok(made.map_or(ReleaseDate::Undated, ReleaseDate::Known))
    }

    /// Selects the newest matching release that the policy allows. A deprecated release counts only
    /// if it is the current release, or if no other release matches.
    async fn newest(
        &self,
        releases: &[DependencyRelease],
        matches: &dyn Fn(&DependencyRelease) -> bool,
    ) -> Result<VersionSelection<DependencyRelease>, Diagnostic> {
        let is_advised = |release: &DependencyRelease| {
            release.deprecation.is_none() || self.current == Some(release)
        };

        let mut matching: Vec<_> = releases.iter().filter(|release| matches(release)).collect();
        if matching.iter().any(|release| is_advised(release) && !release.is_denied) {
            matching.retain(|release| is_advised(release));
        }
        select_latest(matching, LatestVersions::ONE, async |release| self.admit(release).await)
            .await
    }

    async fn newest_stable(
        &self,
        releases: &[DependencyRelease],
    ) -> Result<VersionSelection<DependencyRelease>, Diagnostic> {
        self.newest(releases, &|release| !release.version.is_prerelease()).await
    }
}

/// The newest releases of `dependency`. Names newer ones that are too new.
pub(super) async fn newest_releases(
    root: &ConfiguredRoot<'_>,
    dependency: &Dependency,
    names_denials: bool,
) -> Result<NewestReleases, Diagnostic> {
    // A denial explains why a named version fails.
    let names_denials = names_denials || matches!(dependency.target, UpgradeTarget::Exactly(_));
    let policy = ReleaseFilter::new(root, dependency);
    let releases = &dependency.releases;
    let requirement = dependency.requirement();

    let allowed = policy.newest(releases, &|release| requirement.allows(release)).await?;
    let stable = policy.newest_stable(releases).await?;
    let any = policy.newest(releases, &|release| Some(release) > policy.current).await?;

    Ok(NewestReleases {
        allowed: selected_release(allowed, names_denials)?,
        stable: selected_release(stable, names_denials)?,
        prerelease: any.newest().filter(|release| release.version.is_prerelease()).cloned(),
    })
}

fn selected_release(
    mut selection: VersionSelection<DependencyRelease>,
    names_denials: bool,
) -> Result<Option<DependencyRelease>, Diagnostic> {
    // A denial that leaves a choice needs no word. One of the current release has its own warning.
    if selection.newest().is_some() && !names_denials {
        selection.rejected.retain(|blocked| !blocked.is_denied());
    }

    match selection.into_versions(WarningMode::Show) {
        Ok(mut releases) => Ok(releases.pop()),
        Err(blocked) if blocked.is_ambiguous() => Err(blocked.into()),
        Err(blocked) => {
            tracing::warn!("{blocked}");
            Ok(None)
        }
    }
}
