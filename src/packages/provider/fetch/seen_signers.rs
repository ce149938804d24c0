//! Collects the keys that signed packages in this run, and saves them as known signers.

use std::sync::Arc;
use std::time::SystemTime;

use parking_lot::Mutex;

use provender_foundation::address::ProviderAddr;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::task::poll_until_ready;
use provender_protocols::signature::{KnownSigners, KnownSignersFile};

use crate::provider::verify::TrustSource;

/// The signers of the packages that a run has installed or locked. Clones share them.
#[derive(Debug, Clone, Default)]
pub struct SeenSigners(Arc<Mutex<KnownSigners>>);

impl SeenSigners {
    /// Records the signer of a verified package.
    pub(crate) fn record(&self, addr: &ProviderAddr, trust_source: &TrustSource) {
        // An alias names other providers in other root modules.
        if let TrustSource::Key(signer) = trust_source
            && !addr.hostname().is_backend_alias()
        {
            let keys = [signer.fingerprint.clone()];
            self.lock().add(addr, keys, &today());
        }
    }

    /// Saves these signers and the `revoked` keys in `file`. Only the first signers of a provider
    /// are trusted, because the tools accept every key that a registry lists, and `mirror` does
    /// not.
    pub(crate) async fn save(
        &self,
        file: &KnownSignersFile,
        revoked: impl IntoIterator<Item = String>,
    ) -> Result<(), Diagnostic> {
        let mut new = self.lock().clone();
        new.revoke(revoked, &today());
        add_for_new_providers(file, new).await
    }

    fn lock(&self) -> parking_lot::MutexGuard<'_, KnownSigners> {
        self.0.lock()
    }
}

/// Like [`add_signers`], but only for providers that the file does not have yet.
///
/// Fails if the file is malformed, or cannot be read or written.
pub async fn add_for_new_providers(
    file: &KnownSignersFile,
    mut new: KnownSigners,
) -> Result<(), Diagnostic> {
    new.remove_providers_in(&file.read()?);
    add_signers(file, &new).await
}

/// Adds signers to a file, and waits while another process writes to it.
///
/// Fails if the file is malformed, or cannot be read or written.
pub async fn add_signers(file: &KnownSignersFile, new: &KnownSigners) -> Result<(), Diagnostic> {
    let try_add = || {
        let file = file.clone();
        let new = new.clone();
        move || file.try_add(&new)
    };
    poll_until_ready(try_add, || {}).await
}

/// The current date in UTC, e.g. `17 Dec 2026`.
pub fn today() -> String {
    let date = httpdate::fmt_http_date(SystemTime::now());
    date.get(5..16).unwrap_or_default().to_owned()
}
