//! Reads and writes the files of a mirror in an OCI registry.
//!
//! Trees block, so the threads that call these functions drive the requests themselves.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::fmt;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use parking_lot::{Mutex, MutexGuard};

use super::contents::{Contents, Item};
use super::edit::{Blob, Edits};
use super::fault::{bad_name, fault};
use super::file_tag::file_of_tag;
use super::listing::State;
use super::place::OciMirrorPlace;
use super::section::{Home, Section};
use crate::address::{OciRepository, tag_of_version, version_of_tag};
use crate::disk::{
    self, Clients, DiskError, Entry, FileTree, LocalCopy, RootedPath, TempDir, TempFile,
};
use crate::document::{VersionDocument, WantedList};
use crate::failure::with_causes;
use crate::hash::Sha256Digest;
use crate::http::Driver;
use crate::registry::OciRegistry;
use crate::store::MirrorLayout;
use crate::store::wanted_lists::{LIST_CAP, WANTED_DIR};
use crate::version::ModuleVersion;

/// How many small requests are made at once.
pub(super) const REQUESTS_AT_ONCE: usize = 16;

pub struct OciTree {
    pub(super) place: OciMirrorPlace,
    pub(super) registry: OciRegistry,
    /// By directory.
    sections: Mutex<BTreeMap<PathBuf, State>>,
    /// A repository with the blob, so that others can take it from there.
    blobs: Mutex<HashMap<Sha256Digest, OciRepository>>,
    /// Packages that wait for their records, by directory and tag.
    pub(super) waiting: Mutex<BTreeMap<(PathBuf, String), Edits>>,
    /// The repositories that this process has prepared for manifests.
    pub(super) prepared: Mutex<HashSet<OciRepository>>,
    /// The directories of providers and modules that have lost their mark, or never had one.
    unmarked: OnceLock<BTreeSet<PathBuf>>,
    /// Where files are prepared.
    scratch: TempDir,
    pub(super) driver: Driver,
}

/// The directories of a provider or module, by its name.
fn dirs_of(name: &str) -> Vec<PathBuf> {
    match Section::of(Path::new(name)) {
        Section::Others => Vec::new(),
        section @ Section::Module(_) => vec![section.dir()],
        Section::Provider(addr) => {
            let layout = MirrorLayout::new("");
            vec![
                layout.provider_dir(&addr).unchecked().to_owned(),
                layout.network_dir(&addr).unchecked().to_owned(),
            ]
        }
    }
}

/// How new the answer has to be.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Freshness {
    /// What others have changed since the last list may be missing.
    Any,
    /// Listed anew if this process has changed something since.
    Latest,
}

impl fmt::Debug for OciTree {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("OciTree").field(&self.place.to_string()).finish()
    }
}

impl OciTree {
    /// Makes no request. Files are prepared in the directory `temporary`, from which leftovers of killed runs
    /// are removed.
    pub fn open(
        place: OciMirrorPlace,
        registry: OciRegistry,
        temporary: &RootedPath,
    ) -> Result<Self, DiskError> {
        if let Err(error) = disk::remove_stale_temps(temporary) {
            tracing::info!("{error}");
        }
        let scratch = TempDir::create_private_in(temporary)?;
        let driver = Driver::new().map_err(DiskError::on("open", Path::new(&place.to_string())))?;
        let (sections, blobs, waiting, prepared, unmarked) = Default::default();
        Ok(Self { place, registry, sections, blobs, waiting, prepared, unmarked, scratch, driver })
    }

