//! [`BaseUrl`]: the address of a served mirror.

use std::fmt;
use std::net::SocketAddr;
use std::str::FromStr;
use std::sync::Arc;

use url::Url;

use provender_foundation::diagnostic::{ShellWords, shell};

/// An `http` or `https` URL that ends with `/`. It needs no escaping in the quoted strings of HCL,
/// git and nginx.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct BaseUrl(Arc<Url>);

const INVALID_URL: &str =
    "expected a URL such as `https://mirror.example.com/`, without login or special characters";

impl BaseUrl {
    /// The URL of a listening socket, for clients on the same machine.
    pub(crate) fn from_socket(socket: SocketAddr, has_tls: bool) -> Self {
        let scheme = if has_tls { "https" } else { "http" };
        let host = match socket {
            _ if socket.ip().is_unspecified() => "localhost".to_owned(),
            SocketAddr::V4(socket) => socket.ip().to_string(),
            SocketAddr::V6(socket) => format!("[{}]", socket.ip()),
        };

        format!("{scheme}://{host}:{}", socket.port()).parse().expect("a socket makes a URL")
    }

    /// The parsed URL, whose path ends with `/`.
    pub fn as_url(&self) -> &Url {
        &self.0
    }

    /// The command with which a client installs from this server.
    pub(crate) fn install_command(&self) -> ShellWords {
        shell::literal("provender install").option("--mirror", self)
    }

    pub(crate) fn is_https(&self) -> bool {
        self.0.scheme() == "https"
    }
}

impl FromStr for BaseUrl {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let url = Url::parse(&format!("{}/", text.trim_end_matches('/')));
        let is_plain = |c: char| c.is_ascii_alphanumeric() || "-._~:/[]".contains(c);
        let is_valid = |url: &Url| {
            matches!(url.scheme(), "http" | "https") && url.as_str().chars().all(is_plain)
        };

        url.ok().filter(is_valid).map(|url| Self(url.into())).ok_or(INVALID_URL)
    }
}

impl fmt::Display for BaseUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_plain_web_addresses_are_accepted() {
        for (text, expected) in [
            ("https://Mirror.example:443/tf", Some("https://mirror.example/tf/")),
            ("http://[::1]:8080/", Some("http://[::1]:8080/")),
            ("mirror.example", None),
            ("s3://bucket/", None),
            ("https://user:secret@mirror.example/", None),
            ("https://mirror.example/?a", None),
            ("https://a\"b/", None),
            ("https://$(id)/", None),
        ] {
            let url = text.parse::<BaseUrl>().ok().map(|url| url.to_string());
            assert_eq!(url.as_deref(), expected, "{text}");
        }
    }
}
