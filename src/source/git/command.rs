//! The only module that starts git.
//!
//! Git obeys the settings of the repository that it works in, and many of them are commands to run.
//! Attacks and answers:
//! - *A repository in the current directory, a checkout or a mirror, whose settings are commands*:
//!   git always works in a private directory and with a repository that this program created.
//! - *Hooks*: disabled.
//! - *A missing object that is fetched by a command*: never fetched.
//! - *Variables inherited from a parent process*, such as a hook: removed, except for settings,
//!   which CI uses to pass credentials.
//! - *Other users who read the process list*: credentials are passed in the environment and in a
//!   private file, not as arguments.
//! - *Credentials in an untrusted URL that enter the user's credential store*: only our own helper
//!   is asked for this host, and it stores nothing.
//! - *A server that sends git to other addresses*: see `git_access`.
//! - *A server that asks for a password and waits*: prompts are disabled.
//! - *Endless output or objects, or none at all*: everything has a limit.
//! - *A small pack that takes hours to process, or many of them*: time is limited by the size of
//!   the repository, whatever progress git reports, see `effort`.
//! - *Endless branches and tags, or objects that unpack to gigabytes*: memory is limited.
//! - *Helpers that keep running without git*: all processes are killed together.

use std::ffi::OsString;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::{Mutex, Once, PoisonError};
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWriteExt as _};
use tokio::process::{ChildStdin, Command};
use tokio::sync::Semaphore;
use tokio::time::Instant;

use super::effort::{Effort, Footprint, Run, TotalEffort};
use super::git_access::{ALIAS, BEYOND_FENCE, GitAccess, quoted};
use super::lfs::{Lfs, WITHOUT_LFS};
use super::on_disk::make_view;
use super::proxy::GitProxy;
use super::source::{GitLogin, GitSource};
use super::ssh::SshVariables;
use super::words::Words;
use crate::disk::{self, DiskError, RootedPath, TempDir, on_blocking_pool};
use crate::failure::ExitCode;
use crate::http::{Client, Login};
use crate::process::ProcessTree;
use crate::secret::{Secret, may_be_token};
use crate::source::ModuleFetchError;
use crate::source::module::STALL_HINT;

