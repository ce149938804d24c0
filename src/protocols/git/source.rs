//! Parses the URL of a git source into the address for git, the requested ref, and the credentials.
//!
//! URL and ref come from configurations, registries and servers. Threats and mitigations:
//! - *A ref or URL that git mistakes for an option*: refs that start with `-` are refused, and URLs
//!   must start with a scheme or a host.
//! - *A transport that runs commands* (`ext::…`, `https::file:///…`): only URLs with the schemes in
//!   [`SCHEMES`] are accepted, and the short forms of `RepositoryName::short_form_url`.
//! - *A depth that is an option or a command*: only numbers are accepted.
//! - *An ssh user or host that is a command*, which `ProxyCommand` in the user's settings would
//!   run: refused.
//! - *A line break in a URL or login*, which would start a new line in git's configuration:
//!   refused.

use std::net::Ipv6Addr;

use url::Url;

use provender_foundation::address::{
    GitRef, Organisation, RefKind, RemoteModule, RepositoryName, encode_pairs, query_pairs,
    take_pair, unescape,
};
use provender_foundation::hash::CommitId;
use provender_foundation::secret::{Secret, may_have_secrets};

use crate::git::error::GitError;
use crate::git::source_errors;
use crate::git::user_config::GitUserConfig;
use crate::http::SpecifiedBy;
use crate::registry::SpecifiedModule;

/// The transports that git may use.
pub(crate) const SCHEMES: [&str; 7] = ["file", "git", "http", "https", "ssh", "git+ssh", "ssh+git"];

/// A validated `git::` module source, whose parts are safe to pass to git.
///
/// [`Self::parse`] and [`Self::from_module`] create it. They refuse URLs and refs that git or ssh
/// could read as an option or a command, and move the password and the ssh key out of `url`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GitSource {
    /// The URL of the repository, without credentials and without the query keys for `terraform`
    /// and `tofu`.
    pub url: String,
    /// A branch, tag or commit.
    pub reference: Option<String>,
    /// The commit to check out instead of the tip, if the ref is a branch.
    pub locked: Option<LockedCommit>,
    /// The number of commits to fetch; `None` for the whole history.
    pub depth: Option<u64>,
    /// The credentials in an http(s) URL.
    pub credentials: Option<UrlCredentials>,
    /// The private key for ssh.
    pub ssh_key: Option<Secret>,
    /// The address to fetch from if it is not `url`: the target of a redirect, an address for
    /// `CodeCommit`'s helper, or `[USER@]HOST:PATH`. Such a path is relative to the home directory,
    /// which a URL cannot express.
    pub fetch_address: Option<String>,
    /// See [`RemoteModule::keeps_short_form`].
    pub keeps_short_form: bool,
    /// Who specified the source.
    pub specified_by: SpecifiedBy,
}

/// The commit that a module lock has for a source.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LockedCommit {
    pub id: CommitId,
    pub scope: CommitScope,
}

/// Where the locked commit of a branch may be.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CommitScope {
    /// The commit may be anywhere in the repository, so a force push breaks nothing as long as the
    /// server keeps the commit.
    Repository,
    /// The commit must be in the history of the ref, or for a moving tag, be a release. Hosts also
    /// serve the commits of forks and pull requests, so an untrusted module lock could otherwise
    /// select an attacker's code (promise 3). A release such as `v1.2` must not have moved at all.
    Branch,
}

impl LockedCommit {
    /// A commit from a trusted lock file or catalog.
    pub fn trusted(id: &CommitId) -> Self {
        Self { id: id.clone(), scope: CommitScope::Repository }
    }
}

/// The credentials in a URL.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UrlCredentials {
    /// `USER[:PASSWORD]` as written in the URL, with its percent escapes.
    encoded: Secret,
    pub(crate) user: String,
    /// The decoded password. Without one, git asks the user's credential helpers.
    pub(crate) password: Option<Secret>,
}

