//! A git repository on the command line: `REPOSITORY[@TAGS]`.

use crate::address::hostname::Hostname;
use crate::address::module::{Getter, RemoteModule, subdir};
use crate::address::package_pattern::PackagePattern;
use crate::address::path_pattern::PathPattern;
use crate::address::tool::Tool;
use crate::diagnostic::{Diagnostic, ErrorKind};
use crate::version::TagConstraint;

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
