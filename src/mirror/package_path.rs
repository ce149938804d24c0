//! Where a mirror stores the package of a URL.
//!
//! URLs come from configurations, registries and servers. Known attacks, and the answer to each:
//! - *An archive named `x.html` or `x.php`*, which a web server would show as one of its pages or
//!   execute: archives are named after the digest of their URL's path.
//! - *An archive that begins like a web page*, which a browser would show if the server sent no
//!   content type: every server treats `.bin` as plain bytes.
//! - *An archive that replaces another one through a different spelling of its path*: paths are
//!   decoded first, as servers do, and may not contain what the settings of servers cannot express.
//! - *A path that climbs out of the mirror*, also with percent escapes: refused.
//! - *Names that are hidden or look like our temporary files*: parts that begin with a dot are
//!   refused.
//! - *A package downloaded over plain http that replaces one requested over https*: each scheme has
//!   its own directories.
//! - *A path inside another repository*: only the last part may end with `.git`.

use std::fmt::{self, Write as _};
use std::path::PathBuf;

use sha2::{Digest as _, Sha256};
use url::Url;

use crate::address::unescape;

use crate::diagnostic::{Classification, Classify, ExitCode};

/// The suffix of bare repositories.
const REPOSITORY_SUFFIX: &str = ".git";
/// The suffix of archives, which no server maps to another type.
pub(crate) const ARCHIVE_SUFFIX: &str = ".bin";
/// The host directory for packages from this machine's disk.
const LOCAL_HOST_DIR: &str = "localhost";

/// A host directory and the path below it. `Display` joins the parts with `/`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct MirrorPackagePath {
    parts: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("its URL cannot become a path in a mirror: {0}")]
pub struct MirrorPackagePathError(pub &'static str);

impl MirrorPackagePath {
    /// The place of an archive, or of a server's answer that stands in for one: `HOST/DIGEST.bin`,
    /// after the URL's path. The query and the user are ignored, because a static web server
    /// ignores them too.
    pub fn for_archive(url: &str) -> Result<Self, MirrorPackagePathError> {
        let url = parse(url)?;
        Ok(Self {
            parts: vec![
                host_dir(&url, None)?,
                sha256_hex(&normalized_path(&url)?) + ARCHIVE_SUFFIX,
            ],
        })
    }

    /// The place of a git repository: `HOST/PATH`, which always ends with `.git`. Each account has
    /// its own directory, because a server may show different repositories to different accounts.
    pub fn for_repository(url: &str) -> Result<Self, MirrorPackagePathError> {
        let url = parse(url)?;
        let mut parts = vec![host_dir(&url, account_digest(&url))?];
        for part in url.path().split('/').filter(|part| !part.is_empty()) {
            let decoded = unescape(part).and_then(|bytes| String::from_utf8(bytes).ok());
            parts.push(decoded.ok_or(MirrorPackagePathError("its path is not UTF-8"))?);
        }
        let [_, dirs @ .., _] = &parts[..] else {
            return Err(MirrorPackagePathError("it has no path"));
        };
        let is_name = |part: &String| {
            !part.starts_with('.')
                && !part.contains(['/', '\\'])
                && !part.chars().any(char::is_control)
        };
        if !parts.iter().skip(1).all(is_name) {
            return Err(MirrorPackagePathError("a part of its path cannot be a file name"));
        }
        if dirs.iter().any(|part| part.ends_with(REPOSITORY_SUFFIX)) {
            return Err(MirrorPackagePathError("its path is inside another repository"));
        }
        if let Some(last) = parts.last_mut()
            && !last.ends_with(REPOSITORY_SUFFIX)
        {
            last.push_str(REPOSITORY_SUFFIX);
        }
        Ok(Self { parts })
    }

    /// Builds the place from path parts below a mirror's directory, as [`Self::path`] returned
    /// them.
    pub fn from_parts(parts: Vec<String>) -> Self {
        Self { parts }
    }

    pub fn host(&self) -> &str {
        self.parts.first().map_or("", String::as_str)
    }

    /// The place as a relative path.
    pub fn path(&self) -> PathBuf {
        self.parts.iter().collect()
    }

    pub fn parts(&self) -> &[String] {
        &self.parts
    }
}

/// The path of a URL as web servers compare it: percent-decoded and without double slashes.
fn normalized_path(url: &Url) -> Result<Vec<u8>, MirrorPackagePathError> {
    let path = unescape(url.path())
        .ok_or(MirrorPackagePathError("its path has an invalid percent escape"))?;
    let mut parts = path.split(|byte| *byte == b'/');
    if parts.any(|part| matches!(part, b"." | b"..")) {
        return Err(MirrorPackagePathError("its path contains `.` or `..` when it is decoded"));
    }
    // Settings of web servers cannot contain them, so that another path would be served.
    if std::str::from_utf8(&path).map_or(true, |text| text.contains(char::is_control)) {
        return Err(MirrorPackagePathError("its path has control characters or is not UTF-8"));
    }
    let mut normalized = path;
    normalized.dedup_by(|next, last| *next == b'/' && *last == b'/');
    Ok(normalized)
}

fn parse(url: &str) -> Result<Url, MirrorPackagePathError> {
    Url::parse(url).map_err(|_| MirrorPackagePathError("it is not a URL"))
}

/// The directory of a host: `HOST` for https, otherwise `SCHEME@HOST`, so that a package downloaded
/// over plain http is never served as one downloaded over https. An account is also put before the
/// host.
fn host_dir(url: &Url, account: Option<String>) -> Result<String, MirrorPackagePathError> {
    let scheme = Some(url.scheme()).filter(|scheme| *scheme != "https");
    let origin: Vec<String> = scheme.map(str::to_owned).into_iter().chain(account).collect();
    let host = host(url)?;
    if origin.is_empty() {
        return Ok(host);
    }
    Ok(format!("{}@{host}", origin.join("-")))
}

/// Identifies the account of a URL. The user name may be a token and everyone can read a mirror, so
/// its digest is used.
fn account_digest(url: &Url) -> Option<String> {
    match url.username() {
        "" => None,
        "git" if url.scheme().contains("ssh") => None,
        user => Some(sha256_hex(user.as_bytes())),
    }
}

fn sha256_hex(text: &[u8]) -> String {
    let mut digits = String::new();
    for byte in Sha256::digest(text) {
        let _ = write!(digits, "{byte:02x}");
    }
    digits
}

/// The host, with its port unless that is the default port of the scheme.
fn host(url: &Url) -> Result<String, MirrorPackagePathError> {
    let host = match (url.host_str(), url.port()) {
        (Some(host), None) if !host.is_empty() => host.to_ascii_lowercase(),
        (Some(host), Some(port)) if !host.is_empty() => {
            format!("{}:{port}", host.to_ascii_lowercase())
        }
        _ if url.scheme() == "file" => LOCAL_HOST_DIR.to_owned(),
        _ => return Err(MirrorPackagePathError("it has no host")),
    };
    // The host also appears in web server configurations, where other characters would form
    // patterns.
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "._-:[]".contains(c);
    if host.starts_with('.') || host == "_" || !host.chars().all(is_allowed) {
        return Err(MirrorPackagePathError("its host has special characters"));
    }
    Ok(host)
}

impl fmt::Display for MirrorPackagePath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.parts.join("/"))
    }
}

