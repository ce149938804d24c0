//! Module packages on the local disk: a directory, which `terraform` and `tofu` link to, or an
//! archive (facts/modules 4.4).

use std::io;
use std::path::PathBuf;

use provender_foundation::address::{ModuleSource, Tool, query_pairs, split_query};
use provender_foundation::archive::{
    ChecksumSource, ModuleArchiveError, ModuleChecksum, ModuleFormat, ModuleLimits, UrlFormat,
    unpack_module,
};
use provender_foundation::diagnostic::ErrorKind;
use provender_foundation::fs::{self, ConfinedPath, DiskError};
use provender_foundation::hash::Sha256Digest;
use provender_protocols::git::source_errors;

use crate::module::download::error::ModuleDownloadError;
use crate::module::download::http::verify_checksum;

#[derive(Debug)]
pub(super) enum LocalModule {
    Directory(PathBuf),
    Archive(ArchiveFile),
}

/// An archive on disk with its expected checksum.
#[derive(Debug)]
pub(super) struct ArchiveFile {
    path: PathBuf,
    format: ModuleFormat,
    checksum: Option<ModuleChecksum>,
}

/// The local directory that a module source refers to, if any.
pub(crate) fn local_directory(source: &str, tool: Tool) -> Option<PathBuf> {
    let Ok(ModuleSource::Remote(module)) = ModuleSource::parse(source, tool) else {
        return None;
    };

    if !module.is_local_path() {
        return None;
    }

    match resolve_file_url(module.url(), tool) {
        Ok(LocalModule::Directory(dir)) => Some(dir),
        Ok(LocalModule::Archive(_)) | Err(_) => None,
    }
}

/// Finds the target of a `file:` URL.
pub(super) fn resolve_file_url(url: &str, tool: Tool) -> Result<LocalModule, ModuleDownloadError> {
    let (address, query) = split_query(url);
    let path = address.split_once("://").map_or(address, |(_, path)| path);
    let pairs = query_pairs(query).unwrap_or_default();
    let value =
        |key: &str| pairs.iter().find(|(name, _)| name == key).map(|(_, value)| value.as_str());

    let url_format = UrlFormat::detect(path, value("archive"), tool);
    let checksum = match value("checksum") {
        None => None,
        Some(text) => match ChecksumSource::parse(text)? {
            ChecksumSource::Digest(checksum) => Some(checksum),
            ChecksumSource::File(_) => {
                let error = "the checksum of a local archive must be given directly, not as a file";
                return Err(ErrorKind::Local.error(error).into());
            }
        },
    };

    let path = PathBuf::from(path);
    if !path.is_absolute() {
        return Err(ModuleDownloadError::no_local(&path));
    }

    match url_format {
        UrlFormat::Archive(format) if path.is_file() => {
            let path = fs::real_path(&path).map_err(DiskError::wrap("read", &path))?;
            Ok(LocalModule::Archive(ArchiveFile { path, format, checksum }))
        }
        UrlFormat::SingleFile => Err(ModuleDownloadError::single_file()),
        UrlFormat::None if checksum.is_some() => Err(source_errors::checksum_of_directory().into()),
        UrlFormat::None if path.is_dir() => Ok(LocalModule::Directory(path)),
        UrlFormat::Archive(_) | UrlFormat::None => Err(ModuleDownloadError::no_local(&path)),
    }
}

/// Unpacks a local archive and returns its SHA-256. A source can name any file, so errors never
/// quote its content, and the checksum is only compared once the file has unpacked as an archive.
pub(super) fn unpack(
    archive: &ArchiveFile,
    dest: &ConfinedPath,
    limits: ModuleLimits,
) -> Result<Sha256Digest, ModuleDownloadError> {
    let mut unpacked = unpack_module(&archive.path, archive.format, dest, limits).map(drop);
    if let Err(ModuleArchiveError::Corrupt { source, .. }) = &mut unpacked {
        *source = io::ErrorKind::InvalidData.into();
    }
    unpacked?;

    verify_checksum(&archive.path, archive.checksum.as_ref())?;
    Ok(fs::sha256_file(&archive.path)?)
}
