//! Which credentials win, where a login writes, what hides it (facts/login 4.5, 4.7).

use std::fs;

use insta::assert_snapshot;

use crate::commands::login_scene::{LoginScene, NET, TOKEN, guarded, shows_no_token};
use crate::commands::scene::HOST;
use crate::support::Outcome;

fn give(scene: &LoginScene) -> Outcome {
    let host = scene.host();
    let mut login = scene.cx.converse(["login", &host, "--token-stdin", "--offline"]);
    login.say(TOKEN);
    scene.cx.filtered(&login.wait())
}

fn main_config(scene: &LoginScene, text: &str) {
    fs::write(scene.cx.home().join(".terraformrc"), text).unwrap();
}

#[test]
fn status_tells_which_source_wins_and_no_token() {
    let mut scene = LoginScene::new();
    assert_snapshot!(scene.run(["auth", "status"]), @"
    code: 0
    --- stdout
    no credentials are configured
    --- stderr
    ");
    main_config(
        &scene,
        "credentials \"a.example\" {\n  token = \"hunter2\"\n}\ncredentials \"b.example\" {\n}\n",
    );
    scene.write_file("{\"credentials\": {\"c.example\": {\"token\": \"hunter2\"}}}");
    scene.cx.env("TF_TOKEN_c_example", "hunter2");
    scene.cx.env("TF_TOKEN_d_example", "");
    assert_snapshot!(scene.run(["auth", "status"]), @"
    code: 0
    --- stdout
    host       token     source
    a.example  yes       `[TEMP]/home/.terraformrc:1`
    b.example  unusable  `[TEMP]/home/.terraformrc:4`
    c.example  yes       the environment variable `TF_TOKEN_c_example`
    d.example  unusable  the environment variable `TF_TOKEN_d_example`
    --- stderr
    ");
    let outcome = scene.run(["auth", "status", "--json", "a.example", "x.example"]).expect_code(0);
    let document = outcome.json();
    assert_eq!(document["credentials"][0]["source"], "file");
    assert_eq!(document["credentials"][1]["has_token"], false);
    assert!(!outcome.to_string().contains("hunter2"), "{outcome}");
}

#[test]
fn host_configured_by_hand_is_left_to_the_user() {
    let scene = LoginScene::new();
    let host = scene.host();
    main_config(&scene, &format!("credentials \"{host}\" {{\n  token = \"mine\"\n}}\n"));
    for arguments in [["login", &host], ["logout", &host]] {
        let outcome = scene.run(arguments).expect_code(1);
        assert!(
            outcome.stderr.contains("were added manually in `[TEMP]/home/.terraformrc:1`"),
            "{outcome}"
        );
    }
    assert!(!scene.file().exists());
    // Once the file has the host, the file is edited, and what is left is told.
    scene.write_file(&scene.file_with("old"));
    scene.run(["logout", &host]).expect_code(0);
    assert_eq!(fs::read_to_string(scene.file()).unwrap(), "{\n  \"credentials\": {}\n}");
}

#[test]
fn what_hides_the_new_token_is_told() {
    let mut scene = LoginScene::new();
    let host = scene.host();
    scene.cx.env(format!("TF_TOKEN_{host}"), "old");
    let outcome = give(&scene).expect_code(0);
    assert!(outcome.stderr.contains("is set and hides the new token"), "{outcome}");
    let outcome = scene.run(["logout", &host]).expect_code(0);
    assert!(outcome.stdout.contains("still provides a token"), "{outcome}");
    scene.cx.env_remove(&format!("TF_TOKEN_{host}"));
    scene.cx.config("");
    let outcome = give(&scene).expect_code(0);
    assert!(
        outcome.stderr.contains("`TF_CLI_CONFIG_FILE` is set, so the tools do not read"),
        "{outcome}"
    );
}

#[test]
fn tofu_keeps_its_tokens_in_its_own_directory() {
    let mut scene = LoginScene::new();
    scene.cx.env("XDG_CONFIG_HOME", scene.cx.home().join("config"));
    scene.cx.env("PROVENDER_TOOL", "tofu");
    give(&scene).expect_code(0);
    let file = scene.cx.home().join("config/opentofu/credentials.tfrc.json");
    assert_eq!(fs::read_to_string(&file).unwrap(), scene.file_with(TOKEN));
    assert!(!scene.cx.home().join(".terraform.d").exists());
    // A login for terraform makes the directory that hides that file from tofu.
    scene.cx.env("PROVENDER_TOOL", "terraform");
    let outcome = give(&scene).expect_code(0);
    assert!(outcome.stderr.contains("`tofu` will no longer read"), "{outcome}");
}

#[cfg(unix)]
#[test]
fn file_and_new_directories_are_the_owners_alone() {
    use std::os::unix::fs::PermissionsExt;

    let scene = LoginScene::new();
    give(&scene).expect_code(0);
    let mode = |path: &std::path::Path| path.metadata().unwrap().permissions().mode() & 0o7777;
    assert_eq!(mode(&scene.file()), 0o600);
    assert_eq!(mode(scene.file().parent().unwrap()), 0o700);
    // A link is not followed: what it points to stays as it is.
    let elsewhere = scene.cx.path("elsewhere");
    fs::rename(scene.file(), &elsewhere).unwrap();
    std::os::unix::fs::symlink(&elsewhere, scene.file()).unwrap();
    let before = fs::read(&elsewhere).unwrap();
    let outcome = give(&scene).expect_code(0);
    assert!(outcome.stderr.contains("was a symbolic link"), "{outcome}");
    assert!(scene.file().symlink_metadata().unwrap().is_file());
    assert_eq!(fs::read(&elsewhere).unwrap(), before);
}

#[test]
fn entries_that_the_tools_cannot_read_are_told() {
    let scene = LoginScene::new();
    scene.write_file("{\"credentials\":{\"b.example\":{\"token\":\"u\",\"x\":{\"y\":1}}}}");
    let outcome = give(&scene).expect_code(0);
    assert!(outcome.stderr.contains("the entry for `b.example` contains an object"), "{outcome}");
}

#[test]
fn stored_token_that_the_tools_do_not_read_is_reported() {
    let mut scene = LoginScene::new();
    let host = scene.host();
    give(&scene).expect_code(0);
    let unused = "credentials.tfrc.json` is not used, because `TF_CLI_CONFIG_FILE` is set";
    assert!(!scene.run(["auth", "status"]).stderr.contains(unused));
    scene.cx.config("");
    for outcome in [scene.run(["auth", "status"]).expect_code(0), scene.mirror().expect_code(4)] {
        assert!(outcome.stderr.contains(unused), "{outcome}");
    }
    scene.run(["auth", "logout", &host]).expect_code(0);
    assert!(!scene.run(["auth", "status"]).stderr.contains(unused));
}

#[test]
fn without_a_token_the_hint_names_the_variable() {
    assert_snapshot!(guarded().mirror([NET]), @r#"
    code: 4
    --- stdout
    1 failure
    --- stderr
    error: cannot find the versions of `registry.example.test/acme/net`
      caused by: host `registry.example.test` requires credentials (401 from `https://localhost:[PORT]/v1/providers/acme/net/versions`), but none are configured

    hint: log in with `provender login registry.example.test`, or set a token for it in `TF_TOKEN_registry_example_test` or in a `credentials "registry.example.test"` block of the CLI configuration
    "#);
}

#[test]
fn hint_spells_the_variable_of_a_host_with_hyphens_and_port() {
    let mut scene = guarded();
    scene.cx.config(&scene.registry.host_block("my-host.example.test"));
    let outcome = scene.mirror(["my-host.example.test/acme/net"]).expect_code(4);
    assert!(outcome.stderr.contains("`TF_TOKEN_my__host_example_test`"), "{outcome}");
    // No shell can set a variable with a colon.
    let address = format!("{}/acme/net", scene.registry.host());
    let outcome = scene.mirror([address.as_str()]).expect_code(4);
    assert!(!outcome.stderr.contains("TF_TOKEN_"), "{outcome}");
    assert!(outcome.stderr.contains("`credentials \"localhost:[PORT]\"` block"), "{outcome}");
}

#[test]
fn credentials_file_is_used() {
    let mut scene = guarded();
    let mut file = scene.cx.home();
    file.push(".terraform.d/credentials.tfrc.json");
    std::fs::create_dir_all(file.parent().unwrap()).unwrap();
    let document = serde_json::json!({ "credentials": { HOST: { "token": TOKEN } } });
    std::fs::write(file, document.to_string()).unwrap();
    // The variable would turn off what lies in the home directory.
    scene.cx.env_remove("TF_CLI_CONFIG_FILE");
    std::fs::write(scene.cx.home().join(".terraformrc"), scene.registry.host_block(HOST)).unwrap();
    let outcome = scene.mirror(["-vv", NET]).expect_code(0);
    shows_no_token(&outcome);
}
