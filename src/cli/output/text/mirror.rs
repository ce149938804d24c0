//! The entries of a mirror as tables, for `list --mirror` and `prune`.

use jiff::tz::Offset;

use crate::address::short_source;
use crate::cli::output::lines::Lines;
use crate::cli::output::progress::describe_verdict;
use crate::cli::output::table::Table;
use crate::cli::output::wrap::message_lines;
use crate::cli::output::{format_bytes, format_list, stdout_width};
use crate::mirror::Status;
use crate::mirror::list::ListedEntry;

/// One line for each entry that clients see, then a sentence for each of the others.
pub(crate) fn mirror_lines(entries: &[ListedEntry]) -> Lines {
    let (listed, unlisted): (Vec<_>, Vec<_>) = entries.iter().partition(|it| it.status.is_listed());
    let headers = ["address", "version", "platforms", "size", "verified as", "signed"];
    let mut table = Table::new(&[&headers[..], &["wanted", "by"]].concat());
    for entry in listed {
        let verdict = entry.verdict.as_ref().map(describe_verdict);
        let signed = entry.signed.map(|time| Offset::UTC.to_datetime(time).date());
        let signature = [or_dash(verdict), or_dash(signed)];
        table.add_row([&content_cells(entry)[..], &signature, &request_cells(entry)].concat());
    }
    let mut lines = table.render();
    let sentences = unlisted.into_iter().map(status_sentence);
    lines.extend(sentences.flat_map(|it| message_lines("", &it, stdout_width())));
    lines
}

/// One line for each entry that `prune` removes from the index files, or whose files it deletes.
pub(crate) fn prune_lines(entries: &[ListedEntry]) -> Lines {
    let headers = ["action", "address", "version", "platforms", "size", "wanted", "by"];
    let mut table = Table::new(&headers);
    for entry in entries {
        let action = [if entry.status.is_listed() { "remove" } else { "delete" }.to_owned()];
        table.add_row([&action[..], &content_cells(entry), &request_cells(entry)].concat());
    }
    table.render()
}

fn content_cells(entry: &ListedEntry) -> [String; 4] {
    let platforms: Vec<_> = entry.platforms.iter().map(ToString::to_string).collect();
    let platforms = (!platforms.is_empty()).then(|| format_list(&platforms));
    let version = or_dash(entry.version.as_ref());
    [entry.name.clone(), version, or_dash(platforms), format_bytes(entry.size)]
}

fn request_cells(entry: &ListedEntry) -> [String; 2] {
    let required_by: Vec<_> = entry.required_by.iter().cloned().collect();
    [or_dash(entry.requested), format_list(&required_by)]
}

fn status_sentence(entry: &ListedEntry) -> String {
    let version = entry.version.as_ref().map(|it| format!(" {it}")).unwrap_or_default();
    let status = match &entry.status {
        Status::Pruned { at } => format!("pruned since {}", Offset::UTC.to_datetime(*at).date()),
        it @ (Status::Listed | Status::Denied { .. } | Status::HeldBack { .. }) => it.to_string(),
    };
    format!("`{}`{version} is {status}", short_source(&entry.name))
}

fn or_dash(value: Option<impl ToString>) -> String {
    value.map_or_else(|| "-".to_owned(), |it| it.to_string())
}
