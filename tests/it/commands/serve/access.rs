//! Tokens, signed URLs, metrics and the access log.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::path::Path;

use insta::assert_snapshot;
use provender_test_support::TestContext;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::{HOST, LINUX, NET};
use provender_test_support::fixtures::served_mirror::{
    get_authorized, mirror_module, mirror_to, served_archive_path,
};
use provender_test_support::serve::{MirrorServer, TOKEN};
use serde_json::Value;

const OTHER_TOKEN: &str = "another-token-0123456789";

fn start(cx: &TestContext, tokens: &[&str], options: &[&str]) -> MirrorServer {
    // A server reloads its file, so servers with other tokens need another one.
    let mut hasher = DefaultHasher::new();
    tokens.hash(&mut hasher);
    let file = format!("tokens-{}", hasher.finish());
    if !cx.path(&file).exists() {
        cx.write(&file, tokens.join("\n"));
    }

    let arguments = [&["serve", "mirror", "--token-file", &file], options].concat();
    MirrorServer::from_command(cx.command(arguments))
}

/// The path and query of the URL at `pointer` in the JSON file `path`.
fn signed_path(server: &MirrorServer, path: &str, pointer: &str) -> String {
    let document: Value = serde_json::from_slice(&get_authorized(server, path).body).unwrap();
    let url = url::Url::parse(document.pointer(pointer).unwrap().as_str().unwrap()).unwrap();

    // Removes the path of the public URL, as a proxy may.
    url[url::Position::BeforePath..].trim_start_matches("/tf")[1..].to_owned()
}

#[test]
fn everything_but_the_health_check_needs_a_token() {
    let fixture = Fixture::standard();
    mirror_to(&fixture, "mirror", &format!("{NET}@1.0.0"));
    let server = start(&fixture.cx, &[OTHER_TOKEN, TOKEN], &[]);

    assert_eq!(server.get("healthz").text(), "ok\n");

    let files = ["versions", "catalog.json", "1.0.0.json"].map(|name| format!("{NET}/{name}"));
    let others = ["", "metrics", "settings/provender.tfrc", &served_archive_path("1.0.0")];
    for path in files.iter().map(String::as_str).chain(others) {
        let refused = server.get(path);
        assert_eq!(refused.status(), 401, "{path}");
        assert_eq!(refused.header("www-authenticate"), Some("Basic realm=\"provender\""));
        assert_eq!(get_authorized(&server, path).status(), 200, "{path}");
    }

    for request in ["GET /unknown", "GET /healthz/../metrics", "POST /git/a/b/git-upload-pack"] {
        assert_eq!(server.send(request, &[]).status(), 401, "{request}");
    }

    for value in [&format!("Bearer {TOKEN}x"), &format!("Basic {TOKEN}"), "Bearer ", "Basic Og=="] {
        let response = server.send("GET /metrics", &[&format!("Authorization: {value}")]);
        assert_eq!(response.status(), 401, "{value}");
    }
}

#[test]
fn signed_urls_open_one_file_on_every_replica_with_the_token() {
    let mut fixture = Fixture::standard();
    mirror_to(&fixture, "mirror", &format!("{NET}@1.0.0"));
    mirror_module(&mut fixture, &["1.0.0"]);

    let server = start(&fixture.cx, &[TOKEN], &[]);
    let replica = start(&fixture.cx, &[OTHER_TOKEN, TOKEN], &[]);
    let revoked = start(&fixture.cx, &[OTHER_TOKEN], &[]);
    fixture.cx.write("secret", "pepper");
    let other = start(&fixture.cx, &[TOKEN], &["--signing-secret-file", "secret"]);

    let package = format!("{NET}/1.0.0/download/linux/amd64");
    for (path, pointer) in [
        (&package, "/download_url"),
        (&package, "/shasums_url"),
        (&package, "/shasums_signature_url"),
        (&format!("{NET}/1.0.0.json"), &format!("/archives/{LINUX}/url")),
        (&format!("modules/{HOST}/acme/vpc/aws/1.0.0/download"), "/location"),
    ] {
        let signed = signed_path(&server, path, pointer).replace("//sub?", "?");
        let statuses =
            [&server, &replica, &revoked, &other].map(|server| server.get(&signed).status());
        assert_eq!(statuses, [200, 200, 401, 401], "{signed}");

        let (_, query) = signed.split_once('?').unwrap();
        for changed in [format!("{path}?{query}"), signed.replace("expires=", "expires=1")] {
            assert_eq!(server.get(&changed).status(), 401, "{changed}");
        }
    }
}

