//! Masks secrets in URLs: passwords, tokens, keys, signed queries.
//!
//! This code does not parse URLs. A password with an unencoded `/`, `#` or `?` makes a URL invalid
//! or changes its host, and such URLs are exactly those that appear in errors. If a character could
//! belong to the password or to the path, it is treated as part of the password.

use url::form_urlencoded;

use crate::macros::display_field;
use crate::secret::known::{object_secret_ranges, redact_address_secrets, redact_known_secrets};
use crate::secret::syntax::{
    AUTHORITY_ENDS, getter_length, is_definitely_host, is_host, is_name_char, name_length,
    scheme_length,
};
use crate::secret::value::redact_ranges;

/// Query keys whose values are not secret. Module locks have these values, so adding a key here
/// makes existing lock entries with that key out of date.
const PUBLIC_QUERY_KEYS: [&str; 14] = [
    "ref",
    "depth",
    "rev",
    "archive",
    "checksum",
    "filename",
    "version",
    "region",
    "tag",
    "digest",
    "terraform-get",
    "path",
    "sha",
    "at",
];

/// Query keys that the getters take credentials from.
const CREDENTIAL_QUERY_KEYS: [&str; 4] =
    ["sshkey", "aws_access_key_id", "aws_access_key_secret", "aws_access_token"];

/// Limits on the length of `USER:PASSWORD`, and on the quotation marks in a password. They keep the
/// run time linear for hostile text.
const MAX_USERINFO_LEN: usize = 1000;
const MAX_QUOTES: usize = 8;

/// The characters that start a part of a query, or a fragment.
const PAIR_STARTS: [char; 3] = ['?', '&', '#'];

/// From this length on, a list of numbers counts as quoted bytes. Libraries print an invalid line
/// of a PEM file as such a list. If the file lost its line breaks, the line is a whole private key.
const MIN_BYTE_LIST_LEN: usize = 100;

/// Text with masks in place of secrets. It can be printed but not compared, because different texts
/// may look the same.
#[derive(Debug, Clone)]
pub struct Redacted(pub(crate) String);

display_field!(Redacted, 0);

impl From<Redacted> for String {
    fn from(text: Redacted) -> Self {
        text.0
    }
}

/// Masks the secrets of all URLs in a text, e.g. the output of another program, known secrets, and
/// quoted bytes.
pub fn redact(text: &str) -> String {
    let text = redact_urls(&redact_address_secrets(&redact_known_secrets(text)));

    let mut parts = text.split('[');
    let start = parts.next().unwrap_or_default().to_owned();
    parts.fold(start, |redacted, part| {
        let after = part.trim_start_matches(|c: char| c.is_ascii_digit() || ", ".contains(c));
        let is_bytes = part.len() - after.len() >= MIN_BYTE_LIST_LEN;
        if is_bytes { redacted + "[***" + after } else { redacted + "[" + part }
    })
}

/// Whether the whole text is the package URL of a commit, `pkg:git/PATH@COMMIT#DIR`, which only
/// looks like `USER:PASSWORD@HOST`.
fn is_commit_purl(text: &str) -> bool {
    let rest = text.strip_prefix("pkg:git/").or_else(|| text.strip_prefix("pkg:github/"));
    let Some((path, rest)) = rest.and_then(|rest| rest.split_once('@')) else { return false };
    let (commit, dir) = rest.split_once('#').unwrap_or((rest, ""));

    commit.len() >= 40
        && commit.bytes().all(|byte| byte.is_ascii_hexdigit())
        && path.chars().chain(dir.chars()).all(|c| is_name_char(c) || "/~".contains(c))
}

fn redact_urls(text: &str) -> String {
    if is_commit_purl(text) {
        return text.to_owned();
    }

    let mut redacted = String::with_capacity(text.len());
    let mut rest = text;
    while let Some((start, end)) = next_url(rest) {
        redacted.push_str(&rest[..start]);
        redacted.push_str(&redact_url(&rest[start..end]).0);
        rest = &rest[end..];
    }

    redacted + rest
}

/// Masks the secrets of a single URL, even if it is invalid.
pub fn redact_url(url: &str) -> Redacted {
    Redacted(remove_secrets(url, "***@", &[]))
}

