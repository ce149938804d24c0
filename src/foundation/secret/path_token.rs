//! Segments in the path of a configured URL that may be tokens, which messages would otherwise
//! print (promise 5).
//!
//! Such a segment may also be the name of a team, which directories and addresses share. So it is
//! masked only in URLs and in text from a server.

use std::ops::Range;

use url::Url;

use crate::secret::value::Secret;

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
        let irregular = self.text.split(['-', '_', '.']).filter(|part| !is_word(part));
        irregular.map(str::len).sum::<usize>() >= MIN_TOKEN_LEN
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
