//! The file with Google's application default credentials, for the types that `object_store` does
//! not know: workload identity federation (AIP-4117) and impersonation.
//!
//! The types hold secrets, so none of them implements `Debug`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ResultExt, UserDisplay};
use provender_foundation::secret::{Secret, sanitize_server_text};
use provender_foundation::{fs, json};
use provender_settings::{Environment, environment, home_dir};

/// The size limit for a credentials file, a token or the response of a token service, far above any
/// real one.
pub(super) const MAX_DOCUMENT_BYTES: u64 = 1 << 20;

/// The variables with Google credentials that `object_store` reads itself. They take precedence
/// over the credentials file.
const PREFERRED_VARIABLES: [&str; 5] = [
    environment::GOOGLE_OAUTH_ACCESS_TOKEN,
    "GOOGLE_BEARER_TOKEN",
    "GOOGLE_SERVICE_ACCOUNT",
    "GOOGLE_SERVICE_ACCOUNT_PATH",
    "GOOGLE_SERVICE_ACCOUNT_KEY",
];

/// The types of files that `object_store` reads itself.
const LIBRARY_TYPES: [&str; 2] = ["service_account", "authorized_user"];

const FILE_HINT: &str = "set `GOOGLE_APPLICATION_CREDENTIALS` to the path of a JSON file from Google Cloud, or `GOOGLE_OAUTH_ACCESS_TOKEN` to an access token";
const TOKEN_HINT: &str = "set `GOOGLE_OAUTH_ACCESS_TOKEN` to the output of `gcloud auth application-default print-access-token`";

/// The steps to a Google access token: redeem `grant`, then impersonate each service account in
/// turn.
pub(super) struct GoogleLogin {
    /// The file that describes the login.
    pub(super) file: PathBuf,
    pub(super) grant: Grant,
    pub(super) impersonations: Vec<Impersonation>,
}

/// The credential that is exchanged for the first access token, before any impersonation.
pub(super) enum Grant {
    /// A token of another issuer, such as a CI system.
    External(Box<ExternalAccount>, SubjectSource),
    User(AuthorizedUser),
    /// The JSON text of a service account's key.
    ServiceAccount(Secret),
}

/// A file of type `external_account`.
#[derive(Deserialize)]
pub(super) struct ExternalAccount {
    pub(super) audience: String,
    pub(super) subject_token_type: String,
    pub(super) token_url: Option<String>,
    pub(super) client_id: Option<String>,
    pub(super) client_secret: Option<String>,
    pub(super) workforce_pool_user_project: Option<String>,
    pub(super) credential_source: CredentialSource,
    service_account_impersonation_url: Option<String>,
    service_account_impersonation: Option<ImpersonationOptions>,
}

#[derive(Deserialize)]
pub(super) struct CredentialSource {
    file: Option<String>,
    url: Option<String>,
    headers: Option<BTreeMap<String, String>>,
    /// Set if the subject is a signed request to AWS. `url` then has another meaning.
    environment_id: Option<String>,
    format: Option<SubjectFormat>,
}

#[derive(Deserialize)]
struct SubjectFormat {
    /// `text` or `json`.
    #[serde(rename = "type")]
    kind: Option<String>,
    subject_token_field_name: Option<String>,
}

/// Where to read the subject token: the token of a CI system or another issuer that Google
/// exchanges for its own. It expires, so each login reads it again.
pub(super) enum SubjectSource {
    File(PathBuf),
    Url { url: String, headers: BTreeMap<String, String> },
}

/// A file of type `authorized_user` or `external_account_authorized_user`.
#[derive(Deserialize)]
pub(super) struct AuthorizedUser {
    pub(super) client_id: String,
    pub(super) client_secret: String,
    pub(super) refresh_token: String,
    #[serde(alias = "token_uri")]
    pub(super) token_url: Option<String>,
}

/// A request for the token of a service account.
pub(super) struct Impersonation {
    pub(super) url: String,
    /// The delegation chain: the service accounts between the caller and the impersonated account.
    pub(super) delegates: Vec<String>,
    pub(super) lifetime_seconds: Option<u64>,
}

#[derive(Deserialize)]
struct ImpersonationOptions {
    token_lifetime_seconds: Option<u64>,
}

/// A file of type `impersonated_service_account`.
#[derive(Deserialize)]
struct ImpersonatedAccount {
    service_account_impersonation_url: String,
    delegates: Option<Vec<String>>,
    /// The credentials of the caller who impersonates the account, in the format of a whole
    /// credentials file.
    source_credentials: Value,
}

#[derive(Deserialize)]
struct FileType {
    #[serde(rename = "type")]
    name: String,
}

/// Whether a variable or the file of `gcloud` has credentials for Google Cloud.
pub fn has_google_credentials(environment: &Environment) -> bool {
    has_preferred_variable(environment) || find_file(environment).is_some()
}

fn has_preferred_variable(environment: &Environment) -> bool {
    PREFERRED_VARIABLES.iter().any(|name| environment.non_empty(name).is_some())
}

