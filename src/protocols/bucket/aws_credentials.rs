//! Gets the credentials of a profile (a key, `credential_process`, a role or SSO) from the AWS SDK,
//! or those of a container. The SDK's requests go through our client.

use std::collections::BTreeMap;
use std::error::Error;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use async_trait::async_trait;
use aws_config::Region;
use aws_config::profile::ProfileFileCredentialsProvider;
use aws_config::provider_config::ProviderConfig;
use aws_credential_types::Credentials;
use aws_credential_types::provider::error::CredentialsError;
use aws_credential_types::provider::{ProvideCredentials, SharedCredentialsProvider};
use aws_smithy_runtime_api::box_error::BoxError;
use aws_smithy_runtime_api::client::http::{
    HttpConnector, HttpConnectorFuture, SharedHttpConnector, http_client_fn,
};
use aws_smithy_runtime_api::client::orchestrator::{HttpRequest, HttpResponse};
use aws_smithy_runtime_api::client::result::ConnectorError;
use object_store::CredentialProvider;
use object_store::aws::AwsCredential;
use tokio::sync::Mutex;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_settings::Environment;

use crate::bucket::aws_container::{ContainerCredentials, ContainerSettings};
use crate::bucket::aws_profile::{DEFAULT_REGION, ProfileLogin, has_aws_credential_variables};
use crate::bucket::connector::send_login_request;
use crate::http::{Client, HttpError, SpecifiedBy};

/// The time limit for getting credentials. It is long because a `credential_process` may wait for
/// the user.
const LOGIN_TIMEOUT: Duration = Duration::from_mins(5);

/// The wait before each retry of a request for credentials. The SDK alone would use up its three
/// attempts within 0.15 s, and has no public setting for its waits.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// Credentials are renewed this long before they expire.
const EXPIRY_MARGIN: Duration = Duration::from_mins(2);

/// The credentials by profile, or `None` for the container, and by whether they may come from a
/// metadata endpoint. All buckets share them, so that a `credential_process` does not ask the user
/// once for each module.
static CACHE: Mutex<BTreeMap<(Option<String>, bool), Credentials>> =
    Mutex::const_new(BTreeMap::new());

/// A source of credentials that `object_store` does not support. If it fails, no other source is
/// tried, since that would be another identity.
#[derive(Debug, Clone)]
pub(super) enum AwsLogin {
    Profile(ProfileLogin),
    /// The endpoint in `AWS_CONTAINER_CREDENTIALS_RELATIVE_URI` or `_FULL_URI`.
    Container(ContainerSettings),
}

impl AwsLogin {
    /// The login of a container. `object_store` would ignore a full URI without a token file.
    ///
    /// `None` if the environment has a key or a web identity, which take precedence.
    pub(super) fn for_container(environment: &Environment) -> Option<Self> {
        let settings = ContainerSettings::new(environment);
        let is_used = settings.has_endpoint() && !has_aws_credential_variables(environment);
        is_used.then_some(Self::Container(settings))
    }

    fn provider(&self, config: ProviderConfig, http: &Client) -> SharedCredentialsProvider {
        let from_container = |settings| ContainerCredentials { settings, http: http.clone() };

        match self.clone() {
            Self::Profile(ProfileLogin { name, files, region, container }) => {
                tracing::info!("getting credentials for the AWS profile `{name}`");
                let region = region.map_or(Region::from_static(DEFAULT_REGION), Region::new);
                let builder = ProfileFileCredentialsProvider::builder()
                    .configure(&config.with_region(Some(region)))
                    .with_custom_provider("EcsContainer", from_container(container))
                    .profile_files(files)
                    .profile_name(name);
                SharedCredentialsProvider::new(builder.build())
            }
            Self::Container(settings) => {
                tracing::info!("getting the container's AWS credentials");
                SharedCredentialsProvider::new(from_container(settings))
            }
        }
    }

