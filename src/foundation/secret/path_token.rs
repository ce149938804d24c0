//! Segments in the path of a URL that may be secrets, which messages would otherwise print
//! (promise 5): the token in a configured URL, or the signature in that of a download.
//!
//! Such a segment may also be the name of a team, which directories and addresses share. So it is
//! masked only in URLs and in text from a server.

use std::ops::Range;

use url::Url;

use crate::secret::value::{Secret, redact_ranges};

/// The length from which a text that is not a word may be a token.
const MIN_TOKEN_LEN: usize = 12;

/// How far before a token its URL can start. This keeps the run time linear for hostile text.
const MAX_PREFIX_CHARS: usize = 2000;

/// A possible token, with the URL that has it.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct PathToken {
    pub(super) text: String,
    host: String,
    /// The whole path, without a final slash.
    path: String,
}

impl PathToken {
    pub(super) fn all_in(url: &Url) -> impl Iterator<Item = Self> {
        find_tokens(url.path()).map(|text| Self {
            text: text.to_owned(),
            host: url.host_str().unwrap_or_default().to_owned(),
            path: url.path().trim_end_matches('/').to_owned(),
        })
    }

    /// Whether the token looks random, unlike a name such as `k8s-platform`.
    pub(super) fn is_random(&self) -> bool {
        is_random(&self.text)
    }

    /// The byte ranges of `text` that have this token as a part of its URL.
    pub(super) fn find_ranges(&self, text: &str) -> Vec<Range<usize>> {
        let starts = text.match_indices(&self.text).map(|(start, _)| start);
        starts
            .filter(|start| self.is_in_url(last_word(&text[..*start]), &text[*start..]))
            .map(|start| start..start + self.text.len())
            .collect()
    }

    /// Whether an occurrence of the token is part of a URL in which it must be masked. `before` is
    /// the word up to the token, and `rest` starts with the token.
    fn is_in_url(&self, before: &str, rest: &str) -> bool {
        let (authority, parent) = match before.rsplit_once("://") {
            Some((_, url)) => url.split_at(url.find('/').unwrap_or(url.len())),
            None => ("", before),
        };

        // A server may put its token into any download URL.
        if self.is_random() && (!authority.is_empty() || before.starts_with(&self.host)) {
            return true;
        }

        let Some(own_rest) = self.path.strip_prefix(parent) else { return false };
        if !own_rest.starts_with(&self.text) {
            return false;
        }

        // Redirects and error pages repeat the path with another host, or with none. The token
        // alone on another host is more likely the owner of a repository.
        let is_only_segment = parent == "/" && own_rest == self.text;
        let is_repeated = rest.starts_with(own_rest) && (authority.is_empty() || !is_only_segment);
        is_repeated || authority.to_lowercase().contains(&self.host)
    }
}

fn last_word(text: &str) -> &str {
    let characters = text.char_indices().rev().take(MAX_PREFIX_CHARS);
    let word = characters.take_while(|(_, c)| !c.is_whitespace() && !"`'\"<>(".contains(*c));
    word.last().map_or("", |(start, _)| &text[start..])
}

/// The path segments that may be tokens: segments after `/v1/providers/` or `/v1/modules/`, and
/// long segments that do not look like names.
fn find_tokens(path: &str) -> impl Iterator<Item = &str> {
    let ends = ["/v1/providers/", "/v1/modules/"];
    let (start, rest) = ends.iter().find_map(|end| path.split_once(end)).unwrap_or((path, ""));

    let looks_random = |segment: &&str| {
        segment.len() >= MIN_TOKEN_LEN && !segment.split(['-', '_', '.']).all(is_word)
    };
    let appended = rest.split('/').filter(|segment| !Secret::new(*segment).is_short());
    start.split('/').filter(looks_random).chain(appended)
}

/// Masks the signatures in the paths of all web addresses in `text`.
pub fn redact_signatures(text: &str) -> String {
    redact_ranges(text, signature_ranges(text))
}

/// The byte ranges that [`redact_signatures`] masks.
pub(super) fn signature_ranges(text: &str) -> Vec<Range<usize>> {
    let mut ranges = Vec::new();
    let mut offset = 0;
    for word in text.split_inclusive(|c: char| c.is_whitespace() || "?#`'\"<>".contains(c)) {
        let url = word.split_once("https://").or_else(|| word.split_once("http://"));
        if let Some((_, path)) = url.and_then(|(_, url)| url.split_once('/')) {
            let start = offset + word.len() - path.len();
            let path = path.trim_end_matches(|c: char| !c.is_ascii_alphanumeric() && c != '=');
            ranges
                .extend(random_segments(path).map(|range| start + range.start..start + range.end));
        }
        offset += word.len();
    }
    ranges
}

/// The segments of a path that may be a signature, or a part of one.
pub(super) fn signature_segments(path: &str) -> impl Iterator<Item = &str> {
    random_segments(path).map(|range| &path[range])
}

