//! Gets AWS credentials from the endpoint that the variables of a container name.
//!
//! The AWS SDK has such a provider, but that reads the variables of the process itself. It takes an
//! empty one for a set one, panics for some malformed URLs, and quotes the token in its errors.
//!
//! Specification: <https://docs.aws.amazon.com/sdkref/latest/guide/feature-container-credentials.html>

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::SystemTime;

use async_trait::async_trait;
use jiff::Timestamp;
use serde::Deserialize;
use url::Url;

use provender_foundation::secret::Secret;
use provender_foundation::{fs, json};
use provender_settings::{Environment, environment};

use crate::bucket::aws_login::{AwsKey, AwsLogin, BoxError, has_aws_credential_variables};
use crate::bucket::connector::check_metadata_access;
use crate::bucket::names::is_endpoint_url;
use crate::http::{Client, DocumentRequest, RetryPolicy, resolve_host};

/// The size limit for the file with the token and for the response, far above any real one.
const MAX_BYTES: u64 = 1 << 20;

/// The endpoint to which a relative URI refers.
const ECS_ENDPOINT: &str = "http://169.254.170.2";

/// The addresses of the agents of ECS and EKS, which run on the container's own machine.
const AGENT_ADDRESSES: [IpAddr; 3] = [
    IpAddr::V4(Ipv4Addr::new(169, 254, 170, 2)),
    IpAddr::V4(Ipv4Addr::new(169, 254, 170, 23)),
    IpAddr::V6(Ipv6Addr::new(0xfd00, 0xec2, 0, 0, 0, 0, 0, 0x23)),
];

/// The container's variables. Empty ones count as unset, as they do for the tools.
#[derive(Debug, Clone)]
pub(super) struct ContainerSettings {
    /// The endpoint, or why the variables name none that can be used. `None` if neither is set.
    url: Option<Result<Url, &'static str>>,
    token: Option<Secret>,
    token_file: Option<PathBuf>,
}

impl ContainerSettings {
    pub(super) fn new(environment: &Environment) -> Self {
        let relative = environment.non_empty(environment::AWS_CONTAINER_CREDENTIALS_RELATIVE_URI);
        let full = environment.non_empty(environment::AWS_CONTAINER_CREDENTIALS_FULL_URI);
        let token = environment.non_empty(environment::AWS_CONTAINER_AUTHORIZATION_TOKEN);
        let token_file = environment.non_empty(environment::AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE);

        Self {
            // The relative URI takes precedence.
            url: relative.map(parse_relative_uri).or_else(|| full.map(parse_full_uri)),
            token: token.map(Secret::new),
            token_file: token_file.map(PathBuf::from),
        }
    }

    /// The login of the container, since `object_store` would ignore a full URI without a token file.
    ///
    /// `None` if no variable names an endpoint, or if the environment has a key or a web identity,
    /// which take precedence.
    pub(super) fn login(environment: &Environment) -> Option<Arc<dyn AwsLogin>> {
        let settings = Self::new(environment);
        let is_used = settings.url.is_some() && !has_aws_credential_variables(environment);
        if is_used { Some(Arc::new(settings)) } else { None }
    }

    /// The value of the `Authorization` header. The file is read for each request, because its token
    /// changes while a server runs. Blocks the thread.
    fn read_token(&self) -> Result<Option<Secret>, BoxError> {
        let Some(file) = &self.token_file else { return Ok(self.token.clone()) };
        Ok(Some(Secret::new(String::from_utf8_lossy(&fs::read_capped(file, MAX_BYTES)?))))
    }
}

#[async_trait]
impl AwsLogin for ContainerSettings {
    fn profile(&self) -> Option<&str> {
        None
    }

    async fn log_in(&self, http: &Client) -> Result<AwsKey, BoxError> {
        tracing::info!("getting the container's AWS credentials");
        ContainerCredentials { settings: self.clone(), http: http.clone() }.fetch().await
    }
}

fn parse_relative_uri(path: &str) -> Result<Url, &'static str> {
    let path = path.trim();
    match parse_full_uri(&format!("{ECS_ENDPOINT}{path}")) {
        Ok(url) if path.starts_with('/') => Ok(url),
        Ok(_) | Err(_) => {
            Err("`AWS_CONTAINER_CREDENTIALS_RELATIVE_URI` is not a path such as `/v2/credentials`")
        }
    }
}

fn parse_full_uri(text: &str) -> Result<Url, &'static str> {
    match text.trim().parse() {
        Ok(url) if is_endpoint_url(text.trim()) => Ok(url),
        Ok(_) | Err(_) => {
            Err("`AWS_CONTAINER_CREDENTIALS_FULL_URI` is not a URL such as `http://127.0.0.1/key`")
        }
    }
}

/// Whether a token and a key stay secret on their way: `url` has TLS, or leads to this machine. The
/// AWS SDKs have the same rule (promise 5).
async fn is_confidential(url: &Url) -> bool {
    if url.scheme() == "https" {
        return true;
    }

    let addresses = resolve_host(url).await;
    let is_local = |address: &IpAddr| address.is_loopback() || AGENT_ADDRESSES.contains(address);
    !addresses.is_empty() && addresses.iter().all(is_local)
}

/// The response of the endpoint. As for the tools, the case of a field does not matter.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct CredentialsDocument {
    access_key_id: String,
    secret_access_key: String,
    token: Option<String>,
    expiration: Option<Timestamp>,
}

/// Gets the container's credentials, as a login of its own or for a profile's `credential_source`.
#[derive(Debug)]
pub(super) struct ContainerCredentials {
    pub(super) settings: ContainerSettings,
    pub(super) http: Client,
}

impl ContainerCredentials {
    /// No error quotes the response, which may have the token or a key (promise 5).
    pub(super) async fn fetch(&self) -> Result<AwsKey, BoxError> {
        let url =
            self.settings.url.clone().ok_or("no variable names the container's endpoint")??;
        check_metadata_access(&self.http, &url)?;
        if !is_confidential(&url).await {
            let problem = "`AWS_CONTAINER_CREDENTIALS_FULL_URI` names another machine, so it needs `https://`";
            return Err(problem.into());
        }

        let token = self.settings.read_token()?;
        let header = token.map(|token| ("authorization", token.expose().to_owned()));
        let request = DocumentRequest {
            headers: header.into_iter().collect(),
            max_redirects: 0,
            retry: RetryPolicy::new(2),
            ..DocumentRequest::new(url, MAX_BYTES)
        };

        let response = self.http.get(&request).await?;
        if !response.is_success() {
            return Err(format!("the endpoint responds with status {}", response.status).into());
        }
        let Ok(document) = json::from_slice::<CredentialsDocument>(&response.body) else {
            return Err("the response of the endpoint has no valid key".into());
        };

        Ok(AwsKey {
            id: document.access_key_id,
            secret: Secret::new(document.secret_access_key),
            token: document.token.map(Secret::new),
            expiry: document.expiration.map(SystemTime::try_from).transpose()?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn plain_http_is_only_for_this_machine() {
        for (url, expected) in [
            ("https://192.0.2.7/key", true),
            ("http://192.0.2.7/key", false),
            ("http://localhost:1/key", true),
            ("http://[::1]/key", true),
            (ECS_ENDPOINT, true),
            ("http://[fd00:ec2::23]/key", true),
        ] {
            assert_eq!(is_confidential(&url.parse().unwrap()).await, expected, "{url}");
        }
    }
}
