//! Runs git in a private workspace. No other module starts git.
//!
//! Git runs with the user's settings and environment, as it does for the tools. But it applies the
//! settings of the repository that it works in, and many of them are commands (promise 1). So it
//! always works in a private repository that this program created, without hooks, and never fetches
//! a missing object on its own. Its output and the repository have size limits, and a stalled
//! connection ends, so that a server can neither fill the disk nor hang the run (promise 8).

use std::fs::File;
use std::path::Path;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWriteExt as _};
use tokio::process::{ChildStdin, Command};
use tokio::sync::Semaphore;
use tokio::time::Instant;
use url::Url;

use provender_foundation::address::short_repository;
use provender_foundation::diagnostic::{ErrorKind, RequestFailure, shell};
use provender_foundation::process::{
    ProcessTree, acquire_terminal, is_terminal_shared, without_terminal,
};
use provender_foundation::secret::{Secret, redact_url};
use provender_foundation::task::{WaitGuard, boxed, run_blocking};
use provender_settings::environment::PROVENDER_EXEC_MIRROR;

use crate::git::error::GitError;
use crate::git::prompt::{LastActivity, PROMPT_TIMEOUT, PromptMonitor};
use crate::git::remote::{FOREIGN_URL_MARKER, GitCredentials};
use crate::git::stderr::Stderr;
use crate::git::trace::{GitLoginState, Trace};
use crate::git::user_config::{ConfigEntry, parse_config_list};
use crate::git::workspace::{GitWorkspace, dir_size};
use crate::silence::OpenRequest;

/// Settings for every call. Nothing is synced to disk, since lost data can be fetched again.
const BASE_CONFIG: [&str; 16] = [
    // Without this setting, Git for Windows refuses paths of more than 260 characters.
    "core.longpaths=true",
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
/// Settings for writing files, so that these are the same on every machine. `line_ends` applies the
/// user's settings afterwards.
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
/// The variables with the user's credentials and settings, which [`GitCredentials::Anonymous`]
/// removes.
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

/// The size limit for the captured output of git. Even a list of all branches and tags has only a
/// few megabytes.
const MAX_OUTPUT_LEN: usize = 64 << 20;
/// Limits the number of git commands that talk to servers at once. An ssh server drops connections
/// if more than ten begin together.
static CONNECTIONS: Semaphore = Semaphore::const_new(8);
/// When any git command last received objects from a server, or finished with one.
static LAST_PROGRESS: Mutex<Option<Instant>> = Mutex::new(None);
/// For how many stall timeouts an ssh may stay for the other commands that share its connection.
const MAX_SHARED_STALLS: u32 = 60;
/// How often a running fetch is checked against the size limit and the stall timeout.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

const STALL_HINT: &str = "try again later, or raise the limit with `PROVENDER_STALL_TIMEOUT=5m`";

/// The standard input of a git command.
#[derive(Debug)]
pub(crate) enum GitInput {
    Nothing,
    Text(String),
    File(File),
}

/// Whether git talks to a server, which may stop responding.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum CommandKind {
    Local,
    Remote,
}

/// Receives output piece by piece.
pub(crate) type OutputSink<'s> = &'s mut (dyn FnMut(&[u8]) -> Result<(), GitError> + Send);

impl GitWorkspace {
    /// Runs git and returns its standard output.
    pub(crate) async fn git(
        &self,
        kind: CommandKind,
        arguments: &[&str],
        input: GitInput,
    ) -> Result<Vec<u8>, GitError> {
        self.capture_output(&mut self.command(arguments), kind, input).await
    }

    /// Runs a git command that reads no input and talks to no server, and returns its output.
    pub(super) async fn local(&self, arguments: &[&str]) -> Result<Vec<u8>, GitError> {
        self.git(CommandKind::Local, arguments, GitInput::Nothing).await
    }

    /// The settings that git has in the user's directory, with `repository` as the path of the private
    /// repository.
    pub(super) async fn list_config(
        &self,
        repository: &Path,
    ) -> Result<Vec<ConfigEntry>, GitError> {
        let mut command = self.command(&["config", "--null", "--list"]);
        command.current_dir(&self.working_dir).env("GIT_DIR", repository);
        let output = self.capture_output(&mut command, CommandKind::Local, GitInput::Nothing);
        Ok(parse_config_list(&output.await?))
    }

