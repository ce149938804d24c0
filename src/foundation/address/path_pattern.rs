//! Patterns that select packages of any kind by their host and path.
//!
//! An untrusted source may be written to look like an allowed one. So patterns are matched against
//! the host and the [`SourcePath`] that would be requested. A source that URL parsers or servers
//! read in different ways is ambiguous: only `**` is certain to match it.

use globset::{GlobBuilder, GlobMatcher};
use url::{Host, Url};

use crate::address::go_url::split_query;
use crate::address::module::split_forced_getter;
use crate::address::organisation::organisation_segments;
use crate::address::source_path::SourcePath;

/// Aliases of git hosts. Each row has the alias, the main host, and a leading path segment that
/// only the alias uses.
const HOST_ALIASES: [(&str, &str, &str); 6] = [
    ("www.github.com", "github.com", ""),
    ("ssh.github.com", "github.com", ""),
    ("altssh.gitlab.com", "gitlab.com", ""),
    ("altssh.bitbucket.org", "bitbucket.org", ""),
    ("www.bitbucket.org", "bitbucket.org", ""),
    ("ssh.dev.azure.com", "dev.azure.com", "v3"),
];

/// The hosts that the tools take for git repositories, even without a scheme.
const SHORTHAND_HOSTS: [&str; 2] = ["github.com/", "bitbucket.org/"];

/// A glob for `HOST/PATH`, in which `*` stays within one part and `**` stands for any number of
/// parts.
#[derive(Debug, Clone)]
pub struct PathPattern(GlobMatcher);

impl PathPattern {
    /// Whether `text` is meant as a path pattern, and not as the address of a provider or of a
    /// registry module.
    pub fn looks_like(text: &str) -> bool {
        let is_shorthand = SHORTHAND_HOSTS.iter().any(|host| text.starts_with(host));

        text.contains("**")
            || text.contains("://")
            || text.contains("::")
            || text.starts_with("git@")
            || (is_shorthand && !text.contains('@'))
    }

    /// Parses any spelling of a source. The error is a reason for use after a colon.
    ///
    /// Fails if `text` has a subdirectory, a query or a version, or is not a valid glob for
    /// `HOST/PATH` or a URL.
    pub fn parse(text: &str) -> Result<Self, String> {
        let path = text.split_once("://").map_or(text, |(_, rest)| rest);
        if text.contains('?') || path.contains("//") {
            return Err("a rule covers a whole repository or archive; remove `//` and `?`".into());
        }

        let is_in_user = |at: usize| !path[..at].contains('/') && !path[..at].contains("**");
        if path.rfind('@').is_some_and(|at| !is_in_user(at)) {
            return Err("only the address of a provider or module can have a version".into());
        }

        let name = package_name(text).ok_or("expected `HOST/PATH`, or a URL")?;
        let name = if name.ends_with("**") { name } else { name + "/" };

        let glob = GlobBuilder::new(&name).literal_separator(true).build();
        Ok(Self(glob.map_err(|error| error.kind().to_string())?.compile_matcher()))
    }

    /// Whether the pattern matches `package`: a source without its subdirectory, or an address with
    /// its host.
    pub fn matches(&self, package: &str) -> bool {
        match package_name(package) {
            Some(name) => self.0.is_match(name + "/"),
            None => self.matches_everything(),
        }
    }

    /// Like [`Self::matches`], but a source with an ambiguous path counts as a match unless its
    /// host rules that out.
    pub fn may_match(&self, package: &str) -> bool {
        if package_name(package).is_some() {
            return self.matches(package);
        }

        let hosts = self.0.glob().glob().split('/').next().unwrap_or_default();

        match (package_host(package), GlobBuilder::new(hosts).build()) {
            (Some(host), Ok(hosts)) => hosts.compile_matcher().is_match(host),
            (None, _) | (_, Err(_)) => true,
        }
    }

    /// Whether the pattern is `**`.
    pub fn matches_everything(&self) -> bool {
        self.0.glob().glob() == "**"
    }
}

impl PartialEq for PathPattern {
    fn eq(&self, other: &Self) -> bool {
        self.0.glob() == other.0.glob()
    }
}

