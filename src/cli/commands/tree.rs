//! `provender tree`.

use clap::Args;

use provender_foundation::diagnostic::Diagnostic;
use provender_upgrade::{TreeReport, TreeRequest, tree};

use crate::args::{RootModuleArgs, parse_root_path};
use crate::session::Session;

#[derive(Debug, Args)]
pub(crate) struct TreeArgs {
    /// Root modules, e.g. `.` or `./envs/prod`; short for `--root`
    #[arg(value_name = "PATH", value_parser = parse_root_path, hide_short_help = true)]
    pub(crate) paths: Vec<String>,

    /// Show the modules that require and constrain this package
    ///
    /// Takes the address of a provider or a registry module, the source of another module, or the
    /// directory of a local one.
    #[arg(short, long, value_name = "ADDRESS")]
    pub(crate) invert: Option<String>,

    /// Show only this many levels below the root module, or with `--invert` above the package
    #[arg(long, value_name = "LEVELS", hide_short_help = true)]
    pub(crate) depth: Option<usize>,

    /// Which root modules to find
    #[command(flatten)]
    pub(crate) roots: RootModuleArgs,
}

impl TreeArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<TreeReport, Diagnostic> {
        let depth = self.depth.unwrap_or(usize::MAX);
        tree(session, &TreeRequest { target: self.invert.as_deref(), depth }).await
    }
}
