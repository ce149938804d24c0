//! The page of one provider, registry module, repository or archive.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::http::request::Parts;
use axum::response::Response;
use futures_util::future::join_all;
use jiff::Timestamp;
use maud::{Markup, html};

use provender_foundation::address::Platform;
use provender_mirror::catalog::{Archive, ModuleRelease, PinnedKey, Provenance, Repository};
use provender_mirror::policy::Subject;
use provender_mirror::{Catalog, CatalogId, Entry, EntryContents, EntryId, Status};
use provender_packages::report::format_bytes;
use provender_settings::{Rule, RuleAction, format_utc_minute};

use crate::error::RequestError;
use crate::monitoring::damage::DamagedEntries;
use crate::page::directory::CatalogKind;
use crate::page::widgets::{self, Pagination, Title, parameter, query_link};
use crate::page::{layout, module, status, usage};
use crate::policy::ReloadablePolicy;
use crate::protocol::discovery::find_catalog;
use crate::state::ServerState;

/// A catalog, and the entry that the request selects.
struct PackagePage<'a> {
    request: &'a Parts,
    policy: &'a ReloadablePolicy,
    catalog: &'a Catalog,
    entries: &'a [&'a Entry],
    entry: &'a Entry,
    /// The selected version, or the tag of a repository.
    version: Option<String>,
    /// The selected directory of a registry module; empty for the module itself.
    submodule: String,
    tags: Vec<(&'a str, String)>,
    /// The entries whose packages are known to be missing or damaged.
    damaged: DamagedEntries,
    /// The entries that are known to lack `submodule`.
    without_submodule: BTreeSet<EntryId>,
}

/// Renders a package's page for the query parameters `version`, `submodule` and `page`.
pub(super) async fn get(
    state: &Arc<ServerState>,
    id: &CatalogId,
    request: &Parts,
) -> Result<Response, RequestError> {
    let catalog = with_blocked_versions(&find_catalog(state, id).await?.catalog, &state.policy);

    let entries = widgets::newest_first(&catalog);
    let Some(mut page) = PackagePage::new(request, &state.policy, &catalog, &entries) else {
        return Ok(unknown_version(request, &catalog));
    };

    let documentation = Box::pin(module::render(state, &catalog, page.entry, &page.submodule));
    let Some(documentation) = documentation.await else {
        return Ok(page.unknown_submodule());
    };

    let files = page.entry.files(&catalog.id);
    if page.entry.status().is_listed() {
        join_all(files.iter().map(|file| state.has_right_size(file))).await;
    }
    state.check_suspects(Some(&catalog.id)).await;
    page.damaged = state.damaged_entries(&catalog.id);
    if !page.submodule.is_empty() {
        page.without_submodule = module::entries_without(state, &catalog, &page.submodule);
    }

    let usage = page.usage(&Box::pin(usage::address(state, &catalog, page.entry)).await);
    let notices = status::for_package(state, &catalog);
    Ok(layout::page(request, &catalog.name(), &page.render(&notices, &usage, &documentation)))
}

/// A copy of `catalog` that also has the upstream versions that are known to be denied or held
/// back, and so were never stored.
fn with_blocked_versions(catalog: &Catalog, policy: &ReloadablePolicy) -> Catalog {
    let mut all = catalog.clone();
    for id in policy.dated_versions(&catalog.id) {
        let status = policy.status(catalog, &id, None);
        if !status.is_listed() && catalog.get(&id).is_none() {
            all.apply_status(&id, status);
        }
    }

    all
}

/// The 404 for a version that `catalog` lacks, with a link to those that it has.
fn unknown_version(request: &Parts, catalog: &Catalog) -> Response {
    let details = html! {
        @if !catalog.is_empty() {
            p {
                a href="?#list" { bdi { (catalog.name()) } }
                " has no version " code { bdi { (parameter(request, "version")) } } " here."
            }
        }
    };
    layout::not_found(request, &details)
}

