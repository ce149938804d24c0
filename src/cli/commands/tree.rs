//! `provender tree`.

use clap::{Args, ValueEnum};

use crate::cli::args::{FromArgs, SearchArgs, VariableArgs};
use crate::cli::output::{JsonReport, inverted_tree_lines, mermaid_lines, tree_lines};
use crate::cli::session::{Purpose, RootModules, SearchMode, Session};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::project::{TreeRequest, resolve_trees};

#[derive(Debug, Args)]
pub struct TreeArgs {
    /// Show who requires this provider or module, and what holds it back
    ///
    /// Takes the address of a provider or a registry module, or the source of another module.
    #[arg(short, long, value_name = "ADDRESS")]
    pub invert: Option<String>,

    /// Show only this many levels below the root module, or with `--invert` above the package
    #[arg(long, value_name = "LEVELS")]
    pub depth: Option<usize>,

    /// How to draw the graph
    #[arg(long, value_name = "FORMAT", default_value = "text")]
    pub format: TreeFormat,

    /// Show every root module in `--chdir` and below
    #[arg(long)]
    pub recursive: bool,

    /// Which root modules to find
    #[command(flatten)]
    pub search: SearchArgs,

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
            session.note_configured_mirror();
        }
        let roots = RootModules::find(session, SearchMode::Lenient, Purpose::Resolve).await?;
        let request = TreeRequest {
            roots: roots.with_sources(session),
            target: self.invert.as_deref(),
            depth: self.depth.unwrap_or(usize::MAX),
            jobs: session.settings.jobs,
            temp_dir: session.temp_dir(),
        };
        let (reporter, cache) = (session.reporter(), session.writable_cache());
        let fetcher = roots.fetcher(&reporter, cache.as_ref());
        let (trees, failures) = resolve_trees(&fetcher, &request).await;
        drop(reporter);
        if printer.is_json() {
            printer.json(&JsonReport::from_graphs(&trees, &failures));
        } else {
            printer.output(match self.format {
                TreeFormat::Mermaid => mermaid_lines(&trees),
                TreeFormat::Text if self.invert.is_some() => {
                    inverted_tree_lines(&trees, request.depth)
                }
                TreeFormat::Text => tree_lines(&trees),
            });
            printer.errors(&failures);
        }
        Ok(ExitCode::most_severe(failures.iter().map(Diagnostic::exit_code)))
    }
}
