//! Installs one provider from a given source into a root module, by calling the library directly.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use provender_configuration::lockfile::ProviderLocks;
use provender_configuration::{RootModule, ToolChoice};
use provender_foundation::address::{ProviderAddr, Tool};
use provender_foundation::archive::ModuleLimits;
use provender_foundation::diagnostic::Diagnostic;
use provender_packages::gate::ReleasePolicy;
use provender_packages::module::{ChangedFiles, ModuleDownloader, ModuleResolver};
use provender_packages::provider::{
    LockMode, OfflineSource, PackageSizes, PackageSource, PolicySource, ProviderDownloader,
    SignaturePolicy,
};
use provender_packages::report::{SilentReporter, Summary, WriteMode};
use provender_project::{
    ConfiguredRoot, DependencyScope, InstallOptions, LockUpdate, UnusedEntries, install_roots,
};
use provender_protocols::git::GitClient;
use provender_protocols::http::{Client, ClientOptions, RetryPolicy};
use provender_protocols::signature::{ExpiredKeyPolicy, GpgEnforcement};
use provender_settings::{Environment, ReleaseRules};
use provender_test_support::TestServer;

use super::registry_client::block_on;
use super::support::check_eq;

/// The provider requirement to install.
pub(super) struct InstallSpec<'w> {
    pub(super) provider: &'w ProviderAddr,
    pub(super) constraint: Option<&'w str>,
    /// The text of the lock file before the installation.
    pub(super) prior_lock: Option<&'w str>,
}

/// The root module after an installation, and the result.
pub(super) struct InstalledProvider {
    root: tempfile::TempDir,
    provider: ProviderAddr,
    pub(super) result: Result<Summary, Diagnostic>,
}

/// A client that trusts `server`, if there is one.
pub(super) fn trusting_client(server: Option<&TestServer>) -> Client {
    let client = Client::new(ClientOptions {
        ca_files: server.map(|server| server.ca_file().to_owned()).into_iter().collect(),
        request_timeout: None,
        ..ClientOptions::default()
    });
    client.expect("the test authority can be trusted")
}

/// One retry after a negligible delay.
pub(super) fn one_fast_retry() -> RetryPolicy {
    RetryPolicy {
        retries: 1,
        base_delay: Duration::from_millis(1),
        max_delay: Duration::from_millis(1),
        max_retry_after: Duration::from_millis(10),
    }
}

/// A resolver without rules, which makes no request.
pub(super) fn offline_resolver(tool: Tool) -> ModuleResolver {
    ModuleResolver::offline(tool, Arc::new(ReleasePolicy::new(ReleaseRules::default())))
}

/// Installs for `linux_amd64`.
pub(super) fn install_provider(
    source: Arc<dyn PackageSource>,
    http: &Client,
    spec: &InstallSpec<'_>,
) -> InstalledProvider {
    let root = tempfile::tempdir().expect("a temporary directory can be made");
    let version = spec.constraint.map(|constraint| format!("\n      version = \"{constraint}\""));
    let module = format!(
        "terraform {{\n  required_providers {{\n    demo = {{\n      source = \"{}\"{}\n    }}\n  }}\n}}\n",
        spec.provider,
        version.unwrap_or_default()
    );

    let write = |name: &str, text: &str| {
        fs::write(root.path().join(name), text).expect("the temporary directory can be filled");
    };
    write("main.tf", &module);
    if let Some(lock) = spec.prior_lock {
        write(".terraform.lock.hcl", lock);
    }

    let downloader = ProviderDownloader {
        http,
        retry: one_fast_retry(),
        signatures: SignaturePolicy::SourceDefault,
        expired_keys: ExpiredKeyPolicy::Accept,
        cache: None,
        reporter: &SilentReporter,
        sizes: PackageSizes::default(),
        enforcement: GpgEnforcement::Lenient,
    };
    let module = RootModule::new(
        root.path(),
        &Environment::default(),
        ToolChoice::explicit(Tool::Terraform),
    );
    let resolver = offline_resolver(Tool::Terraform);

    let installing = install_root(
        module,
        source,
        &resolver,
        &downloader,
        "linux_amd64",
        DependencyScope::Providers,
    );
    let result = block_on(installing);
    InstalledProvider { root, provider: spec.provider.clone(), result }
}

