//! Proxies, block pages and stale tokens: the message names the real cause.

use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::thread;

use insta::assert_snapshot;
use provender_test_support::fixtures::basic::{Fixture, net_with_one_version};
#[cfg(unix)]
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::module::call;
use provender_test_support::proxy::start_proxy;
use provender_test_support::registry::paths;
use provender_test_support::{ProviderSpec, Reply, TestRegistry, exit_code};

fn block_page() -> Reply {
    Reply::file("text/html", "<html>Blocked by policy</html>")
}

/// Starts a proxy that answers every request with `status`. Returns its URL.
fn refusing_proxy(status: &'static str) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());

    thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let lines = BufReader::new(&stream).lines().map_while(Result::ok);
            lines.take_while(|line| !line.is_empty()).for_each(drop);
            let _gone = write!(stream, "HTTP/1.1 {status}\r\nContent-Length: 0\r\n\r\n");
        }
    });
    url
}

#[test]
fn block_page_is_a_failed_download_of_any_file() {
    for path in [
        paths::sums("acme/net", "1.0.0"),
        paths::signature("acme/net", "1.0.0"),
        paths::archive("acme/net", "1.0.0", LINUX),
    ] {
        let fixture = Fixture::standard();
        fixture.root([("acme/net", "1.0.0")]);
        fixture.registry.route(&path, block_page());

        let outcome = fixture.install([]).expect_code(exit_code::REMOTE);
        assert!(outcome.stderr.contains("a web page instead of the file"), "{outcome}");
        assert!(outcome.stderr.contains("hint: a proxy or a firewall may block"), "{outcome}");
        assert_eq!(fixture.lock_file(), None, "{path}");
    }
}

#[test]
fn forbidden_download_asks_for_no_password() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    let archive = paths::archive("acme/net", "1.0.0", LINUX);
    fixture.registry.route(&archive, block_page().with_status(403));

    let outcome = fixture.install([]).expect_code(exit_code::AUTHENTICATION);
    assert!(outcome.stderr.contains("hint: a proxy or a firewall may block"), "{outcome}");
    assert!(!outcome.stderr.contains("password"), "{outcome}");
}

#[test]
fn status_of_a_proxy_is_shown() {
    for (status, expected) in
        [("403 Forbidden", "403"), ("407 Proxy Authentication Required", "user name and password")]
    {
        let mut fixture = Fixture::standard();
        fixture.cx.env("HTTPS_PROXY", refusing_proxy(status));

        let outcome = fixture
            .run(["versions", "behind.example.test/acme/net"])
            .expect_code(exit_code::REMOTE);
        assert!(outcome.stderr.contains(expected), "{outcome}");
    }
}