/// The path of Google's credentials file, and its name for messages. The name omits the value of
/// `GOOGLE_APPLICATION_CREDENTIALS`, because users often put the key itself there by mistake.
fn find_file(environment: &Environment) -> Option<(PathBuf, String)> {
    let variable = environment::GOOGLE_APPLICATION_CREDENTIALS;
    if let Some(path) = environment.non_empty(variable) {
        return Some((path.trim().into(), format!("the file in `{variable}`")));
    }

    let config_dir = if cfg!(windows) {
        PathBuf::from(environment.non_empty(environment::APPDATA)?)
    } else {
        home_dir(environment)?.join(".config")
    };
    let path = config_dir.join("gcloud/application_default_credentials.json");

    let name = format!("`{}`", path.user_display());
    path.is_file().then_some((path, name))
}

impl GoogleLogin {
    /// Reads the user's file. `None` if `object_store` finds the credentials itself.
    ///
    /// Fails if the file is unreadable, malformed, or of a kind that is not supported.
    pub(super) fn load(environment: &Environment) -> Result<Option<Self>, Diagnostic> {
        if has_preferred_variable(environment) {
            return Ok(None);
        }
        let Some((path, name)) = find_file(environment) else {
            return Ok(None);
        };

        Self::read(&path).with_context(|| format!("cannot log in to Google Cloud with {name}"))
    }

    fn read(file: &Path) -> Result<Option<Self>, Diagnostic> {
        let bytes = fs::read_capped(file, MAX_DOCUMENT_BYTES).map_err(|error| {
            ErrorKind::Authentication.error(error.source.to_string()).hint(FILE_HINT)
        })?;

        let file_type: FileType = parse_json(&bytes)?;
        if LIBRARY_TYPES.contains(&file_type.name.as_str()) {
            return Ok(None);
        }
        Self::parse(file, &bytes).map(Some)
    }

    fn parse(file: &Path, bytes: &[u8]) -> Result<Self, Diagnostic> {
        let new = |grant| Self { file: file.to_owned(), grant, impersonations: Vec::new() };

        let file_type: FileType = parse_json(bytes)?;
        match file_type.name.as_str() {
            "external_account" => {
                let account: ExternalAccount = parse_json(bytes)?;
                let source = account.credential_source.subject_source()?;
                let impersonations = account.impersonation().into_iter().collect();

                Ok(Self { impersonations, ..new(Grant::External(Box::new(account), source)) })
            }
            "impersonated_service_account" => {
                let account: ImpersonatedAccount = parse_json(bytes)?;
                let source = account.source_credentials.to_string();

                let mut login = Self::parse(file, source.as_bytes())?;
                login.impersonations.push(Impersonation {
                    url: account.service_account_impersonation_url,
                    delegates: account.delegates.unwrap_or_default(),
                    lifetime_seconds: None,
                });
                Ok(login)
            }
            "authorized_user" | "external_account_authorized_user" => {
                Ok(new(Grant::User(parse_json(bytes)?)))
            }
            "service_account" => {
                Ok(new(Grant::ServiceAccount(Secret::new(String::from_utf8_lossy(bytes)))))
            }
            other => {
                let error = format!("the type `{}` is not supported", sanitize_server_text(other));
                Err(ErrorKind::Authentication.error(error).hint(TOKEN_HINT))
            }
        }
    }
}

impl ExternalAccount {
    fn impersonation(&self) -> Option<Impersonation> {
        let url = non_empty(self.service_account_impersonation_url.as_deref())?;
        let options = self.service_account_impersonation.as_ref();

        Some(Impersonation {
            url: url.to_owned(),
            delegates: Vec::new(),
            lifetime_seconds: options.and_then(|options| options.token_lifetime_seconds),
        })
    }
}

impl CredentialSource {
    fn subject_source(&self) -> Result<SubjectSource, Diagnostic> {
        let environment_id = non_empty(self.environment_id.as_deref());

        match (environment_id, non_empty(self.file.as_deref()), non_empty(self.url.as_deref())) {
            (None, Some(file), _) => Ok(SubjectSource::File(file.into())),
            (None, None, Some(url)) => {
                let headers = self.headers.clone().unwrap_or_default();
                Ok(SubjectSource::Url { url: url.to_owned(), headers })
            }
            (Some(_), _, _) | (None, None, None) => Err(ErrorKind::Authentication
                .error("a `credential_source` of AWS, a program or a certificate is not supported")
                .hint(TOKEN_HINT)),
        }
    }

    /// Extracts the subject token from `content`, the text or JSON that this source's file or URL
    /// has given.
    pub(super) fn parse_token(&self, content: &[u8]) -> Result<Secret, Diagnostic> {
        let json_format =
            self.format.as_ref().filter(|format| format.kind.as_deref() == Some("json"));
        let Some(format) = json_format else {
            return Ok(Secret::new(String::from_utf8_lossy(content).trim()));
        };

        let field = format.subject_token_field_name.as_deref().unwrap_or_default();
        let document = serde_json::from_slice::<Value>(content).unwrap_or_default();
        document[field].as_str().map(Secret::new).ok_or_else(|| {
            ErrorKind::Authentication
                .error(format!("the `credential_source` gives no JSON object with `{field}`"))
                .hint("correct its `format`, or create the credentials file again")
        })
    }
}

/// Treats an empty setting as absent, since some programs write empty strings for unused settings.
pub(super) fn non_empty(setting: Option<&str>) -> Option<&str> {
    setting.filter(|text| !text.is_empty())
}

fn parse_json<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, Diagnostic> {
    json::from_slice(bytes)
        .map_err(|error| Diagnostic::from_error(ErrorKind::Authentication, &error).hint(FILE_HINT))
}
