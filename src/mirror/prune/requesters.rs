//! Which of the root modules and files that a catalog names as requesters a run has read.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use provender_foundation::address::{ModuleAddr, Tool};
use provender_foundation::fs;
use provender_settings::{display_path_in_repository, find_repository_root, may_be_sparse};

use crate::CatalogId;
use crate::requirements::TargetGroup;

const LOCK_FILE_NAME: &str = ".terraform.lock.hcl";

/// The requesters whose present needs a run knows, by the names that catalogs record.
#[derive(Debug, Default)]
pub(super) struct ReadRequesters {
    /// Root modules, lock files and project files.
    names: BTreeSet<String>,
    /// The directories in which the run has searched for all root modules, each with its name.
    searched: Vec<(String, PathBuf)>,
}

impl ReadRequesters {
    pub(super) fn add_group(&mut self, group: &TargetGroup<'_>) {
        for root in &group.roots {
            for name in names_of(&root.module.dir) {
                self.names.extend([format!("{name}/{LOCK_FILE_NAME}"), name]);
            }
        }

        let lock_files = group.lock_files.iter().map(|file| file.path.as_path());
        self.names.extend(lock_files.chain(group.project_files()).flat_map(names_of));
    }

    pub(super) fn add_search(&mut self, dir: &Path) {
        // What a sparse checkout lacks has not vanished.
        if !find_repository_root(dir, None).is_some_and(|root| may_be_sparse(&root)) {
            self.searched.extend(names_of(dir).into_iter().map(|name| (name, dir.to_owned())));
        }
    }

    /// Whether the run knows all that the requester `name` needs from `catalog`. A lock file stands
    /// for its root module, but names only providers.
    pub(super) fn contains(&self, name: &str, catalog: &CatalogId) -> bool {
        let name = name.replace('\\', "/");
        let has_lock_file = || self.names.contains(&format!("{name}/{LOCK_FILE_NAME}"));

        self.names.contains(&name)
            || matches!(catalog, CatalogId::Provider(_)) && has_lock_file()
            || self.has_vanished(&name)
    }

    /// Whether `name` was below a searched directory, and is gone. Git leaves a directory behind if it
    /// has ignored files, such as `.terraform`.
    fn has_vanished(&self, name: &str) -> bool {
        let is_hidden = |name: &String| name.starts_with('.');

        self.searched.iter().any(|(start, dir)| {
            let Ok(relative) = Path::new(name).strip_prefix(start) else { return false };
            let path = dir.join(relative);

            matches!(path.try_exists(), Ok(false))
                || !path.join(LOCK_FILE_NAME).exists()
                    && fs::file_names(&path).is_ok_and(|names| names.iter().all(is_hidden))
        })
    }
}

/// Whether a requester is a module that was mirrored by its address, as `ADDRESS VERSION`.
pub(super) fn is_module(name: &str) -> bool {
    name.split_once(' ').is_some_and(|(addr, version)| {
        semver::Version::parse(version).is_ok() && ModuleAddr::parse(addr, Tool::Tofu).is_ok()
    })
}

/// The names under which a catalog may record `path`. Outside a repository, the directory in which a
/// name begins is unknown, so each end of the path counts.
fn names_of(path: &Path) -> Vec<String> {
    // Windows records names with backslashes.
    let with_slashes = |name: String| name.replace('\\', "/");
    if find_repository_root(path, None).is_some() {
        return vec![with_slashes(display_path_in_repository(path))];
    }

    let path = fs::canonicalize(path).unwrap_or_else(|_| path.to_owned());
    let ends = path.ancestors().skip(1).filter_map(|start| path.strip_prefix(start).ok());
    ends.map(|end| with_slashes(end.display().to_string())).collect()
}
