//! A part of a bucket as a tree of files.
//!
//! The library is asynchronous, and trees block. So the threads that call these functions drive the
//! requests themselves.
//!
//! S3 reads a `+` in the path of a request as a space. Clients write it literally, so an object with a
//! `+` in its name has a twin with a space (facts/serving 4.3).

use std::collections::{BTreeMap, HashSet};
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use futures_util::{StreamExt, TryStreamExt, stream};
use object_store::path::Path as Key;
use object_store::{GetOptions, ObjectMeta, ObjectStore, ObjectStoreExt, PutOptions, PutPayload};
use parking_lot::{Mutex, MutexGuard};

use crate::bucket::{
    BucketKind, BucketLocation, TransferError, Uploader, config_error, download, is_not_found,
    store_error, transfer_error,
};
use crate::fs;
use crate::fs::{
    DiskError, FileTree, LocalCopy, RootedPath, TempDir, TempFile, TreeEntry, TreeEntryKind,
};
use crate::http::{BlockingRuntime, Client};
use crate::mirror::bucket::content::{CacheLifetime, attributes};
use crate::mirror::bucket::document_cache::DocumentCache;
use crate::mirror::bucket::listing::{ListingCache, Object, Objects, is_below};
use crate::mirror::bucket::pack::{ContentMd5, Pack, PackBuilder, content_md5, parse_etag};

/// How many small objects are written or deleted at once.
const REQUESTS_AT_ONCE: usize = 16;

/// The name of packs. In a copy of the bucket on a disk, it is that of a temporary file.
const PACK_NAME: &str = ".provender-pack.tmp";

/// For tens of thousands of documents.
const PACK_CAP: u64 = 64 << 20;

/// For a package or module, as for those from registries.
const FILE_CAP: u64 = 8 << 30;

/// Larger documents are read one by one.
const MAX_PACKED_BYTES: u64 = 1 << 20;

pub(crate) struct Bucket {
    location: BucketLocation,
    store: Arc<dyn ObjectStore>,
    listing: Mutex<ListingCache>,
    documents: DocumentCache,
    uploads: Uploader,
    /// Where files are prepared.
    scratch: TempDir,
    driver: BlockingRuntime,
}

/// The library would print credentials.
impl fmt::Debug for Bucket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Bucket").field(&self.location.to_string()).finish()
    }
}

