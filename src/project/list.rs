//! `list`: the providers and modules that a root module has locked and installed. Reads only
//! directory names, lock files and the module manifest; `verify` checks the contents.

use std::collections::BTreeSet;

use crate::address::CallKey;
use crate::configuration::RootModule;
use crate::diagnostic::Diagnostic;
use crate::lockfile::{Locks, ModuleLock};
use crate::module::{ModulesDir, read_module_lock};
use crate::project::roots::{read_locks, requirements_and_calls};
use crate::provider::{AcceptedLayouts, FilesystemMirrorSource, PackageSource, ProvidersDir};
use crate::secret::redact_url;

/// A provider or module call of a root module.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ListedPackage {
    /// The address of a provider, or the source of a module.
    pub address: String,
    /// Only for modules: names of the module calls from the root, joined with `.`.
    pub key: Option<String>,
    /// The locked version; `yes` for a module without a version.
    pub locked: Option<String>,
    /// The installed versions, usually one, in the same form.
    pub installed: Vec<String>,
}

/// Both lock files of a root module.
#[derive(Debug)]
pub(crate) struct RootLocks {
    pub providers: Locks,
    pub modules: ModuleLock,
}

impl RootLocks {
    pub(crate) fn read(root: &RootModule) -> Result<Self, Diagnostic> {
        let modules = read_module_lock(root)?.unwrap_or_default();
        Ok(Self { providers: read_locks(root)?, modules })
    }

    /// The providers and module calls of `root` that have no lock, as far as its modules are
    /// installed.
    pub(crate) fn missing(&self, root: &RootModule) -> Result<Vec<String>, Diagnostic> {
        let (required, called) = requirements_and_calls(root)?;
        let providers = required.requirements.keys();
        let providers = providers.filter(|addr| !self.providers.providers.contains_key(addr));
        let keys = called.iter().map(|it| &it.call.key);
        let modules = keys.filter(|key| !self.modules.calls.contains_key(*key));
        let providers = providers.map(|addr| addr.for_display(root.tool));
        Ok(providers.chain(modules.map(|key| format!("module.{key}"))).collect())
    }
}

/// Everything that is locked or installed in `root`: providers, then modules that are not local.
pub(crate) async fn list_root(root: &RootModule) -> Result<Vec<ListedPackage>, Diagnostic> {
    let copy = root.working_copy();
    let installed = copy.as_ref().unwrap_or(root);
    let mut listed = list_providers(root, installed).await?;
    listed.extend(list_modules(root, installed)?);
    Ok(listed)
}

async fn list_providers(
    root: &RootModule,
    installed: &RootModule,
) -> Result<Vec<ListedPackage>, Diagnostic> {
    let locks = read_locks(root)?;
    let dir = installed.data_dir.join("providers");
    let mut all = ProvidersDir::new(dir.clone()).providers()?;
    all.extend(locks.providers.keys().cloned());
    let source = FilesystemMirrorSource::new(dir.unchecked(), AcceptedLayouts::Any);
    let mut listed = Vec::new();
    for addr in &all {
        let installed = match source.available_versions(addr).await {
            Ok(available) => available.versions.iter().map(|it| it.version.to_string()).collect(),
            Err(error) => {
                tracing::debug!("{error}");
                Vec::new()
            }
        };
        let locked = locks.providers.get(addr).map(|lock| lock.version.to_string());
        listed.push(ListedPackage { address: addr.to_string(), key: None, locked, installed });
    }
    Ok(listed)
}

fn list_modules(
    root: &RootModule,
    installed: &RootModule,
) -> Result<Vec<ListedPackage>, Diagnostic> {
    let lock = read_module_lock(root)?.unwrap_or_default();
    let manifest = ModulesDir::for_root(installed).read_manifest(root.tool)?;
    let is_local = |source: &str| source.is_empty() || source.starts_with('.');
    let mut installed = manifest.records;
    installed.retain(|_, record| !is_local(&record.source));
    let keys: BTreeSet<&CallKey> = lock.calls.keys().chain(installed.keys()).collect();
    let listed = keys.into_iter().map(|key| {
        let (locked, record) = (lock.calls.get(key), installed.get(key));
        let source = locked.map(|it| &it.source).or(record.map(|it| &it.source));
        ListedPackage {
            address: source.map(|it| redact_url(it)).unwrap_or_default(),
            key: Some(key.to_string()),
            locked: locked.map(|it| version_or_yes(it.version.as_ref())),
            installed: record.iter().map(|it| version_or_yes(it.version.as_ref())).collect(),
        }
    });
    Ok(listed.collect())
}

/// Modules that do not come from a registry have no version.
fn version_or_yes(version: Option<&impl ToString>) -> String {
    version.map_or_else(|| "yes".to_owned(), ToString::to_string)
}
