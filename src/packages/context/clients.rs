//! Builds everything that fetches providers and modules for one tool, from its CLI configuration.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use provender_configuration::plugin_dirs;
use provender_foundation::address::{ProviderAddr, Tool};
use provender_foundation::archive::ModuleLimits;
use provender_foundation::diagnostic::{Diagnostic, ShellWords, warning};
use provender_foundation::fs::ConfinedPath;
use provender_protocols::credentials::Credentials;
use provender_protocols::git::{GitClient, LfsPointers, secrets_in_address};
use provender_protocols::http::{AccessRules, AllowedHosts, Client, RetryPolicy};
use provender_protocols::registry::{ListingClient, ModuleRegistryClient};
use provender_protocols::signature::{ExpiredKeyPolicy, GpgEnforcement};
use provender_settings::{CliConfig, environment, home_dir, implied_mirror_dirs, netrc_passwords};

use crate::cache::{CacheLimitation, PackageCache};
use crate::context::fetch_rules::{FetchRules, IgnoredSettings, SentCredentials, SourceKind};
use crate::context::mirror_location::{MirrorLocation, missing_mirror};
use crate::context::overrides::{DevOverride, dev_overrides};
use crate::context::package_sources::{PackageSources, Sources};
use crate::context::run_context::RunContext;
use crate::module::{
    ModuleDownloader, ModuleMirror, ModuleResolver, ModuleVersionCache, RefsCache,
    UncatalogedModules,
};
use crate::provider::{
    NetworkMirrorMethods, PackageSizes, PluginCache, PolicySource, ProviderDownloader,
    SignaturePolicy,
};
use crate::report::Reporter;

/// The clients that fetch providers and modules for one tool.
pub struct Clients {
    pub http: Client,
    pub source: Box<PolicySource>,
    /// How `providers lock` selects the mirror of `source`, e.g. `-fs-mirror=DIR`, if that is known.
    pub mirror_option: Option<ShellWords>,
    /// Providers under development, which are not installed.
    pub dev_overrides: BTreeMap<ProviderAddr, DevOverride>,
    /// The tools' plugin cache, if configured.
    pub plugin_cache: Option<PluginCache>,
    pub modules: ModuleResolver,
    /// The client that lists the providers and modules of a registry; `None` if offline.
    pub listing: Option<ListingClient>,
    package_retry: RetryPolicy,
    pub expired_keys: ExpiredKeyPolicy,
    enforcement: GpgEnforcement,
}

impl Clients {
    /// A downloader for providers, with the default signature policy of each source.
    pub fn downloader<'r>(
        &'r self,
        reporter: &'r dyn Reporter,
        cache: Option<&'r PackageCache>,
    ) -> ProviderDownloader<'r> {
        ProviderDownloader {
            http: &self.http,
            retry: self.package_retry,
            signatures: SignaturePolicy::SourceDefault,
            expired_keys: self.expired_keys,
            cache,
            reporter,
            sizes: PackageSizes::default(),
            enforcement: self.enforcement,
        }
    }
}

