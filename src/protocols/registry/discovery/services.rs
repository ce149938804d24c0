//! The services that a host announces, and their URLs (facts/providers 1.10, 1.12 to 1.14).

use std::collections::BTreeMap;

use serde_json::Value;
use url::Url;

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::json::{self, JsonError};
use provender_foundation::secret::{RedactedUrl, excerpt};
use provender_settings::ServiceValue;
use provender_settings::hcl1::{Value as Setting, ValueKind};

use crate::http::{is_https_or_loopback, is_safe_reference, upgrade_reference};

/// The id of the login service, the only service whose value is an object instead of a URL.
pub(crate) const LOGIN_SERVICE: &str = "login.v1";

/// The id of a service: its name, `.v`, and the version of its protocol.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct ServiceId(&'static str);

impl ServiceId {
    /// The provider registry protocol (facts/providers 2).
    pub const PROVIDERS_V1: Self = Self("providers.v1");

    /// The module registry protocol (facts/modules 2).
    pub const MODULES_V1: Self = Self("modules.v1");

    /// A service with the given key in discovery documents, which is matched literally.
    pub const fn new(key: &'static str) -> Self {
        Self(key)
    }

    /// The id without its version.
    fn name(self) -> &'static str {
        self.0.split('.').next().unwrap_or(self.0)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum RegistryKind {
    Providers,
    Modules,
}

impl RegistryKind {
    /// The service that announces this kind of registry.
    pub(crate) fn service(self) -> ServiceId {
        match self {
            Self::Providers => ServiceId::PROVIDERS_V1,
            Self::Modules => ServiceId::MODULES_V1,
        }
    }

    /// The word for this kind in messages.
    pub(crate) fn noun(self) -> &'static str {
        match self {
            Self::Providers => "provider",
            Self::Modules => "module",
        }
    }

    /// The plural of [`Self::noun`], which also names the service and the list in a listing.
    pub(crate) fn plural(self) -> &'static str {
        self.service().name()
    }
}

/// The services of a host: service ids with their values, and the base URL for relative values.
#[derive(Debug, Clone)]
pub struct Services {
    host: Hostname,
    pub(super) base: Url,
    values: BTreeMap<String, Option<String>>,
    pub(super) redirect_chain: Vec<RedactedUrl>,
    /// The value of `login.v1`, the only service that is not just a URL.
    pub(super) login: Option<Value>,
}

impl Services {
    /// `values` maps service ids to URLs, which may be relative to `base`. `None` stands for a
    /// value that is not a string.
    pub fn new(host: Hostname, base: Url, values: BTreeMap<String, Option<String>>) -> Self {
        Self { host, base, values, redirect_chain: Vec::new(), login: None }
    }

    /// All URLs visited to get the discovery document, including redirects; empty if no request was
    /// made.
    pub fn redirect_chain(&self) -> &[RedactedUrl] {
        &self.redirect_chain
    }

    /// The announced versions of a service, usable or not. For example, `tfe` finds `tfe.v2` and
    /// `tfe.v2.1`.
    pub(crate) fn service_versions(&self, name: &str) -> Vec<String> {
        let is_version =
            |key: &&String| key.strip_prefix(name).is_some_and(|rest| rest.starts_with('.'));
        self.values.keys().filter(is_version).cloned().collect()
    }

    /// Parses a discovery document from the URL `base`: a single object, or `null` (facts/providers
    /// 1.10).
    ///
    /// Fails if the JSON is invalid or is any other kind of value. URLs are validated only when
    /// they are used.
    pub fn parse(host: Hostname, base: Url, document: &[u8]) -> Result<Self, JsonError> {
        let members: Option<BTreeMap<String, Value>> = json::from_slice(document)?;
        let members = members.unwrap_or_default();

        let login = members.get(LOGIN_SERVICE).cloned();
        let values = members.into_iter().map(|(id, value)| (id, value.as_str().map(str::to_owned)));
        Ok(Self { login, ..Self::new(host, base, values.collect()) })
    }

    /// Whether the host announces a URL for `service`, valid or not.
    pub fn offers(&self, service: ServiceId) -> bool {
        matches!(self.values.get(service.0), Some(Some(_)))
    }

