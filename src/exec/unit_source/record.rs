//! What the last successful check of a download has found. That saves hashing it again, and outlasts
//! the times of its files.

use std::collections::BTreeMap;
use std::time::SystemTime;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use provender_configuration::DownloadedSource;
use provender_foundation::archive::FileList;
use provender_foundation::fs::{self, ConfinedPath, Durability};

const MAX_RECORD_BYTES: u64 = 64 << 20;

#[derive(Debug, Default, Clone, PartialEq, Deserialize, Serialize)]
pub(super) struct VerificationRecord {
    /// The [key](super::expected::Pin::key) of the package.
    pub(super) key: String,
    /// The files of the package, from [`FileList::to_json`].
    pub(super) package: Value,
    /// The time of the marker, if the download was found to be that package.
    pub(super) downloaded: Option<SystemTime>,
    /// The fingerprint of the package's files in the download, if none of them differed.
    pub(super) fingerprint: Option<String>,
    /// The files that were written after the download, each with its digest unless it was removed.
    pub(super) edits: BTreeMap<String, Option<String>>,
}

impl VerificationRecord {
    /// Blocks the thread.
    pub(super) fn read(downloaded: &DownloadedSource) -> Option<Self> {
        let bytes = fs::read_capped(path(downloaded).checked().ok()?, MAX_RECORD_BYTES).ok()?;
        serde_json::from_slice(&bytes).ok()
    }

    /// Later checks can do without the record, so a failure is only logged. Blocks the thread.
    pub(super) fn write(&self, downloaded: &DownloadedSource) {
        let Ok(text) = serde_json::to_vec(self) else { return };

        if let Err(error) = fs::write_atomically(&path(downloaded), &text, Durability::Unsynced) {
            tracing::info!("{error}: {}", error.source);
        }
    }

    pub(super) fn files(&self) -> Option<FileList> {
        FileList::from_json(self.package.to_string().as_bytes())
    }
}

fn path(downloaded: &DownloadedSource) -> ConfinedPath {
    downloaded.record_path("source")
}
