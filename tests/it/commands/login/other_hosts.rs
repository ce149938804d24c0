//! Hosts whose logins lead to other hosts, and tokens that expire.

use std::fs;

use provender_test_support::exit_code;
use provender_test_support::fixtures::login::{LoginFixture, REGISTRY_TOKEN};
use provender_test_support::oauth::browse;
use serde_json::json;

#[test]
fn login_through_another_host_needs_confirmation() {
    let fixture = LoginFixture::new();
    fs::remove_file(fixture.data_file("login-hosts.json")).unwrap();
    let page = fixture.oauth.login_service()["authz"].as_str().unwrap().to_owned();
    let other = page.split('/').nth(2).unwrap();

    // The other host's page issues tokens, which the user would then paste for this host.
    let paste = json!({ "tfe.v2": format!("https://{other}/api/v2/") });
    let browser = json!({ "login.v1": fixture.oauth.login_service() });

    for services in [browser, paste] {
        fixture.announce_all(&services);
        let mut login = fixture.cx.spawn_interactive(fixture.login_arguments([]));
        login.send_line(REGISTRY_TOKEN);
        login.close_stdin();
        let outcome = login.wait().expect_code(exit_code::AUTHENTICATION);

        let shown = fixture.cx.apply_filters(&outcome).stderr;
        assert!(shown.contains("sends its users to another host"), "{shown}");
        assert!(outcome.stderr.contains(&format!("://{other}\n")), "{outcome}");
        assert!(outcome.stderr.contains("in a terminal"), "{outcome}");
        assert!(!outcome.stderr.contains("code_challenge"), "{outcome}");
        assert!(!fixture.file().exists());
    }
}

#[test]
fn expiry_is_reported_once_and_nothing_renews_the_token() {
    let fixture = LoginFixture::new();
    let response =
        json!({ "access_token": REGISTRY_TOKEN, "expires_in": 60, "refresh_token": "hunter2" });
    fixture.oauth.extend_token_response(&response);

    let login = fixture.cx.spawn_interactive(fixture.login_arguments([]));
    browse(&login.wait_for_url());
    let outcome = login.wait().expect_code(0);

    let advice =
        format!("it expires in 60 seconds; to renew it, run `provender login {}`", fixture.host());
    assert!(outcome.stdout.contains(&advice), "{outcome}");
    assert!(outcome.stdout.contains("`provender auth install-helper`"), "{outcome}");

    let requests = fixture.registry.requests().len();
    fixture.run(["--offline", "auth", "token", &fixture.host()]).expect_code(0);
    assert_eq!(fixture.registry.requests().len(), requests);
    fixture.mirror().expect_code(0);

    let kept = fs::read_dir(fixture.data_file("")).unwrap().map(|entry| entry.unwrap().path());
    for file in kept.filter(|path| path.is_file()) {
        assert!(!fs::read_to_string(&file).unwrap().contains("hunter2"), "{}", file.display());
    }
}
