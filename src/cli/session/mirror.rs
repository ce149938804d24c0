//! Opens the mirror that an argument names: a directory, a bucket or an OCI registry.

use std::path::{Path, PathBuf};

use crate::cli::args::{has_file_access, not_a_directory, truncate_url};
use crate::cli::session::context::Session;
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::fs::ResolvedPath;
use crate::mirror::MirrorStore;
use crate::settings::temp_dir;

impl Session<'_> {
    /// The mirror that an argument names, which need not exist.
    pub(crate) fn open_or_new_mirror(&self, location: &Path) -> Result<MirrorStore, Diagnostic> {
        let text = location.to_string_lossy();
        if !has_file_access(&text) {
            return Err(ExitCode::Usage.error(format!("this command cannot use a mirror at `{}`", truncate_url(&text))).hint("use a directory, a bucket such as `s3://BUCKET/PREFIX`, or `oci://REGISTRY/PREFIX`"));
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
