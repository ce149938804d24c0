//! The files that have a server's rules.

use std::path::PathBuf;
use std::time::Duration;

use crate::diagnostic::Diagnostic;
use crate::mirror::trust::TrustPolicy;
use crate::server::policy::Rules;
use crate::settings::{LoadedProjectFile, ProjectSettings};
use crate::signature::{KnownSignersFile, SignerFiles};

/// Where the rules come from.
#[derive(Debug)]
pub(crate) struct PolicyFiles {
    /// The outermost first.
    pub(crate) project_files: Vec<PathBuf>,
    /// Otherwise the project file may appear later.
    pub(crate) has_project_file: bool,
    /// The user's home directory.
    pub(crate) home: Option<PathBuf>,
    /// Replaces that of the project file.
    pub(crate) min_age: Option<Duration>,
    pub(crate) signers: SignerFiles,
    /// Its lists of keys are replaced by those in `signers`.
    pub(crate) trust: TrustPolicy,
}

impl PolicyFiles {
    pub(super) fn paths(&self) -> Vec<PathBuf> {
        let lists = self.signers.remembered.iter().chain(&self.signers.named);
        lists.map(|list| list.path().to_owned()).chain(self.project_files.clone()).collect()
    }

    /// Blocks.
    pub(super) fn read(&self) -> Result<Rules, Diagnostic> {
        let mut project = ProjectSettings::default();
        for path in &self.project_files {
            if self.has_project_file || path.exists() {
                project.push(LoadedProjectFile::read(path.clone(), self.home.as_deref())?);
            }
        }
        let releases = project.rules(self.min_age, &project);

        let SignerFiles { remembered, named } = &self.signers;
        let remembered = remembered.as_ref().map(KnownSignersFile::read).transpose()?;
        let named = named.as_ref().map(KnownSignersFile::read_existing).transpose()?;
        let (remembered, named) = (remembered.unwrap_or_default(), named.unwrap_or_default());
        Ok(Rules { releases, trust: TrustPolicy { remembered, named, ..self.trust } })
    }
}
