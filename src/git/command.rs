//! The only module that starts git.
//!
//! Git runs with the user's settings and environment, as it does for the tools. But it obeys the
//! settings of the repository that it works in, and many of them are commands (promise 1). So it always
//! works in a private repository that this program created, without hooks, and never fetches a
//! missing object on its own. Its output and the repository have size limits, and a stalled
//! connection ends (promise 8).

use std::ffi::OsString;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::{Arc, Once};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWriteExt as _};
use tokio::process::{ChildStdin, Command};
use tokio::sync::{OnceCell, Semaphore};
use tokio::time::Instant;

use crate::diagnostic::ExitCode;
use crate::fs::{DiskError, RootedPath, TempDir, WalkLimits, run_blocking, walk};
use crate::git::local_repository::create_sanitized_view;
use crate::git::prompt::PromptTerminal;
use crate::git::remote::{FOREIGN_URL_MARKER, GitCredentials, GitRemote};
use crate::git::stderr::Stderr;
use crate::git::user_config::{GitUserConfig, quote, secrets_in_address};
use crate::http::Client;
use crate::module::{ModuleFetchError, STALL_HINT};
use crate::process::ProcessTree;
use crate::secret::Secret;

/// Settings for every call. Nothing is synced to disk, since lost data can be fetched again.
const BASE_CONFIG: [&str; 15] = [
    "safe.bareRepository=explicit",
    "core.hooksPath=/dev/null",
    "core.fsmonitor=false",
    "core.fsync=none",
    "core.logAllRefUpdates=false",
    "core.useReplaceRefs=false",
    "protocol.ext.allow=never",
    "transfer.bundleURI=false",
    "fetch.uriProtocols=",
    "submodule.recurse=false",
    "fetch.recurseSubmodules=false",
    "fetch.unpackLimit=1",
    "transfer.unpackLimit=1",
    "gc.auto=0",
    "maintenance.auto=false",
];
/// Settings for writing files, so that these are the same on every machine.
const CHECKOUT_CONFIG: [&str; 4] = [
    "core.autocrlf=false",
    "core.eol=lf",
    "core.attributesFile=/dev/null",
    "core.sparseCheckout=false",
];
/// The variables that select another repository, as they do in a hook (`git rev-parse
/// --local-env-vars`, without those for settings).
const LOCAL_VARIABLES: [&str; 14] = [
    "GIT_ALTERNATE_OBJECT_DIRECTORIES",
    "GIT_COMMON_DIR",
    "GIT_CONFIG",
    "GIT_GRAFT_FILE",
    "GIT_IMPLICIT_WORK_TREE",
    "GIT_INDEX_FILE",
    "GIT_INTERNAL_SUPER_PREFIX",
    "GIT_NAMESPACE",
    "GIT_OBJECT_DIRECTORY",
    "GIT_PREFIX",
    "GIT_REPLACE_REF_BASE",
    "GIT_SHALLOW_FILE",
    "GIT_WORK_TREE",
    "GIT_DIR",
];
/// The variables with the user's credentials and settings, which [`GitCredentials::Anonymous`] removes.
const CREDENTIAL_VARIABLES: [&str; 10] = [
    "GIT_ASKPASS",
    "GIT_CONFIG_COUNT",
    "GIT_CONFIG_GLOBAL",
    "GIT_CONFIG_PARAMETERS",
    "GIT_CONFIG_SYSTEM",
    "GIT_SSL_CERT",
    "GIT_SSL_KEY",
    "NETRC",
    "SSH_ASKPASS",
    "USERPROFILE",
];

/// Even a list of all branches and tags has only a few megabytes.
const OUTPUT_CAP: usize = 64 << 20;
/// Servers with ssh drop some of the connections if more than ten begin at once.
static CONNECTIONS: Semaphore = Semaphore::const_new(8);
/// How often to check the progress.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Enough for the headers of a few answers.
const TRACE_CAP: u64 = 4 << 20;

/// The directory that git clones into, relative to the workspace.
const CLONE_DIR: &str = "clone";

