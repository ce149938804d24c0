//! [`RepositoryName`]: the one reading of a repository's address, and the aliases of git hosts.
//!
//! | use | method | port | case of the path | aliases |
//! |---|---|---|---|---|
//! | rules, logins, `--allow-host`, arguments | [`RepositoryName::canonical`] | ignored | ignored | resolved |
//! | the catalogs of a mirror | [`RepositoryName::stored`] | kept | kept | kept |
//! | text output | [`RepositoryName::short`] | kept | kept | kept |

use percent_encoding::percent_decode_str;
use url::{Host, Url};

use crate::address::getter::{Getter, split_forced_getter};
use crate::address::go_url::{split_query, unescape};
use crate::address::source_path::{SourcePath, organisation_segments};

/// The scheme of the git helper of AWS `CodeCommit`.
const CODECOMMIT: &str = "codecommit";

/// Another name under which a git host serves the same repositories.
struct HostAlias {
    /// The alias. A `*` stands for one label, which the main host has at the start of the path.
    host: &'static str,
    main: &'static str,
    /// A leading path segment that only the alias has.
    prefix: Option<&'static str>,
}

/// The first match counts. Besides these, `ssh.HOST` is `HOST` for a connection by ssh.
const HOST_ALIASES: [HostAlias; 8] = [
    HostAlias { host: "www.github.com", main: "github.com", prefix: None },
    HostAlias { host: "ssh.github.com", main: "github.com", prefix: None },
    HostAlias { host: "altssh.gitlab.com", main: "gitlab.com", prefix: None },
    HostAlias { host: "altssh.bitbucket.org", main: "bitbucket.org", prefix: None },
    HostAlias { host: "www.bitbucket.org", main: "bitbucket.org", prefix: None },
    HostAlias { host: "ssh.dev.azure.com", main: "dev.azure.com", prefix: Some("v3") },
    HostAlias { host: "vs-ssh.visualstudio.com", main: "dev.azure.com", prefix: Some("v3") },
    HostAlias {
        host: "*.visualstudio.com",
        main: "dev.azure.com",
        prefix: Some("defaultcollection"),
    },
];

/// The address of a git repository, in any spelling. Rules name archives and registry packages in
/// the same way, so it can hold their addresses, too.
#[derive(Debug, Clone)]
pub struct RepositoryName {
    url: Url,
    /// The host in lower case; `None` if programs may read another one.
    host: Option<String>,
    /// `None` if the path is ambiguous.
    path: Option<SourcePath>,
}

/// The host and the path that all spellings of a repository share, in lower case.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CanonicalName {
    pub(super) host: String,
    pub(super) segments: Vec<String>,
}

impl RepositoryName {
    /// Parses a module source without its subdirectory, or what a user writes for one:
    /// `[GETTER::]URL`, `USER@HOST:PATH` or `HOST[:PORT]/PATH`.
    pub fn parse(text: &str) -> Option<Self> {
        // URL parsers drop tabs and line breaks, which other programs keep.
        if text.contains(char::is_control) {
            return None;
        }

        // A request also goes to the host of `https:/HOST`. But `HOST:PORT/PATH` only seems to have
        // a scheme, and then lacks a host.
        let (getter, address) = split_forced_getter(text);

        // For git, `HOST:22/PATH` has no port. Without a getter, a user means one.
        let has_port = || getter.is_none() && Url::parse(&format!("https://{address}")).is_ok();
        let short_form = Self::short_form_url(split_query(address).0);
        if let Some(url) = short_form
            && matches!(getter, None | Some("git"))
            && !has_port()
        {
            return Self::parse(&format!("git::{url}"));
        }

        let url = match (Url::parse(address), address.split_once(':')) {
            (Ok(url), _) if url.has_authority() => url,
            (_, Some((_, rest))) if rest.starts_with("//") => return None,
            (_, Some((host, _))) if host.contains('@') => Self::scp_url(address)?.parse().ok()?,
            (_, _) => format!("https://{address}").parse().ok()?,
        };

        let path = match Getter::from_name(getter.unwrap_or(url.scheme())) {
            _ if hides_parent_directory(text, &url) => None,
            Getter::Git => SourcePath::from_git_url(&url),
            Getter::S3 | Getter::Gcs => SourcePath::from_bucket_url(&url),
            Getter::Http
            | Getter::Https
            | Getter::Hg
            | Getter::Oci
            | Getter::File
            | Getter::Unknown(_) => SourcePath::from_url(&url),
        };
        let host = if path.is_some() || !may_hide_host(text) { decode_host(&url) } else { None };
        Some(Self { url, host, path })
    }

