//! International names: the UTS 46 mapping for lookup, used for hosts and the parts of provider
//! addresses (facts/providers 1.3, 1.4, 12.2).
//!
//! The text comes from configurations, lock files and directory names, and ends up in paths and
//! URLs. Attacks and defences:
//!
//! - *A look-alike that maps to a dot, a slash or a colon* (`‥`, `。`, `／`), to produce `..` or
//!   another path after the check: [`Idn::map`] is the last step. The callers check its result,
//!   hosts for empty labels and address parts for dots; slashes and colons are refused here.
//! - *An encoded name that decodes to something else* (`xn--…`): the callers refuse the prefix.

use idna::uts46::{AsciiDenyList, DnsLength, Hyphens, Uts46};

/// The ASCII characters that host names may not have, except `_`.
const DENY_LIST_ALLOWING_UNDERSCORE: AsciiDenyList =
    AsciiDenyList::new(true, "!\"#$%&'()*+,/:;<=>?@[\\]^`{|}~");

/// An internationalised name in its ASCII (punycode) and Unicode forms.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Idn {
    pub(crate) ascii: String,
    /// The Unicode form, normalised and in lower case.
    pub(crate) unicode: String,
}

impl Idn {
    /// Maps `text`, or returns `None` if it has characters that a host name may not have.
    ///
    /// Label lengths are not checked, because the tools do not check them either.
    pub(crate) fn map(text: &str) -> Option<Self> {
        Self::map_with_deny_list(text, AsciiDenyList::STD3)
    }

    /// Like [`Self::map`], but allows `_`.
    pub(crate) fn map_with_underscores(text: &str) -> Option<Self> {
        Self::map_with_deny_list(text, DENY_LIST_ALLOWING_UNDERSCORE)
    }

    fn map_with_deny_list(text: &str, denied: AsciiDenyList) -> Option<Self> {
        let mapper = Uts46::new();
        let ascii =
            mapper.to_ascii(text.as_bytes(), denied, Hyphens::Check, DnsLength::Ignore).ok()?;

        let (unicode, result) = mapper.to_unicode(ascii.as_bytes(), denied, Hyphens::Check);
        result.ok()?;
        Some(Self { unicode: unicode.into_owned(), ascii: ascii.into_owned() })
    }
}

/// Maps `text` by the older, transitional rules and keeps it as it is if that fails. For messages
/// only.
pub(crate) fn to_unicode_lenient(text: &str) -> String {
    let transitional =
        text.replace('ß', "ss").replace('ς', "σ").replace(['\u{200c}', '\u{200d}'], "");
    let (unicode, result) =
        Uts46::new().to_unicode(transitional.as_bytes(), AsciiDenyList::EMPTY, Hyphens::Allow);
    match result {
        Ok(()) => unicode.into_owned(),
        Err(_) => text.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn look_alike_separators_are_refused_or_mapped() {
        for text in ["a／b", "a：80", "a\u{2100}b", "a＠b", "a_b", "a b", "a\0b"] {
            assert_eq!(Idn::map(text), None, "{text:?}");
        }

        // These are accepted and map to dots, which is why the callers check the result.
        assert_eq!(Idn::map("a。b").map(|name| name.unicode), Some("a.b".to_owned()));
    }

    #[test]
    fn ascii_and_unicode_forms_are_equivalent() {
        let name = Idn::map("SØKNAD.test").unwrap();
        assert_eq!(name.ascii, "xn--sknad-vua.test");
        assert_eq!(name.unicode, "søknad.test");
    }
}
