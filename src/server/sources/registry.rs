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

use provender_exec::{DownloadOutcome, UnitSources};
use provender_foundation::address::{ModuleAddr, Release, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs::DiskError;
use provender_foundation::version::ModuleVersion;
use provender_mirror::layout::module_archive;
use provender_mirror::{CatalogId, MirrorDownloads};
use provender_packages::module::{CatalogSource, ModuleDownloadError};
use provender_protocols::registry::{ModuleLocation, ModuleRegistryClient};

use super::{SourceState, check_secret, warn_unless_missing};
use crate::error::RequestError;
use crate::protocol::reply::{Reply, to_json};
use crate::protocol::urls::Urls;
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
        return send_archive(state, addr, version)
            .await
            .map_err(|error| state.add_miss(error, None));
    }
    state.check_token(request)?;

    let host = state.server.served.registry_host.as_deref().unwrap_or_default();
    let base = format!("https://{host}/").parse().map_err(|_| RequestError::not_found())?;
    let urls = Urls::new(base, None);

    if let Route::Unqualified(route) = &route {
        return Ok(get_module(state, route, &urls, request).await?.into_response());
    }
    if !matches!(route, Route::Discovery(None)) {
        return Err(RequestError::not_found());
    }

    let services = json!({ "modules.v1": urls.service(Service::Modules, DEFAULT_HOST) });
    Ok(Reply::Metadata(to_json(&services)).into_response())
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
    let server = state.server;
    let units = state.units.get_or_init(|| UnitSources::read(&server.context, &server.terragrunt));
    let (any_addr, _) = on_registry(server.context.tool)?;
    let tool = units.tool_of(&any_addr).unwrap_or(server.context.tool);

    let (addr, route) = on_registry(tool)?;
    let (counterpart, _) = on_registry(tool.other())?;
    let module = RequestedModule {
        downloads: state.downloads().map_err(|error| state.add_miss(error, None))?,
        state,
        addr,
        counterpart,
        tool,
    };

    let reply = match route {
        ModuleRoute::Versions => module.versions().await,
        ModuleRoute::Location(normalized) => {
            // A registry may know the version only as the unit spells it.
            let spelled = request.uri.path().rsplit('/').nth(1).and_then(|text| text.parse().ok());
            module.location(&spelled.unwrap_or(normalized), urls).await
        }
        ModuleRoute::Release(_) | ModuleRoute::Package(_) => return Err(RequestError::not_found()),
    };
    reply.map_err(|error| state.add_miss(error, None))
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
    async fn versions(&self) -> Result<Reply, Diagnostic> {
        let from_mirror = async |addr: &ModuleAddr| -> Result<_, Diagnostic> {
            let versions = self.downloads.modules().versions(addr).await?.into_iter();
            let listed = versions.filter(|(_, reason)| reason.is_none());
            Ok(listed.map(|(version, _)| version).collect::<Vec<_>>())
        };
        let from_origin = async |registry: &ModuleRegistryClient| -> Result<_, Diagnostic> {
            Ok(registry.available_versions(&self.addr).await?.versions.clone())
        };
        let (versions, _) = self.find(from_mirror, from_origin).await?;

        let versions = versions.iter().map(|version| json!({ "version": version.to_string() }));
        let document = json!({ "modules": [{ "versions": versions.collect::<Vec<_>>() }] });
        Ok(Reply::List(to_json(&document)))
    }

    async fn location(
        &self,
        version: &ModuleVersion,
        urls: &Urls<'_>,
    ) -> Result<Reply, Diagnostic> {
        let mirror = self.downloads.modules();
        let release = Release::module(&self.addr, version);
        if !self.is_direct()
            && let Ok(Some(denial)) =
                mirror.denial(CatalogSource::Registry(&self.addr), &release).await
        {
            return Err(denial.into());
        }

        let from_mirror = async |addr: &ModuleAddr| -> Result<_, Diagnostic> {
            let (_, subdir) = mirror.locate(addr, version).await?;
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
        let (location, outcome) = self.find(from_mirror, from_origin).await?;

        self.state.server.served.log().add_module(&self.addr, outcome);
        Ok(Reply::ModuleLocation(location))
    }

    /// Asks the mirror under both addresses, and then the registry. If all fail, the error is the
    /// mirror's, which says how to add the module.
    async fn find<T>(
        &self,
        from_mirror: impl AsyncFn(&ModuleAddr) -> Result<T, Diagnostic>,
        from_origin: impl AsyncFn(&ModuleRegistryClient) -> Result<T, Diagnostic>,
    ) -> Result<(T, DownloadOutcome), Diagnostic> {
        let mut miss = None;
        let mirrored = if self.is_direct() { vec![] } else { vec![&self.addr, &self.counterpart] };
        for addr in mirrored {
            match from_mirror(addr).await {
                Ok(found) => return Ok((found, DownloadOutcome::FromMirror)),
                Err(error) => {
                    let is_missing = error.kind() == ErrorKind::NotFound;
                    warn_unless_missing(&error);
                    miss.get_or_insert(error);
                    if !is_missing {
                        break;
                    }
                }
            }
        }

        let found = match &self.downloads.origins.registry {
            Some(registry) => from_origin(registry).await,
            None => Err(ModuleDownloadError::Offline.into()),
        };
        found
            .map(|found| (found, DownloadOutcome::FromOrigin))
            .map_err(|error| miss.unwrap_or(error))
    }

    fn is_direct(&self) -> bool {
        self.downloads.origins.direct.has_module(&self.addr)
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
