//! Builds provider archives, and computes their `zh:` and `h1:` hashes.

use std::collections::BTreeMap;
use std::io::{Cursor, Read, Write};
use std::sync::{Arc, OnceLock};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use flate2::Crc;
use parking_lot::Mutex;
use sha2::{Digest, Sha256};
use zip::write::SimpleFileOptions;
use zip::{ZipArchive, ZipWriter};

use super::reply::hex;

/// Padding repeats after this many bytes, because hashing is slow without optimisation. It exceeds
/// the window of deflate, and is a prime so that misplaced ranges do not go unnoticed.
const PADDING_PERIOD: usize = 400_009;

/// Files of this many bytes or more are compressed once, for all platforms and tests.
const MIN_SHARED_LEN: usize = 256 << 10;

/// A file of a package.
#[derive(Clone, Debug)]
pub struct ArchiveEntry {
    /// Name in the archive.
    pub name: String,
    /// Unix permissions.
    pub mode: u32,
    /// Content.
    pub content: Vec<u8>,
}

/// A zip of `entries`, in that order.
pub fn zip(entries: &[ArchiveEntry]) -> Bytes {
    let mut writer = ZipWriter::new(Cursor::new(Vec::new()));
    for entry in entries {
        if entry.content.len() < MIN_SHARED_LEN {
            compress(&mut writer, entry);
        } else {
            let mut shared = ZipArchive::new(Cursor::new(shared_zip(entry))).expect("it is a zip");
            let file = shared.by_index_raw(0).expect("it has one member");
            writer.raw_copy_file(file).expect("names of members differ");
        }
    }

    Bytes::from(writer.finish().expect("a vector takes any bytes").into_inner())
}

fn compress(writer: &mut ZipWriter<Cursor<Vec<u8>>>, entry: &ArchiveEntry) {
    let options = SimpleFileOptions::default().unix_permissions(entry.mode);
    writer.start_file(&entry.name, options).expect("names of members differ");
    writer.write_all(&entry.content).expect("a vector takes any bytes");
}

/// A zip of only `entry`, which the process builds once.
fn shared_zip(entry: &ArchiveEntry) -> Bytes {
    static ZIPS: Mutex<BTreeMap<String, Arc<OnceLock<Bytes>>>> = Mutex::new(BTreeMap::new());

    let mut crc = Crc::new();
    crc.update(&entry.content);
    let key = format!("{} {} {} {}", entry.name, entry.mode, entry.content.len(), crc.sum());
    let slot = Arc::clone(ZIPS.lock().entry(key).or_default());

    let archive = slot.get_or_init(|| {
        let mut writer = ZipWriter::new(Cursor::new(Vec::new()));
        compress(&mut writer, entry);
        Bytes::from(writer.finish().expect("a vector takes any bytes").into_inner())
    });
    archive.clone()
}

/// The members of an ordinary release: an executable and a licence.
pub fn release_entries(
    ty: &str,
    version: &str,
    major_protocol: &str,
    payload: usize,
) -> Vec<ArchiveEntry> {
    let name = format!("terraform-provider-{ty}_v{version}_x{major_protocol}");
    let content = executable(&name, payload);
    let license = ArchiveEntry {
        name: "LICENSE.txt".into(),
        mode: 0o644,
        content: b"Public domain.\n".to_vec(),
    };
    vec![license, ArchiveEntry { name, mode: 0o755, content }]
}

/// A script that fails, padded with incompressible bytes that depend only on the name.
fn executable(name: &str, payload: usize) -> Vec<u8> {
    let mut content = b"#!/bin/sh\nexit 1\n".to_vec();
    let end = content.len() + payload;

    let mut block = Sha256::digest(name);
    while content.len() < end.min(PADDING_PERIOD) {
        content.extend_from_slice(&block);
        block = Sha256::digest(block);
    }

    while content.len() < end {
        content.extend_from_within(..PADDING_PERIOD);
    }

    content.truncate(end);
    content
}

/// `zh:` hash: SHA-256 of the archive's bytes.
pub fn zh(archive: &[u8]) -> String {
    format!("zh:{}", hex(&Sha256::digest(archive)))
}

/// `h1:` hash: SHA-256 over the sorted list of files and their SHA-256; `None` if the zip is
/// unreadable.
///
/// Independent of the implementation in `src`, so that the two check each other.
pub fn h1(archive: &[u8]) -> Option<String> {
    let mut zip = ZipArchive::new(Cursor::new(archive)).ok()?;
    let mut files = BTreeMap::new();
    for index in 0..zip.len() {
        let mut file = zip.by_index(index).ok()?;
        let mut content = Vec::new();
        file.read_to_end(&mut content).ok()?;
        files.insert(file.name_raw().to_vec(), hex(&Sha256::digest(&content)));
    }

    let mut list = Vec::new();
    for (name, digest) in files {
        list.extend_from_slice(digest.as_bytes());
        list.extend_from_slice(b"  ");
        list.extend_from_slice(&name);
        list.push(b'\n');
    }

    Some(format!("h1:{}", STANDARD.encode(Sha256::digest(&list))))
}

/// An entry of an archive with any mode.
pub fn archive_entry(name: &str, mode: u32, content: &[u8]) -> ArchiveEntry {
    ArchiveEntry { name: name.to_owned(), mode, content: content.to_vec() }
}

/// A file of an archive.
pub fn archive_file(name: &str, content: &str) -> ArchiveEntry {
    ArchiveEntry { name: name.to_owned(), mode: 0o644, content: content.as_bytes().to_vec() }
}

/// The SHA-256 digest of an archive, in hexadecimal.
pub fn archive_digest(bytes: &[u8]) -> String {
    zh(bytes).replace("zh:", "")
}
