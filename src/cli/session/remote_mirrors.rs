//! Opens mirrors, each once per run.

use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use tokio::sync::Mutex;

use crate::address::Tool;
use crate::bucket::BucketSettings;
use crate::credentials::Credentials;
use crate::diagnostic::Diagnostic;
use crate::http::{Client, RetryPolicy};
use crate::mirror::backend::{BucketStore, FileBackend, HttpBackend, MirrorBackend, OciBackend};
use crate::mirror::{Mirror, MirrorLocation};
use crate::oci::{OciClient, OciCredentialStore};
use crate::settings::{CliConfig, Environment, RetrySettings, home_dir, temp_dir};

/// The mirrors in buckets, OCI registries and web servers that this run has opened. Clones share
/// them.
#[derive(Clone)]
pub(crate) struct RemoteMirrors {
    environment: Environment,
    tool: Tool,
    working_dir: PathBuf,
    logins: Arc<OnceLock<Arc<OciCredentialStore>>>,
    mirrors: Arc<Mutex<Vec<(MirrorLocation, Mirror)>>>,
}

impl RemoteMirrors {
    /// Logins for OCI registries are read from the CLI configuration of `tool`.
    pub(crate) fn new(environment: &Environment, tool: Tool, working_dir: &Path) -> Self {
        let (environment, working_dir) = (environment.clone(), working_dir.to_owned());
        Self { environment, tool, working_dir, logins: Arc::default(), mirrors: Arc::default() }
    }

    /// The mirrors as `tool` opens them, whose CLI configuration may have other logins.
    pub(super) fn for_tool(&self, tool: Tool) -> Self {
        if tool == self.tool {
            self.clone()
        } else {
            Self::new(&self.environment, tool, &self.working_dir)
        }
    }

    /// Opens a mirror. Fails if a bucket or registry cannot be accessed. Only a web
    /// server gets a token from `credentials`.
    pub(crate) async fn open(
        &self,
        location: &MirrorLocation,
        http: &Client,
        credentials: &Arc<Credentials>,
    ) -> Result<Mirror, Diagnostic> {
        let mut mirrors = self.mirrors.lock().await;
        if let Some((_, mirror)) = mirrors.iter().find(|(known, _)| known == location) {
            return Ok(mirror.clone());
        }

        let mirror = self.connect(location, http, credentials).await?;
        mirror.backend().check().await?;
        mirrors.push((location.clone(), mirror.clone()));
        Ok(mirror)
    }

    /// A client for OCI registries with the user's logins.
    pub(crate) fn registry(&self, http: &Client) -> OciClient {
        let logins = self.logins.get_or_init(|| {
            let home = home_dir(&self.environment);
            let config =
                CliConfig::load(self.tool, &self.environment, home.as_deref(), &self.working_dir);
            Arc::new(OciCredentialStore::new(config.oci, &self.environment))
        });
        OciClient::new(http.clone(), self.retry(), Arc::clone(logins))
    }

    fn retry(&self) -> RetryPolicy {
        RetryPolicy::new(RetrySettings::from_environment(&self.environment).package_retries)
    }

    async fn connect(
        &self,
        location: &MirrorLocation,
        http: &Client,
        credentials: &Arc<Credentials>,
    ) -> Result<Mirror, Diagnostic> {
        let temp_dir = temp_dir(&self.environment);

        let backend: Arc<dyn MirrorBackend> = match location.clone() {
            MirrorLocation::Dir(dir) => return Ok(Mirror::in_directory(dir)),
            MirrorLocation::Bucket(bucket) => {
                let settings = BucketSettings::load(bucket.kind, &self.environment).await?;
                Arc::new(FileBackend(BucketStore::new(bucket, &settings, http, &temp_dir)?))
            }
            MirrorLocation::Oci(registry) => {
                Arc::new(OciBackend::new(*registry, self.registry(http), &temp_dir)?)
            }
            MirrorLocation::Http(url) => {
                let credentials = Arc::clone(credentials);
                Arc::new(HttpBackend::new(url, http.clone(), credentials, self.retry(), &temp_dir)?)
            }
        };
        Ok(Mirror::new(backend))
    }
}
