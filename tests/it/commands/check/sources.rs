//! Which mirror each part of `check` reads.

use std::fs;

use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::LOCK_FILE;
use provender_test_support::fixtures::network_mirror::{ListedHashes, fill_network_mirror};
use provender_test_support::fixtures::real_tool::current_platform;
use provender_test_support::fixtures::remote_module::change_archive;
use provender_test_support::module::call;
use provender_test_support::module_origins::module_package;
use provender_test_support::registry::paths;
use provender_test_support::{Reply, TestServer, exit_code};
use serde_json::json;

use super::{locked_repository, remove};

/// A mirror outside the checkout that has the locked module, which its registry has since replaced.
/// So `check` passes exactly if it compares hashes with the mirror.
fn with_older_mirror() -> (Fixture, String) {
    let fixture = locked_repository();
    let mirror = fixture.cx.path("mirror").to_str().unwrap().to_owned();
    fixture.run(["mirror", "--recursive", "--platform", "all", "--to", &mirror]).expect_code(0);

    change_archive(&fixture);
    (fixture, mirror)
}

#[test]
fn mirror_is_believed_only_if_the_checkout_cannot_name_it() {
    let (mut fixture, mirror) = with_older_mirror();
    let setting = format!("mirror = {}\n", json!(mirror));
    let outside = fixture.cx.path("ci.hcl");
    fs::write(&outside, &setting).unwrap();
    fixture.cx.write("provender.hcl", &setting);

    fixture.run(["check"]).expect_code(exit_code::VERIFICATION);
    fixture.run(["check", "--config", "provender.hcl"]).expect_code(exit_code::VERIFICATION);

    fixture.registry.clear_requests();
    fixture.run(["check", "--mirror", &mirror]).expect_code(0);
    fixture.run(["check", "--config", outside.to_str().unwrap()]).expect_code(0);
    fixture.cx.env("PROVENDER_MIRROR", &mirror);
    fixture.run(["check"]).expect_code(0);
    assert_eq!(fixture.registry.request_lines(), Vec::<String>::new());

    fixture.run(["check", "--no-mirror"]).expect_code(exit_code::VERIFICATION);
}

#[test]
fn mirror_of_the_project_file_must_have_the_packages() {
    let fixture = locked_repository();
    fixture.run(["mirror", "--recursive", "--providers-only", "--to", "mirror"]).expect_code(0);
    fixture.cx.write("provender.hcl", "mirror = \"mirror\"\n");

    fixture.run(["check", "--no-cache"]).expect_code(exit_code::NOT_FOUND);

    fixture.run(["mirror", "--recursive"]).expect_code(0);
    fixture.run(["check", "--no-cache"]).expect_code(0);
}

#[test]
fn host_block_in_the_checkout_is_not_believed() {
    let mut fixture = Fixture::standard();
    let host = fixture.registry.numeric_url().replace("https://", "");
    for (base, text) in [("/real", "# real\n"), ("/forged", "# forged\n")] {
        let versions = json!({ "modules": [{ "versions": [{ "version": "1.0.0" }] }] });
        let location = Reply::status(204).header("X-Terraform-Get", "./module.zip");
        let route =
            |path, reply| fixture.registry.route(&format!("{base}/acme/app/any/{path}"), reply);
        route("versions", Reply::json(&versions));
        route("1.0.0/download", location);
        route("1.0.0/module.zip", Reply::body(module_package(text)));
    }
    fixture.registry.route(paths::DISCOVERY, Reply::json(&json!({ "modules.v1": "/real/" })));

    let url = fixture.registry.url("/forged/");
    let block = format!("host \"{host}\" {{\n  services = {{ \"modules.v1\" = \"{url}\" }}\n}}\n");
    fixture.cx.config(&block);
    fixture.cx.write("main.tf", call("app", &format!("{host}/acme/app/any")));
    fixture.run(["lock"]).expect_code(0);
    fixture.run(["check"]).expect_code(0);

    let in_checkout = fixture.cx.write("cli.tfrc", block);
    fixture.cx.env("TF_CLI_CONFIG_FILE", in_checkout);
    fixture.run(["check"]).expect_code(exit_code::VERIFICATION);
}

#[test]
fn network_mirror_supplies_only_providers() {
    let mut fixture = locked_repository();
    let server = TestServer::empty();
    let platform = current_platform();
    let platforms = [platform.as_str()];
    fill_network_mirror(
        &server,
        &fixture.registry,
        "acme/net",
        &["1.0.0"],
        &platforms,
        ListedHashes::H1,
    );

    let url = server.url("/");
    let hosts = fs::read_to_string(fixture.cx.path("cli.tfrc")).unwrap();
    let method = format!("network_mirror {{\n    url = \"{url}\"\n  }}");
    fixture.cx.config(&format!("{hosts}provider_installation {{\n  {method}\n}}\n"));
    remove(&fixture, "dev");
    remove(&fixture, &format!("prod/{LOCK_FILE}"));

    let stale = fixture.run(["check", "--mirror", &url]).expect_code(exit_code::DIFFERENCE);
    assert!(!stale.stderr.contains("--mirror"), "{stale}");

    fixture.run(["lock", "--recursive", "--no-cache"]).expect_code(0);
    fixture.run(["check", "--mirror", &url, "--no-cache"]).expect_code(0);

    change_archive(&fixture);
    fixture.run(["check", "--mirror", &url]).expect_code(exit_code::VERIFICATION);
}
