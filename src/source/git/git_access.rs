//! Which of the user's git settings and credentials apply to a repository.
//!
//! This depends on who specified the address (see `http`). Git itself would use any credentials it
//! finds, for every address and after redirects. For addresses from others, git therefore sees only
//! the user's network settings, and each redirect is checked like a new address.

use std::net::{IpAddr, Ipv4Addr};

use url::Url;

use super::command::{GitProgram, Input, Reach};
use super::source::{GitSource, SCHEMES, without_login};
use super::user_settings::{Replacement, UserSettings};
use crate::document::keeps_secrets;
use crate::failure::ExitCode;
use crate::http::{Access, Client, Login, Purpose, SpecifiedBy, place_of};
use crate::secret::{RedactedUrl, Secret};
use crate::source::ModuleFetchError;

/// The maximum number of redirects.
const MAX_HOPS: usize = 5;

/// The path that git requests to list the branches and tags of a repository.
const LIST: &str = "/info/refs";

/// The settings for proxies, TLS and git-lfs.
const FOR_GUESTS: &str = r"^(http\..*(proxy.*|sslcainfo|sslcapath|sslverify|sslbackend)|filter\.lfs\..*|lfs\.transfer\.max.*)$";

/// Stands for an address that `insteadOf` was already applied to, so that git does not apply it again.
pub(super) const ALIAS: &str = "https://provender.invalid/repository";

/// Git prints this if a server has sent it to another address, see [`GitSource::fence`].
pub(super) const BEYOND_FENCE: &str = "beyond-the-fence";

/// The user settings and credentials that git may use.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(super) enum GitAccess {
    /// All of them, but only for this server.
    #[default]
    Users,
    /// The same, but without the variables that log in to any host, and ssh forwards nothing.
    OfThisHost {
        /// The setting `core.sshCommand`.
        ssh_command: Option<String>,
    },
    /// Only these settings.
    Guest(String),
}

impl GitAccess {
    fn of_this_host(settings: &UserSettings) -> Self {
        Self::OfThisHost { ssh_command: settings.value("core.sshcommand").map(str::to_owned) }
    }
}

impl GitSource {
    /// The git configuration for this source.
    pub(super) fn settings(&self) -> String {
        // A source with an https address must not be fetched unencrypted.
        let is_encrypted = self.address().starts_with("https:");
        let redirects = if is_encrypted { "[protocol \"http\"]\n\tallow = user\n" } else { "" };
        let own = match &self.git_access {
            GitAccess::Users | GitAccess::OfThisHost { .. } => "",
            GitAccess::Guest(settings) => settings,
        };
        let alias = format!("[url {}]\n\tinsteadOf = {ALIAS}\n", quoted(self.address()));
        let alias = if self.is_replaced { &alias } else { "" };
        format!("{redirects}{own}{alias}{}{}", self.without_redirects(), self.fence())
    }

    /// Settings that leave redirects to [`Trail`]. Git uses the last of those with the longest matching URL.
    fn without_redirects(&self) -> String {
        let scopes = self.redirected.iter().chain(&self.leads_to).map(Secret::expose);
        let scopes = scopes.chain([self.address()]).map(|url| format!("http {}", quoted(url)));
        let sections = scopes.chain(["http".to_owned()]);
        sections.flat_map(|it| ["[".into(), it, "]\n\tfollowRedirects = false\n".into()]).collect()
    }

    /// Settings that make git fail before it sends a request to any other web address.
    ///
    /// A server can list addresses of further packs (`packfile-uris`). Git downloads these with all its logins, even if it
    /// has not asked for them, and no setting turns that off. So a setting for FTP gets an invalid value, which git
    /// only skips if it has already read one for a matching URL.
    fn fence(&self) -> String {
        let replaced = self.leads_to.as_ref().map(Secret::expose);
        if replaced.is_some_and(is_for_helper) {
            // The user's program chooses the addresses.
            return String::new();
        }
        let open = |address| format!("[http {}]\n\tnoEPSV = false\n", quoted(address));
        let open: String = [self.address()].into_iter().chain(replaced).map(open).collect();
        format!("{open}[http]\n\tnoEPSV = {BEYOND_FENCE}\n")
    }

    /// This source at the address from the user's `insteadOf`. Git would pass a login in that address
    /// to its helpers as an argument.
    fn replaced_by(self, address: &str) -> Result<Self, ModuleFetchError> {
        let (address, login) = without_login(address)?;
        let login = login.or(self.login);
        Ok(Self { asked_at: Some(address), login, is_replaced: true, leads_to: None, ..self })
    }

