//! `check`: fails wherever `lock --check`, `verify --registry` or `install --locked` would.
//!
//! It resolves the root modules, and passes the result to the code of `lock` and `verify`.
//! `installable` has the part of `install`, and `age` what only `check` does. `report` keeps one of
//! several reports of a problem.

mod age;
mod installable;
mod report;

use std::collections::BTreeSet;

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::task::boxed;
use provender_packages::context::{FetchRules, RunContext, SourceKind};
use provender_packages::report::VerifyReport;

use crate::check::age::held_back_errors;
use crate::check::installable::PendingPackages;
use crate::install::ensure_separate_data_dirs;
use crate::lock::{LockRequest, Merges, lock_resolved, resolve_for_lock};
use crate::resolve::{ModuleReadMode, ResolvedRoot};
use crate::roots::{
    ConfiguredRoot, NamedRoot, SearchMode, SelectedRoots, SourcePool, UnlockedUnits,
    explain_other_tool,
};
use crate::verify::{
    PublishedTargets, UNTRUSTED_CHECKOUT, VerifiedModules, check_published,
    is_unreachable_without_mirror,
};

pub use report::CheckReport;

/// Checks the lock files of the run's root modules. Writes nothing in the checkout.
///
/// Fails if the search for root modules fails, the settings are invalid, or two root modules share
/// a data directory. Other failures are in the report.
#[boxed(?Send)]
pub async fn check(context: &RunContext<'_>) -> Result<CheckReport, Diagnostic> {
    let trusted = context.with_trusted_mirror()?;
    let configured = &context.without_network_mirror_option();

    let mut found = SelectedRoots::find(configured, SearchMode::Check, FetchRules::RESOLVE).await?;
    found.check_links(configured).await?;
    let search = found.search.take();
    let mut roots = found.with_sources(configured, UnlockedUnits::Refused).await;
    ensure_separate_data_dirs(roots.iter().map(|root| &root.module))?;

    // The configuration comes from an unreviewed pull request, and could put the job's secrets into
    // a request (promise 5).
    for root in &mut roots {
        root.module.restrict_for_review();
    }

    let named: Vec<_> = (roots.iter())
        .map(|root| NamedRoot { name: root.name.clone(), module: root.module.clone() })
        .collect();
    let install_sources = SourcePool::for_roots(configured, &named, FetchRules::INSTALL)?;
    let install_roots = install_sources.attach(named.iter().cloned());
    let has_age_rules = roots.iter().any(|root| root.source.policy().can_hold_back());
    let dated = if has_age_rules { named.clone() } else { Vec::new() };
    let date_sources = SourcePool::for_roots(&trusted, &dated, UNTRUSTED_CHECKOUT)?;

    // A selected root module that lacks its module lock gets an error, and needs no note.
    let mut targets = Box::pin(PublishedTargets::new(&trusted, named, search, &[])).await?;
    let hidden: BTreeSet<_> = targets.hidden_roots.iter().collect();
    targets.unlocked_roots.retain(|root| root.name.iter().any(|name| hidden.contains(name)));

    let shares_resolution = has_only_trusted_modules(configured, &trusted, &roots)?;
    let files =
        if shares_resolution { ModuleReadMode::Published } else { ModuleReadMode::Packages };

    let reporter = configured.reporter();
    let cache = configured.writable_cache();
    let downloader = found.downloader(&*reporter, cache.as_ref());
    let request = LockRequest::for_check(configured, roots);
    let merges = Merges::new();
    let resolved = Box::pin(resolve_for_lock(&downloader, &request, &merges, files)).await;

    let mut modules = VerifiedModules::default();
    if shares_resolution {
        let locked = take_module_locks(&mut targets, &request.roots, &resolved);
        modules.add(locked, request.options.jobs).await;
    }
    let pending = PendingPackages::new(&install_roots, &resolved);
    let dated = date_sources.attach(dated);
    let held_back = Box::pin(held_back_errors(&dated, &resolved, request.options.jobs)).await;

    let (mut summary, _) = Box::pin(lock_resolved(&downloader, &request, &merges, resolved)).await;
    Box::pin(pending.fetch(&downloader, &request.options, &mut summary)).await;
    for (errors, outcome) in held_back.into_iter().zip(&mut summary.roots) {
        outcome.summary.failures.extend(errors);
    }
    for (root, outcome) in request.roots.iter().zip(&mut summary.roots) {
        explain_other_tool(configured, root, Ok(&mut outcome.summary));
    }

    // The comparison draws its own progress bars.
    drop(downloader);
    drop(reporter);

    let published = Box::pin(check_published(&trusted, targets, modules)).await?;
    if is_unreachable_without_mirror(&trusted, &published) {
        context.note(
            "note: hashes are never compared with a mirror that the checkout names; to trust it instead of the registries, set `PROVENDER_MIRROR` or pass `--mirror LOCATION`",
        );
    }

    let is_recursive = context.settings.has_many_roots();
    Ok(CheckReport::new(summary, VerifyReport { is_recursive, ..published }))
}

/// Whether all `roots` get their modules from where `verify --registry` would. One resolution then
/// serves all parts. Otherwise both sources have to be read: one for what `install` would get, and
/// one that the checkout cannot choose (promise 3).
fn has_only_trusted_modules(
    configured: &RunContext<'_>,
    trusted: &RunContext<'_>,
    roots: &[ConfiguredRoot<'_>],
) -> Result<bool, Diagnostic> {
    if trusted.has_network_mirror_option() || trusted.has_host_block_in_checkout() {
        return Ok(false);
    }

    let route = |context: &RunContext<'_>, rules: FetchRules<'_>| -> Result<_, Diagnostic> {
        let SourceKind::Mirror(location, _) = context.source_kind(rules)? else { return Ok(None) };
        Ok(Some((location, context.direct_sources(rules))))
    };

    let trusted_route = route(trusted, UNTRUSTED_CHECKOUT)?;
    for root in roots {
        let context = configured.for_root(&root.module.dir, root.module.tool_choice())?;
        if route(&context, FetchRules::RESOLVE)? != trusted_route {
            return Ok(false);
        }
    }

    Ok(true)
}

/// Removes the root modules from `targets` whose module locks can be compared with `resolved`, and
/// returns them. One that has failed stays, since only its dependency lock file may be invalid.
fn take_module_locks<'r, 's>(
    targets: &mut PublishedTargets,
    roots: &'r [ConfiguredRoot<'s>],
    resolved: &'r [Result<ResolvedRoot, Diagnostic>],
) -> Vec<(&'r ConfiguredRoot<'s>, &'r Result<ResolvedRoot, Diagnostic>)> {
    let mut locked: Vec<_> = roots.iter().zip(resolved).collect();
    locked.retain(|(_, result)| result.as_ref().is_ok_and(|root| root.locks().modules.is_some()));

    let names: BTreeSet<_> = locked.iter().map(|(root, _)| &root.name).collect();
    targets.roots.retain(|root| !names.contains(&root.name));
    locked
}
