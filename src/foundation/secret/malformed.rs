//! Finds the secrets in an address that may be malformed (promise 5).
//!
//! After a typo such as `https//TOKEN@HOST`, no syntax marks the secret in a message, and parsers
//! quote it as a host, a directory or a name. So it is found once, in the whole address, and then
//! masked by its value.

use std::net::Ipv4Addr;

use crate::secret::path_token::{irregular_len, is_random};
use crate::secret::syntax::{
    AUTHORITY_ENDS, getter_length, is_definitely_host, is_host, is_name_char, scheme_length,
};

/// The length from which a part of a login that is not a word is masked on its own.
const MIN_PART_LEN: usize = 6;

/// The texts in `address` that may be secrets. In one that has an `@`, only the part before the last
/// `@` is secret, and the host tells it from an ordinary word.
pub(super) fn find_secrets(address: &str) -> Vec<&str> {
    let address = address.trim();
    if address.starts_with(['.', '/', '\\', '~']) || address.starts_with("file:") {
        return Vec::new();
    }

    let mut secrets = misplaced_values(address);
    match valid_login(address) {
        // A parser that refuses the rest of the address may cut it at the `@`.
        Some(login) => {
            let tokens = login.splitn(2, ':').filter(|name| is_random(name));
            secrets.extend(tokens.flat_map(|token| secret_parts(token, address)));
        }
        None => secrets.extend(misplaced_login(address)),
    }
    secrets
}

/// The login of an address whose host is beyond doubt. It is empty if there is none.
fn valid_login(address: &str) -> Option<&str> {
    let url = &address[getter_length(address)..];
    let (scheme, rest) = url.split_at(scheme_length(url));
    if scheme.is_empty() && rest.starts_with("git@") {
        return Some("");
    }

    let authority = rest.split(AUTHORITY_ENDS).next()?;
    let (login, host) = authority.rsplit_once('@').unwrap_or(("", authority));
    let is_in_place = login.is_empty() || scheme.ends_with("://");
    (is_in_place && is_definitely_host(host)).then_some(login)
}

/// The secrets before the last `@HOST` of an address that has no valid place for a login.
fn misplaced_login(address: &str) -> Vec<&str> {
    // The `@` in a git ref such as `ana@example.com/fix` does not end a login.
    let address = address.split("ref=").next().unwrap_or_default();
    let Some((login, rest)) = address.rsplit_once('@') else {
        // The `@` itself may be mistyped. A colon that starts no port then shows the password.
        let url = &address[getter_length(address)..];
        let (authority, _) =
            url[scheme_length(url)..].split_once(AUTHORITY_ENDS).unwrap_or_default();
        let password = parts(authority).skip(1).take(3);
        return password.filter(|part| !is_host(authority) && is_random(part)).collect();
    };
    if is_versions(rest) {
        return Vec::new();
    }

    let (host, path) = rest.split_at(rest.find(|c| !is_name_char(c)).unwrap_or(rest.len()));
    let is_like_url = login.contains([':', '/']) || !path.is_empty();
    let is_login = is_definitely_host(host) && is_like_url;
    let may_be_token = host.starts_with(char::is_alphabetic) && is_random(login);
    if !is_login && !may_be_token {
        return Vec::new();
    }

    let mut secrets: Vec<_> = secret_parts(login, address).collect();

    // A password may be a word. Messages quote it with all that precedes it, or from a slash on.
    let with_host = &address[..address.len() - path.len()];
    let last_segment = &with_host[login.rfind('/').map_or(0, |at| at + 1)..];
    if is_login && !last_segment.starts_with("git@") && !last_segment.starts_with('@') {
        secrets.extend([with_host, last_segment]);
    }
    secrets
}

/// Whether the text after an `@` is the second half of `ADDRESS@VERSIONS`, and not a host.
fn is_versions(text: &str) -> bool {
    let is_version =
        text.strip_prefix('v').unwrap_or(text).starts_with(|c: char| c.is_ascii_digit());
    let is_one_word = text.chars().all(|c| c.is_ascii_alphabetic());
    (is_version || is_one_word)
        && !text.contains(['/', ':'])
        && text != "localhost"
        && text.parse::<Ipv4Addr>().is_err()
}