    /// This source with an empty password, if it has only a user name.
    fn with_empty_password(&self) -> Option<Self> {
        let mut login = self.login.clone().filter(|login| login.password.is_none())?;
        login.password = Some(Secret::new(""));
        Some(Self { login: Some(login), ..self.clone() })
    }
}

/// Follows the redirects of servers on the way to a repository.
pub(super) struct Trail<'g> {
    git: &'g GitProgram,
    /// The current address as it was specified.
    specified: GitSource,
    source: GitSource,
    /// A user name can be a token, so git tries it alone before it asks for a password.
    first_try: Option<GitSource>,
    hops: usize,
}

impl Trail<'_> {
    /// The source to try next.
    pub(super) fn source(&self) -> &GitSource {
        self.first_try.as_ref().unwrap_or(&self.source)
    }

    /// Prepares the next attempt if the last one needs a password or was redirected; otherwise
    /// returns the error.
    pub(super) async fn go_on(&mut self, error: ModuleFetchError) -> Result<(), ModuleFetchError> {
        if error.is_about_git_login() && self.first_try.take().is_some() {
            return Ok(());
        }
        if !error.is_git_redirect() {
            return Err(self.git.explained(error, &self.source));
        }
        if self.hops == MAX_HOPS {
            return Err(ModuleFetchError::TooManyHops { limit: MAX_HOPS });
        }
        let next = self.git.redirect(self.source()).await?.ok_or(error)?;
        let (address, login) = without_login(next.as_str())?;
        let next = GitSource {
            asked_at: Some(address),
            login: login.or_else(|| self.specified.login.clone()),
            by: SpecifiedBy::Others,
            ..self.specified.clone()
        };
        *self = Self { hops: self.hops + 1, ..self.git.trail(&next).await? };
        Ok(())
    }
}

