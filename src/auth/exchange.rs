//! Requests a token from a token endpoint: one form, no redirects, a limited response size
//! (facts/login 2.6, 2.7).

use url::Url;

use crate::document::oauth::{TokenResponse, TokenResponseError};
use crate::failure::{Diagnostic, ExitCode, ResultExt};
use crate::http::{Client, PostRequest};
use crate::secret::RedactedUrl;

/// The same limit as in the tools.
const ANSWER_CAP: u64 = 1 << 20;

pub async fn request_token(
    http: &Client,
    endpoint: &Url,
    fields: &[(&str, &str)],
) -> Result<TokenResponse, Diagnostic> {
    let request = PostRequest { url: endpoint.clone(), fields, cap: ANSWER_CAP };
    let answer = http.post_form(&request).await;
    let answer = answer.context("cannot reach the token endpoint")?;
    let content_type = answer.content_type.as_deref();
    let location = answer.header("location");
    let parsed = TokenResponse::parse(answer.status, content_type, location, &answer.body);
    parsed.map_err(|cause| no_token(endpoint, &cause))
}

fn no_token(endpoint: &Url, cause: &TokenResponseError) -> Diagnostic {
    let exit_code = match cause {
        TokenResponseError::Refused(_) | TokenResponseError::Redirected { refusal: Some(_) } => {
            ExitCode::Authentication
        }
        TokenResponseError::Redirected { refusal: None }
        | TokenResponseError::Status { .. }
        | TokenResponseError::Malformed { .. }
        | TokenResponseError::MissingToken
        | TokenResponseError::UnusableToken
        | TokenResponseError::Expiry => ExitCode::Remote,
    };
    exit_code
        .error(format!("no token from `{}`", RedactedUrl::of(endpoint)))
        .caused_by(cause)
        .hint("try again; if it keeps failing, contact the operator of the host")
}
