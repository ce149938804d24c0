//! Finds the user name and password for the URL of a package (facts/providers 2.9).

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use url::Url;

use crate::address::unescape;
use crate::http::access::place;
use crate::http::{Access, Client, Login};
use crate::secret::Secret;

pub(super) fn has_login(url: &Url) -> bool {
    !url.username().is_empty() || url.password().is_some()
}

/// Adds a user name and password to a URL. `%` in them is not an escape.
pub fn set_login(url: &mut Url, name: &str, password: &Secret) {
    // Both calls fail only for URLs without a host, which have no login.
    let _ = url.set_username(&name.replace('%', "%25"));
    let _ = url.set_password(Some(&password.expose().replace('%', "%25")));
}

/// The password in a URL, and the encoded login that is sent for it.
pub(super) fn secrets_of(url: &Url) -> Vec<Secret> {
    let Some(password) = url.password().and_then(unescape) else {
        return Vec::new();
    };
    let login = [&unescape(url.username()).unwrap_or_default()[..], &password].join(&b':');
    vec![Secret::new(STANDARD.encode(login)), Secret::new(String::from_utf8_lossy(&password))]
}

/// Adds the login for the host and port to `url`, unless the URL has its own. The `default`
/// entry is only for URLs that the user trusts (promise 5).
fn with_login(url: &Url, logins: &[Login], access: Access) -> Url {
    let mut url = url.clone();
    if has_login(&url) {
        return url;
    }
    let place = place(&url);
    let with_port = url.host_str().zip(url.port_or_known_default());
    let with_port = with_port.map(|(host, port)| format!("{host}:{port}"));
    let named =
        |login: &&Login| login.place.is_some() && [&place, &with_port].contains(&&login.place);
    let any = |login: &&Login| login.place.is_none() && access == Access::Everything;
    let found = logins.iter().find(named);
    if access < Access::HostLogin {
        if let (Some(_), Some(place)) = (found, place) {
            tracing::warn!(
                "not sending the login for `{place}`, because you did not name this URL yourself; if its contents may become public, allow it with `--allow-host {place}`"
            );
        }
        return url;
    }
    if let Some(login) = found.or_else(|| logins.iter().find(any)) {
        set_login(&mut url, &login.name, &login.password);
    }
    url
}

impl Client {
    /// Whether the login for the host must not be sent to `url`.
    pub fn withholds_login(&self, url: &Url) -> bool {
        self.rules().access(self.by(), url) < Access::HostLogin
    }

    /// Adds the login for its host to `url`, for requests that are part of a download.
    pub fn logged_in(&self, url: &Url) -> Url {
        with_login(url, self.logins(), self.rules().access(self.by(), url))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sent_to(url: &str, logins: &[(Option<&str>, &str)]) -> String {
        sent_by(Access::Everything, url, logins)
    }

    fn sent_by(access: Access, url: &str, logins: &[(Option<&str>, &str)]) -> String {
        let logins: Vec<Login> = logins
            .iter()
            .map(|(place, name)| Login {
                place: place.map(str::to_owned),
                name: (*name).to_owned(),
                password: Secret::new("p"),
            })
            .collect();
        with_login(&url.parse().unwrap(), &logins, access).to_string()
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
            assert_eq!(sent_to(url, &logins), expected);
        }
    }

    #[test]
    fn passwords_arrive_as_they_are() {
        let mut url: Url = "https://a.example/".parse().unwrap();
        set_login(&mut url, "a", &Secret::new("x%41y"));
        assert_eq!(url.password(), Some("x%2541y"));
    }

    #[test]
    fn default_login_counts_where_no_other_does() {
        let logins = [(None, "any"), (Some("a.example"), "a")];
        assert_eq!(sent_to("https://a.example/", &logins), "https://a:p@a.example/");
        assert_eq!(sent_to("https://b.example/", &logins), "https://any:p@b.example/");
    }

    #[test]
    fn an_address_of_others_gets_the_login_of_its_host_at_most() {
        let logins = [(None, "any"), (Some("a.example"), "a")];
        let (a, b) = ("https://a.example/", "https://b.example/");
        assert_eq!(sent_by(Access::HostLogin, a, &logins), "https://a:p@a.example/");
        assert_eq!(sent_by(Access::HostLogin, b, &logins), b);
        assert_eq!(sent_by(Access::Network, a, &logins), a);
    }

    #[test]
    fn login_is_sent_over_plain_http_and_to_a_default_port_that_it_names() {
        let logins = [(Some("a.example"), "a"), (Some("b.example:443"), "b")];
        assert_eq!(sent_to("http://a.example/", &logins), "http://a:p@a.example/");
        assert_eq!(sent_to("https://b.example:443/", &logins), "https://b:p@b.example/");
        assert_eq!(sent_to("http://b.example/", &logins), "http://b.example/");
    }
}