impl<'a> PackagePage<'a> {
    /// Selects the entry that the request's `version` names, or the latest entry without that
    /// parameter. Returns `None` if the catalog lacks the version.
    fn new(
        request: &'a Parts,
        policy: &'a ReloadablePolicy,
        catalog: &'a Catalog,
        entries: &'a [&'a Entry],
    ) -> Option<Self> {
        let requested = parameter(request, "version");
        let is_requested = |version: &str| requested.is_empty() || version == requested;

        let mut candidates = entries.to_vec();
        candidates
            .retain(|entry| entry.id().version().is_none_or(|version| is_requested(&version)));
        let entry = widgets::latest(&candidates)?;

        let tags = catalog.repository().map(Repository::tags).unwrap_or_default();
        let tag = tags.iter().find(|(tag, _)| is_requested(tag)).map(|&(tag, _)| tag.to_owned());
        let version = entry.id().version().or(tag);
        if !requested.is_empty() && version.is_none() {
            return None;
        }

        Some(Self {
            request,
            policy,
            catalog,
            entries,
            entry,
            version,
            tags,
            submodule: parameter(request, "submodule"),
            damaged: DamagedEntries::default(),
            without_submodule: BTreeSet::new(),
        })
    }

    /// The 404 for a submodule that the selected version lacks, with a link to that version.
    fn unknown_submodule(&self) -> Response {
        let version = self.version.as_deref().unwrap_or_default();
        let details = html! {
            p {
                a href=(query_link(&[("version", version)])) { bdi { (self.catalog.name()) } " " (version) }
                " has no submodule " code { bdi { (self.submodule) } } " to show."
            }
        };
        layout::not_found(self.request, &details)
    }

    fn render(&self, notices: &Markup, usage: &Markup, documentation: &Markup) -> Markup {
        let name = self.catalog.name();
        let title = Title::new(&self.catalog.id, &name);

        html! {
            section.band { (self.heading(&title)) }
            div.wrap.columns {
                div {
                    (notices)
                    (usage)
                    (documentation)
                    (self.platforms())
                    @if self.entry.id() == EntryId::Source { (self.tag_table()) }
                    @else { (self.version_table()) }
                }
                aside { (self.details(title.host)) (self.rules()) }
            }
        }
    }

    fn heading(&self, title: &Title<'_>) -> Markup {
        let kind = CatalogKind::new(&self.catalog.id);
        let list = layout::root_link(self.request) + &query_link(&[("kind", kind.name())]);
        let is_available = widgets::is_installable(self.entry, &self.damaged);

        html! {
            div.wrap.heading {
                (title.icon())
                div {
                    p { a href=(list) { (kind.heading()) } " / " bdi { (title.host) } }
                    h1 { (title.text()) }
                    @if !self.submodule.is_empty() {
                        @let version = self.version.as_deref().unwrap_or_default();
                        p {
                            "Submodule " code { bdi { (self.submodule) } } " · "
                            a href=(query_link(&[("version", version)])) { "Back to the module" }
                        }
                    }
                }
                div.badges {
                    @if let Some(version) = &self.version { span.badge.version { (version) } }
                    @if is_available { (widgets::verdict_badge(self.entry)) }
                    @else { (widgets::status_badge(self.entry, &self.damaged)) }
                }
            }
        }
    }

    fn usage(&self, address: &str) -> Markup {
        let status = self.entry.status();
        let version = self.version.as_deref();

        html! {
            @if status.is_listed() && self.damaged.is_total(&self.entry.id()) {
                section.notice.bad {
                    h2 { "Clients cannot install this" }
                    p { (version.unwrap_or("It")) " is damaged. " (self.healthy_link()) }
                }
            } @else if status.is_listed() {
                (self.damaged_platforms())
                @if let Some(reason) = self.entry.deprecation() {
                    section.notice.warn { h2 { "This version is deprecated" } p { (reason) } }
                }
                section {
                    h2 { "Use it" }
                    (widgets::code_block("main.tf", &self.usage_block(address)))
                }
            } @else {
                section.notice.(widgets::status_label(status).1) {
                    h2 { "Clients cannot install this" }
                    p { (version.unwrap_or("It")) " is " (status) }
                }
            }
        }
    }

    /// The notice for a version that only some platforms can install. Empty for any other.
    fn damaged_platforms(&self) -> Markup {
        html! {
            @if let Some(platforms) = self.damaged.platforms(&self.entry.id()) {
                @let names: Vec<_> = platforms.iter().map(ToString::to_string).collect();
                section.notice.warn {
                    h2 { "Not available for " (names.join(", ")) }
                    p {
                        @if names.len() == 1 { "That package is" } @else { "These packages are" }
                        " missing or damaged. The other platforms can install this version."
                    }
                }
            }
        }
    }

    /// A link to the latest version that works in place of this one, if there is any.
    fn healthy_link(&self) -> Markup {
        let unusable = &self.damaged.ids() | &self.without_submodule;
        let healthy = widgets::latest_healthy(self.entries, &unusable);

        html! {
            @if let Some(version) = healthy.and_then(|entry| entry.id().version()) {
                @let link = query_link(&[("version", &version), ("submodule", &self.submodule)]);
                "Use " a href=(link) { (version) } " instead."
            }
        }
    }

    fn usage_block(&self, address: &str) -> String {
        let version = self.version.as_deref();

        if self.submodule.is_empty() {
            usage::block(self.catalog, self.entry, version, address)
        } else {
            usage::submodule_block(address, version.unwrap_or_default(), &self.submodule)
        }
    }

    fn platforms(&self) -> Markup {
        let EntryContents::Provider(release) = self.entry.contents() else {
            return html! {};
        };

        let id = self.entry.id();
        let rows = release.packages.iter().map(|(platform, package)| {
            let is_damaged = self.damaged.platforms(&id).is_some_and(|all| all.contains(platform));
            html! {
                tr {
                    td { code { (platform) } @if is_damaged { " " span.badge.bad { "damaged" } } }
                    td.digest { code { (package.sha256) } }
                    td.number { (format_bytes(package.size)) }
                }
            }
        });
        let head = html! { th { "Platform" } th.digest { "SHA-256" } th.number { "Size" } };

        html! {
            @if !release.packages.is_empty() {
                section { h2 { "Packages" } (table(&head, rows)) }
            }
        }
    }

    fn version_table(&self) -> Markup {
        let page = Pagination::new(self.entries, &parameter(self.request, "page"));
        let is_provider = matches!(self.catalog.id, CatalogId::Provider(_));
        let head = html! {
            th { "Version" } th { "Status" }
            @if is_provider { th.wide { "Platforms" } }
            th { "Released" } th.number.wide { "Size" }
        };
        let rows = page.rows.iter().map(|entry| self.version_row(entry, page.number));

        self.list("Versions", self.entries.len(), &table(&head, rows), &page)
    }

    fn version_row(&self, entry: &Entry, page: usize) -> Markup {
        let id = entry.id();
        let released = self.released(entry);
        let size = widgets::total_size(self.catalog, entry);
        let reason = match entry.status() {
            Status::Denied { reason } => reason.clone(),
            Status::HeldBack { until: Some(until) } => {
                Some(format!("too new until {}", format_utc_minute(*until)))
            }
            Status::HeldBack { until: None } => Some("too new".to_owned()),
            Status::Listed => entry.deprecation().map(str::to_owned),
            Status::Pruned { .. } => None,
        };

        let lacks_submodule = self.without_submodule.contains(&id);
        let cells = html! {
            td {
                @if lacks_submodule { span.badge.plain { "no such submodule" } }
                @else { (widgets::status_badge(entry, &self.damaged)) }
                @if entry.upstream().withdrawn.is_some() { " " span.badge.warn { "withdrawn" } }
                @if entry.upstream().replaced { " " span.badge.warn { "changed upstream" } }
                @if let Some(reason) = reason { p.reason { (reason) } }
            }
            @if let EntryContents::Provider(release) = entry.contents() {
                @let systems: BTreeSet<_> = release.packages.keys().map(Platform::os).collect();
                td.wide { @for os in systems { span.chip { (os) } " " } }
            }
            td.date {
                @if let Some(time) = released { (widgets::age(time)) } @else { "–" }
            }
            td.number.wide { (size.as_deref().unwrap_or("–")) }
        };

        // A version that clients cannot install shows no documentation, and so no submodule.
        let submodule = if entry.status().is_listed() { self.submodule.as_str() } else { "" };
        let version = id.version().unwrap_or_default();
        if lacks_submodule {
            return html! { tr { th scope="row" { (version) } (cells) } };
        }
        self.row(&version, submodule, page, &cells)
    }

    /// The release date of `entry`. For a release that `publish --from` copied from another
    /// registry, the date of the copy does not count.
    fn released(&self, entry: &Entry) -> Option<Timestamp> {
        match entry.provenance() {
            Some(provenance) if provenance.source.moved_from.is_none() => Some(provenance.date),
            Some(_) | None => self.policy.released(self.catalog, &entry.id()),
        }
    }

    fn tag_table(&self) -> Markup {
        let page = Pagination::new(&self.tags, &parameter(self.request, "page"));
        let head = html! { th { "Tag" } th.digest { "Object" } };
        let rows = page.rows.iter().map(|(tag, object)| {
            self.row(tag, "", page.number, &html! { td.digest { code { (object) } } })
        });

        self.list("Tags", self.tags.len(), &table(&head, rows), &page)
    }

    /// A row that begins with the link to a version or a tag.
    fn row(&self, version: &str, submodule: &str, page: usize, cells: &Markup) -> Markup {
        let page = if page > 1 { page.to_string() } else { String::new() };
        let link = query_link(&[("version", version), ("submodule", submodule), ("page", &page)]);
        let is_selected = self.version.as_deref() == Some(version);

        html! {
            tr aria-current=[is_selected.then_some("true")] {
                th scope="row" { a href=(link) { (version) } }
                (cells)
            }
        }
    }

    fn list<T>(&self, title: &str, len: usize, table: &Markup, page: &Pagination<'_, T>) -> Markup {
        let version = parameter(self.request, "version");

        html! {
            @if len > 0 {
                section #list {
                    h2 { (title) " " span.count { (len) } }
                    (table)
                    (page.links(&[("version", &version), ("submodule", &self.submodule)]))
                }
            }
        }
    }

    fn details(&self, host: &str) -> Markup {
        let released = self.released(self.entry);

        html! {
            section {
                h2 { "Details" }
                dl {
                    dt { "Origin" } dd { bdi { (host) } }
                    @if let Some(time) = released { dt { "Released" } dd { (widgets::age(time)) } }
                    @if let Some(provenance) = self.entry.provenance() { (provenance_rows(provenance)) }
                    @if let Some(size) = widgets::total_size(self.catalog, self.entry) {
                        dt { "Size in this mirror" } dd { (size) }
                    }
                    @for (term, value) in facts(self.catalog, self.entry) {
                        @if let Some(value) = value { dt { (term) } dd { code { bdi { (value) } } } }
                    }
                }
            }
        }
    }

    /// Renders the project file's `allow`, `deny` and `deprecate` blocks for this package,
    /// including blocks for versions that are not stored.
    fn rules(&self) -> Markup {
        let applies = |rule: &&Rule| match &self.catalog.id {
            CatalogId::Provider(addr) => rule.releases.names_provider(addr),
            CatalogId::Module(addr) => rule.releases.names_module(addr),
            CatalogId::Repository(_) | CatalogId::Archive(_) => {
                Subject::entry(self.catalog, &EntryId::Source).is_named_by(rule)
            }
        };
        let current = self.policy.current();
        let rules: Vec<_> = current.releases.blocks().filter(applies).collect();

        html! {
            @if !rules.is_empty() {
                section {
                    h2 { "Rules" }
                    @for rule in rules {
                        div.rule {
                            @match rule.action {
                                RuleAction::Allow => span.badge.good { "allow" },
                                RuleAction::Deny => span.badge.bad { "deny" },
                                RuleAction::Deprecate => span.badge.warn { "deprecate" },
                            }
                            @let versions = rule.versions();
                            " " code { (versions.unwrap_or("all versions")) }
                            @if let Some(reason) = &rule.reason { p.reason { (reason) } }
                        }
                    }
                }
            }
        }
    }
}

