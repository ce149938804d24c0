//! `provender list`.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use clap::Args;
use jiff::Timestamp;
use jiff::tz::Offset;

use crate::address::PackageId;
use crate::cli::args::ExcludeArgs;
use crate::cli::output::{
    JsonReport, Lines, ListedRow, MirroredRow, Table, describe_verdict, format_bytes, format_list,
};
use crate::cli::session::{SearchMode, Session, find_root_modules};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::mirror::{LastRequest, ListedMirror, list_mirror};
use crate::project::{ListedPackage, list_root};
use crate::report::PackageOutcome;

#[derive(Debug, Args)]
pub struct ListArgs {
    /// List the contents of this mirror instead: a directory, a bucket such as `s3://BUCKET/PREFIX`, or
    /// `oci://REGISTRY/PREFIX`
    #[arg(long, value_name = "DIR", conflicts_with = "recursive")]
    pub mirror: Option<PathBuf>,

    /// List every root module in `--chdir` and below
    #[arg(long)]
    pub recursive: bool,

    /// Directories to skip
    #[command(flatten)]
    pub exclude: ExcludeArgs,
}

impl ListArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        if let Some(dir) = &self.mirror {
            let store = session.existing_mirror(dir)?;
            // `mirror --except` reads this list, so it must omit what clients cannot get.
            let rules = session.trust_policy(session.tool, &session.signer_files(None))?.strict();
            let store = store.with_trust_policy(Arc::new(rules));
            let listing = list_mirror(&store).await?;
            if session.printer.is_json() {
                session
                    .printer
                    .json(&JsonReport::from_mirror(&listing.summary, mirrored_rows(&listing)));
            } else {
                session.printer.output(mirror_lines(&listing));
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

fn format_optional_date(time: Option<&Timestamp>) -> String {
    time.map_or_else(|| "-".to_owned(), format_date)
}

/// For the cells of [`last_request_cells`].
pub(crate) const LAST_REQUEST_HEADERS: [&str; 2] = ["wanted", "by"];

/// The day on which `mirror` last requested a version, and what requires it.
pub(crate) fn last_request_cells(last: Option<&LastRequest>) -> Vec<String> {
    vec![format_optional_date(last.map(|it| &it.date)), format_list(&requester_names(last))]
}

fn requester_names(last: Option<&LastRequest>) -> Vec<String> {
    last.into_iter().flat_map(|it| &it.by).map(ToString::to_string).collect()
}

fn format_date(time: &Timestamp) -> String {
    Offset::UTC.to_datetime(*time).date().to_string()
}

fn mirrored_rows(listing: &ListedMirror) -> Vec<MirroredRow> {
    let mut rows = BTreeMap::new();
    let new = |address: &String, version: &String| MirroredRow {
        address: address.clone(),
        version: version.clone(),
        signed: None,
        wanted: None,
        wanted_by: Vec::new(),
        withheld: None,
    };
    for PackageId { addr, version, .. } in listing.summary.packages.iter().map(|it| &it.id) {
        let key = (addr.clone(), version.clone());
        let (address, version) = (addr.to_string(), version.to_string());
        let row = MirroredRow {
            signed: listing.signed.get(&key).copied(),
            wanted: listing.last_requested.get(&key).map(|last| format_date(&last.date)),
            wanted_by: requester_names(listing.last_requested.get(&key)),
            ..new(&address, &version)
        };
        rows.insert((address, version), row);
    }
    for (address, version, reason) in &listing.withheld {
        let row = rows.entry((address.clone(), version.clone()));
        row.or_insert_with(|| new(address, version)).withheld = Some(reason.clone());
    }
    rows.into_values().collect()
}

/// One line for each version.
fn mirror_lines(listing: &ListedMirror) -> Lines {
    let summary = &listing.summary;
    let mut versions: BTreeMap<_, Vec<&PackageOutcome>> = BTreeMap::new();
    for package in &summary.packages {
        versions.entry((&package.id.addr, &package.id.version)).or_default().push(package);
    }
    let headers = ["address", "version", "platforms", "size", "verified as", "signed"];
    let mut table = Table::new(&[&headers[..], &LAST_REQUEST_HEADERS].concat());
    for ((addr, version), packages) in versions {
        let platforms = packages.iter().map(|package| package.id.platform.to_string());
        let sizes: Option<Vec<u64>> = packages.iter().map(|package| package.size).collect();
        let verdict = packages.iter().find_map(|package| package.verdict.as_ref());
        let key = (addr.clone(), version.clone());
        let cells = vec![
            addr.to_string(),
            version.to_string(),
            platforms.collect::<Vec<_>>().join(", "),
            sizes.map_or_else(|| "?".to_owned(), |sizes| format_bytes(sizes.iter().sum())),
            verdict.map_or_else(|| "?".to_owned(), describe_verdict),
            format_optional_date(listing.signed.get(&key)),
        ];
        table.add_row([cells, last_request_cells(listing.last_requested.get(&key))].concat());
    }
    for (addr, version, reason) in &listing.withheld {
        table.add_row(vec![addr.clone(), version.clone(), reason.to_string()]);
    }
    for module in &summary.modules {
        table.add_row(vec![module.source.clone(), module.version.clone().unwrap_or_default()]);
    }
    table.render()
}
