//! Hashes and writes the bytes of a package on a separate thread, while the next bytes arrive.

use std::fs::File;
use std::io::{self, BufWriter, Seek, Write};
use std::path::{Path, PathBuf};

use bytes::Bytes;
use sha2::{Digest, Sha256};
use tokio::sync::mpsc::{Receiver, Sender, channel};
use tokio::sync::oneshot;
use tokio::task::{JoinHandle, spawn_blocking};

use crate::disk::{DiskError, ReadBuffer, TempFile};
use crate::hash::Sha256Digest;

/// How many pieces may wait. The HTTP library returns up to about 400 KiB at once, so this limits
/// the memory of a download.
const QUEUE: usize = 4;

/// Smaller pieces are combined into writes of this size.
const WRITE_SIZE: usize = 256 << 10;

enum Order {
    Append(Bytes),
    Restart,
    Tell(oneshot::Sender<Sha256Digest>),
}

/// Writes a package file, and computes the digest of its contents.
pub(super) struct Sink {
    orders: Sender<Order>,
    /// `None` after it has failed.
    worker: Option<JoinHandle<io::Result<Sha256Digest>>>,
    path: PathBuf,
}

impl Sink {
    /// Starts with an empty `target`.
    pub(super) fn start(target: &TempFile) -> Result<Self, DiskError> {
        Self::go_on(target, 0).map(|(sink, _)| sink)
    }

    /// Continues at the end of `target`, and returns its current size. If it has more than `most`
    /// bytes, it cannot be the beginning of the package, so it is emptied first.
    pub(super) fn go_on(target: &TempFile, most: u64) -> Result<(Self, u64), DiskError> {
        let path = target.path().to_owned();
        let open = || {
            let mut file = target.file().try_clone()?;
            let size = file.metadata()?.len();
            let kept = if size <= most { size } else { 0 };
            file.set_len(kept)?;
            file.rewind()?;
            Ok((file, kept))
        };
        let (file, kept) = open().map_err(DiskError::on("write", &path))?;
        let (orders, queue) = channel(QUEUE);
        let worker = spawn_blocking(move || work(file, queue));
        let sink = Self { orders, worker: Some(worker), path };
        Ok((sink, kept))
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    /// Appends `bytes`. Waits if the disk is slower than the network.
    pub(super) async fn append(&mut self, bytes: Bytes) -> Result<(), DiskError> {
        self.order(Order::Append(bytes)).await
    }

    /// Discards everything written so far. Returns once the file is empty, because somebody may read it
    /// as it grows.
    pub(super) async fn restart(&mut self) -> Result<(), DiskError> {
        self.order(Order::Restart).await?;
        self.digest_so_far().await.map(drop)
    }

    /// The digest of the current contents.
    pub(super) async fn digest_so_far(&mut self) -> Result<Sha256Digest, DiskError> {
        let (ask, answer) = oneshot::channel();
        self.order(Order::Tell(ask)).await?;
        match answer.await {
            Ok(digest) => Ok(digest),
            Err(_) => Err(self.failure().await),
        }
    }

    /// Waits until everything is written, and returns the digest.
    pub(super) async fn finish(self) -> Result<Sha256Digest, DiskError> {
        drop(self.orders);
        result(self.worker).await.map_err(DiskError::on("write", &self.path))
    }

    async fn order(&mut self, order: Order) -> Result<(), DiskError> {
        if self.orders.send(order).await.is_ok() {
            return Ok(());
        }
        Err(self.failure().await)
    }

    /// The error that stopped the worker. It only stops early if it fails.
    async fn failure(&mut self) -> DiskError {
        let result = result(self.worker.take()).await;
        let error = result.err().unwrap_or_else(stopped);
        DiskError::on("write", &self.path)(error)
    }
}

async fn result(worker: Option<JoinHandle<io::Result<Sha256Digest>>>) -> io::Result<Sha256Digest> {
    let worker = worker.ok_or_else(stopped)?;
    worker.await.unwrap_or_else(|error| Err(io::Error::other(error)))
}

fn stopped() -> io::Error {
    io::Error::other("an earlier write has failed")
}

/// Hashes the existing contents of the file, then processes the orders.
fn work(mut file: File, mut queue: Receiver<Order>) -> io::Result<Sha256Digest> {
    let mut hasher = Sha256::new();
    hash_rest(&mut file, &mut hasher)?;
    let mut writer = BufWriter::with_capacity(WRITE_SIZE, file);
    let mut batch = Vec::with_capacity(QUEUE);
    while queue.blocking_recv_many(&mut batch, QUEUE) > 0 {
        for order in batch.drain(..) {
            match order {
                Order::Append(bytes) => {
                    hasher.update(&bytes);
                    writer.write_all(&bytes)?;
                }
                Order::Tell(ask) => {
                    let digest = Sha256Digest(hasher.clone().finalize().into());
                    // The receiver may have been cancelled.
                    let _ = ask.send(digest);
                }
                Order::Restart => {
                    hasher = Sha256::new();
                    writer.flush()?;
                    rewind(writer.get_mut())?;
                }
            }
        }
    }
    writer.flush()?;
    Ok(Sha256Digest(hasher.finalize().into()))
}

fn hash_rest(file: &mut File, hasher: &mut Sha256) -> io::Result<()> {
    if file.metadata()?.len() == 0 {
        return Ok(());
    }
    ReadBuffer::new(ReadBuffer::USUAL).hash(file, hasher)
}

fn rewind(file: &mut File) -> io::Result<()> {
    file.set_len(0)?;
    file.rewind()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::RootedPath;

    fn digest_of(bytes: &[u8]) -> Sha256Digest {
        Sha256Digest(Sha256::digest(bytes).into())
    }

    #[tokio::test]
    async fn file_and_digest_hold_what_was_appended_after_the_last_restart() {
        let root = tempfile::tempdir().unwrap();
        let target =
            TempFile::create_beside(&RootedPath::new(root.path()).join("package")).unwrap();
        let mut sink = Sink::start(&target).unwrap();
        sink.append(Bytes::from(vec![1; 3 * WRITE_SIZE])).await.unwrap();
        sink.append(Bytes::from_static(b"wrong")).await.unwrap();
        sink.restart().await.unwrap();
        assert_eq!(std::fs::metadata(target.path()).unwrap().len(), 0);
        sink.append(Bytes::from_static(b"ri")).await.unwrap();
        sink.append(Bytes::from_static(b"ght")).await.unwrap();
        assert_eq!(sink.finish().await.unwrap(), digest_of(b"right"));
        assert_eq!(std::fs::read(target.path()).unwrap(), b"right");
    }

    #[cfg(target_os = "linux")]
    #[tokio::test]
    async fn full_disk_is_told_with_the_path() {
        let file = std::fs::OpenOptions::new().write(true).open("/dev/full").unwrap();
        let (orders, queue) = channel(QUEUE);
        let worker = spawn_blocking(move || work(file, queue));
        let mut sink = Sink { orders, worker: Some(worker), path: "package".into() };
        let big = Bytes::from(vec![0; 2 * WRITE_SIZE]);
        let error = loop {
            if let Err(error) = sink.append(big.clone()).await {
                break error;
            }
        };
        assert_eq!(error.to_string(), "cannot write `package`");
        assert_eq!(error.source.kind(), io::ErrorKind::StorageFull);
        let error = sink.finish().await.unwrap_err();
        assert_eq!(error.source.to_string(), "an earlier write has failed");
    }
}
