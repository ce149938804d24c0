//! `lock` and the module tree: reusing cached packages, and adding, keeping and removing entries.

use std::fs;
use std::path::PathBuf;

use insta::assert_snapshot;
use provender_test_support::Outcome;
use provender_test_support::archive::{archive_file, zip};
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{Fixture, required_providers, run_lock, uninstall};
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::{HOST, MODULE_LOCK};
use provender_test_support::fixtures::remote_module::{
    change_archive, module_lock, registry_with_remote_module, remote_module_call,
};
use provender_test_support::module::call;

/// Removes an argument from the module lock.
fn remove_argument(fixture: &Fixture, argument: &str) {
    let text = module_lock(fixture).unwrap();
    let lines = text.lines();
    let kept = lines.filter(|line| !line.trim_start().starts_with(argument));
    let kept: Vec<&str> = kept.collect();
    fixture.cx.write(MODULE_LOCK, kept.join("\n") + "\n");
}

/// The only file or directory in the directory `dir` of the cache that matches `predicate`.
fn cached(fixture: &Fixture, dir: &str, predicate: impl Fn(&PathBuf) -> bool) -> PathBuf {
    let entries = fs::read_dir(fixture.cx.cache().join("v1").join(dir)).unwrap();
    let found: Vec<PathBuf> = entries.map(|entry| entry.unwrap().path()).collect();
    let mut found = found.into_iter().filter(predicate);

    let only = found.next().unwrap();
    assert_eq!(found.next(), None);
    only
}

/// Runs `lock --modules-only` for the root module in `dir`.
fn lock_in(fixture: &ModuleFixture, dir: &str, more: &[&str]) -> Outcome {
    let base_arguments = ["lock", "--modules-only", "-C", dir];
    fixture.base.cx.run(base_arguments.iter().chain(more))
}

/// A root module `a` whose module `x` calls `leaf`, locked.
fn nested() -> ModuleFixture {
    let fixture = ModuleFixture::new();
    let leaf = fixture.repository("leaf");
    leaf.commit([("main.tf", "# leaf\n")], "v1");
    let net = fixture.repository("net");
    net.commit([("main.tf", &call("leaf", &leaf.source("?ref=v1")))], "v1");
    fixture.root("a", [("x", &net.source("?ref=v1"))]);
    lock_in(&fixture, "a", &[]).expect_code(0);
    fixture
}

#[test]
fn locked_module_that_is_cached_makes_no_request() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());
    run_lock(&fixture, &["--modules-only"]).expect_code(0);
    let before = module_lock(&fixture);
    change_archive(&fixture);
    fixture.registry.clear_requests();

    for arguments in [&["install", "--modules-only", "--locked"][..], &["lock", "--modules-only"]] {
        fixture.cx.run(arguments).expect_code(0);
        let _ = fs::remove_dir_all(fixture.cx.work_dir().join(".terraform"));
        assert_eq!(fixture.registry.request_lines(), [""; 0], "{arguments:?}");
    }

    assert_eq!(module_lock(&fixture), before);
}

#[test]
fn locked_module_with_a_corrupt_cache_entry_is_downloaded() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());
    run_lock(&fixture, &["--modules-only"]).expect_code(0);
    let corrupt = || {
        let tree = cached(&fixture, "modules", |path| path.is_dir());
        fs::write(tree.join("main.tf"), "# evil\n").unwrap();
    };

    corrupt();
    let outcome = fixture.install(["--modules-only", "--locked"]).expect_code(0);
    assert!(outcome.stdout.contains("installed 1 module"), "{outcome}");
    uninstall(&fixture);

    // The package is in the cache again.
    fixture.registry.clear_requests();
    fixture.install(["--modules-only", "--locked"]).expect_code(0);
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
    uninstall(&fixture);

    corrupt();
    fixture
        .install(["--offline", "--modules-only", "--locked"])
        .expect_failure(exit_code::NOT_FOUND, "`--offline` forbids");

    change_archive(&fixture);
    fixture
        .install(["--modules-only", "--locked"])
        .expect_failure(exit_code::VERIFICATION, "has changed since it was locked");
}

