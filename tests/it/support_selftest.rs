//! Tests of the support code: the test registry follows the protocol, and injects the planned faults.

use std::time::Duration;

use pgp::composed::{Deserializable, DetachedSignature, SignedPublicKey};
use provender_foundation::address::Platform;
use provender_protocols::http::crypto_provider;
use provender_test_support::fixtures::names::{LINUX, NET_ADDRESS};
use provender_test_support::registry::paths;
use provender_test_support::server::Transport;
use provender_test_support::vectors::{self, case_name, route_reply, serve_routes};
use provender_test_support::{
    Dialect, Fault, ProviderSpec, Reply, Signing, TestContext, TestRegistry, TestServer, UrlStyle,
    When, archive, signing, tree,
};
use reqwest::{Certificate, Client, Response, StatusCode};
use serde_json::Value;

/// A client that trusts only what `SSL_CERT_FILE` would make it trust.
fn client(server: &TestServer) -> Client {
    // This fails only if another test of this process has installed it already.
    let _installed = crypto_provider().install_default();

    let pem = std::fs::read(server.ca_file()).expect("the CA file is there");
    Client::builder()
        .no_proxy()
        .tls_certs_only([Certificate::from_pem(&pem).expect("the CA file is PEM")])
        .build()
        .expect("the settings fit")
}

async fn get(server: &TestServer, path: &str) -> Response {
    client(server).get(server.url(path)).send().await.expect("the server answers")
}

async fn fetch_json(server: &TestServer, path: &str) -> Value {
    serde_json::from_slice(&get(server, path).await.bytes().await.expect("the body is whole"))
        .expect("the body is JSON")
}

async fn get_range(server: &TestServer, path: &str, range: &str, if_range: &str) -> Response {
    let request =
        client(server).get(server.url(path)).header("Range", range).header("If-Range", if_range);
    request.send().await.expect("the server answers")
}

/// A server with one file of 1000 different bytes, and these bytes.
fn with_file() -> (TestServer, Vec<u8>) {
    let body: Vec<u8> = (0_u32..1000)
        .map(|number| u8::try_from(number % 251).expect("it is less than 251"))
        .collect();

    let server = TestServer::empty();
    server.route("/file", Reply::file("application/zip", body.clone()));
    (server, body)
}

#[tokio::test]
async fn registry_follows_the_protocol() {
    let registry = TestRegistry::new([ProviderSpec::new(NET_ADDRESS)
        .version("1.0.0")
        .version("1.1.0-Beta1+b1")]);
    assert_eq!(fetch_json(&registry, paths::DISCOVERY).await["providers.v1"], "/v1/providers/");

    let versions = fetch_json(&registry, &paths::versions(NET_ADDRESS)).await;
    assert_eq!(versions["versions"][1]["version"], "1.1.0-Beta1+b1");
    assert_eq!(versions["versions"][0]["platforms"][1]["arch"], "arm64");

    let metadata = fetch_json(&registry, &paths::download(NET_ADDRESS, "1.0.0", LINUX)).await;
    let archive =
        get(&registry, metadata["download_url"].as_str().unwrap()).await.bytes().await.unwrap();
    assert_eq!(archive, registry.archive_bytes(NET_ADDRESS, "1.0.0", LINUX));
    assert_eq!(format!("zh:{}", metadata["shasum"].as_str().unwrap()), archive::zh(&archive));

    let strange = paths::archive(NET_ADDRESS, "1.1.0-Beta1+b1", LINUX).replace('+', "%2B");
    assert_eq!(get(&registry, &strange).await.status(), StatusCode::OK);
    assert_eq!(registry.requests_for(&paths::versions(NET_ADDRESS)).len(), 1);
    assert_eq!(registry.request_lines()[0], "GET /.well-known/terraform.json");
}

