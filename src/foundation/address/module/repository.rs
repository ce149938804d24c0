//! A git repository as people read and type it: its one short spelling in text output, and
//! `REPOSITORY[@TAGS]` on the command line.
//!
//! A configuration can name a repository by https or ssh, as a shorthand, and with or without
//! `.git`. People should see one name, and can pass it to commands that take an address. Lock files
//! and JSON keep the full source.

use url::Url;

use crate::address::go_url::split_query;
use crate::address::hostname::Hostname;
use crate::address::module::{Getter, RemoteModule, split_forced_getter, subdir};
use crate::address::package_pattern::PackagePattern;
use crate::address::path_pattern::PathPattern;
use crate::address::repository_name::{RepositoryName, without_git_suffix};
use crate::address::tool::Tool;
use crate::diagnostic::{Diagnostic, ErrorKind};
use crate::version::TagConstraint;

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

/// A repository and the requested tags.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RepositoryRequest {
    /// A source with the getter `git`.
    pub module: RemoteModule,
    /// `None` means all tags.
    pub tags: Option<TagConstraint>,
}

impl RepositoryRequest {
    /// Whether an argument names a repository. `HOST/A/B` and `HOST/A/B/C` have the shape of a
    /// provider and of a module, so they count only if the tools' shorthand or `.git` says so.
    pub fn looks_like(text: &str) -> bool {
        let (address, _) = split_versions(text);
        if PackagePattern::looks_like(address) || address.trim().contains(char::is_whitespace) {
            return false;
        }

        let package = subdir::split(address).package;
        let parts: Vec<&str> = package.split('/').collect();
        let has_git_host = Hostname::looks_like(parts[0])
            && Tool::ALL.iter().all(|tool| tool.default_host() != parts[0]);
        let has_suffix = parts.last().is_some_and(|name| name.strip_suffix(".git").is_some());

        PathPattern::looks_like(address)
            || (has_git_host && parts.len() > 1 && (has_suffix || !matches!(parts.len(), 3 | 4)))
    }

    /// Parses any spelling of a repository. One without a scheme is fetched over https.
    ///
    /// Fails if the source is not a git repository, or the text after the `@` is invalid.
    pub fn parse(text: &str, tool: Tool) -> Result<Self, Diagnostic> {
        let (address, tags) = split_versions(text);

        let module = match RemoteModule::parse(address, tool) {
            Ok(module) if module.getter() == Getter::Git => module,
            _ if address.contains("://") && address.contains("::") => {
                return Err(ErrorKind::Usage.error("only a git repository has versions"));
            }
            _ if address.contains("://") => RemoteModule::parse(&format!("git::{address}"), tool)?,
            _ => RemoteModule::parse(&format!("git::https://{address}"), tool)?,
        };

        let parse_tags = |tags: &str| {
            TagConstraint::parse(tags).ok_or_else(|| {
                ErrorKind::Usage
                    .error(format!("`{tags}` is neither a tag with a version nor a constraint"))
                    .hint("write a tag such as `v1.2.0`, or a constraint such as `>= 1.2`")
            })
        };
        Ok(Self { module, tags: tags.map(parse_tags).transpose()? })
    }
}

/// Splits `ADDRESS[@VERSIONS]` at the `@` before its versions. The `@` after the user in a URL or in
/// `USER@HOST:PATH` does not count.
pub fn split_versions(text: &str) -> (&str, Option<&str>) {
    let start = text.find("://").map_or(0, |at| at + "://".len());
    let ends: &[char] = if start == 0 { &['/', ':'] } else { &['/'] };
    let path = text[start..].find(ends).map_or(start, |at| start + at);

    match text[path..].split_once('@') {
        Some((before, versions)) => (&text[..path + before.len()], Some(versions)),
        None => (text, None),
    }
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

    #[test]
    fn repository_is_told_from_a_package_by_its_spelling() {
        for (text, expected) in [
            ("github.com/acme/vpc@v1.0.0", Some("git::https://github.com/acme/vpc.git")),
            ("git.test/acme/vpc.git", Some("git::https://git.test/acme/vpc.git")),
            ("git.test:8443/vpc@>= 1", Some("git::https://git.test:8443/vpc")),
            ("git@git.test:acme/vpc.git@1.0", Some("git::ssh://git@git.test/acme/vpc.git")),
            ("ssh://git@git.test/acme/vpc", Some("git::ssh://git@git.test/acme/vpc")),
            ("git::file:///srv/vpc", Some("git::file:///srv/vpc")),
            ("git.test/acme/vpc", None),
            ("git.test/acme/vpc/aws", None),
            ("acme/net@1.0.0", None),
            ("github.com/acme/*", None),
        ] {
            let request = RepositoryRequest::looks_like(text)
                .then(|| RepositoryRequest::parse(text, Tool::Terraform).unwrap());
            assert_eq!(
                request.as_ref().map(|request| request.module.package()),
                expected,
                "{text}"
            );
        }
    }
}
