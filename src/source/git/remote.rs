//! How git reaches the repository of a source: with the user's settings, or without credentials.
//!
//! For files that stay on this machine, git always has the user's settings and applies its own rules
//! (promise 5). `mirror` publishes what it fetches, so it gives them only to sources that the user
//! names or allows, and treats each redirect as a new source (promise 6).

use std::net::{IpAddr, Ipv4Addr};

use url::Url;

use super::command::{GitProgram, Input, Reach};
use super::prompt::PromptGuard;
use super::source::{GitSource, SCHEMES};
use super::user_settings::{UserSettings, quoted};
use crate::failure::ExitCode;
use crate::http::{Access, Client, Purpose, SpecifiedBy, place_of};
use crate::secret::{RedactedUrl, Secret};
use crate::source::ModuleFetchError;

const MAX_REDIRECTS: usize = 5;

/// The path that git requests to list the branches and tags of a repository.
const LIST: &str = "/info/refs";

/// Git prints this if a server has sent it to another address, see [`confinement`].
pub(super) const BEYOND_FENCE: &str = "beyond-the-fence";

/// The credentials that git may use.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Credentials {
    /// The user's settings and environment. Git cannot prompt.
    User,
    /// The same, and git can prompt on the terminal.
    Prompted,
    /// None, and of the user's settings only those for proxies and trusted certificates.
    Anonymous,
}

/// A source, and how git fetches it.
#[derive(Debug, Clone)]
pub(super) struct Remote {
    pub(super) source: GitSource,
    /// The argument for git. It can contain a password.
    pub(super) address: Secret,
    pub(super) credentials: Credentials,
    /// Further settings, in the syntax of a configuration file. They can contain passwords.
    pub(super) settings: Secret,
}

impl Remote {
    fn as_user(source: &GitSource) -> Self {
        let address = source.address_with_login();
        // For `includeIf "hasconfig:remote.*.url:…"`, which only a clone would meet otherwise.
        let mut settings = format!("[remote \"source\"]\n\turl = {}\n", quoted(address.expose()));
        if source.login.as_ref().is_some_and(|login| login.password.is_some()) {
            // Promise 2: git would store the source's password in the user's credential helpers.
            settings.push_str("[credential]\n\thelper =\n");
        }
        let (credentials, settings) = (Credentials::User, Secret::new(settings));
        Self { source: source.clone(), address, credentials, settings }
    }

    fn with_settings(self, more: &str) -> Self {
        Self { settings: Secret::new([self.settings.expose(), more].concat()), ..self }
    }
}

/// The attempts to reach a repository. Another one follows a redirect, or lets git prompt.
pub(super) struct Attempts<'g> {
    git: &'g GitProgram,
    remote: Remote,
    redirects: usize,
    prompt: Option<PromptGuard>,
}

impl Attempts<'_> {
    /// What to try next.
    pub(super) fn remote(&self) -> &Remote {
        &self.remote
    }

    /// Prepares the next attempt after `error`, or returns the error if none would help.
    pub(super) async fn retry(&mut self, error: ModuleFetchError) -> Result<(), ModuleFetchError> {
        if error.is_git_redirect() && self.git.publishing_client().is_some() {
            return self.follow_redirect(error).await;
        }
        match (self.remote.credentials, &self.git.terminal) {
            (Credentials::User, Some(terminal)) if error.may_need_git_prompt() => {
                self.prompt = Some(terminal.acquire().await);
                self.remote.credentials = Credentials::Prompted;
                Ok(())
            }
            (Credentials::Anonymous, _) if error.is_about_git_login() => {
                let url = self.remote.source.asked_url();
                Err(url.map_or(error, |url| ModuleFetchError::needs_credentials(&url)))
            }
            (Credentials::User | Credentials::Prompted | Credentials::Anonymous, _) => Err(error),
        }
    }

    async fn follow_redirect(&mut self, error: ModuleFetchError) -> Result<(), ModuleFetchError> {
        if self.redirects == MAX_REDIRECTS {
            return Err(ModuleFetchError::too_many_hops(MAX_REDIRECTS));
        }
        let target = self.git.redirect_target(&self.remote).await?.ok_or(error)?;
        self.remote = self.git.remote(&self.remote.source.redirected_to(&target)?).await?;
        self.redirects += 1;
        self.prompt.take();
        Ok(())
    }
}

