//! `mirror [ADDRESS…]`: adds providers and modules to a mirror.

use std::{mem, slice};

use provender_configuration::has_configuration;
use provender_foundation::address::Tool;
use provender_foundation::diagnostic::{Diagnostic, ExitCode};
use provender_foundation::settings::PROJECT_FILE_NAME;
use provender_foundation::version::Prereleases;
use provender_packages::context::{Clients, RunContext};
use provender_packages::provider::{MissingPlatformPolicy, PlatformChoice, VersionLimit};
use provender_packages::report::Summary;
use provender_protocols::http::SpecifiedBy;

use crate::destination::{PackageSelection, ProviderWriter, reads_registries};
use crate::modules::{MirrorModulesRequest, mirror_modules};
use crate::policy::PolicyRun;
use crate::providers::{mirrored_platforms, requirements_from_root};
use crate::targets::{Requirements, TargetGroup};
use crate::update::Update;
use crate::{Destination, Mirror, MirrorContext, Targets, UpdateMode, UpdateReport};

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
}

/// Adds the targets and all that they require. A package that fails does not stop the others, and
/// has its error in the report.
pub async fn add(
    context: &MirrorContext<'_>,
    request: &AddRequest<'_>,
) -> Result<UpdateReport, Diagnostic> {
    let mut targets = request.targets;
    if targets.is_empty() && context.project.file().is_none() {
        if !has_configuration(&context.dir) {
            return Err(no_targets_error(context));
        }
        targets.roots = slice::from_ref(&context.dir);
    }
    targets.note_omitted_modules(context);

    let mode = request.destination.mode;
    let mirror = request.destination.open(context).await?;
    let default_selection = request.select_packages(context, &mirror).await?;
    let policy = PolicyRun::start(&mirror, context.policy(), mode.write_mode()).await?;

    let mut update = Update::default();
    for group in targets.groups(context).await? {
        // A nested project file may name other platforms.
        let selection = if group.context.named_platforms().is_some() {
            request.select_packages(&group.context, &mirror).await?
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
            let present = mirrored_platforms(mirror).await?;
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
        self.leave_out_modules(context, &mut required, &mut update.summary.failures)?;

        let writer = ProviderWriter::new(context, self.destination, mirror)?;
        trust_named_hosts(&writer.clients, &required);

        // Modules come first, because they require further providers.
        let request = MirrorModulesRequest {
            modules: required.modules,
            roots: required.roots,
            limit: self.limit,
            prereleases: self.prereleases,
            overwrite: self.destination.overwrite,
            mode: self.destination.mode.write_mode(),
            jobs: context.settings.jobs,
            tool: context.tool,
            temp_dir: context.temp_dir(),
        };
        let reporter = context.reporter();
        let modules = mirror_modules(&writer.clients.modules, mirror, &*reporter, &request).await;
        required.providers.extend(modules.providers);

        let mut providers = Box::pin(writer.add(&required.providers, selection, &*reporter)).await;
        if !self.all_platforms && context.named_platforms().is_none() {
            let absent = providers.skipped_version_errors();
            providers.failures.extend(absent);
        }

        update.summary.merge(Summary { modules: modules.outcomes, ..providers });
        update.summary.failures.extend(modules.failures);
        update.module_entries.extend(modules.entries);

        if self.destination.mode == UpdateMode::Apply
            && let Some(registry) = &writer.clients.modules.registry
        {
            let hosts = registry.discovery().hosts_with_other_services();
            update.summary.failures.extend(mirror.record_other_services(&hosts).await.err());
        }

        Ok(())
    }

    /// With `--from` or `--providers-only`, replaces root modules by the providers that they require.
    /// Adds the errors that do not stop the rest to `failures`.
    fn leave_out_modules(
        &self,
        context: &RunContext<'_>,
        required: &mut Requirements,
        failures: &mut Vec<Diagnostic>,
    ) -> Result<(), Diagnostic> {
        let reads_mirror = !reads_registries(context);

        if reads_mirror && let Some(module) = required.modules.first() {
            let addr = module.request.addr.for_display(context.tool);
            return Err(ExitCode::Usage
                .error(format!("`--from` can select only providers, and `{addr}` is a module"))
                .hint(format!(
                    "remove `--from` to get modules from their registries; {COPY_HINT}"
                )));
        }

        if reads_mirror || self.providers_only {
            for root in mem::take(&mut required.roots) {
                required.providers.extend(requirements_from_root(&root, self.limit, failures)?);
            }
        }

        Ok(())
    }
}

/// Modules may refer to the registries that the user has named, and to the public ones (promise 6).
fn trust_named_hosts(clients: &Clients, required: &Requirements) {
    let public = Tool::ALL.map(|tool| tool.default_host().parse().ok());
    let providers = required
        .providers
        .iter()
        .filter(|provider| provider.host_by == SpecifiedBy::User)
        .map(|provider| provider.addr.hostname());
    let modules = required.modules.iter().map(|module| module.request.addr.hostname());

    clients.modules.trust_hosts(providers.chain(modules).chain(public.iter().flatten()));
}
