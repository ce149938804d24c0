//! The warning about lock files that git ignores.

use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::LINUX;
use provender_test_support::fixtures::remote_module::{
    registry_with_remote_module, remote_module_call,
};
use provender_test_support::repository::git;

/// A repository with two root modules that need both lock files.
fn repository(gitignore: &str) -> Fixture {
    let fixture = registry_with_remote_module();
    fixture.cx.write("a/main.tf", remote_module_call());
    fixture.cx.write("b/main.tf", remote_module_call());
    fixture.cx.write(".gitignore", gitignore);
    git(&fixture.cx.work_dir(), &["init", "--quiet"]);
    fixture
}

fn warnings(fixture: &Fixture, options: &[&str], code: i32) -> Vec<String> {
    let arguments = ["lock", "--recursive", "--platform", LINUX];
    let stderr = fixture.cx.run(arguments.iter().chain(options)).expect_code(code).stderr;
    let lines: Vec<_> = stderr.lines().collect();
    let with_hints = lines.windows(2).filter(|pair| pair[0].starts_with("warning"));
    with_hints.map(|pair| pair.join("\n")).collect()
}

#[test]
fn lock_warns_once_until_its_advice_is_followed() {
    let fixture = repository("*.lock.hcl\n");
    let expected = [
        "warning: git ignores `a/.terraform.lock.hcl` and 3 more lock files, so checks fail on a fresh clone\nhint: add `!.provender.lock.hcl` and `!.terraform.lock.hcl` to the end of `.gitignore`",
    ];

    assert_eq!(warnings(&fixture, &["--check"], exit_code::DIFFERENCE), expected);
    assert_eq!(warnings(&fixture, &[], 0), expected);
    assert_eq!(warnings(&fixture, &[], 0), expected);
    assert_eq!(warnings(&fixture, &["--check"], 0), [""; 0]);

    fixture.cx.write(".gitignore", "*.lock.hcl\n!.provender.lock.hcl\n!.terraform.lock.hcl\n");
    assert_eq!(warnings(&fixture, &[], 0), [""; 0]);
}

#[test]
fn tracked_files_and_ignored_directories_cause_no_warning() {
    let fixture = repository("b/\n");
    fixture.cx.write(".git/info/exclude", ".provender*\n");
    let expected = [
        "warning: git ignores `a/.provender.lock.hcl`, so checks fail on a fresh clone\nhint: add `!.provender.lock.hcl` to the end of `.gitignore`",
    ];
    assert_eq!(warnings(&fixture, &[], 0), expected);

    git(&fixture.cx.work_dir(), &["add", "--force", "a"]);
    assert_eq!(warnings(&fixture, &[], 0), [""; 0]);
}

/// Promise 1. Git would fail if it read these settings.
#[test]
fn git_reads_no_settings_of_the_checkout() {
    let fixture = repository(".terraform*\n");
    fixture.cx.write(".git/config", "[invalid\n");

    assert_eq!(warnings(&fixture, &[], 0).len(), 1);
}
