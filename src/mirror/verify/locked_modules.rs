//! `verify` for lock files against a mirror directory: warns about locked modules that the mirror
//! does not have. This is only a warning, because modules may come from elsewhere.

use std::path::Path;

use crate::address::ModuleSource;
use crate::diagnostic::Diagnostic;
use crate::lockfile::{LockedModule, MODULE_LOCK_NAME};
use crate::mirror::format::ModuleCatalogEntry;
use crate::mirror::package_path::MirrorPackagePath;
use crate::mirror::store::ModuleMirror;
use crate::module::read_module_lock_in;
use crate::project::LockFileLocation;

/// A warning about the module lock beside a lock file; `None` if the mirror has all of its modules,
/// or no modules at all. Blocks.
pub(crate) fn missing_modules(
    mirror: &ModuleMirror,
    location: &LockFileLocation,
) -> Result<Option<String>, Diagnostic> {
    let dirs = [mirror.registry_dir(), mirror.repositories_dir(), mirror.archives_dir()];
    let dir = location.path.parent().unwrap_or(Path::new(""));
    let has_modules = || dirs.iter().any(|dir| mirror.has_files_in(dir));
    let lock = read_module_lock_in(dir, location.read_root.as_ref())?.filter(|_| has_modules());
    let calls = lock.iter().flat_map(|lock| &lock.calls);
    let is_missing = |module: &LockedModule| is_there(mirror, module, location) == Some(false);
    let missing = calls.filter(|(_, module)| is_missing(module));
    let missing: Vec<String> = missing.map(|(key, _)| format!("`{key}`")).collect();
    if missing.is_empty() {
        return Ok(None);
    }
    Ok(Some(format!(
        "the mirror does not have these modules of `{}`: {}; add them with `provender mirror --root`",
        dir.join(MODULE_LOCK_NAME).display(),
        missing.join(", "),
    )))
}

/// Whether the mirror has the package of a module; `None` if no mirror can have it.
fn is_there(
    mirror: &ModuleMirror,
    module: &LockedModule,
    location: &LockFileLocation,
) -> Option<bool> {
    if let Some(version) = &module.version {
        let source = ModuleSource::parse_versioned(&module.source, location.tool);
        let Ok(ModuleSource::Registry(source)) = source else {
            return None;
        };
        let archive = mirror.tree().size(&mirror.module_archive(&source.addr, version));
        return Some(archive.is_ok_and(|found| found.is_some()));
    }
    let Ok(ModuleSource::Remote(source)) = ModuleSource::parse(&module.source, location.tool)
    else {
        return None;
    };
    // A lock file has no logins, but a mirror keeps the repositories of each account apart.
    if source.url().contains("//***@") {
        return None;
    }
    if source.getter().eq_ignore_ascii_case("git") {
        let path = MirrorPackagePath::for_repository(source.url()).ok()?;
        return Some(mirror.has_files_in(&mirror.repository(&path)));
    }
    if ["s3", "gcs", "oci"].contains(&source.getter().as_str()) {
        return None;
    }
    let path = MirrorPackagePath::for_archive(source.url()).ok()?;
    let catalog_entry = mirror.read_archive_entry(&mirror.archive(&path)).ok()?;
    Some(catalog_entry != ModuleCatalogEntry::default())
}