impl Bucket {
    /// Opens a bucket with the settings and credentials in the `variables` of the environment. Makes no
    /// request. Files are prepared in the directory `temporary`.
    pub(crate) fn open<'v>(
        location: BucketLocation,
        variables: impl IntoIterator<Item = (&'v str, &'v str)>,
        http: &Client,
        temporary: &RootedPath,
    ) -> Result<Self, DiskError> {
        let store = location.open(variables, http);
        let root = PathBuf::from(location.to_string());
        let store = store.map_err(|error| config_error(location.kind, &root, &error))?;
        Self::new(location, store, temporary)
    }

    /// Also removes what killed runs left in `temporary`.
    fn new(
        location: BucketLocation,
        store: Arc<dyn ObjectStore>,
        temporary: &RootedPath,
    ) -> Result<Self, DiskError> {
        if let Err(error) = fs::remove_stale_temps(temporary) {
            tracing::info!("{error}");
        }
        let scratch = TempDir::create_private_in(temporary)?;
        let root = PathBuf::from(location.to_string());
        Ok(Self {
            location,
            store,
            listing: Mutex::default(),
            documents: DocumentCache::default(),
            uploads: Uploader::default(),
            scratch,
            driver: BlockingRuntime::new().map_err(DiskError::wrap("open", &root))?,
        })
    }

    /// Drives a request on this thread.
    fn wait<T>(&self, request: impl Future<Output = T>) -> T {
        self.driver.block_on(request)
    }

    fn listing(&self) -> MutexGuard<'_, ListingCache> {
        self.listing.lock()
    }

    fn fault<'a>(
        &'a self,
        action: &'static str,
        path: &'a Path,
    ) -> impl Fn(object_store::Error) -> DiskError + 'a {
        move |error| store_error(self.location.kind, action, &self.display_path(path), &error)
    }

    fn transfer_fault(&self, action: &'static str, path: &Path, error: TransferError) -> DiskError {
        let (kind, scratch) = (self.location.kind, self.scratch.path());
        transfer_error(kind, action, &self.display_path(path), scratch.unchecked(), error)
    }

    /// The names of the objects below `dir`. Asks the store if that is necessary.
    fn below(&self, dir: &str) -> Result<Vec<String>, DiskError> {
        self.list(dir)?;
        Ok(self.listing().objects_below(dir).map(|(name, _)| name.clone()).collect())
    }

    /// Asks for the objects below `dir`, unless they are known.
    fn list(&self, dir: &str) -> Result<(), DiskError> {
        let asked = {
            let listing = self.listing();
            if listing.is_current(dir) {
                return Ok(());
            }
            listing.generation()
        };
        let path = Path::new(dir);
        let key = self.key(dir, path)?;
        let named = |it: ObjectMeta| Some((self.name(&it.location)?, object(&it)));
        let found = self.store.list(Some(&key)).try_filter_map(async |it| Ok(named(it)));
        let found = self.wait(found.try_collect::<Objects>());
        let mut found = found.map_err(self.fault("list", path))?;
        self.hide_twins(&mut found);
        self.listing().update(dir, found, asked);
        Ok(())
    }

    /// The key of an object or directory.
    fn key(&self, name: &str, path: &Path) -> Result<Key, DiskError> {
        let prefix = self.location.prefix.as_ref();
        let key = match (prefix, name) {
            ("", name) => Key::parse(name),
            (prefix, "") => Key::parse(prefix),
            (prefix, name) => Key::parse(format!("{prefix}/{name}")),
        };
        key.map_err(|error| self.fault("use", path)(error.into()))
    }

    /// The name of an object from the mirror's root.
    fn name(&self, key: &Key) -> Option<String> {
        let prefix = self.location.prefix.as_ref();
        let rest = key.as_ref().strip_prefix(prefix)?;
        if prefix.is_empty() {
            Some(rest.to_owned())
        } else {
            rest.strip_prefix('/').map(str::to_owned)
        }
    }

    fn twin(&self, name: &str) -> Option<String> {
        (self.location.kind == BucketKind::S3 && name.contains('+')).then(|| name.replace('+', " "))
    }

    /// Leaves out twins, and objects that clients cannot get because their twin is missing or another.
    fn hide_twins(&self, objects: &mut Objects) {
        let twins: Vec<(String, String)> =
            objects.keys().filter_map(|name| Some((name.clone(), self.twin(name)?))).collect();
        for (name, twin) in twins {
            let size = objects.remove(&twin).map(|it| it.size);
            if objects.get(&name).map(|it| it.size) != size {
                objects.remove(&name);
            }
        }
    }

    async fn write_twin(&self, name: &str, path: &Path) -> Result<(), DiskError> {
        let Some(twin) = self.twin(name) else {
            return Ok(());
        };
        let (from, to) = (self.key(name, path)?, self.key(&twin, path)?);
        self.store.copy(&from, &to).await.map_err(self.fault("copy", path))
    }

    async fn write_one(&self, path: &Path, bytes: &[u8]) -> Result<(), DiskError> {
        let name = name_of(path);
        let key = self.key(&name, path)?;
        let attributes = attributes(&key, CacheLifetime::Minute);
        let options = PutOptions { attributes, ..PutOptions::default() };
        let payload = PutPayload::from(bytes.to_vec());
        let written = self.store.put_opts(&key, payload, options).await;
        let written = written.map_err(self.fault("write", path))?;
        self.write_twin(&name, path).await?;
        let tag = written.e_tag.as_deref().and_then(parse_etag);
        self.documents.insert(bytes);
        self.listing().put(&name, Object { size: bytes.len() as u64, tag });
        Ok(())
    }

    async fn remove_all(&self, path: &Path, names: &[String]) -> Result<(), DiskError> {
        let twins = names.iter().filter_map(|name| self.twin(name));
        let keys = names.iter().cloned().chain(twins).map(|name| self.key(&name, path));
        let keys = keys.collect::<Result<Vec<_>, _>>()?;
        let mut removed = self.store.delete_stream(stream::iter(keys).map(Ok).boxed());
        while let Some(result) = removed.next().await {
            match result {
                Err(error) if !is_not_found(&error) => {
                    return Err(self.fault("remove", path)(error));
                }
                Ok(_) | Err(_) => {}
            }
        }
        let mut listing = self.listing();
        for name in names {
            listing.remove(name);
        }
        Ok(())
    }

    async fn copy_one(&self, from: &str, to: &str) -> Result<(), DiskError> {
        let path = Path::new(from);
        let keys = (self.key(from, path)?, self.key(to, path)?);
        self.store.copy(&keys.0, &keys.1).await.map_err(self.fault("move", path))?;
        self.write_twin(to, path).await?;
        let moved = self.listing().get(from);
        self.listing().put(to, moved.unwrap_or(Object { size: 0, tag: None }));
        Ok(())
    }

    /// A document from its pack, if the listing says that it is current.
    fn packed(&self, name: &str) -> Option<Vec<u8>> {
        if self.twin(name).is_some() {
            return None;
        }
        let (tag, dir) = (self.listing().get(name)?.tag?, dir_of_pack(name));
        let packed = self.pack_of(dir).get(&tag);
        packed.or_else(|| {
            self.documents.record_miss(dir, tag);
            self.documents.recent(&tag)
        })
    }

    fn pack_of(&self, dir: &str) -> Arc<Pack> {
        let name = pack_name(dir);
        let may_exist = !self.listing().is_known_missing(&name);
        let read = || {
            let found = self.wait(self.object(&name, PACK_CAP));
            found.inspect_err(|error| tracing::info!("{error}")).ok().flatten()
        };
        self.documents.pack(dir, may_exist, read)
    }

    /// The bytes of an object, which may have at most `cap`; `None` if it does not exist.
    async fn object(&self, name: &str, cap: u64) -> Result<Option<Vec<u8>>, DiskError> {
        let (path, listed) = (Path::new(name), self.listing().get(name).map_or(0, |it| it.size));
        // Packs are large, and a growing vector takes twice the memory.
        let mut bytes = Vec::with_capacity(usize::try_from(listed.min(cap)).unwrap_or_default());
        let (key, options) = (self.key(name, path)?, GetOptions::default());
        match download(&*self.store, &key, options, cap, &mut bytes).await {
            Ok(()) => Ok(Some(bytes)),
            Err(TransferError::Store(error)) if is_not_found(&error) => Ok(None),
            Err(error) => Err(self.transfer_fault("read", path, error)),
        }
    }

    /// What clients get for a document. If the twin is missing or another, the document counts as missing.
    async fn document(&self, name: &str, cap: u64) -> Result<Option<Vec<u8>>, DiskError> {
        let found = self.object(name, cap).await?;
        match self.twin(name) {
            Some(twin) if found != self.object(&twin, cap).await? => Ok(None),
            Some(_) | None => Ok(found),
        }
    }

    /// Writes the pack of a directory: what the old one has, and what was `missed` in it.
    fn write_pack(&self, dir: &str, missed: &HashSet<ContentMd5>) -> Result<(), DiskError> {
        let (old, path) = (&*self.pack_of(dir), PathBuf::from(pack_name(dir)));
        let is_needed = |object: &Object| {
            let is_read = |tag| missed.contains(&tag) || old.has(&tag);
            object.size <= MAX_PACKED_BYTES && object.tag.is_some_and(is_read)
        };
        if !self.listing().covers(dir) {
            self.list(dir)?;
        }
        let objects: Vec<(String, Object)> = {
            let listing = self.listing();
            let needed = listing.objects_below(dir).filter(|(_, object)| is_needed(object));
            needed.map(|(name, object)| (name.clone(), *object)).collect()
        };
        let read = |(name, object): (String, Object)| async move {
            let known = |tag| self.documents.recent(&tag).or_else(|| old.get(&tag));
            match object.tag.and_then(known) {
                Some(document) => Ok(Some(document)),
                None => self.object(&name, MAX_PACKED_BYTES).await,
            }
        };
        let mut documents = Box::pin(stream::iter(objects).map(read).buffered(REQUESTS_AT_ONCE));
        let (mut packer, full) = (PackBuilder::new(), || DiskError::wrap("write", &path));
        while let Some(document) = self.wait(documents.next()) {
            document?.map_or(Ok(()), |document| packer.add(&document)).map_err(full())?;
        }
        let pack = packer.finish().map_err(full())?;
        self.wait(self.write_one(&path, &pack))?;
        self.listing().clear_change(&pack_name(dir));
        Ok(())
    }

    /// The file `path`, or all files below the directory `path`.
    fn all_of(&self, path: &Path) -> Result<Vec<String>, DiskError> {
        if self.size(path)?.is_some() {
            return Ok(vec![name_of(path)]);
        }
        self.below(&name_of(path))
    }

    fn download(&self, name: &str, to: &RootedPath) -> Result<(), DiskError> {
        let path = Path::new(name);
        let mut file = to.create_new()?;
        // Clients get the twin.
        let key = self.key(&self.twin(name).unwrap_or_else(|| name.to_owned()), path)?;
        let cap = self.listing().get(name).map_or(FILE_CAP, |it| it.size.min(FILE_CAP));
        let options = GetOptions::default();
        let done = self.wait(download(&*self.store, &key, options, cap, &mut file));
        done.map_err(|error| self.transfer_fault("read", path, error))
    }
}

