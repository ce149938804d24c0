//! Module packages from buckets: an archive, or a directory of objects (facts/modules 4.5).
//!
//! Third-party modules and registries name buckets, too. Threats and mitigations:
//! - *An address that gets this machine's credentials, or a private package with their help*: who
//!   chose the address decides which credentials are used (see [`BucketCredentials`]).
//! - *Credentials in the address, such as the name of a profile*: only count in the user's own
//!   modules.
//! - *Objects with the names of other files*: they are created like the files of archives.

use std::fs::File;

use futures_util::{StreamExt, TryStreamExt, stream};
use url::Url;

use provender_foundation::archive::{
    ModuleArchiveError, ModuleLimits, ModuleWriter, digest_module,
};
use provender_foundation::diagnostic::{Classify, Diagnostic, ErrorKind};
use provender_foundation::fs::{ConfinedPath, DiskError};
use provender_foundation::hash::Sha256Digest;
use provender_foundation::task::run_blocking;
use provender_protocols::bucket::{
    AwsProfile, BucketKind, BucketSettings, InlineCredentials, ListedObject, ObjectAddress,
    ObjectReader, has_aws_credential_variables, has_google_credentials,
};
use provender_protocols::git::source_errors;
use provender_protocols::http::{AccessLevel, Client, SpecifiedBy, host_and_port};
use provender_protocols::registry::SpecifiedModule;
use provender_settings::{Environment, environment};

use crate::module::download::error::ModuleDownloadError;

/// How many objects of a directory are fetched at once.
const MAX_CONCURRENT_DOWNLOADS: usize = 16;

/// Downloads the object or directory that an `s3::` or `gcs::` module source names.
#[derive(Debug)]
pub(super) struct BucketModuleDownloader {
    reader: ObjectReader,
    /// The server, if requests are anonymous because this machine's credentials are not allowed
    /// for that server.
    unauthenticated_server: Option<Url>,
}

/// The credentials for a request.
#[derive(Debug, Clone, PartialEq, Eq)]
enum BucketCredentials {
    /// Everything that `object_store` finds, including credentials from instance metadata servers.
    Any,
    /// The credentials in the environment and in files, for the cloud to which they belong.
    Environment,
    /// The credentials that the module source names.
    Inline(InlineCredentials),
    None,
}

impl BucketModuleDownloader {
    /// Finds the bucket and the credentials for it. Makes no request.
    pub(super) async fn open(
        module: &SpecifiedModule,
        http: &Client,
        environment: &Environment,
    ) -> Result<Self, ModuleDownloadError> {
        let source = &module.module;
        let url = Url::parse(source.url()).map_err(|_| source_errors::bad_url())?;
        let address = ObjectAddress::parse(source, &url)?;

        // All customers' buckets share the hosts of Amazon and Google, so allowing such a host
        // allows no bucket.
        let server = address.allowlist_url();
        let access = server
            .as_ref()
            .map(|server| http.access_rules().access_to_bucket(module.specified_by, server));
        let access = access.unwrap_or(AccessLevel::PublicNetwork);

        let credentials =
            BucketCredentials::select(&address, module.specified_by, access, environment).await?;
        let settings = credentials.settings(address.location.kind, environment).await?;
        let specified_by = match credentials {
            BucketCredentials::Any | BucketCredentials::Inline(_) => SpecifiedBy::User,
            BucketCredentials::Environment | BucketCredentials::None => SpecifiedBy::ThirdParty,
        };

        let mut http = http.with_specified_by(specified_by);
        if credentials == BucketCredentials::Any {
            // This bucket is allowed already. Every other request goes to a server for credentials,
            // which the machine's settings choose, and never the module.
            http = http.with_private_network();
        }

        let unauthenticated_server =
            if credentials == BucketCredentials::None { server } else { None };
        let reader = ObjectReader::open(address, settings, &http)?;
        Ok(Self { reader, unauthenticated_server })
    }

    /// Writes the object to a file. Blocks while it writes.
    pub(super) async fn download(
        &self,
        to: &File,
        max_size: u64,
    ) -> Result<(), ModuleDownloadError> {
        self.reader.download(to, max_size).await.map_err(|error| self.map_error(error))
    }

    /// Writes all objects below the directory to the empty directory `dest`. Returns the digest in
    /// the `h1:` hash of the files, which stands in for an archive's digest.
    pub(super) async fn fetch_directory(
        &self,
        dest: &ConfinedPath,
        limits: ModuleLimits,
    ) -> Result<Sha256Digest, ModuleDownloadError> {
        let objects = self.reader.list(limits.entries).await;
        let objects = objects.map_err(|error| self.map_error(error))?;
        if objects.is_empty() {
            let error = format!("`{}/` has no objects", self.reader.location());
            let hint = "for an archive without a known extension, add `?archive=zip` or another format to the module source";
            return Err(ErrorKind::NotFound.error(error).hint(hint).into());
        }

        let mut writer = ModuleWriter::new(dest, limits)?;
        // Check the limits before anything is downloaded.
        for object in &objects {
            writer.count_entry()?;
            writer.add_bytes(object.size)?;
        }

        let files =
            objects.into_iter().map(|object| Ok((create_file(&mut writer, &object)?, object)));
        let files = stream::iter(files).map(|file| self.download_object(file));
        files.buffer_unordered(MAX_CONCURRENT_DOWNLOADS).try_collect::<()>().await?;
        writer.finish()?;

        let dir = dest.unchecked().to_path_buf();
        let digest = run_blocking(move || digest_module(&dir)).await;
        Ok(digest.map_err(|error| error.kind().error(error.to_string()))?)
    }

