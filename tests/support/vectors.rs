//! Registries and mirrors as the conformance vectors describe them: `routes` of a case, put on a
//! server.
//!
//! A route is `{status, headers?, json? | file? | body? | body_note?}`; its key is a path or
//! `METHOD path`. An unknown field is an error, so that a vector is never served differently than
//! it specifies.

use std::fs;
use std::path::PathBuf;

use serde_json::{Map, Value};

use super::registry::paths;
use super::reply::Reply;
use super::server::TestServer;
use super::tree::repository_root;

/// The path of a vector file in `tests/vectors`.
pub fn path(file: &str) -> PathBuf {
    repository_root().join("tests/vectors").join(file)
}

/// The list `vectors` of a file such as `discovery.json`.
pub fn cases(file: &str) -> Vec<Value> {
    let text = fs::read_to_string(path(file))
        .unwrap_or_else(|error| panic!("cannot read {file}: {error}"));
    let mut document: Value =
        serde_json::from_str(&text).unwrap_or_else(|error| panic!("{file}: {error}"));
    serde_json::from_value(document["vectors"].take())
        .unwrap_or_else(|error| panic!("{file}: {error}"))
}

/// The name of a case.
pub fn case_name(case: &Value) -> &str {
    case["name"].as_str().or_else(|| case["id"].as_str()).expect("every case has a name")
}

/// Serves the `routes` of a case over TLS; `None` if it has none.
pub fn serve_routes(case: &Value) -> Option<TestServer> {
    let routes = case["routes"].as_object()?;
    let server = TestServer::empty();
    for (key, route) in routes {
        server.route(key, route_reply(key, route));
    }
    Some(server)
}

/// Replaces `HOST:PORT` and `HOST` in `text` by the server's host. Routes have no such
/// placeholders.
pub fn substitute_host(text: &str, server: &TestServer) -> String {
    text.replace("HOST:PORT", "HOST").replace("HOST", &server.host())
}

/// The environment variables that a case sets.
pub fn environment(case: &Value) -> Vec<(String, String)> {
    let variables = case["env"].as_object().into_iter().flatten();
    variables.map(|(name, value)| (name.clone(), text(value).to_owned())).collect()
}

/// The response that a route describes.
pub fn route_reply(key: &str, route: &Value) -> Reply {
    let fields = route.as_object().expect("a route is an object");
    let status = fields["status"]
        .as_u64()
        .and_then(|status| u16::try_from(status).ok())
        .expect("a route has a status");

    let reply = with_body(Reply::status(status), key, fields);
    let headers = fields.get("headers").and_then(Value::as_object).into_iter().flatten();
    headers.fold(reply, |reply, (name, value)| reply.header(name, text(value)))
}

fn with_body(mut reply: Reply, key: &str, fields: &Map<String, Value>) -> Reply {
    for (field, value) in fields {
        match field.as_str() {
            "status" | "headers" => {}
            "json" => {
                reply = Reply {
                    body: value.to_string().into(),
                    ..reply.header("Content-Type", "application/json")
                }
            }
            "file" => reply.body = file(text(value)).into(),
            "body" => reply.body = text(value).to_owned().into(),
            "body_note" => reply.body = padded_discovery_document(key, text(value)).into(),
            other => panic!("{key}: unknown field `{other}`"),
        }
    }
    reply
}

fn file(relative: &str) -> Vec<u8> {
    fs::read(path(relative)).unwrap_or_else(|error| panic!("cannot read {relative}: {error}"))
}

/// The body for the note `large body, N bytes`: a discovery document, padded with spaces to N bytes.
fn padded_discovery_document(key: &str, note: &str) -> String {
    assert_eq!(key, paths::DISCOVERY, "only the discovery document is known to be padded");

    let size = note.strip_prefix("large body, ").and_then(|rest| rest.strip_suffix(" bytes"));
    let size: usize =
        size.and_then(|size| size.parse().ok()).unwrap_or_else(|| panic!("unknown note `{note}`"));

    let document = format!("{{\"providers.v1\":\"{}\"}}", paths::PROVIDERS);
    let blanks = " ".repeat(size - document.len());
    document + &blanks
}

fn text(value: &Value) -> &str {
    value.as_str().expect("the vectors have text here")
}

/// The directory in `PROVENDER_DATA`, with files of public repositories. Their licences keep them
/// out of this one, so tests that call this are `#[ignore]`d.
pub fn data_dir() -> PathBuf {
    std::env::var_os("PROVENDER_DATA").expect("PROVENDER_DATA names the data").into()
}
