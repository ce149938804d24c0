//! Requests a token from a token endpoint: one form, no redirects, a limited response size
//! (facts/login 2.6, 2.7).

use url::Url;

use crate::document::oauth::{TokenResponse, TokenResponseError};
use crate::failure::{Classification, Classify, ExitCode};
use crate::http::{Client, HttpError, PostRequest};
use crate::secret::RedactedUrl;

/// The same limit as in the tools.
const ANSWER_CAP: u64 = 1 << 20;

#[derive(Debug, thiserror::Error)]
pub enum ExchangeError {
    #[error("cannot reach the token endpoint")]
    Request(#[source] HttpError),
    #[error("no token from `{endpoint}`")]
    Answer { endpoint: RedactedUrl, source: TokenResponseError },
}

impl Classify for ExchangeError {
    fn classify(&self) -> Classification {
        let exit_code = match self {
            Self::Request(error) => return error.classify(),
            Self::Answer { source, .. } => match source {
                TokenResponseError::Refused(_)
                | TokenResponseError::Redirected { refusal: Some(_) } => ExitCode::Authentication,
                TokenResponseError::Redirected { refusal: None }
                | TokenResponseError::Status { .. }
                | TokenResponseError::Malformed { .. }
                | TokenResponseError::MissingToken
                | TokenResponseError::UnusableToken
                | TokenResponseError::Expiry => ExitCode::Remote,
            },
        };
        exit_code.hint("try again; if it keeps failing, contact the operator of the host")
    }
}

pub async fn request_token(
    http: &Client,
    endpoint: &Url,
    fields: &[(&str, &str)],
) -> Result<TokenResponse, ExchangeError> {
    let request = PostRequest { url: endpoint.clone(), fields, cap: ANSWER_CAP };
    let answer = http.post_form(&request).await;
    let answer = answer.map_err(ExchangeError::Request)?;
    let content_type = answer.content_type.as_deref();
    let location = answer.header("location");
    let parsed = TokenResponse::parse(answer.status, content_type, location, &answer.body);
    parsed.map_err(|source| ExchangeError::Answer { endpoint: RedactedUrl::of(endpoint), source })
}
