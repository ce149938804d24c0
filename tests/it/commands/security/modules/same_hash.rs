//! Packages of a registry module that have the locked hash, but may give another plan.

use std::os::unix::fs::symlink;

use provender_configuration::lockfile::ModuleLock;
use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::basic::{Fixture, run_line};
use provender_test_support::fixtures::module_mirror::{commit_changes, locate, tagged_repository};
use provender_test_support::fixtures::names::MODULE_LOCK;
use provender_test_support::fixtures::remote_module::{
    REMOTE_MODULE_ARCHIVE, registry_with_remote_module, remote_module_call,
};
use provender_test_support::tree::remove_path;
use provender_test_support::{Outcome, Reply, exit_code};

type Files<'a> = &'a [(&'a str, &'a str)];

fn root_module() -> Fixture {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());
    fixture
}

fn publish_repository(fixture: &Fixture, files: Files<'_>) {
    locate(fixture, "acme/far/any", "1.0.0", &tagged_repository(fixture, "far", files));
}

fn publish_archive(fixture: &Fixture, files: Files<'_>) {
    let entries: Vec<_> = files.iter().map(|(name, text)| archive_file(name, text)).collect();
    fixture.registry.route(REMOTE_MODULE_ARCHIVE, Reply::body(zip(&entries)));
    locate(fixture, "acme/far/any", "1.0.0", "./module.zip");
}

/// Runs a command as on another machine.
fn run(fixture: &Fixture, line: &str) -> Outcome {
    remove_path(&fixture.cx.work_dir().join(".terraform"));
    run_line(fixture, &format!("{line} --no-cache"))
}

#[test]
fn archive_of_a_locked_commit_must_have_its_line_ends() {
    let texts = ["# a\n# b\n", "# a\r\n# b\n", "# a\r\n# b\r\n"];

    for committed in texts {
        let fixture = root_module();
        publish_repository(&fixture, &[("main.tf", committed)]);
        run(&fixture, "lock").expect_code(0);

        for packed in texts {
            publish_archive(&fixture, &[("main.tf", packed)]);

            for line in ["install --locked", "lock --upgrade", "verify --registry"] {
                let expected = if packed == committed { 0 } else { exit_code::VERIFICATION };
                run(&fixture, line).expect_code(expected);
            }
        }
    }
}

#[test]
fn entry_without_an_exact_hash_stays_valid_until_the_module_is_named() {
    let fixture = root_module();
    publish_repository(&fixture, &[("main.tf", "# a\r\n")]);
    run(&fixture, "lock").expect_code(0);
    run(&fixture, "mirror --to ../mirror").expect_code(0);

    let complete = fixture.cx.read(MODULE_LOCK);
    let mut lock = ModuleLock::parse(&complete).unwrap();
    lock.calls.get_mut("far").unwrap().exact_hash = None;
    let short = lock.render();
    assert_ne!(short, complete);
    fixture.cx.write(MODULE_LOCK, &short);

    for line in ["install --locked --mirror ../mirror", "lock --check", "lock", "lock --upgrade"] {
        run(&fixture, line).expect_code(0);
        assert_eq!(fixture.cx.read(MODULE_LOCK), short, "{line}");
    }

    run(&fixture, "lock --upgrade module.far").expect_code(0);
    assert_eq!(fixture.cx.read(MODULE_LOCK), complete);
}

#[test]
fn symlink_may_take_the_place_of_locked_files_unless_it_changes_a_parent_directory() {
    for (link, target, text, code) in [
        ("b/x.tf", "../a/x.tf", "# ../y\n", 0),
        ("b", "a", "# ../y\n", 0),
        ("c/d", "../a", "# y\n", 0),
        ("c/d", "../a", "# ../y\n", exit_code::VERIFICATION),
    ] {
        let fixture = root_module();
        let files = [("main.tf", ""), ("a/x.tf", text), ("b/x.tf", text), ("c/d/x.tf", text)];
        publish_archive(&fixture, &files);
        run(&fixture, "lock").expect_code(0);

        publish_repository(&fixture, &files);
        let repository = fixture.cx.path("far");
        remove_path(&repository.join(link));
        symlink(target, repository.join(link)).unwrap();
        commit_changes(&repository);

        run(&fixture, "install --locked").expect_code(code);

        // A repository that is locked with its links keeps them.
        run(&fixture, "lock --upgrade module.far").expect_code(0);
        run(&fixture, "install --locked").expect_code(0);
    }
}
