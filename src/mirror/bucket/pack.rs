//! The small documents of a provider in one object, so that a run that finds nothing new asks for one
//! object instead of thousands.
//!
//! A pack is only a copy. A document counts if its MD5 is the entity tag that the store lists for the
//! real object, so an outdated or forged pack cannot show anything else than the bucket has. Stores with
//! other tags just make no use of it.
//!
//! Hostile input: all lengths are checked, and no block is unpacked beyond its limit.

use std::collections::HashMap;
use std::io::{self, Read, Write};
use std::sync::Arc;

use flate2::Compression;
use flate2::read::ZlibDecoder;
use flate2::write::ZlibEncoder;
use md5::{Digest, Md5};
use parking_lot::Mutex;

/// The MD5 of a document.
pub(crate) type ContentMd5 = [u8; 16];

const MAGIC: &[u8; 8] = b"provpk01";

/// Documents in a block are unpacked together. Those of one version are alike, and are read one after
/// the other.
const BLOCK: usize = 256 << 10;

/// Larger blocks are not made, unless a single document is.
const MAX_BLOCK_BYTES: u64 = 4 << 20;

pub(crate) fn content_md5(document: &[u8]) -> ContentMd5 {
    Md5::digest(document).into()
}

/// Reads an entity tag; `None` if it cannot be an MD5.
pub(crate) fn parse_etag(text: &str) -> Option<ContentMd5> {
    let digits = text.trim_matches('"').as_bytes();
    let mut tag = ContentMd5::default();
    if digits.len() != 2 * tag.len() || !digits.iter().all(u8::is_ascii_hexdigit) {
        return None;
    }
    for (byte, pair) in tag.iter_mut().zip(digits.chunks(2)) {
        *byte = u8::from_str_radix(std::str::from_utf8(pair).ok()?, 16).ok()?;
    }
    Some(tag)
}

/// A pack as it was read. Only one block at a time is unpacked.
#[derive(Debug, Default)]
pub(crate) struct Pack {
    bytes: Vec<u8>,
    /// Where the block of a document is in `bytes`.
    offsets: HashMap<ContentMd5, (usize, usize)>,
    last: Mutex<Option<(usize, Arc<Block>)>>,
}

type Block = HashMap<ContentMd5, Vec<u8>>;

impl Pack {
    /// Reads the index. A pack that is damaged is empty.
    pub(crate) fn parse(bytes: Vec<u8>) -> Self {
        let offsets = index(&bytes).unwrap_or_default();
        Self { bytes, offsets, last: Mutex::default() }
    }

    pub(crate) fn has(&self, tag: &ContentMd5) -> bool {
        self.offsets.contains_key(tag)
    }

    pub(crate) fn get(&self, tag: &ContentMd5) -> Option<Vec<u8>> {
        let (start, end) = *self.offsets.get(tag)?;
        let mut last = self.last.lock();
        let block = match &*last {
            Some((at, block)) if *at == start => Arc::clone(block),
            Some(_) | None => {
                let block = unpacked(&self.bytes[start..end]);
                let block = block.inspect_err(|error| tracing::info!("a pack is damaged: {error}"));
                Arc::new(block.unwrap_or_default())
            }
        };
        let document = block.get(tag).cloned();
        *last = Some((start, block));
        document
    }
}

/// Where each document is: the start and the end of its block.
fn index(bytes: &[u8]) -> Option<HashMap<ContentMd5, (usize, usize)>> {
    let mut offsets = HashMap::new();
    let mut rest = bytes.strip_prefix(MAGIC)?;
    while !rest.is_empty() {
        let (count, after) = length(rest)?;
        let (size, after) = length(after)?;
        let (tags, after) = after.split_at_checked(count.checked_mul(size_of::<ContentMd5>())?)?;
        let (_, after) = after.split_at_checked(size)?;
        let end = bytes.len() - after.len();
        let tags = tags.chunks_exact(size_of::<ContentMd5>()).filter_map(|tag| tag.try_into().ok());
        offsets.extend(tags.map(|tag: ContentMd5| (tag, (end - size, end))));
        rest = after;
    }
    Some(offsets)
}

fn length(bytes: &[u8]) -> Option<(usize, &[u8])> {
    let (length, rest) = bytes.split_first_chunk()?;
    Some((u32::from_le_bytes(*length) as usize, rest))
}

