//! Module packages from OCI registries, which only OpenTofu supports:
//! `oci://REGISTRY/REPOSITORY[?tag=TAG|?digest=DIGEST]` (facts/providers 10.10).

use provender_foundation::address::{OciRepository, query_pairs, split_query, version_to_tag};
use provender_foundation::archive::{ModuleFormat, ModuleLimits, unpack_module};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs::{ConfinedPath, TempFile};
use provender_foundation::hash::Sha256Digest;
use provender_foundation::task::run_blocking;
use provender_protocols::oci::{ArtifactType, OciClient, OciManifest, PulledManifest};

use crate::module::download::error::ModuleDownloadError;
use crate::module::download::http::MAX_ARCHIVE_SIZE;

/// What OpenTofu requires of the manifest of a module package.
const PACKAGE_HINT: &str = "a module needs the artifact type `application/vnd.opentofu.modulepkg`, and exactly one layer of the media type `archive/zip`";

/// The tag or digest in a source.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Reference {
    Tag(String),
    Digest(Sha256Digest),
}

/// Fetches the package at `url` into the empty directory `dest`.
pub(super) async fn fetch(
    registry: &OciClient,
    url: &str,
    dest: &ConfinedPath,
    limits: ModuleLimits,
) -> Result<Sha256Digest, ModuleDownloadError> {
    let (repository, reference) = parse(url)?;
    let pulled = match &reference {
        Reference::Tag(tag) => registry.pull_manifest(&repository, tag).await?,
        Reference::Digest(digest) => registry.pull_manifest_by_digest(&repository, *digest).await?,
    };
    let pulled = pulled.ok_or_else(|| {
        let error = format!("`{repository}` does not exist, or does not have this tag or digest");
        ErrorKind::NotFound.error(error)
    })?;

    let (digest, size) = find_package_layer(&repository, &pulled)?;
    let archive = TempFile::create_beside(dest)?;
    registry.pull_file(&repository, (digest, size), &archive).await?;

    let dest = dest.to_owned();
    run_blocking(move || unpack_module(archive.path(), ModuleFormat::Zip, &dest, limits)).await?;
    Ok(digest)
}

fn find_package_layer(
    repository: &OciRepository,
    pulled: &PulledManifest,
) -> Result<(Sha256Digest, u64), Diagnostic> {
    let manifest =
        pulled.manifest.as_ref().filter(|manifest| manifest.artifact_type == ArtifactType::Module);
    let package =
        manifest.and_then(OciManifest::package).filter(|layer| layer.size <= MAX_ARCHIVE_SIZE);
    let package = package.map(|package| (package.digest, package.size));
    package.ok_or_else(|| {
        let error =
            format!("this tag or digest of `{repository}` is not an OpenTofu module package");
        ErrorKind::Remote.error(error).hint(PACKAGE_HINT)
    })
}

fn parse(url: &str) -> Result<(OciRepository, Reference), Diagnostic> {
    let (address, query) = split_query(url);
    let repository = address.strip_prefix("oci://").unwrap_or_default().parse();
    let repository: OciRepository = repository.map_err(|_| bad_source())?;

    let pairs = query_pairs(query).unwrap_or_default();
    let reference = match pairs.as_slice() {
        [] if query.is_empty() => Reference::Tag("latest".to_owned()),
        [(key, tag)] if key == "tag" && is_tag(tag) => Reference::Tag(tag.clone()),
        [(key, digest)] if key == "digest" => {
            let digest = digest.strip_prefix("sha256:").and_then(|hex| hex.parse().ok());
            Reference::Digest(digest.ok_or_else(bad_source)?)
        }
        _ => return Err(bad_source()),
    };

    Ok((repository, reference))
}

/// Whether `text` is a valid tag as it is written.
fn is_tag(text: &str) -> bool {
    version_to_tag(text).is_ok_and(|tag| tag == text)
}

fn bad_source() -> Diagnostic {
    let error = "the source is not `oci://REGISTRY/REPOSITORY`, with at most `?tag=TAG` or `?digest=DIGEST`";
    ErrorKind::Local.error(error)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sources_name_a_repository_and_a_tag_or_digest() {
        let digest = "0a".repeat(32);
        let tag = |tag: &str| Some(Reference::Tag(tag.to_owned()));
        for (query, reference) in [
            ("", tag("latest")),
            ("?tag=1.0.0", tag("1.0.0")),
            (
                &*format!("?digest=sha256:{digest}"),
                Some(Reference::Digest(digest.parse().unwrap())),
            ),
            ("?tag=", None),
            ("?tag=..", None),
            ("?tag=a/../b", None),
            ("?tag=1&tag=2", None),
            ("?tag=1&digest=x", None),
            ("?archive=zip", None),
        ] {
            let parsed = parse(&format!("oci://r.example/a/b{query}")).ok();
            assert_eq!(parsed.map(|(_, reference)| reference), reference, "{query}");
        }

        assert!(parse("oci://r.example").is_err() && parse("https://r.example/a").is_err());
    }
}
