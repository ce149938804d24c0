//! Patterns that select packages of any kind by their host and path, and directories that are not
//! searched for root modules.
//!
//! An untrusted source may be written to look like an allowed one. So patterns are matched against
//! the [`RepositoryName`] of what would be requested. A source that URL parsers or servers
//! read in different ways is ambiguous: only `**` and a pattern for its whole host are certain to
//! match it.

use std::path::{Path, PathBuf};

use globset::GlobBuilder;
use regex::bytes::{Regex, RegexBuilder};

use crate::address::module::short_repository;
use crate::address::repository_name::RepositoryName;
use crate::fs::{normalize_path, to_slash_string};
use crate::macros::{compare_by, display_field};
use crate::secret::redact_url;

/// The hosts that the tools take for git repositories, even without a scheme.
const SHORTHAND_HOSTS: [&str; 2] = ["github.com/", "bitbucket.org/"];

/// A glob for `HOST/PATH`, in which `*` stays within one part and `**` stands for any number of
/// parts.
#[derive(Debug, Clone)]
pub struct PathPattern {
    /// The text of the glob, as a canonical name.
    glob: String,
    matcher: Regex,
}

impl PathPattern {
    /// Whether `text` is meant as a path pattern, and not as the address of a provider or of a
    /// registry module. `text` has no version.
    pub fn looks_like(text: &str) -> bool {
        text.contains("**")
            || text.contains("://")
            || text.contains("::")
            || text.starts_with("git@")
            || SHORTHAND_HOSTS.iter().any(|host| text.starts_with(host))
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

        let name = names(text).into_iter().next().ok_or("expected `HOST/PATH`, or a URL")?;
        let glob = if name.ends_with("**") { name } else { name + "/" };

        Ok(Self { matcher: compile_glob(&glob)?, glob })
    }

    /// Whether the pattern matches `package`: a source without its subdirectory, or an address with
    /// its host.
    pub fn matches(&self, package: &str) -> bool {
        let is_match = |name: String| self.matcher.is_match((name + "/").as_bytes());

        let names = names(package);
        if !names.is_empty() {
            return names.into_iter().any(is_match);
        }

        // Whatever an ambiguous path leads to, it is on that server.
        self.matches_everything()
            || (self.glob.ends_with("/**") && server_names(package).into_iter().any(is_match))
    }

    /// Like [`Self::matches`], but a source with an ambiguous path counts as a match unless its
    /// host rules that out.
    pub fn may_match(&self, package: &str) -> bool {
        if !Self::is_ambiguous(package) {
            return self.matches(package);
        }

        let servers = server_names(package);
        servers.is_empty() || servers.iter().any(|name| self.may_be_on(first_part(name)))
    }

    /// Whether the pattern may match anything on `host`.
    pub fn may_be_on(&self, host: &str) -> bool {
        let hosts = compile_glob(first_part(&self.glob)).ok();
        hosts.is_none_or(|hosts| hosts.is_match(host.as_bytes()))
    }

    /// Whether the pattern is `**`.
    pub fn matches_everything(&self) -> bool {
        self.glob == "**"
    }

    /// Whether programs may read the address of `package` in different ways.
    pub fn is_ambiguous(package: &str) -> bool {
        names(package).is_empty()
    }

    /// The text of a pattern that matches `package`, for a hint: its own name if a pattern can spell
    /// that, or else its whole host. `None` if only `**` matches it.
    pub fn suggest(package: &str) -> Option<String> {
        let redacted = redact_url(package).to_string();
        let names = [Some(short_repository(&redacted)), server_names(&redacted).into_iter().next()];

        let mut patterns = names.into_iter().flatten().map(|name| format!("{name}/**"));
        patterns.find(|text| Self::parse(text).is_ok_and(|pattern| pattern.matches(package)))
    }
}

compare_by!(PathPattern, glob);

fn names(package: &str) -> Vec<String> {
    RepositoryName::parse(package).map(|name| name.names()).unwrap_or_default()
}

fn server_names(package: &str) -> Vec<String> {
    RepositoryName::parse(package).map(|name| name.server_names()).unwrap_or_default()
}

fn first_part(path: &str) -> &str {
    path.split('/').next().unwrap_or_default()
}

/// Compiles a glob for paths with `/` between their parts. `*` stays within one part.
///
/// Fails if `text` is not a valid glob, or is too complex. The error is a reason for use after a
/// colon.
fn compile_glob(text: &str) -> Result<Regex, String> {
    let glob = GlobBuilder::new(text).literal_separator(true).build();
    let glob = glob.map_err(|error| error.kind().to_string())?;

    // Neither matcher of `globset` suits untrusted text. `GlobMatcher` panics if the regex exceeds
    // a limit, and `GlobSet` takes quadratic time to compile a long literal.
    let regex = RegexBuilder::new(glob.regex()).dot_matches_new_line(true).build();
    regex.map_err(|_| "it is too large or nested too deeply".to_owned())
}

/// A glob for directories. `examples` matches a name at any depth, `modules/*` a path from the
/// pattern's base directory. `modules/**` also matches `modules` itself.
#[derive(Debug, Clone)]
pub struct DirPattern {
    /// The pattern as the user wrote it.
    text: String,
    /// The compiled glob. Matching takes linear time, which matters because the pattern and the
    /// path may be an attacker's.
    pattern: Regex,
    /// Matches the directory itself, if the pattern ends with `/**`.
    dir_matcher: Option<Regex>,
    /// The path from the pattern's base directory to the directory that is searched.
    search_dir: PathBuf,
}

