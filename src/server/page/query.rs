//! Reads and builds the query strings of pages.

use axum::http::request::Parts;
use url::form_urlencoded;

use crate::routing::request::query_parameter;

/// How many characters of a query parameter are used. The rest is ignored.
const MAX_PARAMETER_LEN: usize = 200;

/// The value of a query parameter; empty if there is none.
pub(super) fn parameter(request: &Parts, name: &str) -> String {
    let value = query_parameter(request, name).unwrap_or_default();
    value.trim().chars().take(MAX_PARAMETER_LEN).collect()
}

/// A link to the current page with these parameters. Empty ones are left out.
pub(super) fn query_link(parameters: &[(&str, &str)]) -> String {
    let parameters = parameters.iter().filter(|(_, value)| !value.is_empty());
    let query = form_urlencoded::Serializer::new(String::new()).extend_pairs(parameters).finish();
    format!("?{query}")
}
