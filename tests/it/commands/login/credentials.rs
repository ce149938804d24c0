//! The precedence of credentials, where `login` stores a token, and which sources shadow it (facts/login 4.5, 4.7).

use std::fs;

use insta::assert_snapshot;
use provender_test_support::Outcome;
use provender_test_support::exit_code;
use provender_test_support::fixtures::login::{
    LoginFixture, REGISTRY_TOKEN, assert_no_token_shown, registry_with_token,
};
use provender_test_support::fixtures::names::{HOST, NET};

fn store_token(fixture: &LoginFixture) -> Outcome {
    let host = fixture.host();
    let mut login = fixture.cx.spawn_interactive(["login", &host, "--token-stdin", "--offline"]);
    login.send_line(REGISTRY_TOKEN);
    login.close_stdin();
    fixture.cx.apply_filters(&login.wait())
}

fn main_config(fixture: &LoginFixture, text: &str) {
    fixture.cx.user_config(text);
}

#[test]
fn status_reports_which_source_wins_and_no_token() {
    let mut fixture = LoginFixture::new();
    assert_snapshot!(fixture.run(["auth", "status"]), @"
    code: 0
    --- stdout
    no tokens found; to ask a credentials helper, name a host
    --- stderr
    ");

    main_config(
        &fixture,
        "credentials \"a.example\" {\n  token = \"hunter2\"\n}\ncredentials \"b.example\" {\n}\n",
    );
    fixture.write_file("{\"credentials\": {\"c.example\": {\"token\": \"hunter2\"}}}");
    fixture.cx.env("TF_TOKEN_c_example", "hunter2");
    fixture.cx.env("TF_TOKEN_d_example", "");

    assert_snapshot!(fixture.run(["auth", "status"]), @"
    code: 0
    --- stdout
    host       token     source
    a.example  yes       [TEMP]/home/.terraformrc:1
    b.example  unusable  [TEMP]/home/.terraformrc:4
    c.example  yes       the environment variable TF_TOKEN_c_example
    d.example  unusable  the environment variable TF_TOKEN_d_example
    --- stderr
    ");

    let outcome =
        fixture.run(["auth", "status", "--json", "a.example", "x.example"]).expect_code(0);
    let document = outcome.result();
    assert_eq!(document["credentials"][0]["source"], "file");
    assert_eq!(document["credentials"][1]["has_token"], false);
    assert!(!outcome.to_string().contains("hunter2"), "{outcome}");
}

#[test]
fn host_configured_by_hand_is_left_to_the_user() {
    let fixture = LoginFixture::new();
    let host = fixture.host();
    main_config(&fixture, &format!("credentials \"{host}\" {{\n  token = \"mine\"\n}}\n"));

    for arguments in [["login", &host], ["logout", &host]] {
        let outcome = fixture.run(arguments).expect_code(exit_code::LOCAL);
        assert!(
            outcome.stderr.contains("were added manually in `[TEMP]/home/.terraformrc:1`"),
            "{outcome}"
        );
    }
    assert!(!fixture.file().exists());

    // If the credentials file also has the host, `logout` removes that entry.
    fixture.write_file(&fixture.expected_file("old"));
    fixture.run(["logout", &host]).expect_code(0);
    assert_eq!(fs::read_to_string(fixture.file()).unwrap(), "{\n  \"credentials\": {}\n}");
}

#[test]
fn source_that_shadows_the_new_token_is_reported() {
    let mut fixture = LoginFixture::new();
    let host = fixture.host();
    fixture.cx.env(format!("TF_TOKEN_{host}"), "old");

    let outcome = store_token(&fixture).expect_code(0);
    assert!(outcome.stderr.contains("is set and hides the new token"), "{outcome}");

    let outcome = fixture.run(["logout", &host]).expect_code(0);
    assert!(outcome.stdout.contains("still provides a token"), "{outcome}");

    fixture.cx.env_remove(&format!("TF_TOKEN_{host}"));
    fixture.cx.config("");
    let outcome = store_token(&fixture).expect_code(0);
    assert!(
        outcome.stderr.contains("`TF_CLI_CONFIG_FILE` is set, so the tools do not read"),
        "{outcome}"
    );
}

#[test]
fn logout_json_names_the_removed_and_the_remaining_token() {
    let mut fixture = LoginFixture::new();
    let host = fixture.host();
    fixture.write_file(&fixture.expected_file("stored"));
    fixture.cx.env(format!("TF_TOKEN_{host}"), "other");

    let result = fixture.run(["logout", &host, "--json"]).expect_code(0).result();

    assert_eq!(result["removed_from"]["source"], "file");
    assert_eq!(result["remaining"]["source"], "variable");
}

#[cfg(unix)]
#[test]
fn tofu_keeps_its_tokens_in_its_own_directory() {
    let mut fixture = LoginFixture::new();
    fixture.cx.env("XDG_CONFIG_HOME", fixture.cx.home().join("config"));
    fixture.cx.env("PROVENDER_TOOL", "tofu");

    store_token(&fixture).expect_code(0);
    let file = fixture.cx.home().join("config/opentofu/credentials.tfrc.json");
    assert_eq!(fs::read_to_string(&file).unwrap(), fixture.expected_file(REGISTRY_TOKEN));
    assert!(!fixture.cx.terraform_dir().exists());

    // A login for terraform creates `~/.terraform.d`, which hides that file from tofu.
    fixture.cx.env("PROVENDER_TOOL", "terraform");
    let outcome = store_token(&fixture).expect_code(0);
    assert!(outcome.stderr.contains("`tofu` no longer reads"), "{outcome}");
}

#[cfg(unix)]
#[test]
fn login_for_a_guessed_tool_hides_no_file_of_tofu() {
    for (file, code) in [
        ("credentials.tfrc.json", exit_code::USAGE),
        ("team.tfrc", exit_code::USAGE),
        ("tofurc", 0),
    ] {
        let mut fixture = LoginFixture::new();
        let dir = fixture.cx.home().join("config/opentofu");
        fs::create_dir_all(&dir).unwrap();
        fs::write(dir.join(file), "{}").unwrap();
        fixture.cx.env("XDG_CONFIG_HOME", dir.parent().unwrap());
        fixture.cx.write(".terraform-version", "1.16.0\n");

        let outcome = store_token(&fixture).expect_code(code);

        assert_eq!(outcome.stderr.contains("`--tool tofu`"), code != 0, "{outcome}");
        assert_eq!(fixture.cx.terraform_dir().exists(), code == 0);
    }
}

#[cfg(unix)]
#[test]
fn file_and_new_directories_are_private() {
    use std::os::unix::fs::PermissionsExt;

    let fixture = LoginFixture::new();
    store_token(&fixture).expect_code(0);

    let mode = |path: &std::path::Path| path.metadata().unwrap().permissions().mode() & 0o7777;
    assert_eq!(mode(&fixture.file()), 0o600);
    assert_eq!(mode(fixture.file().parent().unwrap()), 0o700);

    // A symlink stays, and its target is private.
    let elsewhere = fixture.cx.path("elsewhere");
    fs::rename(fixture.file(), &elsewhere).unwrap();
    std::os::unix::fs::symlink(&elsewhere, fixture.file()).unwrap();
    fs::set_permissions(&elsewhere, PermissionsExt::from_mode(0o644)).unwrap();

    store_token(&fixture).expect_code(0);
    assert!(fixture.file().is_symlink());
    assert_eq!(mode(&elsewhere), 0o600);
}

#[test]
fn entries_that_the_tools_cannot_read_are_reported() {
    let fixture = LoginFixture::new();
    fixture.write_file("{\"credentials\":{\"b.example\":{\"token\":\"u\",\"x\":{\"y\":1}}}}");
    let outcome = store_token(&fixture).expect_code(0);
    assert!(outcome.stderr.contains("the entry for `b.example` contains an object"), "{outcome}");
}

#[test]
fn stored_token_that_the_tools_do_not_read_is_reported() {
    let mut fixture = LoginFixture::new();
    let host = fixture.host();
    store_token(&fixture).expect_code(0);
    let unused = "credentials.tfrc.json` is not used, because `TF_CLI_CONFIG_FILE` is set";
    assert!(!fixture.run(["auth", "status"]).stderr.contains(unused));

    fixture.cx.config("");
    for outcome in [
        fixture.run(["auth", "status"]).expect_code(0),
        fixture.mirror().expect_code(exit_code::AUTHENTICATION),
    ] {
        assert!(outcome.stderr.contains(unused), "{outcome}");
    }

    fixture.run(["auth", "logout", &host]).expect_code(0);
    assert!(!fixture.run(["auth", "status"]).stderr.contains(unused));
}

#[test]
fn without_a_token_the_hint_names_the_variable() {
    assert_snapshot!(registry_with_token().mirror([NET]), @"
    code: 4
    --- stdout
    --- stderr
    error: cannot find the versions of `registry.example.test/acme/net`
      caused by: host `registry.example.test` requires credentials (401 from `https://localhost:[PORT]/v1/providers/acme/net/versions`), but none were sent

    hint: log in with `provender login registry.example.test`, or set `TF_TOKEN_registry_example_test` to a token
    ");
}

#[test]
fn hint_spells_the_variable_of_a_host_with_hyphens_and_port() {
    let mut fixture = registry_with_token();
    fixture.cx.config(&fixture.registry.host_block("my-host.example.test"));
    let outcome =
        fixture.mirror(["my-host.example.test/acme/net"]).expect_code(exit_code::AUTHENTICATION);
    assert!(outcome.stderr.contains("`TF_TOKEN_my__host_example_test`"), "{outcome}");

    // No shell can set a variable with a colon.
    let address = format!("{}/acme/net", fixture.registry.host());
    let outcome = fixture.mirror([address.as_str()]).expect_code(exit_code::AUTHENTICATION);
    assert!(!outcome.stderr.contains("TF_TOKEN_"), "{outcome}");
    assert!(outcome.stderr.contains("`credentials \"localhost:[PORT]\"` block"), "{outcome}");
}

#[test]
fn credentials_file_is_used() {
    let mut fixture = registry_with_token();
    let file = fixture.cx.terraform_dir().join("credentials.tfrc.json");
    std::fs::create_dir_all(file.parent().unwrap()).unwrap();
    let document = serde_json::json!({ "credentials": { HOST: { "token": REGISTRY_TOKEN } } });
    std::fs::write(file, document.to_string()).unwrap();

    // With this variable set, the files in the home directory would be ignored.
    fixture.cx.env_remove("TF_CLI_CONFIG_FILE");
    fixture.cx.user_config(&fixture.registry.host_block(HOST));

    let outcome = fixture.mirror(["-vv", NET]).expect_code(0);
    assert_no_token_shown(&outcome);
}
