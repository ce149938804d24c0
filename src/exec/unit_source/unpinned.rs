//! The files of removed `generate` blocks, in a download that no package is compared with. They are set
//! aside only if a fresh checkout is certain to lack them.

use std::path::{Path, PathBuf};

use provender_configuration::lockfile::LOCK_FILE_NAME;
use provender_configuration::{DownloadedSource, UnitSource, UnresolvedCall};
use provender_foundation::diagnostic::{Diagnostic, with_causes};
use provender_foundation::fs;
use provender_foundation::hash::Sha256Digest;
use provender_packages::context::RunContext;
use provender_packages::module::read_current_module;
use provender_packages::report::format_names;

use crate::denied::resolver_for;
use crate::tool_call::ShimCheck;
use crate::unit_source::generated::{Doubt, GeneratedFiles};
use crate::unit_source::repair::{report_leftovers, set_aside};
use crate::working_dir::LoadedUnit;

/// The download of a source that is neither locked nor pinned.
pub(super) struct UnpinnedDownload<'u> {
    pub(super) context: &'u RunContext<'u>,
    pub(super) unit: &'u LoadedUnit,
    /// Stands for a remote source.
    pub(super) call: Option<&'u UnresolvedCall>,
    pub(super) downloaded: &'u DownloadedSource,
    pub(super) module_dir: &'u Path,
    pub(super) generated: &'u GeneratedFiles<'u>,
    pub(super) mode: ShimCheck,
}

/// What a fresh download has in the place of a file, apart from what hooks write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Original {
    /// What this download has: the same file, or none.
    Same,
    /// No file, although this download has one.
    Missing,
    /// Another file, or we cannot tell.
    Other,
}

impl UnpinnedDownload<'_> {
    /// Sets aside the files of removed blocks. `is_after_hook` is whether a hook may have written them.
    ///
    /// Fails, and changes nothing, unless that is certain to give the download of a fresh checkout.
    pub(super) async fn set_aside_generated(&self, is_after_hook: bool) -> Result<(), Diagnostic> {
        // As for any other part that cannot be read, no block counts as removed without the source.
        let names: Vec<_> = self.generated.removed().collect();
        if names.is_empty() || matches!(self.unit.source(), Some(UnitSource::Unknown) | None) {
            return Ok(());
        }

        let originals = self.find_originals(&names).await;
        let pairs = names.into_iter().zip(originals.iter().copied());
        let left: Vec<_> = pairs
            .filter(|(_, original)| *original != Original::Same)
            .map(|(name, _)| name)
            .collect();

        if !left.is_empty() {
            if is_after_hook || originals.contains(&Original::Other) {
                let doubt = if is_after_hook { Doubt::Hook } else { Doubt::Original };
                return Err(self.generated.stop(&left, doubt, Vec::new()));
            }

            let files = left.iter().map(|name| (*name, None)).collect();
            let backup = set_aside(&self.downloaded.dir, self.module_dir, files)?;
            report_leftovers(self.context, &backup, &format_names(left), false)?;
        }
        Ok(self.generated.forget_removed()?)
    }

    /// The original of each of the files `names`. A source that cannot be read may have any.
    async fn find_originals(&self, names: &[&str]) -> Vec<Original> {
        let in_source = |source: Option<&Path>| -> Vec<_> {
            names.iter().map(|name| self.find_original(name, source)).collect()
        };

        let call = match (self.unit.source(), self.call) {
            (Some(UnitSource::None), _) => return in_source(Some(&self.unit.root.dir)),
            (Some(UnitSource::Local { package, subdir }), _) => {
                return in_source(Some(&package.join(subdir)));
            }
            (_, None) => return in_source(None),
            (_, Some(call)) => call,
        };

        let read = async {
            let resolver = resolver_for(self.context, self.mode == ShimCheck::Full)?;
            let in_download = |source: &Path| {
                let is_downloaded = names.iter().all(|name| self.has_files_beside(name, source));
                in_source(is_downloaded.then_some(source))
            };
            Ok(read_current_module(self.context, &resolver, call, in_download).await?)
        };
        Box::pin(read).await.unwrap_or_else(|error: Diagnostic| {
            tracing::info!("cannot read the unit's source: {}", with_causes(&error));
            in_source(None)
        })
    }

    /// `source` is the module's directory in the unit's source, if that is known. Blocks the thread.
    fn find_original(&self, name: &str, source: Option<&Path>) -> Original {
        let path = self.downloaded.dir.join(name);
        let own = self.in_unit(&path).filter(|own| own.symlink_metadata().is_ok());
        let is_copied = own.is_some() || self.unit.has_local_source();
        let Some(original) = own.or_else(|| Some(self.in_source(&path, source?))) else {
            return Original::Other;
        };

        // Terragrunt does not copy all files of a directory.
        let may_be_left_out = is_copied
            && (self.unit.download.excludes_files
                || name.split('/').any(|part| part.starts_with('.')));

        match (original.try_exists(), digest(&path)) {
            (Ok(false), None) => Original::Same,
            (Ok(false), Some(_)) => Original::Missing,
            (Ok(true), Some(own)) if !may_be_left_out && digest(&original) == Some(own) => {
                Original::Same
            }
            (Ok(true) | Err(_), _) => Original::Other,
        }
    }

    /// Whether the download has the files that `source` has beside the file `name`. Otherwise the source
    /// has changed since, and says nothing about what the block has replaced. Blocks the thread.
    fn has_files_beside(&self, name: &str, source: &Path) -> bool {
        let dir = fs::normalize_path(&self.downloaded.dir.join(name).join(".."));
        let source_dir = self.in_source(&dir, source);
        let Ok(files) = fs::file_names(&source_dir) else { return !source_dir.exists() };

        files.iter().all(|file| {
            let path = dir.join(file);
            let name = fs::to_slash_string(&fs::relative_path(&self.downloaded.dir, &path));
            let is_replaced = file == LOCK_FILE_NAME
                || self.generated.contains(&name)
                || self.in_unit(&path).is_some_and(|own| own.exists());
            is_replaced || digest(&source_dir.join(file)) == digest(&path)
        })
    }

    /// The path in the unit that Terragrunt copies to `path`.
    fn in_unit(&self, path: &Path) -> Option<PathBuf> {
        Some(self.unit.root.dir.join(path.strip_prefix(self.module_dir).ok()?))
    }

    /// The same for the source, whose module is in `source`.
    fn in_source(&self, path: &Path, source: &Path) -> PathBuf {
        fs::normalize_path(&source.join(fs::relative_path(self.module_dir, path)))
    }
}

/// `None` if `path` is no readable file.
fn digest(path: &Path) -> Option<Sha256Digest> {
    fs::sha256_file(&fs::real_path(path).ok()?).ok()
}
