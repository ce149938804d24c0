//! `login` by the browser, and `logout`.

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::{TcpListener, TcpStream};

use insta::assert_snapshot;
use provender_test_support::fixtures::login::{LoginFixture, REGISTRY_TOKEN, with_token_response};
use provender_test_support::oauth::{self, TOKEN_PATH, browse, redirect_target};
use provender_test_support::registry::paths;
use provender_test_support::{Outcome, Reply, exit_code, programs};
use serde_json::json;

/// The outcome with the random parts of the login URL replaced.
fn redact_random_values(fixture: &LoginFixture, outcome: &Outcome) -> Outcome {
    let mut filtered = fixture.cx.apply_filters(outcome);
    for name in ["code_challenge=", "state=", "localhost%3A", "ssh -L "] {
        let mut pieces = filtered.stderr.split(name);
        let mut text = pieces.next().unwrap_or_default().to_owned();
        for piece in pieces {
            let end = piece.find(|c: char| !(c.is_ascii_alphanumeric() || "-_".contains(c)));
            text = format!("{text}{name}[RANDOM]{}", &piece[end.unwrap_or(piece.len())..]);
        }
        filtered.stderr = text;
    }

    filtered.stderr =
        filtered.stderr.replace("127.0.0.1:[PORT] MACHINE", "127.0.0.1:[RANDOM] MACHINE");
    filtered
}

