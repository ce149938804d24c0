//! `logout`: deletes a host's token and reports any other source that still has a token for the
//! host (facts/login 5). The token itself stays valid on the server, as with the tools.

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::Diagnostic;
use schemars::JsonSchema;

use crate::credentials::{CredentialsSource, TokenStorage};
use crate::login::auth_session::AuthSession;
use crate::login::json::LogoutDocument;
use crate::login::status::host_status;

/// Where a token was deleted, and whether the host still has another one.
#[derive(Debug, Clone, PartialEq, Eq, JsonSchema)]
#[schemars(with = "LogoutDocument")]
pub struct LogoutOutcome {
    pub host: Hostname,
    /// The storage from which the token was deleted; `None` if there was no token.
    pub removed_from: Option<TokenStorage>,
    /// Another source that still provides a token for the host.
    pub remaining: Option<CredentialsSource>,
}

/// Deletes the stored token of `host`.
///
/// Fails if the user has configured the token by hand, the credentials file cannot be edited, or
/// the helper is missing or fails.
pub async fn log_out(auth: &AuthSession, host: &Hostname) -> Result<LogoutOutcome, Diagnostic> {
    let storage =
        TokenStorage::for_host(host, &auth.config, auth.paths.file.as_deref(), auth.helper())?;

    // A helper does not report whether it had a token, so this asks for the token first.
    let may_have_token = match &storage {
        TokenStorage::File(_) => true,
        TokenStorage::Helper(_) => storage.get(host).await?.is_some(),
    };
    let edited = if may_have_token {
        storage.forget(host).await?
    } else {
        crate::credentials::EditOutcome::default()
    };

    // Read all sources again, since the deleted token may have hidden another one.
    let credentials = auth.reload_credentials();
    let status = host_status(host.clone(), &credentials).await;
    if let Some(failure) = &status.failure {
        tracing::warn!("the credentials helper may still have a token: {failure}");
    }

    Ok(LogoutOutcome {
        host: host.clone(),
        removed_from: edited.changed.then_some(storage),
        remaining: if status.has_token { status.source } else { None },
    })
}
