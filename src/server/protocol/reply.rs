//! [`Reply`]: the successful responses of the registry and network mirror protocols.

use axum::http::HeaderValue;
use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use jiff::Timestamp;
use serde::Serialize;
use serde_json::json;

use provender_protocols::registry::ReleaseResponse;

/// The header with the source address of a module.
pub(crate) const MODULE_LOCATION: &str = "x-terraform-get";

const JSON: &str = "application/json";

/// A successful response. Its variant determines the headers.
pub(crate) enum Reply {
    /// JSON that is equal for all clients: a version list or a catalog.
    List(Bytes),
    /// JSON that depends on the client's token or on its address for the server.
    Metadata(Bytes),
    /// The release date of a version, if it is known.
    ReleaseDate(Option<Timestamp>),
    /// SHA256SUMS or its signature.
    Checksums(Bytes),
    /// The source address of a module's package.
    ModuleLocation(String),
    /// A download, which has its own status and headers.
    Package(Response),
}

impl IntoResponse for Reply {
    fn into_response(self) -> Response {
        match self {
            Self::List(body) => document(JSON, "no-cache", body),
            Self::Metadata(body) => document(JSON, "no-store", body),
            Self::ReleaseDate(published_at) => {
                document(JSON, "no-cache", to_json(&ReleaseResponse { published_at }))
            }
            Self::Checksums(body) => document("application/octet-stream", "no-cache", body),
            Self::ModuleLocation(location) => {
                let body = Self::Metadata(to_json(&json!({ "location": location })));

                // Terraform reads only the header (facts/modules 2.3). Pass bytes, because `http`
                // refuses a string with non-ASCII characters, which a subdirectory may have.
                ([(MODULE_LOCATION, location.into_bytes())], body).into_response()
            }
            Self::Package(response) => response,
        }
    }
}

pub(crate) fn to_json(document: &impl Serialize) -> Bytes {
    serde_json::to_vec(document).expect("texts make JSON").into()
}

fn document(content_type: &'static str, cache_control: &'static str, body: Bytes) -> Response {
    let headers = [
        (CONTENT_TYPE, HeaderValue::from_static(content_type)),
        (CACHE_CONTROL, HeaderValue::from_static(cache_control)),
    ];

    (headers, body).into_response()
}
