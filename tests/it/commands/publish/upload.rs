//! `publish` with a server.

use insta::assert_snapshot;
use provender_test_support::fixtures::publish::{
    PUBLISH_HOST, READER, VPC, expect_error, publisher_context, run_words, start_server, write_dist,
};
use provender_test_support::module::call;
use provender_test_support::serve::{MirrorServer, TOKEN};
use provender_test_support::signing::Signer;
use provender_test_support::tls::Authority;
use provender_test_support::{TestBucket, TestContext, exit_code};

fn start_with_tls(cx: &mut TestContext, arguments: &str) -> MirrorServer {
    let (certificate, key) = Authority::shared().server_pem(&[]);
    cx.write("server.pem", certificate);
    cx.write("server.key", key);

    let server =
        start_server(cx, &format!("{arguments} --tls-cert server.pem --tls-key server.key"));
    use_token(cx, &server, TOKEN);
    server
}

fn use_token(cx: &mut TestContext, server: &MirrorServer, token: &str) {
    cx.config(&format!("credentials \"{}\" {{ token = \"{token}\" }}", server.address()));
}

#[test]
fn large_release_is_uploaded_to_a_bucket_and_installed_at_once() {
    let mut cx = publisher_context();
    let bucket = TestBucket::start(&mut cx);
    let server = start_with_tls(&mut cx, &bucket.url("m"));
    let host = server.address();
    write_dist(&cx, "1.0.0", 12 << 20, Signer::publisher());
    let provider = format!("net = {{ source = \"{host}/acme/net\" }}");
    cx.write("vpc/main.tf", format!("terraform {{\nrequired_providers {{\n{provider}\n}}\n}}\n"));

    assert_snapshot!(run_words(&cx, &format!("publish {host}/acme/net@1.0.0 dist --key key.asc")), @"
    code: 0
    --- stdout
    published 127.0.0.1:[PORT]/acme/net 1.0.0 (4 files, 12.0 MiB)
    --- stderr
    ");

    run_words(&cx, &format!("publish {host}/acme/vpc/aws@1.0.0 vpc")).expect_code(0);

    let listed =
        run_words(&cx, &format!("mirror list --mirror {} --json", bucket.url("m"))).result();
    assert_eq!(listed["entries"][0]["provenance"]["token"], "ci");

    cx.write("main.tf", call("vpc", &format!("{host}/Acme/vpc/aws")));
    run_words(&cx, "install --min-age 7d --platform linux_amd64").expect_code(0);
    assert!(cx.read(".terraform.lock.hcl").contains("/acme/net"));
}

#[test]
fn refused_upload_says_why() {
    let mut cx = publisher_context();
    let server = start_with_tls(&mut cx, "m --max-upload-size 4KiB");
    let host = server.address();
    let publish = format!("publish {host}/acme/vpc/aws@1.0.0 vpc");
    run_words(&cx, &publish).expect_code(0);

    cx.write("vpc/main.tf", "# other");
    expect_error(&cx, &publish, exit_code::VERIFICATION, "already published with other content");

    write_dist(&cx, "1.0.0", 8 << 10, Signer::publisher());
    let large = format!("publish {host}/acme/net@1.0.0 --key key.asc");
    expect_error(&cx, &large, exit_code::REMOTE, "--max-upload-size");

    for (token, expected) in [(READER, "publish=acme"), ("unknown", "--token-stdin")] {
        use_token(&mut cx, &server, token);
        expect_error(&cx, &publish, exit_code::AUTHENTICATION, expected);
    }
}

#[test]
fn server_names_own_releases_under_another_host() {
    let cx = publisher_context();
    run_words(&cx, &format!("publish {VPC}@1.0.0 vpc --mirror m")).expect_code(0);

    for (host, is_named) in [(PUBLISH_HOST, false), ("new.example.test", true)] {
        let log = start_server(&cx, &format!("m --public-url https://{host}")).stop_and_read_log();
        assert_eq!(log.contains(&format!("stored under `{PUBLISH_HOST}`")), is_named, "{log}");
    }
}