impl GitSource {
    /// Parses the URL of `module`.
    ///
    /// Fails like [`Self::parse`].
    pub fn from_module(module: &SpecifiedModule) -> Result<Self, GitError> {
        Ok(Self { specified_by: module.specified_by, ..Self::from_remote(&module.module)? })
    }

    /// Like [`Self::from_module`], for a source that the user has specified.
    pub fn from_remote(module: &RemoteModule) -> Result<Self, GitError> {
        Ok(Self { keeps_short_form: module.keeps_short_form, ..Self::parse(module.url())? })
    }

    /// This source with the address `git@HOST:PATH`, if it keeps that spelling and the user has an
    /// `insteadOf` rule for it. Otherwise the URL stays, for which there may be a rule, too.
    pub(super) fn with_rewritten_short_form(&self, config: &GitUserConfig) -> Option<Self> {
        if !self.keeps_short_form {
            return None;
        }

        let address = self.url.strip_prefix("ssh://")?;
        let (host, path) = address.split_once('/')?;
        let path = String::from_utf8(unescape(path)?).ok()?;

        // The URL does not show whether the path was absolute.
        let mut forms = [":", ":/"].into_iter().map(|colon| [host, colon, &path].concat());
        let address = forms.find(|address| config.rewrites(address))?;
        Some(Self { fetch_address: Some(address), keeps_short_form: false, ..self.clone() })
    }

    /// Parses the URL of a module source.
    ///
    /// Fails if the URL or its query is malformed, git or ssh could misread a part of it, or it has
    /// a parameter that only applies to archives.
    pub fn parse(url: &str) -> Result<Self, GitError> {
        let (address, query) = url.split_once('?').unwrap_or((url, ""));
        // The tools leave a fragment in the URL for git, which then finds no repository.
        if query.contains('#') {
            return Err(GitError::bad_source(
                "its query is followed by a fragment; write `#` as `%23`",
            ));
        }

        let short_form_url = RepositoryName::short_form_url(address);
        let fetch_address = short_form_url.is_some().then(|| address.to_owned());
        let (address, credentials) = match short_form_url {
            Some(url) if !url.starts_with("ssh:") => (url, None),
            url => split_credentials(url.as_deref().unwrap_or(address))?,
        };

        let mut pairs =
            query_pairs(query).ok_or_else(|| GitError::bad_source("its query cannot be parsed"))?;
        let mut take = |key: &str| take_pair(&mut pairs, key).filter(|value| !value.is_empty());

        if take("checksum").is_some() {
            return Err(source_errors::checksum_of_directory().into());
        }
        if take("archive").is_some_and(|value| !matches!(value.as_str(), "false" | "0")) {
            return Err(GitError::bad_source("a repository is not an archive"));
        }

        let reference = take("ref");
        if reference.as_ref().is_some_and(|name| name.starts_with('-')) {
            return Err(GitError::bad_source("its ref starts with `-`"));
        }
        if reference.as_ref().is_some_and(|name| name.contains(":/") || name.contains("^{/")) {
            return Err(GitError::bad_source("its ref is a search for a commit message"));
        }
        // Refuse a commit id with a suffix such as `~1`. Git could resolve it through a branch that
        // is named like the id.
        let start = reference.as_deref().and_then(|name| name.split_once(['~', '^', '@', ':']));
        if start.is_some_and(|(start, _)| parse_pinned_commit(start).is_some()) {
            return Err(GitError::bad_source(
                "its ref is a commit id with a suffix; use the id alone",
            ));
        }
        if reference.as_ref().is_some_and(|name| name.contains(char::is_control)) {
            return Err(GitError::bad_source("its ref contains control characters"));
        }

        // `terraform` and `tofu` also ignore a depth that is not a number.
        let depth = take("depth").and_then(|depth| depth.parse().ok());
        let ssh_key = take("sshkey").map(|ssh_key| decode_ssh_key(&ssh_key)).transpose()?;

        let rest = encode_pairs(&pairs);
        // In a short form, this may be the rest of a password.
        let hides_login = query.contains('@') && query.contains(':');
        if fetch_address.is_some() && (hides_login || !rest.is_empty()) {
            return Err(unsupported_url_error());
        }
        // Over ssh, git sends the rest of the query as a part of the path.
        check_path(&rest, false)?;
        // Git would read the query as a part of the host.
        if !rest.is_empty() && address.matches('/').count() < 3 {
            return Err(GitError::bad_source("its URL has a query but no path"));
        }

        Ok(Self {
            url: if rest.is_empty() { address } else { format!("{address}?{rest}") },
            reference,
            locked: None,
            depth: depth.filter(|depth| *depth > 0),
            credentials,
            ssh_key,
            fetch_address,
            keeps_short_form: false,
            specified_by: SpecifiedBy::User,
        })
    }