    async fn download_object(
        &self,
        file: Result<(Option<File>, ListedObject), ModuleArchiveError>,
    ) -> Result<(), ModuleDownloadError> {
        let (Some(file), object) = file? else {
            return Ok(());
        };

        let result = self.reader.download_listed(&object, &file).await;
        result.map_err(|error| self.map_error(error))
    }

    fn map_error(&self, error: DiskError) -> ModuleDownloadError {
        let is_denied = error.kind() == ErrorKind::Authentication;
        match &self.unauthenticated_server {
            Some(server) if is_denied => ModuleDownloadError::credentials_not_allowed(server),
            Some(_) | None => error.into(),
        }
    }
}

/// Creates the file of an object. `None` for files that are left out.
fn create_file(
    writer: &mut ModuleWriter<'_>,
    object: &ListedObject,
) -> Result<Option<File>, ModuleArchiveError> {
    // The tools give an object this mode, whatever the umask is.
    Ok(writer.create_file(object.name.as_bytes(), 0o666)?.map(|(_, file)| file))
}

impl BucketCredentials {
    async fn select(
        address: &ObjectAddress,
        specified_by: SpecifiedBy,
        access: AccessLevel,
        environment: &Environment,
    ) -> Result<Self, Diagnostic> {
        Ok(match access {
            AccessLevel::Full => match (specified_by, &address.credentials) {
                (SpecifiedBy::User, Some(credentials)) => Self::Inline(credentials.clone()),
                (_, _) => Self::Any,
            },
            AccessLevel::HostCredentials if has_credentials(address, environment).await? => {
                Self::Environment
            }
            AccessLevel::HostCredentials
            | AccessLevel::PrivateNetwork
            | AccessLevel::PublicNetwork => Self::None,
        })
    }

    async fn settings(
        &self,
        kind: BucketKind,
        environment: &Environment,
    ) -> Result<BucketSettings, Diagnostic> {
        Ok(match self {
            Self::Any | Self::Environment => BucketSettings::load(kind, environment).await?,
            Self::Inline(InlineCredentials::Profile(name)) => {
                let profile = AwsProfile::named(environment, name).await?;
                let Some(profile) = profile.filter(AwsProfile::has_credentials) else {
                    return Err(missing_profile_error(name));
                };
                endpoint_settings(environment).await.with_profile(profile)
            }
            Self::Inline(InlineCredentials::Key { id, secret, token }) => {
                endpoint_settings(environment).await.with_variables([
                    (environment::AWS_ACCESS_KEY_ID, id.as_str()),
                    (environment::AWS_SECRET_ACCESS_KEY, secret.expose()),
                    (environment::AWS_SESSION_TOKEN, token.expose()),
                ])
            }
            Self::None => endpoint_settings(environment).await.with_variables([
                ("AWS_SKIP_SIGNATURE", "true"),
                ("GOOGLE_SKIP_SIGNATURE", "true"),
                // This dummy token is never sent. Without it, `object_store` reads the credentials
                // file of `gcloud`, and fails on credential types that it does not know.
                (environment::GOOGLE_OAUTH_ACCESS_TOKEN, "unused"),
            ]),
        })
    }
}

/// The user's endpoints of object stores and their CA bundle, without credentials.
async fn endpoint_settings(environment: &Environment) -> BucketSettings {
    let ca_bundle = AwsProfile::selected_ca_bundle(environment).await;
    let ca_bundle = ca_bundle.as_deref().map(|path| (environment::AWS_CA_BUNDLE, path));

    let others = [environment::AWS_ALLOW_HTTP, environment::GOOGLE_BASE_URL];
    let names = environment::AWS_ENDPOINTS.into_iter().rev().chain(others);
    let variables = names.filter_map(|name| Some((name, environment.get(name)?)));

    BucketSettings::default().with_variables(variables).with_variables(ca_bundle)
}

fn missing_profile_error(profile: &str) -> Diagnostic {
    let error = format!("the AWS profile `{profile}` does not exist, or has no credentials");
    // The profile name comes from an untrusted configuration, so keep it out of a command that
    // users paste.
    let hint = "run `aws configure --profile NAME`, or remove `aws_profile` from the module source";
    ErrorKind::Authentication.error(error).hint(hint)
}

/// Whether the environment or a file has credentials for the cloud or server of an address.
async fn has_credentials(
    address: &ObjectAddress,
    environment: &Environment,
) -> Result<bool, Diagnostic> {
    if address.is_gcs() {
        return Ok(has_google_credentials(environment));
    }

    let profile = AwsProfile::selected(environment).await?;
    let env_endpoint =
        environment::AWS_ENDPOINTS.iter().find_map(|name| environment.non_empty(name));
    let endpoint = env_endpoint.or(profile.endpoint.as_deref());
    let endpoint = endpoint.and_then(|server| host_and_port(&server.parse().ok()?));
    let is_configured_endpoint =
        address.custom_endpoint().is_none_or(|server| host_and_port(server) == endpoint);

    let has_key = profile.has_credentials() || has_aws_credential_variables(environment);
    Ok(is_configured_endpoint && has_key)
}
