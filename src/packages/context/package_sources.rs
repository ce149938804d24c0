//! Builds package sources from the CLI configuration, in the order of its installation methods.

use std::any::Any;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use url::Url;

use provender_foundation::address::{Hostname, ProviderAddr, RepositoryTemplate, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ShellWords, UserDisplay, shell};
use provender_foundation::fs;
use provender_foundation::secret::RedactedUrl;
use provender_protocols::credentials::Credentials;
use provender_protocols::git::UrlRewrites;
use provender_protocols::http::{Client, DownloadPurpose, RetryPolicy};
use provender_protocols::registry::{DiscoveryClient, NetworkMirrorClient, ProviderRegistryClient};
use provender_protocols::signature::{
    ExpiredKeyPolicy, FilenamePolicy, GpgEnforcement, RevokedKeys,
};
use provender_settings::{
    CliConfig, DirectSources, InstallationMethod, InstallationMethodKind, ProviderInstallation,
    UntrustedDirs,
};

use crate::cache::{CacheLimitation, PackageCache};
use crate::context::fetch_rules::SourceKind;
use crate::context::mirror_location::MirrorLocation;
use crate::context::remote_access::RemoteAccess;
use crate::module::ModuleMirror;
use crate::provider::{
    AcceptedLayouts, AliasSource, ChainedSource, ChecksumsFallback, HashTrust,
    NetworkMirrorMethods, NetworkMirrorSource, OciMirrorSource, OfflineSource, OriginPolicy,
    OriginSource, PackageSource, RoutingSource, SourceChain, SourceFilter, SourceTrust,
};

/// Where providers and modules come from.
pub struct Sources {
    pub providers: Box<dyn PackageSource>,
    /// The mirror that supplies modules; `None` if modules come from their origins.
    pub modules: Option<Arc<dyn ModuleMirror>>,
}

/// Builds the sources that read mirrors, with the clients and signature rules of `sources`. The
/// `provender-mirror` crate implements it, because only that crate knows the format of a mirror.
pub trait MirrorSourceFactory: Any + Send + Sync {
    /// The sources of the mirror at `location`, which is opened on first use.
    fn mirror(
        &self,
        sources: &PackageSources,
        location: &MirrorLocation,
        layouts: AcceptedLayouts,
    ) -> Sources;

    /// A filesystem mirror. If it has a catalog, packages must match their entries.
    fn directory(&self, sources: &PackageSources, dir: PathBuf) -> Box<dyn PackageSource>;
}

/// Builds provider sources from the CLI configuration and the clients of one tool.
pub struct PackageSources {
    pub(super) kind: SourceKind,
    /// The packages that bypass the mirror, if `kind` is one.
    pub(super) direct: DirectSources,
    /// The source of the providers in `direct`.
    pub(super) kind_without_mirror: SourceKind,
    /// Whether the mirror of `kind` is the choice of a project file in the checkout.
    pub(super) is_mirror_from_checkout: bool,
    pub(super) url_rewrites: UrlRewrites,
    pub config: CliConfig,
    pub http: Client,
    pub credentials: Arc<Credentials>,
    pub retry: RetryPolicy,
    /// The service discovery client. It is shared by all sources, so that each host is asked only
    /// once.
    pub discovery: Arc<DiscoveryClient>,
    pub tool: Tool,
    pub enforcement: GpgEnforcement,
    pub expired_keys: ExpiredKeyPolicy,
    pub file_names: FilenamePolicy,
    pub revocations: RevokedKeys,
    pub is_offline: bool,
    /// Why the cache cannot replace the network. Only set for `--offline`.
    pub cache_limitation: Option<CacheLimitation>,
    /// The cache whose checksums may stand in for a host that is down.
    pub(super) outage_cache: Option<PackageCache>,
    /// Base of the relative paths in installation methods: the directory of the root module.
    pub(crate) dir: PathBuf,
    /// The host that `localterraform.com` stands for. Installation methods see the alias, as in the
    /// tools.
    pub(super) backend_host: Option<Hostname>,
    /// The implied local mirrors. Empty if installation methods are configured.
    pub(crate) implied_dirs: Vec<PathBuf>,
    /// The directories of `-plugin-dir`, or the name of the variable that cannot be parsed.
    pub(crate) plugin_dirs: Result<Vec<PathBuf>, &'static str>,
    pub remote: RemoteAccess,
    pub(super) mirrors: Arc<dyn MirrorSourceFactory>,
    pub(crate) checkout: UntrustedDirs,
}