impl Eq for PathPattern {}

/// `HOST/PATH` in lower case, which all spellings of a package share. It has no getter, scheme,
/// login, port, query or `.git`. `None` if the package's address is ambiguous.
fn package_name(package: &str) -> Option<String> {
    // URL parsers read a backslash as a slash, but git and the tools do not.
    if split_query(package).0.contains('\\') {
        return None;
    }

    let url = to_url(package)?;
    let is_git = split_forced_getter(package).0.unwrap_or(url.scheme()) == "git";
    let path = if is_git { SourcePath::from_git_url(&url)? } else { SourcePath::from_url(&url)? };
    let mut parts = path.segments().to_vec();

    let host = host_name(&url)?;
    if let Some((_, _, prefix)) = HOST_ALIASES.iter().find(|(alias, ..)| *alias == host) {
        parts.drain(..usize::from(parts.first().is_some_and(|first| first == prefix)));
    }
    remove_azure_segment(&mut parts);

    parts.insert(0, main_host(host));
    Some(parts.join("/"))
}

/// The host in [`package_name`], which is often known even if the path is ambiguous.
fn package_host(package: &str) -> Option<String> {
    // The first three parts are the scheme, the gap in `//`, and the login with the host.
    if package.split('/').take(3).any(|part| part.contains('\\')) {
        return None;
    }

    host_name(&to_url(package)?).map(main_host)
}

/// The decoded host in lower case, without a final dot. A path on this machine has the host
/// `localhost`.
fn host_name(url: &Url) -> Option<String> {
    // For a scheme such as `ssh`, the URL keeps its host as it was written, but git decodes it.
    let host = Host::parse(url.host_str().unwrap_or("localhost")).ok()?;
    Some(host.to_string().trim_end_matches('.').to_owned())
}

/// The host for which `host` is an alias, or else `host`.
fn main_host(host: String) -> String {
    let alias = HOST_ALIASES.iter().find(|(alias, ..)| *alias == host);
    alias.map_or(host, |(_, main, _)| (*main).to_owned())
}

/// Removes the `_git` that Azure DevOps has before a repository's name, but only in its https URLs.
/// In any other position, `_git` is the name of an owner or of a directory.
fn remove_azure_segment(parts: &mut Vec<String>) {
    let Some(index) = parts.iter().position(|part| part == "_git") else { return };

    // A pattern may have `**` after the name.
    let precedes_name = match &parts[index + 1..] {
        [_] => true,
        [_, rest] => rest == "**",
        _ => false,
    };
    if precedes_name && index >= organisation_segments(parts).len() {
        parts.remove(index);
    }
}

