//! URL schemes and escaping by the rules of Go's `net/url`, which the tools use (facts/modules
//! 1.4).
//!
//! That library decides whether a module source "is a URL", and it accepts more than others do:
//! `c:/foo` has the scheme `c`. So its rules are followed here instead of using a web URL parser.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, percent_encode};

/// Everything but the unreserved characters of RFC 3986.
const COMPONENT: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');

/// The characters that the tools escape in a path.
const PATH: &AsciiSet = &COMPONENT
    .remove(b'$')
    .remove(b'&')
    .remove(b'+')
    .remove(b',')
    .remove(b'/')
    .remove(b':')
    .remove(b';')
    .remove(b'=')
    .remove(b'@');

/// The lower-case scheme of `text`, if the tools treat it as a URL that has one.
pub(crate) fn scheme(text: &str) -> Option<String> {
    if text.bytes().any(|byte| byte < b' ' || byte == 0x7f) {
        return None;
    }

    let (text, fragment) = text.split_once('#').unwrap_or((text, ""));
    let (scheme, rest) = text.split_once(':')?;
    let is_scheme = scheme.starts_with(|c: char| c.is_ascii_alphabetic())
        && scheme.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '+' | '-' | '.'));
    let rest = rest.split_once('?').map_or(rest, |(before, _)| before);

    let is_url = is_scheme && has_valid_escapes(fragment) && is_well_formed(rest);
    is_url.then(|| scheme.to_ascii_lowercase())
}

/// Whether the text after the scheme is opaque, or a path whose authority, if any, is valid.
fn is_well_formed(rest: &str) -> bool {
    if !rest.starts_with('/') {
        return true;
    }

    let Some(after_slashes) = rest.strip_prefix("//") else {
        return has_valid_escapes(rest);
    };

    let (authority, path) =
        after_slashes.find('/').map_or((after_slashes, ""), |at| after_slashes.split_at(at));
    let (user, host) = authority.rsplit_once('@').unwrap_or(("", authority));

    has_valid_escapes(path) && has_valid_escapes(user) && is_host(host)
}

fn is_host(host: &str) -> bool {
    let port = if host.starts_with('[') {
        match host.rsplit_once(']') {
            Some((_, port)) => port.strip_prefix(':').unwrap_or(port),
            None => return false,
        }
    } else {
        host.rsplit_once(':').map_or("", |(_, port)| port)
    };

    let forbidden = [' ', '#', '/', '?', '@', '\\', '^', '`', '{', '|', '}'];
    port.bytes().all(|byte| byte.is_ascii_digit()) && !host.contains(forbidden)
}

fn has_valid_escapes(text: &str) -> bool {
    let is_hex = |digits: &[u8]| digits.iter().all(u8::is_ascii_hexdigit);
    text.split('%').skip(1).all(|rest| rest.as_bytes().get(..2).is_some_and(is_hex))
}

/// Decodes percent escapes, or returns `None` if one is malformed.
pub fn unescape(text: &str) -> Option<Vec<u8>> {
    has_valid_escapes(text).then(|| percent_decode_str(text).collect())
}

/// Encodes everything but letters, digits and `-_.~`.
pub fn escape_component(bytes: &[u8]) -> String {
    percent_encode(bytes, COMPONENT).to_string()
}

/// Encodes a key or value of a query. Spaces become `+`.
pub fn escape_query(text: &str) -> String {
    escape_component(text.as_bytes()).replace("%20", "+")
}

/// Encodes a decoded path.
pub(crate) fn escape_path(path: &[u8]) -> String {
    percent_encode(path, PATH).to_string()
}

/// Sorts a query by key, keeping the order of equal keys, and encodes it again. Returns `None` if
/// it is malformed.
pub fn sort_query(query: &str) -> Option<String> {
    let mut pairs = query_pairs(query)?;
    pairs.sort_by(|a, b| a.0.cmp(&b.0));
    Some(encode_pairs(&pairs))
}

/// The part of a URL before its query, and the query. A fragment belongs to neither.
pub fn split_query(url: &str) -> (&str, &str) {
    let url = url.split_once('#').map_or(url, |(url, _)| url);
    url.split_once('?').unwrap_or((url, ""))
}

/// The decoded pairs of a query, in order. `None` if one has a `;`, a malformed escape or invalid
/// UTF-8.
pub fn query_pairs(query: &str) -> Option<Vec<(String, String)>> {
    let decode = |text: &str| {
        let bytes = unescape(&text.replace('+', " "))?;
        String::from_utf8(bytes).ok()
    };

    let pairs = query.split('&').filter(|pair| !pair.is_empty());
    pairs
        .map(|pair| {
            let (key, value) = pair.split_once('=').unwrap_or((pair, ""));
            if key.contains(';') || value.contains(';') {
                return None;
            }
            Some((decode(key)?, decode(value)?))
        })
        .collect()
}

/// Removes all pairs with this `key`, and returns the value of the first.
pub fn take_pair(pairs: &mut Vec<(String, String)>, key: &str) -> Option<String> {
    let first = pairs.iter().find(|(name, _)| name == key).map(|(_, value)| value.clone());
    pairs.retain(|(name, _)| name != key);
    first
}

/// Encodes pairs as a query, in order and without the leading `?`.
pub fn encode_pairs(pairs: &[(String, String)]) -> String {
    let encode =
        |(key, value): &(String, String)| format!("{}={}", escape_query(key), escape_query(value));
    pairs.iter().map(encode).collect::<Vec<_>>().join("&")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scheme_follows_the_rules_of_go() {
        for (text, expected) in [
            ("https://example.com/a", Some("https")),
            ("HTTP://example.com", Some("http")),
            ("c:/foo", Some("c")),
            ("C:\\foo", Some("c")),
            ("localhost:8080/a", Some("localhost")),
            ("boop.com:/x", Some("boop.com")),
            ("127.0.0.1:80/a", None),
            ("a/b:c", None),
            ("https://example.com:x/a", None),
            ("https://example.com/%zz", None),
            ("https://exa mple.com/", None),
            ("a:b\n", None),
            ("https://[::1]:80/a", Some("https")),
        ] {
            assert_eq!(scheme(text).as_deref(), expected, "{text:?}");
        }
    }

    #[test]
    fn queries_are_sorted_and_re_encoded() {
        for (query, expected) in [
            ("b=1&a=x/y", Some("a=x%2Fy&b=1")),
            ("a=2&a=1&", Some("a=2&a=1")),
            ("ref", Some("ref=")),
            ("a=b+c%20d~", Some("a=b+c+d~")),
            ("a=%z", None),
            ("a;b=1", None),
        ] {
            assert_eq!(sort_query(query).as_deref(), expected, "{query}");
        }
    }
}