    /// Parses an address as git reads it: a URL, or `[USER@]HOST:PATH`. `None` for a plain path
    /// and for a remote helper other than `CodeCommit`'s.
    pub fn from_git_address(address: &str) -> Option<Self> {
        let helper_url = codecommit_url(address);
        let address = helper_url.as_deref().unwrap_or(address);

        let url = match address.split_once(':')? {
            (_, rest) if rest.starts_with("//") => address.parse(),
            (_, _) => Self::scp_url(address)?.parse(),
        };
        Some(Self::from_url(&url.ok()?))
    }

    /// The repository that git would fetch from `url`.
    pub fn from_url(url: &Url) -> Self {
        Self { url: url.clone(), host: decode_host(url), path: SourcePath::from_git_url(url) }
    }

    /// The `ssh://` URL for `[USER@]HOST:PATH`. `None` if git reads `address` as a plain path, or as
    /// a call of a remote helper.
    pub fn scp_url(address: &str) -> Option<String> {
        let (host, path) = address.split_once(':')?;
        let is_remote = !host.contains('/') && !path.starts_with(':');
        is_remote.then(|| format!("ssh://{host}/{}", path.trim_start_matches('/')))
    }

    /// The URL that names the repository of a module source which the tools pass on to git as it is:
    /// `HOST:PATH` without a user, or an address for the git helper of AWS `CodeCommit`.
    pub fn short_form_url(address: &str) -> Option<String> {
        codecommit_url(address).or_else(|| userless_scp_url(address))
    }

    /// Whether the repository is on this machine's disk.
    pub fn is_local(&self) -> bool {
        !self.url.has_host() || self.url.scheme() == "file"
    }

    /// The name by which repositories are compared; `None` if the address is ambiguous.
    pub fn canonical(&self) -> Option<CanonicalName> {
        let mut name = self.resolve_alias(self.path.as_ref()?.segments())?;
        remove_azure_segment(&mut name.segments);
        Some(name)
    }

    /// Whether both are unambiguous spellings of one repository.
    pub fn is_same(&self, other: &Self) -> bool {
        self.canonical().is_some_and(|name| Some(name) == other.canonical())
    }

    /// The canonical name, and the name with the host as it is written. Both are `HOST/PATH`. The
    /// list is empty if the address is ambiguous.
    pub(super) fn names(&self) -> Vec<String> {
        let written = self.host.clone().zip(self.path.as_ref());
        let written =
            written.map(|(host, path)| CanonicalName { host, segments: path.segments().to_vec() });
        self.canonical().iter().chain(&written).map(CanonicalName::to_text).collect()
    }

    /// Like [`Self::names`], for the top of the server. It is often known even if the path is
    /// ambiguous.
    pub(super) fn server_names(&self) -> Vec<String> {
        let canonical = self.resolve_alias(&[]).as_ref().map(CanonicalName::to_text);
        canonical.into_iter().chain(self.host.clone()).collect()
    }

