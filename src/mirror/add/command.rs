//! `mirror [ADDRESS…]`: adds providers and modules to a mirror.
//!
//! [`AddRequest::add_groups`] has the steps of a run, and the two functions after it those that
//! download. Each of their steps that changes the mirror has `store`, `write` or `adopt` in its
//! name. In a dry run, these steps write nothing.
//!
//! A future contains the futures that it awaits, and those of these steps are large. `Box::pin`
//! moves them to the heap, so that their callers need little stack (`clippy::large_futures`). It
//! starts no task, and does not change the order.

use std::collections::BTreeSet;
use std::slice;

use provender_configuration::has_configuration;
use provender_foundation::address::Release;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay};
use provender_foundation::task::boxed;
use provender_foundation::version::Prereleases;
use provender_packages::context::{Clients, MirrorLocation, RunContext};
use provender_packages::provider::{
    PlatformChoice, ProviderDownloader, ProviderRequirement, RequirementKind, VersionLimit,
};
use provender_packages::report::{Action, ModuleOutcome, Summary};
use provender_project::{NamedRoot, ResolvedCall};
use provender_settings::{BlockedRelease, PROJECT_FILE_NAME};

use crate::add::applier::PolicyApplier;
use crate::add::unrecorded::{record_rules_hint, warn_about_unrecorded_rules};
use crate::add::unserved::warn_about_unserved_catalogs;
use crate::add::update::MirrorUpdate;
use crate::modules::{ModuleMirrorRun, ModuleOptions, OfferedVersions};
use crate::providers::{MirrorProviderWriter, mirrored_platforms};
use crate::requirements::{
    COPY_HINT, MirrorRequirements, NameSource, NamedPackages, RequirementOptions, StoredNames,
    TargetGroup, TargetGroups, module_hints, suggest_direct, trust_named_hosts,
};
use crate::{
    Destination, LockFileRule, Mirror, MirrorTargets, OmissionReason, PackageName, UpdateMode,
    UpdateReport, warn_about_unserved_sources,
};

/// The arguments of `provender mirror`: which packages to add to which mirror. The package source
/// and the platforms come from the settings of the run.
pub struct AddRequest<'a> {
    pub destination: Destination<'a>,
    pub targets: MirrorTargets<'a>,
    pub limit: VersionLimit,
    pub prereleases: Prereleases,
    pub lock_files: LockFileRule,
}

/// A group whose modules are stored, and whose providers are known.
struct GroupNeeds<'g> {
    group: &'g TargetGroup<'g>,
    requirements: MirrorRequirements<'g>,
    clients: Clients,
    /// The clients for modules, if providers come from another mirror.
    separate_clients: Option<Clients>,
}

/// Adds the targets and all that they require. A package that fails does not stop the others, and
/// has its error in the report.
///
/// Fails if there is nothing to add, a target or the settings are invalid, or the mirror cannot be
/// opened or read.
#[boxed(?Send)]
pub async fn add(
    context: &RunContext<'_>,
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

    let mirror = request.destination.open(context).await?;
    match Box::pin(find_groups(context, targets, &mirror)).await {
        Ok(groups) => Box::pin(request.add_groups(context, &mirror, &groups)).await,
        Err(error) if Box::pin(mirror.existing_inventory()).await.is_err() => Err(error),
        Err(error) => {
            // Write the `deny` rules even though the targets are invalid, so that clients lose a
            // denied version at once.
            let mode = request.destination.mode.write_mode();
            Box::pin(PolicyApplier::write_initial_statuses(context, &mirror, mode)).await?;
            Box::pin(warn_about_unrecorded_rules(context, &[], &mirror)).await?;
            Err(error)
        }
    }
}

/// Groups `targets` by tool, policy and platforms. Fails if there is nothing to mirror, unless the
/// project file has rules to record in an existing mirror.
async fn find_groups<'a>(
    context: &RunContext<'a>,
    targets: MirrorTargets<'a>,
    mirror: &Mirror,
) -> Result<TargetGroups<'a>, Diagnostic> {
    let all = targets.groups(context).await?;
    if !targets.is_empty() || !all.groups.iter().all(TargetGroup::is_empty) {
        return Ok(all);
    }

    if context.settings.project_files.is_in_checkout()
        && let Some(path) = context.project.path()
    {
        let file = path.user_display();
        return Err(ErrorKind::Usage
            .error(format!(
                "there is nothing to mirror, and the rules of `{file}` only select versions"
            ))
            .hint(record_rules_hint(path, mirror)));
    }

    Box::pin(mirror.existing_inventory()).await?;
    Ok(all)
}

