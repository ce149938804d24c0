//! Finds what the project file, root modules and lock files need from a mirror.

use std::collections::BTreeSet;

use provender_configuration::lockfile::LOCK_FILE_NAME;
use provender_configuration::{RootModule, RootModulesError};
use provender_foundation::diagnostic::{Diagnostic, ExitCode};
use provender_packages::context::RunContext;
use provender_packages::provider::{ProviderRequirement, VersionLimit};
use provender_project::{Completeness, SearchMode, search_directories};

use crate::modules::{MirrorModulesRequest, needed_modules};
use crate::providers::{LockedHosts, requirements_from_lock_file, requirements_from_root};
use crate::{CatalogId, EntryId, Mirror, Targets};

#[derive(Default)]
pub(super) struct Needed {
    pub(crate) providers: Vec<ProviderRequirement>,
    pub(crate) modules: BTreeSet<(CatalogId, EntryId)>,
}

impl Needed {
    /// What `targets` and the project file need. Fails if a requirement is unknown, because the run
    /// could remove what it selects.
    pub(super) async fn find(
        context: &RunContext<'_>,
        mirror: &Mirror,
        mut targets: Targets<'_>,
    ) -> Result<Self, Diagnostic> {
        let mut needed = Self::default();

        if describes_mirror(context).await {
            needed.add_targets(context, mirror, Targets::default()).await?;

            // The project file's targets already include all root modules.
            targets.is_recursive = false;
        }

        if !targets.is_empty() {
            needed.add_targets(context, mirror, targets).await?;
        }

        Ok(needed)
    }

    async fn add_targets(
        &mut self,
        context: &RunContext<'_>,
        mirror: &Mirror,
        targets: Targets<'_>,
    ) -> Result<(), Diagnostic> {
        for group in targets.groups(context).await? {
            let context = &group.context;
            let required = group.requirements(VersionLimit::Default)?;
            self.providers.extend(required.providers);

            let jobs = context.settings.jobs;
            let empty = MirrorModulesRequest::empty(context.tool, jobs, context.temp_dir());

            // The mirror need not have all modules that the project file names.
            let request = MirrorModulesRequest { modules: required.modules, ..empty.clone() };
            self.add_modules(context, mirror, request).await?;

            for root in required.roots {
                let request = MirrorModulesRequest { roots: vec![root.clone()], ..empty.clone() };
                let completeness = self.add_modules(context, mirror, request).await?;
                self.add_root(&root, completeness)?;
            }
        }

        Ok(())
    }

    /// Adds the modules in the mirror that `request` leads to, and their providers. Fails if the mirror
    /// has a module that cannot be read.
    async fn add_modules(
        &mut self,
        context: &RunContext<'_>,
        mirror: &Mirror,
        request: MirrorModulesRequest,
    ) -> Result<Completeness, Diagnostic> {
        let found = needed_modules(mirror, &context.policy().rules, request).await;
        let mut errors = found.outcomes.into_iter().filter_map(|outcome| outcome.error);
        if let Some(error) = errors.find(|error| error.exit_code() != ExitCode::NotFound) {
            return Err(error);
        }

        self.providers.extend(found.providers);
        self.modules.extend(found.entries);
        Ok(if found.failures.is_empty() {
            found.completeness
        } else {
            Completeness::ModulesMissing
        })
    }

    /// Adds the lock file of a root module. If the mirror lacks some of its modules, the installed
    /// ones or the lock file must tell their providers.
    fn add_root(&mut self, root: &RootModule, in_mirror: Completeness) -> Result<(), Diagnostic> {
        let mut failures = Vec::new();
        if in_mirror != Completeness::Complete {
            let installed = requirements_from_root(root, VersionLimit::Default, &mut failures)?;
            self.providers.extend(installed);
        }

        let lock = root.dir.join(LOCK_FILE_NAME);
        if !lock.exists() {
            return failures.into_iter().next().map_or(Ok(()), Err);
        }

        let locked = requirements_from_lock_file(&lock, root.tool, LockedHosts::AsLocked)?;
        self.providers.extend(locked);
        Ok(())
    }
}

/// Whether there is a project file that names packages or has root modules.
async fn describes_mirror(context: &RunContext<'_>) -> bool {
    let Some(file) = context.project.file() else { return false };
    file.has_mirror_entries()
        || !matches!(
            search_directories(context, SearchMode::Lenient).await,
            Err(RootModulesError::NotFound { .. })
        )
}