    pub(super) fn waiting(&self) -> MutexGuard<'_, BTreeMap<(PathBuf, String), Edits>> {
        self.waiting.lock()
    }

    fn blobs(&self) -> MutexGuard<'_, HashMap<Sha256Digest, OciRepository>> {
        self.blobs.lock()
    }

    pub(super) fn sections(&self) -> MutexGuard<'_, BTreeMap<PathBuf, State>> {
        self.sections.lock()
    }

    pub(super) fn repository(&self, section: &Section) -> Result<OciRepository, DiskError> {
        let place = self.place(&section.dir());
        self.place.repository(section).map_err(bad_name("use", &place))
    }

    /// The files of a section.
    fn contents(&self, section: &Section, need: Freshness) -> Result<Arc<Contents>, DiskError> {
        let (_pin, dir) = (self.pin(section), section.dir());
        let repository = self.repository(section)?;
        let listed = self.driver.wait(self.list(section, &repository, need));
        listed.map_err(fault("list", &self.place(&dir)))?;
        let mut sections = self.sections();
        let state = sections.entry(dir).or_default();
        let contents = state.contents.take();
        let contents = contents.unwrap_or_else(|| Arc::new(state.known.contents(section)));
        state.contents = Some(Arc::clone(&contents));
        Ok(contents)
    }

    fn item(&self, path: &Path) -> Result<Option<Item>, DiskError> {
        let contents = self.contents(&Section::of(path), Freshness::Any)?;
        Ok(contents.get(path).cloned())
    }

    /// The directories of the providers and modules that the mirror has listed itself.
    pub(super) fn marked_dirs(&self) -> Result<BTreeSet<PathBuf>, DiskError> {
        self.contents(&Section::Others, Freshness::Latest)?;
        let sections = self.sections();
        let Some(state) = sections.get(Path::new("")) else {
            return Ok(BTreeSet::new());
        };
        let layers =
            state.known.tags.values().filter_map(|it| it.manifest.as_ref()?.content.first());
        let names = state.known.tags.keys().filter_map(|tag| file_of_tag(tag));
        let names = names.chain(layers.filter_map(|it| it.name().map(str::to_owned)));
        Ok(names.filter(|name| name.ends_with('/')).flat_map(|name| dirs_of(&name)).collect())
    }

    /// The directories of all providers and modules, with those that runs have wanted, and those that others
    /// have copied here, if the registry lists its repositories.
    fn dirs(&self) -> Result<BTreeSet<PathBuf>, DiskError> {
        let mut dirs = self.marked_dirs()?;
        if self.unmarked.get().is_none() {
            let catalog = self.driver.wait(self.registry.catalog(self.place.own()));
            let catalog = catalog.map_err(fault("list", &self.place(Path::new(""))))?;
            let names = catalog.into_iter().flatten().filter_map(|it| self.place.dir_of(&it));
            let mut unmarked = self.wanted_dirs()?;
            unmarked.extend(names.flat_map(|name| dirs_of(&name)));
            unmarked.retain(|dir| {
                !dirs.contains(dir) && self.has_versions(dir) && self.has_packages(dir)
            });
            let _ = self.unmarked.set(unmarked);
        }
        dirs.extend(self.unmarked.get().into_iter().flatten().cloned());
        Ok(dirs)
    }

    /// Whether any tag of a repository is a version. Others may have thousands of images.
    fn has_versions(&self, dir: &Path) -> bool {
        let Ok(repository) = self.repository(&Section::of(dir)) else {
            return false;
        };
        let tags = self.driver.wait(self.registry.tags(&repository));
        let is_version = |tag: &String| version_of_tag::<ModuleVersion>(tag).is_some();
        // The next step reports errors.
        tags.map_or(true, |tags| tags.iter().flatten().any(is_version))
    }

    /// Whether a repository has packages. One that cannot be read may be private, and counts as empty.
    fn has_packages(&self, dir: &Path) -> bool {
        let contents = self.contents(&Section::of(dir), Freshness::Any);
        if let Err(error) = &contents {
            tracing::warn!("{}", with_causes(error));
        }
        contents.is_ok_and(|it| !it.is_empty())
    }

    /// The directories of the providers that runs have wanted.
    fn wanted_dirs(&self) -> Result<BTreeSet<PathBuf>, DiskError> {
        let mut dirs = BTreeSet::new();
        for (path, item) in self.contents(&Section::Others, Freshness::Any)?.iter() {
            if path.starts_with(WANTED_DIR) {
                let list = WantedList::parse(&self.bytes(path, item, LIST_CAP)?);
                let providers = list.into_iter().flat_map(|it| it.wants.providers.into_keys());
                dirs.extend(providers.map(|addr| Section::Provider(addr).dir()));
            }
        }
        Ok(dirs)
    }

    /// The files below a directory, or the file itself, with their content.
    fn items(&self, path: &Path, need: Freshness) -> Result<Vec<(PathBuf, Item)>, DiskError> {
        let section = Section::of(path);
        let mut sections = vec![section.clone()];
        if section == Section::Others {
            let below = self.dirs()?.into_iter().filter(|dir| dir.starts_with(path));
            sections.extend(below.map(|dir| Section::of(&dir)));
            sections.dedup();
        }
        let mut items = Vec::new();
        for section in sections {
            let contents = self.contents(&section, need)?;
            let below =
                contents.range(path.to_owned()..).take_while(|(it, _)| it.starts_with(path));
            items.extend(below.map(|(path, item)| (path.clone(), item.clone())));
        }
        Ok(items)
    }

    /// The content of a small file.
    fn bytes(&self, path: &Path, item: &Item, cap: u64) -> Result<Vec<u8>, DiskError> {
        let place = self.place(path);
        if item.size() > cap {
            let error =
                io::Error::new(ErrorKind::FileTooLarge, format!("it has more than {cap} bytes"));
            return Err(DiskError::on("read", &place)(error));
        }
        let Some(layer) = item.layer() else {
            return Ok(match item {
                Item::Text(text) => text.to_vec(),
                Item::Layer(..) => Vec::new(),
            });
        };
        if let Some(data) = layer.data() {
            return Ok(data.to_owned());
        }
        let repository = self.repository(&Section::of(path))?;
        let read = self.driver.wait(self.registry.blob(&repository, layer.digest, layer.size));
        read.map_err(fault("read", &place))
    }

    fn download(&self, path: &Path, item: &Item, to: &RootedPath) -> Result<(), DiskError> {
        let Some(layer) = item.layer() else {
            return disk::write_atomically(to, &self.bytes(path, item, u64::MAX)?);
        };
        let repository = self.repository(&Section::of(path))?;
        let file = TempFile::create_beside(to)?;
        let fetched = self.registry.fetch(&repository, (layer.digest, layer.size), &file);
        match self.driver.wait(fetched) {
            // An empty file is a damaged one, which is fetched again.
            Err(error) if error.is_absence() => {
                tracing::info!("the registry has lost `{}`", self.place(path).display());
            }
            fetched => fetched.map_err(fault("read", &self.place(path)))?,
        }
        file.persist(to)
    }
}

