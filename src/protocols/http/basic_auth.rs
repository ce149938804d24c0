//! Finds the user name and password for the URL of a package (facts/providers 2.9).

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use url::Url;

use provender_foundation::address::unescape;
use provender_foundation::diagnostic::{shell, warning};
use provender_foundation::secret::Secret;

use crate::http::access::{AccessLevel, SpecifiedBy, host_and_port};
use crate::http::client::Client;
use crate::http::options::BasicCredentials;
use crate::http::origin::is_https_or_loopback;
use crate::http::response_details::SentAuthentication;

pub(crate) fn has_userinfo(url: &Url) -> bool {
    !url.username().is_empty() || url.password().is_some()
}

/// Adds a user name and password to a URL. `%` in them is not an escape.
pub(crate) fn set_userinfo(url: &mut Url, name: &str, password: &Secret) {
    // Both calls fail only for URLs without a host, which have no login.
    let _ = url.set_username(&name.replace('%', "%25"));
    let _ = url.set_password(Some(&password.expose().replace('%', "%25")));
}

/// The same URL without a user name and password.
pub(crate) fn without_userinfo(url: &Url) -> Url {
    let mut anonymous = url.clone();
    set_userinfo(&mut anonymous, "", &Secret::new(""));
    anonymous
}

/// The password in a URL, and the encoded login that is sent for it.
pub(crate) fn url_secrets(url: &Url) -> Vec<Secret> {
    if !has_userinfo(url) {
        return Vec::new();
    }

    let password = url.password().and_then(unescape).unwrap_or_default();
    let login = [&unescape(url.username()).unwrap_or_default()[..], &password].join(&b':');
    vec![Secret::new(STANDARD.encode(login)), Secret::new(String::from_utf8_lossy(&password))]
}

/// Adds the login for the host and port to `url`, unless the URL has its own. The `default` entry
/// of `.netrc` needs full access, or any third-party host could collect that password (promise 5).
fn with_credentials(url: &Url, logins: &[BasicCredentials], access: AccessLevel) -> Url {
    let mut url = url.clone();
    if has_userinfo(&url) {
        return url;
    }

    // An entry in `.netrc` may name the default port or leave it out. Any other port has to be
    // named (facts/providers 2.9).
    let authority = host_and_port(&url);
    let with_port = url.host_str().zip(url.port_or_known_default());
    let with_port = with_port.map(|(host, port)| format!("{host}:{port}"));

    let matches_host = |login: &&BasicCredentials| {
        login.host.is_some() && [&authority, &with_port].contains(&&login.host)
    };
    let is_default =
        |login: &&BasicCredentials| login.host.is_none() && access == AccessLevel::Full;
    let matching = logins.iter().find(matches_host);

    // A third party has chosen this URL, and must not get a private package with the user's login
    // (promise 6). Warn only if there is a login to withhold.
    if access < AccessLevel::HostCredentials {
        if let (Some(_), Some(host)) = (matching, authority) {
            warning!(
                "not sending the login for `{host}`, because you did not name this URL yourself"
            )
            .hint(format!(
                "if its contents may become public, allow it with {}",
                shell::option("--allow-host", &host)
            ))
            .warn();
        }
        return url;
    }

    if let Some(login) = matching.or_else(|| logins.iter().find(is_default)) {
        set_userinfo(&mut url, &login.username, &login.password);
    }
    url
}

impl Client {
    /// Whether the login for the host must not be sent to `url`.
    pub fn denies_credentials(&self, url: &Url) -> bool {
        self.access_rules().access(self.specified_by(), url) < AccessLevel::HostCredentials
    }

    /// Where the login in `url` comes from.
    pub(super) fn sent_login(&self, url: &Url) -> SentAuthentication {
        if !has_userinfo(url) {
            return SentAuthentication::Nothing;
        }

        SentAuthentication::Login(match self.netrc_name() {
            Some(file) if self.is_netrc_login(url) => format!("`{file}`"),
            Some(_) | None => "the address".to_owned(),
        })
    }

