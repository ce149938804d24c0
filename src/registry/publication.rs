//! When Terraform's public registry published a release (facts/serving 5.3).
//!
//! Only the registry that has the release is asked, so no other server learns its name.

use jiff::Timestamp;
use serde::Deserialize;

use crate::address::{Hostname, Tool};
use crate::document::json;
use crate::failure::Diagnostic;
use crate::registry::call::{Call, Caller};

/// The answer contains texts from the documentation of the release.
const CAP: u64 = 16 << 20;

#[derive(Deserialize)]
struct ReleaseResponse {
    published_at: Option<Timestamp>,
}

impl Caller {
    /// When the release at `path` was published; `None` if the registry of `host` does not say.
    pub(super) async fn published(
        &self,
        host: &Hostname,
        path: String,
        release: &str,
    ) -> Result<Option<Timestamp>, Diagnostic> {
        if host.for_comparison() != Tool::Terraform.default_host() {
            return Ok(None);
        }
        let what = format!("the publication date of {release}");
        let reply = self.call(Call { host, path, what, cap: CAP }).await?;
        let time =
            json::from_first_value(&reply.answer.body).map(|it: ReleaseResponse| it.published_at);
        // A `host` block may name a mirror that has nothing but the protocol. A web server then answers
        // with a page, or refuses to list a directory.
        if self.discovery.is_configured(host) && reply.answer.status < 500 {
            return Ok(time.unwrap_or_default());
        }
        reply.expect(&[200])?;
        time.map_err(|source| reply.malformed(&source))
    }
}
