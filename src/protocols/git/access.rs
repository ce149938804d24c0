//! Decides how git accesses a repository: with the user's settings, or without credentials.
//!
//! For files that stay on this machine, git always has the user's settings and applies its own
//! rules about which host gets a login (promise 5). `mirror` uses these settings only for sources
//! that the user names or allows. Otherwise a third-party module could get a private repository
//! copied into the mirror (promise 6).
//!
//! Each redirect is a new source. If git followed it, git would store a login in its target with
//! the user's own logins (promise 2).

use std::net::{IpAddr, Ipv4Addr};

use url::Url;

use provender_foundation::diagnostic::{ErrorKind, shell};
use provender_foundation::process::is_terminal_shared;
use provender_foundation::secret::{RedactedUrl, Secret};
use provender_foundation::task::{WaitGuard, boxed};

use crate::git::client::{GitClient, UrlRewrites};
use crate::git::command::{CommandKind, GitInput};
use crate::git::error::GitError;
use crate::git::prompt::FirstLogin;
use crate::git::remote::{
    FOREIGN_URL_MARKER, GitCredentials, GitRemote, NO_CREDENTIAL_HELPERS, is_http,
};
use crate::git::source::{GitSource, SCHEMES};
use crate::git::source_errors;
use crate::git::user_config::{GitUserConfig, keep_url_config, quote};
use crate::http::{
    AccessLevel, Client, DownloadPurpose, SpecifiedBy, host_and_port, without_userinfo,
};

const MAX_REDIRECTS: usize = 5;

/// The path that git requests to list the branches and tags of a repository.
const INFO_REFS_PATH: &str = "/info/refs";

/// The retry state of one fetch from a repository. A further attempt follows a redirect, lets git
/// prompt for a login, or repeats the fetch after a transient failure.
pub(crate) struct FetchAttempts<'g> {
    git: &'g GitClient,
    remote: GitRemote,
    redirects: usize,
    retries: u32,
    first_login: Option<FirstLogin>,
}

impl FetchAttempts<'_> {
    /// The remote for the next attempt.
    pub(crate) fn remote(&self) -> &GitRemote {
        &self.remote
    }

    /// Whether the next attempt is the last of the retries after transient failures.
    pub(crate) fn is_last_retry(&self) -> bool {
        self.retries > 0 && self.retries == self.git.retry.retries
    }

    /// Prepares the next attempt after `error`, or returns the error if none would help.
    #[boxed]
    pub(crate) async fn retry(&mut self, mut error: GitError) -> Result<(), GitError> {
        if error.is_redirect() {
            match self.follow_redirect(error).await {
                Ok(()) => return Ok(()),
                Err(failure) => error = failure,
            }
        }

        if self.remote.defers_askpass && error.lacks_login() {
            let host = self.remote.source.fetch_url().as_ref().and_then(host_and_port);
            self.first_login = FirstLogin::acquire(host.unwrap_or_default()).await;
            self.remote.defers_askpass = false;
            return Ok(());
        }

        match self.remote.credentials {
            // Many clones run at once, so each first runs without the terminal.
            GitCredentials::User if error.may_need_prompt() && is_terminal_shared() => {
                self.remote.credentials = GitCredentials::Interactive;
                Ok(())
            }
            // An interactive fetch is not retried, because git would prompt the user again.
            GitCredentials::User | GitCredentials::Anonymous
                if error.is_transient() && self.retries < self.git.retry.retries =>
            {
                self.back_off(error).await
            }
            GitCredentials::Anonymous => match self.remote.source.fetch_url() {
                Some(url) => Err(error.for_anonymous_fetch(&url)),
                None => Err(error),
            },
            GitCredentials::User | GitCredentials::Interactive => Err(error),
        }
    }

    /// Counts a retry after the transient `error`, and waits until it is due.
    async fn back_off(&mut self, error: GitError) -> Result<(), GitError> {
        let Some(url) = self.remote.source.fetch_url() else { return Err(error) };
        let policy = &self.git.retry;
        self.retries += 1;

        let host = host_and_port(&url).unwrap_or_default();
        let activity = format!("retrying {host} ({} of {})", self.retries, policy.retries);
        let _waiting = WaitGuard::for_retry(activity);
        let delay = policy.next_delay(&url, self.retries, &error.to_string(), None);
        tokio::time::sleep(delay).await;
        Ok(())
    }

    async fn follow_redirect(&mut self, error: GitError) -> Result<(), GitError> {
        if self.redirects == MAX_REDIRECTS {
            return Err(source_errors::too_many_redirects(MAX_REDIRECTS).into());
        }

        let is_local_use = self.git.mirroring_client().is_none();
        let setting = self.git.user_config().await?.value("http.followredirects");
        if is_local_use && setting == Some("false") {
            return Err(error);
        }

        let source = &self.remote.source;
        self.remote = match self.git.redirect_target(&self.remote, &error).await? {
            Some(target) => self.git.prepare_remote(&source.redirected_to(&target)?).await?,
            // Git can follow other redirects, such as those for single objects, if the user lets it.
            None if is_local_use && self.redirects == 0 => {
                GitRemote::with_user_credentials(source).with_config(NO_CREDENTIAL_HELPERS)
            }
            None => return Err(error),
        };
        self.redirects += 1;
        Ok(())
    }
}

