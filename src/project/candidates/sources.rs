//! Asks the sources of a root module for releases, their dates and their platforms.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use jiff::Timestamp;
use tokio::sync::OnceCell;
use tracing::Instrument;

use provender_foundation::address::{self, PackageId, Platform, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::secret::sanitize_server_text;
use provender_foundation::version::LatestVersions;
use provender_packages::module::{ModuleDownloadError, OfflineVersions, module_versions_error};
use provender_packages::provider::{
    VersionCandidates, VersionSelection, report_registry_warnings, select_latest, versions_error,
};
use provender_packages::report::{WarningMode, labelled_span};
use provender_protocols::registry::AvailableVersions;
use provender_settings::BlockedRelease;

use crate::candidates::dependency::{Dependency, NewestReleases};
use crate::candidates::release::{DependencyAddr, Release, ReleaseKind};
use crate::roots::{ConfiguredRoot, SourceId};

/// Releases, newest first.
type ReleaseList = Result<Rc<[Release]>, Diagnostic>;

type ListKey = (DependencyAddr, SourceId);

/// The releases of providers and registry modules. Each source is asked once for a package, even
/// if that fails.
#[derive(Default)]
pub(crate) struct ReleaseLists(RefCell<BTreeMap<ListKey, Rc<OnceCell<ReleaseList>>>>);

impl ReleaseLists {
    pub(super) async fn get(
        &self,
        root: &ConfiguredRoot<'_>,
        package: &DependencyAddr,
    ) -> ReleaseList {
        let key = (package.clone(), root.source_id);
        let cell = Rc::clone(self.0.borrow_mut().entry(key).or_default());

        let request = || list_releases(root, package).instrument(labelled_span(package));
        cell.get_or_init(request).await.clone()
    }

    /// The release that `outdated` shows as the newest, if it is newer than `current`. `None` for a
    /// module that is not from a registry.
    pub(crate) async fn newer_release(
        &self,
        root: &ConfiguredRoot<'_>,
        package: &DependencyAddr,
        current: Option<&Release>,
    ) -> Result<Option<Release>, Diagnostic> {
        let releases = self.get(root, package).await?;

        let selection =
            ReleaseFilter { root, package, current, tagged: None }.newest_stable(&releases).await?;
        Ok(selection.newest().filter(|newest| Some(*newest) > current).cloned())
    }
}

async fn list_releases(root: &ConfiguredRoot<'_>, package: &DependencyAddr) -> ReleaseList {
    let mut releases = Vec::new();
    match package {
        DependencyAddr::Provider(addr) => {
            let listed = root.source.available_versions(addr).await;
            let listed = listed.map_err(|error| versions_error(addr, error))?;
            report_registry_warnings(addr, &listed);

            for entry in listed.versions.iter().rev() {
                let release = Release::with_platforms(&entry.version, entry.platforms.clone());
                releases.push(Release { deprecation: entry.deprecation.clone(), ..release });
            }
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
                releases.push(Release { deprecation, ..Release::from_module(version) });
            }
        }
        DependencyAddr::Remote(_) => {}
    }

    Ok(apply_rules(root, package, releases))
}

/// Marks the releases that the project file denies or deprecates.
pub(super) fn apply_rules(
    root: &ConfiguredRoot<'_>,
    package: &DependencyAddr,
    mut releases: Vec<Release>,
) -> Rc<[Release]> {
    for release in &mut releases {
        release.is_denied |= denial(root, package, release).is_some();
        if let Some(reason) = deprecation(root, package, release) {
            release.deprecation = Some(sanitize_server_text(reason));
        }
    }
    releases.into()
}

/// The reason of the `deprecate` block that matches `release`, if any.
fn deprecation<'r>(
    root: &'r ConfiguredRoot<'_>,
    package: &DependencyAddr,
    release: &Release,
) -> Option<&'r str> {
    match package {
        DependencyAddr::Provider(addr) => root
            .source
            .policy()
            .rules
            .deprecation(&address::Release::provider(addr, release.provider_version()?)),
        DependencyAddr::Module(addr) => root
            .module_resolver
            .policy
            .rules
            .deprecation(&address::Release::module(addr, &release.version)),
        DependencyAddr::Remote(source) => root
            .module_resolver
            .policy
            .rules
            .deprecation(&tag_release(source, release.tag()?.name())),
    }
}

