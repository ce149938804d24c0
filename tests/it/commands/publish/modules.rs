//! Which files of a module are published, and which modules are refused.

use insta::assert_snapshot;
use serde_json::{Value, json};

use crate::commands::module_fixture::{call, git};
use crate::commands::publish_fixture::{NET, VPC, context, expect_error, run};
use crate::support::{TestContext, symlink};

fn write_files(cx: &TestContext, names: &str) {
    for name in names.split_whitespace() {
        cx.write(&format!("vpc/{name}"), "");
    }
}

fn published_files(cx: &TestContext) -> Value {
    let outcome = run(cx, &format!("publish {VPC}@1.0.0 vpc --dry-run --json")).expect_code(0);
    outcome.result()["files"].clone()
}

#[test]
fn dry_run_lists_files_without_state_secrets_and_ignored_ones() {
    let cx = context();
    write_files(&cx, "terraform.tfstate a/b.tfstate.1700.backup terraform.tfstate.d/prod/x");
    write_files(&cx, ".terraform/modules/x a/.envrc a.auto.tfvars a/B.TFVARS.json");
    write_files(&cx, "README.md docs/a.md docs/keep.md x/tmp/log");
    cx.write("vpc/.terraformignore", "docs/\n!docs/keep.md\ntmp/log\n!*.tfstate\n");

    assert_snapshot!(run(&cx, &format!("publish {VPC}@v1.0.0 vpc --mirror m --dry-run")), @"
    code: 0
    --- stdout
    .terraformignore
    README.md
    docs/keep.md
    main.tf
    would publish `tf.example.test/acme/vpc/aws` 1.0.0 (4 files, 530 B)
    --- stderr
    note: a dry run checks neither your access nor whether the version exists
    ");
    assert!(!cx.work_dir().join("m").exists());
}

#[test]
fn publish_takes_tracked_files_and_runs_no_repository_command() {
    let cx = context();
    let dir = cx.work_dir();
    write_files(&cx, "example.tfvars old.tfstate lib/lib.tf");
    for repository in [dir.join("vpc/lib"), dir.clone()] {
        git(&repository, &["init"]);
        git(&repository, &["add", "."]);
        git(&repository, &["commit", "-m", "first"]);
    }
    write_files(&cx, "notes.txt prod.tfvars lib/notes.txt");
    git(&dir, &["config", "core.fsmonitor", "touch ran"]);

    assert_eq!(published_files(&cx), json!(["example.tfvars", "lib/lib.tf", "main.tf"]));
    assert!(!dir.join("ran").exists());

    let outcome = run(&cx, &format!("publish {VPC}@1.0.0 vpc --dry-run"));
    assert!(outcome.stderr.contains("including `example.tfvars`"), "{outcome}");
}

#[test]
fn symlink_leads_only_to_published_files() {
    let cx = context();
    write_files(&cx, "a/b.txt a/prod.tfvars .terraform/x ../outside");
    symlink("a", cx.work_dir().join("vpc/also")).unwrap();
    assert_eq!(published_files(&cx), json!(["a/b.txt", "also/b.txt", "main.tf"]));

    let link = cx.work_dir().join("vpc/link");
    for target in ["also/prod.tfvars", ".terraform/x", "../outside"] {
        symlink(target, &link).unwrap();
        expect_error(&cx, &format!("publish {VPC}@1.0.0 vpc --dry-run"), 10, "symlink `link`");
        std::fs::remove_file(&link).unwrap();
    }
}

#[test]
fn incomplete_module_is_refused() {
    for (name, text, expected) in [
        ("wrapped/main.tf", String::new(), "has no configuration"),
        ("main.tf", "module {".to_owned(), "is invalid: main.tf:1"),
        ("main.tf", call("a", "../vpc"), "outside the package"),
        ("main.tofu", call("a", "/srv/vpc"), "outside the package"),
        ("modules/a/main.tf", call("a", "../../../bad/modules"), "outside the package"),
        ("main.tf", call("a", "./missing"), "not in the package"),
    ] {
        let cx = context();
        cx.write(&format!("bad/{name}"), text);

        expect_error(&cx, &format!("publish {VPC}@1.0.0 bad --mirror m"), 10, expected);
        assert!(!cx.work_dir().join("m").exists());
    }
}

#[test]
fn parent_package_includes_sibling_modules_but_not_the_mirror() {
    let cx = context();
    cx.write("vpc/main.tf", call("shared", "../shared"));
    cx.write("shared/main.tf", "# shared");

    for action in ["published", "kept"] {
        let outcome = run(&cx, &format!("publish {VPC}@1.0.0 .//vpc --mirror m --json"));
        assert_eq!(outcome.expect_code(0).result()["action"], action);
    }

    cx.write("main.tf", call("vpc", VPC));
    run(&cx, "install --mirror m").expect_code(0);

    assert_eq!(cx.read(".terraform/modules/vpc/shared/main.tf"), "# shared");
}

#[test]
fn argument_follows_no_symlink_out_of_a_repository() {
    let cx = context();
    let repository = cx.work_dir().join("repo");
    cx.write("repo/own/main.tf", "");
    symlink("..", repository.join("out")).unwrap();
    symlink("own", repository.join("alias")).unwrap();
    git(&repository, &["init"]);
    git(&repository, &["add", "."]);

    for (address, arguments) in [
        (VPC, "repo/out/"),
        (VPC, "repo/out/vpc"),
        (VPC, "repo//out/vpc"),
        (NET, "repo/out/dist"),
        (NET, "--key repo/out/key.asc"),
    ] {
        let line = format!("publish {address}@1.0.0 {arguments} --dry-run");
        expect_error(&cx, &line, 10, "leads out of its repository");
    }

    run(&cx, &format!("publish {VPC}@1.0.0 repo/alias --dry-run")).expect_code(0);
}

#[test]
fn directory_with_only_submodules_must_be_named() {
    let cx = context();
    cx.write("modules/a/main.tf", "");
    expect_error(&cx, &format!("publish {VPC}@1.0.0 --dry-run"), 10, "name the directory");

    let outcome = run(&cx, &format!("publish {VPC}@1.0.0 . --dry-run")).expect_code(0);
    assert!(outcome.stderr.contains("no configuration at its top"), "{outcome}");
}
