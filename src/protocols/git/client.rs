//! [`GitClient`]: the options for running git, and the private workspaces that it creates.

use std::ffi::OsString;
use std::fs;
use std::path::{Component, Path, PathBuf};
use std::sync::{Arc, Once};
use std::time::Duration;

use tokio::sync::OnceCell;

use provender_foundation::fs::{ConfinedPath, DiskError, TempDir};
use provender_foundation::secret::Secret;
use provender_foundation::task::{boxed, run_blocking};

use crate::git::error::GitError;
use crate::git::expected_tags::ExpectedTags;
use crate::git::listing::ListedRefs;
use crate::git::local_repository::{create_sanitized_view, view_url};
use crate::git::remote::{GitCredentials, GitRemote};
use crate::git::user_config::{ConfigEntry, GitUserConfig, keep_url_config, secrets_in_address};
use crate::git::workspace::{CLONE_DIR, GitWorkspace, ServerAccess, write_private};
use crate::http::{Client, RetryPolicy};

/// What to do if a checkout has git-lfs pointers in place of its large files.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LfsPointers {
    Warn,
    Refuse,
}

/// Which of the user's `url.*.insteadOf` rules apply.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UrlRewrites {
    All,
    /// All rules apply, except rules that lead to `provender serve`. A server that runs with its
    /// clients' git settings would otherwise fetch from itself.
    ExceptToServers,
    /// No rule applies. A rule could redirect a third party's URL to a private network or to the
    /// disk, and so put private files into a mirror (promise 6).
    Ignored,
}

/// Fetches repositories and reads checkouts by running the `git` program.
///
/// The caller fills in the fields from the user's settings; the default value is offline. Git
/// always runs in a temporary repository that this client creates, so the settings and hooks of an
/// untrusted repository never apply. Clones of the client share the user's git settings and the
/// listed refs.
#[derive(Debug, Clone)]
pub struct GitClient {
    /// The client whose access rules apply to git's servers; `None` with `--offline`.
    pub http: Option<Client>,
    /// Where the user runs the command. Relative paths in the user's settings start here.
    pub working_dir: PathBuf,
    /// The user's home directory, to expand `~/` in settings for an anonymous git.
    pub home: Option<PathBuf>,
    /// `GIT_SSH_COMMAND`, to which the `sshkey` of a source is added.
    pub ssh_command: Option<String>,
    /// Whether `GIT_ASKPASS` or `SSH_ASKPASS` names a program.
    pub has_askpass: bool,
    /// Passwords from `.netrc` and from the proxy variables, to mask in git's messages.
    pub secrets: Vec<Secret>,
    /// The user's git settings, loaded on first use. Clones share them.
    pub user_config: Arc<OnceCell<GitUserConfig>>,
    pub listed_refs: ListedRefs,
    pub expected_tags: ExpectedTags,
    /// The directory for temporary repositories.
    pub temp_dir: PathBuf,
    /// The directory for temporary files with secrets, if `temp_dir` is beside a mirror. A killed run
    /// leaves its files behind, and that disk may be carried away (promise 5).
    pub secrets_dir: Option<PathBuf>,
    /// How long a server may send nothing.
    pub stall_timeout: Duration,
    /// How often to retry a fetch after a transient failure.
    pub retry: RetryPolicy,
    /// The maximum size of a repository with its history, in bytes.
    pub max_repository_size: u64,
    pub url_rewrites: UrlRewrites,
    /// Whether git-lfs pointers are a warning or an error in modules that are added to a mirror or
    /// installed from one.
    pub mirrored_lfs_pointers: LfsPointers,
}

impl Default for GitClient {
    fn default() -> Self {
        Self {
            http: None,
            working_dir: std::env::temp_dir(),
            home: None,
            ssh_command: None,
            has_askpass: false,
            secrets: Vec::new(),
            user_config: Arc::default(),
            listed_refs: ListedRefs::default(),
            expected_tags: ExpectedTags::default(),
            temp_dir: std::env::temp_dir(),
            secrets_dir: None,
            stall_timeout: Duration::from_secs(30),
            retry: RetryPolicy::none(),
            // GitHub strongly recommends staying below this size.
            max_repository_size: 5 << 30,
            url_rewrites: UrlRewrites::All,
            mirrored_lfs_pointers: LfsPointers::Refuse,
        }
    }
}

impl GitClient {
    /// Creates a workspace, prepared to fetch from `remote` if there is one.
    #[boxed]
    pub(crate) async fn create_workspace(
        &self,
        remote: Option<&GitRemote>,
    ) -> Result<GitWorkspace, GitError> {
        // A clone has its address in its own settings.
        let address = remote.map_or("", |remote| remote.address.expose());
        let has_secret = address.contains('?') || !secrets_in_address(address).is_empty();

        let client = self.clone();
        let mut workspace = run_blocking(move || {
            client.create_workspace_in(has_secret.then(|| client.create_secrets_dir()).flatten())
        })
        .await?;
        let filters = self.user_config().await?.keys_with_prefix("filter.");
        workspace.disabled_filters = filters.map(disable_filter).collect();

        if let Some(remote) = remote {
            self.prepare(&mut workspace, remote).await?;
        }
        Ok(workspace)
    }