/// The random values that follow a mistyped `?`, `&` or `=`, as in `a.zip:token=VALUE`.
fn misplaced_values(address: &str) -> Vec<&str> {
    let mut pairs = address.split(['?', '&']);
    let path = pairs.next().and_then(|start| start.split_once('/')).map_or("", |(_, path)| path);

    let mut values: Vec<_> = path.split('=').skip(1).collect();
    for pair in pairs {
        match pair.split_once('=') {
            Some((_, value)) => values.extend(value.split('=').skip(1)),
            None => values.extend(parts(pair)),
        }
    }

    let values = values.into_iter().filter_map(|value| parts(value).next());
    values.filter(|value| is_random(value)).collect()
}

/// The parts of `login` that are not words. One that the address repeats is an owner's name.
fn secret_parts<'a>(login: &'a str, address: &'a str) -> impl Iterator<Item = &'a str> {
    let location = address.rsplit('@').next().unwrap_or_default();
    parts(login).filter(move |part| irregular_len(part) >= MIN_PART_LEN && !location.contains(part))
}

/// The parts into which a parser may cut the text.
fn parts(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c| c == '%' || !is_name_char(c))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_are_found_after_a_typo() {
        for (address, secret) in [
            ("git::https//ci:Zq81LmPa@h.test/a.git", "Zq81LmPa"),
            ("git::https//ci:sesame@h.test/a.git", "ci:sesame@h.test"),
            ("git::/ci:sesame@localhost:1/a.git", "ci:sesame@localhost"),
            ("sesame@h.test/acme/vpc/aws", "sesame@h.test"),
            ("https://Zq81LmPa#k3J9sLq0@h.test/a.zip", "Zq81LmPa"),
            ("https://Zq81LmPa k3J9sLq0@h.test/a.zip", "k3J9sLq0"),
            ("github.com/a/b?ref=v1/token=Zq81LmPak3J9sLq0", "Zq81LmPak3J9sLq0"),
            ("s3:///ci:Zq81LmPak3J9sLq0@bucket/a", "Zq81LmPak3J9sLq0"),
            ("oci://ci:Zq81LmPak3J9sLq0 h.test/a", "Zq81LmPak3J9sLq0"),
            ("https://h.test/a.zip:token=Zq81LmPak3J9sLq0", "Zq81LmPak3J9sLq0"),
        ] {
            assert!(find_secrets(address).contains(&secret), "{address}");
        }
    }

    #[test]
    fn ordinary_addresses_and_paths_have_no_secrets() {
        for address in [
            "acme/route53resolver@1.0.0",
            "acme/route53resolver/aws@v1.0.0",
            "acme/route53resolver/aws@1.0.0-beta.final",
            "acme/route53resolver/aws@latest",
            "Azure/avm-res-machinelearningservices-workspace/azurerm@v1",
            "tfr:///acme/route53resolver/aws?version=1.0.0",
            "git::https://gitlab/route53resolver/vpc.git@v1.0.0",
            "git::corp:acme/route53resolver.git",
            "s3://mirror-123456789012/route53resolver",
            "github.com/acme/route53resolver@release/1.0",
            "git@github.com:acme/route53resolver.git?ref=ana@example.com/fix",
            "git::https://gitlab/acme/vpc.git?ref=ana@example.com/fix",
            "git::https://e1234567@dev.azure.com/acme/vpc",
            "git::https://a1b2c3d4e5f6g7@dev.azure.com/a1b2c3d4e5f6g7/vpc",
            "git::https://h.test/a.git?ref=0a1b2c3d4e5f60718293a4b5c6d7e8f9",
            "https://example.com/ana@example.com/a.zip",
            "/home/ana@example.com/mirror",
            "workspace@tmp/mirror",
            "email=ana@example.com",
            "sha256:0a1b2c3d4e5f60718293a4b5c6d7e8f9",
        ] {
            assert_eq!(find_secrets(address), [""; 0], "{address}");
        }
    }
}
