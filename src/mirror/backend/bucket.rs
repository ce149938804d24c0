//! The files of a mirror in a bucket (facts/serving 4).
//!
//! S3 reads a `+` in the path of a request as a space, and the tools do not escape it. An object
//! with a `+` in its name therefore has an *alias* with a space, and counts as missing without it.

use std::collections::BTreeMap;
use std::fmt;
use std::io::Write;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use futures_util::{StreamExt, TryStreamExt, stream};
use object_store::path::Path as Key;
use object_store::{
    Attribute, Attributes, GetOptions, ObjectMeta, ObjectStore, ObjectStoreExt, PutMode,
    PutOptions, PutResult, UpdateVersion,
};
use tokio::sync::OnceCell;

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::{ConfinedPath, TempFile};
use provender_foundation::hash::Sha256Digest;
use provender_protocols::bucket::{
    BucketKind, BucketLocation, BucketSettings, TransferError, Uploader, config_error, download,
    is_full, is_not_found, is_not_implemented, is_transient_for_key, store_error, transfer_error,
};
use provender_protocols::http::Client;

use crate::backend::emulated_swap::EmulatedSwap;
use crate::backend::files::{FileStore, ListedFile, Listing};
use crate::backend::local::RemoteStagingDir;
use crate::backend::{
    ByteStream, DirListing, LocalCopy, MAX_CONCURRENT_REQUESTS, MAX_PACKAGE_LEN, Revision, Storage,
};
use crate::catalog::MAX_CATALOG_LEN;
use crate::index::IndexFile;
use crate::{MirrorPath, Overwrite, PackageFile};

/// The empty object that tests conditional puts. It stays, so later runs need only one request.
const PROBE_FILE: &str = ".probe";

/// The wait before a deletion is tried again. It doubles with each attempt, up to the maximum.
const FIRST_DELETE_DELAY: Duration = Duration::from_millis(250);
const MAX_DELETE_DELAY: Duration = Duration::from_secs(4);

/// The values of `Cache-Control` (facts/serving 4.3).
const CACHE_PACKAGE: &str = "max-age=31536000, immutable";
const CACHE_INDEX: &str = "max-age=60";
const CACHE_CATALOG: &str = "no-store";

pub(crate) struct BucketStore {
    location: BucketLocation,
    store: Arc<dyn ObjectStore>,
    uploader: Uploader,
    stall_timeout: Duration,
    scratch: RemoteStagingDir,
    has_conditional_puts: OnceCell<bool>,
    /// Whether the store has refused a write for lack of room.
    is_full: AtomicBool,
    /// Writes the catalogs if the bucket has no conditional puts.
    emulated: EmulatedSwap,
}

/// Shows only the location, because the `Debug` output of `object_store` includes credentials.
impl fmt::Debug for BucketStore {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("BucketStore").field(&self.root_name()).finish()
    }
}

impl BucketStore {
    /// Configures the client for the bucket at `location`, without making a request.
    ///
    /// Fails if a setting is invalid.
    pub(crate) fn new(
        location: BucketLocation,
        settings: &BucketSettings,
        http: &Client,
        temp_dir: &Path,
    ) -> Result<Self, Diagnostic> {
        let store = location.open(settings, http);
        let url = PathBuf::from(location.to_string());

        Ok(Self {
            store: store.map_err(|error| config_error(location.kind, &url, &error))?,
            location,
            uploader: Uploader::default(),
            stall_timeout: http.stall_timeout(),
            scratch: RemoteStagingDir::create_in(temp_dir)?,
            has_conditional_puts: OnceCell::new(),
            is_full: AtomicBool::new(false),
            emulated: EmulatedSwap::default(),
        })
    }

    fn key(&self, path: &MirrorPath) -> Result<Key, Diagnostic> {
        let key = Key::parse(format!("{}/{path}", self.location.prefix));
        key.map_err(|error| self.error("use", path, object_store::Error::from(error)))
    }

    fn path(&self, key: &Key) -> Option<MirrorPath> {
        let relative = key.as_ref().strip_prefix(self.location.prefix.as_ref())?;
        MirrorPath::new(relative.trim_start_matches('/'))
    }

    fn alias(&self, path: &MirrorPath) -> Option<MirrorPath> {
        let has_alias = self.location.kind == BucketKind::S3 && path.as_str().contains('+');
        if !has_alias {
            return None;
        }

        MirrorPath::new(&path.as_str().replace('+', " "))
    }

    /// The key whose object the tools get when they ask for `path`.
    fn served_key(&self, path: &MirrorPath) -> Result<Key, Diagnostic> {
        self.key(self.alias(path).as_ref().unwrap_or(path))
    }

