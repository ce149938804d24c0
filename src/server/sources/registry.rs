//! The module registry protocol, for Terragrunt's `tfr:///` sources.
//!
//! One variable routes all of these sources. So for a module that the mirror lacks, or that `direct`
//! matches, this registry passes on the response of the public one.

use axum::body::Body;
use axum::http::request::Parts;
use axum::response::{IntoResponse as _, Response};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::BytesMut;
use futures_util::stream::try_unfold;
use ring::hmac;
use serde_json::json;
use tokio::io::AsyncReadExt as _;

use provender_exec::{DownloadOutcome, module_name};
use provender_foundation::address::{ModuleAddr, ModuleSource, RegistryModule, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs::DiskError;
use provender_foundation::version::ModuleVersion;
use provender_mirror::layout::module_archive;
use provender_mirror::{CatalogId, MirrorDownloads};
use provender_packages::module::{CatalogSource, ModuleDownloadError};
use provender_protocols::registry::{ModuleLocation, ModuleRegistryClient};

use super::supply::Refusal;
use super::{SourceState, check_secret};
use crate::error::RequestError;
use crate::protocol::reply::{Reply, Urls, to_json};
use crate::routing::routes::{DEFAULT_HOST, ModuleRoute, Route, Service, UnqualifiedRoute};

const CHUNK_LEN: usize = 64 << 10;

pub(super) async fn respond(
    state: &SourceState<'_>,
    request: &Parts,
) -> Result<Response, RequestError> {
    let route = Route::parse(&request.method, &request.uri)?;

    // Terragrunt sends no token for a package, so its URL is signed.
    if let Route::Module(addr, ModuleRoute::Package(version)) = &route {
        check_secret(request.uri.query().unwrap_or_default(), &signature(state, addr, version))?;
        return send_archive(state, addr, version).await.map_err(|error| fail(state, error));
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
    let module = RequestedModule {
        downloads: state.downloads().map_err(|error| fail(state, error))?,
        state,
        addr,
        counterpart,
        tool,
    };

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

/// A module that Terragrunt asks for.
struct RequestedModule<'m, 's> {
    state: &'m SourceState<'s>,
    downloads: &'m MirrorDownloads,
    /// Its address in the registry of `tool`.
    addr: ModuleAddr,
    /// Its address in the other tool's registry.
    counterpart: ModuleAddr,
    tool: Tool,
}

impl RequestedModule<'_, '_> {
    async fn versions(&self) -> Result<Reply, RequestError> {
        let from_mirror = async |addr: &ModuleAddr| -> Result<_, Diagnostic> {
            let versions = self.downloads.modules().versions(addr).await?.into_iter();
            let listed = versions.filter(|(_, reason)| reason.is_none());
            Ok(listed.map(|(version, _)| version).collect::<Vec<_>>())
        };
        let from_origin = async |registry: &ModuleRegistryClient| -> Result<_, Diagnostic> {
            Ok(registry.available_versions(&self.addr).await?.versions.clone())
        };
        let (versions, _) = self.find(None, from_mirror, from_origin).await?;

        let versions = versions.iter().map(|version| json!({ "version": version.to_string() }));
        let document = json!({ "modules": [{ "versions": versions.collect::<Vec<_>>() }] });
        Ok(Reply::List(to_json(&document)))
    }

    async fn location(
        &self,
        version: &ModuleVersion,
        urls: &Urls<'_>,
    ) -> Result<Reply, RequestError> {
        let from_mirror = async |addr: &ModuleAddr| -> Result<_, Diagnostic> {
            let (_, subdir) = self.downloads.modules().locate(addr, version).await?;
            let subdir = (!subdir.is_root()).then(|| subdir.as_str());

            let version = version.normalized();
            let archive = module_archive(&CatalogId::Module(addr.clone()), &version);
            Ok(format!(
                "{}?{}",
                urls.module(&archive, subdir),
                signature(self.state, addr, &version)
            ))
        };
        let from_origin = async |registry: &ModuleRegistryClient| -> Result<_, Diagnostic> {
            Ok(match &*registry.location(&self.addr, version, self.tool).await? {
                ModuleLocation::Source(source) => source.module.to_string(),
                ModuleLocation::Direct(archive) => archive.url.to_string(),
            })
        };
        let (location, outcome) = self.find(Some(version), from_mirror, from_origin).await?;

        self.state.server.served.log().add(&module_name(&self.addr), outcome);
        Ok(Reply::ModuleLocation(location))
    }

    /// Asks the mirror under both addresses, and then the registry. If all fail, the error is the
    /// mirror's, which says how to add the module.
    async fn find<T>(
        &self,
        version: Option<&ModuleVersion>,
        from_mirror: impl AsyncFn(&ModuleAddr) -> Result<T, Diagnostic>,
        from_origin: impl AsyncFn(&ModuleRegistryClient) -> Result<T, Diagnostic>,
    ) -> Result<(T, DownloadOutcome), RequestError> {
        let mut miss = None;
        for addr in [&self.addr, &self.counterpart] {
            let source = ModuleSource::Registry(RegistryModule {
                addr: addr.clone(),
                subdir: String::new(),
            });
            let read = async |_: &MirrorDownloads| from_mirror(addr).await;
            match self.state.supply(&source, version, CatalogSource::Registry(addr), read).await {
                Ok(found) => return Ok((found, DownloadOutcome::FromMirror)),
                Err(denial @ Refusal::Denied(_)) => return Err(self.state.refuse(denial)),
                Err(Refusal::NotAsked) => break,
                Err(Refusal::Missing(error)) => {
                    if miss.get_or_insert(error).kind() != ErrorKind::NotFound {
                        break;
                    }
                }
            }
        }

        let found = match &self.downloads.resolver.registry {
            Some(registry) => from_origin(registry).await,
            None => Err(ModuleDownloadError::Offline.into()),
        };
        found
            .map(|found| (found, DownloadOutcome::FromOrigin))
            .map_err(|error| fail(self.state, miss.unwrap_or(error)))
    }
}

/// The query of a package's URL. Terragrunt prints that URL in errors, so it must not have the token.
fn signature(state: &SourceState<'_>, addr: &ModuleAddr, version: &ModuleVersion) -> String {
    let key = hmac::Key::new(hmac::HMAC_SHA256, state.server.served.token.as_bytes());
    let tag = hmac::sign(&key, format!("{addr}@{version}").as_bytes());
    format!("signature={}", URL_SAFE_NO_PAD.encode(tag))
}

async fn send_archive(
    state: &SourceState<'_>,
    addr: &ModuleAddr,
    version: &ModuleVersion,
) -> Result<Response, Diagnostic> {
    let copy = state.downloads()?.archive(addr, version).await?;
    let file = tokio::fs::File::open(&*copy).await.map_err(DiskError::wrap("read", &copy))?;

    // The stream keeps `copy`, whose file is deleted with it.
    let chunks = try_unfold((file, copy), |(mut file, copy)| async move {
        let mut chunk = BytesMut::with_capacity(CHUNK_LEN);
        let len = file.read_buf(&mut chunk).await?;
        Ok::<_, std::io::Error>((len > 0).then(|| (chunk.freeze(), (file, copy))))
    });
    Ok(Body::from_stream(chunks).into_response())
}
