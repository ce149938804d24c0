//! Finds the catalog for every spelling of the URL of a repository or an archive.

use url::Url;

use provender_foundation::address::{
    Getter, RemoteModule, RepositoryName, encode_pairs, query_pairs,
};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hash::Sha256Digest;
use provender_protocols::git::{GitSource, source_errors};

use crate::CatalogId;

/// See [`RepositoryName::stored`]. `url` may also be `USER@HOST:PATH`.
fn repository_name(url: &str) -> Option<String> {
    RepositoryName::from_git_address(url)?.stored()
}

/// The catalog of the repository at `url`.
pub fn repository_id(url: &str) -> Option<CatalogId> {
    repository_name(url).map(|name| CatalogId::Repository(Sha256Digest::compute(name.as_bytes())))
}

/// The catalog of a source, and the name of its repository.
pub fn source_id(source: &GitSource) -> Result<(CatalogId, String), Diagnostic> {
    let id = repository_id(&source.url).zip(repository_name(&source.url));
    id.ok_or_else(source_errors::bad_url)
}

/// `HOST[:PORT]/PATH`, with the path as `url` spells it.
pub fn repository_address(url: &str) -> Option<String> {
    let path = url.get(url_prefix(url)?.len()..)?;
    Some(format!("{}/{}", repository_host(url)?, path.split('?').next()?))
}

/// `HOST[:PORT]`, as in the name of the repository at `url`.
pub fn repository_host(url: &str) -> Option<String> {
    repository_name(url)?.split('/').next().map(str::to_owned)
}

/// The part of a URL before its path, for git's `insteadOf`: `https://HOST/` or `git@HOST:`.
pub fn url_prefix(url: &str) -> Option<&str> {
    let end = match url.split_once("://") {
        Some((scheme, rest)) => scheme.len() + "://".len() + rest.find('/')?,
        None => url.find(':')?,
    };
    url.get(..=end)
}

/// The query keys that do not identify the package: options for the tools, and credentials for S3.
const IGNORED_KEYS: [&str; 7] = [
    "archive",
    "checksum",
    "filename",
    "terraform-get",
    "aws_access_key_id",
    "aws_access_key_secret",
    "aws_access_token",
];

/// The catalog of a source that is not a repository; `None` if its URL is not valid.
pub fn archive_id(source: &RemoteModule) -> Option<CatalogId> {
    url_archive_id(&source.getter(), source.url())
}

/// The catalog of the package that `getter` fetches from `url`; `None` if the URL is not valid.
///
/// The getter counts, since `s3::` may lead to another server than the one in the URL. So does the
/// user, who may get another package than others do. The password does not count.
pub fn url_archive_id(getter: &Getter, url: &str) -> Option<CatalogId> {
    let mut url = Url::parse(url).ok()?;
    let mut pairs = query_pairs(url.query().unwrap_or_default())?;
    pairs.retain(|(key, _)| !IGNORED_KEYS.contains(&key.as_str()));
    pairs.sort_by(|a, b| a.0.cmp(&b.0));

    url.set_query(Some(&*encode_pairs(&pairs)).filter(|query| !query.is_empty()));
    url.set_password(None).ok()?;

    // The getters `http` and `https` are one.
    let name = if getter.is_http() { url.to_string() } else { format!("{getter}::{url}") };
    Some(CatalogId::Archive(Sha256Digest::compute(name.as_bytes())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spellings_of_a_url_share_a_name() {
        for (url, name, prefix) in [
            ("https://Git.example/a/b", "git.example/a/b", "https://Git.example/"),
            (
                "https://me@git.example:443/a/b.git/",
                "git.example/a/b",
                "https://me@git.example:443/",
            ),
            ("ssh://git@git.example:22/a//b.git", "git.example/a/b", "ssh://git@git.example:22/"),
            ("git@git.example:a/b.git", "git.example/a/b", "git@git.example:"),
            ("git://git.example:9418/a/%62", "git.example/a/b", "git://git.example:9418/"),
            ("https://git.example:8443/a/B", "git.example:8443/a/B", "https://git.example:8443/"),
            ("file:///srv/b/.git", "localhost/srv/b", "file:///"),
        ] {
            assert_eq!(repository_name(url).as_deref(), Some(name), "{url}");
            assert_eq!(url_prefix(url), Some(prefix), "{url}");
        }
    }
}