#[test]
fn git_and_provender_work_with_the_downloaded_settings() {
    let mut modules = ModuleFixture::new();
    let repository = modules.repository("net");
    repository.commit([("main.tf", "# 1")], "v1");
    modules.root("a", [("net", &repository.source("?ref=v1"))]);
    modules.base.run(["mirror", "--root", "a", "--to", "mirror"]).expect_code(0);

    let server = MirrorServer::start_with_token(&modules.base.cx, &["mirror"]);
    let install = ["-C", "a", "install", "--mirror", &server.url];
    let refused = modules.base.run(install);
    assert!(
        refused.code == exit_code::AUTHENTICATION && refused.stderr.contains("without credentials"),
        "{refused}"
    );

    server.configure(&mut modules.base.cx);
    modules.requests();
    modules.base.run(install).expect_code(0);

    let cx = &modules.base.cx;
    let host = modules.server.host();
    cx.run_program(Path::new("git"), ["clone", &format!("https://{host}/net")]).expect_code(0);
    assert_eq!(cx.read("net/main.tf"), "# 1");
    assert_eq!(modules.requests(), [""; 0]);
}

#[test]
fn requests_are_counted_and_logged_without_secrets() {
    let fixture = Fixture::standard();
    mirror_to(&fixture, "mirror", &format!("{NET}@1.0.0"));
    let options = ["--access-log=json", "--public-url=https://mirror.example/tf", "-vv"];
    let mut server = start(&fixture.cx, &[OTHER_TOKEN, &format!("{TOKEN} # ci eu")], &options);

    let settings = get_authorized(&server, "settings/provender.tfrc");
    assert_eq!(settings.header("cache-control"), Some("no-store"));
    assert!(settings.text().contains(&format!("\"https://mirror.example/tf/{HOST}/\"")));

    let signed =
        signed_path(&server, &format!("{NET}/1.0.0/download/linux/amd64"), "/download_url");
    server.send(&format!("HEAD /{signed}"), &[]);
    let size = server.send(&format!("GET /{signed}"), &["X-Forwarded-For: a, 10.0.0.7"]).body.len();
    server.get("\"quoted\"");

    let metrics = get_authorized(&server, "metrics").text();
    for sample in [
        "requests_total 5",
        "hits_total 1",
        "misses_total 0",
        "upstream_errors_total 0",
        "refusals_total{status=\"401\"} 1",
        "request_duration_seconds_count{cache=\"hit\"} 1",
        "evictions_total 0",
        &format!("stored_bytes {size}"),
    ] {
        assert!(metrics.contains(&format!("\nprovender_{sample}\n")), "{sample}: {metrics}");
    }

    server.terminate();
    let (_, stdout, stderr) = server.wait();
    for secret in [TOKEN, signed.rsplit('=').next().unwrap()] {
        assert!(!stdout.contains(secret) && !stderr.contains(secret));
    }

    let lines: Vec<Value> =
        stdout.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let hit = lines.iter().find(|line| line["cache"] == "hit").unwrap();
    assert_eq!(hit["path"], format!("/{}", served_archive_path("1.0.0")));
    assert_eq!((&hit["client"], &hit["bytes"]), (&"10.0.0.7".into(), &size.into()));
    for line in &lines {
        assert_eq!(line["token"].as_str(), (line["status"] != 401).then_some("ci-eu"), "{line}");
    }

    let sent = lines.iter().filter(|line| line["path"] != "/metrics");
    let sent: u64 = sent.map(|line| line["bytes"].as_u64().unwrap()).sum();
    assert!(metrics.contains(&format!("provender_sent_bytes_total {sent}\n")), "{metrics}");
}

