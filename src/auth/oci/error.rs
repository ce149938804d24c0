//! Why a login for an OCI registry cannot be read. It is remembered like a login.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use crate::disk::DiskError;
use crate::failure::{Classification, Classify, ExitCode};

#[derive(Debug, Clone, thiserror::Error)]
pub enum OciLoginError {
    /// A file that the user has listed.
    #[error(transparent)]
    File(Arc<DiskError>),
    #[error("`{program}` is not installed")]
    NotInstalled {
        program: String,
        /// The file that names the program.
        file: PathBuf,
    },
    #[error("cannot run `{program}`")]
    Run { program: String, source: Arc<io::Error> },
    #[error("`{program}` failed to get the login for `{registry}`: {message}")]
    Failed { program: String, registry: String, message: String },
    #[error("`{program}` did not answer with a login")]
    Malformed { program: String },
}

impl Classify for OciLoginError {
    fn classify(&self) -> Classification {
        match self {
            Self::File(error) => {
                let mut advice = error.classify();
                let hint =
                    "correct the file, or `docker_style_config_files` in the CLI configuration";
                advice.hints.push(hint.into());
                advice
            }
            Self::NotInstalled { program, file } => ExitCode::Local.hint(format!(
                "install `{program}` in a directory of `PATH`, or remove it from `{}`",
                file.display()
            )),
            Self::Run { .. } | Self::Failed { .. } | Self::Malformed { .. } => {
                ExitCode::Local.into()
            }
        }
    }
}
