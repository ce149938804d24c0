//! Reads a profile, and gets its credentials (a key, `credential_process`, a role or SSO), with the AWS
//! SDK. The SDK's requests go through our client. Only the cargo feature `aws-profiles` has this module.

use std::collections::HashMap;
use std::error::Error;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use aws_config::Region;
use aws_config::profile::{ProfileFileCredentialsProvider, ProfileSet};
use aws_config::provider_config::ProviderConfig;
use aws_credential_types::Credentials;
use aws_credential_types::provider::error::CredentialsError;
use aws_credential_types::provider::{ProvideCredentials, future};
use aws_runtime::env_config::EnvConfigValue;
use aws_runtime::env_config::file::{EnvConfigFileKind, EnvConfigFiles};
use aws_smithy_runtime_api::client::http::{
    HttpConnector, HttpConnectorFuture, SharedHttpConnector, http_client_fn,
};
use aws_smithy_runtime_api::client::orchestrator::{HttpRequest, HttpResponse};
use aws_smithy_runtime_api::client::result::ConnectorError;
use aws_types::os_shim_internal::{Env, Fs};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, with_causes};
use provender_foundation::secret::Secret;
use provender_settings::{Environment, environment};

use crate::bucket::aws_container::{ContainerCredentials, ContainerSettings};
use crate::bucket::aws_login::{
    AwsKey, AwsLogin, AwsProfile, BoxError, describe_error, region_variable,
};
use crate::bucket::connector::send_login_request;
use crate::bucket::names::{DEFAULT_REGION, is_valid_aws_region};
use crate::http::{Client, HttpError};

/// A profile with one of these settings says where its credentials come from.
const CREDENTIAL_SETTINGS: [&str; 6] = [
    "aws_access_key_id",
    "credential_process",
    "login_session",
    "role_arn",
    "sso_session",
    "sso_start_url",
];

/// The wait before each retry of a request for credentials. The SDK alone would use up its three
/// attempts within 0.15 s, and has no public setting for its waits.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// The inputs that the AWS SDK needs to get the credentials of a profile.
#[derive(Debug, Clone)]
struct ProfileLogin {
    name: String,
    /// The contents of the AWS `config` and `credentials` files. `Debug` does not print them.
    files: EnvConfigFiles,
    /// The region of the token service.
    region: Option<String>,
    container: ContainerSettings,
}

/// The profile `name` in the `config` and `credentials` files, each given with its text.
pub(super) async fn read_profile(
    environment: &Environment,
    name: &str,
    files: [(PathBuf, String); 2],
) -> Result<Option<AwsProfile>, Diagnostic> {
    let (profiles, files) = parse_profiles(name, files).await?;
    if profiles.get_profile(name).is_none() {
        return Ok(None);
    }

    let region = profiles.get("region").filter(|region| is_valid_aws_region(region));

    // An S3 endpoint in the profile's `services` section takes precedence over its general
    // `endpoint_url`.
    let setting = EnvConfigValue::new().profile("endpoint_url").service_id("S3");
    let no_variables = Env::from_slice(&[]);
    let endpoint = setting.load(&no_variables, Some(&profiles)).map(|(url, _)| url.into_owned());

    let has_login = CREDENTIAL_SETTINGS.iter().any(|key| profiles.get(key).is_some());
    let login = has_login.then(|| ProfileLogin {
        name: name.to_owned(),
        files,
        region: region_variable(environment).or(region).map(str::to_owned),
        container: ContainerSettings::new(environment),
    });

    let login = login.map(|login| Arc::new(login) as Arc<dyn AwsLogin>);
    let ca_bundle = environment.non_empty(environment::AWS_CA_BUNDLE);
    let ca_bundle = ca_bundle.or_else(|| profiles.get("ca_bundle")).map(str::to_owned);

    Ok(Some(AwsProfile { region: region.map(str::to_owned), endpoint, ca_bundle, login }))
}

/// Returns all profiles with `name` selected, and the contents of their files.
async fn parse_profiles(
    name: &str,
    files: [(PathBuf, String); 2],
) -> Result<(ProfileSet, EnvConfigFiles), Diagnostic> {
    // The files are listed twice. Parsing uses paths, so that the SDK can name a malformed file.
    // Logging in uses the contents, because there the SDK accepts no in-memory file system.
    let mut by_path = EnvConfigFiles::builder();
    let mut by_contents = EnvConfigFiles::builder();
    let mut texts = HashMap::new();
    let kinds = [EnvConfigFileKind::Config, EnvConfigFileKind::Credentials];
    for (kind, (path, text)) in kinds.into_iter().zip(files) {
        let text = unindent(&text);

        by_path = by_path.with_file(kind, &path);
        by_contents = by_contents.with_contents(kind, &text);
        texts.insert(path.into_os_string(), text.into_bytes());
    }

    let profiles = aws_config::profile::load(
        &Fs::from_raw_map(texts),
        &Env::from_slice(&[]),
        &by_path.build(),
        Some(name.to_owned().into()),
    )
    .await;
    let profiles = profiles.map_err(|cause| {
        let cause = with_causes(&cause).replace("\n ", "");
        ErrorKind::Authentication
            .error(format!("cannot read the AWS profiles: {cause}"))
            .hint("correct the file, or set `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`")
    })?;

    Ok((profiles, by_contents.build()))
}

