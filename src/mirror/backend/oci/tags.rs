//! The repository, tags and manifests of a catalog, as a pure function of it (facts/serving 3).

use std::collections::{BTreeMap, BTreeSet};

use provender_foundation::address::{OciRepository, version_to_tag};
use provender_foundation::diagnostic::ParseError;
use provender_foundation::hash::Sha256Digest;
use provender_protocols::oci::{ArtifactType, Descriptor, OciManifest, OciMirrorLocation};

use crate::layout::UNLISTED_DIR;
use crate::{Catalog, CatalogId, Entry, EntryId, MirrorPath, MirrorPlan, PackageFile};

/// The prefix of the tags of package files, which keeps clients from mistaking these tags for
/// versions.
pub(super) const PACKAGE_PREFIX: &str = "file_";
const CATALOG_PREFIX: &str = "catalog_";
/// The tag of the [`PushedTags`].
pub(super) const PUSHED_TAG: &str = "published";
/// The default tag of a module source.
const LATEST: &str = "latest";

/// The manifest digests that were last pushed for the [`version_tags`]. This document is written
/// after the tags, so a run can finish the work of a killed run without reading each tag.
pub(super) type PushedTags = BTreeMap<String, Sha256Digest>;

/// A version tag or `latest`, with the manifest that OpenTofu gets for it.
pub(super) struct ManifestTag {
    pub(super) entry: EntryId,
    pub(super) manifest: OciManifest,
    pub(super) digest: Sha256Digest,
}

pub(super) fn catalog_tag(id: &CatalogId) -> String {
    format!("{CATALOG_PREFIX}{}", name_digest(id))
}

/// Whether `tag` has the form of a [`catalog_tag`], which is also safe in a URL.
pub(super) fn is_catalog_tag(tag: &str) -> bool {
    tag.strip_prefix(CATALOG_PREFIX)
        .is_some_and(|rest| rest.bytes().all(|byte| byte.is_ascii_hexdigit()))
}

/// The tag that keeps the registry from collecting the package at `path` as garbage. It does not
/// depend on the status.
pub(super) fn package_tag(id: &CatalogId, path: &MirrorPath) -> String {
    let name = path.as_str().strip_prefix(id.package_dir().as_str()).unwrap_or_default();
    let name = name.trim_start_matches('/');
    let name = name.strip_prefix(UNLISTED_DIR).unwrap_or(name).trim_start_matches('/');
    let name = name.strip_prefix(PACKAGE_PREFIX).unwrap_or(name);

    version_to_tag(&format!("{PACKAGE_PREFIX}{}", name.replace('/', "__")))
        .unwrap_or_else(|_| format!("{PACKAGE_PREFIX}{}", Sha256Digest::compute(name.as_bytes())))
}

/// The manifest under the [`package_tag`]. For a provider, the version's index also refers to it.
pub(super) fn package_manifest(file: &PackageFile) -> OciManifest {
    let tag = package_tag(&file.catalog, &file.path);
    let (artifact_type, layer) = match file.platform {
        Some(_) => (ArtifactType::Target, Descriptor::package(file.sha256, file.size)),
        None => (ArtifactType::File, Descriptor::file(&tag, file.sha256, file.size)),
    };

    OciManifest { artifact_type, content: vec![layer], tag: Some(tag) }
}

/// The tag of an entry's version; `None` if it has no version, or registries do not allow it.
pub(super) fn version_tag(entry: &Entry) -> Option<String> {
    version_to_tag(&entry.id().version()?).ok()
}

/// The tags of the listed versions. A registry refuses references to missing blobs, so the
/// manifests leave out the packages that `plan` reports as missing or damaged.
pub(super) fn version_tags(catalog: &Catalog, plan: &MirrorPlan) -> BTreeMap<String, ManifestTag> {
    let unusable: BTreeSet<_> = plan.broken().map(|file| &file.path).collect();

    let render = |entry: &Entry, tag: String| {
        let mut files = entry.files(&catalog.id);
        files.retain(|file| !unusable.contains(&file.path));

        let manifest = version_manifest(&files, &tag)?;
        let digest = Sha256Digest::compute(&manifest.render());
        Some((tag, ManifestTag { entry: entry.id(), manifest, digest }))
    };

    let listed = catalog.entries().filter(|entry| entry.status().is_listed());
    let mut tags: BTreeMap<_, _> =
        listed.filter_map(|entry| render(entry, version_tag(entry)?)).collect();

    let latest = newest_module(&tags).and_then(|id| catalog.get(id));
    tags.extend(latest.and_then(|entry| render(entry, LATEST.to_owned())));
    tags
}

