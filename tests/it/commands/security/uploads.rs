//! Promise 9: a token publishes only to its own namespaces, a published version never changes, and
//! the server's own names are never served from an upstream. Promise 8: an upload has a size limit.

use std::net::TcpStream;

use provender_test_support::archive::{archive_digest, archive_file, zip};
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::publish::{
    PUBLISH_HOST, READER, VPC, publisher_context, run_words, start_server,
};
use provender_test_support::fixtures::served_mirror::{bearer, get_authorized};
use provender_test_support::module::call;
use provender_test_support::serve::{MirrorServer, RawResponse, TOKEN};
use provender_test_support::{ProviderSpec, tree};
use serde_json::json;

const NAMED: &str = "m --public-url https://tf.example.test";

fn upload_body(archive: &[u8], subdir: &str, size: usize) -> Vec<u8> {
    let module = json!({ "sha256": archive_digest(archive), "subdir": subdir });
    let header = json!({ "manifest": { "module": module }, "sizes": [size] });

    [header.to_string().as_bytes(), b"\n", archive].concat()
}

/// The upload of a valid module with one more file.
fn module_with(name: &str, text: &str) -> Vec<u8> {
    let archive = zip(&[archive_file("main.tf", ""), archive_file(name, text)]);
    upload_body(&archive, "", archive.len())
}

fn put(server: &MirrorServer, host: &str, namespace: &str, token: &str, body: &[u8]) -> TcpStream {
    let request = format!("PUT /modules/{host}/{namespace}/vpc/aws/1.0.0/upload?host={host}");
    server.begin(&request, &[&bearer(token), &format!("Host: {host}")], body)
}

#[test]
fn token_publishes_only_to_its_namespaces_under_the_servers_name() {
    let cx = publisher_context();
    run_words(&cx, &format!("publish {PUBLISH_HOST}/acme/first/aws@1.0.0 vpc --mirror m"))
        .expect_code(0);
    let named = start_server(&cx, NAMED);
    let unnamed = start_server(&cx, "m");
    let open = MirrorServer::start(&cx, "m");

    let settings = get_authorized(&unnamed, "settings/provender.tfrc").text();
    let derived = settings.split('"').find(|text| text.starts_with("provender-")).unwrap();

    for (server, host, namespace, token, status) in [
        (&named, PUBLISH_HOST, "acme", "unknown", 401),
        (&named, PUBLISH_HOST, "acme", derived, 401),
        (&named, PUBLISH_HOST, "acme", READER, 403),
        (&named, PUBLISH_HOST, "acme-2", TOKEN, 403),
        (&named, PUBLISH_HOST, "acme%2F..%2Fother", TOKEN, 405),
        (&named, "registry.terraform.io", "acme", TOKEN, 405),
        (&named, "other.example.test", "acme", TOKEN, 403),
        (&unnamed, PUBLISH_HOST, "acme", TOKEN, 403),
        (&unnamed, "127.0.0.1:1", "acme", TOKEN, 403),
        (&open, open.address(), "acme", TOKEN, 403),
        (&named, PUBLISH_HOST, "acme", TOKEN, 201),
    ] {
        let response =
            RawResponse::read(put(server, host, namespace, token, &module_with("a", "")));
        assert_eq!(response.status(), status, "{host} {namespace} {token}: {}", response.text());
    }
}

#[test]
fn bad_upload_leaves_nothing() {
    let cx = publisher_context();
    let server = start_server(&cx, &format!("{NAMED} --max-upload-size 1MiB"));
    let before = tree::names(&cx.path(""));
    let archive = zip(&[archive_file("main.tf", "")]);

    for (body, status) in [
        (upload_body(&archive, "", 1 << 20), 413),
        (upload_body(&archive, "", usize::MAX), 413),
        (upload_body(&archive, "", archive.len() + 1), 422),
        (upload_body(&archive, "", archive.len() - 1), 422),
        (upload_body(&archive, "../../vpc", archive.len()), 422),
        (upload_body(b"no zip", "", 6), 422),
        (b"{}\n".to_vec(), 422),
        (module_with("../../escaped", ""), 422),
        (module_with("a/terraform.tfstate.backup", ""), 422),
        (module_with(".git/config", ""), 422),
        (module_with("calls.tf", &call("a", "../../vpc")), 422),
        (module_with("invalid.tf", "{"), 422),
    ] {
        let response = RawResponse::read(put(&server, PUBLISH_HOST, "acme", TOKEN, &body));
        assert_eq!(response.status(), status, "{}", response.text());
        assert!(!response.text().contains(".provender"), "{}", response.text());
    }

    assert_eq!(tree::names(&cx.path("")), before);
}

