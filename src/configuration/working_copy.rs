//! Finds the Terragrunt unit that a working copy belongs to, and the download that it is in.

use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use sha1::{Digest as _, Sha1};

use provender_foundation::address::{ModuleSource, query_pairs, split_query, split_subdir};
use provender_foundation::fs::{self, WalkLimits};
use provender_settings::find_repository_root;

use crate::root_kind::{DOWNLOAD_DIR, SOURCE_VERSION_FILE};
use crate::terragrunt::{GENERATED_UNITS_DIR, UnitDownload, unit_file};

/// The maximum size of the version file, which contains one hash.
const MAX_VERSION_FILE_BYTES: u64 = 1024;

/// The directory into which Terragrunt has downloaded a source.
#[derive(Debug)]
pub struct DownloadedSource {
    pub dir: PathBuf,
    /// Terragrunt writes this file after the download, and before it adds the unit's files.
    pub version_file: PathBuf,
}

impl DownloadedSource {
    /// The download that contains the working copy `copy`. Blocks.
    pub fn find(copy: &Path) -> Option<Self> {
        // Take the outermost: a package may have a file of that name.
        let is_copy = |dir: &&Path| !dir.ends_with(DOWNLOAD_DIR);
        let dirs = copy.ancestors().take_while(is_copy);
        let dir = dirs.filter(|dir| dir.join(SOURCE_VERSION_FILE).is_file()).last()?;

        Some(Self { dir: dir.to_owned(), version_file: dir.join(SOURCE_VERSION_FILE) })
    }

    /// Whether it comes from the unit's own `source`, and not from `--source` or `--source-map`.
    ///
    /// Terragrunt passes these options on to nothing. But the directory is named by the hash of the
    /// URL, and the version file has the hash of the query. Blocks.
    pub fn is_from(&self, download: &UnitDownload, source: &ModuleSource) -> bool {
        let written = split_subdir(&download.source).package;
        let (written_url, query) = split_query(&written);

        let mut urls = vec![written_url];
        if let ModuleSource::Remote(module) = source {
            urls.push(split_query(module.package()).0);
        }
        if !urls.iter().any(|url| self.dir.ends_with(hash(url.as_bytes()))) {
            return false;
        }

        // Terragrunt adds the version that it selects.
        if query.is_empty() && matches!(source, ModuleSource::Registry(_)) {
            return true;
        }

        let version = fs::read_capped(&self.version_file, MAX_VERSION_FILE_BYTES);
        version.is_ok_and(|version| version == hash(canonical_query(query).as_bytes()).as_bytes())
    }
}

/// The query as Go's `url.Values.Encode` writes it.
fn canonical_query(query: &str) -> String {
    let mut pairs = query_pairs(query).unwrap_or_default();
    pairs.sort_by(|(a, _), (b, _)| a.cmp(b));

    let encoded = url::form_urlencoded::Serializer::new(String::new()).extend_pairs(pairs).finish();
    encoded.replace('*', "%2A").replace("%7E", "~")
}

/// The form in which Terragrunt names paths and URLs.
fn hash(bytes: &[u8]) -> String {
    URL_SAFE_NO_PAD.encode(Sha1::digest(bytes))
}

/// Finds the directory of the unit that owns the working copy at the canonical path `copy`. If the
/// copy is not inside a unit, searches the repository that contains `near`. Blocks.
pub fn unit_of_working_copy(copy: &Path, near: Option<&Path>) -> Option<PathBuf> {
    let downloads = copy.ancestors().filter(|dir| dir.ends_with(DOWNLOAD_DIR));
    let owners = downloads.filter_map(Path::parent).filter(|dir| unit_file(dir).is_some());
    // Take the outermost unit: a nested unit would be part of a downloaded source.
    owners.last().map(Path::to_owned).or_else(|| find_by_hash(copy, near?))
}

/// With Terragrunt's `--download-dir`, one name in `copy` is the SHA-1 of the unit's path.
fn find_by_hash(copy: &Path, near: &Path) -> Option<PathBuf> {
    let is_unit = |dir: &Path| {
        let hash = hash(dir.as_os_str().as_encoded_bytes());
        copy.iter().any(|name| name == hash.as_str())
    };

    let top = find_repository_root(near, None).or_else(|| fs::canonicalize(near).ok())?;
    if is_unit(&top) {
        return Some(top);
    }

    let mut entries = fs::walk_unsorted(&top, WalkLimits::default());
    while let Some(entry) = entries.next() {
        // Skip unreadable directories, since Terragrunt cannot read them either.
        let Ok(entry) = entry else { continue };
        let name = entry.file_name().to_string_lossy();
        if name.starts_with('.') && name != GENERATED_UNITS_DIR {
            entries.exclude(&entry);
        } else if entry.file_type().is_dir() && is_unit(entry.path()) {
            return Some(entry.path().to_owned());
        }
    }

    None
}
