//! A complete response in memory, and the decoding of its body.

use std::io::{self, Write};

use bytes::Bytes;
use flate2::write::MultiGzDecoder;
use reqwest::header::HeaderMap;
use url::Url;

use provender_foundation::secret::RedactedUrl;

use crate::http::error::HttpError;
use crate::http::response_details::{ResponseDetails, starts_like_web_page};

/// A response with any status, after following redirects. The body is complete and within the size
/// limit.
#[derive(Debug, Clone)]
pub struct Response {
    pub status: u16,
    /// The URL that sent the response, after redirects. Relative URLs in the body start from it.
    pub final_url: Url,
    /// Every requested URL, including redirects. The final URL is last.
    pub(crate) redirect_chain: Vec<RedactedUrl>,
    /// The `Content-Type`, as sent.
    pub content_type: Option<String>,
    /// All headers with text values, in the order of the response, with lower-case names.
    pub(crate) headers: Vec<(String, String)>,
    /// The decoded body. For statuses other than 2xx, it may be cut short.
    pub body: Vec<u8>,
    /// The facts from which an error about this response gets its hints.
    pub details: ResponseDetails,
}

impl Response {
    /// The first value of the header `name`, which must be in lower case.
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.iter().find(|(other, _)| other == name).map(|(_, value)| value.as_str())
    }

    /// Fails if the body is a web page, such as a proxy's block page, instead of the requested
    /// document.
    pub fn reject_web_page(&self) -> Result<(), HttpError> {
        if starts_like_web_page(&self.body) {
            return Err(HttpError::web_page(&self.final_url, &self.details));
        }
        Ok(())
    }

    /// Whether the status is 200 to 299.
    pub fn is_success(&self) -> bool {
        (200..=299).contains(&self.status)
    }
}

/// The headers with text values.
pub(crate) fn header_pairs(headers: &HeaderMap) -> Vec<(String, String)> {
    headers
        .iter()
        .filter_map(|(name, value)| Some((name.to_string(), value.to_str().ok()?.to_owned())))
        .collect()
}

pub(crate) fn header_str<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    headers.get(name)?.to_str().ok()
}

/// How many bytes are decoded at once. They expand to 4 MiB at most, so the caller can apply its
/// size limit before a gzip bomb fills the memory (promise 8).
const DECODE_CHUNK_SIZE: usize = 4 << 10;

/// Decodes the content encoding of a response.
///
/// As in Go, only `gzip` is decoded. Other values, such as `aws-chunked` or `UTF-8`, are mistakes
/// of the server, and the body is taken as it is.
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
