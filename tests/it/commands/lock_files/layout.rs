//! Only the entries of a lock file matter, and not its comments or its layout.

use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{Fixture, required_providers};
use provender_test_support::fixtures::names::{LOCK_FILE, MODULE_LOCK};
use provender_test_support::fixtures::remote_module::{
    registry_with_remote_module, remote_module_call,
};

const LICENCE: &str = "# Copyright The Authors\n/* SPDX-License-Identifier: MIT */\n\n";

fn locked_root() -> Fixture {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());
    fixture.run(["lock"]).expect_code(0);
    fixture
}

fn read_locks(fixture: &Fixture) -> [String; 2] {
    [LOCK_FILE, MODULE_LOCK].map(|name| fixture.cx.read(name))
}

fn edit_locks(fixture: &Fixture, edit: impl Fn(&str) -> String) {
    for name in [LOCK_FILE, MODULE_LOCK] {
        fixture.cx.write(name, edit(&fixture.cx.read(name)));
    }
}

#[test]
fn files_with_the_right_entries_pass_and_are_left_alone() {
    let edits: [fn(&str) -> String; 5] = [
        |text| text.replace('\n', " \n"),
        |text| text.replace("# This", "  #\tThis"),
        |text| format!("{LICENCE}{text}"),
        |text| text.split_inclusive('\n').filter(|line| !line.starts_with('#')).collect(),
        |text| text.replace("  ", "\t").replace("{\n", "{ # reviewed\n\n"),
    ];

    for edit in edits {
        let fixture = locked_root();
        edit_locks(&fixture, edit);
        let edited = read_locks(&fixture);

        for command in ["lock --check", "install --locked", "install", "lock"] {
            fixture.cx.run(command.split(' ')).expect_code(0);
            assert_eq!(read_locks(&fixture), edited, "{command}");
        }
    }
}

#[test]
fn comments_at_the_top_stay_when_entries_change() {
    let configuration = remote_module_call().replace("\"far\"", "\"near\"")
        + &required_providers([("acme/dns", "")]);

    for command in ["lock", "install"] {
        let fixture = locked_root();
        edit_locks(&fixture, |text| format!("{LICENCE}{text}"));
        fixture.cx.write("main.tf", &configuration);

        fixture.run(["lock", "--check"]).expect_code(exit_code::DIFFERENCE);
        fixture.run([command]).expect_code(0);

        let [providers, modules] = read_locks(&fixture);
        assert!(providers.contains("acme/dns") && modules.contains("\"near\""), "{command}");
        for text in [providers, modules] {
            assert!(text.starts_with(&format!("{LICENCE}# This file is maintained")), "{text}");
        }
    }
}

#[test]
fn header_below_a_licence_names_the_tool_and_moves_with_it() {
    let fixture = locked_root();
    edit_locks(&fixture, |text| format!("{LICENCE}{text}"));
    let before = fixture.cx.read(LOCK_FILE);

    fixture.run(["lock", "--check", "--tool", "tofu"]).expect_code(exit_code::DIFFERENCE);
    fixture.run(["lock", "--tool", "tofu"]).expect_code(0);

    assert_eq!(fixture.cx.read(LOCK_FILE), before.replace("terraform init", "tofu init"));
    fixture.run(["lock", "--check"]).expect_code(0);
}

#[test]
fn repeated_hash_is_dropped_and_is_no_lost_platform() {
    let fixture = locked_root();
    let locked = fixture.cx.read(LOCK_FILE);
    let line = locked.split_inclusive('\n').find(|line| line.contains("\"h1:")).unwrap();
    fixture.cx.write(LOCK_FILE, locked.replace(line, &line.repeat(2)));

    let outcome = fixture.run(["lock"]).expect_code(0);

    assert!(!outcome.stderr.contains("warning"), "{outcome}");
    assert_eq!(fixture.cx.read(LOCK_FILE), locked);
}
