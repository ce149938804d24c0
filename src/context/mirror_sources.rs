//! How packages are read from a mirror, whose format only the `mirror` module knows.

use std::any::Any;
use std::path::PathBuf;
use std::sync::Arc;

use crate::context::mirror_location::MirrorLocation;
use crate::context::package_sources::PackageSources;
use crate::module::ModuleMirror;
use crate::provider::{AcceptedLayouts, PackageSource};

/// Where providers and modules come from.
pub(crate) struct Sources {
    pub(crate) providers: Box<dyn PackageSource>,
    /// `None` if modules come from their origins.
    pub(crate) modules: Option<Arc<dyn ModuleMirror>>,
}

/// Builds the sources that read mirrors, with the clients and signature rules of `sources`.
///
/// It is [`Any`] so that commands that write a mirror can share the connections of the sources.
pub(crate) trait MirrorSourceFactory: Any + Send + Sync {
    /// The sources of the mirror at `location`, which is opened on first use.
    fn mirror(
        &self,
        sources: &PackageSources,
        location: &MirrorLocation,
        layouts: AcceptedLayouts,
    ) -> Sources;

    /// A filesystem mirror. If it has a catalog, packages must match their entries.
    fn directory(&self, sources: &PackageSources, dir: PathBuf) -> Box<dyn PackageSource>;
}