    /// `HOST[:PORT]/PATH`, without the scheme, the user, a default port and `.git`. The host of a
    /// repository on the local disk is `localhost`.
    ///
    /// The id of a catalog is the digest of this text, so it must never change.
    pub fn stored(&self) -> Option<String> {
        let mut host = self.url.host_str().unwrap_or("localhost").to_ascii_lowercase();
        let default_port = if self.url.scheme() == "git" { 9418 } else { 22 };
        if let Some(port) = self.url.port().filter(|port| *port != default_port) {
            host = format!("{host}:{port}");
        }

        let path = String::from_utf8(unescape(self.url.path())?).ok()?;
        let parts: Vec<_> = path.split('/').filter(|part| !matches!(*part, "" | ".git")).collect();
        let path = parts.join("/");
        let path = without_git_suffix(&path);

        // Each profile of AWS may lead to another account, which has its own repositories.
        let profile = match (self.url.scheme(), self.url.username()) {
            (CODECOMMIT, profile) if !profile.is_empty() => format!("@{profile}"),
            (_, _) => String::new(),
        };

        (!path.contains(char::is_control)).then(|| format!("{host}/{path}{profile}"))
    }

    /// `HOST[:PORT]/PATH` for people, without a login. `None` for a URL without a host.
    pub fn short(&self) -> Option<String> {
        let host = self.url.host_str()?.to_lowercase();
        let port = self.url.port().map(|port| format!(":{port}")).unwrap_or_default();
        Some(format!("{host}{port}{}", without_git_suffix(self.url.path())))
    }

    /// The name of `segments` on the main host.
    fn resolve_alias(&self, segments: &[String]) -> Option<CanonicalName> {
        let host = self.host.as_deref()?;
        if let Some(name) = HOST_ALIASES.iter().find_map(|alias| alias.resolve(host, segments)) {
            return Some(name);
        }

        let is_ssh = self.url.scheme().contains("ssh");
        let main = host.strip_prefix("ssh.").filter(|main| is_ssh && main.contains('.'));
        Some(CanonicalName { host: main.unwrap_or(host).to_owned(), segments: segments.to_vec() })
    }
}

impl HostAlias {
    /// The name of `segments` on the main host; `None` if `host` is not this alias.
    fn resolve(&self, host: &str, segments: &[String]) -> Option<CanonicalName> {
        let is_label = |text: &&str| text.chars().all(|c| c.is_ascii_alphanumeric() || c == '-');
        let organisation = match self.host.strip_prefix('*') {
            Some(domain) => Some(host.strip_suffix(domain).filter(is_label)?.to_owned()),
            None if host == self.host => None,
            None => return None,
        };

        let has_prefix = segments.first().is_some_and(|first| Some(&**first) == self.prefix);
        let rest = segments[usize::from(has_prefix)..].iter().cloned();
        let segments = organisation.into_iter().chain(rest).collect();
        Some(CanonicalName { host: self.main.to_owned(), segments })
    }
}

impl CanonicalName {
    /// The path without a leading slash.
    pub fn path(&self) -> String {
        self.segments.join("/")
    }

    /// Whether `other` has this name, or is below it.
    pub fn contains(&self, other: &Self) -> bool {
        self.host == other.host && other.segments.starts_with(&self.segments)
    }

    pub fn host(&self) -> &str {
        &self.host
    }

    fn to_text(&self) -> String {
        self.segments.iter().fold(self.host.clone(), |name, segment| name + "/" + segment)
    }
}

/// The `ssh://` URL for `HOST:PATH`, which the tools take for a URL with the scheme `HOST`.
fn userless_scp_url(address: &str) -> Option<String> {
    let (host, path) = address.split_once(':')?;

    // `NAME://` starts a URL, and `NAME::` names a remote helper. The text before an `@` may be a
    // password (promise 5).
    if path.starts_with("//") || path.contains(':') || address.contains('@') {
        return None;
    }

    // These are more likely a URL that lacks a slash, or a path on Windows.
    let is_scheme = ["file", "git", "http", "https", "ssh"].contains(&&*host.to_ascii_lowercase());
    if is_scheme || host.len() < 2 {
        return None;
    }

    // Git decodes a URL, but not `HOST:PATH`.
    RepositoryName::scp_url(&address.replace('%', "%25"))
}