    /// This source with the commit that a module lock has for it.
    #[must_use]
    pub fn with_locked(self, locked: Option<&LockedCommit>) -> Self {
        Self { locked: locked.cloned(), ..self }
    }

    /// The commit, if the source names a full one. Branches and tags with that name are ignored.
    pub fn commit(&self) -> Option<CommitId> {
        parse_pinned_commit(self.reference.as_ref()?)
    }

    pub fn git_ref(&self) -> GitRef<'_> {
        GitRef::or_default_branch(self.reference.as_deref())
    }

    /// Whether the ref may be a commit id, in full or in part.
    pub fn may_pin_commit(&self) -> bool {
        self.git_ref().kind() == RefKind::Commit
    }

    /// Whether the ref may depend on this tag, as `refs/tags/v1` and `v1~2` depend on `v1`.
    pub fn may_refer_to_tag(&self, tag: &str) -> bool {
        self.git_ref().tag_name() == Some(tag) || self.reference.as_deref() == Some(tag)
    }

    /// Whether the repository is on the local disk.
    pub fn is_local(&self) -> bool {
        self.url.split_once(':').is_some_and(|(scheme, _)| scheme.eq_ignore_ascii_case("file"))
    }

    /// The URL with its user but without the password. A server's response depends on both.
    pub fn url_with_user(&self) -> String {
        let with_user = |credentials: &UrlCredentials| {
            let mut url = Url::parse(&self.url).ok()?;
            url.set_username(&credentials.user).ok()?;
            Some(url.to_string())
        };

        let with_user = self.credentials.as_ref().and_then(with_user);
        with_user.unwrap_or_else(|| self.url.clone())
    }

    /// The URL as clients of a mirror pass it to git; `None` if it has a secret. A user name is not
    /// a secret if it is the organisation in the path, as in the URLs of Azure DevOps.
    pub(crate) fn public_url(&self) -> Option<String> {
        let is_organisation = |credentials: &UrlCredentials| {
            let organisation = self.fetch_url().map(|url| Organisation::url_path(&url));
            credentials.password.is_none()
                && organisation == Some(format!("/{}", credentials.user.to_lowercase()))
        };

        let is_public =
            !may_have_secrets(&self.url) && self.credentials.as_ref().is_none_or(is_organisation);
        is_public.then(|| self.url_with_user())
    }

    /// The address as it was written, which may be `[USER@]HOST:PATH`. A login that
    /// may be a secret is left out.
    pub fn public_address(&self) -> Option<String> {
        let url = self
            .public_url()
            .or_else(|| Some(self.url.clone()).filter(|url| !may_have_secrets(url)))?;
        Some(self.fetch_address.clone().unwrap_or(url))
    }

    /// The address for git to fetch from, with the login of the source.
    pub(crate) fn address_with_credentials(&self) -> Secret {
        let address = self.fetch_address.as_deref().unwrap_or(&self.url);
        Secret::new(match &self.credentials {
            Some(credentials) => {
                address.replacen("://", &format!("://{}@", credentials.encoded.expose()), 1)
            }
            None => address.to_owned(),
        })
    }

    /// This source after a redirect to `target`. As in git, the login is kept only if `target` is
    /// on the same server.
    pub(crate) fn redirected_to(&self, target: &Url) -> Result<Self, GitError> {
        let (address, credentials) = split_credentials(target.as_str())?;
        let is_same_server = self.fetch_url().is_some_and(|url| url.origin() == target.origin());
        let credentials = match credentials {
            None if is_same_server => self.credentials.clone(),
            credentials => credentials,
        };

        let next = Self { fetch_address: Some(address), credentials, ..self.clone() };
        Ok(Self { specified_by: self.specified_by_for(&next), ..next })
    }

    /// Who counts as having specified `other`, a submodule or redirect target of this source.
    fn specified_by_for(&self, other: &Self) -> SpecifiedBy {
        let owner = |source: &Self| Organisation::from_repository(&source.fetch_url()?);
        match (owner(self), owner(other)) {
            (Some(own), Some(other)) if own.includes(&other) => self.specified_by,
            (_, _) => SpecifiedBy::ThirdParty,
        }
    }

    /// The address to fetch from as a URL, without the login.
    pub fn fetch_url(&self) -> Option<Url> {
        // For git, `https:/HOST` is a path on the ssh server `https`.
        let address = self.fetch_address.as_deref().filter(|address| address.contains("://"));
        let address = address.and_then(|address| Url::parse(address).ok());
        address.filter(Url::has_host).or_else(|| Url::parse(&self.url).ok())
    }

    /// The source of a submodule at `commit`. Its `url` may be relative to this source.
    pub(crate) fn submodule(&self, url: &str, commit: &CommitId) -> Result<Self, GitError> {
        let invalid_url = || GitError::bad_source("the URL of a submodule is not valid");
        if url.contains('?') {
            return Err(invalid_url());
        }

        let mut submodule = if url.starts_with("./") || url.starts_with("../") {
            let url = self.join_relative(url).ok_or_else(invalid_url)?;
            // The host is the same, so the same credentials apply, as in git.
            Self {
                credentials: self.credentials.clone(),
                ssh_key: self.ssh_key.clone(),
                ..Self::parse(&url)?
            }
        } else if url.starts_with('/') {
            Self::parse(&format!("file://{}", url.replace('%', "%25")))?
        } else if url.contains("://") {
            Self::parse(url)?
        } else {
            let full = if url.starts_with('-') { None } else { RepositoryName::scp_url(url) };
            let full = full.ok_or_else(invalid_url)?;
            Self { fetch_address: Some(url.to_owned()), ..Self::parse(&full)? }
        };

        if submodule.is_local() && !self.is_local() {
            return Err(GitError::bad_source("a submodule refers to the local disk"));
        }

        submodule.keeps_short_form = self.keeps_short_form && url.starts_with('.');
        submodule.reference = Some(commit.to_string());
        submodule.specified_by = self.specified_by_for(&submodule);
        Ok(submodule)
    }

    /// Resolves a relative URL like git, but never above the root of the path, where git would
    /// replace the host.
    fn join_relative(&self, relative: &str) -> Option<String> {
        let url = self.url.split_once('?').map_or(&*self.url, |(url, _)| url);
        let (scheme, rest) = url.split_once("://")?;
        let (host, path) = rest.split_at(rest.find('/')?);
        let mut parts: Vec<&str> = path.split('/').filter(|part| !part.is_empty()).collect();

        let mut relative = relative;
        loop {
            if let Some(rest) = relative.strip_prefix("../") {
                parts.pop()?;
                relative = rest;
            } else if let Some(rest) = relative.strip_prefix("./") {
                relative = rest;
            } else {
                break;
            }
        }

        let segments = relative.split('/').filter(|part| !part.is_empty());
        parts.extend(segments);
        if parts.contains(&"..") {
            return None;
        }

        Some(format!("{scheme}://{host}/{}", parts.join("/")))
    }
}

