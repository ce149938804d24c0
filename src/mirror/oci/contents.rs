//! The files of a section, from its tags and manifests.

use std::collections::{BTreeMap, HashMap};
use std::fmt::Display;
use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::sync::Arc;

use crate::address::{ModuleAddr, PackageId, ProviderAddr, tag_to_version, version_to_tag};
use crate::fs::SafePath;
use crate::hash::{PackageHash, Sha256Digest};
use crate::mirror::oci::file_tag::{is_tag_for_path, tag_to_path};
use crate::mirror::oci::repository::{
    FileLocation, Layer, MirrorRepository, package_to_tag, tag_to_package,
};
use crate::mirror::store::{ARCHIVE_NAME, CATALOG_ENTRY_NAME, MirrorLayout, VERSIONS_NAME};
use crate::oci::{ArtifactType, Descriptor, OciManifest, PulledManifest};
use crate::registry::{ArchiveEntry, AvailableModuleVersions, MirrorIndex, VersionDocument};
use crate::version::{ModuleVersion, Version};

/// The tag of a module's newest version, which OpenTofu takes if a source names none.
pub(super) const LATEST: &str = "latest";

/// By path from the mirror's root.
pub(super) type Contents = BTreeMap<PathBuf, Item>;

#[derive(Debug, Clone)]
pub(super) enum Item {
    /// The layer with this number.
    Layer(Arc<PulledManifest>, usize),
    /// The text of a list.
    Text(Arc<[u8]>),
}

impl Item {
    /// The layer, if it is one.
    pub(super) fn layer(&self) -> Option<&Descriptor> {
        match self {
            Self::Layer(image, number) => image.manifest.as_ref()?.content.get(*number),
            Self::Text(_) => None,
        }
    }

    pub(super) fn size(&self) -> u64 {
        match self {
            Self::Layer(..) => self.layer().map_or(0, |it| it.size),
            Self::Text(text) => text.len() as u64,
        }
    }
}

/// What is known of a repository.
#[derive(Debug, Default)]
pub(super) struct RepositoryState {
    pub(super) tags: BTreeMap<String, Arc<PulledManifest>>,
    /// Manifests without a tag, to which an index leads.
    pub(super) untagged: HashMap<Sha256Digest, Arc<PulledManifest>>,
}

impl RepositoryState {
    /// The approximate memory that all manifests need.
    pub(super) fn memory(&self) -> u64 {
        self.tags.values().chain(self.untagged.values()).map(|it| it.memory_size()).sum()
    }

    /// The manifest of a package that an index lists.
    pub(super) fn image(
        &self,
        id: &PackageId,
        digest: Sha256Digest,
    ) -> Option<&Arc<PulledManifest>> {
        let tagged = package_to_tag(id).ok().and_then(|tag| self.tags.get(&tag));
        tagged.filter(|it| it.digest == digest).or_else(|| self.untagged.get(&digest))
    }

    /// The manifest of a package in the index of its version.
    pub(super) fn listed_image(&self, id: &PackageId) -> Option<&Arc<PulledManifest>> {
        let index = self.tags.get(&version_to_tag(&id.version.to_string()).ok()?)?;
        let mut listed = Self::listed(&id.addr, &id.version, index.manifest.as_ref()?);
        let (_, target) = listed.find(|(of, _)| of == id)?;
        self.image(id, target.digest)
    }