impl DirPattern {
    /// Parses a glob. Ignores a leading `./` and a trailing `/`.
    ///
    /// Fails if the rest is empty or not a valid glob. The error is a reason for use after a colon.
    pub fn parse(text: &str) -> Result<Self, String> {
        let path = text.trim_start_matches("./").trim_end_matches('/');
        if path.is_empty() {
            return Err("it names no directory".to_owned());
        }

        let path = if path.contains('/') { path.to_owned() } else { format!("**/{path}") };

        Ok(Self {
            text: text.to_owned(),
            pattern: compile_glob(&path)?,
            dir_matcher: path.strip_suffix("/**").map(compile_glob).transpose()?,
            search_dir: PathBuf::new(),
        })
    }

    /// The same pattern for a search in `search_dir`, a path from the pattern's base directory.
    /// `None` if it matches that directory, because the user chose the directory explicitly.
    #[must_use]
    pub fn for_search_in(self, search_dir: &Path) -> Option<Self> {
        let is_excluded = search_dir.ancestors().any(|dir| self.matches(dir));
        if is_excluded {
            return None;
        }

        // The base directory must stay empty, since no pattern matches a path that starts with `./`.
        let joined = normalize_path(&self.search_dir.join(search_dir));
        Some(Self { search_dir: joined.strip_prefix(".").unwrap_or(&joined).to_owned(), ..self })
    }

    /// Whether this pattern matches a directory, given relative to the one that is searched.
    pub fn matches(&self, relative: &Path) -> bool {
        let path = to_slash_string(&self.search_dir.join(relative));
        let is_match = |pattern: &Regex| pattern.is_match(path.as_bytes());
        is_match(&self.pattern) || self.dir_matcher.as_ref().is_some_and(is_match)
    }
}

compare_by!(DirPattern, text);

display_field!(DirPattern, text);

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
            ("dev.azure.com/o/**", "git::https://o.visualstudio.com/p/_git/r", true),
            ("dev.azure.com/o/**", "git::https://other.visualstudio.com/o/_git/r", false),
            ("o.visualstudio.com/**", "git::https://dev.azure.com/o/p/_git/r", true),
            ("o.visualstudio.com/**", "git::https://dev.azure.com/other/p/_git/r", false),
            ("*.visualstudio.com/**", "git::https://o.visualstudio.com/p/_git/r", true),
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
            ("o.visualstudio.com/**", "git::https://o.visualstudio.com/a;b/_git/r", true),
            ("o.visualstudio.com/**", "git::https://dev.azure.com/o/..;/other/r", false),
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

    #[test]
    fn names_match_at_any_depth_and_paths_from_the_top() {
        for (pattern, path, matches) in [
            ("examples", "examples", true),
            ("examples/", "a/b/examples", true),
            ("examples", "a/examples-of-b", false),
            ("test*", "a/tests", true),
            ("modules/*", "modules/net", true),
            ("./modules/*", "modules/net", true),
            ("modules/*", "a/modules/net", false),
            ("modules/*", "modules/net/inner", false),
            ("modules/*", "modules", false),
            ("modules/**", "modules", true),
            ("modules/**", "modules/net/inner", true),
            ("modules/**", "a/modules", false),
            ("**/modules/**", "a/modules/net/inner", true),
            ("examples", "a\nb/examples", true),
            ("b\u{fc}ro*", "a/b\u{fc}ros", true),
        ] {
            let pattern = DirPattern::parse(pattern).unwrap();
            assert_eq!(pattern.matches(Path::new(path)), matches, "{pattern:?} {path}");
        }

        for invalid in ["a[", "", "./", "/"] {
            assert!(DirPattern::parse(invalid).is_err(), "{invalid}");
        }
    }

    #[test]
    fn too_complex_pattern_is_invalid() {
        let nested = |depth| "{a,b".repeat(depth) + &"}".repeat(depth);
        assert!(DirPattern::parse(&nested(10)).unwrap().matches(Path::new("bba")));

        for text in [nested(100), nested(100) + "/**", "a".repeat(500_000) + "/**"] {
            let error = DirPattern::parse(&text).unwrap_err();
            assert_eq!(error, "it is too large or nested too deeply");
        }
    }

    #[test]
    fn pattern_applies_to_a_search_in_a_subdirectory() {
        let pattern = |text| DirPattern::parse(text).unwrap();
        let matches = |text, search_dir: &str, path: &str| {
            pattern(text)
                .for_search_in(Path::new(search_dir))
                .map(|pattern| pattern.matches(Path::new(path)))
        };

        assert_eq!(matches("infra/old", "infra", "old"), Some(true));
        assert_eq!(matches("old/*", "infra", "old/a"), Some(false));
        assert_eq!(matches("old", "infra", "a/old"), Some(true));
        assert_eq!(matches("examples/**", "examples", "a"), None);
        assert_eq!(matches("examples/**", "examples/a", "b"), None);
        assert_eq!(matches("examples", "examples/a", "b"), None);
    }
}