/// Removes the indentation of each section, and keeps that of nested settings. The tools and the
/// AWS CLI accept indented sections and comments, but the SDK takes them for continued values.
fn unindent(text: &str) -> String {
    let mut lines = Vec::new();
    let mut section_indent = None;
    for line in text.lines() {
        let content = line.trim_start();
        if content.starts_with('[') {
            section_indent = None;
        }

        let indent = line.len() - content.len();
        let is_setting = !content.is_empty() && !content.starts_with(['[', '#', ';']);
        let is_nested = is_setting && indent > *section_indent.get_or_insert(indent);
        lines.push(if is_nested { line } else { content });
    }

    lines.join("\n")
}

#[async_trait]
impl AwsLogin for ProfileLogin {
    fn profile(&self) -> Option<&str> {
        Some(&self.name)
    }

    async fn log_in(&self, http: &Client) -> Result<AwsKey, BoxError> {
        let Self { name, files, region, container } = self.clone();
        tracing::info!("getting credentials for the AWS profile `{name}`");

        let network_error = Arc::default();
        let connector = SharedHttpConnector::new(SdkConnector {
            http: http.clone(),
            network_error: Arc::clone(&network_error),
        });
        let region = region.map_or(Region::from_static(DEFAULT_REGION), Region::new);
        let config = ProviderConfig::without_region()
            .with_http_client(http_client_fn(move |_, _| connector.clone()))
            .with_region(Some(region));

        let container = ContainerCredentials { settings: container, http: http.clone() };
        let provider = ProfileFileCredentialsProvider::builder()
            .configure(&config)
            .with_custom_provider("EcsContainer", container)
            .profile_files(files)
            .profile_name(name)
            .build();

        let credentials = provider.provide_credentials().await;
        let credentials =
            credentials.map_err(|error| with_network_error(&error, network_error.lock().take()))?;
        Ok(AwsKey {
            id: credentials.access_key_id().to_owned(),
            secret: Secret::new(credentials.secret_access_key()),
            token: credentials.session_token().map(Secret::new),
            expiry: credentials.expiry(),
        })
    }
}

impl ProvideCredentials for ContainerCredentials {
    fn provide_credentials<'a>(&'a self) -> future::ProvideCredentials<'a>
    where
        Self: 'a,
    {
        future::ProvideCredentials::new(async {
            let key = self.fetch().await.map_err(CredentialsError::provider_error)?;
            let token = key.token.map(|token| token.expose().to_owned());
            Ok(Credentials::new(key.id, key.secret.expose(), token, key.expiry, "container"))
        })
    }
}

/// An error and its causes in one line, without the SDK's generic ones.
fn describe_sdk_error(error: &(dyn Error + 'static)) -> String {
    describe_error(error, |cause| !cause.is::<CredentialsError>())
}

/// Describes the `error` of a login, and the last network error if the SDK has dropped it. If the
/// refresh of an SSO token fails, the SDK reports only that the token has expired.
fn with_network_error(error: &CredentialsError, network_error: Option<String>) -> String {
    let description = describe_sdk_error(error);
    match network_error {
        Some(cause) if !description.contains(&cause) => {
            format!("{description}; an earlier request failed: {cause}")
        }
        Some(_) | None => description,
    }
}

/// Sends the requests of one login with our client.
#[derive(Debug, Clone)]
struct SdkConnector {
    http: Client,
    /// The description of the last request that got no response.
    network_error: Arc<parking_lot::Mutex<Option<String>>>,
}

impl HttpConnector for SdkConnector {
    fn call(&self, request: HttpRequest) -> HttpConnectorFuture {
        let Self { http, network_error } = self.clone();

        HttpConnectorFuture::new(async move {
            send(http, request).await.map_err(|error| {
                *network_error.lock() = Some(describe_sdk_error(&*error));
                connector_error(error)
            })
        })
    }
}

/// Whether the SDK has sent this request before. It counts in a header such as `attempt=2; max=3`.
fn is_retry(request: &HttpRequest) -> bool {
    let header = request.headers().get("amz-sdk-request").unwrap_or_default();
    let attempt = header.split(';').find_map(|field| field.trim().strip_prefix("attempt="));
    attempt.is_some_and(|number| number != "1")
}

async fn send(http: Client, request: HttpRequest) -> Result<HttpResponse, BoxError> {
    if is_retry(&request) {
        tokio::time::sleep(RETRY_DELAY).await;
    }

    // The SDK keeps the body of a login request in memory, so `bytes` returns all of it.
    let request = request.try_into_http1x()?;
    let request = request.map(|body| body.bytes().unwrap_or_default().to_vec().into());

    let (head, body) = send_login_request(http, request).await?.into_parts();

    let mut response = HttpResponse::new(head.status.into(), body.bytes().await?.into());
    *response.headers_mut() = head.headers.try_into()?;
    Ok(response)
}

/// Converts an error for the AWS SDK. Network errors become I/O errors, which the SDK retries.
fn connector_error(error: BoxError) -> ConnectorError {
    match error.downcast_ref().and_then(HttpError::transport_kind) {
        Some(_) => ConnectorError::io(error),
        None => ConnectorError::other(error, None),
    }
}