    /// Whether `url` has the login that `.netrc` has for it.
    pub(super) fn is_netrc_login(&self, url: &Url) -> bool {
        let anonymous = without_userinfo(url);
        let from_netrc = with_credentials(&anonymous, self.netrc_credentials(), AccessLevel::Full);
        has_userinfo(url) && from_netrc == *url
    }

    /// Whether a redirect from `url` to `target` leaves the paths for which the user has allowed
    /// this machine's logins.
    pub(super) fn leaves_allowed_paths(&self, url: &Url, target: &Url) -> bool {
        self.denies_credentials(target) && !self.denies_credentials(url)
    }

    /// Adds the login for its host to `url`, for requests that are part of a download. A login
    /// crosses the network in the clear only to an address that the user has written (promise 5).
    pub fn url_with_credentials(&self, url: &Url) -> Url {
        let access = self.access_rules().access(self.specified_by(), url);
        let with_login = with_credentials(url, self.netrc_credentials(), access);

        let is_written =
            self.specified_by() == SpecifiedBy::User || self.access_rules().is_user_origin(url);
        if is_written || is_https_or_loopback(url) || with_login == *url {
            return with_login;
        }

        let host = host_and_port(url).unwrap_or_default();
        tracing::warn!(
            "not sending the login for `{host}`, because you did not name this `http://` URL yourself"
        );
        url.clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn authenticated_url(url: &str, logins: &[(Option<&str>, &str)]) -> String {
        authenticated_url_for(AccessLevel::Full, url, logins)
    }

    fn authenticated_url_for(
        access: AccessLevel,
        url: &str,
        logins: &[(Option<&str>, &str)],
    ) -> String {
        let logins: Vec<BasicCredentials> = logins
            .iter()
            .map(|(host, name)| BasicCredentials {
                host: host.map(str::to_owned),
                username: (*name).to_owned(),
                password: Secret::new("p"),
            })
            .collect();
        with_credentials(&url.parse().unwrap(), &logins, access).to_string()
    }

    #[test]
    fn login_belongs_to_host_and_port() {
        let logins = [(Some("a.example"), "a"), (Some("a.example:8443"), "b")];
        for (url, expected) in [
            ("https://a.example/x", "https://a:p@a.example/x"),
            ("https://a.example:8443/x", "https://b:p@a.example:8443/x"),
            ("https://sub.a.example/x", "https://sub.a.example/x"),
            ("https://a.example:1/x", "https://a.example:1/x"),
            ("https://own:q@a.example/x", "https://own:q@a.example/x"),
        ] {
            assert_eq!(authenticated_url(url, &logins), expected);
        }
    }

    #[test]
    fn percent_signs_in_passwords_are_escaped() {
        let mut url: Url = "https://a.example/".parse().unwrap();
        set_userinfo(&mut url, "a", &Secret::new("x%41y"));
        assert_eq!(url.password(), Some("x%2541y"));
    }

    #[test]
    fn default_login_is_the_fallback() {
        let logins = [(None, "any"), (Some("a.example"), "a")];
        assert_eq!(authenticated_url("https://a.example/", &logins), "https://a:p@a.example/");
        assert_eq!(authenticated_url("https://b.example/", &logins), "https://any:p@b.example/");
    }

    #[test]
    fn third_party_url_gets_only_the_login_of_its_host() {
        let logins = [(None, "any"), (Some("a.example"), "a")];
        let a = "https://a.example/";
        let b = "https://b.example/";

        assert_eq!(
            authenticated_url_for(AccessLevel::HostCredentials, a, &logins),
            "https://a:p@a.example/"
        );
        assert_eq!(authenticated_url_for(AccessLevel::HostCredentials, b, &logins), b);
        assert_eq!(authenticated_url_for(AccessLevel::PrivateNetwork, a, &logins), a);
    }

    #[test]
    fn login_matches_plain_http_and_an_explicit_default_port() {
        let logins = [(Some("a.example"), "a"), (Some("b.example:443"), "b")];
        assert_eq!(authenticated_url("http://a.example/", &logins), "http://a:p@a.example/");
        assert_eq!(authenticated_url("https://b.example:443/", &logins), "https://b:p@b.example/");
        assert_eq!(authenticated_url("http://b.example/", &logins), "http://b.example/");
    }
}
