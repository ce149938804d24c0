//! The `source` of a unit. Unlike in a module call, a path needs no leading `./`, and registry
//! modules are written as `tfr://` URLs.

use std::fmt;
use std::path::{Path, PathBuf};

use provender_settings::Environment;
use provender_settings::environment::TG_TF_DEFAULT_REGISTRY_HOST;
use url::Url;

use provender_foundation::address::{
    Getter, ModuleSource, ModuleSourceError, RemoteModule, Tool, join_subdir, query_pairs,
    split_query, split_subdir,
};
use provender_foundation::fs::{ReadRoot, normalize_path};
use provender_foundation::secret::{redact_url, register_address};

use crate::eval::EvalError;
use crate::terragrunt::environment::UnitEnvironment;
use crate::terragrunt::scope::UnitContext;
use crate::unresolved_part::UnsupportedSyntax;

/// The variables that send the requests of Amazon's library to another server.
const S3_ENDPOINT_VARIABLES: [&str; 2] = ["AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"];

/// The module that Terragrunt copies a unit's files into. `Display` prints it without secrets.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum UnitSource {
    /// The unit has only its own files.
    None,
    Local {
        /// The absolute path of the directory that is copied: the part before `//`.
        package: PathBuf,
        /// The module's directory below `package`, or empty.
        subdir: String,
    },
    /// A remote source, or a registry module with its version constraint, if any. A git repository
    /// on this machine has an absolute `file://` URL.
    Package {
        source: ModuleSource,
        version: Option<String>,
        /// Whether the source is a git repository whose path differs between checkouts: the unit's
        /// own, or one that is named relative to it.
        is_checkout_relative: bool,
    },
    /// The source cannot be computed.
    Unknown,
}

impl UnitSource {
    pub(super) fn parse(
        text: &str,
        context: &UnitContext<'_>,
        tool: Tool,
    ) -> Result<Self, EvalError> {
        if text.is_empty() {
            return Ok(Self::None);
        }

        register_address(text);
        let split = split_subdir(&with_subdir_before_query(text));
        // `///dir` and `//.` are common ways to silence a warning of Terragrunt.
        let subdir = split.subdir.trim_start_matches('/');
        let subdir = if subdir == "." { "" } else { subdir };

        let source = match split.package.strip_prefix("tfr://") {
            _ if subdir.split('/').next() == Some("..") => None,
            Some(address) => {
                let address = with_registry_host(address, context, tool)?;
                Self::parse_registry(&address, subdir, tool)
            }
            None => Self::parse_other(&split.package, subdir, context, tool),
        };

        // Generated units may name a source in Terragrunt's own store. Terragrunt downloads the
        // source itself, and has all the getters of OpenTofu, whichever tool it runs.
        if let Some(Self::Package { source: ModuleSource::Remote(module), .. }) = &source
            && let Some(cause) = UnsupportedSyntax::from_source(module, Tool::Tofu)
        {
            return Err(EvalError::Invalid(cause.to_string()));
        }

        source.ok_or_else(|| EvalError::InvalidSource(redact_url(text).to_string()))
    }

    /// Parses `HOST/NAMESPACE/NAME/SYSTEM[?version=VERSION]`. The version must be exact.
    fn parse_registry(address: &str, subdir: &str, tool: Tool) -> Option<Self> {
        let (address, query) = split_query(address);
        let version = query_pairs(query)?.into_iter().find(|(key, _)| key == "version");
        let version = version.map(|(_, version)| version);
        if let Some(version) = &version {
            semver::Version::parse(version.trim_start_matches('v')).ok()?;
        }

        let (host, path) = address.split_once('/')?;
        let address = join_subdir(&format!("{host}/{}", path.trim_end_matches('/')), subdir);
        let source = ModuleSource::parse_versioned(&address, tool).ok()?;
        Some(Self::Package { source, version, is_checkout_relative: false })
    }

