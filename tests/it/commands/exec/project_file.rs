//! The project file applies wherever the tool runs, also in a copy of a repository without `.git`.

use std::fs;
use std::path::PathBuf;

use provender_test_support::fixtures::basic::{Fixture, run_line, write_program};
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::real_tool::portable_provider;
use provender_test_support::programs::report_skipped;
use provender_test_support::repository::{commit_all, git};
use provender_test_support::{Outcome, exit_code, tree};

/// A working copy of the unit `live/app`, as Terragrunt makes it.
const WORKING_COPY: &str = "live/app/.terragrunt-cache/x/y";

/// Runs the tool in a temporary copy of a root module, as Terratest does.
const IN_TEMP_DIR: &str = "\
mkdir \"$TMPDIR/test\" && cp \"$1/main.tf\" \"$TMPDIR/test\" && cd \"$TMPDIR/test\" && terraform init
status=$?
rm -r \"$TMPDIR/test\"
exit $status";

/// Each of these command lines starts at the top, and installs `acme/net` in another directory.
const COMMANDS: [&[&str]; 9] = [
    &["exec", "terraform", "-chdir=envs/prod", "init"],
    &["exec", "sh", "-c", "cd envs/prod && terraform init"],
    &["exec", "sh", "-c", "cd live/app/.terragrunt-cache/x/y && terraform init"],
    &["exec", "in-temp-dir", "envs/prod"],
    &["exec", "--chdir=envs/prod", "terraform", "init"],
    &["exec", "--chdir=envs/prod", "in-temp-dir", "."],
    &["exec", "--chdir=live/app", "terraform", "-chdir=../../envs/prod", "init"],
    &["install", "--chdir=envs/prod", "--no-cache"],
    &["lock", "--chdir=envs/prod", "--no-cache"],
];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Checkout {
    Clone,
    CopyWithoutGit,
}

/// Has `acme/net` in the registry and in `../mirror`, and a `terraform` that does nothing.
fn fixture() -> Fixture {
    let mut fixture = Fixture::with_providers([portable_provider("acme/net").version("1.0.0")]);
    fixture.cx.env("PROVENDER_TOOL", "terraform");
    write_program(&fixture, "bin/terraform", "true");
    write_program(&fixture, "bin/in-temp-dir", IN_TEMP_DIR);

    fixture.run(["mirror", &format!("{HOST}/acme/net"), "--to=../mirror"]).expect_code(0);
    fixture
}

/// Replaces the working directory with a new checkout that has these project files, each after its
/// directory. Empties the cache and the registry's log.
fn check_out(fixture: &Fixture, checkout: Checkout, project_files: &[(&str, &str)]) {
    for dir in [fixture.cx.work_dir(), fixture.cx.cache()] {
        tree::remove_path(&dir);
        fs::create_dir(&dir).unwrap();
    }
    if checkout == Checkout::Clone {
        git(&fixture.cx.work_dir(), &["init", "--quiet"]);
    }

    fixture.root_in("envs/prod", [("acme/net", "")]);
    for dir in ["live/app", WORKING_COPY] {
        fixture.root_in(dir, [("acme/net", "")]);
        fixture.cx.write(&format!("{dir}/terragrunt.hcl"), "");
    }
    for (dir, text) in project_files {
        fixture.cx.write(&format!("{dir}/provender.hcl"), text);
    }

    fixture.registry.clear_requests();
}

/// Runs `command` in a clone and in a copy, and checks that both print and request the same.
/// Returns that outcome, and the number of requests to the registry.
#[track_caller]
fn run_in_both(
    fixture: &Fixture,
    project_files: &[(&str, &str)],
    command: &[&str],
) -> (Outcome, usize) {
    let [in_clone, in_copy] = [Checkout::Clone, Checkout::CopyWithoutGit].map(|checkout| {
        check_out(fixture, checkout, project_files);
        (fixture.cx.run(command), fixture.registry.request_lines().len())
    });

    assert_eq!(in_copy.0.to_string(), in_clone.0.to_string(), "{command:?}");
    assert_eq!(in_copy.1, in_clone.1, "{command:?}");
    in_copy
}

fn deny(reason: &str) -> String {
    format!("deny \"{HOST}/acme/net\" {{ reason = \"{reason}\" }}\n")
}

/// Writes the shims for use without `exec`, and returns that of `terraform`.
fn write_shim(fixture: &Fixture) -> PathBuf {
    fixture.run(["exec", "--shims", "../shims"]).expect_code(0);
    fixture.cx.path("shims/terraform")
}

