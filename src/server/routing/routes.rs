//! [`Route`]: every request that the server understands. No other code reads the path of a request.
//!
//! Packages have the same paths as in a directory mirror. But a route holds only parsed addresses
//! and versions, so a request cannot name a stored file (promise 9).

use axum::http::{Method, StatusCode, Uri};

use provender_foundation::address::{Hostname, ModuleAddr, PackageId, Platform, ProviderAddr};
use provender_foundation::hash::Sha256Digest;
use provender_foundation::version::{ModuleVersion, Version};
use provender_mirror::backend::{PULL_PATH, PullTarget};
use provender_mirror::layout::{ChecksumsPart, MODULE_ARCHIVE, parse_checksums_name};
use provender_mirror::publish::ReleaseId;
use provender_mirror::publish::wire::{HOST_PARAMETER, UPLOAD_SEGMENT};
use provender_mirror::{CatalogId, MirrorPath};

use crate::error::RequestError;
use crate::routing::request::{decode_path, form_field};
use crate::settings::{BaseUrl, CLI_CONFIG_PATH, GIT_CONFIG_PATH};

/// The placeholder for `HOST` in the paths that the server's own discovery document returns. No
/// real host has this name.
pub(crate) const DEFAULT_HOST: &str = "_default";
/// The query parameter for [`ChecksumsRoute::platform`].
pub(crate) const PLATFORM_PARAMETER: &str = "platform";
/// The query parameter for [`ChecksumsRoute::digest`].
pub(crate) const DIGEST_PARAMETER: &str = "digest";
/// The query parameter for the number of packages on a page of a listing.
pub(crate) const LIMIT_PARAMETER: &str = "limit";
/// The query parameter for the start of a page of a listing.
pub(crate) const OFFSET_PARAMETER: &str = "offset";

/// A parsed request. A URL without a route may still be the original URL of a module archive.
///
/// The pipeline parses each request with [`Self::parse`]. Both the access check and the choice of
/// handler use that one value, so they cannot interpret a path differently.
pub(crate) enum Route {
    Health,
    Readiness,
    Metrics,
    CliConfig,
    GitConfig,
    Page(PageRoute),
    SignIn(SignInRoute),
    /// `[HOST/].well-known/terraform.json`: the services of this server, or of one registry in it.
    Discovery(Option<Hostname>),
    /// `HOST/NAMESPACE/TYPE/…`
    Provider(ProviderAddr, ProviderRoute),
    /// `modules/HOST/NAMESPACE/NAME/SYSTEM/…`
    Module(ModuleAddr, ModuleRoute),
    /// A provider or module whose `HOST` is [`DEFAULT_HOST`].
    Unqualified(UnqualifiedRoute),
    /// `[modules/]HOST/[NAMESPACE]`
    Listing(ListingRoute),
    /// `git/HOST/PATH/…`, with `HOST/PATH` as the client has spelled it.
    Git(String, GitRoute),
    /// `…/catalog.json`: a catalog, which only `provender` clients read.
    Catalog(CatalogId),
    /// `git/DIGEST/FILE` or `archives/DIGEST/FILE`: a bundle or an archive.
    SourceFile(CatalogId, MirrorPath),
    /// `pull?QUERY`: a `provender` client asks the server to add a package from its upstream.
    Pull(PullTarget),
    /// `…/VERSION/upload?host=HOST` below a provider or module, for `provender publish`.
    Upload(ReleaseId),
}

/// The provider registry protocol and the network mirror protocol.
pub(crate) enum ProviderRoute {
    List(ProviderList),
    /// `VERSION`: the release date of a version.
    Release(Version),
    /// `VERSION.json` of a network mirror.
    Archives(Version),
    /// `VERSION/download/OS/ARCH` of a registry.
    Metadata(PackageId),
    /// `terraform-provider-TYPE_VERSION[_OS_ARCH]_SHA256SUMS[.sig]`
    Checksums(ChecksumsRoute),
    /// `[VERSION/]terraform-provider-TYPE_VERSION_OS_ARCH.zip`
    Package(PackageId),
}