    fn error(
        &self,
        action: &'static str,
        path: &MirrorPath,
        error: impl Into<TransferError>,
    ) -> Diagnostic {
        let error = error.into();
        if matches!(&error, TransferError::Store(error) if is_full(error)) {
            self.is_full.store(true, Ordering::Relaxed);
        }

        let url = PathBuf::from(format!("{}/{path}", self.location));
        transfer_error(self.location.kind, action, &url, self.scratch.path(), error).into()
    }

    /// Turns the "not found" error of a request into `None`.
    fn unless_missing<T>(
        &self,
        action: &'static str,
        path: &MirrorPath,
        result: Result<T, impl Into<TransferError>>,
    ) -> Result<Option<T>, Diagnostic> {
        match result.map_err(Into::into) {
            Ok(value) => Ok(Some(value)),
            Err(TransferError::Store(error)) if is_not_found(&error) => Ok(None),
            Err(error) => Err(self.error(action, path, error)),
        }
    }

    async fn head(&self, path: &MirrorPath) -> Result<Option<ObjectMeta>, Diagnostic> {
        self.unless_missing("read", path, self.store.head(&self.key(path)?).await)
    }

    async fn download(
        &self,
        path: &MirrorPath,
        max_len: u64,
        to: &mut (dyn Write + Send),
    ) -> Result<Result<ObjectMeta, TransferError>, Diagnostic> {
        let key = self.served_key(path)?;
        Ok(download(&*self.store, &key, GetOptions::default(), max_len, self.stall_timeout, to)
            .await)
    }

    async fn write_alias(&self, path: &MirrorPath) -> Result<(), Diagnostic> {
        let Some(alias) = self.alias(path) else { return Ok(()) };

        let copied = self.store.copy(&self.key(path)?, &self.key(&alias)?).await;
        copied.map_err(|error| self.error("copy", path, error))
    }

    async fn write_index_file(
        &self,
        IndexFile { path, bytes }: IndexFile,
    ) -> Result<(), Diagnostic> {
        let written =
            self.put_bytes(&self.key(&path)?, bytes, PutMode::Overwrite, CACHE_INDEX).await;
        written.map_err(|error| self.error("write", &path, error))?;

        self.write_alias(&path).await
    }

    async fn put_bytes(
        &self,
        key: &Key,
        bytes: Vec<u8>,
        mode: PutMode,
        cache: &'static str,
    ) -> object_store::Result<PutResult> {
        let options =
            PutOptions { mode, attributes: attributes(key, cache), ..PutOptions::default() };
        self.store.put_opts(key, bytes.into(), options).await
    }

    async fn delete_keys(&self, keys: Vec<Key>) -> object_store::Result<()> {
        let mut results = self.store.delete_stream(stream::iter(keys).map(Ok).boxed());
        while let Some(result) = results.next().await {
            if let Err(error) = result
                && !is_not_found(&error)
            {
                return Err(error);
            }
        }

        Ok(())
    }

    /// Whether the store refuses to create an object twice. Some ignore the condition
    /// (facts/serving 4.2).
    async fn probe(&self) -> Result<bool, Diagnostic> {
        let path = MirrorPath::catalogs_dir().join(PROBE_FILE);
        let key = self.key(&path)?;

        for _ in 0..2 {
            match self.put_bytes(&key, Vec::new(), PutMode::Create, CACHE_CATALOG).await {
                Ok(_) => {}
                Err(error) if is_conflict(&error) => return Ok(true),
                Err(error) if is_not_implemented(&error) => break,
                Err(error) => return Err(self.error("write", &path, error)),
            }
        }

        tracing::info!("`{}` has no conditional puts", self.location);
        Ok(false)
    }

    /// Google compares generations, and the other stores compare entity tags.
    fn to_revision(&self, e_tag: Option<String>, version: Option<String>) -> Revision {
        let revision = if self.location.kind == BucketKind::Google { version } else { e_tag };
        Revision(revision.unwrap_or_default())
    }
}

#[async_trait]
impl Storage for BucketStore {
    async fn check(&self) -> Result<(), Diagnostic> {
        let listed = self.store.list_with_delimiter(Some(&self.location.prefix)).await;
        let url = PathBuf::from(self.root_name());
        listed.map_err(|error| store_error(self.location.kind, "list", &url, &error))?;
        Ok(())
    }

