//! Finds the packages that `mirror prune` must keep, and for which root modules and files it knows that.

use std::collections::BTreeSet;
use std::mem;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use provender_foundation::address::{ModuleAddr, Tool};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs;
use provender_packages::context::{MirrorLocation, RunContext};
use provender_packages::gate::ReleasePolicy;
use provender_packages::module::ModuleResolver;
use provender_packages::provider::ProviderRequirement;
use provender_packages::report::{SilentReporter, WriteMode};
use provender_protocols::git::LfsPointers;
use provender_settings::{
    Requester, display_path_in_repository, find_repository_root, may_be_sparse,
};

use crate::modules::{ModuleMirrorRun, ModuleOptions, OfferedVersions};
use crate::requirements::{
    Checkouts, MirrorRequirements, NameSource, NamedPackages, RequirementOptions, RequirementsGap,
    StoredNames, TargetGroup, TargetGroups,
};
use crate::{CatalogId, EntryId, Mirror, MirrorTargets};

const VERB: &str = "read";

#[derive(Debug, Default)]
pub(super) struct PackagesToKeep {
    /// The required providers, each with the policy of its project files, which excludes denied
    /// versions from the selection.
    pub(super) providers: Vec<(ProviderRequirement, Arc<ReleasePolicy>)>,
    /// The catalog entries of the required modules, repositories and archives.
    modules: BTreeSet<(CatalogId, EntryId)>,
    /// Whether all modules count as needed, for `--providers-only` or because calls are unknown.
    has_all_modules: bool,
    /// Whether there is any root module, lock file, or package in a project file.
    pub(super) has_targets: bool,
    /// Whose needs these are.
    pub(super) requesters: ReadRequesters,
}

impl PackagesToKeep {
    /// Finds the packages that `targets` and the project need. Makes no requests to registries.
    ///
    /// Fails if a requirement is unresolved, because pruning could then remove a needed package.
    pub(super) async fn find(
        context: &RunContext<'_>,
        location: &MirrorLocation,
        mirror: &Mirror,
        targets: MirrorTargets<'_>,
    ) -> Result<Self, Diagnostic> {
        let TargetGroups { groups, unresolved } = targets.groups_to_keep(context, location).await?;
        if let Some(error) = unresolved.into_iter().next() {
            return Err(error);
        }

        let stored = StoredNames::new(context, location);
        let mut needed = Self { has_all_modules: targets.providers_only, ..Self::default() };

        let mut searched = Vec::new();
        if targets.is_recursive || context.project.file().is_some() {
            searched.push(context.dir.clone());
        }
        if let Some(project) = context.project_of_mirror(location)? {
            searched.push(project.dir.clone());
        }
        for dir in &searched {
            let checkouts = Checkouts::read(&context.local_git(), &[dir]).await;
            needed.requesters.add_search(&checkouts, dir);
        }

        for group in &groups {
            needed.has_targets |= !group.is_empty();
            needed.requesters.add_group(group);

            let named = &named_packages(group, &stored).await?;
            let mut requirements = needed.add(group, named, mirror, OfferedVersions::Listed).await;
            let is_readable = unreadable_modules(&requirements).is_empty();
            if is_readable && !module_errors(&requirements).is_empty() {
                // The files of a pruned version stay if a call matches nothing else. After a failed
                // read, this could select a pruned version in place of the listed one.
                requirements =
                    needed.add(group, named, mirror, OfferedVersions::ListedOrPruned).await;
            }

            require_complete(&requirements, targets)?;
            needed.add_unknown_calls(&requirements);

            // With a minimum age, calls select older versions, which have their own dependencies.
            let project = group.context.policy();
            let rules = project.operator_rules();
            if rules.can_block() {
                let older =
                    needed.add(group, named, mirror, OfferedVersions::OldEnough(rules)).await;
                if let Some(error) = unreadable_modules(&older).into_iter().next() {
                    return Err(error);
                }
            }
        }

        Ok(needed)
    }

    pub(super) fn has_module(&self, key: &(CatalogId, EntryId)) -> bool {
        let is_module = !matches!(key.0, CatalogId::Provider(_));
        is_module && (self.has_all_modules || self.modules.contains(key))
    }