impl GitClient {
    /// Prepares the first attempt, with the address of `source`.
    pub(crate) async fn start_attempts(
        &self,
        source: &GitSource,
    ) -> Result<FetchAttempts<'_>, GitError> {
        let mut remote = self.prepare_remote(source).await?;
        remote.defers_askpass =
            remote.credentials == GitCredentials::User && self.remembers_asked_logins().await?;

        Ok(FetchAttempts { git: self, remote, redirects: 0, retries: 0, first_login: None })
    }

    /// Whether git has an askpass program, and a credential helper that may store its answers.
    async fn remembers_asked_logins(&self) -> Result<bool, GitError> {
        let config = self.user_config().await?;
        let is_helper = |key: &str| key.rsplit('.').next() == Some("helper");

        let has_askpass = self.has_askpass || config.value("core.askpass").is_some();
        Ok(has_askpass && config.keys_with_prefix("credential.").any(is_helper))
    }

    /// The HTTP client with the access rules, if the fetched files go into a mirror. `None` if they
    /// stay on this machine, and under `--offline`.
    pub(crate) fn mirroring_client(&self) -> Option<&Client> {
        self.http.as_ref().filter(|http| http.access_rules().purpose() != DownloadPurpose::LocalUse)
    }

    /// Decides which settings and credentials git gets for `source`.
    #[boxed]
    pub(crate) async fn prepare_remote(&self, source: &GitSource) -> Result<GitRemote, GitError> {
        // Without an HTTP client, the run is offline.
        if self.http.is_none() && !source.is_local() {
            return Err(GitError::Offline);
        }

        let user_config = self.user_config().await?;
        let short_form = if self.url_rewrites == UrlRewrites::Ignored {
            None
        } else {
            source.with_rewritten_short_form(user_config)
        };
        let source = short_form.as_ref().unwrap_or(source);

        // Files that stay on this machine need no access rules, so git has the user's settings.
        let user_remote = GitRemote::with_user_credentials(source);
        let Some(http) = self.mirroring_client() else {
            return Ok(user_remote.with_config(&no_redirects_config(Some(user_config))));
        };

        // From here on, the files go into a mirror. A third party must not get a repository on this
        // disk or the user's logins to fill it (promise 6).
        if source.is_local() {
            return match source.specified_by {
                SpecifiedBy::User => Ok(user_remote),
                SpecifiedBy::ThirdParty => Err(source_errors::local_path_in_download().into()),
            };
        }

        let url = source.fetch_url().ok_or_else(source_errors::bad_url)?;
        if !http.access_rules().allows_git_credentials(source.specified_by, &url) {
            return self.anonymous_remote(http, source, url).await;
        }

        // The restriction has to name the address that git requests, which is the one after
        // `insteadOf`.
        let rewritten = self.apply_instead_of(&user_remote).await?;
        let mut restriction = restrict_to_url_config(rewritten.expose(), Some(user_config));

        // `apply_instead_of` may have rejected one of the user's rules, which git would still
        // apply. A rule for the whole address overrides it, because the longest match wins.
        if self.url_rewrites != UrlRewrites::All && rewritten == user_remote.address {
            restriction.push_str(&keep_url_config(rewritten.expose()));
        }

        Ok(user_remote.with_config(&restriction))
    }

    /// The address after the user's `url.*.insteadOf`. Makes no request.
    async fn apply_instead_of(&self, remote: &GitRemote) -> Result<Secret, GitError> {
        if remote.credentials == GitCredentials::Anonymous
            || self.url_rewrites == UrlRewrites::Ignored
        {
            return Ok(remote.address.clone());
        }

        let workspace = self.create_workspace(Some(remote)).await?;
        let arguments = ["ls-remote", "--get-url", "--", remote.address.expose()];
        let address = workspace.git(CommandKind::Remote, &arguments, GitInput::Nothing).await?;
        let address = String::from_utf8_lossy(&address);

        // `provender serve` has its repositories below `/git/HOST/`. A server that followed a rule
        // to such an address could fetch from itself.
        let host = remote.source.fetch_url().as_ref().and_then(host_and_port).unwrap_or_default();
        if self.url_rewrites != UrlRewrites::All && address.contains(&format!("/git/{host}/")) {
            return Ok(remote.address.clone());
        }
        Ok(Secret::new(address.trim_end()))
    }

    /// Prepares a fetch without credentials, for a source that the user has neither named nor
    /// allowed.
    async fn anonymous_remote(
        &self,
        http: &Client,
        source: &GitSource,
        url: Url,
    ) -> Result<GitRemote, GitError> {
        let source = GitSource { credentials: None, ssh_key: None, ..source.clone() };
        let rewritten = self.apply_instead_of(&GitRemote::with_user_credentials(&source)).await?;
        let user_config = self.user_config().await?;
        let mut config = user_config.render_network_config(self.home.as_deref());

        // Use the user's `insteadOf` replacement only if it needs no credentials, such as a
        // company's copy of a public server.
        let replacement = Url::parse(rewritten.expose()).ok();
        let replacement = replacement
            .filter(|candidate| is_http(candidate) && !candidate.authority().contains('@'));
        let address = match replacement {
            None if is_local_path(rewritten.expose()) => rewritten.expose().to_owned(),
            Some(replacement)
                if replacement.host() != url.host() && user_config.rewrites_to(&replacement) =>
            {
                replacement.into()
            }
            // The source chose the host, or a part of its name, so the host must be checked.
            replacement => {
                let url = replacement.unwrap_or(url);
                config.push_str(&self.check_and_pin_addresses(http, &url).await?);
                url.into()
            }
        };

        // Without this setting, git could log in with the user's Kerberos ticket.
        config.push_str("[http]\n\temptyAuth = false\n");
        config.push_str(&restrict_to_url_config(&address, None));

        Ok(GitRemote {
            source,
            address: Secret::new(address),
            credentials: GitCredentials::Anonymous,
            defers_askpass: false,
            config: Secret::new(config),
        })
    }

    /// Fails if `url` leads to a private network that the user has not named. Returns the settings
    /// that pin git to the IP addresses that were checked.
    async fn check_and_pin_addresses(&self, http: &Client, url: &Url) -> Result<String, GitError> {
        // Git can only be denied credentials and pinned to IP addresses over http(s).
        if !is_http(url) {
            return Err(GitError::credentials_not_allowed(url));
        }

        let checked = http.check_access(url, SpecifiedBy::ThirdParty).await;
        let (access, mut addresses) = checked.map_err(source_errors::request_failed)?;
        if access == AccessLevel::PublicNetwork {
            self.require_address_pinning(url).await?;
            if addresses.is_empty() {
                // The host does not resolve here, so only a proxy can reach it. Pin an unusable
                // address, so that git cannot connect if it bypasses the proxy.
                addresses.push(Ipv4Addr::BROADCAST.into());
            }
        }

        Ok(pin_addresses_config(url, &addresses))
    }

    /// The output of `git version`, such as `git version 2.39.5`. Fails if git cannot run.
    pub async fn version(&self) -> Result<String, GitError> {
        let workspace = self.create_empty_workspace().await?;
        let version = workspace.local(&["version"]).await?;

        Ok(String::from_utf8_lossy(&version).trim_end().to_owned())
    }

    /// Fails if git is too old to be pinned to IP addresses. Such a git would resolve the host
    /// again, and could then reach the user's private network.
    async fn require_address_pinning(&self, url: &Url) -> Result<(), GitError> {
        let version = self.version().await?;
        if supports_address_pinning(&version) {
            return Ok(());
        }

        let option = shell::option("--allow-host", host_and_port(url).unwrap_or_default());
        let url = RedactedUrl::new(url);
        let error = format!("mirroring `{url}` needs git 2.37 or newer, found {version}");
        let hint = format!("update git, or pass {option} if you trust that host");
        Err(ErrorKind::Local.error(error).hint(hint).into())
    }

    /// The repository to which the server of `remote` redirects, after git has failed with `error`.
    async fn redirect_target(
        &self,
        remote: &GitRemote,
        error: &GitError,
    ) -> Result<Option<Url>, GitError> {
        let Ok(url) = Url::parse(self.apply_instead_of(remote).await?.expose()) else {
            return Ok(None);
        };

        // Remove the login, which a relative `Location` would inherit.
        let url = without_userinfo(&url);

        let location = match error.location() {
            Some(location) => Some(location.to_owned()),
            None => self.create_workspace(Some(remote)).await?.redirect_location().await?,
        };
        let next = location.and_then(|location| url.join(&location).ok());
        let Some(mut next) = next.filter(|next| next.path().ends_with(INFO_REFS_PATH)) else {
            return Ok(None);
        };

        let path = next.path().trim_end_matches(INFO_REFS_PATH).to_owned();
        next.set_path(&path);
        next.set_query(None);

        if next.scheme() != "https" && next.scheme() != url.scheme() {
            let reason = if is_http(&next) {
                "it leads from https to an unencrypted connection"
            } else {
                "it is not a web address"
            };
            let next = RedactedUrl::new(&next).to_string();
            return Err(source_errors::refused_redirect(&next, reason).into());
        }

        Ok(Some(next))
    }
}