/// Installs what one root module requires.
pub(super) async fn install_root(
    mut module: RootModule,
    source: Arc<dyn PackageSource>,
    modules: &ModuleResolver,
    downloader: &ProviderDownloader<'_>,
    platform: &str,
    scope: DependencyScope,
) -> Result<Summary, Diagnostic> {
    // Without `HOME`, the installation would create its file locks in the user's real data directory.
    module.user_data_dir = None;

    let source = &PolicySource::new(source, Arc::clone(&modules.policy));
    let overridden = BTreeMap::new();
    let plugin_cache = None;
    let root = ConfiguredRoot {
        name: None,
        module,
        source,
        module_resolver: modules,
        dev_overrides: &overridden,
        plugin_cache,
        platforms: [platform.parse().expect("a platform")].into(),
        project_platforms: None,
        mirror_option: None,
        source_id: provender_project::SourceId::default(),
        http: downloader.http,
        expired_keys: downloader.expired_keys,
    };

    let options = InstallOptions {
        platform: platform.parse().expect("a platform"),
        lock_mode: LockMode::Keep,
        lock_update: LockUpdate::LikeInit,
        unused_entries: UnusedEntries::RemoveIfSafe,
        state_providers: provender_project::StateProviders::Installed,
        changed_files: ChangedFiles::Keep,
        write_mode: WriteMode::Write,
        link_mode: provender_packages::cache::LinkMode::Auto,
        jobs: 1,
        scope,
        temp_dir: std::env::temp_dir(),
    };

    install_roots(&[root], &options, downloader).await.remove(0)
}

impl InstalledProvider {
    /// Whether the installation succeeded.
    pub(super) fn is_ok(&self) -> bool {
        self.result.as_ref().is_ok_and(|summary| summary.error_kind().is_none())
    }

    /// Checks success or failure. A mismatch includes the installation's error, if any.
    pub(super) fn check_outcome(&self, should_succeed: bool) -> Result<(), String> {
        check_eq(&self.is_ok(), &should_succeed).map_err(|difference| {
            let error = match &self.result {
                Err(error) => format!("{error:?}"),
                Ok(summary) => format!("{:?}", summary.errors().next().map(ToString::to_string)),
            };
            format!("{difference}: {error}")
        })
    }

    /// The locked version and hashes.
    pub(super) fn lock(&self) -> (String, Vec<String>) {
        let text = fs::read_to_string(self.root.path().join(".terraform.lock.hcl"));
        let text = text.expect("a lock file was written");
        let locks = ProviderLocks::parse(&text, Tool::Terraform).expect("it can be read");
        let lock = &locks.providers[&self.provider];
        let hashes = lock.hashes.iter().map(ToString::to_string).collect();
        (lock.version.to_string(), hashes)
    }

    /// The directory of the installed package.
    pub(super) fn install_dir(&self) -> PathBuf {
        let (version, _) = self.lock();
        let providers = self.root.path().join(".terraform/providers");
        providers.join(self.provider.to_string()).join(version).join("linux_amd64")
    }

    /// The symlink target of the installed package, or `None` if it is not a symlink.
    pub(super) fn link(&self) -> Option<PathBuf> {
        let install_dir = self.install_dir();
        assert!(Path::new(&install_dir).is_dir(), "it is installed");
        fs::read_link(install_dir).ok()
    }
}

/// A downloader that tries once.
pub(super) fn downloader(http: &Client, tool: Tool) -> ModuleDownloader {
    ModuleDownloader {
        http: Some(http.clone()),
        oci: None,
        retry: RetryPolicy::none(),
        tool,
        limits: ModuleLimits::default(),
        git: GitClient::default(),
        environment: Environment::default(),
    }
}

/// Installs the modules of the root module in `dir`.
pub(super) async fn install_module_calls(
    dir: &Path,
    resolver: &ModuleResolver,
    http: &Client,
    tool: Tool,
) -> Result<Summary, String> {
    let downloader = ProviderDownloader {
        http,
        retry: RetryPolicy::none(),
        signatures: SignaturePolicy::SourceDefault,
        expired_keys: ExpiredKeyPolicy::Accept,
        cache: None,
        reporter: &SilentReporter,
        sizes: PackageSizes::default(),
        enforcement: GpgEnforcement::Lenient,
    };
    let module = RootModule::new(dir, &Environment::default(), ToolChoice::explicit(tool));
    let source = OfflineSource::for_origin(tool, GpgEnforcement::Lenient, None);

    let summary = install_root(
        module,
        Arc::new(source),
        resolver,
        &downloader,
        "linux_amd64",
        DependencyScope::Modules,
    )
    .await;
    summary.map_err(|error| error.to_string())
}