/// The byte ranges of the segments that look random. Neighbours count together, because a signature
/// in base64 can have slashes. The digest of an OCI blob is no secret.
fn random_segments(path: &str) -> impl Iterator<Item = Range<usize>> {
    let mut runs: Vec<Range<usize>> = Vec::new();
    let mut start = 0;
    for segment in path.split('/') {
        let end = start + segment.len();
        if irregular_len(segment) > 0 && segment != "***" && !segment.starts_with("sha256:") {
            match runs.last_mut() {
                Some(run) if run.end + 1 == start => run.end = end,
                Some(_) | None => runs.push(start..end),
            }
        }
        start = end + 1;
    }

    runs.into_iter().filter(|run| is_random(&path[run.clone()]))
}

/// Whether the text looks like a token, unlike a name such as `k8s-platform`.
pub(super) fn is_random(text: &str) -> bool {
    irregular_len(text) >= MIN_TOKEN_LEN
}

/// The total length of the parts of `text` that are not words.
pub(super) fn irregular_len(text: &str) -> usize {
    let parts = text.split(['-', '_', '.', '/', ':', '=']);
    parts.filter(|part| !is_word(part) && *part != "SHA256SUMS").map(str::len).sum()
}

/// Whether the text reads like `terraform`, `MyCompany`, `PROD` or `team12`.
fn is_word(text: &str) -> bool {
    let letters = text.trim_end_matches(|c: char| c.is_ascii_digit());
    let capitals = letters.bytes().filter(u8::is_ascii_uppercase).count();

    letters.bytes().all(|byte| byte.is_ascii_alphabetic())
        && letters.len() < 20
        && text.len() - letters.len() <= 4
        && (capitals <= 1 + letters.len() / 5 || capitals == letters.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tokens_in_a_path_are_distinguished_from_names() {
        for (path, token) in [
            ("/repository/tf/v1/providers/aW52ZW50ZWQtdG9rZW4/", Some("aW52ZW50ZWQtdG9rZW4")),
            ("/v1/modules/open-sesame/", Some("open-sesame")),
            ("/t/0f8fad5b-d9cb-469f-a165/providers/", Some("0f8fad5b-d9cb-469f-a165")),
            ("/YWRtaWbYWRtaWbxMjM/v1/modules/", Some("YWRtaWbYWRtaWbxMjM")),
            ("/artifactory/api/terraform/MyCompany-PROD-team12/v1/providers/", None),
            ("/api/v4/packages/terraform/modules/v1/", None),
        ] {
            assert!(find_tokens(path).eq(token), "{path}");
        }
    }

    #[test]
    fn signatures_are_distinguished_from_names() {
        for (path, expected) in [
            ("signed/Zq81LmPak3J9sLq0.3xW9zQ/modules/b.zip", "signed/***/modules/b.zip"),
            ("files/Zq81Lm/Pa+k3J/9sLq0=", "files/***"),
            ("0f8fad5b-d9cb-469f-a165-70867728950e/a.zip?b", "***/a.zip?b"),
            ("acme/k8s/terraform-provider-k8s_1.0.0_SHA256SUMS.sig", ""),
            ("v2/acme/net/blobs/sha256:0a1b2c3d4e5f60718293a4b5c6d7e8f9", ""),
        ] {
            let expected = if expected.is_empty() { path } else { expected };
            assert_eq!(
                redact_signatures(&format!("404 from `https://h.test/{path}`")),
                format!("404 from `https://h.test/{expected}`")
            );
        }
    }

    fn is_masked(url: &str, text: &str) -> bool {
        let token = PathToken::all_in(&url.parse().unwrap()).next().unwrap();
        !token.find_ranges(text).is_empty()
    }

    #[test]
    fn possible_name_is_masked_only_in_its_url() {
        for (text, expected) in [
            ("404 from `https://m.test/k8s-platform/providers/a/index.json`", true),
            ("https://***@M.test:443/k8s-platform/files/a.zip", true),
            ("https://cdn.test/k8s-platform/providers/a.zip", true),
            ("cannot GET /k8s-platform/providers/a", true),
            ("k8s-platform", false),
            ("envs/k8s-platform/providers/main.tf", false),
            ("/k8s-platform/main.tf", false),
            ("m.test/k8s-platform/net", false),
            ("git::https://git.test/k8s-platform/net.git", false),
        ] {
            assert_eq!(
                is_masked("https://m.test/k8s-platform/providers/", text),
                expected,
                "{text}"
            );
        }
    }

    #[test]
    fn random_segment_is_masked_in_every_url_but_not_in_a_directory() {
        let id = "0f8fad5b-d9cb-469f-a165-70867728950e";
        let url = format!("https://m.test/t/{id}/");

        assert!(is_masked(&url, &format!("https://cdn.test/files/{id}/a.zip")));
        assert!(!is_masked(&url, &format!("subscriptions/{id}")));
    }
}
