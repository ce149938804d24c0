//! Where a mirror is, as arguments name it: a directory, a bucket, an OCI registry, or the URL of a network
//! mirror, which can only be asked for packages.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use parking_lot::Mutex;

use crate::address::{OciNameError, Tool};
use crate::bucket::{BucketLocation, BucketLocationError, aws_profile_variables};
use crate::cli::session::{Session, not_a_directory};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::fs::{DiskError, FileTree, ResolvedPath, RootedPath};
use crate::http::{Client, RetryPolicy};
use crate::mirror::{Bucket, MirrorStore, OciMirrorLocation, OciTree};
use crate::oci::{OciClient, OciCredentialStore};
use crate::settings::{CliConfig, Environment, RetrySettings, home_dir, temp_dir};

/// Whether the files of a mirror can be read and written from here.
pub(crate) fn has_file_access(location: &str) -> bool {
    !location.contains("://")
        || OciMirrorLocation::has_oci_scheme(location)
        || !matches!(
            location.parse::<BucketLocation>(),
            Err(BucketLocationError::UnsupportedScheme(_))
        )
}

/// The buckets and OCI registries that this run has opened. Clones share them, so that each is listed only
/// once.
#[derive(Clone)]
pub(crate) struct RemoteTrees {
    environment: Environment,
    tool: Tool,
    working_dir: PathBuf,
    logins: Arc<OnceLock<Arc<OciCredentialStore>>>,
    open_trees: Arc<Mutex<BTreeMap<String, Arc<dyn FileTree>>>>,
}

impl RemoteTrees {
    /// The CLI configuration of `tool` has logins for registries.
    pub(crate) fn new(environment: &Environment, tool: Tool, working_dir: &Path) -> Self {
        let (environment, working_dir) = (environment.clone(), working_dir.to_owned());
        Self { environment, tool, working_dir, logins: Arc::default(), open_trees: Arc::default() }
    }

    /// The tree at a URL.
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

    /// The providers of an `oci_mirror` block, which need not be listed.
    pub(crate) fn oci_mirror(
        &self,
        location: OciMirrorLocation,
        http: &Client,
    ) -> Result<Arc<dyn FileTree>, Diagnostic> {
        self.get_or_open(&format!("oci_mirror {location}"), |temporary| {
            Ok(Arc::new(OciTree::open(location, self.registry(http), temporary)?))
        })
    }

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

impl Session<'_> {
    /// The mirror that an argument names, which need not exist.
    pub(crate) fn open_or_new_mirror(&self, location: &Path) -> Result<MirrorStore, Diagnostic> {
        let text = location.to_string_lossy();
        if !has_file_access(&text) {
            return Err(ExitCode::Usage.error(format!("this command cannot use a mirror at `{}`", start_of(&text))).hint("use a directory, a bucket such as `s3://BUCKET/PREFIX`, or `oci://REGISTRY/PREFIX`"));
        }
        if text.contains("://") {
            return Ok(MirrorStore::from_tree(
                self.remote_trees.tree(&text, &self.http_client()?)?,
            ));
        }
        let (dir, temporary) = (self.resolve_path(location), temp_dir(self.environment));
        let resolve = |path: &Path| {
            ResolvedPath::resolve(path).map_or_else(|_| path.to_owned(), |resolved| resolved.target)
        };
        if resolve(&temporary).starts_with(resolve(&dir)) {
            let error =
                format!("the temporary directory `{}` is in the mirror", temporary.display());
            let hint = "temporary files can contain secrets; set `TMPDIR` to another directory";
            return Err(ExitCode::Usage.error(error).hint(hint));
        }
        Ok(MirrorStore::new(dir))
    }

    /// The mirror that an argument names. Fails if it does not exist.
    pub(crate) fn existing_mirror(&self, location: &Path) -> Result<MirrorStore, Diagnostic> {
        let dir: PathBuf = self.resolve_path(location);
        if !location.to_string_lossy().contains("://") && !dir.is_dir() {
            return Err(not_a_directory(&dir));
        }
        self.open_or_new_mirror(location)
    }
}

/// The start of a URL, which may be too long for a message.
pub(crate) fn start_of(url: &str) -> String {
    url.chars().take(200).collect()
}