    /// Parses a source that is not a `tfr://` URL. A path is relative to the unit, even if an
    /// included file names it.
    fn parse_other(
        package: &str,
        subdir: &str,
        context: &UnitContext<'_>,
        tool: Tool,
    ) -> Option<Self> {
        let package = &*expand_hosted(package);
        let remote = |package: &str| RemoteModule::parse(&join_subdir(package, subdir), tool);
        let from_remote = |mut module: RemoteModule| {
            module.keeps_short_form = package.trim_start_matches("git::").starts_with("git@");

            // Only a path that is the same in every checkout can be locked. That excludes a
            // relative path, one that climbs with `..`, and one in the unit's own repository.
            let is_checkout_relative = local_path(&module).is_some_and(|path| {
                let (written, _) = split_query(package.trim_start_matches("git::"));
                let is_absolute =
                    written.starts_with("file://") || Path::new(written).is_absolute();
                !is_absolute || written.contains("/..") || context.repository.resolve(&path).is_ok()
            });
            Self::Package {
                source: ModuleSource::Remote(module),
                version: None,
                is_checkout_relative,
            }
        };

        let git_path = package.strip_prefix("git::");
        let (path, query) = split_query(git_path.unwrap_or(package));
        let path = match remote(package) {
            _ if Path::new(path).is_absolute() => PathBuf::from(path),
            Ok(module) if module.getter() == Getter::File => local_path(&module)?,
            // A relative path without `./` is no source for the tools, but it is for Terragrunt
            // (facts/modules 1.1).
            Err(ModuleSourceError::Unrecognised(_)) if is_relative_path(path) => {
                context.unit_dir.join(path)
            }
            module => return module.ok().map(from_remote),
        };

        let package = normalize_path(&path);
        if git_path.is_none() {
            return Some(Self::Local { package, subdir: subdir.to_owned() });
        }

        // With `git::`, the path names a repository to clone, not a directory to copy. The query is
        // kept, because it has the `ref`.
        let mut url = Url::from_file_path(package).ok()?;
        url.set_query(Some(query).filter(|query| !query.is_empty()));
        remote(&format!("git::{url}")).ok().map(from_remote)
    }

    /// Whether the source is a directory in `repository`, or one of the repository's commits.
    pub(crate) fn is_in(&self, repository: &ReadRoot) -> bool {
        let resolve = |dir: PathBuf| repository.resolve(&dir).ok();

        match self {
            Self::None => true,
            Self::Local { .. } => {
                self.local_dir().and_then(resolve).is_some_and(|dir| !repository.is_denied(&dir))
            }
            Self::Package { source: ModuleSource::Remote(module), .. } => {
                local_path(module).and_then(resolve).is_some_and(|dir| dir == repository.dir())
            }
            Self::Package { .. } | Self::Unknown => false,
        }
    }

    /// The module's directory on this machine. For a git repository, that is in its working tree.
    pub(crate) fn local_dir(&self) -> Option<PathBuf> {
        let (package, subdir) = match self {
            Self::Local { package, subdir } => (package.clone(), subdir.as_str()),
            Self::Package { source: ModuleSource::Remote(module), .. } => {
                (local_path(module)?, module.subdir())
            }
            Self::None | Self::Package { .. } | Self::Unknown => return None,
        };
        Some(normalize_path(&package.join(subdir)))
    }
}

/// The address of a bucket at Amazon or Google, if Terragrunt downloads `module` from there although
/// its URL has another host.
pub fn public_bucket_address(module: &RemoteModule, environment: &Environment) -> Option<String> {
    let url = Url::parse(module.url()).ok()?;
    let (getter, domain, host) = if module.getter() == Getter::Gcs {
        ("gcs", ".googleapis.com", "www.googleapis.com")
    } else if module.getter() == Getter::S3 {
        // Only a key in the URL makes Terragrunt take its host for the endpoint.
        let has_key = url.query_pairs().any(|(name, _)| name == "aws_access_key_id");
        if has_key || environment.first_non_empty(&S3_ENDPOINT_VARIABLES).is_some() {
            return None;
        }
        ("s3", ".amazonaws.com", "s3.amazonaws.com")
    } else {
        return None;
    };

    let is_public = url.host_str()?.trim_end_matches(".cn").ends_with(domain);
    (!is_public).then(|| format!("{getter}::https://{host}{}", url.path()))
}

