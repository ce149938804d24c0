//! Lists and downloads the objects of a module source: an archive, or a directory with everything
//! below it.
//!
//! The bucket may be hostile. Attacks and defences:
//! - *An endless listing, or one with more objects than a module has files*: the number of objects
//!   and the time between two of them are limited.
//! - *An object that is larger than its listing says*: its download stops there.
//! - *Names that escape the directory*: the library refuses `..` and empty parts, and the code that
//!   creates the files checks the names again.

use std::fmt;
use std::fs::File;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use futures_util::{StreamExt, TryStreamExt};
use object_store::path::Path as Key;
use object_store::{GetOptions, ObjectMeta, ObjectStore};
use tokio::time::{Instant, timeout_at};

use provender_foundation::fs::DiskError;

use crate::bucket::error::{config_error, transfer_error};
use crate::bucket::location::{BucketLocation, BucketSettings};
use crate::bucket::object_address::ObjectAddress;
use crate::bucket::transfer::{TransferError, download};
use crate::http::Client;

/// The time limit for a whole listing. Without it, a server could prolong the listing by sending
/// one object per page.
const LIST_TIMEOUT: Duration = Duration::from_mins(10);

/// A client for the object or directory at one [`ObjectAddress`].
pub struct ObjectReader {
    address: ObjectAddress,
    store: Arc<dyn ObjectStore>,
    stall_timeout: Duration,
    /// The time limit for one page of a listing.
    page_timeout: Duration,
}

/// An object below a directory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListedObject {
    key: Key,
    /// The path of the object, relative to the listed directory.
    pub name: String,
    pub size: u64,
}

/// Leaves out the store, whose `Debug` output contains credentials.
impl fmt::Debug for ObjectReader {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("ObjectReader").field(&self.address.location.to_string()).finish()
    }
}

impl ObjectReader {
    /// Creates a client without making a request. The region and endpoint of the address override
    /// those of `settings`.
    ///
    /// Fails if a setting is invalid.
    pub fn open(
        address: ObjectAddress,
        settings: BucketSettings,
        http: &Client,
    ) -> Result<Self, DiskError> {
        let location = &address.location;
        let settings = settings.with_variables(address.variables());
        let store = location.open(&settings.with_fips_endpoints(&location.bucket), http);
        let root = PathBuf::from(location.to_string());
        let store = store.map_err(|error| config_error(location.kind, &root, &error))?;

        let stall_timeout = http.stall_timeout();
        let page_timeout = http.options().head_timeout().saturating_add(stall_timeout);
        Ok(Self { address, store, stall_timeout, page_timeout: page_timeout.min(LIST_TIMEOUT) })
    }

    /// The object or directory, for messages.
    pub fn location(&self) -> String {
        self.address.location.to_string()
    }

    /// Writes the object that the address names to a file. Blocks while it writes.
    ///
    /// Fails if the object is missing or exceeds `max_size` bytes, the transfer fails, or the file
    /// cannot be written.
    pub async fn download(&self, to: &File, max_size: u64) -> Result<(), DiskError> {
        let version = self.address.version.clone();
        let options = GetOptions { version, ..GetOptions::default() };
        self.download_key(&self.address.location.prefix, options, to, max_size).await
    }

    /// Writes an object below the directory to a file. Blocks while it writes.
    ///
    /// Fails like [`Self::download`], with the listed size as the limit.
    pub async fn download_listed(&self, object: &ListedObject, to: &File) -> Result<(), DiskError> {
        self.download_key(&object.key, GetOptions::default(), to, object.size).await
    }

    async fn download_key(
        &self,
        key: &Key,
        options: GetOptions,
        mut to: &File,
        max_size: u64,
    ) -> Result<(), DiskError> {
        let result =
            download(&*self.store, key, options, max_size, self.stall_timeout, &mut to).await;
        result.map(drop).map_err(|error| self.to_disk_error("read", key, error))
    }

    fn to_disk_error(&self, action: &'static str, key: &Key, error: TransferError) -> DiskError {
        let location = BucketLocation { prefix: key.clone(), ..self.address.location.clone() };
        let path = PathBuf::from(location.to_string());
        transfer_error(location.kind, action, &path, &path, error)
    }

    /// Lists the objects below the directory, recursively. Stops after `limit + 1`, so that the
    /// caller can detect too many.
    ///
    /// Fails if a request fails, or the listing times out.
    pub async fn list(&self, limit: usize) -> Result<Vec<ListedObject>, DiskError> {
        let dir = &self.address.location.prefix;
        let mut listing = self.store.list(Some(dir)).take(limit + 1);

        let deadline = Instant::now() + LIST_TIMEOUT;
        let mut objects = Vec::new();
        loop {
            let next =
                timeout_at(deadline.min(Instant::now() + self.page_timeout), listing.try_next())
                    .await;
            let next = next.map_err(|_| self.to_disk_error("list", dir, TransferError::Stalled))?;
            match next.map_err(|error| self.to_disk_error("list", dir, error.into()))? {
                Some(object) => objects.extend(self.to_listed_object(object)),
                None => break,
            }
        }

        Ok(objects)
    }

    fn to_listed_object(&self, object: ObjectMeta) -> Option<ListedObject> {
        let prefix = self.address.location.prefix.as_ref();
        let name = object.location.as_ref().strip_prefix(prefix)?.trim_start_matches('/');
        // Skip an object whose key is the listed directory itself.
        if name.is_empty() {
            return None;
        }

        let name = name.to_owned();
        Some(ListedObject { key: object.location, name, size: object.size })
    }
}
