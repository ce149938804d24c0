//! The URL of a bucket, and how to open it with the endpoint and credentials from the environment.

use std::collections::BTreeMap;
use std::fmt;
use std::path::Path;
use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;

use object_store::aws::AmazonS3Builder;
use object_store::azure::MicrosoftAzureBuilder;
use object_store::gcp::GoogleCloudStorageBuilder;
use object_store::path::Path as Key;
use object_store::{BackoffConfig, ObjectStore, RetryConfig};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ParseError};
use provender_settings::{Environment, environment};

use crate::bucket::aws_container::ContainerSettings;
use crate::bucket::aws_credentials::{LoginCredentials, NoCredentials};
use crate::bucket::aws_login::{AwsLogin, AwsProfile};
use crate::bucket::connector::BucketConnector;
use crate::bucket::google_credentials::GoogleCredentials;
use crate::bucket::google_login::GoogleLogin;
use crate::bucket::names::{fits_in_host, is_bucket_name, is_endpoint_url};
use crate::http::Client;

/// `s3://BUCKET/PREFIX`, `gs://BUCKET/PREFIX` or `az://CONTAINER/PREFIX`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BucketLocation {
    pub kind: BucketKind,
    pub(crate) bucket: String,
    /// The directory in the bucket; empty for its root.
    pub prefix: Key,
}

/// The API of an object store. `S3` includes compatible servers such as MinIO.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BucketKind {
    S3,
    Google,
    Azure,
}

/// The endpoint, region and credentials for a bucket.
#[derive(Default)]
pub struct BucketSettings {
    /// Variables such as `AWS_REGION`, with upper-case names.
    variables: BTreeMap<String, String>,
    aws_login: Option<Arc<dyn AwsLogin>>,
    google_login: Option<Arc<GoogleLogin>>,
}

/// The variable that names the server which exchanges a web identity for a key.
const STS_ENDPOINT: &str = "AWS_ENDPOINT_URL_STS";

impl BucketSettings {
    /// Reads the user's settings for this kind of store.
    ///
    /// Fails like [`AwsProfile::selected`], if the variables of an AWS login are wrong, or if the
    /// file with Google's credentials cannot be used.
    pub async fn load(kind: BucketKind, environment: &Environment) -> Result<Self, Diagnostic> {
        let settings = Self::default().with_variables(environment.iter());

        Ok(match kind {
            BucketKind::S3 => {
                let settings = settings.with_profile(AwsProfile::selected(environment).await?);
                let aws_login =
                    settings.aws_login.or_else(|| ContainerSettings::login(environment));
                check_web_identity(environment)?;
                Self { aws_login, ..settings }
            }
            BucketKind::Google => {
                Self { google_login: GoogleLogin::load(environment)?.map(Arc::new), ..settings }
            }
            BucketKind::Azure => settings,
        })
    }

