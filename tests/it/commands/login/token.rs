//! Logging in with an existing token: from standard input, or pasted from a page of the host.

use std::fs;

use provender_test_support::fixtures::login::{LoginFixture, REGISTRY_TOKEN};
use provender_test_support::oauth::{CLIENT_ID, TOKEN_PATH};
use provender_test_support::{Outcome, Reply, exit_code};
use serde_json::json;

const ACCOUNT: &str = "/api/v2/account/details";

fn send_input(fixture: &LoginFixture, arguments: &[&str], line: &str) -> Outcome {
    let host = fixture.host();
    let arguments = ["login", &host].into_iter().chain(arguments.iter().copied());

    let mut login = fixture.cx.spawn_interactive(arguments);
    login.send_line(line);
    login.close_stdin();
    login.wait()
}

/// A host with the API of HCP Terraform that knows one token.
fn with_account(fixture: &LoginFixture) {
    fixture.announce_all(&json!({ "tfe.v2": "/api/v2/" }));
    fixture.registry.route_fn(ACCOUNT, |request| {
        let expected = format!("Bearer {REGISTRY_TOKEN}");
        if request.header("authorization") != Some(expected.as_str()) {
            return Reply::status(401);
        }
        Reply::json(&json!({ "data": { "attributes": { "username": "ann\u{1b}[2Ja" } } }))
    });
}

#[test]
fn only_the_interactive_login_of_terraform_has_a_default_host() {
    let fixture = LoginFixture::new();

    for (arguments, reason) in [
        (["login", "--tool=terraform", "--offline"], "app.terraform.io"),
        (["login", "--tool=tofu", "--offline"], "needs a host"),
        (["login", "--tool=terraform", "--token-stdin"], "<HOST>"),
    ] {
        let outcome = fixture.run(arguments).expect_code(exit_code::USAGE);
        assert!(outcome.stderr.contains(reason), "{outcome}");
    }
}

#[test]
fn with_token_reads_standard_input() {
    let fixture = LoginFixture::new();
    send_input(&fixture, &["--with-token"], REGISTRY_TOKEN).expect_code(0);
    assert_eq!(fs::read_to_string(fixture.file()).unwrap(), fixture.expected_file(REGISTRY_TOKEN));
}

#[test]
fn token_from_standard_input_is_kept_trimmed() {
    let fixture = LoginFixture::new();
    let outcome = send_input(&fixture, &["--token-stdin"], &format!("  {REGISTRY_TOKEN} \r\n\r"))
        .expect_code(0);
    assert_eq!(fs::read_to_string(fixture.file()).unwrap(), fixture.expected_file(REGISTRY_TOKEN));
    assert!(!outcome.to_string().contains(REGISTRY_TOKEN), "{outcome}");
}

#[test]
fn empty_or_broken_token_is_refused() {
    let fixture = LoginFixture::new();
    for line in ["", "   ", "a\u{7}b", "wrapped\ntoken", "token\n\nmore"] {
        let outcome =
            send_input(&fixture, &["--token-stdin"], line).expect_code(exit_code::AUTHENTICATION);
        assert!(outcome.stderr.contains("is not a token"), "{outcome}");
    }
    assert!(!fixture.file().exists());
}

#[test]
fn token_from_standard_input_is_validated_unless_offline() {
    let fixture = LoginFixture::new();
    with_account(&fixture);

    let outcome =
        send_input(&fixture, &["--token-stdin"], "wrong").expect_code(exit_code::AUTHENTICATION);
    assert!(outcome.stderr.contains("does not accept the token (401)"), "{outcome}");
    assert!(!fixture.file().exists());

    send_input(&fixture, &["--token-stdin", "--offline"], "wrong").expect_code(0);
    assert_eq!(fs::read_to_string(fixture.file()).unwrap(), fixture.expected_file("wrong"));

    let outcome = send_input(&fixture, &["--token-stdin"], REGISTRY_TOKEN).expect_code(0);
    assert!(outcome.stdout.contains("as ann[2Ja"), "{outcome}");
}

