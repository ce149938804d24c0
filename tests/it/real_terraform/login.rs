//! The real `terraform` after our login, after our logout, and with this program as its credentials helper.

use std::fs;
use std::path::Path;

use provender_test_support::filter::Filters;
use provender_test_support::fixtures::login::REGISTRY_TOKEN;
use provender_test_support::fixtures::real_tool::{RealToolFixture, portable_provider};
use provender_test_support::process::RunningProcess;
use provender_test_support::registry::paths;
use provender_test_support::terraform::{self, find_terraform};
use provender_test_support::{
    OAuthServer, Outcome, TestRegistry, exit_code, keyring_session, oauth,
};
use serde_json::json;

/// A root module, its registry that requires a token, and the OAuth server that issues the token.
fn setup() -> Option<(RealToolFixture, TestRegistry, OAuthServer)> {
    let fixture = RealToolFixture::without_registry()?;
    let net = portable_provider("acme/net").version("1.0.0");
    let registry = TestRegistry::builder().provider(net).bearer_token(REGISTRY_TOKEN).start();
    let server = OAuthServer::new(REGISTRY_TOKEN);
    server.serve_at(&registry, &json!({ "providers.v1": paths::PROVIDERS }));

    let source = format!("{}/acme/net", registry.host());
    fixture.root("a", &[(&source, "")]);
    server.confirm_origins(&registry, &fixture.context);
    Some((fixture, registry, server))
}

fn log_in(fixture: &RealToolFixture, registry: &TestRegistry) {
    let login = fixture.context.spawn_interactive(["login", &registry.host(), "--no-browser"]);
    oauth::browse(&login.wait_for_url());
    login.wait().expect_code(0);
}

/// Runs `terraform init` after removing the results of earlier runs.
fn init(fixture: &RealToolFixture) -> Outcome {
    for left in ["a/.terraform", "a/.terraform.lock.hcl"] {
        let left = fixture.context.work_dir().join(left);
        let _absent = fs::remove_dir_all(&left).or_else(|_| fs::remove_file(&left));
    }

    fixture.terraform("a", &["init", "-no-color", "-input=false"])
}

#[test]
fn terraform_can_use_the_registry_after_login_until_logout() {
    let Some((fixture, registry, _oauth)) = setup() else {
        return;
    };

    let refused = init(&fixture).expect_code(exit_code::TOOL_ERROR);
    assert!(refused.stderr.contains("requires authentication"), "{refused}");

    log_in(&fixture, &registry);
    init(&fixture).expect_code(0);

    fixture.provender(&["logout", &registry.host()]);
    let refused = init(&fixture).expect_code(exit_code::TOOL_ERROR);
    assert!(refused.stderr.contains("requires authentication"), "{refused}");
}

#[test]
fn terraform_logout_removes_our_token() {
    let Some((fixture, registry, _oauth)) = setup() else {
        return;
    };
    log_in(&fixture, &registry);

    let outcome = fixture.context.terraform(["logout", &registry.host()]);
    outcome.expect("the fixture has found it").expect_code(0);

    let file = fixture.context.home().join(".terraform.d/credentials.tfrc.json");
    assert_eq!(fs::read_to_string(file).unwrap(), "{\n  \"credentials\": {}\n}");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "would use the user's keyring")]
#[cfg_attr(not(feature = "keyring"), ignore = "needs the feature `keyring`")]
fn terraform_reads_the_keyring_through_our_helper() {
    let Some((fixture, registry, _oauth)) = setup() else {
        return;
    };

    let outcome = fixture.provender(&["auth", "install-helper"]);
    fs::write(fixture.context.home().join(".terraformrc"), outcome.stdout).unwrap();

    let host = registry.host();
    let provender = Path::new(env!("CARGO_BIN_EXE_provender"));
    let terraform = find_terraform().expect("the fixture has found it");
    let script = format!(
        "provender='{}'; terraform='{}'
         echo {REGISTRY_TOKEN} | $provender login {host} --token-stdin
         $provender auth status
         $terraform -chdir=a init -no-color -input=false
         rm -r a/.terraform a/.terraform.lock.hcl
         $provender logout {host}
         if $terraform -chdir=a init -no-color -input=false; then exit 9; fi
         $provender logout {host}
         $terraform -chdir=a logout {host} < /dev/null
         echo done",
        provender.display(),
        terraform.display()
    );
    let Some(session) = keyring_session::session(&fixture.context, &script) else {
        return;
    };

    let outcome = RunningProcess::start(session, Filters::default()).wait();
    let outcome = outcome.expect_code(0);

    assert!(outcome.stdout.ends_with("done\n"), "{outcome}");
    assert!(outcome.stdout.contains("the credentials helper provender"), "{outcome}");
    assert!(outcome.stderr.contains("requires authentication"), "{outcome}");
    assert!(!outcome.to_string().contains(REGISTRY_TOKEN), "{outcome}");
    let file = fixture.context.home().join(".terraform.d/credentials.tfrc.json");
    assert!(!file.exists(), "no token lies in a plain file");
}

