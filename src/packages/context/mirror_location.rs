//! Where a mirror is.

use std::fmt;
use std::path::{Path, PathBuf};

use provender_foundation::hash::Sha256Digest;
use url::Url;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ParseError, UserDisplay};
use provender_foundation::secret::{RedactedUrl, excerpt, register_address, register_path_tokens};
use provender_protocols::bucket::{BucketKind, BucketLocation};
use provender_protocols::http::is_https_or_loopback;
use provender_protocols::oci::OciMirrorLocation;

/// How many characters of an invalid URL a message shows.
const MAX_SHOWN_LEN: usize = 200;

/// The location of a mirror. `Display` masks the secrets in a URL.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum MirrorLocation {
    Dir(PathBuf),
    Bucket(BucketLocation),
    Oci(Box<OciMirrorLocation>),
    /// A web server. The path ends with a slash.
    Http(Url),
}

impl MirrorLocation {
    /// Identifies the mirror in the cache, without revealing a token in its URL.
    pub fn digest(&self) -> Sha256Digest {
        match self {
            Self::Dir(dir) => Sha256Digest::compute(dir.as_os_str().as_encoded_bytes()),
            Self::Http(url) => Sha256Digest::compute(url.as_str().as_bytes()),
            Self::Bucket(_) | Self::Oci(_) => Sha256Digest::compute(self.to_string().as_bytes()),
        }
    }

    /// Parses `SCHEME://…` as a URL, and anything else as a directory relative to `base`.
    ///
    /// Fails if the URL is malformed or has an unknown scheme, or if the directory starts with a `~`
    /// that no shell has expanded.
    pub fn parse(text: &str, base: &Path) -> Result<Self, Diagnostic> {
        register_address(text);
        match text.split_once("://") {
            None if Path::new(text).starts_with("~") => Err(ErrorKind::Usage
                .error(format!(
                    "`~` is not expanded in the mirror `{}`",
                    excerpt(text, MAX_SHOWN_LEN)
                ))
                .hint("write the full path; for a directory named `~`, write `./~`")),
            None => Ok(Self::Dir(base.join(text))),
            Some(("oci", _)) => Ok(Self::Oci(Box::new(parse_oci_url(text)?))),
            Some((scheme, _)) if BucketKind::from_scheme(scheme).is_some() => {
                Ok(Self::Bucket(text.parse()?))
            }
            Some(_) => parse_http_url(text).map(Self::Http),
        }
    }

    /// Whether the mirror's files can be listed and written, which a web server does not allow.
    pub fn has_file_access(&self) -> bool {
        !matches!(self, Self::Http(_))
    }
}

impl fmt::Display for MirrorLocation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Dir(dir) => dir.user_display().fmt(f),
            Self::Bucket(bucket) => bucket.fmt(f),
            Self::Oci(registry) => registry.fmt(f),
            Self::Http(url) => RedactedUrl::new(url).fmt(f),
        }
    }
}

/// The error for a mirror whose directory does not exist.
pub fn missing_mirror(dir: &Path) -> Diagnostic {
    ErrorKind::Local
        .error(format!("the mirror `{}` is not a directory", dir.user_display()))
        .hint("check the path; `provender mirror` creates it with the first package")
}

fn parse_oci_url(text: &str) -> Result<OciMirrorLocation, Diagnostic> {
    text.parse().map_err(|error: ParseError| {
        let hint =
            "use a URL such as `oci://REGISTRY/PREFIX`, and write templates in single quotes";
        ErrorKind::Usage.error(error.to_string()).hint(hint)
    })
}

/// Parses the URL of a mirror. Plain http is accepted only on loopback, where `provender serve`
/// needs no certificate.
fn parse_http_url(text: &str) -> Result<Url, Diagnostic> {
    let is_allowed =
        |url: &Url| matches!(url.scheme(), "http" | "https") && is_https_or_loopback(url);

    // Register tokens in the URL's path for redaction now, because messages show even a URL that is
    // refused.
    let parsed = Url::parse(text).ok().inspect(register_path_tokens);

    let Some(mut url) = parsed.filter(is_allowed) else {
        let text = excerpt(text, MAX_SHOWN_LEN);
        return Err(ErrorKind::Usage
            .error(format!("`{text}` is not the URL of a mirror"))
            .hint("use a directory, or a URL that starts with `https://`, `s3://`, `gs://`, `az://` or `oci://`"));
    };

    if !url.path().ends_with('/') {
        url.set_path(&format!("{}/", url.path()));
    }

    Ok(url)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scheme_decides_the_kind_of_mirror() {
        for (text, expected) in [
            ("mirror", "dir"),
            ("s3:mirror", "dir"),
            ("./~/m", "dir"),
            ("~m", "dir"),
            ("~/m", "invalid"),
            ("~", "invalid"),
            (r"C:\mirror", "dir"),
            ("s3://bucket/prefix", "bucket"),
            ("az://container", "bucket"),
            ("oci://r.example/m", "oci"),
            ("https://m.example/a", "http"),
            ("http://127.0.0.1:8080", "http"),
            ("http://m.example", "invalid"),
            ("ftp://m.example", "invalid"),
            ("s3://", "invalid"),
            ("oci://", "invalid"),
        ] {
            let kind = match MirrorLocation::parse(text, Path::new("base")) {
                Ok(MirrorLocation::Dir(_)) => "dir",
                Ok(MirrorLocation::Bucket(_)) => "bucket",
                Ok(MirrorLocation::Oci(_)) => "oci",
                Ok(MirrorLocation::Http(_)) => "http",
                Err(_) => "invalid",
            };

            assert_eq!(kind, expected, "{text}");
        }
    }

    #[test]
    fn url_is_shown_as_a_directory_without_its_password() {
        let location = MirrorLocation::parse("https://me:hunter2@m.example/a", Path::new(""));
        let shown = location.unwrap().to_string();

        assert!(shown.ends_with("m.example/a/") && !shown.contains("hunter2"), "{shown}");
    }
}
