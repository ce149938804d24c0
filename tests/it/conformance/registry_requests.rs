//! `registry-responses.json`, the cases about which requests get a token.

use std::collections::BTreeSet;

use provender_foundation::address::PackageId;
use provender_protocols::registry::ProviderRegistryError;
use provender_settings::Environment;
use provender_test_support::registry::paths;
use provender_test_support::vectors::cases;
use provender_test_support::{ProviderSpec, Reply, TestRegistry, TestServer};
use serde_json::{Value, json};

use super::registry_client::{Clients, block_on, demo_provider, hostname};
use super::support::{Report, check_eq, text_at};

const ADDRESS: &str = "acme/demo";

#[test]
fn requests_match_those_of_the_tools() {
    let mut report = Report::new("registry-responses.json");
    for case in cases("registry-responses.json") {
        let name = text_at(&case, "name");
        match name {
            "token sent to discovery and the two API calls only" => {
                report.case(name, token_goes_to(&case));
            }
            // Deviation: a token belongs to scheme, host and port, so another port does not get it.
            "redirect of an API call to another port of the same hostname keeps the token" => {
                report.case(name, redirect_to_other_port());
            }
            "redirect of discovery to another hostname drops the token" => {
                report.case(name, redirect_to_other_host());
            }
            "TF_TOKEN_<host> wins over credentials block; host part must include a non-default port" =>
            {
                report.case(name, variable_wins());
            }
            "netrc is used only for the archive (terraform 1.11.4; basic auth on HEAD and GET)" => {
                report.skip(name, "is seen with the whole program: `security::secrets`");
            }
            "user agents" => {
                report.skip(name, "this program names itself; see `http::options`");
            }
            _ if case.get("routes").is_some() => {
                report.skip(name, "is run in `registries`");
            }
            _ => panic!("no test runs `{name}`"),
        }
    }

    report.finish();
}

/// A server with a discovery document and a list of versions.
fn serve_registry(versions: &Value) -> TestServer {
    let server = TestServer::empty();
    announce(&server);
    server.route(&paths::versions(ADDRESS), Reply::json(versions));
    server
}

fn announce(server: &TestServer) {
    let document = json!({ "providers.v1": paths::PROVIDERS });
    server.route(paths::DISCOVERY, Reply::json(&document));
}

fn listed(
    server: &TestServer,
    clients: &Clients,
) -> Result<Vec<String>, Box<ProviderRegistryError>> {
    let registry = clients.registry();
    let addr = demo_provider(server);
    let response = block_on(registry.available_versions(&addr))?;
    let versions = response.versions.iter();
    Ok(versions.map(|offer| offer.version.to_string()).collect())
}

/// An environment with a `credentials` block for `server`, and optionally a `TF_TOKEN_*` variable.
/// The CLI configuration file lives as long as the returned directory.
fn credentials(server: &TestServer, variable: Option<&str>) -> (Environment, tempfile::TempDir) {
    let directory = tempfile::tempdir().expect("a temporary directory can be made");
    let file = directory.path().join("cli.tfrc");
    let host = server.host();
    let block = format!("credentials \"{host}\" {{\n  token = \"from-block\"\n}}\n");
    std::fs::write(&file, block).expect("it can be written to");

    let file = file.to_str().expect("a temporary path is text").to_owned();
    let mut pairs = vec![("TF_CLI_CONFIG_FILE".to_owned(), file)];
    pairs.extend(variable.map(|token| (format!("TF_TOKEN_{host}"), token.to_owned())));
    (pairs.into_iter().collect(), directory)
}

/// The paths of the requests that carried `Authorization`.
fn authorized(server: &TestServer) -> BTreeSet<String> {
    let requests = server.requests().into_iter();
    requests
        .filter(|request| request.header("authorization").is_some())
        .map(|request| request.path().to_owned())
        .collect()
}

/// Checks the requests for metadata, SHA256SUMS and the signature. The command tests in `security`
/// check that archive downloads get no token.
fn token_goes_to(case: &Value) -> Result<(), String> {
    let registry = TestRegistry::new([ProviderSpec::new(ADDRESS).version("1.0.0")]);
    let (environment, _directory) = credentials(&registry, None);
    let clients = Clients::with_environment(&registry, &environment);
    let client = clients.registry();
    let id = PackageId {
        addr: demo_provider(&registry),
        version: "1.0.0".parse().expect("a version"),
        platform: "linux_amd64".parse().expect("a platform"),
    };

    let result = block_on(async {
        client.available_versions(&id.addr).await?;
        let offer = client.package(&id).await?;
        client.fetch_document(&offer.shasums_url, "sums").await?;
        client.fetch_document(&offer.signature_url, "signature").await
    });
    result.map_err(|error| error.to_string())?;

    let path_of = |call: &Value| match call.as_str().expect("the name of a call") {
        "discovery" => paths::DISCOVERY.to_owned(),
        "versions" => paths::versions(ADDRESS),
        "download" => paths::download(ADDRESS, "1.0.0", "linux_amd64"),
        other => panic!("unknown call `{other}`"),
    };
    let calls = case["expect"]["authorization_on"].as_array();
    let expected = calls.expect("a list of calls").iter().map(path_of).collect();
    check_eq(&authorized(&registry), &expected)?;
    check_eq(&registry.requests().len(), &5)
}

fn redirect_to_other_port() -> Result<(), String> {
    let other = serve_registry(&json!({ "versions": [{ "version": "1.0.0" }] }));
    let server = TestServer::empty();
    announce(&server);
    let path = paths::versions(ADDRESS);
    server.route(&path, Reply::redirect(&other.url(&path)));
    let (environment, _directory) = credentials(&server, None);
    let clients = Clients::with_environment(&server, &environment);

    listed(&server, &clients).map_err(|error| error.to_string())?;

    check_eq(&authorized(&server).len(), &2)?;
    check_eq(&authorized(&other), &BTreeSet::new())?;
    check_eq(&other.request_lines(), &vec![format!("GET {path}")])
}

fn redirect_to_other_host() -> Result<(), String> {
    let server = TestServer::empty();
    let other = TestServer::empty();
    announce(&other);
    let target = other.numeric_url() + paths::DISCOVERY;
    server.route(paths::DISCOVERY, Reply::redirect(&target));
    let (environment, _directory) = credentials(&server, None);
    let discovery = Clients::with_environment(&server, &environment).discovery();

    block_on(discovery.services(&hostname(&server))).map_err(|error| error.to_string())?;

    check_eq(&authorized(&server).len(), &1)?;
    check_eq(&authorized(&other), &BTreeSet::new())?;
    check_eq(&other.requests().len(), &1)
}

fn variable_wins() -> Result<(), String> {
    let server = serve_registry(&json!({ "versions": [{ "version": "1.0.0" }] }));
    let (environment, _directory) = credentials(&server, Some("from-variable"));
    let clients = Clients::with_environment(&server, &environment);

    listed(&server, &clients).map_err(|error| error.to_string())?;

    for request in server.requests() {
        check_eq(&request.header("authorization"), &Some("Bearer from-variable"))?;
    }
    check_eq(&server.requests().len(), &2)
}
