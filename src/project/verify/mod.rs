//! `verify` for root modules: compares lock files with the installed packages, or the published ones.
//!
//! `targets` finds the lock files, and `repair` is `--fix`.
//! `installed` compares lock files with the installed providers and modules.
//! `registry`, `registry_hashes` and `registry_modules` compare them with the published packages.
//! `lock_file` also serves the checks against a mirror, which are in `mirror::verify`.

mod installed;
mod lock_file;
mod registry;
mod registry_hashes;
mod registry_modules;
mod repair;
mod targets;

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::thread;

use provender_configuration::{
    RootModule, ToolChoice, find_backend_host, find_declared_backend_host,
};
use provender_foundation::address::{Platform, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_packages::context::{
    FetchRules, IgnoredSettings, MirrorLocation, RunContext, SourceChoice,
};
use provender_packages::provider::AcceptedLayouts;
use provender_packages::report::{FindingKind, FixState, Reporter, VerifyReport};
use provender_protocols::registry::ModuleRegistryClient;

use crate::roots::{NamedRoot, SourcePool};
use crate::verify::installed::InstalledVerifier;
use crate::verify::registry::{RegistryVerifier, verify_published};
use crate::verify::repair::{Reinstaller, add_repair_hints, merge_missing_lock_files};
use crate::verify::targets::{named_roots, note_excluded_failures, note_unlocked_roots};

pub use lock_file::{
    LockFileLocation, LockFileSet, PackageLocks, ParsedLockFile, VerifyResults, comparable_hashes,
    finding_kind, format_hashes,
};
pub(crate) use registry_modules::VerifiedModules;
pub(crate) use targets::PublishedTargets;
pub use targets::named_lock_files;

/// The rules for comparing lock files with published packages. A pull request can change the
/// configured mirror and other settings in the checkout, but not the command line (promise 3).
pub(crate) const UNTRUSTED_CHECKOUT: FetchRules<'static> = FetchRules {
    sources: SourceChoice::ExplicitMirrorOrRegistries(AcceptedLayouts::Any),
    ignored_settings: IgnoredSettings::FromCheckout,
    follows_network_mirror: true,
    works_from_cache: false,
    ..FetchRules::RESOLVE
};

/// What the lock files are compared with.
#[derive(Debug)]
pub enum VerifyTarget<'a> {
    /// The packages in the data directories. `fix` reinstalls those with problems.
    Installed { platforms: BTreeSet<Platform>, fix: bool },
    /// The packages in registries and other sources, or in the mirror of `--mirror`. Any
    /// `lock_files` replace those of the run's root modules.
    Published { lock_files: &'a [PathBuf] },
}

/// Verifies the run's root modules. `verify_source` checks what Terragrunt has downloaded for one.
///
/// Fails if they cannot be found, or if their settings are invalid. Other failures are in the
/// report.
pub async fn verify(
    context: &RunContext<'_>,
    target: &VerifyTarget<'_>,
    verify_source: impl AsyncFn(&RootModule) -> Result<(), Diagnostic>,
) -> Result<VerifyReport, Diagnostic> {
    let report = match target {
        VerifyTarget::Installed { platforms, fix } => {
            Box::pin(check_and_fix(context, platforms, *fix, verify_source)).await?
        }
        VerifyTarget::Published { lock_files } => {
            let targets = Box::pin(PublishedTargets::find(context, lock_files)).await?;
            let verified = VerifiedModules::default();
            let report = Box::pin(check_published(context, targets, verified)).await?;

            if is_unreachable_without_mirror(context, &report) {
                context.note(
                    "note: `--registry` ignores a configured mirror; to trust that mirror instead of the registries, pass `--mirror LOCATION`",
                );
            }
            report
        }
    };

    Ok(VerifyReport { is_recursive: context.settings.has_many_roots(), ..report })
}

async fn check_and_fix(
    context: &RunContext<'_>,
    platforms: &BTreeSet<Platform>,
    fix: bool,
    verify_source: impl AsyncFn(&RootModule) -> Result<(), Diagnostic>,
) -> Result<VerifyReport, Diagnostic> {
    if !fix && context.settings.source_mirror().is_some() {
        context.note(
            "note: this verifies installed packages; for the mirror, run `provender mirror verify`",
        );
    }

    let roots = named_roots(context).await?;
    let reporter = context.reporter();
    let check = || check_installed(context, &roots, platforms, &*reporter);
    let mut report = check().await?;

    if fix && report.is_fixable() {
        let reinstaller = Reinstaller { context, reporter: &*reporter, roots: &roots, platforms };
        report = reinstaller.repair(report, check).await?;
    }

    // Check the sources of units after the repair, because only Terragrunt can download them again.
    for root in &roots {
        if let Err(error) = verify_source(&root.module).await {
            report.summary.failures.push(root.error("verify", error));
        }
    }

    merge_missing_lock_files(&mut report);
    add_repair_hints(&mut report, &roots, platforms);

    let has_missing = report.remaining().any(|finding| finding.kind == FindingKind::Missing);
    report.has_nothing_installed = has_missing && !roots.iter().any(has_installed_packages);
    Ok(report)
}

fn has_installed_packages(NamedRoot { module: root, .. }: &NamedRoot) -> bool {
    if root.is_unit() {
        return root.working_copy().is_some();
    }

    ["providers", "modules"].iter().any(|dir| root.data_dir.join(dir).unchecked().exists())
}

