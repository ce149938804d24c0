//! The clients and settings that `login` and `logout` get from the command line.

use std::path::PathBuf;

use provender_settings::{CliConfig, Environment};

use crate::http::Client;
use crate::registry::DiscoveryClient;

/// The clients and settings that a login uses.
pub(crate) struct LoginContext<'a> {
    /// For requests to token endpoints and account APIs.
    pub(crate) http: &'a Client,
    /// Finds the services. Does not send the host's old token, which may have expired.
    pub(crate) discovery: &'a DiscoveryClient,
    pub(crate) config: &'a CliConfig,
    pub(crate) environment: &'a Environment,
    /// The tool's credentials file.
    pub(crate) credentials_file: Option<PathBuf>,
    /// `false` under `--offline`.
    pub(crate) is_online: bool,
    /// The directory for this program's own data.
    pub(crate) data_dir: Option<PathBuf>,
}