/// The settings that make git fail before it sends a request to another address than `address`.
///
/// Besides redirecting, a server can list addresses of further packs
/// (`packfile-uris`), which git downloads even if it has not asked for them, and no setting turns
/// that off. So a setting for FTP gets an invalid value, which git only skips if it has already
/// read one for a matching URL.
fn restrict_to_url_config(address: &str, user_config: Option<&GitUserConfig>) -> String {
    let redirects = no_redirects_config(user_config);
    if uses_remote_helper(address) {
        // The user's remote helper chooses its own URLs, so git cannot be restricted to `address`.
        return redirects;
    }

    let address = quote(address);
    format!(
        "{redirects}[http {address}]\n\tnoEPSV = false\n[http]\n\tnoEPSV = {FOREIGN_URL_MARKER}\n"
    )
}

/// The settings that leave redirects to [`FetchAttempts`].
fn no_redirects_config(user_config: Option<&GitUserConfig>) -> String {
    // Git prefers the setting with the longest matching URL.
    let scopes =
        user_config.into_iter().flat_map(|config| config.http_urls_with("followredirects"));
    let sections = scopes.map(|url| format!("http {}", quote(url))).chain(["http".to_owned()]);
    let lines =
        sections.flat_map(|section| ["[".into(), section, "]\n\tfollowRedirects = false\n".into()]);
    lines.collect()
}