impl GitProgram {
    /// Starts with the address in `specified`.
    pub(super) async fn trail(&self, specified: &GitSource) -> Result<Trail<'_>, ModuleFetchError> {
        let source = self.admitted(specified.clone()).await?;
        let first_try = source.with_empty_password();
        Ok(Trail { git: self, specified: specified.clone(), source, first_try, hops: 0 })
    }

    /// Determines which settings and credentials git may use for the source.
    async fn admitted(&self, source: GitSource) -> Result<GitSource, ModuleFetchError> {
        let Some(http) = &self.http else {
            return if source.is_on_disk() { Ok(source) } else { Err(ModuleFetchError::Offline) };
        };
        let Some(url) = source.asked_url() else {
            // Git may accept the URL, but its server is unknown here, so it cannot be checked.
            return match source.by {
                SpecifiedBy::User => Ok(source),
                SpecifiedBy::Others => {
                    Err(ModuleFetchError::BadGitSource { what: "its URL cannot be parsed" })
                }
            };
        };
        // Git compares settings with the plain text of an address, so others must not choose an
        // unusual spelling, such as `https://GIT.example:443/`.
        // Nor does it match settings with a host name in Unicode.
        let is_unicode = url.domain().is_some_and(|host| host.contains("xn--"));
        let is_respelled =
            (source.by == SpecifiedBy::Others || is_unicode) && url.scheme().starts_with("http");
        let asked_at = is_respelled.then(|| url.to_string()).or(source.asked_at);
        let (source, settings) = self.with_settings(GitSource { asked_at, ..source }).await?;
        settings.refuse_gaps_in_fence()?;
        settings.refuse_other_remotes(source.address())?;
        if !source.is_on_disk() {
            settings.refuse_unclear_proxies()?;
        }
        let redirected = settings.urls_with("followredirects").map(Secret::new).collect();
        let source = GitSource { redirected, ..source };
        let replacement = settings.replace(source.address())?;
        let (source, url, replacement) = match replacement {
            Some(it) if it.opens_disk && source.by == SpecifiedBy::Others => {
                return Err(ModuleFetchError::DiskOfOthers);
            }
            Some(it) if !it.names_server && is_web(&it.address) => {
                let url = Url::parse(&it.address).map_err(|_| ModuleFetchError::BadUrl)?;
                let mut replaced = source.replaced_by(url.as_str())?;
                let access = http.rules().access(replaced.by, &url);
                replaced.login.take_if(|_| access < Access::Everything);
                let url = replaced.asked_url().ok_or(ModuleFetchError::BadUrl)?;
                (replaced, url, None)
            }
            replacement => (source, url, replacement),
        };
        let access = http.rules().access(source.by, &url);
        if http.rules().purpose() != Purpose::Own {
            if source.by == SpecifiedBy::Others && source.is_on_disk() && replacement.is_none() {
                return Err(ModuleFetchError::DiskOfOthers);
            }
            if access < Access::Everything {
                return self.public(http, source, url, replacement).await;
            }
        }
        let leads_to = replacement.as_ref().map(|it| Secret::new(&it.address));
        let source = GitSource { leads_to, ..source };
        match replacement {
            Some(it) if !it.names_server && access < Access::Everything => {
                Ok(GitSource { git_access: GitAccess::of_this_host(&settings), ..source })
            }
            Some(replacement) => self.at_users_address(source, &replacement).await,
            None => self.at_own_address(source, &url, access, &settings).await,
        }
    }

    /// Prepares a source that the user's settings lead to another address.
    async fn at_users_address(
        &self,
        source: GitSource,
        Replacement { address, .. }: &Replacement,
    ) -> Result<GitSource, ModuleFetchError> {
        let source = GitSource { git_access: GitAccess::Users, ..source };
        let Some(url) =
            Url::parse(address).ok().filter(|it| is_web(address) && it.authority().contains('@'))
        else {
            return Ok(source);
        };
        let source = source.replaced_by(address)?;
        if url.password().is_some() && !self.may_log_in(&url, Access::Everything, true) {
            return self.as_guest(source).await;
        }
        Ok(source)
    }

    /// Prepares a source that git fetches from `url`.
    async fn at_own_address(
        &self,
        source: GitSource,
        url: &Url,
        access: Access,
        settings: &UserSettings,
    ) -> Result<GitSource, ModuleFetchError> {
        // With a user name, git skips entries of `.netrc` and may reach those of other hosts.
        let has_own_login = source
            .login
            .as_ref()
            .is_some_and(|it| it.password.is_some() || access < Access::Everything);
        let is_web = is_web(url.as_str());
        let git_access = if is_web && !self.may_log_in(url, access, has_own_login) {
            GitAccess::Guest(self.guest().await?)
        } else if access == Access::Everything {
            GitAccess::Users
        } else if is_web && settings.have_login_for_any_host() {
            GitAccess::Guest(self.guest().await?)
        } else {
            GitAccess::of_this_host(settings)
        };
        Ok(GitSource { git_access, ..source })
    }

    /// The source without the user's settings and logins.
    pub(super) async fn as_guest(&self, source: GitSource) -> Result<GitSource, ModuleFetchError> {
        Ok(GitSource { git_access: GitAccess::Guest(self.guest().await?), ..source })
    }

    /// Whether git may look up the credentials for `url` itself. It uses the first entry in
    /// `.netrc` that matches the host, whatever its port, or that matches any host, even over an
    /// unencrypted connection, and before the login of the source.
    fn may_log_in(&self, url: &Url, access: Access, has_own_login: bool) -> bool {
        let host = url.host_str().unwrap_or_default().trim_end_matches('.');
        let plain = |name: &str| name.replace(['"', '\\', '[', ']'], "").to_ascii_lowercase();
        let is_for = |it: &&Login, place: &str| {
            it.place.as_deref().is_none_or(|own| plain(own) == plain(place))
        };
        // Versions of git differ in how they read names, so any entry may match a port that others chose.
        let is_unsure = access < Access::Everything && url.port().is_some();
        let taken = self.netrc.iter().find(|it| is_for(it, host));
        let taken = taken.or(self.netrc.first().filter(|_| is_unsure));
        if has_own_login {
            return taken.is_none();
        }
        if access == Access::Everything {
            return keeps_secrets(url) || taken.is_none();
        }
        let place = place_of(url).unwrap_or_default();
        let mut named = self.netrc.iter().filter(|it| it.place.is_some());
        let right = named.find(|it| is_for(it, &place));
        let secrets = |it: &Login| (it.name.clone(), it.password.clone());
        // Git completes an entry from those that follow it.
        let right = right.filter(|it| !it.name.is_empty() && !it.password.expose().is_empty());
        keeps_secrets(url) && (taken.is_none() || taken.map(secrets) == right.map(secrets))
    }

    /// Says why, if git failed for want of credentials that `source` must not use.
    fn explained(&self, error: ModuleFetchError, source: &GitSource) -> ModuleFetchError {
        let is_restricted = match source.git_access {
            GitAccess::Users => false,
            GitAccess::OfThisHost { .. } => self.has_askpass,
            GitAccess::Guest(_) => true,
        };
        let has_password = source.login.as_ref().is_some_and(|it| it.password.is_some());
        let is_withheld = is_restricted && !has_password && error.is_about_git_login();
        // The protocol `git://` has no logins, and its servers deny access to whatever they do not have.
        let has_logins = |url: &Url| url.scheme() != "git";
        let Some(url) = &source.asked_url().filter(|url| is_withheld && has_logins(url)) else {
            return error;
        };
        let is_allowed = |http: &Client| http.rules().access(source.by, url) == Access::Everything;
        if self.http.as_ref().is_some_and(is_allowed) {
            let place = place_of(url).unwrap_or_default();
            let error =
                format!("`{place}` requires credentials, which are not sent over plain http");
            let hint = "use `git::https://` or `git::ssh://` in the module source";
            return ExitCode::Authentication.error(error).hint(hint).into();
        }
        ModuleFetchError::withheld(url)
    }

    /// Prepares a source that others specified, whose files will be published.
    async fn public(
        &self,
        http: &Client,
        source: GitSource,
        url: Url,
        replacement: Option<Replacement>,
    ) -> Result<GitSource, ModuleFetchError> {
        let rewritten = replacement.map_or_else(|| source.address().to_owned(), |it| it.address);
        if rewritten.starts_with("file:") || rewritten.starts_with('/') {
            // With `insteadOf`, the user says that the repository is on the local disk.
            return Ok(source);
        }
        let elsewhere = Url::parse(&rewritten).ok().filter(|it| *it != url);
        // A replacement with credentials or ssh is meant only for addresses that the user
        // specified.
        let is_open = |url: &Url| {
            is_web(url.as_str()) && url.username().is_empty() && url.password().is_none()
        };
        if let Some(elsewhere) = elsewhere.filter(is_open) {
            return Ok(GitSource {
                git_access: GitAccess::Guest(self.guest().await?),
                asked_at: Some(elsewhere.to_string()),
                ..source
            });
        }
        if url.scheme() == "git" {
            let place = place_of(&url).unwrap_or_default();
            let error = format!("`git://{place}` is only used if you specified it");
            let hint = format!("pass `--allow-host {place}` if you trust that host");
            return Err(ExitCode::Authentication.error(error).hint(hint).into());
        }
        if !url.scheme().starts_with("http") || source.login.is_some() {
            return Err(ModuleFetchError::withheld(&url));
        }
        let admitted = http.admit(&url, source.by).await;
        let (access, mut addresses) = admitted.map_err(ModuleFetchError::http)?;
        if access == Access::Public {
            self.require_fixed_addresses(&url).await?;
            if addresses.is_empty() {
                // Only a proxy can find the host, and git may ignore it. Then git must not connect.
                addresses.push(Ipv4Addr::BROADCAST.into());
            }
        }
        Ok(GitSource {
            git_access: GitAccess::Guest(self.guest().await? + &only_at(&url, &addresses)),
            asked_at: Some(url.to_string()),
            ..source
        })
    }

    /// Fails if git would look up the address of `url` again, and could find one in the user's network.
    async fn require_fixed_addresses(&self, url: &Url) -> Result<(), ModuleFetchError> {
        let workspace = self.workspace(None).await?;
        let version = workspace.git(Reach::Local, &["version"], Input::Nothing).await?;
        let version = String::from_utf8_lossy(&version).trim_end().to_owned();
        if has_fixed_addresses(&version) {
            return Ok(());
        }
        let (url, place) = (RedactedUrl::of(url), place_of(url).unwrap_or_default());
        let error = format!("mirroring `{url}` needs git 2.37 or newer, found {version}");
        let hint = format!("update git, or pass `--allow-host {place}` if you trust that host");
        Err(ExitCode::Local.error(error).hint(hint).into())
    }

    /// The settings for [`GitAccess::Guest`].
    async fn guest(&self) -> Result<String, ModuleFetchError> {
        let workspace = self.workspace(None).await?;
        let list = ["config", "--null", "--type=path", "--get-regexp", FOR_GUESTS];
        let listed = workspace.git(Reach::Local, &list, Input::Nothing).await;
        // Git fails if no setting matches.
        let listed = String::from_utf8_lossy(&listed.unwrap_or_default()).into_owned();
        let settings: String = listed.split('\0').filter_map(setting).collect();
        // Git would log in with the user's Kerberos ticket.
        Ok(settings + "[http]\n\temptyAuth = false\n")
    }

    /// The target of the server's redirect for a source.
    async fn redirect(&self, source: &GitSource) -> Result<Option<Url>, ModuleFetchError> {
        let replaced = source.leads_to.as_ref().map(Secret::expose).filter(|it| is_web(it));
        let Some(url) = replaced.map_or_else(|| source.asked_url(), |it| it.parse().ok()) else {
            return Ok(None);
        };
        let workspace = self.workspace(Some(source)).await?;
        let list = ["ls-remote", "--", &workspace.address_of(source), "HEAD"];
        let trace = workspace.trace(&list).await?;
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
            return Err(ModuleFetchError::RefusedRedirection {
                to: RedactedUrl::of(&next).to_string(),
                reason: if is_web(next.as_str()) {
                    "it leads from https to an unencrypted connection"
                } else {
                    "it is not a web address"
                },
            });
        }
        Ok(Some(next))
    }
}

