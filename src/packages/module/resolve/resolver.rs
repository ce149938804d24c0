//! Selects the version for a module call, and finds the location of its package (facts/modules 2.3,
//! 3.4).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use jiff::Timestamp;
use provender_foundation::hash::Sha256Digest;
use url::Url;

use provender_configuration::UnresolvedCall;
use provender_configuration::lockfile::ModuleLock;
use provender_foundation::address::{
    Getter, Hostname, ModuleAddr, ModuleSource, PackageSubdir, RegistryModule, SourceAuthor, Tool,
    short_repository,
};
use provender_foundation::archive::ModuleLimits;
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Hint, LocationStyle, MirrorAddition, ReasonKind, Suggestion, hint,
};
use provender_foundation::fs::ConfinedPath;
use provender_foundation::task::SingleFlightCache;
use provender_foundation::version::{
    LatestVersions, ModuleConstraints, ModuleVersion, PrereleaseSyntax, Prereleases,
};
use provender_protocols::git::{GitClient, GitSource, LockedCommit};
use provender_protocols::http::{RetryPolicy, SpecifiedBy};
use provender_protocols::registry::{ModuleLocation, ModuleRegistryClient, SpecifiedModule};
use provender_settings::{BlockedRelease, DirectSources, Environment, ReleaseName};

use crate::cache::{CacheLimitation, ReleaseScope};
use crate::module::download::{ModuleDownload, ModuleDownloadError, ModuleDownloader, Subdir};
use crate::module::error::ModuleInstallError;
use crate::module::fetch::package_source::ModulePackageSource;
use crate::module::job::{ModuleJob, ModulePackage, ResolvedModuleJob};
use crate::module::lock::mismatch::relock_command;
use crate::module::mirror::{CatalogSource, ModuleMirror, UncatalogedModules};
use crate::module::resolve::releases::OfflineVersions;
use crate::provider::{
    ReleasePolicy, VersionSelection, add_to_mirror_hint, attribute_to_mirror, select_latest,
    with_min_age_hint,
};
use crate::report::{attribute_to_host, module_fact};

/// Selects the version of a module call, locates its package, and downloads it without the cache.
///
/// `RunContext::module_resolver` creates a resolver for one tool. It lists the versions of each
/// module once, and never selects a version that `policy` denies. If `mirror` is set, a module that
/// the mirror lacks is an error, unless `uncataloged` allows its origin.
#[derive(Debug)]
pub struct ModuleResolver {
    /// The client for module registries; `None` under `--offline`.
    pub registry: Option<ModuleRegistryClient>,
    /// Downloads a package once its remote source is known.
    pub downloader: ModuleDownloader,
    /// The mirror that replaces the registries, and all sources that are not on this machine.
    pub mirror: Option<Arc<dyn ModuleMirror>>,
    /// The digest of the mirror's location, also if `--offline` keeps it out of reach.
    pub mirror_id: Option<Sha256Digest>,
    /// The modules that bypass `mirror`.
    pub direct: DirectSources,
    pub uncataloged: UncatalogedModules,
    /// Which releases may be chosen.
    pub policy: Arc<ReleasePolicy>,
    /// Whether all providers come from mirrors, as on an air-gapped machine.
    pub is_behind_mirror: bool,
    /// Why the cache cannot replace the network under `--offline`.
    pub cache_limitation: Option<CacheLimitation>,
    /// Lets all calls of a module share one list of versions.
    pub version_cache: ModuleVersionCache,
}

/// The package of a version of a registry module.
#[derive(Debug)]
pub struct FetchedRelease {
    pub module: ModuleDownload,
    /// The registry's new location if the first URL was refused, as [`ModuleResolver::locate`]
    /// returns it.
    pub(crate) renewed: Option<(ModulePackageSource, PackageSubdir)>,
}

/// The versions of each module that a run can choose from, newest first. Of several equal ones, the
/// first is chosen.
pub(crate) type ModuleVersionCache = SingleFlightCache<ModuleAddr, Vec<ModuleVersion>>;

/// The maximum number of versions of a module that are compared with the constraints of each call.
/// No module has that many.
const MAX_VERSIONS: usize = 100_000;