    async fn list_dir(&self, dir: Option<&MirrorPath>) -> Result<DirListing, Diagnostic> {
        let prefix = dir.map_or_else(|| Ok(self.location.prefix.clone()), |dir| self.key(dir))?;
        let listed = self.store.list_with_delimiter(Some(&prefix)).await.map_err(|error| {
            let url = PathBuf::from(self.root_name()).join(dir.map_or("", MirrorPath::as_str));
            store_error(self.location.kind, "list", &url, &error)
        })?;

        let name = |key: &Key| key.filename().unwrap_or_default().to_owned();
        let dirs = listed.common_prefixes.iter().map(name).collect();
        let mut listing = DirListing { dirs, ..DirListing::default() };

        for object in &listed.objects {
            let name = name(&object.location);
            if DirListing::is_document(&name) {
                listing.documents.insert(name, object.size);
            } else {
                listing.others.push(name);
            }
        }

        Ok(listing)
    }

    async fn delete_files(&self, paths: &[MirrorPath]) -> Result<(), Diagnostic> {
        let Some(first) = paths.first() else { return Ok(()) };

        let aliases: Vec<_> = paths.iter().filter_map(|path| self.alias(path)).collect();
        let keys = aliases.iter().chain(paths).map(|path| self.key(path));
        let keys = keys.collect::<Result<Vec<_>, _>>()?;

        // S3 reports the failures of single keys in a successful response, which `object_store` does
        // not retry. Deleting the other keys again does no harm.
        let mut delay = FIRST_DELETE_DELAY;
        loop {
            match self.delete_keys(keys.clone()).await {
                Err(error) if is_transient_for_key(&error) && delay <= MAX_DELETE_DELAY => {
                    tracing::info!("a deletion has failed in `{}`; trying again", self.location);
                    tokio::time::sleep(delay).await;
                    delay *= 2;
                }
                result => return result.map_err(|error| self.error("remove", first, error)),
            }
        }
    }

    async fn open(&self, file: &PackageFile, range: Range<u64>) -> Result<ByteStream, Diagnostic> {
        if range.is_empty() {
            return Ok(stream::empty().boxed());
        }

        let path = &file.path;
        let options = GetOptions { range: Some(range.into()), ..GetOptions::default() };
        let object = self.store.get_opts(&self.served_key(path)?, options).await;
        let chunks = object.map_err(|error| self.error("read", path, error))?.into_stream();

        let kind = self.location.kind;
        let url = PathBuf::from(format!("{}/{path}", self.location));
        Ok(chunks.map_err(move |error| store_error(kind, "read", &url, &error).into()).boxed())
    }

    async fn is_full(&self) -> bool {
        self.is_full.load(Ordering::Relaxed)
    }

    async fn allows_concurrent_writers(&self) -> Result<bool, Diagnostic> {
        self.has_conditional_puts.get_or_try_init(|| self.probe()).await.copied()
    }

    fn staging_path(&self, path: &MirrorPath) -> ConfinedPath {
        self.scratch.staging_path(path)
    }

    async fn write_marker(&self, path: &MirrorPath, bytes: Vec<u8>) -> Result<(), Diagnostic> {
        self.write(vec![IndexFile { path: path.clone(), bytes }]).await
    }
}

#[async_trait]
impl FileStore for BucketStore {
    fn root_name(&self) -> String {
        self.location.to_string()
    }

    fn root(&self) -> Option<&ConfinedPath> {
        None
    }

    async fn list(&self, dir: &MirrorPath) -> Result<Listing, Diagnostic> {
        let mut objects = self.store.list(Some(&self.key(dir)?));
        let mut listing = Listing::new();
        while let Some(object) =
            objects.try_next().await.map_err(|error| self.error("list", dir, error))?
        {
            let file =
                ListedFile { size: object.size, md5: object.e_tag.as_deref().and_then(parse_md5) };
            listing.extend(self.path(&object.location).map(|path| (path, file)));
        }

        // The tools download the alias, so list it in place of its object.
        let aliased = listing.keys().filter_map(|path| Some((path.clone(), self.alias(path)?)));
        for (path, alias) in aliased.collect::<Vec<_>>() {
            match listing.remove(&alias) {
                Some(served) => listing.insert(path, served),
                None => listing.remove(&path),
            };
        }

        Ok(listing)
    }

    async fn digests(
        &self,
        paths: Vec<MirrorPath>,
    ) -> Result<BTreeMap<MirrorPath, Sha256Digest>, Diagnostic> {
        let digest = |path: MirrorPath| async move {
            let found = self.read(&path).await?;
            Ok::<_, Diagnostic>(found.map(|(bytes, _)| (path, Sha256Digest::compute(&bytes))))
        };

        let digests = stream::iter(paths).map(digest).buffer_unordered(MAX_CONCURRENT_REQUESTS);
        Ok(digests.try_collect::<Vec<_>>().await?.into_iter().flatten().collect())
    }