impl RunContext<'_> {
    /// Builds the sources of providers and modules from the settings and the tool's CLI
    /// configuration.
    ///
    /// Fails like [`Self::package_sources`] and [`PackageSources::chain`].
    pub fn clients(&self, rules: FetchRules<'_>) -> Result<Clients, Diagnostic> {
        let sources = &self.package_sources(rules)?;
        if let Some(url) = sources.used_network_mirror() {
            self.console.set_network_mirror(&url);
        }

        let methods =
            if rules.follows_network_mirror { self.trusted_methods(sources) } else { None };
        let uncataloged = match methods {
            Some(_) => UncatalogedModules::FetchFromOrigin,
            None => UncatalogedModules::Fail,
        };
        let Sources { providers, modules } = sources.build(methods.unwrap_or_default())?;

        let omits_netrc = rules.credentials == SentCredentials::LikeInit
            && sources.tool != Tool::Terraform
            && sources.kind.uses_installation_methods();

        let mut policy = self.policy();
        if rules.ignored_settings == IgnoredSettings::MinAge {
            policy = Arc::new(policy.without_age_limits());
        }

        // Behind a mirror, a registry would otherwise get no credentials (promise 5).
        let http = sources.http.without_netrc();
        let discovery =
            self.discovery(sources.tool, &http, &sources.config, Credentials::default());

        let listing = ListingClient::new(&sources.http, &sources.discovery, sources.retry);
        let registries = sources.registries_with(http, Arc::new(discovery));
        let source = PolicySource::new(providers.into(), Arc::clone(&policy))
            .with_registries(registries, Arc::clone(&self.shared.responding_registries));

        Ok(Clients {
            source: Box::new(source),
            mirror_option: sources.mirror_option(),
            dev_overrides: dev_overrides(sources.dev_overrides(), self.environment, sources.tool),
            plugin_cache: self.plugin_cache(&sources.config, sources.tool),
            modules: ModuleResolver {
                uncataloged,
                policy,
                ..self.module_resolver(sources, modules)
            },
            listing: self.is_online().then_some(listing),
            http: if omits_netrc { sources.http.without_netrc() } else { sources.http.clone() },
            package_retry: RetryPolicy::for_packages(&self.settings.retry),
            expired_keys: self.expired_keys(sources.tool),
            enforcement: self.enforcement(),
        })
    }

    /// The user's methods for the network mirror of `sources`. A file in a checkout does not count,
    /// because a pull request could change it (promise 3).
    fn trusted_methods(&self, sources: &PackageSources) -> Option<NetworkMirrorMethods> {
        let methods = sources.network_mirror_methods()?;

        let location = &sources.installation()?.location;
        if self.is_in_checkout(&location.file) {
            warning!(
                "ignoring the `provider_installation` block ({location}), because a pull request could change it"
            )
            .hint("move the file out of the checkout and any git repository")
            .warn();
            return None;
        }
        Some(methods)
    }

    /// An offline git client, for repositories on this machine.
    pub fn local_git(&self) -> GitClient {
        GitClient {
            working_dir: self.dir.clone(),
            home: home_dir(self.environment),
            temp_dir: self.temp_dir(),
            secrets_dir: self.shared.temp.secrets_dir(),
            stall_timeout: self.settings.retry.stall_timeout,
            ..GitClient::default()
        }
    }

    /// A resolver that finds packages only in the cache and on this machine's disk.
    pub fn offline_resolver(&self, tool: Tool) -> ModuleResolver {
        let mut resolver = ModuleResolver::offline(tool, self.policy());
        resolver.downloader.git = self.local_git();
        resolver.refs = RefsCache::new(self.cache.trusted_dir());
        resolver
    }

    fn git(&self, sources: &PackageSources) -> GitClient {
        let variable = |name| self.environment.non_empty(name);
        let proxies = environment::PROXIES.into_iter().filter_map(variable);
        let secrets = proxies.flat_map(secrets_in_address).chain(netrc_passwords(self.environment));

        GitClient {
            http: self.is_online().then(|| sources.http.clone()),
            ssh_command: variable(environment::GIT_SSH_COMMAND).map(str::to_owned),
            has_askpass: environment::ASKPASS.into_iter().any(|name| variable(name).is_some()),
            secrets: secrets.collect(),
            mirrored_lfs_pointers: match variable(environment::GIT_LFS_SKIP_SMUDGE) {
                Some("1" | "true") => LfsPointers::Warn,
                _ => LfsPointers::Refuse,
            },
            retry: RetryPolicy::for_packages(&self.settings.retry),
            url_rewrites: sources.url_rewrites,
            listed_refs: self.shared.listed_refs.clone(),
            ..self.local_git()
        }
    }

    /// Builds a resolver with an empty version cache. When offline, it has no HTTP or OCI client.
    pub fn module_resolver(
        &self,
        sources: &PackageSources,
        mirror: Option<Arc<dyn ModuleMirror>>,
    ) -> ModuleResolver {
        let mirror_id = match &sources.kind {
            // Another program's mirror has no modules.
            SourceKind::Mirror(MirrorLocation::Dir(_), _) if mirror.is_none() => None,
            SourceKind::Mirror(location, _) => Some(location.digest()),
            SourceKind::InstallationMethods
            | SourceKind::InstallationMethodsExcept(_)
            | SourceKind::Registries
            | SourceKind::NetworkMirror(_)
            | SourceKind::OciMirror(_) => None,
        };

        ModuleResolver {
            mirror,
            mirror_id,
            direct: sources.direct.clone(),
            uncataloged: UncatalogedModules::Fail,
            is_behind_mirror: sources.is_behind_mirror(),
            cache_limitation: sources.cache_limitation,
            outlasts_outage: sources.outage_cache.is_some(),
            registry: (!sources.is_offline).then(|| {
                let discovery = Arc::clone(&sources.discovery);
                ModuleRegistryClient::new(sources.http.clone(), discovery, sources.retry)
            }),
            downloader: ModuleDownloader {
                http: self.is_online().then(|| sources.http.clone()),
                oci: self.is_online().then(|| sources.remote.registry(&sources.http)),
                retry: RetryPolicy::for_packages(&self.settings.retry),
                tool: sources.tool,
                limits: ModuleLimits::default(),
                git: self.git(sources),
                environment: self.environment.clone(),
            },
            policy: self.policy(),
            version_cache: ModuleVersionCache::default(),
            refs: RefsCache::new(self.cache.trusted_dir()),
        }
    }

    /// Chooses where packages come from: the command line, then a configured mirror, then the
    /// other sources that `rules` allow.
    ///
    /// Fails if the configured mirror is malformed and would be used.
    pub fn source_kind(&self, rules: FetchRules<'_>) -> Result<SourceKind, Diagnostic> {
        let configured = self.settings.configured_mirror(&self.project);
        let configured = configured.map(|mirror| mirror.map(|mirror| mirror.location));

        rules.sources.source_kind(self.settings.source.as_ref(), configured)
    }

    /// Reads the CLI configuration, credentials and revoked keys from which sources are built.
    /// This is the first step of [`Self::clients`].
    ///
    /// Fails if a mirror that `rules` select is malformed or is a missing directory, the HTTP
    /// client cannot be built, or a list of signing keys is unreadable or malformed.
    pub fn package_sources(&self, rules: FetchRules<'_>) -> Result<PackageSources, Diagnostic> {
        let kind = self.source_kind(rules)?;
        if let SourceKind::Mirror(MirrorLocation::Dir(dir), _) = &kind
            && !rules.allows_missing_mirror
            && !dir.is_dir()
        {
            return Err(missing_mirror(dir));
        }

        let tool = self.tool;
        let mut config = self.cli_config();

        // Drop the settings that this command must not follow before credentials and service
        // discovery are built from them (promises 3 and 5).
        if rules.bypasses_servers(&kind) {
            config = config.without_server_settings(tool, self.environment);
        }
        if rules.ignored_settings == IgnoredSettings::FromCheckout {
            self.remove_checkout_host_blocks(&mut config);
        }

        config.report_problems(None)?;
        for setting in &config.unsupported {
            if self.is_online() && kind.uses_setting(setting.setting) {
                tracing::warn!("{setting} is not supported yet");
            }
        }

        let credentials = self.credentials(&config)?;
        let with_token =
            credentials.hosts().filter(|host| credentials.configured_token(host).is_some());

        // Without the allowed hosts and `.netrc`, only the registries' own tokens can be sent.
        let (allowed, logins) = if rules.credentials == SentCredentials::RegistryTokens {
            (AllowedHosts::default(), Vec::new())
        } else {
            (self.settings.allowed_hosts.clone(), self.netrc_logins())
        };
        let access = AccessRules::new(rules.download_purpose, allowed);
        let access = access.with_tokens(with_token.map(|host| host.url("/")));
        let http = self.build_http_client(logins, access)?;

        // A revocation that an earlier run has seen holds even if a registry no longer sends it.
        self.shared.revocations.extend(self.signer_files(None).read_revoked()?);

        let environment = self.environment;
        let credentials = Arc::new(credentials);
        let discovery = self.discovery(tool, &http, &config, Arc::clone(&credentials));

        // An offline run depends on the cache. Record why that cannot serve it, for the error
        // message.
        let cache_limitation = if self.is_online() {
            None
        } else if rules.works_from_cache {
            self.cache.limitation()
        } else {
            Some(CacheLimitation::NeedsSource)
        };

        Ok(PackageSources {
            url_rewrites: rules.url_rewrites(&kind),
            is_mirror_from_checkout: self.settings.source.is_none()
                && matches!(self.settings.configured_mirror(&self.project), Ok(Some(mirror)) if mirror.checkout_file.is_some()),
            kind,
            direct: self.direct_sources(rules),
            kind_without_mirror: rules.sources.source_kind(None, Ok(None))?,
            discovery: Arc::new(discovery),
            credentials,
            http,
            retry: RetryPolicy::for_registry(&self.settings.retry),
            tool,
            enforcement: self.enforcement(),
            revocations: self.shared.revocations.clone(),
            file_names: self.settings.file_names,
            expired_keys: self.expired_keys(tool),
            is_offline: !self.is_online(),
            cache_limitation,
            outage_cache: if rules.outlasts_outage { self.existing_cache() } else { None },
            dir: self.dir.clone(),
            backend_host: self.backend_host.clone(),
            remote: self.shared.remote.for_tool(tool),
            mirrors: Arc::clone(&self.shared.mirrors),
            checkout: self.settings.checkout.clone(),
            plugin_dirs: plugin_dirs(environment),
            implied_dirs: if config.provider_installations.is_empty() {
                implied_mirror_dirs(tool, environment, &self.start_dir)
            } else {
                Vec::new()
            },
            config,
        })
    }

    /// Whether a pull request could change this file of the CLI configuration.
    pub(super) fn is_in_checkout(&self, file: &Path) -> bool {
        self.settings.checkout.contains(&self.settings.working_dir.join(file))
    }

    fn remove_checkout_host_blocks(&self, config: &mut CliConfig) {
        config.hosts.retain(|host, block| {
            let is_in_checkout = self.is_in_checkout(&block.location.file);
            if is_in_checkout {
                warning!(
                    "ignoring the `host` block for `{host}` ({}), because a pull request could change it", block.location
                )
                .hint("move the file out of the checkout")
                .warn();
            }
            !is_in_checkout
        });
    }

    /// The tools' plugin cache, if configured. A relative path starts from `--chdir`, as in the
    /// tools.
    fn plugin_cache(&self, config: &CliConfig, tool: Tool) -> Option<PluginCache> {
        let accepts_unlocked = config.plugin_cache_may_break_dependency_lock_file;

        // Removes redundant components, because links will contain the path.
        let dir: PathBuf = self.dir.join(config.plugin_cache_dir.as_ref()?).components().collect();
        // Confine writes above any symlink in the checkout. Entries behind it are then only read,
        // so a pull request cannot redirect writes (promise 2).
        let symlink = self.settings.checkout.find_untrusted_symlink(&dir);
        let root = symlink.and_then(Path::parent).unwrap_or(&dir);
        let confined = ConfinedPath::new(root).join_descendant(&dir);
        Some(PluginCache::new(confined, tool, accepts_unlocked))
    }
}
