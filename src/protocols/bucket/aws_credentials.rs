//! Gets and keeps the AWS credentials of a profile or a container.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use async_trait::async_trait;
use object_store::CredentialProvider;
use object_store::aws::AwsCredential;
use tokio::sync::Mutex;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::secret::Secret;

use crate::bucket::aws_login::{AwsKey, AwsLogin, BoxError, describe_error};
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

/// Supplies the S3 store of `object_store` with the credentials of a login. Logs in at the first
/// request.
#[derive(Debug)]
pub(super) struct LoginCredentials {
    pub(super) login: Arc<dyn AwsLogin>,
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

#[async_trait]
impl CredentialProvider for LoginCredentials {
    type Credential = AwsCredential;

    async fn get_credential(&self) -> object_store::Result<Arc<AwsCredential>> {
        let key = self.current().await.map_err(|source| object_store::Error::Generic {
            store: "S3",
            source: self.error(&source).into(),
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
    /// The error for a login that has failed because of `source`.
    fn error(&self, source: &BoxError) -> Diagnostic {
        let cause = describe_error(&**source, |_| true);

        match self.login.profile() {
            // The hint says `NAME`, because the profile's name may come from an untrusted module
            // source, and users paste hints into a shell.
            Some(name) => ErrorKind::Authentication
                .error(format!("cannot get credentials for the AWS profile `{name}`: {cause}"))
                .hint("test the profile with `aws sts get-caller-identity --profile NAME`; for SSO, run `aws sso login --profile NAME`"),
            None => ErrorKind::Authentication
                .error(format!("cannot get the container's AWS credentials: {cause}"))
                .hint("check the variables that start with `AWS_CONTAINER_`, or unset them to use the machine's role"),
        }
    }

    async fn current(&self) -> Result<AwsKey, BoxError> {
        let profile = self.login.profile().map(str::to_owned);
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