/// The git program and how to run it.
#[derive(Debug, Clone)]
pub struct GitClient {
    /// Knows the access rules for addresses; `None` with `--offline`.
    pub http: Option<Client>,
    /// Where the user runs the command. Relative paths in the user's settings start here.
    pub working_dir: PathBuf,
    pub home: Option<PathBuf>,
    /// `GIT_SSH_COMMAND`, to which the `sshkey` of a source is added.
    pub ssh_command: Option<String>,
    /// Passwords from `.netrc` and from the proxy variables, to mask in git's messages.
    pub secrets: Vec<Secret>,
    /// `None` if git cannot prompt.
    pub terminal: Option<PromptTerminal>,
    /// Listed on first use. Clones share them.
    pub user_config: Arc<OnceCell<GitUserConfig>>,
    /// The directory for temporary repositories.
    pub temp_dir: PathBuf,
    /// How long a server may send nothing.
    pub stall_timeout: Duration,
    /// The maximum size of a repository with its history, in bytes.
    pub max_repository_size: u64,
}

impl Default for GitClient {
    fn default() -> Self {
        Self {
            http: None,
            working_dir: std::env::temp_dir(),
            home: None,
            ssh_command: None,
            secrets: Vec::new(),
            terminal: None,
            user_config: Arc::default(),
            temp_dir: std::env::temp_dir(),
            stall_timeout: Duration::from_secs(30),
            // GitHub strongly recommends staying below this size.
            max_repository_size: 5 << 30,
        }
    }
}

/// A private directory for one repository, with everything that git needs to fetch it.
#[derive(Debug)]
pub(crate) struct GitWorkspace {
    dir: TempDir,
    /// The current directory of git while it talks to a server.
    working_dir: PathBuf,
    access: ServerAccess,
    stall_timeout: Duration,
    max_repository_size: u64,
    /// The settings that turn the user's filters off.
    disabled_filters: Vec<String>,
    /// The settings that turn git-lfs on again. Empty if it must not run.
    pub(crate) lfs_config: Vec<String>,
}

/// How git accesses the server of a source.
#[derive(Debug, Default)]
struct ServerAccess {
    /// The address to fetch from; for a repository on the local disk, that of its view, see `on_disk`.
    address: Option<Secret>,
    /// `None` without a server.
    credentials: Option<GitCredentials>,
    /// A git configuration file.
    config_file: Option<PathBuf>,
    environment: Vec<(&'static str, OsString)>,
    /// What git or a server could repeat in its messages.
    secrets: Vec<Secret>,
}

#[derive(Debug)]
pub(crate) enum GitInput {
    Nothing,
    Bytes(Vec<u8>),
    File(File),
}

impl GitInput {
    pub(crate) fn from_text(text: String) -> Self {
        Self::Bytes(text.into_bytes())
    }
}

/// Whether git talks to a server, which may stop responding.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum CommandKind {
    Local,
    Remote,
}

/// Receives output piece by piece.
pub(crate) type OutputSink<'s> = &'s mut (dyn FnMut(&[u8]) -> Result<(), ModuleFetchError> + Send);

impl GitClient {
    /// Creates a workspace, prepared to fetch from `remote` if there is one.
    pub(crate) async fn create_workspace(
        &self,
        remote: Option<&GitRemote>,
    ) -> Result<GitWorkspace, ModuleFetchError> {
        let mut workspace = self.create_empty_workspace().await?;
        let filters = self.user_config().await?.keys_with_prefix("filter.");
        let disabled = |key: &str| {
            format!(
                "{key}={}",
                if key.rsplit('.').next() == Some("required") { "false" } else { "" }
            )
        };
        workspace.disabled_filters = filters.map(disabled).collect();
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
    ) -> Result<(), ModuleFetchError> {
        let user_config = self.user_config().await?;
        let config = match remote.credentials {
            GitCredentials::User | GitCredentials::Interactive => {
                user_config.render_checkout_config()
            }
            GitCredentials::Anonymous => String::new(),
        };
        let (program, remote, dir) = (self.clone(), remote.clone(), workspace.dir.path().clone());
        workspace.access =
            run_blocking(move || program.write_server_access(&remote, config, &dir)).await?;
        workspace.access.secrets.extend(user_config.secrets());
        Ok(())
    }

    /// A workspace that knows nothing of the user's settings yet.
    pub(crate) async fn create_empty_workspace(&self) -> Result<GitWorkspace, ModuleFetchError> {
        let program = self.clone();
        run_blocking(move || program.create_workspace_blocking()).await
    }

