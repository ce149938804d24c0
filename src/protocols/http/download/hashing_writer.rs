//! Hashes and writes the bytes of a package on a separate thread, while the next bytes arrive.

use std::fs::File;
use std::io::{self, BufWriter, Seek, Write};
use std::path::PathBuf;

use bytes::Bytes;
use sha2::Digest;
use tokio::sync::mpsc::{Receiver, Sender, channel};
use tokio::sync::oneshot;
use tokio::task::{JoinHandle, spawn_blocking};

use provender_foundation::fs::{DiskError, ReadBuffer, TempFile};
use provender_foundation::hash::{Sha256Digest, Sha256Hasher};

/// How many chunks may wait for the writer thread. The HTTP library returns up to about 400 KiB at
/// once, so this limits the memory of a download.
const QUEUE_LEN: usize = 4;

/// Smaller chunks are combined into writes of this size.
const WRITE_SIZE: usize = 256 << 10;

/// The most bytes that a download may keep in its write buffer while it waits for more data. A
/// reader of the growing file cannot count on these last bytes.
pub const MAX_BUFFERED_BYTES: u64 = WRITE_SIZE as u64;

enum WriterCommand {
    Append(Bytes),
    Restart,
    ReportDigest(oneshot::Sender<Sha256Digest>),
}

/// Writes a package file, and computes the digest of its contents.
pub(crate) struct HashingWriter {
    commands: Sender<WriterCommand>,
    /// `None` after the worker has failed.
    worker: Option<JoinHandle<io::Result<Sha256Digest>>>,
    path: PathBuf,
}

impl HashingWriter {
    /// Continues at the end of `target`, and returns its current size. If it has more than
    /// `max_size` bytes, it cannot be the beginning of the package, so it is emptied first.
    pub(crate) fn resume(target: &TempFile, max_size: u64) -> Result<(Self, u64), DiskError> {
        let path = target.path().to_owned();
        let open = || {
            let mut file = target.file().try_clone()?;
            let size = file.metadata()?.len();
            let kept = if size <= max_size { size } else { 0 };
            file.set_len(kept)?;
            file.rewind()?;
            Ok((file, kept))
        };
        let (file, kept) = open().map_err(DiskError::wrap("write", &path))?;

        let (commands, queue) = channel(QUEUE_LEN);
        let worker = spawn_blocking(move || run_worker(file, queue));
        let writer = Self { commands, worker: Some(worker), path };
        Ok((writer, kept))
    }

    /// Appends `bytes`. Waits if the disk is slower than the network.
    pub(crate) async fn append(&mut self, bytes: Bytes) -> Result<(), DiskError> {
        self.send(WriterCommand::Append(bytes)).await
    }

    /// Discards everything written so far. Returns once the file is empty, because another task may
    /// read it as it grows.
    pub(crate) async fn restart(&mut self) -> Result<(), DiskError> {
        self.send(WriterCommand::Restart).await?;
        self.current_digest().await.map(drop)
    }

    /// The digest of the current contents.
    pub(crate) async fn current_digest(&mut self) -> Result<Sha256Digest, DiskError> {
        let (sender, receiver) = oneshot::channel();
        self.send(WriterCommand::ReportDigest(sender)).await?;
        match receiver.await {
            Ok(digest) => Ok(digest),
            Err(_) => Err(self.worker_error().await),
        }
    }

    /// Waits until everything is written, and returns the digest.
    pub(crate) async fn finish(self) -> Result<Sha256Digest, DiskError> {
        drop(self.commands);
        join_worker(self.worker).await.map_err(DiskError::wrap("write", &self.path))
    }

    async fn send(&mut self, command: WriterCommand) -> Result<(), DiskError> {
        if self.commands.send(command).await.is_ok() {
            return Ok(());
        }
        Err(self.worker_error().await)
    }

    /// The error that stopped the worker. It only stops early if it fails.
    async fn worker_error(&mut self) -> DiskError {
        let result = join_worker(self.worker.take()).await;
        let error = result.err().unwrap_or_else(stopped_error);
        DiskError::wrap("write", &self.path)(error)
    }
}

