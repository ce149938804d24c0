//! Mirrors that have one module with different modes, because earlier builds have normalized them.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;

use provender_test_support::archive::archive_entry;
use provender_test_support::fixtures::basic::{Fixture, run_line};
use provender_test_support::fixtures::module_mirror::{
    app_address, publish_module_files, registry_with_app_module,
};
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::publish::run_words;
use provender_test_support::module::call;
use provender_test_support::{Outcome, exit_code, tree};

const NORMALIZED: u32 = 0o644;
const ORIGINAL: u32 = 0o664;

fn publish(fixture: &Fixture, version: &str, mode: u32, content: &str) {
    let files = [archive_entry("main.tf", mode, content.as_bytes())];
    publish_module_files(fixture, "acme/app/any", &[version], &files);
}

fn add(fixture: &Fixture, mirror: &str, options: &str) -> Outcome {
    run_words(&fixture.cx, &format!("mirror {} --to {mirror} --no-cache {options}", app_address()))
}

/// The mirror `old` has the archive that an earlier build has packed, and `new` has today's.
fn old_and_new_mirror() -> Fixture {
    let fixture = registry_with_app_module();
    fixture.cx.write("root/main.tf", call("app", &app_address()));

    for (mirror, mode) in [("old", NORMALIZED), ("new", ORIGINAL)] {
        publish(&fixture, "1.0.0", mode, "# app");
        add(&fixture, mirror, "").expect_code(0);
    }
    fixture
}

/// Verifies `mirror`, and returns the mode of the file that it installs.
fn installed_mode(fixture: &Fixture, mirror: &str) -> u32 {
    run_line(fixture, &format!("mirror verify {mirror}")).expect_code(0);
    run_line(fixture, &format!("-C root install --no-cache --mirror ../{mirror}")).expect_code(0);

    let dir = fixture.cx.work_dir().join("root/.terraform");
    let mode = dir.join("modules/app/main.tf").metadata().unwrap().permissions().mode();
    tree::remove_path(&dir);
    mode & 0o7777
}

fn prune(fixture: &Fixture, mirror: &str) {
    let line = format!("mirror prune {mirror} --unused-for 0 --grace 0 --allow-empty --yes");
    run_line(fixture, &line).expect_code(0);
}

fn copy(fixture: &Fixture, from: &str, to: &str) -> Outcome {
    run_line(fixture, &format!("mirror copy --from {from} --to {to}"))
}

fn export_and_import(fixture: &Fixture, from: &str, to: &str) -> Outcome {
    let export = run_line(fixture, &format!("mirror export {from}.tar --mirror {from} --json"));
    let result = export.expect_code(0).result();
    let digest = result["digest"].as_str().unwrap();
    run_line(fixture, &format!("mirror import {from}.tar --digest {digest} --mirror {to}"))
}

#[test]
fn stored_version_keeps_its_modes_when_it_is_downloaded_again() {
    let fixture = old_and_new_mirror();

    for (mirror, mode) in [("old", NORMALIZED), ("new", ORIGINAL)] {
        add(&fixture, mirror, "--replace").expect_code(0);
        assert_eq!(installed_mode(&fixture, mirror), mode);

        let archive = format!("{mirror}/modules/{}/1.0.0/module.zip", app_address());
        fs::remove_file(fixture.cx.work_dir().join(archive)).unwrap();
        run_line(&fixture, &format!("mirror verify {mirror} --fix --allow-host localhost"));
        assert_eq!(installed_mode(&fixture, mirror), mode);

        prune(&fixture, mirror);
        add(&fixture, mirror, "").expect_code(0);
        assert_eq!(installed_mode(&fixture, mirror), mode);
    }
}

#[test]
fn twin_with_the_same_files_is_accepted() {
    let fixture = old_and_new_mirror();
    publish(&fixture, "1.0.0+build", ORIGINAL, "# app");

    add(&fixture, "old", "").expect_code(0);
}

#[test]
fn transfer_keeps_the_modes_of_its_destination() {
    for transfer in [copy, export_and_import] {
        let fixture = old_and_new_mirror();

        for (from, to, mode) in [("new", "old", NORMALIZED), ("old", "new", ORIGINAL)] {
            transfer(&fixture, from, to).expect_code(0);
            assert_eq!(installed_mode(&fixture, to), mode);
        }

        prune(&fixture, "old");
        transfer(&fixture, "new", "old").expect_code(0);
        assert_eq!(installed_mode(&fixture, "old"), NORMALIZED);
    }
}

#[test]
fn transfer_refuses_any_other_difference() {
    for (mode, content) in [(NORMALIZED, "# other"), (0o666, "# app"), (0o755, "# app")] {
        let fixture = old_and_new_mirror();
        publish(&fixture, "1.0.0", mode, content);
        add(&fixture, "other", "").expect_code(0);

        for transfer in [copy, export_and_import] {
            transfer(&fixture, "other", "new")
                .expect_failure(exit_code::VERIFICATION, "differs from what the mirror has");
        }
    }
}

fn move_in(fixture: &Fixture, mirror: &str) -> Outcome {
    let line = format!("publish {} --from {HOST} --mirror {mirror} --json", app_address());
    run_words(&fixture.cx, &format!("{line} --allow-host localhost"))
}

#[test]
fn move_from_a_registry_keeps_the_modes_that_a_version_was_first_published_with() {
    let fixture = registry_with_app_module();
    fixture.cx.write("root/main.tf", call("app", &app_address()));
    for (mirror, mode) in [("old", NORMALIZED), ("new", ORIGINAL)] {
        publish(&fixture, "1.0.0", mode, "# app");
        move_in(&fixture, mirror).expect_code(0);
    }

    for (mirror, mode) in [("old", NORMALIZED), ("new", ORIGINAL)] {
        assert_eq!(
            move_in(&fixture, mirror).expect_code(0).result()["versions"][0]["action"],
            "kept"
        );
        assert_eq!(installed_mode(&fixture, mirror), mode);
    }

    publish(&fixture, "1.0.0", ORIGINAL, "# other");
    move_in(&fixture, "old").expect_code(exit_code::VERIFICATION);
}