impl FileTree for Bucket {
    fn entries(&self, dir: &Path) -> Result<Vec<TreeEntry>, DiskError> {
        let dir_name = name_of(dir);
        let listing = self.listing();
        if listing.is_current(&dir_name) {
            let files = listing.objects_below(&dir_name).filter(|(name, _)| !is_pack(name));
            return Ok(TreeEntry::from_files(
                dir,
                files.map(|(name, it)| (Path::new(name), it.size)),
            ));
        }
        drop(listing);
        let key = self.key(&dir_name, dir)?;
        let found = self.wait(self.store.list_with_delimiter(Some(&key)));
        let found = found.map_err(self.fault("list", dir))?;
        let files = found.objects.iter();
        let files = files.filter_map(|it| Some((it.location.filename()?.to_owned(), object(it))));
        let mut files: Objects = files.collect();
        self.hide_twins(&mut files);
        let dirs = found.common_prefixes.iter().filter_map(|it| it.filename());
        let dirs = dirs.map(|name| (name.to_owned(), TreeEntryKind::Directory));
        let files =
            files.into_iter().map(|(name, it)| (name, TreeEntryKind::File { size: it.size }));
        let mut kinds: BTreeMap<_, _> = dirs.chain(files).collect();
        if dir_name.is_empty() {
            self.listing().update_root(kinds.keys().cloned().collect());
        }
        kinds.remove(PACK_NAME);
        let entry =
            |(name, kind): (String, TreeEntryKind)| TreeEntry { path: dir.join(&name), name, kind };
        Ok(kinds.into_iter().map(entry).collect())
    }