    /// Overrides settings with environment variables. Empty ones are ignored.
    #[must_use]
    pub fn with_variables<'v>(
        mut self,
        variables: impl IntoIterator<Item = (&'v str, &'v str)>,
    ) -> Self {
        for (name, value) in variables {
            // A secret that comes from a file often ends with a line break.
            let value = value.trim();
            if !value.is_empty() {
                self.variables.insert(name.to_uppercase(), value.to_owned());
            }
        }
        self
    }

    /// Turns to Amazon's FIPS endpoints for `bucket` and its logins, if the user asks for them, and
    /// names no other server.
    #[must_use]
    pub(super) fn with_fips_endpoints(self, bucket: &str) -> Self {
        let is_set = |name: &&str| self.variables.contains_key(*name);
        let region = self.variables.get(environment::AWS_REGION);
        let uses_fips = self.is_true(environment::AWS_USE_FIPS_ENDPOINT)
            && !environment::AWS_ENDPOINTS.iter().any(is_set);
        let (true, Some(region)) = (uses_fips, region) else { return self };

        // These endpoints take the bucket only in the host.
        let stack = if self.is_true("AWS_USE_DUALSTACK_ENDPOINT") { ".dualstack" } else { "" };
        let endpoint = format!("https://{bucket}.s3-fips{stack}.{region}.amazonaws.com");
        let login_endpoint = format!("https://sts-fips.{region}.amazonaws.com");

        let mut variables = vec![
            (environment::AWS_ENDPOINT_URL, &*endpoint),
            ("AWS_VIRTUAL_HOSTED_STYLE_REQUEST", "true"),
        ];
        // In GovCloud, the usual token service is the FIPS one.
        if !region.starts_with("us-gov-") && !is_set(&STS_ENDPOINT) {
            variables.push((STS_ENDPOINT, &login_endpoint));
        }
        self.with_variables(variables)
    }

    fn is_true(&self, name: &str) -> bool {
        self.variables.get(name).is_some_and(|value| value.eq_ignore_ascii_case("true"))
    }

    /// Overrides settings with those of a profile.
    #[must_use]
    pub fn with_profile(self, profile: AwsProfile) -> Self {
        let settings = self.with_variables(profile.variables());
        Self { aws_login: profile.login, ..settings }
    }

    /// The client for a store of this kind, and for its logins.
    fn client(&self, kind: BucketKind, http: &Client) -> object_store::Result<Client> {
        let bundle = self.variables.get(environment::AWS_CA_BUNDLE);
        let (BucketKind::S3, Some(path)) = (kind, bundle) else {
            return Ok(http.clone());
        };

        http.with_ca_bundle(Path::new(path)).map_err(|cause| {
            let error = ErrorKind::Local
                .error("the CA bundle for AWS cannot be used")
                .caused_by(&cause)
                .hint("set `AWS_CA_BUNDLE`, or `ca_bundle` in the profile, to a PEM file");
            object_store::Error::Generic { store: "S3", source: Box::new(error) }
        })
    }

    /// The variables that start with `prefix` and that the library knows as configuration keys.
    /// Fails if one that is used is invalid.
    fn options<K: FromStr>(&self, prefix: &str) -> object_store::Result<Vec<(K, &str)>> {
        let mut options = Vec::new();
        for (name, value) in &self.variables {
            if !name.starts_with(prefix) || self.is_unused(name) {
                continue;
            }
            check_variable(name, value)?;

            let key = match name.as_str() {
                // Terraform and OpenTofu read this variable, but `object_store` has another name
                // for the setting.
                environment::GOOGLE_OAUTH_ACCESS_TOKEN => "google_bearer_token".parse(),
                name => name.to_lowercase().parse(),
            };
            if let Ok(key) = key {
                options.push((key, value.as_str()));
            }
        }

        Ok(options)
    }

    /// Whether the library would ask for the role of the EC2 instance, which the user has turned off.
    fn has_only_disabled_role(&self) -> bool {
        let others = [environment::AWS_ACCESS_KEY_ID, environment::AWS_WEB_IDENTITY_TOKEN_FILE];

        self.is_true(environment::AWS_EC2_METADATA_DISABLED)
            && !others.iter().any(|name| self.variables.contains_key(*name))
    }

    /// Whether another setting takes the place of the variable `name`, so that its value cannot
    /// matter.
    fn is_unused(&self, name: &str) -> bool {
        let is_set = |name: &&str| self.variables.contains_key(*name);
        let has_login = self.aws_login.is_some();

        match name {
            environment::AWS_DEFAULT_REGION => is_set(&environment::AWS_REGION),
            environment::AWS_SESSION_TOKEN => has_login,
            STS_ENDPOINT | "AWS_METADATA_ENDPOINT" => {
                has_login || is_set(&environment::AWS_ACCESS_KEY_ID)
            }
            _ if environment::AWS_ENDPOINTS.contains(&name) => {
                environment::AWS_ENDPOINTS.into_iter().find(is_set) != Some(name)
            }
            _ => false,
        }
    }
}

impl BucketKind {
    /// The kind of store that the scheme of a URL selects; `None` unless it is `s3`, `gs` or `az`.
    pub fn from_scheme(scheme: &str) -> Option<Self> {
        [Self::S3, Self::Google, Self::Azure].into_iter().find(|kind| kind.scheme() == scheme)
    }

    fn scheme(self) -> &'static str {
        match self {
            Self::S3 => "s3",
            Self::Google => "gs",
            Self::Azure => "az",
        }
    }

    /// The hint for missing or invalid credentials.
    pub(crate) fn credentials_hint(self) -> &'static str {
        match self {
            Self::S3 => {
                "set `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY` and `AWS_REGION`, or name a profile of the AWS CLI in `AWS_PROFILE`"
            }
            Self::Google => {
                "set `GOOGLE_APPLICATION_CREDENTIALS` to the JSON file of a service account or a workload identity"
            }
            Self::Azure => "set `AZURE_STORAGE_ACCOUNT_NAME` and `AZURE_STORAGE_ACCOUNT_KEY`",
        }
    }
}

