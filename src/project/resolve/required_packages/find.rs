//! Reads root modules, and the modules that they need.

use provender_configuration::{
    ParsedPackages, RootModule, StackCatalogs, UnitSource, UnresolvedCall,
};
use provender_foundation::address::{CallKey, ModuleSource, Tool};
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Location, Suggestion, UserDisplay, hint, with_causes,
};
use provender_packages::module::{
    ModuleInstallError, ModuleJob, ModuleVisitor, ResolvedModuleJob, find_lock_entry, visit_modules,
};
use provender_packages::report::SilentReporter;

use crate::resolve::driver::{Batch, ParsePurpose, run_in_batches};
use crate::resolve::loader::ModuleReadMode;
use crate::resolve::modules::{
    HashedModule, ModuleReadOptions, ModuleResult, ModuleTree, resolve_trees,
};
use crate::resolve::overrides::VersionOverrides;
use crate::resolve::required_packages::RequiredPackages;
use crate::resolve::required_packages::rules::{RequirementRules, UnreachedModule};
use crate::resolve::resolved::{CallPackage, LoadedLocks, ResolvedCall, ResolvedRoot};
use crate::roots::{
    DependencyScope, NamedRoot, UnresolvedConfig, unknown_source_error, unlocked_unit_error,
};

/// Returns the required packages of each of `roots`, in their order, and asks the loader for every
/// module among them. With `ModuleReadMode::Mirrored`, `ModuleJob::tree_index` is the index of its
/// root module. Makes no request for providers, and needs nothing to be installed.
///
/// A root module that is invalid, or has an invalid lock file, has only
/// [`RequiredPackages::unknown`].
pub async fn find_required_packages(
    roots: &[NamedRoot],
    reading: ModuleReadOptions<'_>,
) -> Vec<RequiredPackages> {
    let mut all = Vec::new();
    let mut unreached = Vec::new();
    let mut catalogs = StackCatalogs::default();

    for (index, (root, resolved)) in roots.iter().zip(resolve(roots, reading).await).enumerate() {
        let (mut required_packages, modules) = match resolved {
            Ok(resolved) => derive_required_packages(&root.module, resolved, reading),
            Err(error) => (
                RequiredPackages { unknown: vec![error], ..RequiredPackages::default() },
                Vec::new(),
            ),
        };

        for module in modules {
            let source = module.entry.source.as_str();
            let version = module.entry.version.as_ref();
            if parse_source(source, version.is_some(), root.module.tool)
                .is_some_and(|source| reading.is_direct(&source, version))
            {
                required_packages.direct_modules.push(source.to_owned());
                continue;
            }

            match job_for_entry(&root.module, module) {
                Ok(job) => unreached.push(ModuleJob { tree_index: index, ..job }),
                Err(error) => required_packages.unknown.push(error),
            }
        }

        // No provider depends on a catalog, so only a run that wants the modules needs it.
        if reading.files == ModuleReadMode::Mirrored {
            let found = catalogs.take_for(&root.module);
            if !found.unknown.is_empty() {
                required_packages.may_call_any_module = true;
                let error = unknown_source_error("a stack's catalog is unknown", &found.unknown);
                required_packages.unknown_modules.push(error);
            }

            for call in found.calls {
                if reading.is_direct(&call.source, None) {
                    required_packages.direct_modules.push(call.source.id().as_str().to_owned());
                } else {
                    unreached.push(ModuleJob { tree_index: index, ..ModuleJob::new(call, None) });
                }
            }
        }

        for error in
            required_packages.unknown.iter_mut().chain(&mut required_packages.unknown_modules)
        {
            *error = root.unknown_error(reading.verb, error.clone());
        }
        all.push(required_packages);
    }

    let mut entries =
        UnreadPackageLoader { required_packages: &mut all, jobs: Some(unreached), reading };
    Box::pin(visit_modules(vec![reading.visit(&mut entries)], reading.jobs)).await;
    all
}