#[test]
fn copy_without_git_uses_the_mirror_as_a_clone_does() {
    let fixture = fixture();

    for command in COMMANDS {
        let (outcome, requests) =
            run_in_both(&fixture, &[(".", "mirror = \"../mirror\"")], command);
        assert_eq!((outcome.code, requests), (0, 0), "{command:?}: {outcome}");
    }
}

#[test]
fn copy_without_git_denies_a_provider_as_a_clone_does() {
    let fixture = fixture();

    for command in COMMANDS {
        let (outcome, _) = run_in_both(&fixture, &[(".", &deny("at the top"))], command);
        assert!(outcome.code != 0 && outcome.stderr.contains("at the top"), "{outcome}");
    }
}

#[test]
fn file_in_between_applies_only_below_its_directory() {
    let fixture = fixture();
    let files = [(".", "mirror = \"../mirror\""), ("envs", &deny("in between"))];

    for command in [COMMANDS[0], &["install", "--chdir=envs/prod"]] {
        let (outcome, _) = run_in_both(&fixture, &files, command);
        assert!(outcome.code != 0 && outcome.stderr.contains("in between"), "{outcome}");
    }

    let command = ["exec", "terraform", &format!("-chdir={WORKING_COPY}"), "init"];
    let (outcome, requests) = run_in_both(&fixture, &files, &command);
    assert_eq!((outcome.code, requests), (0, 0), "{outcome}");
}

#[test]
fn hint_with_chdir_updates_the_mirror_of_the_start() {
    let fixture = fixture();

    for command in [COMMANDS[0], &["install", "--chdir=envs/prod"]] {
        check_out(&fixture, Checkout::CopyWithoutGit, &[(".", "mirror = \"store\"")]);
        fs::create_dir(fixture.cx.work_dir().join("store")).unwrap();

        let outcome = fixture.cx.run(command);
        let (_, hint) = outcome.stderr.split_once("update the mirror with `provender ").unwrap();

        let top = fixture.cx.work_dir().display().to_string();
        let hint = hint.split('`').next().unwrap().replace("[TEMP]/place", &top);
        run_line(&fixture, &hint).expect_code(0);

        fixture.cx.run(command).expect_code(0);
        assert!(!fixture.cx.work_dir().join("envs/prod/store").exists());
    }
}

#[test]
fn file_of_the_starting_unit_does_not_apply_to_its_neighbor() {
    let mut fixture = fixture();
    let top = fixture.cx.work_dir();

    for checkout in [Checkout::Clone, Checkout::CopyWithoutGit] {
        fixture.cx.set_work_dir(top.clone());
        check_out(&fixture, checkout, &[("live/app", &deny("of the unit"))]);
        fixture.cx.set_work_dir(top.join("live/app"));

        fixture.run(["exec", "terraform", "-chdir=../../envs/prod", "init"]).expect_code(0);
        fixture
            .run(["exec", "terraform", "init"])
            .expect_failure(exit_code::TOOL_ERROR, "of the unit");
    }
}

#[test]
fn shim_without_exec_starts_in_the_current_directory() {
    let fixture = fixture();
    check_out(&fixture, Checkout::CopyWithoutGit, &[(".", &deny("at the top"))]);

    let outcome = fixture.cx.run_program(&write_shim(&fixture), ["-chdir=envs/prod", "init"]);

    outcome.expect_failure(exit_code::TOOL_ERROR, "at the top");
}

/// Terragrunt starts a shim or a wrapper script in the download, which may be untrusted.
#[test]
fn file_in_a_download_is_not_that_of_the_start() {
    let mut fixture = fixture();
    check_out(&fixture, Checkout::CopyWithoutGit, &[(WORKING_COPY, &deny("downloaded"))]);
    let shim = write_shim(&fixture);

    // The download of a git source is a repository, so the unit is not its neighbor.
    let download = fixture.cx.work_dir().join(WORKING_COPY);
    git(&download, &["init", "--quiet"]);
    fixture.cx.set_work_dir(download);

    fixture.cx.run_program(&shim, ["init"]).expect_code(0);
    fixture.run(["exec", "terraform", "init"]).expect_code(0);
}

