//! Compares packages with the module locks of root modules before the mirror lists them. The rules
//! are those of `install`, because behind an air gap nothing can be compared with the publisher.

use provender_configuration::lockfile::LockedModule;
use provender_foundation::address::PackageSubdir;
use provender_foundation::hash::{CommitId, PackageIdentity};
use provender_packages::module::{
    ModuleDownloadError, ModuleInstallError, ModuleMismatch, UnverifiedModule, check_directory,
    check_downloaded,
};
use provender_protocols::git::LockedCommit;

/// The lock entries of all calls of one package.
#[derive(Debug, Clone, Default)]
pub(crate) struct ExpectedModule(pub(crate) Vec<LockedModule>);

impl ExpectedModule {
    /// The locked commit, if there is one.
    pub(super) fn commit(&self) -> Option<LockedCommit> {
        self.0.iter().find_map(|locked| locked.identity.commit()).map(LockedCommit::trusted)
    }

    /// Rejects a commit that is not the locked one, before its files are written.
    pub(super) fn check_commit(&self, commit: &CommitId) -> Result<(), Box<ModuleMismatch>> {
        let identity = PackageIdentity::Commit(commit.clone());
        match self.0.iter().find(|locked| locked.identity != identity) {
            None => Ok(()),
            Some(locked) => Err(Box::new(ModuleMismatch {
                locked: locked.clone(),
                identity: Some(identity),
                hash: None,
            })),
        }
    }

    /// Verifies a downloaded package against every lock entry. `prefix` is the module's directory
    /// in the package, according to the registry.
    pub(super) async fn check(
        &self,
        files: &UnverifiedModule,
        prefix: &PackageSubdir,
    ) -> Result<(), ModuleInstallError> {
        for locked in &self.0 {
            if locked.version.is_some() {
                let named = PackageSubdir::from_source(locked.source.as_str())
                    .map_err(ModuleDownloadError::from)?;
                check_directory(locked, &prefix.join(&named))?;
            }

            check_downloaded(files, files.hash().await?, locked)?;
        }

        Ok(())
    }
}