fn no_targets_error(context: &RunContext<'_>) -> Diagnostic {
    let error = ErrorKind::Usage.error("nothing to mirror is specified").hint(format!(
        "pass an address such as `hashicorp/aws`, `--root DIR`, `--recursive` or `--lock FILE`, or list packages in `{PROJECT_FILE_NAME}`"
    ));

    let can_copy = context.settings.source_mirror().is_some_and(MirrorLocation::has_file_access);
    if can_copy { error.hint_first(COPY_HINT) } else { error }
}

impl AddRequest<'_> {
    /// Mirrors the packages that each group of targets requires. Fails like [`add`].
    pub(crate) async fn add_groups(
        &self,
        context: &RunContext<'_>,
        mirror: &Mirror,
        all: &TargetGroups<'_>,
    ) -> Result<UpdateReport, Diagnostic> {
        let mode = self.destination.mode;
        let mirror = &mirror.dating_new_versions();

        // First adopt what other programs have stored, so that the rules apply to those packages
        // too, and their platforms count as mirrored.
        let adoption = Box::pin(mirror.adopt_all(context, mode.write_mode())).await;
        let mut mirrored = adoption.platforms.clone();
        if self.targets.uses_mirrored_platforms(all) {
            mirrored.extend(mirrored_platforms(mirror).await?);
        }

        // Clients lose a denied version before the downloads begin, which may be slow or fail.
        let policy =
            PolicyApplier::write_initial_statuses(context, mirror, mode.write_mode()).await?;

        let mut update = MirrorUpdate::from_adoption(adoption);
        update.summary.failures.extend(all.unresolved.iter().cloned());

        let from = context.settings.source_mirror().map(|from| StoredNames::new(context, from));

        // Modules come first, because they require further providers.
        let mut required = Vec::new();
        for group in &all.groups {
            group.context.policy().hide_warnings();
            group.context.policy().set_recorded_rules(policy.recorded.all().cloned().collect());
            let storing = self.store_modules(group, from.as_ref(), mirror, &mut update);
            required.push(Box::pin(storing).await?);
        }

        let all_in_run: Vec<_> =
            required.iter().flat_map(|needs| &needs.requirements.providers).collect();
        for needs in &required {
            let platforms = self.targets.platforms(needs.group, all, &mirrored);
            Box::pin(self.store_providers(needs, &all_in_run, mirror, &platforms, &mut update))
                .await?;
            update.selected.add_skipped(&needs.group.context.policy().skipped_releases());
        }

        // This follows the groups, because it writes which versions they have skipped, and why.
        policy.write_final_statuses(&mut update).await;

        // The remaining steps only read. They come last, so that they see what clients will get.
        let warned = Box::pin(warn_about_unrecorded_rules(context, &all.groups, mirror)).await;
        update.summary.failures.extend(warned.err());

        for GroupNeeds { group, requirements, .. } in &required {
            let sources =
                requirements.calls.iter().filter(|(_, called)| called.call.key.is_unit_source());
            let sources = sources.map(|(root, called)| (&root.module, &called.call.source));
            warn_about_unserved_sources(&group.context, sources, true);
            warn_about_unserved_catalogs(&group.context, &requirements.stack_catalogs);
        }

        Box::pin(update.find_omitted(mirror, mode.write_mode())).await;
        update.check_patterns();
        if all.groups.iter().any(|group| !group.roots.is_empty() || !group.lock_files.is_empty()) {
            suggest_direct(&mut update.summary);
        }

        let has_unresolved_modules = update.summary.count_modules(Action::WouldFetch) > 0;
        Ok(UpdateReport { has_unresolved_modules, ..update.into_report(mirror, mode).await })
    }

    /// Stores the modules of one group, lists them in their catalogs, and finds its providers.
    async fn store_modules<'g>(
        &self,
        group: &'g TargetGroup<'_>,
        from: Option<&StoredNames<'_>>,
        mirror: &Mirror,
        update: &mut MirrorUpdate,
    ) -> Result<GroupNeeds<'g>, Diagnostic> {
        let context = &group.context;
        let options = self.requirement_options();
        let destination = &self.destination;

        let clients = context.clients(destination.fetch_rules())?;
        let module_rules = destination.module_fetch_rules();
        let separate_clients = from.map(|_| context.clients(module_rules)).transpose()?;
        let module_clients = separate_clients.as_ref().unwrap_or(&clients);

        let source = match from {
            Some(providers) => NameSource::SourceMirror { providers, modules: module_clients },
            None => NameSource::Registries(module_clients),
        };
        let named = NamedPackages::new(group, options, source).await?;
        let reporter = context.reporter();

        let module_options = self.module_options(context);
        let origins = &module_clients.modules;
        let offered = OfferedVersions::ListedOrPruned;
        let run = ModuleMirrorRun::new(origins, mirror, offered, &*reporter, &module_options);
        let storing =
            MirrorRequirements::find_and_store_modules(group, named.clone(), options, run);
        let mut requirements = Box::pin(storing).await;

        report_omitted(&requirements, &named, options, update);
        report_matches(&named, update);
        report_modules(context, &mut requirements, options, update);

        Ok(GroupNeeds { group, requirements, clients, separate_clients })
    }

    /// Stores the providers of one group, and lists them in their catalogs. `all_in_run` has the
    /// requirements of all groups.
    async fn store_providers(
        &self,
        needs: &GroupNeeds<'_>,
        all_in_run: &[&ProviderRequirement],
        mirror: &Mirror,
        platforms: &PlatformChoice,
        update: &mut MirrorUpdate,
    ) -> Result<(), Diagnostic> {
        let GroupNeeds { group, requirements, clients, separate_clients } = needs;
        let origins = &separate_clients.as_ref().unwrap_or(clients).modules;
        let context = &group.context;
        let destination = &self.destination;
        let trust = &destination.trust(context)?;
        let reporter = context.reporter();

        // With `--from`, providers have their own HTTP client, which does not know these hosts yet.
        trust_named_hosts(&clients.modules, &requirements.providers, &[]);

        let cache = context.existing_cache();
        let downloader = &ProviderDownloader {
            signatures: destination.signatures,
            ..clients.downloader(&*reporter, cache.as_ref())
        };
        let options = destination.provider_options(context);
        let writer =
            MirrorProviderWriter { mirror, source: &clients.source, downloader, trust, options };

        let temp_dir = &context.temp_dir();
        let storing = writer.store_required(
            &requirements.providers,
            all_in_run,
            platforms,
            self.prereleases,
            temp_dir,
        );
        let (mut providers, signers) = Box::pin(storing).await;

        // Write the signers after the catalogs, which can still reject a package and its key.
        if destination.mode == UpdateMode::Apply {
            let written = destination.write_signers(context, signers).await;
            providers.summary.failures.extend(written.err());
        }

        update.summary.failures.extend(providers.summary.unusable_module_errors());
        for refused in providers.refused.drain(..) {
            update.summary.failures.push(refusal_error(refused, group, requirements));
        }
        update.add_providers(providers);

        // This marks only catalogs that exist, so it follows the steps that create them.
        if destination.mode == UpdateMode::Apply
            && let Some(registry) = &origins.registry
        {
            let hosts = registry.discovery().hosts_with_other_services();
            update.summary.failures.extend(mirror.write_other_services(&hosts).await.err());
        }

        Ok(())
    }

    fn requirement_options(&self) -> RequirementOptions {
        RequirementOptions {
            verb: "mirror",
            limit: self.limit,
            prereleases: self.prereleases,
            lock_files: self.lock_files,
            providers_only: self.targets.providers_only,
        }
    }

    fn module_options(&self, context: &RunContext<'_>) -> ModuleOptions {
        ModuleOptions {
            prereleases: self.prereleases,
            overwrite: self.destination.overwrite,
            mode: self.destination.mode.write_mode(),
            ..ModuleOptions::new(context.tool, context.settings.jobs, context.temp_dir())
        }
    }
}

