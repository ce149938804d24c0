//! The state of the server: its size, its upstreams, and what needs the operator's attention.
//!
//! Every client can see it, so it names no file of the server and quotes no error of the storage.

use std::sync::Arc;

use maud::{Markup, html};

use provender_foundation::address::Hostname;
use provender_mirror::Catalog;
use provender_packages::report::format_bytes;
use provender_settings::format_utc_minute;

use crate::capacity::{InsufficientSpace, StorageUsage};
use crate::monitoring::damage::CheckTimes;
use crate::monitoring::notices::Notice;
use crate::page::directory::NamedCatalog;
use crate::page::widgets::prose;
use crate::pull_through::UpstreamState;
use crate::reload::{Reloadable, StaleValue};
use crate::state::ServerState;

/// How many problems show before the rest is collapsed.
const MAX_OPEN_PROBLEMS: usize = 3;

/// Renders the status section of the home page. `stored` lists the catalogs that can be linked to.
pub(super) async fn overview(state: &Arc<ServerState>, stored: &[NamedCatalog]) -> Markup {
    let usage = state.recent_usage().await;
    let times = state.check_times().await;
    state.check_suspects(None).await;

    let mut problems = server_problems(state, usage.as_ref());
    if !state.has_readable_rules().await {
        problems.push(problem(
            &html! { "The mirror's recorded rules" },
            "the server cannot read them, so it may pull a version that they deny",
            "restore the file that the server's log names from a backup, or delete it and run `provender mirror --config FILE`",
        ));
    }
    for notice in state.uncataloged().await.into_iter().chain(state.notices.all()) {
        let has_page = stored.iter().any(|named| named.id == notice.catalog);
        let link = has_page.then(|| format!("-/{}", notice.catalog));
        problems.push(package_problem(&notice, link));
    }

    html! {
        div.wrap.status {
            ul.tiles {
                (size_tile(usage.as_ref()))
                (check_tile(times, state.is_local()))
                @if let Some(pull) = &state.pull_through {
                    @for host in pull.upstreams.hosts() {
                        (upstream_tile(host, pull.health.state(host)))
                    }
                }
            }
            (problem_section(&problems))
        }
    }
}

/// Renders the problems of one package for its page. Empty if there are none.
pub(super) fn for_package(state: &ServerState, catalog: &Catalog) -> Markup {
    let is_down = state.pull_through.as_ref().is_some_and(|pull| pull.is_upstream_down(catalog));
    let notices = state.notices.for_catalog(catalog);
    let problems: Vec<_> = notices.iter().map(|notice| package_problem(notice, None)).collect();

    html! {
        @if is_down {
            section.notice.bad {
                h2 { "The upstream is down" }
                p { "Until it is back, clients can install only what this mirror has stored." }
            }
        }
        (problem_section(&problems))
    }
}

fn size_tile(usage: Option<&StorageUsage>) -> Markup {
    html! {
        li.card {
            p { "Stored packages" }
            @if let Some(usage) = usage {
                strong { (format_bytes(usage.stored_bytes)) }
                @if let Some(limit) = usage.limit {
                    small { " of " (format_bytes(limit)) }
                    progress value=(usage.stored_bytes) max=(limit) aria-label="Used space" {}
                }
            } @else {
                strong { "not measured yet" }
            }
        }
    }
}

fn check_tile(times: CheckTimes, is_local: bool) -> Markup {
    let when = |time: Option<_>| time.map_or_else(|| "not yet".to_owned(), format_utc_minute);

    html! {
        li.card.checked {
            p { "Checked for damage" }
            strong { (when(times.files)) }
            p { "Checksums: " @if is_local { (when(times.contents)) } @else { "when first served" } }
        }
    }
}

fn upstream_tile(host: &Hostname, state: UpstreamState) -> Markup {
    html! {
        li.card {
            p { bdi { (host) } }
            @match state {
                UpstreamState::Unknown => strong.dot.plain { "not asked yet" },
                UpstreamState::Up => strong.dot.good { "up" },
                UpstreamState::Down { since } => {
                    strong.dot.bad { "down" }
                    " " small { "since " (format_utc_minute(since)) }
                },
            }
        }
    }
}

fn server_problems(state: &ServerState, usage: Option<&StorageUsage>) -> Vec<Markup> {
    let mut problems = Vec::new();

    if let Some(insufficient_space) = usage.and_then(|usage| usage.insufficient_space.as_ref()) {
        let title = html! { "New pulls fail" };
        problems.push(problem(&title, &insufficient_space.to_string(), InsufficientSpace::REMEDY));
    }

    let mut stale = state.access.stale();
    stale.extend(state.tls.as_deref().and_then(Reloadable::stale));
    stale.extend(state.policy.stale());
    for StaleValue { name, effect } in stale {
        let detail = match effect {
            Some(effect) => format!("the server has {effect}"),
            None => format!("the server still uses the old {name}"),
        };
        let title = html! { "Cannot reload the " (name) };
        problems.push(problem(&title, &detail, "repair the file that the server's log names"));
    }

    problems
}

fn package_problem(notice: &Notice, link: Option<String>) -> Markup {
    let title = html! {
        @if let Some(link) = link { a href=(link) { bdi { (notice.subject) } } }
        @else { bdi { (notice.subject) } }
        " " small { "since " (format_utc_minute(notice.since)) }
    };
    problem(&title, &notice.problem, &notice.remedy)
}

fn problem(title: &Markup, description: &str, remedy: &str) -> Markup {
    html! {
        div.problem {
            h3 { (title) }
            p { (prose(description)) }
            p { b { "What to do: " } (prose(remedy)) }
        }
    }
}

fn problem_section(problems: &[Markup]) -> Markup {
    let (open, collapsed) = problems.split_at(problems.len().min(MAX_OPEN_PROBLEMS));

    html! {
        @if !open.is_empty() {
            section.notice.warn {
                h2 { "Needs attention" }
                @for problem in open { (problem) }
                @if !collapsed.is_empty() {
                    details {
                        summary { (collapsed.len()) " more" }
                        @for problem in collapsed { (problem) }
                    }
                }
            }
        }
    }
}