/// Parses a full commit id, either alone or in the form `NAME-gID` that `git describe` prints.
pub fn parse_pinned_commit(name: &str) -> Option<CommitId> {
    name.rsplit("-g").next()?.to_ascii_lowercase().parse().ok()
}

fn unsupported_url_error() -> GitError {
    GitError::bad_source("URLs of this kind are not supported")
}

/// Separates the credentials from a URL.
fn split_credentials(address: &str) -> Result<(String, Option<UrlCredentials>), GitError> {
    let (scheme, rest) = address
        .split_once("://")
        .map(|(scheme, rest)| (scheme.to_ascii_lowercase(), rest))
        .filter(|(scheme, _)| SCHEMES.contains(&scheme.as_str()))
        .ok_or_else(unsupported_url_error)?;
    if address.contains(char::is_control) {
        return Err(GitError::bad_source("its URL contains control characters"));
    }

    let is_local = scheme == "file";
    let is_http = scheme.starts_with("http");
    // Git and URL parsers skip extra slashes before the login and host of an http(s) URL.
    let rest = if is_http { rest.trim_start_matches('/') } else { rest };
    let (authority, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));

    check_path(path, is_local)?;
    if !(is_local || is_http || is_safe_ssh_authority(&percent_decode(authority)?)) {
        return Err(GitError::bad_source(
            "its user or host contains characters that ssh could interpret as commands",
        ));
    }

    // The tools encode spaces, which git refuses over HTTP. Azure DevOps allows them in names.
    let path = if is_local { path.to_owned() } else { path.replace(' ', "%20") };

    let Some((user, host)) = authority.rsplit_once('@') else {
        check_host(address)?;
        return Ok((format!("{scheme}://{authority}{path}"), None));
    };

    // Git ends the login at the first `@`.
    let encoded = Secret::new(user.replace('@', "%40"));
    if user.contains(['#', '\\']) {
        // A URL parser ends the host at `#` or `\`, so it could see another host than git does.
        return Err(GitError::bad_source(
            "its host is unclear; write `#` in a login as `%23`, and `\\` as `%5C`",
        ));
    }

    let (user, password) = match user.split_once(':') {
        Some((user, password)) => (user, Some(password)),
        None => (user, None),
    };
    if password.is_some() && path.contains('@') {
        // The apparent host may be a part of the password, which git would then print.
        return Err(GitError::bad_source(
            "it is unclear where its password ends; write `/` in a password as `%2F`, and `@` in a path as `%40`",
        ));
    }
    if is_local || scheme == "git" {
        // Git would read the login as a part of the host, and print it.
        return Err(GitError::bad_source(
            "its URL has a login, which `git://` and `file://` do not support",
        ));
    }

    if !is_http {
        // ssh takes the user from the URL, but never a password.
        return Ok((format!("{scheme}://{user}@{host}{path}"), None));
    }

    let url = format!("{scheme}://{host}{path}");
    check_host(&url)?;
    let credentials = UrlCredentials {
        user: percent_decode(user)?,
        password: password.map(percent_decode).transpose()?.map(Secret::new),
        encoded,
    };
    Ok((url, Some(credentials)))
}

