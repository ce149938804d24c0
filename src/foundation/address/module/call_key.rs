//! The key of a module call: the names of the calls from the root down to it, joined with `.`
//! (facts/modules 3.1).
//!
//! A key becomes a directory name beside `modules.json`, and its names come from untrusted
//! configurations. Attacks and defences:
//! - *A name that is a path*, such as `/../../.config/git`: call names must be identifiers of the
//!   language, and the name of a test file must have no path separators of any system.
//! - *A key that is `modules.json`*, also on file systems that ignore case or Unicode
//!   normalisation: refused.
//! - *A name of megabytes*, which the search for modules would keep many times: refused.

use std::borrow::Borrow;
use std::ops::Deref;
use std::str::FromStr;

use unicode_normalization::UnicodeNormalization;

use crate::diagnostic::ParseError;
use crate::macros::display_field;

/// The tools' module manifest, which is in the same directory as the packages.
const MANIFEST_FILE_NAME: &str = "modules.json";

/// The key of a Terragrunt unit's source.
const UNIT_SOURCE: &str = "terragrunt-source";

/// The maximum length of a key in bytes. Most file systems allow only 255, but local modules need
/// no directory.
const MAX_LEN: usize = 4096;

/// Characters that some system forbids in file names, besides control characters.
const FORBIDDEN_CHARS: [char; 9] = ['/', '\\', ':', '*', '?', '"', '<', '>', '|'];

/// The key of a module call, or of the root module. It begins and ends with an identifier and has
/// no path separators, so it is always the name of a single directory.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct CallKey(String);

impl CallKey {
    /// The key of the root module, which is empty.
    pub fn root() -> Self {
        Self::default()
    }

    /// The key `module-NUMBER`, for a module that no configuration calls.
    pub fn numbered(number: usize) -> Self {
        Self(format!("module-{number}"))
    }

    /// The key of a Terragrunt unit's source. The calls in it have no prefix, because the tool sees
    /// it as the root module.
    pub fn unit_source() -> Self {
        Self(UNIT_SOURCE.to_owned())
    }

    /// Whether this is the key of a Terragrunt unit's source, not of a `module` block.
    pub fn is_unit_source(&self) -> bool {
        self.0 == UNIT_SOURCE
    }

    /// The call as the tools print it and `lock --upgrade` takes it: `module.vpc.module.subnets`.
    pub fn address(&self) -> String {
        format!("module.{}", self.0.replace('.', ".module."))
    }

    /// The key of a call made by this module. `name` is the name of the call, or `test.FILE.RUN`
    /// for a call in a test.
    pub fn call(&self, name: &str) -> Result<Self, ParseError> {
        if self.is_empty() {
            return name.parse();
        }
        format!("{self}.{name}").parse()
    }

    /// The names of the calls from the root module down, joined by dots.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// The key in Unicode composed form, so that equivalent spellings compare equal.
    pub fn to_nfc(&self) -> String {
        self.0.nfc().collect()
    }

    /// A form that is equal for all keys that some file system would map to the same directory.
    pub fn to_case_folded(&self) -> String {
        fold_case(&self.0)
    }
}

fn fold_case(text: &str) -> String {
    text.nfkc().flat_map(char::to_lowercase).nfkc().collect()
}

/// Whether a text is an identifier of the language, as the names of calls and `run` blocks must be.
pub fn is_identifier(text: &str) -> bool {
    !text.is_empty() && identifier_length(text) == text.len()
}

/// The length of the identifier at the start of a text, or 0.
pub(crate) fn identifier_length(text: &str) -> usize {
    let is_start = |c| c == '_' || unicode_ident::is_xid_start(c);
    let is_continue = |c| c == '-' || unicode_ident::is_xid_continue(c);
    if !text.starts_with(is_start) {
        return 0;
    }

    // Nearly all names are ASCII, which needs no decoding.
    let is_plain = |byte: &u8| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'-');
    let plain = text.bytes().take_while(is_plain).count();
    text[plain..].find(|c| !is_continue(c)).map_or(text.len(), |length| plain + length)
}

impl FromStr for CallKey {
    type Err = ParseError;

    fn from_str(text: &str) -> Result<Self, ParseError> {
        if text.len() > MAX_LEN {
            return Err(ParseError::new(format!(
                "the name of the module call has more than {MAX_LEN} bytes, with those of the calls above it"
            )));
        }

        // Only the first and the last name have to be identifiers. In the key of a test's module,
        // the parts between them come from the path of the test file (facts/modules 3.1).
        let is_forbidden = |c: char| c.is_control() || FORBIDDEN_CHARS.contains(&c);
        let names: Vec<&str> = text.split('.').collect();
        let ends = names.iter().take(1).chain(names.last());
        if text.contains(is_forbidden) || names.contains(&"") || !ends.copied().all(is_identifier) {
            let name = text.escape_debug();
            return Err(ParseError::new(format!("`{name}` is not a valid name of a module call")));
        }

        // A call `json` in a module `modules` has this key. File systems may ignore its case.
        if fold_case(text) == MANIFEST_FILE_NAME {
            return Err(ParseError::new(format!(
                "its directory would be `{text}`, the name of the tools' module manifest"
            )));
        }

        Ok(Self(text.to_owned()))
    }
}

display_field!(CallKey, 0);

impl Deref for CallKey {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}

impl Borrow<str> for CallKey {
    fn borrow(&self) -> &str {
        &self.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_are_names_of_one_directory() {
        for text in
            ["vpc", "vpc.inner-1", "_a.Ü", "test.tests.01 setup.run", "test.t.tftest.json.r"]
        {
            assert_eq!(text.parse::<CallKey>().unwrap().to_string(), text);
        }

        for text in [
            "",
            ".",
            "..",
            "a..b",
            "a..",
            ".provender-x.tmp",
            "/etc",
            "/../../.config/git",
            "a/b",
            "a\\b",
            "a.b/../../c.d",
            "c:a",
            "1a",
            "a b",
            "a.b\n",
            "a.",
            "symbols:a",
        ] {
            assert!(text.parse::<CallKey>().is_err(), "{text}");
        }
    }

    #[test]
    fn long_keys_are_refused() {
        let call = |length| CallKey::root().call(&"a".repeat(length));
        for refused in [call(MAX_LEN + 1), call(MAX_LEN).unwrap().call("b")] {
            assert!(refused.unwrap_err().to_string().contains("more than 4096 bytes"));
        }
    }

    #[test]
    fn key_cannot_be_the_manifest_file_name() {
        let modules: CallKey = "modules".parse().unwrap();
        let message = modules.call("json").unwrap_err().to_string();
        assert!(message.starts_with("its directory would be `modules.json`"), "{message}");

        // File systems that ignore case treat these as the same name.
        for text in ["Modules.JSON", "module\u{17f}.json"] {
            assert!(text.parse::<CallKey>().is_err(), "{text}");
        }
        assert!(modules.call("json5").is_ok());
    }

    #[test]
    fn folded_keys_ignore_case_and_normalization() {
        let fold = |text: &str| text.parse::<CallKey>().unwrap().to_case_folded();
        assert_eq!(fold("Netz\u{fc}"), fold("netzu\u{308}"));
        assert_ne!(fold("a"), fold("b"));
    }
}
