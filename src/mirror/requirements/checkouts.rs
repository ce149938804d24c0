//! Identifies the checkouts of a run's targets, so that `mirror prune` never takes one team's root
//! module for another's. Directory names cannot do that: many repositories are called `infra`, and CI
//! systems clone all of them into `/workspace`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

use url::Url;

use provender_foundation::address::RepositoryName;
use provender_foundation::diagnostic::with_causes;
use provender_foundation::fs::{canonicalize, to_slash_string};
use provender_foundation::hash::Sha256Digest;
use provender_foundation::secret::Secret;
use provender_protocols::git::GitClient;
use provender_settings::{Requester, display_path_in_repository, find_repository_root};

use crate::catalog::ReleaseSource;

/// The number of hex digits in the id of a directory.
const DIRECTORY_ID_LEN: usize = 16;

/// The URL of the remote `origin` of each repository that has one, by the repository's directory.
#[derive(Debug, Default)]
pub(crate) struct Checkouts(BTreeMap<PathBuf, Secret>);

impl Checkouts {
    /// Reads the remotes of the repositories that contain `paths`.
    pub(crate) async fn read(git: &GitClient, paths: &[&Path]) -> Self {
        let roots: BTreeSet<_> =
            paths.iter().filter_map(|path| find_repository_root(path, None)).collect();

        let mut origins = BTreeMap::new();
        for root in roots {
            let origin = async { git.open_work_tree(&root).await?.origin().await };
            match Box::pin(origin).await {
                Ok(Some(url)) => {
                    origins.insert(root, url);
                }
                Ok(None) => {}
                // Git need not be installed. The checkout then counts as one without a remote.
                Err(error) => tracing::info!("cannot read a remote: {}", with_causes(&error)),
            }
        }

        Self(origins)
    }

    /// The name under which catalogs record the root module or file at `path`.
    pub(crate) fn recorded_name(&self, path: &Path) -> String {
        match self.requester(path) {
            Some(requester) => requester.to_string(),
            None => display_path_in_repository(path),
        }
    }

    /// Identifies the root module or file at `path`; `None` if nothing can.
    pub(crate) fn requester(&self, path: &Path) -> Option<Requester> {
        let path = canonicalize(path).ok()?;
        let dir = if path.is_dir() { &path } else { path.parent()? };
        let repository = find_repository_root(dir, None);

        // Without a repository, nothing shows which directories belong together.
        let root = repository.as_deref().unwrap_or(dir);
        let relative = to_slash_string(path.strip_prefix(root).ok()?);

        let origin = self.0.get(root).map(Secret::expose);
        if let Some(name) = origin.and_then(remote_name) {
            return Some(Requester { checkout_name: None, checkout_id: name, path: relative });
        }

        let local_origin = origin.and_then(|url| directory_id(&local_remote(root, url)));
        let own = if repository.is_some() { root.join(".git") } else { root.to_owned() };
        Some(Requester {
            checkout_name: Some(display_path_in_repository(root)),
            checkout_id: local_origin.or_else(|| directory_id(&own))?,
            path: relative,
        })
    }
}

/// The `HOST/PATH` that all spellings of a remote's URL share. `None` for a repository on this
/// machine, and if a part of a login could be taken for the path (promise 5).
fn remote_name(url: &str) -> Option<String> {
    ReleaseSource::repository_name(url)?;

    let name = RepositoryName::from_git_address(url)?.canonical()?;
    Some(format!("{}/{}", name.host(), name.path()))
}

/// The directory that `url` names if it is a remote on this machine, for the repository in `root`.
fn local_remote(root: &Path, url: &str) -> PathBuf {
    let from_url = Url::parse(url).ok().and_then(|url| url.to_file_path().ok());
    from_url.unwrap_or_else(|| root.join(url))
}

/// A digest of the path and the creation time of `dir`, which neither a later directory at that path
/// has, nor one on another machine. `None` if the file system records no such time.
fn directory_id(dir: &Path) -> Option<String> {
    let dir = canonicalize(dir).ok()?;
    let created = dir.metadata().ok()?.created().ok()?.duration_since(UNIX_EPOCH).ok()?;
    if created.is_zero() {
        return None;
    }

    let text = format!("{} {}", created.as_nanos(), dir.display());
    let mut id = Sha256Digest::compute(text.as_bytes()).to_string();
    id.truncate(DIRECTORY_ID_LEN);
    Some(id)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn remote_has_one_name_without_its_login() {
        for (url, expected) in [
            ("https://ci:hunter2@github.com/Acme/infra.git", Some("github.com/acme/infra")),
            ("https://github.com/acme/infra/", Some("github.com/acme/infra")),
            ("https://github.com/acme/infra?token=hunter2", None),
            ("git@github.com:acme/infra.git", Some("github.com/acme/infra")),
            ("ssh://git@ssh.github.com:443/acme/infra", Some("github.com/acme/infra")),
            ("https://a@dev.azure.com/a/My%20Team/_git/b", Some("dev.azure.com/a/my team/b")),
            ("ci:hunter2@github.com:acme/infra", None),
            ("file:///srv/infra.git", None),
            ("../infra", None),
        ] {
            assert_eq!(remote_name(url).as_deref(), expected, "{url}");
        }
    }
}