async fn resolve(
    roots: &[NamedRoot],
    reading: ModuleReadOptions<'_>,
) -> Vec<Result<ResolvedRoot, Diagnostic>> {
    let scope = DependencyScope::All;
    let overrides = VersionOverrides { skips_direct: true, ..VersionOverrides::default() };
    let packages = ParsedPackages::default();

    let follow_calls = async |batch: Batch<'_, NamedRoot>| {
        let trees = batch.into_iter().map(|(root, files)| {
            let mut files = files?;
            // Ignore lock files in a downloaded package. Its author could otherwise make the mirror
            // fetch private packages (promise 6).
            if !root.module.is_first_party {
                files.locks = LoadedLocks::default();
            }
            Ok(ModuleTree::new(&root.module, files, &overrides, &packages, reading))
        });
        resolve_trees(trees.collect(), scope, reading.jobs).await
    };

    let purpose = ParsePurpose::Mirror;
    run_in_batches(roots, |root| &root.module, scope, purpose, &SilentReporter, follow_calls).await
}

/// Returns the required packages, and separately the needed module lock entries that no call has
/// reached. Blocks the thread.
fn derive_required_packages(
    root: &RootModule,
    resolved: ResolvedRoot,
    reading: ModuleReadOptions<'_>,
) -> (RequiredPackages, Vec<UnreachedModule>) {
    let rules = RequirementRules::new(&resolved, root.is_first_party);
    let providers = rules.providers();
    let unreached = rules.unreached_modules();

    let has_lock_file = root.is_first_party && root.lock_files.providers.exists();

    let required = &resolved.required;
    let (mut covered, mut unknown) = rules.unknown_sources(has_lock_file);
    // Units have their own warning.
    covered.retain(|error| required.failures.contains(error));

    let dir = root.dir.user_display();
    for error in &covered {
        tracing::warn!("using the lock files in `{dir}`: {}", with_causes(error));
    }

    let is_direct =
        |called: &ResolvedCall| reading.is_direct(&called.call.source, called.version.as_ref());
    let has_direct_source = resolved.calls.get(&CallKey::unit_source()).is_some_and(is_direct);
    if required.unresolved.is_everything && !root.is_unit_or_stack() && !has_direct_source {
        tracing::warn!("using the lock files in `{dir}`: it contains no configuration files");
    }

    let unit_parts = &required.unresolved.unit_parts;
    if !unit_parts.is_empty() && !has_lock_file {
        unknown.push(unlocked_unit_error(unit_parts, &[]));
    }

    let UnresolvedConfig { is_everything, calls, .. } = &required.unresolved;
    let may_call_any_module =
        *is_everything && calls.is_empty() && resolved.locks.modules.is_none();

    let mut unknown_modules =
        required.unresolved.unlocked_downloads(resolved.locks.modules.as_ref());
    if !unit_parts.is_empty() && has_lock_file && has_unknown_source(root, &resolved.locks) {
        let problem = "the unit's source is unknown and not locked";
        unknown_modules.push(unknown_source_error(problem, unit_parts));
    }

    let RequirementRules { stale_providers, stale_modules, .. } = rules;
    let (direct, modules): (Vec<_>, Vec<_>) = resolved.calls.into_values().partition(is_direct);

    let module_lock = resolved.locks.modules.as_ref();
    let mut direct_modules = Vec::new();
    for ResolvedCall { call, .. } in &direct {
        if !has_lock_file {
            unknown.push(unlocked_direct_error(call));
        } else if module_lock.and_then(|lock| find_lock_entry(lock, call)).is_none() {
            unknown_modules.push(unlocked_direct_error(call));
        }
        direct_modules.push(call.source.id().as_str().to_owned());
    }

    let required_packages = RequiredPackages {
        providers,
        modules,
        catalogs: Vec::new(),
        direct_modules,
        may_call_any_module,
        stale_providers,
        stale_modules,
        unknown,
        unknown_modules,
        has_lock_file,
    };
    (required_packages, unreached)
}