async fn check_installed(
    context: &RunContext<'_>,
    roots: &[NamedRoot],
    platforms: &BTreeSet<Platform>,
    reporter: &dyn Reporter,
) -> Result<VerifyReport, Diagnostic> {
    // Installed files can usually be verified without fetching their packages.
    let fetch_rules = FetchRules { allows_missing_mirror: true, ..FetchRules::INSTALL };
    let sources = SourcePool::for_roots(context, roots, fetch_rules)?;
    let cache = context.existing_cache();
    let verifier = InstalledVerifier {
        roots: sources.attach(roots.iter().cloned()),
        platforms,
        downloader: sources.downloader(reporter, cache.as_ref()),
        jobs: hashing_jobs(context),
        temp_dir: context.temp_dir(),
    };
    Ok(verifier.run().await)
}

/// Compares the lock files of `targets` with the published packages. `modules` has the results for
/// module locks that are not among the targets, because the caller has compared them.
pub(crate) async fn check_published(
    context: &RunContext<'_>,
    targets: PublishedTargets,
    mut modules: VerifiedModules,
) -> Result<VerifyReport, Diagnostic> {
    let PublishedTargets { locks, roots, unlocked_roots, failures, hidden_roots } = targets;
    note_unlocked_roots(context, unlocked_roots);

    let reporter = context.reporter();
    let cache = context.writable_cache();

    let mirror = context.settings.source_mirror();
    if let Some(location @ MirrorLocation::Dir(dir)) = mirror
        && context.settings.checkout.contains(dir)
    {
        tracing::warn!(
            "the mirror `{location}` is in the checkout, so a pull request could add its own packages to it"
        );
    }

    let lock_dirs = locks.iter().filter_map(|lock| Some((lock.path.parent()?, lock.tool)));
    let root_dirs = roots.iter().map(|root| (root.module.dir.as_path(), root.module.tool));
    let dirs: Vec<_> =
        lock_dirs.chain(root_dirs).map(|(dir, tool)| (dir.to_owned(), tool)).collect();
    let has_saved_host = |(dir, tool): &(PathBuf, Tool)| {
        find_backend_host(dir, *tool, context.environment).is_some_and(|host| {
            Some(host) != find_declared_backend_host(dir, *tool, context.environment)
        })
    };

    // Each tool has its own CLI configuration and its own rules for signatures, and each backend
    // host has its own providers under the name `localterraform.com`.
    let mut groups: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for lock in locks {
        let dir = lock.path.parent().unwrap_or(&context.dir);
        let backend_host = find_declared_backend_host(dir, lock.tool, context.environment);
        groups.entry((lock.tool, backend_host)).or_default().push(lock);
    }

    let mut clients = Vec::new();
    for ((tool, backend_host), locks) in groups {
        let context = context.with_tool(ToolChoice { tool, ..context.tool_choice() });
        let context = context.with_backend_host(backend_host);
        clients.push((locks, context.clients(UNTRUSTED_CHECKOUT)?));
    }

    let mut providers = Vec::new();
    for (locks, clients) in &clients {
        let registry = if mirror.is_some() { None } else { clients.modules.registry.as_ref() };
        providers.push(RegistryVerifier {
            source: &clients.source,
            discovery: registry.map(ModuleRegistryClient::discovery),
            downloader: clients.downloader(&*reporter, cache.as_ref()),
            locks,
            platforms: platforms_by_file(context, locks)?,
            jobs: context.settings.jobs,
        });
    }

    let sources = SourcePool::for_roots(context, &roots, UNTRUSTED_CHECKOUT)?;
    let temp_dir = context.temp_dir();
    modules.resolve_and_add(&sources.attach(roots), context.settings.jobs, &temp_dir).await;

    let mut report = verify_published(&providers, modules, &temp_dir).await;
    report.summary.failures.extend(failures);
    merge_missing_lock_files(&mut report);
    note_excluded_failures(context, &report, &hidden_roots);

    if !report.errors().is_empty() && dirs.iter().any(has_saved_host) {
        context.note(
            "note: the backend's host in `.terraform` is ignored; for `localterraform.com`, set `TF_CLI_ARGS_init=-backend-config=hostname=HOST`",
        );
    }

    let ignores_direct = context.direct_sources(UNTRUSTED_CHECKOUT) != *context.policy().direct();
    if ignores_direct && mirror.is_some() && !report.errors().is_empty() {
        context.note(
            "note: the comparison of hashes ignores `direct` in the checkout and in any git repository; pass `--config FILE` with a copy outside of them",
        );
    }

    Ok(VerifyReport { fix_state: FixState::Unavailable, ..report })
}

/// Whether a registry has failed that `install` would not have asked, because it has a mirror.
pub(crate) fn is_unreachable_without_mirror(
    context: &RunContext<'_>,
    report: &VerifyReport,
) -> bool {
    report.errors().iter().any(|error| error.kind() == ErrorKind::Remote)
        && context.settings.source_mirror().is_none()
        && context.installs_from_mirror()
}

/// The platforms of each lock file, according to its own project files.
///
/// Fails if one of these project files is unreadable or invalid.
fn platforms_by_file(
    context: &RunContext<'_>,
    locks: &[LockFileLocation],
) -> Result<BTreeMap<PathBuf, BTreeSet<Platform>>, Diagnostic> {
    let mut platforms = BTreeMap::new();
    for lock in locks {
        let dir = lock.path.parent().unwrap_or(&lock.path);
        let context = context.for_root(dir, context.tool_choice())?;
        platforms.insert(lock.path.clone(), context.platforms());
    }

    Ok(platforms)
}

/// How many files to read and hash at once: `--jobs`, or else the number of processors, because
/// more would only wait for each other.
pub fn hashing_jobs(context: &RunContext<'_>) -> usize {
    let processors = || thread::available_parallelism().map_or(1, NonZeroUsize::get);
    context.settings.explicit_jobs.unwrap_or_else(processors)
}
