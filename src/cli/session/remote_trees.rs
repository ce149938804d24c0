//! Opens mirrors in buckets and OCI registries, each once per run.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use parking_lot::Mutex;

use crate::address::{OciNameError, Tool};
use crate::bucket::{BucketLocation, BucketLocationError, aws_profile_variables};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::fs::{DiskError, FileTree, RootedPath};
use crate::http::{Client, RetryPolicy};
use crate::mirror::{Bucket, OciMirrorLocation, OciTree};
use crate::oci::{OciClient, OciCredentialStore};
use crate::settings::{CliConfig, Environment, RetrySettings, home_dir, temp_dir};

/// The buckets and OCI registries that this run has opened. Clones share them, so that each is
/// listed only once.
#[derive(Clone)]
pub(crate) struct RemoteTrees {
    environment: Environment,
    tool: Tool,
    working_dir: PathBuf,
    logins: Arc<OnceLock<Arc<OciCredentialStore>>>,
    open_trees: Arc<Mutex<BTreeMap<String, Arc<dyn FileTree>>>>,
}

impl RemoteTrees {
    /// Logins for OCI registries are read from the CLI configuration of `tool`.
    pub(crate) fn new(environment: &Environment, tool: Tool, working_dir: &Path) -> Self {
        let (environment, working_dir) = (environment.clone(), working_dir.to_owned());
        Self { environment, tool, working_dir, logins: Arc::default(), open_trees: Arc::default() }
    }

    /// Opens the bucket or OCI mirror at `url`. Fails if it cannot be listed.
    pub(crate) fn tree(&self, url: &str, http: &Client) -> Result<Arc<dyn FileTree>, Diagnostic> {
        if OciMirrorLocation::has_oci_scheme(url) {
            let location = url.parse().map_err(|error: OciNameError| {
                ExitCode::Usage.error(error.to_string()).hint("use a URL such as `oci://REGISTRY/PREFIX`, and write templates in single quotes")
            })?;
            return self.get_or_open(url, |temporary| {
                let tree = OciTree::open(location, self.registry(http), temporary)?;
                tree.entries(Path::new(""))?;
                Ok(Arc::new(tree))
            });
        }
        let location: BucketLocation = url.parse().map_err(|error: BucketLocationError| {
            ExitCode::Usage.error(error.to_string()).hint("use a URL such as `s3://BUCKET/PREFIX`")
        })?;
        self.get_or_open(url, |temporary| {
            let profile = aws_profile_variables(&self.environment);
            let profile = profile.iter().map(|(name, value)| (*name, value.as_str()));
            let variables = self.environment.iter().chain(profile);
            let tree = Bucket::open(location, variables, http, temporary)?;
            // If the bucket cannot be listed, nothing else will work.
            tree.entries(Path::new(""))?;
            Ok(Arc::new(tree))
        })
    }

    /// Opens the mirror of an `oci_mirror` block, without listing it.
    pub(crate) fn oci_mirror(
        &self,
        location: OciMirrorLocation,
        http: &Client,
    ) -> Result<Arc<dyn FileTree>, Diagnostic> {
        self.get_or_open(&format!("oci_mirror {location}"), |temporary| {
            Ok(Arc::new(OciTree::open(location, self.registry(http), temporary)?))
        })
    }

    /// A client for OCI registries with the user's logins.
    pub(crate) fn registry(&self, http: &Client) -> OciClient {
        let retry =
            RetryPolicy::new(RetrySettings::from_environment(&self.environment).package_retries);
        let logins = self.logins.get_or_init(|| {
            let home = home_dir(&self.environment);
            let config =
                CliConfig::load(self.tool, &self.environment, home.as_deref(), &self.working_dir);
            Arc::new(OciCredentialStore::new(config.oci, &self.environment))
        });
        OciClient::new(http.clone(), retry, Arc::clone(logins))
    }

    fn get_or_open(
        &self,
        name: &str,
        open: impl FnOnce(&RootedPath) -> Result<Arc<dyn FileTree>, DiskError>,
    ) -> Result<Arc<dyn FileTree>, Diagnostic> {
        let mut trees = self.open_trees.lock();
        if let Some(tree) = trees.get(name) {
            return Ok(Arc::clone(tree));
        }
        let temporary = RootedPath::new(temp_dir(&self.environment));
        let tree = open(&temporary)?;
        trees.insert(name.to_owned(), Arc::clone(&tree));
        Ok(tree)
    }
}
