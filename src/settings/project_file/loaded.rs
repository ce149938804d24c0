//! Reads one project file from disk. `find` lists the attacks that this defends against.

use std::path::{Path, PathBuf};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay};
use provender_foundation::fs::{LinkedFile, ReadRoot};
use provender_foundation::text;

use crate::checkout::find_repository_root;
use crate::project_file::file::ProjectFile;

/// The maximum size of a project file, enough for more than a thousand rules.
const MAX_BYTES: u64 = 128 << 10;

/// A parsed project file and its path.
#[derive(Debug)]
pub struct LoadedProjectFile {
    pub path: PathBuf,
    pub file: ProjectFile,
}

impl LoadedProjectFile {
    /// Reads the file that the user named.
    ///
    /// Fails if it is missing, unreadable, too large or invalid.
    pub fn read(path: PathBuf, home: Option<&Path>) -> Result<Self, Diagnostic> {
        let mut links = path.ancestors().filter(|ancestor| ancestor.is_symlink());
        if let Some(repository_root) =
            links.find_map(|link| find_repository_root(link.parent()?, home))
        {
            return Self::read_in_repository(&path, &repository_root);
        }

        let bytes = provender_foundation::fs::read_capped(&path, MAX_BYTES)?;
        Self::parse(path, &bytes)
    }

    pub(super) fn read_in_repository(
        path: &Path,
        repository_root: &Path,
    ) -> Result<Self, Diagnostic> {
        let unreadable = |cause| {
            let message = format!("cannot read the project file `{}`", path.user_display());
            ErrorKind::Local.error(message).caused_by(&cause)
        };
        let file = ReadRoot::for_checkout(repository_root).read_following_links(path, MAX_BYTES);
        let LinkedFile { bytes, outside } = file.map_err(unreadable)?;

        match (Self::parse(path.to_owned(), &bytes), outside) {
            // Parse errors would quote a file outside of the repository, which may hold secrets
            // (promise 5).
            (Err(_), Some(cause)) => Err(ErrorKind::Usage
                .error(format!("the project file `{}` is invalid", path.user_display()))
                .caused_by(&cause)
                .hint("to see its problems, pass the target of the link with `--config FILE`")),
            (parsed, _) => parsed,
        }
    }

    fn parse(path: PathBuf, bytes: &[u8]) -> Result<Self, Diagnostic> {
        let text = text::decode(bytes);
        match ProjectFile::parse(&text, &path.user_display().to_string()) {
            Ok(file) => Ok(Self { path, file }),
            Err(error) => {
                let message = format!("cannot use the project file `{}`", path.user_display());
                let error = Diagnostic::from(error.without_snippets_if(path.is_symlink()));
                Err(error.context(message).with_kind(ErrorKind::Usage))
            }
        }
    }
}