fn provenance_rows(Provenance { date, token, source }: &Provenance) -> Markup {
    html! {
        @if let Some(address) = &source.moved_from {
            dt { "Moved in" } dd { (widgets::age(*date)) " from " code { bdi { (address) } } }
        }
        @if let Some(token) = token { dt { "Published by" } dd { code { bdi { (token) } } } }
        @if let Some(name) = &source.repository { dt { "Repository" } dd { code { bdi { (name) } } } }
        @if let Some(commit) = &source.commit {
            dt { "Commit" }
            dd { code { (commit) } @if source.has_changes { " with uncommitted changes" } }
        }
    }
}

/// The details that depend on the kind of an entry.
fn facts(catalog: &Catalog, entry: &Entry) -> Vec<(&'static str, Option<String>)> {
    match entry.contents() {
        EntryContents::Provider(release) => {
            let digests = release.signing_keys().into_iter();
            let keys: Vec<_> = digests.filter_map(|digest| catalog.keys().get(digest)).collect();
            let list = |describe: fn(&PinnedKey) -> String| {
                let described: Vec<_> = keys.iter().copied().map(describe).collect();
                (!described.is_empty()).then(|| described.join(", "))
            };

            vec![
                (
                    "Signer, as the key says",
                    list(|key| key.user_id().unwrap_or_else(|| "no name".to_owned())),
                ),
                ("Signed by key", list(|key| key.key_id.clone())),
                ("Fingerprint", list(|key| in_groups(&key.fingerprint))),
                ("Protocols", Some(release.protocols.join(", ")).filter(|list| !list.is_empty())),
            ]
        }
        EntryContents::Module(ModuleRelease { package: Some(package), .. })
        | EntryContents::Archive(Archive { package, .. }) => vec![
            ("Subdirectory", package.subdir.clone()),
            ("Commit", package.commit.as_ref().map(ToString::to_string)),
            ("SHA-256", Some(package.sha256.to_string())),
        ],
        EntryContents::Module(_) => Vec::new(),
        EntryContents::Repository(repository) => {
            let branch = repository.head.as_ref().and_then(|head| head.strip_prefix("refs/heads/"));
            vec![("Default branch", branch.map(str::to_owned))]
        }
    }
}

/// A fingerprint in groups of four digits, as `gpg` prints it.
fn in_groups(digits: &str) -> String {
    digits.as_bytes().chunks(4).map(String::from_utf8_lossy).collect::<Vec<_>>().join(" ")
}

fn table(head: &Markup, rows: impl Iterator<Item = Markup>) -> Markup {
    html! { div.card { table { thead { tr { (head) } } tbody { @for row in rows { (row) } } } } }
}
