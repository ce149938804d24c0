//! URL schemes and escaping as the tools' URL library sees them (facts/modules 1.4).
//!
//! That library decides whether a module source "is a URL", and it accepts more than others do:
//! `c:/foo` has the scheme `c`. So its rules are followed here instead of using a web URL parser.

/// The lower-case scheme of `text`, if the tools treat it as a URL that has one.
pub(super) fn scheme(text: &str) -> Option<String> {
    if text.bytes().any(|byte| byte < b' ' || byte == 0x7f) {
        return None;
    }
    let (text, fragment) = text.split_once('#').unwrap_or((text, ""));
    let (scheme, rest) = text.split_once(':')?;
    let is_scheme = scheme.starts_with(|c: char| c.is_ascii_alphabetic())
        && scheme.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '+' | '-' | '.'));
    let rest = rest.split_once('?').map_or(rest, |(before, _)| before);
    (is_scheme && is_escaped_well(fragment) && is_well_formed(rest))
        .then(|| scheme.to_ascii_lowercase())
}

/// Whether the text after the scheme is opaque, or a path whose authority, if any, is valid.
fn is_well_formed(rest: &str) -> bool {
    if !rest.starts_with('/') {
        return true;
    }
    let Some(behind) = rest.strip_prefix("//") else {
        return is_escaped_well(rest);
    };
    let (authority, path) = behind.find('/').map_or((behind, ""), |at| behind.split_at(at));
    let (user, host) = authority.rsplit_once('@').unwrap_or(("", authority));
    is_escaped_well(path) && is_escaped_well(user) && is_host(host)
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

fn is_escaped_well(text: &str) -> bool {
    unescape(text).is_some()
}

/// Decodes percent escapes, or returns `None` if one is malformed.
pub fn unescape(text: &str) -> Option<Vec<u8>> {
    let mut bytes = text.bytes();
    let mut decoded = Vec::with_capacity(text.len());
    while let Some(byte) = bytes.next() {
        if byte != b'%' {
            decoded.push(byte);
            continue;
        }
        let mut digit = || char::from(bytes.next()?).to_digit(16);
        let value = digit()? * 16 + digit()?;
        decoded.push(u8::try_from(value).ok()?);
    }
    Some(decoded)
}

/// Encodes a decoded path.
pub(super) fn escape_path(path: &[u8]) -> String {
    escape(path, b"-_.~$&+,/:;=@")
}

/// Sorts a query by key, keeping the order of equal keys, and encodes it again. Returns `None` if
/// it is malformed.
pub fn sorted_query(query: &str) -> Option<String> {
    let mut pairs = query_pairs(query)?;
    pairs.sort_by(|a, b| a.0.cmp(&b.0));
    Some(encode_pairs(&pairs))
}

/// The part of a URL before its query, and the query. A fragment belongs to neither.
pub fn split_query(url: &str) -> (&str, &str) {
    let url = url.split_once('#').map_or(url, |(url, _)| url);
    url.split_once('?').unwrap_or((url, ""))
}

/// The decoded pairs of a query, in order.
pub fn query_pairs(query: &str) -> Option<Vec<(String, String)>> {
    let decode = |text: &str| {
        let bytes = unescape(&text.replace('+', " "))?;
        String::from_utf8(bytes).ok()
    };
    let pairs = query.split('&').filter(|pair| !pair.is_empty());
    pairs
        .map(|pair| {
            let (key, value) = pair.split_once('=').unwrap_or((pair, ""));
            (!key.contains(';') && !value.contains(';')).then_some(())?;
            Some((decode(key)?, decode(value)?))
        })
        .collect()
}

pub fn encode_pairs(pairs: &[(String, String)]) -> String {
    let encode = |text: &str| escape(text.as_bytes(), b"-_.~ ").replace(' ', "+");
    let pairs: Vec<String> =
        pairs.iter().map(|(key, value)| format!("{}={}", encode(key), encode(value))).collect();
    pairs.join("&")
}

fn escape(bytes: &[u8], kept: &[u8]) -> String {
    let mut text = String::with_capacity(bytes.len());
    for &byte in bytes {
        if byte.is_ascii_alphanumeric() || kept.contains(&byte) {
            text.push(char::from(byte));
        } else {
            text.push('%');
            text.extend(format!("{byte:02X}").chars());
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn schemes_are_those_of_the_tools() {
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
    fn queries_are_sorted_and_encoded_anew() {
        for (query, expected) in [
            ("b=1&a=x/y", Some("a=x%2Fy&b=1")),
            ("a=2&a=1&", Some("a=2&a=1")),
            ("ref", Some("ref=")),
            ("a=b+c%20d~", Some("a=b+c+d~")),
            ("a=%z", None),
            ("a;b=1", None),
        ] {
            assert_eq!(sorted_query(query).as_deref(), expected, "{query}");
        }
    }
}
