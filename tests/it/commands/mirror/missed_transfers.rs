//! Transfers after lost, late and old updates: the destination serves what the source does, or the
//! command names the difference.

use std::fs;

use insta::assert_snapshot;
use provender_test_support::archive::zh;
use provender_test_support::fixtures::air_gap::{
    fill_near_mirror, fill_with_modules, indexed_versions, installed_vpc, mirror_files,
    mirror_root_to_near, mirrored_archive, with_near_mirror,
};
use provender_test_support::fixtures::basic::{Fixture, net_with_versions};
use provender_test_support::fixtures::module_mirror::{commit_changes, registry_with_app_module};
use provender_test_support::fixtures::names::{LINUX, NET};
use provender_test_support::repository::git;
use provender_test_support::{Outcome, exit_code, tree};

/// How a mirror reaches `far`.
#[derive(Debug, Clone, Copy)]
pub(in crate::commands) enum Method {
    Copy,
    Export,
    /// With the receipt that the source wrote after its previous export.
    OneWayDelta,
}

pub(in crate::commands) fn mirror(fixture: &Fixture, arguments: &str) -> Outcome {
    fixture.cx.run(format!("mirror {arguments}").split_whitespace())
}

fn import(fixture: &Fixture, file: &str, options: &str) -> Outcome {
    let digest = zh(&fs::read(fixture.cx.work_dir().join(file)).unwrap()).replace("zh:", "sha256:");
    mirror(fixture, &format!("import {file} --digest {digest} --mirror far {options}"))
}

fn export_to_file(fixture: &Fixture, from: &str, file: &str) {
    let has_receipt = fixture.cx.work_dir().join(format!("{from}.json")).exists();
    let since = if has_receipt { format!("--since {from}.json") } else { String::new() };

    mirror(fixture, &format!("export {file} --mirror {from} {since}")).expect_code(0);
    mirror(fixture, &format!("receipt {from}.json --mirror {from}")).expect_code(0);
}

pub(in crate::commands) fn send(
    fixture: &Fixture,
    method: Method,
    from: &str,
    options: &str,
) -> Outcome {
    match method {
        Method::Copy => return mirror(fixture, &format!("copy --from {from} --to far {options}")),
        Method::Export => {
            mirror(fixture, &format!("export a.tar --mirror {from}")).expect_code(0);
        }
        Method::OneWayDelta => export_to_file(fixture, from, "a.tar"),
    }

    import(fixture, "a.tar", options)
}

/// The reason for each package that a successful command with `--json` names.
pub(in crate::commands) fn reasons(outcome: Outcome) -> Vec<String> {
    let result = outcome.expect_code(0).result();
    let rows = result["omitted"].as_array().into_iter().flatten();
    rows.map(|row| row["reason"].as_str().unwrap().to_owned()).collect()
}

pub(in crate::commands) fn back_up(fixture: &Fixture) {
    let dir = fixture.cx.work_dir();
    tree::copy(&dir.join("near"), &dir.join("backup"));
}