/// The error for a refused release. Its hints select the root modules that lock it.
fn refusal_error(
    refused: BlockedRelease,
    group: &TargetGroup<'_>,
    requirements: &MirrorRequirements<'_>,
) -> Diagnostic {
    let mut dirs = BTreeSet::new();
    for required in &requirements.providers {
        if let Some(locked) = &required.previous
            && refused.name == Release::provider(&required.addr, locked)
        {
            dirs.extend(required.by.clone());
        }
    }

    let is_locking =
        |root: &&NamedRoot| dirs.contains(&group.checkouts.recorded_name(&root.module.dir));
    let locking = group.roots.iter().filter(is_locking);
    Diagnostic::from(refused).about_roots(locking.filter_map(|root| root.name.as_ref()))
}

/// Records in `update` which addresses the patterns have matched. Marks a match as omitted if its
/// registry has blocked it, or if it is built into the tools.
fn report_matches(named: &NamedPackages, update: &mut MirrorUpdate) {
    update.patterns.extend(named.patterns.iter().cloned());

    let providers =
        named.providers.iter().filter(|required| required.kind == RequirementKind::Matched);
    update.matched.extend(providers.map(|required| required.addr.to_string()));

    let modules = named.modules.iter().filter(|module| module.is_matched);
    update.matched.extend(modules.map(|module| module.request.addr.to_string()));

    for (addresses, reason) in
        [(&named.blocked, OmissionReason::Blocked), (&named.built_in, OmissionReason::BuiltIn)]
    {
        update.matched.extend(addresses.iter().cloned());
        update.omitted.omit_addresses(addresses, reason);
    }
}

