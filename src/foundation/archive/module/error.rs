//! The errors of module archives.

use std::io;
use std::path::PathBuf;

use crate::archive::error::ArchiveError;
use crate::archive::module::format::ModuleFormat;
use crate::diagnostic::{Classification, Classify, ErrorKind, UserDisplay};
use crate::fs;

/// Why a module archive cannot be unpacked. Entry names are escaped and shortened.
#[derive(Debug, thiserror::Error)]
pub enum ModuleArchiveError {
    #[error("cannot read `{}`", path.user_display())]
    Read { path: PathBuf, source: io::Error },
    #[error("cannot write `{}`", path.user_display())]
    Write { path: PathBuf, source: io::Error },
    #[error("the archive is not a valid {format} file")]
    Corrupt { format: ModuleFormat, source: io::Error },
    #[error(transparent)]
    Zip { source: Box<ArchiveError> },
    #[error("the package has no files")]
    Empty,
    #[error("the name of entry `{entry}` {problem}")]
    InvalidName {
        entry: String,
        /// Completes the sentence "the name of entry `x` …".
        problem: String,
    },
    #[error("entry `{entry}` is not a file, directory or link")]
    UnsupportedEntryType { entry: String },
    #[error("the archive has an extended header that is too large or not supported")]
    UnsupportedExtendedHeader,
    #[error("the archive has a header that programs read in different ways")]
    AmbiguousHeader,
    #[error("the package has more than {limit} bytes")]
    TooLarge { limit: u64 },
    /// The number of entries, including their parent directories, exceeds the limit.
    #[error("the package has more than {limit} files and directories")]
    TooManyEntries { limit: usize },
}

impl Classify for ModuleArchiveError {
    fn classify(&self) -> Classification {
        match self {
            Self::Read { source, .. } | Self::Write { source, .. } => {
                ErrorKind::Local.hints(fs::io_error_hint(source))
            }
            Self::Zip { source } => source.classify(),
            Self::Corrupt { format, .. } => ErrorKind::Verification.hint(format!(
                "if the archive has a format other than `{format}`, add `?archive=FORMAT` to the module source"
            )),
            Self::AmbiguousHeader => ErrorKind::Verification.hint("if this is your module, pack it again with `tar` or `git archive`"),
            Self::Empty
            | Self::InvalidName { .. }
            | Self::UnsupportedEntryType { .. }
            | Self::UnsupportedExtendedHeader
            | Self::TooLarge { .. }
            | Self::TooManyEntries { .. } => ErrorKind::Verification.into(),
        }
    }
}

impl From<ArchiveError> for ModuleArchiveError {
    fn from(source: ArchiveError) -> Self {
        Self::Zip { source: Box::new(source) }
    }
}