    fn prefetch(&self, dir: &Path) -> Result<(), DiskError> {
        self.list(&name_of(dir))
    }

    fn invalidate(&self, dir: &Path) {
        self.listing().invalidate(&name_of(dir));
    }

    fn files(&self, dir: &Path) -> Result<Vec<PathBuf>, DiskError> {
        let names = self.below(&name_of(dir))?.into_iter().filter(|name| !is_pack(name));
        Ok(names.map(PathBuf::from).collect())
    }

    fn size(&self, path: &Path) -> Result<Option<u64>, DiskError> {
        let name = name_of(path);
        let (known, is_absent) = {
            let listing = self.listing();
            (listing.get(&name), listing.is_known_missing(&name))
        };
        if known.is_some() || is_absent {
            return Ok(known.map(|it| it.size));
        }
        match self.wait(self.store.head(&self.key(&name, path)?)) {
            Ok(found) => Ok(Some(found.size)),
            Err(error) if is_not_found(&error) => Ok(None),
            Err(error) => Err(self.fault("read", path)(error)),
        }
    }

    fn read(&self, path: &Path, cap: u64) -> Result<Option<Vec<u8>>, DiskError> {
        let name = name_of(path);
        if let Some(document) = self.packed(&name).filter(|it| it.len() as u64 <= cap) {
            return Ok(Some(document));
        }
        if self.listing().is_known_missing(&name) {
            return Ok(None);
        }
        let found = self.wait(self.document(&name, cap))?;
        if let Some(document) = &found {
            self.documents.insert(document);
        }
        Ok(found)
    }

