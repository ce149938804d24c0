//! Errors of logins and logouts.

use std::io;
use std::sync::Arc;

use crate::address::Hostname;
use crate::auth::login::{ListenError, RandomError};
use crate::auth::{ExchangeError, StorageError, variable_for};
use crate::disk::DiskError;
use crate::document::LoginServiceError;
use crate::failure::{Classification, Classify, Diagnostic, ExitCode};
use crate::http::HttpError;
use crate::registry::DiscoveryError;

#[derive(Debug, thiserror::Error)]
pub enum LoginError {
    #[error(transparent)]
    Plain(#[from] Diagnostic),
    #[error("cannot find out how to log in to `{host}`")]
    Discovery { host: Hostname, source: Arc<DiscoveryError> },
    #[error("cannot log in to `{host}`")]
    Service { host: Hostname, source: LoginServiceError },
    #[error("cannot wait for the browser")]
    Listen(#[from] ListenError),
    #[error(transparent)]
    Random(#[from] RandomError),
    #[error("cannot get a token for `{host}`")]
    Exchange { host: Hostname, source: Box<ExchangeError> },
    #[error("cannot check the token with `{host}`")]
    Check { host: Hostname, source: Box<HttpError> },
    #[error("cannot read the answer")]
    Input(#[source] io::Error),
    #[error("interrupted")]
    Interrupted,
    #[error(transparent)]
    Storage(#[from] StorageError),
    #[error(transparent)]
    Disk(#[from] DiskError),
}

impl Classify for LoginError {
    fn classify(&self) -> Classification {
        match self {
            Self::Plain(error) => error.classify(),
            Self::Discovery { source, .. } => source.classify(),
            Self::Service { host, .. } => ExitCode::Remote.hints([
                "if this is your host, fix `login.v1` in its discovery document".to_owned(),
                by_hand(host),
            ]),
            Self::Listen(error) => error.classify(),
            Self::Random(error) => error.classify(),
            Self::Exchange { source, .. } => source.classify(),
            Self::Check { source, .. } => source.classify(),
            Self::Storage(error) => error.classify(),
            Self::Disk(error) => error.classify(),
            Self::Input(_) => ExitCode::Local.into(),
            Self::Interrupted => ExitCode::Interrupted.into(),
        }
    }
}

/// How to provide a token without a login.
pub(super) fn by_hand(host: &Hostname) -> String {
    let variable = variable_for(host);
    let variable = variable.map(|name| format!(", or set `{name}`"));
    format!(
        "if you already have a token, run `provender login {host} --token-stdin`{}",
        variable.unwrap_or_default()
    )
}
