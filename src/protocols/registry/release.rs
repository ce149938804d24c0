//! What a registry says about a release besides its packages: its deprecation and its date.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use provender_foundation::address::{Hostname, Tool};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::json;
use provender_foundation::secret::sanitize_server_text;

use crate::registry::api_client::ApiClient;
use crate::registry::discovery::RegistryKind;

/// A registry's reason for advising against a version. Terraform and OpenTofu do not read it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Deprecation {
    reason: String,
}

impl Deprecation {
    /// A deprecation with `reason` as its text for users.
    pub fn new(reason: &str) -> Self {
        Self { reason: reason.to_owned() }
    }

    /// The reason, safe to print; `None` if the registry has sent an empty object.
    pub(crate) fn into_reason(self) -> Option<String> {
        (!self.reason.is_empty()).then(|| sanitize_server_text(&self.reason))
    }
}

/// The size limit for the details of a release, which include its documentation.
const MAX_RESPONSE_SIZE: u64 = 16 << 20;

/// The response to `VERSION` below a provider or a module. `provender serve` sends it, too.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct ReleaseResponse {
    /// `None` if the server knows no date.
    pub published_at: Option<Timestamp>,
}

/// The later of two dates that a registry states, in whole seconds. A mirror stores it like that, and
/// [`is_stated_date`] then tells it from a time that the mirror has only assumed.
pub(super) fn stated_date(dates: [Option<Timestamp>; 2]) -> Option<Timestamp> {
    Timestamp::from_second(dates.into_iter().flatten().max()?.as_second()).ok()
}

/// Whether a release date is from a registry or a signature. A mirror that gets none stores the time
/// of its clock, which has a fraction of a second.
pub fn is_stated_date(date: Timestamp) -> bool {
    date.subsec_nanosecond() == 0
}

impl ApiClient {
    /// When the release at `path` was published; `None` if the registry of `host` does not report
    /// it.
    ///
    /// Only the registry that has the release is asked, so no other server learns its name.
    pub(crate) async fn published_at(
        &self,
        host: &Hostname,
        path: String,
        release: &str,
    ) -> Result<Option<Timestamp>, Diagnostic> {
        if host.for_comparison() != Tool::Terraform.default_host() {
            return Ok(None);
        }

        let description = format!("the publication date of {release}");
        let response = self.send(host, path, description, MAX_RESPONSE_SIZE).await?;
        let time = json::from_first_value(&response.response.body)
            .map(|document: ReleaseResponse| document.published_at);

        // A `host` block may name a mirror that only implements the registry protocol. Its web
        // server may return an HTML page or a 4xx status here, which means that the date is
        // unknown.
        if self.discovery.has_override(host) && response.response.status < 500 {
            return Ok(time.unwrap_or_default());
        }
        // The signature of a provider has a date, too. A module without one would escape the minimum
        // release age.
        if response.is_not_found() && self.kind == RegistryKind::Providers {
            return Ok(None);
        }

        response.expect_status(&[200])?;
        time.map_err(|source| response.malformed_error(&source))
    }
}
