//! Packing a module's directory as a flat zip archive (facts/modules 6.4). It contains only regular
//! files, so that every tool unpacks it the same way, and the same files and modes give the
//! same bytes.
//!
//! The directory may be an untrusted repository. Threats and mitigations:
//! - *A link to a local file outside*: links are followed only if they never leave the directory;
//!   others become placeholder files that name their target, and are reported.
//! - *Links that form cycles or expand without end*: a directory is not entered from within
//!   itself, and entries and bytes are limited.
//! - *Names that would change when they are unpacked* (not UTF-8, backslashes, line feeds):
//!   refused.
//! - *A file that hides from the hash under a name like `.git`*: only `.git` itself is left out,
//!   and other names for it are refused.

use std::collections::BTreeMap;
use std::io::{self, Seek, Write};
use std::path::{Component, Path, PathBuf};

use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, DateTime, System, ZIP64_BYTES_THR, ZipWriter};

use crate::address::contains_git_dir;
use crate::archive::module::files::{FileFilter, GIT_DIR_NAME, ModuleLimits};
use crate::diagnostic::{Diagnostic, ErrorKind};
use crate::fs::{ConfinedPath, DiskError, SafePath, open_file, permission_bits};

/// The start of the placeholder text that replaces a symlink that is not followed. It is part of
/// locked hashes, and keeps a link from having the hash of an ordinary file whose text is the
/// link's target (promise 4).
const PLACEHOLDER_PREFIX: &str = "provender: unresolved symbolic link to ";

/// The permission bits that an archive states for its files. It never has special bits.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PackedModes {
    /// 755 if the owner may execute a file, and otherwise 644. These do not depend on a umask.
    Normalized,
    /// The bits on disk, for files that were unpacked from an archive. Windows has none, and
    /// normalizes them.
    Original,
}

/// Packs the files below `dir` into `out`. Returns the names of links that could not be
/// followed. Blocks the thread.
///
/// Fails if the module has no files, or [`PackedFiles::select`] or [`PackedFiles::write`] fails.
pub fn pack_module(
    dir: &Path,
    out: impl Write,
    limits: ModuleLimits,
    modes: PackedModes,
) -> Result<Vec<String>, Diagnostic> {
    let files = PackedFiles::select(dir, limits, None)?;
    if files.0.is_empty() {
        return Err(ErrorKind::Verification.error("the module has no files"));
    }

    files.write(out, modes)?;
    Ok(files.unresolved_links())
}

/// The files of an archive, by their names with `/`.
pub struct PackedFiles(pub(super) BTreeMap<String, PackedFile>);

impl PackedFiles {
    /// The files below `dir` that `filter` accepts. Links to other files are not followed. Blocks
    /// the thread.
    ///
    /// Fails if the tree cannot be read, exceeds `limits`, or has a name that is not allowed in an
    /// archive.
    pub fn select(
        dir: &Path,
        limits: ModuleLimits,
        filter: Option<FileFilter<'_>>,
    ) -> Result<Self, Diagnostic> {
        let mut collector = FileCollector::new(dir, limits, filter)?;
        collector.collect_dir(dir, "")?;
        Ok(Self(collector.files))
    }

    /// The files below `dir`, a directory in `package`. Links may lead to the rest of the package.
    /// Blocks the thread.
    ///
    /// Fails if `dir` is outside the package, or [`Self::select`] would fail for its files.
    pub fn select_subdir(
        package: &Path,
        dir: &Path,
        limits: ModuleLimits,
    ) -> Result<Self, Diagnostic> {
        let mut collector = FileCollector::new(package, limits, None)?;
        let dir = canonicalize(dir)?;
        if !dir.starts_with(&collector.root) {
            return Err(ErrorKind::Verification.error("the directory is outside the package"));
        }

        for ancestor in dir.ancestors().take_while(|path| *path != collector.root.as_path()) {
            collector.ancestors.insert(0, ancestor.to_owned());
        }
        collector.collect_dir(&dir, "")?;
        Ok(Self(collector.files))
    }

    /// The paths in the archive, sorted, with `/` as the separator.
    pub fn names(&self) -> Vec<String> {
        self.0.keys().cloned().collect()
    }

    /// The names of the links that could not be followed.
    pub fn unresolved_links(&self) -> Vec<String> {
        let links = self.0.iter().filter(|(_, file)| matches!(file, PackedFile::Placeholder(_)));
        links.map(|(name, _)| name.clone()).collect()
    }

