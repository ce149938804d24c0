//! Requests a token from a token endpoint: one form, no redirects, a limited response size
//! (facts/login 2.6, 2.7).

use url::Url;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ResultExt};
use provender_foundation::secret::RedactedUrl;

use crate::http::{Client, PostRequest};
use crate::login::oauth::token_response::{TokenResponse, TokenResponseError};

/// The size limit for a token response, the same as in Terraform and OpenTofu.
const MAX_RESPONSE_SIZE: u64 = 1 << 20;

/// Posts `fields` to `endpoint`. An OAuth error is an authentication error; any other invalid
/// response is a remote error.
pub(crate) async fn request_token(
    http: &Client,
    endpoint: &Url,
    fields: &[(&str, &str)],
) -> Result<TokenResponse, Diagnostic> {
    let request = PostRequest {
        url: endpoint.clone(),
        fields,
        client_login: None,
        max_size: MAX_RESPONSE_SIZE,
    };
    let response = http.post_form(&request).await;
    let response = response.context("cannot reach the token endpoint")?;

    let content_type = response.content_type.as_deref();
    let location = response.header("location");
    let parsed = TokenResponse::parse(response.status, content_type, location, &response.body);
    parsed.map_err(|cause| no_token(endpoint, &cause))
}

fn no_token(endpoint: &Url, cause: &TokenResponseError) -> Diagnostic {
    let error_kind = match cause {
        TokenResponseError::Rejected(_)
        | TokenResponseError::Redirected { oauth_error: Some(_) } => ErrorKind::Authentication,
        TokenResponseError::Redirected { oauth_error: None }
        | TokenResponseError::Status { .. }
        | TokenResponseError::Malformed { .. }
        | TokenResponseError::MissingToken
        | TokenResponseError::UnusableToken
        | TokenResponseError::InvalidExpiry => ErrorKind::Remote,
    };

    error_kind
        .error(format!("no token from `{}`", RedactedUrl::new(endpoint)))
        .caused_by(cause)
        .hint("try again; if it keeps failing, contact the operator of the host")
}
