//! Asks the sources of a root module for releases, their dates and their platforms.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use tokio::sync::OnceCell;
use tracing::Instrument;

use provender_foundation::address::{self, PackageId, Platform, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::secret::sanitize_server_text;
use provender_foundation::version::LatestVersions;
use provender_packages::gate::{Admission, Purpose, admit_provider};
use provender_packages::module::{
    ModuleDownloadError, ModuleInstallError, OfflineVersions, module_versions_error,
};
use provender_packages::provider::{
    ReleaseDate, VersionSelection, report_registry_warnings, select_latest, versions_error,
};
use provender_packages::report::{WarningMode, labelled_span};
use provender_project::{ConfiguredRoot, DependencyAddr, Release, ReleaseKind, SourceId};
use provender_settings::BlockedRelease;

use crate::candidates::dependency::{Dependency, NewestReleases};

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
    let rules = &root.module_resolver.policy.rules;
    for release in &mut releases {
        let Some(identity) = release.identity(package) else { continue };

        release.is_denied |= rules.check(&identity).is_err();
        if let Some(reason) = rules.deprecation(&identity) {
            release.deprecation = Some(sanitize_server_text(reason));
        }
    }
    releases.into()
}

/// The `deny` block that matches `release`, if any.
pub(super) fn denial(
    root: &ConfiguredRoot<'_>,
    package: &DependencyAddr,
    release: &Release,
) -> Option<Box<BlockedRelease>> {
    root.module_resolver.policy.rules.check(&release.identity(package)?).err()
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

    /// Asks the gate about `release`. May request its date.
    pub(super) async fn admit(&self, release: &Release) -> Result<Admission, Diagnostic> {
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
                // The head of a branch is no release, so only its repository counts.
                let repository = || address::Release::repository(&self.package.address());
                let identity = tag.unwrap_or_else(repository);
                let denial = async { Ok(None) };
                let date = Box::pin(self.tag_date(release));
                resolver.policy.admit(identity, purpose, denial, date).await
            }
        }
    }

    /// The date of a tag. The tag that the configuration names may have any age.
    async fn tag_date(&self, release: &Release) -> Result<ReleaseDate, Diagnostic> {
        let (Some(dependency), ReleaseKind::Tag { judged_as, .. }) = (self.tagged, &release.kind)
        else {
            return Ok(ReleaseDate::Undated);
        };
        let (Some((module, refs)), Some(tag)) = (&dependency.tag_source, judged_as.first()) else {
            return Ok(ReleaseDate::Undated);
        };
        if dependency.requirement().allows(release) {
            return Ok(ReleaseDate::Undated);
        }

        // The search goes on with the older tags, and ends at the current one.
        let older = dependency.releases.iter().skip_while(|other| *other != release).skip(1);
        let next = older.take_while(|other| Some(*other) != self.current);
        let next =
            next.filter(|other| !other.is_denied).filter_map(|other| Some(other.tag()?.name()));

        let made = refs.tag_date(self.root.module_resolver, module, tag, next).await?;
        Ok(made.map_or(ReleaseDate::Undated, ReleaseDate::Known))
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
        select_latest(matching, LatestVersions::ONE, async |release| self.admit(release).await)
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