/// Fails if git could read `path`, or the query after it, as the address of another repository.
fn check_path(path: &str, is_local: bool) -> Result<(), GitError> {
    let path = percent_decode(path)?;

    // Refuse segments that start or end with `..`. An `insteadOf` rule that ends inside a segment
    // could turn `acme..` into `..`, and so use the user's login for an organisation that was not
    // allowed (promise 6).
    let may_ascend = |part: &str| part.starts_with("..") || part.ends_with("..");
    if !is_local && path.split(['/', '\\']).any(may_ascend) {
        return Err(GitError::bad_source("its path contains `..`; write the path without it"));
    }

    // Over ssh, git reads the text after `@[` as the host, and the user's `insteadOf` can turn any
    // URL into an ssh one.
    if path.contains("@[") {
        return Err(GitError::bad_source(
            "its path contains `@[`, which git would read as the start of a host",
        ));
    }
    Ok(())
}

/// Whether user and host are safe for ssh, whose settings may insert both into a command line
/// (`ProxyCommand`). Git decodes them first, so `%0A` would become a line break.
///
/// Git removes brackets, and looks for them before anything else. So they may only be around an
/// IPv6 address: `[git.example]@registry.example` would be another host for git than for a URL
/// parser.
fn is_safe_ssh_authority(authority: &str) -> bool {
    let is_safe_char = |c: char| c.is_ascii_alphanumeric() || "._-+@:[]".contains(c);
    let (user, host) = authority.rsplit_once('@').unwrap_or(("", authority));
    let address = host.strip_prefix('[').and_then(|rest| rest.split_once(']'));
    let is_ipv6 = address.is_some_and(|(address, port)| {
        address.parse::<Ipv6Addr>().is_ok() && (port.is_empty() || port.starts_with(':'))
    });

    authority.chars().all(is_safe_char)
        && !user.starts_with('-')
        && !host.starts_with('-')
        && !user.contains(['[', ']'])
        && (is_ipv6 || !host.contains(['[', ']']))
}

