//! The arguments of `provender serve`.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use crate::address::Hostname;
use crate::server::access_log::LogFormat;
use crate::server::settings::BaseUrl;
use crate::server::startup::access::AccessRequest;
use crate::server::tls::TlsFiles;

/// The arguments of `serve`.
pub(crate) struct ServeRequest {
    /// The location as the user wrote it. Without one, the settings decide.
    pub(crate) mirror: Option<String>,
    pub(crate) listen: SocketAddr,
    pub(crate) tls: Option<TlsFiles>,
    /// Where clients reach the proxy in front of the server.
    pub(crate) public_url: Option<BaseUrl>,
    pub(crate) access: AccessRequest,
    pub(crate) access_log: Option<LogFormat>,
    /// The file with the signing keys of providers, relative to `--chdir`.
    pub(crate) keys: Option<PathBuf>,
    /// In bytes.
    pub(crate) max_upload_size: u64,
    pub(crate) has_public_fallback: bool,
    pub(crate) pull: PullThroughRequest,
}

/// The options for pull-through.
pub(crate) struct PullThroughRequest {
    /// Whether `--pull-through` is given.
    pub(crate) is_explicit: bool,
    /// The hosts besides the default ones.
    pub(crate) upstreams: Vec<Hostname>,
    pub(crate) has_default_upstreams: bool,
    pub(crate) list_ttl: Option<Duration>,
    /// In bytes.
    pub(crate) max_size: Option<u64>,
}

impl PullThroughRequest {
    /// Whether a named mirror is to be filled. The default mirror always is.
    pub(super) fn is_enabled(&self) -> bool {
        self.is_explicit || !self.upstreams.is_empty()
    }
}
