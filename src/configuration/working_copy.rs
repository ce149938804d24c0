//! Finds the download that a working copy is in, and the Terragrunt unit that it belongs to.
//!
//! Terragrunt runs the tool in `DOWNLOADS/UNIT/SOURCE/SUBDIR`, where `UNIT` and `SOURCE` are hashes
//! of the unit's path and of the source's URL. The downloaded package, which may be untrusted,
//! controls all files below `SOURCE`.

use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use sha1::{Digest as _, Sha1};

use provender_foundation::address::{
    ModuleSource, sort_query, split_query, split_subdir, unescape,
};
use provender_foundation::fs::{self, ConfinedPath, WalkLimits};
use provender_settings::find_repository_root;
pub(crate) use provender_settings::terragrunt_names::DOWNLOAD_DIR;

use crate::terragrunt::{UnitDownload, unit_file};

/// The file in which Terragrunt stores the hash of the source's query after each download.
pub const SOURCE_VERSION_FILE: &str = ".terragrunt-source-version";
/// Lists the files that Terragrunt has copied from the unit into a directory.
pub const COPY_MANIFEST_FILE: &str = ".terragrunt-module-manifest";

/// The maximum size of the version file, which contains one hash.
const MAX_VERSION_FILE_BYTES: u64 = 1024;
/// Outside a repository, the number of parent directories in which to search for the unit of a
/// working copy.
const MAX_PARENTS: usize = 3;

/// The directory into which Terragrunt has downloaded a source.
#[derive(Debug)]
pub struct DownloadedSource {
    /// The root of the downloaded package, which the part of the source before `//` names.
    pub dir: PathBuf,
}

impl DownloadedSource {
    /// The download that contains the directory `copy`. Blocks the thread.
    pub fn find(copy: &Path) -> Option<Self> {
        // Accept either marker file: a hostile package can make Terragrunt delete the version file,
        // but not the manifest.
        let is_download = |dir: &&Path| {
            let names = dir.iter().rev().take(2);
            let markers = [dir.join(SOURCE_VERSION_FILE), copy.join(COPY_MANIFEST_FILE)];

            names.filter(|name| is_hash(name.as_encoded_bytes())).count() == 2
                && markers.iter().any(|file| file.symlink_metadata().is_ok())
        };

        // Take the outermost: a package may have directories with such names.
        let dir = copy.ancestors().filter(is_download).last()?;
        Some(Self { dir: dir.to_owned() })
    }

    /// Whether Terragrunt has downloaded another address than the unit's own `source`, usually
    /// because of `--source` or `--source-map`.
    ///
    /// Terragrunt does not tell the tool about these options. But the directory is named by the
    /// hash of the URL, and the version file has the hash of the query. Blocks the thread.
    pub fn is_replaced(&self, download: &UnitDownload, source: &ModuleSource) -> bool {
        let Some(written) = &download.source else { return false };
        let written = split_subdir(written).package;
        let (written_url, query) = split_query(&written);

        // Terragrunt takes a plain URL of Google's storage for a bucket.
        let as_bucket = format!("gcs::{written_url}");
        let mut urls = vec![written_url, &as_bucket];
        if let ModuleSource::Remote(module) = source {
            urls.push(split_query(module.package()).0);
        }
        let is_at = |url: &&str| {
            canonical_urls(url).iter().any(|url| self.dir.ends_with(hash(url.as_bytes())))
        };

        // Terragrunt spells the path of a repository on this machine in ways that depend on its
        // version, so only the query identifies that.
        let is_path = matches!(source, ModuleSource::Remote(module) if module.is_local_path())
            && !written_url.contains("://");
        if !(urls.iter().any(is_at) || (is_path && self.is_remote())) {
            return true;
        }

        // For a registry source without a version, Terragrunt adds one to the query, so the hash
        // cannot be predicted.
        if query.is_empty() && matches!(source, ModuleSource::Registry(_)) {
            return false;
        }

        let expected = hash(sort_query(query).unwrap_or_default().as_bytes());
        self.read_version().is_some_and(|version| version != expected.as_bytes())
    }

    /// Whether the source is a remote one. For a local one, the version file has a longer hash.
    /// Blocks the thread.
    pub fn is_remote(&self) -> bool {
        self.read_version().is_some()
    }

    /// The path for a file in which this program keeps what it knows about the download. It is
    /// beside the download, where no package can put one.
    pub fn record_path(&self, kind: &str) -> ConfinedPath {
        ConfinedPath::from_file(&self.dir.with_extension(format!("provender-{kind}")))
    }

    /// The hash in the version file; `None` if the file is a symlink or holds no hash. A package
    /// could use a symlink to make its source look replaced, and so escape the module lock
    /// (promise 4).
    fn read_version(&self) -> Option<Vec<u8>> {
        let file = self.dir.join(SOURCE_VERSION_FILE);
        if file.is_symlink() {
            return None;
        }

        fs::read_capped(&file, MAX_VERSION_FILE_BYTES).ok().filter(|version| is_hash(version))
    }

