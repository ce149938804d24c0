//! `provender list`.

use clap::{Args, ValueEnum};

use crate::cli::args::{FromArgs, SearchArgs, VariableArgs};
use crate::cli::output::{
    JsonReport, ListedRow, Sbom, directory_lines, mirror_lines, package_lines,
};
use crate::cli::session::{
    MirrorAccess, Purpose, RootModules, SearchMode, Session, search_directories,
};
use crate::configuration::DiscoveredRootModule;
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::mirror::list::list_mirror;
use crate::project::{ListedPackage, list_root, list_roots, resolve_inventories};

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

    /// The form of the output; `cyclonedx` is an SBOM of what the configuration resolves to
    #[arg(long, value_enum, default_value = "text", conflicts_with = "mirror")]
    pub format: ListFormat,

    /// Which root modules to find
    #[command(flatten)]
    pub search: SearchArgs,

    /// The mirror to read for an SBOM
    #[command(flatten)]
    pub from: FromArgs,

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
            return self.print_sbom(session).await;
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

        let mut failures = Vec::new();
        let (rows, directories) = if session.settings.is_recursive {
            let discovered = search_directories(session, SearchMode::Lenient).await?;
            (recursive_rows(session, discovered.roots, &mut failures).await, discovered.directories)
        } else {
            let root = session.root_module(session.dir.clone(), session.tool_choice());
            let listing = list_root(&root)?.into_iter();
            (listing.map(|package| listed_row(package, None)).collect(), Vec::new())
        };

        let printer = &session.printer;
        if printer.is_json() {
            printer.json(&JsonReport::from_listed(rows, &directories, &failures));
        } else if session.settings.is_recursive {
            if !rows.is_empty() || failures.is_empty() {
                printer.output(package_lines(&rows));
                printer.output("");
            }
            printer.output(directory_lines(&directories));
            printer.errors(&failures);
        } else if rows.is_empty() {
            printer.output(
                "nothing is locked or installed here; `--recursive` includes subdirectories",
            );
        } else {
            printer.output(package_lines(&rows));
        }

        Ok(ExitCode::most_severe(failures.iter().map(Diagnostic::exit_code)))
    }

    async fn print_sbom(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        let roots = RootModules::find(session, SearchMode::Lenient, Purpose::Resolve).await?;
        let contexts = roots.with_sources(session);

        let reporter = session.reporter();
        let cache = session.writable_cache();
        let fetcher = roots.fetcher(&reporter, cache.as_ref());
        let temp_dir = session.temp_dir();
        let result =
            resolve_inventories(&fetcher, &contexts, session.settings.jobs, &temp_dir).await;
        drop(reporter);

        let printer = &session.printer;
        match &result {
            Ok(inventories) => printer.json(&Sbom::new(inventories).to_json()),
            Err(failures) if printer.is_json() => {
                printer.json(&JsonReport::from_listed(Vec::new(), &[], failures));
            }
            Err(failures) => printer.errors(failures),
        }

        let failures = result.err().unwrap_or_default();
        Ok(ExitCode::most_severe(failures.iter().map(Diagnostic::exit_code)))
    }
}

/// The rows of the root modules that can be listed. Adds the errors of the others to `failures`.
async fn recursive_rows(
    session: &Session<'_>,
    roots: Vec<DiscoveredRootModule>,
    failures: &mut Vec<Diagnostic>,
) -> Vec<ListedRow> {
    let modules = roots.iter().map(|root| session.root_module(root.dir.clone(), root.tool));
    let listings = list_roots(modules.collect()).await;

    let mut rows = Vec::new();
    for (root, listing) in roots.iter().zip(listings) {
        match listing {
            Ok(packages) => {
                let row = |package| listed_row(package, Some(root.name.clone()));
                rows.extend(packages.into_iter().map(row));
            }
            Err(error) => failures.push(error.in_root("list", Some(&root.name))),
        }
    }
    rows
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
