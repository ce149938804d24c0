//! A source with rules for the releases that may be chosen from it.
//!
//! Attacks on the minimum age, and the answer to each:
//! - a package for one more platform, signed later than the others of its version;
//! - an old document for the package that the date of a version is taken from, and the right one for
//!   the others: the signed document of each package has to be old enough.

use std::sync::Arc;

use futures_util::future::{BoxFuture, FutureExt};
use jiff::Timestamp;

use crate::address::ProviderAddr;
use crate::document::{AvailableVersions, PackageId, RefusedRelease, Verdict, Voucher};
use crate::source::{PackageMeta, ReleasePolicy, Source, SourceError};
use crate::version::Version;

/// A source with rules. The code that selects a version applies them, since it knows what is locked.
/// Each package of a version that is old enough has to be old enough, too, which is checked here.
#[derive(Debug)]
pub struct RuledSource {
    source: Box<dyn Source>,
    policy: Arc<ReleasePolicy>,
}

impl RuledSource {
    pub fn new(source: Box<dyn Source>, policy: Arc<ReleasePolicy>) -> Self {
        Self { source, policy }
    }
}

impl Source for RuledSource {
    fn available_versions<'a>(
        &'a self,
        addr: &'a ProviderAddr,
    ) -> BoxFuture<'a, Result<Arc<AvailableVersions>, SourceError>> {
        self.source.available_versions(addr)
    }

    fn package_meta<'a>(
        &'a self,
        id: &'a PackageId,
    ) -> BoxFuture<'a, Result<PackageMeta, SourceError>> {
        async {
            let meta = self.source.package_meta(id).await?;
            self.policy.check_package(&meta, &[]).map(|()| meta)
        }
        .boxed()
    }

    fn meta_at_hand<'a>(&'a self, id: &'a PackageId) -> BoxFuture<'a, Option<PackageMeta>> {
        self.source.meta_at_hand(id)
    }

    fn release_date<'a>(
        &'a self,
        addr: &'a ProviderAddr,
        version: &'a Version,
    ) -> BoxFuture<'a, Result<Option<Timestamp>, SourceError>> {
        self.source.release_date(addr, version)
    }

    fn denial<'a>(
        &'a self,
        addr: &'a ProviderAddr,
        version: &'a Version,
    ) -> BoxFuture<'a, Result<Option<Box<RefusedRelease>>, SourceError>> {
        self.source.denial(addr, version)
    }

    fn could_prove(&self, id: &PackageId, verdict: &Verdict, voucher: &Voucher) -> bool {
        self.source.could_prove(id, verdict, voucher)
    }

    fn policy(&self) -> &ReleasePolicy {
        &self.policy
    }
}
