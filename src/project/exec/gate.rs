//! Keeps the tool from evaluating other modules than the locked ones (promise 4).

use std::path::Path;

use provender_configuration::RootModule;
use provender_configuration::lockfile::ModuleLock;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::normalize_path;
use provender_packages::cache::PackageCache;
use provender_packages::context::{Purpose, RunContext};
use provender_packages::module::{ChangedFiles, ModuleCheck, ModuleInstaller, ModuleResolver};
use provender_packages::report::SilentReporter;

/// Compares the installed modules of `root` with `lock`, and names the changed files that stay.
/// Changes nothing in the root module.
///
/// Fails if there is a lock and the module manifest cannot be read, or if a package is needed and
/// the settings are invalid.
pub(super) async fn check_modules(
    context: &RunContext<'_>,
    root: &RootModule,
    lock: Option<&ModuleLock>,
) -> Result<ModuleCheck, Diagnostic> {
    let no_lock = ModuleLock::default();
    let check = async |resolver: &ModuleResolver, cache: Option<PackageCache>| {
        let installer = ModuleInstaller::new(
            resolver,
            context.settings.jobs,
            cache.as_ref(),
            &SilentReporter,
            &context.temp_dir(),
            ChangedFiles::Keep,
        );
        Box::pin(installer.check(root, lock.unwrap_or(&no_lock))).await
    };

    // A job that only applies may have no access to the sources, and rarely needs them.
    let mut offline = ModuleResolver::offline(root.tool);
    offline.policy = context.policy();
    offline.getter.git = context.local_git();

    let mut result = match check(&offline, context.existing_cache()).await {
        // The tool may accept a data directory that we do not read, such as a symlink.
        Err(_) if lock.is_none() => ModuleCheck::default(),
        result => result?,
    };
    if !result.failures.is_empty() {
        let clients = context.clients(Purpose::Install)?;
        result = check(&clients.modules, context.writable_cache()).await?;
    }

    for warning in &result.warnings {
        tracing::warn!("{warning}");
    }
    Ok(result)
}

/// Compares a saved `plan` with the locked source of `unit`, which has been checked in
/// `working_copy`. The unit's own and generated files may differ from run to run.
///
/// Fails if the plan has other configuration. Only warns if a hook may have edited it.
pub(super) fn check_saved_source(
    plan: &Path,
    modules: &ModuleCheck,
    unit: &RootModule,
    working_copy: &Path,
) -> Result<(), Diagnostic> {
    let download = unit.read_download();
    let is_from_source = |path: &Path| {
        let name = normalize_path(path.strip_prefix(working_copy).unwrap_or(path));
        let is_generated = download.generated.keys().any(|file| Path::new(file) == name);
        let is_own =
            name.is_relative() && !name.starts_with("..") && unit.dir.join(&name).is_file();

        !(is_generated || is_own)
    };

    match modules.check_saved_source(plan, &is_from_source) {
        Err(error) if download.has_other_edits => {
            tracing::warn!("{error}; make the plan again, unless a hook writes that file");
            Ok(())
        }
        result => result,
    }
}