    fn create_workspace_blocking(&self) -> Result<GitWorkspace, ModuleFetchError> {
        static CLEANED: Once = Once::new();
        let temp_dir = std::path::absolute(&self.temp_dir);
        let temp_dir = RootedPath::new(&temp_dir.map_err(DiskError::wrap("use", &self.temp_dir))?);
        CLEANED.call_once(|| {
            if let Err(error) = crate::fs::remove_stale_temps(&temp_dir) {
                tracing::info!("{error}: {}", error.source);
            }
        });
        let dir = TempDir::create_private_in(&temp_dir)?;
        crate::fs::create_dir_all(&dir.path().join(CLONE_DIR))?;
        // Promise 1: `git clone` prefers a directory such as `https:/HOST/PATH` to the server.
        let has_no_colon = fs::read_dir(&self.working_dir).map(|entries| {
            entries.flatten().all(|entry| !entry.file_name().as_encoded_bytes().contains(&b':'))
        });
        let is_safe = has_no_colon.unwrap_or(false);
        Ok(GitWorkspace {
            working_dir: if is_safe {
                self.working_dir.clone()
            } else {
                dir.path().unchecked().to_path_buf()
            },
            dir,
            access: ServerAccess::default(),
            stall_timeout: self.stall_timeout,
            max_repository_size: self.max_repository_size,
            disabled_filters: Vec::new(),
            lfs_config: Vec::new(),
        })
    }

    /// Writes what git needs for fetching from `remote` to the private directory `dir`. Its settings
    /// follow `settings`.
    fn write_server_access(
        &self,
        remote: &GitRemote,
        mut config: String,
        dir: &RootedPath,
    ) -> Result<ServerAccess, ModuleFetchError> {
        let mut address = remote.address.clone();
        config.push_str(remote.config.expose());
        if address.expose().starts_with("https:") {
            // Keeps a server from redirecting to an unencrypted connection.
            config.push_str("[protocol \"http\"]\n\tallow = user\n");
        }
        let view = dir.join("view");
        crate::fs::remove_dir_all(&view)?;
        if create_sanitized_view(&remote.source, &view)? {
            let url = format!("file://{}", view.unchecked().to_string_lossy().replace('%', "%25"));
            // The longest match wins, so the user's `insteadOf` does not apply to the view.
            let unchanged = format!("[url {0}]\n\tinsteadOf = {0}\n", quote(&url));
            config.push_str(&unchanged);
            address = Secret::new(url);
        }
        let file = dir.join("settings");
        write_private(&file, &config)?;
        Ok(ServerAccess {
            secrets: [self.secrets.clone(), secrets_in_address(address.expose())].concat(),
            address: Some(address),
            credentials: Some(remote.credentials),
            config_file: Some(file.unchecked().to_owned()),
            environment: self.remote_environment(remote, dir)?,
        })
    }

    fn remote_environment(
        &self,
        remote: &GitRemote,
        dir: &RootedPath,
    ) -> Result<Vec<(&'static str, OsString)>, DiskError> {
        let mut environment = Vec::new();
        if let Some(key) = &remote.source.ssh_key {
            let file = dir.join("key");
            write_private(&file, key.expose())?;
            let file = file.unchecked().to_string_lossy().replace('\'', r"'\''");
            let ssh = self.ssh_command.as_deref().unwrap_or("ssh");
            environment.push(("GIT_SSH_COMMAND", format!("{ssh} -i '{file}'").into()));
        }
        if self.http.is_none() {
            environment.push(("GIT_ALLOW_PROTOCOL", "file".into()));
        }
        if remote.credentials == GitCredentials::Anonymous {
            let home = dir.join("home");
            crate::fs::create_dir_all(&home)?;
            let homes =
                ["HOME", "XDG_CONFIG_HOME"].map(|name| (name, home.unchecked().as_os_str().into()));
            environment.extend(homes);
            environment.push(("GIT_CONFIG_NOSYSTEM", "1".into()));
        }
        Ok(environment)
    }
}

fn write_private(path: &RootedPath, text: &str) -> Result<(), DiskError> {
    crate::fs::write_atomically_private(path, text.as_bytes())
}

impl GitWorkspace {
    pub(crate) fn clone_dir(&self) -> RootedPath {
        self.dir.path().join(CLONE_DIR)
    }

    pub(crate) fn git_dir(&self) -> RootedPath {
        self.clone_dir().join(".git")
    }

    pub(crate) fn write_to_clone(&self, name: &str, text: &str) -> Result<(), DiskError> {
        write_private(&self.clone_dir().join(name), text)
    }

    /// The address that git fetches from. It can contain a password.
    pub(crate) fn address(&self) -> &str {
        self.access.address.as_ref().map_or("", Secret::expose)
    }