/// Checks that the URL parses. An unencoded `/`, `?` or `#` in a password would end the host too
/// early.
fn check_host(url: &str) -> Result<(), GitError> {
    if !url.to_ascii_lowercase().starts_with("http") {
        return Ok(());
    }

    let url = Url::parse(url).map_err(|_| {
        GitError::bad_source("its URL cannot be parsed; in a password, write `/` as `%2F`, `?` as `%3F` and `#` as `%23`")
    })?;

    // In `http.curloptResolve`, these characters start a command or match all hosts.
    if url.host_str().is_some_and(|host| host.starts_with(['-', '+', '*'])) {
        return Err(GitError::bad_source("its host starts with `-`, `+` or `*`"));
    }
    Ok(())
}

fn percent_decode(text: &str) -> Result<String, GitError> {
    let text = unescape(text).and_then(|bytes| String::from_utf8(bytes).ok());
    text.filter(|text| !text.contains(char::is_control)).ok_or_else(|| {
        GitError::bad_source("its URL has an invalid escape sequence or a control character")
    })
}

fn decode_ssh_key(text: &str) -> Result<Secret, GitError> {
    use base64::Engine as _;

    let engine = base64::engine::general_purpose::STANDARD;
    let bytes = engine.decode(text.replace(' ', "+")).ok();
    let key = bytes.and_then(|bytes| String::from_utf8(bytes).ok());
    key.map(Secret::new).ok_or_else(|| GitError::bad_source("its `sshkey` is not base64"))
}

#[cfg(test)]
mod tests {
    use super::*;

    const COMMIT: &str = "1111111111111111111111111111111111111111";

    fn parse(url: &str) -> Result<GitSource, GitError> {
        GitSource::parse(url)
    }

    fn is_refused(url: &str) -> bool {
        parse(url).is_err_and(|error| error.to_string().starts_with("refused the git source"))
    }

    #[test]
    fn password_with_an_ambiguous_end_is_rejected() {
        assert!(is_refused("https://u:p@ss/word@h/a.git"));
        for url in ["https://u:p@ss@h/a.git?ref=a@1", "https://u@h/@a/b.git"] {
            assert!(!is_refused(url), "{url}");
        }
    }

    #[test]
    fn credentials_that_could_be_the_host_are_rejected() {
        for url in ["https://a.example#@b.example/a.git", r"https://a.example:1\x@b.example/a.git"]
        {
            assert!(is_refused(url), "{url}");
        }
    }

    #[test]
    fn credentials_are_rejected_for_git_and_file_urls() {
        for url in ["git://token@h/a", "GIT://u:pw@h/a", "file://token@localhost/a"] {
            assert!(is_refused(url), "{url}");
        }
        assert!(!is_refused("file:///home/a@b/c"));
    }

    #[test]
    fn host_whose_address_cannot_be_pinned_is_rejected() {
        for host in ["-a.example", "u:p@%2Da.example", "－a.example", "+a.example"] {
            assert!(is_refused(&format!("http://{host}/a.git")), "{host}");
        }
    }

    #[test]
    fn spaces_in_the_path_are_encoded() {
        for (url, expected) in [
            ("https://h/a b/c?ref=v1", "https://h/a%20b/c"),
            ("https://ci:pw@h/a b/c%20d", "https://h/a%20b/c%20d"),
            ("ssh://git@h/a b", "ssh://git@h/a%20b"),
        ] {
            assert_eq!(parse(url).unwrap().url, expected);
        }
    }

