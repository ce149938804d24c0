//! The user's git settings, loaded once per run with `git config --list`.
//!
//! Git reads them itself when it fetches. This copy supplies the settings that git would miss in a
//! private or anonymous workspace, and the passwords to redact from its messages.

use std::path::Path;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use url::Url;

use provender_foundation::address::unescape;
use provender_foundation::secret::{Secret, looks_like_token};

/// The last parts of the `http.*` settings for trusted certificates, in lower case.
const TLS_TRUST_KEYS: [&str; 4] = ["sslbackend", "sslcainfo", "sslcapath", "sslverify"];

/// One git setting as key and value. The key is in lower case, except for its subsection.
pub(super) type ConfigEntry = (String, Secret);

/// The user's git settings, as `git config --list` prints them. Values are secrets, because they
/// may contain passwords.
#[derive(Debug, Default)]
pub struct GitUserConfig {
    /// All settings that apply in the user's working directory.
    pub(super) all: Vec<ConfigEntry>,
    /// The settings in `all` that come from an `includeIf "gitdir:…"` that matches this directory.
    pub(super) checkout_only: Vec<ConfigEntry>,
}

/// Parses the output of `git config --null --list`.
pub(super) fn parse_config_list(output: &[u8]) -> Vec<ConfigEntry> {
    let output = String::from_utf8_lossy(output);
    // A key without a value is true.
    let entries = output
        .split_terminator('\0')
        .map(|entry| entry.split_once('\n').unwrap_or((entry, "true")));
    entries.map(|(key, value)| (key.to_owned(), Secret::new(value))).collect()
}

impl GitUserConfig {
    pub(crate) fn value(&self, key: &str) -> Option<&str> {
        let value = self.all.iter().rfind(|(name, _)| name == key).map(|(_, value)| value.expose());
        value.filter(|value| !value.is_empty())
    }

    /// The keys that start with `prefix`.
    pub(crate) fn keys_with_prefix<'s>(&'s self, prefix: &'s str) -> impl Iterator<Item = &'s str> {
        self.all.iter().map(|(key, _)| key.as_str()).filter(move |key| key.starts_with(prefix))
    }

    /// The URLs of all settings `http.URL.NAME`. `name` is in lower case.
    pub(crate) fn http_urls_with<'s>(&'s self, name: &'s str) -> impl Iterator<Item = &'s str> {
        let keys = self.keys_with_prefix("http.");
        keys.filter_map(move |key| key.strip_prefix("http.")?.strip_suffix(name)?.strip_suffix('.'))
    }

    /// Whether a setting `url.BASE.insteadOf` applies to `address`.
    pub(super) fn rewrites(&self, address: &str) -> bool {
        let mut rules = self.all.iter().filter(|(key, _)| key.ends_with(".insteadof"));
        rules.any(|(_, prefix)| address.starts_with(prefix.expose()))
    }

    /// Whether a setting `url.BASE.insteadOf` names the server of `url`.
    pub(crate) fn rewrites_to(&self, url: &Url) -> bool {
        let keys = self.keys_with_prefix("url.");
        let mut bases = keys.filter_map(|key| key.strip_prefix("url.")?.strip_suffix(".insteadof"));
        bases.any(|base| Url::parse(base).is_ok_and(|base| base.origin() == url.origin()))
    }

    /// The settings that apply only in the checkout, as a configuration file.
    pub(crate) fn render_checkout_config(&self) -> String {
        self.checkout_only.iter().filter_map(render).collect()
    }

    /// The settings for proxies and trusted certificates, as a configuration file for a git that
    /// runs without the user's `home`.
    pub(crate) fn render_network_config(&self, home: Option<&Path>) -> String {
        let is_for_network = |(key, _): &&ConfigEntry| {
            let name = key.rsplit('.').next().unwrap_or_default();
            key.starts_with("http.")
                && (name.starts_with("proxy") || TLS_TRUST_KEYS.contains(&name))
        };
        let expand_home =
            |(key, value): &ConfigEntry| match home.zip(value.expose().strip_prefix("~/")) {
                Some((home, path)) => (key.clone(), Secret::new(home.join(path).to_string_lossy())),
                None => (key.clone(), value.clone()),
            };

        let entries = self.all.iter().filter(is_for_network);
        entries.filter_map(|entry| render(&expand_home(entry))).collect()
    }

    /// The secrets in extra headers, and in the addresses of `url.*.insteadOf` and of proxies.
    pub(crate) fn secrets(&self) -> impl Iterator<Item = Secret> {
        let addresses = self.all.iter().filter_map(|(key, value)| match key.rsplit_once('.')? {
            (section, "insteadof") => section.strip_prefix("url."),
            (_, "proxy") => Some(value.expose()),
            (_, _) => None,
        });

        let in_headers = self.extra_headers().flat_map(secrets_in_header);
        addresses.flat_map(secrets_in_address).chain(in_headers)
    }

    /// Whether there are extra headers other than `Authorization`.
    pub(crate) fn has_custom_headers(&self) -> bool {
        let mut headers = self.extra_headers().filter_map(|header| header.split_once(':'));
        headers.any(|(name, _)| !name.eq_ignore_ascii_case("authorization"))
    }