/// The `deny` block that matches `release`, if any.
pub(super) fn denial(
    root: &ConfiguredRoot<'_>,
    package: &DependencyAddr,
    release: &Release,
) -> Option<Box<BlockedRelease>> {
    match package {
        DependencyAddr::Provider(addr) => {
            root.source.policy().rules.check_provider(addr, release.provider_version()?).err()
        }
        DependencyAddr::Module(addr) => {
            root.module_resolver.policy.rules.check_module(addr, &release.version).err()
        }
        DependencyAddr::Remote(source) => match release.kind {
            ReleaseKind::Tag { .. } | ReleaseKind::LostTag => {
                root.module_resolver.policy.rules.check(&tag_release(source, &release.name)).err()
            }
            ReleaseKind::Provider { .. }
            | ReleaseKind::Module
            | ReleaseKind::Commit
            | ReleaseKind::Reference => None,
        },
    }
}

/// The module in `source`, which may have a subdirectory, at `tag`.
fn tag_release(source: &str, tag: &str) -> address::Release {
    let split = address::split_subdir(source);
    let release = address::GitRelease::at(&split.package, tag, vec![tag.to_owned()]);
    address::Release::Git(address::GitRelease { subdir: Some(split.subdir), ..release })
}

/// The release policy of a root module for one package.
pub(super) struct ReleaseFilter<'p> {
    root: &'p ConfiguredRoot<'p>,
    package: &'p DependencyAddr,
    /// The current release, which is exempt from the minimum age.
    current: Option<&'p Release>,
    /// `None` if the releases are not git tags.
    tagged: Option<&'p Dependency>,
}

impl<'p> ReleaseFilter<'p> {
    pub(super) fn new(root: &'p ConfiguredRoot<'p>, dependency: &'p Dependency) -> Self {
        let tagged = dependency.tag_source.is_some().then_some(dependency);
        Self { root, package: &dependency.package, current: dependency.current.as_ref(), tagged }
    }

    /// The rule that blocks `release`, if any. May request its date.
    pub(super) async fn check(
        &self,
        release: &Release,
    ) -> Result<Option<Box<BlockedRelease>>, Diagnostic> {
        let is_current = self.current == Some(release);

        match (self.package, release.provider_version()) {
            (DependencyAddr::Provider(addr), Some(version)) => {
                let available = AvailableVersions::default();
                let exempt = is_current.then_some(version);
                let candidates = VersionCandidates::new(self.root.source, addr, &available, exempt);
                candidates.check_release(version).await
            }
            (DependencyAddr::Module(addr), _) => {
                let exempt = is_current.then_some(&release.version);
                let resolver = self.root.module_resolver;
                let blocked = resolver.check_release(addr, &release.version, exempt).await;
                blocked.map_err(|error| module_versions_error(addr, error))
            }
            (DependencyAddr::Remote(source), _) => match denial(self.root, self.package, release) {
                None if !is_current => self.check_tag_age(source, release).await,
                denied => Ok(denied),
            },
            (DependencyAddr::Provider(_), None) => Ok(None),
        }
    }

    /// Why a tag of `source` is too new. The tag that the configuration names may have any age.
    async fn check_tag_age(
        &self,
        source: &str,
        release: &Release,
    ) -> Result<Option<Box<BlockedRelease>>, Diagnostic> {
        let resolver = self.root.module_resolver;
        let (Some(dependency), Some(tag)) = (self.tagged, release.tag()) else { return Ok(None) };
        let limit = resolver.policy.rules.age_limit(&tag_release(source, tag.name()));
        let (Some((module, refs)), Some(limit)) = (&dependency.tag_source, limit) else {
            return Ok(None);
        };
        if dependency.requirement().allows(release) {
            return Ok(None);
        }

        // The search goes on with the older tags, and ends at the current one.
        let older = dependency.releases.iter().skip_while(|other| *other != release).skip(1);
        let next = older.take_while(|other| Some(*other) != self.current);
        let next =
            next.filter(|other| !other.is_denied).filter_map(|other| Some(other.tag()?.name()));

        let made = refs.tag_date(resolver, module, tag.name(), next).await?;
        let reason = made.and_then(|made| limit.block_reason(made, Timestamp::now()));
        Ok(reason.map(|reason| BlockedRelease::new(tag_release(source, tag.name()), reason)))
    }

