//! Which hosts and tokens the CLI configuration for clients has.

use std::fs;

use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{HOST, NET};
use provender_test_support::fixtures::served_mirror::{
    SETTINGS_PATH, get_with_token, mirror_module, mirror_to, stored_token,
};
use provender_test_support::serve::{MirrorServer, TOKEN};
use provender_test_support::{ProviderSpec, Reply, TestRegistry};

fn registry_with(service: &str) -> TestRegistry {
    let net = ProviderSpec::new("acme/net").version("1.0.0");
    TestRegistry::builder().provider(net).service(service, "/api/").start()
}

#[test]
fn derived_token_is_limited_to_its_host_and_revoked_with_its_parent() {
    let mut fixture = Fixture::standard();
    mirror_to(&fixture, "mirror", &format!("{NET}@1.0.0"));
    mirror_module(&mut fixture, &["1.0.0"]);
    let server = MirrorServer::start_with_token(&fixture.cx, &["mirror"]);

    let settings = get_with_token(&server, SETTINGS_PATH, TOKEN).text();
    assert_eq!(stored_token(&settings, server.address()), TOKEN);
    assert_eq!(settings.matches(TOKEN).count(), 1);

    let derived = stored_token(&settings, HOST);
    let versions = format!("{NET}/versions");
    for path in [&versions, &format!("modules/{HOST}/acme/vpc/aws/versions")] {
        assert_eq!(get_with_token(&server, path, derived).status(), 200, "{path}");
    }

    for path in [
        "",
        "metrics",
        SETTINGS_PATH,
        "settings/gitconfig",
        "other.example/acme/net/versions",
        &format!("git/{HOST}/net/info/refs?service=git-upload-pack"),
    ] {
        assert_eq!(get_with_token(&server, path, derived).status(), 401, "{path}");
    }

    fixture.cx.write("others", "another-token-0123456789");
    let command = fixture.cx.command(["serve", "mirror", "--token-file", "others"]);
    assert_eq!(
        get_with_token(&MirrorServer::from_command(command), &versions, derived).status(),
        401
    );
}

#[test]
fn settings_without_tokens_hide_the_token_of_a_private_registry() {
    let fixture = Fixture::standard();
    mirror_to(&fixture, "mirror", NET);

    let served = MirrorServer::start(&fixture.cx, "mirror").get(SETTINGS_PATH).text();
    let printed =
        fixture.run(["mirror", "settings", "https://mirror.example", "--mirror", "mirror"]);
    for settings in [served, printed.expect_code(0).stdout] {
        assert_eq!(stored_token(&settings, HOST), "none");
    }
}

#[test]
fn server_ignores_its_own_settings_under_any_name() {
    let mut fixture = Fixture::standard();
    fixture.cx.env_remove("TF_CLI_CONFIG_FILE");
    let dir = fixture.cx.home().join(".terraform.d");
    let login = format!("credentials \"{HOST}\" {{ token = \"for-the-origin\" }}\n");
    fs::create_dir_all(&dir).unwrap();
    fs::write(dir.join("a.tfrc"), fixture.registry.host_block(HOST) + &login).unwrap();

    let arguments = ["mirror", "--upstream", HOST, "--allow-host", HOST];
    let start = || MirrorServer::start_with_token(&fixture.cx, &arguments);
    fs::write(dir.join("z.tfrc"), get_with_token(&start(), SETTINGS_PATH, TOKEN).body).unwrap();

    assert_eq!(get_with_token(&start(), &format!("{NET}/versions"), TOKEN).status(), 200);
    let requests = fixture.registry.requests();
    assert_eq!(requests.last().unwrap().header("authorization"), Some("Bearer for-the-origin"));
}

#[test]
fn upstream_that_may_have_other_services_is_redirected_only_on_request() {
    let fixture = Fixture::standard();
    let registry = registry_with("state.v2");
    let host = registry.host();
    let label = format!("\"{host}\" {{");
    let server = MirrorServer::start_with_token(&fixture.cx, &["mirror", "--upstream", &host]);

    let settings = get_with_token(&server, SETTINGS_PATH, TOKEN).text();
    assert!(settings.contains("offers other services") && !settings.contains(&label), "{settings}");

    let included =
        get_with_token(&server, &format!("{SETTINGS_PATH}?include={host}"), TOKEN).text();
    assert_eq!(included.matches(&label).count(), 2, "{included}");

    registry.intercept(|_| Some(Reply::status(400)));
    let settings = get_with_token(&server, SETTINGS_PATH, TOKEN).text();
    assert!(settings.contains("did not respond") && !settings.contains(&label), "{settings}");
}

#[test]
fn copy_of_a_mirror_knows_the_hosts_with_other_services() {
    let fixture = Fixture::standard();
    let registry = registry_with("tfe.v2");
    let host = registry.host();
    mirror_to(&fixture, "mirror", &format!("{host}/acme/net"));
    fixture.run(["mirror", "copy", "--from", "mirror", "--to", "copy"]).expect_code(0);

    let has_host_block = |options: &[&str]| {
        let usual = ["mirror", "settings", "https://mirror.example", "--mirror", "copy"];
        fixture.cx.run(usual.iter().chain(options)).expect_code(0).stdout.contains("\nhost ")
    };

    assert!(!has_host_block(&[]));
    assert!(has_host_block(&["--include", &host]));
}