    /// Creates the directory `dest`, and copies the files into it. Blocks the thread.
    pub fn copy_to(&self, dest: &ConfinedPath) -> Result<(), DiskError> {
        crate::fs::create_dir_all(dest)?;
        let dest = dest.checked()?;

        for (name, file) in &self.0 {
            let path = dest.join(name);
            let dir = path.parent().unwrap_or(dest);
            std::fs::create_dir_all(dir).map_err(DiskError::wrap("create the directory", dir))?;

            let written = match file {
                PackedFile::Content(source) => std::fs::copy(source, &path).map(drop),
                PackedFile::Placeholder(text) => std::fs::write(&path, text),
            };
            written.map_err(DiskError::wrap("write", &path))?;
        }

        Ok(())
    }

    /// Writes the files to `out` as a zip archive with fixed timestamps. Blocks the thread.
    ///
    /// Fails if a file cannot be read, or `out` cannot be written.
    pub fn write(&self, out: impl Write, modes: PackedModes) -> Result<(), Diagnostic> {
        let mut out = DeferredErrorWriter { writer: io::BufWriter::new(out), result: Ok(()) };
        let mut archive = ZipWriter::new_stream(&mut out);

        for (name, file) in &self.0 {
            match file {
                PackedFile::Content(path) => add_file(&mut archive, name, path, modes)?,
                PackedFile::Placeholder(text) => {
                    archive.start_file(name, file_options(0o644)).map_err(write_error)?;
                    archive.write_all(text.as_bytes()).map_err(write_error)?;
                }
            }
        }

        archive.finish().map_err(write_error)?;
        out.result.and_then(|()| out.writer.flush()).map_err(write_error)
    }
}

/// The content of one file in the archive.
pub(super) enum PackedFile {
    /// The content of this file, to which links inside the package may lead.
    Content(PathBuf),
    /// The text that replaces a link that leaves the package, is broken, or forms a cycle.
    Placeholder(String),
}

/// A fixed date (1980-01-01) and system keep the archive reproducible.
fn file_options(mode: u32) -> SimpleFileOptions {
    SimpleFileOptions::default()
        .compression_method(CompressionMethod::Deflated)
        .last_modified_time(DateTime::default())
        .system(System::Unix)
        .unix_permissions(mode)
}

fn add_file<W: Write + Seek>(
    archive: &mut ZipWriter<W>,
    name: &str,
    path: &Path,
    modes: PackedModes,
) -> Result<(), Diagnostic> {
    let mut file = open_file(path).map_err(DiskError::wrap("open", path))?;
    let metadata = file.get_ref().metadata().map_err(DiskError::wrap("read", path))?;

    let normalized = if crate::fs::is_owner_executable(file.get_ref()) { 0o755 } else { 0o644 };
    let mode = match modes {
        PackedModes::Normalized => normalized,
        PackedModes::Original => permission_bits(&metadata).unwrap_or(normalized),
    };

    // Deflate can make a file larger.
    let options = file_options(mode).large_file(metadata.len() > ZIP64_BYTES_THR / 2);
    archive.start_file(name, options).map_err(write_error)?;
    io::copy(&mut file, archive).map_err(write_error)?;
    Ok(())
}

fn write_error(error: impl Into<io::Error>) -> Diagnostic {
    let cause = error.into();
    let error = ErrorKind::Local.error("cannot write the archive of the module");
    error.caused_by(&cause).with_hints(crate::fs::io_error_hint(&cause))
}

/// Keeps the first write error for later and discards the rest of the output, because a
/// [`ZipWriter`] that cannot write prints to standard error when it is dropped.
struct DeferredErrorWriter<W> {
    writer: W,
    result: io::Result<()>,
}

impl<W: Write> Write for DeferredErrorWriter<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.result.is_ok() {
            self.result = self.writer.write_all(bytes);
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Collects the files of a module.
struct FileCollector<'f> {
    filter: Option<FileFilter<'f>>,
    root: PathBuf,
    limits: ModuleLimits,
    bytes: u64,
    /// The number of visited entries. An entry counts again for each link that leads to it.
    entries: usize,
    /// The collected files, by their `/`-separated names in the archive.
    files: BTreeMap<String, PackedFile>,
    /// The directories from below `root` down to the current directory, with links resolved.
    ancestors: Vec<PathBuf>,
}