    /// Prepares `workspace` for fetching from `remote`.
    pub(crate) async fn prepare(
        &self,
        workspace: &mut GitWorkspace,
        remote: &GitRemote,
    ) -> Result<(), GitError> {
        let user_config = self.user_config().await?;
        let config = match remote.credentials {
            GitCredentials::User | GitCredentials::Interactive => {
                user_config.render_checkout_config()
            }
            GitCredentials::Anonymous => String::new(),
        };

        let client = self.clone();
        let remote = remote.clone();
        let dir = workspace.dir.path().clone();
        workspace.access =
            run_blocking(move || client.write_server_access(&remote, config, &dir)).await?;
        workspace.access.secrets.extend(user_config.secrets());
        workspace.access.has_custom_headers = user_config.has_custom_headers();
        Ok(())
    }

    /// Creates a workspace without loading the user's settings.
    pub(crate) async fn create_empty_workspace(&self) -> Result<GitWorkspace, GitError> {
        let client = self.clone();
        run_blocking(move || client.create_workspace_in(None)).await
    }

    /// A private directory in [`Self::secrets_dir`]. `None` if there is none, or it cannot be written,
    /// as in a container whose only volume has the mirror.
    fn create_secrets_dir(&self) -> Option<TempDir> {
        let created = TempDir::create_scratch_in(self.secrets_dir.as_ref()?);
        created.inspect_err(|error| tracing::info!("{error}")).ok()
    }

    /// Makes the private directory `dir`, or else a new one, a workspace.
    fn create_workspace_in(&self, dir: Option<TempDir>) -> Result<GitWorkspace, GitError> {
        static CLEANED: Once = Once::new();
        let temp_dir = std::path::absolute(&self.temp_dir);
        let temp_dir =
            ConfinedPath::new(&temp_dir.map_err(DiskError::wrap("use", &self.temp_dir))?);
        CLEANED.call_once(|| provender_foundation::fs::try_remove_stale_temps(&temp_dir));

        let dir = dir.map_or_else(|| TempDir::create_private_in(&temp_dir), Ok)?;
        provender_foundation::fs::create_dir_all(&dir.path().join(CLONE_DIR))?;

        // `git clone` prefers a local directory such as `https:/HOST/PATH` to the server, and that
        // repository's settings could run commands (promise 1). So git runs in the working
        // directory only if no name there has a colon.
        let has_no_colon = fs::read_dir(&self.working_dir).map(|entries| {
            entries.flatten().all(|entry| !entry.file_name().as_encoded_bytes().contains(&b':'))
        });
        let is_safe = has_no_colon.unwrap_or(false);
        let working_dir = if is_safe { &self.working_dir } else { dir.path().unchecked() };
        Ok(GitWorkspace {
            working_dir: working_dir.to_path_buf(),
            dir,
            access: ServerAccess::default(),
            stall_timeout: self.stall_timeout,
            max_repository_size: self.max_repository_size,
            disabled_filters: Vec::new(),
            lfs_config: Vec::new(),
        })
    }

    /// Writes the configuration file and the ssh key for `remote` to [`Self::secrets_dir`], or else to
    /// the workspace `dir`. The file starts with `config`.
    fn write_server_access(
        &self,
        remote: &GitRemote,
        mut config: String,
        dir: &ConfinedPath,
    ) -> Result<ServerAccess, GitError> {
        let mut address = remote.address.clone();
        config.push_str(remote.config.expose());
        if address.expose().starts_with("https:") {
            // Keeps a server from redirecting to an unencrypted connection.
            config.push_str("[protocol \"http\"]\n\tallow = user\n");
        }

        let view = dir.join("view");
        provender_foundation::fs::remove_dir_all(&view)?;
        if create_sanitized_view(&remote.source, &view)? {
            let url = view_url(view.unchecked());
            config.push_str(&keep_url_config(&url));
            address = Secret::new(url);
        }

        let secrets_dir = self.create_secrets_dir();
        let dir = secrets_dir.as_ref().map_or(dir, TempDir::path);
        let file = dir.join("settings");
        write_private(&file, &config)?;

        Ok(ServerAccess {
            secrets: [self.secrets.clone(), secrets_in_address(address.expose())].concat(),
            has_custom_headers: false,
            address: Some(address),
            credentials: Some(remote.credentials),
            config_file: Some(file.unchecked().to_owned()),
            environment: self.remote_environment(remote, dir)?,
            secrets_dir,
        })
    }

