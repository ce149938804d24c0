//! The parts that several pages have, and the query strings of their links.

use std::collections::BTreeSet;

use axum::http::request::Parts;
use jiff::Timestamp;
use maud::{Markup, html};
use url::form_urlencoded;

use provender_mirror::{Catalog, CatalogId, Entry, EntryContents, EntryId, Status};
use provender_packages::report::{format_bytes, pluralize};
use provender_protocols::signature::Verdict;
use provender_settings::format_utc_minute;

use crate::monitoring::damage::DamagedEntries;
use crate::page::directory::CatalogKind;
use crate::routing::request::query_parameter;

/// How many rows of a long list a page has.
const PAGE_LEN: usize = 50;

/// An address or a source, split for a heading.
pub(super) struct Title<'a> {
    kind: CatalogKind,
    pub(super) host: &'a str,
    /// The namespace or repository owner, with a final `/`; may be empty.
    owner: &'a str,
    name: &'a str,
}

impl<'a> Title<'a> {
    pub(super) fn new(id: &CatalogId, text: &'a str) -> Self {
        let kind = CatalogKind::new(id);
        let text = text.split_once("://").map_or(text, |(_, rest)| rest);
        let (host, path) =
            text.split_once('/').filter(|(_, path)| !path.is_empty()).unwrap_or(("", text));
        let (owner, name) = path.split_at(path.find('/').map_or(0, |slash| slash + 1));

        Self { kind, host, owner, name }
    }

    pub(super) fn text(&self) -> Markup {
        html! { bdi { span.owner { (self.owner) } (self.name) } }
    }

    /// The first letters of the name, in the colour of its kind.
    pub(super) fn icon(&self) -> Markup {
        let letters: String = self.name.chars().filter(|c| c.is_alphanumeric()).take(2).collect();
        html! { span.icon.(self.kind.name()) aria-hidden="true" { (letters) } }
    }
}

/// The entries of a catalog, highest version first.
pub(super) fn newest_first(catalog: &Catalog) -> Vec<&Entry> {
    let mut entries: Vec<_> = catalog.entries().rev().collect();
    if matches!(catalog.id, CatalogId::Module(_)) {
        entries.sort_by(|a, b| match (a.contents(), b.contents()) {
            (EntryContents::Module(a), EntryContents::Module(b)) => b.version.total_cmp(&a.version),
            _ => std::cmp::Ordering::Equal,
        });
    }

    entries
}

/// The entry of [`newest_first`] that a client without a constraint gets, or else the first.
pub(super) fn latest<'e>(entries: &[&'e Entry]) -> Option<&'e Entry> {
    let is_prerelease = |entry: &Entry| match entry.id() {
        EntryId::Provider(version) => version.is_prerelease(),
        EntryId::Module(version) => version.is_prerelease(),
        EntryId::Source => false,
    };

    entries.iter().copied().min_by_key(|entry| (!entry.status().is_listed(), is_prerelease(entry)))
}

/// Like [`latest`], among the entries that are listed and not `damaged`.
pub(super) fn latest_healthy<'e>(
    entries: &[&'e Entry],
    damaged: &BTreeSet<EntryId>,
) -> Option<&'e Entry> {
    let mut healthy = entries.to_vec();
    healthy.retain(|entry| entry.status().is_listed() && !damaged.contains(&entry.id()));
    latest(&healthy)
}

/// Whether clients can install `entry`, at least on some platforms.
pub(super) fn is_installable(entry: &Entry, damaged: &DamagedEntries) -> bool {
    entry.status().is_listed() && !damaged.is_total(&entry.id())
}

/// The entry of [`newest_first`] to offer: the latest healthy one, or else one that works on some
/// platforms, or else the [`latest`].
pub(super) fn best<'e>(entries: &[&'e Entry], damaged: &DamagedEntries) -> Option<&'e Entry> {
    let mut installable = entries.to_vec();
    installable.retain(|entry| is_installable(entry, damaged));

    latest_healthy(entries, &damaged.ids())
        .or_else(|| latest(&installable))
        .or_else(|| latest(entries))
}

/// The size of all packages of an entry; `None` if it has none.
pub(super) fn total_size(catalog: &Catalog, entry: &Entry) -> Option<String> {
    let sizes = entry.files(&catalog.id).into_iter().map(|file| file.size);
    sizes.reduce(u64::saturating_add).map(format_bytes)
}

/// The word for a status, and its class in the style sheet.
pub(super) fn status_label(status: &Status) -> (&'static str, &'static str) {
    match status {
        Status::Listed => ("available", "good"),
        Status::Denied { .. } => ("denied", "bad"),
        Status::HeldBack { .. } => ("held back", "warn"),
        Status::Pruned { .. } => ("pruned", "plain"),
    }
}