/// The error for a module in `direct` whose dependencies the lock files do not list.
fn unlocked_direct_error(call: &UnresolvedCall) -> Diagnostic {
    let message = format!(
        "module `{}` matches `direct` and is not locked, so the packages that it needs are unknown",
        call.key
    );
    let hint = hint!(
        "run ",
        Suggestion::lock(),
        " where its source is reachable, and bring both lock files here"
    );
    ErrorKind::Local.error(message).hint(hint)
}

/// Whether `root` is a unit whose source is neither computed nor locked. Blocks the thread.
fn has_unknown_source(root: &RootModule, locks: &LoadedLocks) -> bool {
    locks.module(&CallKey::unit_source()).is_none()
        && matches!(root.read_unit(), Ok(Some(unit)) if unit.source == UnitSource::Unknown)
}

/// A job for the package of a lock entry, as if a call had named it.
fn job_for_entry(root: &RootModule, module: UnreachedModule) -> Result<ModuleJob, Diagnostic> {
    let UnreachedModule { key, entry, origin } = module;

    if entry.source.has_unknown_values() {
        let message =
            format!("module `{key}` is only known from the module lock, which masks its source");
        let hint = hint!(
            "if it is no longer called, run ",
            Suggestion::lock(),
            "; otherwise set the variables of its source"
        );
        return Err(ErrorKind::Local.error(message).hint(hint));
    }

    let Some(source) = parse_source(entry.source.as_str(), entry.version.is_some(), root.tool)
    else {
        let message = format!("the module lock has no usable source for module `{key}`");
        let hint = hint!("run ", Suggestion::lock(), " to write it again");
        return Err(ErrorKind::Local.error(message).hint(hint));
    };

    let location = Location::new(&root.lock_files.modules.current, 1);
    let constraints = entry.version.as_ref().and_then(|version| version.to_string().parse().ok());
    let call = UnresolvedCall::from_command_line(0, source, constraints);
    let call = UnresolvedCall { key, location, origin, ..call };
    Ok(ModuleJob::new(call, Some(entry)))
}

fn parse_source(text: &str, has_version: bool, tool: Tool) -> Option<ModuleSource> {
    let source = if has_version {
        ModuleSource::parse_versioned(text, tool)
    } else {
        ModuleSource::parse(text, tool)
    };

    source.ok().filter(|source| !matches!(source, ModuleSource::Local(_)))
}

/// Asks the loader for the packages of lock entries and catalogs. They need not be read, since lock
/// files and generated units show what they call and require.
struct UnreadPackageLoader<'v> {
    required_packages: &'v mut [RequiredPackages],
    jobs: Option<Vec<ModuleJob>>,
    reading: ModuleReadOptions<'v>,
}

impl ModuleVisitor for UnreadPackageLoader<'_> {
    type Module = Option<HashedModule>;
    type Error = ModuleInstallError;

    async fn next_calls(&mut self) -> Option<Vec<ModuleJob>> {
        self.jobs.take()
    }

    async fn fetch(&self, calls: Vec<ResolvedModuleJob>) -> Vec<(ModuleJob, ModuleResult)> {
        self.reading.fetch(calls, |_| None).await
    }

    async fn record(&mut self, job: ModuleJob, result: ModuleResult) {
        let ModuleJob { tree_index, call, version, locked, .. } = job;
        let is_catalog = locked.is_none();
        let locked_commit = locked.and_then(|locked| locked.identity.commit().cloned());

        let package = match result {
            Ok(Some(module)) => CallPackage::Hashed(module.entry),
            Ok(None) => CallPackage::Unread,
            Err(error) => {
                let mismatch = error.mismatch().cloned().map(Box::new);
                let kind = if is_catalog { "the catalog of" } else { "the locked module" };
                let context = format!("cannot {} {kind} `{}`", self.reading.verb, call.key);
                CallPackage::Failed { error: Diagnostic::from(error).context(context), mismatch }
            }
        };

        let module =
            ResolvedCall { call, version, installed: None, newer: None, package, locked_commit };
        let RequiredPackages { modules, catalogs, .. } = &mut self.required_packages[tree_index];
        if is_catalog { catalogs } else { modules }.push(module);
    }
}