pub(super) fn pushed_tags(tags: &BTreeMap<String, ManifestTag>) -> PushedTags {
    tags.iter().map(|(name, tag)| (name.clone(), tag.digest)).collect()
}

/// The module version that gets the `latest` tag. Stable releases rank above pre-releases.
fn newest_module(tags: &BTreeMap<String, ManifestTag>) -> Option<&EntryId> {
    let versions = tags.values().filter_map(|tag| match &tag.entry {
        EntryId::Module(version) => Some((version, &tag.entry)),
        EntryId::Provider(_) | EntryId::Source => None,
    });
    let newest = versions.max_by(|(a, _), (b, _)| {
        b.is_prerelease().cmp(&a.is_prerelease()).then_with(|| a.total_cmp(b))
    });
    newest.map(|(_, id)| id)
}

/// An index of a provider's platforms, or the manifest of a module; `None` without `files`.
fn version_manifest(files: &[PackageFile], tag: &str) -> Option<OciManifest> {
    let target = |file: &PackageFile| {
        let bytes = package_manifest(file).render();
        let digest = Sha256Digest::compute(&bytes);
        Some(Descriptor::target((digest, bytes.len() as u64), file.platform.clone()?))
    };

    let first = files.first()?;
    let (artifact_type, content) = match first.platform {
        Some(_) => (ArtifactType::Provider, files.iter().filter_map(target).collect()),
        None => (ArtifactType::Module, vec![Descriptor::package(first.sha256, first.size)]),
    };

    Some(OciManifest { artifact_type, content, tag: Some(tag.to_owned()) })
}

/// The OCI repository for the packages of a catalog. If the address is not a valid repository name,
/// for example because of upper-case letters, its digest is used instead.
pub(super) fn package_repository(
    location: &OciMirrorLocation,
    id: &CatalogId,
) -> Result<OciRepository, ParseError> {
    if !location.is_flat() {
        return nested_repository(location, id);
    }

    // No host name has an underscore, and only the host has dots, so these names are distinct.
    let named = match id {
        CatalogId::Provider(addr) => location.template().repository(addr).ok(),
        CatalogId::Module(addr) => {
            location.repository(&format!("modules_{}", addr.to_string().replace('/', "."))).ok()
        }
        CatalogId::Repository(_) | CatalogId::Archive(_) => None,
    };
    named.map_or_else(|| location.repository(&format!("other_{}", name_digest(id))), Ok)
}

/// Like [`package_repository`], as if the template were not flat. A mirror with a flat template may
/// have repositories under these names, too.
pub(super) fn nested_repository(
    location: &OciMirrorLocation,
    id: &CatalogId,
) -> Result<OciRepository, ParseError> {
    let named = match id {
        CatalogId::Provider(addr) => location.template().repository(addr),
        CatalogId::Module(_) | CatalogId::Repository(_) | CatalogId::Archive(_) => {
            location.repository(&id.to_string())
        }
    };

    named.or_else(|_| location.repository(&format!("other/{}", name_digest(id))))
}

fn name_digest(id: &CatalogId) -> Sha256Digest {
    Sha256Digest::compute(id.to_string().as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_catalog_has_a_repository() {
        let template = "oci://r.example/m/${type}/${namespace}/${hostname}";
        let flat = "oci://r.example/m/${hostname}.${namespace}.${type}";
        for (url, id, expected) in [
            (flat, "providers/h.example/acme/net", "m/h.example.acme.net"),
            (flat, "modules/h.example/acme/vpc/aws", "m/modules_h.example.acme.vpc.aws"),
            (flat, "modules/h.example/Azure/vnet/azurerm", "m/other_"),
            ("oci://r.example/m/", "providers/h.example/acme/net", "m/h.example/acme/net"),
            ("oci://r.example", "providers/h.example/acme/net", "h.example/acme/net"),
            (template, "providers/h.example/acme/net", "m/net/acme/h.example"),
            (template, "modules/h.example/acme/vpc/aws", "m/modules/h.example/acme/vpc/aws"),
            ("oci://r.example/m", "modules/h.example/Azure/vnet/azurerm", "m/other/"),
            ("oci://r.example/m", "providers/h.example:8443/acme/net", "m/other/"),
        ] {
            let location: OciMirrorLocation = url.parse().unwrap();
            let repository = package_repository(&location, &id.parse().unwrap()).unwrap();

            assert!(repository.name().starts_with(expected), "{id}: {repository}");
        }
    }
}