impl ModuleResolver {
    /// Creates a resolver that makes no requests, so only local directories and archives can be
    /// used.
    pub fn offline(tool: Tool) -> Self {
        Self {
            registry: None,
            downloader: ModuleDownloader {
                oci: None,
                http: None,
                retry: RetryPolicy::none(),
                tool,
                limits: ModuleLimits::default(),
                git: GitClient::default(),
                environment: Environment::default(),
            },
            mirror: None,
            mirror_id: None,
            direct: DirectSources::default(),
            uncataloged: UncatalogedModules::Fail,
            policy: Arc::default(),
            is_behind_mirror: false,
            cache_limitation: None,
            version_cache: ModuleVersionCache::default(),
        }
    }

    /// The tool whose rules apply.
    pub fn tool(&self) -> Tool {
        self.downloader.tool
    }

    /// Whether neither a registry nor a mirror can be asked for versions.
    pub fn is_offline(&self) -> bool {
        self.registry.is_none() && self.mirror.is_none()
    }

    /// Like [`Self::is_offline`], for one module, which may bypass the mirror.
    pub fn is_offline_for(&self, addr: &ModuleAddr) -> bool {
        self.registry.is_none() && self.registry_mirror(addr).is_none()
    }

    /// The mirror that replaces the registry of `addr`.
    pub fn registry_mirror(&self, addr: &ModuleAddr) -> Option<&dyn ModuleMirror> {
        if self.direct.has_module(addr) { None } else { self.mirror.as_deref() }
    }

    /// Whose versions of `addr` the cache has to supply under `--offline`.
    pub(crate) fn release_scope(&self, addr: &ModuleAddr) -> ReleaseScope {
        let mirror = if self.direct.has_module(addr) { None } else { self.mirror_id };
        ReleaseScope { tool: self.tool(), mirror }
    }

    /// The mirror that replaces the server of `module`.
    pub(crate) fn mirror_for(&self, module: &SpecifiedModule) -> Option<&dyn ModuleMirror> {
        let is_local = module.module.is_local_path()
            || GitSource::from_module(module).is_ok_and(|source| source.is_local());
        let is_direct = self.direct.has_source(module.module.package());
        if is_local || is_direct { None } else { self.mirror.as_deref() }
    }

    /// Like [`Self::registry_mirror`], but `None` if the module falls back to its registry.
    async fn supplying_mirror(
        &self,
        addr: &ModuleAddr,
    ) -> Result<Option<&dyn ModuleMirror>, Diagnostic> {
        let Some(mirror) = self.registry_mirror(addr) else { return Ok(None) };
        let falls_back = self.falls_back(CatalogSource::Registry(addr)).await?;
        Ok((!falls_back).then_some(mirror))
    }

    /// Whether `source` comes from its origin because the mirror has no catalog for it.
    ///
    /// Fails if the mirror cannot be read, since it might deny the module.
    pub(crate) async fn falls_back(&self, source: CatalogSource<'_>) -> Result<bool, Diagnostic> {
        match (&self.mirror, self.uncataloged) {
            (Some(mirror), UncatalogedModules::FetchFromOrigin) => {
                Ok(!mirror.has_catalog(source, &self.downloader).await?)
            }
            (None, _) | (_, UncatalogedModules::Fail) => Ok(false),
        }
    }

    /// Like [`Self::falls_back`], for a repository or an archive.
    async fn remote_falls_back(&self, module: &SpecifiedModule) -> Result<bool, Diagnostic> {
        if module.module.getter() == Getter::Git {
            self.falls_back(CatalogSource::Repository(&GitSource::from_module(module)?)).await
        } else {
            self.falls_back(CatalogSource::Archive(&module.module)).await
        }
    }

    /// Finds the package of a call, and how the call names the module's directory in it. Selects
    /// a version unless the call has one.
    pub(crate) async fn resolve(
        &self,
        mut job: ModuleJob,
        offline: OfflineVersions<'_>,
    ) -> Result<ResolvedModuleJob, (ModuleJob, ModuleInstallError)> {
        self.register_call_host(&job.call);

        match self.resolve_package(&job, offline).await {
            Ok((package, subdir)) => {
                if let ModulePackage::Release(_, version) = &package {
                    job.version = Some(version.clone());
                }
                Ok(ResolvedModuleJob { job, package, subdir })
            }
            Err(error) => Err((job, error)),
        }
    }

