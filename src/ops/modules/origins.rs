//! Where modules come from: the version for a call, and the location of its package (facts/modules
//! 2.3, 3.4).

use std::collections::BTreeSet;
use std::sync::Arc;

use url::Url;

use crate::address::{Hostname, ModuleAddr, ModuleSource, PackageDir, RegistryModule, Tool};
use crate::config::{Environment, OpenCall};
use crate::disk::RootedPath;
use crate::document::RefusedRelease;
use crate::failure::{ExitCode, hint};
use crate::http::{Memo, RetryPolicy, SpecifiedBy};
use crate::ops::ModuleInstallError;
use crate::ops::modules::follow::{Resolved, Wanted};
use crate::ops::modules::packages::PackageOrigin;
use crate::ops::modules::releases::OfflineVersions;
use crate::ops::packages::selection::{Chosen, choose_latest, without_date};
use crate::package::ModuleLimits;
use crate::registry::{ModuleLocation, ModuleRegistryClient, NamedModule};
use crate::source::{GitProgram, GotModule, ModuleFetchError, ModuleGetter, ReleasePolicy, Subdir};
use crate::version::{Latest, ModuleConstraints, ModuleVersion, NamedPrerelease, Prereleases};

/// The clients that modules are fetched with.
#[derive(Debug)]
pub struct ModuleOrigins {
    /// `None` under `--offline`.
    pub registry: Option<ModuleRegistryClient>,
    pub getter: ModuleGetter,
    /// Which releases may be chosen.
    pub policy: Arc<ReleasePolicy>,
    /// Whether all providers come from mirrors, as on the far side of an air gap.
    pub is_behind_mirror: bool,
    pub offered: OfferedModules,
}

/// The versions of each module that a run can choose from, newest first. Of several equal ones, the first
/// is chosen.
pub type OfferedModules = Memo<ModuleAddr, Vec<ModuleVersion>>;

/// The maximum number of versions of a module that are compared with the constraints of each call. No
/// module has that many.
const MOST_VERSIONS: usize = 100_000;

/// A module package, as calls name it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::ops) enum ModulePackage {
    /// A version of a module in a registry.
    Release(ModuleAddr, ModuleVersion),
    Remote(NamedModule),
}

impl ModulePackage {
    /// Identifies the package among all others.
    pub(in crate::ops) fn name(&self) -> String {
        match self {
            Self::Release(addr, version) => format!("{addr} {version}"),
            Self::Remote(module) => module.module.package().to_owned(),
        }
    }
}

impl ModuleOrigins {
    /// Makes no requests; only local directories and archives can be used.
    pub fn offline(tool: Tool) -> Self {
        Self {
            registry: None,
            getter: ModuleGetter {
                oci: None,
                http: None,
                retry: RetryPolicy::none(),
                tool,
                limits: ModuleLimits::default(),
                git: GitProgram::default(),
                environment: Environment::default(),
            },
            policy: Arc::default(),
            is_behind_mirror: false,
            offered: OfferedModules::default(),
        }
    }

    /// The tool whose rules apply.
    pub(in crate::ops) fn tool(&self) -> Tool {
        self.getter.tool
    }

    /// Finds the package of a call, and how the call names the module's directory in it. Selects
    /// a version unless the call has one.
    pub(in crate::ops) async fn resolve(
        &self,
        mut wanted: Wanted,
        offline: OfflineVersions<'_>,
    ) -> Result<Resolved, (Wanted, ModuleInstallError)> {
        self.note_call(&wanted.call);
        match self.package_of(&wanted, offline).await {
            Ok((package, subdir)) => {
                if let ModulePackage::Release(_, version) = &package {
                    wanted.version = Some(version.clone());
                }
                Ok(Resolved { wanted, package, subdir })
            }
            Err(error) => Err((wanted, error)),
        }
    }

