//! This program under the name `git`. It runs Terragrunt's downloads against the mirror or their
//! origin, as the server decides. Every other command starts the real git unchanged.
//!
//! It never refuses a download. After a failure of git, Terragrunt deletes the unit's working copy with
//! its local state.

use std::ffi::{OsStr, OsString};
use std::fmt::Write as _;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use tempfile::NamedTempFile;

use provender_foundation::address::split_query;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs::{self, ConfinedPath, DiskError};
use provender_foundation::process::{replace_with, user_command};
use provender_protocols::git::quote;
use provender_settings::{Environment, environment};

use super::git_call::{DownloadStep, GitDir, GitDownload};
use super::log::{DownloadOutcome, repository_name};
use super::{Question, Route, ServedMirror};
use crate::files::ToolSearchPath;
use crate::invocation::as_text;
use crate::program::file_name;

/// The header with the id of one attempt, under which the server logs a refusal.
pub const GIT_CALL_HEADER: &str = "provender-call";

/// The starts of the addresses that submodules may have. `http` also covers `https::http://`, so no
/// submodule can use the permission for plain http that the server needs.
const URL_PREFIXES: [&str; 4] = ["http", "ssh://", "git://", "git@"];

/// Overrides the `protocol` settings of git.
const ALLOWED_PROTOCOLS: &str = "GIT_ALLOW_PROTOCOL";

#[derive(Clone, Copy, PartialEq, Eq)]
enum Remote {
    Mirror,
    /// Wherever the user's own settings lead.
    Origin,
}

/// Runs as the shim for git. For a download, returns what git has printed and how it has ended.
/// Any other command replaces this process.
///
/// Fails if git cannot start.
pub fn run_git(args: &[OsString], environment: &Environment) -> Result<Output, Diagnostic> {
    let git = RealGit::find(environment)?;

    let is_in_hook = environment.get(environment::TG_CTX_HOOK_NAME).is_some();
    let served = if is_in_hook { None } else { ServedMirror::from_environment(environment) };
    let words: Option<Vec<&str>> = args.iter().map(|arg| arg.to_str()).collect();

    if let (Some(served), Some(words)) = (&served, &words)
        && let Some(download) = RoutedDownload::find(&git, served, words)?
    {
        return download.run();
    }
    Err(replace_with(git.command(args)))
}

struct RealGit {
    program: PathBuf,
    /// `PATH` without this shim, since the program may be a wrapper that searches it for git.
    path: OsString,
    /// The user's value of [`ALLOWED_PROTOCOLS`].
    protocols: Option<String>,
}

impl RealGit {
    fn find(environment: &Environment) -> Result<Self, Diagnostic> {
        let name = file_name("git");
        let search_path = ToolSearchPath::without_shim(&name, environment);
        let protocols = environment.get(ALLOWED_PROTOCOLS).map(str::to_owned);
        Ok(Self { program: search_path.require(&name)?, path: search_path.join(&[])?, protocols })
    }

    fn command(&self, args: &[impl AsRef<OsStr>]) -> Command {
        let mut command = user_command(self.program.as_os_str());
        command.args(args).env(environment::PATH, &self.path);
        command
    }

    fn run(&self, args: &[&str]) -> Result<Output, Diagnostic> {
        capture(self.command(args))
    }

    fn read_line(&self, args: &[&str]) -> Result<String, Diagnostic> {
        Ok(String::from_utf8_lossy(&self.run(args)?.stdout).trim_end().to_owned())
    }
}

fn capture(mut command: Command) -> Result<Output, Diagnostic> {
    let output = command.stdin(Stdio::inherit()).output();
    output.map_err(|error| ErrorKind::Local.error("cannot run `git`").caused_by(&error))
}

/// A download from a repository that is not on this machine.
struct RoutedDownload<'a> {
    git: &'a RealGit,
    served: &'a ServedMirror,
    args: &'a [&'a str],
    download: GitDownload<'a>,
    url: String,
    /// The repository's name in the log.
    name: String,
}

