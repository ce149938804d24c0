//! Host names of registries and mirrors, with an optional port (facts/providers 1.3, 1.4).
//!
//! A [`Hostname`] is not a URL and has no scheme. It is used for service discovery, as a directory
//! name in mirrors and as a part of provider addresses. Attacks and defences:
//! - *A name that becomes `..` when it is mapped*: empty labels are refused before and after
//!   mapping.
//! - *A name that looks like another one*: punycode in the input is refused, and names are compared
//!   in their ASCII form.
//! - *A name that cannot be part of a URL, to crash the program later*: the URL is built when the
//!   name is parsed.

use std::str::FromStr;
use std::sync::Arc;

use idna::uts46::{AsciiDenyList, DnsLength, Hyphens, Uts46};
use url::Url;

use crate::address::Tool;
use crate::diagnostic::ParseError;
use crate::macros::{compare_by, display_field, serialize_as_string};

/// The host names that stand for the host of a root module's `cloud` or `remote` backend. The
/// second is OpenTofu's.
const BACKEND_ALIASES: [&str; 2] = ["localterraform.com", "localtofu.com"];

const HTTPS_PORT: u16 = 443;

/// A valid host name with an optional port, in both of its forms.
///
/// Equality, order and hash use the comparison form. `Display` prints the display form, which
/// parses back to the same name.
///
/// # Examples
///
/// ```
/// use provender_foundation::address::Hostname;
///
/// let host: Hostname = "Bücher.Example:443".parse()?;
/// assert_eq!(host.for_display(), "bücher.example");
/// assert_eq!(host.for_comparison(), "xn--bcher-kva.example");
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug, Clone)]
pub struct Hostname {
    comparison: String,
    display: String,
    port: Option<u16>,
    base_url: Arc<Url>,
}

impl Hostname {
    /// Whether this is the default registry of Terraform or of OpenTofu.
    pub fn is_public_registry(&self) -> bool {
        Tool::ALL.map(Tool::default_host).contains(&self.for_comparison())
    }

    /// Whether the first part of an address is a host, and not a namespace (`docs/concepts/projects.md`).
    pub fn looks_like(part: &str) -> bool {
        part.contains(['.', ':']) || part == "localhost"
    }

    /// The lower-case ASCII form, with `:PORT` unless the port is 443. Used for URLs, order,
    /// equality and the paths of network mirrors.
    pub fn for_comparison(&self) -> &str {
        &self.comparison
    }

    /// The Unicode form with the same port. Used for lock files, messages and paths on disk.
    pub fn for_display(&self) -> &str {
        &self.display
    }

    /// Whether this name, like `localterraform.com`, stands for the host of a root module's `cloud`
    /// or `remote` backend (facts/providers 1.17).
    pub(crate) fn is_backend_alias(&self) -> bool {
        BACKEND_ALIASES.contains(&self.for_comparison())
    }

    /// All names that stand for the host of a root module's backend.
    pub fn backend_aliases() -> impl Iterator<Item = Self> {
        BACKEND_ALIASES.into_iter().flat_map(str::parse)
    }

    /// The same name without its final dot; `None` if it has none. Both names lead to one server,
    /// but the tools keep them apart (facts/providers 1.3).
    pub fn without_final_dot(&self) -> Option<Self> {
        let (name, port) = split_port(&self.display);
        let name = name.strip_suffix('.')?;
        format!("{name}:{}", port.unwrap_or("443")).parse().ok()
    }

    /// The port, unless it is 443 or not given.
    pub fn port(&self) -> Option<u16> {
        self.port
    }

    /// The URL of the document at `path` on this host.
    pub fn url(&self, path: &str) -> Url {
        let mut url = Url::clone(&self.base_url);
        url.set_path(path);
        url
    }

    /// The best display form of any text, valid or not: mapped if possible, otherwise as given.
    pub fn lenient_display(text: &str) -> String {
        let (name, port) = split_port(text);
        let port_text = match port.map(parse_port) {
            None | Some(Some(HTTPS_PORT)) => String::new(),
            Some(Some(number)) => format!(":{number}"),
            Some(None) => format!(":{}", port.unwrap_or_default()),
        };

        to_unicode_lenient(name) + &port_text
    }
}

impl FromStr for Hostname {
    type Err = ParseError;

    fn from_str(text: &str) -> Result<Self, ParseError> {
        let (name, port) = split_port(text);
        let port = match port {
            None => None,
            Some(digits) => Some(parse_port(digits).ok_or_else(|| port_error(text, name))?),
        };

        check_labels(text, name)?;
        if let Some(label) = name.split('.').find(|label| label.starts_with("xn--")) {
            let error = invalid(text, &format!("has the punycode label `{label}`"));
            return Err(error.with_hint(unicode_label_hint(label)));
        }

        let mapped = Idn::map(name).ok_or_else(|| characters_error(text))?;
        check_labels(text, &mapped.unicode)?;

        let port = port.filter(|number| *number != HTTPS_PORT);
        let suffix = port.map_or_else(String::new, |number| format!(":{number}"));
        let comparison = mapped.ascii + &suffix;
        let base_url = Url::parse(&format!("https://{comparison}/"))
            .map_err(|_| invalid(text, "ends with a number, but is not an IP address"))?;

        Ok(Self {
            base_url: Arc::new(base_url),
            comparison,
            display: mapped.unicode + &suffix,
            port,
        })
    }
}

/// Splits at the first colon. IPv6 literals cannot be expressed (facts/providers 1.3).
fn split_port(text: &str) -> (&str, Option<&str>) {
    match text.split_once(':') {
        Some((name, port)) => (name, Some(port)),
        None => (text, None),
    }
}

