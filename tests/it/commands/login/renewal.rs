//! A login in the real keyring renews itself. A token that lasts one second is due at once.

use std::fs;
use std::path::Path;

use provender_test_support::fixtures::login::{LoginFixture, REGISTRY_TOKEN};
use provender_test_support::keyring_session::KeyringSession;
use provender_test_support::oauth::{CLIENT_ID, TOKEN_PATH, parse_form};
use provender_test_support::process::{pause_polling, with_timeout};
use provender_test_support::serve::MirrorServer;
use provender_test_support::{Outcome, Reply, TestServer, exit_code};
use serde_json::{Value, json};

use super::credentials_helper::call_helper;

const REFRESH_TOKEN: &str = "first-refresh-token";

/// Logs in through our helper, and gets the token `first`, which lasts for `seconds`.
fn logged_in(seconds: u64) -> Option<(KeyringSession, LoginFixture)> {
    let mut fixture = LoginFixture::new();
    let session = KeyringSession::start(&mut fixture.cx)?;
    let block = fixture.run(["auth", "install-helper"]).expect_code(0).stdout;
    fs::write(fixture.cx.home().join(".terraformrc"), block).unwrap();

    fixture.oauth.extend_token_response(
        &json!({ "access_token": "first", "expires_in": seconds, "refresh_token": REFRESH_TOKEN }),
    );
    let outcome = fixture.log_in();
    assert!(outcome.stdout.contains("is renewed automatically"), "{outcome}");

    fixture.registry.clear_requests();
    Some((session, fixture))
}

fn respond(fixture: &LoginFixture, reply: Reply) {
    fixture.registry.route(&format!("POST {TOKEN_PATH}"), reply);
}

/// The refresh tokens that the host has received.
fn renewals(fixture: &LoginFixture) -> Vec<String> {
    let requests = fixture.registry.requests_for(TOKEN_PATH);
    let forms = requests.iter().map(|request| parse_form(&request.body));
    forms
        .map(|form| {
            assert_eq!([&form["grant_type"], &form["client_id"]], ["refresh_token", CLIENT_ID]);
            form["refresh_token"].clone()
        })
        .collect()
}

fn token(fixture: &LoginFixture) -> Outcome {
    let outcome = fixture.run(["auth", "token", "-vv", &fixture.host()]);
    assert!(!outcome.to_string().contains(REFRESH_TOKEN), "{outcome}");
    outcome
}

fn status(fixture: &LoginFixture) -> Value {
    let outcome = fixture.run(["auth", "status", "--json", &fixture.host()]).expect_code(0);
    outcome.result()["credentials"][0].clone()
}