impl PackageSources {
    /// Builds the sources of this [`SourceKind`]. The providers that `methods` leave to their
    /// registries bypass a mirror.
    ///
    /// Fails if `-plugin-dir` is malformed.
    pub(super) fn build(&self, methods: NetworkMirrorMethods) -> Result<Sources, Diagnostic> {
        let sources = self.build_kind(&self.kind)?;
        let permitted = self.permitting_methods();
        let has_exceptions =
            !self.direct.is_empty() || !methods.direct.is_empty() || permitted.is_some();
        if !has_exceptions || !matches!(self.kind, SourceKind::Mirror(..)) {
            return Ok(sources);
        }

        let providers = Box::new(RoutingSource {
            mirror: sources.providers,
            without_mirror: self.build_kind(&self.kind_without_mirror)?.providers,
            direct: self.direct.clone(),
            methods,
            permitted: permitted.map(<[_]>::to_vec),
            backend_host: self.backend_host.clone(),
        });
        Ok(Sources { providers, modules: sources.modules })
    }

    /// The installation methods, if the mirror may supply only the providers that one of them matches.
    /// A checkout chooses where a provider comes from, but cannot allow one that the machine forbids.
    fn permitting_methods(&self) -> Option<&[InstallationMethod]> {
        let applies =
            self.is_mirror_from_checkout && self.kind_without_mirror.uses_installation_methods();
        if applies { self.installation().map(|block| &*block.methods) } else { None }
    }

    fn build_kind(&self, kind: &SourceKind) -> Result<Sources, Diagnostic> {
        let providers: Box<dyn PackageSource> = match (kind, self.installation()) {
            (SourceKind::Registries, _) | (SourceKind::InstallationMethodsExcept(_), None) => {
                self.registries()
            }
            (SourceKind::Mirror(location, layouts), _) => {
                return Ok(self.mirror(location, *layouts));
            }
            (SourceKind::NetworkMirror(url), _) => {
                self.resolving_alias(self.network_mirror_with_catalogs(url, HashTrust::Matching))
            }
            (SourceKind::OciMirror(template), _) => self.oci_mirror(template),
            (SourceKind::InstallationMethods, _) => Box::new(self.installation_chain()?),
            (SourceKind::InstallationMethodsExcept(target), Some(block)) => {
                Box::new(self.configured_chain(block, Some(target)))
            }
        };

        Ok(Sources { providers, modules: None })
    }

    /// The sources of `addr`: the mirror, or else the installation methods in the tools' order.
    ///
    /// Fails if the variable that may contain `-plugin-dir` has an open quote or a shell operator.
    pub fn chain(&self, addr: &ProviderAddr) -> Result<SourceChain, Diagnostic> {
        if let SourceKind::Mirror(location, _) = &self.kind
            && !self.direct.has_provider(addr)
            && self
                .permitting_methods()
                .is_none_or(|all| all.iter().any(|method| method.serves(addr)))
        {
            return Ok(self.mirror_chain(location));
        }

        self.installation_chain()
    }

    fn installation_chain(&self) -> Result<SourceChain, Diagnostic> {
        let plugin_dirs =
            self.plugin_dirs.as_ref().map_err(|variable| {
                ErrorKind::Usage.error(format!(
                    "cannot read `-plugin-dir`: `{variable}` has an open quote or a shell operator"
                )).hint("put arguments with characters such as `;` and `(` in single quotes")
            })?;
        if !plugin_dirs.is_empty() {
            return Ok(self.plugin_dir_chain(plugin_dirs));
        }

        match self.installation() {
            Some(block) => Ok(self.configured_chain(block, None)),
            None => Ok(self.implied_chain()),
        }
    }

