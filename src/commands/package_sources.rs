//! Builds package sources from the CLI configuration, in the order of its installation methods.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use url::Url;

use crate::address::{ProviderAddr, RepositoryTemplate, Tool};
use crate::auth::Credentials;
use crate::commands::context::not_a_directory;
use crate::commands::mirror_place::{RemoteTrees, has_files, start_of};
use crate::config::cli_config::{
    InstallationMethod, MethodKind, ProviderInstallation, TofuSetting,
};
use crate::config::{Checkout, CliConfig, Environment, implied_mirror_dirs};
use crate::failure::{Diagnostic, ExitCode};
use crate::http::{Client, RetryPolicy};
use crate::ops::ProvedMirrorSource;
use crate::package::{Enforcement, Revocations};
use crate::registry::{
    DiscoveryClient, ModuleRegistryClient, NetworkMirrorClient, ProviderRegistryClient,
};
use crate::source::{
    ChainLink, HashTrust, LayoutUse, NetworkMirrorSource, OfflineSource, OriginRules, OriginSource,
    Owner, ServingRule, Source, SourceChain,
};
use crate::store::{MirrorStore, OciMirrorPlace, ProofRules};

/// Where a command takes packages from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum PackagesFrom<'a> {
    /// The directories of `-plugin-dir`, or else the methods of `provider_installation`, or else implied
    /// local mirrors and registries.
    Methods,
    /// Like `Methods`, for packages to be placed in this directory. Leaves out the directory itself
    /// and all implied mirrors.
    MethodsBesides(&'a Path),
    /// Only origin registries.
    Registries,
    /// One mirror: a directory, read in these layouts, or an https URL.
    Mirror(&'a str, LayoutUse),
}

impl PackagesFrom<'_> {
    /// Whether the setting matters for the requests made here.
    pub(super) fn needs(self, setting: TofuSetting) -> bool {
        match (self, setting) {
            (Self::Methods | Self::MethodsBesides(_), _)
            | (Self::Registries, TofuSetting::RegistryProtocols) => true,
            (Self::Registries, TofuSetting::DownloadRetryCount) | (Self::Mirror(..), _) => false,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum NetworkUse {
    Online,
    /// Set by `--offline`.
    Offline,
}

/// Everything that sources are made of.
pub(super) struct PackageSources {
    pub(super) config: CliConfig,
    pub(super) http: Client,
    pub(super) credentials: Arc<Credentials>,
    pub(super) retry: RetryPolicy,
    /// Shared by all sources, so that each host is asked only once.
    pub(super) discovery: Arc<DiscoveryClient>,
    pub(super) tool: Tool,
    pub(super) enforcement: Enforcement,
    /// How to check packages from directories and registries.
    pub(super) rules: Arc<ProofRules>,
    pub(super) revocations: Revocations,
    pub(super) network_use: NetworkUse,
    /// Base of the relative paths in installation methods: the directory of the root module.
    pub(super) dir: PathBuf,
    pub(super) implied_dirs: Vec<PathBuf>,
    /// The directories of `-plugin-dir`, or the variable in which they cannot be read.
    pub(super) plugin_dirs: Result<Vec<PathBuf>, &'static str>,
    pub(super) trees: RemoteTrees,
    pub(super) checkout: Checkout,
}

impl PackageSources {
    /// The implied local mirrors. Empty if installation methods are configured.
    pub(super) fn implied_dirs(
        config: &CliConfig,
        tool: Tool,
        environment: &Environment,
        started_in: &Path,
    ) -> Vec<PathBuf> {
        if config.provider_installations.is_empty() {
            implied_mirror_dirs(tool, environment, started_in)
        } else {
            Vec::new()
        }
    }

    pub(super) fn source(&self, from: PackagesFrom<'_>) -> Result<Box<dyn Source>, Diagnostic> {
        Ok(match (from, self.installation()) {
            (PackagesFrom::Registries, _) | (PackagesFrom::MethodsBesides(_), None) => {
                self.registries()
            }
            (PackagesFrom::Mirror(text, layouts), _) => self.mirror(text, layouts)?,
            (PackagesFrom::Methods, _) => Box::new(self.chain()?),
            (PackagesFrom::MethodsBesides(target), Some(block)) => {
                Box::new(self.configured_chain(block, Some(target))?)
            }
        })
    }

    /// The installation methods, in the order that the tools use.
    pub(super) fn chain(&self) -> Result<SourceChain, Diagnostic> {
        let plugin_dirs =
            self.plugin_dirs.as_ref().map_err(|variable| {
                ExitCode::Usage.error(format!(
                    "cannot read `-plugin-dir`: `{variable}` has an open quote or a shell operator"
                )).hint("put arguments with characters such as `;` and `(` in single quotes")
            })?;
        if !plugin_dirs.is_empty() {
            return Ok(self.plugin_dir_chain(plugin_dirs));
        }
        match self.installation() {
            Some(block) => self.configured_chain(block, None),
            None => Ok(self.implied_chain()),
        }
    }

    /// The first block; the tools ignore the others.
    pub(super) fn installation(&self) -> Option<&ProviderInstallation> {
        self.config.provider_installations.first()
    }

    /// Whether the CLI configuration names mirrors and no registry.
    pub(super) fn is_behind_mirror(&self) -> bool {
        let methods = self.installation().map_or(&[][..], |block| &block.methods);
        let is_mirror = |method: &InstallationMethod| method.kind != MethodKind::Direct;
        !methods.is_empty() && methods.iter().all(is_mirror)
    }

    /// Providers under development, with the directories of their plugins.
    pub(super) fn dev_overrides(&self) -> BTreeMap<ProviderAddr, PathBuf> {
        let block = self.installation();
        block.map_or_else(BTreeMap::new, |block| block.dev_overrides.clone())
    }

    /// A client for module registries, unless offline.
    pub(super) fn module_registry(&self) -> Option<ModuleRegistryClient> {
        let discovery = Arc::clone(&self.discovery);
        let client = || ModuleRegistryClient::new(self.http.clone(), discovery, self.retry);
        (self.network_use == NetworkUse::Online).then(client)
    }

    fn registries(&self) -> Box<dyn Source> {
        if self.network_use == NetworkUse::Offline {
            return Box::new(OfflineSource::of_origin(self.tool, self.enforcement));
        }
        let discovery = Arc::clone(&self.discovery);
        let registry = ProviderRegistryClient::new(self.http.clone(), discovery, self.retry);
        let rules = OriginRules {
            tool: self.tool,
            enforcement: self.enforcement,
            names: self.rules.names,
            revocations: self.revocations.clone(),
        };
        Box::new(OriginSource::new(registry, rules))
    }

    fn network_mirror(&self, url: Url, trust: HashTrust) -> Box<dyn Source> {
        if self.network_use == NetworkUse::Offline {
            return Box::new(OfflineSource::of_network_mirror());
        }
        let credentials = Arc::clone(&self.credentials);
        let client = NetworkMirrorClient::new(self.http.clone(), url, credentials, self.retry);
        Box::new(NetworkMirrorSource::new(client, trust))
    }

    /// A mirror directory. If it has records, packages must match them.
    fn directory(&self, dir: PathBuf, layouts: LayoutUse) -> Box<dyn Source> {
        self.files(MirrorStore::new(dir), layouts)
    }

    fn files(&self, store: MirrorStore, layouts: LayoutUse) -> Box<dyn Source> {
        Box::new(ProvedMirrorSource::new(store.judged_by(Arc::clone(&self.rules)), layouts))
    }

    fn oci_mirror(&self, template: &RepositoryTemplate) -> Result<Box<dyn Source>, Diagnostic> {
        if self.network_use == NetworkUse::Offline {
            return Ok(Box::new(OfflineSource::of_network_mirror()));
        }
        let place = OciMirrorPlace::of_clients(template).map_err(|error| {
            ExitCode::Usage
                .error(error.to_string())
                .hint("correct `repository_template` in the CLI configuration")
        })?;
        let tree = self.trees.oci_mirror(place, &self.http)?;
        Ok(self.files(MirrorStore::in_tree(tree), LayoutUse::Any))
    }

    /// The mirror of `--from`, or of `verify --mirror`.
    fn mirror(&self, text: &str, layouts: LayoutUse) -> Result<Box<dyn Source>, Diagnostic> {
        if !text.is_empty() && !text.contains("://") {
            let dir = self.dir.join(text);
            if !dir.is_dir() {
                return Err(not_a_directory(&dir));
            }
            return Ok(self.directory(dir, layouts));
        }
        if has_files(text) {
            let tree = self.trees.tree(text, &self.http)?;
            return Ok(self.files(MirrorStore::in_tree(tree), layouts));
        }
        let url = text.parse::<Url>().ok();
        let url = url.filter(|url| url.scheme() == "https" && url.has_host());
        let mut url = url.ok_or_else(|| {
            ExitCode::Usage.error(format!(
                    "`{}` is neither a directory, nor a bucket, nor an OCI registry, nor the https URL of a network mirror",
                    start_of(text)
                )).hint("use a directory, or a URL such as `https://mirror.example.com/providers/`")
        })?;
        // A URL on the command line means a directory, even without the final slash. In the CLI
        // configuration, URLs are resolved as the tools do it.
        if !url.path().ends_with('/') {
            let path = format!("{}/", url.path());
            url.set_path(&path);
        }
        Ok(self.network_mirror(url, HashTrust::Matching))
    }

    fn configured_chain(
        &self,
        block: &ProviderInstallation,
        besides: Option<&Path>,
    ) -> Result<SourceChain, Diagnostic> {
        let is_target = |method: &&InstallationMethod| match (&method.kind, besides) {
            (MethodKind::FilesystemMirror { path }, Some(target)) => {
                is_same_dir(&self.dir.join(path), target)
            }
            _ => false,
        };
        let methods = block.methods.iter().filter(|method| !is_target(method));
        let links = methods.map(|method| self.link(method)).collect::<Result<_, _>>()?;
        Ok(SourceChain::new(links, format!("`{}`", block.place)))
    }

    fn link(&self, method: &InstallationMethod) -> Result<ChainLink, Diagnostic> {
        let name = format!("{} ({})", method.kind, method.place);
        let source: Box<dyn Source> = match &method.kind {
            MethodKind::Direct => self.registries(),
            MethodKind::FilesystemMirror { path } => {
                self.directory(self.dir.join(path), LayoutUse::Any)
            }
            MethodKind::NetworkMirror { url, trust_all_hashes } => {
                let trust = if *trust_all_hashes { HashTrust::All } else { HashTrust::Matching };
                self.network_mirror(url.clone(), trust)
            }
            MethodKind::OciMirror { template } => self.oci_mirror(template)?,
        };
        let owner = if let MethodKind::FilesystemMirror { path } = &method.kind {
            self.owner_of(&self.dir.join(path))
        } else {
            Owner::Chosen
        };
        Ok(ChainLink { name, rule: ServingRule::Patterns(method.clone()), source, owner })
    }

    fn owner_of(&self, dir: &Path) -> Owner {
        if self.checkout.contains(dir) { Owner::Repository } else { Owner::Chosen }
    }

    /// `-plugin-dir` replaces all other methods (facts/providers 6.10).
    fn plugin_dir_chain(&self, dirs: &[PathBuf]) -> SourceChain {
        const VARIABLES: &str = "`TF_CLI_ARGS` or `TF_CLI_ARGS_init`";
        let link = |dir: &PathBuf| ChainLink {
            name: format!("`-plugin-dir={}` in {VARIABLES}", dir.display()),
            rule: ServingRule::PluginDir,
            source: self.directory(self.dir.join(dir), LayoutUse::Any),
            owner: self.owner_of(&self.dir.join(dir)),
        };
        SourceChain::new(dirs.iter().map(link).collect(), VARIABLES.to_owned())
    }

    /// Without configured methods: the implied local mirrors, then the registry for providers that
    /// are in none of these mirrors (facts/providers 6.7).
    fn implied_chain(&self) -> SourceChain {
        let mirror = |dir: &PathBuf| ChainLink {
            name: format!("the implied local mirror `{}`", dir.display()),
            rule: ServingRule::Every,
            source: self.directory(dir.clone(), LayoutUse::Any),
            owner: self.owner_of(dir),
        };
        let mut links: Vec<ChainLink> = self.implied_dirs.iter().map(mirror).collect();
        links.push(ChainLink {
            name: "the provider's registry".to_owned(),
            rule: ServingRule::NotIn(self.implied_dirs.clone()),
            source: self.registries(),
            owner: Owner::Chosen,
        });
        SourceChain::new(links, "the CLI configuration".to_owned())
    }
}

/// Whether two paths lead to the same directory, following links. False if one of them is missing.
fn is_same_dir(one: &Path, other: &Path) -> bool {
    match (one.canonicalize(), other.canonicalize()) {
        (Ok(one), Ok(other)) => one == other,
        (Ok(_) | Err(_), Ok(_) | Err(_)) => false,
    }
}
