//! The files that have a server's rules, and their reloading.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use crate::diagnostic::{Diagnostic, with_causes};
use crate::fs::run_blocking;
use crate::mirror::trust::{SignerFiles, TrustPolicy};
use crate::server::policy::{LivePolicy, Rules};
use crate::settings::{LoadedProjectFile, ProjectSettings};
use crate::signature::KnownSignersFile;

const POLL_INTERVAL: Duration = Duration::from_millis(250);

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

/// The size and the time of the last change of each file that exists.
pub(super) type Stamps = Vec<Option<(u64, SystemTime)>>;

impl PolicyFiles {
    /// Blocks.
    pub(super) fn stamps(&self) -> Stamps {
        let lists = self.signers.remembered.iter().chain(&self.signers.named);
        let paths = lists
            .map(KnownSignersFile::path)
            .chain(self.project_files.iter().map(PathBuf::as_path));
        let metadata = paths.map(|path| path.metadata().ok());
        metadata.map(|it| it.and_then(|it| Some((it.len(), it.modified().ok()?)))).collect()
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

impl LivePolicy {
    /// Reloads the rules whenever their files change. Never returns.
    pub(in crate::server) async fn watch(self) {
        let (mut loaded, mut previous) = (self.0.first_stamps.clone(), Stamps::new());
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            let policy = self.clone();
            let stamps = run_blocking(move || policy.0.files.stamps()).await;
            // A file that is being written may be valid and still lack rules.
            if stamps != loaded && stamps == previous {
                let policy = self.clone();
                run_blocking(move || policy.reload()).await;
                loaded.clone_from(&stamps);
            }
            previous = stamps;
        }
    }

    fn reload(&self) {
        match self.0.files.read() {
            Ok(rules) => {
                *self.0.rules.write() = Arc::new(rules);
                self.expire_views();
                tracing::info!("reloaded the rules");
            }
            Err(error) => tracing::warn!("keeping the old rules: {}", with_causes(&error)),
        }
    }
}
