//! The facts about a mirror that are needed to write the settings for the far side.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use url::Url;

use crate::address::{ServicePath, Tool};
use crate::json;
use crate::json::JsonError;
use crate::mirror::client_config::{cli_config, git_config, nginx, readme};

/// The URL of a mirror until the user sets one.
const PLACEHOLDER_URL: &str = "https://mirror.example.com/";

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ClientSettings {
    /// The URL of its root. The path ends with `/`.
    pub url: Url,
    /// The path, on the clients, of the CA file for the mirror's server, if the system does not
    /// trust its certificate.
    pub ca_file: Option<String>,
}

#[derive(Serialize, Deserialize)]
struct SettingsDocument {
    url: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    ca_file: Option<String>,
}

/// A mirror as seen from the far side.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ClientConfig {
    pub settings: ClientSettings,
    /// The URL of the bucket that it is in; `None` for a directory, which needs a web server.
    pub bucket: Option<String>,
    pub has_providers: bool,
    /// The hosts whose signed providers it serves like their registries.
    pub signed: BTreeSet<String>,
    /// The tools that the mirror supports: both, unless it only has packages from the registry of
    /// one of them.
    pub tools: Vec<Tool>,
    /// The hosts of its module registries, each with the location of its provider registry, if that
    /// is known.
    pub registries: BTreeMap<String, Option<ServicePath>>,
    pub repositories: Vec<MirroredRepository>,
    /// The servers whose archives it contains, with the answers for each path.
    pub servers: BTreeMap<ArchiveServer, BTreeMap<String, ArchiveResponse>>,
    /// Modules that are in a subdirectory of their archive.
    pub locations: Vec<SubdirLocation>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct MirroredRepository {
    /// The path below the mirror's root. The parts are not encoded.
    pub path: Vec<String>,
    /// The URLs that git uses for it.
    pub urls: Vec<String>,
}

/// The mirror's answer to a request for an archive.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ArchiveResponse {
    /// The file at this path below the mirror's root.
    File(String),
    /// The location of the package, as sent by the original server.
    Redirect(String),
}

/// A server whose archives a mirror contains.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ArchiveServer {
    pub host: String,
    pub port: u16,
    /// Whether it uses https.
    pub has_tls: bool,
}

/// A registry's answer for a module that is in a subdirectory of its archive.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SubdirLocation {
    /// The path of `download` below the mirror's root.
    pub path: String,
    pub location: String,
}

impl Default for ClientSettings {
    fn default() -> Self {
        Self { url: PLACEHOLDER_URL.parse().expect("a valid URL"), ca_file: None }
    }
}

fn is_of_host(c: char) -> bool {
    c.is_ascii_alphanumeric() || "-._:[]".contains(c)
}

impl ClientSettings {
    /// Settings for a mirror that is served at `url`, whose path gets a `/` at its end. `None` if
    /// it is not an https URL, which both tools require for network mirrors, if it has a query,
    /// fragment, user or unusual characters, which could mean something to a shell, or if the path of the CA file contains a line break.
    pub(crate) fn new(url: &str, ca_file: Option<String>) -> Option<Self> {
        let mut url = Url::parse(url).ok()?;
        let is_plain = url.query().is_none()
            && url.fragment().is_none()
            && url.username().is_empty()
            && url.password().is_none()
            && url.host_str().is_some_and(|host| host.chars().all(is_of_host))
            && url.path().chars().all(|c| c.is_ascii_alphanumeric() || "/-._~%+".contains(c));
        let is_line = |file: &String| !file.contains(char::is_control);
        if !is_plain || !ca_file.iter().all(is_line) || url.scheme() != "https" || !url.has_host() {
            return None;
        }
        if !url.path().ends_with('/') {
            url.set_path(&format!("{}/", url.path()));
        }
        Some(Self { url, ca_file })
    }

    /// Whether the user has not set a URL yet.
    pub(crate) fn is_placeholder(&self) -> bool {
        self.url.as_str() == PLACEHOLDER_URL
    }

    /// Reads a document written by [`Self::render`].
    pub(crate) fn parse(document: &[u8]) -> Result<Self, JsonError> {
        let SettingsDocument { url, ca_file } = json::from_slice(document)?;
        Self::new(&url, ca_file)
            .ok_or_else(|| JsonError::invalid("url", &"expected the https URL of a directory"))
    }

    /// The settings as a document for the next run.
    pub(crate) fn render(&self) -> String {
        let document =
            SettingsDocument { url: self.url.to_string(), ca_file: self.ca_file.clone() };
        format!("{:#}\n", serde_json::json!(document))
    }
}

impl ArchiveServer {
    /// The host, with its port unless that is the default port of the scheme.
    pub(crate) fn name(&self) -> String {
        if self.has_default_port() {
            self.host.clone()
        } else {
            format!("{}:{}", self.host, self.port)
        }
    }

    /// Whether the port is the default port of the scheme.
    pub(super) fn has_default_port(&self) -> bool {
        self.port == if self.has_tls { 443 } else { 80 }
    }
}

impl ClientConfig {
    /// The supported tools as text.
    pub(super) fn tool_names(&self) -> String {
        let names: Vec<_> = self.tools.iter().map(|tool| format!("`{tool}`")).collect();
        names.join(" and ")
    }

    /// Marks a `README.md` that a later run may overwrite.
    pub(crate) const README_MARK: &str = readme::MARK;

    /// Removes and returns the servers with the same name and port as the mirror itself.
    pub(crate) fn take_conflicting_servers(&mut self) -> Vec<ArchiveServer> {
        let url = self.settings.url.clone();
        let (host, port) = (url.host_str(), url.port_or_known_default());
        let is_own = |it: &ArchiveServer| Some(it.host.as_str()) == host && Some(it.port) == port;
        let all = std::mem::take(&mut self.servers).into_iter();
        let (own, others): (BTreeMap<_, _>, _) = all.partition(|(server, _)| is_own(server));
        self.servers = others;
        own.into_keys().collect()
    }

    /// The CLI configuration for both tools.
    pub(crate) fn cli_config(&self) -> String {
        cli_config::render(self)
    }

    /// The CLI configuration that uses the mirror as a registry; `None` if no provider is signed.
    pub(crate) fn registry_config(&self) -> Option<String> {
        (!self.signed.is_empty()).then(|| cli_config::render_registries(self))
    }

    /// The git configuration, or `None` if there are no repositories.
    pub(crate) fn git_config(&self) -> Option<String> {
        (!self.repositories.is_empty()).then(|| git_config::render(self))
    }

    /// The nginx configuration, which is included in its `http` block.
    pub(crate) fn nginx(&self) -> String {
        nginx::render(self)
    }

    /// The instructions for the mirror, which begin with [`Self::README_MARK`].
    pub(crate) fn readme(&self) -> String {
        readme::render(self)
    }

    /// The URL of a path below the mirror's root. The parts are encoded.
    pub(super) fn url_for<'p>(&self, parts: impl IntoIterator<Item = &'p str>) -> Url {
        let mut url = self.settings.url.clone();
        if let Ok(mut segments) = url.path_segments_mut() {
            segments.pop_if_empty().extend(parts);
        }
        url
    }
}
