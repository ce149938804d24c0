//! Finds what the project file, root modules and lock files need from a mirror.

use std::collections::BTreeSet;
use std::mem;
use std::sync::Arc;

use provender_foundation::diagnostic::{Diagnostic, ExitCode};
use provender_foundation::fs::real_path;
use provender_packages::context::{MirrorLocation, RunContext};
use provender_packages::module::ModuleResolver;
use provender_packages::provider::{ProviderRequirement, ReleasePolicy, VersionLimit};
use provender_packages::report::{SilentReporter, WriteMode};
use provender_settings::display_path_in_repository;

use crate::modules::{ModuleMirrorRequirement, ModuleOptions, ModuleRun, OfferedVersions};
use crate::wanted::roots::unknown_provider_errors;
use crate::wanted::targets::{TargetGroup, TargetGroups};
use crate::{CatalogId, EntryId, Mirror, Targets};

const VERB: &str = "read";

#[derive(Debug, Default)]
pub(super) struct PackagesToKeep {
    /// Each with the policy of its project files, since it does not select a denied version.
    pub(super) providers: Vec<(ProviderRequirement, Arc<ReleasePolicy>)>,
    /// The modules, repositories and archives.
    modules: BTreeSet<(CatalogId, EntryId)>,
    /// Whether all modules count as needed, because the calls of a root module are unknown.
    has_all_modules: bool,
}

/// What kept a pass over the modules in the mirror from being complete.
#[derive(Default)]
struct Gaps {
    /// Whether the mirror lacks a module. It need not have all.
    lacks_module: bool,
    /// Why more may be needed than was found.
    unknown: Vec<Diagnostic>,
}

impl PackagesToKeep {
    /// What `targets` and the project need. Makes no requests to registries.
    ///
    /// Fails if any needs are unknown, because the run could remove what they select.
    pub(super) async fn find(
        context: &RunContext<'_>,
        location: &MirrorLocation,
        mirror: &Mirror,
        mut targets: Targets<'_>,
    ) -> Result<Self, Diagnostic> {
        let mut needed = Self::default();

        // The rest of the project uses the same mirror.
        if let Some(project) = context.project_of_mirror(location)? {
            let dir = real_path(&context.dir).unwrap_or_else(|_| context.dir.clone());
            needed.add(mirror, Targets::project_groups(&project, Some(&dir)).await?).await?;
        }

        if context.project.file().is_some() {
            let found = Targets::project_groups(context, None).await?;

            // These include all root modules, so there is no need to search again.
            targets.is_recursive &= !found.groups.iter().any(TargetGroup::describes_mirror);
            needed.add(mirror, found).await?;
        }

        if !targets.is_empty() {
            needed.add(mirror, targets.groups(context).await?).await?;
        }

        Ok(needed)
    }

    pub(super) fn has_module(&self, key: &(CatalogId, EntryId)) -> bool {
        let is_module = !matches!(key.0, CatalogId::Provider(_));
        is_module && (self.has_all_modules || self.modules.contains(key))
    }

    async fn add(&mut self, mirror: &Mirror, targets: TargetGroups<'_>) -> Result<(), Diagnostic> {
        if let Some(error) = targets.unreadable {
            return Err(error);
        }

        for group in &targets.groups {
            let required = group.requirements(VersionLimit::Default)?;
            self.add_providers(group, required.providers);

            let modules = &required.modules;
            let mut gaps = self.add_modules(group, modules, mirror, OfferedVersions::Listed).await;
            if gaps.lacks_module {
                // The files of a pruned version stay if a call matches nothing else.
                gaps =
                    self.add_modules(group, modules, mirror, OfferedVersions::ListedOrPruned).await;
            }

            if let Some(error) = gaps.unknown.into_iter().next() {
                return Err(error);
            }
        }

        Ok(())
    }

    fn add_providers(
        &mut self,
        group: &TargetGroup<'_>,
        providers: impl IntoIterator<Item = ProviderRequirement>,
    ) {
        let policy = group.context.policy();
        self.providers.extend(providers.into_iter().map(|need| (need, Arc::clone(&policy))));
    }

    /// Adds the needs of the group's root modules, and what `modules` lead to in the mirror.
    async fn add_modules(
        &mut self,
        group: &TargetGroup<'_>,
        modules: &[ModuleMirrorRequirement],
        mirror: &Mirror,
        offered: OfferedVersions,
    ) -> Gaps {
        let context = &group.context;
        let origins = offline_resolver(context);
        let options = ModuleOptions {
            mode: WriteMode::DryRun,
            ..ModuleOptions::new(context.tool, context.settings.jobs, context.temp_dir())
        };

        let mut run = ModuleRun::new(&origins, mirror, offered, &SilentReporter, &options);
        let all_needs = run.add_roots(&group.roots, VERB).await;
        run.add_addresses(modules).await;
        let found = run.finish().await;

        self.add_providers(group, found.providers);
        self.modules.extend(found.entries);

        let mut gaps = Gaps { lacks_module: !found.failures.is_empty(), ..Gaps::default() };
        for error in found.outcomes.into_iter().filter_map(|outcome| outcome.error) {
            gaps.add_module_error(error);
        }

        for (root, needs) in group.roots.iter().zip(all_needs) {
            let by = display_path_in_repository(&root.module.dir);
            self.add_providers(
                group,
                needs.providers.iter().flat_map(|need| need.requirements(&by)),
            );

            if needs.may_call_any_module && !mem::replace(&mut self.has_all_modules, true) {
                tracing::warn!(
                    "keeping all modules, because no module lock says which `{by}` needs"
                );
            }

            for error in needs.modules.iter().filter_map(|module| module.package.error()) {
                gaps.add_module_error(root.error(VERB, error.clone()));
            }
            gaps.unknown.extend(unknown_provider_errors(root, &needs, VERB));
            gaps.unknown.extend(needs.unknown.into_iter().chain(needs.unknown_modules));
        }

        gaps
    }
}

impl Gaps {
    /// A module that the mirror has and that cannot be read may need anything.
    fn add_module_error(&mut self, error: Diagnostic) {
        self.lacks_module = true;

        if error.exit_code() != ExitCode::NotFound {
            self.unknown.push(error);
        }
    }
}

fn offline_resolver(context: &RunContext<'_>) -> ModuleResolver {
    let mut origins = ModuleResolver::offline(context.tool);
    origins.getter.git.temp_dir = context.temp_dir();

    // Clients can select what the mirror lists, whatever its age.
    origins.policy = Arc::new(ReleasePolicy::new(context.policy().rules.without_age_limits()));
    origins.policy.hide_warnings();
    origins
}
