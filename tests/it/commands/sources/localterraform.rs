//! `localterraform.com`, which stands for the host of a root module's backend.

use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::basic::{Fixture, required_providers};
use provender_test_support::fixtures::names::{HOST, LINUX, OTHER_HOST};
use provender_test_support::fixtures::remote_module::registry_with_remote_module;
use provender_test_support::module::call;
use provender_test_support::{ProviderSpec, Reply, TestRegistry, exit_code};

const ALIAS: &str = "localterraform.com";

/// Two registries with different packages under the same names, and a root module for each. The
/// second registry needs a token.
fn two_hosts() -> (Fixture, TestRegistry) {
    let mut fixture = registry_with_remote_module();

    let net = ProviderSpec::new("acme/net").version("1.0.0").extra_file("other", b"");
    let other = TestRegistry::builder().provider(net).service("modules.v1", "/v1/modules/");
    let other = other.bearer_token("secret").start();

    let base = "/v1/modules/acme/far/any";
    let versions = r#"{"modules":[{"versions":[{"version":"1.0.0"}]}]}"#;
    other.route(&format!("{base}/versions"), Reply::body(versions));
    let location = Reply::status(204).header("X-Terraform-Get", "./module.zip");
    other.route(&format!("{base}/1.0.0/download"), location);
    other.route(
        &format!("{base}/1.0.0/module.zip"),
        Reply::body(zip(&[archive_file("other.tf", "")])),
    );

    let services = |name, path| format!("\"{name}.v1\" = \"{}\"", fixture.registry.url(path));
    let own =
        [services("modules", "/v1/modules/"), services("providers", "/v1/providers/")].join("\n");
    let token = format!("credentials \"{OTHER_HOST}\" {{\n token = \"secret\"\n}}\n");
    let config = format!("host \"{HOST}\" {{\n services = {{\n{own}\n}}\n}}\n{token}");
    fixture.cx.config(&(config + &other.host_block(OTHER_HOST)));

    let uses = required_providers([("acme/net", "")]).replace(HOST, ALIAS)
        + &call("far", &format!("{ALIAS}/acme/far/any"));
    for (dir, backend, host) in [("a", "cloud", HOST), ("b", "backend \"remote\"", OTHER_HOST)] {
        let backend =
            format!("terraform {{\n  {backend} {{\n    hostname = \"{host}\"\n  }}\n}}\n");
        fixture.cx.write(&format!("{dir}/main.tf"), backend + &uses);
    }

    (fixture, other)
}

#[track_caller]
fn assert_each_has_its_own_packages(fixture: &Fixture) {
    for (dir, is_other) in [("a", false), ("b", true)] {
        let data_dir = fixture.cx.work_dir().join(dir).join(".terraform");
        let provider = data_dir.join("providers").join(ALIAS).join("acme/net/1.0.0").join(LINUX);

        assert!(provider.is_dir());
        assert_eq!(provider.join("other").exists(), is_other);
        assert_eq!(data_dir.join("modules/far/other.tf").exists(), is_other);
    }
}

#[test]
fn files_of_the_tool_keep_the_alias_and_the_module_lock_has_the_host() {
    let (fixture, _other) = two_hosts();

    fixture.run(["lock", "-r", "--platform", LINUX]).expect_code(0);
    fixture.install(["-r", "--locked"]).expect_code(0);

    assert_each_has_its_own_packages(&fixture);
    assert!(fixture.cx.read("b/.terraform.lock.hcl").contains(&format!("\"{ALIAS}/acme/net\"")));
    assert!(fixture.cx.read("b/.terraform/modules/modules.json").contains(ALIAS));
    assert!(
        fixture.cx.read("b/.provender.lock.hcl").contains(&format!("{OTHER_HOST}/acme/far/any"))
    );

    let again = fixture.install(["-r", "--locked", "--offline"]).expect_code(0);
    assert!(!again.stderr.contains("installed"), "{again}");
    fixture.run(["verify", "-r", "--platform", LINUX]).expect_code(0);
    fixture.run(["verify", "-r", "--registry", "--platform", LINUX]).expect_code(0);
}

#[test]
fn mirror_stores_packages_under_their_real_hosts() {
    let (fixture, _other) = two_hosts();
    fixture.run(["lock", "-r", "--platform", LINUX]).expect_code(0);

    fixture.mirror(["-r"]).expect_code(0);

    assert!(fixture.names("mirror").iter().all(|name| !name.contains(ALIAS)));
    fixture
        .run(["mirror", "verify", "-r", "--mirror", "mirror", "--platform", LINUX])
        .expect_code(0);
    fixture
        .install(["-r", "--locked", "--offline", "--no-cache", "--mirror", "mirror"])
        .expect_code(0);
    assert_each_has_its_own_packages(&fixture);
}

#[test]
fn rule_may_name_the_real_host_or_the_alias() {
    let (fixture, _other) = two_hosts();
    fixture.run(["lock", "-r", "--platform", LINUX]).expect_code(0);

    for package in ["acme/net", "acme/far/any"] {
        fixture.cx.write("provender.hcl", format!("deny \"{OTHER_HOST}/{package}\" {{}}\n"));

        fixture.install(["--root", "a"]).expect_code(0);
        let outcome = fixture.install(["--root", "b"]);
        assert!(outcome.code != 0 && outcome.stderr.contains("denied"), "{outcome}");

        fixture.cx.write("provender.hcl", format!("deny \"{ALIAS}/{package}\" {{}}\n"));
        fixture.install(["--root", "a"]).expect_failure(exit_code::NOT_FOUND, "is denied");
    }
}

#[test]
fn rule_for_the_alias_does_not_allow_a_denied_host() {
    let (fixture, _other) = two_hosts();

    for package in ["acme/net", "acme/far/any"] {
        let rules = format!("deny \"{OTHER_HOST}/{package}\" {{}}\nallow \"{ALIAS}/**\" {{}}\n");
        fixture.cx.write("provender.hcl", rules);

        fixture.install(["--root", "b"]).expect_failure(exit_code::NOT_FOUND, "is denied");
    }
}

#[test]
fn cache_does_not_supply_the_provider_of_another_host() {
    let (fixture, _other) = two_hosts();
    fixture.install(["--root", "b"]).expect_code(0);

    fixture.cx.write("a/.terraform.lock.hcl", fixture.cx.read("b/.terraform.lock.hcl"));
    fixture.install(["--root", "a"]).expect_failure(exit_code::VERIFICATION, "matches no hash");

    fixture.uninstall_in("b");
    fixture.install(["--root", "b", "--offline"]).expect_code(0);
}

#[test]
fn verify_registry_ignores_the_host_in_the_data_directory() {
    let (mut fixture, other) = two_hosts();
    let text = fixture.cx.read("b/main.tf").replace(&format!("hostname = \"{OTHER_HOST}\""), "");
    fixture.cx.write("b/main.tf", text);
    let saved =
        serde_json::json!({"backend": {"type": "remote", "config": {"hostname": OTHER_HOST}}});
    fixture.cx.write("b/.terraform/terraform.tfstate", saved.to_string());
    fixture.run(["lock", "--root", "b", "--platform", LINUX]).expect_code(0);

    fixture
        .cx
        .config(&(fixture.registry.host_block("app.terraform.io") + &other.host_block(OTHER_HOST)));
    let requests = other.requests().len();
    let outcome = fixture.run(["verify", "--registry", "--root", "b", "--platform", LINUX]);

    assert!(outcome.code != 0 && outcome.stderr.contains("-backend-config"), "{outcome}");
    assert_eq!(other.requests().len(), requests);
}
