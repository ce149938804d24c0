//! The signers that a run has seen, and how they are saved.

use std::sync::Arc;
use std::time::SystemTime;

use parking_lot::Mutex;

use crate::address::ProviderAddr;
use crate::disk;
use crate::document::{KnownSigners, Voucher};
use crate::failure::Diagnostic;
use crate::store::SignerFile;

/// The signers of the packages that a run has installed or locked. Clones share them.
#[derive(Debug, Clone, Default)]
pub struct SeenSigners(Arc<Mutex<KnownSigners>>);

impl SeenSigners {
    /// Records the signer of a verified package.
    pub(in crate::ops) fn note(&self, addr: &ProviderAddr, voucher: &Voucher) {
        if let Voucher::Key(signer) = voucher {
            let keys = [signer.fingerprint.clone()];
            self.seen().add(addr, keys, &today());
        }
    }

    /// Saves these signers and the `revoked` keys in `file`. Only the first signers of a provider
    /// are trusted, because the tools accept every key that a registry lists, and `mirror` does
    /// not.
    pub async fn remember(
        &self,
        file: &SignerFile,
        revoked: impl IntoIterator<Item = String>,
    ) -> Result<(), Diagnostic> {
        let mut new = self.seen().clone();
        new.revoke(revoked, &today());
        add_first(file, new).await
    }

    fn seen(&self) -> parking_lot::MutexGuard<'_, KnownSigners> {
        self.0.lock()
    }
}

/// Like [`add`], but only for providers that the file does not have yet.
pub(in crate::ops) async fn add_first(
    file: &SignerFile,
    mut new: KnownSigners,
) -> Result<(), Diagnostic> {
    new.forget_known(&file.read()?);
    add(file, &new).await
}

/// Adds signers to a file, and waits while another process writes to it.
pub(in crate::ops) async fn add(file: &SignerFile, new: &KnownSigners) -> Result<(), Diagnostic> {
    let ask = || {
        let (file, new) = (file.clone(), new.clone());
        move || file.try_add(&new)
    };
    disk::when_free(ask, || {}).await
}

/// For example `17 Dec 2026`.
pub(in crate::ops) fn today() -> String {
    let date = httpdate::fmt_http_date(SystemTime::now());
    date.get(5..16).unwrap_or_default().to_owned()
}