/// A URL with the host and path of the https address of `codecommit[::REGION]://[PROFILE@]NAME`.
///
/// `None` also for an address with another transport nested in it, since that could run a command
/// (promise 1).
fn codecommit_url(address: &str) -> Option<String> {
    // The address is untrusted. These character sets leave no room for `::` or `/`, and so none for
    // a nested transport or another host.
    let is_name = |text: &str| {
        text.starts_with(|c: char| c.is_ascii_alphanumeric())
            && text.chars().all(|c| c.is_ascii_alphanumeric() || "._-+".contains(c))
    };
    let is_region = |text: &str| {
        text.contains('-') && text.chars().all(|c| c.is_ascii_alphanumeric() || c == '-')
    };

    let (region, repository) = address.strip_prefix(CODECOMMIT)?.split_once("://")?;
    let domain = match region.strip_prefix("::") {
        // Without a region in the address, the region is not known here, so the host omits it.
        None if region.is_empty() => "amazonaws.com".to_owned(),
        Some(region) if is_region(region) => {
            // The regions in China have their own domain.
            let suffix = if region.starts_with("cn-") { ".cn" } else { "" };
            format!("{region}.amazonaws.com{suffix}")
        }
        Some(_) | None => return None,
    };

    // The profile keeps its `@`, so that it becomes the user of the URL, or else is empty.
    let (profile, name) = repository.split_at(repository.find('@').map_or(0, |at| at + 1));
    let is_valid = is_name(name) && profile.strip_suffix('@').is_none_or(is_name);
    is_valid.then(|| format!("{CODECOMMIT}://{profile}git-codecommit.{domain}/v1/repos/{name}"))
}

/// The decoded host in lower case, without a final dot. A path on this machine has the host
/// `localhost`.
fn decode_host(url: &Url) -> Option<String> {
    // For a scheme such as `ssh`, the URL keeps its host as it was written, but git decodes it.
    let host = Host::parse(url.host_str().unwrap_or("localhost")).ok()?;
    Some(host.to_string().trim_end_matches('.').to_owned())
}

/// Whether `url` has lost a part of the path in `text`. URL parsers read a backslash as a slash, and
/// resolve `..`. Git, the tools and Terragrunt send both as they are written.
fn hides_parent_directory(text: &str, url: &Url) -> bool {
    let (address, _) = split_query(text);
    let decoded = percent_decode_str(address).decode_utf8_lossy();

    // A local path has no server that could resolve `..` in another way. But an escaped slash makes
    // two directories out of what a URL parser removes as one.
    let has_escaped_slash = decoded.matches('/').count() != address.matches('/').count();
    let is_plain_local_path = url.scheme() == "file" && !has_escaped_slash;

    address.contains('\\') || (decoded.contains("/..") && !is_plain_local_path)
}