    /// Runs git and returns its standard output.
    pub(crate) async fn git(
        &self,
        kind: CommandKind,
        arguments: &[&str],
        input: GitInput,
    ) -> Result<Vec<u8>, ModuleFetchError> {
        self.capture_output(&mut self.command(arguments), kind, input).await
    }

    /// Runs git in the user's directory, with `repository` as the path of the private repository.
    pub(crate) async fn git_in_working_dir(
        &self,
        arguments: &[&str],
        repository: &Path,
    ) -> Result<Vec<u8>, ModuleFetchError> {
        let mut command = self.command(arguments);
        command.current_dir(&self.working_dir).env("GIT_DIR", repository);
        self.capture_output(&mut command, CommandKind::Local, GitInput::Nothing).await
    }

    async fn capture_output(
        &self,
        command: &mut Command,
        kind: CommandKind,
        input: GitInput,
    ) -> Result<Vec<u8>, ModuleFetchError> {
        let mut output = Vec::new();
        let mut collect = |chunk: &[u8]| {
            if output.len() + chunk.len() > OUTPUT_CAP {
                let error = "the output of `git` exceeded the size limit";
                return Err(ExitCode::Remote.error(error).into());
            }
            output.extend_from_slice(chunk);
            Ok(())
        };
        self.run(command, kind, input, &mut collect).await?;
        Ok(output)
    }

    /// Runs git and passes its output to `sink`. An error from `sink` stops git.
    pub(crate) async fn stream(
        &self,
        arguments: &[&str],
        sink: OutputSink<'_>,
    ) -> Result<(), ModuleFetchError> {
        let mut command = self.command(arguments);
        self.run(&mut command, CommandKind::Local, GitInput::Nothing, sink).await
    }

    /// Runs git and returns the headers of its HTTP requests and responses, even if git fails.
    pub(crate) async fn trace(&self, arguments: &[&str]) -> Result<String, ModuleFetchError> {
        let file = self.dir.path().join("trace");
        let mut command = self.command(arguments);
        command.env("GIT_TRACE_CURL", file.unchecked());
        command.env("GIT_TRACE_CURL_NO_DATA", "1");
        let sink: OutputSink<'_> = &mut |_| Ok(());
        let run = self.run(&mut command, CommandKind::Remote, GitInput::Nothing, sink);
        if let Err(error) = run.await {
            tracing::debug!("{error}");
        }
        let trace = crate::fs::read_capped(file.unchecked(), TRACE_CAP)?;
        Ok(String::from_utf8_lossy(&trace).into_owned())
    }

    /// Writes the files of `commit` to the directory `work_tree`.
    pub(crate) async fn write_files(
        &self,
        work_tree: &Path,
        commit: &str,
    ) -> Result<(), ModuleFetchError> {
        let filters = self.disabled_filters.iter().chain(&self.lfs_config).map(String::as_str);
        let links = cfg!(unix).then_some("core.symlinks=true");
        let config = CHECKOUT_CONFIG.into_iter().chain(links).chain(filters);
        let mut command = self.command(&[]);
        command.args(config.flat_map(|setting| ["-c", setting]));
        command.args(["read-tree", "--reset", "-u", commit]).env("GIT_WORK_TREE", work_tree);
        command.env("GIT_ATTR_NOSYSTEM", "1").env_remove("GIT_ATTR_SOURCE");
        command.env_remove("GIT_LFS_SKIP_SMUDGE");
        let sink: OutputSink<'_> = &mut |_| Ok(());
        tokio::select! {
            written = self.run(&mut command, CommandKind::Local, GitInput::Nothing, sink) => written,
            error = self.wait_for_lfs_stall(work_tree), if !self.lfs_config.is_empty() => Err(error),
        }
    }

    /// Returns an error once neither `work_tree` nor the downloads of git-lfs grow (promise 8).
    async fn wait_for_lfs_stall(&self, work_tree: &Path) -> ModuleFetchError {
        let mut last = None;
        loop {
            tokio::time::sleep(self.stall_timeout).await;
            let dirs = [work_tree.to_owned(), self.git_dir().join("lfs").unchecked().to_owned()];
            let size = run_blocking(move || dirs.map(|dir| dir_size(&dir, 1))).await;
            if last.replace(size) == Some(size) {
                return self.stall_error("lfs");
            }
        }
    }

