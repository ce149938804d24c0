//! The rule for an outage: if the host of a provider's checksums or of a git module is down or limits
//! requests, and the cache has the release, `install` uses the cache at once.
//!
//! This file says what an outage is. `provider/source/outage.rs` and `module/fetch/outage.rs` say what
//! the cache may supply during one.

use std::collections::BTreeSet;

use parking_lot::Mutex;
use url::Url;

use provender_foundation::diagnostic::{Diagnostic, with_causes};

/// Whether `error` means no connection, a timeout, a rate limit or a failure of the server. A host that
/// refuses a request is up, and may have withdrawn the access or the release.
pub(crate) fn is_outage(error: &Diagnostic) -> bool {
    error.request_failure().is_some_and(|failure| failure.is_transient)
}

/// The hosts for which the cache has stood in. They are not asked again for what the cache has.
#[derive(Debug, Default)]
pub(crate) struct FailedHosts(Mutex<BTreeSet<String>>);

impl FailedHosts {
    pub(crate) fn contains(&self, url: &Url) -> bool {
        self.0.lock().contains(&host_key(url))
    }

    /// Records that the cache stands in for the host of `url` after `error`. The warning has one text
    /// for all kinds of packages, so that it is printed once for each host.
    pub(crate) fn insert(&self, url: &Url, error: &Diagnostic) {
        tracing::info!("{}", with_causes(error));

        if self.0.lock().insert(host_key(url)) {
            tracing::warn!(
                "`{}` is down or limits requests, so the cached checksums and modules are used",
                url.host_str().unwrap_or_default()
            );
        }
    }
}

fn host_key(url: &Url) -> String {
    url[url::Position::BeforeHost..url::Position::AfterPort].to_owned()
}
