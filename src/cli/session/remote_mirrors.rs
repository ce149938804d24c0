//! Opens mirrors that have a URL, each once per run.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use tokio::sync::Mutex;
use url::Url;

use crate::address::{OciNameError, Tool};
use crate::bucket::{BucketLocation, BucketLocationError, BucketSettings};
use crate::cli::args::truncate_url;
use crate::credentials::Credentials;
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::http::{Client, RetryPolicy, is_https_or_loopback};
use crate::mirror::Mirror;
use crate::mirror::backend::{
    BucketStore, FileBackend, HttpBackend, MirrorBackend, OciBackend, OciMirrorLocation,
};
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
    mirrors: Arc<Mutex<BTreeMap<String, Mirror>>>,
}

impl RemoteMirrors {
    /// Logins for OCI registries are read from the CLI configuration of `tool`.
    pub(crate) fn new(environment: &Environment, tool: Tool, working_dir: &Path) -> Self {
        let (environment, working_dir) = (environment.clone(), working_dir.to_owned());
        Self { environment, tool, working_dir, logins: Arc::default(), mirrors: Arc::default() }
    }

    /// Opens the mirror at `url`. Fails if a bucket or registry cannot be accessed. Only a web
    /// server gets a token from `credentials`.
    pub(crate) async fn open(
        &self,
        url: &str,
        http: &Client,
        credentials: &Arc<Credentials>,
    ) -> Result<Mirror, Diagnostic> {
        let mut mirrors = self.mirrors.lock().await;
        if let Some(mirror) = mirrors.get(url) {
            return Ok(mirror.clone());
        }
        let mirror = Mirror::new(self.backend(url, http, credentials).await?);
        mirror.backend().check().await?;
        mirrors.insert(url.to_owned(), mirror.clone());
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

    async fn backend(
        &self,
        url: &str,
        http: &Client,
        credentials: &Arc<Credentials>,
    ) -> Result<Arc<dyn MirrorBackend>, Diagnostic> {
        let temp_dir = temp_dir(&self.environment);
        if OciMirrorLocation::has_oci_scheme(url) {
            let location = parse_oci_url(url)?;
            return Ok(Arc::new(OciBackend::new(location, self.registry(http), &temp_dir)?));
        }
        match url.parse::<BucketLocation>() {
            Ok(location) => {
                let settings = BucketSettings::load(location.kind, &self.environment).await?;
                Ok(Arc::new(FileBackend(BucketStore::new(location, &settings, http, &temp_dir)?)))
            }
            Err(BucketLocationError::UnsupportedScheme(_)) => {
                let (base, credentials) = (parse_web_url(url)?, Arc::clone(credentials));
                Ok(Arc::new(HttpBackend::new(
                    base,
                    http.clone(),
                    credentials,
                    self.retry(),
                    &temp_dir,
                )?))
            }
            Err(error) => Err(ExitCode::Usage
                .error(error.to_string())
                .hint("use a URL such as `s3://BUCKET/PREFIX`")),
        }
    }
}

pub(super) fn parse_oci_url(text: &str) -> Result<OciMirrorLocation, Diagnostic> {
    text.parse().map_err(|error: OciNameError| {
        let hint =
            "use a URL such as `oci://REGISTRY/PREFIX`, and write templates in single quotes";
        ExitCode::Usage.error(error.to_string()).hint(hint)
    })
}

/// The URL names a directory, even without the final slash. Plain http is accepted only on this
/// machine, where `provender serve` needs no certificate.
pub(super) fn parse_web_url(text: &str) -> Result<Url, Diagnostic> {
    let is_allowed =
        |url: &Url| matches!(url.scheme(), "http" | "https") && is_https_or_loopback(url);
    let mut url = Url::parse(text).ok().filter(is_allowed).ok_or_else(|| {
        ExitCode::Usage
            .error(format!("`{}` is not the URL of a mirror", truncate_url(text)))
            .hint("use a directory, or a URL that starts with `https://`, `s3://`, `gs://`, `az://` or `oci://`")
    })?;
    if !url.path().ends_with('/') {
        url.set_path(&format!("{}/", url.path()));
    }
    Ok(url)
}
