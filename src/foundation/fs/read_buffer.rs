//! Buffers for reading large files.
//!
//! The kernel copies data three times as fast to memory that starts at a cache line. Large blocks
//! from the allocator do not, because they start with 16 bytes of its own. Hashing with processor
//! instructions is not much faster than the slow copy, so this saves a third of the time.

use std::io::{self, BufRead, Read};
use std::ops::{Deref, DerefMut, Range};

use sha2::Digest;

/// The alignment of buffers: a multiple of the cache line size, which is 64 bytes.
const PAGE_SIZE: usize = 4096;

/// A buffer that starts at a page boundary.
#[derive(Debug)]
pub struct ReadBuffer {
    bytes: Vec<u8>,
    range: Range<usize>,
}

impl ReadBuffer {
    /// The buffer size for hashing files: large enough to make system calls cheap, small enough to
    /// fit the processor's cache.
    pub const DEFAULT_SIZE: usize = 64 << 10;

    /// Allocates `size` zeroed bytes, aligned to a memory page if possible.
    pub fn new(size: usize) -> Self {
        let bytes = vec![0; size + PAGE_SIZE];
        // If the address cannot be determined, the buffer is not aligned, which is only slower.
        let start = bytes.as_ptr().align_offset(PAGE_SIZE).min(PAGE_SIZE);
        Self { bytes, range: start..start + size }
    }

    /// Reads `reader` to its end and passes each chunk to `consume`. Returns the number of bytes.
    pub(crate) fn for_each_chunk(
        &mut self,
        mut reader: impl Read,
        mut consume: impl FnMut(&[u8]) -> io::Result<()>,
    ) -> io::Result<u64> {
        let mut size = 0;
        loop {
            match reader.read(self) {
                Ok(0) => return Ok(size),
                Ok(count) => {
                    consume(&self[..count])?;
                    size += count as u64;
                }
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
    }

    /// Adds the rest of `reader` to `hasher`.
    ///
    /// Fails if `reader` does. An interrupted read is retried.
    pub fn hash(&mut self, reader: impl Read, hasher: &mut impl Digest) -> io::Result<()> {
        let update = |chunk: &[u8]| {
            hasher.update(chunk);
            Ok(())
        };
        self.for_each_chunk(reader, update).map(drop)
    }
}

impl Deref for ReadBuffer {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        &self.bytes[self.range.clone()]
    }
}

impl DerefMut for ReadBuffer {
    fn deref_mut(&mut self) -> &mut [u8] {
        &mut self.bytes[self.range.clone()]
    }
}

/// Like `BufReader`, but with a [`ReadBuffer`].
#[derive(Debug)]
pub(crate) struct AlignedReader<R> {
    inner: R,
    buffer: ReadBuffer,
    unread: Range<usize>,
}

impl<R: Read> AlignedReader<R> {
    /// Reads `inner` in chunks of `size` bytes.
    pub(crate) fn new(inner: R, size: usize) -> Self {
        Self { inner, buffer: ReadBuffer::new(size), unread: 0..0 }
    }
}

impl<R: Read> Read for AlignedReader<R> {
    fn read(&mut self, target: &mut [u8]) -> io::Result<usize> {
        let count = self.fill_buf()?.read(target)?;
        self.consume(count);
        Ok(count)
    }
}

impl<R: Read> BufRead for AlignedReader<R> {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        if self.unread.is_empty() {
            self.unread = 0..self.inner.read(&mut self.buffer)?;
        }
        Ok(&self.buffer[self.unread.clone()])
    }

    fn consume(&mut self, count: usize) {
        self.unread.start = self.unread.end.min(self.unread.start + count);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn buffers_begin_at_a_page() {
        for size in [1, 4096, ReadBuffer::DEFAULT_SIZE, 1 << 20] {
            let mut buffer = ReadBuffer::new(size);
            assert_eq!(buffer.len(), size);
            assert_eq!(buffer.as_ptr().align_offset(PAGE_SIZE), 0);
            buffer.fill(1);
        }
    }

    #[test]
    fn everything_is_read_in_order() {
        let bytes: Vec<u8> = (0..=250).cycle().take(10_000).collect();
        for size in [1, 7, 4096, 20_000] {
            let mut read = Vec::new();
            let mut reader = AlignedReader::new(&bytes[..], size);
            assert_eq!(reader.fill_buf().unwrap().len(), size.min(bytes.len()));
            reader.read_to_end(&mut read).unwrap();
            assert_eq!(read, bytes, "{size}");
        }
    }
}
