//! Makes an archive of an unpacked provider, with the `h1:` hash of its directory.
//!
//! Every transfer packs it again, and a receipt knows it by its digest. So the archive has no
//! dates, and no compression, whose output may change with the compressor's version.

use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::path::Path;

use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, DateTime, System, ZIP64_BYTES_THR, ZipWriter};

use provender_foundation::archive::is_plugin_name;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs::{DiskError, TempDir, WalkLimits, is_executable, open_file, walk};
use provender_foundation::task::{run_blocking, run_cpu_bound};

use crate::Mirror;
use crate::adopt::{Layout, UnindexedPackage, unread_file};
use crate::backend::{LocalCopy, MAX_PACKAGE_LEN};

impl Mirror {
    /// The archive of a package on this machine's disk. An unpacked one is packed in `temp_dir`.
    ///
    /// Fails if the package has a symlink, or cannot be read or packed.
    pub(super) async fn fetch_unindexed(
        &self,
        package: &UnindexedPackage,
        temp_dir: &Path,
    ) -> Result<LocalCopy, Diagnostic> {
        let UnindexedPackage { id, layout, path, files, link } = package;
        if let Some(link) = link {
            return Err(link_error(&self.backend().display_path(link)));
        }
        if *layout == Layout::Packed {
            return self.backend().fetch(&unread_file(id, path.clone(), package.size())).await;
        }

        self.check_packable(package).await?;

        let mut copies = Vec::new();
        for (name, (file, size)) in package.names().zip(files) {
            let copy = self.backend().fetch(&unread_file(id, file.clone(), *size)).await?;
            copies.push((name.to_owned(), copy));
        }

        let ty = id.addr.ty().to_owned();
        let temp_dir = temp_dir.to_owned();
        run_cpu_bound(move || {
            let dir = TempDir::create_scratch_in(&temp_dir)?;
            let archive = dir.path().unchecked().join("package.zip");
            write_archive(&archive, &copies, &ty)?;
            Ok(LocalCopy::from_copy(archive, dir))
        })
        .await
    }

    async fn check_packable(&self, package: &UnindexedPackage) -> Result<(), Diagnostic> {
        if package.size() > MAX_PACKAGE_LEN {
            return Err(self.invalid_package(package, "it is too large"));
        }

        // Count the files on disk, because a listing skips names that are invalid in a mirror.
        // Packing without such a file would change the `h1:` hash.
        let Some(root) = self.backend().local_dir() else { return Ok(()) };
        let dir = root.join(&package.path);
        if run_blocking(move || count_files(&dir)).await? != package.files.len() {
            return Err(self.invalid_package(package, "one of its files has an invalid name"));
        }

        Ok(())
    }

    pub(super) fn invalid_package(&self, package: &UnindexedPackage, reason: &str) -> Diagnostic {
        let path = self.backend().display_path(&package.path);
        ErrorKind::Verification
            .error(format!("`{path}` is not a valid package: {reason}"))
            .hint("correct it, or move it out of the mirror")
    }
}

pub(super) fn link_error(path: &str) -> Diagnostic {
    ErrorKind::Difference
        .error(format!("`{path}` is a symlink or a special file"))
        .hint("replace it with a copy of its target, or move it out of the mirror")
}

fn count_files(dir: &Path) -> Result<usize, DiskError> {
    let entries = walk(dir, WalkLimits::default());
    entries.map(|entry| Ok(usize::from(!entry?.file_type().is_dir()))).sum()
}

/// Writes `files` to a reproducible zip archive at `path`. The archive has no entries for
/// directories, which would change the hash (facts/providers 4.6). Blocks the thread.
fn write_archive(path: &Path, files: &[(String, LocalCopy)], ty: &str) -> Result<(), DiskError> {
    let write_error = |error: io::Error| DiskError::wrap("write", path)(error);
    let mut archive = ZipWriter::new(BufWriter::new(File::create_new(path).map_err(write_error)?));

    for (name, copy) in files {
        let mut content = open_file(copy).map_err(DiskError::wrap("read", copy))?;

        // Always make the plugin executable, because files from a bucket have no permissions.
        let mode = if is_plugin_name(name, ty) || is_executable(copy)? { 0o755 } else { 0o644 };
        let options = SimpleFileOptions::default()
            .compression_method(CompressionMethod::Stored)
            .last_modified_time(DateTime::default())
            .system(System::Unix)
            .unix_permissions(mode)
            .large_file(content.limit() >= ZIP64_BYTES_THR);

        archive.start_file(name, options).map_err(|error| write_error(error.into()))?;
        io::copy(&mut content, &mut archive).map_err(write_error)?;
    }

    let mut file = archive.finish().map_err(|error| write_error(error.into()))?;
    file.flush().map_err(write_error)
}
