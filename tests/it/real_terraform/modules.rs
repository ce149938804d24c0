//! `provender install` and the tools install the same module tree, and `init` accepts our modules
//! without a module registry.

use crate::support::archive::{ArchiveEntry, zip};
use crate::support::module::versioned_call;
use crate::support::repository::create_tagged;
use crate::support::{Reply, TestRegistry, terraform, tree};

use super::fixture::{Fixture, HOST, configuration, package_requests, provider};

pub(super) fn file(name: &str, content: &str) -> ArchiveEntry {
    ArchiveEntry { name: name.to_owned(), mode: 0o644, content: content.as_bytes().to_vec() }
}

/// Publishes one version of a module, with its archive on the registry's own server.
pub(super) fn publish(
    registry: &TestRegistry,
    address: &str,
    version: &str,
    members: &[ArchiveEntry],
) {
    let base = format!("/v1/modules/{address}");
    let versions = format!(
        "{{\"modules\":[{{\"versions\":[{{\"version\":\"{version}\"}},{{\"version\":\"0.1.0\"}}]}}]}}"
    );
    registry.route(&format!("{base}/versions"), Reply::body(versions));

    let location = Reply::status(204).header("X-Terraform-Get", "./module.zip");
    registry.route(&format!("{base}/{version}/download"), location);
    registry.route(&format!("{base}/{version}/module.zip"), Reply::body(zip(members)));
}

/// The `host` block for the providers and modules of a registry.
pub(super) fn services(registry: &TestRegistry) -> String {
    format!(
        "host \"{HOST}\" {{\n  services = {{\n    \"modules.v1\" = \"{}\"\n    \"providers.v1\" = \"{}\"\n  }}\n}}\n",
        registry.url("/v1/modules/"),
        registry.url("/v1/providers/"),
    )
}

/// Fills a registry, a repository and an archive, and writes root modules `mine` and `theirs` that call modules from all
/// of them.
fn arrange(fixture: &mut Fixture, registry: &TestRegistry) {
    let provider = configuration(&[(&format!("{HOST}/acme/deep"), "~> 1.0")]);
    publish(registry, "acme/inner/any", "1.0.0", &[file("main.tf", &provider)]);
    let outer = versioned_call("inner", &format!("{HOST}/acme/inner/any"), "~> 1")
        + &versioned_call("near", "./near", "");
    let members = [
        file("main.tf", ""),
        file("modules/x/main.tf", &outer),
        file("modules/x/near/main.tf", ""),
    ];
    publish(registry, "acme/outer/any", "2.1.0", &members);

    registry.route(
        "/plain/mod.zip",
        Reply::body(zip(&[file("sub/main.tf", ""), file(".hidden", "x")])),
    );

    let git = fixture.context.path("git");
    create_tagged(
        &git,
        &[("main.tf", ""), ("a/main.tf", &versioned_call("up", "../", "")), ("run.sh", "x")],
    );
    fixture.context.config(&services(registry));

    let archive = registry.url("/plain/mod.zip");
    let git = format!("git::file://{}", git.display());
    let root =
        versioned_call("outer", &format!("{HOST}/acme/outer/any//modules/x"), ">= 2.0, < 3.0")
            + &versioned_call("Again", &format!("{HOST}/acme/outer/any//modules/x"), "2.1.0")
            + &versioned_call("archive", &format!("{archive}//sub?archive=zip"), "")
            + &versioned_call("archive_too", &format!("{archive}//sub?archive=zip"), "")
            + &versioned_call("glob", &format!("{archive}//s*?archive=zip"), "")
            + &versioned_call("git", &format!("{git}//a?ref=v1"), "")
            + &versioned_call("whole-git", &git, "")
            + &versioned_call("local", "./local", "");

    for dir in ["mine", "theirs"] {
        fixture.context.write(&format!("{dir}/main.tf"), &root);
        fixture.context.write(&format!("{dir}/local/main.tf"), versioned_call("deep", &git, ""));
        let test = "run \"setup\" {\n  module {\n    source = \"./local\"\n  }\n}\n";
        fixture.context.write(&format!("{dir}/tests/t.tftest.hcl"), test);
    }
}

fn registry() -> TestRegistry {
    TestRegistry::new([provider("acme/deep").version("1.0.0")])
}

fn manifest(fixture: &Fixture, dir: &str) -> String {
    fixture.context.read(&format!("{dir}/.terraform/modules/modules.json"))
}