/// The formats of a provider's version list.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum ProviderList {
    /// The `versions` document of the registry protocol.
    Registry,
    /// The `index.json` document of the network mirror protocol.
    NetworkMirror,
}

/// A request for SHA256SUMS or its signature.
pub(crate) struct ChecksumsRoute {
    pub(crate) version: Version,
    pub(crate) part: ChecksumsPart,
    /// The platform whose upstream SHA256SUMS is requested, since platforms can have different
    /// documents. `None` for the stored document.
    pub(crate) platform: Option<Platform>,
    /// The digest of the SHA256SUMS and signature that match the signing key from the client's
    /// earlier response.
    pub(crate) digest: Option<Sha256Digest>,
}

/// The module registry protocol. Versions have their normal form.
pub(crate) enum ModuleRoute {
    /// `versions`: the list of the module's versions.
    Versions,
    /// `VERSION`: the release date of a version.
    Release(ModuleVersion),
    /// `VERSION/download`: the location of a version's package.
    Location(ModuleVersion),
    /// `VERSION/module.zip`: the package itself.
    Package(ModuleVersion),
}

/// Git's smart HTTP protocol, for fetching only (`gitprotocol-http(5)`).
#[derive(Debug, Clone, Copy)]
pub(crate) enum GitRoute {
    /// `GET info/refs?service=git-upload-pack`
    Refs,
    /// `POST git-upload-pack`
    UploadPack,
}

/// The pages: `/`, and everything below `/-/`. No hostname is `-`, so no package path collides.
pub(crate) enum PageRoute {
    Home,
    Setup,
    Style,
    Script,
    Icon,
    /// A `GET` for the URL to which a form signs in or out. That URL stays in the address bar, so a
    /// browser may open it again.
    FormAction,
    /// The page of one package; `None` if the path is not the name of a catalog.
    Package(Option<CatalogId>),
}

/// The steps of a login, below `/-/login/`.
#[derive(Debug, Clone, Copy)]
pub(crate) enum SignInRoute {
    /// Starts the login of a command-line tool.
    Authorize,
    /// Starts the login of a browser.
    Start,
    /// Receives the redirect from the issuer.
    Callback,
    /// Exchanges a tool's authorization code for a token.
    Token,
    /// Signs a browser in with a token of the token file.
    Session,
    /// Signs a browser out.
    End,
}

/// A request of a registry protocol that does not say which registry it means.
pub(crate) struct UnqualifiedRoute {
    pub(crate) service: Service,
    pub(crate) namespace: String,
    /// The path below the namespace.
    rest: String,
}

/// A request for the names of a registry's providers or modules.
pub(crate) struct ListingRoute {
    pub(crate) service: Service,
    /// The registry to list; `None` for [`DEFAULT_HOST`], which means this server itself.
    pub(crate) host: Option<Hostname>,
    /// The namespace to list, in lower case; `None` for the whole registry.
    pub(crate) namespace: Option<String>,
}

/// The services that discovery offers.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Service {
    Providers,
    Modules,
}

