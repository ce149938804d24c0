//! `logout`: deletes a host's token and reports what still provides one (facts/login 5). The token
//! itself stays valid on the server, as with the tools.

use std::collections::BTreeSet;

use crate::address::Hostname;
use crate::auth::{Credentials, CredentialsHelper, CredentialsSource, Storage};
use crate::failure::Diagnostic;
use crate::ops::{LoginParts, auth_status};

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LogoutOutcome {
    pub host: Hostname,
    /// `None` if there was no token.
    pub removed_from: Option<Storage>,
    /// Another source that still provides a token for the host.
    pub remaining: Option<CredentialsSource>,
}

/// `reread` returns the credentials that the next command will find. The deleted token may have hidden
/// another one.
pub async fn log_out(
    host: &Hostname,
    parts: &LoginParts<'_>,
    helper: Option<Result<CredentialsHelper, Diagnostic>>,
    reread: impl FnOnce() -> Credentials,
) -> Result<LogoutOutcome, Diagnostic> {
    let storage = Storage::of(host, parts.config, parts.file.as_deref(), helper)?;
    // A helper does not report whether it had a token, so this asks for the token first.
    let is_known = match &storage {
        Storage::File(_) => true,
        Storage::Helper(_) => storage.get(host).await?.is_some(),
    };
    let edited =
        if is_known { storage.forget(host).await? } else { crate::auth::Edited::default() };
    if edited.replaced_link {
        tracing::warn!(
            "{storage} was a symbolic link and is now a regular file; its old target still has the token"
        );
    }
    let now = auth_status(std::slice::from_ref(host), &reread(), BTreeSet::new()).await;
    for failure in now.iter().filter_map(|it| it.failure.as_ref()) {
        tracing::warn!("the credentials helper may still have a token: {failure}");
    }
    Ok(LogoutOutcome {
        host: host.clone(),
        removed_from: edited.changed.then_some(storage),
        remaining: now.into_iter().find(|it| it.has_token).and_then(|it| it.source),
    })
}
