//! Terragrunt downloads the sources of units and stacks itself, and cannot read a mirror. So `exec`
//! serves the mirror to it for the time of one call. This folder has the client's side of that.
//!
//! - [`ServedMirror`] tells Terragrunt and the shims where the server is, and asks it for a [`Route`].
//! - `git_call` recognizes Terragrunt's downloads among the calls of git, and `git_shim` runs them.
//! - `log` records where each source has come from.

mod git_call;
mod git_shim;
mod log;

use std::io::{self, Write as _};
use std::net::{Shutdown, SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::Command;

use serde::{Deserialize, Serialize};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs::{self, ConfinedPath, DiskError, Durability};
use provender_foundation::process::current_program;
use provender_packages::context::{FetchRules, RunContext, SourceKind};
use provender_packages::gate::ReleasePolicy;
use provender_protocols::http::TrustStore;
use provender_settings::{Environment, environment};

use crate::files::{join_dirs, put_first_on_path, write_shims};
use crate::invocation::ReplacedVariables;
use crate::program::file_name;

pub use git_shim::{GIT_CALL_HEADER, run_git};
pub use log::{DownloadLog, DownloadOutcome, module_name, repository_name};

/// The server of one call of Terragrunt. It has no `Debug`, because of its token.
#[derive(Clone, Deserialize, Serialize)]
pub struct ServedMirror {
    /// A directory that only this user can read, and that is deleted after the run.
    pub dir: PathBuf,
    /// The digest of the mirror's location.
    pub mirror_id: String,
    /// Where Terragrunt starts.
    pub start_dir: PathBuf,
    /// The URL to which a repository's whole address is appended.
    pub git_url: String,
    /// Where a shim asks for a [`Route`].
    pub route_address: SocketAddr,
    /// `IP:PORT` of the registry for `tfr:///` sources; `None` if these are not served.
    pub registry_host: Option<String>,
    /// The bearer token, which keeps out the other users of this machine.
    pub token: String,
}

/// What a shim asks the server. It has no `Debug`, because an address may have a password.
#[derive(Deserialize, Serialize)]
pub enum Question {
    /// Where does git get `refs` for `dir`? `url` is as Terragrunt has given it to git.
    Download { url: String, refs: WantedRefs, dir: PathBuf },
    /// Where does Terragrunt get this version of a `tfr:///` source?
    Module { name: String, version: String },
    /// Does the mirror deny this source, which a unit has downloaded?
    Keep { source: String, version: Option<String>, commit: Option<String> },
}

/// What a git command tells about the ref of its source.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize)]
pub enum WantedRefs {
    /// A branch, a tag or a commit.
    One(String),
    /// The default branch, or a ref that a later command names.
    Unnamed,
    /// All refs, among which Terragrunt then looks for a commit.
    All,
}

/// Where a source comes from.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize)]
pub enum Route {
    Mirror,
    /// The mirror has the source, but perhaps not the commit that the run needs.
    OriginFirst,
    /// The mirror lacks the source or is down, or `direct` matches.
    Origin,
    /// The mirror denies the source, for this reason.
    Denied(String),
}

impl ServedMirror {
    /// The server of the Terragrunt that has started this process, if there is one.
    pub(super) fn from_environment(environment: &Environment) -> Option<Self> {
        serde_json::from_str(environment.non_empty(environment::PROVENDER_EXEC_MIRROR)?).ok()
    }

    /// Like [`Self::from_environment`], if it serves the mirror of `context`. The project file of a
    /// unit may name another one.
    pub(super) fn for_context(context: &RunContext<'_>) -> Option<Self> {
        let served = Self::from_environment(context.environment)?;
        let Ok(SourceKind::Mirror(location, _)) = context.source_kind(FetchRules::INSTALL) else {
            return None;
        };
        (location.digest().to_string() == served.mirror_id).then_some(served)
    }

    /// Tells the other processes of the run if `policy` has found the mirror down, and `policy` if one
    /// of them has. Blocks the thread.
    pub fn share_outage(&self, policy: &ReleasePolicy) {
        let marker = self.dir.join("outage");
        if marker.exists() {
            policy.set_mirror_unreachable();
        } else if policy.is_mirror_unreachable() {
            let _has_ended = std::fs::write(marker, "");
        }
    }

    /// Sends the token with `question` as JSON, on a connection of its own. Blocks the thread.
    ///
    /// Fails if the run has ended, or the server does not understand `question`.
    pub(super) fn ask(&self, question: &Question) -> io::Result<Route> {
        let mut socket = TcpStream::connect(self.route_address)?;
        socket.write_all(&serde_json::to_vec(&(&self.token, question))?)?;
        socket.shutdown(Shutdown::Write)?;
        Ok(serde_json::from_reader(socket)?)
    }

    pub fn log(&self) -> DownloadLog {
        DownloadLog(self.dir.join("downloads"))
    }

    /// The certificate of the registry, which is alone in its directory.
    pub fn certificate_file(&self) -> PathBuf {
        self.dir.join("certificates/registry.pem")
    }

    /// The variables with the token, which no provider or provisioner needs.
    pub(super) fn secret_variables(&self) -> Vec<String> {
        let token = self.registry_host.as_deref().map(token_variable);
        token.into_iter().chain([environment::PROVENDER_EXEC_MIRROR.to_owned()]).collect()
    }

    /// Points the Terragrunt of `command` at this server. Fails without changing `command`.
    pub(super) fn configure(
        &self,
        command: &mut Command,
        replaced: &mut ReplacedVariables,
        environment: &Environment,
    ) -> Result<(), Diagnostic> {
        let text = serde_json::to_string(self).map_err(|error| {
            ErrorKind::Local.error("cannot describe the server to the shims").caused_by(&error)
        })?;

        let trust =
            self.registry_host.as_ref().map(|_| self.trust_variable(environment)).transpose()?;

        if environment.find_program("git").is_some() {
            let dir = self.dir.join("bin");
            write_shims(&current_program()?, &dir, &[file_name("git")])?;
            put_first_on_path(command, dir, environment)?;
        }
        if let Some((host, (name, certificates))) = self.registry_host.as_ref().zip(trust) {
            replaced.set(command, name, certificates, environment);
            let name = environment::TG_TF_DEFAULT_REGISTRY_HOST;
            replaced.set(command, name, host.clone(), environment);
            command.env(token_variable(host), &self.token);
        }

        // A hook of another Terragrunt may have started this one.
        command
            .env(environment::PROVENDER_EXEC_MIRROR, text)
            .env_remove(environment::TG_CTX_HOOK_NAME);
        Ok(())
    }

    /// The variable that adds the registry's certificate to those that are trusted, and its value.
    /// Hooks inherit it. So it is `SSL_CERT_DIR` only if the user has that already: with it, a curl
    /// from before August 2023 ignores `SSL_CERT_FILE`.
    fn trust_variable(
        &self,
        environment: &Environment,
    ) -> Result<(&'static str, String), Diagnostic> {
        let own = self.certificate_file();
        if let Some(dirs) = environment.non_empty(environment::SSL_CERT_DIR) {
            let name = environment::SSL_CERT_DIR;
            let own = own.parent().map(Path::to_owned);
            let dirs = join_dirs(name, own.into_iter().chain(std::env::split_paths(dirs)))?;
            return Ok((name, dirs.to_string_lossy().into_owned()));
        }

        // Go also skips a bundle that it cannot read.
        let trusted = TrustStore::new(environment.non_empty(environment::SSL_CERT_FILE), None);
        let others = trusted.bundle().and_then(|file| std::fs::read(file).ok()).unwrap_or_default();
        let own = std::fs::read(&own).map_err(DiskError::wrap("read", &own))?;

        let file = self.dir.join("bundle.pem");
        let bundle = [others, own].join(&b'\n');
        fs::write_atomically(&ConfinedPath::new(&file), &bundle, Durability::Unsynced)?;
        Ok((environment::SSL_CERT_FILE, file.to_string_lossy().into_owned()))
    }
}

/// Terragrunt looks for a token under the host without its port.
fn token_variable(host: &str) -> String {
    let address = host.split(':').next().unwrap_or(host);
    format!("TF_TOKEN_{}", address.replace('.', "_"))
}