#[test]
fn lock_reuses_packages_that_install_cached() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());
    fixture.install(["--modules-only"]).expect_code(0);
    fixture.registry.clear_requests();

    run_lock(&fixture, &["--offline", "--modules-only"]).expect_code(0);
    let before = module_lock(&fixture);

    uninstall(&fixture);
    for more in [&["--upgrade", "--check"][..], &["--check"]] {
        let base_arguments = ["--offline", "--modules-only"];
        run_lock(&fixture, &[&base_arguments, more].concat()).expect_code(0);
    }
    assert_eq!(fixture.registry.request_lines(), [""; 0]);

    fs::remove_file(fixture.cx.work_dir().join(MODULE_LOCK)).unwrap();
    run_lock(&fixture, &["--modules-only"]).expect_code(0);
    assert_eq!(module_lock(&fixture), before);
}

#[test]
fn root_modules_with_different_locks_get_each_its_own_package() {
    let fixture = ModuleFixture::new();
    let net = fixture.repository("net");
    let branch = net.source("?ref=main");

    net.commit([("main.tf", "# one\n")], "v1");
    fixture.root("a", [("x", &branch)]);
    lock_in(&fixture, "a", &[]).expect_code(0);

    net.commit([("main.tf", "# two\n")], "v2");
    fixture.root("b", [("x", &branch)]);
    lock_in(&fixture, "b", &[]).expect_code(0);

    fixture.root("c", [("x", &branch)]);
    fixture.base.backend_in("c");

    let all = ["--recursive", "--modules-only"];
    let locked = [&["lock"][..], &all].concat();
    fixture.base.cx.run(locked.iter()).expect_code(0);
    let text = |dir: &str| fixture.base.cx.read(&format!("{dir}/{MODULE_LOCK}"));
    assert_ne!(text("a"), text("b"));
    assert_eq!(text("b"), text("c"));

    let install = [&["install", "--locked"][..], &all].concat();
    fixture.base.cx.run(install.iter()).expect_code(0);
    for (root, expected) in [("a", "# one\n"), ("b", "# two\n"), ("c", "# two\n")] {
        assert_eq!(fixture.content(root, "x/main.tf"), expected);
    }
}

#[test]
fn lock_without_nested_calls_is_completed() {
    let fixture = nested();
    let path = format!("a/{MODULE_LOCK}");
    let whole = fixture.base.cx.read(&path);
    let half: String =
        whole.split_inclusive('\n').filter(|line| !line.contains("\"x.leaf\"")).collect();
    assert_ne!(half, whole);

    for is_installed in [false, true] {
        if is_installed {
            fixture.install("a", ["--locked"]).expect_code(0);
        }
        fixture.base.cx.write(&path, &half);

        let outcome = lock_in(&fixture, "a", &["--check"]).expect_code(exit_code::DIFFERENCE);
        assert!(outcome.stderr.contains("/leaf` v1 is not locked"), "{outcome}");
        assert_eq!(fixture.base.cx.read(&path), half);
        fixture
            .install("a", ["--locked"])
            .expect_failure(exit_code::DIFFERENCE, "leaf` v1 is not locked");

        let outcome = lock_in(&fixture, "a", &[]).expect_code(0);
        assert_eq!(outcome.stdout, "wrote .provender.lock.hcl\nlocked 1 module, kept 1 module\n");
        assert_eq!(fixture.base.cx.read(&path), whole);
    }
}

