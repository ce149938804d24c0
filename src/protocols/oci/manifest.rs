//! Manifests of OCI registries, as OpenTofu reads them (facts/serving 3, facts/providers 10).
//!
//! OpenTofu reads a provider's version from an index, which refers to one manifest for each
//! platform, and a module from a manifest. In both, the package is the only layer of the type
//! [`ZIP_MEDIA_TYPE`]. Other layers are ignored.
//!
//! Others may be able to write to the registry. Attacks and defences:
//! - *Keys that differ only in case*, such as `Layers` beside `layers`: refused.
//! - *Embedded data that is not the layer, or URLs of other servers*, which other programs may use:
//!   refused.

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};

use provender_foundation::address::Platform;
use provender_foundation::hash::Sha256Digest;
use provender_foundation::json::{self, JsonError};

/// The media type of packages.
const ZIP_MEDIA_TYPE: &str = "archive/zip";
/// The media type of a mirror's files that are not packages, such as catalogs.
const FILE_MEDIA_TYPE: &str = "application/vnd.provender.file";
const EMPTY_MEDIA_TYPE: &str = "application/vnd.oci.empty.v1+json";
/// The content of the configuration that each image manifest has to have.
pub const EMPTY_CONFIG: &[u8] = b"{}";

/// The file name of a layer, for programs that download it.
const TITLE_ANNOTATION: &str = "org.opencontainers.image.title";
/// The tag that the manifest was made for.
const VERSION_ANNOTATION: &str = "org.opencontainers.image.version";

/// The size limit for a file whose content is embedded in its descriptor.
const MAX_EMBEDDED_BYTES: usize = 32 << 10;

/// The size limit for a manifest. OpenTofu refuses larger ones.
pub(crate) const MAX_MANIFEST_BYTES: u64 = 4 << 20;

/// The `artifactType` of a manifest: one of OpenTofu's three, or that of a mirror's own files.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ArtifactType {
    /// An index of a version's packages.
    Provider,
    /// The package for one platform.
    Target,
    Module,
    /// A mirror's own files, such as catalogs, which OpenTofu does not read.
    File,
}

impl ArtifactType {
    const ALL: [Self; 4] = [Self::Provider, Self::Target, Self::Module, Self::File];

    fn name(self) -> &'static str {
        match self {
            Self::Provider => "application/vnd.opentofu.provider",
            Self::Target => "application/vnd.opentofu.provider-target",
            Self::Module => "application/vnd.opentofu.modulepkg",
            Self::File => FILE_MEDIA_TYPE,
        }
    }

    fn parse(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.name() == name)
    }

    /// The media type of a manifest of this type: an image index or an image manifest.
    pub(crate) fn media_type(self) -> &'static str {
        match self {
            Self::Provider => "application/vnd.oci.image.index.v1+json",
            Self::Target | Self::Module | Self::File => {
                "application/vnd.oci.image.manifest.v1+json"
            }
        }
    }
}

/// A reference from a manifest to a layer or to another manifest, by digest and size in bytes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "RawDescriptor", into = "RawDescriptor")]
pub struct Descriptor {
    pub(crate) media_type: String,
    pub digest: Sha256Digest,
    pub size: u64,
    /// The `artifactType` of the referenced manifest. It stays text, because other programs may add
    /// types that we do not know.
    artifact_type: Option<String>,
    pub platform: Option<Platform>,
    annotations: BTreeMap<String, String>,
    data: Option<Vec<u8>>,
}

/// An index or an image manifest.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OciManifest {
    pub artifact_type: ArtifactType,
    /// The `manifests` of an index, or the `layers` of an image manifest.
    pub content: Vec<Descriptor>,
    /// The tag that this manifest was made for. Deleting a manifest deletes all its tags, so two
    /// tags with the same content need different manifests.
    pub tag: Option<String>,
}

impl Descriptor {
    /// A package with this digest.
    pub fn package(digest: Sha256Digest, size: u64) -> Self {
        Self::new(ZIP_MEDIA_TYPE, digest, size)
    }

    /// A file of a mirror.
    pub fn file(name: &str, digest: Sha256Digest, size: u64) -> Self {
        let annotations = [(TITLE_ANNOTATION.to_owned(), name.to_owned())].into();
        Self { annotations, ..Self::new(FILE_MEDIA_TYPE, digest, size) }
    }

    /// Embeds the content, if it is small, so that readers need no further request.
    #[must_use]
    pub fn with_data(self, bytes: &[u8]) -> Self {
        let data = (bytes.len() <= MAX_EMBEDDED_BYTES).then(|| bytes.to_owned());
        Self { data, ..self }
    }