    /// The first `provider_installation` block; the tools ignore the others.
    pub fn installation(&self) -> Option<&ProviderInstallation> {
        self.config.provider_installations.first()
    }

    /// Whether the CLI configuration names mirrors and no registry. False for a command that fills
    /// a mirror, since it ignores these settings.
    pub(crate) fn is_behind_mirror(&self) -> bool {
        let methods = self.installation().map_or(&[][..], |block| &block.methods);
        let is_mirror = |method: &InstallationMethod| method.kind != InstallationMethodKind::Direct;
        let is_local_use = self.http.access_rules().purpose() == DownloadPurpose::LocalUse;

        is_local_use && !methods.is_empty() && methods.iter().all(is_mirror)
    }

    /// The methods of the CLI configuration that concern the mirror of these sources; `None` unless
    /// that mirror is a `network_mirror` there.
    pub(super) fn network_mirror_methods(&self) -> Option<NetworkMirrorMethods> {
        let SourceKind::Mirror(MirrorLocation::Http(mirror), _) = &self.kind else { return None };

        let mut methods = NetworkMirrorMethods::default();
        for method in &self.installation()?.methods {
            if method.kind == InstallationMethodKind::Direct {
                methods.direct.push(method.clone());
            } else if is_network_mirror_at(method, mirror) {
                methods.mirror.push(method.clone());
            }
        }

        (!methods.mirror.is_empty()).then_some(methods)
    }

    /// The first `network_mirror` of the CLI configuration that serves `addr`.
    pub fn network_mirror_for(&self, addr: &ProviderAddr) -> Option<&Url> {
        let methods = self.installation()?.methods.iter();
        methods.filter(|method| method.serves(addr)).find_map(network_mirror_url)
    }

    /// The `network_mirror` of the CLI configuration that these sources read in place of a
    /// registry.
    pub(super) fn used_network_mirror(&self) -> Option<Url> {
        if let Some(methods) = self.network_mirror_methods() {
            return methods.mirror.iter().find_map(network_mirror_url).cloned();
        }

        let methods = &self.installation()?.methods;
        let asks_all_registries = methods.iter().any(|method| {
            method.kind == InstallationMethodKind::Direct
                && method.include.is_empty()
                && method.exclude.is_empty()
        });
        if asks_all_registries || !self.kind.uses_installation_methods() {
            return None;
        }
        methods.iter().find_map(network_mirror_url).cloned()
    }

    /// The option of `providers lock` that selects the mirror of these sources, for hints. `None`
    /// unless exactly one mirror is configured.
    pub(super) fn mirror_option(&self) -> Option<ShellWords> {
        if let SourceKind::Mirror(location, _) = &self.kind {
            let is_dir = matches!(location, MirrorLocation::Dir(_));
            let name = if is_dir { "-fs-mirror" } else { "-net-mirror" };
            return Some(shell::option(name, location));
        }

        let mut options =
            self.installation()?.methods.iter().filter_map(|method| match &method.kind {
                InstallationMethodKind::Direct => None,
                InstallationMethodKind::FilesystemMirror { path } => {
                    Some(shell::option("-fs-mirror", path.display()))
                }
                InstallationMethodKind::NetworkMirror { url, .. } => {
                    Some(shell::option("-net-mirror", RedactedUrl::new(url)))
                }
                InstallationMethodKind::OciMirror { template } => {
                    Some(shell::option("-oci-mirror", template))
                }
            });
        let first = options.next();
        if options.next().is_none() { first } else { None }
    }

    /// Names the network mirror of the CLI configuration, if this command asks registries instead.
    fn unused_mirror_hint(&self) -> Option<String> {
        if self.kind != SourceKind::Registries {
            return None;
        }

        let url = self.installation()?.methods.iter().find_map(network_mirror_url)?;
        let url = RedactedUrl::new(url);
        let remedy = match self.http.access_rules().purpose() {
            DownloadPurpose::LocalUse if self.kind_without_mirror.uses_installation_methods() => {
                "leave out `--no-mirror`".to_owned()
            }
            DownloadPurpose::LocalUse => format!("pass {}", shell::option("--mirror", url)),
            DownloadPurpose::Mirror => format!("pass {} to `mirror`", shell::option("--from", url)),
            DownloadPurpose::MirrorOnRequest => return None,
        };
        Some(format!("this command asks the registry; to use your network mirror, {remedy}"))
    }