    fn has_content(&self, path: &Path, bytes: &[u8]) -> bool {
        let name = name_of(path);
        let known = self.listing().get(&name).filter(|_| self.twin(&name).is_none());
        if known.is_some_and(|it| it.tag == Some(content_md5(bytes))) {
            return true;
        }
        let found = self.read(path, bytes.len() as u64);
        found.is_ok_and(|found| found.as_deref() == Some(bytes))
    }

    fn fetch(&self, path: &Path) -> Result<LocalCopy, DiskError> {
        let home = TempDir::create_private_in(self.scratch.path())?;
        let (names, whole) = (self.all_of(path)?, name_of(path));
        let target = home.path().join(path.file_name().unwrap_or_default());
        if names == [whole.as_str()] {
            self.download(&whole, &target)?;
        } else {
            for name in names.iter().filter(|name| is_below(name, &whole)) {
                let file = target.join(name[whole.len()..].trim_start_matches('/'));
                fs::create_dir_all(&file.parent_dir().unwrap_or_else(|| target.clone()))?;
                self.download(name, &file)?;
            }
        }
        Ok(LocalCopy::from_copy(target.unchecked(), home))
    }

    fn write_all(&self, files: &[(&Path, &[u8])]) -> Result<(), DiskError> {
        let writes = stream::iter(files).map(|(path, bytes)| self.write_one(path, bytes));
        self.wait(writes.buffer_unordered(REQUESTS_AT_ONCE).try_collect())
    }

    fn staging_path(&self, path: &Path) -> RootedPath {
        self.scratch.path().join(path)
    }

    fn put(&self, file: TempFile, path: &Path) -> Result<(), DiskError> {
        let name = name_of(path);
        let key = self.key(&name, path)?;
        let attributes = attributes(&key, CacheLifetime::Forever);
        let sent = self.wait(self.uploads.upload(&*self.store, &key, file.file(), attributes));
        let size = sent.map_err(|error| self.transfer_fault("write", path, error))?;
        self.wait(self.write_twin(&name, path))?;
        self.listing().put(&name, Object { size, tag: None });
        file.discard();
        Ok(())
    }

    fn rename(&self, from: &Path, to: &Path) -> Result<(), DiskError> {
        let (names, start) = (self.all_of(from)?, name_of(from).len());
        let to = name_of(to);
        let copies = names.iter().map(|name| (name, format!("{to}{}", &name[start..])));
        let copies = stream::iter(copies.collect::<Vec<_>>());
        let copies = copies.map(|(from, to)| async move { self.copy_one(from, &to).await });
        self.wait(copies.buffer_unordered(REQUESTS_AT_ONCE).try_collect::<()>())?;
        self.wait(self.remove_all(from, &names))
    }

    fn remove(&self, path: &Path) -> Result<(), DiskError> {
        let names = self.all_of(path)?;
        if names.is_empty() { Ok(()) } else { self.wait(self.remove_all(path, &names)) }
    }

    fn max_writers(&self) -> usize {
        REQUESTS_AT_ONCE
    }

    fn compact(&self) -> Result<(), DiskError> {
        let mut missed = self.documents.take_missed().into_iter();
        missed.try_for_each(|(dir, tags)| self.write_pack(&dir, &tags))
    }

    fn display_path(&self, path: &Path) -> PathBuf {
        fs::join_for_display(Path::new(&self.location.to_string()), path)
    }

    fn local_dir(&self) -> Option<&RootedPath> {
        None
    }
}

/// What a listing says of an object.
fn object(meta: &ObjectMeta) -> Object {
    Object { size: meta.size, tag: meta.e_tag.as_deref().and_then(parse_etag) }
}

/// The directory whose pack has a document: that of its provider, or its own if that is further up.
fn dir_of_pack(name: &str) -> &str {
    /// Host, namespace and type.
    const LEVELS: usize = 3;
    let dirs = name.match_indices('/').take(LEVELS);
    dirs.last().map_or("", |(end, _)| &name[..end])
}

fn pack_name(dir: &str) -> String {
    if dir.is_empty() { PACK_NAME.to_owned() } else { format!("{dir}/{PACK_NAME}") }
}

fn is_pack(name: &str) -> bool {
    name.rsplit('/').next() == Some(PACK_NAME)
}

/// The name of a file or directory from the mirror's root, with slashes on all systems.
fn name_of(path: &Path) -> String {
    let parts: Vec<_> = path.iter().map(|part| part.to_string_lossy()).collect();
    parts.join("/")
}