    /// The error for a login that has failed because of `source`.
    fn error(&self, source: &BoxError) -> Diagnostic {
        let cause = describe_sdk_error(&**source);

        match self {
            // The hint says `NAME`, because the profile's name may come from an untrusted module
            // source, and users paste hints into a shell.
            Self::Profile(ProfileLogin { name, .. }) => ErrorKind::Authentication
                .error(format!("cannot get credentials for the AWS profile `{name}`: {cause}"))
                .hint("test the profile with `aws sts get-caller-identity --profile NAME`; for SSO, run `aws sso login --profile NAME`"),
            Self::Container(_) => ErrorKind::Authentication
                .error(format!("cannot get the container's AWS credentials: {cause}"))
                .hint("check the variables that start with `AWS_CONTAINER_`, or unset them to use the machine's role"),
        }
    }
}

/// Supplies the S3 store of `object_store` with the credentials of a login. Logs in at the first
/// request.
#[derive(Debug)]
pub(super) struct SdkCredentials {
    pub(super) login: AwsLogin,
    pub(super) http: Client,
}

/// Takes the place of the EC2 instance's role if the user has turned that off.
#[derive(Debug)]
pub(super) struct NoCredentials;

#[async_trait]
impl CredentialProvider for NoCredentials {
    type Credential = AwsCredential;

    async fn get_credential(&self) -> object_store::Result<Arc<AwsCredential>> {
        let source = HttpError::NoBucketCredentials.into();
        Err(object_store::Error::Generic { store: "S3", source })
    }
}

/// An error and its causes in one line, without the SDK's generic ones.
fn describe_sdk_error(error: &(dyn Error + 'static)) -> String {
    let causes = std::iter::successors(Some(error), |cause| (*cause).source());
    let specific = causes.filter(|cause| !cause.is::<CredentialsError>());

    let parts = specific.map(|cause| cause.to_string().trim().replace(char::is_control, " "));
    parts.collect::<Vec<_>>().join(": ")
}

#[async_trait]
impl CredentialProvider for SdkCredentials {
    type Credential = AwsCredential;

    async fn get_credential(&self) -> object_store::Result<Arc<AwsCredential>> {
        let credentials = self.current().await.map_err(|source| object_store::Error::Generic {
            store: "S3",
            source: self.login.error(&source).into(),
        })?;

        Ok(Arc::new(AwsCredential {
            key_id: credentials.access_key_id().to_owned(),
            secret_key: credentials.secret_access_key().to_owned(),
            token: credentials.session_token().filter(|token| !token.is_empty()).map(str::to_owned),
        }))
    }
}

impl SdkCredentials {
    async fn current(&self) -> Result<Credentials, BoxError> {
        let profile = match &self.login {
            AwsLogin::Profile(login) => Some(login.name.clone()),
            AwsLogin::Container(_) => None,
        };
        let key = (profile, self.http.specified_by() == SpecifiedBy::User);

        let mut cache = CACHE.lock().await;
        if let Some(cached) = cache.get(&key)
            && cached.expiry().is_none_or(|expiry| expiry > SystemTime::now() + EXPIRY_MARGIN)
        {
            return Ok(cached.clone());
        }

        let credentials = self.log_in().await?;
        cache.insert(key, credentials.clone());
        Ok(credentials)
    }

    async fn log_in(&self) -> Result<Credentials, BoxError> {
        let network_error = Arc::default();
        let connector = SharedHttpConnector::new(SdkConnector {
            http: self.http.clone(),
            network_error: Arc::clone(&network_error),
        });
        let config = ProviderConfig::without_region()
            .with_http_client(http_client_fn(move |_, _| connector.clone()));
        let provider = self.login.provider(config, &self.http);

        let credentials = tokio::time::timeout(LOGIN_TIMEOUT, provider.provide_credentials())
            .await?
            .map_err(|error| with_network_error(&error, network_error.lock().take()))?;

        // The key id and the session token become header values. Name the profile if they cannot.
        let values = [credentials.access_key_id(), credentials.session_token().unwrap_or_default()];
        if !values.concat().bytes().all(|byte| byte.is_ascii_graphic()) {
            return Err("its key has characters that are not allowed in it".into());
        }

        Ok(credentials)
    }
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
