//! Gets the credentials of an AWS profile from the AWS SDK: a key, `credential_process`, a role or
//! SSO. The SDK's requests go through our client.

use std::collections::BTreeMap;
use std::error::Error;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use async_trait::async_trait;
use aws_config::Region;
use aws_config::profile::ProfileFileCredentialsProvider;
use aws_config::provider_config::ProviderConfig;
use aws_credential_types::Credentials;
use aws_credential_types::provider::ProvideCredentials;
use aws_credential_types::provider::error::CredentialsError;
use aws_smithy_runtime_api::box_error::BoxError;
use aws_smithy_runtime_api::client::http::{
    HttpConnector, HttpConnectorFuture, SharedHttpConnector, http_client_fn,
};
use aws_smithy_runtime_api::client::orchestrator::{HttpRequest, HttpResponse};
use aws_smithy_runtime_api::client::result::ConnectorError;
use object_store::CredentialProvider;
use object_store::aws::AwsCredential;
use tokio::sync::Mutex;

use crate::bucket::aws_profile::{DEFAULT_REGION, ProfileLogin};
use crate::bucket::connector::send_login_request;
use crate::http::{Client, HttpError, SpecifiedBy};

/// The time limit for getting credentials. It is long because a `credential_process` may wait for
/// the user.
const LOGIN_TIMEOUT: Duration = Duration::from_secs(300);

/// Credentials are renewed this long before they expire.
const EXPIRY_MARGIN: Duration = Duration::from_secs(120);

/// The credentials by profile, and by whether they may come from a metadata endpoint. All buckets
/// share them, so that a `credential_process` does not ask the user once for each module.
static CACHE: Mutex<BTreeMap<(String, bool), Credentials>> = Mutex::const_new(BTreeMap::new());

/// Supplies the S3 store of `object_store` with a profile's credentials. Logs in at the first
/// request.
#[derive(Debug)]
pub(super) struct ProfileCredentials {
    pub(super) login: ProfileLogin,
    pub(super) http: Client,
}

/// A profile's source of credentials has failed. No other source is tried, since that would be
/// another identity.
#[derive(Debug, thiserror::Error)]
#[error("cannot get credentials for the AWS profile `{profile}`")]
pub(super) struct ProfileLoginError {
    profile: String,
    source: BoxError,
}

impl ProfileLoginError {
    /// The message with its causes, without the SDK's generic ones.
    pub(super) fn describe(&self) -> String {
        let causes = std::iter::successors(self.source(), |cause| (*cause).source());
        let specific = causes.filter(|cause| !cause.is::<CredentialsError>());

        let mut parts = vec![self.to_string()];
        parts.extend(specific.map(|cause| cause.to_string().trim().replace(char::is_control, " ")));
        parts.join(": ")
    }
}

#[async_trait]
impl CredentialProvider for ProfileCredentials {
    type Credential = AwsCredential;

    async fn get_credential(&self) -> object_store::Result<Arc<AwsCredential>> {
        let credentials = self.current().await.map_err(|source| {
            let error = ProfileLoginError { profile: self.login.name.clone(), source };
            object_store::Error::Generic { store: "S3", source: error.into() }
        })?;

        Ok(Arc::new(AwsCredential {
            key_id: credentials.access_key_id().to_owned(),
            secret_key: credentials.secret_access_key().to_owned(),
            token: credentials.session_token().filter(|token| !token.is_empty()).map(str::to_owned),
        }))
    }
}

impl ProfileCredentials {
    async fn current(&self) -> Result<Credentials, BoxError> {
        let key = (self.login.name.clone(), self.http.specified_by() == SpecifiedBy::User);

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
        let ProfileLogin { name, files, region } = self.login.clone();
        tracing::info!("getting credentials for the AWS profile `{name}`");

        let connector = SharedHttpConnector::new(SdkConnector(self.http.clone()));
        let config = ProviderConfig::without_region()
            .with_region(Some(region.map_or(Region::from_static(DEFAULT_REGION), Region::new)))
            .with_http_client(http_client_fn(move |_, _| connector.clone()));
        let provider = ProfileFileCredentialsProvider::builder()
            .configure(&config)
            .profile_files(files)
            .profile_name(name)
            .build();
        let credentials =
            tokio::time::timeout(LOGIN_TIMEOUT, provider.provide_credentials()).await??;

        // `object_store` panics if the key id or the session token is not a valid header value.
        let values = [credentials.access_key_id(), credentials.session_token().unwrap_or_default()];
        if !values.concat().bytes().all(|byte| byte.is_ascii_graphic()) {
            return Err("its key has characters that are not allowed in it".into());
        }

        Ok(credentials)
    }
}

#[derive(Debug)]
struct SdkConnector(Client);

impl HttpConnector for SdkConnector {
    fn call(&self, request: HttpRequest) -> HttpConnectorFuture {
        let http = self.0.clone();
        HttpConnectorFuture::new(async move { send(http, request).await.map_err(connector_error) })
    }
}

async fn send(http: Client, request: HttpRequest) -> Result<HttpResponse, BoxError> {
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