    /// The packages that OpenTofu finds in the index of a version.
    pub(super) fn listed<'k>(
        addr: &'k ProviderAddr,
        version: &'k Version,
        index: &'k OciManifest,
    ) -> impl Iterator<Item = (PackageId, &'k Descriptor)> {
        let targets = index.content.iter().filter(|it| it.is_target());
        let id =
            move |platform| PackageId { addr: addr.clone(), version: version.clone(), platform };
        targets.filter_map(move |target| Some((id(target.platform.clone()?), target)))
    }

    pub(super) fn contents(&self, section: &MirrorRepository) -> Contents {
        let mut contents = Contents::new();
        match section {
            MirrorRepository::Provider(addr) => self.add_provider(addr, &mut contents),
            MirrorRepository::Module(addr) => self.add_module(addr, &mut contents),
            MirrorRepository::Others => {}
        }
        for (tag, image) in &self.tags {
            if let Some((path, item)) = file(section, tag, image) {
                contents.insert(path, item);
            }
        }
        contents
    }

    fn add_provider(&self, addr: &ProviderAddr, contents: &mut Contents) {
        let (layout, mut versions) = (MirrorLayout::new(""), MirrorIndex::default());
        // What others have pushed beside our packages is left alone.
        let is_ours =
            self.tags.values().chain(self.untagged.values()).any(|it| has_provider_entry(it));
        for (tag, image) in self.tags.iter().filter(|(_, image)| has_provider_entry(image)) {
            if let Some(id) = tag_to_package(addr, tag) {
                add_package(&id, image, contents);
            }
        }
        for (version, index) in self.of_versions::<Version>(ArtifactType::Provider) {
            let Some(index) = &index.manifest else {
                continue;
            };
            let mut document = VersionDocument::default();
            for (id, target) in Self::listed(addr, &version, index) {
                let tagged = package_to_tag(&id).ok().and_then(|tag| self.tags.get(&tag));
                let is_recorded = tagged.is_some_and(|it| has_provider_entry(it));
                let image = self.image(&id, target.digest);
                let is_of_mirror = image.is_none_or(|it| has_provider_entry(it));
                // Copies of a tag have no others, and OpenTofu knows no others.
                if let Some(image) = image.filter(|_| !is_recorded || !is_of_mirror) {
                    add_package(&id, image, contents);
                }
                let package = image.and_then(|it| it.manifest.as_ref()?.package());
                // OpenTofu may find a package where this program finds none, so such an entry stays.
                if is_ours && !is_recorded && !is_of_mirror && package.is_some() {
                    continue;
                }
                let package =
                    package.filter(|it| it.platform.as_ref().is_none_or(|it| *it == id.platform));
                let h1 = target.h1().and_then(|h1| h1.parse::<PackageHash>().ok());
                let hashes = h1.into_iter().chain(package.map(|it| PackageHash::zh(it.digest)));
                let mut entry = ArchiveEntry::new(layout.archive_url(&id), hashes);
                let mut same = Self::listed(addr, &version, index).filter(|(it, _)| *it == id);
                // OpenTofu refuses a platform that is listed twice, and a manifest that is missing or has
                // another size.
                let is_right = image.is_some_and(|it| it.size == target.size);
                if same.nth(1).is_some() || !is_right || package.is_none() {
                    entry.hashes.clear();
                }
                document.archives.insert(id.platform, entry);
            }
            if !document.archives.is_empty() {
                let path = layout.version_document(addr, &version).unchecked().to_owned();
                contents.insert(path, text(document.render()));
                versions.versions.insert(version);
            }
        }
        if !versions.versions.is_empty() {
            contents.insert(layout.index(addr).unchecked().to_owned(), text(versions.render()));
        }
        if self.is_for_tools() {
            self.add_odd_versions(addr, contents);
        }
    }

    /// Whether OpenTofu may read anything here. Otherwise it is a repository of others, such as one for container
    /// images.
    fn is_for_tools(&self) -> bool {
        self.tags.values().any(|it| it.manifest.is_some() || it.is_invalid)
    }

    /// Adds what OpenTofu takes for a version but cannot use, as lists that no mirror writes.
    fn add_odd_versions(&self, addr: &ProviderAddr, contents: &mut Contents) {
        let layout = MirrorLayout::new("");
        for version in self.odd_versions::<Version>(ArtifactType::Provider) {
            contents.insert(
                layout.version_document(addr, &version).unchecked().to_owned(),
                text(String::new()),
            );
        }
        // OpenTofu takes `2` for 2.0.0, which it does not find then.
        let is_loose = |tag: &&String| {
            let is_version = tag.replace('_', "+").parse::<ModuleVersion>().is_ok();
            is_version && tag_to_version::<Version>(tag).is_none()
        };
        for tag in self.tags.keys().filter(is_loose) {
            let dir = layout.provider_dir(addr).unchecked().to_owned();
            contents.insert(dir.join(tag), text(String::new()));
        }
    }

    fn add_module(&self, addr: &ModuleAddr, contents: &mut Contents) {
        let dir = MirrorRepository::Module(addr.clone()).dir();
        let mut versions = Vec::new();
        for (version, image) in self.of_versions::<ModuleVersion>(ArtifactType::Module) {
            let dir = dir.join(version.to_string());
            add_layers(image, ArtifactType::Module, contents, |layer| match layer.name() {
                None => layer.is_package().then(|| dir.join(ARCHIVE_NAME)),
                Some(name) if name == ARCHIVE_NAME || name.contains('/') => None,
                Some(name) => is_inside(name).then(|| dir.join(name)),
            });
            if image.manifest.as_ref().is_some_and(|it| it.package().is_some()) {
                versions.push(version);
            }
        }
        let odd = self.odd_versions::<ModuleVersion>(ArtifactType::Module);
        for version in odd.filter(|_| self.is_for_tools()) {
            let archive = dir.join(version.to_string()).join(ARCHIVE_NAME);
            contents.insert(archive, text(String::new()));
        }
        // A list without its newest version is written again, and with it the tag.
        if let Some((newest, image)) = self.newest_module()
            && has_module_entry(image)
            && self.tags.get(LATEST).is_some_and(|it| it.digest != image.digest)
        {
            versions.retain(|version| *version != newest);
        }
        if !versions.is_empty() {
            let list = AvailableModuleVersions::for_mirror(versions);
            contents.insert(dir.join(VERSIONS_NAME), text(list.render()));
        }
    }

    /// The versions that clients see although their tags lead to something that they cannot use.
    fn odd_versions<V: FromStr + Display>(&self, kind: ArtifactType) -> impl Iterator<Item = V> {
        let odd = self.tags.iter().filter(move |(tag, image)| {
            let manifest = image.manifest.as_ref().filter(|it| it.artifact_type == kind);
            // A mirror has emptied the tag, because the registry did not allow more.
            let is_emptied =
                |it: &OciManifest| it.content.is_empty() && it.tag.as_ref() == Some(tag);
            !manifest.is_some_and(|it| it.is_usable() || is_emptied(it))
        });
        odd.filter_map(|(tag, _)| tag_to_version(tag))
    }

    /// The newest version of a module that is not a prerelease.
    pub(super) fn newest_module(&self) -> Option<(ModuleVersion, &Arc<PulledManifest>)> {
        let modules = self.of_versions::<ModuleVersion>(ArtifactType::Module);
        let releases = modules.filter(|(version, image)| {
            let package = image.manifest.as_ref().and_then(OciManifest::package);
            !version.is_prerelease() && package.is_some()
        });
        releases.max_by(|(a, _), (b, _)| a.total_cmp(b))
    }

    /// The manifests of this kind with a version as their tag.
    fn of_versions<V: FromStr + Display>(
        &self,
        kind: ArtifactType,
    ) -> impl Iterator<Item = (V, &Arc<PulledManifest>)> {
        let of_kind = move |image: &PulledManifest| {
            image.manifest.as_ref().is_some_and(|it| it.artifact_type == kind)
        };
        let tags = self.tags.iter().filter(move |(_, image)| of_kind(image));
        tags.filter_map(|(tag, image)| Some((tag_to_version(tag)?, image)))
    }
}

