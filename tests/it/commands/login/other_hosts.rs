//! Hosts whose logins lead to other hosts, and tokens that expire.

use std::fs;

use serde_json::json;

use crate::commands::login_scene::{LoginScene, TOKEN};
use crate::support::oauth::browse;

#[test]
fn host_cannot_take_the_token_of_another_one_unseen() {
    let scene = LoginScene::new();
    fs::remove_file(scene.data("login-hosts.json")).unwrap();
    let page = scene.oauth.login()["authz"].as_str().unwrap().to_owned();
    let other = page.split('/').nth(2).unwrap();
    // Its own page makes tokens that the user would paste for this host.
    let paste = json!({ "tfe.v2": format!("https://{other}/api/v2/") });
    let browser = json!({ "login.v1": scene.oauth.login() });
    for services in [browser, paste] {
        scene.announce_all(&services);
        let mut login = scene.cx.converse(scene.login_arguments([]));
        login.say(TOKEN);
        login.hush();
        let outcome = login.wait().expect_code(4);
        let shown = scene.cx.filtered(&outcome).stderr;
        assert!(shown.contains("sends its users to another host"), "{shown}");
        assert!(outcome.stderr.contains(&format!("://{other}\n")), "{outcome}");
        assert!(outcome.stderr.contains("in a terminal"), "{outcome}");
        assert!(!outcome.stderr.contains("code_challenge"), "{outcome}");
        assert!(!scene.file().exists());
    }
}

#[test]
fn expiry_is_told_once_and_nothing_renews_the_token() {
    let scene = LoginScene::new();
    let answer = json!({ "access_token": TOKEN, "expires_in": 60, "refresh_token": "hunter2" });
    scene.oauth.answer(&answer);
    let login = scene.cx.converse(scene.login_arguments([]));
    browse(&login.url());
    let outcome = login.wait().expect_code(0);
    let advice =
        format!("it expires in 60 seconds; to renew it, run `provender login {}`", scene.host());
    assert!(outcome.stdout.contains(&advice), "{outcome}");
    let requests = scene.registry.requests().len();
    scene.run(["--offline", "auth", "token", &scene.host()]).expect_code(0);
    assert_eq!(scene.registry.requests().len(), requests);
    scene.mirror().expect_code(0);
    let kept = fs::read_dir(scene.data("")).unwrap().map(|entry| entry.unwrap().path());
    for file in kept.filter(|path| path.is_file()) {
        assert!(!fs::read_to_string(&file).unwrap().contains("hunter2"), "{}", file.display());
    }
}