impl GitProgram {
    /// Starts with the address of `source`.
    pub(super) async fn attempts(
        &self,
        source: &GitSource,
    ) -> Result<Attempts<'_>, ModuleFetchError> {
        Ok(Attempts { git: self, remote: self.remote(source).await?, redirects: 0, prompt: None })
    }

    /// The HTTP client with the access rules, if the files will be published.
    pub(super) fn publishing_client(&self) -> Option<&Client> {
        self.http.as_ref().filter(|http| http.rules().purpose() != Purpose::Own)
    }

    /// Decides which settings and credentials git gets for `source`.
    pub(super) async fn remote(&self, source: &GitSource) -> Result<Remote, ModuleFetchError> {
        if self.http.is_none() && !source.is_on_disk() {
            return Err(ModuleFetchError::Offline);
        }
        let as_user = Remote::as_user(source);
        let Some(http) = self.publishing_client() else {
            return Ok(as_user);
        };
        if source.is_on_disk() {
            return match source.by {
                SpecifiedBy::User => Ok(as_user),
                SpecifiedBy::Others => Err(ModuleFetchError::local_path_in_download()),
            };
        }
        let url = source.asked_url().ok_or_else(ModuleFetchError::bad_url)?;
        if !http.rules().allows_git_credentials(source.by, &url) {
            return self.anonymous(http, source, url).await;
        }
        let rewritten = self.rewritten(&as_user).await?;
        let confinement = confinement(rewritten.expose(), Some(self.user_settings().await?));
        Ok(as_user.with_settings(&confinement))
    }

    /// The address after the user's `url.*.insteadOf`. Makes no request.
    async fn rewritten(&self, remote: &Remote) -> Result<Secret, ModuleFetchError> {
        if remote.credentials == Credentials::Anonymous {
            return Ok(remote.address.clone());
        }
        let workspace = self.workspace(Some(remote)).await?;
        let arguments = ["ls-remote", "--get-url", "--", remote.address.expose()];
        let address = workspace.git(Reach::Remote, &arguments, Input::Nothing).await?;
        Ok(Secret::new(String::from_utf8_lossy(&address).trim_end()))
    }

    /// Prepares a source that the user has neither named nor allowed.
    async fn anonymous(
        &self,
        http: &Client,
        source: &GitSource,
        url: Url,
    ) -> Result<Remote, ModuleFetchError> {
        let source = GitSource { login: None, key: None, ..source.clone() };
        let rewritten = self.rewritten(&Remote::as_user(&source)).await?;
        let user = self.user_settings().await?;
        let mut settings = user.for_network(self.home.as_deref());
        // A replacement counts only if it needs no credentials, as for a company's copy of a public server.
        let replacement = Url::parse(rewritten.expose()).ok();
        let replacement = replacement.filter(|it| is_web(it) && !it.authority().contains('@'));
        let address = match replacement {
            None if is_directory(rewritten.expose()) => rewritten.expose().to_owned(),
            Some(replacement)
                if replacement.host() != url.host() && user.rewrites_to(&replacement) =>
            {
                replacement.into()
            }
            // The source has chosen the host, or a part of its name.
            replacement => {
                let url = replacement.unwrap_or(url);
                settings.push_str(&self.on_allowed_network(http, &url).await?);
                url.into()
            }
        };
        // Git would log in with the user's Kerberos ticket.
        settings.push_str("[http]\n\temptyAuth = false\n");
        settings.push_str(&confinement(&address, None));
        let (address, settings) = (Secret::new(address), Secret::new(settings));
        Ok(Remote { source, address, credentials: Credentials::Anonymous, settings })
    }

    /// Fails if `url` leads to a private network that the user has not named. Returns the settings
    /// that keep git at the IP addresses which were checked.
    async fn on_allowed_network(
        &self,
        http: &Client,
        url: &Url,
    ) -> Result<String, ModuleFetchError> {
        // Only for web servers can git be kept from credentials and other IP addresses.
        if !is_web(url) {
            return Err(ModuleFetchError::needs_credentials(url));
        }
        let admitted = http.admit(url, SpecifiedBy::Others).await;
        let (access, mut addresses) = admitted.map_err(ModuleFetchError::http)?;
        if access == Access::Public {
            self.require_fixed_addresses(url).await?;
            if addresses.is_empty() {
                // Only a proxy can find the host, and git may ignore it. Then git must not connect.
                addresses.push(Ipv4Addr::BROADCAST.into());
            }
        }
        Ok(only_at(url, &addresses))
    }

    /// Fails if git would look up the address of `url` again, and could find one in the user's network.
    async fn require_fixed_addresses(&self, url: &Url) -> Result<(), ModuleFetchError> {
        let workspace = self.workspace(None).await?;
        let version = workspace.git(Reach::Local, &["version"], Input::Nothing).await?;
        let version = String::from_utf8_lossy(&version).trim_end().to_owned();
        if has_fixed_addresses(&version) {
            return Ok(());
        }
        let (url, host) = (RedactedUrl::of(url), place_of(url).unwrap_or_default());
        let error = format!("mirroring `{url}` needs git 2.37 or newer, found {version}");
        let hint = format!("update git, or pass `--allow-host {host}` if you trust that host");
        Err(ExitCode::Local.error(error).hint(hint).into())
    }

    /// The repository to which the server of `remote` redirects.
    async fn redirect_target(&self, remote: &Remote) -> Result<Option<Url>, ModuleFetchError> {
        let Ok(mut url) = Url::parse(self.rewritten(remote).await?.expose()) else {
            return Ok(None);
        };
        // A relative location would keep the login. Both calls succeed for a URL with a host.
        let _ = (url.set_username(""), url.set_password(None));
        let workspace = self.workspace(Some(remote)).await?;
        let trace = workspace.trace(&["ls-remote", "--", workspace.address(), "HEAD"]).await?;
        let headers = trace.lines().filter_map(|line| line.split_once("Recv header: "));
        let mut fields = headers.filter_map(|(_, header)| header.split_once(':'));
        let location = fields.rfind(|(name, _)| name.eq_ignore_ascii_case("location"));
        let next = location.and_then(|(_, location)| url.join(location.trim()).ok());
        let Some(mut next) = next.filter(|next| next.path().ends_with(LIST)) else {
            return Ok(None);
        };
        let path = next.path().trim_end_matches(LIST).to_owned();
        next.set_path(&path);
        next.set_query(None);
        if next.scheme() != "https" && next.scheme() != url.scheme() {
            let reason = if is_web(&next) {
                "it leads from https to an unencrypted connection"
            } else {
                "it is not a web address"
            };
            return Err(ModuleFetchError::refused_redirect(
                &RedactedUrl::of(&next).to_string(),
                reason,
            ));
        }
        Ok(Some(next))
    }
}

