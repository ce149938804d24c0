//! The record of the files that `generate` blocks have written into a download, whatever its source.
//! Terragrunt keeps such a file after its block is removed. All functions block.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use provender_configuration::lockfile::LOCK_FILE_NAME;
use provender_configuration::{DownloadedSource, GenerateEffect, UnitDownload};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs::{self, DiskError, Durability};
use provender_foundation::hcl::MAX_HCL_BYTES;
use provender_packages::report::format_names;

use crate::unit_source::record::VerificationRecord;
use crate::unit_source::repair::{DEFAULT_DATA_DIR, download_hint};

const RECORD_NAME: &str = "generated";

/// The digest of each file, by its name in the download; `None` if the block has deleted the file.
type Digests = BTreeMap<String, Option<String>>;

/// The files of the present and of earlier blocks of a unit.
pub(super) struct GeneratedFiles<'g> {
    downloaded: &'g DownloadedSource,
    recorded: Digests,
    /// Those that the unit's blocks name now. Empty if another file than the unit's may be in use.
    present: Digests,
    /// Those that no block names, as far as the unit can be read.
    earlier: Digests,
    /// Whether the blocks of `earlier` are certain to be gone. Otherwise their files stay: without its
    /// backend, a plan would have an empty state.
    knows_all_blocks: bool,
}

/// Why the files of removed blocks cannot be set aside.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Doubt {
    /// A hook may write the same file, and a plan without it could destroy resources.
    Hook,
    /// A fresh download may have another file of that name.
    Original,
}

impl<'g> GeneratedFiles<'g> {
    /// Reads the record, for the blocks of `download` and the module in `module_dir`. Without
    /// `download`, the blocks are unknown.
    pub(super) fn read(
        downloaded: &'g DownloadedSource,
        module_dir: &Path,
        download: Option<&UnitDownload>,
    ) -> Self {
        let recorded = read_record(downloaded, module_dir);
        let digest =
            |name: &str| Some(fs::sha256_file(&downloaded.dir.join(name)).ok()?.to_string());

        let mut named = BTreeSet::new();
        let mut present = Digests::new();
        for (path, effect) in download.into_iter().flat_map(|download| &download.generated) {
            let Some(name) = name_in_download(downloaded, &module_dir.join(path)) else { continue };
            let digest = digest(&name);
            if digest.is_some() || *effect == GenerateEffect::Replaces {
                present.insert(name.clone(), digest);
            }
            named.insert(name);
        }

        // Nothing is left of a file that somebody has deleted.
        let mut earlier = recorded.clone();
        earlier.retain(|name, digest| {
            !named.contains(name) && (digest.is_none() || downloaded.dir.join(name).exists())
        });

        let knows_all_blocks = download.is_some_and(UnitDownload::knows_all_blocks);
        Self { downloaded, recorded, present, earlier, knows_all_blocks }
    }

    /// The names in the download of the files whose blocks are certain to be gone. One may have been
    /// edited since, by a hook or by a run that no shim has seen.
    pub(super) fn removed(&self) -> impl Iterator<Item = &str> {
        self.earlier.keys().filter(|_| self.knows_all_blocks).map(String::as_str)
    }

    /// Whether the file `name` is as a block has left it that may still exist.
    pub(super) fn is_kept(&self, name: &str, digest: impl FnOnce() -> Option<String>) -> bool {
        !self.knows_all_blocks && self.earlier.get(name).is_some_and(|own| *own == digest())
    }

    /// Whether a present or an earlier block names the file.
    pub(super) fn contains(&self, name: &str) -> bool {
        self.present.contains_key(name) || self.earlier.contains_key(name)
    }

    /// Adds the files of the present blocks to the record.
    pub(super) fn record(&self) -> Result<(), DiskError> {
        let all: Digests = self.earlier.clone().into_iter().chain(self.present.clone()).collect();
        if all == self.recorded { Ok(()) } else { write_record(self.downloaded, &all) }
    }

    /// Drops the [removed](Self::removed) files from the record, once the download is right without them.
    pub(super) fn forget_removed(&self) -> Result<(), DiskError> {
        if self.removed().next().is_none() {
            Ok(())
        } else {
            write_record(self.downloaded, &self.present)
        }
    }

    /// The error that stops a run for the files `names`. Its hint deletes them and the `others`.
    pub(super) fn stop(&self, names: &[&str], doubt: Doubt, others: Vec<PathBuf>) -> Diagnostic {
        let reason = match doubt {
            Doubt::Hook => "a hook may have written there since",
            Doubt::Original => "may have replaced a file of the unit or its source",
        };
        let message = format!(
            "a removed `generate` block once wrote {} in the download, and {reason}",
            format_names(names.iter().map(|name| name.escape_debug().to_string()))
        );

        // With the record, the stop would return as soon as a hook writes such a file again.
        let mut files: BTreeSet<_> = others.into_iter().collect();
        files.extend(names.iter().map(|name| self.downloaded.dir.join(name)));
        files.insert(self.downloaded.record_path(RECORD_NAME).unchecked().to_owned());

        let hint = download_hint(self.downloaded, &Vec::from_iter(files));
        ErrorKind::Verification.error(message).hint(hint)
    }
}

/// Adds the files that an earlier build has recorded with the check of a locked source.
pub(super) fn migrate_record(
    downloaded: &DownloadedSource,
    module_dir: &Path,
) -> Result<(), DiskError> {
    VerificationRecord::move_generated(downloaded, |earlier| {
        let mut files = read_record(downloaded, module_dir);
        // That build has also listed the paths at which a block wrote nothing.
        files.extend(earlier.into_iter().filter(|(_, digest)| digest.is_some()));
        write_record(downloaded, &files)
    })
}

fn write_record(downloaded: &DownloadedSource, files: &Digests) -> Result<(), DiskError> {
    let files: BTreeMap<_, _> =
        files.iter().map(|(name, digest)| (format!("/{name}"), digest)).collect();
    let text = serde_json::to_vec(&files).unwrap_or_default();
    fs::write_atomically(&downloaded.record_path(RECORD_NAME), &text, Durability::Unsynced)
}

/// A key of the record that starts with `/` is a path from the download, and any other from the module.
fn read_record(downloaded: &DownloadedSource, module_dir: &Path) -> Digests {
    let record = downloaded.record_path(RECORD_NAME);
    let text = record.checked().ok().and_then(|path| fs::read_capped(path, MAX_HCL_BYTES).ok());
    let stored: Digests = serde_json::from_slice(&text.unwrap_or_default()).unwrap_or_default();

    let files = stored.into_iter().filter_map(|(key, digest)| {
        let path = match key.strip_prefix('/') {
            Some(name) => downloaded.dir.join(name),
            None => module_dir.join(key),
        };
        Some((name_in_download(downloaded, &path)?, digest))
    });
    files.collect()
}

/// `None` for a path outside of the download, and for one that the tool writes, even if a block created it.
fn name_in_download(downloaded: &DownloadedSource, path: &Path) -> Option<String> {
    let path = fs::normalize_path(path);
    let name = fs::to_slash_string(path.strip_prefix(&downloaded.dir).ok()?);

    let is_of_tool = |part: &str| {
        part.contains(".tfstate") || [LOCK_FILE_NAME, DEFAULT_DATA_DIR].contains(&part)
    };
    (!name.is_empty() && !name.split('/').any(is_of_tool)).then_some(name)
}
