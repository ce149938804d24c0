//! Remembers the versions of `terraform` and `tofu`. Starting one of them to ask takes much of
//! the time of a warm `init`.

use std::path::Path;

use serde::{Deserialize, Serialize};

use provender_foundation::fs::{FileFingerprint, FileLock};

use crate::cache::layout::{read_json, write_json};
use crate::cache::packages::PackageCache;

#[derive(Deserialize, Serialize)]
struct VersionEntry {
    /// The file that has printed `output`.
    program: FileFingerprint,
    output: String,
}

impl PackageCache {
    /// The output of `version` of the tool at the real path `program`. Calls `ask` only if that file
    /// has changed since the last time. Blocks the thread.
    pub fn tool_version(
        &self,
        program: &Path,
        ask: impl FnOnce() -> Option<String>,
    ) -> Option<String> {
        let Ok(fingerprint) = FileFingerprint::read(program) else { return ask() };
        if self.is_untrusted() || !fingerprint.is_reliable() {
            return ask();
        }

        let path = self.layout.tool_version(program);
        let remembered = || {
            let entry = read_json::<VersionEntry>(&path)?;
            (entry.program == fingerprint).then_some(entry.output)
        };
        if let Some(output) = remembered() {
            return Some(output);
        }

        // Terragrunt starts many shims at once, and only one of them needs to ask.
        let _lock = FileLock::exclusive_dir(self.layout.locks().unchecked());
        if let Some(output) = remembered() {
            return Some(output);
        }

        let entry = VersionEntry { program: fingerprint, output: ask()? };
        if let Err(error) = write_json(&path, &entry) {
            tracing::debug!("{error}");
        }
        Some(entry.output)
    }
}
