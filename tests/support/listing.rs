//! The paged listing of a registry. Names are `NAMESPACE/TYPE` or `NAMESPACE/NAME/SYSTEM`, with an
//! optional `@VERSION`.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::reply::Reply;
use super::request::Request;
use super::server::TestServer;

/// The most entries on a page, whatever the client requests.
pub const MAX_PAGE_ENTRIES: usize = 15;

/// Lists `names` below `/v1/KIND/`, as a whole and by namespace. `kind` is `providers` or
/// `modules`.
pub fn list(server: &TestServer, kind: &'static str, names: &[impl AsRef<str>]) {
    let mut by_namespace = BTreeMap::from([("", Vec::new())]);
    for name in names.iter().map(AsRef::as_ref) {
        let (namespace, _) = name.split_once('/').expect("a name has a namespace");
        for key in ["", namespace] {
            by_namespace.entry(key).or_default().push(name.to_owned());
        }
    }

    for (namespace, names) in by_namespace {
        server.route_fn(&format!("/v1/{kind}/{namespace}"), move |request| {
            let start = parameter(request, "offset").min(names.len());
            let end = (start + parameter(request, "limit").min(MAX_PAGE_ENTRIES)).min(names.len());
            Reply::json(&listing_page(kind, &names[start..end], (end < names.len()).then_some(end)))
        });
    }
}

/// One page of `providers` or `modules`.
pub fn listing_page(kind: &str, names: &[impl AsRef<str>], next_offset: Option<usize>) -> Value {
    let entries: Vec<Value> = names.iter().map(|name| entry(name.as_ref())).collect();
    json!({ "meta": { "next_offset": next_offset }, kind: entries })
}

/// The `offset` or the `limit` of a request for a page.
pub fn parameter(request: &Request, name: &str) -> usize {
    let mut pairs = request.target.split(['?', '&']).filter_map(|pair| pair.split_once('='));
    let (_, value) = pairs.find(|(key, _)| *key == name).expect("the query has the parameter");
    value.parse().expect("the parameter is a number")
}

fn entry(name: &str) -> Value {
    let (address, version) = name.split_once('@').unwrap_or((name, "1.0.0"));
    let parts = ["namespace", "name", "provider"].into_iter().zip(address.split('/'));
    parts.chain([("version", version)]).collect()
}
