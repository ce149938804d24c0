//! `list`: the providers and modules that a root module has locked and installed. Reads only
//! directory names, lock files and the module manifest; `verify` checks the contents.

use std::collections::BTreeSet;

use futures_util::StreamExt;
use schemars::JsonSchema;
use serde::Serialize;

use provender_configuration::{ClassifiedDirectory, RootModule};
use provender_foundation::address::{CallKey, ProviderAddr};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::secret::redact_url;
use provender_foundation::task::{read_ahead, share_large_stack};
use provender_foundation::version::Version;
use provender_packages::context::RunContext;
use provender_packages::module::{ModulesDir, read_module_lock};
use provender_packages::provider::{AcceptedLayouts, FilesystemMirrorSource, ProvidersDir};
use provender_packages::report::compared_revisions;

use crate::roots::{
    NamedRoot, SearchMode, add_root_dirs, list_directories, name_roots, read_locks,
    select_root_modules,
};

/// What the root modules of a run have locked and installed.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ListReport {
    pub listed: Vec<ListedPackage>,
    /// With `--recursive`: how the search has classified each directory.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub directories: Vec<ListedDirectory>,
    /// How many root modules the run has, including units and stacks.
    #[serde(skip)]
    pub root_count: usize,
    /// The errors of the root modules that cannot be listed.
    #[serde(skip)]
    pub failures: Vec<Diagnostic>,
}

/// A provider or module call of a root module.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ListedPackage {
    /// `provider` or `module`.
    kind: &'static str,
    /// The address of a provider, or the source of a module.
    pub address: String,
    /// The call of a module, as in `modules.json`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// The root module, if there are several.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub root: Option<String>,
    pub is_locked: bool,
    pub is_installed: bool,
    /// The locked version, of a provider or a registry module.
    pub locked: Option<String>,
    /// The installed versions, usually one.
    pub installed: Vec<String>,
    /// Only for modules from git: the locked and the installed tag or commit, for text output.
    #[serde(skip)]
    pub revisions: [Option<String>; 2],
}

/// A directory that `--recursive` has visited, the role that it was given, and why.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ListedDirectory {
    pub directory: String,
    /// `root`, `unit` or `stack` for a root module; else `source`, `component`, `included`,
    /// `snippets`, `module` or `library`.
    pub role: &'static str,
    pub reason: String,
}

impl ListedDirectory {
    fn new(ClassifiedDirectory { name, role }: ClassifiedDirectory) -> Self {
        Self { directory: name, role: role.name(), reason: role.to_string() }
    }
}

/// Lists what the run's root modules have locked and installed, on all cores.
///
/// Fails if the search for root modules fails. Other failures are in the report.
pub async fn list(context: &RunContext<'_>) -> Result<ListReport, Diagnostic> {
    let (roots, directories) = if context.settings.is_recursive {
        let found = list_directories(context).await?;
        (add_root_dirs(context, found.roots, &context.settings.roots).await?, found.directories)
    } else {
        (select_root_modules(context, SearchMode::Lenient).await?.0, Vec::new())
    };

    let roots = name_roots(context, &roots).await;
    let modules: Vec<_> = roots.iter().map(|root| root.module.clone()).collect();

    let listings = read_ahead(modules, |root: RootModule| share_large_stack(|| list_root(&root)));
    let listings: Vec<_> = listings.collect().await;

    let root_count = roots.len();
    let mut listed = Vec::new();
    let mut failures = Vec::new();
    for (NamedRoot { name, .. }, listing) in roots.into_iter().zip(listings) {
        let in_root = |package: ListedPackage| ListedPackage { root: name.clone(), ..package };

        match listing {
            Ok(packages) => listed.extend(packages.into_iter().map(in_root)),
            Err(error) => failures.push(error.in_root("list", name.as_deref())),
        }
    }

    let directories = directories.into_iter().map(ListedDirectory::new).collect();
    Ok(ListReport { listed, directories, root_count, failures })
}

/// Everything that is locked or installed in `root`: providers, then modules that are not local.
/// Blocks the thread.
fn list_root(root: &RootModule) -> Result<Vec<ListedPackage>, Diagnostic> {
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

        listed.push(ListedPackage {
            kind: "provider",
            address: addr.to_string(),
            key: None,
            root: None,
            is_locked: locked.is_some(),
            is_installed: !versions.is_empty(),
            locked,
            installed,
            revisions: [None, None],
        });
    }

    Ok(listed)
}

/// The versions of a provider in the data directory of `root`, oldest first.
pub fn installed_versions(root: &RootModule, addr: &ProviderAddr) -> Vec<Version> {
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
    let modules_dir = ModulesDir::for_root(installed);
    let manifest = modules_dir.read_manifest(root.tool)?;
    let commits = modules_dir.recorded_commits(&manifest);

    let is_local = |source: &str| source.is_empty() || source.starts_with('.');
    let mut installed = manifest.records;
    installed.retain(|_, record| !is_local(&record.source));

    let keys: BTreeSet<&CallKey> = lock.calls.keys().chain(installed.keys()).collect();
    let listed = keys.into_iter().map(|key| {
        let entry = lock.calls.get(key);
        let record = installed.get(key);
        let source = entry
            .map(|entry| entry.source.as_str())
            .or(record.map(|record| record.source.as_str()));
        let installed = record.and_then(|record| record.version.as_ref());

        let installed_source = record.map(|record| redact_url(&record.source).to_string());
        let revisions = compared_revisions([
            entry.map_or(("", None), |entry| (entry.source.as_str(), entry.identity.commit())),
            (installed_source.as_deref().unwrap_or_default(), commits.get(key)),
        ]);

        ListedPackage {
            kind: "module",
            address: source.map(|source| redact_url(source).to_string()).unwrap_or_default(),
            key: Some(key.to_string()),
            root: None,
            is_locked: entry.is_some(),
            is_installed: record.is_some(),
            locked: entry.and_then(|entry| entry.version.as_ref()).map(ToString::to_string),
            installed: installed.iter().map(ToString::to_string).collect(),
            revisions,
        }
    });

    Ok(listed.collect())
}
