//! `logout`: deletes a host's token and reports what still provides one (facts/login 5). The token
//! itself stays valid on the server, as with the tools.

use std::collections::BTreeSet;

use crate::address::Hostname;
use crate::credentials::{Credentials, CredentialsHelper, CredentialsSource, TokenStorage};
use crate::diagnostic::Diagnostic;
use crate::login::context::LoginContext;
use crate::login::status::auth_status;

/// Where a token was deleted, and whether the host still has another one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LogoutOutcome {
    pub host: Hostname,
    /// `None` if there was no token.
    pub removed_from: Option<TokenStorage>,
    /// Another source that still provides a token for the host.
    pub remaining: Option<CredentialsSource>,
}

/// Deletes the stored token of `host`. `reload_credentials` then reads all sources again, since the
/// deleted token may have hidden another one.
pub(crate) async fn log_out(
    host: &Hostname,
    context: &LoginContext<'_>,
    helper: Option<Result<CredentialsHelper, Diagnostic>>,
    reload_credentials: impl FnOnce() -> Credentials,
) -> Result<LogoutOutcome, Diagnostic> {
    let storage =
        TokenStorage::for_host(host, context.config, context.credentials_file.as_deref(), helper)?;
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
    if edited.replaced_link {
        tracing::warn!(
            "{storage} was a symbolic link and is now a regular file; its old target still has the token"
        );
    }
    let statuses =
        auth_status(std::slice::from_ref(host), &reload_credentials(), BTreeSet::new()).await;
    for failure in statuses.iter().filter_map(|it| it.failure.as_ref()) {
        tracing::warn!("the credentials helper may still have a token: {failure}");
    }
    Ok(LogoutOutcome {
        host: host.clone(),
        removed_from: edited.changed.then_some(storage),
        remaining: statuses.into_iter().find(|it| it.has_token).and_then(|it| it.source),
    })
}
