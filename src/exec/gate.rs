//! Checks the installed modules before commands such as `plan`. The tool ignores the module lock,
//! and would evaluate stale or changed modules (promise 4).

use provender_configuration::RootModule;
use provender_configuration::lockfile::ModuleLock;
use provender_foundation::address::Tool;
use provender_foundation::diagnostic::Diagnostic;
use provender_packages::cache::PackageCache;
use provender_packages::context::{FetchRules, RunContext};
use provender_packages::module::{ChangedFiles, ModuleDrift, ModuleInstaller, ModuleResolver};
use provender_packages::report::SilentReporter;

/// How thoroughly a shim compares modules with the module lock.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ShimCheck {
    /// The tool loads the configuration from disk, so every locked module has to match.
    Full,
    /// The tool applies a saved plan, which has its own copy of the configuration, but may run the
    /// scripts of installed modules. The check makes no request, and a module passes if it is
    /// missing or cannot be compared.
    SavedPlan,
}

/// Compares the installed modules of `root` with `lock`, and names the changed files that stay.
/// Changes nothing in the root module.
///
/// Fails if there is a lock and the module manifest cannot be read, or if a package is needed and
/// the settings are invalid.
pub(super) async fn check_modules(
    context: &RunContext<'_>,
    root: &RootModule,
    unit: Option<&str>,
    lock: Option<&ModuleLock>,
    mode: ShimCheck,
) -> Result<ModuleDrift, Diagnostic> {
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
    let offline = offline_resolver(context, root.tool);
    let mut result = match check(&offline, context.existing_cache()).await {
        // The tool may accept a data directory that we do not read, such as a symlink.
        Err(_) if lock.is_none() => ModuleDrift::default(),
        result => result?,
    };

    if mode == ShimCheck::SavedPlan {
        result.missing.clear();
        for (key, _) in result.uncompared.drain(..) {
            context.note(&format!(
                "note: the files of module `{key}` are not compared, because its package is not in the cache"
            ));
        }
    } else if !result.uncompared.is_empty() {
        let clients = context.clients(FetchRules::INSTALL)?;
        result = check(&clients.modules, context.writable_cache()).await?;
    }

    for warning in &result.warnings {
        warning.clone().map_hints(|hint| hint.for_roots(unit)).warn();
    }
    Ok(result)
}

/// A resolver that finds packages only in the cache and on this machine's disk.
pub(super) fn offline_resolver(context: &RunContext<'_>, tool: Tool) -> ModuleResolver {
    let mut resolver = ModuleResolver::offline(tool);
    resolver.policy = context.policy();
    resolver.downloader.git = context.local_git();
    resolver
}
