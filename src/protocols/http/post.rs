//! Sends forms to a token endpoint: one attempt, no redirects, no token.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use reqwest::header::{ACCEPT, ACCEPT_ENCODING, CONTENT_TYPE};
use url::{Url, form_urlencoded};

use provender_foundation::secret::{RedactedUrl, Secret};
use provender_foundation::task::boxed;

use crate::http::attempt::{ResponseStream, name_proxy, receive_with_timeout};
use crate::http::client::{Client, Pool};
use crate::http::error::HttpError;
use crate::http::get::{OverflowPolicy, read_response, with_timeout};
use crate::http::origin;
use crate::http::response::Response;

/// A form for an OAuth token endpoint.
///
/// The fields contain the authorization code and its verifier, so they are never logged or sent
/// elsewhere. Redirects are returned as responses for the caller to interpret (facts/login 3).
#[derive(Clone)]
pub struct PostRequest<'a> {
    /// The URL, including its query.
    pub url: Url,
    /// Names and values, in the order to send them.
    pub fields: &'a [(&'a str, &'a str)],
    /// The id and secret of an OAuth client, for basic authentication (RFC 6749, 2.3.1).
    pub client_login: Option<(&'a str, &'a Secret)>,
    /// The maximum size of the response in bytes.
    pub max_size: u64,
}

fn form_encode(text: &str) -> String {
    form_urlencoded::byte_serialize(text.as_bytes()).collect()
}

impl Client {
    /// Sends a form and returns the response with any status. The client's login is masked in it.
    ///
    /// Fails if the URL is not allowed, no complete response arrives, or the body is too large.
    #[boxed]
    pub async fn post_form(&self, request: &PostRequest<'_>) -> Result<Response, HttpError> {
        origin::check_scheme(&request.url)?;

        let form =
            form_urlencoded::Serializer::new(String::new()).extend_pairs(request.fields).finish();
        let login =
            request.client_login.map(|(id, secret)| (form_encode(id), secret.form_encoded()));

        tracing::info!("POST `{}`", RedactedUrl::new(&request.url));
        let client = self.client_for(Pool::Documents, &request.url, self.specified_by()).await?;

        let work = async {
            let mut builder = client
                .post(request.url.clone())
                .header(CONTENT_TYPE, "application/x-www-form-urlencoded")
                .header(ACCEPT, "application/json")
                .header(ACCEPT_ENCODING, "identity")
                .body(form);
            if let Some((id, secret)) = &login {
                builder = builder.basic_auth(id, Some(secret.expose()));
            }

            let url = &request.url;
            let response = receive_with_timeout(builder.send(), url, self.options().head_timeout());
            let response = name_proxy(response.await, self, url).await?;
            let stream = ResponseStream::new(self, response, url.clone());
            read_response(stream, request.max_size, OverflowPolicy::Fail).await
        };

        let mut response = with_timeout(self.options().request_timeout, &request.url, work).await?;

        // Mask the client's login. An error response may repeat the `Authorization` header, which
        // would then be printed (promise 5).
        if let Some((id, secret)) = login {
            let header = Secret::new(STANDARD.encode(format!("{id}:{}", secret.expose())));
            response.body = header.redact_bytes(response.body);
        }

        Ok(response)
    }
}
