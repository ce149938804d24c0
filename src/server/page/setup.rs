//! The page with the settings for clients.

use std::sync::Arc;

use axum::extract::State;
use axum::http::request::Parts;
use axum::response::Response;
use maud::{Markup, html};

use crate::server::page::widgets::code_block;
use crate::server::page::{layout, parameter};
use crate::server::refusal::Refusal;
use crate::server::request::base_url;
use crate::server::routes::ServerState;
use crate::server::settings::{ClientSettings, SetupStep};

/// Shows no token; the downloads of the same files have the client's. The files depend on all
/// catalogs, so they appear only with `show=files`.
pub(super) async fn get(
    State(state): State<Arc<ServerState>>,
    request: Parts,
) -> Result<Response, Refusal> {
    let (url, requires_token) = (base_url(&request)?, state.access.requires_token());
    let shows_files = parameter(&request, "show") == "files";
    let settings = if shows_files { Some(state.client_settings().await?) } else { None };
    let content = html! {
        section.band {
            div.wrap.narrow {
                h1 { "Set up a client" }
                p { "Do this once on each machine. Your configurations stay the same." }
            }
        }
        div.wrap.narrow {
            ol.steps {
                @for it in ClientSettings::setup_steps(&url, requires_token) { li { (step(&it)) } }
            }
            section #files {
                @if let Some(settings) = settings {
                    h2 { "What the files contain" }
                    @if requires_token { p { "The downloaded files also contain your token." } }
                    (code_block("provender.tfrc", &settings.cli_config(&url)))
                    (code_block("provender.gitconfig", &settings.git_config(&url)))
                } @else {
                    a href="?show=files#files" { "Show what the files contain →" }
                }
            }
        }
    };
    Ok(layout::page(&request, "Set up a client", &content))
}

/// The sentence of a step, with its literals as code, and its commands.
pub(super) fn step(step: &SetupStep) -> Markup {
    html! {
        p.step {
            @for (index, part) in step.title.split('`').enumerate() {
                @if index % 2 == 1 { code { (part) } } @else { (part) }
            }
            ":"
        }
        (code_block("Shell", &step.commands))
    }
}
