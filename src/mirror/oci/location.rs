//! Where a mirror is in an OCI registry: `oci://REGISTRY/PREFIX`.

use std::fmt;
use std::str::FromStr;

use crate::address::{ModuleAddr, OciNameError, OciRepository, RepositoryTemplate};
use crate::mirror::oci::repository::MirrorRepository;
use crate::secret::redact_url;

const SCHEME: &str = "oci://";
/// The repository with the files that belong to no provider or module.
const OWN: &str = "provender";
const MODULES: &str = "modules";
const USUAL_NAMES: &str = "/${hostname}/${namespace}/${type}";

/// The repositories of a mirror. Providers are in `PREFIX/HOSTNAME/NAMESPACE/TYPE`, unless the URL is a template
/// such as `oci://registry.example/corp/${namespace}/${type}/${hostname}`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct OciMirrorLocation {
    /// As the user wrote it.
    text: String,
    own: OciRepository,
    prefix: String,
    template: RepositoryTemplate,
    /// Whether the names of repositories lead back to providers.
    pub(super) is_usual: bool,
}

impl OciMirrorLocation {
    /// The providers that an `oci_mirror` block leads to.
    pub(crate) fn from_client_template(
        template: &RepositoryTemplate,
    ) -> Result<Self, OciNameError> {
        let text = template.to_string();
        let registry = text.split('/').next().unwrap_or_default();
        let own = format!("{registry}/{OWN}").parse()?;
        let (prefix, template) = (String::new(), template.clone());
        let text = text.strip_suffix(USUAL_NAMES).unwrap_or(&text);
        Ok(Self { text: format!("{SCHEME}{text}"), own, prefix, template, is_usual: false })
    }

    /// The mirror whose providers are at a template.
    pub(crate) fn from_template(template: &str) -> Result<Self, OciNameError> {
        format!("{SCHEME}{}", template.strip_suffix(USUAL_NAMES).unwrap_or(template)).parse()
    }

    /// Whether a text is meant as the URL of such a mirror.
    pub(crate) fn has_oci_scheme(text: &str) -> bool {
        text.starts_with(SCHEME)
    }

    /// The template for `oci_mirror` blocks.
    pub(crate) fn template(&self) -> &RepositoryTemplate {
        &self.template
    }

    pub(crate) fn module_repository(
        &self,
        addr: &ModuleAddr,
    ) -> Result<OciRepository, OciNameError> {
        self.repository(&MirrorRepository::Module(addr.clone()))
    }

    pub(super) fn base_repository(&self) -> &OciRepository {
        &self.own
    }

    pub(super) fn repository(
        &self,
        section: &MirrorRepository,
    ) -> Result<OciRepository, OciNameError> {
        match section {
            MirrorRepository::Provider(addr) => self.template.repository(addr),
            MirrorRepository::Module(addr) => {
                let host = addr.hostname().for_comparison();
                let (namespace, name, system) =
                    (addr.namespace(), addr.name(), addr.target_system());
                self.own.with_name(&format!(
                    "{}{MODULES}/{host}/{namespace}/{name}/{system}",
                    self.prefix
                ))
            }
            MirrorRepository::Others => Ok(self.own.clone()),
        }
    }

    /// The directory of the mirror that a repository is for, by its name.
    pub(super) fn mirror_dir(&self, name: &str) -> Option<String> {
        let dir = name.strip_prefix(&self.prefix)?;
        (self.is_usual && dir != OWN).then(|| dir.to_owned())
    }
}

impl FromStr for OciMirrorLocation {
    type Err = OciNameError;

    fn from_str(text: &str) -> Result<Self, OciNameError> {
        let other = || OciNameError::NotARepository(redact_url(text));
        let text = text.strip_suffix('/').unwrap_or(text);
        let location = text.strip_prefix(SCHEME).ok_or_else(other)?;
        let (template, start, is_usual) = match location.split_once("${") {
            Some((start, _)) => {
                let end = start.rfind('/').ok_or_else(other)?;
                (location.to_owned(), &start[..end], false)
            }
            None => (format!("{location}{USUAL_NAMES}"), location, true),
        };
        let own: OciRepository = format!("{start}/{OWN}").parse()?;
        let prefix = own.name().strip_suffix(OWN).unwrap_or_default().to_owned();
        let template = RepositoryTemplate::parse(&template, false)?;
        if !template.is_unambiguous() {
            return Err(OciNameError::AmbiguousTemplate(text.to_owned()));
        }
        Ok(Self { text: text.to_owned(), own, prefix, template, is_usual })
    }
}

impl fmt::Display for OciMirrorLocation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    #[test]
    fn every_provider_and_module_has_a_repository() {
        let provider = MirrorRepository::for_path(Path::new("h.example/acme/net/index.json"));
        let module =
            MirrorRepository::for_path(Path::new("modules/h.example/acme/vpc/aws/versions"));
        for (url, own, of_provider, of_module) in [
            (
                "oci://r.example:5000/corp/m/",
                "r.example:5000/corp/m/provender",
                "r.example:5000/corp/m/h.example/acme/net",
                "r.example:5000/corp/m/modules/h.example/acme/vpc/aws",
            ),
            (
                "oci://r.example",
                "r.example/provender",
                "r.example/h.example/acme/net",
                "r.example/modules/h.example/acme/vpc/aws",
            ),
            (
                "oci://r.example/corp/tofu-${namespace}/${type}.${hostname}",
                "r.example/corp/provender",
                "r.example/corp/tofu-acme/net.h.example",
                "r.example/corp/modules/h.example/acme/vpc/aws",
            ),
        ] {
            let location: OciMirrorLocation = url.parse().unwrap();
            assert_eq!(location.base_repository().to_string(), own);
            assert_eq!(location.repository(&provider).unwrap().to_string(), of_provider);
            assert_eq!(location.repository(&module).unwrap().to_string(), of_module);
        }
        for url in [
            "oci://",
            "oci:///a",
            "oci://r.example/a//",
            "oci://r.example/A",
            "oci://r.example/a:1",
            "oci://${type}/a",
            "oci://r.example/${hostname}/${namespace}-${type}",
        ] {
            assert!(url.parse::<OciMirrorLocation>().is_err(), "{url}");
        }
    }
}
