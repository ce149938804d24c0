//! `provender list`.

use std::collections::BTreeSet;

use clap::{Args, ValueEnum};

use crate::cli::args::{ExcludeArgs, VariableArgs};
use crate::cli::output::{
    JsonReport, ListedRow, Sbom, directory_lines, format_list, mirror_lines, package_lines,
};
use crate::cli::session::{
    MirrorAccess, SearchMode, Session, find_root_modules, search_directories,
};
use crate::configuration::DiscoveredRootModule;
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::mirror::list::list_mirror;
use crate::project::{ListedPackage, RootLocks, list_root};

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

    /// The form of the output; `cyclonedx` is an SBOM of the lock files
    #[arg(long, value_enum, default_value = "text", conflicts_with = "mirror")]
    pub format: ListFormat,

    /// Directories to skip
    #[command(flatten)]
    pub exclude: ExcludeArgs,

    /// Values of variables in module sources
    #[command(flatten)]
    pub variables: VariableArgs,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum ListFormat {
    Text,
    Cyclonedx,
}

impl ListArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        if self.format == ListFormat::Cyclonedx {
            session.printer.json(&self.sbom(session).await?.to_json());
            return Ok(None);
        }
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

    /// Warns about what is not locked, since the document leaves it out.
    async fn sbom(&self, session: &Session<'_>) -> Result<Sbom, Diagnostic> {
        let roots = if self.recursive {
            let roots = find_root_modules(session, SearchMode::Lenient).await?.into_iter();
            roots.map(|root| (Some(root.name), root.dir, root.tool)).collect()
        } else {
            vec![(None, session.dir.clone(), session.tool_choice())]
        };
        let (mut sbom, mut missing) = (Sbom::default(), BTreeSet::new());
        for (name, dir, tool) in roots {
            let root = session.root_module(dir, tool);
            let locks = RootLocks::read(&root)?;
            sbom.add_root(name.as_deref(), &locks);
            match locks.missing(&root) {
                Ok(names) => missing.extend(names.iter().map(|name| format!("`{name}`"))),
                Err(error) => tracing::warn!("cannot check that everything is locked: {error}"),
            }
        }
        if !missing.is_empty() {
            let missing = format_list(&Vec::from_iter(missing));
            tracing::warn!("left out what is not locked: {missing}; run `provender lock` first");
        }
        Ok(sbom)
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
