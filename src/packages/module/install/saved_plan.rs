//! Compares a saved plan with the locked modules (promise 4).
//!
//! `apply FILE` evaluates the copy of the configuration in that file, which may be older than the
//! module lock. The file is a zip archive with a directory `tfconfig/m-KEY` for each module.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use zip::ZipArchive;

use provender_foundation::address::CallKey;
use provender_foundation::diagnostic::{Diagnostic, ExitCode};

/// A module as it is installed.
#[derive(Debug)]
pub(super) struct CheckedModule {
    pub(super) key: CallKey,
    pub(super) dir: PathBuf,
    /// Its configuration files.
    pub(super) files: Vec<PathBuf>,
}

/// Fails if the plan at `path` has other configuration for one of `modules`, in a file for whose
/// path `is_compared` holds. Blocks.
pub(super) fn check_saved_plan(
    path: &Path,
    modules: &[CheckedModule],
    is_compared: &dyn Fn(&Path) -> bool,
) -> Result<(), Diagnostic> {
    if modules.is_empty() || !path.is_file() {
        return Ok(());
    }
    let Ok(Ok(mut plan)) = File::open(path).map(ZipArchive::new) else {
        tracing::warn!(
            "cannot compare the saved plan with the module lock; it may be encrypted or remote"
        );
        return Ok(());
    };

    for module in modules {
        if let Some(name) = find_other_file(&mut plan, module, is_compared) {
            let subject = if module.key == CallKey::root() {
                "source".to_owned()
            } else {
                format!("module `{}`", module.key)
            };
            let message = format!(
                "the saved plan was not made with the locked {subject}: `{}` differs",
                name.escape_debug()
            );
            return Err(ExitCode::Verification.error(message).hint("make the plan again"));
        }
    }
    Ok(())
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
