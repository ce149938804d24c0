//! Git sources over ssh give the same modules as the tools install. A script is the ssh server.

use std::fs;

use provender_test_support::fixtures::real_tool::RealToolFixture;
use provender_test_support::module::call;
use provender_test_support::repository::create_tagged;
use provender_test_support::terraform::{self, RealTool};
use provender_test_support::{TestRegistry, exit_code, programs};

const AZURE: &str = "git@ssh.dev.azure.com:v3/acme";

/// Serves the repositories `net` and `tags` in two projects of the organisation `acme`. As on Azure
/// DevOps, their paths have the escapes of the address. `net` calls `tags`.
fn with_ssh_server(tool: &RealTool) -> RealToolFixture {
    let mut fixture = RealToolFixture::with_tool(tool, &TestRegistry::new([]));
    let server = fixture.context.path("server");

    for project in ["Cloud%20Modules", "B%C3%BCro"] {
        let dir = server.join("v3/acme").join(project);
        let tags = call("tags", &format!("{AZURE}/{project}/tags//sub?ref=v1"));
        create_tagged(&dir.join("net"), &[("main.tf", &tags)]);
        create_tagged(&dir.join("tags"), &[("sub/main.tf", "# tags")]);
    }

    // The second argument is `git-upload-pack 'PATH'`.
    let script = format!(
        "#!/bin/sh\npath=${{2#*\\'}}\nexec git upload-pack \"{}/${{path%\\'}}\"\n",
        server.display()
    );
    let ssh = fixture.context.path("ssh");
    programs::write_executable(&ssh, &script);
    fixture.context.env("GIT_SSH_COMMAND", ssh);
    fixture.context.env("GIT_SSH_VARIANT", "simple");
    fixture
}

/// The records of `modules.json`, sorted by key.
fn records(fixture: &RealToolFixture, dir: &str) -> Vec<serde_json::Value> {
    let text = fixture.context.read(&format!("{dir}/.terraform/modules/modules.json"));
    let manifest: serde_json::Value = serde_json::from_str(&text).unwrap();

    let mut records = manifest["Modules"].as_array().unwrap().clone();
    records.sort_by_key(|record| record["Key"].to_string());
    records
}

#[test]
fn address_with_escapes_gives_the_records_of_the_tool() {
    let root = [
        call("space", &format!("{AZURE}/Cloud%20Modules/net?ref=v1")),
        call("accent", &format!("git::{AZURE}/B%C3%BCro/net")),
        call("url", "git::ssh://git@ssh.dev.azure.com/v3/acme/Cloud%2520Modules/tags//sub"),
    ];

    for tool in terraform::all_without_tls() {
        let fixture = with_ssh_server(&tool);
        fixture.context.write("ours/main.tf", root.concat());
        fixture.context.write("theirs/main.tf", root.concat());

        fixture.install("ours");
        fixture.init("theirs");

        assert_eq!(records(&fixture, "ours"), records(&fixture, "theirs"));
        assert!(!fixture.init("ours").stdout.contains("Downloading"));
    }
}

#[test]
fn project_with_a_space_belongs_to_its_organisation() {
    let Some(tool) = terraform::all_without_tls().into_iter().next() else { return };
    let fixture = with_ssh_server(&tool);
    let source = format!("{AZURE}/Cloud%20Modules/net?ref=v1");
    fixture.context.write("root/main.tf", call("net", &source));
    fixture
        .context
        .write("unit/terragrunt.hcl", format!("terraform {{ source = \"{source}\" }}\n"));
    let rules = "deny \"**\" {}\nallow \"dev.azure.com/acme/**\" {}\n";
    fixture
        .context
        .write("provender.hcl", format!("{rules}deny \"dev.azure.com/other/**\" {{}}\n"));
    fixture.context.write(".git/HEAD", "");

    fixture.provender(&["lock", "--root=root", "--root=unit"]);
    assert!(fixture.context.read("unit/.provender.lock.hcl").contains("Cloud%2520Modules/tags"));

    // The called module needs no `--allow-host`, since it has the same owner.
    fixture.provender(&["mirror", "--root=root", "--to=mirror"]);
    fs::remove_dir_all(fixture.context.path("server")).unwrap();
    fixture.provender(&["install", "--root=root", "--mirror=mirror", "--no-cache", "--locked"]);

    fixture.context.write("provender.hcl", rules.replace("acme", "other"));
    fixture.context.run(["install", "--root=root"]).expect_failure(exit_code::NOT_FOUND, "denied");
}

#[test]
fn only_opentofu_takes_the_module_of_a_test_from_a_repository() {
    let source = format!("{AZURE}/Cloud%20Modules/net?ref=v1");
    let test = format!("run \"setup\" {{\n  module {{\n    source = \"{source}\"\n  }}\n}}\n");

    for tool in terraform::all_without_tls() {
        let fixture = with_ssh_server(&tool);
        for dir in ["ours", "theirs"] {
            fixture.context.write(&format!("{dir}/main.tf"), "locals {}\n");
            fixture.context.write(&format!("{dir}/tests/main.tftest.hcl"), &test);
        }

        if tool.name == "terraform" {
            fixture.terraform("theirs", &["init"]).expect_code(exit_code::TOOL_ERROR);
            let outcome = fixture.context.run(["install", "-C", "ours"]);
            outcome.expect_failure(exit_code::LOCAL, "must have a local or registry source");
            continue;
        }

        fixture.provender(&["lock", "-C", "ours"]);
        fixture.provender(&["install", "-C", "ours", "--locked"]);
        fixture.init("theirs");

        assert_eq!(records(&fixture, "ours"), records(&fixture, "theirs"));
        assert!(fixture.context.read("ours/.provender.lock.hcl").contains("test.tests.main.setup"));
    }
}

#[test]
fn address_without_a_user_gives_the_records_of_the_tool() {
    let Some(tool) = terraform::all_without_tls().into_iter().next() else { return };
    let fixture = with_ssh_server(&tool);
    let source = "git::azure:v3/acme/Cloud%20Modules/tags//sub?ref=v1";
    for dir in ["ours", "theirs"] {
        fixture.context.write(&format!("{dir}/main.tf"), call("tags", source));
    }

    fixture.provender(&["lock", "-C", "ours"]);
    fixture.provender(&["install", "-C", "ours", "--locked"]);
    fixture.init("theirs");

    assert_eq!(records(&fixture, "ours"), records(&fixture, "theirs"));
}