    #[test]
    fn query_parameters_are_parsed() {
        let source = parse("https://h/a.git?z=1&ref=feature/x&depth=3&sshkey=aGk=").unwrap();

        let expected = GitSource {
            locked: None,
            url: "https://h/a.git?z=1".to_owned(),
            reference: Some("feature/x".to_owned()),
            depth: Some(3),
            credentials: None,
            ssh_key: Some(Secret::new("hi")),
            fetch_address: None,
            keeps_short_form: false,
            specified_by: SpecifiedBy::User,
        };
        assert_eq!(source, expected);
        assert_eq!(parse("ssh://git@h/a?depth=x").unwrap().depth, None);
    }

    #[test]
    fn refuses_refs_that_are_options() {
        for url in [
            "https://h/a?ref=-h",
            "https://h/a?ref=--upload-pack=evil",
            "https://h/a?ref=%2Dx&depth=1",
            "https://h/a?ref=a%0Ab",
            "https://h/a?ref=:/text",
        ] {
            assert!(is_refused(url), "{url}");
        }
    }

    #[test]
    fn fragment_after_query_is_rejected() {
        for url in ["https://h/a?ref=main#secret", "ssh://h/a?depth=1#", "https://h/a?x=y#&ref=v1"]
        {
            assert!(is_refused(url), "{url}");
        }
        assert_eq!(parse("https://h/a?ref=fix%231").unwrap().reference.unwrap(), "fix#1");
    }

    #[test]
    fn refuses_transports_that_run_commands() {
        for url in [
            "ext::sh -c evil",
            "fd::3",
            "-u",
            "foo://h/a",
            "https::file:///x",
            "https::ext::sh",
            "file:x",
            "https://h/a?sshkey=***",
            &format!("https://h/a?ref={}^0", "0a".repeat(20)),
            &format!("https://h/a?ref={}~1", "0A".repeat(32)),
        ] {
            assert!(is_refused(url), "{url}");
        }

        for url in ["https://[::1]/a.git", "https://[::1]:8443/a::b.git"] {
            assert_eq!(parse(url).unwrap().url, url);
        }
    }

    #[test]
    fn refuses_users_and_hosts_that_ssh_could_run() {
        for url in [
            "ssh://$[+]%0Atouch%20x%0A@h.example/a",
            "git+ssh://a;b@h.example/a",
            "ssh://git@$(evil)/a",
            "ssh://-oProxyCommand=evil@h/a",
            "ssh://git@-oProxyCommand=evil/a",
        ] {
            assert!(is_refused(url), "{url}");
        }

        for url in [
            "ssh://git@[git.corp]/a",
            "ssh://git@[-x]/a",
            "ssh://git@[git.corp]@h.example/a",
            "ssh://[git.corp]@h.example/a",
            "git://[git.corp]/a",
            "ssh://h.example?x=@git.corp/a",
            "git://h.example?x=.git.corp/a",
            "ssh://h.example/@[git.corp]/a",
            "https://h.example/@[git.corp]:a",
            "git://h.example/%40%5bgit.corp%5d/a",
            "ssh://h.example/a?x=@[git.corp]/a",
        ] {
            assert!(GitSource::parse(url).is_err(), "{url}");
        }

        for url in [
            "ssh://git@h.example:22/a%20b",
            "ssh://me%40corp.example@h:2022/a",
            "ssh://first.last-1@[::1]/a",
        ] {
            assert!(parse(url).is_ok(), "{url}");
        }
    }

