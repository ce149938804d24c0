//! What the tools ignore fails no command: the files of linters, and a directory that only supplies
//! files to others.

use std::os::unix::fs::symlink;

use insta::assert_snapshot;

use provender_test_support::fixtures::basic::{Fixture, required_providers, run_line};
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::LOCK_FILE;
use provender_test_support::module::call;
use provender_test_support::repository::git_init;

#[test]
fn files_of_linters_are_not_read_in_any_module() {
    let fixture = ModuleFixture::new();
    let plugin = "plugin \"style\" {\n  source = \"example.test/acme/rules\"\n}\n";
    let repository = fixture.repository("net");
    repository.commit([("main.tf", ""), ("team.tflint_module.hcl", plugin)], "v1.0.0");
    fixture.root(".", [("net", &repository.source("?ref=v1.0.0"))]);
    fixture.base.cx.write("README.tfdoc.hcl", "section {}\n");
    fixture.base.cx.write("rules.tofucheck.hcl", plugin);

    for line in ["lock", "install --locked", "check", "verify", "mirror --root . --to ../mirror"] {
        let outcome = run_line(&fixture.base, line).expect_code(0);
        assert!(!outcome.stderr.contains("warning"), "{line}: {outcome}");
    }
}

#[test]
fn module_whose_lock_file_git_ignores_is_locked_again_beside_its_example() {
    let fixture = Fixture::standard();
    git_init(&fixture.cx.work_dir());
    fixture.cx.write(".gitignore", ".terraform*\n");
    fixture.cx.write("examples/basic/main.tf", call("net", "../..") + "provider \"net\" {}\n");
    fixture.cx.write("examples/basic/versions.tf", required_providers([("acme/net", "")]));

    for version in ["1.0.0", "1.1.0"] {
        fixture.root([("acme/net", version)]);
        run_line(&fixture, "lock --recursive").expect_code(0);

        assert!(fixture.cx.read(LOCK_FILE).contains(version));
        run_line(&fixture, "check --recursive").expect_code(0);
    }
}

/// `dev` and `prod` have a backend, and links to the two files in `shared`.
fn linked_environments() -> Fixture {
    let fixture = Fixture::standard();
    fixture.cx.write("shared/versions.tf", required_providers([("acme/net", "~> 1.0")]));
    fixture.cx.write("shared/providers.tf", "provider \"net\" {}\n");

    for dir in ["dev", "prod"] {
        fixture.backend_in(dir);
        for name in ["versions.tf", "providers.tf"] {
            symlink(format!("../shared/{name}"), fixture.cx.work_dir().join(dir).join(name))
                .unwrap();
        }
    }
    fixture
}

fn is_locked(fixture: &Fixture, dir: &str) -> bool {
    fixture.cx.work_dir().join(dir).join(LOCK_FILE).exists()
}

#[test]
fn directory_of_linked_files_is_named_but_is_no_root_module() {
    let fixture = linked_environments();

    assert_snapshot!(run_line(&fixture, "list --recursive -v").expect_code(0).stdout, @"
    nothing is locked or installed

    directory  role      reason
    dev        root      has a `backend` or `cloud` block
    prod       root      has a `backend` or `cloud` block
    shared     snippets  linked into `dev`
    2 root modules
    ");

    run_line(&fixture, "lock --recursive").expect_code(0);
    assert!(is_locked(&fixture, "dev") && !is_locked(&fixture, "shared"));

    let outcome = run_line(&fixture, "check --recursive").expect_code(0);
    assert!(
        outcome.stderr.contains("note: skipped `shared`, whose files are all linked"),
        "{outcome}"
    );

    run_line(&fixture, "lock --root shared").expect_code(0);
    assert!(is_locked(&fixture, "shared"));
}

#[test]
fn linked_directory_stays_a_root_module_with_a_file_of_its_own() {
    for (name, text) in [
        (LOCK_FILE, ""),
        ("terraform.tfstate", "{\"version\": 4}"),
        ("terraform.tfvars", ""),
        ("dev.tfvars", ""),
        ("outputs.tf", ""),
    ] {
        let fixture = linked_environments();
        fixture.cx.write(&format!("shared/{name}"), text);

        run_line(&fixture, "lock --recursive").expect_code(0);

        assert!(fixture.cx.read(&format!("shared/{LOCK_FILE}")).contains("acme/net"), "{name}");
    }
}

#[test]
fn directories_that_only_link_to_each_other_stay_root_modules() {
    let fixture = Fixture::standard();
    fixture.root_in("a", [("acme/net", "")]);
    fixture.backend_in("b");
    symlink("../a/main.tf", fixture.cx.work_dir().join("b/main.tf")).unwrap();
    symlink("../b/backend.tf", fixture.cx.work_dir().join("a/backend.tf")).unwrap();

    run_line(&fixture, "lock --recursive").expect_code(0);

    assert!(is_locked(&fixture, "a") && is_locked(&fixture, "b"));
}

#[test]
fn upgrade_edits_the_linked_files() {
    let fixture = linked_environments();
    run_line(&fixture, "lock --recursive").expect_code(0);

    run_line(&fixture, "upgrade --recursive --major").expect_code(0);

    assert!(fixture.cx.read("shared/versions.tf").contains("~> 2.0"));
    assert!(fixture.cx.work_dir().join("dev/versions.tf").is_symlink());
}
