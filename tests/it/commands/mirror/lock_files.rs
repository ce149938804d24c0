//! `mirror` stores no package that contradicts the lock files of its run.

use provender_test_support::archive::{ArchiveEntry, archive_file, zip};
use provender_test_support::fixtures::basic::{Fixture, net_for_two_platforms, run_line};
use provender_test_support::fixtures::names::{LINUX, MACOS, NET};
use provender_test_support::module::call;
use provender_test_support::{ProviderSpec, Reply, exit_code};

const LOCK_FILE: &str = ".terraform.lock.hcl";

fn write_lock(fixture: &Fixture, path: &str, hashes: &[String]) {
    let text = format!("provider \"{NET}\" {{\n  version = \"1.0.0\"\n  hashes = {hashes:?}\n}}\n");
    fixture.cx.write(path, text);
}

fn archive_hashes(fixture: &Fixture) -> [String; 2] {
    [LINUX, MACOS].map(|platform| fixture.registry.zh("acme/net", "1.0.0", platform))
}

fn replace_release(fixture: &Fixture) {
    fixture.registry.publish(&net_for_two_platforms().extra_file("other", b"other"));
}

fn archives(fixture: &Fixture) -> Vec<String> {
    let mut names = fixture.names(".");
    names.retain(|name| name.starts_with("mirror/") && name.contains(".zip"));
    names
}

#[test]
fn replaced_release_is_not_stored_and_the_restored_one_is() {
    let fixture = Fixture::with_providers([net_for_two_platforms()]);
    write_lock(&fixture, "lock.hcl", &archive_hashes(&fixture));
    replace_release(&fixture);

    fixture
        .mirror(["--lock", "lock.hcl"])
        .expect_failure(exit_code::VERIFICATION, "it is not stored");
    fixture.mirror(["--lock", "lock.hcl", "--replace"]).expect_code(exit_code::VERIFICATION);
    assert_eq!(archives(&fixture), [""; 0]);

    fixture.registry.publish(&net_for_two_platforms());
    fixture.mirror(["--lock", "lock.hcl"]).expect_code(0);
}

#[test]
fn root_module_with_other_settings_does_not_store_what_a_lock_file_contradicts() {
    for (locked, unlocked) in [("a", "b"), ("b", "a")] {
        let fixture = Fixture::with_providers([net_for_two_platforms()]);
        for (dir, platforms) in [(locked, vec![LINUX]), (unlocked, vec![LINUX, MACOS])] {
            fixture.root_in(dir, [("acme/net", "")]);
            fixture
                .cx
                .write(&format!("{dir}/provender.hcl"), format!("platforms = {platforms:?}\n"));
        }
        write_lock(&fixture, &format!("{locked}/{LOCK_FILE}"), &archive_hashes(&fixture));
        replace_release(&fixture);

        run_line(&fixture, "mirror --root a --root b --to mirror")
            .expect_code(exit_code::VERIFICATION);
        assert_eq!(archives(&fixture), [""; 0]);
    }
}

#[test]
fn package_that_one_of_two_lock_files_accepts_is_stored() {
    let fixture = Fixture::with_providers([net_for_two_platforms()]);
    write_lock(&fixture, "old.hcl", &archive_hashes(&fixture));
    replace_release(&fixture);
    write_lock(&fixture, "new.hcl", &archive_hashes(&fixture));

    fixture
        .mirror(["--lock", "old.hcl", "--lock", "new.hcl"])
        .expect_failure(exit_code::VERIFICATION, "so it cannot be installed");
    assert_eq!(archives(&fixture).len(), 1);
}

#[test]
fn platform_that_the_lock_file_lacks_is_stored() {
    let fixture = Fixture::with_providers([net_for_two_platforms()]);
    write_lock(&fixture, "lock.hcl", &[fixture.registry.h1("acme/net", "1.0.0", MACOS)]);

    fixture.mirror(["--lock", "lock.hcl"]).expect_code(0);
    assert_eq!(archives(&fixture).len(), 1);
}

#[test]
fn hash_of_a_later_platform_is_verified_and_a_forged_one_is_not() {
    let fixture = Fixture::with_providers([ProviderSpec::new("acme/net")
        .platforms([LINUX])
        .version("1.0.0")]);
    fixture.mirror([NET]).expect_code(0);
    fixture.registry.publish(&net_for_two_platforms());
    let verify = || run_line(&fixture, "mirror verify mirror --lock lock.hcl");

    let [linux, macos] = archive_hashes(&fixture);
    write_lock(&fixture, "lock.hcl", &[linux.clone(), macos]);
    verify().expect_failure(exit_code::VERIFICATION, "fetches the new document");
    fixture.mirror(["--lock", "lock.hcl"]).expect_code(0);
    verify().expect_code(0);
    assert_eq!(fixture.downloads("acme/net", "1.0.0"), 1);

    write_lock(&fixture, "lock.hcl", &[linux, format!("zh:{}", "0".repeat(64))]);
    fixture.mirror(["--lock", "lock.hcl"]).expect_code(0);
    verify().expect_code(exit_code::VERIFICATION);
}

#[test]
fn archive_with_git_files_is_stored_only_with_its_locked_bytes() {
    for (locked, served, code) in [
        ("a.tf b.tf", "b.tf a.tf", 0),
        ("a.tf .git/config", "a.tf .git/config", 0),
        ("a.tf", "a.tf .git/config", exit_code::VERIFICATION),
        ("a.tf", "a.tf sub/.git", exit_code::VERIFICATION),
    ] {
        let fixture = Fixture::standard();
        let offer = |names: &str| {
            let files: Vec<ArchiveEntry> =
                names.split(' ').map(|name| archive_file(name, "#")).collect();
            fixture.registry.route("/vpc.zip", Reply::body(zip(&files)));
        };
        fixture.cx.write("main.tf", call("vpc", &fixture.registry.url("/vpc.zip")));
        offer(locked);
        run_line(&fixture, "lock").expect_code(0);

        offer(served);
        fixture.mirror(["--root", ".", "--no-cache"]).expect_code(code);

        let is_stored = fixture.names(".").iter().any(|name| name.contains(".bin"));
        assert_eq!(is_stored, code == 0, "{served}");
    }
}