    fn stall_error(&self, subcommand_name: &str) -> ModuleFetchError {
        let seconds = self.stall_timeout.as_secs();
        let unit = if seconds == 1 { "second" } else { "seconds" };
        let error = format!(
            "stopped `git {subcommand_name}`: the server sent nothing for {seconds} {unit}"
        );
        ExitCode::Remote.error(error).hint(STALL_HINT).into()
    }

    #[expect(clippy::disallowed_methods, reason = "every run of git starts here")]
    fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new("git");
        let is_anonymous = self.access.credentials == Some(GitCredentials::Anonymous);
        let credentials = CREDENTIAL_VARIABLES.iter().filter(|_| is_anonymous);
        for variable in LOCAL_VARIABLES.iter().chain(credentials) {
            command.env_remove(variable);
        }
        if !self.may_prompt() {
            // In its own process group, a program would wait for the terminal forever.
            command.env("GIT_TERMINAL_PROMPT", "0").env("GCM_INTERACTIVE", "never");
            command.env("SSH_ASKPASS_REQUIRE", "force");
        }
        for setting in BASE_CONFIG {
            command.args(["-c", setting]);
        }
        if let Some(config) = &self.access.config_file {
            command.arg("-c").arg(format!("include.path={}", config.display()));
        }
        command
            .args(arguments)
            .current_dir(self.dir.path().unchecked())
            .env("GIT_DIR", self.git_dir().unchecked())
            .env("GIT_NO_LAZY_FETCH", "1")
            .env("GIT_NO_REPLACE_OBJECTS", "1")
            .env("GIT_DEFAULT_REF_FORMAT", "files")
            // These print the headers of requests.
            .env_remove("GIT_CURL_VERBOSE")
            .env_remove("GIT_TRACE_CURL")
            .env("LC_ALL", "C")
            .envs(self.access.environment.iter().map(|(name, value)| (name, value)));
        command
    }

    fn may_prompt(&self) -> bool {
        self.access.credentials == Some(GitCredentials::Interactive)
    }

    async fn run(
        &self,
        command: &mut Command,
        kind: CommandKind,
        input: GitInput,
        sink: OutputSink<'_>,
    ) -> Result<(), ModuleFetchError> {
        let subcommand_name = subcommand(command);
        let (stdin, text) = match input {
            GitInput::Nothing => (Stdio::null(), None),
            GitInput::Bytes(bytes) => (Stdio::piped(), Some(bytes)),
            GitInput::File(file) => (file.into(), None),
        };
        command.stdin(stdin);
        command.stdout(Stdio::piped()).stderr(Stdio::piped());
        let no_git = |source| ModuleFetchError::no_git(&source);
        let _connection = match kind {
            CommandKind::Local => None,
            CommandKind::Remote => {
                command.current_dir(&self.working_dir);
                // The semaphore is never closed.
                CONNECTIONS.acquire().await.ok()
            }
        };
        let start =
            if self.may_prompt() { ProcessTree::spawn_in_foreground } else { ProcessTree::spawn };
        let mut git = start(command).map_err(no_git)?;
        let stdin = git.child.stdin.take();
        let (stdout, stderr) = (git.child.stdout.take(), git.child.stderr.take());
        let last_activity = LastActivity::now();
        let mut stderr_tail = Stderr::default();
        let work = async {
            let mut collect_stderr = |chunk: &[u8]| stderr_tail.push(chunk);
            tokio::try_join!(
                write_stdin(stdin, text),
                read_stream(stdout, &last_activity, sink),
                read_stream(stderr, &last_activity, &mut collect_stderr),
            )?;
            git.child.wait().await.map_err(no_git)
        };
        let status = tokio::select! {
            status = work => status?,
            error = self.wait_for_limit(&last_activity, &subcommand_name), if kind == CommandKind::Remote => return Err(error),
        };
        if status.success() {
            return Ok(());
        }
        let message =
            Some(stderr_tail.into_message(&self.access.secrets)).filter(|it| !it.is_empty());
        let message = message.unwrap_or_else(|| status.to_string());
        if message.contains(FOREIGN_URL_MARKER) {
            let error =
                format!("stopped `git {subcommand_name}`: the server sent it to another address");
            let hint = "an honest server does not do that; report it to its owner";
            return Err(ExitCode::Verification.error(error).hint(hint).into());
        }
        Err(ModuleFetchError::Git { subcommand: subcommand_name, stderr: message })
    }

    /// Returns an error once the server has sent too many objects, or neither output nor objects have
    /// arrived for too long. The user has any time to answer a prompt.
    async fn wait_for_limit(
        &self,
        last_activity: &LastActivity,
        subcommand_name: &str,
    ) -> ModuleFetchError {
        let mut size = 0;
        loop {
            let now = self.size().await;
            if now > self.max_repository_size {
                let gibibytes = self.max_repository_size >> 30;
                return ExitCode::Verification
                    .error(format!("the repository exceeds {gibibytes} GiB including its history"))
                    .hint("add `depth=1` to the module source to fetch only the newest commit")
                    .into();
            }
            if now != size {
                size = now;
                last_activity.touch();
            }
            if last_activity.last().elapsed() >= self.stall_timeout && !self.may_prompt() {
                return self.stall_error(subcommand_name);
            }
            tokio::time::sleep(POLL_INTERVAL.min(self.stall_timeout)).await;
        }
    }

    /// The disk space for the objects, and for names, of which each part can be a directory.
    async fn size(&self) -> u64 {
        const BLOCK: u64 = 4 << 10;
        let [objects, refs] = ["objects", "refs"].map(|it| self.git_dir().join(it));
        run_blocking(move || dir_size(objects.unchecked(), 0) + dir_size(refs.unchecked(), BLOCK))
            .await
    }
}