    /// The directory of the unit whose path has the hash in the download's path. `starts` are the
    /// absolute directories in which Terragrunt may have started. All are spelled as by Terragrunt.
    /// Blocks the thread.
    pub fn find_unit(&self, starts: &[PathBuf]) -> Option<PathBuf> {
        let unit_hash = self.dir.parent()?.file_name()?.to_str()?;

        // Terragrunt does not resolve the links in a unit's path.
        let spelled = starts.iter().flat_map(|start| start.ancestors());
        let mut links: Vec<_> =
            spelled.filter_map(|dir| Some((fs::canonicalize(dir).ok()?, dir))).collect();
        links.retain(|(real, spelled)| real != spelled);

        let as_unit = |dir: &Path| {
            let others = links.iter().filter_map(|(real, spelled)| {
                Some(fs::normalize_path(&spelled.join(dir.strip_prefix(real).ok()?)))
            });
            others.chain([dir.to_owned()]).find(|path| path_hash(path) == unit_hash)
        };

        let mut nearby = self.dir.ancestors().chain(starts.iter().map(PathBuf::as_path));
        let unit = nearby.find_map(as_unit).or_else(|| {
            let is_unit = |dir: &Path| as_unit(dir).is_some();
            as_unit(&search_roots(starts).iter().find_map(|top| find_dir(top, is_unit))?)
        });
        unit.filter(|dir| dir.is_dir())
    }
}

/// Whether Terragrunt has made `dir` to run the tool in. Blocks the thread.
pub fn is_working_copy(dir: &Path) -> bool {
    dir.iter().any(|name| name == DOWNLOAD_DIR) || DownloadedSource::find(dir).is_some()
}

/// The unit whose `.terragrunt-cache` contains `dir`, unless `dir` has the file of another unit.
/// Blocks the thread.
pub fn enclosing_unit(dir: &Path) -> Option<PathBuf> {
    // Take the outermost: a nested unit would be part of a downloaded source.
    let owner = dir.ancestors().filter(|dir| dir.ends_with(DOWNLOAD_DIR)).last()?.parent()?;

    let digest = |dir: &Path| fs::sha256_file(&fs::real_path(&unit_file(dir)?).ok()?).ok();
    let own = digest(owner)?;
    digest(dir).is_none_or(|copied| copied == own).then(|| owner.to_owned())
}

/// The directories that may contain the units of a run, nearest first.
fn search_roots(starts: &[PathBuf]) -> Vec<PathBuf> {
    let mut roots = Vec::new();
    for start in starts {
        if let Some(repository) = find_repository_root(start, None) {
            roots.push(repository);
        } else if let Ok(start) = fs::canonicalize(start) {
            let dirs = start.ancestors().take(MAX_PARENTS + 1);
            roots.extend(dirs.filter(|dir| dir.parent().is_some()).map(Path::to_owned));
        }
    }

    roots.dedup();
    roots
}

/// The first directory in `top`, or link to one, that `is_match` accepts. Skips downloads.
fn find_dir(top: &Path, is_match: impl Fn(&Path) -> bool) -> Option<PathBuf> {
    if is_match(top) {
        return Some(top.to_owned());
    }

    let mut entries = fs::walk_unsorted(top, WalkLimits::default());
    while let Some(entry) = entries.next() {
        // Skip unreadable directories, since Terragrunt cannot read them either.
        let Ok(entry) = entry else { continue };
        let path = entry.path();
        if entry.file_type().is_file() {
            continue;
        }

        if path.ends_with(".git") || path.ends_with(".terraform") || is_working_copy(path) {
            entries.exclude(&entry);
        } else if is_match(path) {
            return Some(path.to_owned());
        }
    }

    None
}

/// A URL without a query, as Go's `url.URL.String` spells it. That keeps the escapes of a path,
/// unless Terragrunt has cut a subdirectory off it; so there are two spellings.
fn canonical_urls(url: &str) -> Vec<String> {
    let Some((scheme, rest)) = url.split_once("://") else { return vec![url.to_owned()] };
    let (authority, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
    let (login, host) = authority.split_at(authority.rfind('@').unwrap_or(0));

    let escape = |text: &[u8], allowed: &[u8]| -> String {
        let escape_byte = |&byte: &u8| {
            if byte.is_ascii_alphanumeric() || allowed.contains(&byte) {
                char::from(byte).to_string()
            } else {
                format!("%{byte:02X}")
            }
        };
        text.iter().map(escape_byte).collect()
    };
    let respell = |text: &str, allowed| escape(&unescape(text).unwrap_or_default(), allowed);

    let login: Vec<_> = login.splitn(2, ':').map(|part| respell(part, b"-._~$&+,;=")).collect();
    let start = format!("{}://{}{host}", scheme.to_ascii_lowercase(), login.join(":"));

    let paths =
        [escape(path.as_bytes(), b"%-._~$&+,;=:@/!'()*[]#"), respell(path, b"-._~$&+,;=:@/")];
    paths.iter().map(|path| format!("{start}{path}")).collect()
}

/// The name of the directory with the downloads of the unit at the absolute path `unit`.
pub(crate) fn path_hash(unit: &Path) -> String {
    hash(unit.as_os_str().as_encoded_bytes())
}

/// Hashes a path or URL as Terragrunt does for the names of its download directories.
fn hash(bytes: &[u8]) -> String {
    URL_SAFE_NO_PAD.encode(Sha1::digest(bytes))
}

fn is_hash(text: &[u8]) -> bool {
    URL_SAFE_NO_PAD.decode(text).is_ok_and(|bytes| bytes.len() == Sha1::output_size())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn url_is_escaped_as_by_terragrunt() {
        for (url, expected) in [
            ("tfr:///a/b/c", "tfr:///a/b/c"),
            ("git::https://host/a%20b/c", "git::https://host/a%20b/c"),
            ("git::https://host/a b/ü", "git::https://host/a%20b/%C3%BC"),
            ("https://me@corp:a!@host:8443/a@1.zip", "https://me%40corp:a%21@host:8443/a@1.zip"),
            ("git::https://host/a%7eb/m(1).git", "git::https://host/a~b/m%281%29.git"),
            ("HTTPS://me:a%2f@host/a.zip", "https://me:a%2F@host/a.zip"),
        ] {
            assert!(canonical_urls(url).iter().any(|url| url == expected), "{url}");
        }
    }
}