impl<'f> FileCollector<'f> {
    fn new(
        dir: &Path,
        limits: ModuleLimits,
        filter: Option<FileFilter<'f>>,
    ) -> Result<Self, Diagnostic> {
        Ok(Self {
            filter,
            root: canonicalize(dir)?,
            limits,
            bytes: 0,
            entries: 0,
            files: BTreeMap::new(),
            ancestors: Vec::new(),
        })
    }

    /// Collects the files below `dir`, which is the module's root or the link named `prefix`.
    fn collect_dir(&mut self, dir: &Path, prefix: &str) -> Result<(), Diagnostic> {
        let base_depth = self.ancestors.len();
        let mut entries = crate::fs::walk(dir, crate::fs::WalkLimits::default());
        while let Some(entry) = entries.next().transpose()? {
            // The walk does not report when it leaves a directory, so go by the depth of the entry.
            self.ancestors.truncate(base_depth + entry.depth() - 1);
            let real = self.ancestors.last().unwrap_or(&self.root).join(entry.file_name());
            if !self.is_selected(&real, entry.file_type().is_dir()) {
                entries.exclude(&entry);
                continue;
            }

            validate_name(&entry.file_name().to_string_lossy(), entry.path())?;
            let name = format!("{prefix}{}", crate::fs::to_slash_string(entry.relative_path()));
            if entry.file_name() == GIT_DIR_NAME || !self.collect_entry(entry.path(), &name)? {
                entries.exclude(&entry);
            } else if entry.file_type().is_symlink() {
                // The walk follows no links, so a linked directory needs a walk of its own.
                self.collect_dir(entry.path(), &format!("{name}/"))?;
            }
        }

        Ok(())
    }

    /// Returns whether `path` leads to a directory that has to be entered.
    fn collect_entry(&mut self, path: &Path, name: &str) -> Result<bool, Diagnostic> {
        let link_metadata = path.symlink_metadata().map_err(DiskError::wrap("read", path))?;

        // Directories and links count too. A few links to directories can otherwise expand to an
        // exponential number of entries without adding a byte (promise 8).
        self.entries += 1;
        if self.entries > self.limits.entries {
            let message = format!("the module has more than {} files", self.limits.entries);
            return Err(ErrorKind::Verification.error(message));
        }

        if link_metadata.is_symlink() && !self.may_follow(path) {
            return self.collect_link_target(path, name);
        }

        let metadata = path.metadata().map_err(DiskError::wrap("read", path))?;
        if metadata.is_dir() {
            let real = canonicalize(path)?;

            // A link to the root or to a directory above the link would form a cycle.
            if !link_metadata.is_symlink() || real != self.root && !self.ancestors.contains(&real) {
                self.ancestors.push(real);
                return Ok(true);
            }
        }

        // A directory that gets here is behind such a cyclic link, which becomes a placeholder.
        if !metadata.is_file() {
            return self.collect_link_target(path, name);
        }

        self.bytes = self.bytes.saturating_add(metadata.len());
        if self.bytes > self.limits.bytes {
            let message = format!("the module has more than {} bytes", self.limits.bytes);
            return Err(ErrorKind::Verification.error(message));
        }

        self.files.insert(name.to_owned(), PackedFile::Content(path.to_owned()));
        Ok(false)
    }

    fn is_selected(&self, real: &Path, is_dir: bool) -> bool {
        let Some(filter) = self.filter else { return true };
        real.strip_prefix(&self.root).is_ok_and(|relative| filter(relative, is_dir))
    }

    fn may_follow(&self, link: &Path) -> bool {
        // `exists` rules out a loop of links.
        link.exists()
            && self.resolve_link(link).is_some_and(|real| self.is_selected(&real, real.is_dir()))
    }

    /// The real path of a link's target, unless any step leaves the package. A link that leaves and
    /// comes back would lead elsewhere once the package is moved, to content that the locked hash
    /// does not cover (promise 4).
    fn resolve_link(&self, link: &Path) -> Option<PathBuf> {
        let mut real = crate::fs::canonicalize(link.parent()?).ok()?;
        for component in link.read_link().ok()?.components() {
            match component {
                Component::Prefix(_) | Component::RootDir => return None,
                Component::CurDir => {}
                Component::ParentDir => real = real.parent()?.to_owned(),
                Component::Normal(name) => real.push(name),
            }

            if !real.starts_with(&self.root) || self.is_in_git_dir(&real) {
                return None;
            }
            if real.is_symlink() {
                real = self.resolve_link(&real)?;
            }
        }

        Some(real)
    }