#[test]
fn locked_version_that_the_call_does_not_allow_is_resolved_again() {
    let fixture = registry_with_remote_module();
    let pinned = remote_module_call().replace("}\n", "  version = \"1.0.0\"\n}\n");
    fixture.cx.write("main.tf", pinned);
    run_lock(&fixture, &["--modules-only"]).expect_code(0);
    let original = module_lock(&fixture).unwrap();
    fixture.cx.write(MODULE_LOCK, original.replace("\"1.0.0\"", "\"1.1.0\""));

    let outcome = fixture.run(["verify"]).expect_code(exit_code::DIFFERENCE);
    let message = "the source, version or directory in the module lock does not match the call";
    assert!(outcome.stdout.contains(message), "{outcome}");
    assert!(outcome.stderr.contains("hint: run `provender lock`"), "{outcome}");
    assert!(!outcome.stderr.contains("--fix"), "{outcome}");

    let outcome =
        run_lock(&fixture, &["--modules-only", "--check"]).expect_code(exit_code::DIFFERENCE);
    assert!(outcome.stderr.contains("1.1.0 -> 1.0.0"), "{outcome}");

    run_lock(&fixture, &["--modules-only"]).expect_code(0);
    assert_eq!(module_lock(&fixture).unwrap(), original);
}

#[test]
fn entries_are_kept_while_their_source_has_no_value() {
    let fixture = nested();
    let path = format!("a/{MODULE_LOCK}");
    let whole = fixture.base.cx.read(&path);

    let root = fixture.base.cx.read("a/main.tf");
    let unknown = "variable \"v\" {\n}\n".to_owned() + &root.replace("ref=v1", "ref=${var.v}");
    fixture.base.cx.write("a/main.tf", unknown);

    let outcome = lock_in(&fixture, "a", &[]).expect_code(exit_code::NOT_FOUND);
    let message = "the locks of module `x` and of the modules that it calls are kept";
    assert!(outcome.stderr.contains(message), "{outcome}");
    assert_eq!(outcome.stdout, "kept 2 modules, 1 failure\n");
    assert_eq!(fixture.base.cx.read(&path), whole);

    // The source could point anywhere, so the checks must fail.
    let checks = [&["lock", "--check"][..], &["install", "--locked"]];
    for check in checks {
        let outcome = fixture.base.cx.run(check.iter().chain(&["-C", "a"]));
        let outcome = outcome.expect_code(exit_code::NOT_FOUND);
        let message = "the variable `v` is not a constant";
        assert!(outcome.stderr.contains(message), "{outcome}");
    }
}

#[test]
fn module_that_is_no_longer_called_is_removed_and_reported() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());
    run_lock(&fixture, &["--modules-only"]).expect_code(0);
    fixture.cx.write("main.tf", "locals {}\n");

    assert_snapshot!(run_lock(&fixture, &["--modules-only", "--check"]), @"
    code: 11
    --- stdout
    --- stderr
    error: lock files are out of date
      module `registry.example.test/acme/far/any` 1.0.0 is locked but no longer called

    hint: run `provender lock --modules-only --platform linux_amd64` and commit the result
    ");

    assert_snapshot!(run_lock(&fixture, &["--modules-only"]), @"
    code: 0
    --- stdout
    wrote .provender.lock.hcl
    removed 1 module
    --- stderr
    - module far from registry.example.test/acme/far/any 1.0.0
    ");

    let outcome = run_lock(&fixture, &["--modules-only"]).expect_code(0);
    assert_eq!(outcome.stdout, "nothing to do\n");
}

#[test]
fn check_accepts_a_missing_lock_file_without_providers() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", "locals {}\n");
    fixture.install([]).expect_code(0);
    run_lock(&fixture, &["--check"]).expect_code(0);
    assert_eq!(fixture.lock_file(), None);

    // `lock` writes an empty lock file, as `terraform providers lock` does.
    let outcome = run_lock(&fixture, &[]).expect_code(0);
    assert_eq!(outcome.stdout, "wrote .terraform.lock.hcl\n");
    run_lock(&fixture, &["--check"]).expect_code(0);

    fs::remove_file(fixture.cx.work_dir().join(".terraform.lock.hcl")).unwrap();
    fixture.cx.write("main.tf", required_providers([("acme/net", "")]));
    let outcome = run_lock(&fixture, &["--check"]).expect_code(exit_code::DIFFERENCE);
    let message =
        format!(".terraform.lock.hcl` does not exist\n  `{HOST}/acme/net` 1.0.0 is not locked");
    assert!(outcome.stderr.contains(&message), "{outcome}");
}