    #[test]
    fn credentials_are_split_from_the_url() {
        let parts = |url: &str| {
            let source = parse(url).unwrap();
            let credentials = source.credentials.map(|credentials| {
                let password = credentials.password.map(|password| password.expose().to_owned());
                (credentials.user, password)
            });
            (source.url, credentials)
        };
        let credentials = |user: &str, password: Option<&str>| {
            let password = password.map(str::to_owned);
            Some((user.to_owned(), password))
        };

        for (url, expected, expected_credentials) in [
            ("https://ci:p%2Fw@h:8443/a", "https://h:8443/a", credentials("ci", Some("p/w"))),
            ("https:///ci:pw@h:8443/a", "https://h:8443/a", credentials("ci", Some("pw"))),
            ("https://ci@h:8443/a", "https://h:8443/a", credentials("ci", None)),
            ("ssh://git:pw@h/a", "ssh://git@h/a", None),
            ("HTTPS://h/a", "https://h/a", None),
            ("https://h/a@b", "https://h/a@b", None),
        ] {
            assert_eq!(parts(url), (expected.to_owned(), expected_credentials), "{url}");
        }

        for url in
            ["https://ci:pa/ss@h/a.git", "https://ci:pass?x@h/a.git", "https://ci:a%0Ab@h/a.git"]
        {
            assert!(is_refused(url), "{url}");
        }
    }

    #[test]
    fn only_a_user_name_that_the_path_repeats_is_public() {
        for (credentials, is_public) in
            [("", true), ("Acme@", true), ("token@", false), ("acme:pw@", false)]
        {
            let url = format!("https://{credentials}dev.azure.com/acme/p/_git/a");
            assert_eq!(parse(&url).unwrap().public_url(), is_public.then_some(url));
        }
    }

    #[test]
    fn only_a_full_commit_id_pins_a_commit() {
        let commit = |query: &str| parse(&format!("https://h/a.git{query}")).unwrap().commit();
        assert_eq!(commit(&format!("?ref={COMMIT}")).unwrap().to_string(), COMMIT);

        let upper = "ABCDEF1111".repeat(4);
        for name in [&upper, &format!("v1-0-g{COMMIT}"), &format!("a/b-g{COMMIT}")] {
            assert!(commit(&format!("?ref={name}")).is_some(), "{name}");
        }

        for query in ["?ref=1111111", "?ref=main", ""] {
            assert_eq!(commit(query), None);
        }
    }

    #[test]
    fn relative_submodule_urls_stay_on_the_host() {
        let commit: CommitId = COMMIT.parse().unwrap();
        let resolved = |url: &str, sub: &str| {
            let source = parse(url).unwrap().submodule(sub, &commit);
            source.ok().map(|source| source.url)
        };

        let remote = "https://h.example/acme/net.git";
        for (sub, expected) in [
            ("../dns.git", Some("https://h.example/acme/dns.git")),
            ("../../dns.git", Some("https://h.example/dns.git")),
            ("./dns", Some("https://h.example/acme/net.git/dns")),
            ("https://o.example/x.git", Some("https://o.example/x.git")),
            ("git@o.example:a/b.git", Some("ssh://git@o.example/a/b.git")),
            // Here git would contact the host `o.example`.
            ("../../../o.example/x.git", None),
            ("../x/../../../o.example/x.git", None),
            ("https://o.example/acme../x.git", None),
            ("https://o.example/acme%2e%2e/x.git", None),
            ("ext::sh -c evil", None),
            ("--upload-pack=evil", None),
            ("-oProxyCommand=evil:x", None),
            ("o.example:@[git.corp]:x", None),
            ("/srv/x", None),
            ("file:///srv/x", None),
            ("x", None),
            ("https://o.example/x?ref=y", None),
        ] {
            assert_eq!(resolved(remote, sub).as_deref(), expected, "{sub}");
        }

        for (sub, expected) in [("../x", "file:///srv/x"), ("/else/x", "file:///else/x")] {
            assert_eq!(resolved("file:///srv/a", sub).as_deref(), Some(expected));
        }
    }

    #[test]
    fn only_relative_submodules_inherit_credentials() {
        let commit: CommitId = COMMIT.parse().unwrap();
        let source = parse("https://ci:pw@h/a/b").unwrap();
        let credentials = |sub: &str| source.submodule(sub, &commit).unwrap().credentials;

        assert_eq!(credentials("../c"), source.credentials);
        assert_eq!(credentials("https://h/a/c"), None);
    }
}
