//! Reads the graphs of root modules and selects versions, without changing any of their files.

use std::path::PathBuf;

use crate::diagnostic::{Diagnostic, ExitCode, Scope, hint};
use crate::module::read_module_lock;
use crate::project::lock::ModuleLocker;
use crate::project::roots::{
    DependencyScope, RootContext, RootOptions, RootRequirements, RootState, UpgradePolicy,
    requirements_and_calls, select_all_versions,
};
use crate::project::tree::dependency::{ProviderVersions, RootTree, all_dependencies};
use crate::project::tree::invert::dependencies_on;
use crate::provider::ProviderFetcher;
use crate::report::Summary;

/// The verb in errors.
const VERB: &str = "resolve";

/// The input of `tree`.
#[derive(Debug)]
pub(crate) struct TreeRequest<'s> {
    pub roots: Vec<RootContext<'s>>,
    /// The address of `--invert`, as the user wrote it. Its default host depends on the root module.
    pub target: Option<&'s str>,
    pub jobs: usize,
    /// Directory for the module packages that are read.
    pub temp_dir: PathBuf,
}

/// The trees of the root modules as far as they can be resolved, and the failures. With a target,
/// root modules that do not require it are left out.
pub(crate) async fn resolve_trees(
    fetcher: &ProviderFetcher<'_>,
    request: &TreeRequest<'_>,
) -> (Vec<RootTree>, Vec<Diagnostic>) {
    let reader = ModuleLocker::read_only(&request.roots, fetcher, request.jobs, &request.temp_dir);
    let options = RootOptions {
        verb: VERB,
        scope: DependencyScope::All,
        versions: UpgradePolicy::KeepLocked,
        reporter: fetcher.reporter,
    };
    let (mut states, mut failures) = (Vec::new(), Vec::new());
    for root in &request.roots {
        let required = read_requirements(root, &reader).await;
        match required.and_then(|it| RootState::open(root, options, it, Summary::default())) {
            Ok(state) => states.push(state),
            Err(error) => failures.push(error.in_root(VERB, root.name.as_deref())),
        }
        // Reading blocks, so this gives the runtime a chance to notice an interruption.
        tokio::task::yield_now().await;
    }
    let mut versions = vec![ProviderVersions::new(); states.len()];
    let borrowed: Vec<_> = states.iter().collect();
    for (index, addr, version) in select_all_versions(&borrowed, request.jobs).await {
        versions[index].insert(addr, version);
    }
    let mut trees = Vec::new();
    for (mut state, versions) in states.into_iter().zip(versions) {
        let (root, graph) = (state.root, std::mem::take(&mut state.required.graph));
        failures.extend(state.into_summary().failures);
        let mut dependencies = match request.target {
            Some(address) => dependencies_on(address, root, &graph, &versions).await,
            None => all_dependencies(&graph, &versions),
        };
        dependencies.sort_by(|a, b| (&a.required_by, a.key()).cmp(&(&b.required_by, b.key())));
        if request.target.is_none() || !dependencies.is_empty() {
            trees.push(RootTree { name: root.name.clone(), graph, dependencies });
        }
    }
    if trees.is_empty() && failures.is_empty() {
        failures.extend(request.target.map(|address| not_required(address, &request.roots)));
    }
    (trees, failures)
}

/// As in `install`, the module lock decides. Without one, installed modules keep their versions.
async fn read_requirements(
    root: &RootContext<'_>,
    reader: &ModuleLocker<'_>,
) -> Result<RootRequirements, Diagnostic> {
    if read_module_lock(&root.module)?.is_none() {
        let (required, called) = requirements_and_calls(&root.module)?;
        if required.graph.modules.values().all(|module| module.is_read) {
            for module in &called {
                root.module_resolver.register_call_host(&module.call);
            }
            return Ok(required);
        }
    }
    reader.requirements(root).await
}

fn not_required(address: &str, roots: &[RootContext<'_>]) -> Diagnostic {
    let error = ExitCode::NotFound.error(format!("the configuration does not require `{address}`"));
    let error = error.hint(hint!("run ", ["tree"], " to see what it requires"));
    let is_recursive = roots.iter().any(|root| root.name.is_some());
    if is_recursive { error.with_scope(Scope::AllRoots) } else { error }
}
