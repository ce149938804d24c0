//! `provender list`.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use clap::Args;
use jiff::Timestamp;
use jiff::tz::Offset;

use crate::commands::ExcludeArgs;
use crate::commands::context::Context;
use crate::commands::roots::{Purpose, below};
use crate::document::PackageId;
use crate::failure::{Diagnostic, ExitCode};
use crate::ops::{ListedMirror, ListedPackage, PackageOutcome, list_mirror, list_root};
use crate::store::LastWanted;
use crate::ui::{JsonReport, Lines, ListedRow, MirroredRow, Table, bytes, listed, verdict_words};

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
    pub(super) async fn run(&self, context: &Context<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        if let Some(dir) = &self.mirror {
            let store = context.mirror(dir)?;
            // As a receipt, the list must not have what clients of the mirror do not see.
            let rules = context.proof_rules(context.tool, &context.signer_files(None))?.strict();
            let store = store.judged_by(Arc::new(rules));
            let listed = list_mirror(&store).await?;
            if context.printer.is_json() {
                context
                    .printer
                    .json(&JsonReport::of_mirror(&listed.summary, mirrored_rows(&listed)));
            } else {
                context.printer.answer(mirror_lines(&listed));
            }
            return Ok(None);
        }
        let rows = self.rows(context).await?;
        if context.printer.is_json() {
            context.printer.json(&JsonReport::of_listed(rows));
        } else {
            context.printer.answer(self.root_lines(&rows));
        }
        Ok(None)
    }

    async fn rows(&self, context: &Context<'_>) -> Result<Vec<ListedRow>, Diagnostic> {
        if !self.recursive {
            let root = context.root_module(context.dir.clone(), context.choice());
            let listed = list_root(&root).await?;
            return Ok(listed.into_iter().map(|package| row(package, None)).collect());
        }
        let mut rows = Vec::new();
        for found in below(context, Purpose::Work).await? {
            let listed = list_root(&context.root_module(found.dir, found.tool)).await?;
            rows.extend(listed.into_iter().map(|it| row(it, Some(found.name.clone()))));
        }
        Ok(rows)
    }

    fn root_lines(&self, rows: &[ListedRow]) -> Lines {
        if rows.is_empty() {
            return Lines::from("nothing is locked or installed");
        }
        let mut titles = vec!["address", "locked", "installed", "module"];
        titles.extend(self.recursive.then_some("root"));
        let mut table = Table::new(&titles);
        for row in rows {
            let installed = row.installed.join(", ");
            let mut cells = vec![
                row.address.clone(),
                row.locked.clone().unwrap_or_else(|| "-".to_owned()),
                if installed.is_empty() { "-".to_owned() } else { installed },
                row.key.clone().unwrap_or_default(),
            ];
            cells.extend(row.root.clone());
            table.row(cells);
        }
        table.render()
    }
}

fn row(package: ListedPackage, root: Option<String>) -> ListedRow {
    ListedRow {
        kind: if package.key.is_some() { "module" } else { "provider" },
        address: package.address,
        key: package.key,
        root,
        locked: package.locked,
        installed: package.installed,
    }
}

fn date(time: Option<&Timestamp>) -> String {
    time.map_or_else(|| "-".to_owned(), day)
}

/// For the cells of [`wanted_cells`].
pub(super) const WANTED_TITLES: [&str; 2] = ["wanted", "by"];

/// When a run last wanted a version, and what needs it.
pub(super) fn wanted_cells(last: Option<&LastWanted>) -> Vec<String> {
    vec![date(last.map(|it| &it.date)), listed(&names(last))]
}

fn names(last: Option<&LastWanted>) -> Vec<String> {
    last.into_iter().flat_map(|it| &it.by).map(ToString::to_string).collect()
}

fn day(time: &Timestamp) -> String {
    Offset::UTC.to_datetime(*time).date().to_string()
}

fn mirrored_rows(listed: &ListedMirror) -> Vec<MirroredRow> {
    let mut rows = BTreeMap::new();
    let new = |address: &String, version: &String| MirroredRow {
        address: address.clone(),
        version: version.clone(),
        signed: None,
        wanted: None,
        wanted_by: Vec::new(),
        withheld: None,
    };
    for PackageId { addr, version, .. } in listed.summary.packages.iter().map(|it| &it.id) {
        let key = (addr.clone(), version.clone());
        let (address, version) = (addr.to_string(), version.to_string());
        let row = MirroredRow {
            signed: listed.signed.get(&key).copied(),
            wanted: listed.wanted.get(&key).map(|last| day(&last.date)),
            wanted_by: names(listed.wanted.get(&key)),
            ..new(&address, &version)
        };
        rows.insert((address, version), row);
    }
    for (address, version, reason) in &listed.withheld {
        let row = rows.entry((address.clone(), version.clone()));
        row.or_insert_with(|| new(address, version)).withheld = Some(reason.clone());
    }
    rows.into_values().collect()
}

/// One line for each version.
fn mirror_lines(listed: &ListedMirror) -> Lines {
    let summary = &listed.summary;
    let mut versions: BTreeMap<_, Vec<&PackageOutcome>> = BTreeMap::new();
    for package in &summary.packages {
        versions.entry((&package.id.addr, &package.id.version)).or_default().push(package);
    }
    let titles = ["address", "version", "platforms", "size", "verified as", "signed"];
    let mut table = Table::new(&[&titles[..], &WANTED_TITLES].concat());
    for ((addr, version), packages) in versions {
        let platforms = packages.iter().map(|package| package.id.platform.to_string());
        let sizes: Option<Vec<u64>> = packages.iter().map(|package| package.size).collect();
        let verdict = packages.iter().find_map(|package| package.verdict.as_ref());
        let key = (addr.clone(), version.clone());
        let cells = vec![
            addr.to_string(),
            version.to_string(),
            platforms.collect::<Vec<_>>().join(", "),
            sizes.map_or_else(|| "?".to_owned(), |sizes| bytes(sizes.iter().sum())),
            verdict.map_or_else(|| "?".to_owned(), verdict_words),
            date(listed.signed.get(&key)),
        ];
        table.row([cells, wanted_cells(listed.wanted.get(&key))].concat());
    }
    for (addr, version, reason) in &listed.withheld {
        table.row(vec![addr.clone(), version.clone(), reason.to_string()]);
    }
    for module in &summary.modules {
        table.row(vec![module.source.clone(), module.version.clone().unwrap_or_default()]);
    }
    table.render()
}
