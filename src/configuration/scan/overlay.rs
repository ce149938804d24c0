//! The files that Terragrunt puts on top of a unit's source before it runs the tool.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use provender_foundation::fs::ReadRoot;

use crate::scan::file_set::{ConfigFile, NamedPath, regular_files};
use crate::scan::generated_text::GeneratedText;
use crate::scan::problem::ConfigProblem;
use crate::scan::source_file::SourceFile;
use crate::scan::syntax::Content;
use crate::terragrunt::{IfExists, Unit};

/// A unit's own files and its generated files. They replace the source's files of the same name.
#[derive(Debug)]
pub(crate) struct UnitOverlay<'o> {
    unit_dir: &'o Path,
    read_root: &'o ReadRoot,
    files: BTreeMap<PathBuf, OverlayFile<'o>>,
    /// Whether the source is outside the repository, so that these files must not see its values.
    pub(crate) is_isolated: bool,
}

#[derive(Debug)]
enum OverlayFile<'o> {
    Own,
    Generated(&'o GeneratedText),
}

impl<'o> UnitOverlay<'o> {
    /// Lists the files of the unit in `unit_dir`, whose source is in `source_dir`.
    pub(crate) fn new(
        unit_dir: &'o Path,
        read_root: &'o ReadRoot,
        unit: &'o Unit,
        source_dir: &Path,
    ) -> io::Result<Self> {
        let own = regular_files(unit_dir)?.into_iter();
        let mut files: BTreeMap<_, _> = own.map(|(_, path)| (path, OverlayFile::Own)).collect();
        for file in unit.generated.iter().filter(|file| !file.path.contains('/')) {
            let path = PathBuf::from(&file.path);
            let exists = files.contains_key(&path) || source_dir.join(&path).exists();
            if file.if_exists == IfExists::Overwrite || !exists {
                files.insert(path, OverlayFile::Generated(&file.contents));
            }
        }

        Ok(Self { unit_dir, read_root, files, is_isolated: !unit.source.is_in(read_root) })
    }

    pub(super) fn names(&self) -> impl Iterator<Item = NamedPath> {
        self.files.keys().map(|path| (path.to_string_lossy().into_owned(), path.clone()))
    }

    /// Reads a file, or returns `None` if it belongs to the source. Messages show a generated file
    /// in the unit's directory.
    pub(super) fn read(&self, file: &ConfigFile) -> Option<Result<SourceFile, Box<ConfigProblem>>> {
        Some(match self.files.get(&file.path)? {
            OverlayFile::Own => SourceFile::read(self.unit_dir, file, Some(self.read_root)),
            OverlayFile::Generated(contents) => {
                Ok(SourceFile::generated(&self.unit_dir.join(&file.path), &contents.text))
            }
        })
    }

    /// Restricts the expressions in the `content` of `file`, if that is one of the unit's files.
    pub(super) fn restrict(&self, file: &ConfigFile, content: &mut Content) {
        let Some(own) = self.files.get(&file.path) else { return };

        if let OverlayFile::Generated(contents) = own {
            contents.hide_unknown_values(content);
        }
        if self.is_isolated {
            content.mark_as_unit();
        }
    }
}
