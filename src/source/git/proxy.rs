//! The variables for proxies that have a login.
//!
//! Git ends a login at its first `@`, takes the rest for the host, and prints that. So it gets each address in a
//! form that has only one reading.

use url::form_urlencoded::byte_serialize;

use crate::address::unescape;
use crate::secret::Secret;

#[derive(Debug, Clone)]
pub struct GitProxy {
    pub(super) variable: &'static str,
    pub(super) address: Secret,
    pub(super) user: String,
    pub(super) password: Secret,
}

impl GitProxy {
    /// `None` if the `value` has no login. It need not be a valid URL.
    pub fn of(variable: &'static str, value: &str) -> Option<Self> {
        let (scheme, rest) = scheme_and_rest(value);
        let (login, server) = rest.rsplit_once('@')?;
        let (user, password) = login.split_once(':').unwrap_or((login, ""));
        let (user, password) = (decoded(user), decoded(password));
        let encoded = |part: &[u8]| byte_serialize(part).collect::<String>().replace('+', "%20");
        let (name, word) = (encoded(&user), encoded(&password));
        // Without a password, git asks the user's credential helpers.
        let colon = if login.contains(':') { ":" } else { "" };
        Some(Self {
            variable,
            address: Secret::new(format!("{scheme}://{name}{colon}{word}@{server}")),
            user: String::from_utf8_lossy(&user).into_owned(),
            password: Secret::new(String::from_utf8_lossy(&password)),
        })
    }
}

/// Splits the address of a proxy, which need not have a scheme.
pub(super) fn scheme_and_rest(address: &str) -> (&str, &str) {
    let is_scheme = |it: &str| it.chars().all(|c| c.is_ascii_alphanumeric());
    let with_scheme = address.split_once("://").filter(|(scheme, _)| is_scheme(scheme));
    with_scheme.unwrap_or(("http", address))
}

/// Decodes the escapes that are valid, as git does.
fn decoded(text: &str) -> Vec<u8> {
    let mut parts = text.split('%');
    let start = parts.next().unwrap_or_default().bytes();
    let rest = parts.map(|part| format!("%{part}"));
    start.chain(rest.flat_map(|part| unescape(&part).unwrap_or_else(|| part.into()))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn login_has_only_one_reading() {
        for (value, address, password) in [
            ("me@corp:a!@b@h:1", "http://me%40corp:a%21%40b@h:1", "a!@b"),
            ("https://u:50%off%21@h", "https://u:50%25off%21@h", "50%off!"),
            ("socks5://u:a/b +@h/socket", "socks5://u:a%2Fb%20%2B@h/socket", "a/b +"),
            ("http://u@h", "http://u@h", ""),
        ] {
            let proxy = GitProxy::of("ALL_PROXY", value).unwrap();
            assert_eq!((proxy.address.expose(), proxy.password.expose()), (address, password));
        }
        assert!(GitProxy::of("ALL_PROXY", "http://h:1").is_none());
    }
}
