//! Prevents a symlink in a repository from making `publish` read files outside that repository.

use std::path::{Path, PathBuf};

use provender_foundation::diagnostic::{Diagnostic, UserDisplay as _};
use provender_foundation::fs::{DiskError, canonicalize};
use provender_packages::context::RunContext;
use provender_settings::{find_repository_root, home_dir};

use crate::publish::error::invalid;

/// Fails if a component of `path` is a symlink that is in a repository and leads out of it.
pub(super) fn check_links(context: &RunContext<'_>, path: &Path) -> Result<(), Diagnostic> {
    let home = home_dir(context.environment);
    let mut parent = PathBuf::from(".");

    for component in path.components() {
        let current = parent.join(component);

        if current.is_symlink()
            && let Some(repository) = find_repository_root(&parent, home.as_deref())
        {
            let target = canonicalize(&current).map_err(DiskError::wrap("read", &current))?;
            if !target.starts_with(repository) {
                let link = current.user_display();
                return Err(invalid(format!("the symlink `{link}` leads out of its repository"))
                    .hint(format!("if you mean `{}`, use that path", target.user_display())));
            }
        }

        parent = current;
    }

    Ok(())
}
