//! Finds the providers that have changed unnoticed, after the tool has failed.
//!
//! The cache knows its files by size, mode and time, and a change can keep all three. The tool
//! refuses such a package and advises `init`, which would install the same files again.

use provender_foundation::diagnostic::{Diagnostic, hint, shell, warning};
use provender_foundation::fs;
use provender_packages::cache::remove_damaged_packages;
use provender_packages::context::RunContext;
use provender_packages::provider::ProvidersDir;
use provender_project::read_locks;

use crate::working_dir::{WorkingDir, plain_root};

/// Hashes the locked providers in `dir`. Removes a damaged one from there and from the cache, and
/// says so. Blocks the thread.
///
/// Fails if the cache cannot be read, or a package cannot be removed.
pub fn remove_damaged_providers(
    context: &RunContext<'_>,
    dir: &WorkingDir,
) -> Result<(), Diagnostic> {
    let root = plain_root(context, &dir.path, context.tool_choice());
    let providers_dir = ProvidersDir::new(root.data_dir.join("providers"));

    // Without a cache, `init` reads all files. The tool has reported an invalid lock file.
    let Some(cache) = context.existing_cache() else { return Ok(()) };
    let Ok(locks) = read_locks(&root) else { return Ok(()) };

    let mut unlocked = Vec::new();
    let mut damaged = Vec::new();
    for (addr, lock) in &locks.providers {
        for id in providers_dir.packages(addr, &lock.version) {
            let is_locked = |cache| matches!(providers_dir.hash(&id, cache), Ok(Some(h1)) if lock.hashes.contains(&h1));
            if is_locked(None) {
                continue;
            }

            if is_locked(Some(&cache)) {
                damaged.push(id.clone());
            }
            unlocked.push(id);
        }
    }
    if unlocked.is_empty() {
        return Ok(());
    }

    // The lock file may just lack the hash of this platform. So a package counts as damaged only if
    // its stored hash was wrong, or if the cache has passed on changed files.
    damaged.extend(remove_damaged_packages(&cache, &unlocked)?);

    let init = shell::literal(context.tool.name()).literal("init");
    for id in unlocked.iter().filter(|id| damaged.contains(id)) {
        fs::remove_dir_all(&providers_dir.dir(id))?;
        warning!("the files of {id} have changed, so they were removed")
            .hint(hint!("run {init} through `exec` to install them again"))
            .warn();
    }
    Ok(())
}
