//! Error messages for problems with a host, a registry or its packages.

use std::net::{TcpListener, TcpStream};

use insta::assert_snapshot;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::NET;
use provender_test_support::registry::paths;
use provender_test_support::server::Transport;
use provender_test_support::{
    Fault, ProviderSpec, Reply, TestRegistry, TestServer, When, exit_code,
};

#[test]
fn refused_connection_is_reported() {
    let fixture = Fixture::standard();
    // Use the client port of an open connection: it stays reserved, and nothing listens on it.
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let taken = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
    let port = taken.local_addr().unwrap().port();
    let address = format!("localhost:{port}/acme/net");

    assert_snapshot!(fixture.run(["versions", &address]), @"
    code: 13
    --- stdout
    --- stderr
    error: cannot find the versions of `localhost:[PORT]/acme/net`
      caused by: cannot find the provider registry of `localhost:[PORT]`
      caused by: no complete response from `https://localhost:[PORT]/.well-known/terraform.json` after 2 attempts
      caused by: the connection was refused

    hint: check the host and port, and `HTTPS_PROXY` if you need a proxy
    ");
}

#[test]
fn dead_host_is_discovered_once_and_reported_once() {
    let fixture = Fixture::standard();
    let server = TestServer::empty();
    server.fault(paths::DISCOVERY, Fault::retry_after(503, "0"));

    let host = server.host();
    let names = ["a", "b", "c"];
    let providers =
        names.map(|name| format!("    {name} = {{ source = \"{host}/acme/{name}\" }}\n"));
    let providers = providers.concat();
    let text = format!(
        "terraform {{\n  required_providers {{\n{providers}  }}\n}}\nmodule \"m\" {{\n  source = \"{host}/acme/m/any\"\n}}\n"
    );
    fixture.cx.write("main.tf", &text);

    for (arguments, roots) in [(&["lock"][..], ""), (&["lock", "--recursive"], " in `.`, `b`")] {
        server.clear_requests();
        let outcome = fixture.cx.run(arguments).expect_code(exit_code::REMOTE);

        let causes = outcome.stderr.matches("responded with status 503").count();
        assert_eq!(causes, 1, "{outcome}");
        for name in names {
            let provider = format!("`localhost:[PORT]/acme/{name}`");
            assert!(outcome.stderr.contains(&provider), "{outcome}");
        }
        let message = format!("error: cannot get packages of `localhost:[PORT]`{roots}\n");
        assert!(outcome.stderr.contains(&message), "{outcome}");

        let module = outcome.stderr.matches("cannot lock module `m`").count();
        assert_eq!(module, 1, "{outcome}");
        assert_eq!(server.requests_for(paths::DISCOVERY).len(), 2);

        fixture.cx.write("b/main.tf", &text);
    }
}

#[test]
fn host_without_a_provider_registry_is_reported() {
    let fixture = Fixture::standard();
    let server = TestServer::empty();
    let document = serde_json::json!({ "modules.v1": "/v1/modules/" });
    server.route(paths::DISCOVERY, Reply::json(&document));
    let address = format!("{}/acme/net", server.host());

    assert_snapshot!(fixture.run(["versions", &address]), @r#"
    code: 12
    --- stdout
    --- stderr
    error: cannot find the versions of `localhost:[PORT]/acme/net`
      caused by: cannot find the provider registry of `localhost:[PORT]`
      caused by: host `localhost:[PORT]` does not offer a registry of this kind (`providers.v1`)

    hint: check the hostname in the address, or set the registry's URL in a `host "localhost:[PORT]"` block of the CLI configuration
    "#);
}

#[test]
fn host_without_discovery_offers_nothing() {
    let fixture = Fixture::standard();
    let server = TestServer::empty();
    let address = format!("{}/acme/net", server.host());
    fixture
        .run(["versions", &address])
        .expect_failure(exit_code::NOT_FOUND, "does not offer a registry");
}

#[test]
fn discovery_is_tried_four_times() {
    let mut fixture = Fixture::standard();
    fixture.cx.env_remove("TF_REGISTRY_DISCOVERY_RETRY");
    let address = format!("{}/acme/net", fixture.registry.host());

    for (failures, code) in [(3, 0), (4, exit_code::REMOTE)] {
        fixture.registry.clear_requests();
        fixture.registry.clear_faults();
        let busy = Fault::retry_after(503, "0");
        fixture.registry.fault_when(paths::DISCOVERY, When::First(failures), busy);

        fixture.run(["versions", &address]).expect_code(code);
        assert_eq!(fixture.registry.requests_for(paths::DISCOVERY).len(), 4);
    }
}

#[test]
fn certificate_of_an_unknown_authority_is_refused() {
    let builder = TestRegistry::builder().transport(Transport::UntrustedTls);
    let fixture =
        Fixture::from_builder(builder.provider(ProviderSpec::new("acme/net").version("1.0.0")));

    assert_snapshot!(fixture.run(["versions", NET]), @"
    code: 13
    --- stdout
    --- stderr
    error: cannot find the versions of `registry.example.test/acme/net`
      caused by: cannot get the versions of `registry.example.test/acme/net`
      caused by: no complete response from `https://localhost:[PORT]/v1/providers/acme/net/versions`
      caused by: the server's certificate was issued by an authority that is not trusted
      caused by: invalid peer certificate: UnknownIssuer

    hint: to trust a self-signed certificate or a private authority, set `SSL_CERT_FILE` as for the tools, or pass `--ca-file PEM`
    ");
}

#[test]
fn unknown_provider_is_reported() {
    assert_snapshot!(Fixture::standard().mirror(["registry.example.test/acme/dns"]), @"
    code: 12
    --- stdout
    --- stderr
    error: cannot find the versions of `registry.example.test/acme/dns`
      caused by: the registry of `registry.example.test` has no provider `registry.example.test/acme/dns` (404 from `https://localhost:[PORT]/v1/providers/acme/dns/versions`)

    hint: check the address; a private registry may hide `registry.example.test/acme/dns` from requests without a token
    ");
}

#[test]
fn unmatched_constraint_is_reported_with_the_newest_version() {
    assert_snapshot!(Fixture::standard().mirror(["registry.example.test/acme/net@~>3.0"]), @"
    code: 12
    --- stdout
    --- stderr
    error: no version of `registry.example.test/acme/net` matches `~> 3.0`

    hint: the newest version is 2.0.0; run `provender versions registry.example.test/acme/net` to list all versions
    ");
}

#[test]
fn provider_with_only_prereleases_gets_a_hint() {
    let net = ProviderSpec::new("acme/net").version("1.0.0-beta1");
    assert_snapshot!(Fixture::with_providers([net]).mirror([NET]), @"
    code: 12
    --- stdout
    --- stderr
    error: all versions of `registry.example.test/acme/net` are prereleases

    hint: the newest version is 1.0.0-beta1; run `provender versions registry.example.test/acme/net` to list all versions
    hint: a prerelease is only selected by its exact version, e.g. `@1.0.0-beta1`
    ");
}

#[test]
fn missing_platform_is_reported_with_an_older_version() {
    let net =
        ProviderSpec::new("acme/net").version("1.0.0").version("2.0.0").platforms(["darwin_arm64"]);
    assert_snapshot!(Fixture::with_providers([net]).mirror([NET]), @"
    code: 12
    --- stdout
    --- stderr
    error: cannot mirror `registry.example.test/acme/net` 2.0.0 for `linux_amd64`
      caused by: `registry.example.test/acme/net` 2.0.0 is not published for `linux_amd64`

    hint: 2.0.0 is published for: darwin_arm64
    hint: the newest version listed for `linux_amd64` is 1.0.0
    ");
}

#[test]
fn unsupported_plugin_protocol_is_reported() {
    let net = ProviderSpec::new("acme/net").version("1.0.0").version("2.0.0").protocols(["7.0"]);
    assert_snapshot!(Fixture::with_providers([net]).mirror([NET]), @"
    code: 12
    --- stdout
    --- stderr
    error: cannot mirror `registry.example.test/acme/net` 2.0.0 for `linux_amd64`
      caused by: `registry.example.test/acme/net` 2.0.0 for `linux_amd64` uses plugin protocol 7.0, but `terraform` and `tofu` support >= 5.0.0, < 7.0.0

    hint: the newest supported version is 1.0.0
    ");
}

#[test]
fn malformed_registry_response_is_reported() {
    let fixture = Fixture::standard();
    let html = Reply::body("<html>").header("Content-Type", "text/html");
    fixture.registry.fault(&paths::versions("acme/net"), Fault::Reply(html));

    assert_snapshot!(fixture.run(["versions", NET]), @"
    code: 13
    --- stdout
    --- stderr
    error: cannot find the versions of `registry.example.test/acme/net`
      caused by: cannot get the versions of `registry.example.test/acme/net`
      caused by: `https://localhost:[PORT]/v1/providers/acme/net/versions` responded with a web page instead of the file

    hint: a proxy or a firewall may block `localhost:[PORT]`; open the address in a browser to read why
    ");
}

#[test]
fn registry_server_error_is_retried_and_reported() {
    let fixture = Fixture::standard();
    fixture.registry.fault(&paths::versions("acme/net"), Fault::status(502));
    assert_snapshot!(fixture.run(["versions", NET]), @"
    code: 13
    --- stdout
    --- stderr
    error: cannot find the versions of `registry.example.test/acme/net`
      caused by: the registry responded with status 502 for the versions of `registry.example.test/acme/net` (`https://localhost:[PORT]/v1/providers/acme/net/versions`), expected 200

    hint: `localhost:[PORT]` has a problem; try again later
    ");
    assert_eq!(fixture.registry.requests_for(&paths::versions("acme/net")).len(), 2);
}
