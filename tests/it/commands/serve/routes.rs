//! The addresses of a server: absolute URLs, discovery, path prefixes and host names.

use provender_test_support::ProviderSpec;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{HOST, LINUX, NET};
use provender_test_support::fixtures::served_mirror::{
    mirror_module, mirror_to, served_archive_path,
};
use provender_test_support::serve::{MirrorServer, TOKEN};
use serde_json::Value;

/// The text at `pointer` in the JSON response for `target`, which is a URL or an absolute path.
#[track_caller]
fn field(server: &MirrorServer, target: &str, header: &str, pointer: &str) -> String {
    let response = server.send(&format!("GET {target}"), &[header]);
    assert_eq!(response.status(), 200, "{target}: {}", response.text());

    let document: Value = serde_json::from_slice(&response.body).unwrap();
    document.pointer(pointer).unwrap().as_str().unwrap().to_owned()
}

#[test]
fn download_urls_have_the_address_of_each_client() {
    let fixture = Fixture::standard();
    mirror_to(&fixture, "mirror", &format!("{NET}@1.0.0"));
    let command = fixture.cx.command(["serve", "mirror", "--upstream", HOST]);
    let server = MirrorServer::from_command(command);

    // Only the first version is stored.
    for (version, host) in [("1.0.0", "localhost"), ("1.0.0", "[::1]:81"), ("2.0.0", "localhost")] {
        let header = format!("Host: {host}");
        let expected = format!("http://{host}/{}", served_archive_path(version));

        let metadata = format!("/{NET}/{version}/download/linux/amd64");
        assert_eq!(field(&server, &metadata, &header, "/download_url"), expected);

        let archives = format!("/{NET}/{version}.json");
        assert_eq!(field(&server, &archives, &header, &format!("/archives/{LINUX}/url")), expected);
    }
}

#[test]
fn discovery_needs_no_token_but_its_services_do() {
    let mut fixture = Fixture::standard();
    mirror_to(&fixture, "mirror", NET);
    mirror_module(&mut fixture, &["1.0.0"]);
    let public_url = format!("--public-url=https://{HOST}");
    let server = MirrorServer::start_with_token(&fixture.cx, &["mirror", &public_url]);
    let login = format!("Authorization: Bearer {TOKEN}");

    for base in [String::new(), format!("/{HOST}")] {
        for (service, name) in [("/providers.v1", "acme/net"), ("/modules.v1", "acme/vpc/aws")] {
            let document = format!("{base}/.well-known/terraform.json");
            let url = field(&server, &document, "Authorization: Bearer expired", service);

            let request = format!("GET {url}{name}/versions");
            assert_eq!(server.send(&request, &[]).status(), 401, "{request}");
            assert_eq!(server.send(&request, &[&login]).status(), 200, "{request}");
        }
    }
}

#[test]
fn own_namespace_never_comes_from_a_public_registry() {
    let mut fixture = Fixture::with_providers([
        ProviderSpec::new("acme/net").version("1.0.0").version("2.0.0"),
        ProviderSpec::new("acme/dns").version("1.0.0"),
        ProviderSpec::new("other/dns").version("1.0.0"),
    ]);
    mirror_to(&fixture, "mirror", &format!("{NET}@1.0.0"));
    fixture.cx.config(&fixture.registry.host_block("registry.terraform.io"));
    let server = MirrorServer::start_with_token(&fixture.cx, &["mirror", "--pull-through"]);
    let login = format!("Authorization: Bearer {TOKEN}");

    for (host, release, status) in [
        (HOST, "acme/net/1.0.0", 200),
        (HOST, "acme/net/2.0.0", 404),
        (HOST, "acme/dns/1.0.0", 404),
        (HOST, "other/dns/1.0.0", 200),
        ("mirror.example", "acme/net/2.0.0", 200),
    ] {
        let request = format!("GET /_default/{release}/download/linux/amd64");
        let response = server.send(&request, &[&login, &format!("Host: {host}")]);
        assert_eq!(response.status(), status, "{host} {release}");
    }
}

#[test]
fn path_prefix_works_whether_or_not_the_proxy_strips_it() {
    let mut fixture = Fixture::standard();
    mirror_module(&mut fixture, &["1.0.0"]);
    let login = format!("Authorization: Bearer {TOKEN}");

    // The second prefix is also the start of a route.
    for prefix in ["/tools/tf", "/modules"] {
        let url = format!("https://mirror.example{prefix}");
        let server = MirrorServer::start_with_token(&fixture.cx, &["mirror", "--public-url", &url]);

        for kept in [prefix, ""] {
            let download = format!("{kept}/modules/{HOST}/acme/vpc/aws/1.0.0/download");
            let location = field(&server, &download, &login, "/location");
            let signed = location.strip_prefix(&url).unwrap().replace("//sub?", "?");

            for path in [signed.as_str(), "/healthz"] {
                let request = format!("GET {kept}{path}");
                assert_eq!(server.send(&request, &[]).status(), 200, "{request}");
            }

            let page = server.send(&format!("GET {kept}/-/setup"), &[&login]).text();
            assert!(page.contains("\"../-/style.css"), "{page}");
        }

        let bare = server.send(&format!("GET {prefix}"), &[&login]);
        assert_eq!(bare.header("location").unwrap(), format!("{url}/"));
    }
}

#[test]
fn private_server_without_tokens_accepts_only_loopback_names() {
    let fixture = Fixture::standard();
    mirror_to(&fixture, "mirror", NET);
    let arguments = ["serve", "mirror", "--upstream", "localhost:1"];
    let server = MirrorServer::from_command(fixture.cx.command(arguments));

    for (host, status) in [
        ("LOCALHOST:9", 200),
        ("mirror.localhost.", 200),
        ("[::1]", 200),
        ("rebound.example", 403),
        ("localhost.rebound.example", 403),
        ("127.0.0.1.rebound.example", 403),
    ] {
        for path in ["", "metrics", &served_archive_path("2.0.0")] {
            let response = server.send(&format!("GET /{path}"), &[&format!("Host: {host}")]);
            assert_eq!(response.status(), status, "{host} {path}");
        }
    }

    let with_token = MirrorServer::start_with_token(&fixture.cx, &arguments[1..]);
    assert_eq!(with_token.send("GET /healthz", &["Host: mirror.example"]).status(), 200);
}

#[test]
fn log_names_missing_packages() {
    let fixture = Fixture::standard();
    std::fs::create_dir(fixture.cx.work_dir().join("mirror")).unwrap();
    let mut server = MirrorServer::start(&fixture.cx, "mirror");

    assert_eq!(server.get("favicon.ico").status(), 404);
    assert_eq!(server.get(&format!("{NET}/versions?secret")).status(), 404);

    let log = server.stop_and_read_log();
    assert!(log.contains(&format!("not in this mirror: /{NET}/versions\n")), "{log}");
    assert!(!log.contains("favicon"), "{log}");
}
