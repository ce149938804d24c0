//! `lock` for the root modules of a run: its input and its report.

use std::collections::BTreeSet;
use std::path::PathBuf;

use schemars::JsonSchema;
use serde::Serialize;

use provender_foundation::address::{ModuleRequest, ProviderAddr, RepositoryTemplate};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Hint, Suggestion, hint};
use provender_foundation::version::ModuleVersion;
use provender_packages::context::{FetchRules, RunContext, SourceChoice};
use provender_packages::report::WriteMode;

use crate::changes::VersionChanges;
use crate::lock::run::lock_roots;
use crate::resolve::{
    ModuleSelector, RejectedVersions, UnlockedDependencies, UnusedEntries, VersionOverrides,
    as_downgrade,
};
use crate::roots::{
    ConfiguredRoot, DependencyScope, HashCommand, RunSummary, SearchMode, SelectedRoots,
    UnlockedUnits, explain_other_tool, reject_directories, update_copies,
};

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

        Self {
            roots,
            differences,
            changes,
            write_mode: options.write_mode,
            is_check: options.is_check,
        }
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
    let targets = LockTargets::parse(&context.with_tool(tool), selection)?;
    let locks_all_providers =
        selection.addresses.is_empty() && selection.scope != DependencyScope::Modules;
    let unlocked =
        if locks_all_providers { UnlockedUnits::Refused } else { UnlockedUnits::Skipped };

    let request = LockRequest {
        roots: found.with_sources(context, unlocked).await,
        only_providers: targets.providers,
        only_modules: targets.modules,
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
    let (mut roots, mut changes) = Box::pin(lock_roots(&downloader, &request)).await;
    if writes {
        update_copies(context, request.roots.iter().map(|root| &root.module), WriteMode::Write)
            .await;
    }

    if !request.options.is_check && request.rejected_versions == RejectedVersions::Raise {
        explain_downgrades(&mut roots);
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

/// Marks the remaining "outdated lock" errors as downgrades. `lock` has updated all other outdated
/// entries itself.
fn explain_downgrades(roots: &mut RunSummary) {
    let errors = roots.roots.iter_mut().flat_map(|root| &mut root.summary.failures);
    for error in errors.filter(|error| error.is_outdated_lock()) {
        *error = as_downgrade(error.clone());
    }
}

/// The providers and modules that the user names.
#[derive(Default)]
struct LockTargets {
    providers: BTreeSet<ProviderAddr>,
    modules: Vec<ModuleSelector>,
}

impl LockTargets {
    /// Parses the user's addresses. Refuses `@VERSION`, because versions come from the
    /// configuration.
    fn parse(context: &RunContext<'_>, selection: &LockSelection<'_>) -> Result<Self, Diagnostic> {
        let mut targets = Self::default();
        for text in selection.addresses {
            if selection.is_upgrade && text.contains("://") {
                targets.modules.push(ModuleSelector::Source(text.clone()));
                continue;
            }
            if text.contains('@') {
                return Err(version_error(text));
            }

            if selection.is_upgrade
                && let Some(call) = ModuleSelector::parse_call(text)
            {
                targets.modules.push(call);
            } else if selection.is_upgrade && ModuleRequest::looks_like_module(text) {
                let addr = context.parse_module(text)?.addr;
                targets.modules.push(ModuleSelector::Address(addr.to_string()));
            } else {
                targets.providers.insert(context.parse_provider(text)?.addr);
            }
        }

        Ok(targets)
    }
}

fn version_error(text: &str) -> Diagnostic {
    ErrorKind::Usage
        .error(format!("`{text}` has a version, but `lock` takes versions from the configuration"))
        .hint(version_hint(text))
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

/// The root modules to lock, and which of their dependencies.
#[derive(Debug)]
pub(crate) struct LockRequest<'s> {
    /// The root modules, in the order of reports.
    pub(crate) roots: Vec<ConfiguredRoot<'s>>,
    /// The providers that the user names. If nothing is named, everything is locked.
    pub(crate) only_providers: BTreeSet<ProviderAddr>,
    /// The modules that the user names, which needs `--upgrade`.
    pub(crate) only_modules: Vec<ModuleSelector>,
    pub(crate) scope: DependencyScope,
    /// `--upgrade`: selects the newest versions that the constraints allow.
    pub(crate) is_upgrade: bool,
    pub(crate) unused_entries: UnusedEntries,
    pub(crate) rejected_versions: RejectedVersions,
    pub(crate) hash_command: HashCommand,
    pub(crate) options: LockOptions,
}

/// How `lock` and `upgrade` hash packages and write lock files.
#[derive(Debug, Clone)]
pub struct LockOptions {
    pub write_mode: WriteMode,
    /// `--check`: a dry run in which a difference is an error.
    pub is_check: bool,
    /// Whether an unpublished platform is an error, as for the tools' `providers lock`.
    pub requires_all_platforms: bool,
    /// How many packages are processed at once.
    pub jobs: usize,
    /// Directory for packages that no cache stores.
    pub temp_dir: PathBuf,
}

impl LockOptions {
    /// The defaults, with the settings of the run.
    pub fn new(context: &RunContext<'_>, write_mode: WriteMode) -> Self {
        Self {
            write_mode,
            is_check: false,
            requires_all_platforms: false,
            jobs: context.settings.jobs,
            temp_dir: context.temp_dir(),
        }
    }
}

impl<'s> LockRequest<'s> {
    /// The request of a plain `lock --check`.
    pub(crate) fn for_check(context: &RunContext<'_>, roots: Vec<ConfiguredRoot<'s>>) -> Self {
        Self {
            roots,
            only_providers: BTreeSet::new(),
            only_modules: Vec::new(),
            scope: DependencyScope::All,
            is_upgrade: false,
            unused_entries: UnusedEntries::RemoveIfSafe,
            rejected_versions: RejectedVersions::Raise,
            hash_command: HashCommand::LockCheck,
            options: LockOptions { is_check: true, ..LockOptions::new(context, WriteMode::DryRun) },
        }
    }

    /// Whether the user names providers or modules.
    pub(super) fn has_names(&self) -> bool {
        !self.only_providers.is_empty() || !self.only_modules.is_empty()
    }

    pub(super) fn overrides(&self) -> VersionOverrides {
        let kept = VersionOverrides {
            rejected_versions: self.rejected_versions,
            ..VersionOverrides::default()
        };

        match (self.is_upgrade, self.has_names()) {
            (false, _) => kept,
            // A provider with unknown constraints stays pinned, so its version can be rejected.
            (true, false) => VersionOverrides {
                rejected_versions: self.rejected_versions,
                ..VersionOverrides::unlock_all()
            },
            (true, true) => VersionOverrides {
                unpinned_providers: UnlockedDependencies::Only(
                    self.only_providers.iter().cloned().collect(),
                ),
                unpinned_modules: UnlockedDependencies::Only(self.only_modules.clone()),
                ..kept
            },
        }
    }
}