/// Whether [`redact_url`] would change the URL.
pub fn may_have_secrets(url: &str) -> bool {
    redact_url(url).0 != url
}

/// Whether [`redact`] leaves `word` unchanged between two of `quote`, whatever words follow it.
pub(crate) fn is_unmasked_in_quotes(word: &str, quote: char) -> bool {
    let quoted = format!("{quote}{word}{quote}");

    // A URL in the word must end at the closing quote. Otherwise, masking the URL could remove the
    // quote. `url_length` finds only a single quote before the backtick that ends a command.
    let ends_at_quote = next_url(&quoted).is_none_or(|(start, _)| {
        !word.contains(['\'', '"', '`']) && quote_before(&quoted[..start]) == Some('\'')
    });
    ends_at_quote && redact(&quoted) == quoted
}

/// The URL without its login and its known credentials. Other values that may be secrets are
/// masked.
pub fn without_credentials(url: &str) -> String {
    remove_secrets(url, "", &CREDENTIAL_QUERY_KEYS)
}

/// Replaces the login with `login_mask`, leaves out the `dropped_keys`, and masks other values.
fn remove_secrets(url: &str, login_mask: &str, dropped_keys: &[&str]) -> String {
    let (getter, url) = url.split_at(getter_length(url));
    let (scheme, rest) = url.split_at(scheme_length(url));
    let has_userinfo = !scheme.is_empty() || is_bare_userinfo(url);
    let end = if has_userinfo { userinfo_end(rest) } else { None };
    let Some(end) = end else {
        return format!("{getter}{scheme}{}", redact_query(rest, dropped_keys));
    };

    let (userinfo, rest) = rest.split_at(end);
    let rest = redact_query(rest.strip_prefix('@').unwrap_or_default(), dropped_keys);
    if is_ssh_user(scheme, userinfo) {
        format!("{getter}{scheme}{userinfo}@{rest}")
    } else {
        format!("{getter}{scheme}{login_mask}{rest}")
    }
}

/// Finds the start and the end of the next URL. A query without a URL counts too, and so does the
/// rest of a query after a space.
fn next_url(text: &str) -> Option<(usize, usize)> {
    let (start, mark) = text.match_indices([':', '?', '&', ';', '#']).find_map(|(at, mark)| {
        let start = if mark == ":" { name_start(&text[..at]) } else { at };
        let begins =
            if mark == ":" { begins_url(text, start, at) } else { is_pair(&text[at + 1..]) };
        begins.then_some((start, at))
    })?;

    let end = mark + url_length(&text[mark..], quote_before(&text[..start]));
    Some((start, end))
}

/// Whether the text starts with `NAME=`.
fn is_pair(text: &str) -> bool {
    let name = name_length(text);
    name > 0 && text[name..].starts_with('=')
}

/// The start of the name at the end of `text`.
fn name_start(text: &str) -> usize {
    text.trim_end_matches(is_name_char).len()
}

fn begins_url(text: &str, start: usize, colon: usize) -> bool {
    let before = text[..start].chars().next_back();
    let begins_word = before.is_none_or(|c| !matches!(c, '/' | '@' | '\\') && !c.is_alphanumeric())
        || ["//", "./"].iter().any(|prefix| text[..start].ends_with(prefix));

    start < colon
        && (scheme_length(&text[start..]) > 0 || (begins_word && is_bare_userinfo(&text[start..])))
}

/// Whether the text starts with `USER:PASSWORD@`, without a scheme. `git@HOST:PATH` does not count.
fn is_bare_userinfo(text: &str) -> bool {
    let Some(password) = text[name_length(text)..].strip_prefix(':') else {
        return false;
    };

    let mut userinfo = password.char_indices().take(MAX_USERINFO_LEN);
    let end = userinfo.find(|&(_, c)| c == '@' || is_url_terminator(c));
    end.is_some_and(|(at, c)| at > 0 && c == '@')
        && !password.starts_with([':', '/', '\\'])
        && !is_port(password)
        && scheme_length(password) == 0
}

/// Whether the text after a colon starts with a port, followed by a path or nothing.
fn is_port(text: &str) -> bool {
    let rest = text.trim_start_matches(|c: char| c.is_ascii_digit());
    rest.len() < text.len() && (rest.is_empty() || rest.starts_with(AUTHORITY_ENDS))
}

