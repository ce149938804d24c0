//! Builds the sources that read a mirror: that of `--from`, or a directory of the CLI
//! configuration.

use std::path::PathBuf;
use std::sync::Arc;

use crate::cli::args::{has_file_access, not_a_directory};
use crate::cli::session::package_sources::{NetworkMode, PackageSources};
use crate::cli::session::remote_mirrors::{parse_oci_url, parse_web_url};
use crate::diagnostic::Diagnostic;
use crate::mirror::Mirror;
use crate::mirror::backend::OciMirrorLocation;
use crate::mirror::layout::CATALOGS_DIR;
use crate::mirror::source::{
    ListedArchives, MirrorModules, MirrorReader, MirrorSource, SourceOptions, Uncataloged,
};
use crate::module::ModuleMirror;
use crate::provider::{
    AcceptedLayouts, ChainedSource, FilesystemMirrorSource, HashTrust, OfflineSource,
    PackageSource, SourceChain, SourceFilter, SourceTrust,
};
use crate::secret::RedactedUrl;

/// Where providers and modules come from.
pub(crate) struct Sources {
    pub(crate) providers: Box<dyn PackageSource>,
    /// `None` if modules come from their origins.
    pub(crate) modules: Option<Arc<dyn ModuleMirror>>,
}

impl PackageSources {
    /// The mirror at `location` as the only installation method.
    pub(crate) fn mirror_chain(&self, location: &str) -> Result<SourceChain, Diagnostic> {
        let link = ChainedSource {
            name: format!("the mirror `{}`", display_location(location)),
            filter: SourceFilter::All,
            source: self.mirror(location, AcceptedLayouts::Any)?.providers,
            trust: SourceTrust::Trusted,
        };
        Ok(SourceChain::new(vec![link], "`--from`".to_owned()))
    }

    /// The sources of the mirror at `location`. A remote one is opened on first use.
    pub(super) fn mirror(
        &self,
        location: &str,
        layouts: AcceptedLayouts,
    ) -> Result<Sources, Diagnostic> {
        if !location.contains("://") {
            return self.local_mirror(self.dir.join(location), layouts);
        }
        let reader = self.remote_reader(location);
        let (others, locks_archive_hash) = if OciMirrorLocation::has_oci_scheme(location) {
            (self.oci_mirror(parse_oci_url(location)?.template()), true)
        } else if has_file_access(location) {
            (Box::new(ListedArchives::new(Arc::clone(&reader))) as Box<dyn PackageSource>, false)
        } else {
            (self.network_mirror(parse_web_url(location)?, HashTrust::Matching), true)
        };
        if self.network_mode == NetworkMode::Offline {
            let providers = Box::new(OfflineSource::for_network_mirror());
            return Ok(Sources { providers, modules: None });
        }
        let options = SourceOptions { layouts, locks_archive_hash, locks_signed_hashes: true };
        Ok(Sources {
            providers: self.mirror_source(&reader, Uncataloged::WithoutCatalog(others), options),
            modules: Some(Arc::new(MirrorModules::new(reader))),
        })
    }

    /// A filesystem mirror. If it has a catalog, packages must match their entries.
    pub(super) fn directory_source(&self, dir: PathBuf) -> Box<dyn PackageSource> {
        let mirror = Mirror::in_directory(&dir);
        let reader = MirrorReader::new(dir.display().to_string(), async { Ok(mirror) });
        let options = SourceOptions {
            layouts: AcceptedLayouts::Any,
            locks_archive_hash: false,
            locks_signed_hashes: false,
        };
        self.directory_providers(&Arc::new(reader), dir, options)
    }

    fn local_mirror(&self, dir: PathBuf, layouts: AcceptedLayouts) -> Result<Sources, Diagnostic> {
        if !dir.is_dir() {
            return Err(not_a_directory(&dir));
        }
        let mirror = Mirror::in_directory(&dir);
        let open = async move {
            mirror.backend().check().await?;
            Ok(mirror)
        };
        let reader = Arc::new(MirrorReader::new(dir.display().to_string(), open));
        let has_catalogs = dir.join(CATALOGS_DIR).is_dir();
        let options =
            SourceOptions { layouts, locks_archive_hash: false, locks_signed_hashes: true };
        Ok(Sources {
            providers: self.directory_providers(&reader, dir, options),
            modules: has_catalogs.then(|| Arc::new(MirrorModules::new(reader)) as Arc<_>),
        })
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

    fn remote_reader(&self, location: &str) -> Arc<MirrorReader> {
        let (mirrors, url) = (self.remote_mirrors.clone(), location.to_owned());
        let (http, credentials) = (self.http.clone(), Arc::clone(&self.credentials));
        let open = async move { mirrors.open(&url, &http, &credentials).await };
        Arc::new(MirrorReader::new(display_location(location), open))
    }
}

/// The location without the secrets that the URL of a web server may have.
fn display_location(location: &str) -> String {
    let url = parse_web_url(location);
    url.map_or_else(|_| location.to_owned(), |url| RedactedUrl::new(&url).to_string())
}
