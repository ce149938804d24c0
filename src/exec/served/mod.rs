//! Terragrunt downloads the sources of units and stacks itself, and cannot read a mirror. So `exec`
//! serves the mirror to it for the time of one call. This folder has the client's side of that.
//!
//! - [`ServedMirror`] tells Terragrunt and the shims where the server is.
//! - `git_call` recognizes Terragrunt's downloads among the calls of git, and `git_shim` runs them.
//! - `log` records where each source has come from.
//! - `units` finds the sources that the run may need.

mod git_call;
mod git_shim;
mod log;
mod units;

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde::{Deserialize, Serialize};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::process::current_program;
use provender_protocols::http::TrustStore;
use provender_settings::{Environment, environment};

use crate::files::write_shims;
use crate::program::git_file_name;

pub use git_shim::{GIT_CALL_HEADER, GIT_REF_HEADER, run_git};
pub use log::{DownloadLog, DownloadOutcome};
pub use units::{TerragruntRun, UnitSources};

/// The server of one call of Terragrunt. It has no `Debug`, because of its token.
#[derive(Clone, Deserialize, Serialize)]
pub struct ServedMirror {
    /// A directory that only this user can read, and that is deleted after the run.
    pub dir: PathBuf,
    /// Where Terragrunt starts.
    pub start_dir: PathBuf,
    /// The URL to which a repository's whole address is appended.
    pub git_url: String,
    /// `IP:PORT` of the registry for `tfr:///` sources; `None` if these are not served.
    pub registry_host: Option<String>,
    /// The bearer token, which keeps out the other users of this machine.
    pub token: String,
}

impl ServedMirror {
    /// The server of the Terragrunt that has started this process, if there is one.
    pub(super) fn from_environment(environment: &Environment) -> Option<Self> {
        serde_json::from_str(environment.non_empty(environment::PROVENDER_EXEC_MIRROR)?).ok()
    }

    /// `environment` without the default registry that an enclosing `exec` has set. That only routes
    /// Terragrunt's download, so a `tfr:///` source keeps the address in its lock entry (promise 4).
    pub fn hide_registry(environment: &Environment) -> Environment {
        let name = environment::TG_TF_DEFAULT_REGISTRY_HOST;
        let served = Self::from_environment(environment).and_then(|served| served.registry_host);

        if served.is_some() && served.as_deref() == environment.get(name) {
            environment.clone().with(name, "")
        } else {
            environment.clone()
        }
    }

    pub fn log(&self) -> DownloadLog {
        DownloadLog::new(self.dir.join("downloads"))
    }

    /// The directory for the certificate of the registry.
    pub fn certificate_dir(&self) -> PathBuf {
        self.dir.join("certificates")
    }

    /// Points the Terragrunt of `command` at this server. Fails without changing `command`.
    pub(super) fn configure(
        &self,
        command: &mut Command,
        environment: &Environment,
    ) -> Result<(), Diagnostic> {
        let text = serde_json::to_string(self).map_err(|error| {
            ErrorKind::Local.error("cannot describe the server to the shims").caused_by(&error)
        })?;

        let mut variables = vec![(environment::PROVENDER_EXEC_MIRROR.to_owned(), text.into())];
        if environment.find_program("git").is_some() {
            variables
                .push((environment::PATH.to_owned(), self.add_git_shim(command, environment)?));
        }
        if let Some(host) = &self.registry_host {
            variables.extend(self.registry_variables(host, environment)?);
        }

        // A hook of another Terragrunt may have started this one.
        command.envs(variables).env_remove(environment::TG_CTX_HOOK_NAME);
        Ok(())
    }

    /// Writes the shim for git, and returns the `PATH` that has it first.
    fn add_git_shim(
        &self,
        command: &Command,
        environment: &Environment,
    ) -> Result<OsString, Diagnostic> {
        let dir = self.dir.join("bin");
        write_shims(&current_program()?, &dir, &[git_file_name()])?;

        let changed = command.get_envs().find(|(name, _)| *name == environment::PATH);
        let path = changed.and_then(|(_, value)| value);
        let path = path.or(environment.get(environment::PATH).map(AsRef::as_ref));

        let others = path.into_iter().flat_map(std::env::split_paths);
        join_dirs(environment::PATH, &dir, others)
    }

    fn registry_variables(
        &self,
        host: &str,
        environment: &Environment,
    ) -> Result<[(String, OsString); 3], Diagnostic> {
        // Terragrunt looks for a token under the host without its port.
        let address = host.split(':').next().unwrap_or(host);
        let token_name = format!("TF_TOKEN_{}", address.replace('.', "_"));

        // Providers and hooks inherit the variable, and still need the machine's certificates.
        let trusted = TrustStore::new(None, environment.non_empty(environment::SSL_CERT_DIR));
        let others = trusted.dirs().iter().cloned();
        let dirs = join_dirs(environment::SSL_CERT_DIR, &self.certificate_dir(), others)?;

        Ok([
            (environment::TG_TF_DEFAULT_REGISTRY_HOST.to_owned(), host.into()),
            (token_name, self.token.clone().into()),
            (environment::SSL_CERT_DIR.to_owned(), dirs),
        ])
    }
}

fn join_dirs(
    variable: &str,
    first: &Path,
    others: impl Iterator<Item = PathBuf>,
) -> Result<OsString, Diagnostic> {
    std::env::join_paths([first.to_owned()].into_iter().chain(others)).map_err(|error| {
        ErrorKind::Local.error(format!("cannot add a directory to `{variable}`")).caused_by(&error)
    })
}