    /// Adds a placeholder for the link at `path`. Fails for anything but a link, such as a pipe.
    fn collect_link_target(&mut self, path: &Path, name: &str) -> Result<bool, Diagnostic> {
        let target = path.read_link().map_err(DiskError::wrap("read", path))?;
        let target = target.as_os_str().as_encoded_bytes().escape_ascii();
        let text = format!("{PLACEHOLDER_PREFIX}{target}\n");

        self.files.insert(name.to_owned(), PackedFile::Placeholder(text));
        Ok(false)
    }

    /// Whether a file belongs to git. Such files are left out, since they differ between equal
    /// clones; links may point to them.
    fn is_in_git_dir(&self, real: &Path) -> bool {
        contains_git_dir(&real.strip_prefix(&self.root).unwrap_or(real).to_string_lossy())
    }
}

fn canonicalize(dir: &Path) -> Result<PathBuf, DiskError> {
    crate::fs::canonicalize(dir).map_err(DiskError::wrap("read", dir))
}

/// Fails if a download would refuse a file with this `name`, the last part of `path`.
fn validate_name(name: &str, path: &Path) -> Result<(), Diagnostic> {
    let is_utf8 = path.file_name().and_then(|name| name.to_str()) == Some(name);

    // The zip writer takes only UTF-8, and Windows reads a backslash as a separator.
    let problem =
        if !is_utf8 || name.contains('\\') || SafePath::from_entry(name.as_bytes()).is_err() {
            "is not allowed in an archive"
        } else if name != GIT_DIR_NAME && contains_git_dir(name) {
            // Such a file cannot be skipped like `.git`, because the tools may read it (promise 4).
            "is another name for `.git` on some systems"
        } else {
            return Ok(());
        };

    let name = name.escape_debug();
    let message = format!("the module has a file `{name}`, whose name {problem}");
    Err(ErrorKind::Verification.error(message))
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use super::*;
    use crate::archive::module::format::ModuleFormat;
    use crate::archive::module::unpack::unpack_module;
    use std::fs;
    use std::os::unix::fs::{PermissionsExt, symlink};

    fn pack_normalized(
        dir: &Path,
        out: impl Write,
        limits: ModuleLimits,
    ) -> Result<Vec<String>, Diagnostic> {
        pack_module(dir, out, limits, PackedModes::Normalized)
    }

    fn pack_dir(dir: &Path) -> (tempfile::NamedTempFile, Vec<String>) {
        let out = tempfile::NamedTempFile::new().unwrap();
        let skipped = pack_normalized(dir, out.as_file(), ModuleLimits::default()).unwrap();
        (out, skipped)
    }

    fn unpack_zip(archive: &Path) -> tempfile::TempDir {
        let dir = tempfile::tempdir().unwrap();
        let limits = ModuleLimits::default();
        unpack_module(archive, ModuleFormat::Zip, &ConfinedPath::new(dir.path()), limits).unwrap();
        dir
    }

    fn module() -> tempfile::TempDir {
        let root = tempfile::tempdir().unwrap();
        let dir = root.path();
        fs::create_dir_all(dir.join("modules/x")).unwrap();
        fs::create_dir_all(dir.join(".git/objects")).unwrap();
        fs::write(dir.join(".git/config"), "secret").unwrap();
        fs::write(dir.join("main.tf"), "# main").unwrap();
        fs::write(dir.join("modules/x/run.sh"), "#!/bin/sh\n".repeat(100)).unwrap();
        let mode = fs::Permissions::from_mode(0o700);
        fs::set_permissions(dir.join("modules/x/run.sh"), mode).unwrap();
        root
    }

    #[test]
    fn the_same_files_make_the_same_archive() {
        let first = module();
        let second = module();
        let mode = fs::Permissions::from_mode(0o600);
        fs::set_permissions(second.path().join("main.tf"), mode).unwrap();
        let bytes = |dir: &Path| fs::read(pack_dir(dir).0.path()).unwrap();

        assert_eq!(bytes(first.path()), bytes(second.path()));

        fs::write(second.path().join("main.tf"), "# other").unwrap();
        assert_ne!(bytes(first.path()), bytes(second.path()));
    }

    #[test]
    fn failed_write_is_reported() {
        let result = pack_normalized(module().path(), &mut [0; 10][..], ModuleLimits::default());
        assert!(result.unwrap_err().to_string().contains("cannot write"));
    }

    #[test]
    fn files_round_trip_with_normalized_modes_and_without_dot_git() {
        let (archive, skipped) = pack_dir(module().path());
        assert!(skipped.is_empty());

        let dir = unpack_zip(archive.path());
        assert!(!dir.path().join(".git").exists());
        assert_eq!(fs::read(dir.path().join("main.tf")).unwrap(), b"# main");

        let mode =
            |name: &str| dir.path().join(name).metadata().unwrap().permissions().mode() & 0o777;
        assert_eq!(mode("main.tf"), 0o644);
        assert_eq!(mode("modules/x/run.sh"), 0o755);
    }

    #[test]
    fn links_become_files_with_their_content_or_else_placeholders() {
        let root = module();
        let dir = root.path();
        symlink("main.tf", dir.join("same.tf")).unwrap();
        symlink("modules", dir.join("also")).unwrap();
        symlink("/etc/passwd", dir.join("evil")).unwrap();
        symlink("../..", dir.join("modules/up")).unwrap();
        symlink(".git/config", dir.join("config")).unwrap();
        symlink("nowhere", dir.join("broken")).unwrap();
        symlink("..", dir.join("modules/circle")).unwrap();

        let (archive, mut skipped) = pack_dir(dir);
        skipped.sort();
        assert_eq!(
            skipped,
            ["also/circle", "also/up", "broken", "config", "evil", "modules/circle", "modules/up",]
        );

        let out = unpack_zip(archive.path());
        assert_eq!(fs::read(out.path().join("same.tf")).unwrap(), b"# main");
        assert!(out.path().join("also/x/run.sh").is_file());
        let placeholder = fs::read_to_string(out.path().join("evil")).unwrap();
        assert_eq!(placeholder, "provender: unresolved symbolic link to /etc/passwd\n");

        let hash = |dir| crate::archive::hash_module(dir).unwrap();
        assert_eq!(hash(out.path()), hash(dir));
    }

    #[test]
    fn symlink_expansion_is_limited() {
        let root = module();
        for number in 0..40 {
            let dir = root.path().join(format!("d{number}"));
            fs::create_dir(&dir).unwrap();
            for name in ["a", "b"] {
                symlink(format!("../d{}", number + 1), dir.join(name)).unwrap();
            }
        }

        let limits = ModuleLimits { entries: 1000, ..ModuleLimits::default() };
        let result = pack_normalized(root.path(), io::sink(), limits);
        assert!(result.unwrap_err().to_string().contains("more than"));
    }

    #[test]
    fn refuses_oversized_or_empty_modules_and_invalid_names() {
        let root = module();
        let pack = |limits| {
            let out = tempfile::tempfile().unwrap();
            pack_normalized(root.path(), &out, limits)
        };
        let limits = |bytes, entries| ModuleLimits { bytes, entries };

        assert!(pack(limits(10, 10)).unwrap_err().to_string().contains("more than 10 bytes"));
        assert!(pack(limits(1 << 20, 1)).unwrap_err().to_string().contains("more than 1 files"));

        fs::write(root.path().join("a\nb"), "").unwrap();
        assert!(pack(ModuleLimits::default()).unwrap_err().to_string().contains("not allowed"));

        let empty = tempfile::tempdir().unwrap();
        let out = tempfile::tempfile().unwrap();
        let result = pack_normalized(empty.path(), &out, ModuleLimits::default());
        assert!(result.unwrap_err().to_string().contains("no files"));
    }

    #[test]
    fn subdirectory_outside_the_package_is_refused() {
        let root = module();
        let package = root.path().join("modules");
        fs::create_dir(root.path().join("modules-private")).unwrap();
        symlink("../modules-private", package.join("link")).unwrap();
        let select = |dir: &str| {
            PackedFiles::select_subdir(&package, &package.join(dir), ModuleLimits::default())
                .map(|files| files.names())
        };

        assert_eq!(select("x").unwrap(), ["run.sh"]);
        for dir in ["..", "../modules-private", "link"] {
            let error = select(dir).unwrap_err();
            assert_eq!(error.to_string(), "the directory is outside the package", "{dir}");
        }
    }
}