    /// Selects the newest matching release that the policy allows. A deprecated release counts only
    /// if it is the current release, or if no other release matches.
    async fn newest(
        &self,
        releases: &[Release],
        matches: &dyn Fn(&Release) -> bool,
    ) -> Result<VersionSelection<Release>, Diagnostic> {
        let is_advised =
            |release: &Release| release.deprecation.is_none() || self.current == Some(release);

        let mut matching: Vec<_> = releases.iter().filter(|release| matches(release)).collect();

        // What only a mirror denies is passed over, like the versions that it does not list.
        matching.retain(|release| {
            !release.is_denied || denial(self.root, self.package, release).is_some()
        });
        if matching.iter().any(|release| is_advised(release) && !release.is_denied) {
            matching.retain(|release| is_advised(release));
        }
        select_latest(matching, LatestVersions::ONE, async |release| self.check(release).await)
            .await
    }

    async fn newest_stable(
        &self,
        releases: &[Release],
    ) -> Result<VersionSelection<Release>, Diagnostic> {
        self.newest(releases, &|release| !release.version.is_prerelease()).await
    }
}

/// The newest releases of `dependency`. Warns about newer ones that the policy blocks.
pub(super) async fn newest_releases(
    root: &ConfiguredRoot<'_>,
    dependency: &Dependency,
) -> Result<NewestReleases, Diagnostic> {
    let policy = ReleaseFilter::new(root, dependency);
    let releases = &dependency.releases;
    let requirement = dependency.requirement();

    let allowed = policy.newest(releases, &|release| requirement.allows(release)).await?;
    let stable = policy.newest_stable(releases).await?;
    let any = policy.newest(releases, &|release| Some(release) > policy.current).await?;

    Ok(NewestReleases {
        allowed: selected_release(allowed)?,
        stable: selected_release(stable)?,
        prerelease: any.newest().filter(|release| release.version.is_prerelease()).cloned(),
    })
}

fn selected_release(selection: VersionSelection<Release>) -> Result<Option<Release>, Diagnostic> {
    match selection.into_versions(WarningMode::Show) {
        Ok(mut releases) => Ok(releases.pop()),
        Err(blocked) if blocked.is_ambiguous() => Err(blocked.into()),
        Err(blocked) => {
            tracing::warn!("{blocked}");
            Ok(None)
        }
    }
}

/// The platforms of `root` that the `new` release must have. Platforms that the `current` release
/// also lacks are left out, unless no platform would remain.
pub(super) async fn required_platforms(
    root: &ConfiguredRoot<'_>,
    addr: &ProviderAddr,
    current: &Release,
    new: &Release,
) -> BTreeSet<Platform> {
    let mut required = root.platforms.clone();
    let Some(version) = current.provider_version() else { return required };

    for platform in root.platforms.iter().filter(|platform| !new.platforms().contains(platform)) {
        let id =
            PackageId { addr: addr.clone(), version: version.clone(), platform: platform.clone() };

        if root.source.package_meta(&id).await.is_err_and(|error| error.is_unpublished(platform)) {
            required.remove(platform);
        }
    }

    if required.is_empty() { root.platforms.clone() } else { required }
}

/// One of `platforms` for which a provider's `release` is not published. The list of versions is
/// only informative, so the source is asked about each platform that it leaves out.
pub(super) async fn missing_platform(
    root: &ConfiguredRoot<'_>,
    addr: &ProviderAddr,
    release: &Release,
    platforms: &BTreeSet<Platform>,
) -> Result<Option<Platform>, Diagnostic> {
    let Some(version) = release.provider_version() else { return Ok(None) };

    for platform in platforms.iter().filter(|platform| !release.platforms().contains(platform)) {
        let id =
            PackageId { addr: addr.clone(), version: version.clone(), platform: platform.clone() };

        match root.source.package_meta(&id).await.map_err(Diagnostic::from) {
            Ok(_) => {}
            Err(error) if error.kind() == ErrorKind::NotFound => {
                return Ok(Some(platform.clone()));
            }
            Err(error) => return Err(error.context(format!("cannot check `{addr}` {version}"))),
        }
    }

    Ok(None)
}
