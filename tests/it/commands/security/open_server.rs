//! Promise 9: a server without tokens is open only to those whom its operator has chosen.

use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::NET;
use provender_test_support::fixtures::served_mirror::mirror_to;
use provender_test_support::serve::MirrorServer;

/// Serves other machines, through a proxy.
const BEHIND_PROXY: [&str; 4] = ["serve", "mirror", "--public-url", "https://tf.example.com"];

fn with_mirror() -> Fixture {
    let fixture = Fixture::standard();
    mirror_to(&fixture, "mirror", NET);
    fixture
}

#[test]
fn web_page_cannot_read_a_server_on_loopback() {
    let fixture = with_mirror();
    let server = MirrorServer::start(&fixture.cx, "mirror");

    for (host, status) in [
        ("page.example", 403),
        ("internal.page.example", 403),
        ("localhost:8080", 200),
        ("host.docker.internal:8080", 200),
        ("10.0.2.2:8080", 200),
    ] {
        let response = server.send(&format!("GET /{NET}/index.json"), &[&format!("Host: {host}")]);
        assert_eq!(response.status(), status, "{host}");
    }
}

#[test]
fn misspelt_or_empty_variable_stops_only_a_server_for_other_machines() {
    let mut fixture = with_mirror();

    for (name, value) in [
        ("PROVENDER_SERVE_TOKENS_FILE", "tokens"),
        ("PROVENDER_SERVER_TOKEN_FILE", "tokens"),
        ("PROVENDER_SERVE_TOKEN_FILE", ""),
        ("PROVENDER_SERVE_OIDC_ISSUER", ""),
    ] {
        fixture.cx.env(name, value);
        fixture.run(BEHIND_PROXY).expect_failure(exit_code::USAGE, name);

        assert_eq!(MirrorServer::start(&fixture.cx, "mirror").get("healthz").status(), 200);
        fixture.cx.env_remove(name);
    }
}

#[test]
fn open_server_says_so_and_ignores_the_variables_of_kubernetes() {
    let mut fixture = with_mirror();
    fixture.cx.env("PROVENDER_SERVE_SERVICE_HOST", "10.0.0.1");
    fixture.cx.env("PROVENDER_SERVE_PORT", "tcp://10.0.0.1:80");
    fixture.cx.env("PROVENDER_SERVE_PORT_80_TCP_PROTO", "tcp");

    let log = MirrorServer::from_command(fixture.cx.command(BEHIND_PROXY)).stop_and_read_log();
    assert!(log.contains("open to other machines") && !log.contains("ignoring"), "{log}");

    let log = MirrorServer::start(&fixture.cx, "mirror").stop_and_read_log();
    assert!(!log.contains("open to other machines"), "{log}");
}
