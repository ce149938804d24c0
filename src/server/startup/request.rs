//! The arguments of `provender serve`.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use provender_foundation::address::Hostname;

use crate::connection::tls::TlsFiles;
use crate::monitoring::access_log::LogFormat;
use crate::settings::BaseUrl;
use crate::startup::access::AccessOptions;

/// The arguments of `serve`.
pub struct ServeRequest {
    /// The mirror's location as the user wrote it; `None` for the configured or default mirror.
    pub mirror: Option<String>,
    pub listen: SocketAddr,
    pub tls: Option<TlsFiles>,
    /// Where clients reach the proxy in front of the server.
    pub public_url: Option<BaseUrl>,
    pub access: AccessOptions,
    pub access_log: Option<LogFormat>,
    /// The file with the signing keys of providers, relative to `--chdir`.
    pub keys: Option<PathBuf>,
    /// The largest release that a client may publish, in bytes.
    pub max_upload_size: u64,
    pub has_public_fallback: bool,
    pub pull: PullThroughRequest,
    /// The environment variables that look like options, but are misspelt or empty.
    pub unused_variables: Vec<String>,
}

/// The options for pull-through.
pub struct PullThroughRequest {
    /// Whether `--pull-through` is given.
    pub is_explicit: bool,
    /// The hosts that `--upstream` names.
    pub upstreams: Vec<Hostname>,
    pub has_default_upstreams: bool,
    pub list_ttl: Option<Duration>,
    /// The limit for the total size of the mirror's packages, in bytes.
    pub max_size: Option<u64>,
}

impl PullThroughRequest {
    /// Whether the options turn on pull-through. The default mirror in the user's data directory
    /// gets pull-through without any option.
    pub(super) fn is_enabled(&self) -> bool {
        self.is_explicit || !self.upstreams.is_empty()
    }
}
