//! `provender list`.

use clap::Args;

use crate::cli::args::ExcludeArgs;
use crate::cli::output::{JsonReport, ListedRow, directory_lines, mirror_lines, package_lines};
use crate::cli::session::{MirrorAccess, SearchMode, Session, search_directories};
use crate::configuration::DiscoveredRootModule;
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::mirror::list::list_mirror;
use crate::project::{ListedPackage, list_root};

#[derive(Debug, Args)]
pub struct ListArgs {
    /// List the contents of this mirror instead: a directory, a bucket such as `s3://BUCKET/PREFIX`, or
    /// `oci://REGISTRY/PREFIX` [default: `PROVENDER_MIRROR`, or `mirror` in the project file]
    #[arg(long, value_name = "MIRROR", conflicts_with = "recursive")]
    #[expect(clippy::option_option, reason = "this is how clap describes an optional value")]
    pub mirror: Option<Option<String>>,

    /// List every root module in `--chdir` and below, and what each directory is taken for
    #[arg(long)]
    pub recursive: bool,

    /// Directories to skip
    #[command(flatten)]
    pub exclude: ExcludeArgs,
}

impl ListArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        if let Some(given) = &self.mirror {
            let location =
                session.required_mirror(given.as_deref(), MirrorAccess::Read, "--mirror")?;
            let listing = list_mirror(&session.existing_mirror(&location).await?).await?;
            if session.printer.is_json() {
                session.printer.json(&JsonReport::from_mirror("list", &listing));
            } else {
                session.printer.output(mirror_lines(&listing.entries));
            }
            return Ok(None);
        }
        let (rows, directories) = if self.recursive {
            let discovered = search_directories(session, SearchMode::Lenient).await?;
            (recursive_rows(session, discovered.roots).await?, discovered.directories)
        } else {
            let root = session.root_module(session.dir.clone(), session.tool_choice());
            let listing = list_root(&root).await?.into_iter();
            (listing.map(|package| listed_row(package, None)).collect(), Vec::new())
        };
        if session.printer.is_json() {
            session.printer.json(&JsonReport::from_listed(rows, &directories));
        } else {
            session.printer.output(package_lines(&rows));
            if self.recursive {
                session.printer.output("");
                session.printer.output(directory_lines(&directories));
            }
        }
        Ok(None)
    }
}

async fn recursive_rows(
    session: &Session<'_>,
    roots: Vec<DiscoveredRootModule>,
) -> Result<Vec<ListedRow>, Diagnostic> {
    let mut rows = Vec::new();
    for root in roots {
        let listing = list_root(&session.root_module(root.dir, root.tool)).await?;
        rows.extend(listing.into_iter().map(|it| listed_row(it, Some(root.name.clone()))));
    }
    Ok(rows)
}

fn listed_row(package: ListedPackage, root: Option<String>) -> ListedRow {
    ListedRow {
        kind: if package.key.is_some() { "module" } else { "provider" },
        address: package.address,
        key: package.key,
        root,
        locked: package.locked,
        installed: package.installed,
    }
}