/// Whether a mirror has written the manifest of a package, which may be hidden.
pub(super) fn has_provider_entry(image: &PulledManifest) -> bool {
    let manifest = image.manifest.as_ref().filter(|it| it.artifact_type == ArtifactType::Target);
    manifest.is_some_and(|it| it.content.iter().any(|layer| layer.name().is_some()))
}

/// Whether a mirror has written the manifest of a module.
pub(super) fn has_module_entry(image: &PulledManifest) -> bool {
    let content = image.manifest.iter().flat_map(|it| &it.content);
    content.into_iter().any(|layer| layer.name() == Some(CATALOG_ENTRY_NAME))
}

/// The file that a tag leads to, if it is neither a package nor about one.
fn file(
    section: &MirrorRepository,
    tag: &str,
    image: &Arc<PulledManifest>,
) -> Option<(PathBuf, Item)> {
    let dir = section.dir();
    let is_home = |path: &PathBuf, name: &str| {
        let home = section.locate(path);
        home.is_ok_and(|home| home == FileLocation::Layer(Layer::for_file(name)))
    };
    let manifest = image.manifest.as_ref().filter(|it| it.artifact_type == ArtifactType::File);
    // Other programs could read something else in what this one has not written.
    let exact = manifest.filter(|it| Sha256Digest::compute(&it.render()) == image.digest);
    match exact.map(|it| it.content.as_slice()) {
        // The registry did not allow more than that.
        Some([]) => return None,
        Some([layer]) => {
            if let Some(name) = layer.name().filter(|it| is_tag_for_path(tag, it) && is_inside(it))
            {
                let path = Some(dir.join(name)).filter(|path| is_home(path, name))?;
                return Some((path, Item::Layer(Arc::clone(image), 0)));
            }
        }
        Some(_) | None => {}
    }
    let name =
        tag_to_path(tag).filter(|name| *section == MirrorRepository::Others && is_inside(name))?;
    Some((dir.join(name), text(String::new())))
}

/// Adds the package for one platform, and its records.
fn add_package(id: &PackageId, image: &Arc<PulledManifest>, contents: &mut Contents) {
    let layout = MirrorLayout::new("");
    let records = layout.catalog_dir(&id.addr);
    add_layers(image, ArtifactType::Target, contents, |layer| {
        if layer.is_package() {
            return Some(layout.archive(id).unchecked().to_owned());
        }
        let record = Path::new(&id.version.to_string()).join(layer.name()?);
        let (version, platform, _) = MirrorLayout::parse_catalog_entry_path(&record)?;
        (version == id.version && platform == id.platform)
            .then(|| records.join(record).unchecked().to_owned())
    });
}

fn add_layers(
    image: &Arc<PulledManifest>,
    kind: ArtifactType,
    contents: &mut Contents,
    path: impl Fn(&Descriptor) -> Option<PathBuf>,
) {
    let Some(manifest) = image.manifest.as_ref().filter(|it| it.artifact_type == kind) else {
        return;
    };
    // OpenTofu refuses a manifest with several packages.
    let package = manifest.package();
    for (number, layer) in manifest.content.iter().enumerate() {
        if let Some(path) = path(layer).filter(|_| !layer.is_package() || package.is_some()) {
            contents.insert(path, Item::Layer(Arc::clone(image), number));
        }
    }
}

fn text(text: String) -> Item {
    Item::Text(text.into_bytes().into())
}

/// Whether a name from the registry stays below its directory.
fn is_inside(name: &str) -> bool {
    name.parse::<SafePath>().is_ok() && !name.ends_with('/')
}
