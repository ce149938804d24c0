//! A git repository as people read and type it: its one short spelling.
//!
//! A configuration can name a repository by https or ssh, as a shorthand, and with or without
//! `.git`. People should see one name, and can pass it to commands that take an address. Lock files
//! and JSON keep the full source.

use url::Url;

use crate::address::getter::split_forced_getter;
use crate::address::go_url::split_query;
use crate::address::module::subdir;
use crate::address::repository_name::{RepositoryName, without_git_suffix};

const GIT_PREFIX: &str = "git::";

/// The repository of a git source or URL as `HOST[:PORT]/PATH`, e.g. `github.com/acme/vpc`. It has
/// no login, subdirectory or query. A repository on this machine keeps its `file://` URL, and a
/// source with another getter keeps its whole address.
pub fn short_repository(source: &str) -> String {
    let package = subdir::split(source).package;
    let (address, _) = split_query(package.strip_prefix(GIT_PREFIX).unwrap_or(&package));

    if package.starts_with(GIT_PREFIX)
        && let Some(url) = RepositoryName::short_form_url(address)
    {
        // An alias of ssh has no dot, so the short name would read as a module's address.
        let short = short_repository(&url);
        let has_dot = short.split('/').next().is_some_and(|host| host.contains('.'));
        return if has_dot { short } else { format!("ssh://{short}") };
    }

    if split_forced_getter(address).0.is_some() {
        return address.trim_end_matches('/').to_owned();
    }

    // A short spelling with a port looks like a URL whose scheme is the host.
    let Some(url) = Url::parse(address).ok().filter(|url| !url.cannot_be_a_base()) else {
        return without_git_suffix(address).to_owned();
    };
    RepositoryName::from_url(&url).short().unwrap_or_else(|| address.to_owned())
}

/// A redacted module source with its repository as in [`short_repository`], e.g.
/// `github.com/acme/vpc//modules/a?ref=v1`. A source that does not use git is unchanged.
pub fn short_source(source: &str) -> String {
    let url = source.strip_prefix(GIT_PREFIX).map(Url::parse);
    if !matches!(url, Some(Ok(_))) {
        return source.to_owned();
    }

    let split = subdir::split(source);
    let mut short = short_repository(source);
    if !split.subdir.is_empty() {
        short.extend(["//", &split.subdir]);
    }
    if let Some((_, query)) = split.package.split_once('?') {
        short.extend(["?", query]);
    }
    short
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_spellings_of_a_repository_have_one_short_form() {
        for source in [
            "git::https://example.com/acme/vpc.git",
            "git::https://***@example.com/acme/vpc//modules/a?ref=v1",
            "git::ssh://git@Example.com/acme/vpc.git?ref=a/b",
            "https://example.com:443/acme/vpc.git/",
            "example.com/acme/vpc.git",
        ] {
            assert_eq!(short_repository(source), "example.com/acme/vpc", "{source}");
        }
    }

    #[test]
    fn short_source_keeps_port_subdirectory_and_query() {
        for (source, expected) in [
            ("git::ssh://git@h.test:2222/a.git//b/c?ref=v1", "h.test:2222/a//b/c?ref=v1"),
            ("git::file:///srv/a.git?ref=v1", "file:///srv/a.git?ref=v1"),
            ("https://h.test/a.zip", "https://h.test/a.zip"),
            ("git::URL", "git::URL"),
        ] {
            assert_eq!(short_source(source), expected);
        }
    }

    #[test]
    fn short_forms_of_git_get_a_name_that_rules_accept() {
        for (source, expected) in [
            ("git::git.example.com:acme/vpc.git?ref=v1", "git.example.com/acme/vpc"),
            ("git::corp:acme/vpc.git", "ssh://corp/acme/vpc"),
            ("git::codecommit://dev@vpc", "git-codecommit.amazonaws.com/v1/repos/vpc"),
        ] {
            assert_eq!(short_repository(source), expected);
        }
    }
}
