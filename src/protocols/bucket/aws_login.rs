//! [`AwsLogin`], and what the ways to get an AWS key share.

use std::error::Error;
use std::fmt;
use std::sync::Arc;
use std::time::SystemTime;

use async_trait::async_trait;

use provender_foundation::secret::Secret;
use provender_settings::{Environment, environment};

use crate::http::Client;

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
#[async_trait]
pub(super) trait AwsLogin: fmt::Debug + Send + Sync {
    /// The name of the profile; `None` for the container.
    fn profile(&self) -> Option<&str>;

    async fn log_in(&self, http: &Client) -> Result<AwsKey, BoxError>;
}

/// The S3 settings from a profile of the AWS CLI, which supplement the environment variables. The
/// default value has no settings.
#[derive(Debug, Default)]
pub struct AwsProfile {
    pub(super) region: Option<String>,
    /// The URL of the S3 server, if it is not Amazon's.
    pub endpoint: Option<String>,
    /// The path of a PEM file with CA certificates, from `AWS_CA_BUNDLE` or else from the profile.
    pub(super) ca_bundle: Option<String>,
    pub(super) login: Option<Arc<dyn AwsLogin>>,
}

/// Whether the environment has a key, or a token that is exchanged for one.
pub fn has_aws_credential_variables(environment: &Environment) -> bool {
    let names = [environment::AWS_ACCESS_KEY_ID, environment::AWS_WEB_IDENTITY_TOKEN_FILE];
    names.iter().any(|name| environment.non_empty(name).is_some())
}

pub(super) fn region_variable(environment: &Environment) -> Option<&str> {
    let names = [environment::AWS_REGION, environment::AWS_DEFAULT_REGION];
    names.iter().find_map(|name| environment.non_empty(name))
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
