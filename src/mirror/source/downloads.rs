//! The module packages of a mirror as they are stored, for a program that downloads them itself.

use std::sync::Arc;

use tokio::sync::OwnedMutexGuard;

use provender_foundation::address::{ModuleAddr, Release};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::version::ModuleVersion;
use provender_packages::context::{FetchRules, MirrorLocation, RunContext};
use provender_packages::module::{ModuleMirror, ModuleResolver};
use provender_protocols::git::GitSource;

use crate::backend::LocalCopy;
use crate::git::RepositoryCopy;
use crate::source::MirrorModules;
use crate::{Catalog, OpenMirrors};

/// Reads any kind of mirror as `install` does, with the same errors. Each repository is copied once.
pub struct MirrorDownloads {
    modules: Arc<MirrorModules>,
    /// Has this mirror, and the clients for the origins.
    pub resolver: ModuleResolver,
}

impl MirrorDownloads {
    /// Reads the mirror at `location` with the settings of `context`. Makes no request yet.
    ///
    /// Fails like [`RunContext::package_sources`].
    pub fn new(context: &RunContext<'_>, location: &MirrorLocation) -> Result<Self, Diagnostic> {
        let sources = context.package_sources(FetchRules::INSTALL)?;

        // The run does not share this connection, so its temporary files are deleted with `self`.
        let reader = OpenMirrors::default().reader(&sources, location);
        let modules = Arc::new(MirrorModules::new(reader));
        let resolver = context.module_resolver(&sources, Some(modules.clone()));
        Ok(Self { modules, resolver })
    }

    /// The versions and statuses of registry modules.
    pub fn modules(&self) -> &dyn ModuleMirror {
        &*self.modules
    }

    /// Whether a recorded rule names tags of the repository, which the mirror need not have.
    pub async fn has_rule_for_tags(&self, source: &GitSource) -> Result<bool, Diagnostic> {
        let any = Release::repository(&source.url);
        Ok(self.modules.reader.rules().await?.all().any(|list| list.depends_on_tags(&any)))
    }

    /// The zip archive of a version, compared with its digest.
    ///
    /// Fails with kind `NotFound` if the mirror does not list it, and with `Verification` if it is
    /// damaged.
    pub async fn archive(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<LocalCopy, Diagnostic> {
        let (_, file) = self.modules.package(addr, version).await?;
        self.modules.reader.mirror().await?.fetch_verified(&file).await
    }

    /// The catalog of a repository, and the locked slot that has its copy.
    ///
    /// Fails like [`Self::archive`], and if the mirror lacks or denies the ref of `source`.
    pub async fn repository(
        &self,
        source: &GitSource,
    ) -> Result<(Arc<Catalog>, OwnedMutexGuard<Option<RepositoryCopy>>), Diagnostic> {
        self.modules.sources(&self.resolver.downloader).await?.open_repository(source).await
    }
}
