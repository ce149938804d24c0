//! Reads the graphs of root modules and selects versions, without changing any of their files.

use std::path::PathBuf;

use crate::diagnostic::{Diagnostic, ExitCode, Scope, hint};
use crate::project::candidates::ReleaseLists;
use crate::project::resolve::{ModuleFiles, ResolveOptions, Resolver};
use crate::project::roots::{DependencyScope, RootContext};
use crate::project::tree::dependency::{ProviderVersions, RootTree, all_dependencies};
use crate::project::tree::invert::dependencies_on;
use crate::provider::ProviderFetcher;

/// The verb in errors.
const VERB: &str = "resolve";

/// The input of `tree`.
#[derive(Debug)]
pub(crate) struct TreeRequest<'s> {
    pub roots: Vec<RootContext<'s>>,
    /// The address of `--invert`, as the user wrote it. Its default host depends on the root module.
    pub target: Option<&'s str>,
    /// How many levels to keep, counted from the root module or from the target.
    pub depth: usize,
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
    let options = ResolveOptions {
        verb: "read",
        scope: DependencyScope::All,
        files: ModuleFiles::PackagesOrInstalled,
        cache: fetcher.cache,
        reporter: fetcher.reporter,
        jobs: request.jobs,
        temp_dir: &request.temp_dir,
    };
    let results = Resolver::new(&request.roots, options).resolve_locked(&request.roots).await;

    let lists = ReleaseLists::default();
    let mut trees = Vec::new();
    let mut failures = Vec::new();
    for (root, result) in request.roots.iter().zip(results) {
        let in_root = |error: Diagnostic| error.in_root(VERB, root.name.as_deref());
        let resolved = match result {
            Ok(resolved) => resolved,
            Err(error) => {
                failures.push(in_root(error));
                continue;
            }
        };
        failures.extend(resolved.errors().cloned().map(in_root));

        let graph = resolved.required.graph;
        let versions: ProviderVersions = (resolved.providers.into_iter())
            .filter_map(|(addr, version)| Some((addr, version.ok()?)))
            .collect();

        let mut dependencies = match request.target {
            Some(address) => {
                dependencies_on(&lists, address, root, &graph, &versions, request.depth).await
            }
            None => all_dependencies(&graph, &versions, request.depth),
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

fn not_required(address: &str, roots: &[RootContext<'_>]) -> Diagnostic {
    let error = ExitCode::NotFound.error(format!("the configuration does not require `{address}`"));
    let error = error.hint(hint!("run ", ["tree"], " to see what it requires"));
    let is_recursive = roots.iter().any(|root| root.name.is_some());
    if is_recursive { error.with_scope(Scope::AllRoots) } else { error }
}