impl Route {
    /// Parses a request whose path has no prefix.
    ///
    /// Fails with 404 if the path is unknown, with 400 or 414 if it is invalid, and with 403 or 405
    /// if the request would write.
    pub(crate) fn parse(method: &Method, uri: &Uri) -> Result<Self, RequestError> {
        let query = uri.query().unwrap_or_default();

        // The names of repositories may have characters that other paths must not have.
        if let Some(path) = uri.path().strip_prefix("/git/")
            && (method == Method::POST || path.ends_with("/info/refs"))
        {
            let (address, route) = GitRoute::parse(method, path, query)?;
            return Ok(Self::Git(address.to_owned(), route));
        }
        if let Some(route) = SignInRoute::parse(method, uri.path()) {
            return Ok(Self::SignIn(route));
        }
        if (method == Method::GET || method == Method::PUT)
            && let Some(release) = parse_upload(uri.path(), query)
        {
            return Ok(Self::Upload(release));
        }

        if method != Method::GET && method != Method::HEAD {
            let reason = "this mirror is read-only";
            return Err(RequestError::new(StatusCode::METHOD_NOT_ALLOWED, reason));
        }
        if uri.path() == "/" {
            return Ok(Self::Page(PageRoute::Home));
        }

        match decode_path(uri.path())?.as_str() {
            "healthz" => Ok(Self::Health),
            "readyz" => Ok(Self::Readiness),
            "metrics" => Ok(Self::Metrics),
            CLI_CONFIG_PATH => Ok(Self::CliConfig),
            GIT_CONFIG_PATH => Ok(Self::GitConfig),
            PULL_PATH => PullTarget::from_query(query)
                .map(Self::Pull)
                .ok_or_else(|| RequestError::bad_request("the query is invalid")),
            path => match ListingRoute::parse(path, uri) {
                Some(route) => Ok(Self::Listing(route)),
                None => Self::from_path(path, query).ok_or_else(RequestError::not_found),
            },
        }
    }

    fn from_path(path: &str, query: &str) -> Option<Self> {
        let segments: Vec<&str> = path.split('/').collect();

        Some(match segments.as_slice() {
            ["-", rest @ ..] => Self::Page(PageRoute::parse(rest)),

            [".well-known", "terraform.json"] => Self::Discovery(None),
            [host, ".well-known", "terraform.json"] => Self::Discovery(Some(parse_host(host)?)),
            [DEFAULT_HOST, namespace, rest @ ..] => {
                Self::Unqualified(UnqualifiedRoute::new(Service::Providers, namespace, rest))
            }
            ["modules", DEFAULT_HOST, namespace, rest @ ..] => {
                Self::Unqualified(UnqualifiedRoute::new(Service::Modules, namespace, rest))
            }

            // `git`, `archives` and `modules` are also valid hosts of providers.
            [kind @ ("git" | "archives"), digest, rest @ ..]
                if digest.parse::<Sha256Digest>().is_ok() =>
            {
                Self::in_catalog(&[kind, digest], rest, query)?
            }
            ["modules", host, namespace, name, system, rest @ ..] if host.contains('.') => {
                Self::in_catalog(&["modules", host, namespace, name, system], rest, query)?
            }
            [host, namespace, ty, rest @ ..] if host.is_ascii() => {
                Self::in_catalog(&["providers", host, namespace, ty], rest, query)?
            }
            // Provider packages are below the Unicode form of a host.
            [host, namespace, ty, rest @ ..] => {
                let host = parse_host(host)?;
                Self::in_catalog(&["providers", host.for_comparison(), namespace, ty], rest, query)?
            }
            _ => return None,
        })
    }

    /// The route for the path `rest` in the directory of a catalog.
    fn in_catalog(catalog: &[&str], rest: &[&str], query: &str) -> Option<Self> {
        let name = catalog.join("/");
        if rest == ["catalog.json"] {
            let is_rules = name == CatalogId::RULES.to_string();
            let id = if is_rules { CatalogId::RULES } else { name.parse().ok()? };
            return Some(Self::Catalog(id));
        }

        let id: CatalogId = name.parse().ok()?;

        Some(match id {
            CatalogId::Provider(addr) => {
                let route = ProviderRoute::parse(&addr, rest, query)?;
                Self::Provider(addr, route)
            }
            CatalogId::Module(addr) => Self::Module(addr, ModuleRoute::parse(rest)?),
            CatalogId::Repository(_) | CatalogId::Archive(_) => {
                let path = MirrorPath::new(&format!("{id}/{}", rest.join("/")))?;
                Self::SourceFile(id, path)
            }
        })
    }

