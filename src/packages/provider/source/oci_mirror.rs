//! The repositories of an `oci_mirror` block as a source (facts/providers 10). A tag is a version,
//! and its index has one manifest for each platform.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use async_trait::async_trait;

use provender_foundation::address::{
    OciRepository, PackageId, Platform, ProviderAddr, RepositoryTemplate, tag_to_version,
    version_to_tag,
};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ParseError, Suggestion, hint};
use provender_foundation::fs::TempFile;
use provender_foundation::hash::{PackageHash, Sha256Digest};
use provender_foundation::task::SingleFlightCache;
use provender_foundation::version::Version;
use provender_protocols::oci::{ArtifactType, Descriptor, OciClient, OciManifest};
use provender_protocols::registry::{AvailableVersion, AvailableVersions};
use provender_protocols::signature::Verdict;

use crate::provider::source::error::SourceError;
use crate::provider::source::package_meta::{
    ExpectedChecksums, HashTrust, PackageLocation, PackageMeta, SourceTrust, StoredArchive,
};
use crate::provider::source::package_source::PackageSource;
use crate::provider::verify::TrustSource;

/// A source that reads OCI repositories as `tofu` does.
#[derive(Debug)]
pub(crate) struct OciMirrorSource {
    client: OciClient,
    template: RepositoryTemplate,
    versions: SingleFlightCache<ProviderAddr, AvailableVersions>,
}

/// The layer with a package.
#[derive(Debug)]
struct Blob {
    client: OciClient,
    repository: OciRepository,
    digest: Sha256Digest,
    size: u64,
}

impl OciMirrorSource {
    pub(crate) fn new(client: OciClient, template: RepositoryTemplate) -> Self {
        Self { client, template, versions: SingleFlightCache::default() }
    }

    async fn list_versions(&self, addr: &ProviderAddr) -> Result<AvailableVersions, SourceError> {
        let repository = self.template.repository(addr).map_err(|error| invalid_name(&error))?;
        let tags = self.client.list_tags(&repository).await.map_err(Diagnostic::from)?;

        let mut versions: Vec<Version> =
            tags.iter().flatten().filter_map(|tag| tag_to_version(tag)).collect();
        if versions.is_empty() {
            let message = format!("the repository `oci://{repository}` does not have `{addr}`");
            return Err(SourceError::NotFound(ErrorKind::NotFound.error(message)));
        }
        versions.sort();

        Ok(AvailableVersions {
            versions: versions.into_iter().map(AvailableVersion::new).collect(),
            mirror: Some("the OCI mirror".to_owned()),
            ..AvailableVersions::default()
        })
    }

    /// The entry of a package in the index of its version.
    async fn find_target(
        &self,
        repository: &OciRepository,
        id: &PackageId,
    ) -> Result<Descriptor, SourceError> {
        let tag = version_to_tag(&id.version.to_string()).map_err(|error| invalid_name(&error))?;
        let not_found = || {
            ErrorKind::NotFound
                .error(format!("the repository `oci://{repository}` does not have {id}"))
                .hint(hint!(
                    "list the available versions with ",
                    Suggestion::ListVersions(id.addr.to_string())
                ))
        };

        let index = self.client.pull_manifest(repository, &tag).await.map_err(Diagnostic::from)?;
        let index = index.ok_or_else(|| SourceError::NotFound(not_found()))?.manifest;
        let index = index.filter(|index| index.artifact_type == ArtifactType::Provider);
        let targets = index.ok_or_else(|| not_a_package(repository, id))?.content.into_iter();

        let mut targets = targets
            .filter(|entry| entry.is_target() && entry.platform.as_ref() == Some(&id.platform));
        match (targets.next(), targets.next()) {
            (Some(target), None) => Ok(target),
            (Some(_), Some(_)) => Err(not_a_package(repository, id).into()),
            (None, _) => Err(SourceError::NoPlatform(not_found())),
        }
    }
}

/// A provider without a valid OCI name cannot be in any registry, so it counts as not found.
fn invalid_name(error: &ParseError) -> SourceError {
    SourceError::NotFound(ErrorKind::NotFound.error(error.to_string()))
}

fn not_a_package(repository: &OciRepository, id: &PackageId) -> Diagnostic {
    ErrorKind::Remote
        .error(format!(
            "the manifest for {id} in `oci://{repository}` is not that of an OpenTofu provider"
        ))
        .hint("push the provider to the registry again")
}

impl fmt::Display for Blob {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "oci://{}@sha256:{}", self.repository, self.digest)
    }
}

#[async_trait]
impl StoredArchive for Blob {
    async fn copy_to(&self, file: &TempFile) -> Result<(Sha256Digest, u64), Diagnostic> {
        let blob = (self.digest, self.size);
        self.client.pull_file(&self.repository, blob, file).await?;
        Ok(blob)
    }
}

#[async_trait]
impl PackageSource for OciMirrorSource {
    async fn available_versions(
        &self,
        addr: &ProviderAddr,
    ) -> Result<Arc<AvailableVersions>, SourceError> {
        self.versions.get_or_try_init(addr.clone(), || self.list_versions(addr)).await
    }

    async fn platforms(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<Vec<Platform>, SourceError> {
        let repository = self.template.repository(addr).map_err(|error| invalid_name(&error))?;
        let tag = version_to_tag(&version.to_string()).map_err(|error| invalid_name(&error))?;

        let index = self.client.pull_manifest(&repository, &tag).await.map_err(Diagnostic::from)?;
        let entries =
            index.and_then(|pulled| pulled.manifest).into_iter().flat_map(|index| index.content);
        Ok(entries.filter(Descriptor::is_target).filter_map(|target| target.platform).collect())
    }

    async fn package_meta(&self, id: &PackageId) -> Result<PackageMeta, SourceError> {
        let repository =
            self.template.repository(&id.addr).map_err(|error| invalid_name(&error))?;
        let target = self.find_target(&repository, id).await?;

        let image = self.client.pull_manifest_by_digest(&repository, target.digest).await;
        let image = image.map_err(Diagnostic::from)?.and_then(|pulled| pulled.manifest);
        let package = image.as_ref().and_then(OciManifest::package);
        let &Descriptor { digest, size, .. } =
            package.ok_or_else(|| not_a_package(&repository, id))?;

        let blob = Blob { client: self.client.clone(), repository, digest, size };
        Ok(PackageMeta {
            id: id.clone(),
            location: PackageLocation::Stored(Arc::new(blob)),
            protocols: Vec::new(),
            size: Some(size),
            // `tofu` locks the digest of the layer.
            checksums: ExpectedChecksums::Mirror {
                hashes: vec![PackageHash::zh(digest)],
                digest: Some(digest),
                trust: HashTrust::Matching,
                platforms: BTreeMap::new(),
            },
            trust: SourceTrust::Trusted,
        })
    }

    /// A repository has no signatures, so any cached verdict is at least as good.
    fn accepts_cached_verdict(&self, _: &PackageId, _: &Verdict, _: &TrustSource) -> bool {
        true
    }
}