pub(super) fn is_web(address: &str) -> bool {
    let scheme = address.split_once("://").map(|(scheme, _)| scheme.to_ascii_lowercase());
    matches!(scheme.as_deref(), Some("http" | "https"))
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

pub(super) fn quoted(text: &str) -> String {
    format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\""))
}

/// Converts an entry of `git config --null --get-regexp` to the syntax of a configuration file.
fn setting(listed: &str) -> Option<String> {
    let (key, value) = listed.split_once('\n')?;
    let (section, name) = key.rsplit_once('.')?;
    let section = match section.split_once('.') {
        Some((section, place)) => &format!("{section} {}", quoted(place)),
        None => section,
    };
    Some(format!("[{section}]\n\t{name} = {}\n", quoted(value)))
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

    #[test]
    fn settings_of_the_network_are_written_as_they_are_listed() {
        for (listed, expected) in [
            ("http.proxy\nhttp://p:1", "[http]\n\tproxy = \"http://p:1\"\n"),
            (
                "http.https://a.b/.sslcainfo\n/a \"b\".pem",
                "[http \"https://a.b/\"]\n\tsslcainfo = \"/a \\\"b\\\".pem\"\n",
            ),
        ] {
            assert_eq!(setting(listed).as_deref(), Some(expected));
        }
        assert_eq!(setting(""), None);
    }

    #[test]
    fn git_takes_no_login_that_a_download_would_not_get() {
        let host = ("git.example", "a");
        let port = ("git.example:8443", "b");
        let same = ("git.example:8443", "a");
        let any = ("", "c");
        // The expected values are for an address from the user, and for one from others.
        for (url, netrc, users, others) in [
            ("https://git.example/x", vec![host, any], true, true),
            ("https://git.example/x", vec![("git.example", ""), any], true, false),
            ("https://GIT.example/x", vec![host], true, true),
            ("https://git.example:8443/x", vec![host], true, false),
            ("https://git.example.:8443/x", vec![host], true, false),
            ("https://git.example:8443/x", vec![port], true, true),
            ("https://o.example:8443/x", vec![("2001:db8::7", "a")], true, false),
            ("https://git.example:8443/x", vec![host, port], true, false),
            ("https://git.example:8443/x", vec![host, same], true, true),
            ("https://git.example:8443/x", vec![port, any], true, false),
            ("https://o.example/x", vec![host], true, true),
            ("https://o.example/x", vec![host, any], true, false),
            ("http://git.example/x", vec![host], false, false),
            ("http://o.example/x", vec![host], true, false),
        ] {
            let login = |(place, name): &(&str, &str)| Login {
                place: Some((*place).to_owned()).filter(|it| !it.is_empty()),
                name: (*name).to_owned(),
                password: Secret::new("p"),
            };
            let git =
                GitProgram { netrc: netrc.iter().map(login).collect(), ..GitProgram::default() };
            let may = |access| git.may_log_in(&url.parse().unwrap(), access, false);
            assert_eq!(may(Access::Everything), users, "{url} {netrc:?}");
            assert_eq!(may(Access::HostLogin), others, "{url} {netrc:?}");
            // A login in the source is the only one.
            let is_for_host = netrc.contains(&host) && !url.contains("//o.");
            let may = git.may_log_in(&url.parse().unwrap(), Access::Everything, true);
            assert_eq!(may, !is_for_host && !netrc.contains(&any), "{url} {netrc:?}");
        }
    }
}