    async fn resolve_package(
        &self,
        job: &ModuleJob,
        offline: OfflineVersions<'_>,
    ) -> Result<(ModulePackage, Subdir), ModuleInstallError> {
        let call = &job.call;
        self.policy.rules.check_call(&call.source, None).map_err(ModuleInstallError::Call)?;
        self.check_pin(call).await.map_err(ModuleInstallError::Call)?;
        let dir = call.source.directory().map_err(ModuleDownloadError::from)?;

        match &call.source {
            ModuleSource::Registry(RegistryModule { addr, .. }) => {
                let version = self.version_for(job, addr, offline).await?;
                Ok((ModulePackage::Release(addr.clone(), version), Subdir::Literal(dir)))
            }
            ModuleSource::Remote(module)
                if module.is_local_path() && call.origin != SourceAuthor::FirstParty =>
            {
                Err(ModuleDownloadError::local_path_in_download().into())
            }
            ModuleSource::Remote(module) => {
                let specified_by = SpecifiedBy::from(call.origin);
                let module = module.with_subdir("");
                Ok((
                    ModulePackage::Remote(SpecifiedModule { module, specified_by }),
                    Subdir::Pattern(dir),
                ))
            }
            ModuleSource::Local(path) => Err(ModuleDownloadError::no_local(path.as_ref()).into()),
        }
    }

    async fn version_for(
        &self,
        job: &ModuleJob,
        addr: &ModuleAddr,
        offline: OfflineVersions<'_>,
    ) -> Result<ModuleVersion, ModuleInstallError> {
        if let Some(version) = &job.version {
            self.policy.rules.check_module(addr, version)?;
            return Ok(version.clone());
        }

        let previous = job.previous_version();
        if let Some(version) = &job.preferred
            && self.available_versions(addr, offline).await?.contains(version)
        {
            match self.check_release(addr, version, previous).await? {
                None => return Ok(version.clone()),
                // Only an upgrade replaces a locked version that is denied.
                Some(denied) if previous == Some(version) => return Err(denied.into()),
                Some(_) => {}
            }
        }

        let constraints = job.call.constraints.as_ref();
        if let Some(old) = &job.preferred_major
            && let Some(version) = self.select_in_major(addr, constraints, offline, old).await?
        {
            return Ok(version);
        }

        self.select_version(addr, constraints, offline, previous).await
    }

    /// The newest match with the major version of `old`; `None` if all are denied, or none exists.
    /// Fails if they are too new, since waiting is better than another major version.
    async fn select_in_major(
        &self,
        addr: &ModuleAddr,
        constraints: Option<&ModuleConstraints>,
        offline: OfflineVersions<'_>,
        old: &ModuleVersion,
    ) -> Result<Option<ModuleVersion>, ModuleInstallError> {
        let mut available = Vec::clone(&*self.available_versions(addr, offline).await?);
        available.retain(|version| {
            version.numbers().first() == old.numbers().first()
                && self.policy.rules.check_module(addr, version).is_ok()
        });

        let constraints = constraints.cloned().unwrap_or_default();
        let rules = (LatestVersions::ONE, Prereleases::ExactOnly);
        let selection = self.select_latest(addr, &constraints, rules, &available, None).await?;
        Ok(selection.into_versions(self.policy.warnings())?.pop())
    }