    #[boxed]
    pub(super) async fn capture_output(
        &self,
        command: &mut Command,
        kind: CommandKind,
        input: GitInput,
    ) -> Result<Vec<u8>, GitError> {
        let mut output = Vec::new();
        let mut collect = |chunk: &[u8]| {
            if output.len() + chunk.len() > MAX_OUTPUT_LEN {
                let error = "the output of `git` exceeded the size limit";
                return Err(ErrorKind::Remote.error(error).into());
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
    ) -> Result<(), GitError> {
        let mut command = self.command(arguments);
        self.run(&mut command, CommandKind::Local, GitInput::Nothing, sink).await
    }

    /// The `Location` with which the server responds to git's first request.
    pub(super) async fn redirect_location(&self) -> Result<Option<String>, GitError> {
        let mut command = self.command(&["ls-remote", "--", self.address(), "HEAD"]);
        // Only git's HTTP trace shows the `Location`, so enable the trace even if the user has
        // custom headers.
        let _trace = self.trace().start(&mut command, false)?;

        let listing = self.capture_output(&mut command, CommandKind::Remote, GitInput::Nothing);
        if let Err(error) = listing.await {
            if error.is_transient() {
                return Err(error);
            }
            tracing::debug!("{error}");
        }
        Ok(self.trace().last_exchange().location)
    }

    /// Writes the files of `commit` to the directory `work_tree`.
    pub(crate) async fn write_files(&self, work_tree: &Path, commit: &str) -> Result<(), GitError> {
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

    /// Returns an error once neither `work_tree` nor the downloads of git-lfs grow. A silent LFS
    /// server would otherwise hang the run (promise 8).
    async fn wait_for_lfs_stall(&self, work_tree: &Path) -> GitError {
        if self.may_prompt() {
            tokio::time::sleep(PROMPT_TIMEOUT).await;
        }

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

    fn stall_error(&self, subcommand_name: &str) -> GitError {
        let git = shell::literal("git").value(subcommand_name);
        let seconds = self.stall_timeout.as_secs();
        let unit = if seconds == 1 { "second" } else { "seconds" };

        if self.trace().helpers().is_running() {
            let error =
                format!("stopped {git}: its credential helper gave no login for {seconds} {unit}");
            let hint = "run the command in a terminal, or raise the limit with `PROVENDER_STALL_TIMEOUT=5m`";
            return ErrorKind::Authentication.error(error).hint(hint).into();
        }

        let error = format!("stopped {git}: the server sent nothing for {seconds} {unit}");
        let failure = RequestFailure { server: String::new(), status: None, is_transient: true };
        ErrorKind::Remote.error(error).hint(STALL_HINT).with_request_failure(Some(failure)).into()
    }

    #[expect(clippy::disallowed_methods, reason = "every run of git starts here")]
    pub(super) fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new("git");
        for variable in LOCAL_VARIABLES {
            command.env_remove(variable);
        }
        if self.access.credentials == Some(GitCredentials::Anonymous) {
            for variable in CREDENTIAL_VARIABLES {
                command.env_remove(variable);
            }
        }

        if !self.may_prompt() {
            command.env("GIT_TERMINAL_PROMPT", "0").env("GCM_INTERACTIVE", "never");
            command.env("SSH_ASKPASS_REQUIRE", "force");
            if is_terminal_shared() {
                // With `GPG_TTY`, gpg-agent could prompt on the terminal while another command uses
                // it.
                command.env_remove("GPG_TTY");
            }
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
            // Under Terragrunt, the shim for git would otherwise answer from the mirror.
            .env_remove(PROVENDER_EXEC_MIRROR)
            // These variables make git print request headers, which may contain secrets.
            .env_remove("GIT_CURL_VERBOSE")
            .env_remove("GIT_TRACE_CURL")
            .env("LC_ALL", "C")
            .envs(self.access.environment.iter().map(|(name, value)| (name, value)));
        command
    }

    /// The text that the progress display shows while a command of this kind runs.
    fn activity(&self, kind: CommandKind) -> String {
        match kind {
            CommandKind::Local => "running git".to_owned(),
            CommandKind::Remote => {
                format!("fetching {}", short_repository(&redact_url(self.address()).to_string()))
            }
        }
    }

    fn open_request(&self, kind: CommandKind) -> OpenRequest {
        match kind {
            CommandKind::Local => OpenRequest::none(),
            CommandKind::Remote => OpenRequest::new(|| {
                let repository = short_repository(self.address());
                let name = repository.split_once("://").map_or(&*repository, |(_, name)| name);
                name.split('/').next().unwrap_or(name).to_owned()
            }),
        }
    }

    fn may_prompt(&self) -> bool {
        self.access.credentials == Some(GitCredentials::Interactive)
    }

    pub(super) async fn run(
        &self,
        command: &mut Command,
        kind: CommandKind,
        input: GitInput,
        sink: OutputSink<'_>,
    ) -> Result<(), GitError> {
        let subcommand_name = subcommand(command);
        let is_remote = kind == CommandKind::Remote;
        let may_log_in = is_remote || !self.lfs_config.is_empty();
        if is_remote {
            command.current_dir(&self.working_dir);
        }

        // The guard is declared before `git`, so it is dropped later: the terminal's settings are
        // restored only after git has ended.
        let mut terminal =
            if may_log_in && self.may_prompt() { acquire_terminal().await } else { None };
        // The semaphore is never closed.
        let _connection = if is_remote { CONNECTIONS.acquire().await.ok() } else { None };
        let _waiting = WaitGuard::new(self.activity(kind));
        let _trace = if is_remote && !Trace::is_started(command) {
            Some(self.trace().start(command, self.access.has_custom_headers)?)
        } else {
            None
        };

        let (stdin, text) = match input {
            GitInput::Nothing => (Stdio::null(), None),
            GitInput::Text(text) => (Stdio::piped(), Some(text)),
            GitInput::File(file) => (file.into(), None),
        };
        let no_git = |source| GitError::no_git(&source);
        let git = if may_log_in {
            self.spawn_for_login(command, stdin)
        } else {
            ProcessTree::spawn(with_streams(command, stdin))
        };
        let mut git = git.map_err(no_git)?;

        let request = self.open_request(kind);
        let last_activity = LastActivity::now();
        let stderr = Mutex::new(Stderr::default());
        let prompts = PromptMonitor {
            workspace: self,
            process: git.child.id(),
            terminal: &mut terminal,
            stderr: &stderr,
            last_activity: &last_activity,
        };
        let work = async {
            let mut collect_stderr = |chunk: &[u8]| stderr.lock().push(chunk);
            tokio::try_join!(
                write_stdin(git.child.stdin.take(), text),
                read_stream(git.child.stdout.take(), &last_activity, sink),
                read_stream(git.child.stderr.take(), &last_activity, &mut collect_stderr),
            )?;
            git.child.wait().await.map_err(no_git)
        };

        let status = tokio::select! {
            status = work => status?,
            error = self.wait_for_limit(&last_activity, &request, &subcommand_name), if is_remote => return Err(error),
            error = Box::pin(prompts.run(&subcommand_name)), if is_remote => return Err(error),
        };

        // Ctrl-C may end git before it ends this program. Keep the terminal for a moment, so that
        // no other git starts a prompt in between.
        if self.may_prompt() && status.code().is_none() {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        if let Some(terminal) = terminal {
            terminal.release_after(status);
        }

        if status.success() {
            if is_remote {
                request.record_response();
                record_progress();
            }
            return Ok(());
        }
        Err(self.failure(kind, subcommand_name, status, stderr.into_inner()))
    }

    /// Starts a git command that may need a login. It gets the terminal if it may prompt. Otherwise
    /// it is detached, so that no credential helper can open the terminal.
    fn spawn_for_login(&self, command: &mut Command, stdin: Stdio) -> std::io::Result<ProcessTree> {
        if self.may_prompt() {
            return ProcessTree::spawn_in_foreground(with_streams(command, stdin));
        }

        match without_terminal(command) {
            Some(mut detached) => {
                ProcessTree::spawn_in_foreground(with_streams(&mut detached, stdin))
            }
            None => ProcessTree::spawn(with_streams(command, stdin)),
        }
    }

    /// The error for a command that has ended with `status`.
    fn failure(
        &self,
        kind: CommandKind,
        subcommand_name: String,
        status: ExitStatus,
        stderr: Stderr,
    ) -> GitError {
        let mut message = stderr.into_message(&self.access.secrets);
        if message.is_empty() {
            message = status.to_string();
        }

        if message.contains(FOREIGN_URL_MARKER) {
            let git = shell::literal("git").value(&subcommand_name);
            let error = format!("stopped {git}: the server sent it to another address");
            let hint = "this redirect is suspicious; report it to the server's operator";
            return ErrorKind::Verification.error(error).hint(hint).into();
        }

        // A credential helper that cannot open the terminal may return an empty password. So a
        // refused login is retried with the terminal.
        let can_retry = kind == CommandKind::Remote && is_terminal_shared() && !self.may_prompt();
        if can_retry
            && message.contains("Authentication failed")
            && self.trace().helpers().may_have_prompted()
        {
            return GitError::needs_prompt(&subcommand_name);
        }

        let login_hint = match kind {
            CommandKind::Local => None,
            CommandKind::Remote => self.trace().login_hint(GitLoginState {
                is_in_address: Url::parse(self.address())
                    .is_ok_and(|url| url.authority().contains('@')),
                may_prompt: self.may_prompt(),
                is_unanswered: message.contains("fatal: could not read "),
            }),
        };
        let workspace = self.dir.path().unchecked();
        let location = self.trace().last_exchange().location.map(Secret::new);
        GitError::from_failure(subcommand_name, message, login_hint, location, workspace)
    }

    /// Returns an error once the server has sent too many objects, or neither output nor objects
    /// have arrived for too long.
    pub(super) async fn wait_for_limit(
        &self,
        last_activity: &LastActivity,
        request: &OpenRequest,
        subcommand_name: &str,
    ) -> GitError {
        let mut size = 0;
        let mut responses = 0;
        loop {
            let current_size = self.size().await;
            if current_size + self.trace().size() > self.max_repository_size {
                let gibibytes = self.max_repository_size >> 30;
                return ErrorKind::Verification
                    .error(format!("the repository exceeds {gibibytes} GiB including its history"))
                    .hint("add `depth=1` to the module source to fetch only the newest commit")
                    .into();
            }

            let current_responses = self.trace().last_exchange().responses;
            if std::mem::replace(&mut responses, current_responses) < current_responses {
                request.record_response();
            }

            if current_size != size {
                // The first size is that of the empty repository.
                if size > 0 {
                    request.record_response();
                }
                size = current_size;
                last_activity.touch();
                record_progress();
            }
            if self.is_stalled(last_activity.last().elapsed()) {
                return self.stall_error(subcommand_name);
            }

            tokio::time::sleep(POLL_INTERVAL.min(self.stall_timeout)).await;
        }
    }

    /// Whether a command is stalled after this much `silence`. With `ControlMaster`, the first ssh
    /// ends only after all others that share its connection, so their progress counts, too.
    fn is_stalled(&self, silence: Duration) -> bool {
        if silence < self.stall_timeout {
            return false;
        }

        let others_progress =
            LAST_PROGRESS.lock().is_some_and(|at| at.elapsed() < self.stall_timeout);
        let may_be_shared = silence < self.stall_timeout.saturating_mul(MAX_SHARED_STALLS);
        !(others_progress && may_be_shared && self.trace().uses_ssh())
    }
}

fn record_progress() {
    *LAST_PROGRESS.lock() = Some(Instant::now());
}

fn with_streams(command: &mut Command, stdin: Stdio) -> &mut Command {
    command.stdin(stdin).stdout(Stdio::piped()).stderr(Stdio::piped())
}

async fn write_stdin(stdin: Option<ChildStdin>, text: Option<String>) -> Result<(), GitError> {
    if let (Some(mut stdin), Some(text)) = (stdin, text) {
        // If git does not read its input, its exit status explains why.
        let _ = stdin.write_all(text.as_bytes()).await;
    }
    Ok(())
}

async fn read_stream(
    stream: Option<impl AsyncRead + Unpin>,
    last_activity: &LastActivity,
    sink: OutputSink<'_>,
) -> Result<(), GitError> {
    let Some(mut stream) = stream else {
        return Ok(());
    };

    let mut buffer = vec![0; 32 << 10];
    loop {
        let count = stream.read(&mut buffer).await;
        let count = count.map_err(|source| GitError::no_git(&source))?;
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
