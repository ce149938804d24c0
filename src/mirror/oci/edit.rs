//! Changes the manifests of a mirror in an OCI registry.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use futures_util::{StreamExt, TryStreamExt, stream};

use crate::address::{PackageId, ProviderAddr, version_to_tag};
use crate::fs::{DiskError, FileTree};
use crate::hash::{HashScheme, PackageHash, Sha256Digest};
use crate::mirror::oci::contents::{LATEST, has_module_entry, has_provider_entry};
use crate::mirror::oci::error::{name_error, registry_error};
use crate::mirror::oci::repository::{
    FileLocation, Layer, MirrorRepository, package_to_tag, tag_to_package,
};
use crate::mirror::oci::tree::{Freshness, MAX_CONCURRENT_REQUESTS, OciTree};
use crate::oci::{ArtifactType, Descriptor, EMPTY_CONFIG, OciError, OciManifest, PulledManifest};
use crate::registry::VersionDocument;
use crate::version::Version;

/// The content of a layer.
#[derive(Debug, Clone)]
pub(super) struct Blob {
    pub(super) digest: Sha256Digest,
    pub(super) size: u64,
    pub(super) data: Option<Vec<u8>>,
}

/// What becomes of the files in one manifest. Without a blob, a file is removed.
struct Edit {
    section: MirrorRepository,
    layers: Edits,
}

pub(super) type Edits = Vec<(Layer, Option<Blob>)>;

impl OciTree {
    /// Stores or removes files whose content the registry has.
    pub(super) fn apply(
        &self,
        action: &'static str,
        changes: Vec<(PathBuf, Option<Blob>)>,
    ) -> Result<(), DiskError> {
        let mut edits: BTreeMap<(PathBuf, String), Edit> = BTreeMap::new();
        let mut hidden = Vec::new();
        for (path, blob) in changes {
            let section = MirrorRepository::for_path(&path);
            match section.locate(&path).map_err(name_error(action, &self.display_path(&path)))? {
                FileLocation::Tags => {}
                FileLocation::Index(version) => hidden.push((section, version)),
                FileLocation::Layer(layer) => {
                    let key = (section.dir(), layer.tag.clone());
                    let edit = edits.entry(key).or_insert(Edit { section, layers: Vec::new() });
                    edit.layers.push((layer, blob));
                }
            }
        }
        let location = self.display_path(Path::new(""));
        for (section, version) in hidden {
            let tag =
                version_to_tag(&version.to_string()).map_err(name_error(action, &location))?;
            self.driver
                .block_on(self.delete(&section, &tag))
                .map_err(registry_error(action, &location))?;
        }
        for edit in edits.values() {
            self.prepare(&edit.section)?;
        }
        let edits = stream::iter(edits.into_values()).map(|edit| self.edit(edit));
        let done = self
            .driver
            .block_on(edits.buffer_unordered(MAX_CONCURRENT_REQUESTS).try_collect::<()>());
        done.map_err(registry_error(action, &location))
    }

    /// Makes a repository ready for manifests, and lists it among those of the mirror.
    fn prepare(&self, section: &MirrorRepository) -> Result<(), DiskError> {
        let (repository, dir) = (self.repository(section)?, section.dir());
        let is_prepared = || self.prepared.lock();
        if is_prepared().contains(&repository) {
            return Ok(());
        }
        let location = self.display_path(&dir);
        let pushed = self.driver.block_on(self.registry.push_bytes(&repository, EMPTY_CONFIG));
        pushed.map_err(registry_error("write", &location))?;
        self.mark(section)?;
        is_prepared().insert(repository);
        Ok(())
    }

    /// Lists a provider or module among those of the mirror.
    pub(super) fn mark(&self, section: &MirrorRepository) -> Result<(), DiskError> {
        let dir = section.dir();
        if *section == MirrorRepository::Others || self.marked_dirs()?.contains(&dir) {
            return Ok(());
        }
        self.prepare(&MirrorRepository::Others)?;
        let name: Vec<_> = dir.iter().map(|name| name.to_string_lossy()).collect();
        let layer = Layer::for_file(&format!("{}/", name.join("/")));
        let blob = Blob::new(EMPTY_CONFIG);
        let edit = Edit { section: MirrorRepository::Others, layers: vec![(layer, Some(blob))] };
        self.driver
            .block_on(self.edit(edit))
            .map_err(registry_error("write", &self.display_path(&dir)))
    }