    /// Whether the host is more than a registry: it announces `tfe.v2` or `login.v1`, for example.
    pub fn has_other_services(&self) -> bool {
        let mut names = self.values.keys().filter_map(|id| id.split_once(".v"));
        names.any(|(name, _version)| !matches!(name, "providers" | "modules"))
    }

    /// The URL of `service`, with relative values resolved and the fragment dropped.
    ///
    /// Fails with kind `NotFound` if the host does not offer it, and `Remote` if the URL is
    /// invalid.
    pub fn url(&self, service: ServiceId) -> Result<Url, Diagnostic> {
        match self.values.get(service.0) {
            Some(Some(value)) => self.resolve(service, value),
            Some(None) | None => Err(self.not_offered_error(service)),
        }
    }

    fn resolve(&self, service: ServiceId, value: &str) -> Result<Url, Diagnostic> {
        let url_error = |reason: &str| {
            let host = &self.host;
            let value = redact(value);
            let id = service.0;
            let message = format!("`{host}` has the invalid URL `{value}` for `{id}`: {reason}");
            bad_discovery(host, message)
        };

        // A user may configure a service without TLS in a `host` block. A document received over
        // https may only announce one on its own host.
        let is_announced = !self.redirect_chain.is_empty();
        let host_url = self.host.url("/");
        let value = if is_announced { &upgrade_reference(&host_url, value) } else { value };

        let url =
            resolve_service_url(&self.base, value).map_err(|bad| url_error(&bad.to_string()))?;
        if is_announced && !is_https_or_loopback(&url) && !is_safe_reference(&host_url, &url) {
            return Err(url_error("it leads from https to an unencrypted connection"));
        }

        Ok(url)
    }

    fn not_offered_error(&self, service: ServiceId) -> Diagnostic {
        let other_versions = self.service_versions(service.name());

        let host = &self.host;
        let id = service.0;
        let message = if self.values.contains_key(id) {
            format!("host `{host}` offers `{id}`, but not as a URL")
        } else if other_versions.is_empty() {
            format!("host `{host}` does not offer a registry of this kind (`{id}`)")
        } else {
            let other_versions = other_versions.join("`, `");
            format!("host `{host}` does not offer `{id}` in a usable form, only `{other_versions}`")
        };

        let outage = self
            .values
            .is_empty()
            .then_some("if it has worked before, the registry is blocked or down");
        ErrorKind::NotFound.error(message).hint(format!(
            "check the hostname in the address, or set the registry's URL in a `host \"{host}\"` block of the CLI configuration"
        )).with_hints(outage)
    }
}

/// The error for a host whose service discovery is set up wrongly.
pub(crate) fn bad_discovery(host: &Hostname, message: String) -> Diagnostic {
    ErrorKind::Remote.error(message).hint(format!(
        "fix `https://{}/.well-known/terraform.json`, or the `host \"{host}\"` block of the CLI configuration if you have one",
        host.for_comparison()
    ))
}

/// Prepares a value for messages: masks passwords in URLs and truncates long text.
fn redact(value: &str) -> String {
    match Url::parse(value) {
        Ok(url) => RedactedUrl::new(&url).to_string(),
        Err(_) => excerpt(value, 200),
    }
}

/// Why a value in a discovery document is not a usable URL.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ServiceUrlError {
    #[error("it is not a URL")]
    NotAUrl,
    #[error("its scheme is neither `https` nor `http`")]
    Scheme,
    #[error("it contains a user name or password")]
    UserInformation,
}

/// Resolves `value` against `base`, the final URL of the discovery document. The fragment is
/// removed.
///
/// The values come from discovery documents and may be hostile. Schemes other than http and https,
/// user information that would become an `Authorization` header, and malformed relative references
/// are refused.
pub(crate) fn resolve_service_url(base: &Url, value: &str) -> Result<Url, ServiceUrlError> {
    if has_colon_without_scheme(value) {
        return Err(ServiceUrlError::NotAUrl);
    }

    let mut url = base.join(value).map_err(|_| ServiceUrlError::NotAUrl)?;
    if !matches!(url.scheme(), "http" | "https") {
        return Err(ServiceUrlError::Scheme);
    }
    if !url.username().is_empty() || url.password().is_some() {
        return Err(ServiceUrlError::UserInformation);
    }

    url.set_fragment(None);
    Ok(url)
}

