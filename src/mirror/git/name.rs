//! Finds the catalog for every spelling of a repository's URL.

use provender_foundation::address::RepositoryName;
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
pub(crate) fn source_id(source: &GitSource) -> Result<(CatalogId, String), Diagnostic> {
    let id = repository_id(&source.url).zip(repository_name(&source.url));
    id.ok_or_else(source_errors::bad_url)
}

/// `HOST[:PORT]/PATH`, with the path as `url` spells it.
pub(crate) fn repository_address(url: &str) -> Option<String> {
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
