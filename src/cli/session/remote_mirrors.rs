//! Opens mirrors, each once per run.

use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use tokio::sync::Mutex;

use crate::address::Tool;
use crate::bucket::BucketSettings;
use crate::cli::session::temp_dir::TempLocation;
use crate::credentials::Credentials;
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::http::{Client, RetryPolicy};
use crate::mirror::backend::{BucketStore, FileBackend, HttpBackend, MirrorWrite, OciBackend};
use crate::mirror::{Mirror, MirrorLocation, ReadOnlyMirror};
use crate::oci::{OciClient, OciCredentialStore};
use crate::settings::{CliConfig, Environment, RetrySettings, home_dir};

/// The mirrors in buckets, OCI registries and web servers that this run has opened. Clones share
/// them.
#[derive(Clone)]
pub(crate) struct RemoteMirrors {
    environment: Environment,
    tool: Tool,
    working_dir: PathBuf,
    temp: Arc<TempLocation>,
    logins: Arc<OnceLock<Arc<OciCredentialStore>>>,
    mirrors: Arc<Mutex<Vec<(MirrorLocation, Mirror)>>>,
    servers: Arc<Mutex<Vec<(MirrorLocation, ReadOnlyMirror)>>>,
}

impl RemoteMirrors {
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
            mirrors: Arc::default(),
            servers: Arc::default(),
        }
    }

    /// The mirrors as `tool` opens them, whose CLI configuration may have other logins.
    pub(super) fn for_tool(&self, tool: Tool) -> Self {
        if tool == self.tool {
            self.clone()
        } else {
            Self::new(&self.environment, tool, &self.working_dir, &self.temp)
        }
    }

    /// Opens any mirror for reading. Only a web server gets a token from `credentials`.
    pub(crate) async fn open_read_only(
        &self,
        location: &MirrorLocation,
        http: &Client,
        credentials: &Arc<Credentials>,
    ) -> Result<ReadOnlyMirror, Diagnostic> {
        let MirrorLocation::Http(url) = location else {
            return Ok(self.open(location, http).await?.into_read_only());
        };

        let mut servers = self.servers.lock().await;
        if let Some((_, mirror)) = servers.iter().find(|(known, _)| known == location) {
            return Ok(mirror.clone());
        }

        let credentials = Arc::clone(credentials);
        let server = HttpBackend::new(
            url.clone(),
            http.clone(),
            credentials,
            self.retry(),
            self.temp.dir(),
        )?;
        let mirror = ReadOnlyMirror::from_server(server);
        servers.push((location.clone(), mirror.clone()));
        Ok(mirror)
    }

    /// Opens a directory, bucket or OCI mirror. Fails if it cannot be accessed, or is a web server.
    pub(crate) async fn open(
        &self,
        location: &MirrorLocation,
        http: &Client,
    ) -> Result<Mirror, Diagnostic> {
        let mut mirrors = self.mirrors.lock().await;
        if let Some((_, mirror)) = mirrors.iter().find(|(known, _)| known == location) {
            return Ok(mirror.clone());
        }

        let mirror = self.connect(location, http).await?;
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
    ) -> Result<Mirror, Diagnostic> {
        let backend: Arc<dyn MirrorWrite> = match location.clone() {
            MirrorLocation::Dir(dir) => return Ok(Mirror::in_directory(dir)),
            MirrorLocation::Bucket(bucket) => {
                let settings = BucketSettings::load(bucket.kind, &self.environment).await?;
                Arc::new(FileBackend(BucketStore::new(bucket, &settings, http, self.temp.dir())?))
            }
            MirrorLocation::Oci(registry) => {
                Arc::new(OciBackend::new(*registry, self.registry(http), self.temp.dir())?)
            }
            MirrorLocation::Http(_) => {
                return Err(ExitCode::Usage
                    .error(format!("this command cannot use a mirror at `{location}`"))
                    .hint("use a directory, a bucket such as `s3://BUCKET/PREFIX`, or `oci://REGISTRY/PREFIX`"));
            }
        };
        Ok(Mirror::new(backend))
    }
}