    /// Adds the packages that `group` requires if its module calls select among the `offered`
    /// versions in the mirror.
    async fn add<'g>(
        &mut self,
        group: &'g TargetGroup<'_>,
        named: &NamedPackages,
        mirror: &Mirror,
        offered: OfferedVersions<'_>,
    ) -> MirrorRequirements<'g> {
        let context = &group.context;
        let origins = offline_resolver(context);
        let module_options = ModuleOptions {
            mode: WriteMode::DryRun,
            ..ModuleOptions::new(context.tool, context.settings.jobs, context.temp_dir())
        };
        let run = ModuleMirrorRun::new(&origins, mirror, offered, &SilentReporter, &module_options);

        // This is a dry run, so it stores nothing.
        let options = RequirementOptions::new(VERB);
        let find = MirrorRequirements::find_and_store_modules(group, named.clone(), options, run);
        let mut requirements = Box::pin(find).await;

        let policy = context.policy();
        self.providers.extend(
            requirements.providers.drain(..).map(|provider| (provider, Arc::clone(&policy))),
        );
        self.modules.append(&mut requirements.modules.entries);
        requirements
    }

    fn add_unknown_calls(&mut self, requirements: &MirrorRequirements<'_>) {
        if let Some(root) = requirements.may_call_any_module.first()
            && !mem::replace(&mut self.has_all_modules, true)
        {
            let name = display_path_in_repository(&root.module.dir);
            tracing::warn!(
                "keeping all modules, because it is unknown which of them `{name}` needs"
            );
        }
    }
}

/// Expands the addresses and patterns of `group` against the mirror. Warns about a pattern without
/// a match, which may have a typo.
async fn named_packages(
    group: &TargetGroup<'_>,
    stored: &StoredNames<'_>,
) -> Result<NamedPackages, Diagnostic> {
    let options = RequirementOptions::new(VERB);
    let named = NamedPackages::new(group, options, NameSource::OwnMirror(stored)).await?;

    for pattern in &named.unmatched {
        tracing::warn!("`{pattern}` keeps nothing, because the mirror has no matching version");
    }
    Ok(named)
}

/// Fails if a requirement is unresolved or a module is unreadable, because the list of packages to
/// keep may then be incomplete.
fn require_complete(
    requirements: &MirrorRequirements<'_>,
    targets: MirrorTargets<'_>,
) -> Result<(), Diagnostic> {
    let mut errors = unreadable_modules(requirements);
    errors.extend(requirements.unresolved.iter().filter_map(|requirement| match requirement {
        RequirementsGap::UnreadableInput(error) | RequirementsGap::MissingModule(error) => {
            Some(error.clone())
        }
        RequirementsGap::UnknownSource(error) => (!targets.providers_only).then(|| error.clone()),
    }));
    errors.into_iter().next().map_or(Ok(()), Err)
}

/// The errors for modules that the mirror has but cannot read, whose dependencies are therefore
/// unknown. A missing module is no error for pruning.
fn unreadable_modules(requirements: &MirrorRequirements<'_>) -> Vec<Diagnostic> {
    let mut errors = module_errors(requirements);
    errors.retain(|error| !error.kind().is_unavailable());
    errors
}

/// Why modules got no version, or their packages were not available.
fn module_errors(requirements: &MirrorRequirements<'_>) -> Vec<Diagnostic> {
    let unselected = requirements.modules.unselected.iter().map(|(_, error)| error.clone());
    let named = requirements.modules.outcomes.iter().filter_map(|outcome| outcome.error.clone());
    let called = requirements
        .calls
        .iter()
        .filter_map(|(root, call)| Some(root.error(VERB, call.package.error()?.clone())));

    unselected.chain(named).chain(called).collect()
}

fn offline_resolver(context: &RunContext<'_>) -> ModuleResolver {
    let policy = context.policy().without_age_limits();
    let mut origins = ModuleResolver::offline(context.tool, Arc::new(policy));
    origins.downloader.git.temp_dir = context.temp_dir();

    // A client that does without a module's git-lfs files still needs that module.
    origins.downloader.git.mirrored_lfs_pointers = LfsPointers::Warn;

    // Clients can select any version that the mirror lists, whatever its age.
    origins.policy.hide_warnings();
    origins
}

