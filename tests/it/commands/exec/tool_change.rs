//! `exec` in a root module whose lock files are those of the other tool.

use std::fs;

use provender_foundation::address::Tool;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::run_line;
use provender_test_support::fixtures::names::MODULE_LOCK;

use crate::commands::lock::tool_change::{
    ALL_VERSIONS, DNS, FAR, LOCKED, MoveFixture, NET, PROVIDERS, count_lines, entries_of,
};
use crate::commands::lock_files::failed_runs::{
    MODULE_DOWNLOAD, lock_files, monorepo, remove_from_registry,
};

#[test]
fn exec_shows_a_move_and_its_changed_versions_in_captured_output() {
    use provender_test_support::fixtures::basic::write_program;

    let fixture = MoveFixture::new(Tool::Terraform, &["1.2.0", "2.0.0"]);
    write_program(&fixture.repo, "bin/tofu", "exit 0");

    let outcome = run_line(&fixture.repo, "exec -- tofu -chdir=app init").expect_code(0);

    let line = fixture.move_line("the program under `exec`");
    assert_eq!(count_lines(&outcome, &[&line]), 1, "{outcome}");
    assert_eq!(count_lines(&outcome, &["~ ", "1.1.0 -> 1.2.0"]), 3, "{outcome}");

    // `exec` never writes the module lock.
    let expected =
        [entries_of(Tool::Tofu, &[DNS, NET], "1.2.0"), entries_of(fixture.old, &[FAR], LOCKED)];
    assert_eq!(fixture.entries("app"), expected.concat());
    assert_eq!(count_lines(&outcome, &["provender lock", "--tool tofu"]), 1, "{outcome}");
}

#[test]
fn exec_believes_the_program_and_not_its_name() {
    use provender_test_support::fixtures::basic::write_program;

    // Both programs are really OpenTofu, for which the lock files are.
    for name in ["terraform", "tofu"] {
        let fixture = MoveFixture::new(Tool::Tofu, &ALL_VERSIONS);
        let script = "echo \"$1\" >>calls; echo 'Switching versions'; echo 'OpenTofu v1.11.5'";
        let init = "f=app/.terraform/modules/modules.json; [ ! -e $f ] || printf %s \"$(head -n 1 $f)\" >$f";
        write_program(&fixture.repo, &format!("bin/{name}"), &format!("{script}; {init}"));
        let before = fixture.lock_files("app");

        let outcome = run_line(&fixture.repo, &format!("exec -- {name} -chdir=app init"));

        assert_eq!(count_lines(&outcome.expect_code(0), &["moving"]), 0);
        assert_eq!(fixture.entries("app"), entries_of(Tool::Tofu, &[DNS, NET, FAR], LOCKED));
        assert_eq!(fixture.lock_files("app")[1], before[1]);
        assert_eq!(fixture.repo.cx.read("calls"), "version\n-chdir=app\n");
    }
}

#[test]
fn exec_does_not_leave_a_downgrade_in_a_move_to_the_tool() {
    use provender_test_support::fixtures::basic::write_program;

    let fixture = MoveFixture::new(Tool::Terraform, &ALL_VERSIONS);
    let lowered = PROVIDERS.replace("\"acme/dns\"", "\"acme/dns\", version = \"1.0.0\"");
    fixture.repo.cx.write("plain/main.tf", lowered);
    fixture.copy_lock_file("plain");
    let before = fixture.lock_files("plain");
    write_program(&fixture.repo, "bin/tofu", "exit 0");

    run_line(&fixture.repo, "exec -- tofu -chdir=plain init")
        .expect_failure(exit_code::LOCAL, "--allow-downgrade");

    assert_eq!(fixture.lock_files("plain"), before);
}

#[test]
fn exec_does_not_change_the_tool_if_a_module_fails() {
    use provender_test_support::fixtures::basic::write_program;

    let fixture = monorepo("terraform");
    write_program(&fixture, "bin/tofu", "exit 0");
    fs::remove_file(fixture.cx.work_dir().join("app").join(MODULE_LOCK)).unwrap();
    let before = lock_files(&fixture, "app");
    remove_from_registry(&fixture, MODULE_DOWNLOAD);

    run_line(&fixture, "exec -- tofu -chdir=app init")
        .expect_failure(1, "cannot install module `far`");

    assert_eq!(lock_files(&fixture, "app"), before);
}