#[test]
fn token_is_stored_if_the_host_cannot_check_it() {
    for (option, reply) in [
        ("--token-stdin", Reply::status(404)),
        ("--token-stdin", Reply::status(403)),
        ("--token-stdin", Reply::redirect("/sign-in")),
        ("--no-browser", Reply::status(500)),
    ] {
        let fixture = LoginFixture::new();
        with_account(&fixture);
        fixture.registry.route_fn(ACCOUNT, move |_| reply.clone());

        let outcome = send_input(&fixture, &[option], REGISTRY_TOKEN).expect_code(0);

        assert!(outcome.stderr.contains("stored without a check"), "{outcome}");
        assert_eq!(
            fs::read_to_string(fixture.file()).unwrap(),
            fixture.expected_file(REGISTRY_TOKEN)
        );
    }
}

#[test]
fn host_with_a_token_page_has_the_token_pasted_and_checked() {
    let fixture = LoginFixture::new();
    with_account(&fixture);
    let host = fixture.host();
    let page = format!("https://{host}/app/settings/tokens?source=terraform-login");

    let outcome =
        send_input(&fixture, &["--no-browser"], "wrong").expect_code(exit_code::AUTHENTICATION);
    assert!(outcome.stderr.lines().any(|line| line == page), "{outcome}");

    let outcome = send_input(&fixture, &["--no-browser"], REGISTRY_TOKEN).expect_code(0);
    assert!(!outcome.to_string().contains(REGISTRY_TOKEN), "{outcome}");
    assert_eq!(fs::read_to_string(fixture.file()).unwrap(), fixture.expected_file(REGISTRY_TOKEN));
}

#[test]
fn login_method_is_chosen_as_by_the_tools() {
    let fixture = LoginFixture::new();
    let good = fixture.oauth.login_service();

    for (services, code, part) in [
        (json!({ "login.v2": good }), exit_code::NOT_FOUND, "`login.v2`"),
        (
            json!({ "login.v1": { "authz": "/a" }, "tfe.v2": "/api/v2/" }),
            exit_code::AUTHENTICATION,
            "has no `client`",
        ),
        (json!({ "login.v1": { "authz": "/a" } }), exit_code::REMOTE, "has no `client`"),
        (json!({ "tfe.v3": "/api" }), exit_code::NOT_FOUND, "`tfe.v3`"),
        (json!({ "tfe.v2": { "x": 1 } }), exit_code::NOT_FOUND, "`tfe.v2`"),
        (json!({ "tfe.v2": "ftp://x/" }), exit_code::REMOTE, "scheme"),
        (json!({ "modules.v1": "/m/" }), exit_code::NOT_FOUND, "does not support logins"),
        (json!({}), exit_code::NOT_FOUND, "does not support logins"),
        (
            json!({ "login.v1": { "client": "c", "token": "/t", "grant_types": ["password"] }, "tfe.v2": "/api/v2/" }),
            exit_code::REMOTE,
            "no supported login method, only `password`",
        ),
    ] {
        fixture.announce_all(&services);
        let outcome = send_input(&fixture, &["--no-browser"], "").expect_code(code);
        assert!(outcome.stderr.contains(part), "{services}\n{outcome}");
    }
}

#[test]
fn login_without_network_is_a_usage_error() {
    let fixture = LoginFixture::new();
    let outcome =
        fixture.run(["login", &fixture.host(), "--offline"]).expect_code(exit_code::USAGE);
    assert!(outcome.stderr.contains("`--offline`"), "{outcome}");

    let outcome = fixture.run(["login", "https://example.com"]).expect_code(exit_code::USAGE);
    assert!(outcome.stderr.contains("https://example.com"), "{outcome}");
}