impl Drop for GitWorkspace {
    fn drop(&mut self) {
        // A helper that was just killed may still finish a write, so the first attempts may find
        // the directory not empty.
        for _ in 0..10 {
            if crate::fs::remove_dir_all(self.dir.path()).is_ok() {
                return;
            }
            std::thread::sleep(Duration::from_millis(5));
        }
    }
}

/// When git last produced output or objects.
struct LastActivity(Mutex<Instant>);

impl LastActivity {
    fn now() -> Self {
        Self(Mutex::new(Instant::now()))
    }

    fn last(&self) -> Instant {
        *self.0.lock()
    }

    fn touch(&self) {
        *self.0.lock() = Instant::now();
    }
}

/// The total size of all readable files below a directory, plus `extra` for each entry.
fn dir_size(dir: &Path, extra: u64) -> u64 {
    let entries = walk(dir, WalkLimits::default()).flatten();
    let metadata = entries.filter_map(|entry| entry.metadata().ok());
    metadata.map(|it| if it.is_dir() { extra } else { extra + it.len() }).sum()
}

async fn write_stdin(
    stdin: Option<ChildStdin>,
    text: Option<Vec<u8>>,
) -> Result<(), ModuleFetchError> {
    if let (Some(mut stdin), Some(text)) = (stdin, text) {
        // If git does not read its input, its exit status explains why.
        let _ = stdin.write_all(&text).await;
    }
    Ok(())
}

async fn read_stream(
    stream: Option<impl AsyncRead + Unpin>,
    last_activity: &LastActivity,
    sink: OutputSink<'_>,
) -> Result<(), ModuleFetchError> {
    let Some(mut stream) = stream else {
        return Ok(());
    };
    let mut buffer = vec![0; 32 << 10];
    loop {
        let count = stream.read(&mut buffer).await;
        let count = count.map_err(|source| ModuleFetchError::no_git(&source))?;
        if count == 0 {
            return Ok(());
        }
        last_activity.touch();
        sink(&buffer[..count])?;
    }
}

/// The git subcommand, which follows the settings.
fn subcommand(command: &Command) -> String {
    let mut arguments = command.as_std().get_args();
    while let Some(argument) = arguments.next() {
        if argument != "-c" {
            return argument.to_string_lossy().into_owned();
        }
        arguments.next();
    }
    String::new()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn oversized_download_is_stopped_while_it_runs() {
        let root = tempfile::tempdir().unwrap();
        let program = GitClient {
            temp_dir: root.path().to_owned(),
            stall_timeout: Duration::from_millis(10),
            max_repository_size: 3,
            ..GitClient::default()
        };
        let workspace = program.create_workspace(None).await.unwrap();
        let packs = workspace.git_dir().join("objects/pack");
        fs::create_dir_all(packs.unchecked()).unwrap();
        for (sent, is_too_much) in [("abc", false), ("abcd", true)] {
            fs::write(packs.join("tmp_pack_1").unchecked(), sent).unwrap();
            let error = workspace.wait_for_limit(&LastActivity::now(), "clone").await;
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