fn is_local_path(address: &str) -> bool {
    address.starts_with("file:") || address.starts_with('/')
}

/// Whether git passes the address to another program, as it does for `NAME::ADDRESS` and unknown
/// schemes.
fn uses_remote_helper(address: &str) -> bool {
    address.split_once(':').is_some_and(|(name, rest)| {
        let is_unknown = rest.starts_with("//") && !SCHEMES.contains(&&*name.to_ascii_lowercase());
        !name.contains('[') && (rest.starts_with(':') || is_unknown)
    })
}

/// The settings that let git connect to the server of `url` only at `addresses`, if there are any.
fn pin_addresses_config(url: &Url, addresses: &[IpAddr]) -> String {
    let (Some(host), Some(port), [_, ..]) =
        (url.host_str(), url.port_or_known_default(), addresses)
    else {
        return String::new();
    };

    let addresses: Vec<String> = addresses.iter().map(ToString::to_string).collect();
    // Settings for a host also apply to its name with a final dot, which is looked up separately.
    let dotted =
        url.domain().map(|host| host.strip_suffix('.').map_or(format!("{host}."), str::to_owned));

    let resolve_entry =
        |host| format!("[http]\n\tcurloptResolve = {host}:{port}:{}\n", addresses.join(","));
    [host].into_iter().chain(dotted.as_deref()).map(resolve_entry).collect()
}

/// Whether git with this version knows `http.curloptResolve`.
fn supports_address_pinning(version: &str) -> bool {
    let numbers = version.strip_prefix("git version ").unwrap_or_default().split('.');
    let mut numbers = numbers.map_while(|number| number.parse::<u32>().ok());
    (numbers.next(), numbers.next()) >= (Some(2), Some(37))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn address_pinning_needs_git_2_37() {
        for (version, expected) in [
            ("git version 2.39.5", true),
            ("git version 2.37.0.windows.1", true),
            ("git version 3.0", true),
            ("git version 2.36.9 (Apple Git-140)", false),
            ("git version 2.9.5", false),
            ("", false),
        ] {
            assert_eq!(supports_address_pinning(version), expected, "{version}");
        }
    }
}
