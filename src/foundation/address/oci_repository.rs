//! Repositories of OCI registries, their tags, and the templates that map a provider to its
//! repository (facts/providers 10.1, 10.2).
//!
//! Names of modules and templates may be untrusted, so a repository's name is checked before it
//! becomes part of a URL.

use std::fmt;
use std::str::FromStr;

use url::Url;

use crate::address::provider::ProviderAddr;
use crate::diagnostic::ParseError;
use crate::macros::display_field;
use crate::secret::redact_url;

const MAX_NAME_LEN: usize = 255;
const MAX_TAG_LEN: usize = 128;

/// A repository in an OCI registry: `REGISTRY[:PORT]/NAME`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct OciRepository {
    registry: String,
    name: String,
}

impl OciRepository {
    /// The error for a `text` that does not name a repository. URLs in it are redacted.
    pub fn parse_error(text: &str) -> ParseError {
        let text = redact_url(text);
        ParseError::new(format!("`{text}` is not a repository; expected `REGISTRY/NAME`"))
    }

    /// `HOST` or `HOST:PORT`.
    pub fn registry(&self) -> &str {
        &self.registry
    }

    /// The path of the repository in its registry.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Another repository of the same registry.
    pub fn with_name(&self, name: &str) -> Result<Self, ParseError> {
        if name.len() > MAX_NAME_LEN || !name.split('/').all(is_component) {
            let name = redact_url(name);
            return Err(ParseError::local(format!(
                "an OCI registry cannot have a repository `{name}`; its name may contain only lower-case letters, digits, and single separators between them"
            )));
        }

        Ok(Self { registry: self.registry.clone(), name: name.to_owned() })
    }
}

impl FromStr for OciRepository {
    type Err = ParseError;

    fn from_str(text: &str) -> Result<Self, ParseError> {
        let error = || Self::parse_error(text);
        let (registry, name) = text.split_once('/').ok_or_else(error)?;

        let url = Url::parse(&format!("https://{registry}/")).ok();
        let is_host = |url: &Url| {
            let host = url.host_str().unwrap_or_default();
            let authority = registry.strip_suffix(":443").unwrap_or(registry);
            let port = url.port().map(|port| format!(":{port}")).unwrap_or_default();
            format!("{host}{port}") == authority
        };
        url.filter(is_host).ok_or_else(error)?;

        Self { registry: registry.to_owned(), name: String::new() }.with_name(name)
    }
}

impl fmt::Display for OciRepository {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.registry, self.name)
    }
}

/// Whether `text` is a valid path component of an OCI repository: lower-case letters and digits,
/// with `.`, `_`, `__` or hyphens between them.
fn is_component(text: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit();
    let is_separator =
        |text: &str| ["", ".", "_", "__"].contains(&text) || text.bytes().all(|byte| byte == b'-');

    text.starts_with(is_allowed)
        && text.ends_with(is_allowed)
        && text.split(is_allowed).all(is_separator)
}

/// The tag of a version, with `_` instead of `+`.
///
/// Fails if the result is not a valid tag.
pub fn version_to_tag(version: &str) -> Result<String, ParseError> {
    let tag = version.replace('+', "_");
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "._-".contains(c);
    let is_tag = !tag.is_empty() && tag.len() <= MAX_TAG_LEN && tag.chars().all(is_allowed);

    if is_tag && !tag.starts_with(['.', '-']) {
        Ok(tag)
    } else {
        Err(ParseError::local(format!("an OCI registry cannot have a tag `{tag}`")))
    }
}

/// The inverse of [`version_to_tag`]. `None` unless the tag is a version in its canonical form.
pub fn tag_to_version<V: FromStr + fmt::Display>(tag: &str) -> Option<V> {
    let text = tag.replace('_', "+");
    text.parse::<V>().ok().filter(|version| version.to_string() == text)
}

/// Maps each provider to a repository, e.g.
/// `registry.example/mirror/${hostname}/${namespace}/${type}`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RepositoryTemplate(String);

const PLACEHOLDERS: [&str; 3] = ["hostname", "namespace", "type"];