#[test]
fn login_stores_the_token_and_logout_removes_it() {
    let fixture = LoginFixture::new();
    let outcome = fixture.log_in();
    assert_snapshot!(redact_random_values(&fixture, &outcome), @"
    code: 0
    --- stdout
    logged in to localhost:[PORT]; the token is stored in [TEMP]/home/.terraform.d/credentials.tfrc.json
    --- stderr
    the token for `localhost:[PORT]` will be stored in `[TEMP]/home/.terraform.d/credentials.tfrc.json`
    log in to `localhost:[PORT]` at this address:
    http://localhost:[PORT]/authz?tenant=a%20b&client_id=provender+tests%2F1&code_challenge=[RANDOM]&code_challenge_method=S256&redirect_uri=http%3A%2F%2Flocalhost%3A[RANDOM]%2Flogin&response_type=code&scope=one+two&state=[RANDOM]
    if the browser is on another machine, first run `ssh -L [RANDOM]:127.0.0.1:[RANDOM] MACHINE` there, or paste the address that the browser ends up at; it starts with `http://localhost:[PORT]/login`
    ");
    assert_eq!(fs::read_to_string(fixture.file()).unwrap(), fixture.expected_file(REGISTRY_TOKEN));

    let host = fixture.host();
    assert_snapshot!(fixture.run(["logout", &host]), @"
    code: 0
    --- stdout
    removed the token for localhost:[PORT] from [TEMP]/home/.terraform.d/credentials.tfrc.json; it remains valid until you revoke it on the host
    --- stderr
    ");
    assert_eq!(fs::read_to_string(fixture.file()).unwrap(), "{\n  \"credentials\": {}\n}");

    assert_snapshot!(fixture.run(["logout", &host]), @"
    code: 0
    --- stdout
    no token for localhost:[PORT] was stored
    --- stderr
    ");
}

#[test]
fn login_grants_registry_access_until_logout() {
    let fixture = LoginFixture::new();
    fixture.mirror().expect_failure(exit_code::AUTHENTICATION, "requires credentials");

    fixture.log_in();
    fixture.mirror().expect_code(0);
    let outcome = fixture.run(["auth", "token", &fixture.host()]).expect_code(0);
    assert_eq!((outcome.stdout, outcome.stderr), (format!("{REGISTRY_TOKEN}\n"), String::new()));

    fixture.run(["logout", &fixture.host()]).expect_code(0);
    fs::remove_dir_all(fixture.cx.work_dir().join("mirror")).unwrap();
    fixture.mirror().expect_failure(exit_code::AUTHENTICATION, "requires credentials");
    fixture
        .run(["auth", "token", &fixture.host()])
        .expect_failure(exit_code::AUTHENTICATION, "there is no token");
}

#[test]
fn page_reports_success_only_after_the_token_is_stored() {
    let fixture = LoginFixture::new();
    let login = fixture.cx.spawn_interactive(fixture.login_arguments([]));
    let page = browse(&login.wait_for_url());
    assert!(page.starts_with("HTTP/1.1 200") && page.contains("<h1>Logged in</h1>"), "{page}");
    assert!(fixture.file().exists());
    login.wait().expect_code(0);
}

#[test]
fn page_reports_that_the_exchange_failed() {
    let fixture = LoginFixture::new();
    let refused = Reply::json(&json!({
        "error": "invalid_client", "error_description": "<b>who are you</b>"
    }));
    fixture.registry.route(&format!("POST {TOKEN_PATH}"), refused.with_status(401));

    let login = fixture.cx.spawn_interactive(fixture.login_arguments([]));
    let page = browse(&login.wait_for_url());
    assert!(page.starts_with("HTTP/1.1 400") && page.contains("<h1>Not logged in</h1>"), "{page}");
    assert!(page.contains("cannot get a token") && !page.contains("<b>"), "{page}");

    let outcome = login.wait().expect_code(exit_code::AUTHENTICATION);
    assert!(
        outcome.stderr.contains("`invalid_client` (server message: <b>who are you</b>)"),
        "{outcome}"
    );
    assert!(!fixture.file().exists());
}

#[test]
fn error_callback_ends_the_login_with_its_reason() {
    let fixture = LoginFixture::new();
    fixture.oauth.reject_logins("access_denied");

    let login = fixture.cx.spawn_interactive(fixture.login_arguments([]));
    let page = browse(&login.wait_for_url());
    assert!(page.starts_with("HTTP/1.1 400") && page.contains("access_denied"), "{page}");

    let outcome = login.wait().expect_code(exit_code::AUTHENTICATION);
    assert!(
        outcome
            .stderr
            .contains("refused the login: `access_denied` (server message: not today[2J)"),
        "{outcome}"
    );
}

#[test]
fn pasted_url_works_for_a_browser_on_another_machine() {
    let fixture = LoginFixture::new();
    let mut login = fixture.cx.spawn_interactive(fixture.login_arguments([]));
    let callback = redirect_target(&login.wait_for_url());

    login.send_line("");
    login.send_line("http://localhost:1/login?code=c&state=s");
    login.wait_for_line(|line| line.contains("ignored the pasted text"));

    login.send_line(&callback);
    login.wait().expect_code(0);
    assert_eq!(fs::read_to_string(fixture.file()).unwrap(), fixture.expected_file(REGISTRY_TOKEN));
}

#[cfg(unix)]
#[test]
fn pasted_url_works_after_a_browser_has_started_and_failed() {
    let mut fixture = LoginFixture::new();
    fixture.cx.env("BROWSER", "false");

    let mut login = fixture.cx.spawn_interactive(["login", &fixture.host()]);
    login.send_line(&redirect_target(&login.wait_for_url()));
    login.wait().expect_code(0);
    assert_eq!(fs::read_to_string(fixture.file()).unwrap(), fixture.expected_file(REGISTRY_TOKEN));
}

#[test]
fn end_of_standard_input_does_not_end_the_wait() {
    let fixture = LoginFixture::new();
    let mut login = fixture.cx.spawn_interactive(fixture.login_arguments([]));
    let url = login.wait_for_url();
    login.close_stdin();
    assert!(browse(&url).starts_with("HTTP/1.1 200"));
    login.wait().expect_code(0);
}

#[test]
fn wait_times_out() {
    let fixture = LoginFixture::new();
    let login = fixture.cx.spawn_interactive(fixture.login_arguments(["--timeout", "1s"]));
    let outcome = login.wait().expect_code(exit_code::AUTHENTICATION);
    assert!(outcome.stderr.contains("no response from the browser within 1 second"), "{outcome}");
    assert!(outcome.stderr.contains("`--timeout DURATION`"), "{outcome}");
}

#[cfg(unix)]
#[test]
fn ctrl_c_ends_the_wait_at_once() {
    let fixture = LoginFixture::new();
    let login = fixture.cx.spawn_interactive(fixture.login_arguments([]));
    login.wait_for_url();
    login.interrupt();
    login.wait().expect_failure(exit_code::INTERRUPTED, "interrupted");
}

#[cfg(unix)]
#[test]
fn browser_gets_the_url_and_the_environment() {
    use provender_test_support::process::with_timeout;

    let mut fixture = LoginFixture::new();
    let script = fixture.cx.path("browser");
    let pipe = fixture.cx.path("seen");
    let Some(mkfifo) = programs::find("mkfifo") else { return };
    let made = std::process::Command::new(mkfifo).arg(&pipe).status();
    assert!(made.unwrap().success());

    let text = format!("#!/bin/sh\n{{ echo \"$@\"; env; }} > '{}'\n", pipe.display());
    programs::write_executable(&script, &text);
    fixture.cx.env("BROWSER", format!("{} --new-window", script.display()));
    fixture.cx.env("VSCODE_IPC_HOOK_CLI", "socket");

    let login = fixture.cx.spawn_interactive(["login", &fixture.host()]);
    let url = login.wait_for_url();
    let seen = with_timeout(move || fs::read_to_string(pipe)).unwrap();
    assert!(seen.starts_with(&format!("--new-window {url}\n")), "{seen}");
    assert!(seen.contains("VSCODE_IPC_HOOK_CLI=socket"), "{seen}");

    browse(&url);
    login.wait().expect_code(0);
}

#[test]
fn json_reports_where_the_token_is() {
    let fixture = LoginFixture::new();
    fixture.oauth.extend_token_response(&json!({ "expires_in": 3600 }));

    let login = fixture.cx.spawn_interactive(fixture.login_arguments(["--json"]));
    browse(&login.wait_for_url());
    let outcome = login.wait().expect_code(0);

    assert_eq!(outcome.json()["command"], "login");
    let row = outcome.result();
    assert_eq!(row["host"], fixture.host());
    assert_eq!(row["source"], "file");
    assert_eq!(row["location"], fixture.file().to_str().unwrap());
    assert!(row["expires_at"].as_u64().unwrap() > 1_700_000_000, "{row}");
    assert!(!outcome.to_string().contains(REGISTRY_TOKEN), "{outcome}");
}

#[test]
fn login_finds_its_services_in_a_host_block() {
    let fixture = LoginFixture::new();
    let login = fixture.oauth.login_service();
    let authz = login["authz"].as_str().unwrap();
    let token = fixture.registry.url(TOKEN_PATH);
    let config = format!(
        "host \"registry.example.test\" {{\n  services = {{\n    \"login.v1\" = {{\n      client = \"{}\"\n      authz = \"{authz}\"\n      token = \"{token}\"\n      scopes = [\"one\", \"two\"]\n    }}\n  }}\n}}\n",
        oauth::CLIENT_ID,
    );
    fixture.cx.user_config(&config);

    let login = fixture.cx.spawn_interactive(["login", "registry.example.test", "--no-browser"]);
    assert!(browse(&login.wait_for_url()).starts_with("HTTP/1.1 200"));
    login.wait().expect_code(0);

    assert!(fs::read_to_string(fixture.file()).unwrap().contains("\"registry.example.test\""));
    assert_eq!(fixture.registry.requests_for(paths::DISCOVERY).len(), 0);
}

#[test]
fn trailing_comma_in_the_discovery_document_is_named() {
    let fixture = LoginFixture::new();
    let body = "{\n  \"login.v1\": {\n    \"client\": \"c\",\n    \"authz\": \"/a\",\n    \"token\": \"/t\",\n  }\n}\n";
    let reply = Reply::body(body).header("Content-Type", "application/json");
    fixture.registry.route(paths::DISCOVERY, reply);

    let outcome = fixture.run(["login", &fixture.host()]).expect_code(exit_code::REMOTE);
    assert!(outcome.stderr.contains("trailing comma at line 6"), "{outcome}");
}

#[test]
fn all_ports_busy_is_reported_before_any_browser() {
    let fixture = LoginFixture::new();
    let busy = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = busy.local_addr().unwrap().port();
    let mut login = fixture.oauth.login_service();
    login["ports"] = json!([port, port]);
    fixture.announce(&login);

    let outcome =
        fixture.run(["login", &fixture.host(), "--no-browser"]).expect_code(exit_code::LOCAL);

    assert!(
        outcome.stderr.contains(&format!("cannot listen on any port from {port} to {port}")),
        "{outcome}"
    );
    assert!(!outcome.stderr.contains("code_challenge"), "{outcome}");
}

/// A listener on the IPv6 loopback address. Without one, reports that the test is skipped.
fn ipv6_listener() -> Option<TcpListener> {
    let listener = TcpListener::bind("[::1]:0").ok();
    if listener.is_none() {
        programs::report_skipped("an IPv6 loopback address");
    }
    listener
}

#[test]
fn port_in_use_on_ipv6_counts_as_busy() {
    let Some(busy) = ipv6_listener() else { return };
    let port = busy.local_addr().unwrap().port();
    let fixture = LoginFixture::new();
    let mut login = fixture.oauth.login_service();
    login["ports"] = json!([port, port]);
    fixture.announce(&login);

    fixture.cx.run(fixture.login_arguments([])).expect_failure(exit_code::LOCAL, "cannot listen");
}

#[test]
fn callback_is_served_on_ipv6_too() {
    let Some(_) = ipv6_listener() else { return };
    let fixture = LoginFixture::new();
    let login = fixture.cx.spawn_interactive(fixture.login_arguments([]));
    let callback: url::Url = redirect_target(&login.wait_for_url()).parse().unwrap();
    let port = callback.port().unwrap();
    let target = &callback[url::Position::BeforePath..];

    let mut stream = TcpStream::connect(("::1", port)).unwrap();
    write!(stream, "GET {target} HTTP/1.1\r\nHost: [::1]:{port}\r\nConnection: close\r\n\r\n")
        .unwrap();
    let mut status = [0; 12];
    stream.read_exact(&mut status).unwrap();

    assert_eq!(&status, b"HTTP/1.1 200");
    login.wait().expect_code(0);
}

#[test]
fn forged_callback_neither_logs_in_nor_ends_the_login() {
    let fixture = LoginFixture::new();
    let login = fixture.cx.spawn_interactive(fixture.login_arguments([]));
    let url = login.wait_for_url();
    let port = url.split("localhost%3A").nth(1).unwrap().split('%').next().unwrap();

    for (target, status) in [
        ("login?code=theirs&state=guessed", "400"),
        ("login?error=access_denied&state=guessed", "400"),
        ("login?error=access_denied", "400"),
        ("", "404"),
        ("favicon.ico", "404"),
    ] {
        let response = browse(&format!("http://localhost:{port}/{target}"));
        assert!(response.starts_with(&format!("HTTP/1.1 {status}")), "{target}\n{response}");
    }

    assert!(browse(&url).starts_with("HTTP/1.1 200"));
    login.wait().expect_code(0);
    assert_eq!(fs::read_to_string(fixture.file()).unwrap(), fixture.expected_file(REGISTRY_TOKEN));
}

#[test]
fn token_that_would_break_headers_is_not_kept() {
    let fixture = LoginFixture::new();
    let reply = Reply::json(&json!({ "access_token": "a\r\nX-Evil: 1" }));
    let outcome = with_token_response(&fixture, reply).expect_code(exit_code::REMOTE);
    assert!(outcome.stderr.contains("control characters"), "{outcome}");
}

#[test]
fn invalid_credentials_file_stops_the_login_and_stays_unchanged() {
    let fixture = LoginFixture::new();
    for text in ["{\"credentials\":", "[]", "{\"credentials\":{}} x", "{\"credentials\":null}"] {
        fixture.write_file(text);
        let outcome =
            fixture.run(["login", &fixture.host(), "--no-browser"]).expect_code(exit_code::LOCAL);
        assert!(outcome.stderr.contains("cannot edit the credentials file"), "{outcome}");
        assert_eq!(fs::read_to_string(fixture.file()).unwrap(), text);
    }
    assert_eq!(fixture.registry.requests().len(), 0);
}

#[cfg(unix)]
#[test]
fn browser_may_have_a_space_in_its_path_but_is_never_a_file_of_the_checkout() {
    use provender_test_support::process::with_timeout;

    let Some(mkfifo) = programs::find("mkfifo") else { return };
    let mut fixture = LoginFixture::new();
    let pipe = fixture.cx.path("seen");
    assert!(std::process::Command::new(mkfifo).arg(&pipe).status().unwrap().success());

    let spaced = fixture.cx.path("Program Files/browser.exe");
    for (path, name) in [
        (spaced.clone(), "spaced"),
        (fixture.cx.path("bin/cmd.exe"), "launcher"),
        (fixture.cx.work_dir().join("cmd.exe /c start"), "checkout"),
    ] {
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        programs::write_executable(
            &path,
            &format!("#!/bin/sh\necho {name} > '{}'\n", pipe.display()),
        );
    }
    fixture.cx.env("PATH", fixture.cx.path("bin"));

    for (browser, started) in
        [(spaced.to_str().unwrap(), "spaced\n"), ("cmd.exe /c start", "launcher\n")]
    {
        fixture.cx.env("BROWSER", browser);
        let login = fixture.cx.spawn_interactive(["login", &fixture.host()]);
        let url = login.wait_for_url();

        let pipe = pipe.clone();
        assert_eq!(with_timeout(move || fs::read_to_string(pipe)).unwrap(), started);

        browse(&url);
        login.wait().expect_code(0);
        fixture.cx.run(["logout", &fixture.host()]).expect_code(0);
    }
}