#[test]
fn import_names_a_lost_delta_until_it_arrives() {
    let fixture = with_near_mirror();
    export_to_file(&fixture, "near", "first.tar");
    fixture.registry.publish(&net_with_versions(["1.0.0", "1.1.0", "1.2.0"]));
    fill_near_mirror(&fixture);
    export_to_file(&fixture, "near", "second.tar");

    let outcome = import(&fixture, "second.tar", "").expect_code(exit_code::NOT_FOUND);
    assert!(outcome.stderr.contains("error: the mirror lacks 2 packages"), "{outcome}");
    assert!(outcome.stderr.contains("hint: import the earlier export"), "{outcome}");
    assert_snapshot!(outcome.stdout, @"
    registry.example.test/acme/net 1.0.0, 1.1.0 for linux_amd64 are waiting for an earlier export
    mirrored 1 provider package (1.3 KiB), 1 failure
    ");

    import(&fixture, "first.tar", "").expect_code(0);
    assert_eq!(reasons(import(&fixture, "second.tar", "--json")), [""; 0]);
    assert_eq!(indexed_versions(&fixture, "far"), ["1.0.0", "1.1.0", "1.2.0"]);
}

#[test]
fn repository_waits_for_the_bundle_of_a_lost_delta() {
    let fixture = registry_with_app_module();
    fill_with_modules(&fixture);
    send(&fixture, Method::OneWayDelta, "near", "").expect_code(0);

    for name in ["two", "three"] {
        fs::write(fixture.cx.path("vpc/main.tf"), format!("# {name}\n")).unwrap();
        commit_changes(&fixture.cx.path("vpc"));
        mirror_root_to_near(&fixture);
        export_to_file(&fixture, "near", name);
    }

    let outcome = import(&fixture, "three", "");
    assert!(outcome.stdout.contains("earlier export with missing commits"), "{outcome}");
    let outcome = import(&fixture, "three", "--json").expect_code(exit_code::NOT_FOUND);
    assert_eq!(outcome.result()["omitted"][0]["reason"], "not_exported");
    assert_eq!(installed_vpc(&fixture), "# one\n");

    for name in ["two", "three"] {
        assert_eq!(reasons(import(&fixture, name, "--json")), [""; 0]);
    }
    assert_eq!(installed_vpc(&fixture), "# three\n");
}

#[test]
fn backup_does_not_reset_a_branch_that_moved_without_new_commits() {
    let fixture = registry_with_app_module();
    fill_with_modules(&fixture);

    let dir = fixture.cx.path("vpc");
    git(&dir, &["checkout", "--quiet", "-b", "feature"]);
    fs::write(dir.join("main.tf"), "# two\n").unwrap();
    commit_changes(&dir);
    git(&dir, &["checkout", "--quiet", "main"]);
    mirror_root_to_near(&fixture);
    back_up(&fixture);

    git(&dir, &["merge", "--quiet", "feature"]);
    mirror_root_to_near(&fixture);
    send(&fixture, Method::Copy, "near", "").expect_code(0);

    for method in [Method::Copy, Method::Export] {
        assert_eq!(reasons(send(&fixture, method, "backup", "--json")), ["superseded"]);
        assert_eq!(installed_vpc(&fixture), "# two\n");
    }

    // Only the origin can move it backwards.
    git(&dir, &["reset", "--quiet", "--hard", "v1"]);
    mirror_root_to_near(&fixture);
    send(&fixture, Method::Export, "near", "").expect_code(0);
    assert_eq!(installed_vpc(&fixture), "# one\n");
}

#[test]
fn transfer_adds_what_the_destination_has_pruned() {
    for method in [Method::Copy, Method::Export, Method::OneWayDelta] {
        let fixture = with_near_mirror();
        send(&fixture, method, "near", "").expect_code(0);
        mirror(&fixture, "prune --mirror far --unused-for 0 --yes --allow-empty").expect_code(0);

        let outcome = send(&fixture, method, "near", "").expect_code(0);

        assert!(outcome.stdout.contains("mirrored 2 provider packages"), "{method:?}: {outcome}");
        assert_eq!(mirror_files(&fixture, "far"), mirror_files(&fixture, "near"), "{method:?}");
    }
}

#[test]
fn unsigned_version_needs_an_option_and_blocks_no_other() {
    for method in [Method::Copy, Method::Export] {
        let fixture = with_near_mirror();
        mirror(&fixture, &format!("{NET}@1.0.0 --to far --platform {LINUX}")).expect_code(0);

        let package =
            fs::read(fixture.cx.work_dir().join(mirrored_archive("near", "1.1.0"))).unwrap();
        fixture.cx.write(&mirrored_archive("plain", "2.0.0"), package);
        mirror(&fixture, "copy --from plain --to near --accept-new-keys").expect_code(0);

        let refused = send(&fixture, method, "near", "").expect_code(exit_code::VERIFICATION);
        assert!(refused.stderr.contains("`--accept-new-keys`"), "{refused}");
        assert_eq!(indexed_versions(&fixture, "far"), ["1.0.0", "1.1.0"]);

        for options in ["--accept-new-keys", ""] {
            send(&fixture, method, "near", options).expect_code(0);
            assert_eq!(indexed_versions(&fixture, "far"), ["1.0.0", "1.1.0", "2.0.0"]);
        }
    }
}

#[test]
fn copy_names_what_its_options_leave_out() {
    let fixture = with_near_mirror();

    let outcome = send(&fixture, Method::Copy, "near", "--platform darwin_arm64 --json");
    assert_eq!(reasons(outcome), ["filtered"; 2]);
}

#[test]
fn transfer_names_the_modules_that_it_adds() {
    for method in [Method::Copy, Method::Export] {
        let fixture = registry_with_app_module();
        fill_with_modules(&fixture);

        for is_new in [true, false] {
            let text = send(&fixture, method, "near", "").expect_code(0).to_string();
            let is_named =
                text.lines().any(|line| line.starts_with("+ module") && line.contains("vpc"));
            assert_eq!(is_named, is_new, "{text}");
        }
    }
}