    /// Providers under development, with the directories of their plugins.
    pub fn dev_overrides(&self) -> BTreeMap<ProviderAddr, PathBuf> {
        self.installation().map_or_else(BTreeMap::new, |block| block.dev_overrides.clone())
    }

    pub(super) fn registries(&self) -> Box<dyn PackageSource> {
        self.registries_with(self.http.clone(), Arc::clone(&self.discovery))
    }

    /// The origin registries, which get the credentials of these clients.
    pub(super) fn registries_with(
        &self,
        http: Client,
        discovery: Arc<DiscoveryClient>,
    ) -> Box<dyn PackageSource> {
        if self.is_offline {
            let limitation = self.cache_limitation;
            return Box::new(OfflineSource::for_origin(self.tool, self.enforcement, limitation));
        }

        let registry = ProviderRegistryClient::new(http, discovery, self.retry)
            .with_alternative(self.unused_mirror_hint());
        let rules = OriginPolicy {
            tool: self.tool,
            enforcement: self.enforcement,
            file_names: self.file_names,
            revoked_keys: self.revocations.clone(),
        };

        let fallback = self.outage_cache.clone().map(ChecksumsFallback::new);
        self.resolving_alias(Box::new(OriginSource::new(registry, rules).with_fallback(fallback)))
    }

    fn mirror(&self, location: &MirrorLocation, layouts: AcceptedLayouts) -> Sources {
        let Sources { providers, modules } = self.mirrors.mirror(self, location, layouts);
        Sources { providers: self.resolving_alias(providers), modules }
    }

    fn resolving_alias(&self, source: Box<dyn PackageSource>) -> Box<dyn PackageSource> {
        let Some(backend_host) = self.backend_host.clone() else { return source };
        Box::new(AliasSource { source, backend_host })
    }

    /// A source for the network mirror at `url`. When offline, all its queries fail.
    pub fn network_mirror(&self, url: Url, trust: HashTrust) -> Box<dyn PackageSource> {
        if self.is_offline {
            return Box::new(OfflineSource::for_network_mirror(self.cache_limitation));
        }

        Box::new(self.online_network_mirror(url, trust))
    }

    /// Like [`Self::network_mirror`], with the dates and denials in the mirror's catalogs.
    fn network_mirror_with_catalogs(&self, url: &Url, trust: HashTrust) -> Box<dyn PackageSource> {
        if self.is_offline {
            return self.network_mirror(url.clone(), trust);
        }

        let location = MirrorLocation::Http(url.clone());
        let catalogs = self.mirrors.mirror(self, &location, AcceptedLayouts::Any).providers;
        Box::new(self.online_network_mirror(url.clone(), trust).with_catalogs(catalogs))
    }

    fn online_network_mirror(&self, url: Url, trust: HashTrust) -> NetworkMirrorSource {
        let credentials = Arc::clone(&self.credentials);
        let client = NetworkMirrorClient::new(self.http.clone(), url, credentials, self.retry);
        NetworkMirrorSource::new(client, trust)
    }

    /// A source for the OCI repositories that `template` names. When offline, all its queries fail.
    pub fn oci_mirror(&self, template: &RepositoryTemplate) -> Box<dyn PackageSource> {
        if self.is_offline {
            return Box::new(OfflineSource::for_network_mirror(self.cache_limitation));
        }

        Box::new(OciMirrorSource::new(self.remote.registry(&self.http), template.clone()))
    }

    /// The mirror at `location` as the only installation method.
    fn mirror_chain(&self, location: &MirrorLocation) -> SourceChain {
        let link = ChainedSource {
            name: format!("the mirror `{location}`"),
            filter: SourceFilter::All,
            source: self.mirror(location, AcceptedLayouts::Any).providers,
            trust: SourceTrust::Trusted,
        };
        SourceChain::new(vec![link], "`--mirror`".to_owned())
    }