    fn extra_headers(&self) -> impl Iterator<Item = &str> {
        let entries =
            self.all.iter().filter(|(key, _)| key.rsplit('.').next() == Some("extraheader"));
        entries.map(|(_, header)| header.expose())
    }
}

/// The last word of a header, and the password in it if it is a Basic login.
fn secrets_in_header(header: &str) -> impl Iterator<Item = Secret> {
    let word = header.split_whitespace().next_back();
    let credentials = word.and_then(|word| String::from_utf8(STANDARD.decode(word).ok()?).ok());
    let password =
        credentials.and_then(|credentials| Some(Secret::new(credentials.split_once(':')?.1)));
    word.map(Secret::new).into_iter().chain(password)
}

/// The forms of the credentials in `address` that git or a server may print. The address need not
/// be a valid URL.
pub fn secrets_in_address(address: &str) -> Vec<Secret> {
    let rest = address.split_once("://").map_or(address, |(_, rest)| rest);
    let (credentials, location) = rest.rsplit_once('@').unwrap_or_default();
    let (user, password) = credentials.split_once(':').unwrap_or((credentials, ""));

    // Some hosts use the owner of the repository as the user name.
    let is_token = looks_like_token(user) && !location.split('/').any(|segment| segment == user);
    let secrets = [password].into_iter().chain(is_token.then_some(user));
    let forms = secrets.flat_map(|secret| {
        let decoded = unescape(secret).map(|bytes| String::from_utf8_lossy(&bytes).into_owned());
        // Also mask each piece of the secret: git reads the text after an unescaped delimiter as
        // the host, and prints it.
        secret.split(['@', '/', '?', '#']).map(str::to_owned).chain(decoded)
    });
    forms.filter(|form| !form.is_empty()).map(Secret::new).collect()
}

/// `text` as a value or subsection in a configuration file.
pub fn quote(text: &str) -> String {
    format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n"))
}

fn render((key, value): &ConfigEntry) -> Option<String> {
    let (section, name) = key.rsplit_once('.')?;
    let section = match section.split_once('.') {
        Some((section, subsection)) => &format!("{section} {}", quote(subsection)),
        None => section,
    };
    Some(format!("[{section}]\n\t{name} = {}\n", quote(value.expose())))
}

/// The setting that keeps the user's `insteadOf` from changing `url`: the longest match wins.
pub(super) fn keep_url_config(url: &str) -> String {
    format!("[url {0}]\n\tinsteadOf = {0}\n", quote(url))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn anonymous_git_gets_only_the_network_config() {
        let output = "http.proxy\nhttp://p:1\0http.extraheader\nX: y\0http.sslcert\nme.pem\0\
            http.https://a.b/.sslcainfo\n~/a \"b\".pem\0credential.helper\nstore\0";
        let config =
            GitUserConfig { all: parse_config_list(output.as_bytes()), checkout_only: Vec::new() };

        let expected = "[http]\n\tproxy = \"http://p:1\"\n\
            [http \"https://a.b/\"]\n\tsslcainfo = \"/me/a \\\"b\\\".pem\"\n";
        assert_eq!(config.render_network_config(Some(Path::new("/me/"))), expected);
    }

    #[test]
    fn instead_of_matches_only_its_own_origin() {
        let all = parse_config_list(b"url.http://cache.insteadof\nhttps://github.com\0");
        let config = GitUserConfig { all, checkout_only: Vec::new() };
        for (url, expected) in [
            ("http://cache/a", true),
            ("http://cache.inner/a", false),
            ("http://cache:81/a", false),
        ] {
            assert_eq!(config.rewrites_to(&url.parse().unwrap()), expected, "{url}");
        }
    }

    #[test]
    fn basic_auth_header_is_a_secret_encoded_and_decoded() {
        let secrets: Vec<_> = secrets_in_header("Authorization: Basic Y2k6aHVudGVyMg==").collect();
        assert_eq!(secrets, ["Y2k6aHVudGVyMg==", "hunter2"].map(Secret::new));
    }

    #[test]
    fn every_form_of_url_credentials_is_a_secret() {
        for (address, expected) in [
            ("http://h:1", &[][..]),
            ("https://acme@dev.azure.com/", &[]),
            ("u:a%21b@h:1", &["a%21b", "a!b"]),
            ("socks5://u:left@right@h", &["left", "right", "left@right"]),
            ("https://a-token-that-is-long-enough@h/", &["a-token-that-is-long-enough"; 2]),
        ] {
            let secrets = secrets_in_address(address);
            assert_eq!(secrets.iter().map(Secret::expose).collect::<Vec<_>>(), expected);
        }
    }

    #[test]
    fn owner_of_the_repository_is_not_a_secret() {
        let user = "acme-platform-engineering";

        assert_eq!(secrets_in_address(&format!("https://{user}@h.test/{user}/net")), []);
        assert_ne!(secrets_in_address(&format!("https://{user}@h.test/acme/net")), []);
    }
}