/// Adds the default host to the `address` of a `tfr:///` source.
fn with_registry_host(
    address: &str,
    context: &UnitContext<'_>,
    tool: Tool,
) -> Result<String, EvalError> {
    if !address.starts_with('/') {
        return Ok(address.to_owned());
    }

    let UnitEnvironment { registry_host, mirror_host, .. } = context.environment;
    let host = match registry_host.as_deref() {
        Some(host) if host.contains('.') => host,
        // No module has an address on such a host, so a mirror there only routes the download.
        Some(host) if mirror_host.is_none() => {
            let host = host.escape_debug();
            let message = format!(
                "`{TG_TF_DEFAULT_REGISTRY_HOST}` is `{host}`, but the name of a registry needs a dot"
            );
            return Err(EvalError::Invalid(message));
        }
        Some(_) | None => tool.default_host(),
    };
    Ok(format!("{host}{address}"))
}

/// Rewrites `github.com/OWNER/NAME?ref=TAG//DIR`. Terragrunt splits the short forms of GitHub and
/// GitLab at each slash, even in the query.
pub(super) fn with_subdir_before_query(text: &str) -> String {
    let (path, query) = split_query(text);
    let bare = path.strip_prefix("https://").unwrap_or(path);
    let is_short =
        matches!(bare.split('/').collect::<Vec<_>>()[..], ["github.com" | "gitlab.com", _, _]);

    match query.split_once("//") {
        Some((query, subdir)) if is_short => format!("{path}//{subdir}?{query}"),
        Some(_) | None => text.to_owned(),
    }
}

/// Rewrites a source on GitHub, Bitbucket or GitLab to a form that the tools read as git. Unlike
/// them, Terragrunt knows the GitLab shorthand, and clones a plain URL on these hosts.
fn expand_hosted(package: &str) -> String {
    let bare = ["https://", "http://"].iter().find_map(|scheme| package.strip_prefix(scheme));
    let bare = bare.unwrap_or(package);
    let (path, query) = split_query(bare);

    match path.split('/').collect::<Vec<_>>()[..] {
        ["github.com", _, _, ..] | ["bitbucket.org", _, _] => bare.to_owned(),
        ["gitlab.com", _, _] => {
            let separator = if query.is_empty() { "" } else { "?" };
            format!("git::https://{}.git{separator}{query}", path.trim_end_matches(".git"))
        }
        _ => package.to_owned(),
    }
}

/// Whether `text` has no colon before its first slash, like a relative path in RFC 3986, 4.2.
/// Any other text is a malformed URL. As a path, it would be printed with its password (promise 5).
fn is_relative_path(text: &str) -> bool {
    let first_segment = text.split('/').next().unwrap_or_default();
    !first_segment.contains(':')
}

/// The path in a `file://` URL.
fn local_path(module: &RemoteModule) -> Option<PathBuf> {
    Url::parse(module.url()).ok().filter(|url| url.scheme() == "file")?.to_file_path().ok()
}

impl fmt::Display for UnitSource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::None => f.write_str("none"),
            Self::Local { package, subdir } => {
                f.write_str(&join_subdir(&package.to_string_lossy(), subdir))
            }
            Self::Package { source, version: None, .. } => write!(f, "{}", source.redacted()),
            Self::Package { source, version: Some(version), .. } => write!(f, "{source} {version}"),
            Self::Unknown => f.write_str("unknown"),
        }
    }
}
