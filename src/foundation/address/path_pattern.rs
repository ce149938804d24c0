//! Patterns that select packages of any kind by their host and path.
//!
//! An untrusted source may be written to look like an allowed one. So patterns are matched against
//! the host and path that would be requested, after escapes and `..` are resolved. A source that
//! URL parsers read in different ways is ambiguous: only `**` is certain to match it.

use globset::{GlobBuilder, GlobMatcher};
use url::Url;

use crate::address::go_url::{split_query, unescape};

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

        let url = to_url(package);
        let origin = url.match_indices('/').nth(2).map_or(&*url, |(end, _)| &url[..end]);
        let hosts = self.0.glob().glob().split('/').next().unwrap_or_default();

        match (package_name(origin), GlobBuilder::new(hosts).build()) {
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
/// login, port, query or `.git`. A path on this machine has the host `localhost`.
fn package_name(package: &str) -> Option<String> {
    let (address, _) = split_query(package);
    if address.contains('\\') || package.contains(char::is_control) {
        return None;
    }

    let url = Url::parse(&to_url(package)).ok()?;
    let host = url.host_str().unwrap_or("localhost").trim_end_matches('.').to_lowercase();
    let path = String::from_utf8(unescape(url.path())?).ok()?.to_lowercase();

    let mut parts: Vec<&str> = path.split('/').filter(|part| !part.is_empty()).collect();
    if path.contains('\\') || parts.iter().any(|part| [".", ".."].contains(part)) {
        return None;
    }

    let mut host = host.as_str();
    if let Some((_, main, prefix)) = HOST_ALIASES.iter().find(|(alias, ..)| *alias == host) {
        host = main;
        parts.drain(..usize::from(parts.first() == Some(prefix)));
    }

    // Azure DevOps has `_git` only in its https URLs.
    parts.retain(|part| !["_git", ".git"].contains(part));
    parts.insert(0, host);

    let name = parts.join("/");
    Some(name.strip_suffix(".git").unwrap_or(&name).to_owned())
}

/// Removes the getter, and gives `USER@HOST:PATH` and `HOST/PATH` a scheme.
fn to_url(package: &str) -> String {
    let is_getter = |name: &str| name.bytes().all(|byte| byte.is_ascii_alphanumeric());
    let address = match package.split_once("::") {
        Some((getter, rest)) if is_getter(getter) => rest,
        Some(_) | None => package,
    };

    match address.split_once(':') {
        Some((_, rest)) if rest.starts_with("//") => address.to_owned(),
        Some((host, path)) if host.contains('@') => format!("ssh://{host}/{path}"),
        Some(_) | None => format!("https://{address}"),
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