#[test]
fn dead_proxy_is_named_without_repeating_the_cause() {
    // Use the client port of an open connection: it stays reserved, and nothing listens on it.
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let taken = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
    let proxy = taken.local_addr().unwrap().to_string();

    let mut fixture = Fixture::standard();
    fixture.cx.env("HTTPS_PROXY", format!("http://{proxy}"));
    fixture.cx.filter(&proxy, "[PROXY]");

    assert_snapshot!(fixture.run(["versions", "behind.example.test/acme/net"]), @"
    code: 13
    --- stdout
    --- stderr
    error: cannot find the versions of `behind.example.test/acme/net`
      caused by: cannot find the provider registry of `behind.example.test`
      caused by: no complete response from `https://behind.example.test/.well-known/terraform.json` after 2 attempts
      caused by: the connection was refused

    hint: the proxy `[PROXY]` cannot be reached; check `HTTPS_PROXY`
    ");
}

#[test]
fn proxy_hint_follows_what_was_sent_and_offered() {
    const BASIC: &str =
        "407 No\r\nProxy-Authenticate: NTLM\r\nProxy-Authenticate: Negotiate, Basic";
    const DIGEST: &str = "407 No\r\nProxy-Authenticate: Digest realm=\"a, Basic b\"";

    // A refused tunnel is a failed connection. Without a tunnel, the 407 is the response itself.
    for (variable, source, code) in [
        ("HTTPS_PROXY", "https://behind.example.test/a.zip", exit_code::REMOTE),
        ("HTTP_PROXY", "http://behind.example.test/a.zip", exit_code::AUTHENTICATION),
    ] {
        for (login, response, expected) in [
            ("", BASIC, "add them to its URL in"),
            ("ci:outdated@", BASIC, "refuses the user name and password from"),
            ("ci:outdated@", DIGEST, "cannot give either; set"),
        ] {
            let mut fixture = Fixture::standard();
            fixture.cx.env(variable, refusing_proxy(response).replace("http://", login));
            fixture.cx.write("main.tf", call("a", source));

            let outcome = fixture.install([]).expect_code(code);
            assert!(outcome.stderr.contains(&format!("{expected} `{variable}`")), "{outcome}");
        }
    }
}

#[cfg(unix)]
#[test]
fn refused_login_of_an_archive_is_named() {
    let mut fixture = ModuleFixture::new();
    fixture.server.route("/a.zip", Reply::status(401));
    let netrc = fixture.base.cx.write("logins", "default login ci password outdated\n");
    fixture.base.cx.env("NETRC", netrc);

    for (login, expected) in [("", "logins`; correct"), ("ci:mistyped@", "from the address")] {
        fixture.root("a", [("x", &format!("http://{login}{}/a.zip", fixture.server.host()))]);

        let outcome = fixture.install("a", []).expect_code(exit_code::AUTHENTICATION);
        assert!(outcome.stderr.contains(expected), "{outcome}");
    }
}

#[test]
fn stale_variable_that_hides_a_good_token_is_named() {
    let net = ProviderSpec::new("acme/net").version("1.0.0");
    let mut fixture =
        Fixture::from_builder(TestRegistry::builder().provider(net).bearer_token("good"));
    let credentials = format!("credentials \"{HOST}\" {{\n  token = \"good\"\n}}\n");
    fixture.cx.config(&(fixture.registry.host_block(HOST) + &credentials));
    fixture.cx.env("TF_TOKEN_registry_example_test", "stale");
    fixture.root([("acme/net", "")]);

    let outcome = fixture.install([]).expect_code(exit_code::AUTHENTICATION);
    assert!(outcome.stderr.contains("`TF_TOKEN_registry_example_test`"), "{outcome}");
    assert!(outcome.stderr.contains("unset it to use the token in"), "{outcome}");

    fixture.cx.env_remove("TF_TOKEN_registry_example_test");
    fixture.install([]).expect_code(0);
}

#[test]
fn unreachable_registry_names_the_option_for_the_network_mirror() {
    let mut fixture = Fixture::standard();
    let url = "https://mirror.example.test/";
    let installation =
        format!("provider_installation {{\n  network_mirror {{\n    url = \"{url}\"\n  }}\n}}\n");
    fixture.cx.config(&installation);
    fixture.cx.env("HTTPS_PROXY", refusing_proxy("403 Forbidden"));
    fixture.root([("acme/net", "")]);

    let outcome = fixture.run(["providers", "lock"]).expect_code(exit_code::REMOTE);
    assert!(outcome.stderr.contains(&format!("pass `--mirror {url}`")), "{outcome}");

    let outcome = fixture.mirror(["--root", "."]).expect_code(exit_code::REMOTE);
    assert!(outcome.stderr.contains(&format!("pass `--from {url}`")), "{outcome}");
}

#[test]
fn forbidden_from_a_public_registry_means_that_it_is_blocked() {
    let versions = paths::versions("acme/net");
    for (host, path) in [
        ("registry.terraform.io", "/.well-known/terraform.json"),
        ("registry.opentofu.org", versions.as_str()),
    ] {
        let mut fixture = Fixture::from_builder(TestRegistry::builder().name(host));
        fixture.registry.route(path, Reply::status(403));
        fixture.methods("network_mirror {\n  url = \"https://mirror.example.test/\"\n}");
        fixture.cx.env("HTTPS_PROXY", start_proxy(fixture.registry.port()));
        fixture.cx.env("NO_PROXY", "localhost");
        let address = format!("{host}/acme/net");

        let outcome = fixture.mirror([&address]).expect_failure(exit_code::REMOTE, "is blocked");
        assert!(outcome.stderr.contains("`--from https://mirror.example.test/`"), "{outcome}");
        assert!(!outcome.stderr.contains("login"), "{outcome}");

        // The server of a `host` block may have a login.
        fixture.registry.route(&versions, Reply::status(403));
        fixture.cx.config(&fixture.registry.host_block(host));
        fixture.mirror([&address]).expect_code(exit_code::AUTHENTICATION);
    }
}

#[test]
fn empty_list_of_versions_names_the_token_that_was_sent() {
    let mut fixture = Fixture::standard();
    fixture.root([("acme/net", "")]);
    let empty = Reply::json(&serde_json::json!({ "versions": [] }));
    fixture.registry.route(&paths::versions("acme/net"), empty);
    fixture.cx.env("TF_TOKEN_registry_example_test", "limited");

    for command in
        ["install", "lock", "tree", "mirror --to m", &format!("versions {HOST}/acme/net")]
    {
        let outcome = fixture.cx.run(command.split(' ')).expect_code(exit_code::NOT_FOUND);
        assert!(outcome.stderr.contains("the token in `TF_TOKEN_"), "{command}: {outcome}");
    }
}

#[test]
fn proxy_that_does_not_reach_a_host_suggests_direct() {
    let mut fixture = Fixture::standard();
    fixture.cx.env("HTTPS_PROXY", refusing_proxy("503 Service Unavailable"));
    fixture.cx.write("main.tf", call("inner", "behind.example.test/acme/inner/any"));

    fixture.mirror(["--root", "."]).expect_failure(exit_code::REMOTE, "add `direct = [");
}

#[test]
fn reason_of_every_refusal_is_quoted_without_the_token() {
    const TOKEN: &str = "correct-horse-battery-staple";
    let download = paths::download("acme/net", "1.0.0", LINUX);
    let archive = paths::archive("acme/net", "1.0.0", LINUX);

    for status in [400, 401, 409, 423, 451] {
        for path in [&download, &archive] {
            let mut fixture = Fixture::with_providers([net_with_one_version()]);
            fixture.cx.env(format!("TF_TOKEN_{}", HOST.replace('.', "_")), TOKEN);
            fixture.root([("acme/net", "1.0.0")]);
            fixture.registry.route_fn(path, move |request| {
                let login = request.header("authorization").unwrap_or_default();
                let message = format!("Held until Friday {login}");
                Reply::json(&serde_json::json!({ "message": message })).with_status(status)
            });

            let outcome = fixture.run(["install", "--platform", LINUX]);

            assert!(outcome.stderr.contains("the response says: Held until Friday"), "{outcome}");
            assert!(!outcome.stderr.contains(TOKEN), "{outcome}");
        }
    }
}
