//! Patterns that select packages of any kind by their host and path.
//!
//! An untrusted source may be written to look like an allowed one. So patterns are matched against
//! the host and the [`SourcePath`] that would be requested. A source that URL parsers or servers
//! read in different ways is ambiguous: only `**` and a pattern for its whole host are certain to
//! match it.

use percent_encoding::percent_decode_str;
use regex::bytes::Regex;
use url::{Host, Url};

use crate::address::glob::compile_glob;
use crate::address::go_url::split_query;
use crate::address::module::{Getter, short_repository, split_forced_getter};
use crate::address::organisation::organisation_segments;
use crate::address::source_path::SourcePath;
use crate::secret::redact_url;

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
pub struct PathPattern {
    /// The text of the glob, in the form of [`package_name`].
    glob: String,
    matcher: Regex,
}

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
        let glob = if name.ends_with("**") { name } else { name + "/" };

        Ok(Self { matcher: compile_glob(&glob)?, glob })
    }

    /// Whether `name`, as `HOST/PATH`, is a spelling of `package`. A `*` in it is no wildcard.
    pub fn is_name_of(name: &str, package: &str) -> bool {
        package_name(name).is_some_and(|name| Some(name) == package_name(package))
    }

    /// Whether the pattern matches `package`: a source without its subdirectory, or an address with
    /// its host.
    pub fn matches(&self, package: &str) -> bool {
        if let Some(name) = package_name(package) {
            return self.matcher.is_match((name + "/").as_bytes());
        }

        // Whatever an ambiguous path leads to, it is on that host.
        match package_host(package) {
            Some(host) if self.covers_whole_hosts() => {
                self.matcher.is_match((host + "/").as_bytes())
            }
            Some(_) | None => self.matches_everything(),
        }
    }

    /// Like [`Self::matches`], but a source with an ambiguous path counts as a match unless its
    /// host rules that out.
    pub fn may_match(&self, package: &str) -> bool {
        if package_name(package).is_some() {
            return self.matches(package);
        }

        let hosts = self.glob.split('/').next().unwrap_or_default();

        match (package_host(package), compile_glob(hosts)) {
            (Some(host), Ok(hosts)) => hosts.is_match(host.as_bytes()),
            (None, _) | (_, Err(_)) => true,
        }
    }

    /// Whether the pattern is `**`.
    pub fn matches_everything(&self) -> bool {
        self.glob == "**"
    }

    /// Whether the pattern is `HOST/**`, with or without wildcards in the host.
    fn covers_whole_hosts(&self) -> bool {
        self.glob.split_once('/').is_some_and(|(_, path)| path == "**")
    }

    /// Whether programs may read the address of `package` in different ways.
    pub fn is_ambiguous(package: &str) -> bool {
        package_name(package).is_none()
    }

    /// The text of a pattern that matches `package`, for a hint: its own name if a pattern can spell
    /// that, or else its whole host. `None` if only `**` matches it.
    pub fn suggest(package: &str) -> Option<String> {
        let redacted = redact_url(package).to_string();
        let names = [Some(short_repository(&redacted)), package_host(&redacted)];

        let mut patterns = names.into_iter().flatten().map(|name| format!("{name}/**"));
        patterns.find(|text| Self::parse(text).is_ok_and(|pattern| pattern.matches(package)))
    }
}

impl PartialEq for PathPattern {
    fn eq(&self, other: &Self) -> bool {
        self.glob == other.glob
    }
}

impl Eq for PathPattern {}

