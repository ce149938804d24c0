//! [`SourcePath`]: the path of a source, as `--allow-host`, organisations and the patterns of the
//! project file compare it.
//!
//! A third party may spell a path so that a check sees one owner and the server another, as in
//! `acme/..;/other` for Tomcat, or `acme/..%5Cother` for IIS. Servers have too many such rules to
//! list them. So a path has a name only if each of its characters is known to mean itself. Any other
//! path is *ambiguous*: it matches no allowance, and every denial that it could match (promise 6).

use percent_encoding::percent_decode_str;
use unicode_normalization::is_nfkc;
use url::Url;

use crate::address::go_url::{query_pairs, unescape};

/// The characters of a segment, besides letters and digits.
const PUNCTUATION: &str = " !$%&'()*+,-.:=@[]_{}~\u{2013}\u{2014}";

/// The query keys of a git source that the tools use themselves, and do not pass on to git
/// (facts/modules 1.6).
const GIT_QUERY_KEYS: [&str; 5] = ["archive", "checksum", "depth", "ref", "sshkey"];

/// Leading path segments that belong to the protocol: ssh on Azure DevOps, https on Bitbucket
/// Server.
pub(super) const PROTOCOL_PREFIXES: [&str; 2] = ["v3", "scm"];

/// Leading path segments that all organisations of a server usually share.
const SHARED_PREFIXES: [&str; 13] = [
    "a",
    "bitbucket",
    "git",
    "gitea",
    "gitlab",
    "p",
    "projects",
    "r",
    "repos",
    "stash",
    "tfs",
    "users",
    "v1",
];

/// The decoded segments of a path, in lower case. None is empty. Only the path of a bucket keeps a
/// final `.git`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SourcePath(Vec<String>);

impl SourcePath {
    /// The path of a request for `url`; `None` if it is ambiguous.
    pub fn from_url(url: &Url) -> Option<Self> {
        let path = decode(url)?;

        // Git finds a repository as `NAME`, `NAME.git` and `NAME/.git`. Any URL may be one for git,
        // since patterns and the values of `--allow-host` have no getter.
        Some(Self::split(path.strip_suffix(".git").unwrap_or(&path)))
    }

    /// The path of the bucket or object at `url`; `None` if it is ambiguous. The buckets `NAME` and
    /// `NAME.git` may have different owners.
    pub(super) fn from_bucket_url(url: &Url) -> Option<Self> {
        Some(Self::split(&decode(url)?))
    }

    /// The path of the git repository at `url`; `None` if it is ambiguous.
    ///
    /// Over ssh, git sends a query or a fragment as a part of the path, and the user's `insteadOf`
    /// can turn any URL into one for ssh. So either makes the path ambiguous, except for the keys
    /// that git never gets, such as `ref`.
    pub fn from_git_url(url: &Url) -> Option<Self> {
        let pairs = query_pairs(url.query().unwrap_or_default())?;
        let has_query = pairs.iter().any(|(key, _)| !GIT_QUERY_KEYS.contains(&key.as_str()));
        if has_query || url.fragment().is_some() {
            return None;
        }

        Self::from_url(url)
    }

    /// The segments, the outermost first.
    pub fn segments(&self) -> &[String] {
        &self.0
    }

    fn split(path: &str) -> Self {
        let segments = path.split('/').filter(|segment| !segment.is_empty());
        Self(segments.map(str::to_owned).collect())
    }
}

/// The decoded path of `url`, in lower case and without a final slash; `None` if it is ambiguous.
///
/// `%2F` separates segments, too, because GitLab's API spells the path of a project that way.
fn decode(url: &Url) -> Option<String> {
    let path = String::from_utf8(unescape(url.path())?).ok()?;

    // Azure DevOps wants `%20` for a space also over ssh, where git decodes a URL once. So such a
    // URL has `%2520`. Decoded twice, it still cannot lead out of its directory.
    let path = path.replace("%20", " ");

    let mut segments = path.split('/').filter(|segment| !segment.is_empty());
    segments.all(is_unambiguous).then(|| path.trim_end_matches('/').to_lowercase())
}