/// The settings that make git fail before it sends a request to another address than `address`.
///
/// Redirects are left to [`Attempts`]. A server can also list addresses of further packs
/// (`packfile-uris`), which git downloads even if it has not asked for them, and no setting turns that
/// off. So a setting for FTP gets an invalid value, which git only skips if it has already read one
/// for a matching URL.
fn confinement(address: &str, user: Option<&UserSettings>) -> String {
    // Git prefers the setting with the longest matching URL.
    let scopes = user.into_iter().flat_map(|it| it.urls_with("followredirects"));
    let sections = scopes.map(|url| format!("http {}", quoted(url))).chain(["http".to_owned()]);
    let lines = sections.flat_map(|it| ["[".into(), it, "]\n\tfollowRedirects = false\n".into()]);
    let redirects: String = lines.collect();
    if is_for_helper(address) {
        // The user's program chooses the addresses.
        return redirects;
    }
    let address = quoted(address);
    format!("{redirects}[http {address}]\n\tnoEPSV = false\n[http]\n\tnoEPSV = {BEYOND_FENCE}\n")
}

pub(super) fn is_web(url: &Url) -> bool {
    matches!(url.scheme(), "http" | "https")
}

fn is_directory(address: &str) -> bool {
    address.starts_with("file:") || address.starts_with('/')
}

/// Whether git passes the address to another program, as it does for `NAME::ADDRESS` and unknown schemes.
fn is_for_helper(address: &str) -> bool {
    address.split_once(':').is_some_and(|(name, rest)| {
        let is_unknown = rest.starts_with("//") && !SCHEMES.contains(&&*name.to_ascii_lowercase());
        !name.contains('[') && (rest.starts_with(':') || is_unknown)
    })
}

/// The settings that let git connect to the server of `url` only at `addresses`, if there are any.
fn only_at(url: &Url, addresses: &[IpAddr]) -> String {
    let (Some(host), Some(port), [_, ..]) =
        (url.host_str(), url.port_or_known_default(), addresses)
    else {
        return String::new();
    };
    let addresses: Vec<String> = addresses.iter().map(ToString::to_string).collect();
    // Settings for a host also apply to its name with a final dot, which is looked up separately.
    let dotted =
        url.domain().map(|host| host.strip_suffix('.').map_or(format!("{host}."), str::to_owned));
    let fixed =
        |host| format!("[http]\n\tcurloptResolve = {host}:{port}:{}\n", addresses.join(","));
    [host].into_iter().chain(dotted.as_deref()).map(fixed).collect()
}

/// Whether git with this version knows `http.curloptResolve`.
fn has_fixed_addresses(version: &str) -> bool {
    let numbers = version.strip_prefix("git version ").unwrap_or_default().split('.');
    let mut numbers = numbers.map_while(|number| number.parse::<u32>().ok());
    (numbers.next(), numbers.next()) >= (Some(2), Some(37))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn old_git_looks_up_addresses_again() {
        for (version, expected) in [
            ("git version 2.39.5", true),
            ("git version 2.37.0.windows.1", true),
            ("git version 3.0", true),
            ("git version 2.36.9 (Apple Git-140)", false),
            ("git version 2.9.5", false),
            ("", false),
        ] {
            assert_eq!(has_fixed_addresses(version), expected, "{version}");
        }
    }
}