/// Writes `host` blocks for `app.terraform.io` and another host that offer only the password grant.
fn with_password_grant(fixture: &LoginFixture) {
    let token = fixture.registry.url(TOKEN_PATH);
    let block = |host: &str| {
        format!(
            "host \"{host}\" {{\n  services = {{\n    \"login.v1\" = {{\n      client = \"{CLIENT_ID}\"\n      grant_types = [\"password\"]\n      token = \"{token}\"\n      scopes = [\"one\", \"two\"]\n    }}\n  }}\n}}\n"
        )
    };
    let blocks = ["app.terraform.io", "other.example.test"].map(block);
    fixture.cx.user_config(&blocks.concat());
}

#[test]
fn password_is_sent_only_to_hcp_terraform() {
    let fixture = LoginFixture::new();
    with_password_grant(&fixture);
    fixture.oauth.add_account("ann", "pass word&1");
    let ask = |host: &str, password: &str| {
        let mut login = fixture.cx.spawn_interactive(["login", host]);
        login.send_line(" ann ");
        login.send_line(password);
        login.close_stdin();
        login.wait()
    };

    let wrong = ask("app.terraform.io", "guess").expect_code(exit_code::AUTHENTICATION);
    assert!(wrong.stderr.contains("`invalid_grant`"), "{wrong}");
    assert!(!fixture.file().exists());

    let right = ask("app.terraform.io", "pass word&1").expect_code(0);
    assert!(fs::read_to_string(fixture.file()).unwrap().contains(REGISTRY_TOKEN));

    for outcome in [&wrong, &right] {
        for secret in [REGISTRY_TOKEN, "guess", "pass word", "pass+word"] {
            assert!(!outcome.to_string().contains(secret), "{outcome}");
        }
    }

    let sent = fixture.registry.requests_for(TOKEN_PATH).len();
    let other = ask("other.example.test", "pass word&1").expect_code(exit_code::REMOTE);
    assert!(other.stderr.contains("`password`"), "{other}");
    assert_eq!(fixture.registry.requests_for(TOKEN_PATH).len(), sent);
}

#[test]
fn truncated_or_non_utf8_token_is_refused() {
    let fixture = LoginFixture::new();
    // Only slightly above the limit, so that the unread rest fits into the pipe's buffer.
    let long = "a".repeat((64 << 10) + 10);
    let outcome =
        send_input(&fixture, &["--token-stdin"], &long).expect_code(exit_code::AUTHENTICATION);
    assert!(outcome.stderr.contains("is not a token"), "{outcome}");
    assert!(!fixture.file().exists());

    send_input(&fixture, &["--token-stdin"], &format!("\u{feff}{REGISTRY_TOKEN}")).expect_code(0);
    assert_eq!(fs::read_to_string(fixture.file()).unwrap(), fixture.expected_file(REGISTRY_TOKEN));
}

#[cfg(unix)]
#[test]
fn wait_for_another_edit_can_be_interrupted() {
    let fixture = LoginFixture::new();
    let dir = fixture.cx.terraform_dir();
    fs::create_dir_all(&dir).unwrap();
    let path = dir.join(".credentials.tfrc.json.provender.lock");
    let held = fs::File::create(path).unwrap();
    held.lock().unwrap();

    let host = fixture.host();
    let mut login = fixture.cx.spawn_interactive(["login", &host, "--token-stdin"]);
    login.send_line(REGISTRY_TOKEN);
    login.close_stdin();
    login.wait_for_line(|line| line.contains("waiting for another process"));

    login.interrupt();
    login.wait().expect_failure(exit_code::INTERRUPTED, "interrupted");

    drop(held);
    assert!(!fixture.file().exists());
}

#[test]
fn invalid_proxy_is_ignored_with_a_warning_that_does_not_show_it() {
    let mut fixture = LoginFixture::new();
    fixture.cx.env("HTTPS_PROXY", "http://u:hunter2@[bad");
    let outcome = fixture.run(["auth", "status"]);
    let is_reported = outcome.stderr.contains("warning: ignoring `HTTPS_PROXY`");
    assert!(is_reported && !outcome.stderr.contains("hunter2"), "{outcome}");
}
