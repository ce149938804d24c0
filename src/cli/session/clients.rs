//! Builds everything that fetches providers and modules for one tool, from its CLI configuration.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::address::{ProviderAddr, Tool};
use crate::archive::ModuleLimits;
use crate::cache::PackageCache;
use crate::cli::output::is_interactive;
use crate::cli::session::context::Session;
use crate::cli::session::credentials::CredentialsPaths;
use crate::cli::session::mirror_sources::Sources;
use crate::cli::session::package_sources::{PackageSources, SourceSelection};
use crate::configuration::{RootModule, plugin_dirs};
use crate::diagnostic::Diagnostic;
use crate::fs::RootedPath;
use crate::git::{GitClient, PromptTerminal, secrets_in_address};
use crate::http::{AccessRules, Client, DownloadPurpose, RetryPolicy};
use crate::mirror::trust::TrustPolicy;
use crate::module::{ModuleFetcher, ModuleMirror, ModuleResolver, ModuleVersionCache};
use crate::project::{ChosenVersions, RootContext};
use crate::provider::{
    PackageSizes, PackageSource, PluginCache, PolicySource, ProviderFetcher, SeenSigners,
    SignaturePolicy, UnlockedEntryPolicy,
};
use crate::report::Reporter;
use crate::settings::{
    CliConfig, UnsupportedSetting, environment, home_dir, netrc_passwords, temp_dir,
};
use crate::signature::{ExpiredKeyPolicy, GpgEnforcement, KnownSigners};

/// The clients that fetch providers and modules for one tool.
pub(crate) struct Clients {
    http: Client,
    pub(crate) source: Box<dyn PackageSource>,
    /// Providers under development, with the directories of their plugins.
    pub(crate) dev_overrides: BTreeMap<ProviderAddr, PathBuf>,
    /// The tools' plugin cache, if configured.
    pub(crate) plugin_cache: Option<PluginCache>,
    pub(crate) modules: ModuleResolver,
    package_retry: RetryPolicy,
    expired_keys: ExpiredKeyPolicy,
    enforcement: GpgEnforcement,
    signers: SeenSigners,
}

impl Clients {
    /// Pairs a root module with these clients. `name` is its name in reports.
    pub(crate) fn attach_sources(
        &self,
        name: Option<String>,
        module: RootModule,
    ) -> RootContext<'_> {
        RootContext {
            name,
            module,
            source: &*self.source,
            module_resolver: &self.modules,
            dev_overrides: &self.dev_overrides,
            plugin_cache: self.plugin_cache.as_ref(),
            chosen: ChosenVersions::default(),
        }
    }

    /// A fetcher for providers, with the default signature policy of each source.
    pub(crate) fn fetcher<'r>(
        &'r self,
        reporter: &'r dyn Reporter,
        cache: Option<&'r PackageCache>,
    ) -> ProviderFetcher<'r> {
        ProviderFetcher {
            http: &self.http,
            retry: self.package_retry,
            signatures: SignaturePolicy::SourceDefault,
            expired_keys: self.expired_keys,
            cache,
            reporter,
            sizes: PackageSizes::default(),
            enforcement: self.enforcement,
            signers: self.signers.clone(),
        }
    }
}

