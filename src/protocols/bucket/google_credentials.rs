//! Gets the access token of a [`GoogleLogin`].
//!
//! Only the user's file chooses the servers. No request follows a redirect, which would carry its
//! secrets elsewhere, and secrets are masked in error responses, which would otherwise put them
//! into logs (promise 5).

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use async_trait::async_trait;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use object_store::CredentialProvider;
use object_store::gcp::{GcpCredential, GoogleCloudStorageBuilder};
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::sync::Mutex;
use url::{Url, form_urlencoded};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ResultExt};
use provender_foundation::fs;
use provender_foundation::json::{from_slice, invalid_as_none};
use provender_foundation::secret::{RedactedUrl, Secret, sanitize_server_text};

use crate::bucket::connector::{BucketConnector, check_metadata_access};
use crate::bucket::google_login::{
    AuthorizedUser, ExternalAccount, GoogleLogin, Grant, Impersonation, MAX_DOCUMENT_BYTES,
    SubjectSource, non_empty,
};
use crate::credentials::usable_token;
use crate::http::{
    Client, DocumentRequest, Method, RequestBody, RetryPolicy, SpecifiedBy, is_permanent_status,
};

const EXCHANGE_URL: &str = "https://sts.googleapis.com/v1/token";
const REFRESH_URL: &str = "https://oauth2.googleapis.com/token";

/// The OAuth scope of all requested tokens. Impersonation needs this broad scope; IAM roles still
/// limit each token.
const SCOPE: &str = "https://www.googleapis.com/auth/cloud-platform";

/// Google's default for the lifetime of a token. No token is used for longer.
const LIFETIME_SECONDS: u64 = 3600;

/// A token is renewed this long before it expires.
const EXPIRY_MARGIN: Duration = Duration::from_mins(2);

/// Where the services of Google and of CI systems explain an error, as JSON pointers.
const ERROR_FIELDS: [&str; 4] = ["/error_description", "/error/message", "/error", "/message"];

/// The tokens by file, and by whether they may come from a metadata endpoint. All buckets share
/// them, so that a run logs in once, and not for each module.
static CACHE: Mutex<BTreeMap<(PathBuf, bool), AccessToken>> = Mutex::const_new(BTreeMap::new());

/// Supplies the Google store of `object_store` with tokens. Logs in at the first request.
pub(super) struct GoogleCredentials {
    pub(super) login: Arc<GoogleLogin>,
    pub(super) http: Client,
}

struct AccessToken {
    value: Secret,
    expiry: SystemTime,
}

/// The response of a token endpoint, or of an impersonation.
#[derive(Deserialize)]
struct IssuedToken {
    #[serde(alias = "accessToken")]
    access_token: String,
    #[serde(default, deserialize_with = "invalid_as_none")]
    expires_in: Option<u64>,
}

struct LoginRequest<'a> {
    method: Method,
    url: &'a str,
    /// The request headers. The last word of each value is treated as a secret, and masked in error
    /// responses.
    headers: Vec<(&'a str, String)>,
    body: RequestBody,
    /// Further secrets of the request to mask in error responses, such as a token in the body.
    secrets: Vec<Secret>,
}

/// Leaves out the login, which has secrets.
impl fmt::Debug for GoogleCredentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("GoogleCredentials").finish_non_exhaustive()
    }
}

#[async_trait]
impl CredentialProvider for GoogleCredentials {
    type Credential = GcpCredential;

    async fn get_credential(&self) -> object_store::Result<Arc<GcpCredential>> {
        let token = self.current().await.context("cannot log in to Google Cloud");
        let token = token.map_err(|error| object_store::Error::Generic {
            store: "GCS",
            source: Box::new(error),
        })?;

        Ok(Arc::new(GcpCredential { bearer: token.expose().to_owned() }))
    }
}

impl GoogleCredentials {
    async fn current(&self) -> Result<Secret, Diagnostic> {
        let key = (self.login.file.clone(), self.http.specified_by() == SpecifiedBy::User);

        let mut cache = CACHE.lock().await;
        if let Some(cached) = cache.get(&key)
            && cached.expiry > SystemTime::now() + EXPIRY_MARGIN
        {
            return Ok(cached.value.clone());
        }

        let token = self.log_in().await?;
        let value = token.value.clone();
        cache.insert(key, token);
        Ok(value)
    }

