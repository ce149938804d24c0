//! [`ServerOptions`]: the resolved settings with which a server starts.

use std::net::SocketAddr;
use std::time::Duration;

use rustls::ServerConfig;

use provender_protocols::git::GitClient;

use crate::access::ReloadableAccess;
use crate::access::host_check::HostPolicy;
use crate::activity::ActivityRecorder;
use crate::monitoring::access_log::LogFormat;
use crate::policy::ReloadablePolicy;
use crate::pull_through::PullThroughOptions;
use crate::reload::Reloadable;
use crate::settings::BaseUrl;
use crate::upload::PublishingOptions;

/// The configuration of a server.
#[derive(Debug)]
pub(crate) struct ServerOptions {
    pub(crate) access: ReloadableAccess,
    pub(crate) host_check: HostPolicy,
    pub(crate) activity: ActivityRecorder,
    pub(crate) policy: ReloadablePolicy,
    pub(crate) access_log: Option<LogFormat>,
    /// Where clients reach the proxy in front of the server.
    pub(crate) public_url: Option<BaseUrl>,
    /// `None` if the server serves only the packages that are already in its mirror.
    pub(crate) pull_through: Option<PullThroughOptions>,
    pub(crate) publishing: PublishingOptions,
    pub(crate) listen: SocketAddr,
    pub(crate) tls: Option<Reloadable<ServerConfig>>,
    /// How long a client may take for the handshake or the headers, or pause in a body.
    pub(crate) timeout: Duration,
    /// Runs git on the server's temporary clones of mirrored repositories.
    pub(crate) git: GitClient,
}
