//! Parses the challenges in `WWW-Authenticate` and `Proxy-Authenticate` (RFC 9110, 11.6.1).

use std::collections::BTreeMap;

/// The kinds of authentication that a server or a proxy offers, in its order.
#[derive(Debug, Clone, Default)]
pub(crate) struct Challenges(Vec<Challenge>);

#[derive(Debug, Clone)]
pub(crate) struct Challenge {
    pub(crate) scheme: Scheme,
    /// The parameters of the challenge, such as `realm`, by lower-case name.
    parameters: BTreeMap<String, String>,
}

/// A scheme of HTTP authentication (RFC 9110, 11.1).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Scheme {
    Basic,
    Bearer,
    /// A scheme that this program does not support, such as `Negotiate` or `NTLM`.
    Other,
}

impl Challenges {
    /// Reads the values of all headers with one name. Malformed parts are skipped.
    pub(crate) fn parse(values: impl IntoIterator<Item: AsRef<[u8]>>) -> Self {
        let mut challenges = Self::default();
        for value in values {
            for element in split_list(&String::from_utf8_lossy(value.as_ref())) {
                challenges.push(&element);
            }
        }
        challenges
    }

    /// Adds `SCHEME`, `SCHEME NAME=VALUE` or `NAME=VALUE`.
    fn push(&mut self, element: &str) {
        let parameter = element.split_once('=');
        let mut words = parameter.map_or(element, |(start, _)| start).split_whitespace();
        let parameter = parameter.and_then(|(_, value)| Some((words.next_back()?, value)));

        if let Some(name) = words.next() {
            self.0.push(Challenge { scheme: Scheme::parse(name), parameters: BTreeMap::new() });
        }
        if let (Some((name, value)), Some(challenge)) = (parameter, self.0.last_mut()) {
            challenge.parameters.insert(name.to_ascii_lowercase(), value.trim().to_owned());
        }
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &Challenge> {
        self.0.iter()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether `scheme` may work: it is offered, or the response names none.
    pub(crate) fn allow(&self, scheme: Scheme) -> bool {
        self.is_empty() || self.iter().any(|challenge| challenge.scheme == scheme)
    }

    /// Whether neither a password nor a token can work.
    pub(crate) fn are_unsupported(&self) -> bool {
        !self.allow(Scheme::Basic) && !self.allow(Scheme::Bearer)
    }
}

impl Challenge {
    /// The value of the parameter `name`, which must be in lower case.
    pub(crate) fn parameter(&self, name: &str) -> Option<&str> {
        self.parameters.get(name).map(String::as_str)
    }
}

impl Scheme {
    fn parse(name: &str) -> Self {
        match name.to_ascii_lowercase().as_str() {
            "basic" => Self::Basic,
            "bearer" => Self::Bearer,
            _ => Self::Other,
        }
    }
}

/// Splits at the commas outside of quoted strings, and removes the quotes and escapes.
fn split_list(text: &str) -> Vec<String> {
    let mut elements = Vec::new();
    let mut element = String::new();
    let mut is_quoted = false;

    let mut characters = text.chars();
    while let Some(character) = characters.next() {
        match character {
            '"' => is_quoted = !is_quoted,
            '\\' if is_quoted => element.extend(characters.next()),
            ',' if !is_quoted => elements.push(std::mem::take(&mut element)),
            _ => element.push(character),
        }
    }

    elements.push(element);
    elements
}

#[cfg(test)]
mod tests {
    use super::Scheme::{Basic, Bearer, Other};
    use super::*;

    #[test]
    fn each_challenge_has_its_own_parameters() {
        for (headers, expected) in [
            (vec!["Negotiate, Bearer"], vec![(Other, None), (Bearer, None)]),
            (vec!["NTLM", "basic Realm = ü"], vec![(Other, None), (Basic, Some("ü"))]),
            (vec!["Negotiate YQ==,,Basic"], vec![(Other, None), (Basic, None)]),
            (vec![r#"Digest realm="a\", Basic b""#], vec![(Other, Some("a\", Basic b"))]),
            (vec!["Digest qop=auth, basic=1"], vec![(Other, None)]),
            (
                vec![r#"Bearer scope="pull,push",realm="https://a/?b=c", Basic realm="d""#],
                vec![(Bearer, Some("https://a/?b=c")), (Basic, Some("d"))],
            ),
            (vec!["", "realm=a", "=\""], vec![]),
        ] {
            let challenges = Challenges::parse(&headers);
            let actual = challenges.iter().map(|entry| (entry.scheme, entry.parameter("realm")));
            assert_eq!(actual.collect::<Vec<_>>(), expected, "{headers:?}");
        }
    }
}