/// `HOST/PATH` in lower case, which all spellings of a package share. It has no getter, scheme,
/// login, port or query, and only for a bucket a final `.git`. `None` if the package's address is
/// ambiguous.
fn package_name(package: &str) -> Option<String> {
    let url = to_url(package)?;
    let (address, _) = split_query(package);
    let decoded = percent_decode_str(address).decode_utf8_lossy();

    // A local path has no server that could resolve `..` in another way. But an escaped slash makes
    // two directories out of what a URL parser removes as one.
    let has_escaped_slash = decoded.matches('/').count() != address.matches('/').count();
    let is_plain_local_path = url.scheme() == "file" && !has_escaped_slash;

    // URL parsers read a backslash as a slash, and resolve `..`. Git, the tools and Terragrunt send
    // both as they are written.
    if address.contains('\\') || (decoded.contains("/..") && !is_plain_local_path) {
        return None;
    }

    let path = match Getter::from_name(split_forced_getter(package).0.unwrap_or(url.scheme())) {
        Getter::Git => SourcePath::from_git_url(&url)?,
        Getter::S3 | Getter::Gcs => SourcePath::from_bucket_url(&url)?,
        Getter::Http
        | Getter::Https
        | Getter::Hg
        | Getter::Oci
        | Getter::File
        | Getter::Unknown(_) => SourcePath::from_url(&url)?,
    };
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
    // The first two parts are the scheme, and the login with the host. A URL parser ends the host
    // at any of these characters, but git reads on. Over ssh, it takes the host from after any `@[`.
    let mut start = package.split('/').filter(|part| !part.is_empty()).take(2);
    let has_second_host = percent_decode_str(package).decode_utf8_lossy().contains("@[");
    if start.any(|part| part.contains(['\\', '?', '#'])) || has_second_host {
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
            "https://github.com./acme/./vpc/.git",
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
    fn only_a_repository_has_a_second_name_with_git() {
        for (pattern, package, expected) in [
            ("h.test/acme/**", "s3::https://h.test/acme/", true),
            ("h.test/acme/**", "s3::https://h.test/acme.git/", false),
            ("h.test/acme.git/**", "s3::https://h.test/acme.git/", true),
            ("h.test/storage/v1/acme/**", "gcs::https://h.test/storage/v1/acme.git/", false),
            ("s3::https://h.test/acme/net", "s3::https://h.test/acme/net.git", false),
            ("h.test/acme/**", "git::https://h.test/acme.git", true),
            // The server and the mirror check the URL of a repository without its getter.
            ("h.test/acme/**", "https://h.test/acme.git", true),
        ] {
            assert_eq!(matches(pattern, package), expected, "{pattern} {package}");
        }
    }

    #[test]
    fn parent_directory_in_the_path_is_ambiguous() {
        for (package, expected) in [
            ("https://h.test/other/a%2Fb/../../acme/m.zip", true),
            ("https://h.test/other/%2E%2e/acme/m.zip", true),
            ("https://h.test/other/.%2e/acme/m.zip", true),
            ("https://h.test/acme/other/..", true),
            ("s3::https://h.test/other/../acme/m.zip", true),
            ("https://h.test/acme/v1..v2.zip", false),
            ("git::https://h.test/acme/m?ref=a/../b", false),
        ] {
            assert_eq!(PathPattern::is_ambiguous(package), expected, "{package}");
            assert_eq!(matches("h.test/acme/**", package), !expected, "{package}");
        }
    }

    #[test]
    fn local_path_is_matched_by_the_directory_that_it_leads_to() {
        for (package, expected) in [
            ("git::file:///srv/live/net/../../acme/net?ref=v1", Some(true)),
            ("file:///srv/live/%2e%2e/acme/m.zip", Some(true)),
            ("git::file:///srv/acme/../other/net", Some(false)),
            ("git::file:///srv/other/a%2Fb/../../acme/net", None),
            ("file::https://localhost/srv/other/../acme/m.zip", None),
        ] {
            let is_match = matches("file:///srv/acme/**", package);
            let actual = (!PathPattern::is_ambiguous(package)).then_some(is_match);
            assert_eq!(actual, expected, "{package}");
        }
    }

    #[test]
    fn pattern_for_a_whole_host_matches_every_path_on_it() {
        for (pattern, package, expected) in [
            ("h.test/**", "https://h.test/job/a%252Fb/m.zip", true),
            ("https://H.test:8443/**", "https://h.test/a;b/m.zip", true),
            ("*.test/**", "git::ssh://git@h.test/a/../b", true),
            ("dev.azure.com/**", "git::ssh://git@ssh.dev.azure.com/v3/o/B%25C3%25BCro/r", true),
            ("h.test/*/**", "https://h.test/a;b/m.zip", false),
            ("https://h.test/*", "https://h.test/a;b.zip", false),
            ("other.test/**", "https://h.test/a;b/m.zip", false),
            // For git, these have another host.
            ("h.test/**", "git::https://h.test\\@other.test/a", false),
            ("h.test/**", "git::https:///h.test\\.other.test/a", false),
            ("h.test/**", "git::ssh://h.test#@other.test/a", false),
            ("h.test/**", "git::ssh://h.test?@other.test/a", false),
            ("h.test/**", "git::ssh://h.test/a;b@%5Bother.test]/a", false),
        ] {
            assert_eq!(matches(pattern, package), expected, "{pattern} {package}");
        }
    }

    #[test]
    fn suggested_pattern_is_the_narrowest_that_matches() {
        for (package, expected) in [
            ("git::https://user:secret@h.test/Acme/net.git?ref=v1", Some("h.test/Acme/net/**")),
            ("s3::https://h.test/acme.git/", Some("s3::https://h.test/acme.git/**")),
            ("git::ssh://git@h.test/v3/o/a%2520b/r", Some("h.test/v3/o/a%2520b/r/**")),
            ("https://h.test/a%252Fb/m.zip", Some("h.test/**")),
            ("https://h.test/other/../acme/m.zip", Some("h.test/**")),
            // A pattern would take the text after `@` for a version.
            ("https://h.test/net@1.0.0.zip", Some("h.test/**")),
            ("git::https://h.test\\@other.test/a", None),
        ] {
            assert_eq!(PathPattern::suggest(package).as_deref(), expected, "{package}");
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
    fn too_deeply_nested_pattern_is_invalid() {
        let nested = |depth| format!("h.test/{}{}/**", "{a,b".repeat(depth), "}".repeat(depth));
        assert!(matches(&nested(10), "https://h.test/bba/m.zip"));

        let error = PathPattern::parse(&nested(100)).unwrap_err();
        assert_eq!(error, "it is too large or nested too deeply");

        // A hint tries the source of a third party as a pattern.
        let package = format!("https://{}", nested(100).replace("**", "m.zip"));
        assert_eq!(PathPattern::suggest(&package).as_deref(), Some("h.test/**"));
    }

    #[test]
    fn pattern_for_a_part_of_a_package_is_refused() {
        for text in ["github.com/a/b//c", "https://example.com/a?ref=v1", "example.com/**@1.0"] {
            assert!(PathPattern::parse(text).is_err(), "{text}");
        }
    }
}
