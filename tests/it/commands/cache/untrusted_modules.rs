//! Modules in an untrusted cache: only `install` and `exec` use them, if they match the lock.

use std::fs::{self, Permissions};
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};

use provender_foundation::archive::hash_module;
use provender_foundation::fs::hash_tree;
use provender_foundation::hash::PackageIdentity;
use provender_test_support::Reply;
use provender_test_support::archive::{archive_file, zip};
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{Fixture, edit_json, run_lock, write_program};
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::{HOST, MODULE_LOCK};
use provender_test_support::fixtures::remote_module::{
    REMOTE_MODULE_ARCHIVE, registry_with_remote_module, remote_module_call,
};
use provender_test_support::module::call;
use provender_test_support::repository::git_init;
use provender_test_support::tree::names;

const INSTALLED: &str = ".terraform/modules/far/main.tf";
const PUBLISHED: &str = "# published\n";
const FORGED: &str = "# forged\n";

/// A repository with a locked module, and with a cache that has it.
fn locked_checkout() -> Fixture {
    let mut fixture = registry_with_remote_module();
    fixture
        .registry
        .route(REMOTE_MODULE_ARCHIVE, Reply::body(zip(&[archive_file("main.tf", PUBLISHED)])));
    git_init(&fixture.cx.work_dir());
    fixture.cx.env("PROVENDER_CACHE_DIR", ".cache");

    fixture.cx.write("main.tf", remote_module_call());
    run_lock(&fixture, &[]).expect_code(0);
    fixture.registry.clear_requests();
    fixture
}

fn in_cache(fixture: &Fixture, dir: &str) -> PathBuf {
    fixture.cx.work_dir().join(".cache/v1").join(dir)
}

fn cached_tree(fixture: &Fixture) -> PathBuf {
    let entries = fs::read_dir(in_cache(fixture, "modules")).unwrap();
    entries.map(|entry| entry.unwrap().path()).find(|path| path.is_dir()).unwrap()
}

/// Sets a field in all JSON files below a directory of the cache.
fn set_field(fixture: &Fixture, dir: &str, pointer: &str, value: &str) {
    let dir = in_cache(fixture, dir);
    for name in names(&dir) {
        edit_json(&dir.join(name), |json| *json.pointer_mut(pointer).unwrap() = value.into());
    }
}

/// Edits the cached module so that the cache stays consistent. Returns a lock that fits it.
fn forge(fixture: &Fixture, edit: fn(&Path)) -> String {
    let tree = cached_tree(fixture);
    let hash =
        || hash_module(&tree).unwrap().for_package(&PackageIdentity::Directory).all.to_string();
    let published = hash();
    edit(&tree);
    let fitting = fixture.cx.read(MODULE_LOCK).replace(&published, &hash());

    let digest = hash_tree(&tree).unwrap().digest.to_string();
    let forged = tree.with_file_name(&digest);
    fs::rename(&tree, &forged).unwrap();
    fs::rename(tree.with_extension("json"), forged.with_extension("json")).unwrap();
    set_field(fixture, "module-sources", "/tree", &digest);

    fixture.run(["cache", "verify"]).expect_code(0);
    fitting
}

fn replace_code(tree: &Path) {
    fs::write(tree.join("main.tf"), FORGED).unwrap();
}

fn set_mode(path: &Path, mode: u32) {
    fs::set_permissions(path, Permissions::from_mode(mode)).unwrap();
}

fn mode(path: &Path) -> u32 {
    path.metadata().unwrap().permissions().mode()
}

/// A checkout with a forged cache, and a lock that fits it.
fn pull_request() -> Fixture {
    let fixture = locked_checkout();
    fixture.cx.write(MODULE_LOCK, forge(&fixture, replace_code));
    fixture
}

#[test]
fn install_and_exec_take_a_locked_module_without_a_request() {
    let fixture = locked_checkout();
    write_program(&fixture, "bin/terraform", "");

    let exec = ["exec", "terraform", "init"];
    for command in [&["install"][..], &["install", "--offline"], &exec] {
        fixture.cx.run(command).expect_code(0);
        assert_eq!(fixture.cx.read(INSTALLED), PUBLISHED);
        fixture.uninstall_in(".");
    }

    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn world_writable_cache_supplies_a_large_repository_with_scripts_and_links() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    fs::write(repository.work.join("run.sh"), "#!/bin/sh\n").unwrap();
    set_mode(&repository.work.join("run.sh"), 0o755);
    symlink("run.sh", repository.work.join("link")).unwrap();
    repository.commit([("main.tf", ""), ("data", &"x".repeat(12 << 20))], "v1");
    fixture.root(".", [("x", &repository.source("?ref=v1"))]);
    run_lock(&fixture.base, &[]).expect_code(0);
    set_mode(&fixture.base.cx.cache(), 0o777);

    fixture.install(".", ["--offline"]).expect_code(0);

    assert_ne!(mode(&fixture.installed(".", "x/run.sh")) & 0o100, 0);
    assert!(fixture.installed(".", "x/link").is_symlink());
}

