//! `provender list`.

use clap::Args;

use crate::cli::args::ExcludeArgs;
use crate::cli::output::{JsonReport, Lines, ListedRow, Table, mirror_lines};
use crate::cli::session::{MirrorAccess, SearchMode, Session, find_root_modules};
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

    /// List every root module in `--chdir` and below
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
        let rows = self.rows(session).await?;
        if session.printer.is_json() {
            session.printer.json(&JsonReport::from_listed(rows));
        } else {
            session.printer.output(self.root_lines(&rows));
        }
        Ok(None)
    }

    async fn rows(&self, session: &Session<'_>) -> Result<Vec<ListedRow>, Diagnostic> {
        if !self.recursive {
            let root = session.root_module(session.dir.clone(), session.tool_choice());
            let listing = list_root(&root).await?;
            return Ok(listing.into_iter().map(|package| listed_row(package, None)).collect());
        }
        let mut rows = Vec::new();
        for root_module in find_root_modules(session, SearchMode::Lenient).await? {
            let listing =
                list_root(&session.root_module(root_module.dir, root_module.tool)).await?;
            rows.extend(
                listing.into_iter().map(|it| listed_row(it, Some(root_module.name.clone()))),
            );
        }
        Ok(rows)
    }

    fn root_lines(&self, rows: &[ListedRow]) -> Lines {
        if rows.is_empty() {
            return Lines::from("nothing is locked or installed");
        }
        let mut headers = vec!["address", "locked", "installed", "module"];
        headers.extend(self.recursive.then_some("root"));
        let mut table = Table::new(&headers);
        for row in rows {
            let installed = row.installed.join(", ");
            let mut cells = vec![
                row.address.clone(),
                row.locked.clone().unwrap_or_else(|| "-".to_owned()),
                if installed.is_empty() { "-".to_owned() } else { installed },
                row.key.clone().unwrap_or_default(),
            ];
            cells.extend(row.root.clone());
            table.add_row(cells);
        }
        table.render()
    }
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