#[test]
fn start_below_the_top_of_a_copy_finds_all_files() {
    let mut fixture = fixture();
    let files = [(".", &*deny("at the top")), ("envs/prod", "platforms = [\"linux_amd64\"]")];
    check_out(&fixture, Checkout::CopyWithoutGit, &files);
    fixture.cx.set_work_dir(fixture.cx.work_dir().join("envs/prod"));

    fixture.run(["install"]).expect_failure(exit_code::NOT_FOUND, "at the top");
    fixture.run(["exec", "terraform", "init"]).expect_failure(exit_code::TOOL_ERROR, "at the top");
}

#[test]
fn file_of_another_user_above_the_start_is_an_error_as_root() {
    let mut fixture = fixture();
    check_out(&fixture, Checkout::CopyWithoutGit, &[(".", &deny("planted"))]);
    let file = fixture.cx.work_dir().join("provender.hcl");
    if std::os::unix::fs::chown(file, Some(54321), None).is_err() {
        return report_skipped("root, to give files to another user");
    }

    fixture.run(["install", "--chdir=envs/prod"]).expect_failure(exit_code::NOT_FOUND, "planted");

    fixture.cx.set_work_dir(fixture.cx.work_dir().join("envs/prod"));
    fixture.run(["install"]).expect_failure(exit_code::USAGE, "belongs to another user");

    fixture.cx.write("provender.hcl", "");
    fixture.run(["install", "--config=provender.hcl"]).expect_code(0);
}

#[test]
fn cloned_template_of_a_stack_keeps_the_files_above_it() {
    const UNIT: &str = "live/.terragrunt-stack/a";
    let fixture = fixture();

    for checkout in [Checkout::Clone, Checkout::CopyWithoutGit] {
        check_out(&fixture, checkout, &[(".", &deny("at the top")), (UNIT, "mirror = \"own\"")]);
        fixture.root_in(UNIT, [("acme/net", "")]);
        git(&fixture.cx.work_dir().join(UNIT), &["init", "--quiet"]);

        let outcome = fixture.run(["exec", "terraform", &format!("-chdir={UNIT}"), "init"]);
        outcome.expect_failure(exit_code::TOOL_ERROR, "at the top");
    }
}

#[test]
fn file_that_a_sparse_checkout_leaves_out_is_an_error() {
    let fixture = fixture();
    let top = fixture.cx.work_dir();
    let files = [(".", ""), ("envs", &*deny("of the team")), ("live", "")];
    check_out(&fixture, Checkout::Clone, &files);
    commit_all(&top, "start");
    git(&top, &["sparse-checkout", "set", "--no-cone", "/envs/prod"]);

    for file in ["/provender.hcl", "/envs/provender.hcl"] {
        let hint = format!("sparse-checkout add {file}`");
        fixture.run(["install", "--recursive"]).expect_failure(exit_code::LOCAL, &hint);
        fixture.cx.run(COMMANDS[0]).expect_failure(exit_code::TOOL_ERROR, &hint);

        git(&top, &["sparse-checkout", "add", file]);
    }

    // The file of `live` is still left out, and applies to nothing that is checked out.
    fixture.run(["install", "--recursive"]).expect_failure(exit_code::NOT_FOUND, "of the team");
}

/// Terragrunt reads the outputs of a `dependency` in a directory that does not name its unit.
#[test]
fn dependency_in_a_download_directory_gets_only_the_shared_files() {
    const OUTPUTS: &str = "../downloads/1";
    let fixture = fixture();

    for checkout in [Checkout::Clone, Checkout::CopyWithoutGit] {
        for (shared, code) in [("", 0), (&*deny("shared"), exit_code::TOOL_ERROR)] {
            check_out(&fixture, checkout, &[(".", shared), ("live/app", &deny("of the unit"))]);
            fixture.root_in(OUTPUTS, [("acme/net", "")]);

            let dir = format!("-chdir=../../{OUTPUTS}");
            fixture.run(["exec", "--chdir=live/app", "terraform", &dir, "init"]).expect_code(code);
        }
    }
}

/// Terragrunt passes its own `PWD` on to the tool.
#[test]
fn shim_without_exec_takes_the_files_of_its_caller_to_a_download_directory() {
    let mut fixture = fixture();
    check_out(&fixture, Checkout::Clone, &[(".", &deny("at the top"))]);
    fixture.root_in("../downloads/1", [("acme/net", "")]);
    let shim = write_shim(&fixture);

    let top = fixture.cx.work_dir();
    fixture.cx.env("PWD", top.join("live/app"));
    fixture.cx.set_work_dir(top.join("../downloads/1"));

    fixture.cx.run_program(&shim, ["init"]).expect_failure(exit_code::TOOL_ERROR, "at the top");
}