    fn remote_environment(
        &self,
        remote: &GitRemote,
        dir: &ConfinedPath,
    ) -> Result<Vec<(&'static str, OsString)>, DiskError> {
        let mut environment = Vec::new();
        if let Some(key) = &remote.source.ssh_key {
            let file = dir.join("key");
            write_private(&file, key.expose())?;
            let file = file.unchecked().to_string_lossy().replace('\'', r"'\''");
            let ssh = self.ssh_command.as_deref().unwrap_or("ssh");
            environment.push(("GIT_SSH_COMMAND", format!("{ssh} -i '{file}'").into()));
        }

        if remote.defers_askpass {
            environment.push(("GIT_ASKPASS", OsString::new()));
        }
        if self.http.is_none() {
            environment.push(("GIT_ALLOW_PROTOCOL", "file".into()));
        }

        if remote.credentials == GitCredentials::Anonymous {
            let home = dir.join("home");
            provender_foundation::fs::create_dir_all(&home)?;
            let homes =
                ["HOME", "XDG_CONFIG_HOME"].map(|name| (name, home.unchecked().as_os_str().into()));
            environment.extend(homes);
            environment.push(("GIT_CONFIG_NOSYSTEM", "1".into()));
        }

        Ok(environment)
    }

    pub(crate) async fn user_config(&self) -> Result<&GitUserConfig, GitError> {
        self.user_config.get_or_try_init(|| self.load_user_config()).await
    }

    async fn load_user_config(&self) -> Result<GitUserConfig, GitError> {
        let workspace = self.create_empty_workspace().await?;
        let repository = workspace.git_dir();
        let all = workspace.list_config(repository.unchecked()).await?;
        if !all.iter().any(|(key, _)| key.starts_with("includeif.gitdir")) {
            return Ok(GitUserConfig { all, checkout_only: Vec::new() });
        }

        // Terraform clones modules into the user's checkout, where `includeIf "gitdir:…"` settings
        // apply. Git also matches that condition against the unresolved text of `GIT_DIR`, so a
        // path that leads through the checkout to our repository reveals these settings.
        workspace.local(&["init", "--quiet", "--template="]).await?;
        let outside_checkout = workspace.list_config(repository.unchecked()).await?;

        let in_checkout = path_through(&self.working_dir, &self.download_path(&workspace)?);
        let all = workspace.list_config(&in_checkout).await?;

        let is_added = |entry: &&ConfigEntry| {
            let (key, _) = entry;
            !outside_checkout.contains(entry) && !key.starts_with("include")
        };
        let checkout_only = all.iter().filter(is_added).cloned().collect();
        Ok(GitUserConfig { all, checkout_only })
    }

    /// A path to the repository of `workspace` that matches the user's settings for the tools'
    /// download directory. A server skips these settings, since they may point git at the server.
    fn download_path(&self, workspace: &GitWorkspace) -> Result<PathBuf, DiskError> {
        let repository = workspace.git_dir();
        if self.url_rewrites != UrlRewrites::All {
            return Ok(repository.unchecked().to_owned());
        }

        let modules = workspace.dir.path().join(".terraform").join("modules");
        provender_foundation::fs::create_dir_all(&modules)?;
        Ok(path_through(modules.unchecked(), repository.unchecked()))
    }
}

/// The setting that turns off `key`, which has the form `filter.NAME.VARIABLE`.
fn disable_filter(key: &str) -> String {
    let value = if key.rsplit('.').next() == Some("required") { "false" } else { "" };
    format!("{key}={value}")
}

/// A path to the absolute `target` that starts with `dir` and climbs out of it with `..`.
fn path_through(dir: &Path, target: &Path) -> PathBuf {
    let dir = provender_foundation::fs::real_path(dir).unwrap_or_else(|_| dir.to_owned());
    let is_name = |component: &Component<'_>| {
        matches!(component, Component::Normal(_) | Component::ParentDir)
    };
    let up = dir.components().filter(is_name).map(|_| Component::ParentDir);
    dir.components().chain(up).chain(target.components().filter(is_name)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::git::prompt::LastActivity;

    #[tokio::test]
    async fn oversized_download_is_stopped_while_it_runs() {
        let root = tempfile::tempdir().unwrap();
        let client = GitClient {
            temp_dir: root.path().to_owned(),
            stall_timeout: Duration::from_millis(10),
            max_repository_size: 3,
            ..GitClient::default()
        };
        let workspace = client.create_workspace(None).await.unwrap();
        let packs = workspace.git_dir().join("objects/pack");
        fs::create_dir_all(packs.unchecked()).unwrap();

        for (sent, is_too_much) in [("abc", false), ("abcd", true)] {
            fs::write(packs.join("tmp_pack_1").unchecked(), sent).unwrap();
            let request = crate::silence::OpenRequest::none();
            let error = workspace.wait_for_limit(&LastActivity::now(), &request, "clone").await;
            let is_large = error.to_string().ends_with("including its history");
            assert_eq!(is_large, is_too_much, "{error}");
        }
    }

    #[tokio::test]
    async fn ref_directories_count_toward_the_size() {
        let workspace = GitClient::default().create_workspace(None).await.unwrap();
        fs::create_dir_all(workspace.git_dir().join("refs/tags/a/b").unchecked()).unwrap();
        assert_eq!(workspace.size().await, 12 << 10);
    }
}
