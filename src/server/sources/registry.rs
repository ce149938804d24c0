//! The module registry protocol, for Terragrunt's `tfr:///` sources.
//!
//! One variable routes all of these sources, and Terragrunt deletes a download whose source fails. So
//! whatever keeps the mirror from supplying a package, this registry passes on the public one's response.

use axum::body::Body;
use axum::http::request::Parts;
use axum::response::{IntoResponse as _, Response};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::hmac;
use serde_json::json;

use provender_exec::{DownloadOutcome, Route as SourceRoute, module_name};
use provender_foundation::address::{
    ModuleAddr, ModuleSource, PackageSubdir, RegistryModule, Tool,
};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::version::ModuleVersion;
use provender_mirror::layout::module_archive;
use provender_mirror::{CatalogId, MirrorDownloads};
use provender_packages::context::FetchRules;
use provender_packages::module::{CatalogSource, ModuleDownloadError};
use provender_protocols::registry::{ModuleLocation, ModuleRegistryClient};

use super::supply::Refusal;
use super::{SourceState, check_secret};
use crate::error::RequestError;
use crate::protocol::reply::{Reply, Urls, to_json};
use crate::routing::routes::{DEFAULT_HOST, ModuleRoute, Route, Service, UnqualifiedRoute};

pub(super) async fn respond(
    state: &SourceState<'_>,
    request: &Parts,
) -> Result<Response, RequestError> {
    let route = Route::parse(&request.method, &request.uri)?;

    // Terragrunt sends no token for a package, so its URL is signed.
    if let Route::Module(addr, ModuleRoute::Package(version)) = &route {
        let signature = signature(state, addr, version);
        check_secret(request.uri.query().unwrap_or_default(), &signature)?;

        let archives = state.archives.borrow();
        let copy = archives.get(&signature).ok_or_else(RequestError::not_found)?;
        let chunks = copy.stream().map_err(|error| fail(state, error))?;
        return Ok(Body::from_stream(chunks).into_response());
    }

    // Before 0.81.5, Terragrunt reads no `TF_TOKEN_*` for a source, and some builds do not tell
    // their version. Such a client goes where it would without `exec`.
    let token = state.check_token(request);
    if token.is_err() && matches!(route, Route::Discovery(None)) {
        state.has_client_without_token.set(true);

        let tool = state.search_units(|units| units.tool_of(None));
        let host = tool.unwrap_or(state.server.context.tool).default_host();
        return Ok(discovery(&format!("https://{host}/v1/modules/")));
    }
    token?;

    let host = state.server.served.registry_host.as_deref().unwrap_or_default();
    let base = format!("https://{host}/").parse().map_err(|_| RequestError::not_found())?;
    let urls = Urls::new(base, None);

    if let Route::Unqualified(route) = &route {
        return Ok(get_module(state, route, &urls, request).await?.into_response());
    }
    if !matches!(route, Route::Discovery(None)) {
        return Err(RequestError::not_found());
    }

    Ok(discovery(urls.service(Service::Modules, DEFAULT_HOST).as_str()))
}

fn discovery(modules_url: &str) -> Response {
    Reply::Metadata(to_json(&json!({ "modules.v1": modules_url }))).into_response()
}

/// Keeps `error` for the end of the run, and returns the response for it.
fn fail(state: &SourceState<'_>, error: Diagnostic) -> RequestError {
    state.errors.borrow_mut().push(error);
    RequestError::not_found()
}

async fn get_module(
    state: &SourceState<'_>,
    route: &UnqualifiedRoute,
    urls: &Urls<'_>,
    request: &Parts,
) -> Result<Reply, RequestError> {
    let on_registry = |tool: Tool| match route.on_host(tool.default_host()) {
        Some(Route::Module(addr, route)) => Ok((addr, route)),
        _ => Err(RequestError::not_found()),
    };

    // The request does not name its registry, but the tool of its unit has locked the source.
    let default_tool = state.server.context.tool;
    let (any_addr, _) = on_registry(default_tool)?;
    let tool = state.search_units(|units| units.tool_of(Some(&any_addr))).unwrap_or(default_tool);

    let (addr, route) = on_registry(tool)?;
    let (counterpart, _) = on_registry(tool.other())?;
    let module = RequestedModule { state, addr, counterpart, tool };

    match route {
        ModuleRoute::Versions => module.versions().await,
        ModuleRoute::Location(normalized) => {
            // A registry may know the version only as the unit spells it.
            let spelled = request.uri.path().rsplit('/').nth(1).and_then(|text| text.parse().ok());
            module.location(&spelled.unwrap_or(normalized), urls).await
        }
        ModuleRoute::Release(_) | ModuleRoute::Package(_) => Err(RequestError::not_found()),
    }
}

/// Answers the gate; `None` if the question is not understood.
pub(super) async fn route(
    state: &SourceState<'_>,
    name: &str,
    version: &str,
) -> Option<SourceRoute> {
    let tool = state.server.context.tool;
    let addr = ModuleAddr::parse(name, tool).ok()?;
    let counterpart = ModuleAddr::parse(name, tool.other()).ok()?;

    let module = RequestedModule { state, addr, counterpart, tool };
    Some(match module.fetch(&version.parse().ok()?).await {
        Ok(_) => SourceRoute::Mirror,
        Err(miss) => state.route_without_mirror(miss.map_or(Refusal::NotAsked, Refusal::Missing)),
    })
}

/// A module that Terragrunt asks for.
struct RequestedModule<'m, 's> {
    state: &'m SourceState<'s>,
    /// Its address in the registry of `tool`.
    addr: ModuleAddr,
    /// Its address in the other tool's registry.
    counterpart: ModuleAddr,
    tool: Tool,
}

