//! The rules of `provender serve`, and what it records in its mirror.

use std::path::PathBuf;

use clap::Args;

use crate::cli::session::{MirrorAccess, Session};
use crate::diagnostic::Diagnostic;
use crate::mirror::trust::{SignerFiles, TrustPolicy};
use crate::server::{ActivityMode, LivePolicy, PolicyFiles};
use crate::settings::{PROJECT_FILE_NAME, home_dir};

#[derive(Debug, Args)]
pub(super) struct PolicyArgs {
    /// File that lists the signing keys of providers, as `mirror --keys` writes it
    ///
    /// Versions of a provider in this file are served only if one of its keys has signed them. Like
    /// the project file, it is read again when it changes.
    #[arg(long, value_name = "FILE", help_heading = "Rules")]
    keys: Option<PathBuf>,
}

impl PolicyArgs {
    pub(super) fn load(&self, session: &Session<'_>) -> Result<LivePolicy, Diagnostic> {
        let mut project_files: Vec<_> =
            session.project.files().iter().map(|file| file.path.clone()).collect();
        let has_project_file = !project_files.is_empty();
        if !has_project_file {
            project_files.push(session.dir.join(PROJECT_FILE_NAME));
        }

        let trust = session.trust_policy(session.tool, &SignerFiles::default())?;
        LivePolicy::load(PolicyFiles {
            project_files,
            has_project_file,
            home: home_dir(session.environment),
            min_age: session.settings.min_age(),
            signers: session.signer_files(self.keys.as_deref()),
            trust: TrustPolicy { is_strict: true, ..trust },
        })
    }
}

/// `mirror` is the argument of the command.
pub(super) fn activity_mode(
    session: &Session<'_>,
    mirror: Option<&str>,
    pulls: bool,
) -> ActivityMode {
    if pulls {
        ActivityMode::PullThrough
    } else if session.mirror_location(mirror, MirrorAccess::Write).is_ok() {
        ActivityMode::Record
    } else {
        ActivityMode::ReadOnly
    }
}
