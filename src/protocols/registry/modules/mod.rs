//! The documents of the module registry protocol, `modules.v1`. `client` makes the requests.
//!
//! Specification:
//! <https://developer.hashicorp.com/terraform/internals/module-registry-protocol>
//!
//! The responses may be hostile. The caller limits their size, and `json` checks their
//! types. Versions that cannot be parsed are skipped and reported. A location is only text here,
//! and the client decides whether to use it.

mod client;

use std::collections::BTreeMap;

use jiff::Timestamp;
use serde::Deserialize;

use provender_foundation::address::{ModuleAddr, RemoteModule};
use provender_foundation::json::{self, JsonError};
use provender_foundation::secret::sanitize_server_text;
use provender_foundation::version::ModuleVersion;

use crate::http::SpecifiedBy;
use crate::registry::release::Deprecation;

pub use client::{DirectArchive, ModuleLocation, ModuleRegistryClient};

/// The maximum number of invalid versions, and of warnings, that are reported.
const MAX_REPORTED: usize = 5;

/// The response to `NAMESPACE/NAME/SYSTEM/versions`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub(crate) struct ModuleVersionsResponse {
    /// The listed modules. Only the first entry is read.
    #[serde(deserialize_with = "json::null_as_default")]
    pub(crate) modules: Vec<Option<ListedModule>>,
    /// Messages for the user, as in a provider's list of versions. `provender serve` sends them,
    /// and the tools do not read them.
    #[serde(deserialize_with = "json::invalid_as_none")]
    pub(crate) warnings: Option<Vec<String>>,
}

/// An entry of [`ModuleVersionsResponse`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub(crate) struct ListedModule {
    #[serde(deserialize_with = "json::null_as_default")]
    pub(crate) versions: Vec<ListedModuleVersion>,
}

/// A version of a [`ListedModule`], which may be invalid.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub(crate) struct ListedModuleVersion {
    #[serde(deserialize_with = "json::null_as_default")]
    pub(crate) version: String,
    /// When OpenTofu's registry found the release. The tools do not read it.
    #[serde(deserialize_with = "json::invalid_as_none")]
    pub(crate) discovered: Option<Timestamp>,
    #[serde(deserialize_with = "json::invalid_as_none")]
    pub(crate) deprecation: Option<Deprecation>,
}

/// The versions of a module that a registry or mirror offers.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct AvailableModuleVersions {
    /// The valid versions in the order of the response, because the first of several versions with
    /// equal precedence is selected.
    pub versions: Vec<ModuleVersion>,
    /// When OpenTofu's registry found the releases (facts/serving 5.2), by normalized version.
    pub discovered: BTreeMap<ModuleVersion, Timestamp>,
    /// Why the registry advises against a version, by normalized version. The texts are sanitized
    /// for printing.
    pub deprecations: BTreeMap<ModuleVersion, String>,
    /// The first few versions that cannot be parsed, as received.
    pub unparsable: Vec<String>,
    /// The first few warnings, as received.
    pub(crate) warnings: Vec<String>,
}

impl AvailableModuleVersions {
    /// Parses a `versions` response. Returns `None` if it has no modules.
    ///
    /// Fails if the JSON is invalid, or a member has the wrong type. Invalid versions are skipped.
    pub fn parse(body: &[u8]) -> Result<Option<Self>, JsonError> {
        let ModuleVersionsResponse { modules, warnings } = json::from_first_value(body)?;
        let Some(module) = modules.into_iter().next().flatten() else {
            return Ok(None);
        };

        let warnings = warnings.into_iter().flatten().take(MAX_REPORTED).collect();
        let mut available = Self { warnings, ..Self::default() };
        for ListedModuleVersion { version: text, discovered, deprecation } in module.versions {
            match text.parse::<ModuleVersion>() {
                Ok(version) => {
                    if let Some(time) = discovered {
                        let latest =
                            available.discovered.entry(version.normalized()).or_insert(time);
                        *latest = time.max(*latest);
                    }
                    if let Some(reason) = deprecation.and_then(Deprecation::into_reason) {
                        available.deprecations.insert(version.normalized(), reason);
                    }
                    available.versions.push(version);
                }
                Err(_) if available.unparsable.len() < MAX_REPORTED => {
                    available.unparsable.push(text);
                }
                Err(_) => {}
            }
        }

        Ok(Some(available))
    }

    /// Logs the server's warnings.
    pub fn report_warnings(&self, addr: &ModuleAddr) {
        for warning in &self.warnings {
            let warning = sanitize_server_text(warning);
            tracing::warn!("the registry has a warning about `{addr}`: {warning}");
        }
    }
}

/// The body of a response with status 200 to `VERSION/download`, which only OpenTofu reads.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct ModuleDownloadResponse {
    /// The location of the package, or empty if only the header contains it.
    #[serde(deserialize_with = "json::null_as_default")]
    pub(crate) location: String,
    /// `use_registry_credentials`: if set, the location is downloaded directly, with the host's
    /// token if true (facts/modules 2.4).
    #[serde(rename = "use_registry_credentials")]
    pub(crate) direct: Option<bool>,
}

impl ModuleDownloadResponse {
    /// Parses the first JSON value of `body`, and ignores the rest.
    ///
    /// Fails if the JSON is invalid, or a member has the wrong type.
    pub fn parse(body: &[u8]) -> Result<Self, JsonError> {
        json::from_first_value(body)
    }
}

/// A module source and who chose it: the user or a third party. That decides which credentials and
/// networks a download may use, so that a third party cannot get private files into a mirror
/// (promise 6).
///
/// This is not part of a registry protocol. It is defined here because the module registry client
/// is the lowest layer that returns one; `git`, `module` and `mirror` use it for all remote
/// sources.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SpecifiedModule {
    pub module: RemoteModule,
    pub specified_by: SpecifiedBy,
}

impl SpecifiedModule {
    /// The source of the whole package, without the subdirectory.
    #[must_use]
    pub fn without_subdir(&self) -> Self {
        Self { module: self.module.with_subdir(""), specified_by: self.specified_by }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_first_module_and_the_first_value_count() {
        let body = b"{\"modules\":[{\"versions\":[{\"version\":\"v1.0\"},{\"version\":\"x\"}]},{\"versions\":[{}]}]} trailing";
        let available = AvailableModuleVersions::parse(body).unwrap().unwrap();
        assert_eq!(available.versions[0].to_string(), "1.0.0");
        assert_eq!(available.unparsable, ["x"]);

        assert_eq!(AvailableModuleVersions::parse(b"{\"modules\":[]}").unwrap(), None);
        assert!(AvailableModuleVersions::parse(b"\xef\xbb\xbf{}").is_err());
    }

    #[test]
    fn download_response_may_request_registry_credentials() {
        let parse = |body: &str| ModuleDownloadResponse::parse(body.as_bytes());
        assert_eq!(parse("{}").unwrap(), ModuleDownloadResponse::default());

        let direct = parse("{\"location\":\"x\",\"use_registry_credentials\":true}").unwrap();
        assert_eq!((direct.location.as_str(), direct.direct), ("x", Some(true)));

        for body in ["", "<html>", "{\"location\":1}", "{\"use_registry_credentials\":\"x\"}"] {
            assert!(parse(body).is_err(), "{body}");
        }
    }
}