impl FromStr for BucketLocation {
    type Err = ParseError;

    fn from_str(text: &str) -> Result<Self, ParseError> {
        let invalid = |problem: &str| {
            ParseError::new(format!("`{text}` {problem}"))
                .hint("use a URL such as `s3://BUCKET/PREFIX`")
        };

        let (scheme, rest) = text.split_once("://").unwrap_or_default();
        let kind =
            BucketKind::from_scheme(scheme).ok_or_else(|| invalid("is not the URL of a bucket"))?;

        let (bucket, prefix) = rest.split_once('/').unwrap_or((rest, ""));
        // Azure's own containers, such as `$web` for a website, start with a dollar sign.
        let name = match kind {
            BucketKind::Azure => bucket.strip_prefix('$').unwrap_or(bucket),
            BucketKind::S3 | BucketKind::Google => bucket,
        };
        if !is_bucket_name(name) {
            return Err(invalid("has no bucket name of letters, digits, `.`, `_` and `-`"));
        }
        let prefix =
            Key::parse(prefix).map_err(|_| invalid("has a path that is not valid in a bucket"))?;

        Ok(Self { kind, bucket: bucket.to_owned(), prefix })
    }
}

/// Formats the location as a URL without a final slash.
impl fmt::Display for BucketLocation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}://{}", self.kind.scheme(), self.bucket)?;
        if self.prefix.as_ref().is_empty() { Ok(()) } else { write!(f, "/{}", self.prefix) }
    }
}

impl BucketLocation {
    /// Creates a client for the whole bucket, without making a request.
    ///
    /// Fails if a setting is invalid.
    pub fn open(
        &self,
        settings: &BucketSettings,
        http: &Client,
    ) -> object_store::Result<Arc<dyn ObjectStore>> {
        let http = settings.client(self.kind, http)?;
        let connector = BucketConnector(http.clone());
        let retry = retry_config(http.options().retry_delay);

        Ok(match self.kind {
            BucketKind::S3 => {
                let mut builder = AmazonS3Builder::new();
                for (key, value) in settings.options("AWS_")? {
                    builder = builder.with_config(key, value);
                }
                if let Some(login) = settings.aws_login.clone() {
                    let credentials = LoginCredentials { login, http };
                    builder = builder.with_credentials(Arc::new(credentials));
                } else if settings.has_only_disabled_role() {
                    builder = builder.with_credentials(Arc::new(NoCredentials));
                }

                let builder = builder.with_bucket_name(&self.bucket).with_retry(retry);
                Arc::new(builder.with_http_connector(connector).build()?)
            }
            BucketKind::Google => {
                let mut builder = GoogleCloudStorageBuilder::new();
                for (key, value) in settings.options("GOOGLE_")? {
                    builder = builder.with_config(key, value);
                }
                if let Some(login) = settings.google_login.clone() {
                    builder = builder.with_credentials(Arc::new(GoogleCredentials { login, http }));
                }

                // A batch reports its failed deletions inside a response with status 200, where they
                // would be neither retried nor masked.
                let builder = builder.with_disable_bulk_delete(true);
                let builder = builder.with_bucket_name(&self.bucket).with_retry(retry);
                Arc::new(builder.with_http_connector(connector).build()?)
            }
            BucketKind::Azure => {
                let mut builder = MicrosoftAzureBuilder::new();
                if let Some(endpoint) = settings.variables.get(environment::IDENTITY_ENDPOINT) {
                    check_variable(environment::IDENTITY_ENDPOINT, endpoint)?;
                    builder = builder.with_msi_endpoint(endpoint);
                }
                for (key, value) in settings.options("AZURE_")? {
                    builder = builder.with_config(key, value);
                }

                let builder = builder.with_container_name(&self.bucket).with_retry(retry);
                Arc::new(builder.with_http_connector(connector).build()?)
            }
        })
    }
}

