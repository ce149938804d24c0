//! Gets and keeps the AWS credentials of a profile or a container.

use std::collections::BTreeMap;
use std::error::Error;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use async_trait::async_trait;
use object_store::CredentialProvider;
use object_store::aws::AwsCredential;
use tokio::sync::Mutex;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::secret::Secret;
use provender_settings::Environment;

use crate::bucket::aws_container::{ContainerCredentials, ContainerSettings};
use crate::bucket::aws_profile::has_aws_credential_variables;
use crate::bucket::aws_sdk::ProfileLogin;
use crate::http::{Client, HttpError, SpecifiedBy};

/// The time limit for getting credentials. It is long because a `credential_process` may wait for
/// the user.
const LOGIN_TIMEOUT: Duration = Duration::from_mins(5);

/// Credentials are renewed this long before they expire.
const EXPIRY_MARGIN: Duration = Duration::from_mins(2);

/// The credentials by profile, or `None` for the container, and by whether they may come from a
/// metadata endpoint. All buckets share them, so that a `credential_process` does not ask the user
/// once for each module.
static CACHE: Mutex<BTreeMap<(Option<String>, bool), AwsKey>> = Mutex::const_new(BTreeMap::new());

pub(super) type BoxError = Box<dyn Error + Send + Sync>;

/// The result of a login.
#[derive(Debug, Clone)]
pub(super) struct AwsKey {
    pub(super) id: String,
    pub(super) secret: Secret,
    pub(super) token: Option<Secret>,
    pub(super) expiry: Option<SystemTime>,
}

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

    async fn log_in(&self, http: &Client) -> Result<AwsKey, BoxError> {
        match self {
            Self::Profile(login) => login.log_in(http).await,
            Self::Container(settings) => {
                tracing::info!("getting the container's AWS credentials");
                ContainerCredentials { settings: settings.clone(), http: http.clone() }
                    .fetch()
                    .await
            }
        }
    }

    /// The error for a login that has failed because of `source`.
    fn error(&self, source: &BoxError) -> Diagnostic {
        let cause = describe_error(&**source, |_| true);

        match self {
            // The hint says `NAME`, because the profile's name may come from an untrusted module
            // source, and users paste hints into a shell.
            Self::Profile(login) => ErrorKind::Authentication
                .error(format!("cannot get credentials for the AWS profile `{}`: {cause}", login.name()))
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
pub(super) struct LoginCredentials {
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

/// An error and its relevant causes in one line.
pub(super) fn describe_error(
    error: &(dyn Error + 'static),
    is_relevant: fn(&(dyn Error + 'static)) -> bool,
) -> String {
    let causes = std::iter::successors(Some(error), |cause| (*cause).source());
    let specific = causes.filter(|cause| is_relevant(*cause));

    let parts = specific.map(|cause| cause.to_string().trim().replace(char::is_control, " "));
    parts.collect::<Vec<_>>().join(": ")
}

#[async_trait]
impl CredentialProvider for LoginCredentials {
    type Credential = AwsCredential;

    async fn get_credential(&self) -> object_store::Result<Arc<AwsCredential>> {
        let key = self.current().await.map_err(|source| object_store::Error::Generic {
            store: "S3",
            source: self.login.error(&source).into(),
        })?;

        Ok(Arc::new(AwsCredential {
            key_id: key.id,
            secret_key: key.secret.expose().to_owned(),
            token: key
                .token
                .map(|token| token.expose().to_owned())
                .filter(|token| !token.is_empty()),
        }))
    }
}

impl LoginCredentials {
    async fn current(&self) -> Result<AwsKey, BoxError> {
        let profile = match &self.login {
            AwsLogin::Profile(login) => Some(login.name().to_owned()),
            AwsLogin::Container(_) => None,
        };
        let key = (profile, self.http.specified_by() == SpecifiedBy::User);

        let mut cache = CACHE.lock().await;
        if let Some(cached) = cache.get(&key)
            && cached.expiry.is_none_or(|expiry| expiry > SystemTime::now() + EXPIRY_MARGIN)
        {
            return Ok(cached.clone());
        }

        let new = tokio::time::timeout(LOGIN_TIMEOUT, self.login.log_in(&self.http)).await??;

        // The key id and the session token become header values. Name the profile if they cannot.
        let values = [new.id.as_str(), new.token.as_ref().map_or("", Secret::expose)];
        if !values.concat().bytes().all(|byte| byte.is_ascii_graphic()) {
            return Err("its key has characters that are not allowed in it".into());
        }

        cache.insert(key, new.clone());
        Ok(new)
    }
}
