//! The page with the settings for clients.

use std::sync::Arc;

use axum::http::request::Parts;
use axum::response::Response;
use maud::{Markup, html};

use crate::error::RequestError;
use crate::page::layout;
use crate::page::widgets::{code_block, parameter, prose};
use crate::routing::request::base_url;
use crate::settings::{CLI_CONFIG_PATH, ClientSettings, ClientSetup, SetupStep};
use crate::state::ServerState;

/// Renders the setup page. It shows no token, although the downloaded files contain the client's.
/// Rendering the files reads all catalogs, so they appear only with `show=files`.
pub(super) async fn get(
    state: &Arc<ServerState>,
    request: &Parts,
) -> Result<Response, RequestError> {
    let url = base_url(request)?;
    let setup = ClientSetup::new(&url, &state.access.current());

    let settings = if parameter(request, "show") == "files" {
        let mut settings = ClientSettings::for_server(state, &url).await?;
        settings.discover_upstreams(state).await;
        Some(settings)
    } else {
        None
    };

    let content = html! {
        section.band {
            div.wrap.narrow {
                h1 { "Set up a client" }
                p { "Do this on each machine. Your configurations stay the same." }
            }
        }
        div.wrap.narrow {
            ol.steps {
                @if let Some(login) = setup.login_step() { li { (step(&login)) } }
                li {
                    (step(&setup.tools_step()))
                    p { (prose(ClientSetup::TOOLS_CAVEAT)) }
                    @if setup.has_sign_in {
                        p {
                            "Or " a href={ "../" (CLI_CONFIG_PATH) } download { "download the file" }
                            ". If it has tokens, get it again after each login."
                        }
                    }
                }
                li {
                    (step(&setup.git_step()))
                    p {
                        "This does not affect your checkouts. To fetch your organisation's modules "
                        "directly, add " code { "?exclude=github.com/NAME" } " to the URL, and quote it."
                    }
                }
                li { (step(&setup.provender_step())) }
            }
            section #files {
                @if let Some(settings) = settings {
                    h2 { "What the files contain" }
                    @if setup.requires_token { p { "The downloaded files also contain your token." } }
                    @let placeholders = if setup.requires_token { String::new() } else { settings.placeholder_credentials(&url) };
                    (code_block("provender.tfrc", &(settings.cli_config(&url) + &placeholders)))
                    (code_block("provender.gitconfig", &settings.git_config(&url)))
                } @else {
                    a href="?show=files#files" { "Show what the files contain →" }
                }
            }
        }
    };

    Ok(layout::page(request, "Set up a client", &content))
}

/// The title of a step, with its literals as code, and its commands.
pub(super) fn step(step: &SetupStep) -> Markup {
    html! {
        p.step { (prose(step.title)) ":" }
        (code_block("Shell", &step.commands))
    }
}