/// Refuses values that the library cannot use, and names their variable: an endpoint that is not a
/// URL, a region that does not fit into one, or a key that is not a valid header value.
fn check_variable(name: &str, value: &str) -> object_store::Result<()> {
    /// Endpoint variables that [`environment`] does not list.
    const ENDPOINT_VARIABLES: [&str; 4] = [
        "AWS_ENDPOINT_URL_STS",
        "AWS_METADATA_ENDPOINT",
        "AZURE_STORAGE_ENDPOINT",
        "AZURE_ENDPOINT",
    ];
    const HEADER_VARIABLES: [&str; 6] = [
        environment::AWS_ACCESS_KEY_ID,
        environment::AWS_SESSION_TOKEN,
        environment::GOOGLE_OAUTH_ACCESS_TOKEN,
        "AWS_TOKEN",
        "AZURE_STORAGE_TOKEN",
        "GOOGLE_BEARER_TOKEN",
    ];

    let mut endpoints = ENDPOINT_VARIABLES.iter().chain(&environment::AWS_ENDPOINTS);
    let is_endpoint = [environment::GOOGLE_BASE_URL, environment::IDENTITY_ENDPOINT]
        .contains(&name)
        || endpoints.any(|endpoint| *endpoint == name);
    let is_region = [environment::AWS_REGION, environment::AWS_DEFAULT_REGION].contains(&name);
    let is_key = HEADER_VARIABLES.contains(&name);

    let problem = if is_endpoint && !is_endpoint_url(value) {
        "is not a URL such as `https://s3.example.com`"
    } else if is_region && !fits_in_host(value) {
        "is not a region such as `eu-west-1`"
    } else if is_key && !value.bytes().all(|byte| byte.is_ascii_graphic()) {
        "has characters that are not allowed in it"
    } else {
        return Ok(());
    };

    let source = format!("`{name}` {problem}").into();
    Err(object_store::Error::Generic { store: "", source })
}

/// Refuses a web identity without a role. `object_store` would sign with the role of the instance,
/// which is another identity.
fn check_web_identity(environment: &Environment) -> Result<(), Diagnostic> {
    let is_set = |name| environment.non_empty(name).is_some();
    let is_used =
        is_set(environment::AWS_WEB_IDENTITY_TOKEN_FILE) && !is_set(environment::AWS_ACCESS_KEY_ID);
    if !is_used || is_set(environment::AWS_ROLE_ARN) {
        return Ok(());
    }

    Err(ErrorKind::Authentication
        .error("`AWS_WEB_IDENTITY_TOKEN_FILE` is set, but `AWS_ROLE_ARN` is not")
        .hint("correct the variables, or unset them to use the machine's role"))
}

/// Few retries, so that an unreachable server is reported after a few seconds. They must span more
/// than one second, because Google Cloud Storage allows one write to an object in that time.
fn retry_config(first_delay: Duration) -> RetryConfig {
    // The library panics for a delay of zero.
    let init_backoff = first_delay.max(Duration::from_millis(1));
    let backoff = BackoffConfig { init_backoff, ..BackoffConfig::default() };
    RetryConfig { backoff, max_retries: 4, retry_timeout: Duration::from_mins(1) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bucket_urls_round_trip() {
        for (text, printed) in [
            ("s3://mirror", "s3://mirror"),
            ("s3://mirror/", "s3://mirror"),
            ("s3://my.mirror_1/a/b c/", "s3://my.mirror_1/a/b c"),
            ("gs://mirror/a", "gs://mirror/a"),
            ("az://mirror/a", "az://mirror/a"),
            ("az://$web/a", "az://$web/a"),
        ] {
            assert_eq!(text.parse::<BucketLocation>().unwrap().to_string(), printed);
        }
    }

    #[test]
    fn endpoints_and_tokens_are_validated_up_front() {
        for (value, is_usable) in [
            ("", true),
            ("https://s3.example", true),
            ("127.0.0.1:9000", false),
            ("s3.example", false),
            ("http://", false),
            ("https:/s3.example", false),
            ("https:s3.example", false),
            ("https:///s3.example", false),
        ] {
            let result = check_variable("AWS_ENDPOINT_URL", value);
            assert_eq!(value.is_empty() || result.is_ok(), is_usable, "{value}");
        }

        check_variable("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "true").unwrap();
        for name in ["AWS_ACCESS_KEY_ID", "GOOGLE_OAUTH_ACCESS_TOKEN", "AZURE_STORAGE_TOKEN"] {
            check_variable(name, "a\n").unwrap_err();
        }
    }

    #[test]
    fn other_urls_are_refused() {
        for text in [
            "mirror",
            "https://example.com/",
            "s3:///a",
            "s3://",
            "s3://key:secret@mirror/a",
            "s3://mirror\\..\\other/a",
            "s3://../a",
            "s3://xn--a/a",
            "s3://$web/a",
            "s3://mirror/a/../b",
            "s3://mirror/a//b",
        ] {
            assert!(text.parse::<BucketLocation>().is_err(), "{text}");
        }
    }
}