    /// Changes the layers of one manifest.
    async fn edit(&self, Edit { section, layers }: Edit) -> Result<(), OciError> {
        let (_pin, repository) = (self.pin(&section), self.location.repository(&section)?);
        let Some((Layer { tag, kind, .. }, _)) = layers.first().cloned() else {
            return Ok(());
        };
        if kind == ArtifactType::Target {
            self.list(&section, &repository, Freshness::Any).await?;
        }
        // A file of its own is replaced as a whole.
        let old = if kind == ArtifactType::File {
            None
        } else {
            self.registry.pull_manifest(&repository, &tag).await?
        };
        let old = old.map(Arc::new).or_else(|| self.listed_image(&section, &tag));
        let old = old.and_then(|it| it.manifest.clone()).filter(|it| it.artifact_type == kind);
        let mut content = old.map(|it| it.content).unwrap_or_default();
        let is_new = content.is_empty();
        let is_recorded = |content: &[Descriptor]| content.iter().any(|it| it.name().is_some());
        let waiting = self.waiting().remove(&(section.dir(), tag.clone())).unwrap_or_default();
        let layers: Vec<_> = waiting.into_iter().chain(layers).collect();
        for (layer, blob) in layers.clone() {
            content.retain(|it| match &layer.name {
                None => !it.is_package(),
                name @ Some(_) => it.name() != name.as_deref(),
            });
            content.extend(blob.map(|blob| blob.described(layer.name.as_deref())));
        }
        if content.is_empty() {
            self.delete(&section, &tag).await?;
            if kind == ArtifactType::Module {
                self.update_latest(&section).await?;
            }
        } else if kind == ArtifactType::Target && is_new && !is_recorded(&content) {
            // Other runs would take it for a package that nothing proves.
            self.waiting().insert((section.dir(), tag), layers);
        } else {
            let manifest = OciManifest { artifact_type: kind, content, tag: Some(tag.clone()) };
            let stored = self.registry.push_manifest(&repository, Some(&tag), &manifest).await?;
            self.record_tag(&section, &tag, Some(stored));
            // Later, the list of versions shows whether it is the right one.
            if kind == ArtifactType::Module && !self.has_tag(&section, LATEST) {
                self.update_latest(&section).await?;
            }
        }
        Ok(())
    }

    fn has_tag(&self, section: &MirrorRepository, tag: &str) -> bool {
        let sections = self.sections();
        sections.get(&section.dir()).is_some_and(|it| it.known.tags.contains_key(tag))
    }

    /// The manifest of a package that others have pushed without a tag of its own.
    fn listed_image(&self, section: &MirrorRepository, tag: &str) -> Option<Arc<PulledManifest>> {
        let MirrorRepository::Provider(addr) = section else {
            return None;
        };
        let id = tag_to_package(addr, tag)?;
        self.sections().get(&section.dir())?.known.listed_image(&id).cloned()
    }

    /// Deletes the manifest that a tag leads to, and thereby the tag.
    async fn delete(&self, section: &MirrorRepository, tag: &str) -> Result<(), OciError> {
        let repository = self.location.repository(section)?;
        if let Some(found) = self.registry.pull_manifest(&repository, tag).await? {
            if found.manifest.is_none() && !found.is_invalid {
                tracing::info!("`{repository}:{tag}` is not from a mirror, so it stays");
                return Ok(());
            }
            let deleted = self.registry.delete_manifest(&repository, found.digest).await;
            match (deleted, found.manifest) {
                (Err(OciError::Rejected { .. }), Some(manifest)) => {
                    return self.empty(section, tag, manifest.artifact_type).await;
                }
                (deleted, _) => deleted?,
            }
        }
        self.record_tag(section, tag, None);
        Ok(())
    }

    /// Lets a tag that the registry keeps lead to nothing.
    async fn empty(
        &self,
        section: &MirrorRepository,
        tag: &str,
        artifact_type: ArtifactType,
    ) -> Result<(), OciError> {
        let repository = self.location.repository(section)?;
        let empty = OciManifest { artifact_type, content: Vec::new(), tag: Some(tag.to_owned()) };
        let pushed = self.registry.push_manifest(&repository, Some(tag), &empty).await?;
        self.record_tag(section, tag, Some(pushed));
        Ok(())
    }

    /// Deletes the tags that led to nothing because the registry did not allow more, if it does so now.
    pub(super) async fn delete_empty(&self) -> Result<(), OciError> {
        let empty: Vec<(PathBuf, String)> = {
            let sections = self.sections();
            let tags = sections.iter().flat_map(|(dir, state)| {
                state.known.tags.iter().map(move |(tag, image)| (dir, tag, image))
            });
            let empty = tags.filter(|(_, tag, image)| {
                let manifest = image.manifest.as_ref().filter(|it| it.content.is_empty());
                manifest.is_some_and(|it| it.tag.as_ref() == Some(tag))
            });
            empty.map(|(dir, tag, _)| (dir.clone(), tag.clone())).collect()
        };
        for (dir, tag) in empty {
            let section = MirrorRepository::for_path(&dir);
            let repository = self.location.repository(&section)?;
            let Some(found) = self.registry.pull_manifest(&repository, &tag).await? else {
                continue;
            };
            if found.manifest.is_some_and(|it| it.content.is_empty()) {
                self.registry.delete_manifest(&repository, found.digest).await?;
                self.record_tag(&section, &tag, None);
            }
        }
        Ok(())
    }

