//! Builds the sources that read a mirror: that of `--from`, or a directory of the CLI
//! configuration.

use std::path::PathBuf;
use std::sync::Arc;

use crate::cli::session::package_sources::{NetworkMode, PackageSources};
use crate::mirror::layout::CATALOGS_DIR;
use crate::mirror::source::{
    ListedArchives, MirrorModules, MirrorReader, MirrorSource, SourceOptions, Uncataloged,
};
use crate::mirror::{Mirror, MirrorLocation};
use crate::module::ModuleMirror;
use crate::provider::{
    AcceptedLayouts, ChainedSource, FilesystemMirrorSource, HashTrust, OfflineSource,
    PackageSource, SourceChain, SourceFilter, SourceTrust,
};

/// Where providers and modules come from.
pub(crate) struct Sources {
    pub(crate) providers: Box<dyn PackageSource>,
    /// `None` if modules come from their origins.
    pub(crate) modules: Option<Arc<dyn ModuleMirror>>,
}

impl PackageSources {
    /// The mirror at `location` as the only installation method.
    pub(super) fn mirror_chain(&self, location: &MirrorLocation) -> SourceChain {
        let link = ChainedSource {
            name: format!("the mirror `{location}`"),
            filter: SourceFilter::All,
            source: self.mirror(location, AcceptedLayouts::Any).providers,
            trust: SourceTrust::Trusted,
        };
        SourceChain::new(vec![link], "`--from`".to_owned())
    }

    /// The sources of the mirror at `location`, which is opened on first use.
    pub(super) fn mirror(&self, location: &MirrorLocation, layouts: AcceptedLayouts) -> Sources {
        let reader = self.reader(location);
        let others: Box<dyn PackageSource> = match location {
            MirrorLocation::Dir(dir) => return self.local_mirror(reader, dir.clone(), layouts),
            MirrorLocation::Bucket(_) => Box::new(self.listed_archives(&reader, location)),
            MirrorLocation::Oci(registry) => self.oci_mirror(registry.template()),
            MirrorLocation::Http(url) => self.network_mirror(url.clone(), HashTrust::Matching),
        };

        if self.network_mode == NetworkMode::Offline {
            let providers = Box::new(OfflineSource::for_network_mirror());
            return Sources { providers, modules: None };
        }

        let locks_archive_hash = !matches!(location, MirrorLocation::Bucket(_));
        let options = SourceOptions { layouts, locks_archive_hash, locks_signed_hashes: true };
        Sources {
            providers: self.mirror_source(&reader, Uncataloged::WithoutCatalog(others), options),
            modules: Some(Arc::new(MirrorModules::new(reader))),
        }
    }

    /// A filesystem mirror. If it has a catalog, packages must match their entries.
    pub(super) fn directory_source(&self, dir: PathBuf) -> Box<dyn PackageSource> {
        let mirror = Mirror::in_directory(&dir).into_read_only();
        let reader = MirrorReader::new(dir.display().to_string(), async { Ok(mirror) });
        let options = SourceOptions {
            layouts: AcceptedLayouts::Any,
            locks_archive_hash: false,
            locks_signed_hashes: false,
        };
        self.directory_providers(&Arc::new(reader), dir, options)
    }

    fn local_mirror(
        &self,
        reader: Arc<MirrorReader>,
        dir: PathBuf,
        layouts: AcceptedLayouts,
    ) -> Sources {
        let has_catalogs = dir.join(CATALOGS_DIR).is_dir();
        let options =
            SourceOptions { layouts, locks_archive_hash: false, locks_signed_hashes: true };
        Sources {
            providers: self.directory_providers(&reader, dir, options),
            modules: has_catalogs.then(|| Arc::new(MirrorModules::new(reader)) as Arc<_>),
        }
    }

    fn directory_providers(
        &self,
        reader: &Arc<MirrorReader>,
        dir: PathBuf,
        options: SourceOptions,
    ) -> Box<dyn PackageSource> {
        let others = FilesystemMirrorSource::new(dir, options.layouts);
        self.mirror_source(reader, Uncataloged::Always(Box::new(others)), options)
    }

    fn mirror_source(
        &self,
        reader: &Arc<MirrorReader>,
        uncataloged: Uncataloged,
        options: SourceOptions,
    ) -> Box<dyn PackageSource> {
        let (reader, trust) = (Arc::clone(reader), Arc::clone(&self.rules));
        Box::new(MirrorSource { reader, uncataloged, trust, options })
    }

    fn listed_archives(
        &self,
        reader: &Arc<MirrorReader>,
        location: &MirrorLocation,
    ) -> ListedArchives {
        let location = location.clone();
        let mirrors = self.remote_mirrors.clone();
        let http = self.http.clone();

        ListedArchives::new(Arc::clone(reader), async move { mirrors.open(&location, &http).await })
    }

    fn reader(&self, location: &MirrorLocation) -> Arc<MirrorReader> {
        let name = location.to_string();
        let location = location.clone();
        let mirrors = self.remote_mirrors.clone();
        let http = self.http.clone();
        let credentials = Arc::clone(&self.credentials);

        let open = async move { mirrors.open_read_only(&location, &http, &credentials).await };
        Arc::new(MirrorReader::new(name, open))
    }
}
