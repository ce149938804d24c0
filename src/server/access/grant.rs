//! The namespaces to which a token may publish. A token without a grant can only read, so an
//! ordinary client cannot plant a release (promise 9).

use crate::access::{AccessControl, Token};

/// Parses the text after a token in the token file: nothing, or `publish=NAMESPACE,…`. Returns the
/// namespaces, or `None` if the text is invalid.
pub(super) fn parse_grant(text: &str) -> Option<Vec<String>> {
    if text.is_empty() {
        return Some(Vec::new());
    }

    let names = text.strip_prefix("publish=")?.split(',');
    names.map(str::trim).map(parse_namespace).collect()
}

fn parse_namespace(name: &str) -> Option<String> {
    let is_plain = name.chars().all(|c| c.is_alphanumeric() || "-_".contains(c));
    (is_plain && !name.is_empty()).then(|| name.to_lowercase())
}

impl Token {
    pub(crate) fn may_publish(&self, namespace: &str) -> bool {
        self.namespaces.contains(&namespace.to_lowercase())
    }
}

impl AccessControl {
    pub(crate) fn accepts_uploads(&self) -> bool {
        self.tokens.iter().any(|token| !token.namespaces.is_empty())
    }

    /// Whether any token may publish to `namespace`.
    pub(crate) fn grants(&self, namespace: &str) -> bool {
        self.tokens.iter().any(|token| token.may_publish(namespace))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn grant_lists_plain_namespaces() {
        for (text, expected) in [
            ("", Some("")),
            ("publish=Acme, team_b", Some("acme team_b")),
            ("publish=", None),
            ("publish=*", None),
            ("publish=acme/vpc", None),
            ("acme", None),
        ] {
            assert_eq!(
                parse_grant(text).map(|names| names.join(" ")).as_deref(),
                expected,
                "{text}"
            );
        }
    }
}
