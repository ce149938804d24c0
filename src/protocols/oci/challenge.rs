//! Parses the authentication challenge in a registry's `WWW-Authenticate` header (RFC 9110,
//! 11.6.1).

use std::collections::BTreeMap;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Challenge {
    Basic,
    /// A token from the server `realm`.
    Bearer {
        realm: String,
        service: Option<String>,
        scope: Option<String>,
    },
}

impl Challenge {
    /// Reads one challenge; `None` for other kinds of authentication.
    pub(super) fn parse(header: &str) -> Option<Self> {
        let (scheme, rest) = header.trim().split_once(' ').unwrap_or((header.trim(), ""));
        if scheme.eq_ignore_ascii_case("basic") {
            return Some(Self::Basic);
        }
        if !scheme.eq_ignore_ascii_case("bearer") {
            return None;
        }

        let mut parameters = parse_parameters(rest);
        let realm = parameters.remove("realm")?;
        let service = parameters.remove("service");
        let scope = parameters.remove("scope");
        Some(Self::Bearer { realm, service, scope })
    }
}

/// `name="value"` or `name=value`, separated by commas.
fn parse_parameters(text: &str) -> BTreeMap<String, String> {
    let mut parameters = BTreeMap::new();
    let mut rest = text;
    while let Some((name, value)) = rest.split_once('=') {
        let quoted = value.trim_start().strip_prefix('"');
        let (value, after) = match quoted {
            Some(value) => value.split_once('"').unwrap_or((value, "")),
            None => value.split_once(',').unwrap_or((value, "")),
        };
        parameters
            .insert(name.trim_matches([' ', ',']).to_ascii_lowercase(), value.trim().to_owned());
        rest = after;
    }

    parameters
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_basic_and_bearer_challenges() {
        let text = |value: &str| Some(value.to_owned());
        let bearer = |service, scope| {
            let realm = "https://auth.example/token".to_owned();
            Some(Challenge::Bearer { realm, service, scope })
        };

        for (header, challenge) in [
            ("Basic realm=\"Registry\"", Some(Challenge::Basic)),
            ("basic", Some(Challenge::Basic)),
            (
                "Bearer realm=\"https://auth.example/token\",service=\"r.example\",scope=\"repository:a/b:pull,push\"",
                bearer(text("r.example"), text("repository:a/b:pull,push")),
            ),
            ("bearer Realm=https://auth.example/token , SERVICE=x", bearer(text("x"), None)),
            ("Bearer service=\"x\"", None),
            ("Negotiate", None),
            ("", None),
        ] {
            assert_eq!(Challenge::parse(header), challenge, "{header}");
        }
    }
}