fn unpacked(block: &[u8]) -> io::Result<Block> {
    let mut text = Vec::new();
    ZlibDecoder::new(block).take(MAX_BLOCK_BYTES).read_to_end(&mut text)?;
    let (mut documents, mut rest) = (Block::new(), text.as_slice());
    while let Some((size, after)) = length(rest) {
        let Some((document, after)) = after.split_at_checked(size) else {
            break;
        };
        documents.insert(content_md5(document), document.to_owned());
        rest = after;
    }
    Ok(documents)
}

/// Makes a pack. Similar documents should follow each other.
#[derive(Debug)]
pub(crate) struct PackBuilder {
    bytes: Vec<u8>,
    tags: Vec<ContentMd5>,
    block: Vec<u8>,
}

impl PackBuilder {
    pub(crate) fn new() -> Self {
        Self { bytes: MAGIC.to_vec(), tags: Vec::new(), block: Vec::new() }
    }

    pub(crate) fn add(&mut self, document: &[u8]) -> io::Result<()> {
        let Ok(size) = u32::try_from(document.len()) else {
            return Ok(());
        };
        if u64::from(size) + 4 > MAX_BLOCK_BYTES {
            return Ok(());
        }
        if !self.block.is_empty() && self.block.len() + document.len() > BLOCK {
            self.end_block()?;
        }
        self.tags.push(content_md5(document));
        self.block.extend(size.to_le_bytes());
        self.block.extend(document);
        Ok(())
    }

    fn end_block(&mut self) -> io::Result<()> {
        let mut encoder = ZlibEncoder::new(Vec::new(), Compression::default());
        encoder.write_all(&self.block)?;
        let packed = encoder.finish()?;
        for length in [self.tags.len(), packed.len()] {
            let length = u32::try_from(length).map_err(io::Error::other)?;
            self.bytes.extend(length.to_le_bytes());
        }
        self.tags.drain(..).for_each(|tag| self.bytes.extend(tag));
        self.bytes.extend(packed);
        self.block.clear();
        Ok(())
    }

    pub(crate) fn finish(mut self) -> io::Result<Vec<u8>> {
        if !self.block.is_empty() {
            self.end_block()?;
        }
        Ok(self.bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn packed(documents: &[Vec<u8>]) -> Vec<u8> {
        let mut packer = PackBuilder::new();
        for document in documents {
            packer.add(document).unwrap();
        }
        packer.finish().unwrap()
    }

    #[test]
    fn documents_come_back_by_their_tags() {
        let documents: Vec<_> =
            (0..600).map(|it| format!("{it} ").repeat(500).into_bytes()).collect();
        let bytes = packed(&documents);
        assert!(bytes.len() < 200_000, "{}", bytes.len());
        let pack = Pack::parse(bytes);
        for document in documents.iter().chain(documents.iter().rev()) {
            assert_eq!(pack.get(&content_md5(document)).as_ref(), Some(document));
        }
        assert_eq!(pack.get(&content_md5(b"another")), None);
    }

    #[test]
    fn damaged_or_forged_pack_has_no_other_documents() {
        let document = b"a document".to_vec();
        let (whole, tag) =
            (packed(&[document.clone(), b"another".to_vec()]), content_md5(b"a document"));
        for size in 0..whole.len() {
            assert_eq!(Pack::parse(whole[..size].to_vec()).get(&tag), None, "{size}");
        }
        for at in 0..whole.len() {
            let mut changed = whole.clone();
            changed[at] ^= 1;
            let found = Pack::parse(changed).get(&tag);
            assert!(found.is_none_or(|found| found == document), "{at}");
        }
    }

    #[test]
    fn only_tags_that_can_be_digests_count() {
        let tag = parse_etag("\"900150983cd24fb0d6963f7d28e17f72\"");
        assert_eq!(tag, Some(content_md5(b"abc")));
        for other in [
            "",
            "\"900150983cd24fb0d6963f7d28e17f72-2\"",
            "0x8D9",
            "\"+00150983cd24fb0d6963f7d28e17f72\"",
        ] {
            assert_eq!(parse_etag(other), None, "{other}");
        }
    }
}
