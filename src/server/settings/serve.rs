//! Serves the client settings, which also cover the server's upstreams.

use std::borrow::Cow;

use axum::http::header::CACHE_CONTROL;
use axum::http::request::Parts;
use axum::response::{IntoResponse, Response};
use futures_util::future::join_all;
use url::form_urlencoded;

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::with_causes;
use provender_protocols::registry::{ServiceId, Services, mirror_host};

use crate::access::Identity;
use crate::error::RequestError;
use crate::routing::request::base_url;
use crate::routing::routes::parse_host;
use crate::settings::{BaseUrl, ClientSettings, HostKind};
use crate::state::ServerState;

/// Serves the CLI configuration. The query parameter `include=HOST` may be repeated.
pub(crate) async fn cli_config(
    state: &ServerState,
    identity: Option<&Identity<'_>>,
    request: &Parts,
) -> Result<Response, RequestError> {
    let url = &base_url(request)?;
    let mut settings = ClientSettings::for_server(state, url).await?;
    settings.discover_upstreams(state).await;

    for name in parameters(request, "include") {
        let host =
            parse_host(&name).ok_or_else(|| RequestError::bad_request("`include` takes a host"))?;
        settings.include(&host).map_err(|error| RequestError::bad_request(&error.to_string()))?;
    }

    let access = state.access.current();
    let credentials = match identity {
        Some(identity) => settings.cli_credentials(url, &access, identity),
        None => settings.placeholder_credentials(url),
    };

    Ok(private_file(settings.cli_config(url) + &credentials))
}

/// Serves the git configuration. The query parameter `exclude=HOST[/OWNER]` may be repeated.
pub(crate) async fn git_config(
    state: &ServerState,
    identity: Option<&Identity<'_>>,
    request: &Parts,
) -> Result<Response, RequestError> {
    let url = &base_url(request)?;
    let mut settings = ClientSettings::for_server(state, url).await?;
    for name in parameters(request, "exclude") {
        settings.git.exclude(&name).map_err(RequestError::bad_request)?;
    }

    let mut text = settings.git_config(url);
    text.extend(identity.map(|identity| ClientSettings::git_credentials(url, identity)));

    Ok(private_file(text))
}

fn parameters<'q>(request: &'q Parts, name: &str) -> Vec<Cow<'q, str>> {
    let pairs = form_urlencoded::parse(request.uri.query().unwrap_or_default().as_bytes());
    pairs.filter(|(key, _)| key == name).map(|(_, value)| value).collect()
}

fn private_file(text: String) -> Response {
    ([(CACHE_CONTROL, "no-store")], text).into_response()
}

impl ClientSettings {
    /// Reads all catalogs, and adds the upstreams, of which the mirror may have nothing yet.
    pub(crate) async fn for_server(
        state: &ServerState,
        url: &BaseUrl,
    ) -> Result<Self, RequestError> {
        let mut settings = Self::read(&state.mirror).await?;

        // A `host` block for the server itself would hide its login and upload services. Keep the
        // block only if service discovery cannot find the server.
        let has_discovery = url.as_url().path() == "/" || state.access.current().sign_in.is_some();
        if url.is_https()
            && has_discovery
            && let Some(own_host) = mirror_host(url.as_url())
        {
            settings.registries.remove(&own_host);
        }

        let Some(pull) = &state.pull_through else { return Ok(settings) };

        for host in &pull.upstreams.registries {
            let kind =
                if host.is_public_registry() { HostKind::Registry } else { HostKind::Unknown };
            settings.registries.entry(host.clone()).or_insert(kind);
        }
        for host in &pull.upstreams.git_hosts {
            settings.git.add_host(host.for_comparison());
        }

        Ok(settings)
    }

    /// Runs service discovery on the private upstreams. An upstream that is down keeps the kind
    /// that its catalogs record.
    pub(crate) async fn discover_upstreams(&mut self, state: &ServerState) {
        let Some(pull) = &state.pull_through else { return };

        let mut hosts: Vec<&Hostname> = pull.upstreams.registries.iter().collect();
        hosts.retain(|host| !host.is_public_registry());
        let requests: Vec<_> = hosts.iter().map(|host| pull.services(host)).collect();
        let responses = join_all(requests).await;

        let mut with_other_services = Vec::new();
        for (host, services) in hosts.into_iter().zip(responses) {
            let Some(services) = services else { continue };

            self.set_services(host, &services);
            with_other_services.extend(services.has_other_services().then(|| host.clone()));
        }

        if let Err(error) = state.mirror.write_other_services(&with_other_services).await {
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
            // The upstream offers no registry service, so it is only a git host.
            self.registries.remove(host);
        }
    }
}