impl FileTree for OciTree {
    fn entries(&self, dir: &Path) -> Result<Vec<Entry>, DiskError> {
        let section = Section::of(dir);
        let contents = self.contents(&section, Freshness::Latest)?;
        let files = contents.range(dir.to_owned()..).take_while(|(path, _)| path.starts_with(dir));
        let files = files.map(|(path, item)| (path.as_path(), item.size()));
        // Whatever is in them.
        let dirs = if section == Section::Others { self.dirs()? } else { BTreeSet::new() };
        let dirs: Vec<_> =
            dirs.iter().filter(|it| it.starts_with(dir)).map(|it| it.join("_")).collect();
        Ok(Entry::all_in(dir, files.chain(dirs.iter().map(|it| (it.as_path(), 0)))))
    }

    fn look_ahead(&self, dir: &Path) -> Result<(), DiskError> {
        self.contents(&Section::of(dir), Freshness::Latest).map(drop)
    }

    fn look_again(&self, dir: &Path) {
        let section = Section::of(dir).dir();
        // The manifest of a package is complete when it gets its tag.
        let name = dir.file_name().map(|name| name.to_string_lossy());
        let version = name.and_then(|name| tag_of_version(&name).ok());
        for (of, state) in self.sections().iter_mut() {
            if *of == section || of.starts_with(dir) {
                state.is_outdated = true;
                let is_whole = of.starts_with(dir);
                let may_change = |tag: &&String| is_whole || Some(*tag) == version.as_ref();
                let tags = state.known.tags.keys().filter(may_change).cloned();
                state.doubted.extend(tags.collect::<Vec<_>>());
            }
        }
    }

    fn files(&self, dir: &Path) -> Result<Vec<PathBuf>, DiskError> {
        Ok(self.items(dir, Freshness::Latest)?.into_iter().map(|(path, _)| path).collect())
    }

    fn size(&self, path: &Path) -> Result<Option<u64>, DiskError> {
        Ok(self.item(path)?.map(|item| item.size()))
    }

    fn read(&self, path: &Path, cap: u64) -> Result<Option<Vec<u8>>, DiskError> {
        self.item(path)?.map(|item| self.bytes(path, &item, cap)).transpose()
    }

    fn holds(&self, path: &Path, bytes: &[u8]) -> bool {
        let item = self.item(path).ok().flatten();
        item.is_some_and(|item| match (&item, item.layer()) {
            (_, Some(layer)) => layer.digest == Sha256Digest::of(bytes),
            (Item::Text(text), None) => **text == *bytes,
            (Item::Layer(..), None) => false,
        })
    }