/// The quotation mark that opens the word at the end of `text`.
fn quote_before(text: &str) -> Option<char> {
    let mut word = text.chars().rev().take_while(|c| !c.is_whitespace());
    word.find(|c| "`'\"".contains(*c))
}

/// The length of the URL at the start of `text`: up to the closing quotation mark, or else to the
/// end of the word.
fn url_length(text: &str, quote: Option<char>) -> usize {
    let closing = quote.and_then(|quote| {
        let marks = text.match_indices(quote).map(|(at, _)| at);
        let mut marks = marks.take(MAX_QUOTES);
        // A quotation mark inside a password is followed by the rest of the password.
        marks.find(|at| {
            let mut after = text[at + 1..].chars().peekable();

            // The last word of a command stands before the closing backtick.
            if quote == '\'' {
                after.next_if_eq(&'`');
            }
            after.next().is_none_or(|c| c.is_whitespace() || ",;:.)]}".contains(c))
        })
    });

    closing.or_else(|| text.find(is_url_terminator)).unwrap_or(text.len())
}

/// Whether the character ends a URL that is not in quotation marks.
fn is_url_terminator(c: char) -> bool {
    c.is_whitespace() || c.is_control() || "`\"<>".contains(c)
}

/// The position of the `@` after user name and password, or the end of a login that was cut off.
fn userinfo_end(rest: &str) -> Option<usize> {
    let authority = &rest[..rest.find(AUTHORITY_ENDS).unwrap_or(rest.len())];
    let inner = authority.rfind('@');
    let host = inner.map_or(authority, |at| &authority[at + 1..]);
    if !is_host(host) {
        return rest.rfind('@').or(Some(rest.len()));
    }

    // The `@` in a git ref such as `ana@example.com/fix` does not mark the end of credentials.
    let ref_start = rest.find("?ref=").or_else(|| rest.find("&ref="));
    let last = rest[..ref_start.unwrap_or(rest.len())].rfind('@');

    // If a token contains `/`, its first part looks like a host. Treat it as credentials if `@` and
    // a real host follow.
    let may_be_token = inner.is_some() || !(host.is_empty() || is_definitely_host(host));
    last.filter(|at| may_be_token && is_definitely_host_and_path(&rest[at + 1..])).or(inner)
}

fn is_definitely_host_and_path(text: &str) -> bool {
    let host = text.split_once('/').map(|(host, _)| host);
    host.is_some_and(is_definitely_host)
}

/// Whether the login is an SSH user without a password, as in `ssh://git@HOST`.
fn is_ssh_user(scheme: &str, userinfo: &str) -> bool {
    scheme.ends_with("ssh://") && name_start(userinfo) == 0
}

/// Masks the secrets in the path, and the values in queries and fragments. Leaves out the
/// `dropped_keys`.
fn redact_query(address: &str, dropped_keys: &[&str]) -> String {
    let (path, mut rest) = address.split_at(address.find(PAIR_STARTS).unwrap_or(address.len()));
    let path = redact_ranges(path, object_secret_ranges(path));
    let mut redacted = match path.split_once(';') {
        Some((path, pair)) if is_pair(pair) => {
            format!("{path};{}", redact_pair(pair, &PUBLIC_QUERY_KEYS))
        }
        Some(_) | None => path,
    };

    let mut separator = if address.starts_with('&') { '&' } else { '?' };
    // A fragment or a value can contain another query, whose keys mean nothing here.
    let mut is_nested = false;
    let mut is_in_query = address.starts_with('&');
    while let Some(start) = rest.chars().next() {
        let after = &rest[1..];
        let (pair, next) = after.split_at(after.find(PAIR_STARTS).unwrap_or(after.len()));
        rest = next;

        is_nested |= start == '#' || (start == '?' && is_in_query);
        is_in_query |= !pair.is_empty();

        let is_dropped = pair.split_once('=').is_some_and(|(key, _)| dropped_keys.contains(&key));
        if !pair.is_empty() && !is_dropped {
            redacted.push(if start == '#' { '#' } else { separator });
            separator = '&';
            redacted.push_str(&redact_pair(pair, if is_nested { &[] } else { &PUBLIC_QUERY_KEYS }));
        }
    }

    redacted
}