    async fn package_of(
        &self,
        wanted: &Wanted,
        offline: OfflineVersions<'_>,
    ) -> Result<(ModulePackage, Subdir), ModuleInstallError> {
        let call = &wanted.call;
        let dir = call.source.directory().map_err(ModuleFetchError::from)?;
        match &call.source {
            ModuleSource::Registry(RegistryModule { addr, .. }) => {
                let version = if let Some(version) = &wanted.version {
                    self.policy.rules.check_module(addr, version)?;
                    version.clone()
                } else {
                    let (constraints, locked) = (&call.constraints, &wanted.previous);
                    self.select_version(addr, constraints.as_ref(), offline, locked.as_ref())
                        .await?
                };
                Ok((ModulePackage::Release(addr.clone(), version), Subdir::Literal(dir)))
            }
            ModuleSource::Remote(module) if module.is_on_disk() && !call.is_own => {
                Err(ModuleFetchError::local_path_in_download().into())
            }
            ModuleSource::Remote(module) => {
                let by = if call.is_named { SpecifiedBy::User } else { SpecifiedBy::Others };
                let module = module.with_subdir("");
                Ok((ModulePackage::Remote(NamedModule { module, by }), Subdir::Pattern(dir)))
            }
            ModuleSource::Local(path) => Err(ModuleFetchError::no_local(path.as_ref()).into()),
        }
    }