    /// Whether the route needs no token. A 401 from discovery would end `terraform login`.
    pub(crate) fn is_public(&self) -> bool {
        matches!(self, Self::Health | Self::Readiness | Self::Discovery(_) | Self::SignIn(_))
            || matches!(self, Self::Page(PageRoute::Style | PageRoute::Script | PageRoute::Icon))
    }

    /// Whether a session cookie grants access to the route: a page, or a file that pages link to.
    pub(crate) fn is_for_browsers(&self) -> bool {
        matches!(self, Self::Page(_) | Self::CliConfig)
    }

    /// The registry of a provider, a module or a listing; `None` for all other routes.
    pub(crate) fn registry_host(&self) -> Option<&Hostname> {
        if let Self::Provider(addr, _) = self {
            return Some(addr.hostname());
        }
        if let Self::Module(addr, _) = self {
            return Some(addr.hostname());
        }
        if let Self::Listing(route) = self {
            return route.host.as_ref();
        }

        None
    }
}

impl ProviderRoute {
    fn parse(addr: &ProviderAddr, segments: &[&str], query: &str) -> Option<Self> {
        match segments {
            ["versions"] => Some(Self::List(ProviderList::Registry)),
            ["index.json"] => Some(Self::List(ProviderList::NetworkMirror)),
            [version, "download", os, arch] => {
                package_id(addr, version, os, arch).map(Self::Metadata)
            }
            [name] => match name.strip_suffix(".json") {
                Some(version) => version.parse().ok().map(Self::Archives),
                None => Self::from_file_name(addr, name, query)
                    .or_else(|| name.parse().ok().map(Self::Release)),
            },
            [version, name] if name.split('_').nth(1) == Some(*version) => {
                Self::from_file_name(addr, name, query)
            }
            _ => None,
        }
    }

    fn from_file_name(addr: &ProviderAddr, name: &str, query: &str) -> Option<Self> {
        if let Some((version, platform, part)) = parse_checksums_name(addr, name) {
            let parameter = |name: &str| form_field(query.as_bytes(), name);
            let platform = platform.or_else(|| parameter(PLATFORM_PARAMETER)?.parse().ok());
            let digest = parameter(DIGEST_PARAMETER).and_then(|value| value.parse().ok());
            return Some(Self::Checksums(ChecksumsRoute { version, part, platform, digest }));
        }

        let name = name.strip_prefix("terraform-provider-")?.strip_prefix(addr.ty())?;
        let (version, rest) = name.strip_prefix('_')?.split_once('_')?;
        let (os, arch) = rest.strip_suffix(".zip")?.split_once('_')?;
        package_id(addr, version, os, arch).map(Self::Package)
    }
}

impl ChecksumsRoute {
    /// The package whose checksums are requested, if the URL names a platform.
    pub(crate) fn package(&self, addr: &ProviderAddr) -> Option<PackageId> {
        let platform = self.platform.clone()?;
        Some(PackageId { addr: addr.clone(), version: self.version.clone(), platform })
    }
}

impl ModuleRoute {
    fn parse(segments: &[&str]) -> Option<Self> {
        let normalize = |text: &str| Some(text.parse::<ModuleVersion>().ok()?.normalized());

        match segments {
            ["versions"] => Some(Self::Versions),
            [version] => normalize(version).map(Self::Release),
            [version, "download"] => normalize(version).map(Self::Location),
            [version, MODULE_ARCHIVE] => normalize(version).map(Self::Package),
            _ => None,
        }
    }
}

impl GitRoute {
    /// Splits the `path` below `/git/` into the repository's address and the route.
    pub(crate) fn parse<'p>(
        method: &Method,
        path: &'p str,
        query: &str,
    ) -> Result<(&'p str, Self), RequestError> {
        if let Some(address) = path.strip_suffix("/info/refs")
            && (method == Method::GET || method == Method::HEAD)
            && query == "service=git-upload-pack"
        {
            return Ok((address, Self::Refs));
        }
        if let Some(address) = path.strip_suffix("/git-upload-pack") {
            return Ok((address, Self::UploadPack));
        }

        let reason = "this mirror allows only fetching, by the smart protocol";
        Err(RequestError::new(StatusCode::FORBIDDEN, reason))
    }
}

