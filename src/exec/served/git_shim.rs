//! This program under the name `git`. It runs Terragrunt's downloads against the mirror, and
//! against their origin if that fails. Every other command starts the real git unchanged.

use std::ffi::{OsStr, OsString};
use std::fmt::Write as _;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use tempfile::NamedTempFile;
use url::form_urlencoded::byte_serialize;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs::{self, ConfinedPath, DiskError};
use provender_foundation::process::{replace_with, user_command};
use provender_protocols::git::quote;
use provender_settings::{Environment, environment};

use super::ServedMirror;
use super::git_call::{DownloadStep, GitDir, GitDownload};
use super::log::{DownloadOutcome, repository_name};
use crate::files::ToolSearchPath;
use crate::program::git_file_name;

/// The header with the id of the shim's process, by which the server finds it in the log.
pub const GIT_CALL_HEADER: &str = "provender-call";
/// The header with the ref that a download needs, encoded as in a query.
pub const GIT_REF_HEADER: &str = "provender-ref";

/// The starts of the addresses that submodules may have.
const URL_PREFIXES: [&str; 5] = ["https://", "http://", "ssh://", "git://", "git@"];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Route {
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
}

impl RealGit {
    fn find(environment: &Environment) -> Result<Self, Diagnostic> {
        let name = git_file_name();
        let search_path = ToolSearchPath::without_shim(&name, environment);
        Ok(Self { program: search_path.require(&name)?, path: search_path.join(&[])? })
    }

    fn command(&self, args: &[impl AsRef<OsStr>]) -> Command {
        let mut command = user_command(self.program.as_os_str());
        command.args(args).env(environment::PATH, &self.path);
        command
    }

    fn run(&self, args: &[impl AsRef<OsStr>]) -> Result<Output, Diagnostic> {
        let output = self.command(args).stdin(Stdio::inherit()).output();
        output.map_err(|error| ErrorKind::Local.error("cannot run `git`").caused_by(&error))
    }

    fn read_line(&self, args: &[&str]) -> Result<String, Diagnostic> {
        Ok(String::from_utf8_lossy(&self.run(args)?.stdout).trim_end().to_owned())
    }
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

    /// Returns the first attempt that succeeds, or else the one with the user's own settings.
    fn run(&self) -> Result<Output, Diagnostic> {
        if self.download.step == DownloadStep::Checkout {
            let output = self.git.run(self.args)?;
            if output.status.success() {
                return Ok(output);
            }
        }

        // The user's own `insteadOf` wins.
        let is_rewritten = self.download.step != DownloadStep::Submodules
            && self.git.read_line(&["ls-remote", "--get-url", "--", &self.url])? != self.url;
        let [first, second] = if is_rewritten {
            [Route::Origin, Route::Mirror]
        } else {
            [Route::Mirror, Route::Origin]
        };

        let first_output = self.attempt(first)?;
        if first_output.status.success() {
            return Ok(first_output);
        }
        let second_output = self.attempt(second)?;
        if second_output.status.success() {
            return Ok(second_output);
        }

        self.served.log().add(self.name.clone(), DownloadOutcome::Failed);
        Ok(if first == Route::Origin { first_output } else { second_output })
    }

    fn attempt(&self, route: Route) -> Result<Output, Diagnostic> {
        let output = match self.download.step {
            DownloadStep::Fetch | DownloadStep::Submodules => self.run_by(route, self.args)?,
            DownloadStep::Clone(dest) => {
                // Git keeps a clone whose checkout has failed, and then refuses to try again.
                let is_new = fs::is_empty_or_missing(dest)?;
                let output = self.run_by(route, self.args)?;
                if is_new && !output.status.success() && !fs::is_empty_or_missing(dest)? {
                    fs::remove_dir_all(&ConfinedPath::new(dest))?;
                }
                output
            }
            DownloadStep::Checkout => {
                // A fetch also fails for an unrelated tag that has moved, so the checkout decides.
                let fetched = self.run_by(route, &["fetch", "--tags", "origin"])?;
                let output = self.git.run(self.args)?;
                if output.status.success() || fetched.status.success() { output } else { fetched }
            }
        };

        // Submodules from the mirror say nothing about the repository that has them.
        let outcome = match route {
            Route::Mirror if self.download.step == DownloadStep::Submodules => None,
            Route::Mirror => Some(DownloadOutcome::FromMirror),
            Route::Origin => Some(DownloadOutcome::FromOrigin),
        };
        if let Some(outcome) = outcome
            && output.status.success()
        {
            self.served.log().add(self.name.clone(), outcome);
        }
        Ok(output)
    }

    fn run_by(&self, route: Route, args: &[&str]) -> Result<Output, Diagnostic> {
        if route == Route::Origin {
            return self.git.run(args);
        }

        // The settings go into a file, because other users can read the arguments of a process.
        let dir = &self.served.dir;
        let mut file = NamedTempFile::new_in(dir).map_err(DiskError::wrap("write to", dir))?;
        file.write_all(self.mirror_config().as_bytes())
            .map_err(DiskError::wrap("write to", dir))?;

        let mut include = OsString::from("include.path=");
        include.push(file.path());
        let options = [OsStr::new("-c"), &include].into_iter();
        self.git.run(&options.chain(args.iter().map(OsStr::new)).collect::<Vec<_>>())
    }

    /// The settings that send this one command to the server.
    fn mirror_config(&self) -> String {
        let ServedMirror { git_url, token, .. } = self.served;

        // The empty values turn off the user's proxy, and the headers that are meant for git hosts.
        let mut config = format!("[http {}]\n\tproxy =\n\textraHeader =\n", quote(git_url));
        let reference = self.download.reference.map(|name| {
            format!("{GIT_REF_HEADER}: {}", byte_serialize(name.as_bytes()).collect::<String>())
        });
        let headers = [
            format!("Authorization: Bearer {token}"),
            format!("{GIT_CALL_HEADER}: {}", std::process::id()),
        ];
        for header in headers.into_iter().chain(reference) {
            let _ = writeln!(config, "\textraHeader = {}", quote(&header));
        }

        let prefixes = match self.download.step {
            DownloadStep::Submodules => URL_PREFIXES.to_vec(),
            DownloadStep::Fetch | DownloadStep::Clone(_) | DownloadStep::Checkout => {
                vec![self.url.as_str()]
            }
        };
        for prefix in prefixes {
            // The store of Terragrunt 1.0 leaves `?depth=1` in the address.
            let base = format!("{git_url}{}", prefix.split('?').next().unwrap_or(prefix));
            let _ = writeln!(config, "[url {}]\n\tinsteadOf = {}", quote(&base), quote(prefix));
        }
        config
    }
}
