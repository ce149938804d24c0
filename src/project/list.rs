//! `list`: the providers and modules that a root module has locked and installed. Reads only
//! directory names, lock files and the module manifest; `verify` checks the contents.

use std::collections::BTreeSet;

use futures_util::StreamExt;

use crate::address::{CallKey, ProviderAddr};
use crate::configuration::RootModule;
use crate::diagnostic::Diagnostic;
use crate::fs::read_ahead;
use crate::hcl::share_large_stack;
use crate::module::{ModulesDir, read_module_lock};
use crate::project::roots::read_locks;
use crate::provider::{AcceptedLayouts, FilesystemMirrorSource, ProvidersDir};
use crate::secret::redact_url;
use crate::version::Version;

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

/// [`list_root`] for each root module, on all cores. The results have the same order.
pub(crate) async fn list_roots(
    roots: Vec<RootModule>,
) -> Vec<Result<Vec<ListedPackage>, Diagnostic>> {
    read_ahead(roots, |root: RootModule| share_large_stack(|| list_root(&root))).collect().await
}

/// Everything that is locked or installed in `root`: providers, then modules that are not local.
/// Blocks.
pub(crate) fn list_root(root: &RootModule) -> Result<Vec<ListedPackage>, Diagnostic> {
    let copy = root.working_copy();
    let installed = copy.as_ref().unwrap_or(root);
    let mut listed = list_providers(root, installed)?;
    listed.extend(list_modules(root, installed)?);
    Ok(listed)
}

fn list_providers(
    root: &RootModule,
    installed: &RootModule,
) -> Result<Vec<ListedPackage>, Diagnostic> {
    let locks = read_locks(root)?;
    let dir = installed.data_dir.join("providers");
    let mut all = ProvidersDir::new(dir).providers()?;
    all.extend(locks.providers.keys().cloned());
    let mut listed = Vec::new();
    for addr in &all {
        let versions = installed_versions(installed, addr);
        let installed = versions.iter().map(ToString::to_string).collect();
        let locked = locks.providers.get(addr).map(|lock| lock.version.to_string());
        listed.push(ListedPackage { address: addr.to_string(), key: None, locked, installed });
    }
    Ok(listed)
}

/// The versions of a provider in the data directory of `root`, oldest first.
pub(super) fn installed_versions(root: &RootModule, addr: &ProviderAddr) -> Vec<Version> {
    let dir = root.data_dir.join("providers");
    let source = FilesystemMirrorSource::new(dir.unchecked(), AcceptedLayouts::Any);

    match source.read_versions(addr) {
        Ok(available) => available.versions.iter().map(|entry| entry.version.clone()).collect(),
        Err(error) => {
            tracing::debug!("{error}");
            Vec::new()
        }
    }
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