/// Whether git may read another host in `text` than a URL parser does.
fn may_hide_host(text: &str) -> bool {
    // The first two parts are the scheme, and the login with the host. A URL parser ends the host
    // at any of these characters, but git reads on. Over ssh, it takes the host from after any `@[`.
    let mut start = text.split('/').filter(|part| !part.is_empty()).take(2);
    start.any(|part| part.contains(['\\', '?', '#']))
        || percent_decode_str(text).decode_utf8_lossy().contains("@[")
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

pub(super) fn without_git_suffix(path: &str) -> &str {
    let path = path.trim_end_matches('/');
    path.strip_suffix(".git").unwrap_or(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn canonical(text: &str) -> String {
        RepositoryName::parse(text).unwrap().canonical().unwrap().to_text()
    }

    #[test]
    fn aliases_have_the_name_of_their_main_host() {
        for (text, expected) in [
            ("git::https://www.github.com/Acme/VPC.git", "github.com/acme/vpc"),
            ("git@altssh.gitlab.com:acme/vpc.git", "gitlab.com/acme/vpc"),
            ("ssh://git@ssh.dev.azure.com/v3/acme/infra/vpc", "dev.azure.com/acme/infra/vpc"),
            ("acme@vs-ssh.visualstudio.com:v3/acme/infra/vpc", "dev.azure.com/acme/infra/vpc"),
            ("https://Acme.visualstudio.com/infra/_git/vpc", "dev.azure.com/acme/infra/vpc"),
            (
                "https://acme.visualstudio.com/DefaultCollection/infra/_git/vpc",
                "dev.azure.com/acme/infra/vpc",
            ),
            ("https://acme.visualstudio.com/_git/vpc", "dev.azure.com/acme/vpc"),
            ("ssh://git@ssh.git.test:2222/acme/vpc", "git.test/acme/vpc"),
            ("https://ssh.git.test/acme/vpc", "ssh.git.test/acme/vpc"),
            ("ssh://ssh.test/acme/vpc", "ssh.test/acme/vpc"),
            ("https://acme.pkgs.visualstudio.com/a", "acme.pkgs.visualstudio.com/a"),
        ] {
            assert_eq!(canonical(text), expected, "{text}");
        }
    }

    #[test]
    fn stored_name_keeps_alias_port_and_case() {
        for (address, expected) in [
            ("https://Git.example/a/b", "git.example/a/b"),
            ("https://me@git.example:443/a/b.git/", "git.example/a/b"),
            ("ssh://git@git.example:22/a//b.git", "git.example/a/b"),
            ("git@git.example:a/b.git", "git.example/a/b"),
            ("git.example:/a/b.git", "git.example/a/b"),
            ("git://git.example:9418/a/%62", "git.example/a/b"),
            ("https://git.example:8443/a/B", "git.example:8443/a/B"),
            ("https://acme.visualstudio.com/p/_git/b", "acme.visualstudio.com/p/_git/b"),
            ("ssh://git@ssh.github.com:443/a/b", "ssh.github.com:443/a/b"),
            ("file:///srv/b/.git", "localhost/srv/b"),
        ] {
            let name = RepositoryName::from_git_address(address).unwrap();
            assert_eq!(name.stored().as_deref(), Some(expected), "{address}");
        }
    }

    #[test]
    fn short_forms_of_git_have_a_url() {
        let codecommit = "codecommit://dev@git-codecommit.eu-west-1.amazonaws.com/v1/repos/vpc";
        for (address, expected) in [
            ("codecommit::eu-west-1://dev@vpc", Some(codecommit)),
            ("codecommit://vpc", Some("codecommit://git-codecommit.amazonaws.com/v1/repos/vpc")),
            ("codecommit2://vpc", None),
            ("codecommit::ext::sh -c x://a", None),
            ("codecommit::file:///srv/vpc", None),
            ("codecommit::eu-west-1://ext::sh", None),
            ("corp:acme/net.git", Some("ssh://corp/acme/net.git")),
            ("h.test:/srv/a%20b", Some("ssh://h.test/srv/a%2520b")),
            ("user:secret@h.test/net", None),
            ("ext::sh", None),
            ("https:/h.test/net", None),
            ("ftp://h.test/net", None),
        ] {
            assert_eq!(RepositoryName::short_form_url(address).as_deref(), expected, "{address}");
        }
    }

    #[test]
    fn short_forms_name_the_repository_of_their_https_address() {
        for (short, https) in [
            ("git::github.com:acme/net.git?ref=v1", "github.com/acme/net"),
            ("git::h.test:22/net", "h.test/22/net"),
            (
                "git::codecommit::eu-west-1://dev@vpc",
                "git-codecommit.eu-west-1.amazonaws.com/v1/repos/vpc",
            ),
        ] {
            let [first, second] = [short, https].map(|text| RepositoryName::parse(text).unwrap());
            assert!(first.is_same(&second), "{short}");
        }
    }
}