/// The tools use `provender` as their credentials helper on a machine without a keyring.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "would use the user's keyring")]
#[cfg_attr(not(feature = "keyring"), ignore = "needs the feature `keyring`")]
fn tools_reach_public_registries_without_a_keyring() {
    let net = portable_provider("acme/net").version("1.0.0");
    let registry = TestRegistry::new([net]);
    let host = registry.host();

    for tool in terraform::all() {
        let mut fixture = RealToolFixture::with_tool(&tool, &registry);
        let context = &mut fixture.context;
        context.env("DBUS_SESSION_BUS_ADDRESS", "unix:path=/nonexistent");
        let data = context.path("data");
        context.env("XDG_DATA_HOME", &data);
        let outcome = context.run(["auth", "install-helper"]).expect_code(0);
        context.config(&outcome.stdout);

        fixture.root("a", &[(&format!("{host}/acme/net"), "")]);
        fixture.init("a");

        fs::create_dir_all(data.join("provender")).unwrap();
        fs::write(data.join("provender/keyring-hosts.txt"), &host).unwrap();
        fs::remove_dir_all(fixture.context.work_dir().join("a/.terraform")).unwrap();
        let init = ["init", "-no-color", "-input=false"];

        let refused = fixture.terraform("a", &init).expect_code(exit_code::TOOL_ERROR);
        let words: Vec<_> = refused.stderr.split_whitespace().collect();
        assert!(words.join(" ").contains("no keyring is available"), "{refused}");
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "would use the user's keyring")]
#[cfg_attr(not(feature = "keyring"), ignore = "needs the feature `keyring`")]
fn tofu_still_sees_its_tokens_after_the_helper_is_installed() {
    let Some(tofu) = terraform::tofu() else {
        return;
    };

    let net = portable_provider("acme/net").version("1.0.0");
    let registry = TestRegistry::builder().provider(net).bearer_token(REGISTRY_TOKEN).start();
    let mut fixture = RealToolFixture::with_tool(&tofu, &registry);
    fixture.context.env_remove("TF_CLI_CONFIG_FILE");
    for (name, dir) in [("XDG_CONFIG_HOME", "config"), ("XDG_DATA_HOME", "data")] {
        let dir = fixture.context.path(dir);
        fixture.context.env(name, dir);
    }

    let host = registry.host();
    let mut login =
        fixture.context.spawn_interactive(["login", &host, "--token-stdin", "--offline"]);
    login.send_line(REGISTRY_TOKEN);
    login.close_stdin();
    login.wait().expect_code(0);

    fixture.root("a", &[(&format!("{host}/acme/net"), "")]);
    let outcome = fixture.provender(&["auth", "install-helper"]);
    let settings = fixture.context.path("config/opentofu/tofurc");
    fs::write(settings, outcome.stdout).unwrap();
    fixture.init("a");
    assert!(!fixture.context.home().join(".terraform.d").exists());

    let script = format!(
        "provender='{}'; tofu='{}'
         $provender logout {host}
         echo {REGISTRY_TOKEN} | $provender login {host} --token-stdin
         $provender auth status
         rm -r a/.terraform a/.terraform.lock.hcl
         $tofu -chdir=a init -no-color -input=false",
        env!("CARGO_BIN_EXE_provender"),
        tofu.program.display()
    );
    let Some(session) = keyring_session::session(&fixture.context, &script) else {
        return;
    };

    let outcome = RunningProcess::start(session, Filters::default()).wait();
    let outcome = outcome.expect_code(0);
    let row = "yes    the credentials helper provender\n";
    assert!(outcome.stdout.contains(row), "{outcome}");
}