impl PageRoute {
    fn parse(segments: &[&str]) -> Self {
        match segments {
            ["setup"] => Self::Setup,
            ["style.css"] => Self::Style,
            ["copy.js"] => Self::Script,
            ["icon.svg"] => Self::Icon,
            ["login", "session" | "end"] => Self::FormAction,
            catalog => Self::Package(catalog.join("/").parse().ok()),
        }
    }
}

impl SignInRoute {
    fn parse(method: &Method, path: &str) -> Option<Self> {
        let name = path.strip_prefix("/-/login/")?;
        let routes: &[Self] = match *method {
            Method::GET => &[Self::Authorize, Self::Start, Self::Callback],
            Method::POST => &[Self::Token, Self::Session, Self::End],
            _ => &[],
        };

        routes.iter().copied().find(|route| route.name() == name)
    }

    pub(crate) fn url(self, base: &BaseUrl) -> String {
        format!("{base}{}", self.path())
    }

    /// The path below the server's home page.
    pub(crate) fn path(self) -> String {
        format!("-/login/{}", self.name())
    }

    fn name(self) -> &'static str {
        match self {
            Self::Authorize => "authorize",
            Self::Start => "start",
            Self::Callback => "callback",
            Self::Token => "token",
            Self::Session => "session",
            Self::End => "end",
        }
    }
}

impl UnqualifiedRoute {
    fn new(service: Service, namespace: &str, rest: &[&str]) -> Self {
        Self { service, namespace: namespace.to_owned(), rest: rest.join("/") }
    }

    /// The same request for the registry `host`, which is in its comparison form.
    pub(crate) fn on_host(&self, host: &str) -> Option<Route> {
        let path = format!("{}{}/{}", self.service.path(host), self.namespace, self.rest);
        Route::from_path(&path, "")
    }
}

impl ListingRoute {
    /// Parses a request for a listing; `None` for other requests. `path` is the decoded path of
    /// `uri`.
    fn parse(path: &str, uri: &Uri) -> Option<Self> {
        let segments: Vec<&str> = path.split('/').collect();
        let (service, host, rest) = match segments.as_slice() {
            ["modules", host, rest @ ..] if *host == DEFAULT_HOST || host.contains('.') => {
                (Service::Modules, *host, rest)
            }
            [host, rest @ ..] => (Service::Providers, *host, rest),
            [] => return None,
        };

        let namespace = match rest {
            [] => None,
            [namespace] if !namespace.contains('.') => Some(namespace.to_lowercase()),
            _ => return None,
        };
        if host == DEFAULT_HOST {
            return Some(Self { service, host: None, namespace });
        }

        // `/vpc.zip` and `/files/vpc?archive=zip` start with valid hosts, but are URLs of archives.
        let is_listing = match uri.query() {
            Some(query) => [LIMIT_PARAMETER, OFFSET_PARAMETER]
                .iter()
                .any(|name| form_field(query.as_bytes(), name).is_some()),
            None => host.contains(['.', ':']) && (namespace.is_some() || uri.path().ends_with('/')),
        };

        is_listing.then_some(Self { service, host: Some(parse_host(host)?), namespace })
    }
}

impl Service {
    /// The directory of the service for `host`, with a final `/`.
    pub(crate) fn path(self, host: &str) -> String {
        match self {
            Self::Providers => format!("{host}/"),
            Self::Modules => format!("modules/{host}/"),
        }
    }
}