    async fn log_in(&self) -> Result<AccessToken, Diagnostic> {
        let mut token = match &self.login.grant {
            Grant::External(account, source) => self.exchange(account, source).await?,
            Grant::User(user) => self.refresh(user).await?,
            Grant::ServiceAccount(key) => self.sign(key).await?,
        };

        for impersonation in &self.login.impersonations {
            token = self.impersonate(impersonation, &token.value).await?;
        }
        Ok(token)
    }

    /// Exchanges the token of another issuer (RFC 8693).
    async fn exchange(
        &self,
        account: &ExternalAccount,
        source: &SubjectSource,
    ) -> Result<AccessToken, Diagnostic> {
        let content = self.read_subject(source).await?;
        let subject = account.credential_source.parse_token(&content)?;

        let mut fields = vec![
            ("grant_type", "urn:ietf:params:oauth:grant-type:token-exchange"),
            ("requested_token_type", "urn:ietf:params:oauth:token-type:access_token"),
            ("audience", account.audience.as_str()),
            ("scope", SCOPE),
            ("subject_token_type", account.subject_token_type.as_str()),
            ("subject_token", subject.expose()),
        ];

        // The user project is sent only without an OAuth client, because a client already belongs
        // to a project.
        let client_id = non_empty(account.client_id.as_deref());
        let project = non_empty(account.workforce_pool_user_project.as_deref());
        let options = project.map(|project| json!({ "userProject": project }).to_string());
        if let (Some(options), None) = (&options, client_id) {
            fields.push(("options", options.as_str()));
        }

        let url = non_empty(account.token_url.as_deref()).unwrap_or(EXCHANGE_URL);
        let mut request = LoginRequest::form(url, &fields, subject.clone());
        if let (Some(id), Some(secret)) = (client_id, non_empty(account.client_secret.as_deref())) {
            request.add_client(id, secret);
        }

        self.request_token(request, LIFETIME_SECONDS).await
    }

    async fn read_subject(&self, source: &SubjectSource) -> Result<Vec<u8>, Diagnostic> {
        match source {
            SubjectSource::File(path) => {
                fs::read_capped(path, MAX_DOCUMENT_BYTES).map_err(|error| {
                    Diagnostic::from_error(ErrorKind::Authentication, &error)
                        .hint("write the token of your CI system to this file first")
                })
            }
            SubjectSource::Url { url, headers } => self.send(LoginRequest::get(url, headers)).await,
        }
    }

    /// Redeems a refresh token (RFC 6749, 6).
    async fn refresh(&self, user: &AuthorizedUser) -> Result<AccessToken, Diagnostic> {
        let url = non_empty(user.token_url.as_deref()).unwrap_or(REFRESH_URL);
        let token = user.refresh_token.as_str();
        let fields = [("grant_type", "refresh_token"), ("refresh_token", token)];

        let mut request = LoginRequest::form(url, &fields, Secret::new(token));
        request.add_client(&user.client_id, &user.client_secret);
        self.request_token(request, LIFETIME_SECONDS).await
    }

    /// Has `object_store` sign a token with a service account's key. That takes no request.
    async fn sign(&self, key: &Secret) -> Result<AccessToken, Diagnostic> {
        // Drop the errors of `object_store`, because they quote the private key.
        let unusable = |_: object_store::Error| {
            ErrorKind::Authentication
                .error("the key in `source_credentials` cannot be used")
                .hint("create the credentials file again")
        };

        let store = GoogleCloudStorageBuilder::new()
            .with_service_account_key(key.expose())
            .with_bucket_name("unused")
            .with_http_connector(BucketConnector(self.http.clone()))
            .build()
            .map_err(unusable)?;
        let credential = store.credentials().get_credential().await.map_err(unusable)?;

        // The token is used only once, for the impersonation.
        Ok(AccessToken {
            value: Secret::new(credential.bearer.as_str()),
            expiry: SystemTime::now(),
        })
    }

    /// Calls `generateAccessToken` of the IAM credentials API.
    async fn impersonate(
        &self,
        impersonation: &Impersonation,
        caller: &Secret,
    ) -> Result<AccessToken, Diagnostic> {
        let seconds = impersonation.lifetime_seconds.unwrap_or(LIFETIME_SECONDS);
        let body = json!({
            "scope": [SCOPE],
            "delegates": impersonation.delegates,
            "lifetime": format!("{seconds}s"),
        });

        let request = LoginRequest {
            method: Method::POST,
            url: &impersonation.url,
            headers: vec![
                ("content-type", "application/json".to_owned()),
                ("authorization", format!("Bearer {}", caller.expose())),
            ],
            body: RequestBody::Bytes(body.to_string().into()),
            secrets: Vec::new(),
        };
        self.request_token(request, seconds).await
    }