    /// Marks registry hosts as named by the user. Other hosts get less access, so that a third
    /// party cannot have private packages mirrored (promise 6).
    pub fn trust_hosts<'h>(&self, hosts: impl IntoIterator<Item = &'h Hostname>) {
        if let Some(http) = &self.downloader.http {
            let urls = hosts.into_iter().map(|host| host.url("/"));
            urls.for_each(|url| http.access_rules().add_user_origin(&url));
        }
    }

    /// Marks the hosts of registries as named by third-party modules.
    pub fn register_third_party_hosts(&self, hosts: &BTreeSet<Hostname>) {
        if let Some(http) = &self.downloader.http {
            let urls = hosts.iter().map(|host| host.url("/"));
            urls.for_each(|url| http.access_rules().add_third_party_registry(&url));
        }
    }

    /// Records in the access rules whether the user or a third party named the host of a call.
    pub fn register_call_host(&self, call: &UnresolvedCall) {
        let url = match &call.source {
            ModuleSource::Registry(module) => Some(module.addr.hostname().url("/")),
            ModuleSource::Remote(module) => Url::parse(module.url()).ok(),
            ModuleSource::Local(_) => None,
        };
        match (&self.downloader.http, url) {
            (Some(http), Some(url)) if call.origin == SourceAuthor::FirstParty => {
                http.access_rules().add_user_origin(&url);
            }
            (Some(http), Some(url)) => http.access_rules().add_third_party_registry(&url),
            (None, _) | (_, None) => {}
        }
    }

    /// Selects the version that matches the constraints from those in the registry, or under
    /// `--offline` from those in the cache or mirror.
    ///
    /// Fails if the versions or a release date cannot be fetched, no version matches, or all
    /// matching versions are denied or too new.
    pub async fn select_version(
        &self,
        addr: &ModuleAddr,
        constraints: Option<&ModuleConstraints>,
        offline: OfflineVersions<'_>,
        locked: Option<&ModuleVersion>,
    ) -> Result<ModuleVersion, ModuleInstallError> {
        let constraints = constraints.cloned().unwrap_or_default();
        let selection_rules = (LatestVersions::ONE, Prereleases::ExactOnly);
        let available = self.available_versions(addr, offline).await?;
        let selection =
            self.select_latest(addr, &constraints, selection_rules, &available, locked).await?;
        if let Some(version) = selection.into_versions(self.policy.warnings())?.pop() {
            return Ok(version);
        }

        if self.is_offline_for(addr) {
            return Err(ModuleDownloadError::Offline.into());
        }

        if let Some(mirror) = self.supplying_mirror(addr).await? {
            let versions = mirror.versions(addr).await?.into_iter();
            let unlisted: BTreeMap<_, _> =
                versions.filter_map(|(version, reason)| Some((version, reason?))).collect();
            let syntax = prerelease_syntax(self.tool());
            let newest =
                constraints.matching(unlisted.keys().rev(), Prereleases::ExactOnly, syntax).next();
            if let Some(version) = newest {
                let add =
                    (!constraints.is_exact()).then(|| add_match_hint(mirror, addr, &constraints));
                return Err(ModuleInstallError::Call(unlisted[version].clone().with_hints(add)));
            }
        }

        Err(no_matching_module_version(self, addr, &constraints, &available))
    }

    /// The versions in the registry, or under `--offline` those in the cache or mirror.
    ///
    /// Fails if the registry or mirror cannot be queried or does not have the module.
    pub async fn available_versions(
        &self,
        addr: &ModuleAddr,
        offline: OfflineVersions<'_>,
    ) -> Result<Arc<Vec<ModuleVersion>>, ModuleInstallError> {
        let load = async || {
            let mut versions = match (self.supplying_mirror(addr).await?, &self.registry) {
                (Some(mirror), _) => {
                    let versions = mirror.versions(addr).await?.into_iter();
                    versions
                        .filter_map(|(version, reason)| reason.is_none().then_some(version))
                        .collect()
                }
                (None, Some(registry)) => registry.available_versions(addr).await?.versions.clone(),
                (None, None) => offline.list(addr, self.release_scope(addr)).await?,
            };

            // The sort is stable, so the order of equal versions stays.
            versions.sort_by(|a, b| b.total_cmp(a));
            versions.dedup();
            versions.truncate(MAX_VERSIONS);

            let rules = &self.policy.rules;
            let denied =
                versions.iter().filter_map(|version| rules.check_module(addr, version).err());
            self.policy.record_denied(denied);

            if let OfflineVersions::Mirror(destination) = offline
                && !self.is_offline_for(addr)
            {
                self.policy.refuse(destination.refused_versions(addr, rules).await?);
            }
            Ok::<_, ModuleInstallError>(versions)
        };

        self.version_cache.get_or_try_init(addr.clone(), load).await
    }

    /// The reason for each version that the mirror or the registry deprecates, by normalized
    /// version.
    ///
    /// Fails if the mirror cannot be read, or the registry cannot list the module's versions.
    pub async fn deprecations(
        &self,
        addr: &ModuleAddr,
    ) -> Result<BTreeMap<ModuleVersion, String>, Diagnostic> {
        match (self.supplying_mirror(addr).await?, &self.registry) {
            (Some(mirror), _) => mirror.deprecations(addr).await,
            (None, Some(registry)) => {
                Ok(registry.available_versions(addr).await?.deprecations.clone())
            }
            (None, None) => Ok(BTreeMap::new()),
        }
    }

    /// The release dates that take no request for each version, by normalized version.
    ///
    /// Fails like [`Self::deprecations`].
    pub(crate) async fn listed_dates(
        &self,
        addr: &ModuleAddr,
    ) -> Result<BTreeMap<ModuleVersion, Timestamp>, Diagnostic> {
        match (self.supplying_mirror(addr).await?, &self.registry) {
            (Some(mirror), _) => mirror.stored_dates(addr).await,
            (None, Some(registry)) => {
                Ok(registry.available_versions(addr).await?.discovered.clone())
            }
            (None, None) => Ok(BTreeMap::new()),
        }
    }

    /// The newest versions in `available` that constraints and rules allow. `locked` is the version
    /// that a lock file has, to which the minimum age does not apply.
    ///
    /// Fails like [`Self::check_release`].
    pub async fn select_latest(
        &self,
        addr: &ModuleAddr,
        constraints: &ModuleConstraints,
        (latest, prereleases): (LatestVersions, Prereleases),
        available: &[ModuleVersion],
        locked: Option<&ModuleVersion>,
    ) -> Result<VersionSelection<ModuleVersion>, ModuleInstallError> {
        let matching = constraints.matching(available, prereleases, prerelease_syntax(self.tool()));
        let check = async |version| self.check_release(addr, version, locked).await;
        select_latest(matching, latest, check).await
    }

    /// The rule that blocks a version, if any.
    ///
    /// Fails if a minimum age applies and the request for the release date fails.
    pub async fn check_release(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
        locked: Option<&ModuleVersion>,
    ) -> Result<Option<Box<BlockedRelease>>, ModuleInstallError> {
        let rules = &self.policy.rules;
        if let Err(denied) = rules.check_module(addr, version) {
            return Ok(Some(denied));
        }

        let stored_name = ReleaseName::module(addr, &version.normalized());
        if let Some(refused) = self.policy.check_destination(&stored_name) {
            return Ok(Some(refused));
        }

        let Some(limit) = rules.module_age_limit(addr, version) else {
            return Ok(None);
        };
        if locked == Some(version) {
            return Ok(None);
        }

        let released = self.release_date(addr, version).await.map_err(|error| {
            let message = format!("cannot find out when version {version} was released");
            ModuleInstallError::Call(with_min_age_hint(error).context(message))
        })?;

        let released = match released {
            Some(released) => Some(released),
            None => self.registry_date(addr, version).await?,
        };

        Ok(self.policy.check_age(ReleaseName::module(addr, version), limit, released))
    }

    /// Asks Terraform's public registry for a date that the mirror lacks. No other registry has a
    /// date for every module.
    ///
    /// Without an answer the version counts as undated: the run that stored it has asked already,
    /// and mirrors of the first release must go on working in an air gap.
    async fn registry_date(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<Option<Timestamp>, Diagnostic> {
        let Some(registry) = &self.registry else { return Ok(None) };
        if addr.hostname().for_comparison() != Tool::Terraform.default_host()
            || self.supplying_mirror(addr).await?.is_none()
        {
            return Ok(None);
        }

        Ok(registry.published_at(addr, version).await.unwrap_or_else(|error| {
            tracing::info!("cannot ask the registry for a date: {error}");
            None
        }))
    }

    /// Why the mirror refuses the module of `call`, which may already be on this machine. `None` if
    /// it does not, or cannot be reached.
    pub async fn mirror_denial(
        &self,
        call: &UnresolvedCall,
        version: Option<&ModuleVersion>,
    ) -> Option<Diagnostic> {
        match &call.source {
            ModuleSource::Registry(RegistryModule { addr, .. }) => {
                self.policy
                    .ask_mirror(self.registry_mirror(addr)?.release_denial(addr, version?))
                    .await
            }
            ModuleSource::Remote(module) => {
                let specified_by = SpecifiedBy::from(call.origin);
                let module = SpecifiedModule { module: module.with_subdir(""), specified_by };
                self.policy.ask_mirror(self.mirror_for(&module)?.source_denial(&module)).await
            }
            ModuleSource::Local(_) => None,
        }
    }

    /// When a version was released; `None` if the mirror or the registry does not report it.
    ///
    /// Fails if the mirror or the registry cannot be queried, or its response is invalid.
    pub async fn release_date(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<Option<Timestamp>, Diagnostic> {
        match (self.supplying_mirror(addr).await?, &self.registry) {
            (Some(mirror), _) => mirror.release_date(addr, version).await,
            (None, Some(registry)) => registry.published_at(addr, version).await,
            (None, None) => Ok(None),
        }
    }

    /// The location of a version's package, and the module's directory in it.
    ///
    /// Fails if the registry or mirror cannot be queried, does not have the version, or returns an
    /// invalid location.
    pub async fn locate(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<(ModulePackageSource, PackageSubdir), ModuleInstallError> {
        if let Some(mirror) = self.supplying_mirror(addr).await? {
            let (release, dir) = mirror.locate(addr, version).await?;
            return Ok((ModulePackageSource::Mirrored(release), dir));
        }

        let registry = self.registry.as_ref().ok_or(ModuleDownloadError::Offline)?;
        let location = registry.location(addr, version, self.tool()).await?;
        Ok(split_location(&location)?)
    }

    /// Converts `error`. If it is due to `--offline`, adds why the cache was of no use.
    pub fn explain(&self, error: ModuleInstallError) -> Diagnostic {
        match self.cache_limitation {
            Some(limitation) if error.is_offline() => limitation.offline_module_error(),
            Some(_) | None => error.into(),
        }
    }

    /// Why a package was not read under `--offline`, as a clause for warnings.
    pub fn offline_reason(&self) -> String {
        match self.cache_limitation {
            Some(limitation) => limitation.to_string(),
            None => "it is not in the package cache".to_owned(),
        }
    }

    /// Turns `error` into "cannot VERB module `KEY`", with the location of the call.
    pub fn call_error(
        &self,
        verb: &'static str,
        call: &UnresolvedCall,
        lock: Option<&ModuleLock>,
        error: ModuleInstallError,
    ) -> Diagnostic {
        let mut error = match error.mismatch() {
            Some(mismatch) => mismatch.error(relock_command(&call.key, &mismatch.locked, lock)),
            None => attribute_to_source(name_constraints(self.explain(error), call), &call.source),
        };
        if self.is_behind_mirror && self.mirror.is_none() && error.kind() == ErrorKind::Remote {
            error = error.hint_first("your CLI configuration mirrors only providers; if you have a mirror with modules, pass `--mirror MIRROR`");
        }

        let error = error.context(format!("cannot {verb} module `{}`", call.key));
        error.citing(&call.location, LocationStyle::Parentheses)
    }

    /// Like [`Self::fetch`], for the `origin` that [`Self::locate`] has returned for a version. If
    /// its URL is refused, asks the registry once more, because the URL may have expired.
    ///
    /// Fails like [`Self::fetch`], and if the registry gives no new URL for the same package.
    pub async fn fetch_release(
        &self,
        (addr, version): (&ModuleAddr, &ModuleVersion),
        origin: &ModulePackageSource,
        locked: Option<&LockedCommit>,
        dir: &ConfinedPath,
    ) -> Result<FetchedRelease, ModuleDownloadError> {
        let result = Box::pin(self.fetch_located(origin, locked, dir)).await;
        let (Err(ModuleDownloadError::UrlRefused(error)), Some(registry), None) =
            (&result, &self.registry, self.supplying_mirror(addr).await?)
        else {
            return Ok(FetchedRelease { module: result?, renewed: None });
        };

        tracing::info!("{error}; asking the registry for a new URL");
        let location = Box::pin(registry.renew_location(addr, version, self.tool())).await?;
        let (origin, subdir) = split_location(&location)?;

        let module = Box::pin(self.fetch_located(&origin, locked, dir)).await?;
        Ok(FetchedRelease { module, renewed: Some((origin, subdir)) })
    }

    /// Fetches a package into the empty directory `dir`. For a git branch, fetches the `locked`
    /// commit.
    ///
    /// Fails like [`ModuleDownloader::fetch`], or if the mirror cannot supply the package.
    pub async fn fetch(
        &self,
        origin: &ModulePackageSource,
        locked: Option<&LockedCommit>,
        dir: &ConfinedPath,
    ) -> Result<ModuleDownload, ModuleDownloadError> {
        if let ModulePackageSource::Source(module) = origin
            && let Some(mirror) = self.mirror_for(module)
            && !self.remote_falls_back(module).await?
        {
            return mirror.fetch_source(module, locked, &self.downloader, dir).await;
        }

        self.fetch_located(origin, locked, dir).await
    }

    /// Fetches from exactly `origin`. If a registry bypasses the mirror, so do its downloads.
    async fn fetch_located(
        &self,
        origin: &ModulePackageSource,
        locked: Option<&LockedCommit>,
        dir: &ConfinedPath,
    ) -> Result<ModuleDownload, ModuleDownloadError> {
        match origin {
            ModulePackageSource::Source(module) => self.downloader.fetch(module, locked, dir).await,
            ModulePackageSource::Mirrored(release) => {
                let mirror = self.mirror.as_ref().ok_or(ModuleDownloadError::Offline)?;
                mirror
                    .fetch_release(release, &self.downloader, dir)
                    .await
                    .map(ModuleDownload::Files)
            }
            ModulePackageSource::Direct(archive) => {
                Ok(ModuleDownload::Files(self.downloader.fetch_direct(archive, dir).await?))
            }
            ModulePackageSource::Cached { .. } => Err(ModuleDownloadError::Offline),
        }
    }
}

/// The package at a location, and the module's directory in it.
fn split_location(
    location: &ModuleLocation,
) -> Result<(ModulePackageSource, PackageSubdir), ModuleDownloadError> {
    Ok(match location {
        ModuleLocation::Source(remote) => {
            (ModulePackageSource::Source(remote.without_subdir()), remote.module.subdir().parse()?)
        }
        ModuleLocation::Direct(archive) => {
            (ModulePackageSource::Direct(archive.clone()), PackageSubdir::root())
        }
    })
}

/// How constraints have to name prereleases for `tool`.
pub fn prerelease_syntax(tool: Tool) -> PrereleaseSyntax {
    match tool {
        Tool::Terraform => PrereleaseSyntax::Bare,
        Tool::Tofu => PrereleaseSyntax::WithV,
    }
}

/// The error for constraints that match none of `available`, which is sorted from newest to oldest.
pub(crate) fn no_matching_module_version(
    resolver: &ModuleResolver,
    addr: &ModuleAddr,
    constraints: &ModuleConstraints,
    available: &[ModuleVersion],
) -> ModuleInstallError {
    let mirror = resolver.registry_mirror(addr);
    let is_mirrored = mirror.is_some();
    let source = if is_mirrored { "mirror" } else { "registry" };
    let location = if is_mirrored { " in the mirror" } else { "" };

    let (message, hint) = match available.iter().find(|version| !version.is_prerelease()) {
        None => (
            format!("the {source} has no versions of module `{addr}`"),
            hint!("run ", Suggestion::ListVersions(addr.to_string()), " to list prereleases"),
        ),
        Some(newest) => (
            format!(
                "no version of module `{addr}`{location} matches `{constraints}`; the newest is {newest}"
            ),
            hint!(
                "run ",
                Suggestion::ListVersions(addr.to_string()),
                " to list the available versions"
            ),
        ),
    };

    let error = ErrorKind::NotFound.error(message).hint(hint);
    ModuleInstallError::Call(match mirror {
        Some(mirror) => {
            attribute_to_mirror(error, &mirror.location(), addr, &constraints.to_string())
        }
        None => error,
    })
}

/// The hint to add a version that matches `constraints` to `mirror`.
fn add_match_hint(
    mirror: &dyn ModuleMirror,
    addr: &ModuleAddr,
    constraints: &ModuleConstraints,
) -> Hint {
    let addr = addr.to_string();
    let addition = MirrorAddition::new(Some(addr.clone()), mirror.location());
    add_to_mirror_hint(addition).with_constraints(&addr, &constraints.to_string())
}

/// Adds the constraints of `call` to the error for a module that a mirror lacks altogether.
fn name_constraints(error: Diagnostic, call: &UnresolvedCall) -> Diagnostic {
    let (ModuleSource::Registry(module), Some(constraints)) = (&call.source, &call.constraints)
    else {
        return error;
    };

    let addr = module.addr.to_string();
    let hints = error.hints();
    let error = error.map_hints(|hint| hint.with_constraints(&addr, &constraints.to_string()));
    if error.hints() == hints {
        return error;
    }

    error.context(format!("the call requires `{constraints}`"))
}

/// Attaches a reason that names the module source or its host, unless `error` has one. The errors
/// of several calls with that reason are printed as one.
fn attribute_to_source(error: Diagnostic, source: &ModuleSource) -> Diagnostic {
    let id = source.id();
    let package = module_fact(id.as_str(), None, "").subject;
    let location = short_repository(id.as_str());

    let error = match location.split_once('/') {
        Some((host, _)) if !host.ends_with(':') => {
            attribute_to_host(error, host.to_owned(), package.clone())
        }
        Some(_) | None => error,
    };

    if error.reason().is_some() {
        return error;
    }
    error.clone().with_reason(ReasonKind::Module { package, error }.with([]))
}
