//! Errors of the command line itself, and how all errors become exit codes and hints.

use std::path::PathBuf;

use crate::address::{PlatformError, ToolError};
use crate::config::{ModuleRequestError, ProjectFileError, RequestError};
use crate::failure::{Classification, Classify, Diagnostic, ExitCode, Hint};
use crate::http::HttpError;
use crate::ops::{LoginError, OpError};

#[derive(Debug, thiserror::Error)]
pub(super) enum CommandError {
    #[error(transparent)]
    Plain(#[from] Diagnostic),
    #[error(transparent)]
    Request(#[from] RequestError),
    #[error(transparent)]
    ModuleRequest(#[from] ModuleRequestError),
    #[error(transparent)]
    Platform(#[from] PlatformError),
    #[error("invalid value in the environment variable `PROVENDER_TOOL`")]
    Tool(#[from] ToolError),
    #[error(transparent)]
    ProjectFile(#[from] ProjectFileError),
    #[error("this is a bug in `provender`: {panic}")]
    Panic { panic: String },
    #[error("`{}` is not a directory", dir.display())]
    NoSuchDirectory { dir: PathBuf },
    #[error("cannot determine the current directory")]
    CurrentDirectory(#[source] std::io::Error),
    #[error("cannot start the worker threads")]
    Runtime(#[source] std::io::Error),
    #[error("cannot set up the HTTP client")]
    Client(#[from] HttpError),
    #[error(transparent)]
    Op(#[from] OpError),
    #[error(transparent)]
    Login(Box<LoginError>),
    #[error("cannot determine the path of this program")]
    OwnPath(#[source] std::io::Error),
    #[error("cannot write to standard output")]
    Unwritten(#[source] std::io::Error),
    #[error("interrupted")]
    Interrupted,
}

impl CommandError {
    pub(super) fn usage(message: impl Into<String>, hint: impl Into<Hint>) -> Self {
        ExitCode::Usage.error(message).hint(hint).into()
    }
}

/// The start of a URL, which may be too long for a message.
pub(super) fn start_of(url: &str) -> String {
    url.chars().take(200).collect()
}

impl From<LoginError> for CommandError {
    fn from(error: LoginError) -> Self {
        Self::Login(Box::new(error))
    }
}

impl Classify for CommandError {
    fn classify(&self) -> Classification {
        match self {
            Self::Plain(error) => error.classify(),
            Self::Request(source) => source.classify(),
            Self::ModuleRequest(source) => source.classify(),
            Self::Platform(source) => source.classify(),
            Self::Tool(source) => source.classify(),
            Self::ProjectFile(source) => source.classify(),
            Self::NoSuchDirectory { .. } | Self::CurrentDirectory(_) | Self::OwnPath(_) => {
                ExitCode::Local.into()
            }
            Self::Runtime(_) => ExitCode::Local
                .hint("raise the limits on processes and open files; `ulimit -u -n` shows them"),
            Self::Panic { .. } => {
                ExitCode::Local.hint("please report it, including the command that you ran")
            }
            Self::Unwritten(_) => ExitCode::Local.hint(
                "the command itself has finished; free some space, or write the output elsewhere",
            ),
            Self::Client(source) => ExitCode::Local.hints(source.hints()),
            Self::Op(source) => source.classify(),
            Self::Login(source) => source.classify(),
            Self::Interrupted => ExitCode::Interrupted
                .hint("finished work is kept; run the command again to continue"),
        }
    }
}
