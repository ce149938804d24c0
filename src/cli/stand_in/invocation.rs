//! The options of `provender exec`, which reach its shims in an environment variable.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use clap::Parser as _;
use serde::Deserialize;
use serde_json::json;

use crate::cli::args::GlobalArgs;
use crate::cli::definition::{Cli, Command};
use crate::cli::session::resolve_mirror;
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::settings::{Environment, environment};

/// How `provender exec` was called.
#[derive(Debug, Deserialize)]
pub(in crate::cli) struct Invocation {
    /// The base of the relative paths in `args`. `None` if a shim runs without `exec`.
    dir: Option<PathBuf>,
    /// The command line up to the command to run.
    args: Vec<String>,
    /// A file that exists until the first call of a shim.
    unused_marker: Option<PathBuf>,
}

impl Invocation {
    pub(in crate::cli) fn new(dir: &Path, args: &[OsString], unused_marker: Option<&Path>) -> Self {
        let args = args.iter().map(|arg| arg.to_string_lossy().into_owned());
        Self {
            dir: Some(dir.to_owned()),
            args: args.collect(),
            unused_marker: unused_marker.map(Path::to_owned),
        }
    }

    /// The value of [`environment::PROVENDER_EXEC`].
    pub(in crate::cli) fn encode(&self) -> String {
        let dir = self.dir().map(Path::to_string_lossy);
        let unused_marker = self.unused_marker.as_deref().map(Path::to_string_lossy);

        json!({ "dir": dir, "args": self.args, "unused_marker": unused_marker }).to_string()
    }

    /// Tells the `provender exec` around this process, if there is one, that it is not bypassed.
    pub(in crate::cli) fn record_call(environment: &Environment) {
        if let Ok(Self { unused_marker: Some(marker), .. }) = Self::from_environment(environment) {
            let _already_removed = std::fs::remove_file(marker);
        }
    }

    pub(super) fn from_environment(environment: &Environment) -> Result<Self, Diagnostic> {
        match environment.non_empty(environment::PROVENDER_EXEC) {
            Some(text) => serde_json::from_str(text).map_err(|_| invalid_variable()),
            None => Ok(Self {
                dir: None,
                args: ["provender", "exec"].map(str::to_owned).into(),
                unused_marker: None,
            }),
        }
    }

    pub(super) fn dir(&self) -> Option<&Path> {
        self.dir.as_deref()
    }

    /// The options, with absolute paths.
    pub(super) fn parse(&self) -> Result<Cli, Diagnostic> {
        let args = self.args.iter().map(String::as_str).chain(["COMMAND"]);
        let mut cli = Cli::try_parse_from(args).map_err(|_| invalid_variable())?;
        let GlobalArgs { config, cache_dir, client_cert, client_key, ca_file, .. } =
            &mut cli.global;
        for path in
            [config, cache_dir, client_cert, client_key].into_iter().flatten().chain(ca_file)
        {
            *path = self.base().join(&*path);
        }

        if let Command::Exec(args) = &mut cli.command
            && let Some(from) = &mut args.from.from
        {
            *from = resolve_mirror(self.base(), from);
        }
        Ok(cli)
    }

    fn base(&self) -> &Path {
        self.dir().unwrap_or(Path::new(""))
    }
}

fn invalid_variable() -> Diagnostic {
    let message = format!("the environment variable `{}` is invalid", environment::PROVENDER_EXEC);
    ExitCode::Usage.error(message).hint("unset it; only `provender exec` sets it")
}
