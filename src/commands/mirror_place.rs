//! Where a mirror is, as arguments name it: a directory, a bucket, an OCI registry, or the URL of a network
//! mirror, which can only be asked for packages.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use parking_lot::Mutex;

use crate::address::{OciNameError, Tool};
use crate::auth::OciLogins;
use crate::bucket::{Bucket, BucketPlace, BucketPlaceError};
use crate::commands::context::{Context, not_a_directory};
use crate::config::{
    CliConfig, Environment, Patience, home_dir, temp_dir, variables_of_aws_profile,
};
use crate::disk::{DiskError, FileTree, RootedPath, Way};
use crate::failure::{Diagnostic, ExitCode};
use crate::http::{Client, RetryPolicy};
use crate::registry::OciRegistry;
use crate::store::{MirrorStore, OciMirrorPlace, OciTree};

/// Whether the files of a mirror can be read and written from here.
pub(super) fn has_files(place: &str) -> bool {
    !place.contains("://")
        || OciMirrorPlace::is_meant(place)
        || !matches!(place.parse::<BucketPlace>(), Err(BucketPlaceError::OtherScheme(_)))
}

/// The buckets and OCI registries that this run has opened. Clones share them, so that each is listed only
/// once.
#[derive(Clone)]
pub(super) struct RemoteTrees {
    environment: Environment,
    tool: Tool,
    started_in: PathBuf,
    logins: Arc<OnceLock<Arc<OciLogins>>>,
    open: Arc<Mutex<BTreeMap<String, Arc<dyn FileTree>>>>,
}

impl RemoteTrees {
    /// The CLI configuration of `tool` has logins for registries.
    pub(super) fn new(environment: &Environment, tool: Tool, started_in: &Path) -> Self {
        let (environment, started_in) = (environment.clone(), started_in.to_owned());
        Self { environment, tool, started_in, logins: Arc::default(), open: Arc::default() }
    }

    /// The tree at a URL.
    pub(super) fn tree(&self, url: &str, http: &Client) -> Result<Arc<dyn FileTree>, Diagnostic> {
        if OciMirrorPlace::is_meant(url) {
            let place = url.parse().map_err(|error: OciNameError| {
                ExitCode::Usage.error(error.to_string()).hint("use a URL such as `oci://REGISTRY/PREFIX`, and write templates in single quotes")
            })?;
            return self.opened(url, |temporary| {
                let tree = OciTree::open(place, self.registry(http), temporary)?;
                tree.entries(Path::new(""))?;
                Ok(Arc::new(tree))
            });
        }
        let place: BucketPlace = url.parse().map_err(|error: BucketPlaceError| {
            ExitCode::Usage.error(error.to_string()).hint("use a URL such as `s3://BUCKET/PREFIX`")
        })?;
        self.opened(url, |temporary| {
            let profile = variables_of_aws_profile(&self.environment);
            let profile = profile.iter().map(|(name, value)| (*name, value.as_str()));
            let variables = self.environment.iter().chain(profile);
            let tree = Bucket::open(place, variables, http, temporary)?;
            // If the bucket cannot be listed, nothing else will work.
            tree.entries(Path::new(""))?;
            Ok(Arc::new(tree))
        })
    }

    /// The providers of an `oci_mirror` block, which need not be listed.
    pub(super) fn oci_mirror(
        &self,
        place: OciMirrorPlace,
        http: &Client,
    ) -> Result<Arc<dyn FileTree>, Diagnostic> {
        self.opened(&format!("oci_mirror {place}"), |temporary| {
            Ok(Arc::new(OciTree::open(place, self.registry(http), temporary)?))
        })
    }

    pub(super) fn registry(&self, http: &Client) -> OciRegistry {
        let retry = RetryPolicy::of(Patience::from_environment(&self.environment).package_retries);
        let logins = self.logins.get_or_init(|| {
            let home = home_dir(&self.environment);
            let config =
                CliConfig::load(self.tool, &self.environment, home.as_deref(), &self.started_in);
            Arc::new(OciLogins::new(config.oci, &self.environment))
        });
        OciRegistry::new(http.clone(), retry, Arc::clone(logins))
    }

    fn opened(
        &self,
        name: &str,
        open: impl FnOnce(&RootedPath) -> Result<Arc<dyn FileTree>, DiskError>,
    ) -> Result<Arc<dyn FileTree>, Diagnostic> {
        let mut trees = self.open.lock();
        if let Some(tree) = trees.get(name) {
            return Ok(Arc::clone(tree));
        }
        let temporary = RootedPath::new(temp_dir(&self.environment));
        let tree = open(&temporary)?;
        trees.insert(name.to_owned(), Arc::clone(&tree));
        Ok(tree)
    }
}

impl Context<'_> {
    /// The mirror that an argument names, which need not exist.
    pub(super) fn new_mirror(&self, place: &Path) -> Result<MirrorStore, Diagnostic> {
        let text = place.to_string_lossy();
        if !has_files(&text) {
            return Err(ExitCode::Usage.error(format!("this command cannot use a mirror at `{}`", start_of(&text))).hint("use a directory, a bucket such as `s3://BUCKET/PREFIX`, or `oci://REGISTRY/PREFIX`"));
        }
        if text.contains("://") {
            return Ok(MirrorStore::in_tree(self.trees.tree(&text, &self.http()?)?));
        }
        let (dir, temporary) = (self.path(place), temp_dir(self.environment));
        let real = |path: &Path| Way::of(path).map_or_else(|_| path.to_owned(), |way| way.target);
        if real(&temporary).starts_with(real(&dir)) {
            let error =
                format!("the temporary directory `{}` is in the mirror", temporary.display());
            let hint = "temporary files can contain secrets; set `TMPDIR` to another directory";
            return Err(ExitCode::Usage.error(error).hint(hint));
        }
        Ok(MirrorStore::new(dir))
    }

    /// The mirror that an argument names. Fails if it does not exist.
    pub(super) fn mirror(&self, place: &Path) -> Result<MirrorStore, Diagnostic> {
        let dir: PathBuf = self.path(place);
        if !place.to_string_lossy().contains("://") && !dir.is_dir() {
            return Err(not_a_directory(&dir));
        }
        self.new_mirror(place)
    }
}

/// The start of a URL, which may be too long for a message.
pub(super) fn start_of(url: &str) -> String {
    url.chars().take(200).collect()
}