fn redact_pair(pair: &str, public_keys: &[&str]) -> String {
    match pair.split_once('=') {
        Some((key, _)) if public_keys.contains(&key) && is_git_ref(pair) => pair.to_owned(),
        Some((key, value)) if public_keys.contains(&key) => {
            // The value may hold an encoded login or another query.
            let upper = value.to_ascii_uppercase();
            let may_contain_secret = (upper.contains("%40") && upper.contains("%2"))
                || ["%3F", "%3D", "="].iter().any(|mark| upper.contains(mark));
            let value = if may_contain_secret { "***" } else { &redact_urls(value) };
            format!("{key}={value}")
        }
        // A secret without a name can contain `=`, and programs that rewrite a query add one.
        Some((key, value))
            if !looks_like_key(key)
                || value.is_empty()
                || ["=", "%3D"].iter().any(|mark| value.starts_with(mark)) =>
        {
            "***".to_owned()
        }
        Some((key, _)) => format!("{key}=***"),
        None if public_keys.contains(&pair) => pair.to_owned(),
        None => "***".to_owned(),
    }
}

/// Whether the pair is `ref=NAME` and nothing more. No ref has `:`, `?` or a space
/// (git-check-ref-format(1)), so such a value may be a URL, or a query with a mistyped separator.
fn is_git_ref(pair: &str) -> bool {
    form_urlencoded::parse(pair.as_bytes()).all(|(key, name)| {
        let has_another_pair = name.split([';', '&', '#']).skip(1).any(is_pair);
        let is_invalid = name.contains([':', '?']) || name.contains(char::is_whitespace);

        key == "ref" && !has_another_pair && !is_invalid
    })
}

