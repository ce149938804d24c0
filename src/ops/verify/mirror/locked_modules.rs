//! `verify` for lock files against a mirror directory: warns about locked modules that the mirror
//! does not have. This is only a warning, because modules may come from elsewhere.

use std::path::Path;

use crate::address::{ModuleSource, PackagePlace};
use crate::document::{LockedModule, MODULE_LOCK_NAME, ModuleEvidence};
use crate::failure::Diagnostic;
use crate::ops::LockSite;
use crate::ops::modules::binding::module_lock_in;
use crate::store::ModuleMirror;

/// A warning about the module lock beside a lock file; `None` if the mirror has all of its modules,
/// or no modules at all. Blocks.
pub(in crate::ops) fn missing_modules(
    mirror: &ModuleMirror,
    site: &LockSite,
) -> Result<Option<String>, Diagnostic> {
    let dirs = [mirror.registry_dir(), mirror.repositories_dir(), mirror.archives_dir()];
    let dir = site.path.parent().unwrap_or(Path::new(""));
    let has_modules = || dirs.iter().any(|dir| mirror.has_files_in(dir));
    let lock = module_lock_in(dir, site.within.as_ref())?.filter(|_| has_modules());
    let calls = lock.iter().flat_map(|lock| &lock.calls);
    let is_missing = |module: &LockedModule| is_there(mirror, module, site) == Some(false);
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
fn is_there(mirror: &ModuleMirror, module: &LockedModule, site: &LockSite) -> Option<bool> {
    if let Some(version) = &module.version {
        let source = ModuleSource::parse_versioned(&module.source, site.tool);
        let Ok(ModuleSource::Registry(source)) = source else {
            return None;
        };
        let archive = mirror.tree().size(&mirror.module_archive(&source.addr, version));
        return Some(archive.is_ok_and(|found| found.is_some()));
    }
    let Ok(ModuleSource::Remote(source)) = ModuleSource::parse(&module.source, site.tool) else {
        return None;
    };
    // A lock file has no logins, but a mirror keeps the repositories of each account apart.
    if source.url().contains("//***@") {
        return None;
    }
    if source.getter().eq_ignore_ascii_case("git") {
        let place = PackagePlace::of_repository(source.url()).ok()?;
        return Some(mirror.has_files_in(&mirror.repository(&place)));
    }
    if ["s3", "gcs", "oci"].contains(&source.getter().as_str()) {
        return None;
    }
    let place = PackagePlace::of_archive(source.url()).ok()?;
    let evidence = mirror.evidence_of(&mirror.archive(&place)).ok()?;
    Some(evidence != ModuleEvidence::default())
}
