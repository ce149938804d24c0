//! Builds the sources that read a mirror, for `--mirror` or for a `filesystem_mirror` in the CLI
//! configuration.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use provender_foundation::diagnostic::UserDisplay;
use provender_foundation::fs::file_names;
use provender_packages::context::{MirrorLocation, MirrorSourceFactory, PackageSources, Sources};
use provender_packages::provider::{
    AcceptedLayouts, FilesystemMirrorSource, HashTrust, OfflineSource, PackageSource,
};

use crate::backend::DirectoryStore;
use crate::layout::CATALOGS_DIR;
use crate::source::providers::{ListedArchives, MirrorSource, SourceOptions, UncatalogedLookup};
use crate::source::{MirrorModules, MirrorReader};
use crate::trust::TrustPolicy;
use crate::{OpenMirrors, ReadOnlyMirror};

impl MirrorSourceFactory for OpenMirrors {
    fn mirror(
        &self,
        sources: &PackageSources,
        location: &MirrorLocation,
        layouts: AcceptedLayouts,
    ) -> Sources {
        let reader = match location {
            // What fills another mirror must not come from elsewhere on this machine (promise 6).
            MirrorLocation::Dir(dir) if layouts == AcceptedLayouts::Any => linked_reader(dir),
            MirrorLocation::Dir(_)
            | MirrorLocation::Bucket(_)
            | MirrorLocation::Oci(_)
            | MirrorLocation::Http(_) => self.reader(sources, location),
        };
        let others: Box<dyn PackageSource> = match location {
            MirrorLocation::Dir(dir) => return local_mirror(sources, reader, dir, layouts),
            MirrorLocation::Bucket(_) => Box::new(ListedArchives::new(Arc::clone(&reader))),
            MirrorLocation::Oci(registry) => sources.oci_mirror(registry.template()),
            MirrorLocation::Http(url) => sources.network_mirror(url.clone(), HashTrust::Matching),
        };

        if sources.is_offline {
            let providers = Box::new(OfflineSource::for_network_mirror(sources.cache_limitation));
            return Sources { providers, modules: None };
        }

        let locks_archive_hash = !matches!(location, MirrorLocation::Bucket(_));
        let options = SourceOptions { layouts, locks_archive_hash, locks_published_hashes: true };
        let uncataloged = UncatalogedLookup::IfShared(others);
        Sources {
            providers: mirror_source(sources, &reader, uncataloged, options),
            modules: Some(Arc::new(MirrorModules::new(reader))),
        }
    }

    fn directory(&self, sources: &PackageSources, dir: PathBuf) -> Box<dyn PackageSource> {
        let options = SourceOptions {
            layouts: AcceptedLayouts::Any,
            locks_archive_hash: false,
            locks_published_hashes: false,
        };

        mirror_source(sources, &linked_reader(&dir), files_in(&dir, options.layouts), options)
    }
}

impl OpenMirrors {
    /// Reads the catalogs of the mirror at `location`, each once.
    pub(crate) fn reader(
        &self,
        sources: &PackageSources,
        location: &MirrorLocation,
    ) -> Arc<MirrorReader> {
        let name = location.to_string();
        let location = location.clone();
        let mirrors = self.clone();
        let remote = sources.remote.clone();
        let http = sources.http.clone();
        let credentials = Arc::clone(&sources.credentials);

        let open =
            async move { mirrors.open_read_only(&location, &remote, &http, &credentials).await };
        Arc::new(MirrorReader::new(name, open))
    }
}

/// Reads the mirror in `dir`, and follows its symlinks.
fn linked_reader(dir: &Path) -> Arc<MirrorReader> {
    let mirror = ReadOnlyMirror::new(Arc::new(DirectoryStore::following_links(dir.to_owned())));
    Arc::new(MirrorReader::new(dir.user_display().to_string(), async { Ok(mirror) }))
}

fn local_mirror(
    sources: &PackageSources,
    reader: Arc<MirrorReader>,
    dir: &Path,
    layouts: AcceptedLayouts,
) -> Sources {
    // Another program's mirror has no modules. An empty directory is a new mirror of ours.
    let serves_modules =
        dir.join(CATALOGS_DIR).is_dir() || file_names(dir).is_ok_and(|names| names.is_empty());

    let options =
        SourceOptions { layouts, locks_archive_hash: false, locks_published_hashes: true };
    Sources {
        providers: mirror_source(sources, &reader, files_in(dir, layouts), options),
        modules: serves_modules.then(|| Arc::new(MirrorModules::new(reader)) as Arc<_>),
    }
}

fn files_in(dir: &Path, layouts: AcceptedLayouts) -> UncatalogedLookup {
    UncatalogedLookup::Always(Box::new(FilesystemMirrorSource::new(dir.to_owned(), layouts)))
}

fn mirror_source(
    sources: &PackageSources,
    reader: &Arc<MirrorReader>,
    uncataloged: UncatalogedLookup,
    options: SourceOptions,
) -> Box<dyn PackageSource> {
    let reader = Arc::clone(reader);
    let trust = Arc::new(TrustPolicy::for_sources(sources));

    Box::new(MirrorSource { reader, uncataloged, trust, options })
}
