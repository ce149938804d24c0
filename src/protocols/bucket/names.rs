//! The names of buckets, regions and endpoints that are safe in the URL of a request.

use url::{Host, Url};

/// The region of AWS hostnames that name none, such as `s3.amazonaws.com`.
pub(super) const DEFAULT_REGION: &str = "us-east-1";

/// Whether a region is safe to put into the hostname of a server that gets credentials. With the
/// region `s3`, the token service would get the hostname of a bucket that anyone may own.
pub(crate) fn is_valid_aws_region(text: &str) -> bool {
    let is_plain = text.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
    is_plain && fits_in_host(text) && !text.to_ascii_lowercase().starts_with("s3")
}

/// Whether `text` means the same bucket in the host of a URL and in its path. The access rules read
/// the name in one place, and the request may have it in the other (promise 6).
pub(crate) fn is_bucket_name(text: &str) -> bool {
    fits_in_host(text) && !text.trim_matches('.').is_empty()
}

/// Whether `labels` has only letters, digits, `.`, `_` and `-`, and a host name may start with it.
/// The library cannot use a URL that does not parse, such as one with invalid Punycode.
pub(super) fn fits_in_host(labels: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
    labels.bytes().all(is_allowed) && Host::parse(&format!("{labels}.example")).is_ok()
}

/// Whether `text` is a URL with a host, and has only characters that need no escaping. The library
/// reads it with two parsers, of which only one repairs `https:/HOST`.
pub(super) fn is_endpoint_url(text: &str) -> bool {
    let is_url_char = |c: char| c.is_ascii_alphanumeric() || "-._~:/?#[]@!$&'()*+,;=%".contains(c);

    text.chars().all(is_url_char)
        && text.parse::<Url>().is_ok_and(|url| url.has_host())
        && text.parse::<hyper::Uri>().is_ok_and(|uri| uri.scheme().is_some())
}