    /// Lets the tag for the newest version of a module lead to it.
    pub(super) async fn update_latest(&self, section: &MirrorRepository) -> Result<(), OciError> {
        let (_pin, repository) = (self.pin(section), self.location.repository(section)?);
        self.list(section, &repository, Freshness::Latest).await?;
        let (newest, latest) = {
            let mut sections = self.sections();
            let known = &sections.entry(section.dir()).or_default().known;
            (known.newest_module().map(|(_, it)| Arc::clone(it)), known.tags.get(LATEST).cloned())
        };
        match (newest, latest) {
            (Some(newest), Some(latest)) if latest.digest == newest.digest => Ok(()),
            (Some(newest), _) if has_module_entry(&newest) => {
                let Some(manifest) = &newest.manifest else {
                    return Ok(());
                };
                let pushed = self.registry.push_manifest(&repository, Some(LATEST), manifest);
                self.record_tag(section, LATEST, Some(pushed.await?));
                Ok(())
            }
            // Its version was deleted.
            (None, Some(latest)) if has_module_entry(&latest) => {
                self.empty(section, LATEST, ArtifactType::Module).await
            }
            _ => Ok(()),
        }
    }

    /// Whether an entry of an index stays, whatever `document` says, because it is not a package of ours.
    fn is_of_others(
        &self,
        section: &MirrorRepository,
        version: &Version,
        document: &VersionDocument,
        entry: &Descriptor,
    ) -> bool {
        let (MirrorRepository::Provider(addr), Some(platform)) = (section, &entry.platform) else {
            return !entry.is_target();
        };
        let id =
            PackageId { addr: addr.clone(), version: version.clone(), platform: platform.clone() };
        let sections = self.sections();
        let image = sections.get(&section.dir()).and_then(|it| it.known.image(&id, entry.digest));
        let is_of_others = image.is_some_and(|image| !has_provider_entry(image));
        !entry.is_target() || (is_of_others && !document.archives.contains_key(platform))
    }

    /// Writes the index of a version, from the list of its packages.
    pub(super) async fn write_index(
        &self,
        addr: &ProviderAddr,
        version: &Version,
        document: &VersionDocument,
    ) -> Result<(), OciError> {
        let section = MirrorRepository::Provider(addr.clone());
        let (_pin, repository) = (self.pin(&section), self.location.repository(&section)?);
        self.list(&section, &repository, Freshness::Any).await?;
        let tag = version_to_tag(&version.to_string())?;
        let old = self.registry.pull_manifest(&repository, &tag).await?.and_then(|it| it.manifest);
        let old = old.filter(|it| it.artifact_type == ArtifactType::Provider);
        let mut content = old.map(|it| it.content).unwrap_or_default();
        content.retain(|it| self.is_of_others(&section, version, document, it));
        for (platform, entry) in &document.archives {
            let id = PackageId {
                addr: addr.clone(),
                version: version.clone(),
                platform: platform.clone(),
            };
            let image = {
                let mut sections = self.sections();
                let known = &sections.entry(section.dir()).or_default().known;
                let tagged = known.tags.get(&package_to_tag(&id)?);
                let mut images = tagged.into_iter().chain(known.listed_image(&id));
                images.find(|image| has_package(image, &entry.hashes)).cloned()
            };
            let Some(image) = image else {
                tracing::info!("the registry has no manifest of {id}");
                continue;
            };
            let h1 = entry.hashes.iter().find(|hash| hash.scheme() == HashScheme::H1);
            content.push(Descriptor::target(
                (image.digest, image.size),
                platform.clone(),
                h1.map(PackageHash::as_str),
            ));
        }
        if content.is_empty() {
            return self.delete(&section, &tag).await;
        }
        content.sort_by(|a, b| a.platform.cmp(&b.platform));
        let (artifact_type, new) = (ArtifactType::Provider, Some(tag.clone()));
        let index = OciManifest { artifact_type, content, tag: new };
        let stored = self.registry.push_manifest(&repository, Some(&tag), &index).await?;
        self.record_tag(&section, &tag, Some(stored));
        Ok(())
    }
}

impl Blob {
    pub(super) fn new(bytes: &[u8]) -> Self {
        Self {
            digest: Sha256Digest::compute(bytes),
            size: bytes.len() as u64,
            data: Some(bytes.to_owned()),
        }
    }

    /// The layer with this name, or that of a package.
    fn described(&self, name: Option<&str>) -> Descriptor {
        let Some(name) = name else {
            return Descriptor::package(self.digest, self.size);
        };
        let layer = Descriptor::file(name, self.digest, self.size);
        self.data.as_ref().map_or(layer.clone(), |data| layer.with_data(data))
    }
}

/// Whether a manifest has the package that a list of versions names.
fn has_package(image: &PulledManifest, hashes: &[PackageHash]) -> bool {
    let package = image.manifest.as_ref().and_then(OciManifest::package);
    let mut listed = hashes.iter().filter(|hash| hash.scheme() == HashScheme::Zh).peekable();
    package.is_some_and(|package| {
        listed.peek().is_none() || listed.any(|hash| *hash == PackageHash::zh(package.digest))
    })
}