#[test]
fn first_line_of_an_upload_has_a_limit() {
    let cx = publisher_context();
    let server = start_server(&cx, NAMED);
    let line = vec![b' '; (1 << 20) + 1];

    let response = RawResponse::read(put(&server, PUBLISH_HOST, "acme", TOKEN, &line));

    assert_eq!(response.status(), 422);
    assert!(response.text().contains("its first line is too long"), "{}", response.text());
}

#[test]
fn exactly_one_of_concurrent_uploads_wins() {
    let cx = publisher_context();
    let servers = [start_server(&cx, NAMED), start_server(&cx, NAMED)];
    let bodies = ["a", "b", "c", "d", "e", "f"].map(|name| module_with(name, ""));

    let mut sockets = Vec::new();
    for (body, server) in bodies.iter().zip(servers.iter().cycle()) {
        sockets.push(put(server, PUBLISH_HOST, "acme", TOKEN, body));
    }
    let mut statuses: Vec<_> =
        sockets.iter().map(|socket| RawResponse::read(socket).status()).collect();

    let winner = statuses.iter().position(|status| *status == 201).unwrap();
    statuses.remove(winner);
    assert_eq!(statuses, [409; 5]);

    let served = get_authorized(&servers[0], &format!("modules/{VPC}/1.0.0/module.zip")).body;
    assert_eq!(upload_body(&served, "", served.len()), bodies[winner]);
}

#[test]
fn own_name_leads_to_public_packages_only_with_the_fallback() {
    let providers = ["acme/dns", "team/dns", "typo/dns"];
    let Fixture { mut cx, registry } =
        Fixture::with_providers(providers.map(|name| ProviderSpec::new(name).version("1.0.0")));
    cx.config(
        &[PUBLISH_HOST, "registry.terraform.io"].map(|host| registry.host_block(host)).join("\n"),
    );
    cx.write("vpc/main.tf", "");
    run_words(&cx, &format!("publish {PUBLISH_HOST}/Team/vpc/aws@1.0.0 vpc --mirror m"))
        .expect_code(0);

    let accepts = start_server(&cx, "empty --pull-through");
    let holds = MirrorServer::from_command(cx.command(["serve", "m", "--pull-through"]));
    for server in [accepts, holds] {
        assert_eq!(providers.map(|name| versions_status(&server, name)), [404; 3]);
    }

    let server = start_server(&cx, "m --pull-through --public-fallback");
    assert_eq!(providers.map(|name| versions_status(&server, name)), [404, 404, 200]);

    let server = start_server(&cx, &format!("{NAMED} --upstream {PUBLISH_HOST}"));
    assert_eq!(versions_status(&server, "acme/dns"), 404);

    cx.write("readers", format!("{TOKEN}\n{READER}\n"));
    let without_grants = format!("serve {NAMED} --upstream {PUBLISH_HOST} --token-file readers");
    let server = MirrorServer::from_command(cx.command(without_grants.split_whitespace()));
    assert_eq!(versions_status(&server, "typo/dns"), 404);

    // A catalog that cannot be read may have own releases.
    cx.write(&format!("m/catalogs/modules/{PUBLISH_HOST}/Team/vpc/aws.json"), "{");
    let server = MirrorServer::from_command(cx.command(["serve", "m", "--pull-through"]));
    assert_eq!(versions_status(&server, "team/dns"), 404);
}

fn versions_status(server: &MirrorServer, provider: &str) -> u16 {
    get_authorized(server, &format!("_default/{provider}/versions")).status()
}