#[tokio::test]
async fn only_the_publishers_signature_verifies() {
    for (signing, good) in [
        (Signing::Publisher, true),
        (Signing::OtherDocument, false),
        (Signing::UntrustedKey, false),
        (Signing::Armored, false),
        (Signing::Garbage, false),
    ] {
        let registry =
            TestRegistry::new([ProviderSpec::new(NET_ADDRESS).signing(signing).version("1.0.0")]);

        let metadata = fetch_json(&registry, &paths::download(NET_ADDRESS, "1.0.0", LINUX)).await;
        let armor = metadata["signing_keys"]["gpg_public_keys"][0]["ascii_armor"].as_str().unwrap();
        let (key, _headers) = SignedPublicKey::from_string(armor).unwrap();
        let sums = get(&registry, &paths::sums(NET_ADDRESS, "1.0.0")).await.bytes().await.unwrap();
        let signature =
            get(&registry, &paths::signature(NET_ADDRESS, "1.0.0")).await.bytes().await.unwrap();

        let verified =
            DetachedSignature::from_bytes(&*signature).and_then(|sig| sig.verify(&key, &sums));
        assert_eq!(verified.is_ok(), good, "{signing:?}");
    }
}

#[tokio::test]
async fn defective_releases_have_only_the_specified_defect() {
    let registry = TestRegistry::builder()
        .provider(
            ProviderSpec::new(NET_ADDRESS)
                .warning("moved")
                .only_listed("not a version")
                .version("1.0.0")
                .tampered()
                .version("1.1.0")
                .wrong_shasum()
                .version("1.2.0")
                .unpublished("darwin_arm64")
                .version("1.3.0")
                .archive(LINUX, &b"no zip"[..])
                .version("1.4.0")
                .signing(Signing::NoKeys),
        )
        .dialect(Dialect::OpenTofu)
        .urls(UrlStyle::Absolute)
        .start();

    let versions = fetch_json(&registry, &paths::versions(NET_ADDRESS)).await;
    assert_eq!(versions["warnings"][0], "moved");
    assert_eq!(versions["versions"].as_array().unwrap().len(), 6);

    let tampered =
        get(&registry, &paths::archive(NET_ADDRESS, "1.0.0", LINUX)).await.bytes().await.unwrap();
    assert_ne!(archive::zh(&tampered), registry.zh(NET_ADDRESS, "1.0.0", LINUX));
    let metadata = fetch_json(&registry, &paths::download(NET_ADDRESS, "1.0.0", LINUX)).await;
    assert_eq!(metadata["packages"][LINUX]["hashes"][0], registry.zh(NET_ADDRESS, "1.0.0", LINUX));
    assert_eq!(metadata["packages"][LINUX]["hashes"][1], registry.h1(NET_ADDRESS, "1.0.0", LINUX));
    assert_eq!(metadata["packages"][LINUX]["package_size"], tampered.len());
    assert!(metadata["download_url"].as_str().unwrap().starts_with(&registry.base_url()));

    let metadata = fetch_json(&registry, &paths::download(NET_ADDRESS, "1.1.0", LINUX)).await;
    assert_eq!(metadata["shasum"], "0".repeat(64));

    let missing = get(&registry, &paths::download(NET_ADDRESS, "1.2.0", "darwin_arm64")).await;
    assert_eq!(missing.status(), StatusCode::NOT_FOUND);

    let hostile =
        get(&registry, &paths::archive(NET_ADDRESS, "1.3.0", LINUX)).await.bytes().await.unwrap();
    assert_eq!(hostile, &b"no zip"[..]);

    let unsigned = fetch_json(&registry, &paths::download(NET_ADDRESS, "1.4.0", LINUX)).await;
    assert_eq!(unsigned["signing_keys"]["gpg_public_keys"].as_array().unwrap().len(), 0);
}

#[tokio::test]
async fn token_guards_the_api_but_not_the_files() {
    let registry = TestRegistry::builder()
        .provider(ProviderSpec::new(NET_ADDRESS).version("1.0.0"))
        .bearer_token("secret")
        .separate_download_host()
        .start();
    assert_eq!(
        get(&registry, &paths::versions(NET_ADDRESS)).await.status(),
        StatusCode::UNAUTHORIZED
    );

    let request = client(&registry)
        .get(registry.url(&paths::download(NET_ADDRESS, "1.0.0", LINUX)))
        .bearer_auth("secret");
    let metadata: Value =
        serde_json::from_slice(&request.send().await.unwrap().bytes().await.unwrap()).unwrap();
    let url = metadata["download_url"].as_str().unwrap();
    assert!(url.starts_with(&registry.downloads().numeric_url()));

    let archive = client(&registry).get(url).send().await.unwrap().bytes().await.unwrap();
    assert_eq!(archive, registry.archive_bytes(NET_ADDRESS, "1.0.0", LINUX));
}

