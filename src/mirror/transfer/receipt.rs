//! Which packages exist in a mirror's storage, and the receipt that lists them.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use futures_util::{StreamExt, TryStreamExt};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use provender_foundation::address::Platform;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hash::Sha256Digest;
use provender_foundation::json::JsonError;
use provender_settings::format_utc_minute;

use crate::{Catalog, EntryId, IndexScope, Mirror, MirrorPath, PackageFile};

const FORMAT: u32 = 1;

/// The paths and digests of the packages in a mirror's catalogs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Receipt {
    format: u32,
    #[serde(flatten)]
    pub(super) label: ReceiptLabel,
    packages: BTreeSet<ReceiptEntry>,
}

/// Names a receipt in messages.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct ReceiptLabel {
    pub(super) mirror: String,
    pub(super) created: Timestamp,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct ReceiptEntry {
    /// The package's path, relative to the mirror. An adopted archive has its standard name, as in
    /// every copy.
    path: String,
    sha256: Sha256Digest,
}

impl Receipt {
    /// The largest receipt that is read, in bytes, so that a hostile file cannot exhaust memory
    /// (promise 8).
    pub(crate) const MAX_LEN: u64 = 256 << 20;

    /// Lists the packages in `mirror`. Leaves out packages that are missing or have the wrong size.
    /// Reads no package. A damaged catalog has none.
    pub(crate) async fn from_mirror(mirror: &Mirror, jobs: usize) -> Result<Self, Diagnostic> {
        let lists = mirror.read_all().await?.map(|snapshot| async move {
            let catalog = snapshot?.catalog;
            let stored = StoredPackages::observe(mirror, &catalog).await?;

            let catalog = catalog.with_standard_names();
            let files = catalog.files();
            let files = files.filter(|file| stored.has(file));
            let entries: BTreeSet<_> = files.map(|file| ReceiptEntry::new(&file)).collect();
            Ok::<_, Diagnostic>(entries)
        });
        let packages = lists.buffer_unordered(jobs).try_concat().await?;

        let label = ReceiptLabel { mirror: full_location(mirror), created: Timestamp::now() };
        Ok(Self { format: FORMAT, label, packages })
    }

    /// Parses the JSON that [`Self::render`] writes.
    ///
    /// Fails if the JSON is invalid or has another format version.
    pub fn parse(document: &[u8]) -> Result<Self, JsonError> {
        let receipt: Self = serde_json::from_slice(document).map_err(JsonError::Syntax)?;
        if receipt.format != FORMAT {
            return Err(JsonError::FormatVersion { found: receipt.format.to_string() });
        }

        Ok(receipt)
    }

    /// Serializes the receipt as one line of JSON.
    pub fn render(&self) -> String {
        serde_json::to_string(self).expect("texts and numbers make JSON") + "\n"
    }

    /// The number of packages.
    pub(crate) fn count_packages(&self) -> usize {
        self.packages.len()
    }

    /// Whether the receipt has the path and digest of `file`, which must have its standard name.
    pub(super) fn lists(&self, file: &PackageFile) -> bool {
        self.packages.contains(&ReceiptEntry::new(file))
    }

    /// Whether the receipt has any package at `path`.
    pub(super) fn lists_path(&self, path: &MirrorPath) -> bool {
        self.packages.iter().any(|entry| entry.path == path.as_str())
    }
}

impl ReceiptEntry {
    fn new(file: &PackageFile) -> Self {
        Self { path: file.path.to_string(), sha256: file.sha256 }
    }
}

/// The mirror's location. A directory keeps its full path, because a receipt is read in another
/// working directory.
fn full_location(mirror: &Mirror) -> String {
    let dir = mirror.backend().local_dir().map(|dir| dir.display().to_string());
    dir.unwrap_or_else(|| mirror.backend().location())
}

impl fmt::Display for ReceiptLabel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the receipt of `{}` from {}", self.mirror, format_utc_minute(self.created))
    }
}

/// The packages of one catalog whose files exist and have the right size.
pub(super) struct StoredPackages {
    cataloged: BTreeSet<(EntryId, Option<Platform>, Sha256Digest)>,
    /// The files beside them that the catalog lacks.
    strays: BTreeSet<MirrorPath>,
}

impl StoredPackages {
    pub(super) async fn observe(
        mirror: &Mirror,
        catalog: &Arc<Catalog>,
    ) -> Result<Self, Diagnostic> {
        let plan = mirror.backend().plan(catalog, &IndexScope::LISTS).await?;
        let absent: BTreeSet<_> = plan.broken().map(|file| file.path.clone()).collect();

        let mut stored = BTreeSet::new();
        for entry in catalog.entries() {
            for file in entry.files(&catalog.id) {
                // The plan reports missing packages only for listed entries.
                let exists = !absent.contains(&file.path)
                    && (entry.status().is_listed() || mirror.locate(&file).await?.is_some());
                if exists {
                    stored.insert((file.entry, file.platform, file.sha256));
                }
            }
        }

        Ok(Self { cataloged: stored, strays: plan.strays.into_iter().collect() })
    }

    /// Whether the mirror has the package of `file`, under any name and with any status.
    pub(super) fn has(&self, file: &PackageFile) -> bool {
        self.cataloged.contains(&(file.entry.clone(), file.platform.clone(), file.sha256))
    }

    /// Whether a file that the catalog lacks is where `file` belongs. Nobody has read it yet.
    pub(super) fn has_stray(&self, file: &PackageFile) -> bool {
        self.strays.contains(&file.path) || self.strays.contains(&file.other_path())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn receipt_in_a_newer_format_is_refused() {
        let label = ReceiptLabel { mirror: "mirror".to_owned(), created: Timestamp::UNIX_EPOCH };
        let receipt = Receipt { format: 99, label, packages: BTreeSet::new() };

        let error = Receipt::parse(receipt.render().as_bytes()).unwrap_err();
        assert!(matches!(&error, JsonError::FormatVersion { found } if found == "99"), "{error}");
    }
}
