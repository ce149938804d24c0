//! Sets aside the files of removed `generate` blocks, in a download that no package is compared with.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use provender_configuration::lockfile::LOCK_FILE_NAME;
use provender_configuration::{
    DownloadedSource, HookScope, STATE_FILE, UnitSource, UnresolvedCall, has_signature,
};
use provender_foundation::address::PackageSubdir;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::{self, Durability};
use provender_foundation::hcl::MAX_HCL_BYTES;
use provender_packages::context::{FetchRules, RunContext};
use provender_packages::module::read_package;
use provender_packages::report::format_names;

use crate::unit_source::repair::{report_leftovers, set_aside};
use crate::working_dir::LoadedUnit;

/// The digest of each generated file, by its path from the module's directory.
type GeneratedFiles = BTreeMap<String, String>;

/// Restores the module in `module_dir` where a file is as a block has left it that `unit` no longer
/// has. `call` stands for a remote source.
///
/// Fails if that source is out of reach, or if a hook may have written such a file for this call.
pub(super) async fn set_aside_generated(
    context: &RunContext<'_>,
    unit: &LoadedUnit,
    call: Option<&UnresolvedCall>,
    downloaded: &DownloadedSource,
    module_dir: &Path,
) -> Result<(), Diagnostic> {
    let download = &unit.download;
    let digest = |name: &String| Some(fs::sha256_file(&module_dir.join(name)).ok()?.to_string());

    let record = downloaded.record_path("generated");
    let text = record.checked().ok().and_then(|path| fs::read_capped(path, MAX_HCL_BYTES).ok());
    let earlier: GeneratedFiles =
        serde_json::from_slice(&text.unwrap_or_default()).unwrap_or_default();

    let mut generated = earlier.clone();
    let mut leftovers = Vec::new();
    // Otherwise a file may still be generated. Without its backend, a plan would have an empty state.
    if download.hooks != HookScope::Unknown && !download.has_unknown_block {
        generated.clear();
        leftovers.extend(earlier.keys().filter(|name| {
            !download.generated.contains_key(*name)
                && digest(name).as_ref() == earlier.get(*name)
                && fs::sha256_file(&unit.root.dir.join(name)).ok().map(|own| own.to_string())
                    != digest(name)
        }));
    }

    // The tool writes the state and the lock file, whoever has created them.
    let names = download.generated.keys().filter(|name| {
        !name.contains(STATE_FILE) && *name != LOCK_FILE_NAME && !name.starts_with(['/', '.'])
    });
    generated.extend(names.filter_map(|name| Some((name.clone(), digest(name)?))));

    let may_be_of_hook = download.hooks != HookScope::None
        && leftovers.iter().any(|name| !has_signature(&module_dir.join(name)));
    let mut backup = None;
    if !leftovers.is_empty() {
        backup = restore(context, unit, call, module_dir, &leftovers).await?;
    }

    if generated != earlier {
        let text = serde_json::to_vec(&generated).unwrap_or_default();
        fs::write_atomically(&record, &text, Durability::Unsynced)?;
    }
    match backup {
        Some(backup) => {
            report_leftovers(context, &backup, &format_names(leftovers), may_be_of_hook)
        }
        None => Ok(()),
    }
}

/// Moves the files `names` away, and puts those of the unit or its source in their place. Returns where
/// they are now; `None` if the source is unknown.
async fn restore(
    context: &RunContext<'_>,
    unit: &LoadedUnit,
    call: Option<&UnresolvedCall>,
    module_dir: &Path,
    names: &[&String],
) -> Result<Option<PathBuf>, Diagnostic> {
    let from = |source: &Path| {
        let files = names.iter().map(|name| {
            let original = [&unit.root.dir, source]
                .map(|dir| dir.join(name))
                .into_iter()
                .find(|file| file.is_file());
            (name.as_str(), original)
        });
        set_aside(module_dir, module_dir, files.collect())
    };

    let backup = match (unit.source(), call) {
        (Some(UnitSource::None), _) => from(&unit.root.dir),
        (Some(UnitSource::Local { package, subdir }), _) => from(&package.join(subdir)),
        (_, Some(call)) => {
            let subdir = call.source.directory().unwrap_or_else(|_| PackageSubdir::root());
            let clients = context.clients(FetchRules::INSTALL)?;
            let read = async |package: &Path| from(&subdir.to_path(package));
            read_package(context, &clients.modules, call, None, read).await?
        }
        (_, None) => return Ok(None),
    };
    Ok(Some(backup?))
}