/// The release that the URL of an upload names.
fn parse_upload(path: &str, query: &str) -> Option<ReleaseId> {
    let path = decode_path(path.strip_suffix(UPLOAD_SEGMENT)?.strip_suffix('/')?).ok()?;
    let host = parse_host(&form_field(query.as_bytes(), HOST_PARAMETER)?)?;

    let (registry, release) = match path.as_str().split('/').collect::<Vec<_>>()[..] {
        ["modules", registry, namespace, name, system, version] => {
            (registry, format!("{host}/{namespace}/{name}/{system}@{version}"))
        }
        [registry, namespace, ty, version] => {
            (registry, format!("{host}/{namespace}/{ty}@{version}"))
        }
        _ => return None,
    };

    if registry == DEFAULT_HOST || registry == host.for_comparison() {
        release.parse().ok()
    } else {
        None
    }
}

/// Parses a host in its Unicode or its punycode form.
pub(crate) fn parse_host(text: &str) -> Option<Hostname> {
    let (name, port) = text.split_at(text.find(':').unwrap_or(text.len()));
    format!("{}{port}", idna::domain_to_unicode(name).0).parse().ok()
}

fn package_id(addr: &ProviderAddr, version: &str, os: &str, arch: &str) -> Option<PackageId> {
    let version = version.parse().ok()?;
    let platform = format!("{os}_{arch}").parse().ok()?;

    Some(PackageId { addr: addr.clone(), version, platform })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(path: &str) -> Option<Route> {
        Route::parse(&Method::GET, &path.parse().unwrap()).ok()
    }

    #[test]
    fn only_package_routes_belong_to_a_registry() {
        let plain = Some("a.test");
        for (path, expected) in [
            ("/a.test/acme/net/versions", plain),
            ("/a.test/acme/net/1.0.0.json", plain),
            ("/a.test/acme/net/1.0.0", plain),
            ("/modules/a.test/acme/vpc/aws/1.2.0", plain),
            ("/a.test/acme/net/1.0.0-RC1/download/linux/arm", plain),
            ("/a.test/acme/net/1.0.0-RC1/terraform-provider-net_1.0.0-RC1_linux_arm.zip", plain),
            ("/a.test/acme/net/terraform-provider-net_1.0.0_SHA256SUMS.sig", plain),
            ("/b%C3%BCcher.test/acme/net/index.json", Some("xn--bcher-kva.test")),
            ("/modules/a.test/acme/vpc/aws/1.2.0/module.zip", plain),
            ("/a.test/my_org/opentofu-net/versions", plain),
            ("/a.test/", plain),
            ("/a.test?limit=1", plain),
            ("/modules/a.test/acme", plain),
            ("/localhost/acme?offset=0", Some("localhost")),
            ("/modules/_default/", None),
            ("/git/acme/net/versions", Some("git")),
            ("/modules/acme/net/1.0.0/download/linux/arm", Some("modules")),
            ("/modules/_default/acme/vpc/aws/versions", None),
            ("/git/a.test/acme/net/info/refs?service=git-upload-pack", None),
            ("/-/providers/a.test/acme/net", None),
        ] {
            let route = parse(path).expect(path);
            assert_eq!(route.registry_host().map(Hostname::for_comparison), expected, "{path}");
        }
    }

    #[test]
    fn urls_of_archives_are_not_listings() {
        for path in [
            "/vpc.zip",
            "/modules/vpc.zip",
            "/v1.0/vpc.zip",
            "/v1.0/vpc?archive=zip",
            "/v1.0/?terraform-get=1",
        ] {
            assert!(parse(path).is_none(), "{path}");
        }
    }

    #[test]
    fn other_files_of_a_mirror_have_no_route() {
        for path in [
            "/a.test/acme/net",
            "/a.test/acme/net/unlisted/terraform-provider-net_1.0.0_linux_arm.zip",
            "/a.test/acme/net/terraform-provider-dns_1.0.0_linux_arm.zip",
            "/modules/a.test/acme/vpc/aws/unlisted/1.2.0/module.zip",
            "/catalogs/providers/a.test/acme/net.json",
        ] {
            assert!(parse(path).is_none(), "{path}");
        }
    }
}
