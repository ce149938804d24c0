//! The least work that a cold job needs: `floor [--digests] ARCHIVE...` computes the SHA-256 of each
//! archive, inflates its files and hashes as many bytes, on all cores. It writes nothing. With
//! `--digests`, it only computes the SHA-256 of the archives.
//!
//! `floor --copies COUNT FROM TO` reads the directory FROM once, and writes that many copies of it
//! into TO, on all cores.

use std::cmp::Reverse;
use std::fs::{self, File};
use std::hint::black_box;
use std::io::{self, BufReader, Read};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{env, thread};

use parking_lot::Mutex;
use provender_foundation::hash::Sha256Hasher;
use sha2::Digest;
use walkdir::WalkDir;
use zip::ZipArchive;

const BUFFER_LEN: usize = 256 << 10;

/// Work for one thread, with the bytes that it reads.
type Task = (u64, Box<dyn FnOnce() -> io::Result<()> + Send>);

fn main() -> io::Result<()> {
    let arguments: Vec<_> = env::args().skip(1).collect();
    if let [option, count, from, to] = &arguments[..]
        && option == "--copies"
    {
        let count = count.parse().map_err(io::Error::other)?;
        return write_copies(count, Path::new(from), Path::new(to));
    }

    let (options, archives): (Vec<_>, Vec<_>) =
        arguments.into_iter().partition(|argument| argument == "--digests");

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

fn write_copies(count: usize, from: &Path, to: &Path) -> io::Result<()> {
    // A directory has no content.
    let mut entries = Vec::new();
    for entry in WalkDir::new(from).into_iter().filter_entry(|entry| entry.file_name() != ".git") {
        let entry = entry?;
        let content = entry.file_type().is_file().then(|| fs::read(entry.path())).transpose()?;
        entries.push((entry.relative_path().to_owned(), content));
    }

    fs::create_dir_all(to)?;
    let entries = Arc::new(entries);
    let copy = |number: usize| -> Task {
        let dir = to.join(number.to_string());
        let entries = Arc::clone(&entries);
        let write = move || {
            entries.iter().try_for_each(|(name, content)| match content {
                Some(bytes) => fs::write(dir.join(name), bytes),
                None => fs::create_dir(dir.join(name)),
            })
        };
        (0, Box::new(write))
    };
    run_largest_first((0..count).map(copy).collect())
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
