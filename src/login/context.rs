//! The clients and settings that `login` and `logout` get from the command line.

use std::path::PathBuf;

use crate::http::Client;
use crate::registry::DiscoveryClient;
use crate::settings::{CliConfig, Environment};

/// The clients and settings that a login uses.
pub(crate) struct LoginContext<'a> {
    /// For requests to token endpoints and account APIs.
    pub http: &'a Client,
    /// Finds the services. Does not send the host's old token, which may have expired.
    pub discovery: &'a DiscoveryClient,
    pub config: &'a CliConfig,
    pub environment: &'a Environment,
    /// The tool's credentials file.
    pub credentials_file: Option<PathBuf>,
    /// `false` under `--offline`.
    pub is_online: bool,
    /// The directory for this program's own data.
    pub data_dir: Option<PathBuf>,
}