#[test]
fn valid_token_costs_no_request() {
    let Some((_session, fixture)) = logged_in(10_000) else { return };

    assert_eq!(token(&fixture).stdout, "first\n");
    assert_eq!(
        call_helper(&fixture, &["get", &fixture.host()], "").stdout,
        "{\"token\":\"first\"}\n"
    );
    let table = fixture.run(["auth", "status"]).stdout;
    assert!(table.ends_with("the credentials helper provender  in 2 hours  yes\n"), "{table}");

    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn processes_share_one_renewal_and_write_the_refresh_token_nowhere() {
    let Some((_session, fixture)) = logged_in(1) else { return };
    let renewed =
        json!({ "access_token": REGISTRY_TOKEN, "expires_in": 3600, "refresh_token": "next" });
    respond(&fixture, Reply::json(&renewed));

    let address = format!("{}/acme/net", fixture.host());
    let runs: Vec<_> = (0..4).map(|_| fixture.cx.spawn(["versions", "-vv", &address])).collect();
    for run in runs {
        let outcome = run.wait().expect_code(0);
        assert!(!outcome.to_string().contains(REFRESH_TOKEN), "{outcome}");
    }

    assert_eq!(renewals(&fixture), [REFRESH_TOKEN]);
    let root = fixture.cx.path("");
    let search = ["-rls", REFRESH_TOKEN, root.to_str().unwrap()];
    assert_eq!(fixture.cx.run_program(Path::new("grep"), search).stdout, "");
}

#[test]
fn renewal_names_the_granted_scope_and_no_other() {
    let Some((_session, fixture)) = logged_in(1) else { return };
    let renew = |response: Value| {
        fixture.registry.clear_requests();
        respond(&fixture, Reply::json(&response));
        token(&fixture).expect_code(0);
        parse_form(&fixture.registry.requests_for(TOKEN_PATH)[0].body).get("scope").cloned()
    };

    // The login has named no scope, like one that an earlier build has stored.
    assert_eq!(renew(json!({ "access_token": "second", "scope": "read write" })), None);

    let narrower = json!({ "access_token": "third", "refresh_token": "next", "scope": "read" });
    for response in [narrower, json!({ "access_token": "fourth" })] {
        assert_eq!(renew(response).as_deref(), Some("read write"));
    }
}

#[test]
fn first_renewal_names_the_scope_of_the_login() {
    let Some((_session, fixture)) = logged_in(1) else { return };
    fixture.oauth.extend_token_response(
        &json!({ "expires_in": 1, "refresh_token": REFRESH_TOKEN, "scope": "api://registry/read" }),
    );
    fixture.log_in();
    fixture.registry.clear_requests();
    respond(&fixture, Reply::json(&json!({ "access_token": "second" })));

    assert_eq!(token(&fixture).stdout, "second\n");

    let form = parse_form(&fixture.registry.requests_for(TOKEN_PATH)[0].body);
    assert_eq!(form["scope"], "api://registry/read");
}

#[test]
fn refresh_token_is_replaced_only_by_a_new_one() {
    let Some((_session, fixture)) = logged_in(1) else { return };

    for response in [
        json!({ "access_token": "second" }),
        json!({ "access_token": "third", "refresh_token": "next" }),
        json!({ "access_token": "fourth" }),
    ] {
        respond(&fixture, Reply::json(&response));
        let outcome = call_helper(&fixture, &["get", &fixture.host()], "").expect_code(0);
        assert_eq!(outcome.json(), json!({ "token": response["access_token"] }));
    }

    assert_eq!(renewals(&fixture), [REFRESH_TOKEN, REFRESH_TOKEN, "next"]);
}

#[test]
fn failed_renewal_keeps_the_login_and_reaches_no_other_endpoint() {
    let Some((_session, fixture)) = logged_in(1) else { return };
    let other = TestServer::empty();
    fixture.announce(&json!({ "client": "x", "authz": "/authz", "token": other.url("/token") }));

    let echo = json!({ "error": "server_error", "error_description": REFRESH_TOKEN });
    for reply in [
        Reply::status(503),
        Reply::status(400),
        Reply::json(&json!({ "error": "invalid_request" })).with_status(500),
        Reply::json(&echo).with_status(400),
        Reply::redirect(&other.url("/token")).with_status(307),
    ] {
        respond(&fixture, reply);
        let outcome = token(&fixture).expect_code(0);
        assert_eq!(outcome.stdout, "first\n");
        assert!(outcome.stderr.contains("warning: cannot renew the login"), "{outcome}");
    }

    respond(&fixture, Reply::json(&json!({ "access_token": "second" })));
    assert_eq!(token(&fixture).stdout, "second\n");
    assert_eq!(other.request_lines(), [""; 0]);
}

#[test]
fn refused_renewal_names_login_and_is_not_repeated() {
    assert_refusal_ends_the_login("invalid_grant");
}

#[test]
fn refusal_of_dex_ends_the_login() {
    assert_refusal_ends_the_login("invalid_request");
}

fn assert_refusal_ends_the_login(error: &str) {
    let Some((_session, fixture)) = logged_in(1) else { return };
    respond(&fixture, Reply::json(&json!({ "error": error })).with_status(400));

    // The token is used until it has expired.
    let fixture = with_timeout(move || {
        loop {
            let outcome = token(&fixture);
            assert!(outcome.stderr.contains("log in again with `provender login "), "{outcome}");
            if outcome.code == exit_code::AUTHENTICATION {
                return fixture;
            }
            pause_polling();
        }
    });

    call_helper(&fixture, &["get", &fixture.host()], "")
        .expect_failure(exit_code::AUTHENTICATION, "`provender login ");
    assert_eq!(status(&fixture)["renews"], false);
    assert_eq!(renewals(&fixture), [REFRESH_TOKEN]);
    fixture.run(["logout", &fixture.host()]).expect_code(0);
}

#[test]
fn offline_run_status_and_logout_renew_nothing() {
    let Some((_session, fixture)) = logged_in(1) else { return };
    let host = fixture.host();

    assert_eq!(fixture.run(["auth", "token", "--offline", &host]).stdout, "first\n");
    assert_eq!(status(&fixture)["renews"], true);
    fixture.run(["logout", &host]).expect_code(0);

    token(&fixture).expect_failure(exit_code::AUTHENTICATION, "there is no token");
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

/// Such a token is stored as earlier builds have stored all of them.
#[test]
fn token_that_the_tools_store_ends_the_renewal() {
    let Some((_session, fixture)) = logged_in(1) else { return };

    call_helper(&fixture, &["store", &fixture.host()], r#"{"token":"first"}"#).expect_code(0);

    assert_eq!(token(&fixture).stdout, "first\n");
    assert_eq!(status(&fixture)["expires_at"], Value::Null);
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

/// Starts a server that pulls from the registry, and asserts that it gets the token of `log_in`
/// without a restart.
fn assert_server_finds_a_later_login(fixture: &LoginFixture, log_in: impl FnOnce()) {
    let host = fixture.host();
    fs::create_dir(fixture.cx.work_dir().join("mirror")).unwrap();
    let arguments = ["serve", "mirror", "--upstream", &host, "--allow-host", &host];
    let server = MirrorServer::from_command(fixture.cx.command(arguments));

    let path = format!("{host}/acme/net/index.json");
    assert_ne!(server.get(&path).status(), 200);
    log_in();

    with_timeout(move || {
        while server.get(&path).status() != 200 {
            pause_polling();
        }
    });
}

#[test]
fn server_finds_the_login_that_follows_an_ended_one() {
    let Some((_session, fixture)) = logged_in(1) else { return };
    respond(&fixture, Reply::json(&json!({ "error": "invalid_grant" })).with_status(400));

    assert_server_finds_a_later_login(&fixture, || {
        let stored = json!({ "token": REGISTRY_TOKEN }).to_string();
        call_helper(&fixture, &["store", &fixture.host()], &stored).expect_code(0);
    });
}

#[test]
fn server_finds_a_first_login_in_the_credentials_file() {
    let fixture = LoginFixture::new();

    assert_server_finds_a_later_login(&fixture, || {
        fixture.log_in();
    });
}
