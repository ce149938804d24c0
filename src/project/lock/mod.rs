//! `lock`: writes the difference between resolved root modules and their lock files.
//!
//! This file finds the root modules and returns the report.
//!
//! - `run` has the steps.
//! - `merge` merges conflicted lock files in memory, which the steps then start from.
//! - `plan` holds the new locks of a root module, and writes or compares them. `write` does that
//!   for one file.
//! - `providers` hashes all provider packages, and `hasher` hashes a single package.
//! - `platforms` finds the platforms that an upgrade keeps.
//! - `warnings` names the locks that will not hold.

mod hasher;
mod merge;
mod plan;
mod platforms;
mod providers;
mod run;
mod warnings;
mod write;

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::Serialize;

use provender_foundation::address::{ModuleRequest, ProviderAddr, RepositoryTemplate};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Hint, Suggestion, hint};
use provender_foundation::task::boxed;
use provender_foundation::version::ModuleVersion;
use provender_packages::context::{FetchRules, RunContext, SourceChoice};
use provender_packages::report::WriteMode;

use crate::changes::VersionChanges;
use crate::resolve::{
    ModuleReadMode, ModuleSelector, RejectedVersions, UnusedEntries, as_downgrade,
};
use crate::roots::{
    DependencyScope, HashCommand, RunSummary, SearchMode, SelectedRoots, UnlockedUnits,
    explain_other_tool, locate_lock_files, reject_directories,
};

pub(crate) use hasher::attribute_cached_hashes;
pub use hasher::{LockOptions, PackageHasher};
pub(crate) use merge::Merges;
pub use plan::{LockPlan, ToleratedFailures, apply_plans};
pub use platforms::PlatformDetector;
pub use providers::hash_providers;
pub(crate) use providers::{NeededPackages, hash_packages, needed_packages};
pub use run::unlocked_provider_errors;
pub(crate) use run::{LockRequest, lock_resolved, resolve_for_lock};
pub(crate) use write::{apply_module_changes, change_action};

/// Which dependencies to lock.
#[derive(Debug)]
pub struct LockSelection<'a> {
    /// The addresses to lock, as the user wrote them. Everything is locked if this is empty.
    pub addresses: &'a [String],
    pub scope: DependencyScope,
    /// `--upgrade`: selects the newest versions that the constraints allow.
    pub is_upgrade: bool,
    /// `--allow-downgrade`: a provider or a module gets an older version if no other is possible.
    pub allows_downgrade: bool,
    pub rules: LockRules<'a>,
    /// Whether to look up the release dates and signers of the new versions.
    pub needs_details: bool,
}

/// Decides the sources of providers, and what happens to unused entries.
#[derive(Debug, Clone, Copy)]
pub enum LockRules<'a> {
    Default,
    /// `--prune`: removes unused entries even if an unread state may need them.
    Prune,
    /// The rules of the tools' `providers lock`, with the template of its `-oci-mirror`.
    LikeTool {
        oci_mirror: Option<&'a RepositoryTemplate>,
    },
}

/// What `lock` has done in each root module, or would do.
#[derive(Debug, Serialize, JsonSchema)]
pub struct LockReport {
    #[serde(flatten)]
    pub roots: RunSummary,
    /// The lock files that would change; empty unless the run is a preview.
    pub differences: Vec<OutdatedFile>,
    /// The packages whose entries have changed, or would change.
    #[serde(skip)]
    pub changes: VersionChanges,
    #[serde(skip)]
    pub write_mode: WriteMode,
    /// Whether the differences are also reported as errors.
    #[serde(skip)]
    pub is_check: bool,
}

/// How a lock file, or another file that `install` writes, would change.
#[derive(Debug, Serialize, JsonSchema)]
pub struct OutdatedFile {
    /// The root module, if there are several.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub root: String,
    pub message: String,
}

impl LockReport {
    fn new(roots: RunSummary, changes: VersionChanges, options: &LockOptions) -> Self {
        let mut differences = Vec::new();
        for root in &roots.roots {
            differences.extend(root.summary.differences.iter().map(|difference| OutdatedFile {
                root: root.name.clone(),
                message: difference.to_string(),
            }));
        }

        let LockOptions { write_mode, is_check, .. } = *options;
        Self { roots, differences, changes, write_mode, is_check }
    }

    /// Whether a preview has found nothing to change.
    pub fn is_up_to_date(&self) -> bool {
        self.write_mode == WriteMode::DryRun
            && self.differences.is_empty()
            && self.roots.error_kind().is_none()
    }
}