#[test]
fn lock_that_does_not_identify_the_package_is_incomplete() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());
    run_lock(&fixture, &["--modules-only"]).expect_code(0);
    let whole = module_lock(&fixture).unwrap();
    fixture.install(["--modules-only"]).expect_code(0);
    remove_argument(&fixture, "archive");

    let outcome =
        fixture.install(["--modules-only", "--locked"]).expect_code(exit_code::DIFFERENCE);
    let message = "is locked without its `commit` or `archive`";
    assert!(outcome.stderr.contains(message), "{outcome}");

    let outcome =
        run_lock(&fixture, &["--modules-only", "--check"]).expect_code(exit_code::DIFFERENCE);
    let archive = "is archive `sha256:";
    assert!(outcome.stderr.contains(archive), "{outcome}");

    run_lock(&fixture, &["--modules-only"]).expect_code(0);
    assert_eq!(module_lock(&fixture).unwrap(), whole);

    // The remaining arguments of the entry are still enforced.
    remove_argument(&fixture, "archive");
    change_archive(&fixture);
    run_lock(&fixture, &["--modules-only"])
        .expect_failure(exit_code::VERIFICATION, "has changed since it was locked");
}

#[test]
fn local_archive_is_distinguished_from_a_directory() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("elsewhere.zip", zip(&[archive_file("main.tf", "")]));
    fixture.cx.write("../elsewhere/main.tf", "");
    let archive = fixture.cx.work_dir().join("elsewhere.zip");
    let directory = fixture.cx.path("elsewhere").display().to_string();
    let calls = call("a", &archive.display().to_string()) + &call("d", &directory);
    fixture.cx.write("main.tf", calls);

    run_lock(&fixture, &["--modules-only"]).expect_code(0);
    fixture.install(["--modules-only", "--locked"]).expect_code(0);

    remove_argument(&fixture, "archive");
    let outcome =
        fixture.install(["--modules-only", "--locked"]).expect_code(exit_code::DIFFERENCE);
    assert!(outcome.stderr.contains("elsewhere.zip`"), "{outcome}");
    assert!(!outcome.stderr.contains("elsewhere`"), "{outcome}");
}

#[test]
fn damaged_latest_file_hides_no_locked_package() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());
    run_lock(&fixture, &["--modules-only"]).expect_code(0);
    let record = cached(&fixture, "module-sources", |path| path.extension().unwrap() == "latest");

    for damage in ["junk\n", ""] {
        fs::write(&record, damage).unwrap();
        fixture.install(["--offline", "--modules-only", "--locked"]).expect_code(0);
        fixture.run(["cache", "verify"]).expect_code(0);
        uninstall(&fixture);
    }
}

#[test]
fn package_that_fails_for_many_calls_is_reported_once() {
    let modules = ModuleFixture::new();
    let repository = modules.repository("net");
    repository.commit([("main.tf", "")], "v1");
    let source = repository.source("?ref=v2");
    modules.root("a", [("one", &source), ("two", &source), ("three", &source)]);

    for outcome in [lock_in(&modules, "a", &[]), modules.install("a", [])] {
        let errors: Vec<_> =
            outcome.stderr.lines().filter(|line| line.starts_with("error")).collect();
        assert_eq!(errors.len(), 1, "{outcome}");
        assert!(
            outcome.code == exit_code::NOT_FOUND && outcome.stderr.contains("`v2`"),
            "{outcome}"
        );
    }
}