#[tokio::test]
async fn ranges_are_served_only_for_the_same_file() {
    let (server, body) = with_file();
    let etag = get(&server, "/file").await.headers()["etag"].to_str().unwrap().to_owned();

    let part = get_range(&server, "/file", "bytes=400-", &etag).await;
    assert_eq!(part.status(), StatusCode::PARTIAL_CONTENT);
    assert_eq!(part.headers()["content-range"], "bytes 400-999/1000");
    assert_eq!(part.bytes().await.unwrap(), body[400..]);

    assert_eq!(
        get_range(&server, "/file", "bytes=-10", &etag).await.bytes().await.unwrap(),
        body[990..]
    );
    assert_eq!(
        get_range(&server, "/file", "bytes=1000-", &etag).await.status(),
        StatusCode::RANGE_NOT_SATISFIABLE
    );
    assert_eq!(
        get_range(&server, "/file", "bytes=400-", "\"other\"").await.status(),
        StatusCode::OK
    );

    server.fault_when("/file", When::Nth(1), Fault::NoRanges);
    server.fault_when("/file", When::Nth(2), Fault::WrongRange);
    server.fault_when("/file", When::From(3), Fault::Changed(vec![7; 1000].into()));
    assert_eq!(get_range(&server, "/file", "bytes=400-", &etag).await.status(), StatusCode::OK);

    let wrong = get_range(&server, "/file", "bytes=400-", &etag).await;
    assert_eq!(wrong.headers()["content-range"], "bytes 399-999/1000");
    assert_eq!(wrong.bytes().await.unwrap(), body[399..]);

    let changed = get_range(&server, "/file", "bytes=400-", &etag).await;
    assert_eq!((changed.status(), changed.bytes().await.unwrap().len()), (StatusCode::OK, 1000));
}

#[tokio::test]
async fn broken_bodies_are_noticed_by_the_client() {
    for after in [0, 100, 1000] {
        let (server, body) = with_file();
        server.fault_when("/file", When::Nth(1), Fault::Reset { after });
        server.fault_when("/file", When::Nth(2), Fault::Truncate { after: after.min(999) });

        let reset = client(&server).get(server.url("/file")).send().await;
        if let Ok(response) = reset {
            assert_eq!(response.content_length(), Some(1000));
            assert!(after == 1000 || response.bytes().await.is_err(), "{after}");
        }

        let cut = get(&server, "/file").await;
        assert_eq!(cut.content_length(), Some(1000));
        assert!(cut.bytes().await.is_err(), "{after}");
        assert_eq!(get(&server, "/file").await.bytes().await.unwrap(), body);
    }

    let (server, _) = with_file();
    server.fault("/file", Fault::HangUp);
    assert!(client(&server).get(server.url("/file")).send().await.is_err());
}

#[tokio::test]
async fn stalled_bodies_can_be_resumed() {
    let (server, body) = with_file();
    server.fault("/file", Fault::Stall { after: 300 });

    let mut stalled = get(&server, "/file").await;
    let mut got = Vec::new();
    while got.len() < 300 {
        got.extend_from_slice(&stalled.chunk().await.unwrap().unwrap());
    }
    assert!(tokio::time::timeout(Duration::from_millis(50), stalled.chunk()).await.is_err());

    server.resume_stalled();
    while let Some(more) = stalled.chunk().await.unwrap() {
        got.extend_from_slice(&more);
    }
    assert_eq!(got, body);
}

#[test]
fn dropping_the_server_ends_stalled_responses() {
    let (server, _) = with_file();
    server.fault("/file", Fault::StallBeforeHead);

    let client = client(&server);
    let url = server.url("/file");
    let request = std::thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(async { client.get(url).send().await.is_err() })
    });
    server.wait_for("/file", 1);
    assert_eq!(server.peak_requests(), 1);

    drop(server);
    assert!(request.join().unwrap());
}