    /// A version's package for one platform, in an index.
    pub fn target((digest, size): (Sha256Digest, u64), platform: Platform) -> Self {
        let kind = ArtifactType::Target;
        Self {
            artifact_type: Some(kind.name().to_owned()),
            platform: Some(platform),
            ..Self::new(kind.media_type(), digest, size)
        }
    }

    fn new(media_type: &str, digest: Sha256Digest, size: u64) -> Self {
        Self {
            media_type: media_type.to_owned(),
            digest,
            size,
            artifact_type: None,
            platform: None,
            annotations: BTreeMap::new(),
            data: None,
        }
    }

    pub(crate) fn is_package(&self) -> bool {
        self.media_type == ZIP_MEDIA_TYPE
    }

    /// Whether an entry of an index is a package that OpenTofu sees.
    pub fn is_target(&self) -> bool {
        self.artifact_type.as_deref() == Some(ArtifactType::Target.name())
    }

    /// The name of a mirror's file.
    pub fn name(&self) -> Option<&str> {
        if self.media_type != FILE_MEDIA_TYPE {
            return None;
        }

        self.annotations.get(TITLE_ANNOTATION).map(String::as_str)
    }

    /// The embedded content.
    pub fn data(&self) -> Option<&[u8]> {
        self.data.as_deref()
    }
}

/// The fields that distinguish OpenTofu's manifests from others.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ManifestHeader {
    media_type: Option<String>,
    artifact_type: Option<String>,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct RawManifest {
    #[serde(skip_deserializing)]
    schema_version: u8,
    media_type: String,
    artifact_type: String,
    #[serde(skip_deserializing, skip_serializing_if = "Option::is_none")]
    config: Option<Descriptor>,
    #[serde(skip_serializing_if = "Option::is_none")]
    manifests: Option<Vec<Descriptor>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    layers: Option<Vec<Descriptor>>,
    #[serde(deserialize_with = "json::invalid_as_none", skip_serializing_if = "Option::is_none")]
    annotations: Option<BTreeMap<String, String>>,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct RawDescriptor {
    #[serde(deserialize_with = "json::null_as_default")]
    media_type: String,
    digest: String,
    #[serde(deserialize_with = "json::null_as_default")]
    size: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    artifact_type: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    platform: Option<RawPlatform>,
    #[serde(
        deserialize_with = "json::null_as_default",
        skip_serializing_if = "BTreeMap::is_empty"
    )]
    annotations: BTreeMap<String, String>,
    /// The content in base64.
    #[serde(skip_serializing_if = "Option::is_none")]
    data: Option<String>,
    #[serde(skip_serializing)]
    urls: Option<IgnoredAny>,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct RawPlatform {
    #[serde(deserialize_with = "json::null_as_default")]
    os: String,
    #[serde(deserialize_with = "json::null_as_default")]
    architecture: String,
    #[serde(rename = "os.version", deserialize_with = "json::null_as_default", skip_serializing)]
    os_version: String,
}

impl TryFrom<RawDescriptor> for Descriptor {
    type Error = &'static str;

    fn try_from(raw: RawDescriptor) -> Result<Self, Self::Error> {
        let RawDescriptor { media_type, size, artifact_type, annotations, .. } = raw;

        let digest = raw.digest.strip_prefix("sha256:").and_then(|hex| hex.parse().ok());
        let digest = digest.ok_or("`digest` must be a SHA-256 digest")?;

        let data = raw.data.map(|text| STANDARD.decode(text).unwrap_or_default());
        if data.as_ref().is_some_and(|bytes| Sha256Digest::compute(bytes) != digest)
            || raw.urls.is_some()
        {
            return Err("`data` or `urls` may refer to content that differs from `digest`");
        }

        // OpenTofu skips entries for one version of an operating system.
        let platform = raw.platform.filter(|platform| platform.os_version.is_empty());
        let platform = platform
            .and_then(|platform| format!("{}_{}", platform.os, platform.architecture).parse().ok());
        let annotations =
            annotations.into_iter().filter(|(name, _)| name == TITLE_ANNOTATION).collect();

        Ok(Self { media_type, digest, size, artifact_type, platform, annotations, data })
    }
}

impl From<Descriptor> for RawDescriptor {
    fn from(descriptor: Descriptor) -> Self {
        let Descriptor { media_type, digest, size, artifact_type, platform, annotations, data } =
            descriptor;
        let platform = platform.map(|platform| RawPlatform {
            os: platform.os().to_owned(),
            architecture: platform.arch().to_owned(),
            os_version: String::new(),
        });
        let digest = format!("sha256:{digest}");
        let data = data.map(|bytes| STANDARD.encode(bytes));

        Self { media_type, digest, size, artifact_type, platform, annotations, data, urls: None }
    }
}