/// Reports the packages that are deliberately not mirrored: modules on the local disk, and
/// packages that the `direct` setting or an option excludes.
fn report_omitted(
    requirements: &MirrorRequirements<'_>,
    named: &NamedPackages,
    options: RequirementOptions,
    update: &mut MirrorUpdate,
) {
    let omitted = &mut update.omitted;
    for local in requirements.modules.outcomes.iter().filter(|row| row.action == Action::Skipped) {
        omitted.omit(PackageName::new(&local.source), OmissionReason::Local);
    }

    for name in &requirements.direct {
        omitted.omit(PackageName::new(name), OmissionReason::Direct);
    }
    omitted.omit_addresses(&named.filtered, OmissionReason::Filtered);
    if options.providers_only {
        for (_, ResolvedCall { call, version, .. }) in &requirements.calls {
            let version = version.as_ref().map(ToString::to_string);
            let name = PackageName { version, ..PackageName::new(call.source.redacted()) };
            omitted.omit(name, OmissionReason::Filtered);
        }
    }
}

/// Moves the outcomes and errors of modules from `requirements` into `update`, and adds an error
/// for each unresolved requirement.
fn report_modules(
    context: &RunContext<'_>,
    requirements: &mut MirrorRequirements<'_>,
    options: RequirementOptions,
    update: &mut MirrorUpdate,
) {
    let hints = context.settings.source_mirror().map(module_hints).unwrap_or_default();
    let with_hints = |error: Diagnostic| error.with_hints(hints.iter().copied());

    let mut summary = Summary::default();
    summary.failures.extend(requirements.unresolved_errors(options));
    let unselected = requirements.modules.unselected.drain(..);
    summary.failures.extend(unselected.map(|(_, error)| with_hints(error)));
    summary.failures.append(&mut requirements.modules.failures);
    summary.modules.append(&mut requirements.modules.outcomes);

    for (root, ResolvedCall { call, version, package, .. }) in &requirements.calls {
        if !options.providers_only
            && let Some(error) = package.error()
        {
            let outcome = ModuleOutcome::for_call(call, version.as_ref(), Action::Failed);
            summary.modules.push(outcome.failed(root.error(options.verb, error.clone())));
        }
    }

    for outcome in &mut summary.modules {
        outcome.error = outcome.error.take().map(with_hints);
    }

    update.summary.merge(summary);
    update.omitted.merge(std::mem::take(&mut requirements.modules.skipped));
    update.selected.add_modules(&requirements.modules.entries);
}
