//! A process-wide list of secrets that no syntax identifies: a token that a server repeats, or one
//! in the path of a URL (promise 5).
//!
//! The data stays as it is. These secrets are masked when a text is printed or recorded.

use std::collections::BTreeSet;

use parking_lot::RwLock;
use url::Url;

use crate::secret::value::{Secret, redact_ranges};

static KNOWN_SECRETS: RwLock<BTreeSet<String>> = RwLock::new(BTreeSet::new());

impl Secret {
    /// Masks this secret in all later output if `data` contains it. A short secret could be part
    /// of any text by chance, and is left alone.
    pub fn register_if_in(&self, data: &[u8]) {
        if !self.is_short() && self.redact_bytes(data.to_vec()) != data {
            register([self, &self.form_encoded()].map(|form| form.expose().to_owned()));
        }
    }
}

/// Masks the tokens in the path of a configured URL in all later output. Some repository managers
/// expect them there.
pub fn register_path_tokens(url: &Url) {
    register(find_tokens(url.path()).map(str::to_owned));
}

/// Masks the known secrets in a text.
pub fn redact_known_secrets(text: &str) -> String {
    let known = KNOWN_SECRETS.read();
    let ranges = known.iter().flat_map(|secret| Secret::new(secret).find_ranges(text)).collect();
    redact_ranges(text, ranges)
}

/// At most `length` characters of untrusted text, for a message. A secret is masked before the cut,
/// since its start alone would not be recognised.
pub fn excerpt(text: &str, length: usize) -> String {
    let text = redact_known_secrets(text);
    match text.char_indices().nth(length) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text,
    }
}

fn register(secrets: impl IntoIterator<Item = String>) {
    KNOWN_SECRETS.write().extend(secrets);
}

/// The path segments that may be tokens: segments after `/v1/providers/` or `/v1/modules/`, and
/// long segments that do not look like names.
fn find_tokens(path: &str) -> impl Iterator<Item = &str> {
    let ends = ["/v1/providers/", "/v1/modules/"];
    let (start, rest) = ends.iter().find_map(|end| path.split_once(end)).unwrap_or((path, ""));

    let looks_random =
        |segment: &&str| segment.len() >= 12 && !segment.split(['-', '_', '.']).all(is_word);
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

    #[test]
    fn secret_is_masked_once_data_has_repeated_it() {
        let text = "known/by=this-test";
        let secret = Secret::new(text);

        secret.register_if_in(b"other data");
        assert_eq!(redact_known_secrets(text), text);

        secret.register_if_in(b"/files/known%2Fby%3Dthis-test/a.zip");
        assert_eq!(redact_known_secrets(&format!("{text} known%2Fby%3Dthis-test")), "*** ***");
        assert_eq!(excerpt(&format!("a {text} b"), 6), "a *** …");
    }
}
