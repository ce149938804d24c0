//! The path of a service on its own host.
//!
//! Mirrors store such paths, and clients follow them, so they are untrusted. A path can never be
//! the address of another server, in any spelling.

use std::fmt;
use std::str::FromStr;

use url::Url;

/// An absolute URL path in normal form, without a query or fragment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServicePath(String);

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("it is not a path on the host")]
pub struct InvalidServicePath;

impl FromStr for ServicePath {
    type Err = InvalidServicePath;

    fn from_str(text: &str) -> Result<Self, InvalidServicePath> {
        let host: Url = "https://host.invalid/".parse().map_err(|_| InvalidServicePath)?;
        let url = host.join(text).map_err(|_| InvalidServicePath)?;
        // Refuses any text that the parser changes.
        if url.origin() == host.origin() && url.path() == text {
            Ok(Self(text.to_owned()))
        } else {
            Err(InvalidServicePath)
        }
    }
}

impl fmt::Display for ServicePath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_paths_on_the_same_host_are_accepted() {
        for text in ["/", "/v1/providers/", "/api/registry/v1/providers"] {
            assert_eq!(text.parse::<ServicePath>().unwrap().to_string(), text);
        }
        for text in [
            "",
            "v1/",
            "//evil.example/",
            "/\\evil.example/",
            "\\\\evil.example/",
            "/\t/evil.example/",
            "https://evil.example/",
            "https://host.invalid/x",
            "https:/x",
            "/../x",
            "/a b",
            "/v1/?x=1",
            "@evil.example/",
        ] {
            assert_eq!(text.parse::<ServicePath>(), Err(InvalidServicePath), "{text}");
        }
    }
}