/// Settings for every call. Nothing is synced to disk, since lost data can be fetched again.
/// Servers must not send git to other addresses, whose answers `mirror` would publish.
const SETTINGS: [&str; 16] = [
    "safe.bareRepository=explicit",
    "core.hooksPath=/dev/null",
    "core.fsmonitor=false",
    "core.askPass=",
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
/// The variables that determine the repository and how git uses it (`git rev-parse
/// --local-env-vars`). `GIT_CONFIG_COUNT` is kept, because CI uses it to pass credentials.
const LOCAL_VARIABLES: [&str; 15] = [
    "GIT_ALTERNATE_OBJECT_DIRECTORIES",
    "GIT_COMMON_DIR",
    "GIT_CONFIG",
    "GIT_CONFIG_PARAMETERS",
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
/// These variables pass the login to our credential helper.
const USER: &str = "PROVENDER_GIT_USER";
const PASSWORD: &str = "PROVENDER_GIT_PASSWORD";
/// The directory by which it remembers that the server has rejected the login. Git-lfs would try it without end.
const REJECTED: &str = "PROVENDER_GIT_REJECTED";
const HELPER: &str = r#"!f() { case $1 in erase) mkdir -p "$PROVENDER_GIT_REJECTED";; get) test -e "$PROVENDER_GIT_REJECTED" || printf 'username=%s\npassword=%s\n' "$PROVENDER_GIT_USER" "$PROVENDER_GIT_PASSWORD";; esac; }; f"#;
/// Variables with credentials that git would send to any host.
const LOGIN_VARIABLES: [&str; 4] = ["GIT_ASKPASS", "SSH_ASKPASS", "GIT_SSL_CERT", "GIT_SSL_KEY"];
/// Variables with the user's git settings. They are removed for [`GitAccess::Guest`].
const USERS_VARIABLES: [&str; 5] =
    ["GIT_CONFIG_COUNT", "GIT_CONFIG_GLOBAL", "GIT_CONFIG_SYSTEM", "GIT_SSH", "GIT_SSH_COMMAND"];

/// Even a list of all branches and tags has only a few megabytes.
const OUTPUT_CAP: usize = 64 << 20;
/// Git needs 1 GiB for a million branches or eight million objects.
const MEMORY: u64 = 2 << 30;
/// Git may work on a module for this multiple of the time that a server may be silent, and longer
/// if the module is large.
const PATIENCE: u32 = 10;
/// Servers with ssh drop some of the connections if more than ten begin at once.
static CONNECTIONS: Semaphore = Semaphore::const_new(8);
/// How often to check the progress.
const LOOK_AGAIN: Duration = Duration::from_secs(1);
/// Enough for the headers of a few answers.
const TRACE_CAP: u64 = 4 << 20;

/// The directory that git clones into, relative to the workspace.
const CLONE: &str = "clone";

/// The git program and how to run it.
#[derive(Debug, Clone)]
pub struct GitProgram {
    /// Knows the access rules for addresses; `None` with `--offline`.
    pub http: Option<Client>,
    pub ssh: SshVariables,
    /// The logins in `~/.netrc`, which git reads itself.
    pub netrc: Vec<Login>,
    /// Whatever may be a secret in that file.
    pub netrc_secrets: Vec<Secret>,
    pub proxies: Vec<GitProxy>,
    /// Whether `GIT_ASKPASS` or `SSH_ASKPASS` is set.
    pub has_askpass: bool,
    /// The directory for temporary repositories.
    pub temporary: PathBuf,
    /// How long a server may send nothing.
    pub silence: Duration,
    /// The maximum size of a repository with its history, in bytes.
    pub largest: u64,
    /// The git time of the current module; `None` if each repository counts separately.
    pub effort: Option<Effort>,
    /// The git time of all modules.
    pub total: TotalEffort,
}

impl Default for GitProgram {
    fn default() -> Self {
        Self {
            http: None,
            ssh: SshVariables::default(),
            netrc: Vec::new(),
            netrc_secrets: Vec::new(),
            proxies: Vec::new(),
            has_askpass: false,
            temporary: std::env::temp_dir(),
            silence: Duration::from_secs(30),
            // GitHub strongly recommends staying below this size.
            largest: 5 << 30,
            effort: None,
            total: TotalEffort::default(),
        }
    }
}

/// A private directory for one repository, with everything that git needs to fetch it.
#[derive(Debug)]
pub(super) struct Workspace {
    dir: TempDir,
    access: ServerAccess,
    silence: Duration,
    largest: u64,
    effort: Effort,
    total: TotalEffort,
    footprint: Footprint,
    /// `None` if git-lfs must not run.
    pub(super) lfs: Option<Lfs>,
}

/// How git accesses the server of a source.
#[derive(Debug, Default)]
struct ServerAccess {
    /// The URL of the view of a repository on the local disk, see `on_disk`.
    view: Option<String>,
    /// The variables that git does not get.
    removed: Vec<&'static str>,
    /// A git configuration file, including the credentials of the source.
    settings: Option<PathBuf>,
    environment: Vec<(&'static str, OsString)>,
    /// What a server could repeat in its messages.
    passwords: Vec<Secret>,
}

#[derive(Debug)]
pub(super) enum Input {
    Nothing,
    Bytes(Vec<u8>),
    File(File),
}

impl Input {
    pub(super) fn of(text: String) -> Self {
        Self::Bytes(text.into_bytes())
    }
}

/// Whether git talks to a server, which may stop responding.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Reach {
    Local,
    Remote,
}

/// Receives output piece by piece.
pub(super) type Sink<'s> = &'s mut (dyn FnMut(&[u8]) -> Result<(), ModuleFetchError> + Send);

impl GitProgram {
    /// The same program, which continues to count the git time in `effort`.
    pub(super) fn going_on(&self, effort: &Effort) -> Self {
        let effort = Some(effort.clone());
        Self { effort, ..self.clone() }
    }

    /// Creates a workspace, prepared to fetch from `source` if there is one.
    pub(super) async fn workspace(
        &self,
        source: Option<&GitSource>,
    ) -> Result<Workspace, ModuleFetchError> {
        let (program, source) = (self.clone(), source.cloned());
        on_blocking_pool(move || program.make_workspace(source.as_ref())).await
    }

    /// Prepares `workspace` for fetching from `source`.
    pub(super) async fn prepare(
        &self,
        workspace: &mut Workspace,
        source: &GitSource,
    ) -> Result<(), ModuleFetchError> {
        let (program, source, dir) = (self.clone(), source.clone(), workspace.dir.path().clone());
        workspace.access = on_blocking_pool(move || program.access_of(&source, &dir)).await?;
        Ok(())
    }

    fn make_workspace(&self, source: Option<&GitSource>) -> Result<Workspace, ModuleFetchError> {
        static CLEANED: Once = Once::new();
        let temporary = RootedPath::new(&self.temporary);
        CLEANED.call_once(|| {
            if let Err(error) = disk::remove_stale_temps(&temporary) {
                log::info!("{error}: {}", error.source);
            }
        });
        let dir = TempDir::create_private_in(&temporary)?;
        // Git needs it to evaluate `includeIf "gitdir:…"`.
        disk::create_dir_all(&dir.path().join(CLONE))?;
        let access = match source {
            Some(source) => self.access_of(source, dir.path())?,
            None => ServerAccess::default(),
        };
        Ok(Workspace {
            dir,
            access,
            silence: self.silence,
            largest: self.largest,
            effort: self.effort.clone().unwrap_or_default(),
            total: self.total.clone(),
            footprint: self.total.footprint(),
            lfs: None,
        })
    }

    /// Writes what git needs for fetching from `source` to the private directory `dir`.
    fn access_of(
        &self,
        source: &GitSource,
        dir: &RootedPath,
    ) -> Result<ServerAccess, ModuleFetchError> {
        let mut access = ServerAccess::default();
        let view = dir.join("view");
        disk::remove_dir_all(&view)?;
        let mut settings = source.settings();
        if make_view(source, &view)? {
            let url = format!("file://{}", view.to_string_lossy().replace('%', "%25"));
            // The longest match wins, so the user's `insteadOf` does not apply to the view.
            let unchanged = format!("[url {0}]\n\tinsteadOf = {0}\n", quoted(&url));
            settings.push_str(&unchanged);
            access.view = Some(url);
        }
        let key_file = dir.join("key");
        if let Some(key) = &source.key {
            write_private(&key_file, key.expose())?;
        }
        let key_file = source.key.as_ref().map(|_| &*key_file);
        if let Some(command) = self.ssh.command_for(&source.git_access, key_file) {
            access.environment.push(("GIT_SSH_COMMAND", command.into()));
        }
        if self.http.is_none() {
            access.environment.push(("GIT_ALLOW_PROTOCOL", "file".into()));
        }
        access.passwords.extend(self.netrc_secrets.iter().cloned());
        for proxy in &self.proxies {
            access.environment.push((proxy.variable, proxy.address.expose().into()));
            access.passwords.push(proxy.password.clone());
            access.passwords.extend(secret_in_name(&proxy.user));
        }
        if let Some(login) = &source.login {
            access.passwords.extend(login.password.clone());
            if let Some(secret) = secret_in_name(&login.user) {
                access.passwords.push(secret);
                // It would get the name as an argument.
                access.removed.push("GIT_ASKPASS");
            }
            settings.push_str(&settings_of(login));
            if let Some(password) = &login.password {
                let login = [(USER, &*login.user), (PASSWORD, password.expose())];
                let login = login.map(|(name, value)| (name, value.into()));
                access.environment.extend(login);
                let rejected = dir.join("rejected");
                disk::remove_dir_all(&rejected)?;
                access.environment.push((REJECTED, rejected.as_os_str().into()));
            }
        }
        match source.git_access {
            GitAccess::Users => {}
            GitAccess::OfThisHost { .. } => access.removed.extend(LOGIN_VARIABLES),
            GitAccess::Guest(_) => {
                let home = dir.join("home");
                disk::create_dir_all(&home)?;
                access.removed.extend(LOGIN_VARIABLES.into_iter().chain(USERS_VARIABLES));
                let homes = ["HOME", "XDG_CONFIG_HOME"].map(|name| (name, home.as_os_str().into()));
                access.environment.extend(homes);
                access.environment.push(("GIT_CONFIG_NOSYSTEM", "1".into()));
            }
        }
        let file = dir.join("settings");
        write_private(&file, &settings)?;
        access.settings = Some(file.into());
        Ok(access)
    }
}

/// The user name if it may be a token, or may hide a password behind an escaped colon.
pub(super) fn secret_in_name(user: &str) -> Option<Secret> {
    (may_be_token(user) || user.contains([':', '%'])).then(|| Secret::new(user))
}

fn write_private(path: &RootedPath, text: &str) -> Result<(), DiskError> {
    disk::write_atomically_private(path, text.as_bytes())
}

/// The git settings for logging in to the server of a URL. An empty `helper` removes the user's
/// helpers.
fn settings_of(login: &GitLogin) -> String {
    let server = quoted(&login.server);
    match &login.password {
        // Git does not send the password of a helper without a user name.
        Some(password) if login.user.is_empty() => {
            let encoded = STANDARD.encode(format!(":{}", password.expose()));
            format!("[http {server}]\n\textraHeader = Authorization: Basic {encoded}\n")
        }
        Some(_) => format!("[credential {server}]\n\thelper =\n\thelper = {}\n", quoted(HELPER)),
        None => format!("[credential {server}]\n\tusername = {}\n", quoted(&login.user)),
    }
}

impl Workspace {
    pub(super) fn clone_dir(&self) -> RootedPath {
        self.dir.path().join(CLONE)
    }

    pub(super) fn repository(&self) -> RootedPath {
        self.clone_dir().join(".git")
    }

    pub(super) fn write_to_clone(&self, name: &str, text: &str) -> Result<(), DiskError> {
        write_private(&self.clone_dir().join(name), text)
    }

    /// The address that git fetches `source` from.
    pub(super) fn address_of(&self, source: &GitSource) -> String {
        match &self.access.view {
            Some(view) => view.clone(),
            None if source.is_replaced => ALIAS.to_owned(),
            None => source.address().to_owned(),
        }
    }

    /// Keeps `GIT_ASKPASS` from getting a user name as an argument.
    pub(super) fn forbid_askpass(&mut self) {
        self.access.removed.push("GIT_ASKPASS");
    }

    /// Runs git and returns its standard output.
    pub(super) async fn git(
        &self,
        reach: Reach,
        arguments: &[&str],
        input: Input,
    ) -> Result<Vec<u8>, ModuleFetchError> {
        let mut output = Vec::new();
        let mut collect = |piece: &[u8]| {
            if output.len() + piece.len() > OUTPUT_CAP {
                let error = "the output of `git` exceeded the size limit";
                return Err(ExitCode::Remote.error(error).into());
            }
            output.extend_from_slice(piece);
            Ok(())
        };
        let mut command = self.command(arguments);
        self.run(&mut command, reach, input, &mut collect).await?;
        Ok(output)
    }

    /// Runs git and passes its output to `sink`. An error from `sink` stops git.
    pub(super) async fn stream(
        &self,
        arguments: &[&str],
        sink: Sink<'_>,
    ) -> Result<(), ModuleFetchError> {
        let mut command = self.command(arguments);
        self.run(&mut command, Reach::Local, Input::Nothing, sink).await
    }

    /// Runs git and returns the headers of its HTTP requests and responses, even if git fails.
    pub(super) async fn trace(&self, arguments: &[&str]) -> Result<String, ModuleFetchError> {
        let file = self.dir.path().join("trace");
        let mut command = self.command(arguments);
        command.env("GIT_TRACE_CURL", &*file);
        command.env("GIT_TRACE_CURL_NO_DATA", "1");
        let sink: Sink<'_> = &mut |_| Ok(());
        let run = self.run(&mut command, Reach::Remote, Input::Nothing, sink);
        if let Err(error) = run.await {
            log::debug!("{error}");
        }
        let trace = disk::read_capped(&file, TRACE_CAP)?;
        Ok(String::from_utf8_lossy(&trace).into_owned())
    }

    /// Runs a git command that writes files to the directory `work_tree`.
    pub(super) async fn write_files(
        &self,
        work_tree: &Path,
        arguments: &[&str],
        input: Input,
    ) -> Result<(), ModuleFetchError> {
        let without = || WITHOUT_LFS.map(str::to_owned).into();
        let lfs = self.lfs.as_ref().map_or_else(without, |lfs| lfs.settings.clone());
        let mut command = self.command(&[]);
        command.args(lfs.iter().flat_map(|setting| ["-c", setting])).args(arguments);
        // Other runs get these files from the package cache.
        command.env("GIT_WORK_TREE", work_tree).env_remove("GIT_LFS_SKIP_SMUDGE");
        let sink: Sink<'_> = &mut |_| Ok(());
        match (self.run(&mut command, Reach::Local, input, sink).await, &self.lfs) {
            (Err(error), Some(lfs)) => Err(lfs.explained(error)),
            (written, _) => written,
        }
    }

    fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new("git");
        for variable in LOCAL_VARIABLES.iter().chain(&self.access.removed) {
            command.env_remove(variable);
        }
        for setting in SETTINGS {
            command.args(["-c", setting]);
        }
        if let Some(settings) = &self.access.settings {
            command.arg("-c").arg(format!("include.path={}", settings.display()));
        }
        command
            .args(arguments)
            .current_dir(self.dir.path())
            .env("GIT_DIR", &*self.repository())
            .env("GIT_NO_LAZY_FETCH", "1")
            .env("GIT_NO_REPLACE_OBJECTS", "1")
            .env("GIT_DEFAULT_REF_FORMAT", "files")
            .env("GIT_TERMINAL_PROMPT", "0")
            .env("GCM_INTERACTIVE", "never")
            // Because of the separate process group, ssh would wait for the terminal forever.
            .env("SSH_ASKPASS_REQUIRE", "force")
            // Only new versions read it, in place of the file whose logins were checked.
            .env_remove("NETRC")
            // These print the headers of requests.
            .env_remove("GIT_CURL_VERBOSE")
            .env_remove("GIT_TRACE_CURL")
            .env("LC_ALL", "C")
            .envs(self.access.environment.iter().map(|(name, value)| (name, value)));
        command
    }

    async fn run(
        &self,
        command: &mut Command,
        reach: Reach,
        input: Input,
        sink: Sink<'_>,
    ) -> Result<(), ModuleFetchError> {
        let step = subcommand(command);
        let (stdin, text) = match input {
            Input::Nothing => (Stdio::null(), None),
            Input::Bytes(bytes) => (Stdio::piped(), Some(bytes)),
            Input::File(file) => (file.into(), None),
        };
        command.stdin(stdin);
        command.stdout(Stdio::piped()).stderr(Stdio::piped());
        let no_git = |source| ModuleFetchError::NoGit { source };
        let _connection = match reach {
            Reach::Local => None,
            // The semaphore is never closed.
            Reach::Remote => CONNECTIONS.acquire().await.ok(),
        };
        let run = self.effort.run(&self.total);
        let mut git = ProcessTree::start(command).map_err(no_git)?;
        git.limit_memory(MEMORY);
        let stdin = git.child.stdin.take();
        let (stdout, stderr) = (git.child.stdout.take(), git.child.stderr.take());
        let heard = Heard::now();
        let mut words = Words::default();
        let work = async {
            let mut listen = |piece: &[u8]| words.take(piece);
            tokio::try_join!(
                feed(stdin, text),
                read(stdout, &heard, sink),
                read(stderr, &heard, &mut listen),
            )?;
            git.child.wait().await.map_err(no_git)
        };
        let status = tokio::select! {
            status = work => status?,
            error = self.given_up(reach, &run, &heard, &step) => return Err(error),
        };
        if status.success() {
            return Ok(());
        }
        let words = Some(words.text(&self.access.passwords)).filter(|it| !it.is_empty());
        let words = words.unwrap_or_else(|| status.to_string());
        if words.contains(BEYOND_FENCE) {
            let error = format!("stopped `git {step}`: the server sent it to another address");
            let hint = "an honest server does not do that; report it to its owner";
            return Err(ExitCode::Verification.error(error).hint(hint).into());
        }
        Err(ModuleFetchError::Git { step, words })
    }

    /// Returns an error once git has worked for too long, the server has sent too many objects, or
    /// neither output nor objects have arrived for too long.
    async fn given_up(
        &self,
        reach: Reach,
        run: &Run<'_>,
        heard: &Heard,
        step: &str,
    ) -> ModuleFetchError {
        let mut size = 0;
        loop {
            let now = self.size().await;
            let all = self.footprint.set(now);
            if reach == Reach::Remote && now > self.largest {
                return ModuleFetchError::LargeHistory { limit: self.largest };
            }
            if reach == Reach::Remote && all > 2 * self.largest {
                let limit = (2 * self.largest) >> 30;
                let error =
                    format!("the repositories that are being fetched exceed {limit} GiB together");
                let error = ExitCode::Verification.error(error);
                return error.hint("fetch fewer at once with `--jobs 1`").into();
            }
            if let Some(limit) = run.exceeded(self.silence.saturating_mul(PATIENCE), now) {
                return ModuleFetchError::GitTime {
                    step: step.to_owned(),
                    seconds: limit.as_secs(),
                };
            }
            if now != size {
                size = now;
                heard.note();
            }
            if reach == Reach::Remote && heard.last().elapsed() >= self.silence {
                let seconds = self.silence.as_secs();
                let unit = if seconds == 1 { "second" } else { "seconds" };
                let error =
                    format!("stopped `git {step}`: the server sent nothing for {seconds} {unit}");
                return ExitCode::Remote.error(error).hint(STALL_HINT).into();
            }
            tokio::time::sleep(LOOK_AGAIN.min(self.silence)).await;
        }
    }

    /// The disk space for the objects, and for names, of which each part can be a directory.
    async fn size(&self) -> u64 {
        const BLOCK: u64 = 4 << 10;
        let (objects, names) = (self.objects(), self.repository().join("refs"));
        on_blocking_pool(move || size_below(&objects, 0) + size_below(&names, BLOCK)).await
    }

    fn objects(&self) -> RootedPath {
        self.repository().join("objects")
    }
}

impl Drop for Workspace {
    fn drop(&mut self) {
        self.effort.finish(size_below(&self.objects(), 0));
        // A helper that was just killed may still finish a write, so the first attempts may find
        // the directory not empty.
        for _ in 0..10 {
            if disk::remove_dir_all(self.dir.path()).is_ok() {
                return;
            }
            std::thread::sleep(Duration::from_millis(5));
        }
    }
}

/// When git last produced output or objects.
struct Heard(Mutex<Instant>);

impl Heard {
    fn now() -> Self {
        Self(Mutex::new(Instant::now()))
    }

    fn last(&self) -> Instant {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn note(&self) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = Instant::now();
    }
}

/// The total size of all readable files below a directory, plus `extra` for each entry.
fn size_below(dir: &Path, extra: u64) -> u64 {
    let entries = fs::read_dir(dir).into_iter().flatten().flatten();
    let sizes = entries.map(|entry| match entry.metadata() {
        Ok(found) if found.is_dir() => extra + size_below(&entry.path(), extra),
        Ok(found) => extra + found.len(),
        Err(_) => 0,
    });
    sizes.sum()
}

async fn feed(stdin: Option<ChildStdin>, text: Option<Vec<u8>>) -> Result<(), ModuleFetchError> {
    if let (Some(mut stdin), Some(text)) = (stdin, text) {
        // If git does not read its input, its exit status explains why.
        let _ = stdin.write_all(&text).await;
    }
    Ok(())
}

async fn read(
    stream: Option<impl AsyncRead + Unpin>,
    heard: &Heard,
    sink: Sink<'_>,
) -> Result<(), ModuleFetchError> {
    let Some(mut stream) = stream else {
        return Ok(());
    };
    let mut buffer = vec![0; 32 << 10];
    loop {
        let count = stream.read(&mut buffer).await;
        let count = count.map_err(|source| ModuleFetchError::NoGit { source })?;
        if count == 0 {
            return Ok(());
        }
        heard.note();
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

    #[cfg(unix)]
    #[test]
    fn rejected_login_is_not_offered_again() {
        let root = tempfile::tempdir().unwrap();
        let answers = ["get", "store", "get", "erase", "get"].map(|action| {
            let mut helper = std::process::Command::new("sh");
            helper.args(["-c", &format!("{} {action}", &HELPER[1..])]);
            helper.env(PASSWORD, "hunter2").env(REJECTED, root.path().join("rejected"));
            helper.output().unwrap().stdout.ends_with(b"password=hunter2\n")
        });
        assert_eq!(answers, [true, false, true, false, false]);
    }

    #[tokio::test]
    async fn a_server_that_sends_without_end_is_given_up_while_it_sends() {
        let root = tempfile::tempdir().unwrap();
        let program = GitProgram {
            temporary: root.path().to_owned(),
            silence: Duration::from_millis(10),
            largest: 3,
            ..GitProgram::default()
        };
        let workspace = program.workspace(None).await.unwrap();
        let packs = workspace.repository().join("objects/pack");
        fs::create_dir_all(&packs).unwrap();
        for (sent, is_too_much) in [("abc", false), ("abcd", true)] {
            fs::write(packs.join("tmp_pack_1"), sent).unwrap();
            let error = workspace
                .given_up(
                    Reach::Remote,
                    &workspace.effort.run(&workspace.total),
                    &Heard::now(),
                    "clone",
                )
                .await;
            let is_large = matches!(error, ModuleFetchError::LargeHistory { limit: 3 });
            assert_eq!(is_large, is_too_much, "{error}");
        }
    }

    #[tokio::test]
    async fn a_small_repository_is_given_up_however_much_is_reported() {
        let root = tempfile::tempdir().unwrap();
        let program = GitProgram {
            temporary: root.path().to_owned(),
            silence: Duration::from_millis(10),
            ..GitProgram::default()
        };
        let workspace = program.workspace(None).await.unwrap();
        for reach in [Reach::Local, Reach::Remote] {
            let (run, heard) = (workspace.effort.run(&workspace.total), Heard::now());
            let report = async {
                loop {
                    heard.note();
                    tokio::task::yield_now().await;
                }
            };
            let error = tokio::select! {
                error = workspace.given_up(reach, &run, &heard, "clone") => error,
                () = report => unreachable!(),
            };
            assert!(matches!(error, ModuleFetchError::GitTime { .. }), "{error}");
        }
    }

    #[tokio::test]
    async fn all_runs_for_a_module_have_one_time_together() {
        let root = tempfile::tempdir().unwrap();
        let program = GitProgram {
            temporary: root.path().to_owned(),
            silence: Duration::from_millis(10),
            ..GitProgram::default()
        };
        let module = program.going_on(&Effort::default());
        // Each run is short, and each repository is new.
        let refused = loop {
            let workspace = module.workspace(None).await.unwrap();

            let run = workspace.git(Reach::Local, &["--version"], Input::Nothing);
            if let Err(error) = run.await {
                break error;
            }
        };
        assert!(matches!(refused, ModuleFetchError::GitTime { .. }), "{refused}");
    }

    #[tokio::test]
    async fn directories_of_names_count_for_the_size() {
        let workspace = GitProgram::default().workspace(None).await.unwrap();
        fs::create_dir_all(workspace.repository().join("refs/tags/a/b")).unwrap();
        assert_eq!(workspace.size().await, 12 << 10);
    }
}