impl<'a> RoutedDownload<'a> {
    fn find(
        git: &'a RealGit,
        served: &'a ServedMirror,
        args: &'a [&'a str],
    ) -> Result<Option<Self>, Diagnostic> {
        let dir = match (fs::canonicalize("."), fs::canonicalize(&served.start_dir)) {
            (Ok(dir), Ok(start_dir)) => GitDir::find(&dir, &start_dir),
            (Err(_), _) | (_, Err(_)) => GitDir::Other,
        };
        let Some(download) = GitDownload::parse(args, dir) else { return Ok(None) };
        if download.step == DownloadStep::Submodules && !Path::new(".gitmodules").exists() {
            return Ok(None);
        }

        let url = match download.url {
            Some(url) => url.to_owned(),
            None => git.read_line(&["config", "remote.origin.url"])?,
        };
        Ok(repository_name(&url).map(|name| Self { git, served, args, download, url, name }))
    }

    fn run(&self) -> Result<Output, Diagnostic> {
        let remotes = self.remotes()?;
        if self.download.step != DownloadStep::Resolve {
            return self.try_remotes(remotes, self.args);
        }

        let output = self.git.run(self.args)?;
        if output.status.success() {
            return Ok(output);
        }

        // Without `--force`, an unrelated tag that has moved would fail the fetch.
        let fetched = self.try_remotes(remotes, &["fetch", "--force", "--tags", "origin"])?;
        if fetched.status.success() { self.git.run(self.args) } else { Ok(fetched) }
    }

    /// The remotes to try, in this order.
    fn remotes(&self) -> Result<&'static [Remote], Diagnostic> {
        let dir = match self.download.step {
            DownloadStep::Submodules => return Ok(&[Remote::Mirror, Remote::Origin]),
            DownloadStep::Clone(dest) => dest.to_owned(),
            DownloadStep::Fetch | DownloadStep::Resolve => {
                fs::canonicalize(".").unwrap_or_default()
            }
        };

        // A process that outlives the run has no server.
        let refs = self.download.refs.clone();
        let question = Question::Download { url: self.url.clone(), refs, dir: as_text(&dir) };
        match self.served.ask(&question).unwrap_or(Route::Origin) {
            Route::Origin | Route::Denied(_) => Ok(&[Remote::Origin]),
            Route::Mirror if !self.is_rewritten()? => Ok(&[Remote::Mirror, Remote::Origin]),
            Route::Mirror | Route::OriginFirst => Ok(&[Remote::Origin, Remote::Mirror]),
        }
    }

    /// Whether the user has an `insteadOf` for the source, which wins over the mirror.
    fn is_rewritten(&self) -> Result<bool, Diagnostic> {
        Ok(self.git.read_line(&["ls-remote", "--get-url", "--", &self.url])? != self.url)
    }

    /// Returns the first attempt that succeeds, or else the one with the user's own settings.
    fn try_remotes(&self, remotes: &[Remote], args: &[&str]) -> Result<Output, Diagnostic> {
        let log = self.served.log();
        let mut from_origin = None;

        for &remote in remotes {
            let output = self.attempt(remote, args)?;
            match (remote, output.status.success()) {
                // Submodules from the mirror say nothing about the repository that has them.
                (Remote::Mirror, true) if self.download.step == DownloadStep::Submodules => {}
                (Remote::Mirror, true) => log.add(&self.name, DownloadOutcome::FromMirror),
                (Remote::Origin, true) => log.add(&self.name, DownloadOutcome::FromOrigin),
                (Remote::Mirror, false) => continue,
                (Remote::Origin, false) => {
                    from_origin = Some(output);
                    continue;
                }
            }
            return Ok(output);
        }

        log.add(&self.name, DownloadOutcome::Failed);
        Ok(from_origin.expect("every route includes the origin"))
    }

    fn attempt(&self, remote: Remote, args: &[&str]) -> Result<Output, Diagnostic> {
        let run = || match remote {
            Remote::Mirror => self.run_with_mirror(args),
            Remote::Origin => self.git.run(args),
        };
        let DownloadStep::Clone(dest) = self.download.step else { return run() };

        // Git keeps a clone whose checkout has failed, and then refuses to try again.
        let is_new = fs::is_empty_or_missing(dest)?;
        let output = run()?;
        if is_new && !output.status.success() && !fs::is_empty_or_missing(dest)? {
            fs::remove_dir_all(&ConfinedPath::new(dest))?;
        }
        Ok(output)
    }

    fn run_with_mirror(&self, args: &[&str]) -> Result<Output, Diagnostic> {
        // The settings go into a file, because other users can read the arguments of a process.
        let dir = &self.served.dir;
        let mut file = NamedTempFile::new_in(dir).map_err(DiskError::wrap("write to", dir))?;
        let call = file.path().file_name().unwrap_or_default().to_string_lossy().into_owned();
        file.write_all(self.mirror_config(&call).as_bytes())
            .map_err(DiskError::wrap("write to", dir))?;

        let mut include = OsString::from("include.path=");
        include.push(file.path());
        let mut command = self.git.command(&[OsStr::new("-c"), &include]);
        command.args(args);
        if let Some(protocols) = &self.git.protocols {
            command.env(ALLOWED_PROTOCOLS, format!("{protocols}:http"));
        }

        let output = capture(command)?;

        // The server reports its own refusals.
        let log = self.served.log();
        if !output.status.success() && log.outcomes(&call).is_empty() {
            // Git does not mask a password in the path of the server's URL (promise 5).
            let text = String::from_utf8_lossy(&output.stderr);
            let text = text.replace(split_query(&self.url).0, &self.name);
            let message = text.lines().map(str::trim).collect::<Vec<_>>().join(" ");
            log.add(&self.name, DownloadOutcome::GitError(message));
        }
        Ok(output)
    }

    /// The settings that send this one command to the server.
    fn mirror_config(&self, call: &str) -> String {
        let ServedMirror { git_url, token, .. } = self.served;

        // The empty values turn off the user's proxy, and the headers that are meant for git hosts.
        let mut config = format!("[http {}]\n\tproxy =\n\textraHeader =\n", quote(git_url));
        for header in
            [format!("Authorization: Bearer {token}"), format!("{GIT_CALL_HEADER}: {call}")]
        {
            let _ = writeln!(config, "\textraHeader = {}", quote(&header));
        }
        config.push_str("[protocol \"http\"]\n\tallow = always\n");

        for prefix in URL_PREFIXES.into_iter().chain([self.url.as_str()]) {
            // The store of Terragrunt 1.0 leaves `?depth=1` in the address.
            let base = format!("{git_url}{}", split_query(prefix).0);
            let _ = writeln!(config, "[url {}]\n\tinsteadOf = {}", quote(&base), quote(prefix));
        }
        config
    }
}
