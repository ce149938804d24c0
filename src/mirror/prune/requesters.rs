//! Which of the root modules and files that a catalog names as requesters a run has read.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use provender_foundation::address::{ModuleAddr, Tool};
use provender_foundation::fs;
use provender_settings::{Requester, find_repository_root, may_be_sparse};

use crate::CatalogId;
use crate::requirements::{Checkouts, TargetGroup};

const LOCK_FILE_NAME: &str = ".terraform.lock.hcl";

/// The requesters whose present needs a run knows.
#[derive(Debug, Default)]
pub(super) struct ReadRequesters {
    /// Root modules, lock files and project files, each as its checkout's id and its path there.
    paths: BTreeSet<(String, PathBuf)>,
    /// The directories in which the run has searched for all root modules.
    searched: Vec<(Requester, PathBuf)>,
}

impl ReadRequesters {
    pub(super) fn add_group(&mut self, group: &TargetGroup<'_>) {
        for requester in group.paths().filter_map(|path| group.checkouts.requester(path)) {
            self.paths.insert((requester.checkout_id, requester.path.into()));
        }
    }

    pub(super) fn add_search(&mut self, checkouts: &Checkouts, dir: &Path) {
        // What a sparse checkout lacks has not vanished.
        if !find_repository_root(dir, None).is_some_and(|root| may_be_sparse(&root)) {
            self.searched.extend(checkouts.requester(dir).map(|start| (start, dir.to_owned())));
        }
    }

    /// Whether the run knows all that the requester `name` needs from `catalog`.
    pub(super) fn contains(&self, name: &str, catalog: &CatalogId) -> bool {
        let Some(requester) = Requester::parse(name) else { return false };
        let is_read =
            |path: &Path| self.paths.contains(&(requester.checkout_id.clone(), path.to_owned()));

        // A root module stands for its lock file. The reverse holds only for providers.
        let path = Path::new(&requester.path);
        let is_root_read = path.ends_with(LOCK_FILE_NAME) && path.parent().is_some_and(is_read);
        let is_lock_file_read =
            matches!(catalog, CatalogId::Provider(_)) && is_read(&path.join(LOCK_FILE_NAME));

        is_read(path) || is_root_read || is_lock_file_read || self.has_vanished(&requester)
    }

    /// Whether `requester` was below a searched directory, and is gone. Git leaves a directory behind
    /// if it has ignored files, such as `.terraform`.
    fn has_vanished(&self, requester: &Requester) -> bool {
        let is_hidden = |name: &String| name.starts_with('.');

        let mut searched =
            self.searched.iter().filter(|(start, _)| start.checkout_id == requester.checkout_id);
        searched.any(|(start, dir)| {
            let Ok(relative) = Path::new(&requester.path).strip_prefix(&start.path) else {
                return false;
            };
            let path = dir.join(relative);

            matches!(path.try_exists(), Ok(false))
                || !path.join(LOCK_FILE_NAME).exists()
                    && fs::file_names(&path).is_ok_and(|names| names.iter().all(is_hidden))
        })
    }
}

/// Whether a recorded name has a git remote, by which a run in any clone recognises it.
pub(super) fn has_remote(name: &str) -> bool {
    Requester::parse(name).is_some_and(|requester| requester.checkout_name.is_none())
}

/// Whether a requester is a module that was mirrored by its address, as `ADDRESS VERSION`.
pub(super) fn is_module(name: &str) -> bool {
    name.split_once(' ').is_some_and(|(addr, version)| {
        semver::Version::parse(version).is_ok() && ModuleAddr::parse(addr, Tool::Tofu).is_ok()
    })
}