const LOCK_FILE_NAME: &str = ".terraform.lock.hcl";

/// The requesters whose present needs a run knows.
#[derive(Debug, Default)]
pub(super) struct ReadRequesters {
    /// Root modules, lock files and project files, each as its checkout's id and its path there.
    paths: BTreeSet<(String, PathBuf)>,
    /// The directories in which the run has searched for all root modules.
    searched: Vec<(Requester, PathBuf)>,
}

impl ReadRequesters {
    pub(super) fn add_group(&mut self, group: &TargetGroup<'_>) {
        for requester in group.paths().filter_map(|path| group.checkouts.requester(path)) {
            self.paths.insert((requester.checkout_id, requester.path.into()));
        }
    }

    pub(super) fn add_search(&mut self, checkouts: &Checkouts, dir: &Path) {
        // What a sparse checkout lacks has not vanished.
        if !find_repository_root(dir, None).is_some_and(|root| may_be_sparse(&root)) {
            self.searched.extend(checkouts.requester(dir).map(|start| (start, dir.to_owned())));
        }
    }

    /// Whether the run knows all that the requester `name` needs from `catalog`.
    pub(super) fn contains(&self, name: &str, catalog: &CatalogId) -> bool {
        let Some(requester) = Requester::parse(name) else { return false };
        let is_read =
            |path: &Path| self.paths.contains(&(requester.checkout_id.clone(), path.to_owned()));

        // A root module stands for its lock file. The reverse holds only for providers.
        let path = Path::new(&requester.path);
        let is_root_read = path.ends_with(LOCK_FILE_NAME) && path.parent().is_some_and(is_read);
        let is_lock_file_read =
            matches!(catalog, CatalogId::Provider(_)) && is_read(&path.join(LOCK_FILE_NAME));

        is_read(path) || is_root_read || is_lock_file_read || self.has_vanished(&requester)
    }

    /// Whether `requester` was below a searched directory, and is gone. Git leaves a directory behind
    /// if it has ignored files, such as `.terraform`.
    fn has_vanished(&self, requester: &Requester) -> bool {
        let is_hidden = |name: &String| name.starts_with('.');

        let mut searched =
            self.searched.iter().filter(|(start, _)| start.checkout_id == requester.checkout_id);
        searched.any(|(start, dir)| {
            let Ok(relative) = Path::new(&requester.path).strip_prefix(&start.path) else {
                return false;
            };
            let path = dir.join(relative);

            matches!(path.try_exists(), Ok(false))
                || !path.join(LOCK_FILE_NAME).exists()
                    && fs::file_names(&path).is_ok_and(|names| names.iter().all(is_hidden))
        })
    }
}

/// Whether a recorded name has a git remote, by which a run in any clone recognises it.
pub(super) fn has_remote(name: &str) -> bool {
    Requester::parse(name).is_some_and(|requester| requester.checkout_name.is_none())
}

/// Whether a requester is a module that was mirrored by its address, as `ADDRESS VERSION`.
pub(super) fn is_module(name: &str) -> bool {
    name.split_once(' ').is_some_and(|(addr, version)| {
        semver::Version::parse(version).is_ok() && ModuleAddr::parse(addr, Tool::Tofu).is_ok()
    })
}

#[cfg(test)]
mod tests {
    use provender_foundation::address::{ModuleRequest, Tool};
    use provender_foundation::task::bug_error;
    use provender_packages::provider::VersionLimit;

    use provender_foundation::diagnostic::ErrorKind;

    use super::*;
    use crate::modules::ModuleMirrorRequirement;

    /// After a panic, nobody knows which versions of the module are needed.
    #[test]
    fn module_without_a_selected_version_is_unreadable_unless_it_is_missing() {
        let request = ModuleRequest::parse("acme/net/aws", Tool::Tofu).unwrap();
        let module = ModuleMirrorRequirement::new(request, VersionLimit::Default);

        let mut requirements = MirrorRequirements::default();
        for error in [ErrorKind::NotFound.error("no version"), bug_error("in the list")] {
            requirements.modules.unselected.push((module.clone(), error));
        }

        assert_eq!(unreadable_modules(&requirements), [bug_error("in the list")]);
    }
}