#[tokio::test]
async fn statuses_and_corrupt_bodies_are_sent_as_planned() {
    let (server, body) = with_file();
    server.fault_when("/file", When::Nth(1), Fault::retry_after(429, "0"));
    server.fault_when("/file", When::Nth(2), Fault::Longer { extra: 5 });
    server.fault_when("/file", When::Nth(3), Fault::WrongBytes);
    server.fault_when(
        "/file",
        When::Nth(4),
        Fault::Slow { chunk: 300, pause: Duration::from_millis(1) },
    );
    server.fault_when("/file", When::Nth(5), Fault::ContentType(None));
    server.fault_when("/file", When::Nth(6), Fault::Overrun { extra: 5 });

    let limited = get(&server, "/file").await;
    assert_eq!(
        (limited.status().as_u16(), limited.headers()["retry-after"].to_str().unwrap()),
        (429, "0")
    );

    assert_eq!(get(&server, "/file").await.bytes().await.unwrap().len(), 1005);
    let wrong = get(&server, "/file").await.bytes().await.unwrap();
    assert_eq!(wrong.iter().zip(&body).filter(|(got, expected)| got != expected).count(), 1);
    assert_eq!(get(&server, "/file").await.bytes().await.unwrap(), body);
    assert!(get(&server, "/file").await.headers().get("content-type").is_none());
    assert_eq!(get(&server, "/file").await.bytes().await.unwrap(), body);
    assert_eq!(get(&server, "/file").await.bytes().await.unwrap(), body);
    assert_eq!(server.requests().len(), 7);
}

#[tokio::test]
async fn bombs_and_endless_responses_are_as_large_as_they_claim() {
    let (server, _) = with_file();
    server.fault_when("/file", When::Nth(1), Fault::GzipBomb { inflated: 50_000_000 });
    server.fault_when("/file", When::From(2), Fault::endless_json());

    let bomb = get(&server, "/file").await;
    assert_eq!(bomb.headers()["content-encoding"], "gzip");
    assert!(bomb.bytes().await.unwrap().len() < 100_000);

    let mut endless = get(&server, "/file").await;
    let mut got = 0;
    while got < 2_000_000 {
        got += endless.chunk().await.unwrap().unwrap().len();
    }
}

#[tokio::test]
async fn redirects_can_cross_servers_and_loop() {
    let (server, body) = with_file();
    let plain = TestServer::builder().transport(Transport::Plain).start();
    plain.route("/far", Reply::redirect(&server.url("/file")));
    server.route("/near", Reply::redirect("/next"));
    server.route("/next", Reply::redirect(&plain.url("/far")));
    server.route("/loop", Reply::redirect("/loop"));

    assert_eq!(get(&server, "/near").await.bytes().await.unwrap(), body);
    assert_eq!(plain.requests().len(), 1);
    assert!(client(&server).get(server.url("/loop")).send().await.is_err());
}

#[tokio::test]
async fn untrusted_servers_are_not_trusted() {
    let server = TestServer::builder().transport(Transport::UntrustedTls).start();
    assert!(client(&server).get(server.url("/")).send().await.is_err());
}

#[tokio::test]
async fn directories_are_served_and_nothing_above_them() {
    let directory = tempfile::tempdir().unwrap();
    std::fs::create_dir(directory.path().join("served")).unwrap();
    std::fs::write(directory.path().join("secret.json"), "{}").unwrap();
    std::fs::write(directory.path().join("served/index.json"), "{}").unwrap();
    let server = TestServer::serve_directory(&directory.path().join("served"));

    assert_eq!(get(&server, "/index.json").await.headers()["content-type"], "application/json");
    for path in ["/", "/%2e%2e/secret.json", "/%2E%2E%2Fsecret.json", "/none"] {
        assert_eq!(get(&server, path).await.status(), StatusCode::NOT_FOUND, "{path}");
    }
    assert_eq!(tree::tree(directory.path()), ["secret.json 2", "served/index.json 2"]);
}

#[tokio::test]
async fn every_route_of_the_vectors_can_be_served() {
    let mut routes = 0;
    for file in ["discovery.json", "registry-responses.json", "network-mirror.json"] {
        for case in vectors::cases(file) {
            for (key, described) in case["routes"].as_object().into_iter().flatten() {
                let _reply = route_reply(key, described);
                routes += 1;
            }
        }
    }
    assert!(routes > 1000, "{routes}");

    let cases = vectors::cases("discovery.json");
    let case = cases.iter().find(|case| case_name(case) == "disc_exact1m").unwrap();
    let server = serve_routes(case).unwrap();
    let document = get(&server, paths::DISCOVERY).await;
    assert_eq!(document.headers()["content-type"], "application/json");
    assert_eq!(document.bytes().await.unwrap().len(), 1 << 20);
    assert_eq!(vectors::substitute_host("https://HOST/m/", &server), server.url("/m/"));
}