#[test]
fn servers_that_would_expose_something_do_not_start() {
    let fixture = Fixture::standard();
    fixture.cx.write("tokens", TOKEN);
    fixture.cx.write("weak", "hunter2");

    let errors = [
        "--token-file weak",
        "--token-file tokens --listen 0.0.0.0:0",
        "--token-file tokens --public-url http://mirror.example",
        "--upstream localhost:8443 --listen 0.0.0.0:0",
        "--allow-host github.com/acme --public-url https://mirror.example",
    ]
    .map(|options| {
        fixture.cx.run(format!("serve {options}").split(' ')).expect_code(exit_code::USAGE).stderr
    });

    assert_snapshot!(errors.concat(), @r"
    error: cannot use the token file `weak`
      caused by: line 1 is not a token of 16 or more letters, digits or `-._~+/=`

    hint: write one token per line, such as the output of `openssl rand -hex 32`
    error: clients would send their tokens over the network without TLS

    hint: add `--tls-cert` and `--tls-key`, or name a proxy that has TLS with `--public-url https://HOST`
    error: clients would send their tokens over the network without TLS

    hint: add `--tls-cert` and `--tls-key`, or name a proxy that has TLS with `--public-url https://HOST`
    error: other machines could use the upstream `localhost:[PORT]`, which has no public address, without a token

    hint: add `--token-file FILE`, or accept only this machine
    error: other machines could use the access that `--allow-host` grants without a token

    hint: add `--token-file FILE`, or accept only this machine
    ");
}

#[test]
fn rejected_token_from_the_settings_hints_at_a_new_download() {
    let mut fixture = Fixture::standard();
    mirror_to(&fixture, "mirror", &format!("{NET}@1.0.0"));
    let server = MirrorServer::start_with_token(&fixture.cx, &["--mirror", "mirror"]);
    server.configure(&mut fixture.cx);

    let file = fixture.cx.home().join(".terraform.d/provender.tfrc");
    let settings = std::fs::read_to_string(&file).unwrap();
    std::fs::write(file, settings.replace("token = \"", "token = \"old")).unwrap();

    for (line, code) in [
        (format!("versions {NET}"), exit_code::AUTHENTICATION),
        (format!("versions {NET} --mirror {}", server.url), exit_code::AUTHENTICATION),
        (format!("login {HOST} --token-stdin"), exit_code::LOCAL),
    ] {
        let refused = fixture.cx.run(line.split(' ')).expect_code(code);
        assert!(refused.stderr.contains("provender.tfrc` again"), "{refused}");
    }
}

#[test]
fn only_repairs_ignore_the_settings_of_a_server() {
    let mut fixture = Fixture::standard();
    mirror_to(&fixture, "mirror", &format!("{NET}@1.0.0"));
    let server = MirrorServer::start_with_token(&fixture.cx, &["mirror"]);
    server.configure(&mut fixture.cx);
    let origin = fixture.cx.home().join(".terraform.d/origin.tfrc");
    std::fs::write(origin, fixture.registry.host_block(HOST)).unwrap();

    mirror_to(&fixture, "other", NET);
    assert!(fixture.cx.work_dir().join("other").join(served_archive_path("1.0.0")).exists());

    std::fs::remove_file(fixture.cx.work_dir().join("mirror").join(served_archive_path("1.0.0")))
        .unwrap();
    fixture.run(["mirror", "verify", "--mirror", "mirror", "--fix"]).expect_code(0);

    for (version, option) in [("2.0.0", "--accept-new-keys"), ("1.1.0", "--replace")] {
        let address = format!("{NET}@{version}");
        fixture
            .run(["mirror", &address, "--to", "mirror"])
            .expect_failure(exit_code::NOT_FOUND, "no version of");
        fixture.run(["mirror", &address, "--to", "mirror", option]).expect_code(0);
    }
}
