//! Reads and writes the files of a mirror in an OCI registry.
//!
//! Trees block, so the threads that call these functions drive the requests themselves.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::fmt;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use parking_lot::{Mutex, MutexGuard};

use crate::address::{OciRepository, tag_to_version, version_to_tag};
use crate::diagnostic::with_causes;
use crate::fs;
use crate::fs::{
    DiskError, FileTree, LocalCopy, MirrorProtocol, RootedPath, TempDir, TempFile, TreeEntry,
};
use crate::hash::Sha256Digest;
use crate::http::BlockingRuntime;
use crate::mirror::format::RetentionList;
use crate::mirror::oci::contents::{Contents, Item};
use crate::mirror::oci::edit::{Blob, Edits};
use crate::mirror::oci::error::{name_error, registry_error};
use crate::mirror::oci::file_tag::tag_to_path;
use crate::mirror::oci::listing::State;
use crate::mirror::oci::location::OciMirrorLocation;
use crate::mirror::oci::repository::{FileLocation, MirrorRepository};
use crate::mirror::store::{MAX_LIST_BYTES, MirrorLayout, RETENTION_DIR};
use crate::oci::OciClient;
use crate::registry::VersionDocument;
use crate::version::ModuleVersion;

/// How many small requests are made at once.
pub(super) const MAX_CONCURRENT_REQUESTS: usize = 16;

pub(crate) struct OciTree {
    pub(super) location: OciMirrorLocation,
    pub(super) registry: OciClient,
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
    pub(super) driver: BlockingRuntime,
}

