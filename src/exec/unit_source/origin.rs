//! Tells from its times, and from the record of the last check, whether a file has come with a
//! download or was written later.
//!
//! Terragrunt calls no shim between its download and its hooks. But at that moment it writes its
//! version file, the *marker*.

use std::collections::BTreeMap;
use std::fs::Metadata;
use std::time::SystemTime;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use provender_configuration::DownloadedSource;
use provender_foundation::archive::FileList;
use provender_foundation::fs::{self, Durability};

const RECORD_NAME: &str = "source";
const MAX_RECORD_BYTES: u64 = 64 << 20;

/// Where a differing file comes from, from the most to the least certain download.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum FileOrigin {
    /// It is known to be that of another release: of the one that was checked here before, or of one
    /// in Terragrunt's store.
    OtherRelease,
    /// It is older than the marker.
    Download,
    /// It has the time of the marker, which an earlier run has written. Or a hook may have linked it.
    Tie,
    /// It has the time of the marker, which this run has written. Or it is missing, and has no time.
    Unclear,
    Later,
}

/// The times of a directory entry.
#[derive(Debug, Clone, Copy)]
pub(super) struct FileTimes {
    /// An archive or `cp -p` can set this time.
    pub(super) modified: SystemTime,
    /// When the entry last changed on this disk. `None` if the system does not say. Each new hard link
    /// changes it, too.
    changed: Option<SystemTime>,
    is_read_only: bool,
    has_hard_links: bool,
}

impl FileTimes {
    pub(super) fn new(metadata: &Metadata) -> Option<Self> {
        let (changed, has_hard_links) = read_inode(metadata);

        Some(Self {
            modified: metadata.modified().ok()?,
            changed,
            is_read_only: metadata.permissions().readonly(),
            has_hard_links,
        })
    }

    /// Terragrunt 1.1 links its downloads to the read-only files of its store.
    fn is_in_store(self) -> bool {
        self.is_read_only && self.has_hard_links
    }

    /// Whether nothing has touched the entry since it was written, unlike a restored one.
    fn is_original(self) -> bool {
        self.changed.is_none_or(|changed| changed == self.modified)
    }
}

#[cfg(unix)]
fn read_inode(metadata: &Metadata) -> (Option<SystemTime>, bool) {
    use std::os::unix::fs::MetadataExt as _;

    let seconds = u64::try_from(metadata.ctime()).ok();
    let since_epoch = seconds.zip(u32::try_from(metadata.ctime_nsec()).ok());
    let changed = since_epoch
        .map(|(seconds, nanos)| SystemTime::UNIX_EPOCH + std::time::Duration::new(seconds, nanos));
    (changed, metadata.nlink() > 1)
}

#[cfg(not(unix))]
fn read_inode(_metadata: &Metadata) -> (Option<SystemTime>, bool) {
    (None, false)
}

/// The moments that the times of a file are compared with.
#[derive(Debug, Clone, Copy)]
pub(super) struct DownloadClock {
    /// `None` if the marker is missing, which a hostile package can cause.
    pub(super) marker: Option<FileTimes>,
    /// When Terragrunt has started, if that is known.
    pub(super) started: Option<SystemTime>,
}

impl DownloadClock {
    pub(super) fn origin(self, file: FileTimes) -> FileOrigin {
        let Some(marker) = self.marker else { return FileOrigin::Download };

        if file.is_in_store() {
            let is_written = file.modified > marker.modified;
            return if is_written { FileOrigin::Later } else { FileOrigin::OtherRelease };
        }

        // Restoring a download changes all of its files, and emptying the store changes the
        // read-only ones. In these cases, only a change during this run shows an edit.
        let shows_edit = |changed: &SystemTime| {
            (marker.is_original() && !file.is_read_only) || self.is_in_run(*changed)
        };
        let written = match file.changed.filter(shows_edit) {
            Some(changed) => changed,
            None if file.changed.is_some_and(|changed| changed < file.modified) => {
                // The date is in the future, so an archive has set it.
                return FileOrigin::Download;
            }
            None => file.modified,
        };

        if written > marker.modified {
            FileOrigin::Later
        } else if written < marker.modified {
            FileOrigin::Download
        } else if self.is_new_download() {
            FileOrigin::Unclear
        } else {
            FileOrigin::Tie
        }
    }

