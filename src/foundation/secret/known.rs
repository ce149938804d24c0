//! A process-wide list of secrets that no syntax identifies: a token that a server repeats, one
//! in the path of a URL, or the password of a malformed address (promise 5).
//!
//! The data stays as it is. These secrets are masked when a text is printed or recorded.

use std::collections::BTreeSet;
use std::ops::Range;

use parking_lot::RwLock;
use url::Url;

use crate::secret::malformed::find_secrets;
use crate::secret::path_token::{PathToken, signature_ranges, signature_segments};
use crate::secret::value::{Secret, redact_ranges};

static KNOWN_SECRETS: RwLock<BTreeSet<String>> = RwLock::new(BTreeSet::new());
static PATH_TOKENS: RwLock<BTreeSet<PathToken>> = RwLock::new(BTreeSet::new());
/// In lower case, because parsers change the case of what they take for a host or a scheme.
static ADDRESS_SECRETS: RwLock<BTreeSet<String>> = RwLock::new(BTreeSet::new());

/// How many secrets one address can add. This keeps the run time linear for hostile text.
const MAX_ADDRESS_SECRETS: usize = 16;

/// In the download URLs of HCP Terraform and Terraform Enterprise, the next segment is the secret.
const OBJECT_PATH: &str = "/v1/object/";

impl Secret {
    /// Masks this secret in all later output if `data` contains it. A short secret could be part
    /// of any text by chance, and is left alone.
    pub fn register_if_in(&self, data: &[u8]) {
        if !self.is_short() && self.redact_bytes(data.to_vec()) != data {
            KNOWN_SECRETS
                .write()
                .extend([self, &self.form_encoded()].map(|form| form.expose().to_owned()));
        }
    }
}

/// Masks the secrets of an address in all later output, even if the address is malformed. Call it
/// before the address is parsed.
pub fn register_address(address: &str) {
    for secret in find_secrets(address).into_iter().rev().take(MAX_ADDRESS_SECRETS) {
        ADDRESS_SECRETS.write().insert(secret.to_ascii_lowercase());
    }
}

/// Masks what [`register_address`] has found. An untrusted configuration chooses these texts, so
/// they are never masked in what is stored.
pub(super) fn redact_address_secrets(text: &str) -> String {
    let lower = text.to_ascii_lowercase();

    let mut ranges = Vec::new();
    for secret in ADDRESS_SECRETS.read().iter() {
        let length = secret.rfind('@').unwrap_or(secret.len());
        ranges.extend(lower.match_indices(secret).map(|(start, _)| start..start + length));
    }
    redact_ranges(text, ranges)
}

/// Masks the possible tokens in the path of a configured URL wherever later output has that URL.
/// Some repository managers expect tokens there.
pub fn register_path_tokens(url: &Url) {
    PATH_TOKENS.write().extend(PathToken::all_in(url));
}

/// The signatures and the registered tokens in the path of `url`, except tokens that look like
/// ordinary names. The response to a request for `url` may repeat them in any form.
pub fn sent_path_tokens(url: &Url) -> Vec<Secret> {
    let tokens = PATH_TOKENS.read();
    let sent = tokens.iter().filter(|token| token.is_random() && url.path().contains(&token.text));
    let sent = sent.map(|token| token.text.as_str());
    sent.chain(signature_segments(url.path())).map(Secret::new).collect()
}

/// Masks the known secrets in a text, and the possible tokens in its URLs.
pub fn redact_known_secrets(text: &str) -> String {
    redact_ranges(text, known_ranges(text))
}

/// Like [`redact_known_secrets`], but also masks signatures, and random tokens outside of URLs.
/// That is safe for text from a server, which has no local paths that could be masked by mistake.
fn redact_server_text(text: &str) -> String {
    let mut ranges = known_ranges(text);
    ranges.extend(object_secret_ranges(text));
    ranges.extend(signature_ranges(text));
    for token in PATH_TOKENS.read().iter().filter(|token| token.is_random()) {
        ranges.extend(Secret::new(&token.text).find_ranges(text));
    }

    redact_ranges(text, ranges)
}

/// The path segments that follow [`OBJECT_PATH`], on any host.
pub(super) fn object_secret_ranges(text: &str) -> Vec<Range<usize>> {
    let ends_segment = |c: char| c.is_whitespace() || "/?#`'\"<>".contains(c);
    let segments = text.match_indices(OBJECT_PATH).map(|(at, _)| {
        let start = at + OBJECT_PATH.len();
        start..text[start..].find(ends_segment).map_or(text.len(), |length| start + length)
    });

    segments.filter(|segment| !segment.is_empty()).collect()
}

fn known_ranges(text: &str) -> Vec<Range<usize>> {
    let mut ranges = Vec::new();
    ranges.extend(
        KNOWN_SECRETS.read().iter().flat_map(|secret| Secret::new(secret).find_ranges(text)),
    );
    ranges.extend(PATH_TOKENS.read().iter().flat_map(|token| token.find_ranges(text)));
    ranges
}

/// At most `length` characters of untrusted text, for a message. A secret is masked before the cut,
/// since its start alone would not be recognised.
pub fn excerpt(text: &str, length: usize) -> String {
    let text = redact_server_text(text);
    match text.char_indices().nth(length) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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
