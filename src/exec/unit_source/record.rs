//! What the last check of a download has found, and whether Terragrunt has replaced that download.
//! All functions block.

use std::collections::BTreeMap;
use std::path::Path;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use provender_configuration::{DownloadedSource, SOURCE_VERSION_FILE};
use provender_foundation::archive::FileList;
use provender_foundation::fs::{self, ConfinedPath, DiskError, Durability};
use provender_protocols::login::oauth::random_bytes;

const RECORD_NAME: &str = "source";
const MAX_RECORD_BYTES: u64 = 64 << 20;

/// A file with random bytes in the module's directory. It disappears with the download, and no package
/// can guess it.
pub(super) const TOKEN_FILE: &str = ".terraform/provender/download";

/// The record is beside the download, and outlasts it.
#[derive(Debug, Default, Clone, PartialEq, Deserialize, Serialize)]
#[serde(default)]
pub(super) struct VerificationRecord {
    /// The [key](super::expected::Pin::key) of the package that a download was last found to be.
    pub(super) key: String,
    /// The files of the package, from [`FileList::to_json`].
    pub(super) package: Value,
    /// The [id](download_id) of the download that was checked last.
    pub(super) download: Option<String>,
    /// The key of the package that this download was found not to be.
    pub(super) refused_key: Option<String>,
    /// The fingerprint of the package's files in the download, if none of them differed.
    pub(super) fingerprint: Option<String>,
    /// The files that were written after the download, each with its digest unless it was removed.
    pub(super) edits: BTreeMap<String, Option<String>>,
    /// The same for generated files, until [`Self::move_generated`] has moved them to their own record.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) generated: BTreeMap<String, Option<String>>,
}

impl VerificationRecord {
    pub(super) fn read(downloaded: &DownloadedSource) -> Option<Self> {
        let path = downloaded.record_path(RECORD_NAME);
        let bytes = fs::read_capped(path.checked().ok()?, MAX_RECORD_BYTES).ok()?;
        serde_json::from_slice(&bytes).ok()
    }

    /// Writes the record for the present download, whose module is in `module_dir`. Later checks can do
    /// without it, so a failure is only logged.
    pub(super) fn write(mut self, downloaded: &DownloadedSource, module_dir: &Path) {
        let write = |path: &ConfinedPath, bytes: &[u8]| {
            if let Err(error) = fs::write_atomically(path, bytes, Durability::Unsynced) {
                tracing::info!("{error}: {}", error.source);
            }
        };

        let id = download_id(downloaded, module_dir);
        if (id.is_none() || id != self.download)
            && let Ok(token) = random_bytes::<16>()
        {
            let dir = ConfinedPath::new(&downloaded.dir).join_descendant(module_dir);
            write(&dir.join(TOKEN_FILE), &token);
            self.download = download_id(downloaded, module_dir);
        }
        if let Ok(text) = serde_json::to_vec(&self) {
            write(&downloaded.record_path(RECORD_NAME), &text);
        }
    }

    /// Hands the generated files that an earlier build has listed in this record to `store`, and then
    /// drops them here. Otherwise the file of a removed block would pass for that of a hook.
    pub(super) fn move_generated(
        downloaded: &DownloadedSource,
        store: impl FnOnce(BTreeMap<String, Option<String>>) -> Result<(), DiskError>,
    ) -> Result<(), DiskError> {
        let Some(mut record) = Self::read(downloaded) else { return Ok(()) };
        if record.generated.is_empty() {
            return Ok(());
        }

        store(std::mem::take(&mut record.generated))?;
        let text = serde_json::to_vec(&record).unwrap_or_default();
        fs::write_atomically(&downloaded.record_path(RECORD_NAME), &text, Durability::Unsynced)
    }

    pub(super) fn files(&self) -> Option<FileList> {
        FileList::from_json(self.package.to_string().as_bytes())
    }
}

/// A text that changes if Terragrunt deletes the download, or writes another version over it; `None`
/// before its first record.
pub(super) fn download_id(downloaded: &DownloadedSource, module_dir: &Path) -> Option<String> {
    let digest = |file: &Path| fs::sha256_file(file).ok().map(|digest| digest.to_string());
    let version = digest(&downloaded.dir.join(SOURCE_VERSION_FILE)).unwrap_or_default();
    Some(digest(&module_dir.join(TOKEN_FILE))? + &version)
}