/// The status of `entry`. One that is deprecated or among the `damaged` is not called available.
pub(super) fn status_badge(entry: &Entry, damaged: &DamagedEntries) -> Markup {
    let is_listed = entry.status().is_listed();
    let (label, class) = if is_listed && damaged.is_total(&entry.id()) {
        ("damaged", "bad")
    } else if is_listed && damaged.platforms(&entry.id()).is_some() {
        ("partly damaged", "warn")
    } else if is_listed && entry.deprecation().is_some() {
        ("deprecated", "warn")
    } else {
        status_label(entry.status())
    };
    html! { span.badge.(class) { (label) } }
}

/// How a provider was verified when it arrived. Nothing for other entries.
pub(super) fn verdict_badge(entry: &Entry) -> Markup {
    let EntryContents::Provider(release) = entry.contents() else {
        return html! {};
    };

    html! {
        @match release.packages.values().next().map(|package| &package.verdict) {
            Some(Verdict::Signed { expired: false, .. }) => span.badge.good.check { "signed" },
            Some(Verdict::Signed { .. }) => span.badge.warn { "signed, key expired" },
            Some(Verdict::Checksum | Verdict::Unauthenticated) => span.badge.warn { "not signed" },
            None => {},
        }
    }
}

/// How long ago `time` was, with the exact time as a tooltip.
pub(super) fn age(time: Timestamp) -> Markup {
    let hours = Timestamp::now().duration_since(time).as_hours();
    let text = match usize::try_from(hours / 24).unwrap_or(0) {
        0 => "today".to_owned(),
        days @ 1..60 => pluralize(days, "day") + " ago",
        days @ 60..730 => pluralize(days / 30, "month") + " ago",
        days => pluralize(days / 365, "year") + " ago",
    };

    html! { time datetime=(time) title=(format_utc_minute(time)) { (text) } }
}

/// A sentence, with the literals between its backticks as code.
pub(super) fn prose(text: &str) -> Markup {
    html! {
        @for (index, part) in text.split('`').enumerate() {
            @if index % 2 == 1 { code { (part) } } @else { (part) }
        }
    }
}

/// A message in lower case and without a final period, as a sentence.
pub(super) fn sentence(message: &str) -> Markup {
    let mut sentence = format!("{message}.");
    if let Some(first) = sentence.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    prose(&sentence)
}

/// A code block with a copy button, which stays hidden until `copy.js` runs.
pub(super) fn code_block(label: &str, text: &str) -> Markup {
    html! {
        figure.code {
            figcaption { (label) button.copy type="button" aria-live="polite" hidden { "Copy" } }
            pre tabindex="0" {
                code {
                    // Highlight strings: after splitting at quotes, every second part is inside a
                    // string.
                    @for (index, part) in text.trim_end().split('"').enumerate() {
                        @if index > 0 { "\"" }
                        @if index % 2 == 1 { span.string { (part) } } @else { (part) }
                    }
                }
            }
        }
    }
}

/// One page of a long list.
pub(super) struct Pagination<'a, T> {
    pub(super) rows: &'a [T],
    /// The page number, starting at 1.
    pub(super) number: usize,
    count: usize,
}

impl<'a, T> Pagination<'a, T> {
    /// The page that is closest to `number`, which is a query parameter.
    pub(super) fn new(all: &'a [T], number: &str) -> Self {
        let count = all.len().div_ceil(PAGE_LEN).max(1);
        let number = number.parse().unwrap_or(1).clamp(1, count);
        Self { rows: all.chunks(PAGE_LEN).nth(number - 1).unwrap_or_default(), number, count }
    }

    /// Links to the neighbouring pages, which keep `parameters`.
    pub(super) fn links(&self, parameters: &[(&str, &str)]) -> Markup {
        let link = |number: usize| {
            query_link(&[parameters, &[("page", number.to_string().as_str())]].concat()) + "#list"
        };

        html! {
            @if self.count > 1 {
                nav.pages aria-label="Pages" {
                    @if self.number > 1 { a rel="prev" href=(link(self.number - 1)) { "Previous" } }
                    span { "Page " (self.number) " of " (self.count) }
                    @if self.number < self.count {
                        a rel="next" href=(link(self.number + 1)) { "Next" }
                    }
                }
            }
        }
    }
}

/// How many characters of a query parameter are used. The rest is ignored.
const MAX_PARAMETER_LEN: usize = 200;

/// The value of a query parameter; empty if there is none.
pub(super) fn parameter(request: &Parts, name: &str) -> String {
    let value = query_parameter(request, name).unwrap_or_default();
    value.trim().chars().take(MAX_PARAMETER_LEN).collect()
}

/// A link to the current page with these parameters. Empty ones are left out.
pub(super) fn query_link(parameters: &[(&str, &str)]) -> String {
    let parameters = parameters.iter().filter(|(_, value)| !value.is_empty());
    let query = form_urlencoded::Serializer::new(String::new()).extend_pairs(parameters).finish();
    format!("?{query}")
}