impl OciManifest {
    /// Reads a manifest; `None` if it is of another kind, such as a container image.
    pub(crate) fn parse(document: &[u8]) -> Result<Option<Self>, JsonError> {
        let ManifestHeader { media_type, artifact_type } = json::from_slice(document)?;
        let kind = artifact_type.as_deref().and_then(ArtifactType::parse);
        let Some(artifact_type) =
            kind.filter(|kind| media_type.as_deref() == Some(kind.media_type()))
        else {
            return Ok(None);
        };

        let RawManifest { manifests, layers, annotations, .. } = json::from_slice(document)?;
        let content = if artifact_type == ArtifactType::Provider { manifests } else { layers };
        let tag = annotations.and_then(|mut annotations| annotations.remove(VERSION_ANNOTATION));
        Ok(Some(Self { artifact_type, content: content.unwrap_or_default(), tag }))
    }

    /// Compact JSON with sorted keys, so that equal manifests have equal digests.
    pub fn render(&self) -> Vec<u8> {
        let mut raw = RawManifest {
            schema_version: 2,
            media_type: self.artifact_type.media_type().to_owned(),
            artifact_type: self.artifact_type.name().to_owned(),
            annotations: self.tag.clone().map(|tag| [(VERSION_ANNOTATION.to_owned(), tag)].into()),
            ..RawManifest::default()
        };

        if self.artifact_type == ArtifactType::Provider {
            raw.manifests = Some(self.content.clone());
        } else {
            let digest = Sha256Digest::compute(EMPTY_CONFIG);
            let size = EMPTY_CONFIG.len() as u64;
            raw.config =
                Some(Descriptor::new(EMPTY_MEDIA_TYPE, digest, size).with_data(EMPTY_CONFIG));
            raw.layers = Some(self.content.clone());
        }

        serde_json::json!(raw).to_string().into_bytes()
    }

    /// The manifest's package layer. `None` unless there is exactly one, as OpenTofu requires.
    pub fn package(&self) -> Option<&Descriptor> {
        let mut packages = self.content.iter().filter(|layer| layer.is_package());
        let package = packages.next()?;
        packages.next().is_none().then_some(package)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn manifest() -> OciManifest {
        let file =
            Descriptor::file("x.json", Sha256Digest::compute(b"record"), 6).with_data(b"record");
        let package = Descriptor::package(Sha256Digest::compute(b"zip"), 3);
        OciManifest {
            artifact_type: ArtifactType::Target,
            content: vec![package, file],
            tag: Some("x".to_owned()),
        }
    }

    #[test]
    fn manifests_round_trip() {
        let target =
            Descriptor::target((Sha256Digest::compute(b"{}"), 2), "linux_amd64".parse().unwrap());
        let index =
            OciManifest { artifact_type: ArtifactType::Provider, content: vec![target], tag: None };

        for manifest in [manifest(), index] {
            assert_eq!(OciManifest::parse(&manifest.render()).unwrap().unwrap(), manifest);
        }
    }

    #[test]
    fn other_images_are_not_packages() {
        for text in [
            r#"{"schemaVersion":2}"#,
            r#"{"mediaType":"application/vnd.oci.image.manifest.v1+json","layers":[]}"#,
            r#"{"mediaType":"application/vnd.oci.image.index.v1+json","artifactType":"application/vnd.opentofu.modulepkg"}"#,
        ] {
            assert_eq!(OciManifest::parse(text.as_bytes()).unwrap(), None, "{text}");
        }
    }

    #[test]
    fn second_package_and_duplicate_keys_are_rejected() {
        let mut manifest = manifest();
        let text = String::from_utf8(manifest.render()).unwrap();

        for (name, doubled) in [
            ("\"layers\"", "\"Layers\":[],\"layers\""),
            ("\"artifactType\"", "\"artifactType\":null,\"artifactType\""),
            ("\"size\":3", "\"size\":3,\"size\":3"),
        ] {
            let doubled = text.replacen(name, doubled, 1);
            assert!(OciManifest::parse(doubled.as_bytes()).is_err(), "{doubled}");
        }

        manifest.content.push(manifest.content[0].clone());
        assert_eq!(manifest.package(), None);
    }

    #[test]
    fn embedded_data_must_match_the_layer_digest() {
        let text = String::from_utf8(manifest().render()).unwrap();

        let forged = text.replace(&STANDARD.encode("record"), &STANDARD.encode("forged"));
        assert_ne!(text, forged);
        assert!(OciManifest::parse(forged.as_bytes()).is_err());

        let with_urls = text.replace("\"size\"", "\"urls\":[],\"size\"");
        assert!(OciManifest::parse(with_urls.as_bytes()).is_err());
    }
}