#[test]
fn forged_package_is_downloaded_again_and_repaired() {
    let edits: [fn(&Path); 5] = [
        replace_code,
        |tree| fs::write(tree.join(".hidden"), "").unwrap(),
        // The lock's hash does not change with these.
        git_init,
        |tree| fs::write(tree.join(".git"), "gitdir: ../../../evil\n").unwrap(),
        |tree| set_mode(&tree.join("main.tf"), 0o755),
    ];

    for edit in edits {
        let fixture = locked_checkout();
        forge(&fixture, edit);

        fixture
            .install(["--offline"])
            .expect_failure(exit_code::NOT_FOUND, "the package cache is untrusted");
        fixture.install([]).expect_code(0);
        fixture.uninstall_in(".");
        fixture.install(["--offline"]).expect_code(0);

        let installed = fixture.cx.work_dir().join(INSTALLED);
        assert_eq!(fixture.cx.read(INSTALLED), PUBLISHED);
        assert_eq!(names(installed.parent().unwrap()), ["main.tf"]);
        assert_eq!(mode(&installed) & 0o111, 0);
    }
}

#[test]
fn recorded_modes_are_not_believed() {
    let fixture = locked_checkout();
    let pointers = in_cache(&fixture, "module-sources");
    for name in names(&pointers) {
        edit_json(&pointers.join(name), |json| json["modes"]["main.tf"] = 0o666.into());
    }

    for (command, downloads) in [(&["install", "--offline"][..], 0), (&["install"], 1)] {
        fixture.cx.run(command).expect_code(0);

        assert_eq!(mode(&fixture.cx.work_dir().join(INSTALLED)) & 0o777, 0o644);
        assert_eq!(fixture.registry.requests_for(REMOTE_MODULE_ARCHIVE).len(), downloads);
        fixture.uninstall_in(".");
    }
}

#[test]
fn special_mode_bits_are_not_installed() {
    let fixture = locked_checkout();
    set_mode(&cached_tree(&fixture).join("main.tf"), 0o4644);

    fixture.install(["--offline"]).expect_code(0);

    assert_eq!(mode(&fixture.cx.work_dir().join(INSTALLED)) & 0o7000, 0);
}

#[test]
fn link_out_of_the_package_is_not_installed_even_if_the_lock_fits() {
    let fixture = locked_checkout();
    let fitting = forge(&fixture, |tree| symlink("../../../secret", tree.join("link")).unwrap());
    fixture.cx.write(MODULE_LOCK, fitting);

    fixture.install([]).expect_failure(exit_code::VERIFICATION, "has changed since it was locked");

    assert!(!fixture.cx.work_dir().join(INSTALLED).exists());
}

#[test]
fn link_in_place_of_a_tree_is_not_followed() {
    let fixture = locked_checkout();
    let tree = cached_tree(&fixture);
    let outside = fixture.cx.path("outside");
    fs::rename(&tree, &outside).unwrap();
    symlink(&outside, &tree).unwrap();

    fixture.install([]).expect_code(0);

    assert_eq!(fixture.registry.requests_for(REMOTE_MODULE_ARCHIVE).len(), 1);
    assert_eq!(names(&outside), ["main.tf"]);
}

#[test]
fn forged_directory_of_a_version_is_ignored() {
    let fixture = locked_checkout();
    set_field(&fixture, "module-releases", "/release/subdir", "examples");

    fixture.install([]).expect_code(0);
}

#[test]
fn fitting_lock_passes_no_check_and_reaches_no_mirror() {
    for command in
        [&["verify", "--registry"][..], &["lock", "--check"], &["mirror", "--to", "mirror"]]
    {
        let fixture = pull_request();

        // `install` obeys the lock, which is reviewed like code.
        fixture.install([]).expect_code(0);
        assert_eq!(fixture.cx.read(INSTALLED), FORGED);

        fixture
            .cx
            .run(command)
            .expect_failure(exit_code::VERIFICATION, "has changed since it was locked");
        assert_eq!(fixture.registry.requests_for(REMOTE_MODULE_ARCHIVE).len(), 1, "{command:?}");
    }
}

#[test]
fn fitting_lock_is_not_copied_to_a_new_call() {
    let fixture = pull_request();
    let before = fixture.cx.read(MODULE_LOCK);
    fixture.cx.write("main.tf", call("renamed", &format!("{HOST}/acme/far/any")));

    run_lock(&fixture, &[])
        .expect_failure(exit_code::VERIFICATION, "has changed since it was locked");

    assert_eq!(fixture.cx.read(MODULE_LOCK), before);
}

#[test]
fn new_lock_has_the_published_hash() {
    let fixture = locked_checkout();
    let published = fixture.cx.read(MODULE_LOCK);
    forge(&fixture, replace_code);
    fs::remove_file(fixture.cx.work_dir().join(MODULE_LOCK)).unwrap();

    run_lock(&fixture, &["--offline"])
        .expect_failure(exit_code::NOT_FOUND, "the package cache is untrusted");
    run_lock(&fixture, &[]).expect_code(0);

    assert_eq!(fixture.cx.read(MODULE_LOCK), published);
}

#[test]
fn root_module_without_a_lock_gets_the_published_files() {
    let fixture = pull_request();
    fixture.cx.write("other/main.tf", remote_module_call());

    fixture.install(["--root", ".", "--root", "other", "-j1"]).expect_code(0);

    assert_eq!(fixture.cx.read(&format!("other/{INSTALLED}")), PUBLISHED);
}
