//! Decodes the content encoding of a response.
//!
//! As in Go, only `gzip` is decoded. Other values, such as `aws-chunked` or `UTF-8`, are mistakes
//! of the server, and the body is taken as it is.

use std::io::{self, Write};

use bytes::Bytes;
use flate2::write::MultiGzDecoder;
use reqwest::header::HeaderMap;

use crate::http::response::header_str;

/// How many bytes are decoded at once. They expand to 4 MiB at most, so the caller can apply its
/// size limit before a gzip bomb fills the memory (promise 8).
const DECODE_CHUNK_SIZE: usize = 4 << 10;

pub(crate) struct GzipDecoder {
    decoder: MultiGzDecoder<Vec<u8>>,
    /// The compressed bytes that have been received but not decoded yet.
    input: Bytes,
    /// Whether any input has arrived. An empty body is accepted, although it is not a gzip stream.
    has_started: bool,
}

impl GzipDecoder {
    /// A decoder, if a response with these headers needs one.
    pub(crate) fn for_headers(headers: &HeaderMap) -> Option<Self> {
        if !header_str(headers, "content-encoding")?.eq_ignore_ascii_case("gzip") {
            return None;
        }

        Some(Self {
            decoder: MultiGzDecoder::new(Vec::new()),
            input: Bytes::new(),
            has_started: false,
        })
    }

    pub(crate) fn needs_input(&self) -> bool {
        self.input.is_empty()
    }

    pub(crate) fn feed(&mut self, input: Bytes) {
        self.has_started |= !input.is_empty();
        self.input = input;
    }

    /// Decodes a part of the input. The result may be empty.
    pub(crate) fn decode_chunk(&mut self) -> io::Result<Bytes> {
        self.decoder.write_all(&self.input.split_to(self.input.len().min(DECODE_CHUNK_SIZE)))?;
        self.decoder.flush()?;
        Ok(std::mem::take(self.decoder.get_mut()).into())
    }

    /// Checks that the stream is complete and has the right checksum.
    pub(crate) fn finish(&mut self) -> io::Result<()> {
        if self.has_started { self.decoder.try_finish() } else { Ok(()) }
    }
}