    /// Sends `request` and parses the issued token. The token expires after `default_seconds`
    /// unless the response gives a lifetime.
    async fn request_token(
        &self,
        request: LoginRequest<'_>,
        default_seconds: u64,
    ) -> Result<AccessToken, Diagnostic> {
        let started = SystemTime::now();
        let body = self.send(request).await?;

        let no_token = || {
            ErrorKind::Remote
                .error("the token service sent no usable token")
                .hint("check the URLs in the credentials file, and your proxy")
        };
        let issued: IssuedToken =
            from_slice(&body).map_err(|error| no_token().caused_by(&error))?;
        let value = usable_token(&Secret::new(issued.access_token)).ok_or_else(no_token)?;

        let seconds = issued.expires_in.unwrap_or(default_seconds).min(LIFETIME_SECONDS);
        Ok(AccessToken { value, expiry: started + Duration::from_secs(seconds) })
    }

    /// Returns the body of a successful response.
    async fn send(&self, request: LoginRequest<'_>) -> Result<Vec<u8>, Diagnostic> {
        let secrets = request.all_secrets();
        let url = Url::parse(request.url).map_err(|cause| {
            let error = ErrorKind::Authentication.error("the credentials file has an invalid URL");
            error.caused_by(&cause).hint("create the credentials file again")
        })?;
        check_metadata_access(&self.http, &url)?;

        let document = DocumentRequest {
            headers: request.headers,
            max_redirects: 0,
            retry: RetryPolicy::new(2),
            ..DocumentRequest::new(url, MAX_DOCUMENT_BYTES)
        };
        let response = self.http.send(request.method, request.body, &document).await?;
        if response.is_success() {
            return Ok(response.body);
        }

        let body = secrets.iter().fold(response.body, |body, secret| secret.redact_bytes(body));
        Err(status_error(&document.url, response.status, &body))
    }
}

impl<'a> LoginRequest<'a> {
    fn get(url: &'a str, headers: &'a BTreeMap<String, String>) -> Self {
        Self {
            method: Method::GET,
            url,
            headers: headers.iter().map(|(name, value)| (name.as_str(), value.clone())).collect(),
            body: RequestBody::Empty,
            secrets: Vec::new(),
        }
    }

    /// A `POST` request with `fields` as a form. `secret` is the field value to mask in error
    /// responses.
    fn form(url: &'a str, fields: &[(&str, &str)], secret: Secret) -> Self {
        let form = form_urlencoded::Serializer::new(String::new()).extend_pairs(fields).finish();

        Self {
            method: Method::POST,
            url,
            headers: vec![("content-type", "application/x-www-form-urlencoded".to_owned())],
            body: RequestBody::Bytes(form.into()),
            secrets: vec![secret],
        }
    }

    /// Authenticates an OAuth client.
    fn add_client(&mut self, id: &str, secret: &str) {
        let login = STANDARD.encode(format!("{id}:{secret}"));
        self.headers.push(("authorization", format!("Basic {login}")));
        self.secrets.push(Secret::new(secret));
    }

    fn all_secrets(&self) -> Vec<Secret> {
        let words = self.headers.iter().filter_map(|(_, value)| value.rsplit(' ').next());
        words.map(Secret::new).chain(self.secrets.iter().cloned()).collect()
    }
}

/// The error for a response whose `body` has its secrets masked.
fn status_error(url: &Url, status: u16, body: &[u8]) -> Diagnostic {
    let document = serde_json::from_slice::<Value>(body).unwrap_or_default();
    let reason = ERROR_FIELDS.iter().find_map(|field| document.pointer(field)?.as_str());
    let reason =
        reason.map_or_else(String::new, |text| format!(": {}", sanitize_server_text(text)));
    let message = format!("`{}` responded with status {status}{reason}", RedactedUrl::new(url));

    if is_permanent_status(status) {
        let hint =
            "test the credentials file with `gcloud auth application-default print-access-token`";
        ErrorKind::Authentication.error(message).hint(hint)
    } else {
        ErrorKind::Remote.error(message).hint("try again later")
    }
}