impl RequestedModule<'_, '_> {
    async fn versions(&self) -> Result<Reply, RequestError> {
        let list = async |downloads: &MirrorDownloads, addr: &ModuleAddr| {
            downloads.modules().versions(addr).await
        };
        let listed = self.ask_mirror(None, list).await;
        let miss = listed.as_ref().err().cloned().flatten();
        let mut versions = listed.unwrap_or_default();

        // The origin is asked only if the mirror has no version for one of the units.
        let wanted =
            self.state.search_units(|units| units.constraints_of(&self.addr)).unwrap_or_default();
        let has_all =
            wanted.iter().all(|own| versions.iter().any(|(version, _)| own.allows(version)));
        if versions.is_empty() || !has_all {
            let of_origin = async { self.origin()?.available_versions(&self.addr).await };
            match of_origin.await {
                Ok(available) => {
                    let mut added = available.versions.clone();
                    added.retain(|version| versions.iter().all(|(listed, _)| listed != version));
                    versions.extend(added.into_iter().map(|version| (version, None)));
                }
                Err(error) if versions.is_empty() => {
                    return Err(fail(self.state, miss.unwrap_or(error)));
                }
                Err(_) => {}
            }
        }

        let versions = versions.iter().filter(|(_, denial)| denial.is_none());
        let versions = versions.map(|(version, _)| json!({ "version": version.to_string() }));
        let document = json!({ "modules": [{ "versions": versions.collect::<Vec<_>>() }] });
        Ok(Reply::List(to_json(&document)))
    }

    async fn location(
        &self,
        version: &ModuleVersion,
        urls: &Urls<'_>,
    ) -> Result<Reply, RequestError> {
        let of_origin = async {
            Ok(match &*self.origin()?.location(&self.addr, version, self.tool).await? {
                ModuleLocation::Source(source) => source.module.to_string(),
                ModuleLocation::Direct(archive) => archive.url.to_string(),
            })
        };

        let (location, outcome) = match self.fetch(version).await {
            Ok((addr, subdir)) => {
                let version = version.normalized();
                let signature = signature(self.state, &addr, &version);
                let archive = module_archive(&CatalogId::Module(addr), &version);
                let url = urls.module(&archive, (!subdir.is_root()).then(|| subdir.as_str()));
                (format!("{url}?{signature}"), DownloadOutcome::FromMirror)
            }
            // The mirror's error says how to add the module.
            Err(miss) => {
                let location =
                    of_origin.await.map_err(|error| fail(self.state, miss.unwrap_or(error)))?;
                (location, DownloadOutcome::FromOrigin)
            }
        };

        self.state.server.served.log().add(&module_name(&self.addr), outcome);
        Ok(Reply::ModuleLocation(location))
    }

    /// Gets the package from the mirror, since a failure after its location would be too late. Returns its
    /// address there, and the module's directory.
    async fn fetch(
        &self,
        version: &ModuleVersion,
    ) -> Result<(ModuleAddr, PackageSubdir), Option<Diagnostic>> {
        let fetch = async |downloads: &MirrorDownloads, addr: &ModuleAddr| {
            let (_, subdir) = downloads.modules().locate(addr, version).await?;
            let key = signature(self.state, addr, &version.normalized());
            if !self.state.archives.borrow().contains_key(&key) {
                let copy = downloads.archive(addr, version).await?;
                self.state.archives.borrow_mut().entry(key).or_insert(copy);
            }
            Ok((addr.clone(), subdir))
        };
        self.ask_mirror(Some(version), fetch).await
    }

    /// Asks under both addresses. Fails without a reason if the mirror is not asked.
    async fn ask_mirror<T>(
        &self,
        version: Option<&ModuleVersion>,
        read: impl AsyncFn(&MirrorDownloads, &ModuleAddr) -> Result<T, Diagnostic>,
    ) -> Result<T, Option<Diagnostic>> {
        let mut miss = None;
        for addr in [&self.addr, &self.counterpart] {
            let module = RegistryModule { addr: addr.clone(), subdir: String::new() };
            let source = ModuleSource::Registry(module);
            let read = async |downloads: &MirrorDownloads| read(downloads, addr).await;
            match self.state.supply(&source, version, CatalogSource::Registry(addr), read).await {
                Ok(found) => return Ok(found),
                Err(Refusal::Denied(error)) => return Err(Some(error)),
                Err(Refusal::NotAsked) => break,
                Err(Refusal::Missing(error)) => {
                    if miss.get_or_insert(error).kind() != ErrorKind::NotFound {
                        break;
                    }
                }
            }
        }
        Err(miss)
    }

    fn origin(&self) -> Result<&ModuleRegistryClient, Diagnostic> {
        let connect = || self.state.server.context.clients(FetchRules::FROM_ORIGIN);
        let clients = self.state.origins.get_or_init(connect).as_ref().map_err(Clone::clone)?;
        Ok(clients.modules.registry.as_ref().ok_or(ModuleDownloadError::Offline)?)
    }
}

/// The query of a package's URL. Terragrunt prints that URL in errors, so it must not have the token.
fn signature(state: &SourceState<'_>, addr: &ModuleAddr, version: &ModuleVersion) -> String {
    let key = hmac::Key::new(hmac::HMAC_SHA256, state.server.served.token.as_bytes());
    let tag = hmac::sign(&key, format!("{addr}@{version}").as_bytes());
    format!("signature={}", URL_SAFE_NO_PAD.encode(tag))
}