async fn join_worker(
    worker: Option<JoinHandle<io::Result<Sha256Digest>>>,
) -> io::Result<Sha256Digest> {
    let worker = worker.ok_or_else(stopped_error)?;
    worker.await.unwrap_or_else(|error| Err(io::Error::other(error)))
}

fn stopped_error() -> io::Error {
    io::Error::other("an earlier write has failed")
}

/// Hashes the existing contents of the file, then processes the commands.
fn run_worker(mut file: File, mut queue: Receiver<WriterCommand>) -> io::Result<Sha256Digest> {
    let mut hasher = Sha256Hasher::new();
    if file.metadata()?.len() > 0 {
        ReadBuffer::new(ReadBuffer::DEFAULT_SIZE).hash(&mut file, &mut hasher)?;
    }

    let mut writer = BufWriter::with_capacity(WRITE_SIZE, file);
    let mut batch = Vec::with_capacity(QUEUE_LEN);
    while queue.blocking_recv_many(&mut batch, QUEUE_LEN) > 0 {
        for command in batch.drain(..) {
            match command {
                WriterCommand::Append(bytes) => {
                    hasher.update(&bytes);
                    writer.write_all(&bytes)?;
                }
                WriterCommand::ReportDigest(sender) => {
                    let digest = Sha256Digest(hasher.clone().finalize().into());
                    // The receiver may have been cancelled.
                    let _ = sender.send(digest);
                }
                WriterCommand::Restart => {
                    hasher = Sha256Hasher::new();
                    writer.flush()?;
                    writer.get_mut().set_len(0)?;
                    writer.get_mut().rewind()?;
                }
            }
        }
    }

    writer.flush()?;
    Ok(Sha256Digest(hasher.finalize().into()))
}

#[cfg(test)]
mod tests {
    use provender_foundation::fs::ConfinedPath;

    use super::*;

    fn sha256(bytes: &[u8]) -> Sha256Digest {
        Sha256Digest(Sha256Hasher::digest(bytes).into())
    }

    #[tokio::test]
    async fn restart_discards_earlier_bytes_from_file_and_digest() {
        let root = tempfile::tempdir().unwrap();
        let target =
            TempFile::create_beside(&ConfinedPath::new(root.path()).join("package")).unwrap();
        let (mut writer, _) = HashingWriter::resume(&target, 0).unwrap();

        writer.append(Bytes::from(vec![1; 3 * WRITE_SIZE])).await.unwrap();
        writer.append(Bytes::from_static(b"wrong")).await.unwrap();
        writer.restart().await.unwrap();
        assert_eq!(std::fs::metadata(target.path()).unwrap().len(), 0);

        writer.append(Bytes::from_static(b"ri")).await.unwrap();
        writer.append(Bytes::from_static(b"ght")).await.unwrap();
        assert_eq!(writer.finish().await.unwrap(), sha256(b"right"));
        assert_eq!(std::fs::read(target.path()).unwrap(), b"right");
    }

    #[cfg(target_os = "linux")]
    #[tokio::test]
    async fn full_disk_is_reported_with_the_path() {
        let file = std::fs::OpenOptions::new().write(true).open("/dev/full").unwrap();
        let (commands, queue) = channel(QUEUE_LEN);
        let worker = spawn_blocking(move || run_worker(file, queue));
        let mut writer = HashingWriter { commands, worker: Some(worker), path: "package".into() };

        let big = Bytes::from(vec![0; 2 * WRITE_SIZE]);
        let error = loop {
            if let Err(error) = writer.append(big.clone()).await {
                break error;
            }
        };

        assert_eq!(error.to_string(), "cannot write `package`");
        assert_eq!(error.source.kind(), io::ErrorKind::StorageFull);

        let error = writer.finish().await.unwrap_err();
        assert_eq!(error.source.to_string(), "an earlier write has failed");
    }
}
