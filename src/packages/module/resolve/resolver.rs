//! Resolves a module call to its package, and decides whether the mirror or the origin supplies it.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use jiff::Timestamp;
use tokio::sync::Mutex;
use url::Url;

use provender_configuration::UnresolvedCall;
use provender_foundation::address::{
    Getter, Hostname, ModuleAddr, ModuleSource, RegistryModule, SourceAuthor, Tool,
};
use provender_foundation::archive::ModuleLimits;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hash::Sha256Digest;
use provender_foundation::task::SingleFlightCache;
use provender_foundation::version::ModuleVersion;
use provender_protocols::git::{GitClient, GitSource, Refs};
use provender_protocols::http::{RetryPolicy, SpecifiedBy};
use provender_protocols::registry::{ModuleRegistryClient, SpecifiedModule};
use provender_settings::{DirectSources, Environment};

use crate::cache::{CacheLimitation, ReleaseScope};
use crate::gate::{Admitted, Purpose, ReleasePolicy};
use crate::module::download::{ModuleDownloadError, ModuleDownloader, Subdir};
use crate::module::error::ModuleInstallError;
use crate::module::job::{ModuleJob, ModulePackage, ResolvedModuleJob};
use crate::module::mirror::{CatalogSource, ModuleMirror, UncatalogedModules};
use crate::module::resolve::releases::OfflineVersions;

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
    /// See `FetchRules::outlasts_outage`.
    pub outlasts_outage: bool,
    /// Lets all calls of a module share one list of versions.
    pub version_cache: ModuleVersionCache,
    /// Lets the gate list the refs of each repository once.
    pub refs: RefsCache,
}

/// The versions of each module that a run can choose from, newest first. Of several equal ones, the
/// first is chosen.
pub(crate) type ModuleVersionCache = SingleFlightCache<ModuleAddr, Vec<ModuleVersion>>;

impl ModuleResolver {
    /// Creates a resolver that makes no requests, so only local directories and archives can be
    /// used.
    pub fn offline(tool: Tool, policy: Arc<ReleasePolicy>) -> Self {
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
            policy,
            is_behind_mirror: false,
            cache_limitation: None,
            outlasts_outage: false,
            version_cache: ModuleVersionCache::default(),
            refs: RefsCache::default(),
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
        if self.bypasses_mirror(module) { None } else { self.mirror.as_deref() }
    }

    /// The mirror that replaces the server of the repository `source`.
    pub(super) fn repository_mirror(&self, source: &GitSource) -> Option<&dyn ModuleMirror> {
        let is_direct = source.is_local() || self.direct.has_source(&source.url);
        if is_direct { None } else { self.mirror.as_deref() }
    }

    /// The digest of the mirror that says where the ref of `package` points; `None` if its origin
    /// does, or if it cannot move.
    pub(crate) fn ref_scope(&self, package: &ModulePackage) -> Option<Sha256Digest> {
        let ModulePackage::Remote(module) = package else { return None };

        let is_pinned = GitSource::from_module(module).is_ok_and(|git| git.commit().is_some());
        if is_pinned || self.bypasses_mirror(module) { None } else { self.mirror_id }
    }

    fn bypasses_mirror(&self, module: &SpecifiedModule) -> bool {
        let is_local = module.module.is_local_path()
            || GitSource::from_module(module).is_ok_and(|source| source.is_local());
        is_local || self.direct.has_source(module.module.package())
    }

    /// Like [`Self::registry_mirror`], but `None` if the module falls back to its registry.
    pub(super) async fn supplying_mirror(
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
                if let ModulePackage::Release(_, version) = &*package {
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
    ) -> Result<(Admitted<ModulePackage>, Subdir), ModuleInstallError> {
        let call = &job.call;
        let directory = || call.source.directory().map_err(ModuleDownloadError::from);

        match &call.source {
            ModuleSource::Registry(RegistryModule { addr, .. }) => {
                let subdir = Subdir::Literal(directory()?);
                let version = self.version_for(job, addr, offline).await?;
                let release = Box::pin(self.admit_version(addr, &version, Purpose::Keep)).await??;
                Ok((release.for_package(ModulePackage::Release(addr.clone(), version)), subdir))
            }
            ModuleSource::Remote(module) => {
                let purpose = if job.locked.is_some() { Purpose::Keep } else { Purpose::Add };
                let entry = job.locked.as_ref().or(job.previous.as_deref());
                let commit = entry.and_then(|entry| entry.identity.commit());
                let release = Box::pin(self.admit_remote(call, module, commit, purpose)).await??;

                let subdir = Subdir::Pattern(directory()?);
                if module.is_local_path() && call.origin != SourceAuthor::FirstParty {
                    return Err(ModuleDownloadError::local_path_in_download().into());
                }

                let specified_by = SpecifiedBy::from(call.origin);
                let mut module = module.with_subdir("");
                module.has_terragrunt_hosts =
                    call.key.is_unit_source() && module.getter() == Getter::S3;
                let module = SpecifiedModule { module, specified_by };
                Ok((release.for_package(ModulePackage::Remote(module)), subdir))
            }
            ModuleSource::Local(path) => Err(ModuleDownloadError::no_local(path.as_ref()).into()),
        }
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
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct RefsKey {
    pub(super) url: String,
    /// Who named the repository, which decides whether the user's logins are sent.
    pub(super) specified_by: SpecifiedBy,
    /// The memory address of the mirror that is asked, and the ref for which it may have to peel the
    /// tags. That is empty for all commit ids.
    pub(super) mirror: Option<(usize, Option<String>)>,
}

/// The tags whose dates were requested; `None` for one that has no date.
pub(super) type KnownDates = BTreeMap<String, Option<Timestamp>>;

/// Lists the branches and tags of each repository once, and fetches each tag's date once.
#[derive(Debug, Default)]
pub struct RefsCache {
    pub(super) refs: SingleFlightCache<RefsKey, Result<Arc<Refs>, Diagnostic>>,
    pub(super) dates: SingleFlightCache<RefsKey, Mutex<Result<KnownDates, Diagnostic>>>,
    /// The package cache, which keeps the refs that a denial depends on. The run may create it later.
    pub(super) cache_dir: Option<PathBuf>,
    /// Whether the gate fails if a denial depends on tags that are unknown. Otherwise it warns.
    pub(super) requires_tags: AtomicBool,
}