    /// Whether a file of the store was renamed or linked after the download. A hook does that, but so does
    /// the download of another unit.
    pub(super) fn is_relinked(self, file: FileTimes) -> bool {
        let Some((marker, changed)) = self.marker.zip(file.changed) else { return false };

        file.is_in_store()
            && changed > marker.modified
            && (marker.is_original() || self.is_in_run(changed))
    }

    /// Whether `file` was written during this run, and after the download.
    pub(super) fn is_new_edit(self, file: FileTimes) -> bool {
        let changed = if file.is_in_store() { None } else { file.changed };
        self.origin(file) == FileOrigin::Later && self.is_in_run(changed.unwrap_or(file.modified))
    }

    /// Whether this run of Terragrunt may have made the download.
    pub(super) fn is_new_download(self) -> bool {
        self.marker.is_some_and(|marker| {
            marker.is_original() && (self.started.is_none() || self.is_in_run(marker.modified))
        })
    }

    fn is_in_run(self, time: SystemTime) -> bool {
        self.started.is_some_and(|started| time >= started)
    }
}

/// What the last successful check of a download has found. That saves hashing it again, and outlasts
/// the times of its files.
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
        let path = downloaded.record_path(RECORD_NAME);
        let bytes = fs::read_capped(path.checked().ok()?, MAX_RECORD_BYTES).ok()?;
        serde_json::from_slice(&bytes).ok()
    }

    /// Later checks can do without the record, so a failure is only logged. Blocks the thread.
    pub(super) fn write(&self, downloaded: &DownloadedSource) {
        let Ok(text) = serde_json::to_vec(self) else { return };

        let path = downloaded.record_path(RECORD_NAME);
        if let Err(error) = fs::write_atomically(&path, &text, Durability::Unsynced) {
            tracing::info!("{error}: {}", error.source);
        }
    }

    pub(super) fn files(&self) -> Option<FileList> {
        FileList::from_json(self.package.to_string().as_bytes())
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::FileOrigin::{Download, Later, OtherRelease, Tie, Unclear};
    use super::*;

    fn at(seconds: u64) -> SystemTime {
        SystemTime::UNIX_EPOCH + Duration::from_secs(seconds)
    }

    fn file(modified: u64, changed: u64) -> FileTimes {
        let changed = Some(at(changed));
        FileTimes { modified: at(modified), changed, is_read_only: false, has_hard_links: false }
    }

    #[test]
    fn only_a_write_after_the_marker_is_an_edit() {
        let clock =
            |marker, started| DownloadClock { marker: Some(marker), started: Some(at(started)) };
        let new = clock(file(50, 50), 40);
        let old = clock(file(50, 50), 90);
        let restored = clock(file(50, 80), 90);

        let read_only = |file| FileTimes { is_read_only: true, ..file };
        let in_store = |modified| FileTimes {
            changed: None,
            has_hard_links: true,
            ..read_only(file(modified, 0))
        };

        for (name, clock, file, expected) in [
            ("cloned", new, file(49, 49), Download),
            ("unpacked", new, file(10, 49), Download),
            ("dated ahead", new, file(999, 49), Download),
            ("in the same tick", new, file(50, 50), Unclear),
            ("in the same tick of an old run", old, file(50, 50), Tie),
            ("edited", old, file(51, 51), Later),
            ("copied with its date", old, file(10, 51), Later),
            ("linked by a hook", new, FileTimes { has_hard_links: true, ..file(10, 51) }, Later),
            ("linked to the store", new, in_store(50), OtherRelease),
            ("written through that link", new, in_store(51), Later),
            ("left by an emptied store", old, read_only(file(10, 70)), Download),
            ("restored", restored, file(49, 81), Download),
            ("restored and dated ahead", restored, file(999, 81), Download),
            ("edited and restored", restored, file(51, 79), Later),
            ("copied with its date after a restore", restored, file(10, 91), Later),
        ] {
            assert_eq!(clock.origin(file), expected, "{name}");
        }
    }
}