/// Reads a decimal integer, which may have leading zeros. The tools also accept negative ports and
/// fail later (facts/providers 1.3).
fn parse_port(digits: &str) -> Option<u16> {
    digits.parse().ok()
}

fn invalid(text: &str, problem: &str) -> ParseError {
    ParseError::new(format!("host name `{text}` {problem}"))
}

fn port_error(text: &str, name: &str) -> ParseError {
    if matches!(name.to_ascii_lowercase().as_str(), "http" | "https") {
        let error = ParseError::new(format!("`{text}` is a URL, not a host name"));
        return error.with_hint(url_hint(text));
    }
    invalid(text, "has an invalid port; expected a number up to 65535")
}

fn characters_error(text: &str) -> ParseError {
    let error = invalid(text, "has invalid characters");
    if text.contains('/') {
        error.hint("give only the host name, without a path")
    } else if text.contains('@') {
        error.hint("give only the host name, without a user name")
    } else {
        error
    }
}

/// Refuses an empty name and empty labels. One trailing dot is allowed and kept
/// (facts/providers 1.3).
fn check_labels(text: &str, name: &str) -> Result<(), ParseError> {
    if name.is_empty() {
        return Err(invalid(text, "is empty"));
    }

    let without_trailing_dot = name.strip_suffix('.').unwrap_or(name);
    if without_trailing_dot.split('.').any(str::is_empty) {
        return Err(invalid(text, "has an empty label"));
    }
    Ok(())
}

display_field!(Hostname, display);

serialize_as_string!(Hostname);

compare_by!(Hostname, comparison);

/// Suggests the Unicode form of a punycode label, if it decodes.
fn unicode_label_hint(label: &str) -> Option<String> {
    let unicode = to_unicode_lenient(label);
    (unicode != label).then(|| format!("write the label as `{unicode}`"))
}

/// Suggests the host name in a URL, if it is valid.
fn url_hint(text: &str) -> Option<String> {
    let (_, rest) = text.split_once("://")?;
    let authority = rest.split(['/', '?', '#']).next()?;
    let host = authority.rsplit('@').next()?;
    host.parse::<Hostname>().ok()?;

    Some(format!("give only the host name: `{host}`"))
}

/// The ASCII characters that host names may not have, except `_`.
const DENY_LIST_ALLOWING_UNDERSCORE: AsciiDenyList =
    AsciiDenyList::new(true, "!\"#$%&'()*+,/:;<=>?@[\\]^`{|}~");

/// An internationalised name in its ASCII (punycode) and Unicode forms.
///
/// The text comes from configurations, lock files and directory names, and ends up in paths and
/// URLs. Attacks and defences:
///
/// - *A look-alike that maps to a dot, a slash or a colon* (`‥`, `。`, `／`), to produce `..` or
///   another path after the check: `Idn::map` is the last step. The callers check its result,
///   hosts for empty labels and address parts for dots; slashes and colons are refused here.
/// - *An encoded name that decodes to something else* (`xn--…`): the callers refuse the prefix.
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
fn to_unicode_lenient(text: &str) -> String {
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
    use crate::diagnostic::Classify as _;

    #[test]
    fn display_form_parses_back_to_the_same_name() {
        for text in ["example.com", "Example.COM:8443", "Μητρώο.test", "faß.de:08", "example.com."]
        {
            let host: Hostname = text.parse().unwrap();
            let reparsed: Hostname = host.to_string().parse().unwrap();
            assert_eq!(reparsed, host, "{text}");
            assert_eq!(reparsed.for_display(), host.for_display(), "{text}");
        }
    }

    #[test]
    fn default_port_is_omitted() {
        let ports = [("a:443", None), ("a:0443", None), ("a:8443", Some(8443)), ("a", None)];
        for (text, port) in ports {
            assert_eq!(text.parse::<Hostname>().unwrap().port(), port, "{text}");
        }
    }

    #[test]
    fn refuses_names_that_are_invalid_in_urls() {
        for text in
            ["1.2.3.4.5", "a.1", "a.0x", "256.1.1.1", "example.com:-1", "example.com:65536", "a.１"]
        {
            assert!(text.parse::<Hostname>().is_err(), "{text}");
        }

        let host: Hostname = "Μητρώο.test:8443".parse().unwrap();
        assert_eq!(host.url("/a?b").as_str(), "https://xn--sxajkho5d.test:8443/a%3Fb");
    }

    #[test]
    fn refuses_look_alike_dots_that_make_a_parent_directory() {
        for text in ["..", "。。", "‥", ".", "。", "a‥b", "example。。com", "．."] {
            assert!(text.parse::<Hostname>().is_err(), "{text}");
        }
    }

    #[test]
    fn refuses_names_that_would_leave_their_directory() {
        for text in ["a/b", "a\\b", "../x", "a／b", "a\0b", "c:\\x", "~", "a:b/c"] {
            assert!(text.parse::<Hostname>().is_err(), "{text}");
        }
    }

    #[test]
    fn names_are_ordered_by_the_encoded_form() {
        let encoded: Hostname = "søknad.test".parse().unwrap();
        let ascii: Hostname = "zebra.de".parse().unwrap();
        assert!(encoded < ascii);
    }

    #[test]
    fn hint_for_a_url_suggests_its_host() {
        let error = "https://user@Example.com:8443/x".parse::<Hostname>().unwrap_err();
        assert_eq!(
            error.to_string(),
            "`https://user@Example.com:8443/x` is a URL, not a host name"
        );
        assert_eq!(error.hints(), ["give only the host name: `Example.com:8443`"]);
    }

    #[test]
    fn hint_for_a_punycode_label_suggests_unicode() {
        let error = "xn--sknad-vua.test".parse::<Hostname>().unwrap_err();
        assert_eq!(error.hints(), ["write the label as `søknad`"]);
    }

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
