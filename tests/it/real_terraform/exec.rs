//! The tools and Terragrunt behind `provender exec`, without a registry.

use std::os::unix::fs::symlink;

use crate::support::serve::MirrorServer;
use crate::support::{Reply, TestRegistry, programs, terraform};

use super::fixture::{Fixture, HOST, configuration, provider};
use super::modules::{call, file, publish, services};

const DEFAULT_HOST: &str = "registry.terraform.io";

/// Has the tool on `PATH`, and only a mirror: of `acme/net`, of the module `app` that needs it, and
/// of the module `top` that calls `app`. The latter is in a subdirectory, on the default registry.
fn behind_mirror(tool: &terraform::RealTool) -> Fixture {
    let registry = TestRegistry::new([provider("acme/net").version("1.0.0")]);
    let requirement = configuration(&[(&format!("{HOST}/acme/net"), "")]);
    publish(&registry, "acme/app/any", "1.0.0", &[file("main.tf", &requirement)]);
    publish(&registry, "acme/top/any", "1.0.0", &[file("sub/main.tf", &app_call())]);
    let location = Reply::status(204).header("X-Terraform-Get", "./module.zip//sub");
    registry.route("/v1/modules/acme/top/any/1.0.0/download", location);
    let mut fixture = Fixture::with_tool(tool, &registry);
    let hosts = services(&registry);
    fixture.context.config(&format!("{hosts}{}", hosts.replace(HOST, DEFAULT_HOST)));
    let addresses = [(HOST, "net"), (HOST, "app/any"), (DEFAULT_HOST, "top/any")];
    for address in addresses.map(|(host, name)| format!("{host}/acme/{name}")) {
        fixture.provender(&["mirror", &address, "--to", "mirror"]);
    }
    fixture.context.config("");
    fixture.context.env("PROVENDER_MIRROR", "mirror");
    symlink(&tool.program, fixture.context.path(&format!("bin/{}", tool.name))).unwrap();
    fixture
}

fn app_call() -> String {
    call("app", &format!("{HOST}/acme/app/any"), "1.0.0")
}

#[test]
fn init_needs_only_the_mirror() {
    for tool in terraform::all() {
        let fixture = behind_mirror(&tool);
        fixture.context.write("root/main.tf", app_call());
        let init = fixture.provender(&["exec", tool.name, "-chdir=root", "init", "-upgrade"]);
        assert!(init.stdout.contains("Using previously-installed"), "{init}");
        assert!(!init.stdout.contains("Downloading"), "{init}");
        // The tool must not remember `-plugin-dir`.
        let later = fixture.terraform("root", &["init", "-no-color"]).expect_code(1);
        assert!(later.stderr.contains("could not connect"), "{later}");
    }
}

#[test]
fn init_from_module_needs_only_the_mirror() {
    for tool in terraform::all() {
        let fixture = behind_mirror(&tool);
        std::fs::create_dir(fixture.context.work_dir().join("root")).unwrap();
        let flag = format!("-from-module={DEFAULT_HOST}/acme/top/any");
        let init = fixture.provender(&["exec", tool.name, "-chdir=root", "init", &flag]);
        assert!(init.stdout.contains("Using previously-installed"), "{init}");
        assert_eq!(fixture.context.read("root/main.tf"), app_call());
    }
}

#[test]
fn terragrunt_takes_its_source_from_the_server_and_the_rest_from_the_stand_in() {
    let Some(terragrunt) = programs::find("terragrunt") else { return };
    let Some(tool) = terraform::all().into_iter().next() else { return };
    let mut fixture = behind_mirror(&tool);
    let server = MirrorServer::start_with_tls(&fixture.context, "mirror");
    fixture.context.env("TG_TF_DEFAULT_REGISTRY_HOST", server.address());
    fixture.context.env("TG_TF_PATH", tool.name);
    let unit = "terraform {\n  source = \"tfr:///acme/top/any?version=1.0.0\"\n}\n";
    fixture.context.write("unit/terragrunt.hcl", unit);
    let init = ["exec", "-C", "unit", terragrunt.to_str().unwrap(), "init"];
    fixture.provender(&init);
    assert!(fixture.lock("unit").contains("acme/net"));
    // The unit is also found from a working directory elsewhere.
    fixture.context.write("unit/.provender.lock.hcl", "<<<<<<<");
    fixture.context.env("TG_DOWNLOAD_DIR", fixture.context.path("downloads"));
    let outcome = fixture.context.run(init);
    assert!(outcome.code != 0 && outcome.stderr.contains("module lock"), "{outcome}");
}