/// Whether all servers take the decoded `segment` for this one name.
fn is_unambiguous(segment: &str) -> bool {
    let has_known_characters =
        segment.chars().all(|c| c.is_alphanumeric() || PUNCTUATION.contains(c));

    // Some servers decode a path twice, and some read a letter such as `ａ` as `a`.
    let is_normalized = percent_decode_str(segment).eq(segment.bytes()) && is_nfkc(segment);

    // This rules out `.` and `..`, and also the dots and spaces that Windows removes from a name.
    let has_plain_ends =
        segment.trim() == segment && !segment.starts_with("..") && !segment.ends_with('.');

    has_known_characters && is_normalized && has_plain_ends
}

/// The segments of a repository's path up to and including the organisation, e.g. `scm` and `acme`.
/// The repository's name is never included.
pub(super) fn organisation_segments(segments: &[String]) -> &[String] {
    let Some((_, directories)) = segments.split_last() else { return &[] };

    let is_prefix =
        |name: &str| PROTOCOL_PREFIXES.contains(&name) || SHARED_PREFIXES.contains(&name);
    let prefixes = directories.iter().take_while(|segment| is_prefix(segment)).count();
    directories.get(..=prefixes).unwrap_or(directories)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn name(path: Option<SourcePath>) -> Option<String> {
        path.map(|path| path.segments().join("|"))
    }

    #[test]
    fn honest_paths_have_a_name() {
        for (path, expected) in [
            ("", ""),
            ("Acme//VPC.git/", "acme|vpc"),
            ("acme/vpc/.git", "acme|vpc"),
            ("acme.git/vpc", "acme.git|vpc"),
            ("acme/My%20Project%20(old)/_git/vpc", "acme|my project (old)|_git|vpc"),
            ("v3/acme/Cloud%2520Modules/vpc", "v3|acme|cloud modules|vpc"),
            ("projects/acme%2Fvpc/archive.zip", "projects|acme|vpc|archive.zip"),
            ("~ada/vpc@1.0.0+build,2.zip", "~ada|vpc@1.0.0+build,2.zip"),
            ("v2/acme/blobs/sha256:0a", "v2|acme|blobs|sha256:0a"),
            ("Büro/基盤/100%25.zip", "büro|基盤|100%.zip"),
        ] {
            let url = format!("https://example.com/{path}").parse().unwrap();
            assert_eq!(name(SourcePath::from_url(&url)).as_deref(), Some(expected), "{path}");
        }
    }

    #[test]
    fn paths_that_servers_read_in_different_ways_have_no_name() {
        for segment in [
            "..%2F",
            "..;",
            "a;b",
            "a%5Cb",
            "..%20",
            "a.",
            "%20a",
            "%252e%252e",
            "..%2520",
            "a%2520",
            "a%252520b",
            "a%252Fb",
            "a%3F",
            "a%23",
            "a%00",
            "a%0A",
            "%ff",
            "%zz",
            "\u{ff0e}\u{ff0e}",
            "\u{ff41}",
            "\u{212a}",
            "a\u{ad}",
        ] {
            let url = format!("https://example.com/acme/{segment}/vpc").parse().unwrap();
            assert_eq!(SourcePath::from_url(&url), None, "{segment}");
        }
    }

    #[test]
    fn query_that_git_would_get_makes_the_path_ambiguous() {
        for (rest, expected) in [
            ("?ref=a/../b&depth=1&sshkey=AAA", Some("acme|vpc")),
            ("?a=/../../other", None),
            ("?ref=v1&a", None),
            ("#/other", None),
        ] {
            let url = format!("ssh://example.com/acme/vpc{rest}").parse().unwrap();
            assert_eq!(name(SourcePath::from_git_url(&url)).as_deref(), expected, "{rest}");
        }
    }
}
