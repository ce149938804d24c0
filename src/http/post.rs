//! Sends forms to a token endpoint: one attempt, no redirects, no token.

use reqwest::header::{ACCEPT, ACCEPT_ENCODING, CONTENT_TYPE};
use url::{Url, form_urlencoded};

use crate::http::exchange::{Reply, receive};
use crate::http::get::{read_answer, within};
use crate::http::realm;
use crate::http::{Answer, Client, HttpError, Overflow, TransportKind};
use crate::secret::RedactedUrl;

/// A form for the token endpoint of `login.v1`.
///
/// The fields contain the authorization code and its verifier, so they are never logged or sent
/// elsewhere. Redirects are returned as responses for the caller to interpret (facts on login, 3).
#[derive(Clone)]
pub struct PostRequest<'a> {
    /// The URL, including its query.
    pub url: Url,
    /// Names and values, in the order to send them.
    pub fields: &'a [(&'a str, &'a str)],
    /// The maximum size of the response in bytes.
    pub cap: u64,
}

impl Client {
    /// Sends a form and returns the response with any status.
    pub async fn post_form(&self, request: &PostRequest<'_>) -> Result<Answer, HttpError> {
        realm::check_scheme(&request.url)?;
        let form =
            form_urlencoded::Serializer::new(String::new()).extend_pairs(request.fields).finish();
        let limits = self.limits();
        tracing::info!("POST `{}`", RedactedUrl::of(&request.url));
        let client = self.client_for(self.documents(), &request.url, self.by());
        let client = client.await?;
        let work = async {
            let sending = client
                .post(request.url.clone())
                .header(CONTENT_TYPE, "application/x-www-form-urlencoded")
                .header(ACCEPT, "application/json")
                .header(ACCEPT_ENCODING, "identity")
                .body(form)
                .send();
            let url = request.url.clone();
            let response = receive(sending, &url, TransportKind::Stalled, limits.head).await?;
            let reply = Reply::new(response, url, self.by());
            read_answer(reply, request.cap, Overflow::Refuse, limits).await
        };
        let answer = within(self.request_timeout(), &request.url, work).await;
        answer.map_err(|error| error.into_error(1))
    }
}
