//! Hands out the settings, with the hosts from which the server pulls.

use std::borrow::Cow;

use axum::http::header::CACHE_CONTROL;
use axum::response::{IntoResponse, Response};
use futures_util::future::join_all;
use url::form_urlencoded;

use crate::address::Hostname;
use crate::diagnostic::with_causes;
use crate::registry::{ServiceId, Services};
use crate::server::access::Token;
use crate::server::refusal::Refusal;
use crate::server::routes::parse_host;
use crate::server::settings::{BaseUrl, ClientSettings, HostKind, is_public_registry};
use crate::server::state::ServerState;

/// Takes the parameter `include=HOST`, any number of times.
pub(in crate::server) async fn cli_config(
    state: &ServerState,
    url: &BaseUrl,
    token: Option<&Token>,
    query: Option<&str>,
) -> Result<Response, Refusal> {
    let mut settings = ClientSettings::for_server(state).await?;
    settings.discover_upstreams(state).await;

    for name in parameters(query, "include") {
        let host =
            parse_host(&name).ok_or_else(|| Refusal::bad_request("`include` takes a host"))?;
        settings.include(&host).map_err(|error| Refusal::bad_request(&error.to_string()))?;
    }

    let mut text = settings.cli_config(url);
    text.extend(token.map(|token| settings.cli_credentials(url, token)));
    Ok(private_file(text))
}

/// Takes the parameter `exclude=HOST[/OWNER]`, any number of times.
pub(in crate::server) async fn git_config(
    state: &ServerState,
    url: &BaseUrl,
    token: Option<&Token>,
    query: Option<&str>,
) -> Result<Response, Refusal> {
    let mut settings = ClientSettings::for_server(state).await?;
    for name in parameters(query, "exclude") {
        settings.git.exclude(&name).map_err(|error| Refusal::bad_request(&error.to_string()))?;
    }

    let mut text = settings.git_config(url);
    text.extend(token.map(|token| ClientSettings::git_credentials(url, token)));
    Ok(private_file(text))
}

fn parameters<'q>(query: Option<&'q str>, name: &str) -> Vec<Cow<'q, str>> {
    let pairs = form_urlencoded::parse(query.unwrap_or_default().as_bytes());
    pairs.filter(|(key, _)| key == name).map(|(_, value)| value).collect()
}

fn private_file(text: String) -> Response {
    ([(CACHE_CONTROL, "no-store")], text).into_response()
}

impl ClientSettings {
    /// Reads all catalogs, and adds the upstreams, of which the mirror may have nothing yet.
    pub(in crate::server) async fn for_server(state: &ServerState) -> Result<Self, Refusal> {
        let mut settings = Self::read(&state.mirror).await?;
        let Some(pull) = &state.pull_through else { return Ok(settings) };

        for host in pull.upstreams.registries() {
            let kind =
                if is_public_registry(host) { HostKind::Registry } else { HostKind::Unknown };
            settings.registries.entry(host.clone()).or_insert(kind);
        }
        for host in pull.upstreams.git_hosts() {
            settings.git.add_host(host.for_comparison());
        }
        Ok(settings)
    }

    /// Asks the private upstreams what they offer. The catalogs decide for those that are down.
    pub(in crate::server) async fn discover_upstreams(&mut self, state: &ServerState) {
        let Some(pull) = &state.pull_through else { return };

        let mut hosts: Vec<&Hostname> = pull.upstreams.registries().iter().collect();
        hosts.retain(|host| !is_public_registry(host));
        let requests: Vec<_> = hosts.iter().map(|host| pull.services(host)).collect();
        let responses = join_all(requests).await;

        let mut with_other_services = Vec::new();
        for (host, services) in hosts.into_iter().zip(responses) {
            let Some(services) = services else { continue };

            self.set_services(host, &services);
            if services.has_other_services() {
                with_other_services.push(host.clone());
            }
        }

        if let Err(error) = state.mirror.record_other_services(&with_other_services).await {
            tracing::warn!("{}", with_causes(&error));
        }
    }

    fn set_services(&mut self, host: &Hostname, services: &Services) {
        let is_registry =
            services.offers(ServiceId::PROVIDERS_V1) || services.offers(ServiceId::MODULES_V1);

        if services.has_other_services() {
            self.registries.insert(host.clone(), HostKind::OtherServices);
        } else if is_registry {
            self.registries.insert(host.clone(), HostKind::Registry);
        } else if self.registries.get(host) == Some(&HostKind::Unknown) {
            // It is only a git host.
            self.registries.remove(host);
        }
    }
}
