//! `mirror [ADDRESS…]`: adds providers and modules to a mirror.

use std::collections::BTreeSet;
use std::slice;

use provender_configuration::has_configuration;
use provender_foundation::address::{Platform, Tool};
use provender_foundation::diagnostic::{Diagnostic, ExitCode};
use provender_foundation::version::Prereleases;
use provender_packages::context::{Clients, RunContext};
use provender_packages::provider::{MissingPlatformPolicy, PlatformChoice, VersionLimit};
use provender_packages::report::{Reporter, Summary};
use provender_project::{CachedSupplier, ModuleFiles, ModuleReading, Needs, find_needs};
use provender_protocols::http::SpecifiedBy;
use provender_settings::PROJECT_FILE_NAME;

use crate::add::destination::{PackageSelection, ProviderWriter, reads_registries};
use crate::add::update::Update;
use crate::modules::{MirroredModules, ModuleOptions, ModuleRun, OfferedVersions};
use crate::policy::PolicyRun;
use crate::providers::mirrored_platforms;
use crate::wanted::roots::{LockFileRule, NeedsAdjustments, VERB};
use crate::wanted::targets::{Requirements, TargetGroup, TargetGroups};
use crate::{
    CatalogId, Destination, EntryId, Mirror, MirrorContext, Targets, UpdateMode, UpdateReport,
};

const COPY_HINT: &str =
    "to copy a whole mirror, run `provender mirror copy --from SOURCE --to DEST`";

/// What to add to a mirror. The source and the platforms are settings of the run.
#[derive(Debug)]
pub struct AddRequest<'a> {
    pub destination: Destination<'a>,
    pub targets: Targets<'a>,
    pub limit: VersionLimit,
    pub prereleases: Prereleases,
    /// Whether to take every published platform instead of those of the run.
    pub all_platforms: bool,
    /// `None` to skip a platform only if the user has not named it.
    pub missing_platform: Option<MissingPlatformPolicy>,
    /// Whether to leave out the modules that root modules call.
    pub providers_only: bool,
    pub lock_files: LockFileRule,
}

/// Adds the targets and all that they require. A package that fails does not stop the others, and
/// has its error in the report.
///
/// Fails if there is nothing to add, a target or the settings are invalid, or the mirror cannot be
/// opened or read.
pub async fn add(
    context: &MirrorContext<'_>,
    request: &AddRequest<'_>,
) -> Result<UpdateReport, Diagnostic> {
    let mut targets = request.targets;
    if targets.is_empty() && context.project.file().is_none() {
        if !has_configuration(&context.dir) {
            let report = Box::pin(request.destination.only_adopt(context)).await;
            return report.ok_or_else(|| no_targets_error(context));
        }
        targets.roots = slice::from_ref(&context.dir);
    }
    targets.note_omitted_modules(context, "mirrors");

    let mode = request.destination.mode;
    let mirror = request.destination.open(context).await?;
    let adoption = Box::pin(mirror.adopt_all(context, mode.write_mode())).await;
    let adopted = adoption.platforms.clone();
    let default_selection = request.select_packages(context, &mirror, &adopted).await?;
    let policy = PolicyRun::start(&mirror, context.policy(), mode.write_mode()).await?;

    let TargetGroups { groups, unreadable } = targets.groups(context).await?;
    let mut update = Update::from_adoption(adoption);
    update.summary.failures.extend(unreadable);

    for group in groups {
        // A nested project file may name other platforms.
        let selection = if group.context.named_platforms().is_some() {
            request.select_packages(&group.context, &mirror, &adopted).await?
        } else {
            default_selection.clone()
        };

        Box::pin(request.add_group(&group, &mirror, &selection, &mut update)).await?;
    }

    update.changes_status = policy.changes_status();
    policy.finish(&mut update.summary).await;
    Ok(update.into_report(&mirror, mode).await)
}

fn no_targets_error(context: &RunContext<'_>) -> Diagnostic {
    let error = ExitCode::Usage.error("nothing to mirror is specified").hint(format!(
        "pass an address such as `hashicorp/aws`, `--root DIR`, `--recursive` or `--lock FILE`, or list packages in `{PROJECT_FILE_NAME}`"
    ));

    if reads_registries(context) { error } else { error.hint_first(COPY_HINT) }
}