/// Whether the first segment of `value` has a colon that does not end a scheme. RFC 3986, section
/// 4.2, does not allow such relative references, but the URL parser reads them as paths.
fn has_colon_without_scheme(value: &str) -> bool {
    let first = value.split(['/', '?', '#']).next().unwrap_or_default();
    let Some((scheme, _)) = first.split_once(':') else {
        return false;
    };

    let is_scheme = scheme.starts_with(|c: char| c.is_ascii_alphabetic())
        && scheme.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '+' | '-' | '.'));
    !is_scheme
}

/// The value of a service. A list with one object is converted to that object, since the JSON form
/// of the CLI configuration writes blocks like this (facts/login 1).
pub(crate) fn service_to_json(value: &ServiceValue) -> Value {
    match value {
        ServiceValue::Url(text) => Value::String(text.clone()),
        ServiceValue::Other(setting) => match setting.kind.as_list() {
            Some([only]) => to_json(only),
            Some(_) | None => to_json(setting),
        },
    }
}

fn to_json(setting: &Setting) -> Value {
    match &setting.kind {
        ValueKind::Null => Value::Null,
        ValueKind::Bool(flag) => Value::Bool(*flag),
        ValueKind::Number(text) => text.parse().map_or_else(|_| text.clone().into(), Value::Number),
        ValueKind::String(text) => Value::String(text.clone()),
        ValueKind::List(values) => Value::Array(values.iter().map(to_json).collect()),
        ValueKind::Object(body) => {
            let items = body.items.iter();
            items
                .filter_map(|item| Some((item.keys.first()?.text.clone(), to_json(&item.value))))
                .collect()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn services(value: &str) -> Services {
        Services::new(
            "example.com".parse().unwrap(),
            "https://example.com/tenants/7/services".parse().unwrap(),
            BTreeMap::from([("providers.v1".to_owned(), Some(value.to_owned()))]),
        )
    }

    #[test]
    fn values_resolve_against_the_final_discovery_url() {
        for (value, expected) in [
            ("", "https://example.com/tenants/7/services"),
            ("?api=providers", "https://example.com/tenants/7/services?api=providers"),
            ("../../../api/", "https://example.com/api/"),
            ("HTTP://Intranet:80", "http://intranet/"),
            ("/v1/?x=1#frag", "https://example.com/v1/?x=1"),
        ] {
            let url = services(value).url(ServiceId::PROVIDERS_V1).unwrap();
            assert_eq!(url.as_str(), expected, "{value}");
        }
    }

    #[test]
    fn refuses_other_schemes_and_user_information() {
        for value in
            ["mailto:ops@example.com", "https://u:p@example.com/", "https://", "10.0.0.7:8443/api/"]
        {
            let error = services(value).url(ServiceId::PROVIDERS_V1).unwrap_err();
            assert!(error.to_string().contains("has the invalid URL"), "{value}: {error}");
        }
    }

    #[test]
    fn https_document_cannot_announce_http_on_another_host() {
        let redirect_chain = vec![RedactedUrl::new(&"https://example.com/".parse().unwrap())];
        for (value, is_refused) in [
            ("http://example.net/v1/", true),
            ("http://example.com/v1/", false),
            ("http://127.0.0.1/v1/", false),
            ("/v1/", false),
        ] {
            let services = Services { redirect_chain: redirect_chain.clone(), ..services(value) };
            let url = services.url(ServiceId::PROVIDERS_V1);
            assert_eq!(url.is_err(), is_refused, "{value}");
        }
    }

    #[test]
    fn errors_do_not_contain_passwords() {
        let error = services("https://u:hunter2@example.com/").url(ServiceId::PROVIDERS_V1);
        let text = error.unwrap_err().to_string();
        assert!(text.contains("https://***@example.com/"), "{text}");
    }

    #[test]
    fn reports_other_versions_of_the_service() {
        let services = Services::new(
            "example.com".parse().unwrap(),
            "https://example.com/".parse().unwrap(),
            BTreeMap::from([
                ("providers.v2".to_owned(), Some("/".to_owned())),
                ("providers.v3".to_owned(), None),
                ("modules.v1".to_owned(), Some("/".to_owned())),
            ]),
        );

        let error = services.url(ServiceId::PROVIDERS_V1).unwrap_err();
        assert!(error.to_string().ends_with("only `providers.v2`, `providers.v3`"), "{error}");
        assert_eq!(error.kind(), ErrorKind::NotFound);
    }
}