impl RepositoryTemplate {
    /// Parses a template. It must contain all three placeholders, unless `is_partial` is set.
    pub fn parse(text: &str, is_partial: bool) -> Result<Self, ParseError> {
        let error = || {
            let text = redact_url(text);
            let expected = "`${hostname}`, `${namespace}` and `${type}` in it";
            ParseError::new(format!("`{text}` is not a template; expected {expected}"))
        };

        let mut count = [0; PLACEHOLDERS.len()];
        for part in text.split("${").skip(1) {
            let (name, _) = part.split_once('}').ok_or_else(error)?;
            let at =
                PLACEHOLDERS.iter().position(|known| *known == name.trim()).ok_or_else(error)?;
            count[at] += 1;
        }

        let is_complete = is_partial || !count.contains(&0);
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || "._-/:${} ".contains(c);
        if is_complete && text.chars().all(is_allowed) {
            Ok(Self(text.to_owned()))
        } else {
            Err(error())
        }
    }

    /// Whether a `/` or `.` separates all placeholders, so that no two providers share a
    /// repository. A hyphen is not enough, since names can contain one.
    pub fn is_unambiguous(&self) -> bool {
        let parts = self.0.split("${").skip(1).filter_map(|part| part.split_once('}'));
        let mut separators: Vec<&str> = parts.map(|(_, after)| after).collect();
        // The text after the last placeholder separates nothing.
        separators.pop();
        separators.iter().all(|separator| separator.contains(['/', '.']))
    }

    /// Fills in the placeholders.
    ///
    /// Fails if the result is not a valid repository.
    pub fn repository(&self, addr: &ProviderAddr) -> Result<OciRepository, ParseError> {
        let values = [addr.hostname().for_comparison(), addr.namespace(), addr.ty()];

        let mut parts = self.0.split("${");
        let mut name = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let (part, rest) = part.split_once('}').unwrap_or_default();
            let value = PLACEHOLDERS.iter().zip(values).find(|(known, _)| **known == part.trim());
            name += value.map_or("", |(_, value)| value);
            name += rest;
        }

        name.parse()
    }
}

display_field!(RepositoryTemplate, 0);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn repositories_have_names_that_registries_accept() {
        for (text, is_repository) in [
            ("localhost:5000/a", true),
            ("r.example/a.b/c_d/e__f/g---h/9", true),
            ("r.example:443/a", true),
            ("r.example", false),
            ("r.example/", false),
            ("r.example/A", false),
            ("r.example/a//b", false),
            ("r.example/a..b", false),
            ("r.example/a/../b", false),
            ("r.example/-a", false),
            ("r.example/a:b", false),
            ("user:word@r.example/a", false),
            ("r.example?x/a", false),
            ("/a", false),
        ] {
            let parsed = text.parse::<OciRepository>();
            assert_eq!(parsed.is_ok(), is_repository, "{text}");
            assert!(parsed.is_err() || parsed.unwrap().to_string() == text);
        }
    }

    #[test]
    fn tags_convert_back_to_their_versions() {
        for text in ["1.0.0", "1.0.0-Beta1", "1.0.0+b.1"] {
            assert_eq!(tag_to_version(&version_to_tag(text).unwrap()), Some(text.to_owned()));
        }
        assert_eq!((tag_to_version::<u32>("7"), tag_to_version::<u32>("07")), (Some(7), None));
        assert!(version_to_tag(&format!("1.0.0-{}", "x".repeat(200))).is_err());
    }

    #[test]
    fn template_has_a_repository_for_each_provider() {
        let addr = ProviderAddr::parse_canonical("h.example/acme/net").unwrap();
        let text = "r.example/m/${hostname}/${ namespace }-${type}";
        let template = RepositoryTemplate::parse(text, false).unwrap();

        let repository = template.repository(&addr).unwrap();
        assert_eq!(repository.to_string(), "r.example/m/h.example/acme-net");

        for text in ["r.example/m/${type}", "r.example/${name}", "r.example/${type", "r/%{if x}"] {
            assert!(RepositoryTemplate::parse(text, false).is_err(), "{text}");
        }
        assert!(RepositoryTemplate::parse("r.example/m/${type}", true).is_ok());

        for (text, is_unambiguous) in [
            ("r.example/${hostname}/${namespace}/a-${type}", true),
            ("r.example/${namespace}/${type}.${hostname}", true),
            ("r.example/${hostname}/${namespace}-${type}", false),
            ("r.example/${hostname}${namespace}/${type}", false),
        ] {
            let template = RepositoryTemplate::parse(text, false).unwrap();
            assert_eq!(template.is_unambiguous(), is_unambiguous, "{text}");
        }
    }
}
