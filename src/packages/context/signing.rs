//! The rules for signatures in a run, and the revocations that are remembered between runs.

use std::path::Path;

use provender_foundation::address::Tool;
use provender_protocols::signature::{
    ExpiredKeyPolicy, GpgEnforcement, KnownSigners, KnownSignersFile, SignerFiles,
};
use provender_settings::{environment, user_data_dir};

use crate::cache::PackageCache;
use crate::context::run_context::RunContext;
use crate::provider::{add_signers, today};

impl RunContext<'_> {
    /// The files that list revoked and allowed keys. `keys_file` is the value of `--keys`.
    pub fn signer_files(&self, keys_file: Option<&Path>) -> SignerFiles {
        let dir =
            user_data_dir(self.environment).filter(|dir| !self.settings.checkout.contains(dir));

        SignerFiles {
            revoked: dir.map(|dir| KnownSignersFile::in_dir(&dir)),
            named: keys_file.map(|file| KnownSignersFile::new(self.resolve_path(file))),
        }
    }

    /// Remembers the revocations that this run has seen.
    pub async fn save_revocations(&self) {
        let revoked = self.shared.revocations.fingerprints();
        if revoked.is_empty() {
            return;
        }

        let mut list = KnownSigners::default();
        list.revoke(revoked, &today());

        if let Some(file) = self.signer_files(None).revoked
            && let Err(error) = add_signers(&file, &list).await
        {
            tracing::warn!("cannot remember revoked signing keys: {error}");
        }
    }

    /// The package cache, created if needed; `None` if that fails.
    pub fn writable_cache(&self) -> Option<PackageCache> {
        let cache = self.cache.open_or_create()?;
        Some(cache.with_signature_rules(self.shared.revocations.clone(), self.enforcement()))
    }

    /// The package cache, if it exists.
    pub fn existing_cache(&self) -> Option<PackageCache> {
        let cache = self.cache.open_existing()?;
        Some(cache.with_signature_rules(self.shared.revocations.clone(), self.enforcement()))
    }

    /// Whether packages from OpenTofu's registry must be signed. They must only if
    /// `OPENTOFU_ENFORCE_GPG_VALIDATION` is exactly `true`.
    pub fn enforcement(&self) -> GpgEnforcement {
        let variable = environment::OPENTOFU_ENFORCE_GPG_VALIDATION;
        match self.environment.get(variable) {
            Some("true") => GpgEnforcement::Strict,
            Some(_) | None => GpgEnforcement::Lenient,
        }
    }

    /// How to treat signatures by expired keys: as `--expired-keys` says, or else as `tool` does.
    pub fn expired_keys(&self, tool: Tool) -> ExpiredKeyPolicy {
        let variable = environment::OPENTOFU_ENFORCE_GPG_EXPIRATION;
        let is_enforced = self.environment.get(variable) == Some("true");
        self.settings.expired_keys.unwrap_or(ExpiredKeyPolicy::for_tool(tool, is_enforced))
    }
}
