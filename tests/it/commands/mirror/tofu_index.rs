//! Patterns in OpenTofu's public registry, whose index is on another host.

use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::listings::{assert_reports, is_stored, unlisted_registry};
use provender_test_support::fixtures::names::LINUX;
use provender_test_support::listing::list;
use provender_test_support::proxy::start_proxy;
use provender_test_support::registry::paths;
use provender_test_support::{Outcome, Reply, TestServer, exit_code};
use serde_json::{Value, json};

const REGISTRY: &str = "registry.opentofu.org";
const INDEX_HOST: &str = "api.opentofu.org";
const PROVIDERS: &str = "/registry/docs/providers/index.json";
const MODULES: &str = "/registry/docs/modules/index.json";

/// A registry, and the server that a proxy connects to for both public hosts.
fn public_hosts() -> (Fixture, TestServer) {
    let mut fixture = unlisted_registry();
    let public = TestServer::builder().name(REGISTRY).name(INDEX_HOST).start();
    let services = json!({
        "providers.v1": fixture.registry.url("/v1/providers/"),
        "modules.v1": fixture.registry.url("/v1/modules/"),
    });
    public.route(paths::DISCOVERY, Reply::json(&services));

    fixture.cx.env("HTTPS_PROXY", start_proxy(public.port()));
    fixture.cx.env("NO_PROXY", "localhost");
    fixture.cx.env("TF_TOKEN_registry_opentofu_org", "secret-token");
    (fixture, public)
}

fn entry(name: &str) -> Value {
    let addr: Value = ["namespace", "name", "target"].into_iter().zip(name.split('/')).collect();
    json!({ "addr": addr, "is_blocked": false, "versions": [{ "id": "v1.0.0" }] })
}

fn blocked(name: &str) -> Value {
    json!({ "addr": entry(name)["addr"], "is_blocked": true, "versions": null })
}

/// An index of 25 MB, which ends with `acme/net` and the blocked `acme/dns`.
fn large_provider_index() -> Reply {
    let versions = [r#"{"id":"v1.0.0","published":"2025-01-01T00:00:00Z"}"#; 125].join(",");
    let others = (0..4000).map(|number| {
        format!(r#"{{"addr":{{"namespace":"n{number}","name":"x"}},"versions":[{versions}]}}"#)
    });

    let own = [entry("Acme/net").to_string(), blocked("acme/dns").to_string()];
    let entries: Vec<String> = others.chain(own).collect();
    Reply::body(format!(r#"{{"providers":[{}]}}"#, entries.join(",")))
}

fn mirror(fixture: &Fixture, patterns: &[&str]) -> Outcome {
    // An allowed host is not looked up in the DNS.
    let allowed = ["--allow-host", INDEX_HOST, "--allow-host", "localhost"];
    let standard = ["mirror", "--tool", "tofu", "--to", "mirror", "--platform", LINUX];
    fixture.cx.run(standard.iter().chain(&allowed).chain(patterns))
}

#[test]
fn index_is_read_once_without_a_token_and_blocked_packages_are_skipped() {
    let (fixture, public) = public_hosts();
    let modules = json!({ "modules": [entry("acme/vpc/aws"), blocked("acme/app/aws")] });
    public.route(PROVIDERS, large_provider_index());
    public.route(MODULES, Reply::json(&modules));

    let outcome = mirror(&fixture, &["acme/*", "acme/*/aws", "acme/vpc/*"]).expect_code(0);

    let names = ["acme/net", "acme/vpc/aws", "acme/dns", "acme/app/aws"];
    assert_eq!(names.map(|name| is_stored(&fixture, name)), [true, true, false, false]);
    assert!(outcome.to_string().contains("blocked"), "{outcome}");

    assert!(public.requests_for(paths::DISCOVERY)[0].header("authorization").is_some());
    for path in [PROVIDERS, MODULES] {
        let requests = public.requests_for(path);
        assert_eq!(requests.len(), 1);
        assert_eq!(requests[0].header("host"), Some(INDEX_HOST));
        assert_eq!(requests[0].header("authorization"), None);
    }
}

#[test]
fn bad_index_fails_the_run() {
    let (fixture, public) = public_hosts();
    let net = entry("acme/net");

    for (reply, expected) in [
        (Reply::status(404), "status 404"),
        (Reply::file("text/html", "<html></html>"), "a web page"),
        (Reply::body(format!("{{\"providers\": [{net}")), "not valid JSON"),
        (Reply::json(&json!({ "modules": [] })), "the list is missing"),
        (Reply::json(&json!({ "providers": [net, { "id": "acme/dns" }] })), "is malformed"),
    ] {
        public.route(PROVIDERS, reply);
        assert_reports(&mirror(&fixture, &["acme/*"]).expect_code(exit_code::REMOTE), expected);
    }
}

#[test]
fn listing_of_a_host_block_comes_before_the_index() {
    let (mut fixture, public) = public_hosts();
    fixture.cx.config(&fixture.registry.host_block(REGISTRY));
    list(&fixture.registry, "providers", &["acme/net"]);
    public.route(MODULES, Reply::json(&json!({ "modules": [entry("acme/vpc/aws")] })));

    mirror(&fixture, &["acme/*", "acme/*/*"]).expect_code(0);

    assert!(is_stored(&fixture, "acme/net") && is_stored(&fixture, "acme/vpc/aws"));
    assert_eq!(public.request_lines(), [format!("GET {MODULES}")]);
}
