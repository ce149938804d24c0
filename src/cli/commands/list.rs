//! `provender list`.

use clap::Args;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Suggestion, hint};
use provender_project::{inventory, list};

use crate::args::{RootModuleArgs, parse_root_path};
use crate::output::{AnyReport, Format, Sbom};
use crate::session::Session;

#[derive(Debug, Args)]
pub(crate) struct ListArgs {
    /// Root modules, e.g. `.` or `./envs/prod`; short for `--root`
    #[arg(value_name = "PATH", value_parser = parse_root_path, hide_short_help = true)]
    pub(crate) paths: Vec<String>,

    /// Which root modules to find
    #[command(flatten)]
    pub(crate) roots: RootModuleArgs,
}

impl ListArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<AnyReport, Diagnostic> {
        if session.printer.format() == Format::Cyclonedx {
            return inventory(session).await.map(Sbom::new).map(AnyReport::new);
        }

        if let Some(mirror) = &self.roots.source.mirror {
            return Err(ErrorKind::Usage
                .error("`list` reads a mirror only with `--format cyclonedx`")
                .hint(hint!(
                    "to see what it holds, run ",
                    Suggestion::ListMirror(mirror.clone())
                )));
        }

        list(session).await.map(AnyReport::new)
    }
}