/// Whether the text looks like the name of a value, and not like a part of a token.
fn looks_like_key(text: &str) -> bool {
    let is_words = text.chars().all(|c| c.is_ascii_alphabetic() || "-_.".contains(c));
    text.len() <= if is_words { 32 } else { 8 }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commit_package_urls_are_not_masked() {
        let purl = format!("pkg:github/a/b@{}#c/d", "0a".repeat(20));
        assert_eq!(redact(&purl), purl);

        for text in ["pkg:git/secret@example.com".to_owned(), format!("{purl}?token=secret")] {
            assert!(!redact(&text).contains("secret"), "{text}");
        }
    }

    #[test]
    fn key_without_line_breaks_is_masked_in_the_error_about_it() {
        use rustls_pki_types::CertificateDer;
        use rustls_pki_types::pem::PemObject as _;

        for key in ["-----BEGIN KEY----- X\n", "-----BEGIN KEY-----X-----END KEY-----\n"] {
            let key = key.replace('X', &"A".repeat(64));
            let error = CertificateDer::from_pem_slice(key.as_bytes()).unwrap_err().to_string();
            assert!(redact(&error).ends_with(": [***]"), "{error}");
        }
    }

    #[test]
    fn secrets_of_urls_are_masked() {
        for (url, expected) in [
            ("https://h/a.zip?archive=zip&token=x", "https://h/a.zip?archive=zip&token=***"),
            ("https://u:p@h/a.zip?X=abc#frag", "https://***@h/a.zip?X=***#***"),
            ("https://h/a.zip?hunter2", "https://h/a.zip?***"),
            ("https://h/a.zip?hunter2=", "https://h/a.zip?***"),
            ("https://h/a.zip?hunter2==", "https://h/a.zip?***"),
            ("https://h/a?checksum=file:https%3A%2F%2Fh%3Fsig%3Dx", "https://h/a?checksum=***"),
            ("https://h/a?archive=zip;sig=x", "https://h/a?archive=***"),
            ("https://h/a?ref=v1;sig=x", "https://h/a?ref=***"),
            ("https://h/a?ref=v1%3Fsshkey%3Dx", "https://h/a?ref=***"),
            ("https://to/ken@h.com/a?ref=a@1", "https://***@h.com/a?ref=a@1"),
            ("https://h/a;jsessionid=x", "https://h/a;jsessionid=***"),
            ("example.com/a?ref=v1&sshkey=x", "example.com/a?ref=v1&sshkey=***"),
            ("https://h/a?aHVudGVy1Mg=.x&ab=%3D.x", "https://h/a?***&***"),
            ("sub#token=x", "sub#token=***"),
            ("//u:p@h/a", "//***@h/a"),
            ("https://token@h/a//b", "https://***@h/a//b"),
            ("git::ssh://git@h/a.git?ref=v1&sshkey=A", "git::ssh://git@h/a.git?ref=v1&sshkey=***"),
            ("git::ssh://git:pw@h/a.git", "git::ssh://***@h/a.git"),
            ("git::git::https://u:pw@h/a.git", "git::git::https://***@h/a.git"),
            ("https:u:pw@h/a", "https:***@h/a"),
            ("https:\\\\u:pw@h/a", "https:\\\\***@h/a"),
            (
                "https://h.com/a?checksum=file:https://u:pw@h/sums",
                "https://h.com/a?checksum=file:https://***@h/sums",
            ),
            ("https://h/a?checksum=file%3Ahttps%3A%2F%2Fu%3Apw%40h", "https://h/a?checksum=***"),
        ] {
            assert_eq!(redact_url(url).0, expected);
            assert_eq!(redact(url), expected);
            assert_eq!(redact(expected), expected, "twice");
        }
    }

    #[test]
    fn passwords_with_unencoded_characters_are_masked() {
        for userinfo in [
            "ci:pa/hunter2",
            "ci:hunter2#x",
            "ci:hunter2?x",
            "ci:a@b/hunter2",
            "ci:1234/hunter2",
            "hunter2/hunter2",
            "ci:a\\hunter2",
            "john.doe:1234\\hunter2",
            "ci:hunter2 hunter2",
            "ci:a`hunter2",
            "ci:a'hunter2",
            "ci:a://hunter2",
            "ci:/hunter2",
            "ci:??hunter2",
        ] {
            for quote in ['`', '\''] {
                let text =
                    format!("cannot get {quote}git::https://{userinfo}@example.com/x{quote}: 404");
                let expected =
                    format!("cannot get {quote}git::https://***@example.com/x{quote}: 404");
                assert_eq!(redact(&text), expected, "{userinfo}");
            }
        }
    }

    #[test]
    fn logins_that_are_cut_off_or_lack_their_scheme_are_masked() {
        for (text, expected) in [
            ("write `./ssh://h/a?sshkey=a\nb`", "write `./ssh://h/a?sshkey=***`"),
            ("no tag `main?sshkey=a b`", "no tag `main?sshkey=***`"),
            ("https://ci:hunter2", "https://***@"),
            ("source ci:hunter2@example.com/x", "source ***@example.com/x"),
            ("git::ci:hunter2@example.com/x", "git::***@example.com/x"),
        ] {
            assert_eq!(redact(text), expected);
        }
    }

    #[test]
    fn texts_without_secrets_stay_as_they_are() {
        for text in [
            "https://localhost:8443/a@b.zip",
            "git::https://git:3000/x.git?ref=net@v1.2",
            "https://example.com/bob@example.com/x",
            "example.com:8443/acme/net@1.0.0",
            "git@github.com:org/repo?ref=net@v1",
            "git::ssh://git@h.com/a.git?ref=%40acme%2Fvpc%401.0.0",
            "git::ssh://git@h.com/a.git?depth=1&ref=ana@example.com/fix",
            "git::https://h.com/a.git?ref=env=prod",
            "registry.example.com/x:1.0@sha256:12",
            "file:///home/a@example.com/x",
            "error: at main.tf:12, `a@b`",
            "C:\\Users\\a@b",
            "https://[::1]:80/a",
            "h1:abc= for a@b",
            "https:",
            ":",
            "",
        ] {
            assert_eq!(redact(text), text);
        }
    }

    #[test]
    fn query_continues_after_a_space_or_a_quotation_mark() {
        for value in ["a; name=b", "\"a\"", "<a>"] {
            let redacted = redact(&format!("LFS: https://h/a?type={value}&sig=hunter2 failed"));
            assert!(redacted.ends_with("&sig=*** failed"), "{redacted}");
        }
    }

    #[test]
    fn nested_queries_are_masked() {
        for url in ["https://h/a?next=https://x/?ref=hunter2", "https://h/a#b?ref=hunter2"] {
            assert!(!redact_url(url).0.contains("hunter2"), "{url}");
        }
    }
}
