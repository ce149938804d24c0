//! `logout`: deletes a host's token and reports what still provides one (facts/login 5). The token
//! itself stays valid on the server, as with the tools.

use crate::address::Hostname;
use crate::auth::{Credentials, CredentialsHelper, CredentialsSource, HelperError, Storage};
use crate::ops::auth::login::forget_old_sessions;
use crate::ops::{LoginDialog, LoginError, LoginParts};

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LogoutOutcome {
    pub host: Hostname,
    /// `None` if there was no token.
    pub removed_from: Option<Storage>,
    /// Another source that still provides a token for the host.
    pub remaining: Option<CredentialsSource>,
}

pub async fn log_out(
    host: &Hostname,
    parts: &LoginParts<'_>,
    helper: Option<Result<CredentialsHelper, HelperError>>,
    dialog: &dyn LoginDialog,
) -> Result<LogoutOutcome, LoginError> {
    let installed = helper.as_ref().and_then(|it| it.as_ref().ok()).cloned();
    let storage = Storage::of(host, parts.config, parts.file.as_deref(), helper)?;
    // A helper does not report whether it had a token, so this asks for the token first.
    let is_known = match &storage {
        Storage::File(_) => true,
        Storage::Helper(_) => storage.get(host).await?.is_some(),
    };
    let edited =
        if is_known { storage.forget(host).await? } else { crate::auth::Edited::default() };
    if edited.replaced_link {
        dialog.warning(&format!(
            "{storage} was a symbolic link and is now a regular file; its old target still has the token"
        ));
    }
    forget_old_sessions(parts, dialog).await;
    let mut remaining = remaining(host, parts);
    if let (None, Storage::File(_), Some(helper)) = (&remaining, &storage, installed) {
        // The token in the file has hidden that of the helper.
        let source = CredentialsSource::Helper(helper.name().to_owned());
        let found = Storage::Helper(helper).get(host).await;
        remaining = found.is_ok_and(|token| token.is_some()).then_some(source);
    }
    Ok(LogoutOutcome {
        host: host.clone(),
        removed_from: edited.changed.then_some(storage),
        remaining,
    })
}

fn remaining(host: &Hostname, parts: &LoginParts<'_>) -> Option<CredentialsSource> {
    let found = Credentials::new(parts.environment, parts.config).configured(host)?;
    match found.source {
        // The configuration was read before the entry was removed.
        CredentialsSource::File(place) if Some(&place.file) == parts.file.as_ref() => None,
        source @ (CredentialsSource::Variable(_)
        | CredentialsSource::File(_)
        | CredentialsSource::Helper(_)) => Some(source),
    }
}
