//! `provender tree`.

use clap::{Args, ValueEnum};

use crate::cli::args::{ExcludeArgs, FromArgs, VariableArgs};
use crate::cli::output::{JsonReport, inverted_tree_lines, mermaid_lines, tree_lines};
use crate::cli::session::{RootModules, SearchMode, Session, SourceSelection};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::project::{TreeRequest, resolve_trees};
use crate::settings::temp_dir;

#[derive(Debug, Args)]
pub struct TreeArgs {
    /// Show who requires this provider or module, and what holds it back
    ///
    /// Takes the address of a provider or a registry module, or the source of another module.
    #[arg(short, long, value_name = "ADDRESS")]
    pub invert: Option<String>,

    /// How to draw the graph
    #[arg(long, value_name = "FORMAT", default_value = "text")]
    pub format: TreeFormat,

    /// Show every root module in `--chdir` and below
    #[arg(long)]
    pub recursive: bool,

    /// Directories to skip
    #[command(flatten)]
    pub exclude: ExcludeArgs,

    /// The mirror to read
    #[command(flatten)]
    pub from: FromArgs,

    /// Values of variables in module sources
    #[command(flatten)]
    pub variables: VariableArgs,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum TreeFormat {
    /// An indented tree
    Text,
    /// A Mermaid flowchart, for a pull request or a README
    Mermaid,
}

impl TreeArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        let printer = &session.printer;
        if printer.is_json() && self.format == TreeFormat::Mermaid {
            let error = ExitCode::Usage.error("`--json` cannot be used with `--format mermaid`");
            return Err(error.hint("leave out one of them"));
        }
        if self.invert.is_some() {
            session.note_configured_mirror(&self.from)?;
        }
        let mirror = session.source_mirror(&self.from)?;
        let from = SourceSelection::InstallationMethods.or_mirror(mirror.as_deref());
        let roots = RootModules::find(session, self.recursive, SearchMode::Lenient, from).await?;
        let request = TreeRequest {
            roots: roots.with_sources(session),
            target: self.invert.as_deref(),
            jobs: session.jobs,
            temp_dir: temp_dir(session.environment),
        };
        let (reporter, cache) = (session.reporter(), session.writable_cache());
        let fetcher = roots.any_clients().fetcher(&reporter, cache.as_ref());
        let (trees, failures) = resolve_trees(&fetcher, &request).await;
        drop(reporter);
        if printer.is_json() {
            printer.json(&JsonReport::from_graphs(&trees, &failures));
        } else {
            printer.output(match self.format {
                TreeFormat::Mermaid => mermaid_lines(&trees),
                TreeFormat::Text if self.invert.is_some() => inverted_tree_lines(&trees),
                TreeFormat::Text => tree_lines(&trees),
            });
            printer.errors(&failures);
        }
        Ok(ExitCode::most_severe(failures.iter().map(Diagnostic::exit_code)))
    }
}
