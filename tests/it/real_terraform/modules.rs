//! `provender install` and the tools install the same module tree, and `init` accepts our modules
//! without a module registry.

use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::real_tool::{
    RealToolFixture, configuration, package_requests, portable_provider, publish_module_version,
    services,
};
use provender_test_support::module::versioned_call;
use provender_test_support::repository::create_tagged;
use provender_test_support::{Reply, TestRegistry, terraform, tree};

/// Fills a registry, a repository and an archive, and writes root modules `mine` and `theirs` that call modules from all
/// of them.
fn arrange(fixture: &mut RealToolFixture, registry: &TestRegistry) {
    let provider = configuration(&[(&format!("{HOST}/acme/deep"), "~> 1.0")]);
    publish_module_version(
        registry,
        "acme/inner/any",
        "1.0.0",
        &[archive_file("main.tf", &provider)],
    );
    let outer = versioned_call("inner", &format!("{HOST}/acme/inner/any"), "~> 1")
        + &versioned_call("near", "./near", "");
    let members = [
        archive_file("main.tf", ""),
        archive_file("modules/x/main.tf", &outer),
        archive_file("modules/x/near/main.tf", ""),
    ];
    publish_module_version(registry, "acme/outer/any", "2.1.0", &members);

    registry.route(
        "/plain/mod.zip",
        Reply::body(zip(&[archive_file("sub/main.tf", ""), archive_file(".hidden", "x")])),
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
    TestRegistry::new([portable_provider("acme/deep").version("1.0.0")])
}

fn manifest(fixture: &RealToolFixture, dir: &str) -> String {
    fixture.context.read(&format!("{dir}/.terraform/modules/modules.json"))
}

/// The files in `.terraform/modules`, without hidden ones such as `.git`, which not every copy has.
fn module_files(fixture: &RealToolFixture, dir: &str) -> Vec<String> {
    let mut names = tree::names(&fixture.context.work_dir().join(dir).join(".terraform/modules"));
    names.retain(|name| !name.split('/').any(|part| part.starts_with('.')));
    names
}

#[test]
fn manifest_and_files_match_terraform() {
    let registry = registry();
    let Some(mut fixture) = RealToolFixture::with_registry(&registry) else {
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
        let mut fixture = RealToolFixture::with_tool(&tool, &registry);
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
    let Some(mut fixture) = RealToolFixture::with_registry(&registry) else {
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
        let fixture = RealToolFixture::with_tool(&tool, &registry);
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