impl AddRequest<'_> {
    /// Takes the named platforms, or else those that the mirror has, or else the current one.
    async fn select_packages(
        &self,
        context: &RunContext<'_>,
        mirror: &Mirror,
        adopted: &BTreeSet<Platform>,
    ) -> Result<PackageSelection, Diagnostic> {
        let selection = |platforms, if_missing| PackageSelection {
            platforms,
            missing_platform: self.missing_platform.unwrap_or(if_missing),
            prereleases: self.prereleases,
        };

        if self.all_platforms {
            return Ok(selection(PlatformChoice::All, MissingPlatformPolicy::Error));
        }

        if context.named_platforms().is_none() {
            let present = &mirrored_platforms(mirror).await? | adopted;
            if !present.is_empty() {
                return Ok(selection(PlatformChoice::Listed(present), MissingPlatformPolicy::Skip));
            }
        }

        Ok(selection(PlatformChoice::Listed(context.platforms()), MissingPlatformPolicy::Error))
    }

    async fn add_group(
        &self,
        group: &TargetGroup<'_>,
        mirror: &Mirror,
        selection: &PackageSelection,
        update: &mut Update,
    ) -> Result<(), Diagnostic> {
        let context = &group.context;
        let mut required = group.requirements(self.limit)?;
        reject_modules_from_mirror(context, &required)?;

        let writer = ProviderWriter::new(context, self.destination, mirror)?;
        let reporter = context.reporter();

        // Modules come first, because they require further providers.
        let modules = self.add_modules(group, &writer.clients, mirror, &*reporter, &mut required);
        let (summary, entries) = Box::pin(modules).await;
        update.summary.merge(summary);
        update.module_entries.extend(entries);

        let mut providers = Box::pin(writer.add(&required.providers, selection, &*reporter)).await;
        if !self.all_platforms && context.named_platforms().is_none() {
            let absent = providers.skipped_version_errors();
            providers.failures.extend(absent);
        }

        update.summary.merge(providers);

        if self.destination.mode == UpdateMode::Apply
            && let Some(registry) = &writer.clients.modules.registry
        {
            let hosts = registry.discovery().hosts_with_other_services();
            update.summary.failures.extend(mirror.record_other_services(&hosts).await.err());
        }

        Ok(())
    }

    /// Stores the modules of a group, and adds the providers that they and its root modules require
    /// to `required`. Returns the results, and the entries of the modules.
    async fn add_modules(
        &self,
        group: &TargetGroup<'_>,
        clients: &Clients,
        mirror: &Mirror,
        reporter: &dyn Reporter,
        required: &mut Requirements,
    ) -> (Summary, BTreeSet<(CatalogId, EntryId)>) {
        let context = &group.context;
        let options = ModuleOptions {
            limit: self.limit,
            prereleases: self.prereleases,
            overwrite: self.destination.overwrite,
            mode: self.destination.mode.write_mode(),
            ..ModuleOptions::new(context.tool, context.settings.jobs, context.temp_dir())
        };
        let offered = OfferedVersions::ListedOrPruned;
        let mut run = ModuleRun::new(&clients.modules, mirror, offered, reporter, &options);

        trust_named_hosts(clients, required);
        let stores_modules = reads_registries(context) && !self.providers_only;
        let all_needs = if stores_modules {
            run.add_roots(&group.roots, VERB).await
        } else {
            self.read_needs(group, clients).await
        };

        let mut summary = Summary::default();
        let Self { limit, prereleases, lock_files, .. } = *self;
        let root_options = NeedsAdjustments { limit, prereleases, lock_files, stores_modules };
        for (root, needs) in group.roots.iter().zip(&all_needs) {
            root_options.add_needs(root, needs, required, &mut summary);
        }

        trust_named_hosts(clients, required);
        run.add_addresses(&required.modules).await;

        let MirroredModules { mut outcomes, failures, providers, entries } = run.finish().await;
        required.providers.extend(providers);
        outcomes.append(&mut summary.modules);
        summary.modules = outcomes;
        summary.failures.extend(failures);
        (summary, entries)
    }

    /// The needs of the root modules, for a run that does not store their modules.
    async fn read_needs(&self, group: &TargetGroup<'_>, clients: &Clients) -> Vec<Needs> {
        let context = &group.context;
        let jobs = context.settings.jobs;
        let cache = context.writable_cache();
        let supplier =
            &CachedSupplier::new(&clients.modules, cache.as_ref(), &context.temp_dir(), jobs);

        let files = ModuleFiles::PackagesOrInstalled;
        let reading = ModuleReading { supplier, files, verb: "read", jobs };
        let needs = Box::pin(find_needs(&group.roots, reading)).await;

        if !self.providers_only && needs.iter().any(|needs| !needs.modules.is_empty()) {
            context.note(&format!("note: `--from` takes no modules; {COPY_HINT}"));
        }
        needs
    }
}

fn reject_modules_from_mirror(
    context: &RunContext<'_>,
    required: &Requirements,
) -> Result<(), Diagnostic> {
    let Some(module) = required.modules.first() else { return Ok(()) };
    if reads_registries(context) {
        return Ok(());
    }

    let addr = module.request.addr.for_display(context.tool);
    Err(ExitCode::Usage
        .error(format!("`--from` can select only providers, and `{addr}` is a module"))
        .hint(format!("remove `--from` to get modules from their registries; {COPY_HINT}")))
}

/// Modules may refer to the registries that the user has named, and to the public ones (promise 6).
fn trust_named_hosts(clients: &Clients, required: &Requirements) {
    let public = Tool::ALL.map(|tool| tool.default_host().parse().ok());
    let providers = required
        .providers
        .iter()
        .filter(|provider| provider.host_by == SpecifiedBy::User)
        .map(|provider| provider.addr.hostname());
    let modules = required
        .modules
        .iter()
        .filter(|module| module.specified_by == SpecifiedBy::User)
        .map(|module| module.request.addr.hostname());

    clients.modules.trust_hosts(providers.chain(modules).chain(public.iter().flatten()));
}
