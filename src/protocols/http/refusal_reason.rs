//! Reads the reason that a server or a proxy gives for status 403.
//!
//! The body is untrusted, and may repeat a secret of the request in any form (promise 5).

use serde_json::Value;
use url::Url;

use provender_foundation::secret::{Secret, sanitize_server_text, sent_path_tokens};
use provender_foundation::text;

use crate::http::basic_auth::url_secrets;
use crate::http::proxy::ProxyUrl;
use crate::http::response::Response;

/// The members of a JSON error that have its text, at any depth.
const TEXT_MEMBERS: [&str; 5] = ["errors", "error", "detail", "message", "title"];

/// The secrets that a request for `url` has sent to the server or to the proxy of `response`.
pub(super) fn sent_secrets(response: &Response, url: &Url, bearer: Option<&Secret>) -> Vec<Secret> {
    let proxy_login = response.details.proxy.iter().flat_map(ProxyUrl::secrets);
    let in_url = sent_path_tokens(url).into_iter().chain(url_secrets(url));
    proxy_login.chain(in_url).chain(bearer.cloned()).collect()
}

/// The reason in a plain text or in JSON, as one short line without `secrets`.
pub(super) fn refusal_reason(response: &Response, secrets: &[Secret]) -> Option<String> {
    if response.status != 403 {
        return None;
    }

    let mask = |body, secret: &Secret| secret.redact_bytes(body);
    let body = secrets.iter().fold(response.body.clone(), mask);
    let body = text::decode(&body);

    let media_type = response.content_type.as_deref()?.to_ascii_lowercase();
    let reason = if media_type.starts_with("text/plain") {
        body.into_owned()
    } else if media_type.contains("json") {
        find_text(&serde_json::from_str(&body).ok()?)?.to_owned()
    } else {
        return None;
    };

    // An escape or a line break may have hidden a secret from the mask above.
    let words: Vec<_> = reason.split(|c: char| c.is_whitespace() || c.is_control()).collect();
    let joined = words.concat();
    if joined.is_empty() || secrets.iter().any(|secret| !secret.find_ranges(&joined).is_empty()) {
        return None;
    }

    let words: Vec<_> = words.into_iter().filter(|word| !word.is_empty()).collect();
    Some(sanitize_server_text(&words.join(" ").replace('`', "'")))
}

fn find_text(error: &Value) -> Option<&str> {
    match error {
        Value::String(text) => Some(text),
        Value::Array(errors) => errors.iter().find_map(find_text),
        Value::Object(members) => {
            TEXT_MEMBERS.iter().find_map(|name| find_text(members.get(*name)?))
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => None,
    }
}