    fn fetch(&self, path: &Path) -> Result<LocalCopy, DiskError> {
        let home = TempDir::create_private_in(self.scratch.path())?;
        let target = home.path().join(path.file_name().unwrap_or_default());
        for (file, item) in self.items(path, Freshness::Any)? {
            let below = file.strip_prefix(path).unwrap_or(&file);
            let to = if file == path { target.clone() } else { target.join(below) };
            self.download(&file, &item, &to)?;
        }
        Ok(LocalCopy::copy(target.unchecked(), home))
    }

    fn write_all(&self, files: &[(&Path, &[u8])]) -> Result<(), DiskError> {
        let mut changes = Vec::new();
        for (path, bytes) in files {
            let (section, place) = (Section::of(path), self.place(path));
            match section.home(path).map_err(bad_name("write", &place))? {
                Home::Tags if matches!(section, Section::Module(_)) => {
                    let updated = self.driver.wait(self.update_latest(&section));
                    updated.map_err(fault("write", &place))?;
                }
                Home::Tags => {}
                Home::Index(version) => {
                    let Section::Provider(addr) = &section else {
                        continue;
                    };
                    let document = VersionDocument::parse(bytes).unwrap_or_default();
                    let written = self.write_index(addr, &version, &document);
                    self.driver.wait(written).map_err(fault("write", &place))?;
                }
                Home::Layer(_) => {
                    let repository = self.repository(&section)?;
                    let pushed = self.registry.push_bytes(&repository, bytes.to_vec());
                    self.driver.wait(pushed).map_err(fault("write", &place))?;
                    changes.push(((*path).to_owned(), Some(Blob::of(bytes))));
                }
            }
        }
        self.apply("write", changes)
    }

    fn staging(&self, path: &Path) -> RootedPath {
        self.scratch.path().join(path)
    }

    fn put(&self, file: TempFile, path: &Path) -> Result<(), DiskError> {
        let (repository, place) = (self.repository(&Section::of(path))?, self.place(path));
        let digest = disk::sha256(file.path())?;
        let size = file.file().metadata().map_err(DiskError::on("read", file.path()))?.len();
        let elsewhere = self.blobs().get(&digest).filter(|it| **it != repository).cloned();
        let sent = self.registry.push_file(&repository, &file, (digest, size), elsewhere.as_ref());
        self.driver.wait(sent).map_err(fault("write", &place))?;
        self.blobs().insert(digest, repository);
        file.discard();
        self.apply("write", vec![(path.to_owned(), Some(Blob { digest, size, data: None }))])
    }

    fn rename(&self, from: &Path, to: &Path) -> Result<(), DiskError> {
        let mut changes = Vec::new();
        for (path, item) in self.items(from, Freshness::Any)? {
            let Some(layer) = item.layer() else {
                continue;
            };
            let below = path.strip_prefix(from).unwrap_or(&path);
            let target = if path == from { to.to_owned() } else { to.join(below) };
            let data = layer.data().map(<[u8]>::to_vec);
            let blob = Blob { digest: layer.digest, size: layer.size, data };
            changes.push((target, Some(blob)));
        }
        self.apply("move", changes)?;
        self.remove(from)
    }

    fn remove(&self, path: &Path) -> Result<(), DiskError> {
        let files = self.items(path, Freshness::Any)?;
        self.apply("remove", files.into_iter().map(|(path, _)| (path, None)).collect())
    }

    fn writers(&self) -> usize {
        REQUESTS_AT_ONCE
    }

    fn tidy(&self) -> Result<(), DiskError> {
        let used: Vec<PathBuf> = self.sections().keys().cloned().collect();
        for dir in used.iter().filter(|dir| self.has_packages(dir)) {
            self.mark(&Section::of(dir))?;
        }
        let deleted = self.driver.wait(self.delete_empty());
        deleted.map_err(fault("delete", &self.place(Path::new(""))))
    }

    fn place(&self, path: &Path) -> PathBuf {
        disk::place_in(Path::new(&self.place.to_string()), path)
    }

    fn directory(&self) -> Option<&RootedPath> {
        None
    }

    fn clients(&self) -> Clients {
        Clients::Oci
    }
}
