//! The least work that a cold job needs: `floor [--digests] ARCHIVE...` computes the SHA-256 of each
//! archive, inflates its files and hashes as many bytes, on all cores. It writes nothing. With
//! `--digests`, it only computes the SHA-256 of the archives.

use std::cmp::Reverse;
use std::fs::File;
use std::hint::black_box;
use std::io::{self, BufReader, Read};
use std::path::PathBuf;
use std::{env, thread};

use parking_lot::Mutex;
use provender_foundation::hash::Sha256Hasher;
use sha2::Digest;
use zip::ZipArchive;

const BUFFER_LEN: usize = 256 << 10;

/// Work for one thread, with the bytes that it reads.
type Task = (u64, Box<dyn FnOnce() -> io::Result<()> + Send>);

fn main() -> io::Result<()> {
    let (options, archives): (Vec<_>, Vec<_>) =
        env::args().skip(1).partition(|argument| argument == "--digests");

    let mut tasks: Vec<Task> = Vec::new();
    for path in archives.into_iter().map(PathBuf::from) {
        let file = File::open(&path)?;
        tasks.push((file.metadata()?.len(), Box::new(move || hash(file))));

        if options.is_empty() {
            let archive =
                ZipArchive::new(BufReader::with_capacity(BUFFER_LEN, File::open(&path)?))?;
            let size =
                archive.decompressed_size().and_then(|size| size.try_into().ok()).unwrap_or(0);
            tasks.push((size, Box::new(move || inflate(archive))));
            // SHA-256 takes the same time for any bytes, so it need not wait for the real ones.
            tasks.push((size, Box::new(move || hash(io::repeat(0).take(size)))));
        }
    }

    run_largest_first(tasks)
}

fn run_largest_first(mut tasks: Vec<Task>) -> io::Result<()> {
    tasks.sort_by_key(|(size, _)| Reverse(*size));
    let queue = Mutex::new(tasks.into_iter());
    let work = || std::iter::from_fn(|| queue.lock().next()).try_for_each(|(_, task)| task());

    let cores = thread::available_parallelism()?.get();
    thread::scope(|scope| {
        let workers: Vec<_> = (0..cores).map(|_| scope.spawn(work)).collect();
        workers.into_iter().try_for_each(|worker| worker.join().expect("no task panics"))
    })
}

fn hash(reader: impl Read) -> io::Result<()> {
    let mut hasher = Sha256Hasher::new();
    read_all(reader, |bytes| hasher.update(bytes))?;
    black_box(hasher.finalize());
    Ok(())
}

fn inflate(mut archive: ZipArchive<BufReader<File>>) -> io::Result<()> {
    (0..archive.len()).try_for_each(|index| read_all(archive.by_index(index)?, |_| ()))
}

fn read_all(mut reader: impl Read, mut consume: impl FnMut(&[u8])) -> io::Result<()> {
    let mut buffer = vec![0; BUFFER_LEN];
    loop {
        match reader.read(&mut buffer)? {
            0 => return Ok(()),
            len => consume(&buffer[..len]),
        }
    }
}