    async fn read(&self, path: &MirrorPath) -> Result<Option<(Vec<u8>, Revision)>, Diagnostic> {
        let mut bytes = Vec::new();
        let result = self.download(path, MAX_CATALOG_LEN, &mut bytes).await?;

        let object = self.unless_missing("read", path, result)?;
        Ok(object.map(|meta| (bytes, self.to_revision(meta.e_tag, meta.version))))
    }

    async fn file_revision(&self, path: &MirrorPath) -> Result<Option<Revision>, Diagnostic> {
        Ok(self.head(path).await?.map(|meta| self.to_revision(meta.e_tag, meta.version)))
    }

    async fn compare_and_swap(
        &self,
        path: &MirrorPath,
        bytes: Vec<u8>,
        expected: Option<&Revision>,
    ) -> Result<Option<Revision>, Diagnostic> {
        let key = self.key(path)?;
        if !self.allows_concurrent_writers().await? {
            let put = async {
                let result = self.put_bytes(&key, bytes, PutMode::Overwrite, CACHE_CATALOG).await;
                let written = result.map_err(|error| self.error("write", path, error))?;
                Ok(self.to_revision(written.e_tag, written.version))
            };
            return self.emulated.swap(expected, || self.file_revision(path), put).await;
        }

        let mode = expected.map_or(PutMode::Create, |Revision(revision)| {
            let e_tag = Some(revision.clone());
            PutMode::Update(UpdateVersion { version: e_tag.clone(), e_tag })
        });

        match self.put_bytes(&key, bytes, mode, CACHE_CATALOG).await {
            Ok(written) => Ok(Some(self.to_revision(written.e_tag, written.version))),
            Err(error) if is_conflict(&error) => Ok(None),
            Err(error) => Err(self.error("write", path, error)),
        }
    }

    async fn write(&self, files: Vec<IndexFile>) -> Result<(), Diagnostic> {
        let writes = stream::iter(files).map(|file| self.write_index_file(file));
        writes.buffer_unordered(MAX_CONCURRENT_REQUESTS).try_collect().await
    }

    async fn rename(&self, from: &MirrorPath, to: &MirrorPath) -> Result<(), Diagnostic> {
        let copied = self.store.copy(&self.key(from)?, &self.key(to)?).await;
        if self.unless_missing("move", from, copied)?.is_none() {
            return Ok(());
        }

        self.write_alias(to).await?;
        self.delete_files(std::slice::from_ref(from)).await
    }

    async fn put_file(
        &self,
        path: &MirrorPath,
        content: TempFile,
        overwrite: Overwrite,
    ) -> Result<bool, Diagnostic> {
        let key = self.key(path)?;
        let attributes = attributes(&key, CACHE_PACKAGE);
        let is_conditional =
            overwrite == Overwrite::Refuse && self.allows_concurrent_writers().await?;
        let mode = if is_conditional { PutMode::Create } else { PutMode::Overwrite };

        let uploaded = self.uploader.upload(&*self.store, &key, content.file(), attributes, mode);
        let is_stored = match uploaded.await {
            Ok(_) => true,
            Err(TransferError::Store(error)) if is_conflict(&error) => false,
            Err(error) => return Err(self.error("write", path, error)),
        };

        content.discard();

        // The writer that came first may have been killed before it wrote the alias.
        self.write_alias(path).await?;
        Ok(is_stored)
    }

    async fn file_size(&self, path: &MirrorPath) -> Result<Option<u64>, Diagnostic> {
        Ok(self.head(self.alias(path).as_ref().unwrap_or(path)).await?.map(|meta| meta.size))
    }

    async fn fetch_file(&self, path: &MirrorPath) -> Result<LocalCopy, Diagnostic> {
        let mut download = self.scratch.new_download()?;
        let result = self.download(path, MAX_PACKAGE_LEN, &mut download.file).await?;
        result.map_err(|error| self.error("read", path, error))?;

        Ok(download.finish()?)
    }
}

/// Whether the condition of a put did not hold.
fn is_conflict(error: &object_store::Error) -> bool {
    matches!(
        error,
        object_store::Error::AlreadyExists { .. } | object_store::Error::Precondition { .. }
    )
}

/// The tools check the type of JSON documents. Other files are plain bytes, so that no browser
/// displays them.
fn attributes(key: &Key, cache: &'static str) -> Attributes {
    let content_type = match key.extension() {
        Some("json") => "application/json",
        Some("zip") => "application/zip",
        Some(_) | None => "application/octet-stream",
    };
    Attributes::from_iter([
        (Attribute::ContentType, content_type),
        (Attribute::CacheControl, cache),
    ])
}

fn parse_md5(e_tag: &str) -> Option<[u8; 16]> {
    let hex = Some(e_tag.trim_matches('"')).filter(|hex| hex.len() == 32)?;
    u128::from_str_radix(hex, 16).ok().map(u128::to_be_bytes)
}