#[test]
fn outcomes_are_the_same_in_every_run() {
    let mut context = TestContext::with_program("sh");
    context.filter("secret", "[SECRET]");
    context.env("WORD", "secret");

    let script = "pwd; echo http://localhost:4711/ $WORD $USER; echo $HOME >&2; exit 3";
    let outcome = context.run(["-c", script]).expect_code(3);

    let expected = "code: 3\n--- stdout\n[TEMP]/place\nhttp://localhost:[PORT]/ [SECRET]\n--- stderr\n[TEMP]/home\n";
    assert_eq!(outcome.to_string(), expected);
}

#[test]
fn programs_can_be_interrupted_and_killed() {
    let context = TestContext::with_program("sleep");
    let interrupted = context.spawn(["60"]);
    // A shell's background job ignores SIGINT, and `sleep` would inherit that.
    interrupted.send_signal("TERM");
    assert_eq!(interrupted.wait().code, 143);

    let mut killed = context.spawn(["60"]);
    killed.kill();
    assert_eq!(killed.wait().code, 137);
}

#[test]
fn the_real_terraform_installs_from_this_registry() {
    let current = Platform::current().to_string();
    let registry = TestRegistry::new([ProviderSpec::new(NET_ADDRESS)
        .platforms([&current, "plan9_arm"])
        .version("1.2.3")]);
    let mut context = TestContext::with_program("true");
    context.config(&registry.host_block("registry.example.test"));
    let source = "registry.example.test/acme/net";
    context.write(
        "main.tf",
        format!("terraform {{\n  required_providers {{ net = {{ source = \"{source}\" }} }}\n}}\n"),
    );

    let Some(outcome) = context.terraform(["init", "-no-color"]) else {
        return;
    };
    let outcome = outcome.expect_code(0);

    let key = signing::Signer::publisher().key_id();
    let line = format!("Installed {source} v1.2.3 (self-signed, key ID {key})");
    assert!(outcome.stdout.contains(&line), "{outcome}");

    let lock = context.read(".terraform.lock.hcl");
    for hash in [
        registry.h1(NET_ADDRESS, "1.2.3", &current),
        registry.zh(NET_ADDRESS, "1.2.3", "plan9_arm"),
    ] {
        assert!(lock.contains(&hash), "{lock}");
    }
}

#[cfg(unix)]
#[test]
fn probe_accepts_only_a_program_that_starts_and_is_recent() {
    use provender_test_support::probe;

    let shell = TestContext::with_program("/bin/sh");
    for (script, expected) in [
        ("echo Terraform v1.11.0", Ok((1, 11))),
        ("echo OpenTofu v1.11.0-rc1", Ok((1, 11))),
        ("echo terragrunt version 2.0.1", Ok((2, 0))),
        (
            "echo Terraform v1.5.7; echo the latest is 1.15.5",
            Err("its version 1.5.7 is older than 1.11"),
        ),
        ("echo latest", Err("it prints no known version")),
        (
            "echo no version is set >&2; exit 126",
            Err("it fails without your environment and home directory: no version is set"),
        ),
    ] {
        let version = probe::version(shell.command(["-c", script]), (1, 11));
        assert_eq!(version, expected.map_err(str::to_owned), "{script}");
    }

    let missing = TestContext::with_program(shell.path("missing"));
    assert!(probe::run(missing.command(["version"])).unwrap_err().starts_with("it does not start"));
    assert!(probe::trust("terraform", &shell.binary).is_err());
}

#[test]
fn test_without_its_program_is_counted_with_the_reason() {
    const IS_CHILD: &str = "PROVENDER_TEST_IS_CHILD";
    if std::env::var_os(IS_CHILD).is_some() {
        assert_eq!(provender_test_support::programs::find("no-such-program"), None);
        return;
    }

    let name = std::thread::current().name().unwrap().to_owned();
    let mut child = std::process::Command::new(std::env::current_exe().unwrap());
    child.args(["--exact", &name]).env(IS_CHILD, "1").env_remove("PROVENDER_REQUIRE_TOOLS");
    let stdout = String::from_utf8(child.output().unwrap().stdout).unwrap();

    let summary =
        "not run, or only in part: 1 of the passed tests\n    1 without `no-such-program` on PATH";
    assert!(stdout.contains(summary), "{stdout}");
}
