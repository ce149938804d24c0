//! Where a mirror is in an OCI registry: `oci://REGISTRY/PREFIX`.

use std::fmt;
use std::str::FromStr;

use provender_foundation::address::{OciRepository, RepositoryTemplate};
use provender_foundation::diagnostic::ParseError;

const SCHEME: &str = "oci://";
/// The last part of the name of the repository with all catalogs.
const CATALOGS: &str = "provender";

/// The repositories of a mirror. Providers are in `PREFIX/HOSTNAME/NAMESPACE/TYPE`, unless the URL
/// is a template such as `oci://registry.example/corp/${namespace}/${type}/${hostname}`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OciMirrorLocation {
    /// The URL as the user wrote it, without a final slash.
    text: String,
    catalogs: OciRepository,
    template: RepositoryTemplate,
}

impl OciMirrorLocation {
    /// The template for `oci_mirror` blocks.
    pub fn template(&self) -> &RepositoryTemplate {
        &self.template
    }

    /// Whether the template has no slash between its names. Some registries limit how deeply
    /// repositories are nested.
    pub fn is_flat(&self) -> bool {
        self.text.split_once("${").is_some_and(|(_, names)| !names.contains('/'))
    }

    /// The repository that holds the mirror's catalogs.
    pub fn catalogs(&self) -> &OciRepository {
        &self.catalogs
    }

    /// The repository `PREFIX/NAME`.
    ///
    /// Fails if registries do not allow that name.
    pub fn repository(&self, name: &str) -> Result<OciRepository, ParseError> {
        let prefix = self.catalogs.name().strip_suffix(CATALOGS).unwrap_or_default();
        self.catalogs.with_name(&format!("{prefix}{name}"))
    }
}

impl FromStr for OciMirrorLocation {
    type Err = ParseError;

    fn from_str(text: &str) -> Result<Self, ParseError> {
        let invalid = || OciRepository::parse_error(text);
        let text = text.strip_suffix('/').unwrap_or(text);
        let location = text.strip_prefix(SCHEME).ok_or_else(invalid)?;

        let (template, prefix) = match location.split_once("${") {
            Some((start, _)) => {
                (location.to_owned(), start.rsplit_once('/').ok_or_else(invalid)?.0)
            }
            None => (format!("{location}/${{hostname}}/${{namespace}}/${{type}}"), location),
        };

        let catalogs = format!("{prefix}/{CATALOGS}").parse()?;
        let template = RepositoryTemplate::parse(&template, false)?;
        if !template.is_unambiguous() {
            let message = format!("two providers could have the same repository with `{text}`");
            return Err(ParseError::new(message).hint("put a slash or a dot between the names"));
        }

        Ok(Self { text: text.to_owned(), catalogs, template })
    }
}

impl fmt::Display for OciMirrorLocation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ambiguous_or_incomplete_urls_are_refused() {
        for url in [
            "oci://",
            "oci://r.example/Upper",
            "oci://${hostname}/${namespace}/${type}",
            "oci://r.example/${hostname}/${type}",
            "oci://r.example/${hostname}/${namespace}-${type}",
        ] {
            assert!(url.parse::<OciMirrorLocation>().is_err(), "{url}");
        }
    }
}
