//! Promise 9: a client of `serve` reads only the mirror. Promise 8: a stalled connection ends.

use std::io::{Read as _, Write as _};

use flate2::Compression;
use flate2::write::GzEncoder;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{LINUX, NET};
use provender_test_support::fixtures::served_mirror::{
    large_fixture, mirror_to, served_archive_path,
};
use provender_test_support::serve::{MirrorServer, RawResponse};
use provender_test_support::tree;

#[test]
fn hostile_paths_and_methods_are_refused() {
    let fixture = Fixture::standard();
    mirror_to(&fixture, "mirror", NET);
    fixture.cx.write("secret", "hunter2");
    fixture.cx.write(&format!("mirror/{NET}/2.0.0/stray"), "hunter2");

    let mirror = fixture.cx.work_dir().join("mirror");
    let before = tree::tree_with_digests(&mirror);
    let mut server = MirrorServer::start(&fixture.cx, "mirror");
    fixture.registry.clear_requests();

    for (request, status) in [
        ("GET /../secret".to_owned(), 400),
        (format!("GET /{NET}/../../../../secret"), 400),
        (format!("GET /{NET}/%2e%2e/%2e%2e/%2e%2e/%2e%2e/secret"), 400),
        (format!("GET /{NET}/..%2f..%2f..%2f..%2fsecret"), 400),
        (format!("GET /{NET}/..%5c..%5csecret"), 400),
        (format!("GET /{NET}/index.json%00"), 400),
        ("GET //etc/passwd".to_owned(), 400),
        ("GET /git/../../secret/info/refs?service=git-upload-pack".to_owned(), 400),
        ("GET /git/--upload-pack=id/x/info/refs?service=git-upload-pack".to_owned(), 404),
        ("GET /git/example.com/x/info/refs?service=git-receive-pack".to_owned(), 403),
        ("POST /git/example.com/x/git-receive-pack".to_owned(), 403),
        (format!("GET /{NET}{}/versions", "x".repeat(300)), 414),
        (format!("GET /{NET}/2.0.0/stray"), 404),
        (format!("GET /{NET}/1.0.0.json"), 404),
        (format!("GET /{NET}/"), 404),
        (format!("GET /catalogs/providers/{NET}.json"), 404),
        (format!("GET {}", fixture.registry.url("/v1/providers/acme/net/versions")), 404),
        (format!("PUT /{NET}/index.json"), 405),
        (format!("DELETE /{}", served_archive_path("2.0.0")), 405),
        (format!("CONNECT {}", fixture.registry.host()), 405),
    ] {
        let response = server.send(&request, &[]);
        assert_eq!(response.status(), status, "{request}: {}", response.text());
    }

    let injected = server.send("GET /settings/gitconfig", &["Host: a\"]$(id).internal"]);
    assert_eq!(injected.status(), 403);

    assert_eq!(fixture.registry.request_lines(), [""; 0]);
    server.terminate();
    server.wait();
    assert_eq!(tree::tree_with_digests(&mirror), before);
}

#[test]
fn names_of_root_modules_are_not_served() {
    let fixture = Fixture::standard();
    fixture.root_in("takeover-plan", [("acme/net", "1.0.0")]);
    let mirror = ["mirror", "--root", "takeover-plan", "--to", "mirror", "--platform", LINUX];
    fixture.run(mirror).expect_code(0);
    let stored = fixture.cx.read(&format!("mirror/catalogs/providers/{NET}.json"));
    assert!(stored.contains("takeover-plan"), "{stored}");

    let server = MirrorServer::start(&fixture.cx, "mirror");
    assert_eq!(server.get(&format!("{NET}/catalog.json")).status(), 200);
    for name in tree::names(&fixture.cx.work_dir().join("mirror")) {
        assert!(!server.get(&name).text().contains("takeover"), "{name}");
    }
}

#[test]
fn errors_do_not_name_the_storage() {
    let fixture = Fixture::standard();
    fixture.cx.write(&format!("mirror/catalogs/providers/{NET}.json"), "damaged");
    let response = MirrorServer::start(&fixture.cx, "mirror").get(&format!("{NET}/versions"));
    assert_eq!(
        (response.status(), &*response.text()),
        (500, "the server cannot read its mirror\n")
    );
}

#[test]
fn compressed_git_request_has_a_limit() {
    let fixture = Fixture::standard();
    std::fs::create_dir(fixture.cx.work_dir().join("mirror")).unwrap();
    let server = MirrorServer::start(&fixture.cx, "mirror");

    let mut bomb = GzEncoder::new(Vec::new(), Compression::fast());
    bomb.write_all(&vec![b'0'; 5 << 20]).unwrap();
    let request = "POST /git/example.com/x/git-upload-pack";

    let socket = server.begin(request, &["Content-Encoding: gzip"], &bomb.finish().unwrap());
    assert_eq!(RawResponse::read(socket).status(), 413);
}

#[test]
fn slow_clients_are_disconnected() {
    let mut fixture = large_fixture();
    mirror_to(&fixture, "mirror", NET);
    fixture.cx.env("PROVENDER_STALL_TIMEOUT", "1s");
    let mut server = MirrorServer::start(&fixture.cx, "mirror");
    let encrypted = MirrorServer::start_with_tls(&fixture.cx, "mirror");

    let never_reads = server.begin(&format!("GET /{}", served_archive_path("1.0.0")), &[], b"");
    never_reads.peek(&mut [0]).unwrap();

    for mut socket in [
        server.connect(""),
        server.connect("GET / HTTP/1.1\r\nHost:"),
        server.connect("POST /git/a/b/git-upload-pack HTTP/1.1\r\nContent-Length: 9\r\n\r\n0"),
        encrypted.connect(""),
    ] {
        socket.read_to_end(&mut Vec::new()).expect("the server ends the connection");
    }

    // The server stops only after its last connection has ended.
    server.terminate();
    assert_eq!(server.wait().0, Some(0));
}