/// The directories of a provider or module, by its name.
fn dirs_of(name: &str) -> Vec<PathBuf> {
    match MirrorRepository::for_path(Path::new(name)) {
        MirrorRepository::Others => Vec::new(),
        section @ MirrorRepository::Module(_) => vec![section.dir()],
        MirrorRepository::Provider(addr) => {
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
        f.debug_tuple("OciTree").field(&self.location.to_string()).finish()
    }
}

impl OciTree {
    /// Makes no request. Files are prepared in the directory `temporary`, from which leftovers of killed runs
    /// are removed.
    pub(crate) fn open(
        location: OciMirrorLocation,
        registry: OciClient,
        temporary: &RootedPath,
    ) -> Result<Self, DiskError> {
        if let Err(error) = fs::remove_stale_temps(temporary) {
            tracing::info!("{error}");
        }
        let scratch = TempDir::create_private_in(temporary)?;
        let driver = BlockingRuntime::new()
            .map_err(DiskError::wrap("open", Path::new(&location.to_string())))?;
        let (sections, blobs, waiting, prepared, unmarked) = Default::default();
        Ok(Self {
            location,
            registry,
            sections,
            blobs,
            waiting,
            prepared,
            unmarked,
            scratch,
            driver,
        })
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

    pub(super) fn repository(
        &self,
        section: &MirrorRepository,
    ) -> Result<OciRepository, DiskError> {
        let location = self.display_path(&section.dir());
        self.location.repository(section).map_err(name_error("use", &location))
    }

    /// The files of a section.
    fn contents(
        &self,
        section: &MirrorRepository,
        need: Freshness,
    ) -> Result<Arc<Contents>, DiskError> {
        let (_pin, dir) = (self.pin(section), section.dir());
        let repository = self.repository(section)?;
        let listed = self.driver.block_on(self.list(section, &repository, need));
        listed.map_err(registry_error("list", &self.display_path(&dir)))?;
        let mut sections = self.sections();
        let state = sections.entry(dir).or_default();
        let contents = state.contents.take();
        let contents = contents.unwrap_or_else(|| Arc::new(state.known.contents(section)));
        state.contents = Some(Arc::clone(&contents));
        Ok(contents)
    }

    fn item(&self, path: &Path) -> Result<Option<Item>, DiskError> {
        let contents = self.contents(&MirrorRepository::for_path(path), Freshness::Any)?;
        Ok(contents.get(path).cloned())
    }

    /// The directories of the providers and modules that the mirror has listed itself.
    pub(super) fn marked_dirs(&self) -> Result<BTreeSet<PathBuf>, DiskError> {
        self.contents(&MirrorRepository::Others, Freshness::Latest)?;
        let sections = self.sections();
        let Some(state) = sections.get(Path::new("")) else {
            return Ok(BTreeSet::new());
        };
        let layers =
            state.known.tags.values().filter_map(|it| it.manifest.as_ref()?.content.first());
        let names = state.known.tags.keys().filter_map(|tag| tag_to_path(tag));
        let names = names.chain(layers.filter_map(|it| it.name().map(str::to_owned)));
        Ok(names.filter(|name| name.ends_with('/')).flat_map(|name| dirs_of(&name)).collect())
    }

    /// The directories of all providers and modules, with those that runs have wanted, and those that others
    /// have copied here, if the registry lists its repositories.
    fn dirs(&self) -> Result<BTreeSet<PathBuf>, DiskError> {
        let mut dirs = self.marked_dirs()?;
        if self.unmarked.get().is_none() {
            let catalog = self
                .driver
                .block_on(self.registry.list_repositories(self.location.base_repository()));
            let catalog =
                catalog.map_err(registry_error("list", &self.display_path(Path::new(""))))?;
            let names =
                catalog.into_iter().flatten().filter_map(|it| self.location.mirror_dir(&it));
            let mut unmarked = self.retained_dirs()?;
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
        let Ok(repository) = self.repository(&MirrorRepository::for_path(dir)) else {
            return false;
        };
        let tags = self.driver.block_on(self.registry.list_tags(&repository));
        let is_version = |tag: &String| tag_to_version::<ModuleVersion>(tag).is_some();
        // The next step reports errors.
        tags.map_or(true, |tags| tags.iter().flatten().any(is_version))
    }

    /// Whether a repository has packages. One that cannot be read may be private, and counts as empty.
    fn has_packages(&self, dir: &Path) -> bool {
        let contents = self.contents(&MirrorRepository::for_path(dir), Freshness::Any);
        if let Err(error) = &contents {
            tracing::warn!("{}", with_causes(error));
        }
        contents.is_ok_and(|it| !it.is_empty())
    }

    /// The directories of the providers that runs have wanted.
    fn retained_dirs(&self) -> Result<BTreeSet<PathBuf>, DiskError> {
        let mut dirs = BTreeSet::new();
        for (path, item) in self.contents(&MirrorRepository::Others, Freshness::Any)?.iter() {
            if path.starts_with(RETENTION_DIR) {
                let list = RetentionList::parse(&self.bytes(path, item, MAX_LIST_BYTES)?);
                let providers = list.into_iter().flat_map(|it| it.wants.providers.into_keys());
                dirs.extend(providers.map(|addr| MirrorRepository::Provider(addr).dir()));
            }
        }
        Ok(dirs)
    }

    /// The files below a directory, or the file itself, with their content.
    fn items(&self, path: &Path, need: Freshness) -> Result<Vec<(PathBuf, Item)>, DiskError> {
        let section = MirrorRepository::for_path(path);
        let mut sections = vec![section.clone()];
        if section == MirrorRepository::Others {
            let below = self.dirs()?.into_iter().filter(|dir| dir.starts_with(path));
            sections.extend(below.map(|dir| MirrorRepository::for_path(&dir)));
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
        let location = self.display_path(path);
        if item.size() > cap {
            let error =
                io::Error::new(ErrorKind::FileTooLarge, format!("it has more than {cap} bytes"));
            return Err(DiskError::wrap("read", &location)(error));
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
        let repository = self.repository(&MirrorRepository::for_path(path))?;
        let read =
            self.driver.block_on(self.registry.pull_bytes(&repository, layer.digest, layer.size));
        read.map_err(registry_error("read", &location))
    }

    fn download(&self, path: &Path, item: &Item, to: &RootedPath) -> Result<(), DiskError> {
        let Some(layer) = item.layer() else {
            return fs::write_atomically(to, &self.bytes(path, item, u64::MAX)?);
        };
        let repository = self.repository(&MirrorRepository::for_path(path))?;
        let file = TempFile::create_beside(to)?;
        let fetched = self.registry.pull_file(&repository, (layer.digest, layer.size), &file);
        match self.driver.block_on(fetched) {
            // An empty file is a damaged one, which is fetched again.
            Err(error) if error.is_not_found() => {
                tracing::info!("the registry has lost `{}`", self.display_path(path).display());
            }
            fetched => fetched.map_err(registry_error("read", &self.display_path(path)))?,
        }
        file.persist(to)
    }
}

impl FileTree for OciTree {
    fn entries(&self, dir: &Path) -> Result<Vec<TreeEntry>, DiskError> {
        let section = MirrorRepository::for_path(dir);
        let contents = self.contents(&section, Freshness::Latest)?;
        let files = contents.range(dir.to_owned()..).take_while(|(path, _)| path.starts_with(dir));
        let files = files.map(|(path, item)| (path.as_path(), item.size()));
        // Whatever is in them.
        let dirs = if section == MirrorRepository::Others { self.dirs()? } else { BTreeSet::new() };
        let dirs: Vec<_> =
            dirs.iter().filter(|it| it.starts_with(dir)).map(|it| it.join("_")).collect();
        Ok(TreeEntry::from_files(dir, files.chain(dirs.iter().map(|it| (it.as_path(), 0)))))
    }

    fn prefetch(&self, dir: &Path) -> Result<(), DiskError> {
        self.contents(&MirrorRepository::for_path(dir), Freshness::Latest).map(drop)
    }

    fn invalidate(&self, dir: &Path) {
        let section = MirrorRepository::for_path(dir).dir();
        // The manifest of a package is complete when it gets its tag.
        let name = dir.file_name().map(|name| name.to_string_lossy());
        let version = name.and_then(|name| version_to_tag(&name).ok());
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

    fn has_content(&self, path: &Path, bytes: &[u8]) -> bool {
        let item = self.item(path).ok().flatten();
        item.is_some_and(|item| match (&item, item.layer()) {
            (_, Some(layer)) => layer.digest == Sha256Digest::compute(bytes),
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
        Ok(LocalCopy::from_copy(target.unchecked(), home))
    }

    fn write_all(&self, files: &[(&Path, &[u8])]) -> Result<(), DiskError> {
        let mut changes = Vec::new();
        for (path, bytes) in files {
            let (section, location) = (MirrorRepository::for_path(path), self.display_path(path));
            match section.locate(path).map_err(name_error("write", &location))? {
                FileLocation::Tags if matches!(section, MirrorRepository::Module(_)) => {
                    let updated = self.driver.block_on(self.update_latest(&section));
                    updated.map_err(registry_error("write", &location))?;
                }
                FileLocation::Tags => {}
                FileLocation::Index(version) => {
                    let MirrorRepository::Provider(addr) = &section else {
                        continue;
                    };
                    let document = VersionDocument::parse(bytes).unwrap_or_default();
                    let written = self.write_index(addr, &version, &document);
                    self.driver.block_on(written).map_err(registry_error("write", &location))?;
                }
                FileLocation::Layer(_) => {
                    let repository = self.repository(&section)?;
                    let pushed = self.registry.push_bytes(&repository, bytes.to_vec());
                    self.driver.block_on(pushed).map_err(registry_error("write", &location))?;
                    changes.push(((*path).to_owned(), Some(Blob::new(bytes))));
                }
            }
        }
        self.apply("write", changes)
    }

    fn staging_path(&self, path: &Path) -> RootedPath {
        self.scratch.path().join(path)
    }

    fn put(&self, file: TempFile, path: &Path) -> Result<(), DiskError> {
        let (repository, location) =
            (self.repository(&MirrorRepository::for_path(path))?, self.display_path(path));
        let digest = fs::sha256_file(file.path())?;
        let size = file.file().metadata().map_err(DiskError::wrap("read", file.path()))?.len();
        let elsewhere = self.blobs().get(&digest).filter(|it| **it != repository).cloned();
        let sent = self.registry.push_file(&repository, &file, (digest, size), elsewhere.as_ref());
        self.driver.block_on(sent).map_err(registry_error("write", &location))?;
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

    fn max_writers(&self) -> usize {
        MAX_CONCURRENT_REQUESTS
    }

    fn compact(&self) -> Result<(), DiskError> {
        let used: Vec<PathBuf> = self.sections().keys().cloned().collect();
        for dir in used.iter().filter(|dir| self.has_packages(dir)) {
            self.mark(&MirrorRepository::for_path(dir))?;
        }
        let deleted = self.driver.block_on(self.delete_empty());
        deleted.map_err(registry_error("delete", &self.display_path(Path::new(""))))
    }

    fn display_path(&self, path: &Path) -> PathBuf {
        fs::join_for_display(Path::new(&self.location.to_string()), path)
    }

    fn local_dir(&self) -> Option<&RootedPath> {
        None
    }

    fn protocol(&self) -> MirrorProtocol {
        MirrorProtocol::Oci
    }
}