/// The files in `.terraform/modules`, without hidden ones such as `.git`, which not every copy has.
fn module_files(fixture: &Fixture, dir: &str) -> Vec<String> {
    let mut names = tree::names(&fixture.context.work_dir().join(dir).join(".terraform/modules"));
    names.retain(|name| !name.split('/').any(|part| part.starts_with('.')));
    names
}

#[test]
fn manifest_and_files_match_terraform() {
    let registry = registry();
    let Some(mut fixture) = Fixture::with_registry(&registry) else {
        return;
    };
    arrange(&mut fixture, &registry);

    fixture.terraform("theirs", &["get", "-no-color"]).expect_code(0);
    fixture.provender(&["-C", "mine", "install", "--modules-only"]);
    assert_eq!(manifest(&fixture, "mine"), manifest(&fixture, "theirs"));
    assert_eq!(module_files(&fixture, "mine"), module_files(&fixture, "theirs"));

    // Each program accepts the modules that the other installed.
    registry.clear_requests();
    fixture.terraform("mine", &["get", "-no-color"]).expect_code(0);
    fixture.provender(&["-C", "theirs", "install", "--modules-only"]);
    assert_eq!(registry.request_lines(), [""; 0]);
    assert_eq!(manifest(&fixture, "mine"), manifest(&fixture, "theirs"));
}

#[test]
fn init_accepts_the_modules_without_a_reachable_registry() {
    for tool in terraform::all() {
        let registry = registry();
        let mut fixture = Fixture::with_tool(&tool, &registry);
        arrange(&mut fixture, &registry);
        fixture.install("mine");
        let before = manifest(&fixture, "mine");

        // Make the module registry, the repository and the archive unavailable.
        fixture.context.config(&registry.host_block(HOST));
        std::fs::remove_dir_all(fixture.context.path("git")).unwrap();
        registry.route("/plain/mod.zip", Reply::status(404));
        registry.clear_requests();

        let outcome = fixture.init("mine");
        assert!(outcome.stdout.contains("acme/deep"), "{outcome}");
        fixture.terraform("mine", &["providers", "-no-color"]).expect_code(0);
        assert_eq!(manifest(&fixture, "mine"), before);

        let mut requests = registry.request_lines();
        requests.retain(|line| line.contains("/modules/") || line.contains("/plain/"));
        assert_eq!(requests, [""; 0]);
    }
}

#[test]
fn sixty_calls_of_one_repository_are_one_fetch() {
    let registry = registry();
    let Some(mut fixture) = Fixture::with_registry(&registry) else {
        return;
    };

    arrange(&mut fixture, &registry);
    let archive = registry.url("/plain/mod.zip");
    let calls: String =
        (0..60).map(|n| versioned_call(&format!("m{n}"), &format!("{archive}//sub"), "")).collect();
    for dir in ["mine", "theirs"] {
        fixture.context.write(&format!("{dir}/main.tf"), &calls);
    }

    registry.clear_requests();
    fixture.provender(&["-C", "mine", "install", "--modules-only"]);
    assert_eq!(registry.request_lines(), ["GET /plain/mod.zip"]);

    fixture.terraform("theirs", &["get", "-no-color"]).expect_code(0);
    assert_eq!(manifest(&fixture, "mine"), manifest(&fixture, "theirs"));
    assert_eq!(module_files(&fixture, "mine"), module_files(&fixture, "theirs"));
}

#[test]
fn sources_may_have_variables_where_the_tool_allows_them() {
    for tool in terraform::all() {
        let registry = registry();
        let fixture = Fixture::with_tool(&tool, &registry);
        let provider = configuration(&[(&format!("{HOST}/acme/deep"), "~> 1.0")]);
        let variable =
            "variable \"name\" {\n  type    = string\n  const   = true\n  default = \"near\"\n}\n";
        fixture.context.write("a/near/main.tf", provider);
        fixture
            .context
            .write("a/main.tf", variable.to_owned() + &versioned_call("m", "./${var.name}", ""));

        fixture.install("a");
        let before = manifest(&fixture, "a");
        let lock = fixture.lock("a");
        assert!(lock.contains("acme/deep"), "{lock}");

        registry.clear_requests();
        let outcome = fixture.terraform("a", &["init", "-no-color", "-input=false"]);
        if outcome.code != 0 {
            // Terraform before 1.15 knows no such variables.
            assert!(outcome.stderr.contains("\"const\""), "{outcome}");
            continue;
        }

        assert_eq!(package_requests(&registry), [""; 0], "{outcome}");
        assert_eq!((manifest(&fixture, "a"), fixture.lock("a")), (before, lock));
    }
}
