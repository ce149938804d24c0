//! Keeps the SHA256SUMS document, its signature and its key together.
//!
//! A client gets them in three requests, and the publisher may sign again in between. So the
//! response with the key names the other two by a digest.

use provender_foundation::address::PackageId;
use provender_foundation::hash::Sha256Digest;
use provender_mirror::Catalog;
use provender_mirror::catalog::Checksums;
use provender_protocols::registry::PackageResponse;

use crate::error::RequestError;
use crate::protocol::providers::package_response;
use crate::protocol::reply::Urls;
use crate::pull_through::PullThrough;

impl PullThrough {
    /// Builds the registry response for a package, and caches the checksums that its URLs refer to.
    pub(crate) fn package_response(
        &self,
        catalog: &Catalog,
        id: &PackageId,
        urls: &Urls<'_>,
    ) -> Result<PackageResponse, RequestError> {
        let Some(checksums) = find_checksums(catalog, id) else {
            return package_response(catalog, id, urls);
        };

        let digest = digest(checksums);
        let response = package_response(catalog, id, &urls.for_checksums(&id.platform, digest))?;

        self.checksums.insert((id.clone(), digest), checksums.clone());
        Ok(response)
    }
}

/// Whether `catalog` has the package `id` with the checksums that a URL names, if it names any.
pub(super) fn has_digest(catalog: &Catalog, id: &PackageId, named: Option<Sha256Digest>) -> bool {
    named.is_none() || find_checksums(catalog, id).map(digest) == named
}

pub(super) fn find_checksums<'c>(catalog: &'c Catalog, id: &PackageId) -> Option<&'c Checksums> {
    let (release, _) = catalog.package(id)?;
    release.checksums_for(&id.platform)
}

fn digest(checksums: &Checksums) -> Sha256Digest {
    Sha256Digest::compute(&[checksums.document.as_slice(), &checksums.signature].concat())
}