impl Classify for MirrorPackagePathError {
    fn classify(&self) -> Classification {
        ExitCode::Local.into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn repositories_are_stored_by_host_and_path() {
        for (url, path) in [
            ("https://H.example/a/b?x=1", "h.example/a/b.git"),
            ("https://h.example:8443/a%20b", "h.example:8443/a b.git"),
            ("https://h.example:443/a.git", "h.example/a.git"),
            ("ssh://git@h.example/acme/net.git", "ssh@h.example/acme/net.git"),
            ("file:///srv/a", "file@localhost/srv/a.git"),
            ("http://h.example/a", "http@h.example/a.git"),
        ] {
            let actual = MirrorPackagePath::for_repository(url).unwrap();
            assert_eq!(actual.to_string(), path, "{url}");
            assert_eq!(MirrorPackagePath::from_parts(actual.parts().to_vec()), actual);
        }
    }

    #[test]
    fn each_account_has_repositories_of_its_own() {
        let path = |url: &str| MirrorPackagePath::for_repository(url).unwrap().to_string();
        let with_account = path("https://token@h.example/a.git");
        assert!(
            with_account.ends_with("@h.example/a.git") && !with_account.contains("token"),
            "{with_account}"
        );
        assert_ne!(with_account, path("https://other@h.example/a.git"));
        assert_ne!(with_account, path("https://h.example/a.git"));
    }

    #[test]
    fn archives_are_named_by_digest() {
        let path = |url: &str| MirrorPackagePath::for_archive(url).unwrap().to_string();
        let one = path("https://H.example/x.html?archive=zip");
        let (host, name) = one.split_once('/').unwrap();
        assert_eq!(host, "h.example");
        let digest = name.strip_suffix(".bin").unwrap();
        assert!(digest.len() == 64 && digest.bytes().all(|byte| byte.is_ascii_hexdigit()));
        for same in ["https://u:p@h.example:443/x.html", "https://h.example//%78.html"] {
            assert_eq!(one, path(same));
        }
        assert!(MirrorPackagePath::for_archive("https://h.example/a%2f..%2fx.html").is_err());
        assert_ne!(one, path("https://h.example/x.php"));
        assert_ne!(one, path("http://h.example:443/x.html"));
    }

    #[test]
    fn refuses_traversal_and_hidden_paths() {
        for url in [
            "https://h.example/a/%2e%2e%2f%2e%2e/b",
            "https://h.example/a%2fb",
            "https://h.example/.provender-x.tmp",
            "https://h.example/a%5cb",
            "https://h.example/a%0ab",
            "https://h.example/a%ff",
            "https://h.example/a.git/b",
            "https://h.example/",
            "https:///a",
            "data:text",
            "a/b",
        ] {
            assert!(MirrorPackagePath::for_repository(url).is_err(), "{url}");
        }
        for url in [
            "https://~.*/a.zip",
            "https://*.h.example/a.zip",
            "https://h.example/%01a.zip",
            "https://h.example/a%c2%85.zip",
            "https://h.example/a%ff.zip",
            "data:text",
            "a/b",
        ] {
            assert!(MirrorPackagePath::for_archive(url).is_err(), "{url}");
        }
    }
}