impl Session<'_> {
    /// Reads the CLI configuration, and builds the client and the source of packages.
    pub(crate) fn clients(&self, from: SourceSelection<'_>) -> Result<Clients, Diagnostic> {
        self.clients_for_tool(self.tool, from)
    }

    /// Like [`Self::clients`], with the access rules of `purpose` (promise 6). `keys` is the file
    /// of `--keys`.
    pub(crate) fn clients_for_purpose(
        &self,
        purpose: DownloadPurpose,
        from: SourceSelection<'_>,
        keys: Option<&Path>,
    ) -> Result<Clients, Diagnostic> {
        self.build_clients(&self.package_sources_for(self.tool, from, purpose, keys)?, from)
    }

    /// Like [`Self::clients`], for a tool that may differ from the session's.
    pub(crate) fn clients_for_tool(
        &self,
        tool: Tool,
        from: SourceSelection<'_>,
    ) -> Result<Clients, Diagnostic> {
        self.build_clients(
            &self.package_sources_for(tool, from, DownloadPurpose::LocalUse, None)?,
            from,
        )
    }

    fn build_clients(
        &self,
        sources: &PackageSources,
        from: SourceSelection<'_>,
    ) -> Result<Clients, Diagnostic> {
        // OpenTofu uses `.netrc` for modules, but for providers only to mirror them
        // (facts/providers 2.9).
        let is_mirroring = matches!(
            from,
            SourceSelection::Registries
                | SourceSelection::Mirror(..)
                | SourceSelection::NetworkMirror(_)
        );
        let uses_netrc = sources.tool == Tool::Terraform || is_mirroring;
        let Sources { providers, modules } = sources.select(from)?;
        Ok(Clients {
            source: Box::new(PolicySource::new(providers, self.project.policy())),
            dev_overrides: sources.dev_overrides(),
            plugin_cache: self.plugin_cache(&sources.config, sources.tool),
            modules: self.module_resolver(sources, modules),
            http: if uses_netrc { sources.http.clone() } else { sources.http.without_netrc() },
            package_retry: RetryPolicy::new(self.retry_settings.package_retries),
            expired_keys: self.expired_keys(sources.tool),
            enforcement: self.enforcement(),
            signers: self.signers.clone(),
        })
    }

    fn git(&self, sources: &PackageSources) -> GitClient {
        let variable = |name| self.environment.non_empty(name);
        let proxies = environment::PROXIES.into_iter().filter_map(variable);
        let secrets = proxies.flat_map(secrets_in_address).chain(netrc_passwords(self.environment));
        let printer = self.printer.clone();
        GitClient {
            http: self.is_online().then(|| sources.http.clone()),
            working_dir: self.dir.clone(),
            home: home_dir(self.environment),
            ssh_command: variable(environment::GIT_SSH_COMMAND).map(str::to_owned),
            secrets: secrets.collect(),
            terminal: is_interactive()
                .then(|| PromptTerminal::new(move |show| printer.show_bars(show))),
            temp_dir: temp_dir(self.environment),
            stall_timeout: self.retry_settings.stall_timeout,
            ..GitClient::default()
        }
    }

    pub(super) fn module_resolver(
        &self,
        sources: &PackageSources,
        mirror: Option<Arc<dyn ModuleMirror>>,
    ) -> ModuleResolver {
        ModuleResolver {
            mirror,
            is_behind_mirror: sources.is_behind_mirror(),
            registry: sources.module_registry(),
            getter: ModuleFetcher {
                http: self.is_online().then(|| sources.http.clone()),
                oci: self.is_online().then(|| sources.remote_mirrors.registry(&sources.http)),
                retry: RetryPolicy::new(self.retry_settings.package_retries),
                tool: sources.tool,
                limits: ModuleLimits::default(),
                git: self.git(sources),
                environment: self.environment.clone(),
            },
            policy: self.project.policy(),
            version_cache: ModuleVersionCache::default(),
        }
    }

    /// Reads the CLI configuration, and returns the builder for provider sources.
    pub(crate) fn package_sources(
        &self,
        from: SourceSelection<'_>,
    ) -> Result<PackageSources, Diagnostic> {
        self.package_sources_for(self.tool, from, DownloadPurpose::LocalUse, None)
    }

    pub(super) fn package_sources_for(
        &self,
        tool: Tool,
        from: SourceSelection<'_>,
        purpose: DownloadPurpose,
        keys: Option<&Path>,
    ) -> Result<PackageSources, Diagnostic> {
        let mut config = self.cli_config_for(tool);
        if !self.trusts_checkout {
            self.remove_checkout_host_blocks(&mut config);
        }
        for warning in &config.warnings {
            tracing::warn!("{warning}");
        }
        let needed = |it: &&UnsupportedSetting| self.is_online() && from.uses_setting(it.setting);
        for setting in config.unsupported.iter().filter(needed) {
            tracing::warn!("{setting} is not supported yet");
        }
        let credentials = CredentialsPaths::new(self).credentials(self.environment, &config);
        let with_token =
            credentials.hosts().filter(|host| credentials.configured_token(host).is_some());
        let access = AccessRules::new(purpose, self.allowed_hosts.clone());
        let access = access.with_tokens(with_token.map(|host| host.url("/")));
        let http = self.build_http_client(self.netrc_logins(), access)?;
        let mut rules = self.trust_policy(tool, &self.signer_files(keys))?;
        // The target mirror checks the providers in the `--keys` file, so the sources need not.
        rules.remembered.remove_providers_in(&rules.named);
        let rules = TrustPolicy { named: KnownSigners::default(), ..rules };
        self.revocations.extend(rules.remembered.revoked().cloned());
        let (environment, working_dir) = (self.environment, &self.working_dir);
        let credentials = Arc::new(credentials);
        let discovery = self.discovery(tool, &http, &config, Arc::clone(&credentials));
        Ok(PackageSources {
            discovery: Arc::new(discovery),
            credentials,
            http,
            retry: RetryPolicy::new(self.retry_settings.registry_retries),
            tool,
            enforcement: self.enforcement(),
            revocations: self.revocations.clone(),
            rules: Arc::new(rules),
            network_mode: self.network_mode,
            dir: self.dir.clone(),
            remote_mirrors: self.remote_mirrors.clone(),
            checkout: self.checkout.clone(),
            plugin_dirs: plugin_dirs(environment),
            implied_dirs: PackageSources::implied_dirs(&config, tool, environment, working_dir),
            config,
        })
    }

    fn remove_checkout_host_blocks(&self, config: &mut CliConfig) {
        config.hosts.retain(|host, block| {
            let is_in_checkout = self.checkout.contains(&self.working_dir.join(&block.location.file));
            if is_in_checkout {
                tracing::warn!(
                    "ignoring the `host` block for `{host}` ({}), because a pull request could change it; move the file out of the checkout",
                    block.location
                );
            }
            !is_in_checkout
        });
    }

    /// A relative path starts from `--chdir`, as with the tools.
    fn plugin_cache(&self, config: &CliConfig, tool: Tool) -> Option<PluginCache> {
        let unlocked = if config.plugin_cache_may_break_dependency_lock_file {
            UnlockedEntryPolicy::Accept
        } else {
            UnlockedEntryPolicy::Reject
        };
        // Removes redundant components, because links will contain the path.
        let dir: PathBuf = self.dir.join(config.plugin_cache_dir.as_ref()?).components().collect();
        // Behind a link in the repository, entries are read but not written (promise 2).
        let root =
            self.checkout.find_untrusted_symlink(&dir).and_then(Path::parent).unwrap_or(&dir);
        Some(PluginCache::new(RootedPath::new(root).join_descendant(&dir), tool, unlocked))
    }
}