/// Removes the getter, and gives `USER@HOST:PATH` and `HOST/PATH` a scheme.
fn to_url(package: &str) -> Option<Url> {
    // URL parsers drop tabs and line breaks, which other programs keep.
    if package.contains(char::is_control) {
        return None;
    }

    // A request also goes to the host of `https:/HOST`. But `HOST:PORT/PATH` only seems to have a
    // scheme, and then lacks a host.
    let (_, address) = split_forced_getter(package);
    let url = Url::parse(address).ok();
    if url.as_ref().is_some_and(Url::has_authority) {
        return url;
    }

    match address.split_once(':') {
        Some((_, rest)) if rest.starts_with("//") => None,
        Some((host, path)) if host.contains('@') => format!("ssh://{host}/{path}").parse().ok(),
        Some(_) | None => format!("https://{address}").parse().ok(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn matches(pattern: &str, package: &str) -> bool {
        assert!(PathPattern::looks_like(pattern), "{pattern}");
        PathPattern::parse(pattern).unwrap().matches(package)
    }

    #[test]
    fn spellings_of_a_repository_are_one() {
        let spellings = [
            "github.com/acme/vpc",
            "git::https://GitHub.com/Acme/VPC.git",
            "git::https://user:secret@www.github.com:443/acme/%76pc/",
            "git::ssh://git@ssh.github.com:443/acme/vpc.git",
            "git@github.com:acme/vpc.git",
            "https://github.com./acme/other/../vpc/.git",
        ];

        for pattern in spellings {
            for package in spellings {
                assert!(matches(pattern, package), "{pattern} {package}");
            }
            assert!(!matches(pattern, "git::https://github.com/acme/vpc2.git"), "{pattern}");
        }
    }

    #[test]
    fn wildcards_match_parts_of_the_host_and_the_path() {
        for (pattern, package, expected) in [
            ("**", "s3::https://s3.amazonaws.com/bucket/a.zip", true),
            ("**", "file:///srv/a", true),
            ("file:///srv/**", "git::file:///srv/a?ref=v1", true),
            ("github.com/acme/*", "git::https://github.com/acme/a.git?ref=v1", true),
            ("https://example.com/a/*", "https://example.com/a/b/c.zip", false),
            ("example.com/a/**", "https://example.com/a/b/c.zip", true),
            ("example.com/a/**", "git::ssh://git@example.com:2222/a.git", true),
            ("example.com/a/**", "https://example.com/ab/c.zip", false),
            ("*.example.com/**", "oci://oci.example.com/a", true),
            ("example.com/**", "example.com:8443/acme/net", true),
            ("dev.azure.com/o/p/r/**", "git::ssh://git@ssh.dev.azure.com/v3/o/p/r", true),
            ("dev.azure.com/o/p/r/**", "git::https://o@dev.azure.com/o/p/_git/r", true),
            ("dev.azure.com/o/p/_git/r/**", "git::ssh://git@ssh.dev.azure.com/v3/o/p/r", true),
            ("dev.azure.com/o/r/**", "git::https://dev.azure.com/o/_git/r", true),
            ("example.com/a/b/**", "git::https://example.com/a/_git/b/c", false),
            ("example.com/scm/a/**", "git::https://example.com/scm/_git/a", false),
            ("example.com/**", "https:/example.com/a.zip", true),
            ("example.com/**", "git::ssh://git@%65xample.com./a", true),
        ] {
            assert_eq!(matches(pattern, package), expected, "{pattern} {package}");
        }
    }

    #[test]
    fn disguised_source_does_not_match_an_allowed_one() {
        for package in [
            "git::https://github.com/acme/../evil/a",
            "git::https://github.com/acme/..%2Fevil/a",
            "git::ssh://git@github.com/acme/%2e%2e/evil/a",
            "git::ssh://git@github.com/acme/a?b=/../../evil/a",
            "git::https://github.com/_git/acme",
            "git::https://github.com/.git/acme/a",
            "https://github.com/acme/..;/evil/a.zip",
            "git::https://github.com@evil.test/acme/a",
            "git::https://github.com.evil.test/acme/a",
            "git::https://evil.test/github.com/acme/a",
            "git::https://github.com\\acme\\a@evil.test/a",
        ] {
            assert!(!matches("github.com/acme/**", package), "{package}");
            assert!(matches("**", package), "{package}");
        }
    }

    #[test]
    fn source_without_a_name_may_match_any_pattern_for_its_host() {
        for (pattern, package, expected) in [
            ("example.com/a/**", "https://example.com/b/..%2Fa/c.zip", true),
            ("*.com/a/**", "https://example.com/b\\c.zip", true),
            ("example.com/a/**", "https:/example.com/b/..;/a/c.zip", true),
            ("github.com/a/**", "git::ssh://ssh.github.com/b/c?d=/../../a/c", true),
            ("**/c.zip", "https://example.com/%ff", true),
            ("other.test/**", "https://example.com/b\\c.zip", false),
            ("other.test/**", "https://example.com\\@other.test/c.zip", true),
            ("example.com/a/**", "https://example.com/b/c.zip?d=\\", false),
        ] {
            let may_match = PathPattern::parse(pattern).unwrap().may_match(package);
            assert_eq!(may_match, expected, "{pattern} {package}");
        }
    }

    #[test]
    fn pattern_for_a_part_of_a_package_is_refused() {
        for text in ["github.com/a/b//c", "https://example.com/a?ref=v1", "example.com/**@1.0"] {
            assert!(PathPattern::parse(text).is_err(), "{text}");
        }
    }
}
