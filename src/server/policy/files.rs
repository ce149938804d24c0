//! The files from which a server reads its rules.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use provender_foundation::diagnostic::Diagnostic;
use provender_mirror::trust::TrustPolicy;
use provender_protocols::signature::{KnownSignersFile, SignerFiles};
use provender_settings::{LoadedProjectFile, ProjectSettings};

use crate::policy::rules::Rules;

/// The project files, key files and options from which a server's rules are built.
#[derive(Debug)]
pub(crate) struct PolicyFiles {
    /// The nested project files, from the outermost to the innermost.
    pub(crate) project_files: Vec<PathBuf>,
    /// Whether a project file existed at startup. If not, missing files are skipped, and are read
    /// once they are created.
    pub(crate) has_project_file: bool,
    /// The user's home directory.
    pub(crate) home: Option<PathBuf>,
    /// Overrides `min_age` in the project file.
    pub(crate) min_age: Option<Duration>,
    pub(crate) signers: SignerFiles,
    /// The trust settings. Each read replaces their key lists with the contents of `signers`.
    pub(crate) trust: TrustPolicy,
}

impl PolicyFiles {
    pub(super) fn paths(&self) -> Vec<PathBuf> {
        let lists = self.signers.revoked.iter().chain(&self.signers.named);
        lists.map(|list| list.path().to_owned()).chain(self.project_files.clone()).collect()
    }

    /// Reads all files, with blocking I/O.
    pub(super) fn read(&self) -> Result<Rules, Diagnostic> {
        let mut project = ProjectSettings::default();
        for path in &self.project_files {
            if self.has_project_file || path.exists() {
                project.push(LoadedProjectFile::read(path.clone(), self.home.as_deref())?);
            }
        }
        let releases = project.rules(self.min_age, &project);

        let named = self.signers.named.as_ref().map(KnownSignersFile::read_existing).transpose()?;
        let trust = TrustPolicy {
            revoked: self.signers.read_revoked()?,
            named: named.unwrap_or_default(),
            ..self.trust.clone()
        };

        Ok(Rules { releases, recorded: Arc::default(), trust })
    }
}
