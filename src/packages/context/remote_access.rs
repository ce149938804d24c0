//! The logins and the temporary directory that buckets and OCI registries need.

use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use provender_foundation::address::Tool;
use provender_protocols::http::{Client, RetryPolicy};
use provender_protocols::oci::{OciClient, OciCredentialStore};
use provender_settings::{CliConfig, Environment, RetrySettings, home_dir};

use crate::context::temp_dir::TempLocation;

/// The logins of one tool, and the directory for downloads. Clones share the logins.
#[derive(Clone)]
pub struct RemoteAccess {
    pub environment: Environment,
    pub tool: Tool,
    working_dir: PathBuf,
    temp: Arc<TempLocation>,
    logins: Arc<OnceLock<Arc<OciCredentialStore>>>,
}

impl RemoteAccess {
    /// Logins for OCI registries are read from the CLI configuration of `tool`.
    pub(super) fn new(
        environment: &Environment,
        tool: Tool,
        working_dir: &Path,
        temp: &Arc<TempLocation>,
    ) -> Self {
        Self {
            environment: environment.clone(),
            tool,
            working_dir: working_dir.to_owned(),
            temp: Arc::clone(temp),
            logins: Arc::default(),
        }
    }

    /// A copy that reads OCI logins from the CLI configuration of `tool`.
    pub(super) fn for_tool(&self, tool: Tool) -> Self {
        if tool == self.tool {
            self.clone()
        } else {
            Self::new(&self.environment, tool, &self.working_dir, &self.temp)
        }
    }

    /// A client for OCI registries with the user's logins.
    pub fn registry(&self, http: &Client) -> OciClient {
        let logins = self.logins.get_or_init(|| {
            let home = home_dir(&self.environment);
            let config =
                CliConfig::load(self.tool, &self.environment, home.as_deref(), &self.working_dir);
            Arc::new(OciCredentialStore::new(config.oci, &self.environment))
        });

        OciClient::new(http, self.retry(), Arc::clone(logins))
    }

    /// The retry policy for package downloads, as the environment sets it.
    pub fn retry(&self) -> RetryPolicy {
        RetryPolicy::for_packages(&RetrySettings::from_environment(&self.environment))
    }

    /// The directory in which downloads create their temporary files.
    pub fn temp_dir(&self) -> &Path {
        self.temp.dir()
    }
}