    /// Records the hosts of registries that the user named.
    pub fn note_own_hosts<'h>(&self, hosts: impl IntoIterator<Item = &'h Hostname>) {
        if let Some(http) = &self.getter.http {
            let urls = hosts.into_iter().map(|host| host.url("/"));
            urls.for_each(|url| http.rules().note_own(&url));
        }
    }

    /// Records the hosts of registries that modules of others need.
    pub(in crate::ops) fn note_hosts_of_others(&self, hosts: &BTreeSet<Hostname>) {
        if let Some(http) = &self.getter.http {
            let urls = hosts.iter().map(|host| host.url("/"));
            urls.for_each(|url| http.rules().note_registry_of_others(&url));
        }
    }

    /// Records who has chosen the source's address.
    pub(in crate::ops) fn note_call(&self, call: &OpenCall) {
        let url = match &call.source {
            ModuleSource::Registry(module) => Some(module.addr.hostname().url("/")),
            ModuleSource::Remote(module) => Url::parse(module.url()).ok(),
            ModuleSource::Local(_) => None,
        };
        match (&self.getter.http, url) {
            (Some(http), Some(url)) if call.is_own => http.rules().note_own(&url),
            (Some(http), Some(url)) => http.rules().note_registry_of_others(&url),
            (None, _) | (_, None) => {}
        }
    }

    /// Selects the version that matches the constraints from those in the registry, or under
    /// `--offline` from those in the cache or mirror.
    pub(in crate::ops) async fn select_version(
        &self,
        addr: &ModuleAddr,
        constraints: Option<&ModuleConstraints>,
        offline: OfflineVersions<'_>,
        locked: Option<&ModuleVersion>,
    ) -> Result<ModuleVersion, ModuleInstallError> {
        let constraints = constraints.cloned().unwrap_or_default();
        let how = (Latest::ONE, Prereleases::ExactOnly);
        let offered = self.offered(addr, offline).await?;
        let chosen = self.latest(addr, &constraints, how, &offered, locked).await?;
        if let Some(version) = chosen.accepted()?.pop() {
            return Ok(version);
        }
        if self.registry.is_none() {
            return Err(ModuleFetchError::Offline.into());
        }
        Err(no_matching_module_version(addr, &constraints, &offered))
    }

    /// The versions in the registry, or under `--offline` those in the cache or mirror.
    pub(in crate::ops) async fn offered(
        &self,
        addr: &ModuleAddr,
        offline: OfflineVersions<'_>,
    ) -> Result<Arc<Vec<ModuleVersion>>, ModuleInstallError> {
        let ask = async || {
            let mut versions = match &self.registry {
                Some(registry) => registry.available_versions(addr).await?.versions.clone(),
                None => offline.of(addr, self.tool()).await,
            };
            // The sort is stable, so the order of equal versions stays.
            versions.sort_by(|a, b| b.total_cmp(a));
            versions.dedup();
            versions.truncate(MOST_VERSIONS);
            let rules = &self.policy.rules;
            let denied = versions.iter().filter_map(|it| rules.check_module(addr, it).err());
            self.policy.note_denied(denied);
            Ok::<_, ModuleInstallError>(versions)
        };
        self.offered.get_or_ask(addr.clone(), ask).await
    }

    /// The newest versions among `offered` that constraints and rules allow. `locked` is the version
    /// that a lock file has, which may have any age.
    pub(in crate::ops) async fn latest(
        &self,
        addr: &ModuleAddr,
        constraints: &ModuleConstraints,
        (latest, prereleases): (Latest, Prereleases),
        offered: &[ModuleVersion],
        locked: Option<&ModuleVersion>,
    ) -> Result<Chosen<ModuleVersion>, ModuleInstallError> {
        let matching = constraints.matching(offered, prereleases, named_prerelease(self.tool()));
        let refusal = async |version| self.refusal(addr, version, locked).await;
        choose_latest(matching, latest, refusal).await
    }

    /// Why the rules do not allow a version.
    async fn refusal(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
        locked: Option<&ModuleVersion>,
    ) -> Result<Option<Box<RefusedRelease>>, ModuleInstallError> {
        let rules = &self.policy.rules;
        if let Err(denied) = rules.check_module(addr, version) {
            return Ok(Some(denied));
        }
        let limit = rules.age_of_module(addr, version);
        let Some(limit) = limit.filter(|_| locked != Some(version)) else {
            return Ok(None);
        };
        let released = match &self.registry {
            Some(registry) => registry.published(addr, version).await,
            None => Ok(None),
        };
        let released = released.map_err(|error| {
            let message = format!("cannot find out when version {version} was released");
            ModuleInstallError::Call(without_date(error).context(message))
        })?;
        Ok(self.policy.refusal((addr, addr.hostname(), version), limit, released))
    }

    /// The location of a version's package, and the module's directory in it.
    pub(in crate::ops) async fn locate(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<(PackageOrigin, PackageDir), ModuleInstallError> {
        let registry = self.registry.as_ref().ok_or(ModuleFetchError::Offline)?;
        let location = registry.location(addr, version, self.tool()).await?;
        Ok(match &*location {
            ModuleLocation::Source(remote) => {
                let dir = remote.module.subdir().parse().map_err(ModuleFetchError::from)?;
                (PackageOrigin::Source(remote.whole()), dir)
            }
            ModuleLocation::Direct(archive) => {
                (PackageOrigin::Direct(archive.clone()), PackageDir::whole())
            }
        })
    }

    /// Fetches a package into the empty directory `dir`.
    pub(in crate::ops) async fn fetch(
        &self,
        origin: &PackageOrigin,
        dir: &RootedPath,
    ) -> Result<GotModule, ModuleFetchError> {
        match origin {
            PackageOrigin::Source(module) => self.getter.get(module, dir).await,
            PackageOrigin::Direct(archive) => {
                Ok(GotModule::Files(self.getter.get_direct(archive, dir).await?))
            }
            PackageOrigin::Cached { .. } => Err(ModuleFetchError::Offline),
        }
    }
}

/// How constraints have to name prereleases for `tool`.
pub(in crate::ops) fn named_prerelease(tool: Tool) -> NamedPrerelease {
    match tool {
        Tool::Terraform => NamedPrerelease::Bare,
        Tool::Tofu => NamedPrerelease::WithV,
    }
}

/// The error for constraints that match none of `offered`, which is sorted from newest to oldest.
pub(super) fn no_matching_module_version(
    addr: &ModuleAddr,
    constraints: &ModuleConstraints,
    offered: &[ModuleVersion],
) -> ModuleInstallError {
    let (message, hint) = match offered.iter().find(|version| !version.is_prerelease()) {
        None => (
            format!("the registry has no versions of module `{addr}`"),
            hint!(
                "check the address, because some registries list no versions for an unknown module"
            )
            .and(hint!("run ", ["versions", addr], " to list prereleases")),
        ),
        Some(newest) => (
            format!(
                "no version of module `{addr}` matches `{constraints}`; the newest is {newest}"
            ),
            hint!("run ", ["versions", addr], " to list the available versions"),
        ),
    };
    ModuleInstallError::Call(ExitCode::NotFound.error(message).hint(hint))
}
