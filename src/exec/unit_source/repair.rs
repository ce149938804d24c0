//! The remedies for a download that differs. None of them costs a local state.

use std::path::{Path, PathBuf};

use provender_configuration::{DownloadedSource, SOURCE_VERSION_FILE};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Hint, UserDisplay, shell};
use provender_foundation::fs::{self, ConfinedPath, DiskError, Durability};
use provender_foundation::hcl::MAX_CONFIG_BYTES;
use provender_packages::context::RunContext;

/// The data directory in which files are set aside, whatever `TF_DATA_DIR` says.
pub(super) const DEFAULT_DATA_DIR: &str = ".terraform";

/// The store of Terragrunt 1.1 (CAS) can supply the same wrong files again.
const STORE_HINT: &str = "if that does not help, also set `TG_NO_CAS=true`";

/// How to let Terragrunt write a new download over `downloaded`. It would keep the files `left_over`.
///
/// `--source-update` is no remedy: it deletes the download with its state, and under `run --all` those
/// of all other units. Terragrunt also deletes a download that it cannot fetch again.
pub(crate) fn download_hint(downloaded: &DownloadedSource, left_over: &[PathBuf]) -> Hint {
    let files = left_over.iter().map(|file| shell::value(file.display()));
    let marker = downloaded.dir.join(SOURCE_VERSION_FILE);
    let remove = shell::literal("rm -f").append(files).value(marker.display());

    format!(
        "back up any local state in the download, and make sure that the source answers; then run {remove}, and Terragrunt's `init` through `exec`; {STORE_HINT}"
    )
    .into()
}

/// Moves `files` from `download` to a new directory below `module_dir`, where the tool does not read
/// them, and returns that. Each name comes with the file to put in its place, if any. Blocks the thread.
pub(super) fn set_aside(
    download: &Path,
    module_dir: &Path,
    files: Vec<(&str, Option<PathBuf>)>,
) -> Result<PathBuf, DiskError> {
    let download = ConfinedPath::new(download);
    let backups = download.join_descendant(module_dir).join(DEFAULT_DATA_DIR);
    let backups = backups.join("provender/changed/terragrunt-source");

    let mut number = 1_u64;
    while backups.join(number.to_string()).checked_exists()? {
        number += 1;
    }

    let backup = backups.join(number.to_string());
    for (name, original) in files {
        let path = download.join(name);
        if path.unchecked().symlink_metadata().is_ok() {
            fs::move_into_place(&path, &backup.join(name), Durability::Unsynced)?;
        }
        if let Some(original) = original {
            let original = fs::read_capped(&original, MAX_CONFIG_BYTES)?;
            fs::write_atomically(&path, &original, Durability::Unsynced)?;
        }
    }
    Ok(backup.unchecked().to_owned())
}

/// Says that `files` were set aside in `backup`. Fails if the call `may_need` them.
pub(super) fn report_leftovers(
    context: &RunContext<'_>,
    backup: &Path,
    files: &str,
    may_need: bool,
) -> Result<(), Diagnostic> {
    let backup = backup.user_display();
    let text = format!(
        "the download had files that the unit's source lacks, which are now in `{backup}`: {files}"
    );

    if may_need {
        let hint =
            "run Terragrunt's `init` again, so that hooks and `generate` blocks write their own";
        return Err(ErrorKind::Verification.error(text).hint(hint));
    }
    context.note(&format!("note: {text}"));
    Ok(())
}