    fn configured_chain(
        &self,
        block: &ProviderInstallation,
        excluded_dir: Option<&Path>,
    ) -> SourceChain {
        let is_target = |method: &&InstallationMethod| match (&method.kind, excluded_dir) {
            (InstallationMethodKind::FilesystemMirror { path }, Some(target)) => {
                is_same_dir(&self.dir.join(path), target)
            }
            _ => false,
        };

        let methods = block.methods.iter().filter(|method| !is_target(method));
        let links = methods.map(|method| self.chain_link(method)).collect();
        SourceChain::new(links, format!("`{}`", block.location))
    }

    fn chain_link(&self, method: &InstallationMethod) -> ChainedSource {
        let name = format!("{} ({})", method.kind, method.location);
        let filter = SourceFilter::Patterns(method.clone());
        let source = match &method.kind {
            InstallationMethodKind::Direct => self.registries(),
            InstallationMethodKind::FilesystemMirror { path } => {
                return self.dir_link(name, filter, self.dir.join(path));
            }
            InstallationMethodKind::NetworkMirror { url, trust_all_hashes } => {
                let trust = if *trust_all_hashes { HashTrust::All } else { HashTrust::Matching };
                self.network_mirror_with_catalogs(url, trust)
            }
            InstallationMethodKind::OciMirror { template } => self.oci_mirror(template),
        };

        ChainedSource { name, filter, source, trust: SourceTrust::Trusted }
    }

    fn dir_link(&self, name: String, filter: SourceFilter, dir: PathBuf) -> ChainedSource {
        let trust =
            if self.checkout.contains(&dir) { SourceTrust::Checkout } else { SourceTrust::Trusted };
        ChainedSource { name, filter, source: self.mirrors.directory(self, dir), trust }
    }

    /// The sources for the directories of `-plugin-dir`, which replace all installation methods
    /// (facts/providers 6.10).
    fn plugin_dir_chain(&self, dirs: &[PathBuf]) -> SourceChain {
        const VARIABLES: &str = "`TF_CLI_ARGS` or `TF_CLI_ARGS_init`";

        let link = |dir: &PathBuf| {
            let name = format!("{} in {VARIABLES}", shell::option("-plugin-dir", dir.display()));
            self.dir_link(name, SourceFilter::PluginDir, self.dir.join(dir))
        };
        SourceChain::new(dirs.iter().map(link).collect(), VARIABLES.to_owned())
    }

    /// Without configured methods: the implied local mirrors, then the registry for providers that
    /// are in none of these mirrors (facts/providers 6.7).
    fn implied_chain(&self) -> SourceChain {
        let mirror = |dir: &PathBuf| {
            let name = format!("the implied local mirror `{}`", dir.user_display());
            self.dir_link(name, SourceFilter::All, dir.clone())
        };
        let mut links: Vec<ChainedSource> = self.implied_dirs.iter().map(mirror).collect();

        links.push(ChainedSource {
            name: "the provider's registry".to_owned(),
            filter: SourceFilter::NotInLocalMirrors(self.implied_dirs.clone()),
            source: self.registries(),
            trust: SourceTrust::Trusted,
        });

        SourceChain::new(links, "the CLI configuration".to_owned())
    }
}

fn network_mirror_url(method: &InstallationMethod) -> Option<&Url> {
    let InstallationMethodKind::NetworkMirror { url, .. } = &method.kind else { return None };
    Some(url)
}

/// Whether `method` is a `network_mirror` with the URL `mirror`.
pub(super) fn is_network_mirror_at(method: &InstallationMethod, mirror: &Url) -> bool {
    network_mirror_url(method).is_some_and(|url| {
        url.as_str().trim_end_matches('/') == mirror.as_str().trim_end_matches('/')
    })
}

/// Whether two paths lead to the same directory, following links. False if one of them is missing.
pub(crate) fn is_same_dir(one: &Path, other: &Path) -> bool {
    fs::canonicalize(one).is_ok_and(|one| fs::canonicalize(other).is_ok_and(|other| one == other))
}