/// Locks the run's root modules.
///
/// Fails if the search for root modules fails, or an address or the settings are invalid. Other
/// failures are in the report.
#[boxed(?Send)]
pub async fn lock(
    context: &RunContext<'_>,
    selection: &LockSelection<'_>,
    options: LockOptions,
) -> Result<LockReport, Diagnostic> {
    reject_directories(context, selection.addresses)?;
    if selection.is_upgrade {
        context.note_configured_mirror();
    }

    let (fetch_rules, unused_entries) = match selection.rules {
        LockRules::Default => (FetchRules::RESOLVE, UnusedEntries::RemoveIfSafe),
        LockRules::Prune => (FetchRules::RESOLVE, UnusedEntries::Remove),
        LockRules::LikeTool { oci_mirror } => {
            // `providers lock` ignores the installation methods (facts/providers 5.13).
            let sources =
                oci_mirror.map_or(SourceChoice::MirrorOrRegistries, SourceChoice::OciMirror);
            let works_from_cache = oci_mirror.is_none();

            // The tools' command has no `--tool`, so that option asks for a whole move.
            let unused = if context.settings.has_tool_option {
                UnusedEntries::Ignore
            } else {
                UnusedEntries::KeepForBothTools
            };
            (FetchRules { sources, works_from_cache, ..FetchRules::RESOLVE }, unused)
        }
    };
    let mode = SearchMode::strict_if(options.is_check);
    let found = SelectedRoots::find(context, mode, fetch_rules).await?;
    if options.is_check {
        found.check_links(context).await?;
    }

    let tool = found.tool().unwrap_or(context.tool_choice());
    let (only_providers, only_modules) = parse_addresses(&context.with_tool(tool), selection)?;
    let locks_all_providers =
        selection.addresses.is_empty() && selection.scope != DependencyScope::Modules;
    let unlocked =
        if locks_all_providers { UnlockedUnits::Refused } else { UnlockedUnits::Skipped };

    let mut request = LockRequest {
        roots: found.with_sources(context, unlocked).await,
        only_providers,
        only_modules,
        scope: selection.scope,
        is_upgrade: selection.is_upgrade,
        unused_entries,
        rejected_versions: match selection.rules {
            LockRules::Default | LockRules::Prune if selection.allows_downgrade => {
                RejectedVersions::RaiseOrLower
            }
            LockRules::Default | LockRules::Prune => RejectedVersions::Raise,
            LockRules::LikeTool { .. } => RejectedVersions::Refuse,
        },
        hash_command: match selection.rules {
            _ if options.is_check => HashCommand::LockCheck,
            LockRules::LikeTool { oci_mirror }
                if oci_mirror.is_some() || context.has_explicit_mirror() =>
            {
                HashCommand::LockFromTrustedMirror
            }
            LockRules::Default | LockRules::Prune | LockRules::LikeTool { .. } => HashCommand::Lock,
        },
        options: LockOptions {
            requires_all_platforms: matches!(selection.rules, LockRules::LikeTool { .. }),
            ..options
        },
    };

    let reporter = context.reporter();
    let cache = context.writable_cache();
    let downloader = found.downloader(&*reporter, cache.as_ref());

    let writes = request.options.write_mode == WriteMode::Write;
    let markers = writes.then(|| found.mark_assumed_roots(context));
    let merges = Box::pin(merge::merge_conflicts(context, &downloader, &request)).await;

    let files = ModuleReadMode::Packages;
    let resolved = Box::pin(resolve_for_lock(&downloader, &request, &merges, files)).await;
    let (mut roots, mut changes) =
        Box::pin(lock_resolved(&downloader, &request, &merges, resolved)).await;
    if writes && !merges.is_empty() {
        // Whether a unit shares the files of its source depends on their entries.
        locate_lock_files(context, request.roots.iter_mut().map(|root| &mut root.module)).await;
    }
    if writes {
        roots.update_copies(context, &request.roots).await;
    }

    if !request.options.is_check && request.rejected_versions == RejectedVersions::Raise {
        // `lock` has updated all outdated entries itself, except those that need a downgrade.
        let errors = roots.roots.iter_mut().flat_map(|root| &mut root.summary.failures);
        for error in errors.filter(|error| error.is_outdated_lock()) {
            *error = as_downgrade(error.clone());
        }
    }
    for (root, outcome) in request.roots.iter().zip(&mut roots.roots) {
        explain_other_tool(context, root, Ok(&mut outcome.summary));
    }
    if let (Some(markers), None) = (markers, roots.error_kind()) {
        markers.remove();
    }

    if selection.needs_details {
        changes.look_up_details(&request.roots, context.settings.jobs).await;
    }
    Ok(LockReport::new(roots, changes, &request.options))
}

/// The providers and modules that the user names. Refuses `@VERSION`, because versions come from the
/// configuration.
fn parse_addresses(
    context: &RunContext<'_>,
    selection: &LockSelection<'_>,
) -> Result<(BTreeSet<ProviderAddr>, Vec<ModuleSelector>), Diagnostic> {
    let mut providers = BTreeSet::new();
    let mut modules = Vec::new();

    for text in selection.addresses {
        if selection.is_upgrade && text.contains("://") {
            modules.push(ModuleSelector::Source(text.clone()));
        } else if text.contains('@') {
            let message =
                format!("`{text}` has a version, but `lock` takes versions from the configuration");
            return Err(ErrorKind::Usage.error(message).hint(version_hint(text)));
        } else if selection.is_upgrade
            && let Some(call) = ModuleSelector::parse_call(text)
        {
            modules.push(call);
        } else if selection.is_upgrade && ModuleRequest::looks_like_module(text) {
            modules.push(ModuleSelector::Address(context.parse_module(text)?.addr.to_string()));
        } else {
            providers.insert(context.parse_provider(text)?.addr);
        }
    }
    Ok((providers, modules))
}

/// The hint for `ADDRESS@VERSION` in a command that takes versions from the configuration.
pub fn version_hint(text: &str) -> Hint {
    // An `@` that is followed by a path, as in `git@host:repo`, does not start a version.
    let parts = text.rsplit_once('@').filter(|(_, rest)| !rest.contains(['/', ':']));

    let change = match parts {
        Some((address, "latest")) => {
            hint!("to upgrade, run ", Suggestion::Upgrade(Some(address.to_owned())))
        }
        // `upgrade` takes only exact versions.
        Some((_, version)) if version.parse::<ModuleVersion>().is_err() => {
            hint!("to change the constraint, edit `version` in the configuration")
        }
        Some(_) | None => hint!("to change it, run ", Suggestion::Upgrade(Some(text.to_owned()))),
    };
    hint!("remove the version").and(change)
}
