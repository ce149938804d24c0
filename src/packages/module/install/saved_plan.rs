//! Compares a saved plan with the locked modules (promise 4).
//!
//! `apply FILE` evaluates the copy of the configuration in that file, which may be older than the
//! module lock. The file is a zip archive with a directory `tfconfig/m-KEY` for each module, and
//! the module manifest.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use zip::ZipArchive;

use provender_foundation::address::{CallKey, ModuleSource, Tool};
use provender_foundation::diagnostic::{Diagnostic, ExitCode};

use crate::module::install::manifest_format::{ModuleRecord, ModulesManifest};
use crate::module::install::plan_record::{PackageHashes, RECORD_NAME};

const MAX_ENTRY_BYTES: u64 = 16 << 20;

/// A module as it is installed.
#[derive(Debug)]
pub(super) struct CheckedModule {
    pub(super) key: CallKey,
    pub(super) dir: PathBuf,
    /// Its configuration files.
    pub(super) files: Vec<PathBuf>,
    /// Its entry in the module manifest.
    pub(super) record: Option<ModuleRecord>,
}

/// Fails if the plan at `path` has another source or version for one of `modules`, another hash than
/// the `locked` one, or other configuration in a file for whose path `is_compared` holds. Blocks.
pub(super) fn check_saved_plan(
    path: &Path,
    tool: Tool,
    modules: &[CheckedModule],
    locked: &PackageHashes,
    is_compared: &dyn Fn(&Path) -> bool,
) -> Result<(), Diagnostic> {
    if modules.is_empty() || !path.is_file() {
        return Ok(());
    }
    let Some((mut plan, manifest)) = open_plan(path, tool) else {
        tracing::warn!(
            "cannot compare the saved plan with the module lock; it may be encrypted or remote"
        );
        return Ok(());
    };

    let record = read_entry(&mut plan, RECORD_NAME);
    let recorded: PackageHashes =
        record.and_then(|bytes| serde_json::from_slice(&bytes).ok()).unwrap_or_default();

    let mut is_unrecorded = false;
    for module in modules {
        let key = module.key.as_str();
        let hashes = locked.get(key).zip(recorded.get(key));
        is_unrecorded |=
            locked.contains_key(key) && hashes.is_none() && manifest.records.contains_key(key);

        let difference = match find_other_file(&mut plan, module, is_compared) {
            Some(name) => format!("`{}` differs", name.escape_debug()),
            // The plan keeps what it has read from the data files of that package.
            None if has_other_package(&manifest, module, tool) => {
                "it has another source or version".to_owned()
            }
            None if hashes.is_some_and(|(locked, recorded)| locked != recorded) => {
                "its package had other files".to_owned()
            }
            None => continue,
        };

        let subject = if module.key == CallKey::root() {
            "source".to_owned()
        } else {
            format!("module `{}`", module.key)
        };
        let message =
            format!("the saved plan was not made with the locked {subject}: {difference}");
        return Err(ExitCode::Verification.error(message).hint("make the plan again"));
    }

    if is_unrecorded {
        tracing::warn!(
            "the saved plan does not show whether it has read the data files of the locked modules; make plans with `provender exec`"
        );
    }
    Ok(())
}

fn open_plan(path: &Path, tool: Tool) -> Option<(ZipArchive<File>, ModulesManifest)> {
    let mut plan = ZipArchive::new(File::open(path).ok()?).ok()?;
    let bytes = read_entry(&mut plan, "tfconfig/modules.json")?;

    Some((plan, ModulesManifest::parse_planned(&bytes, tool).ok()?))
}

fn read_entry(plan: &mut ZipArchive<File>, name: &str) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    plan.by_name(name).ok()?.take(MAX_ENTRY_BYTES).read_to_end(&mut bytes).ok()?;
    Some(bytes)
}

/// Compares ids, because a login in the source may have changed since the plan was made.
fn has_other_package(planned: &ModulesManifest, module: &CheckedModule, tool: Tool) -> bool {
    let package = |record: &ModuleRecord| {
        let source = ModuleSource::parse(&record.source, tool).ok();
        (source.map(|source| source.id()), record.version.clone())
    };

    let records = planned.records.get(&module.key).zip(module.record.as_ref());
    records.is_some_and(|(planned, installed)| package(planned) != package(installed))
}

/// The first configuration file that differs, if `plan` has `module` at all.
fn find_other_file(
    plan: &mut ZipArchive<File>,
    module: &CheckedModule,
    is_compared: &dyn Fn(&Path) -> bool,
) -> Option<String> {
    let prefix = format!("tfconfig/m-{}/", module.key);
    let planned = plan.file_names().flatten();
    let mut names: BTreeSet<_> =
        planned.filter_map(|name| name.strip_prefix(&prefix).map(str::to_owned)).collect();
    if names.is_empty() {
        return None;
    }

    let installed = module.files.iter().filter_map(|file| file.file_name()?.to_str());
    names.extend(installed.map(str::to_owned));
    names.retain(|name| is_compared(&module.dir.join(name)));

    names.into_iter().find(|name| {
        // The plan must not choose a file outside the module.
        let is_plain = Path::new(name).file_name().is_some_and(|last| last == name.as_str());
        let Ok(entry) = plan.by_name(&format!("{prefix}{name}")) else { return true };
        !(is_plain && has_same_text(entry, &module.dir.join(name)).unwrap_or(false))
    })
}

/// Ignores line ends, which git may have converted on the machine that made the plan.
fn has_same_text(entry: impl Read, file: &Path) -> io::Result<bool> {
    let installed = fs::read(file)?;
    let mut planned = Vec::new();
    entry.take(2 * installed.len() as u64 + 1).read_to_end(&mut planned)?;

    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).replace("\r\n", "\n");
    Ok(text(&planned) == text(&installed))
}
